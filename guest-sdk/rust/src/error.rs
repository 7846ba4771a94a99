//! The error of a handler. The generated bindings implement `Display` and `std::error::Error` for it.

use std::time::Duration;

use crate::HandlerError;

impl HandlerError {
    /// Creates a retryable error. In a [chain](crate#two-modes), the host waits for the backoff, and then restarts the run at the root
    /// phase with the newest version of the object.
    ///
    /// ```
    /// use configurator_sdk::HandlerError;
    /// use std::time::Duration;
    ///
    /// let error = HandlerError::retry("the account has no quota yet").after(Duration::from_secs(30)).code("QUOTA");
    /// assert!(!error.fatal);
    /// assert_eq!(error.retry_after, Some(30_000));
    /// ```
    pub fn retry(message: impl Into<String>) -> HandlerError {
        HandlerError {
            message: message.into(),
            fatal: false,
            retry_after: None,
            code: None,
        }
    }

    /// Creates a fatal error, for a failure that the same input always causes. The phase fails immediately, and the host stops retrying the
    /// object until its next change or resync.
    pub fn fatal(message: impl Into<String>) -> HandlerError {
        HandlerError {
            message: message.into(),
            fatal: true,
            retry_after: None,
            code: None,
        }
    }

    /// Sets the delay before the retry, which replaces the Configurator's backoff. This method truncates the delay to milliseconds. The
    /// delay has no effect on a fatal error.
    #[must_use]
    pub fn after(mut self, delay: Duration) -> HandlerError {
        self.retry_after = Some(milliseconds(delay));
        self
    }

    /// Sets the code that the Configurator's `errorCodes` can match. A chain has no error codes and ignores it.
    #[must_use]
    pub fn code(mut self, code: impl Into<String>) -> HandlerError {
        self.code = Some(code.into());
        self
    }
}

/// Converts a JSON error into a fatal error, because a retry would parse the same input.
impl From<serde_json::Error> for HandlerError {
    fn from(error: serde_json::Error) -> HandlerError {
        HandlerError::fatal(error.to_string())
    }
}

/// Converts a duration to the contract's milliseconds. Saturates at 584 million years.
pub(crate) fn milliseconds(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}
