//! The outcome of a test or a step, and the reasons why an outcome is not available yet.

use serde::{Deserialize, Serialize};

/// The maximum number of characters of a message in a status or an Event.
const MAX_MESSAGE: usize = 256;

/// The result of a test. Later variants are worse.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Verdict {
    /// All expectations were met.
    Passed,
    /// The spec skips the test, or the test skipped the step because another step failed.
    Skipped,
    /// There was too little data to decide, or a user canceled the test.
    Inconclusive,
    /// An error prevented the test from running.
    Error,
    /// The system under test did not behave as expected.
    Failed,
}

/// A verdict with its explanation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conclusion {
    /// The result of the test or step.
    pub verdict: Verdict,
    /// The reason, as one CamelCase word.
    pub reason: String,
    /// A sentence of at most 256 characters.
    pub message: String,
}

impl Conclusion {
    /// Creates a conclusion, and truncates its message.
    pub fn new(verdict: Verdict, reason: &str, message: impl AsRef<str>) -> Self {
        Self {
            verdict,
            reason: reason.to_owned(),
            message: truncate_message(message.as_ref()),
        }
    }

    /// Creates the conclusion for an error in the spec.
    pub fn invalid(message: impl AsRef<str>) -> Self {
        Self::new(Verdict::Error, "InvalidSpec", message)
    }

    /// Prefixes the message with the location of the problem.
    #[must_use]
    pub fn at(self, location: &str) -> Self {
        let message = format!("{location}: {}", self.message);
        Self::new(self.verdict, &self.reason, message)
    }
}

/// The reason why an operation has no result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Stall {
    /// The response to a request has not arrived yet. The next call receives it.
    Pending,
    /// A condition does not hold yet. The conclusion applies if time runs out.
    Unmet(Conclusion),
    /// A request failed because a permission is missing. The caller retries with backoff.
    Refused(String),
    /// The operation has failed permanently.
    Final(Conclusion),
}

impl Stall {
    /// Creates the stall for an error in the spec.
    pub fn invalid(message: impl AsRef<str>) -> Self {
        Self::Final(Conclusion::invalid(message))
    }

    /// Creates the stall for an unmet condition. The test fails if the condition is still unmet when time runs out.
    pub(crate) fn unmet(message: impl AsRef<str>) -> Self {
        Self::Unmet(Conclusion::new(Verdict::Failed, "Timeout", message))
    }
}

/// Collects results. Unlike `collect`, it continues after a stall, so that the test sends all requests together.
///
/// # Errors
/// Returns the first stall.
pub fn all<T>(results: impl IntoIterator<Item = Result<T, Stall>>) -> Result<Vec<T>, Stall> {
    Vec::from_iter(results).into_iter().collect()
}

/// Truncates a text to the maximum length of a message.
pub(crate) fn truncate_message(text: &str) -> String {
    match text.chars().nth(MAX_MESSAGE) {
        None => text.to_owned(),
        Some(_) => text.chars().take(MAX_MESSAGE - 1).chain(['…']).collect(),
    }
}
