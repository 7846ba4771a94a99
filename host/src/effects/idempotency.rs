//! Idempotency keys, which make each mutating HTTP request take effect once.
//!
//! The `Idempotency-Key` of a request identifies its effect. It is a MAC over the Configurator, the object, the cause of the run, the entry
//! (the handler invocation), and the request's name, method, URL and body. The host stores the cause of a run before it sends the first
//! such request, and replaces the cause when the [trigger](configurator_core::trigger) changes. It also stores the request in sealed
//! (encrypted) form, and resends it unchanged until a response arrives. The cause and the request are in the config store:
//!
//! ```text
//! effects/{uid of the configurator}/{uid of the object}/{scope}/cause      {"object", "trigger", "scheduledAt", "cause"}
//! effects/{uid of the configurator}/{uid of the object}/{scope}/{entry}    a request that has no response yet
//! effects/{uid of the configurator}/{uid of the object}/{scope}/random     the key of an unfinished run's fresh numbers
//! ```

mod restore;
mod run_keys;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;

use configurator_core::configurator::Configurator;
use configurator_core::digest::digest_of;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_core::plan::{Plan, PlannedAction, PlannedStep};
use configurator_core::request::{HttpRequest, ObjectRef, Operation};
use configurator_core::restore::Identity;
use configurator_core::result::RequestResult;
use configurator_core::run::{Run, RunMember};
use configurator_core::time::Timestamp;
use configurator_core::trigger::Trigger;
use configurator_guest::module::Module;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde::{Deserialize, Serialize};

use self::run_keys::{ChosenKey, StoredKey};
use crate::clock::SharedClock;
use crate::effects::executor::IdempotencyKeys;
use crate::records::identity::Origins;
use crate::records::part::Part;
use crate::records::seal::{HostKey, StateKey};
use crate::sinks::cipher::Cipher;
use crate::sinks::configstore::{ConfigStore, Fence, segments_below};
use crate::sinks::is_safe;

/// The prefix of causes and requests in the config store.
pub(crate) const EFFECTS: &str = "effects/";
/// The last segment of the key of a cause.
const CAUSE: &str = "cause";
/// The header that carries the key.
const HEADER: &str = "idempotency-key";
/// The largest request that the host stores, in bytes before sealing. For a larger request, the host calls the handler again.
const MAX_STORED: usize = 512 << 10;
/// The number of objects in a batch whose causes the host reads concurrently.
const CONCURRENT_READS: usize = 16;

/// The effects of one Configurator's HTTP requests.
pub(crate) struct Effects {
    store: Arc<dyn ConfigStore>,
    key: Arc<HostKey>,
    origins: Arc<Origins>,
    prefix: String,
    /// True if the Configurator may send HTTP requests, or records its ticks under the same prefix.
    is_enabled: bool,
    clock: SharedClock,
    memories: Part<Option<Box<ObjectMemory>>>,
}

/// The facts about an object's effects that the config store lacks.
#[derive(Default)]
pub(crate) struct ObjectMemory {
    /// The store keys of requests that got a response but that the host could not remove yet.
    completed: BTreeSet<String>,
    /// The stored run key that this worker uses.
    run_key: Option<StoredKey>,
}

/// The effects that one run has read so far.
#[derive(Default)]
pub(crate) struct RunEffects {
    /// The effects of each object, by its uid.
    objects: BTreeMap<String, ObjectEffects>,
    /// The key of the run's fresh numbers, if it has any.
    pub(crate) run_key: Option<ChosenKey>,
}

struct ObjectEffects {
    /// The prefix of the object's requests in the config store.
    prefix: String,
    cause: String,
    /// The sealed requests that have no response yet, by their keys in the config store.
    pending: BTreeMap<String, String>,
}

/// The keys of a plan's HTTP requests.
#[derive(Debug, Default)]
pub(crate) struct KeyedPlan {
    /// The plan with stored requests substituted for the requests that the host resends. `None` if the plan is unchanged.
    pub(crate) plan: Option<Plan>,
    /// The `Idempotency-Key` of each request that has one, by name.
    pub(crate) keys: IdempotencyKeys,
    /// The requests that are stored, by name.
    stored: BTreeMap<String, StoredRequest>,
}

