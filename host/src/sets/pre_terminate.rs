//! The requests that the host sends when the owner of a set is being deleted, before it deletes any member.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*).

mod guards;
mod jobs;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::text;
use configurator_core::desired::last_word::Authority;
use configurator_core::desired::marks;
use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::field_manager;
use configurator_core::graph::observation::Health;
use configurator_core::plan::{
    Failure, InvalidRequest, Plan, PlannedAction, conclude, readiness_read_of,
};
use configurator_core::request::{OnError, Operation, Readiness, Request};
use configurator_core::result::RequestResult;
use configurator_core::run::Run;
use configurator_resource::object_set::SentRequest;
use configurator_sinks::cipher::Cipher;
use configurator_sinks::response_budget::RunResponses;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::actions::MemberActions;
use super::context::SetContext;
use super::events::SetEvents;
use super::faults::{invalid, restart_instead_of_resend};
use super::inventory::StoredInventory;
use super::live::LiveSet;
use super::refusals::is_namespace_ending;
use super::registry::Sets;
use super::storage::SetStorage;
use super::transient::is_transient;
use crate::effects::dry_run::Journal;
use crate::effects::endpoints::pacing::Admission;
use crate::effects::executor::{Executor, IdempotencyKeys, SendContext};
use crate::effects::readiness::ReadyWhen;
use crate::records::seal::StateKey;
use crate::shards::Permit;
use crate::telemetry::redaction::{Reach, Redactor};

/// The maximum size of one set's requests, in bytes. The host stores them in the set's `ObjectSet`.
const MAX_BYTES: usize = 256 << 10;
/// The stored form of requests that were encrypted with a lost state key.
pub(super) const LOST: &str = "lost";
/// The polling interval for an object that must be ready before the deletion continues.
pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// The `pre-terminate` requests of the newest valid set, and their progress.
#[derive(Debug, Clone, Default)]
pub(crate) struct PreTerminate {
    requests: Vec<Request>,
    /// The secrets in the requests, which the run of a deletion may not know.
    pub(super) secrets: BTreeSet<String>,
    /// The encrypted requests, as stored in the `ObjectSet`.
    sealed: String,
    /// The requests that have succeeded, by name.
    sent: BTreeMap<String, SentState>,
}

/// A stored request. Earlier releases ignore its secrets.
#[derive(Serialize, Deserialize)]
struct StoredRequest<R> {
    #[serde(flatten)]
    request: R,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    secrets: BTreeSet<String>,
}

#[derive(Debug, Clone)]
struct SentState {
    /// The name of the object that the request wrote or read.
    object: String,
    is_ready: bool,
}

/// The progress of the requests that must precede the deletion of an owner's members.
pub(super) enum Preparation {
    /// The host may delete the members.
    Done,
    /// The deletion waits, for this reason.
    Waiting(String),
    /// A request has failed.
    Failed(Failure),
}

impl Preparation {
    /// Returns the reason why the host may not delete the members yet.
    pub(super) fn reason(&self) -> Option<&str> {
        match self {
            Self::Done => None,
            Self::Waiting(reason) => Some(reason),
            Self::Failed(failure) => Some(&failure.fault.message),
        }
    }

    fn failed(failure: Failure, redactor: &Redactor) -> Self {
        let mut failure = restart_instead_of_resend(failure);
        failure.fault.message = format!(
            "the request {:?} of `pre-terminate` has failed: {}; repair it. If you have done its work yourself, annotate the owner with {}=true",
            failure.request_name,
            redactor.redact(&failure.fault.message),
            marks::SKIP_PRE_TERMINATE
        );
        Self::Failed(failure)
    }
}

