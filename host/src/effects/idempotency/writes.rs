//! Applies the [rule for effects](configurator_core::effect) to the HTTP writes of a plan, and stores what the next attempt must know.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use configurator_core::digest::digest_of;
use configurator_core::effect::renewal::{self, Renewal};
use configurator_core::effect::{
    self, Decision, Doubt, Findings, Intention, LastWrite, Outcome, Repetition, Stored,
};
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::machine::action::Role;
use configurator_core::plan::{Plan, PlannedAction, PlannedStep};
use configurator_core::request::{HttpRequest, Operation, SinkName};
use configurator_core::result::{HttpResponse, RequestResult};
use configurator_core::run::{Chain, Run, RunMember};
use configurator_core::time::Timestamp;
use configurator_core::trigger::Trigger;
use configurator_guest::module::Module;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::renewals::{Change, Fallback, Renewals};
use super::{Effects, ObjectEffects, RunEffects, cipher_of, prefix_of, store_fault};
use crate::effects::executor::IdempotencyKeys;
use crate::records::seal::StateKey;
use crate::sinks::cipher::Cipher;
use crate::sinks::configstore::Fence;

/// The end of the store key of a [`WriteRecord`].
pub(super) const LAST: &str = ".last";
/// The header that carries the key.
const HEADER: &str = "idempotency-key";
/// The headers that are no part of an intention. A credential may expire, and the length follows from the body.
const INCIDENTAL: [&str; 4] = [
    "authorization",
    "content-length",
    "cookie",
    "proxy-authorization",
];
/// The largest request or answer that the host stores, in bytes before sealing.
const MAX_STORED: usize = 512 << 10;

/// The stored form of the last write of a name.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct WriteRecord {
    last: LastWrite,
    /// The idempotency key. It shows whether the stored request belongs to this record.
    key: String,
    /// A MAC over the method, the URL and the body. It finds a write that a new module has renamed.
    content: String,
    /// True if the write has [`Repetition::Never`].
    is_guarded: bool,
    /// True if a run has succeeded without this write's response, and an Event has said so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_reported: bool,
    /// The sealed [`Answer`] of a guarded write, until its run succeeds. Empty if it is too large.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    answer: Option<String>,
    /// A MAC over the endpoint. Earlier releases store none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) endpoint: Option<String>,
    /// True if the write is for all objects of a batch.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_shared: bool,
    /// True if the request differs from the one before, and had not succeeded when it left.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_change: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) renewal: Option<Renewal>,
}

/// A response, and whether the host may have redacted it.
type Answer = (HttpResponse, bool);

impl WriteRecord {
    /// Reads an entry of the store. Returns `None` for any other kind of entry.
    pub(super) fn at(key: &str, text: &str) -> Option<Self> {
        key.ends_with(LAST)
            .then(|| serde_json::from_str(text).ok())?
    }

    pub(super) const fn is_open(&self) -> bool {
        self.last.outcome.is_open()
    }

    const fn holds_back(&self) -> bool {
        self.is_open() && self.is_guarded
    }

    /// Returns whether the record must outlast the cause of its run.
    pub(super) const fn must_stay(&self) -> bool {
        self.is_open() && (self.is_guarded || !self.is_reported)
    }

    pub(super) fn text(&self) -> Option<String> {
        serde_json::to_string(self).ok()
    }
}

/// The reason why an earlier write may still arrive at its server.
#[derive(Debug, Clone, Copy)]
pub(crate) enum OpenWrite {
    Found,
    Unreadable,
}

impl std::fmt::Display for OpenWrite {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(match self {
            Self::Found => "an earlier HTTP write has no definite response",
            Self::Unreadable => {
                "the host cannot read whether an earlier HTTP write lacks its response"
            }
        })
    }
}