#[derive(Debug)]
struct StoredRequest {
    uid: String,
    key: String,
    /// True if an earlier attempt may have sent the request.
    is_resent: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct CauseRecord {
    object: ObjectRef,
    trigger: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    scheduled_at: Option<Timestamp>,
    cause: String,
    /// The digest of the object's content after a restore. It stands for `trigger` until the next request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    restored: Option<[u8; 16]>,
}

/// The part that causes and ticks have in common.
#[derive(Deserialize)]
struct AnyRecord {
    object: ObjectRef,
}

impl Effects {
    pub(crate) fn new(
        store: Arc<dyn ConfigStore>,
        key: Arc<HostKey>,
        configurator: &Configurator,
        clock: SharedClock,
        origins: Arc<Origins>,
        memories: Part<Option<Box<ObjectMemory>>>,
    ) -> Self {
        Self {
            origins,
            store,
            key,
            prefix: format!("{EFFECTS}{}/", configurator.uid),
            is_enabled: configurator.capabilities.allows_http()
                || configurator
                    .watch
                    .schedule
                    .as_ref()
                    .is_some_and(|schedule| schedule.catch_up),
            clock,
            memories,
        }
    }

    /// Assigns idempotency keys to the HTTP requests of a plan. Before it returns, it stores their cause and each request, so that the host
    /// can resend the request unchanged until a response arrives. Does nothing for a plan without such requests.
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
        let requests: Vec<(usize, &PlannedStep, &HttpRequest)> = keyed_requests(plan).collect();
        if requests.is_empty() {
            return Ok(keyed);
        }
        let state_key = self.key.get().await?;
        let cipher = cipher_of(state_key);
        let members = requests
            .iter()
            .flat_map(|(_, step, _)| members_of(step, run));
        let module = module.digest().hex();
        let mut writes = self
            .load_missing(run, members, module.as_bytes(), known, fences)
            .await?;
        writes.extend(self.store_run_key(run, &cipher, known)?);
        for (index, step, request) in requests {
            let members = members_of(step, run);
            let cause = known.cause_of(members, &self.origins);
            let owner = members.first().map(|owner| owner.uid.as_str());
            let Some((uid, object)) =
                owner.and_then(|uid| Some((uid, known.objects.get_mut(uid)?)))
            else {
                continue;
            };
            let name = &step.request.name;
            let key = format!("{}{}", object.prefix, entry_of(run, name));
            let (current, origin) = (self.origins.current(uid), self.origins.of(uid));
            let first_key = key.replacen(&prefix_of(&current), &prefix_of(&origin), 1);
            let purpose = format!("{first_key} {cause}");
            let pending = object.pending.get(&key);
            let earlier = pending.and_then(|sealed| open(&cipher, &purpose, sealed));
            let is_resent = earlier.is_some();
            let sent = match earlier {
                Some(earlier) => {
                    let stored_request = with_current_headers(request, earlier);
                    let plan = keyed.plan.get_or_insert_with(|| plan.clone());
                    if let Some(step) = plan.steps.get_mut(index) {
                        *step = run.with_operation(step, Operation::Http(stored_request.clone()));
                    }
                    stored_request
                }
                None => {
                    let request = without_headers(request);
                    if !step.request.is_declarative
                        && let Some(sealed) = seal(&cipher, &purpose, &request)?
                    {
                        writes.push(Write::Put(key.clone(), sealed.clone()));
                        object.pending.insert(key.clone(), sealed);
                    }
                    request
                }
            };
            let body = sent.body.as_deref().unwrap_or_default();
            let parts = ["idempotency-key", &purpose, &sent.method, &sent.url];
            let parts: Vec<&[u8]> = parts.map(str::as_bytes).into_iter().chain([body]).collect();
            keyed.keys.insert(name.clone(), state_key.seal(&parts));
            let stored = StoredRequest {
                uid: uid.to_owned(),
                key,
                is_resent,
            };
            keyed.stored.insert(name.clone(), stored);
        }
        self.write(writes, known, fences).await?;
        Ok(keyed)
    }

