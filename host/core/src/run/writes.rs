//! Records the mutating requests of a run. Undoing the run's desired set does not reverse them.

use std::collections::BTreeSet;

use super::Run;
use crate::desired::history::MAX_REQUESTS;
use crate::plan::Plan;

impl Run {
    /// Returns descriptions of the run's first mutating requests. The result is empty unless `spec.sets.undo` is set.
    #[must_use]
    pub const fn writes(&self) -> &BTreeSet<String> {
        &self.writes
    }

    pub(super) fn record_writes(&mut self, plan: &Plan) {
        if self.configurator.undo().is_none() || self.is_reading() {
            return;
        }
        let requests = plan
            .steps
            .iter()
            .filter(|step| step.is_effect())
            .map(|step| &step.request);
        for request in requests.take(MAX_REQUESTS.saturating_sub(self.writes.len())) {
            self.writes.insert(format!(
                "the {} request \"{:.253}\"",
                request.operation.sink(),
                request.name
            ));
        }
    }
}
