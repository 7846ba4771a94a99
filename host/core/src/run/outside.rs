//! What a run remembers of outside servers, and which of it a retry keeps. See [`effect`](crate::effect).
//!
//! A successful write keeps its answer. A read is sent again, unless the retry only waits for a server's quota.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::{Value, json};

use super::cleanup_wait::CleanupWait;
use super::links::Links;
use super::set::SetProgress;
use super::{Chain, Finish, Run, RunMember, RunTrigger, Step};
use crate::digest::digest_of;
use crate::effect::throttling::is_throttled;
use crate::effect::{Findings, REDACTED, is_lost, is_repeatable};
use crate::fault::{FaultKind, Reaction};
use crate::machine::action::Role;
use crate::plan::{self, EarlierSuccesses, Failure, Plan};
use crate::request::Operation;
use crate::result::{RequestResult, ResultEntry};
use crate::time::Timestamp;

/// The age at which a listing starts again instead of continuing at its page.
const MAX_READ_AGE: Duration = Duration::from_secs(3600);
/// The length in bytes up to which a handler's error precedes the host's advice.
const MAX_ERROR_BEFORE_ADVICE: usize = 500;

#[derive(Debug, Clone, Default)]
pub(super) struct Outside {
    /// The answers that the handlers have received, by the position of their phase and by name.
    answers: BTreeMap<(usize, String), Answer>,
    /// The start and the successful writes of the other phases that the run has been in, by position.
    phases: BTreeMap<usize, (Timestamp, EarlierSuccesses)>,
    /// The position of the latest phase in which a write was refused, or its outcome was unknown.
    lost_in: Option<usize>,
    /// What the current attempt has met.
    attempt: Attempt,
    /// The number of reads that the last failure has kept.
    kept_reads: usize,
    is_redacted: bool,
    pub(super) links: Links,
    pub(super) wait: CleanupWait,
}

#[derive(Debug, Clone, Default)]
struct Attempt {
    /// True if a write may have changed what the run has read, although it has not succeeded.
    has_doubt: bool,
    is_throttled: bool,
    /// See [`Findings::skipped`].
    skipped: BTreeSet<String>,
    /// See [`Findings::replayed`]. The latest comes last.
    replayed: Vec<String>,
}

#[derive(Debug, Clone)]
struct Answer {
    digest: String,
    /// True if a repeatable request has shown the state of an outside server.
    is_look_up: bool,
    /// True for an HTTP write without a definite response.
    is_open: bool,
    /// False if it only says that something is absent.
    has_found: bool,
}

impl Run {
    /// Takes the findings about the current plan. Call this before [`on_results`](Self::on_results).
    pub fn note(&mut self, findings: Findings) {
        let outside = &mut self.outside;
        outside.is_redacted |= findings.is_redacted;
        outside.attempt.skipped.extend(findings.skipped);
        outside.attempt.replayed.extend(findings.replayed);
        if !findings.lost.is_empty() {
            outside.attempt.has_doubt = true;
            outside.lost_in = Some(self.position);
        }
    }

    /// Returns whether the host has put its placeholder into an answer that the handlers may have seen.
    #[must_use]
    pub const fn has_redacted_answer(&self) -> bool {
        self.outside.is_redacted
    }

    /// Returns whether the run has looked at an outside server, and has left no write open.
    #[must_use]
    pub fn agrees_with_server(&self) -> bool {
        self.has_looked() && !self.outside.answers.values().any(|answer| answer.is_open)
    }

    /// Returns whether the run has read the state of an outside server.
    #[must_use]
    pub fn has_looked(&self) -> bool {
        self.outside
            .answers
            .values()
            .any(|answer| answer.is_look_up)
    }

    /// Returns the name of a POST whose answer a retry would keep.
    #[must_use]
    pub fn kept_post(&self) -> Option<&str> {
        self.kept_write(
            |operation| matches!(operation, Operation::Http(http) if http.method == "POST"),
        )
    }

