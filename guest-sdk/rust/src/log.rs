//! Log lines of a handler.
//!
//! The host adds the Configurator, the phase and the run's ID to each line. By default, it drops the lines of a call beyond 1,000 lines or
//! 64 KiB, and truncates each line to 4 KiB. In native builds, lines go to standard error.

use crate::bindings::configurator::handler::log as host;

#[doc(inline)]
pub use host::Level;

/// Logs a message at the trace level, for detailed tracing.
pub fn trace(message: &str) {
    line(Level::Trace, message, &[]);
}

/// Logs a message at the debug level, for troubleshooting.
pub fn debug(message: &str) {
    line(Level::Debug, message, &[]);
}

/// Logs a message at the info level, for normal operation.
pub fn info(message: &str) {
    line(Level::Info, message, &[]);
}

/// Logs a message at the warn level, for unexpected conditions that are harmless so far.
pub fn warn(message: &str) {
    line(Level::Warn, message, &[]);
}

/// Logs a message at the error level, for failures.
pub fn error(message: &str) {
    line(Level::Error, message, &[]);
}

/// Logs a message with fields, which structured logs keep separate from the message.
///
/// ```
/// use configurator_sdk::log::{self, Level};
///
/// log::line(Level::Info, "composed", &[("layers", "3"), ("keys", "12")]);
/// ```
pub fn line(level: Level, message: &str, fields: &[(&str, &str)]) {
    #[cfg(target_arch = "wasm32")]
    {
        let fields: Vec<(String, String)> = fields
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
            .collect();
        host::log(level, message, &fields);
    }
    #[cfg(not(target_arch = "wasm32"))]
    eprintln!("{}", text(level, message, fields));
}

/// Formats a line for standard error.
#[cfg(any(test, not(target_arch = "wasm32")))]
fn text(level: Level, message: &str, fields: &[(&str, &str)]) -> String {
    let level = match level {
        Level::Trace => "TRACE",
        Level::Debug => "DEBUG",
        Level::Info => "INFO",
        Level::Warn => "WARN",
        Level::Error => "ERROR",
    };
    let mut text = format!("{level} {message}");
    for (key, value) in fields {
        text.push_str(&format!(" {key}={value:?}"));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_shows_its_fields_in_order() {
        let line = text(
            Level::Warn,
            "no owner",
            &[("pod", "web-1"), ("why", "it is \"bare\"")],
        );
        expect_test::expect![[r#"WARN no owner pod="web-1" why="it is \"bare\"""#]]
            .assert_eq(&line);
    }
}
