//! The projects that `configurator new` of the release created.

use anyhow::{Result, ensure};
use configurator_tests::{guests, shell};

use super::fixture::{Fixture, LATEST, unpack_archive};

const PASSED: &str = "1 passed, 0 failed";
const BUILD: &str = "configurator build --no-revision; configurator simulate .";

/// Runs a script in a project, with the released SDKs in `../../sdks`. `project` is `LANGUAGE-TEMPLATE`. Each test needs its own `name`.
fn run(name: &str, project: &str, script: &str) -> Result<String> {
    let folder = shell::empty_folder(&format!("released-{name}"))?;
    unpack_archive(LATEST, "sources", &folder)?;
    shell::run(&folder, &format!("cd projects/{project}; {script}"))
}

/// Gives a project today's SDK, and runs a script in it.
pub fn run_with_new_sdk(name: &str, project: &str, script: &str) -> Result<String> {
    let language = project.split('-').next().unwrap();
    let upgrade = format!("(cd ../..; configurator new {language} today); mv ../../today/sdk .");
    run(name, project, &format!("{upgrade}; {script}"))
}

/// Gives a project today's SDK, and runs a script in it. Then builds the project, and runs its scenario.
pub fn check(name: &str, project: &str, script: &str) -> Result<()> {
    let printed = run_with_new_sdk(name, project, &format!("{script}; {BUILD}"))?;
    ensure!(printed.contains(PASSED), "{printed}");
    Ok(())
}

/// Works like [`check`], but the project keeps its SDK.
pub fn check_unchanged(name: &str, project: &str, script: &str) -> Result<()> {
    let language = project.split('-').next().unwrap();
    let printed = run(
        name,
        project,
        &format!("mv ../../sdks/{language} sdk; {script}; {BUILD}"),
    )?;
    ensure!(printed.contains(PASSED), "{printed}");
    Ok(())
}

/// The workspace builds this handler and runs its unit tests, so that the SDK compiles only once.
#[test]
fn the_rust_handler_passes_its_scenario() -> Result<()> {
    let fixture = Fixture::latest(&["sources"])?;
    let simulate = fixture
        .program("simulate")
        .args("projects/rust-set --modules");
    let printed = simulate.arg(guests::folder()?).succeeds()?;
    assert!(printed.contains(PASSED), "{printed}");
    Ok(())
}