impl PreTerminate {
    /// Decrypts the requests stored in an `ObjectSet`. Returns `None` if a host did not write them there.
    pub(super) fn open(
        key: &StateKey,
        owner: &str,
        sealed: String,
        sent: Vec<SentRequest>,
    ) -> Option<Self> {
        let mut secrets = BTreeSet::new();
        let requests = match sealed.as_str() {
            "" | LOST => Vec::new(),
            sealed => {
                let opened = cipher(key).open(&purpose(owner), sealed)?;
                // A document cannot be read from a flattened field.
                let stored: Vec<StoredRequest<()>> = serde_json::from_slice(&opened).ok()?;
                secrets.extend(stored.into_iter().flat_map(|stored| stored.secrets));
                serde_json::from_slice(&opened).ok()?
            }
        };
        let sent = sent.into_iter().map(|sent| {
            let SentRequest {
                name,
                object,
                ready: is_ready,
            } = sent;
            (name, SentState { object, is_ready })
        });
        Some(Self {
            requests,
            secrets,
            sealed,
            sent: sent.collect(),
        })
    }

    /// Replaces the requests. Those that have been sent stay sent.
    ///
    /// # Errors
    /// Fails if encrypting the requests fails.
    fn replace(
        &mut self,
        key: &StateKey,
        owner: &str,
        requests: &[Request],
        secrets: BTreeSet<String>,
    ) -> Result<(), Fault> {
        let mut unstored = secrets.clone();
        let stored = requests.iter().map(|request| StoredRequest {
            request,
            secrets: std::mem::take(&mut unstored),
        });
        let text = serde_json::to_string(&Vec::from_iter(stored))
            .map_err(|error| invalid(error.to_string()))?;
        let sealed = match requests {
            [] => String::new(),
            _ => cipher(key)
                .seal(&purpose(owner), text.as_bytes())
                .map_err(invalid)?,
        };
        *self = Self {
            requests: requests.to_vec(),
            secrets,
            sealed,
            sent: std::mem::take(&mut self.sent),
        };
        Ok(())
    }

    /// Returns the encrypted requests and those that have succeeded, in the form that the `ObjectSet` stores.
    pub(super) fn stored(&self) -> (String, Vec<SentRequest>) {
        let sent = self.sent.iter().map(|(name, sent)| SentRequest {
            name: name.clone(),
            object: sent.object.clone(),
            ready: sent.is_ready,
        });
        (self.sealed.clone(), sent.collect())
    }

    pub(super) const fn has_requests(&self) -> bool {
        !self.requests.is_empty()
    }

    fn is_ready(&self, name: &str) -> bool {
        self.sent.get(name).is_some_and(|sent| sent.is_ready)
    }

    /// Returns the requests that the host may send now.
    pub(super) fn next(&self, has_members: bool) -> Vec<Request> {
        let is_last_due = !has_members
            && self
                .requests
                .iter()
                .all(|request| is_last(&request.name) || self.is_ready(&request.name));
        let is_next = |request: &&Request| {
            !self.sent.contains_key(&request.name)
                && (is_last_due || !is_last(&request.name))
                && request.depends_on.iter().all(|name| self.is_ready(name))
        };
        self.requests.iter().filter(is_next).cloned().collect()
    }

    /// Returns the sent requests whose objects are not ready.
    fn unready(&self) -> Vec<Request> {
        let sent = |request: &&Request| self.sent.get(&request.name);
        let is_unready = |request: &&Request| sent(request).is_some_and(|sent| !sent.is_ready);
        self.requests.iter().filter(is_unready).cloned().collect()
    }
}

