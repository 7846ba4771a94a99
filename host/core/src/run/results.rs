//! Continues a run with the results of its requests.

use std::collections::BTreeSet;

use super::set::SetProgress;
use super::{DepartedMember, Finish, Run, RunMember, Step, host_failure};
use crate::fault::{Fault, FaultKind, Reaction};
use crate::output;
use crate::plan::{self, Conclusion};
use crate::request::ObjectRef;
use crate::result::{RequestResult, ResultEntry};
use crate::time::Timestamp;

impl Run {
    /// Continues with the results of the requests. `results` holds one result for each request, in order.
    pub fn on_results(&mut self, mut results: Vec<RequestResult>, now: Timestamp) -> Step {
        let Some(mut plan) = self.plan.take() else {
            let fault = Fault::new(
                FaultKind::ResourceGeneric,
                "the run received results without pending requests; report this bug",
            );
            return self.handle_failure(host_failure(fault, Reaction::Fail));
        };
        self.member_reads.has_written |= plan.writes();
        self.note_misses(&results);
        if let Some(step) = self.learn_answers(&plan, &mut results) {
            return step;
        }
        // Without a failure, this phase's entry is complete, and the host never sends its requests again.
        if self.outside.wait.until.is_some() || results.iter().any(|result| result.error.is_some())
        {
            plan::record_successes(&plan, &results, &mut self.successes);
        }
        self.waiting = None;
        self.learn_secrets(&results);
        self.learn_names(&plan, &results);
        if self.rounds.is_some() {
            return self.on_answers(plan, results);
        }
        if self.pipeline.is_some() {
            return self.on_reads(&plan, results);
        }
        // The next leaf (a handler in a machine's tree) sees errors caught here.
        let is_last = self.leaf.is_none() && self.position + 1 >= self.phases().len();
        let grouped = self.grouped_failures(&mut plan, &results);
        let mut concluded = plan::conclude(&plan, results, is_last, self.is_batch());
        self.park_whole_batch(&mut concluded);
        let concluded = self.confine_failures(&plan, concluded);
        let leaving: BTreeSet<&ObjectRef> = concluded.object_failures.keys().collect();
        let (departed, members): (Vec<RunMember>, _) = std::mem::take(&mut self.members)
            .into_iter()
            .partition(|member| leaving.contains(&member.key));
        self.members = members;
        self.departed
            .extend(departed.into_iter().filter_map(|member| {
                let failure = concluded.object_failures.get(&member.key)?.clone();
                Some(DepartedMember { member, failure })
            }));
        let stays = |of: &Option<ObjectRef>| of.as_ref().is_none_or(|of| !leaving.contains(of));
        self.pending.statuses.retain(|status| stays(&status.of));
        self.pending.events.retain(|event| stays(&event.of));
        self.pending.samples.retain(|sample| stays(&sample.of));
        if self.members.is_empty() {
            return Step::Finish(Finish::Succeeded);
        }
        if concluded.is_incomplete && concluded.failure.is_none() {
            // The failures belong to other objects, but the host did not send some requests of the remaining objects.
            let failure = concluded.object_failures.into_values().next();
            let not_sent = || host_failure(plan::not_sent(""), Reaction::Restart);
            return Step::Finish(Finish::Split {
                failure: failure.unwrap_or_else(not_sent),
            });
        }
        if let Some(failure) = concluded.failure {
            return self.handle_failure(failure);
        }
        self.end_refusals();
        if let Some(until) = self.outside.wait.until.take() {
            return self.wait_until(until, now);
        }
        self.grouped.extend(grouped);
        for (_, request) in output::apply_requests(&plan) {
            let phase = self.phase().to_owned();
            self.applied.insert(output::apply_target(request), phase);
        }
        self.end_requests();
        if let SetProgress::Returned(request) = &self.set {
            let request = request.clone();
            self.set = SetProgress::Reconciling(request.clone(), concluded.entries);
            return Step::Reconcile(request);
        }
        self.next_phase(concluded.entries, now)
    }

    /// Continues with the next phase, which receives these results.
    pub(super) fn next_phase(
        &mut self,
        results: Vec<(String, ResultEntry)>,
        now: Timestamp,
    ) -> Step {
        self.commit_pending_effects();
        self.reads.end_phase();
        self.move_to(self.position + 1, now);
        self.results = results;
        self.args = std::mem::take(&mut self.next_args);
        self.enter()
    }

    /// Makes the batch wait as a whole if a server temporarily refused every one of its objects.
    fn park_whole_batch(&self, concluded: &mut Conclusion) {
        let object_failures = &mut concluded.object_failures;
        let parks = |member: &RunMember| {
            let failure = object_failures.get(&member.key);
            failure.is_some_and(|failure| failure.reaction == Reaction::Park)
        };
        if concluded.failure.is_none() && self.members.iter().all(parks) {
            concluded.failure = std::mem::take(object_failures).into_values().next();
        }
    }
}
