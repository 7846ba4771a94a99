//! JUnit reports. Every text is escaped as on a terminal, because XML cannot hold all characters.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result};
pub use quick_junit::{NonSuccessKind, TestCaseStatus};
use quick_junit::{Report, TestCase, TestSuite};

use crate::escape::EscapedLines;

/// The result of one test or scenario.
pub struct Entry<'a> {
    pub suite: String,
    pub class: Option<&'static str>,
    pub name: &'a str,
    /// The status, without any text.
    pub status: TestCaseStatus,
    pub message: &'a str,
    pub details: String,
    pub elapsed: Duration,
}

/// Returns the XML of a report.
pub fn encode<'a>(title: &'static str, entries: impl Iterator<Item = Entry<'a>>) -> Result<String> {
    // The library drops tabs.
    let text = |text: &str| EscapedLines(text).to_string().replace('\t', "\\t");
    let mut suites = BTreeMap::new();
    for mut entry in entries {
        entry.status.set_message(text(entry.message));
        entry.status.set_description(text(&entry.details));
        let mut case = TestCase::new(text(entry.name), entry.status);
        case.classname = entry.class.map(Into::into);
        case.set_time(entry.elapsed);
        let suite = suites.entry(text(&entry.suite));
        suite
            .or_insert_with_key(|name| TestSuite::new(name.as_str()))
            .add_test_case(case);
    }
    let mut report = Report::new(title);
    report.add_test_suites(suites.into_values());
    report.to_string().context("cannot encode the JUnit report")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_text_is_escaped_and_complete() {
        let text = "\u{ffff}\u{fffe}\0\x1b]0;\t<end";
        let entry = Entry {
            suite: text.into(),
            class: None,
            name: text,
            status: TestCaseStatus::skipped(),
            message: text,
            details: text.into(),
            elapsed: Duration::ZERO,
        };
        let xml = encode("tests", [entry].into_iter()).unwrap();
        assert_eq!(
            xml.matches(r"\u{ffff}\u{fffe}\0\u{1b}]0;\t&lt;end").count(),
            4,
            "{xml}"
        );
    }
}
