//! Counts in human-readable messages.

use std::fmt::Display;

/// Returns a count with its noun. The plural of the noun must end in a plain `s`.
///
/// ```
/// use configurator_core::count::counted;
///
/// assert_eq!([0, 1, 2].map(|runs| counted(runs, "run")), ["0 runs", "1 run", "2 runs"]);
/// ```
#[must_use]
pub fn counted(count: impl Display, noun: &str) -> String {
    match count.to_string().as_str() {
        "1" => format!("1 {noun}"),
        count => format!("{count} {noun}s"),
    }
}
