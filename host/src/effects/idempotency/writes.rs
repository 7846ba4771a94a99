//! Applies the [rule for effects](configurator_core::effect) to the HTTP writes of a plan, and stores what the next attempt must know.

mod asked;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use configurator_core::digest::digest_of;
use configurator_core::effect::renewal::{self, Renewal};
use configurator_core::effect::{self, Doubt, Findings, Intention, LastWrite, Outcome, Repetition};
use configurator_core::fault::Fault;
use configurator_core::machine::action::Role;
use configurator_core::plan::{Plan, PlannedAction, PlannedStep};
use configurator_core::request::{HttpRequest, Operation};
use configurator_core::result::{HttpResponse, RequestResult};
use configurator_core::rounds::given_name;
use configurator_core::run::{Chain, Run, RunMember};
use configurator_core::trigger::Trigger;
use configurator_guest::module::Module;
use configurator_sinks::cipher::Cipher;
use configurator_sinks::configstore::Fence;
use serde::{Deserialize, Serialize};

use self::asked::AskedWrite;
use super::draws::Mark;
use super::renewals::{Change, Renewals};
use super::{Effects, RunEffects, cipher_of, prefix_of, store_fault};
use crate::effects::executor::IdempotencyKeys;

/// The end of the store key of a [`WriteRecord`].
pub(super) const LAST: &str = ".last";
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
    /// The sealed [`Answer`] of a write that must not take effect twice, until its run succeeds. Empty if it is too large.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    answer: Option<String>,
    /// A MAC over the endpoint. Earlier releases store none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) endpoint: Option<String>,
    /// A MAC over the base URL that the endpoint had. Earlier releases store none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    base: Option<String>,
    /// The [`name_digest`] of the request. Earlier releases store none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) name: Option<String>,
    /// True for a POST that follows a look-up. The success of its run uses up its key.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    follows_look_up: bool,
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

    pub(super) const fn has_answer(&self) -> bool {
        self.answer.is_some()
    }

    const fn holds_back(&self) -> bool {
        self.is_open() && self.is_guarded
    }

    /// Returns whether the record must outlast the cause of its run.
    pub(super) const fn must_stay(&self) -> bool {
        self.is_open() && (self.is_guarded || !self.is_reported)
    }

    /// Returns the record without its basis, so that a request with other bytes counts as a new one.
    pub(super) fn without_basis(mut self) -> Self {
        self.last.intention.basis.clear();
        self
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
    /// True if the write would take effect again under another key.
    keeps_answer: bool,
    /// The uids of the other objects of a batch, and the keys of their copies of the record.
    copies: Vec<(String, String)>,
}

