//! The projects that `configurator new` of the release created, with today's SDKs.

use anyhow::{Result, ensure};
use configurator_tests::{guests, shell};

use super::fixture::{Fixture, unpack_into};

const PASSED: &str = "1 passed, 0 failed";

/// Gives a project today's SDK, and runs a script in it. Each test needs its own `name`.
pub fn run(name: &str, language: &str, script: &str) -> Result<String> {
    let folder = shell::empty_folder(&format!("released-{name}"))?;
    unpack_into("sources", &folder)?;
    let upgrade = format!("configurator new {language} today; mv today/sdk projects/{language}");
    shell::run(
        &folder,
        &format!("{upgrade}; cd projects/{language}; {script}"),
    )
}

/// Runs a script in a project. Then builds the project, and runs its scenario.
pub fn check(language: &str, script: &str) -> Result<()> {
    let script = format!("{script}; configurator build --no-revision; configurator simulate .");
    let printed = run(language, language, &script)?;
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