/// Checks that the host can store and send the requests of a set.
///
/// # Errors
/// Fails on the first invalid request. The kind is [`FaultKind::ResourcePermission`] if a rule is missing.
pub(super) fn check(run: &Run, redactor: &Redactor, requests: &[Request]) -> Result<(), Fault> {
    let text = text_of(requests);
    if text.len() > MAX_BYTES {
        return Err(invalid(format!(
            "the requests of `pre-terminate` take {} bytes as JSON; the limit is {MAX_BYTES}",
            text.len()
        )));
    }
    for request in requests {
        let with_name = |fault: Fault| Fault {
            message: format!(
                "request {:?} of `pre-terminate`: {}",
                request.name, fault.message
            ),
            ..fault
        };
        let text = text_of(std::slice::from_ref(request));
        if !is_step(request) && redactor.text(Reach::Data, &text, "") != text {
            return Err(with_name(invalid(
                "it contains a secret, but the host stores such requests; pass a reference to the secret instead".to_owned(),
            )));
        }
        ready_when(request).map_err(|error| with_name(invalid(error)))?;
        let plan = plan_of(run, vec![request.clone()])?;
        for step in plan.steps {
            // The object's endpoint may be complete only once the set exists.
            if let PlannedAction::Refuse(fault) = step.action
                && !run.is_up_to_object(request)
            {
                return Err(with_name(fault));
            }
        }
        if let Some(read) = read_operation(request, "name") {
            let authorized = run.authorize_member(&read, &manager(run));
            authorized.map_err(|denied| with_name(denied.into_fault()))?;
        }
    }
    Ok(())
}

/// The part of a run that stores and sends the `pre-terminate` requests.
pub(super) struct PreTerminator<'a> {
    run: &'a Run,
    sets: &'a Sets,
    executor: &'a Executor,
    responses: &'a RunResponses,
    permit: Option<&'a Permit>,
    redactor: &'a Arc<Redactor>,
    yields: bool,
    clock: &'a configurator_tasks::clock::SharedClock,
    journal: Option<&'a Journal>,
    storage: SetStorage<'a>,
    actions: MemberActions<'a>,
    events: SetEvents<'a>,
}