    /// Removes the stored requests that got a response. A later request with the same name then counts as a new effect. If the store write
    /// fails, the next write for the object removes them. After a crash before that write, the host resends such a request with the same key.
    pub(crate) async fn remove_answered(
        &self,
        keyed: &KeyedPlan,
        results: &[RequestResult],
        known: &mut RunEffects,
        fences: &[Fence],
    ) {
        let mut has_completed = false;
        for result in results {
            let Some(stored) = keyed.stored.get(&result.request_name) else {
                continue;
            };
            let is_pending = match result.error.as_ref().map(|fault| fault.kind) {
                Some(FaultKind::HttpUnavailable) => true,
                Some(FaultKind::NotSent) => stored.is_resent,
                _ => false,
            };
            let pending = known.pending(&stored.uid);
            if !is_pending && pending.is_some_and(|requests| requests.remove(&stored.key).is_some())
            {
                has_completed = true;
                self.remember(&stored.uid, |memory| {
                    memory.completed.insert(stored.key.clone())
                });
            }
        }
        if has_completed && let Err(fault) = self.write(Vec::new(), known, fences).await {
            tracing::warn!(target: "configurator_host::idempotency", %fault, "completed HTTP requests could not be removed from the config store; the host retries when it stores the next requests");
        }
    }

