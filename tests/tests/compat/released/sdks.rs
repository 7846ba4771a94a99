//! The released projects that need the tools of another language.

use anyhow::Result;

use super::projects::{check, run};

#[test]
fn go() -> Result<()> {
    check("68d71fbf", "go", "go test ./...")
}

#[test]
fn javascript() -> Result<()> {
    check("68d71fbf", "javascript", crate::NPM_TEST)
}

/// Building and compiling a Python module takes over a minute, so the full tier does that.
#[test]
fn python() -> Result<()> {
    let printed = run(
        "68d71fbf",
        "python-tests",
        "python",
        "PYTHONPATH=sdk python3 -m unittest",
    )?;
    assert!(printed.contains("Ran 2 tests"), "{printed}");
    Ok(())
}

#[test]
fn c() -> Result<()> {
    check("68d71fbf", "c", "python3 -m venv .venv; sh sdk/test.sh .")
}

/// The full tier also builds these straight-line handlers.
#[test]
fn operators_pass_their_unit_tests() -> Result<()> {
    for (project, script) in [
        ("typescript-operator", crate::NPM_TEST),
        (
            "python-operator",
            "python3 -m venv .venv; PYTHONPATH=sdk .venv/bin/python -m unittest",
        ),
    ] {
        run("3c31281c", "operator-tests", project, script)?;
    }
    Ok(())
}