/// A plan after the rule has decided about its writes.
#[derive(Default)]
pub(crate) struct KeyedPlan {
    /// The plan to execute. `None` if it is unchanged.
    pub(crate) plan: Option<Plan>,
    /// The `Idempotency-Key` of each request that has one, by name.
    pub(crate) keys: IdempotencyKeys,
    /// The indexes of the steps that need an Event.
    pub(crate) doubts: Vec<(usize, Doubt)>,
    /// True if the host may have redacted a stored answer.
    pub(crate) is_redacted: bool,
    /// The indexes of the steps that only a renewal repeats, each with the rest of the sentence for its Event.
    pub(crate) repeated: Vec<(usize, String)>,
    /// See [`Findings::replayed`].
    pub(crate) replayed: BTreeSet<String>,
    pub(crate) renewals: Renewals,
    leaving: Vec<LeavingWrite>,
}

impl KeyedPlan {
    /// Returns whether an HTTP write is about to leave, with a key of the host or of the handler.
    pub(crate) fn writes(&self) -> bool {
        !self.leaving.is_empty() || !self.keys.is_empty()
    }
}

/// A write whose record says that it may have happened.
struct LeavingWrite {
    name: String,
    uid: String,
    place: Place,
    record: WriteRecord,
    /// The stored request and the record before this attempt.
    before: [Option<String>; 2],
    change: Option<Change>,
}

/// Where a write is stored, and what its secrets are bound to.
struct Place {
    request: String,
    record: String,
    purpose: String,
}

/// One write of a plan, with all that the rule needs.
struct AskedWrite<'a> {
    run: &'a Run,
    step: &'a PlannedStep,
    request: &'a HttpRequest,
    repetition: Repetition,
    /// The answer that the run has kept from an earlier attempt. `step` would then send the request again.
    kept: Option<&'a RequestResult>,
    /// True if a person has just asked to send it again.
    is_requested: bool,
    place: Place,
    basis: String,
    state_key: &'a StateKey,
    cipher: &'a Cipher,
}

impl Effects {
    /// Decides about the HTTP writes of a plan. Before it returns, it stores that each may have happened. The caller must then call
    /// [`settle`](Self::settle), whether or not it sends them.
    ///
    /// # Errors
    /// Fails if a store is unavailable. The caller must then send nothing.
    pub(crate) async fn assign_keys(
        &self,
        plan: &Plan,
        run: &Run,
        module: &Module,
        known: &mut RunEffects,
        fences: &[Fence],
    ) -> Result<KeyedPlan, Fault> {
        let mut keyed = KeyedPlan::default();
        let requests = writes_of(plan, run);
        if requests.is_empty() {
            return Ok(keyed);
        }
        self.has_records.store(true, Ordering::Relaxed);
        let state_key = self.key.get().await?;
        let cipher = &cipher_of(state_key);
        // The first object has the records of the writes for a whole batch.
        let members = (requests.iter()).flat_map(|write| members_of(&write.step, run));
        let members = members.chain(run.members().first());
        let module = module.digest().hex();
        let mut writes =
            (self.load_missing(run, members, module.as_bytes(), known, fences)).await?;
        writes.extend(self.store_run_key(run, cipher, known)?);
        let numbers = known.run_key.map(|key| key.used.0).unwrap_or_default();
        for write in &requests {
            let (index, step) = (write.index, &*write.step);
            let members = members_of(step, run);
            let cause = known.cause_of(members, &self.origins);
            let Some(RunMember { uid, .. }) = members.first() else {
                continue;
            };
            let Some(object) = known.objects.get_mut(uid) else {
                continue;
            };
            let place = self.place_of(run, &step.request.name, (uid, &object.prefix), &cause);
            let basis = ["basis", &place.purpose, &module, &run.basis(members)]
                .map(str::as_bytes)
                .concat();
            let asked = AskedWrite {
                basis: state_key.seal(&[&basis, &numbers]),
                run,
                step,
                request: write.request,
                repetition: write.repetition,
                kept: write.kept,
                is_requested: members
                    .iter()
                    .any(|member| self.take_resend(&member.uid, &step.request.name)),
                place,
                state_key,
                cipher,
            };
            let times = (self.clock.now(), self.retried_at(uid));
            let leaving = keyed.leaving.len();
            if let Some(replaced) =
                asked.answer((index, uid), object, times, &mut keyed, &mut writes)?
                && let Some(step) =
                    (keyed.plan.get_or_insert_with(|| plan.clone()).steps).get_mut(index)
            {
                *step = replaced;
            }
            if let Some(change) = keyed
                .leaving
                .get(leaving)
                .and_then(|write| write.change.as_ref())
            {
                keyed
                    .renewals
                    .mark_followers(change, (plan, index), run, known);
            }
        }
        keyed.renewals.store_marks(known, &mut writes);
        if let Err(fault) = self.write(writes, known, fences).await {
            // The store may have taken the records, although nothing will leave.
            self.record_outcomes(&keyed, &[], &Findings::default(), cipher, known);
            return Err(fault);
        }
        Ok(keyed)
    }