    /// Removes all stored data about an object.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn forget(&self, uid: &str, fences: &[Fence]) -> Result<(), Fault> {
        if !self.is_enabled {
            return Ok(());
        }
        let prefix = format!("{}{uid}/", self.prefix);
        self.store
            .write(vec![Write::DeletePrefix(prefix)], fences)
            .await
    }

    /// Returns whether the Configurator's objects may have records.
    pub(crate) fn is_enabled(&self) -> bool {
        self.is_enabled
    }

    /// Returns the objects that have a stored cause or tick, with their uids.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn objects(&self) -> Result<BTreeSet<(ObjectRef, String)>, Fault> {
        if !self.is_enabled {
            return Ok(BTreeSet::new());
        }
        let records = self.store.scan(&self.prefix).await?;
        let object = |(key, text): (String, String)| {
            let (uid, _) = key.strip_prefix(&self.prefix)?.split_once('/')?;
            let record: AnyRecord = serde_json::from_str(&text).ok()?;
            Some((record.object, uid.to_owned()))
        };
        Ok(records.into_iter().filter_map(object).collect())
    }

    /// Returns the uids of the Configurators that have stored data.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn owners(store: &dyn ConfigStore) -> Result<BTreeSet<String>, Fault> {
        segments_below(store, EFFECTS).await
    }

    /// Removes all stored data about the objects of a deleted Configurator.
    ///
    /// # Errors
    /// Fails if the config store cannot be written.
    pub(crate) async fn remove_all(
        store: &dyn ConfigStore,
        configurator_uid: &str,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let prefix = format!("{EFFECTS}{configurator_uid}/");
        store.write(vec![Write::DeletePrefix(prefix)], fences).await
    }

    /// Reads the effects of the run's objects, unless the run already has them. Returns the writes that must precede the requests of these
    /// objects.
    async fn load_missing<'m>(
        &self,
        run: &Run,
        members: impl Iterator<Item = &'m RunMember>,
        module: &[u8],
        known: &mut RunEffects,
        fences: &[Fence],
    ) -> Result<Vec<Write>, Fault> {
        let unknown: BTreeMap<&str, &RunMember> = members
            .filter(|member| !known.objects.contains_key(&member.uid))
            .map(|member| (member.uid.as_str(), member))
            .collect();
        let mut reads = Vec::with_capacity(unknown.len());
        for member in unknown.into_values() {
            reads.push(self.read(member, Trigger::of(run, member, module), fences));
        }
        let mut read = stream::iter(reads).buffer_unordered(CONCURRENT_READS);
        let mut all_writes = Vec::new();
        while let Some((uid, effects, writes)) = read.try_next().await? {
            known.objects.insert(uid, effects);
            all_writes.extend(writes);
        }
        Ok(all_writes)
    }

    async fn read(
        &self,
        member: &RunMember,
        trigger: Trigger,
        fences: &[Fence],
    ) -> Result<(String, ObjectEffects, Vec<Write>), Fault> {
        let uid = member.uid.clone();
        let prefix = format!("{}{uid}/{}/", self.prefix, trigger.scope);
        self.store.stamp(&prefix, fences).await?;
        let mut pending: BTreeMap<String, String> =
            self.store.scan(&prefix).await?.into_iter().collect();
        pending.retain(|key, _| !self.is_completed(&uid, key));
        let cause_key = format!("{prefix}{CAUSE}");
        let record = pending.remove(&cause_key);
        let mut record: Option<CauseRecord> =
            record.and_then(|record| serde_json::from_str(&record).ok());
        let mut writes = Vec::new();
        if let Some(record) = &mut record
            && record.restored.take() == Some(member.content.bytes())
        {
            record.trigger.clone_from(&trigger.digest);
            let text = serde_json::to_string(record).map_err(|error| store_fault(&error))?;
            writes.push(Write::Put(cause_key.clone(), text));
        }
        if let Some(record) = &record
            && trigger.is_same(&record.trigger, record.scheduled_at)
        {
            let effects = ObjectEffects {
                prefix,
                cause: record.cause.clone(),
                pending,
            };
            return Ok((uid, effects, writes));
        }
        // The timestamp makes each cause unique, even if the same trigger recurs or the object's record was removed in the meantime.
        let now = self.clock.now().to_string();
        let last = record.map(|record| record.cause).unwrap_or_default();
        let cause = digest_of([&trigger.digest, &last, &now].map(|part| part.as_bytes()));
        let record = CauseRecord {
            object: member.key.clone(),
            trigger: trigger.digest.clone(),
            scheduled_at: trigger.scheduled_at,
            cause: cause.clone(),
            restored: None,
        };
        let text = serde_json::to_string(&record).map_err(|error| store_fault(&error))?;
        let writes = vec![
            Write::DeletePrefix(prefix.clone()),
            Write::Put(cause_key, text),
        ];
        let effects = ObjectEffects {
            prefix,
            cause,
            pending: BTreeMap::new(),
        };
        Ok((uid, effects, writes))
    }

    /// Applies the writes, and removes the completed requests of the run's objects in the same call. The fences cover no other object.
    async fn write(
        &self,
        mut writes: Vec<Write>,
        known: &RunEffects,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let mut completed = Vec::new();
        for uid in known.objects.keys() {
            self.remember(uid, |memory| {
                completed.extend((memory.completed.iter()).map(|key| (uid.clone(), key.clone())));
            });
        }
        let puts: HashSet<&String> = writes.iter().filter_map(put_key).collect();
        let deletes = completed.iter().filter(|(_, key)| !puts.contains(key));
        let deletes = Vec::from_iter(deletes.map(|(_, key)| Write::Delete(key.clone())));
        writes.splice(0..0, deletes);
        if writes.is_empty() {
            return Ok(());
        }
        self.store.write(writes, fences).await?;
        self.record_removed(&completed);
        Ok(())
    }

    /// Records that the store no longer has these completed records. Each is the uid of an object, and a store key.
    fn record_removed(&self, removed: &[(String, String)]) {
        for (uid, key) in removed {
            self.remember(uid, |memory| memory.completed.remove(key));
        }
    }

    fn is_completed(&self, uid: &str, key: &str) -> bool {
        self.recall(uid, |memory| memory.completed.contains(key)) == Some(true)
    }

    /// Reads the memory of an object that has one, or changes it without emptying it.
    fn recall<R>(&self, uid: &str, read: impl FnOnce(&mut ObjectMemory) -> R) -> Option<R> {
        (self.memories).update(uid, |memory| memory.as_deref_mut().map(read))?
    }

    /// Changes the memory of an object, unless the object has left.
    fn remember<R>(&self, uid: &str, change: impl FnOnce(&mut ObjectMemory) -> R) -> Option<R> {
        self.memories.update(uid, |memory| {
            let result = change(memory.get_or_insert_default());
            memory.take_if(|memory| memory.completed.is_empty() && memory.run_key.is_none());
            result
        })
    }
}

