//! This test makes cargo build the binary, which the tests in `tests/tests/program` run.

#![allow(clippy::unwrap_used, reason = "tests")]

use std::process::Command;

#[test]
fn the_program_prints_its_version() {
    let program = Command::new(env!("CARGO_BIN_EXE_configurator"))
        .arg("--version")
        .output()
        .unwrap();
    let printed = String::from_utf8(program.stdout).unwrap();
    assert_eq!(
        printed,
        format!("configurator {}\n", env!("CARGO_PKG_VERSION"))
    );
}
