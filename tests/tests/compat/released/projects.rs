//! The projects that `configurator new` of the release created, with today's SDKs.

use anyhow::{Result, ensure};
use configurator_tests::{guests, shell};

use super::fixture::{Fixture, unpack_archive};

const PASSED: &str = "1 passed, 0 failed";

/// Gives a project today's SDK, and runs a script in it. `project` is `LANGUAGE` or `LANGUAGE-TEMPLATE`. Each test needs its own `name`.
pub fn run(commit: &str, name: &str, project: &str, script: &str) -> Result<String> {
    let folder = shell::empty_folder(&format!("released-{name}"))?;
    unpack_archive(commit, "sources", &folder)?;
    let language = project.split('-').next().unwrap();
    let upgrade = format!("configurator new {language} today; mv today/sdk projects/{project}");
    shell::run(
        &folder,
        &format!("{upgrade}; cd projects/{project}; {script}"),
    )
}

/// Runs a script in a project. Then builds the project, and runs its scenario.
pub fn check(commit: &str, project: &str, script: &str) -> Result<()> {
    let script = format!("{script}; configurator build --no-revision; configurator simulate .");
    let printed = run(commit, project, project, &script)?;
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

#[test]
fn the_built_templates_match_their_golden_files() -> Result<()> {
    let fixture = Fixture::of("3c31281c", &["embedded", "sources"])?;
    let projects =
        "projects/rust-chain projects/rust-machine projects/rust-batch projects/rust-graph";
    let printed = fixture
        .program("simulate")
        .args(projects)
        .args("--modules modules")
        .succeeds()?;
    assert!(printed.contains("4 passed, 0 failed"), "{printed}");
    Ok(())
}