    fn place_of(&self, run: &Run, name: &str, (uid, prefix): (&str, &str), cause: &str) -> Place {
        let entry = run.entry_id();
        let number = entry.number.to_string();
        let request = format!(
            "{prefix}{}",
            digest_of([entry.phase, &number, name].map(str::as_bytes))
        );
        let (current, origin) = (self.origins.current(uid), self.origins.of(uid));
        let first = request.replacen(&prefix_of(&current), &prefix_of(&origin), 1);
        Place {
            // An unknown outcome also concerns the next entry of a leaf.
            record: format!("{prefix}{}", record_name(entry.phase, name)),
            purpose: format!("{first} {cause}"),
            request,
        }
    }

    /// Stores the outcomes of the writes. If the store fails, the object's next write takes them along. After a crash before that, their
    /// outcome is unknown.
    pub(crate) async fn settle(
        &self,
        keyed: &KeyedPlan,
        (results, findings): (&[RequestResult], &Findings),
        known: &mut RunEffects,
        fences: &[Fence],
    ) {
        if keyed.leaving.is_empty() {
            return;
        }
        let storing = async {
            let cipher = cipher_of(self.key.get().await?);
            self.record_outcomes(keyed, results, findings, &cipher, known);
            self.write(Vec::new(), known, fences).await
        };
        if let Err(fault) = storing.await {
            tracing::warn!(target: "configurator_host::idempotency", %fault, "the outcomes of HTTP requests could not be stored; the host retries when it stores the next requests");
        }
    }

    fn record_outcomes(
        &self,
        keyed: &KeyedPlan,
        results: &[RequestResult],
        findings: &Findings,
        cipher: &Cipher,
        known: &mut RunEffects,
    ) {
        for write in &keyed.leaving {
            let is_old = keyed.renewals.fallback(&write.name, findings).is_some();
            if findings.lost.contains(&write.name) && !is_old {
                continue;
            }
            let result = results
                .iter()
                .find(|result| result.request_name == write.name);
            let texts = match result.filter(|result| result.error.is_none() && !is_old) {
                // The request has not left the host, or not as a new one.
                None => write.before.clone(),
                Some(result) => {
                    let mut record = write.record.clone();
                    record.last.outcome = Outcome::Succeeded;
                    match &result.http_response {
                        Some(response) if response.status >= 500 => {
                            record.last.outcome = Outcome::Failed(self.clock.now());
                        }
                        Some(response) if response.status >= 400 => {
                            record.last.outcome = Outcome::Refused(self.clock.now());
                        }
                        Some(response) if record.is_guarded => {
                            let answer = (response, findings.is_redacted);
                            let sealed = seal(cipher, &write.place.purpose, &answer);
                            record.answer = Some(sealed.ok().flatten().unwrap_or_default());
                        }
                        _ => {}
                    }
                    [None, record.text()]
                }
            };
            let keys = [&write.place.request, &write.place.record];
            for (key, text) in keys.into_iter().zip(texts) {
                self.set_later((&write.uid, key), text, known);
            }
        }
        for (uid, key) in keyed.renewals.failed_marks(findings) {
            let text = known
                .objects
                .get(uid)
                .and_then(|object| object.without_mark(key));
            self.set_later((uid, key), text, known);
        }
    }