    /// Returns the name of a write whose answer a retry would keep.
    pub(super) fn kept_write(&self, is_wanted: impl Fn(&Operation) -> bool) -> Option<&str> {
        let earlier = self.outside.phases.values().flat_map(|(_, writes)| writes);
        let mut kept = earlier.chain(&self.successes);
        let (name, _) =
            kept.find(|(_, (operation, _))| is_wanted(operation) && !is_repeatable(operation))?;
        Some(name)
    }

    /// Returns the phase and the name of each request whose answer this attempt has.
    pub fn answered(&self) -> impl Iterator<Item = (&str, &str)> {
        let answers = self.outside.answers.keys();
        answers.filter_map(|(position, name)| Some((&*self.phases().get(*position)?.name, &**name)))
    }

    /// Adds the ways out to the error of a handler that has got the answer of an earlier success.
    pub(super) fn with_ways_out(&self, error: String) -> String {
        let replayed = &self.outside.attempt.replayed;
        let (Some(name), [member], None) = (replayed.last(), &self.members[..], &self.leaf) else {
            return error;
        };
        let others = match replayed.len() {
            1 => String::new(),
            count => format!(" (one of {count})"),
        };
        let other_way = match self.chain {
            Chain::Phases => "change the object",
            Chain::Deletion => "give up the cleanup with `configurator release`",
        };
        let advice = format!(
            "the request {name:?}{others} has succeeded before, and each retry gets its stored answer; if that is the cause, run `configurator retry {} --object {} --resend {:?}`, which may take effect twice, or {other_way}",
            self.configurator.key,
            member.key,
            crate::rounds::given_name(name),
        );
        // A status has only the start of a long message.
        match error.len() > MAX_ERROR_BEFORE_ADVICE {
            true => format!("{advice}; the error: {error}"),
            false => format!("{error}; {advice}"),
        }
    }

    /// Returns a digest of all that the run has read for these objects, beyond what its [trigger](crate::trigger) covers.
    #[must_use]
    pub fn basis(&self, members: &[RunMember]) -> String {
        let mut parts = vec![self.parameters().to_string()];
        parts.extend((self.leaf.iter()).map(|leaf| json!(leaf.entry.parameters).to_string()));
        for member in members {
            parts.push(self.steady_view(member).to_string());
            if let Some(RunTrigger::Dependency { object }) =
                self.origins.get(&member.uid).map(|origin| &origin.trigger)
                && !self.configurator.watch.related.is_empty()
            {
                parts.push(json!(object).to_string());
            }
        }
        parts.extend((self.outside.answers.values()).map(|answer| answer.digest.clone()));
        digest_of(parts.iter().map(String::as_bytes))
    }

    /// Returns a digest of what the handlers have found so far, on which their next [secure number](crate::configurator::SecureRandom)
    /// depends. It is `None` while they have found nothing. Two attempts with one [basis](Self::basis) have the same digest.
    #[must_use]
    pub fn findings_digest(&self) -> Option<String> {
        let statuses = (self.members.iter()).filter_map(|member| self.steady_status(member));
        let statuses = Vec::from_iter(statuses.map(|status| status.to_string()));
        let answers = self.outside.answers.values().filter(|it| it.has_found);
        let parts = statuses.iter().chain(answers.map(|it| &it.digest));
        let parts = Vec::from_iter(parts.map(String::as_bytes));
        (!parts.is_empty()).then(|| digest_of(parts))
    }

    /// Returns whether the run has received any answer.
    #[must_use]
    pub fn has_answers(&self) -> bool {
        !self.outside.answers.is_empty()
    }

    /// Returns an object without what the host itself changes between two attempts.
    fn steady_view(&self, member: &RunMember) -> Value {
        let mut object = member.object.to_value();
        let Value::Object(fields) = &mut object else {
            return object;
        };
        let metadata = fields.remove("metadata").unwrap_or_default();
        fields.remove("status");
        // The trigger of a leaf does not cover the content.
        let content = self
            .is_leaf()
            .then(|| (member.content.bytes(), metadata.get("labels")));
        json!([object, self.steady_status(member), content])
    }

