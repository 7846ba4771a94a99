//! Continue tokens, which identify the start of the next page of a list.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use crate::status::{Result, Status};

const VERSION: &str = "meta.k8s.io/v1";
/// The revision that makes a token continue the list from the newest state.
const NEWEST: i64 = -1;

const EXPIRED: &str = "The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue \
                       parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided \
                       token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was \
                       returned and now may show up in the list.";

/// The start of a page and the revision of its list. The token is opaque to clients.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Continuation {
    #[serde(default)]
    v: String,
    #[serde(default)]
    rv: i64,
    #[serde(default)]
    start: String,
    /// The time of the first page, in Unix seconds.
    #[serde(default)]
    at: i64,
}

impl Continuation {
    /// Creates the token for the page after a key. `started_at` is the time of the first page of the list.
    pub(crate) fn new(revision: u64, after: String, started_at: Timestamp) -> Self {
        Self {
            v: VERSION.to_owned(),
            rv: revision.cast_signed(),
            start: after,
            at: started_at.as_second(),
        }
    }

    /// Returns the last key of the previous page.
    pub(crate) fn after(&self) -> &str {
        &self.start
    }

    /// Returns the revision of the list, or `None` for the newest revision.
    pub(crate) fn revision(&self) -> Option<u64> {
        u64::try_from(self.rv).ok()
    }

    /// Returns the time of the first page, or `None` if this page starts a list of the newest state.
    pub(crate) fn started_at(&self) -> Option<Timestamp> {
        self.revision()
            .and_then(|_| Timestamp::from_second(self.at).ok())
    }

    /// Refuses a token if the first page is older than `limit`.
    ///
    /// # Errors
    /// See [`expired`](Self::expired).
    pub(crate) fn check_age(&self, now: Timestamp, limit: Duration) -> Result<()> {
        let limit = SignedDuration::try_from(limit).unwrap_or(SignedDuration::MAX);
        match self.started_at() {
            Some(started_at) if now.duration_since(started_at) > limit => Err(self.expired()),
            _ => Ok(()),
        }
    }

    /// Returns 410 with a token that continues from the newest state.
    pub(crate) fn expired(&self) -> Status {
        let mut status = Status::expired(EXPIRED);
        let next = Self {
            rv: NEWEST,
            ..self.clone()
        };
        status.continue_token = next.encode();
        status
    }

    pub(crate) fn encode(&self) -> String {
        URL_SAFE_NO_PAD.encode(serde_json::to_vec(self).unwrap_or_default())
    }

    pub(crate) fn decode(text: &str) -> Result<Self> {
        let invalid = |reason: &str| {
            Status::bad_request(format!(
                "invalid continue token: continue key is not valid: {reason}"
            ))
        };
        let bytes = URL_SAFE_NO_PAD
            .decode(text.trim_end_matches('='))
            .map_err(|error| invalid(&error.to_string()))?;
        let token: Self =
            serde_json::from_slice(&bytes).map_err(|error| invalid(&error.to_string()))?;
        if token.v != VERSION {
            return Err(invalid(&format!(
                "server does not recognize this encoded version {}",
                token.v
            )));
        }
        if token.rv == 0 {
            return Err(invalid(&format!(
                "incorrect encoded start resourceVersion (version {VERSION})"
            )));
        }
        if token.start.is_empty() {
            return Err(invalid(&format!(
                "encoded start key empty (version {VERSION})"
            )));
        }
        Ok(token)
    }
}
