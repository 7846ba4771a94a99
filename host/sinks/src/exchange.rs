//! What the sinks know about one HTTP request beyond its result.

use std::sync::{Arc, Mutex, PoisonError};

/// The facts about a request.
#[derive(Debug, Clone, Copy, Default)]
pub struct Facts {
    /// Whether the request may have reached a server that would execute it. `None` if the sink does not tell.
    pub has_left: Option<bool>,
    /// True if the host has removed a credential from the response.
    pub is_redacted: bool,
}

/// The place for the [`Facts`] of a request. Clones share it, and the default forgets them.
#[derive(Debug, Clone, Default)]
pub struct Exchange(Option<Arc<Mutex<Facts>>>);

impl Exchange {
    /// Creates a place that remembers.
    #[must_use]
    pub fn observed() -> Self {
        Self(Some(Arc::default()))
    }

    /// Returns the facts so far.
    #[must_use]
    pub fn facts(&self) -> Facts {
        self.update(|facts| *facts).unwrap_or_default()
    }

    /// Sets [`Facts::has_left`].
    pub fn set_left(&self, has_left: Option<bool>) {
        self.update(|facts| facts.has_left = has_left);
    }

    /// Sets [`Facts::is_redacted`].
    pub fn mark_redacted(&self) {
        self.update(|facts| facts.is_redacted = true);
    }

    fn update<T>(&self, change: impl FnOnce(&mut Facts) -> T) -> Option<T> {
        let facts = self.0.as_ref()?.lock();
        Some(change(&mut facts.unwrap_or_else(PoisonError::into_inner)))
    }
}
