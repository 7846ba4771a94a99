//! The released projects that need the tools of another language.

use anyhow::Result;
use configurator_tests::guests;

use super::fixture::Fixture;
use super::projects::{check, check_unchanged, run_with_new_sdk};

#[test]
fn go() -> Result<()> {
    check("go", "go-set", "go test ./...")
}

/// The project names componentize-qjs 0.4, which has numbers where later versions have BigInts.
#[test]
fn javascript_with_its_own_sdk_and_engine() -> Result<()> {
    let script = "npm install; mv -T node_modules/componentize-qjs{-0.4,}; npm test";
    check_unchanged("javascript", "javascript-set", script)
}

#[test]
fn c() -> Result<()> {
    check("c", "c-chain", "python3 -m venv .venv; sh sdk/test.sh .")
}

#[test]
fn handlers_in_one_file_pass_their_scenarios() -> Result<()> {
    let fixture = Fixture::latest(&["sources"])?;
    let simulate = fixture
        .program("simulate")
        .args("projects/python-plain projects/javascript-plain --modules");
    let printed = simulate.arg(guests::folder()?).succeeds()?;
    assert!(printed.contains("2 passed, 0 failed"), "{printed}");
    Ok(())
}

/// Building and compiling these modules takes minutes, so the full tier does that.
#[test]
fn operators_pass_their_unit_tests() -> Result<()> {
    for (project, script) in [
        ("typescript-operator", "npm install; npm test"),
        (
            "python-operator",
            "python3 -m venv .venv; PYTHONPATH=sdk .venv/bin/python -m unittest",
        ),
    ] {
        run_with_new_sdk("operator-tests", project, script)?;
    }
    Ok(())
}