/// Where a write is stored, and what its secrets are bound to.
struct Place {
    request: String,
    record: String,
    purpose: String,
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
        let unsaved = known.draws.unsaved_in(plan, run.phase());
        if requests.is_empty() && unsaved.is_empty() {
            return Ok(keyed);
        }
        self.has_records.store(true, Ordering::Relaxed);
        let state_key = self.key.get().await?;
        let cipher = &cipher_of(state_key);
        // The first object has the records of the writes for a whole batch.
        let members = (requests.iter()).flat_map(|write| members_of(&write.step, run));
        let members = members.chain(unsaved.iter().flat_map(|(step, _)| members_of(step, run)));
        let members = Vec::from_iter(members.chain(run.members().first())).into_iter();
        let module = module.digest().hex();
        let mut writes =
            (self.load_missing(run, members, module.as_bytes(), known, fences)).await?;
        writes.extend(self.store_run_key(run, cipher, known)?);
        for write in &unsaved {
            writes.extend(known.mark_draw(write, run, state_key));
        }
        let numbers = known.run_key.map(|key| key.used.0).unwrap_or_default();
        for write in &requests {
            let (index, step) = (write.index, &*write.step);
            let members = members_of(step, run);
            let cause = known.cause_of(members, &self.origins);
            // The next batch may have other objects, so each of them knows about a write that must not be repeated.
            let name = record_name(run.entry_id().phase, &step.request.name);
            let open_record = |known: &RunEffects, uid: &String| {
                let object = known.objects.get(uid)?;
                let text = object.entries.get(&format!("{}{name}", object.prefix))?;
                WriteRecord::at(&name, text)?
                    .holds_back()
                    .then(|| text.clone())
            };
            let holder = (members.iter()).find(|it| open_record(known, &it.uid).is_some());
            let Some(RunMember { uid, .. }) = holder.or(members.first()) else {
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
            if let Some(text) = open_record(known, uid) {
                for other in members.iter().filter(|other| other.uid != *uid) {
                    let Some(object) = known.objects.get_mut(&other.uid) else {
                        continue;
                    };
                    let key = format!("{}{name}", object.prefix);
                    writes.extend(object.set(&key, Some(text.clone())));
                    if let Some(write) = keyed.leaving.get_mut(leaving) {
                        write.copies.push((other.uid.clone(), key));
                    }
                }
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
            let has_arrived =
                |it: &&RequestResult| it.error.is_none() || it.http_response.is_some();
            let texts = match result.filter(has_arrived).filter(|_| !is_old) {
                // The request has not left the host, or not as a new one.
                None => write.before.clone(),
                Some(result) => {
                    let mut record = write.record.clone();
                    record.last.outcome = Outcome::Succeeded;
                    match &result.http_response {
                        Some(response) if response.status >= 500 => {
                            record.last.outcome = Outcome::Failed(self.clock.now());
                        }
                        Some(_) if result.error.is_some() => {
                            record.last.outcome = Outcome::Refused(self.clock.now());
                        }
                        Some(response) if write.keeps_answer => {
                            let answer = (response, findings.is_redacted);
                            let sealed = seal(cipher, &write.place.purpose, &answer);
                            record.answer = Some(sealed.ok().flatten().unwrap_or_default());
                        }
                        _ => {}
                    }
                    [None, record.text()]
                }
            };
            // A released write that has not left still waits.
            let [_, record] = &texts;
            let copy = (record.clone())
                .filter(|text| WriteRecord::at(LAST, text).is_some_and(|it| it.holds_back()));
            for (uid, key) in &write.copies {
                self.set_later((uid, key), copy.clone(), known);
            }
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
    pub(super) fn set_later(
        &self,
        (uid, key): (&str, &str),
        text: Option<String>,
        known: &mut RunEffects,
    ) {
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
            self.recall(&member.uid, |memory| memory.resend.clear());
        }
        if !effect::may_write(&run.configurator().capabilities)
            && !self.has_records.load(Ordering::Relaxed)
        {
            return overtaken;
        }
        let drops_answers = !needs_answers && uses_up_answers(run);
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
                    if !needs_answers && Mark::at(&key, &text).is_some() {
                        self.remember(&member.uid, |it| it.unwritten.insert(key.clone(), None));
                    }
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
                    if drops_answers && record.follows_look_up && !record.is_open() {
                        // If a later look-up finds nothing, the server must not replay this answer.
                        record.last.intention = Intention::default();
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

/// Returns whether the success of a run ends the use of its answers. A step and a cleanup may be repeated until their end is stored, and
/// have a cause of their own.
pub(crate) fn uses_up_answers(run: &Run) -> bool {
    run.chain() == Chain::Phases && run.role() != Some(Role::Node)
}

/// Returns the last segment of the key of a [`WriteRecord`].
pub(super) fn record_name(phase: &str, name: &str) -> String {
    entry_name(phase, name, LAST)
}

/// Returns the last segment of the key of an entry about a write. The `suffix` gives the kind of entry.
pub(super) fn entry_name(phase: &str, name: &str, suffix: &str) -> String {
    format!("{}{suffix}", digest_of([phase, name].map(str::as_bytes)))
}

/// Returns a digest of the name by which a person knows a request, which may lack the prefix of `send`.
pub(super) fn name_digest(name: &str) -> String {
    digest_of([given_name(name).as_bytes()])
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

/// Returns `None` if the value is too large to store.
fn seal(cipher: &Cipher, purpose: &str, value: &impl Serialize) -> Result<Option<String>, Fault> {
    let text = serde_json::to_vec(value).map_err(|error| store_fault(&error))?;
    let sealed = (text.len() <= MAX_STORED).then(|| cipher.seal(purpose, &text));
    sealed.transpose().map_err(|error| store_fault(&error))
}