impl RunEffects {
    fn pending(&mut self, uid: &str) -> Option<&mut BTreeMap<String, String>> {
        Some(&mut self.objects.get_mut(uid)?.pending)
    }

    /// Returns the combined cause of a request for these objects. It changes when the cause of any object changes.
    fn cause_of(&self, members: &[RunMember], origins: &Origins) -> String {
        let causes = members.iter().filter_map(|member| {
            let effects = self.objects.get(&member.uid)?;
            Some((origins.of(&member.uid).uid, effects.cause.as_str()))
        });
        let causes: BTreeMap<String, &str> = causes.collect();
        digest_of(
            causes
                .iter()
                .flat_map(|(uid, cause)| [uid.as_bytes(), cause.as_bytes()]),
        )
    }
}

fn prefix_of(Identity { configurator, uid }: &Identity) -> String {
    format!("{EFFECTS}{configurator}/{uid}/")
}

/// Returns the requests of a plan that need a key: mutating requests for which the handler set no key.
fn keyed_requests(plan: &Plan) -> impl Iterator<Item = (usize, &PlannedStep, &HttpRequest)> {
    plan.steps.iter().enumerate().filter_map(|(index, step)| {
        let (PlannedAction::Send(_), Operation::Http(request)) =
            (&step.action, &step.request.operation)
        else {
            return None;
        };
        let has_key = request
            .headers
            .iter()
            .any(|(name, _)| name.eq_ignore_ascii_case(HEADER));
        (!has_key && !is_safe(&request.method)).then_some((index, step, request))
    })
}

/// Returns the key segment that identifies a request in the run's current entry.
fn entry_of(run: &Run, request: &str) -> String {
    let entry = run.entry_id();
    let number = entry.number.to_string();
    digest_of([entry.phase, &number, request].map(str::as_bytes))
}

/// Returns the objects on whose behalf the host sends a request.
fn members_of<'r>(step: &PlannedStep, run: &'r Run) -> &'r [RunMember] {
    let members = run.members();
    match &step.request.of {
        Some(object) => members
            .iter()
            .find(|member| member.key == *object)
            .map_or(&[], std::slice::from_ref),
        None => members,
    }
}

/// Returns the stable part of a request. Omits the headers, because they may hold a credential that expires.
fn without_headers(request: &HttpRequest) -> HttpRequest {
    HttpRequest {
        headers: Vec::new(),
        ..request.clone()
    }
}

/// Returns the stored request with the headers of the request that the handler just returned.
fn with_current_headers(request: &HttpRequest, earlier: HttpRequest) -> HttpRequest {
    let mut headers = request.headers.clone();
    headers.retain(|(name, _)| !name.eq_ignore_ascii_case("content-length"));
    HttpRequest { headers, ..earlier }
}

fn cipher_of(state_key: &StateKey) -> Cipher {
    state_key.cipher(b"http requests")
}

/// Seals a request. Returns `None` if it is too large to store.
fn seal(cipher: &Cipher, purpose: &str, request: &HttpRequest) -> Result<Option<String>, Fault> {
    let text = serde_json::to_vec(request).map_err(|error| store_fault(&error))?;
    if text.len() > MAX_STORED {
        return Ok(None);
    }
    let sealed = cipher
        .seal(purpose, &text)
        .map_err(|error| store_fault(&error))?;
    Ok(Some(sealed))
}

/// Opens a sealed request. Returns `None` if it was sealed for another cause or with another key.
fn open(cipher: &Cipher, purpose: &str, sealed: &str) -> Option<HttpRequest> {
    serde_json::from_slice(&cipher.open(purpose, sealed)?).ok()
}

fn put_key(write: &Write) -> Option<&String> {
    match write {
        Write::Put(key, _) => Some(key),
        Write::Delete(_) | Write::DeletePrefix(_) => None,
    }
}

fn store_fault(error: &dyn std::fmt::Display) -> Fault {
    let message = format!("an HTTP request could not be stored before sending: {error}");
    Fault::new(FaultKind::ResourceGeneric, message)
}
