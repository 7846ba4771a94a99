//! Classifies errors, and turns them into the text and the exit code that a user gets.

use std::process::ExitCode;

use crate::output;

/// Prints the help, the version or an error of the command line, and returns the exit code.
pub fn print_usage(error: &clap::Error) -> ExitCode {
    if !error.use_stderr() {
        output::Stream::Stdout.record(error.print());
        return ExitCode::from(u8::from(output::is_lost()));
    }
    // The message quotes arguments, and its own colors cannot be told from theirs.
    match std::env::args_os().any(|word| word.to_string_lossy().contains(char::is_control)) {
        true => output::Stream::Stderr.print(&error.to_string()),
        false => output::Stream::Stderr.record(error.print()),
    }
    // `plan` and `undo` use the code 2 to report changes.
    match std::env::args_os().nth(1) {
        Some(name) if name == "plan" || name == "undo" => ExitCode::FAILURE,
        _ => ExitCode::from(2),
    }
}

/// Formats an error with its causes. Many errors already include their cause in the message, so this function skips duplicate text.
pub fn explain(error: &anyhow::Error) -> String {
    let mut text = error.to_string();
    for cause in error.chain().skip(1).map(ToString::to_string) {
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    text
}

/// Returns whether the API denied a request for lack of a permission.
pub fn is_forbidden(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if status.code == 403)
}
