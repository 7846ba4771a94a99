//! Checks the properties on the seeds, without a fuzzer.

use std::{fs, io};

use configurator_fuzz::properties::{
    endpoints, field_paths, helmignore, json, no_proxy, patterns, protobuf, quantities, redaction,
    responses, selectors, state, yaml,
};

fn replay(target: &str, check: fn(&[u8])) -> io::Result<()> {
    for seed in fs::read_dir(format!("seeds/{target}"))? {
        check(&fs::read(seed?.path())?);
    }
    Ok(())
}

#[test]
fn the_seeds_of_the_fuzzers_have_all_properties() -> io::Result<()> {
    replay("endpoints", endpoints::check)?;
    replay("field_paths", field_paths::check)?;
    replay("helmignore", helmignore::check)?;
    replay("json", json::check)?;
    replay("no_proxy", no_proxy::check)?;
    replay("patterns", patterns::check)?;
    replay("protobuf", protobuf::check)?;
    replay("quantities", quantities::check)?;
    replay("redaction", redaction::check)?;
    replay("responses", responses::check)?;
    replay("selectors", selectors::check)?;
    replay("state", state::check)?;
    replay("yaml", yaml::check)?;
    replay("yaml", |seed| assert!(yaml::documents(seed).is_some()))?;
    replay("state", |seed| assert!(state::restore(seed).is_some()))
}
