//! Captures the output of a program.

use std::ffi::OsStr;
use std::path::Path;
use std::process::{Command, Stdio};

/// Runs a program and returns its standard output, which may be empty. Returns `None` if the program cannot start or fails.
pub(crate) fn stdout_of<P: AsRef<OsStr>>(
    program: P,
    arguments: &[&str],
    folder: &Path,
) -> Option<String> {
    let output = Command::new(program)
        .args(arguments)
        .current_dir(folder)
        .stdin(Stdio::null())
        .output()
        .ok()?;
    let text = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    output.status.success().then_some(text)
}