    /// Changes or removes an entry. The object's next write to the store takes that along.
    fn set_later(&self, (uid, key): (&str, &str), text: Option<String>, known: &mut RunEffects) {
        let object = known.objects.get_mut(uid);
        if object
            .and_then(|object| object.set(key, text.clone()))
            .is_some()
        {
            self.remember(uid, |memory| memory.unwritten.insert(key.to_owned(), text));
        }
    }

    /// Looks for a write from before the object's deletion that has no definite response, and so may take effect after its cleanup.
    pub(crate) async fn open_write(&self, run: &Run, member: &RunMember) -> Option<OpenWrite> {
        let prefix = format!("{}{}/", self.prefix, member.uid);
        let own = format!("{prefix}{}/", Trigger::of(run, member, &[]).scope);
        let Ok(entries) = self.scan(&member.uid, &prefix).await else {
            return Some(OpenWrite::Unreadable);
        };
        let earlier = entries.iter().filter(|(key, _)| !key.starts_with(&own));
        earlier
            .filter_map(|(key, text)| WriteRecord::at(key, text))
            .any(|record| record.is_open())
            .then_some(OpenWrite::Found)
    }

    /// Ends what guards the writes of a run that has succeeded. Its answers go, unless it `needs_answers`, and so does each doubt that its
    /// look-up has settled.
    /// Returns the objects with a write that may still arrive, each time only once, and those whose records are unreadable.
    pub(crate) async fn end_guards<'r>(
        &self,
        run: &'r Run,
        needs_answers: bool,
        known: &mut RunEffects,
        fences: &[Fence],
    ) -> Vec<(&'r RunMember, OpenWrite)> {
        let mut overtaken = Vec::new();
        for member in run.members() {
            self.recall(&member.uid, |memory| memory.resend = None);
        }
        if !effect::may_write(&run.configurator().capabilities)
            && !self.has_records.load(Ordering::Relaxed)
        {
            return overtaken;
        }
        // A step and a cleanup may be repeated until their end is stored, and have a cause of their own.
        let drops_answers =
            !needs_answers && run.chain() == Chain::Phases && run.role() != Some(Role::Node);
        let ending = async {
            for member in run.members() {
                let scope = Trigger::of(run, member, &[]).scope;
                let prefix = format!("{}{}/{scope}/", self.prefix, member.uid);
                let entries = match known.objects.get(&member.uid) {
                    Some(object) if object.prefix == prefix => Ok(object.entries.clone()),
                    _ => self.scan(&member.uid, &prefix).await,
                };
                let Ok(entries) = entries else {
                    overtaken.push((member, OpenWrite::Unreadable));
                    continue;
                };
                for (key, text) in entries {
                    let Some(mut record) = WriteRecord::at(&key, &text) else {
                        continue;
                    };
                    record.answer.take_if(|_| drops_answers);
                    if record.last.outcome == Outcome::Unknown
                        && !std::mem::replace(&mut record.is_reported, true)
                    {
                        overtaken.push((member, OpenWrite::Found));
                    }
                    if record.holds_back() && run.agrees_with_server() {
                        record.last.outcome = Outcome::Succeeded;
                    }
                    if let Some(changed) = record.text().filter(|changed| *changed != text) {
                        self.remember(&member.uid, |memory| {
                            memory.unwritten.insert(key, Some(changed))
                        });
                    }
                }
                known.objects.entry(member.uid.clone()).or_default();
            }
            self.write(Vec::new(), known, fences).await
        };
        if let Err(fault) = ending.await {
            tracing::warn!(target: "configurator_host::idempotency", %fault, "the end of a run could not be stored; its next run may get the stored answers of its writes");
        }
        overtaken
    }
}

