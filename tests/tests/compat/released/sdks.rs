//! The released projects that need the tools of another language.

use anyhow::Result;

use super::projects::check;

#[test]
fn go() -> Result<()> {
    check("go", "go test ./...")
}

#[test]
fn javascript() -> Result<()> {
    check("javascript", "npm install; npm test")
}

#[test]
fn python() -> Result<()> {
    check(
        "python",
        "python3 -m venv .venv; PYTHONPATH=sdk python3 -m unittest",
    )
}

#[test]
fn c() -> Result<()> {
    check(
        "c",
        "python3 -m venv .venv; CC='.venv/bin/python-zig cc' sh sdk/test.sh .",
    )
}
