//! Fails a run whose grouped write has failed, after the remaining handlers have seen that failure.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{DepartedMember, Run, Step};
use crate::effect::{is_lost, is_repeatable};
use crate::fault::{FaultKind, Reaction};
use crate::plan::{Failure, Plan, keep_most_severe};
use crate::request::{ObjectRef, OnError, Operation};
use crate::result::RequestResult;

/// The most severe failure of each object of a batch, or of the whole run.
pub(super) type GroupedFailures = BTreeMap<Option<ObjectRef>, Failure>;

impl Run {
    /// Returns the failures that only a group catches. A machine has no end at which they could count, so they fail their step at once.
    pub(super) fn grouped_failures(
        &self,
        plan: &mut Arc<Plan>,
        results: &[RequestResult],
    ) -> GroupedFailures {
        let is_once = self.leaf.as_ref().is_some_and(|leaf| leaf.entry.once);
        let mut all = GroupedFailures::new();
        for (index, result) in results.iter().enumerate() {
            let (Some(step), Some(fault)) = (plan.steps.get(index), &result.error) else {
                continue;
            };
            let response = result.http_response.as_ref();
            // A handler that catches refusals must not take a lost write of `once` for one, and send it again.
            let is_unknown = is_once
                && !is_repeatable(&step.request.operation)
                && matches!(step.request.operation, Operation::Http(_))
                && is_lost(response.map(Some).ok_or(fault), None);
            if !(step.is_caught_by_group() || is_unknown) || fault.kind == FaultKind::NotSent {
                continue;
            }
            if !self.is_leaf() {
                let of = step.request.of.clone().filter(|_| self.is_batch());
                let mut found = Failure::of_request(&result.request_name, fault.clone());
                // Only a new attempt from the root phase sends the write again.
                if found.reaction != Reaction::Fail {
                    found.reaction = Reaction::Restart;
                }
                keep_most_severe(all.entry(of).or_insert_with(|| found.clone()), found);
            } else if let Some(step) = Arc::make_mut(plan).steps.get_mut(index) {
                step.on_error = OnError::Fail;
            }
        }
        all
    }

    /// Lets the objects with such a failure leave the batch. Returns the next step if the failure is that of the whole run.
    pub(super) fn fail_grouped(&mut self) -> Option<Step> {
        let mut failures = std::mem::take(&mut self.grouped);
        if let Some(failure) = failures.remove(&None) {
            return Some(self.handle_failure(failure));
        }
        for (key, failure) in failures {
            let leaving = (self.members).extract_if(.., |it| Some(&it.key) == key.as_ref());
            self.departed.extend(leaving.map(|member| DepartedMember {
                member,
                failure: failure.clone(),
            }));
        }
        None
    }
}
