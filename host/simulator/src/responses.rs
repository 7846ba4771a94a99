//! Scripted responses that a scenario provides instead of real servers.

use std::sync::Arc;

use configurator_host::internal::testplane::Trigger;
use parking_lot::Mutex;

/// The remaining responses, in scenario order.
#[derive(Clone)]
pub(super) struct ScriptedResponses<A>(Arc<Mutex<Vec<Trigger<A>>>>);

impl<A: Clone> ScriptedResponses<A> {
    pub(super) fn new(responses: &[A], times: fn(&A) -> Option<u32>) -> Self {
        let triggers = responses
            .iter()
            .map(|response| Trigger::new(response.clone(), 0, times(response)));
        Self(Arc::new(Mutex::new(triggers.collect())))
    }

    /// Returns the first matching response that has uses left, and consumes one use.
    pub(super) fn next(&self, matches: impl Fn(&A) -> bool) -> Option<A> {
        Trigger::fire(self.0.lock().iter_mut(), matches).cloned()
    }

    /// Describes each response that no request has received. `field` is the scenario's list.
    pub(super) fn unused(&self, field: &str) -> Vec<String> {
        let all = self.0.lock();
        let unused = all
            .iter()
            .enumerate()
            .filter(|(_, response)| response.hits() == 0);
        Vec::from_iter(unused.map(|(index, _)| {
            format!("{field}[{index}] answered no request; correct it, or remove it")
        }))
    }
}
