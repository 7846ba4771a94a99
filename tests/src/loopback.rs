//! Keeps the HTTP sinks and the registry clients of a test process on loopback, even if their guard is broken.

use std::sync::{Mutex, PoisonError};

static REFUSED: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Gives all later clients of this process a connector that records and refuses every destination except loopback.
pub fn confine() {
    configurator_network::confine_to_loopback(|host| {
        REFUSED
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .push(host.to_owned());
    });
}

/// Checks that the connector has refused nothing.
///
/// # Panics
/// Panics with the refused destinations. Any test of this process may have caused them.
pub fn assert_nothing_refused() {
    let refused = REFUSED.lock().unwrap_or_else(PoisonError::into_inner);
    assert!(
        refused.is_empty(),
        "a test of this process tried to reach {refused:?}; use a server on loopback"
    );
}
