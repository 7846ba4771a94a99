//! The spinners of builds and of module loads.

use anyhow::Result;
use configurator_tests::shell;

use crate::sandbox::Sandbox;

/// Checks that a command shows a spinner only on a terminal, and no longer draws it after printing `result`.
fn check(command: &str, message: &str, result: &str) -> Result<()> {
    let sandbox = Sandbox::new()?;
    // The message follows the elapsed time, as in `0s building`.
    let spinner = format!("s {message}");
    let piped = shell::run(sandbox.folder(), command)?;
    assert!(!piped.contains(&spinner), "{piped}");
    let script = format!("TERM=xterm script -qec 'stty cols 100 rows 24; {command}' /dev/null");
    let printed = shell::run(sandbox.folder(), &script)?;
    let (before, after) = printed.split_once(result).expect(&printed);
    assert!(before.contains(&spinner), "{printed}");
    assert!(!after.contains(&spinner), "{printed}");
    Ok(())
}

#[test]
fn a_spinner_runs_until_the_build_ends() -> Result<()> {
    check("! configurator build", "building", "is not a module")
}

#[test]
fn a_spinner_runs_until_the_module_is_loaded() -> Result<()> {
    let host = "configurator run --modules modules -f pod-config.yaml --until-settled";
    check(host, "loading pod-config", "has no objects yet")
}
