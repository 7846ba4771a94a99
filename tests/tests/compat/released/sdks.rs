//! The released projects that need the tools of another language.

use anyhow::Result;

use super::projects::{check, run};

#[test]
fn go() -> Result<()> {
    check("go", "go test ./...")
}

#[test]
fn javascript() -> Result<()> {
    check("javascript", "npm install; npm test")
}

/// Building and compiling a Python module takes over a minute, so the full tier does that.
#[test]
fn python() -> Result<()> {
    let printed = run(
        "python-tests",
        "python",
        "PYTHONPATH=sdk python3 -m unittest",
    )?;
    assert!(printed.contains("Ran 2 tests"), "{printed}");
    Ok(())
}

#[test]
fn c() -> Result<()> {
    check("c", "python3 -m venv .venv; sh sdk/test.sh .")
}
