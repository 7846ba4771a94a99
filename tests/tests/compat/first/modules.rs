//! A module that uses every type of the old contract.

use std::fs;

use anyhow::Result;
use configurator_core::request::SinkName;
use configurator_core::result::ResultEntry;
use regex::Regex;

use crate::modules::{full_input, transcript};
use crate::released::fixture::Fixture;

/// The old host wrote the golden file. It never passed a plan or accepted a desired set, so the comparison omits them.
#[test]
fn the_module_receives_and_returns_what_it_did_on_the_old_host() -> Result<()> {
    let fixture = Fixture::of("18dd30a", &["sources"])?;
    let module = fs::read(fixture.path("contract/module.wasm"))?;
    let mut everything = full_input();
    everything.request_results.retain_mut(|(key, entry)| {
        if let ResultEntry::Group(results) = entry {
            results.retain(|result| result.sink != SinkName::Extension);
        }
        key.as_str() != "ExtensionUnavailable"
    });
    let outcomes = [
        "done",
        "again",
        "again-after",
        "wait",
        "failed",
        "stop",
        "error",
    ];
    let actual = transcript(&module, &outcomes, &everything);
    assert_eq!(actual.matches("Retain").count(), 3, "{actual}");

    let omitted = Regex::new(concat!(
        r"(?s)\n    (plan|desired): (None|Some\(.*?\n    \)),",
        r"|\n    (remove_from_plan|reads): \[\],|, (version|partition): None",
    ))?;
    let expected = fixture.read("contract/golden.txt")?;
    let [actual, expected] =
        [actual, expected].map(|text| omitted.replace_all(&text, "").into_owned());
    for (number, (actual, expected)) in actual.lines().zip(expected.lines()).enumerate() {
        assert_eq!(actual, expected, "line {number}");
    }
    assert_eq!(actual.len(), expected.len());
    Ok(())
}