    /// Returns the handlers' fields of a status, if it has any.
    fn steady_status(&self, member: &RunMember) -> Option<Value> {
        #[derive(serde::Deserialize)]
        struct Object {
            status: serde_json::Map<String, Value>,
        }
        // A machine reports its progress in the status.
        if self.role() == Some(Role::Node) {
            return None;
        }
        let Object { mut status } = member.object.read().ok()?;
        status.retain(|name, _| !matches!(&**name, "conditions" | "observedGeneration"));
        (!status.is_empty()).then(|| status.into())
    }

    /// Treats the placeholder in what a leaf has inherited as the host's own, because an earlier entry may have received it.
    pub(super) fn inherit_redactions(&mut self) {
        let Some(leaf) =
            (self.leaf.as_ref()).filter(|_| !self.configurator.capabilities.endpoints.is_empty())
        else {
            return;
        };
        let last = leaf.entry.last.iter();
        let entries =
            (self.results.iter()).chain(last.clone().flat_map(|last| &last.request_results));
        let mut responses = entries
            .flat_map(|(_, entry)| results_in(entry))
            .flat_map(|result| &result.http_response);
        let carried = leaf.entry.outputs.iter().chain(&leaf.entry.args);
        let mut documents = carried
            .map(|(_, document)| document)
            .chain(last.flat_map(|last| &last.data));
        self.outside.is_redacted = documents.any(|document| document.as_str().contains(REDACTED))
            || responses.any(|response| {
                (response.body.utf8_chunks()).any(|text| text.valid().contains(REDACTED))
            });
    }

    /// Remembers the results of a plan. Returns the next step if they end a cleanup.
    pub(super) fn learn_answers(
        &mut self,
        plan: &Plan,
        results: &mut [RequestResult],
    ) -> Option<Step> {
        let allows_http = self.configurator.capabilities.allows_http();
        if allows_http {
            self.outside.links.learn(plan, results);
        }
        let mut skipped = None;
        for (step, result) in plan.steps.iter().zip(&*results) {
            let (operation, response) = (&step.request.operation, result.http_response.as_ref());
            let is_definite =
                (result.error.is_none() || response.is_some()) && !is_lost(Ok(response), None);
            let shows_state = response.is_none_or(|http| http.status < 300 || http.status == 404);
            let answer = Answer {
                digest: digest_of_result(result),
                is_look_up: is_repeatable(operation) && is_definite && shows_state,
                is_open: matches!(operation, Operation::Http(_))
                    && !is_repeatable(operation)
                    && !is_definite,
                has_found: has_found(result),
            };
            let outside = &mut self.outside;
            (outside.answers).insert((self.position, result.request_name.clone()), answer);
            // A pause for a quota keeps the reads, which could otherwise use up each new quota.
            if result.error.is_some()
                && response.is_some_and(|http| http.status >= 500 || !is_throttled(http))
            {
                (outside.attempt.has_doubt, outside.lost_in) = (true, Some(self.position));
            }
            outside.attempt.is_throttled |= response.is_some_and(is_throttled);
            if outside.attempt.skipped.contains(&result.request_name)
                && plan::is_uncaught(step, result)
            {
                skipped = result
                    .error
                    .clone()
                    .map(|fault| Failure::of_request(&result.request_name, fault));
            }
        }
        if allows_http {
            plan::record_successes(plan, results, &mut self.successes);
        }
        skipped.map(|failure| self.skip_cleanup(failure))
    }

    /// Remembers the members of a set, which the next phase receives.
    pub(super) fn learn_members(&mut self, members: &[(String, ResultEntry)]) {
        if self.has_phases_left() {
            for result in members.iter().flat_map(|(_, entry)| results_in(entry)) {
                let answer = Answer {
                    digest: digest_of_result(result),
                    is_look_up: false,
                    is_open: false,
                    has_found: has_found(result),
                };
                (self.outside.answers).insert((self.position, result.request_name.clone()), answer);
            }
        }
    }