impl AskedWrite<'_> {
    /// Decides about the write, and adds what must be stored to `writes`. Returns the step that replaces it, if any.
    fn answer(
        self,
        (index, uid): (usize, &str),
        object: &mut ObjectEffects,
        (now, retried_at): (Timestamp, Option<Timestamp>),
        keyed: &mut KeyedPlan,
        writes: &mut Vec<Write>,
    ) -> Result<Option<PlannedStep>, Fault> {
        let (step, name) = (self.step, &self.step.request.name);
        self.adopt_renamed(object, writes);
        if self.is_requested {
            self.mark_requested(object);
            keyed.renewals.confirm(&self.place.record);
        }
        let before =
            [&self.place.request, &self.place.record].map(|key| object.entries.get(key).cloned());
        let [sealed_request, text] = &before;
        let stored: Option<HttpRequest> = self.open(sealed_request.as_deref());
        let stored = stored.map(|stored| self.with_current_headers(stored));
        let last = (text
            .as_ref()
            .and_then(|text| WriteRecord::at(&self.place.record, text)))
        .or_else(|| {
            stored
                .as_ref()
                .map(|stored| self.record_of_earlier_release(stored))
        });
        if self.kept.is_some()
            && last
                .as_ref()
                .is_none_or(|last| last.renewal.is_none() || last.is_open())
        {
            return Ok(None);
        }
        let mut record = self.record(self.request, 0);
        let mut replaced = None;
        let mut change = Some(Change {
            name: name.clone(),
            endpoint: self.endpoint(),
            counts_if_lost: true,
            may_be_old: last.is_none() && self.is_left_to_handler(),
        });
        if let Some(mut last) = last {
            let stored =
                stored.filter(|stored| self.key_of(stored, last.last.generation) == last.key);
            let answer: Option<Answer> = self.open(last.answer.as_deref());
            let has = Stored {
                has_request: stored.is_some(),
                has_answer: answer.is_some(),
                has_lost_answer: answer.is_none() && last.answer.is_some(),
            };
            keyed.is_redacted |= answer.as_ref().is_some_and(|(_, is_redacted)| *is_redacted);
            let answer = (self.kept.cloned()).or_else(|| Some(result_of(name, answer?.0, now)));
            let retried_at = if self.is_requested {
                Some(now)
            } else {
                retried_at
            };
            let unrenewed = match self.kept {
                Some(_) => Decision::Keep,
                None if self.is_left_to_handler() => Decision::Send(last.last.generation),
                None => effect::decide(
                    &record.last.intention,
                    self.repetition,
                    (&last.last, has),
                    retried_at,
                ),
            };
            let decision = self.renewed((index, unrenewed), &last, answer.as_ref(), keyed);
            self.note_doubts(index, decision, &last, keyed);
            let with_action = |action| {
                Ok(Some(PlannedStep {
                    action,
                    ..step.clone()
                }))
            };
            match (decision, stored, answer) {
                (Decision::Send(generation), ..) => record = self.record(self.request, generation),
                (Decision::StandIn, Some(stored), _) => {
                    record = self.record(&stored, last.last.generation);
                    replaced = Some(stored);
                }
                (Decision::Keep, _, Some(answer)) => {
                    return with_action(PlannedAction::Keep(answer));
                }
                _ => {
                    if !matches!(last.last.outcome, Outcome::Held(_)) {
                        (last.last.outcome, last.is_guarded) = (Outcome::Held(now), true);
                    }
                    writes.extend(object.set(&self.place.record, last.text()));
                    return with_action(PlannedAction::Refuse(effect::held(
                        name,
                        &step.request.operation,
                    )));
                }
            }
            if record.last.intention.request == last.last.intention.request {
                let is_pending = last.is_change && last.last.outcome != Outcome::Succeeded;
                change = change.filter(|_| is_pending).map(|change| Change {
                    counts_if_lost: !last.is_open(),
                    ..change
                });
            }
        }
        record.is_change = change.is_some();
        if !has_own_key(self.request) {
            keyed.keys.insert(name.clone(), record.key.clone());
        }
        if step.request.is_declarative {
            // The background resends it from memory, and reports its outcome itself.
            record.last.outcome = Outcome::Succeeded;
            writes.extend(object.set(&self.place.record, record.text()));
            return Ok(None);
        }
        if replaced.is_none() && !self.is_left_to_handler() {
            // The headers may hold a credential that expires.
            let request = HttpRequest {
                headers: Vec::new(),
                ..self.request.clone()
            };
            let sealed = seal(self.cipher, &self.place.purpose, &request)?;
            writes.extend(object.set(&self.place.request, sealed));
        }
        writes.extend(object.set(&self.place.record, record.text()));
        let replaced =
            replaced.map(|stored| self.run.with_operation(step, Operation::Http(stored)));
        keyed.leaving.push(LeavingWrite {
            name: name.clone(),
            uid: uid.to_owned(),
            place: self.place,
            record,
            before,
            change,
        });
        Ok(replaced.or_else(|| self.kept.map(|_| step.clone())))
    }

    /// Returns whether the handler's own key guards the write. Its record then serves only for renewals.
    fn is_left_to_handler(&self) -> bool {
        self.repetition != Repetition::Never && has_own_key(self.request)
    }

    fn endpoint(&self) -> String {
        let endpoint = renewal::endpoint_of(&self.request.url);
        self.state_key.seal(&[b"endpoint", endpoint.as_bytes()])
    }

    /// Renews the write for a person. The mark returns with its record if this attempt cannot send the write.
    fn mark_requested(&self, object: &mut ObjectEffects) {
        let key = &self.place.record;
        if let Some(mut record) = object
            .entries
            .get(key)
            .and_then(|text| WriteRecord::at(key, text))
        {
            record.renewal = Some(Renewal::Requested);
            object.set(key, record.text());
        }
    }

    /// Applies the renewal of the last write to a decision.
    fn renewed(
        &self,
        (index, unrenewed): (usize, Decision),
        last: &WriteRecord,
        answer: Option<&RequestResult>,
        keyed: &mut KeyedPlan,
    ) -> Decision {
        let Some(renewal) = &last.renewal else {
            return unrenewed;
        };
        let decision = Renewal::overrule(unrenewed, &last.last);
        let is_uncertain = keyed.renewals.is_uncertain(&self.place.record);
        let otherwise = match (unrenewed, answer) {
            _ if decision == unrenewed => return decision,
            (Decision::Keep, Some(answer)) => Fallback::Answer(Box::new(answer.clone())),
            (Decision::Send(_), _) if self.is_left_to_handler() => return unrenewed,
            (Decision::Send(generation), _) => Fallback::Key(
                (!has_own_key(self.request)).then(|| self.key_of(self.request, generation)),
            ),
            // The answer is lost, so only a renewal that is certain lets the write leave.
            _ if is_uncertain => return unrenewed,
            _ => Fallback::Key(None),
        };
        let explanation = renewal.explanation(
            &self.request.method,
            (unrenewed, self.repetition),
            &last.last,
        );
        let condition = if is_uncertain {
            ", unless that one fails"
        } else {
            ""
        };
        keyed
            .repeated
            .extend(explanation.map(|text| (index, text + condition)));
        keyed
            .renewals
            .depend((&self.step.request.name, &self.place.record), otherwise);
        decision
    }

    /// Notes what a decision leaves in doubt.
    fn note_doubts(
        &self,
        index: usize,
        decision: Decision,
        last: &WriteRecord,
        keyed: &mut KeyedPlan,
    ) {
        if self.is_left_to_handler() {
            return;
        }
        let is_missed = self.run.has_looked()
            && (self.request.method == "POST" || self.basis != last.last.intention.basis);
        let is_replay = decision.is_replay(self.repetition, &last.last);
        let is_outdated = is_replay && matches!(last.renewal, Some(Renewal::After(_)));
        let doubt = Doubt::of(decision, self.repetition, &last.last, is_missed);
        let doubt = doubt.or(is_outdated.then_some(Doubt::Outdated));
        keyed.doubts.extend(doubt.map(|doubt| (index, doubt)));
        if is_replay && last.last.outcome == Outcome::Succeeded {
            keyed.replayed.insert(self.step.request.name.clone());
        }
    }

    /// Moves a record that holds the same request back under another name to the name of this write.
    fn adopt_renamed(&self, object: &mut ObjectEffects, writes: &mut Vec<Write>) {
        if self.repetition != Repetition::Never || object.entries.contains_key(&self.place.record) {
            return;
        }
        let content = self.content_of(self.request);
        let is_same = |record: WriteRecord| record.holds_back() && record.content == content;
        let renamed = (object.entries.iter())
            .find(|(key, text)| WriteRecord::at(key, text).is_some_and(is_same));
        if let Some((key, text)) = renamed.map(|(key, text)| (key.clone(), text.clone())) {
            writes.extend(object.set(&self.place.record, Some(text)));
            writes.extend(object.set(&key, None));
        }
    }

    fn content_of(&self, request: &HttpRequest) -> String {
        let (method, url) = (request.method.as_bytes(), request.url.as_bytes());
        (self.state_key).seal(&[
            b"content",
            method,
            url,
            request.body.as_deref().unwrap_or_default(),
        ])
    }

    /// Returns the record of a request that is about to leave.
    fn record(&self, request: &HttpRequest, generation: u32) -> WriteRecord {
        let headers = request
            .headers
            .iter()
            .map(|(name, value)| (name.to_ascii_lowercase(), value));
        let mut headers =
            Vec::from_iter(headers.filter(|(name, _)| !INCIDENTAL.contains(&&**name)));
        headers.sort();
        let first_key = self.key_of(request, 0);
        let headers = headers
            .iter()
            .flat_map(|(name, value)| [name.as_bytes(), value.as_bytes()]);
        let parts = Vec::from_iter(
            [b"request", first_key.as_bytes()]
                .into_iter()
                .chain(headers),
        );
        let intention = Intention {
            request: self.state_key.seal(&parts),
            basis: self.basis.clone(),
        };
        WriteRecord {
            last: LastWrite {
                intention,
                generation,
                outcome: Outcome::Unknown,
            },
            key: self.key_of(request, generation),
            content: self.content_of(request),
            is_guarded: self.repetition == Repetition::Never,
            is_reported: self.is_left_to_handler(),
            answer: None,
            endpoint: Some(self.endpoint()),
            is_shared: members_of(self.step, self.run).len() > 1,
            is_change: false,
            renewal: None,
        }
    }

    /// An earlier release has stored only the request, so its basis is known only if the run reads nothing.
    fn record_of_earlier_release(&self, stored: &HttpRequest) -> WriteRecord {
        let mut record = self.record(stored, 0);
        if self.run.has_answers() {
            record.last.intention.basis.clear();
        }
        record
    }

    /// The key of generation 0 is the one that all releases derive.
    fn key_of(&self, request: &HttpRequest, generation: u32) -> String {
        let (body, later) = (
            request.body.as_deref().unwrap_or_default(),
            generation.to_be_bytes(),
        );
        let parts = [HEADER, &self.place.purpose, &request.method, &request.url].map(str::as_bytes);
        let later = (generation > 0).then_some(&later[..]);
        (self.state_key).seal(&Vec::from_iter(
            parts.into_iter().chain([body]).chain(later),
        ))
    }

    /// Returns a stored request with the headers of the request that the handler has just returned.
    fn with_current_headers(&self, stored: HttpRequest) -> HttpRequest {
        let mut headers = self.request.headers.clone();
        headers.retain(|(name, _)| !name.eq_ignore_ascii_case("content-length"));
        HttpRequest { headers, ..stored }
    }

    /// Returns `None` if the text was sealed for another cause or with another key.
    fn open<T: DeserializeOwned>(&self, sealed: Option<&str>) -> Option<T> {
        serde_json::from_slice(&self.cipher.open(&self.place.purpose, sealed?)?).ok()
    }
}

