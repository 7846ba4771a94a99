//! The warnings that a Kubernetes API attaches to its responses.

use std::fmt;
use std::sync::Arc;

use http::{HeaderMap, header};

/// The maximum number of warnings that the host takes from one response.
const MAX_WARNINGS: usize = 10;

type Handle = dyn Fn(&str) + Send + Sync;

/// A receiver of warnings. The default drops them.
#[derive(Clone, Default)]
pub struct WarningHandler(Option<Arc<Handle>>);

impl WarningHandler {
    /// Creates a receiver that calls `handle` with the text of each warning.
    pub fn new(handle: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self(Some(Arc::new(handle)))
    }

    /// Passes on a warning of the sink itself.
    pub(crate) fn report(&self, text: &str) {
        if let Some(handle) = &self.0 {
            handle(text);
        }
    }

    /// Passes on the warnings of a response. Unless `may_read` is set, withholds the texts that could quote the stored object.
    pub(crate) fn receive(&self, request: &str, headers: &HeaderMap, may_read: bool) {
        let Some(handle) = &self.0 else { return };
        for value in headers.get_all(header::WARNING).iter().take(MAX_WARNINGS) {
            let value = String::from_utf8_lossy(value.as_bytes());
            let quoted = value.trim_start_matches("299 - ");
            let text: String = serde_json::from_str(quoted).unwrap_or_else(|_| quoted.to_owned());
            let is_about_request = text.starts_with("unknown field ")
                || text.starts_with("duplicate field ")
                || text.contains(" is deprecated in v");
            let text = match may_read || is_about_request {
                true => &text,
                false => {
                    "the server's warning is withheld, because no rule grants `get` on the object"
                }
            };
            handle(&format!("{request}: {text}"));
        }
    }
}

impl fmt::Debug for WarningHandler {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WarningHandler")
    }
}