    /// Returns whether a failure follows from a request that a cleanup can never send.
    pub(super) fn is_caused_by_skip(&self, failure: &Failure) -> bool {
        let skipped = &self.outside.attempt.skipped;
        let is_of_handler = failure.request_name.is_empty() && failure.is_caused_by_module;
        skipped.contains(&failure.request_name) || is_of_handler && !skipped.is_empty()
    }

    /// Gives up the remaining phases of a cleanup. The members of a set are still deleted.
    pub(super) fn skip_cleanup(&mut self, failure: Failure) -> Step {
        if self.members.len() > 1 {
            return Step::Finish(Finish::Split { failure });
        }
        self.skip_phases()
    }

    /// Returns whether this is a cleanup.
    #[must_use]
    pub fn is_cleanup(&self) -> bool {
        self.chain() == Chain::Deletion && self.configurator.deletion.is_handled()
    }

    /// Drops the output of a cleanup whose requests must wait for its set. The phase starts again when the run resumes.
    pub fn hold_phase(&mut self, after: Option<std::time::Duration>) -> Step {
        self.abort_rounds();
        self.outside.attempt = Attempt::default();
        self.pending = super::Effects::default();
        Step::Pause(super::Pause::Members { after })
    }

    /// Skips the remaining phases of a cleanup, and continues with the set.
    pub fn skip_phases(&mut self) -> Step {
        self.abort_rounds();
        self.outside.attempt = Attempt::default();
        self.grouped.clear();
        self.position = self.phases().len();
        self.enter()
    }

    /// Ends a failed attempt, and drops the answers that its retry must not have. If the handler has failed over a server's quota after
    /// some pages, the run waits with them instead of starting again.
    pub(super) fn prepare_retry(&mut self, failure: &mut Failure) {
        let attempt = std::mem::take(&mut self.outside.attempt);
        let has_given_up = attempt.is_throttled
            && failure.reaction == Reaction::Restart
            && failure.request_name.is_empty();
        let is_held_back =
            failure.fault.kind == FaultKind::HttpUnavailable && failure.fault.retry_after.is_some();
        let keeps_reads = (has_given_up || is_held_back) && !attempt.has_doubt;
        self.successes.retain(|_, (operation, result)| {
            let response = result.http_response.as_ref();
            !response.is_some_and(is_throttled)
                && (is_write(operation) || keeps_reads && response.is_some())
        });
        let position = self.position;
        self.outside
            .answers
            .retain(|(phase, _), _| *phase < position);
        let kept = self.kept_reads().count();
        if kept > std::mem::replace(&mut self.outside.kept_reads, kept) {
            self.attempts.refusals = 0;
        }
        if has_given_up && kept > 0 {
            (failure.reaction, failure.is_caused_by_module) = (Reaction::Park, false);
            if let Some(leaf) = &mut self.leaf {
                (leaf.output, leaf.failure) = (None, None);
            }
        }
    }

    /// Ends an attempt that has not failed, and keeps only its writes.
    pub(super) fn keep_only_writes(&mut self) {
        self.successes
            .retain(|_, (operation, _)| is_write(operation));
        let (outside, position) = (&mut self.outside, self.position);
        outside.answers.retain(|(phase, _), _| *phase < position);
        (outside.attempt, outside.kept_reads) = (Attempt::default(), 0);
    }

    fn kept_reads(&self) -> impl Iterator<Item = &RequestResult> {
        let reads = self.successes.values();
        reads.filter_map(|(operation, result)| is_repeatable(operation).then_some(result))
    }

    /// Drops the kept reads if one of them is too old.
    pub(super) fn expire_reads(&mut self, now: Timestamp) {
        if self.outside.kept_reads > 0
            && (self.kept_reads()).any(|read| now.since(read.created) > MAX_READ_AGE)
        {
            (self.successes).retain(|_, (operation, _)| !is_repeatable(operation));
            self.outside.kept_reads = 0;
        }
    }