/// An HTTP write of a plan.
struct PlannedWrite<'p> {
    index: usize,
    /// The step that sends it.
    step: Cow<'p, PlannedStep>,
    request: &'p HttpRequest,
    repetition: Repetition,
    /// See [`AskedWrite::kept`].
    kept: Option<&'p RequestResult>,
}

/// Returns the HTTP writes of a plan, each after those that it waits for.
fn writes_of<'p>(plan: &'p Plan, run: &Run) -> Vec<PlannedWrite<'p>> {
    let is_http = |step: &PlannedStep| matches!(step.request.operation, Operation::Http(_));
    if !plan.steps.iter().any(is_http) {
        return Vec::new();
    }
    // The machine guards a step with `once`, and asks the person itself.
    let is_once = run.is_once(plan);
    let write = |index: usize| {
        let planned = plan.steps.get(index)?;
        let operation = &planned.request.operation;
        let Operation::Http(request) = operation else {
            return None;
        };
        let (step, kept) = match &planned.action {
            PlannedAction::Keep(result)
                if result.http_response.is_some() && !effect::is_repeatable(operation) =>
            {
                (
                    Cow::Owned(run.with_operation(planned, operation.clone())),
                    Some(result),
                )
            }
            _ => (Cow::Borrowed(planned), None),
        };
        let repetition = match Repetition::of_http_write(&step)?.1 {
            Repetition::Never if is_once => Repetition::Announced,
            repetition => repetition,
        };
        Some(PlannedWrite {
            index,
            step,
            request,
            repetition,
            kept,
        })
    };
    renewal::sequence(plan)
        .into_iter()
        .filter_map(write)
        .collect()
}

