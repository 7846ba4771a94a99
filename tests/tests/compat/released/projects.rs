//! The projects that `configurator new` of the release created, with today's SDKs.

use anyhow::{Result, ensure};
use configurator_tests::{guests, shell};

use super::fixture::{Fixture, unpack_into};

const PASSED: &str = "1 passed, 0 failed";

/// Gives a project today's SDK, runs its unit tests with the script `test`, builds it, and runs its scenario.
pub fn check(language: &str, test: &str) -> Result<()> {
    let folder = shell::empty_folder(&format!("released-{language}"))?;
    unpack_into("sources", &folder)?;
    let script = format!(
        "configurator new {language} today
        mv today/sdk projects/{language}
        cd projects/{language}
        {test}
        configurator build --no-revision
        configurator simulate ."
    );
    let printed = shell::run(&folder, &script)?;
    ensure!(printed.contains(PASSED), "{printed}");
    Ok(())
}

/// The workspace builds this handler and runs its unit tests, so that the SDK compiles only once.
#[test]
fn the_rust_handler_passes_its_scenario() -> Result<()> {
    let fixture = Fixture::unpack(&["sources"])?;
    let simulate = fixture.program("simulate").args("projects/rust --modules");
    let printed = simulate.arg(guests::folder()?).succeeds()?;
    assert!(printed.contains(PASSED), "{printed}");
    Ok(())
}
