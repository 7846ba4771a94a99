//! Checks the properties on the seeds, without a fuzzer.

use std::{fs, io};

use configurator_fuzz::properties::{field_paths, json, protobuf, quantities, selectors, state};

fn replay(target: &str, check: fn(&[u8])) -> io::Result<()> {
    for seed in fs::read_dir(format!("seeds/{target}"))? {
        check(&fs::read(seed?.path())?);
    }
    Ok(())
}

#[test]
fn the_seeds_of_the_fuzzers_have_all_properties() -> io::Result<()> {
    replay("field_paths", field_paths::check)?;
    replay("json", json::check)?;
    replay("protobuf", protobuf::check)?;
    replay("quantities", quantities::check)?;
    replay("selectors", selectors::check)?;
    replay("state", state::check)?;
    replay("state", |seed| assert!(state::restore(seed).is_some()))
}