    /// Ends the growth of the delay, unless the run has only repeated a phase before a lost write.
    pub(super) fn end_refusals(&mut self) {
        if self
            .outside
            .lost_in
            .is_none_or(|lost| lost <= self.position)
        {
            self.attempts.refusals = 0;
        }
    }

    /// Ends the requests of a phase. Only a run that may return to the phase keeps its writes.
    pub(super) fn end_requests(&mut self) {
        let may_return = self.configurator.capabilities.allows_http();
        (self.successes).retain(|_, (operation, _)| may_return && is_write(operation));
    }

    /// Moves to a phase. If the run has been there before, the phase has its earlier time and keeps its successful writes.
    pub(super) fn move_to(&mut self, position: usize, now: Timestamp) {
        let mut writes = std::mem::take(&mut self.successes);
        if self.configurator.capabilities.allows_http() && position < self.phases().len() {
            writes.retain(|_, (operation, _)| is_write(operation));
            (self.outside.phases).insert(self.position, (self.entered_at, writes));
        }
        let earlier = self.outside.phases.remove(&position);
        (self.entered_at, self.successes) = earlier.unwrap_or((now, EarlierSuccesses::new()));
        (self.position, self.outside.kept_reads) = (position, 0);
        self.outside.wait = CleanupWait::default();
    }

    /// Returns to the root phase if a write was refused or may have happened, and an earlier phase has made the look-up.
    pub(super) fn look_again(&mut self) {
        let answers = &mut self.outside.answers;
        if self.outside.lost_in != Some(self.position)
            || self.outside.kept_reads > 0
            || !answers.values().any(|answer| answer.is_look_up)
        {
            return;
        }
        answers.clear();
        self.move_to(0, self.entered_at);
        (self.results, self.args) = (Vec::new(), Vec::new());
        (self.effects.statuses, self.taken_statuses) = (Vec::new(), 0);
        (self.set, self.reads) = (SetProgress::None, super::names::Reads::default());
        self.applied.clear();
        self.grouped.clear();
    }

    /// Returns the size of the answers that the run keeps for its other phases.
    pub(super) fn size_of_other_phases(&self) -> u64 {
        let writes = self
            .outside
            .phases
            .values()
            .flat_map(|(_, writes)| writes.values());
        writes.map(|(_, result)| result.size()).sum()
    }
}

/// The reads of a set's members are requests to an extension, which otherwise count as writes.
fn is_write(operation: &Operation) -> bool {
    !is_repeatable(operation) && !crate::rounds::reads_member(operation)
}

fn results_in(entry: &ResultEntry) -> &[RequestResult] {
    match entry {
        ResultEntry::One(result) => std::slice::from_ref(result),
        ResultEntry::Group(results) => results,
    }
}

fn has_found(result: &RequestResult) -> bool {
    match (&result.http_response, &result.error) {
        (Some(response), _) => response.status != 404,
        (None, Some(fault)) => fault.kind != FaultKind::ResourceNotFound,
        (None, None) => !result.query_objects.is_empty(),
    }
}

/// Covers all that a handler can read in a result, except times and the text of an error.
fn digest_of_result(result: &RequestResult) -> String {
    let kind = result.error.as_ref().map_or("", |fault| fault.kind.name());
    let status = (result.http_response.as_ref()).map_or([0; 2], |http| http.status.to_be_bytes());
    let mut parts = vec![result.request_name.as_bytes(), kind.as_bytes(), &status];
    parts.extend((result.query_objects.iter()).map(|object| object.as_str().as_bytes()));
    if let Some(http) = &result.http_response {
        let headers = http.headers.iter().filter(|(name, _)| name != "date");
        parts.extend(headers.flat_map(|(name, value)| [name.as_bytes(), value.as_bytes()]));
        parts.push(&http.body);
    }
    digest_of(parts)
}
