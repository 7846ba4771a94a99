//! Finds and runs compilers, and captures their output.

use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::thread;

use crate::error::BuildError;
use crate::language::Language;

/// The maximum number of output bytes to keep for the error.
const MAX_OUTPUT: usize = 1 << 20;

/// A callback that receives progress line by line.
pub(crate) type LineCallback<'s> = dyn FnMut(&str) + 's;

/// Returns the first of these programs that exists, either at the given path or on the PATH.
pub(crate) fn find(candidates: &[PathBuf]) -> Option<PathBuf> {
    candidates.iter().find_map(|name| which::which(name).ok())
}

/// Returns the first of these programs that exists.
///
/// # Errors
/// Fails if none exists. The error includes the commands that install the program.
pub(crate) fn require(
    language: Language,
    subject: &str,
    candidates: &[PathBuf],
    install: &str,
) -> Result<PathBuf, BuildError> {
    find(candidates).ok_or_else(|| {
        let names: Vec<String> = candidates
            .iter()
            .map(|name| name.display().to_string())
            .collect();
        BuildError::MissingTool {
            language,
            subject: subject.to_owned(),
            reason: match names.as_slice() {
                [one] => format!("cannot find {one}"),
                several => format!("cannot find {}", several.join(" or ")),
            },
            install: install.to_owned(),
        }
    })
}

/// Runs a command to completion, and returns its standard output. Passes each line of standard error to the callback.
///
/// # Errors
/// Fails if the command cannot start, or exits with an error.
pub(crate) fn run(
    command: &mut Command,
    on_line: &mut LineCallback<'_>,
) -> Result<String, BuildError> {
    let command_line = command_line(command);
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command
        .spawn()
        .map_err(BuildError::file("run", command.get_program()))?;
    let captured = child.stdout.take().map(|stdout| {
        thread::spawn(move || {
            let mut captured = String::new();
            let mut stdout = BufReader::new(stdout);
            let _ = stdout.read_to_string(&mut captured);
            captured
        })
    });
    let mut output = String::new();
    if let Some(stderr) = child.stderr.take() {
        let (lines, receiver) = mpsc::sync_channel(64);
        thread::spawn(move || {
            for line in BufReader::new(stderr).split(b'\n').map_while(Result::ok) {
                let line = String::from_utf8_lossy(&line).trim_end().to_owned();
                if lines.send(line).is_err() {
                    return;
                }
            }
        });
        for line in receiver {
            on_line(&line);
            if output.len() < MAX_OUTPUT {
                output.push_str(&line);
                output.push('\n');
            }
        }
    }
    let status = child
        .wait()
        .map_err(BuildError::file("run", command.get_program()))?;
    let captured = captured
        .and_then(|captured| captured.join().ok())
        .unwrap_or_default();
    if status.success() {
        return Ok(captured);
    }
    // Some compilers report errors on standard output.
    if output.trim().is_empty() {
        captured.lines().for_each(&mut *on_line);
        output.clone_from(&captured);
    }
    Err(BuildError::Failed {
        command: command_line,
        status: status.to_string(),
        output,
    })
}

fn command_line(command: &Command) -> String {
    let program = Path::new(command.get_program());
    let program = program.file_name().unwrap_or(command.get_program());
    let words = std::iter::once(program).chain(command.get_args());
    let words: Vec<_> = words.map(OsStr::to_string_lossy).collect();
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn compiler_output_is_reported_and_kept() {
        let mut lines = Vec::new();
        let mut command = Command::new("sh");
        command.args(["-c", "echo out; echo 'a.c:1: no' >&2; exit 3"]);
        let error = run(&mut command, &mut |line| lines.push(line.to_owned())).unwrap_err();
        assert_eq!(lines, ["a.c:1: no"]);
        expect!["`sh -c echo out; echo 'a.c:1: no' >&2; exit 3` failed (exit status: 3)"]
            .assert_eq(&error.to_string());
        let BuildError::Failed { output, .. } = error else {
            panic!("{error}")
        };
        assert_eq!(output, "a.c:1: no\n");
    }

    #[test]
    fn a_missing_program_is_reported_with_its_install_command() {
        let candidates = ["no-such-compiler", "other-compiler"].map(PathBuf::from);
        let error =
            require(Language::C, "a C compiler", &candidates, "pip install zig").unwrap_err();
        expect![[r#"
            cannot build a module in C without a C compiler: cannot find no-such-compiler or other-compiler
            pip install zig"#]]
        .assert_eq(&error.to_string());
    }
}