impl<'a> PreTerminator<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            run: context.run,
            sets: context.sets,
            executor: context.executor,
            responses: context.responses,
            permit: context.permit,
            redactor: context.redactor,
            yields: context.yields,
            clock: context.clock,
            journal: context.journal,
            storage: SetStorage::new(context),
            actions: MemberActions::new(context),
            events: SetEvents::new(context),
        }
    }

    /// Takes the requests of a set whose owner lives, and returns whether they are new. The next save stores them.
    pub(super) async fn store(
        &self,
        set: &mut LiveSet,
        requests: &[Request],
    ) -> Result<bool, Fault> {
        let stored = &mut set.stored.pre_terminate;
        if stored.requests == requests && stored.sealed != LOST {
            return Ok(false);
        }
        stored.sent.clear();
        self.replace(&mut set.stored, requests, BTreeSet::new())
            .await?;
        Ok(true)
    }

    /// Takes the requests with which a handler has answered during a deletion. Returns false if an earlier version of one stays.
    pub(super) async fn revise(
        &self,
        set: &mut LiveSet,
        answer: &[Request],
        (authority, may_drop): (Authority, bool),
    ) -> Result<bool, Fault> {
        let stored = &set.stored.pre_terminate;
        if stored.sealed == LOST && authority == Authority::OnlyProtects {
            return Ok(true);
        }
        let is_fixed = |name: &&str| !may_drop || stored.sent.contains_key(*name);
        let names = stored.requests.iter().map(|request| request.name.as_str());
        let fixed = names.filter(is_fixed).collect();
        let (requests, secrets) = (
            authority.requests(&stored.requests, &fixed, answer),
            stored.secrets.clone(),
        );
        self.replace(&mut set.stored, &requests, secrets).await?;
        Ok(authority == Authority::Replaces || answer.iter().all(|it| requests.contains(it)))
    }

    async fn replace(
        &self,
        stored: &mut StoredInventory,
        requests: &[Request],
        mut secrets: BTreeSet<String>,
    ) -> Result<(), Fault> {
        let key = self.sets.key.get().await?;
        let origin = self.sets.inventories.origins.of(&stored.owner.uid);
        secrets.extend(self.redactor.needles_in(&text_of(requests)));
        stored.has_new_safeguards = true;
        (stored.pre_terminate).replace(key, &origin.uid, requests, secrets)
    }

    /// Returns whether a set has ever created or adopted a member. A set that asks for no member counts too.
    async fn has_begun(&self, set: &LiveSet) -> Result<bool, Fault> {
        let mut members = set.members.inventory();
        let has_uids = members.any(|(_, member)| member.uid.is_some());
        if set.stored.has_begun || has_uids || set.members.is_empty() {
            return Ok(set.stored.exists());
        }
        // A host may have stopped between the creation of a member and the record of its uid.
        for (key, member) in set.members.inventory() {
            let Some(kind) = self.sets.kinds.preferred(key).await? else {
                match key.partition() {
                    Some(_) => return Ok(true),
                    None => continue,
                }
            };
            let found = self.actions.read((key, &kind)).await?;
            if found
                .is_some_and(|found| marks::annotation(&found, marks::NONCE) == Some(&member.nonce))
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Sends the requests that precede the deletion of the members. Sends each request when its dependencies are ready, and does not repeat
    /// a successful request. If a host stops before it records the success, it repeats only what [may be repeated](guards).
    pub(super) async fn send(
        &self,
        set: &mut LiveSet,
        owner: &Value,
    ) -> Result<Preparation, Fault> {
        let is_skipped = marks::is_true(owner, marks::SKIP_PRE_TERMINATE);
        if !is_skipped && set.stored.pre_terminate.sealed == LOST {
            return Ok(Preparation::Waiting(format!(
                "the requests of `pre-terminate` were lost with the state key; do their work yourself, then annotate the owner with {}=true",
                marks::SKIP_PRE_TERMINATE
            )));
        }
        if is_skipped || set.stored.pre_terminate.requests.is_empty() {
            return Ok(Preparation::Done);
        }
        if set.stored.pre_terminate.sent.is_empty() && !self.has_begun(set).await? {
            set.stored.pre_terminate = PreTerminate::default();
            if set.stored.exists() {
                self.storage.save(set).await?;
            }
            return Ok(Preparation::Done);
        }
        for request in set.stored.pre_terminate.unready() {
            if let Some(failure) = self.poll_readiness(set, &request).await? {
                return Ok(Preparation::failed(failure, self.redactor));
            }
            if set.stored.pre_terminate.is_ready(&request.name) {
                // The object may not be there to ask again.
                self.storage.save(set).await?;
            }
        }
        loop {
            let next = set.stored.pre_terminate.next(!set.members.is_empty());
            if next.is_empty() {
                break;
            }
            self.storage.wait_for_permit().await;
            let next = next
                .into_iter()
                .map(|request| jobs::without_ttl(self.run, request));
            let plan = plan_of(self.run, next.collect())?;
            if let Some(failure) = self.guard(set, &plan).await? {
                return Ok(Preparation::failed(failure, self.redactor));
            }
            let keys = self.keys(set, &plan).await?;
            let sending = SendContext {
                run: self.run,
                keys: &keys,
                renewals: None,
                turns: &crate::effects::slow_servers::Turns::default(),
                findings: &parking_lot::Mutex::default(),
                responses: self.responses,
                redactor: self.redactor,
                permit: self.permit,
                suspects: None,
                yields: self.yields,
                open_call: None,
                admission: Some(&Admission::default()),
                is_deleting_machine: false,
                is_unseen: true,
            };
            let mut executed = self.executor.execute(&plan, sending).await;
            for (step, result) in plan.steps.iter().zip(&mut executed.results) {
                jobs::refuse_stale(self.run, (&step.request, result), owner);
            }
            let mut has_skipped = false;
            guards::settle(set, &executed.results, &sending.findings.lock());
            for (step, result) in plan.steps.iter().zip(&executed.results) {
                let is_dropped = step.on_error == OnError::DropError;
                let has_succeeded = match &result.error {
                    None => true,
                    // The executor has reported that its server goes with the namespace.
                    Some(_) if sending.findings.lock().skipped.contains(&step.request.name) => {
                        has_skipped = true;
                        true
                    }
                    // The step can never run, and would hold up the deletion of the namespace.
                    Some(fault) if is_step(&step.request) && is_namespace_ending(fault) => {
                        tracing::warn!(request = %self.redactor.display(&step.request.name), "the host skips a request of `pre-terminate`, because its namespace is being deleted");
                        has_skipped = true;
                        true
                    }
                    Some(fault) => is_dropped && !fault.kind.is_outage(),
                };
                if has_succeeded {
                    let mut sent = sent_state(&step.request, result);
                    if let (Some(journal), false) = (self.journal, sent.is_ready) {
                        journal.wait(
                            format!("request {:?}", step.request.name),
                            "its object must be ready".to_owned(),
                        );
                        sent.is_ready = true;
                    }
                    let name = step.request.name.clone();
                    set.stored.pre_terminate.sent.insert(name, sent);
                }
            }
            self.storage.save(set).await?;
            if has_skipped {
                continue;
            }
            let concluded = conclude(&plan, executed.results, true, false);
            if let Some(failure) = self.run.confine_failures(&plan, concluded).failure {
                return Ok(Preparation::failed(failure, self.redactor));
            }
        }
        let unready = set.stored.pre_terminate.unready();
        Ok(match unready.first() {
            None => Preparation::Done,
            Some(request) => Preparation::Waiting(format!(
                "the request {:?} of `pre-terminate`: its object is not ready; wait, or repair it. If you have done its work yourself, annotate the owner with {}=true",
                request.name,
                marks::SKIP_PRE_TERMINATE
            )),
        })
    }

    /// Reads an object that must become ready. If the object was deleted, the host sends its request again.
    async fn poll_readiness(
        &self,
        set: &mut LiveSet,
        request: &Request,
    ) -> Result<Option<Failure>, Fault> {
        let pre_terminate = &mut set.stored.pre_terminate;
        let Some(sent) = pre_terminate.sent.get_mut(&request.name) else {
            return Ok(None);
        };
        let Some(read) = read_operation(request, &sent.object) else {
            sent.is_ready = true;
            return Ok(None);
        };
        let authorized = self.run.authorize_member(&read, &manager(self.run));
        let operation = authorized.map_err(|denied| denied.into_fault())?;
        let health = match self.actions.send(&request.name, &operation).await {
            Ok(object) => health_of(request, &object.unwrap_or_default()),
            Err(fault) if fault.kind == FaultKind::ResourceNotFound => {
                pre_terminate.sent.remove(&request.name);
                return Ok(None);
            }
            Err(fault) => return Err(fault),
        };
        match health {
            Health::Ready => sent.is_ready = true,
            Health::Waiting(_) => {}
            Health::Failed(reason) => {
                let fault = invalid(format!(
                    "its object {:?} reports {reason}; correct the owner if it is the cause, and then delete that object, so that the next attempt sends the request again",
                    sent.object
                ));
                return Ok(Some(Failure {
                    reaction: Reaction::Fail,
                    ..Failure::of_request(request.name.clone(), fault)
                }));
            }
        }
        Ok(None)
    }

    /// Returns the idempotency keys of the HTTP requests. The keys are deterministic, so that an endpoint can recognize a repeated request.
    async fn keys(&self, set: &LiveSet, plan: &Plan) -> Result<IdempotencyKeys, Fault> {
        let key = self.sets.key.get().await?;
        let owner = &self.sets.inventories.origins.of(&set.stored.owner.uid).uid;
        let requests = plan.steps.iter().map(|step| &step.request);
        let keys = requests.filter_map(|request| {
            let Operation::Http(http) = &request.operation else {
                return None;
            };
            let body = http.body.as_deref().unwrap_or_default();
            let parts = [
                "pre-terminate",
                owner,
                &request.name,
                &http.method,
                &http.url,
            ];
            let parts: Vec<&[u8]> = parts.map(str::as_bytes).into_iter().chain([body]).collect();
            Some((request.name.clone(), key.seal(&parts)))
        });
        Ok(keys.collect())
    }
}

/// Returns whether a request creates or deletes the object of a step, like a transient entry.
fn is_step(request: &Request) -> bool {
    matches!(request.operation, Operation::Kubernetes(_))
        && (is_transient(&request.name) || is_last(&request.name))
}

/// Returns whether a request waits until the members are gone.
fn is_last(name: &str) -> bool {
    name.starts_with("last#")
}

fn sent_state(request: &Request, result: &RequestResult) -> SentState {
    let object = result.query_objects.first();
    let object = object.map(|object| object.to_value()).unwrap_or_default();
    let has_object = request.operation.returns_object() && result.error.is_none();
    SentState {
        object: text(&object, "/metadata/name").to_owned(),
        is_ready: !has_object || health_of(request, &object) == Health::Ready,
    }
}

/// Returns the health of a request's object.
fn health_of(request: &Request, object: &Value) -> Health {
    match ready_when(request) {
        Ok(ready_when) => ready_when.health(object, false),
        Err(error) => Health::Failed(error),
    }
}

fn ready_when(request: &Request) -> Result<ReadyWhen, String> {
    let readiness = request.ready_when.as_ref();
    ReadyWhen::new(readiness.unwrap_or(&Readiness::Observed))
}

/// Returns the operation that reads a request's object, or `None` if the request has no object that could become ready.
fn read_operation(request: &Request, name: &str) -> Option<Operation> {
    match request.operation.returns_object() {
        true => readiness_read_of(request, name, true),
        false => None,
    }
}

fn plan_of(run: &Run, requests: Vec<Request>) -> Result<Plan, Fault> {
    let planned = run.plan_pre_terminate(requests);
    planned.map_err(|InvalidRequest { name, reason }| {
        invalid(format!("request {name:?} of `pre-terminate`: {reason}"))
    })
}

fn manager(run: &Run) -> String {
    field_manager::of_sets(&run.configurator().key)
}

fn text_of(requests: &[Request]) -> String {
    serde_json::to_string(requests).unwrap_or_default()
}

fn cipher(key: &StateKey) -> Cipher {
    key.cipher(b"pre-terminate")
}

fn purpose(owner: &str) -> String {
    format!("pre-terminate {owner}")
}

#[cfg(test)]
mod tests {
    use configurator_core::request::{SecretRequest, SecretVerb};

    use super::*;

    #[test]
    fn stored_requests_open_only_with_the_same_key_and_owner() {
        let request = |name: &str| {
            let secret = SecretRequest {
                name: "db".to_owned(),
                verb: SecretVerb::Delete,
                value: None,
                version: None,
                partition: None,
            };
            Request::new(name, Operation::Secret(secret))
        };
        let (key, other) = (StateKey::new([1; 32]), StateKey::new([2; 32]));
        let mut stored = PreTerminate::default();
        stored
            .replace(
                &key,
                "uid",
                &[request("drain"), request("leave")],
                ["hunter22".to_owned()].into(),
            )
            .unwrap();
        let is_ready = true;
        let object = String::new();
        stored
            .sent
            .insert("drain".to_owned(), SentState { object, is_ready });
        let (sealed, sent) = stored.stored();
        assert!(!sealed.contains("drain"));
        let open = |key, owner| PreTerminate::open(key, owner, sealed.clone(), sent.clone());
        let opened = open(&key, "uid").unwrap();
        assert_eq!(opened.secrets, stored.secrets);
        assert_eq!(opened.requests, stored.requests);
        assert_eq!(opened.next(true), [request("leave")]);
        assert!(open(&key, "another").is_none());
        assert!(open(&other, "uid").is_none());

        stored.requests.push(request("last#sweep"));
        assert_eq!(stored.next(false), [request("leave")]);
        stored.requests.remove(1);
        assert_eq!(stored.next(true), []);
        assert_eq!(stored.next(false), [request("last#sweep")]);
    }
}
