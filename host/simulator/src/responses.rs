//! Scripted responses that a scenario provides instead of real servers.

use std::sync::Arc;

use parking_lot::Mutex;

use crate::scenario::{ScriptedExtensionResponse, ScriptedHttpResponse};

/// A response with a limited or unlimited number of uses.
pub(super) trait LimitedUse: Clone {
    /// Returns the number of remaining uses. `None` means unlimited.
    fn remaining(&mut self) -> &mut Option<u32>;
}

impl LimitedUse for ScriptedHttpResponse {
    fn remaining(&mut self) -> &mut Option<u32> {
        &mut self.times
    }
}

impl LimitedUse for ScriptedExtensionResponse {
    fn remaining(&mut self) -> &mut Option<u32> {
        &mut self.times
    }
}

/// The remaining responses, in scenario order.
#[derive(Clone)]
pub(super) struct ScriptedResponses<A>(Arc<Mutex<Vec<A>>>);

impl<A: LimitedUse> ScriptedResponses<A> {
    pub(super) fn new(responses: &[A]) -> Self {
        Self(Arc::new(Mutex::new(responses.to_vec())))
    }

    /// Returns the first matching response that has uses left, and consumes one use.
    pub(super) fn next(&self, matches: impl Fn(&A) -> bool) -> Option<A> {
        self.0.lock().iter_mut().find_map(|response| {
            let is_next = *response.remaining() != Some(0) && matches(response);
            is_next.then(|| {
                if let Some(remaining) = response.remaining() {
                    *remaining -= 1;
                }
                response.clone()
            })
        })
    }
}