/// Returns the last segment of the key of a [`WriteRecord`].
pub(super) fn record_name(phase: &str, name: &str) -> String {
    format!("{}{LAST}", digest_of([phase, name].map(str::as_bytes)))
}

fn has_own_key(request: &HttpRequest) -> bool {
    (request.headers.iter()).any(|(name, _)| name.eq_ignore_ascii_case(HEADER))
}

/// Returns the objects on whose behalf the host sends a request.
pub(super) fn members_of<'r>(step: &PlannedStep, run: &'r Run) -> &'r [RunMember] {
    let members = run.members();
    match &step.request.of {
        Some(object) => {
            (members.iter().find(|member| member.key == *object)).map_or(&[], std::slice::from_ref)
        }
        None => members,
    }
}

fn result_of(name: &str, response: HttpResponse, now: Timestamp) -> RequestResult {
    RequestResult {
        request_name: name.to_owned(),
        sink: SinkName::Http,
        is_declarative: false,
        query_objects: Vec::new(),
        created: now,
        finished: Some(now),
        error: None,
        http_response: Some(response),
    }
}

/// Returns `None` if the value is too large to store.
fn seal(cipher: &Cipher, purpose: &str, value: &impl Serialize) -> Result<Option<String>, Fault> {
    let text = serde_json::to_vec(value).map_err(|error| store_fault(&error))?;
    let sealed = (text.len() <= MAX_STORED).then(|| cipher.seal(purpose, &text));
    sealed.transpose().map_err(|error| store_fault(&error))
}
