//! The records that make each HTTP write take effect once.
//!
//! The `Idempotency-Key` of a request is a MAC over the Configurator, the object, the cause of the run, the entry (the handler invocation),
//! the request's name, method, URL and body, and the number of other requests that the name has had. The host stores the cause of a run
//! before it sends the first such request, and replaces the cause when the [trigger](configurator_core::trigger) changes.
//!
//! ```text
//! effects/{uid of the configurator}/{uid of the object}/{scope}/cause      {"object", "trigger", "scheduledAt", "cause"}
//! effects/{uid of the configurator}/{uid of the object}/{scope}/{entry}    a sealed (encrypted) request that has no response yet
//! effects/{uid of the configurator}/{uid of the object}/{scope}/{name}.last  the last write of a name, which 0.3.0 ignores
//! effects/{uid of the configurator}/{uid of the object}/{scope}/{name}.draw  a write whose random value is not stored yet
//! effects/{uid of the configurator}/{uid of the object}/{scope}/random     the key of an unfinished run's fresh numbers
//! ```

mod draws;
pub(crate) mod renewals;
mod restore;
mod run_keys;
mod writes;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use configurator_core::configurator::Configurator;
use configurator_core::digest::digest_of;
use configurator_core::effect::may_write;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_core::records::Family;
use configurator_core::request::ObjectRef;
use configurator_core::restore::Identity;
use configurator_core::rounds::given_name;
use configurator_core::run::{Run, RunMember, RunOrigin, RunTrigger};
use configurator_core::time::Timestamp;
use configurator_core::trigger::Trigger;
use configurator_sinks::cipher::Cipher;
use configurator_sinks::configstore::{ConfigStore, Fence, segments_below};
use configurator_tasks::clock::SharedClock;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use self::draws::{Draws, Mark};
use self::run_keys::{ChosenKey, StoredKey};
use self::writes::WriteRecord;
pub(crate) use self::writes::{KeyedPlan, uses_up_answers};
use crate::records::identity::Origins;
use crate::records::part::Part;
use crate::records::seal::{HostKey, StateKey};

/// The prefix of causes and requests in the config store.
pub(crate) const EFFECTS: &str = Family::Effects.prefix();
/// The last segment of the key of a cause.
const CAUSE: &str = "cause";
/// The number of objects in a batch whose causes the host reads concurrently.
const CONCURRENT_READS: usize = 16;

/// The effects of one Configurator's HTTP requests.
pub(crate) struct Effects {
    store: Arc<dyn ConfigStore>,
    key: Arc<HostKey>,
    origins: Arc<Origins>,
    prefix: String,
    /// True if the Configurator may send HTTP requests or commands, or records its ticks under the same prefix.
    is_enabled: bool,
    /// True once this worker has seen a record. A Configurator that may only GET has none, unless it marks a GET as a write.
    has_records: AtomicBool,
    clock: SharedClock,
    memories: Part<Option<Box<ObjectMemory>>>,
    pub(crate) retry: LatestRetry,
}

/// The time at which a person last retried the Configurator.
pub(crate) type LatestRetry = Arc<Mutex<Option<Timestamp>>>;

/// The facts about an object's effects that the config store lacks.
#[derive(Default)]
pub(crate) struct ObjectMemory {
    /// The entries that the host could not store yet, by their keys. `None` removes an entry.
    unwritten: BTreeMap<String, Option<String>>,
    /// The time at which a person last resumed the object's machine.
    resumed_at: Option<Timestamp>,
    /// The names of the requests that a person wants to be sent again. They lapse when a run succeeds.
    resend: BTreeSet<String>,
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
    pub(crate) draws: Draws,
}

#[derive(Default)]
struct ObjectEffects {
    /// The prefix of the object's requests in the config store.
    prefix: String,
    cause: String,
    /// The entries below the prefix, except the cause.
    entries: BTreeMap<String, String>,
    /// The keys of the records that still had an answer when their cause ended.
    superseded: BTreeSet<String>,
}

impl ObjectEffects {
    /// Changes or removes an entry. Returns the write for the store, unless nothing changes.
    fn set(&mut self, key: &str, text: Option<String>) -> Option<Write> {
        let before = match &text {
            Some(text) => self.entries.insert(key.to_owned(), text.clone()),
            None => self.entries.remove(key),
        };
        (before != text).then(|| write_of(key.to_owned(), text))
    }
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
                || may_write(&configurator.capabilities)
                || configurator
                    .watch
                    .schedule
                    .as_ref()
                    .is_some_and(|schedule| schedule.catch_up),
            has_records: AtomicBool::new(false),
            clock,
            memories,
            retry: LatestRetry::default(),
        }
    }

    /// Records that a person has resumed an object's machine, which counts as a retry.
    pub(crate) fn note_resume(&self, uid: &str) {
        if self.is_enabled {
            self.remember(uid, |memory| memory.resumed_at = Some(self.clock.now()));
        }
    }

    /// Returns whether the store has a write with this name for one of these objects, or for a batch.
    ///
    /// # Errors
    /// Fails if the config store cannot be read.
    pub(crate) async fn has_write(&self, uids: &[String], request: &str) -> Result<bool, Fault> {
        let name = writes::name_digest(request);
        let is_own =
            |key: &str| (uids.iter()).any(|uid| key.starts_with(&format!("{}{uid}/", self.prefix)));
        let entries = self.store.scan(&self.prefix).await?;
        Ok(entries.iter().any(|(key, text)| {
            WriteRecord::at(key, text).is_some_and(|record| {
                (record.is_shared || is_own(key)) && record.name.is_none_or(|it| it == name)
            }) || is_own(key)
                && Mark::at(key, text).is_some_and(|it| writes::name_digest(&it.request) == name)
        }))
    }

    /// Records that a person wants the request with this name to be sent once more. The name may lack the prefix of `send`.
    pub(crate) fn note_resend(&self, uid: &str, request: &str) {
        self.remember(uid, |memory| memory.resend.insert(request.to_owned()));
    }

    /// Returns whether a person has asked for this request, and forgets that.
    fn take_resend(&self, uid: &str, name: &str) -> bool {
        let short = given_name(name);
        self.recall(uid, |memory| {
            memory.resend.remove(name) | memory.resend.remove(short)
        }) == Some(true)
    }

    fn retried_at(&self, uid: &str) -> Option<Timestamp> {
        let resumed_at = self.recall(uid, |memory| memory.resumed_at).flatten();
        resumed_at.max(*self.retry.lock())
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
        if records.iter().any(|(key, _)| key.ends_with(writes::LAST)) {
            self.has_records.store(true, Ordering::Relaxed);
        }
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
            reads.push(self.read(run, member, module, fences));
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
        run: &Run,
        member: &RunMember,
        module: &[u8],
        fences: &[Fence],
    ) -> Result<(String, ObjectEffects, Vec<Write>), Fault> {
        let trigger = Trigger::of(run, member, module);
        let uid = member.uid.clone();
        let prefix = format!("{}{uid}/{}/", self.prefix, trigger.scope);
        self.store.stamp(&prefix, fences).await?;
        let mut entries = self.scan(&uid, &prefix).await?;
        let cause_key = format!("{prefix}{CAUSE}");
        let record = entries.remove(&cause_key);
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
        let record_at = |key: &String, text: &String| WriteRecord::at(key, text);
        // A resync must not end the cause of a run that has yet to use its answers, which a server may show only once.
        let is_tick = |origin: RunOrigin| matches!(origin.trigger, RunTrigger::Tick { .. });
        let has_answer = |(key, text): (&String, &String)| {
            record_at(key, text).is_some_and(|it| it.has_answer())
        };
        if let Some(record) = &mut record
            && record.trigger == trigger.digest
            && !trigger.is_same(&record.trigger, record.scheduled_at)
            && uses_up_answers(run)
            && !run.origins().any(is_tick)
            && entries.iter().any(has_answer)
        {
            record.scheduled_at = trigger.scheduled_at;
            let text = serde_json::to_string(record).map_err(|error| store_fault(&error))?;
            writes.push(Write::Put(cause_key.clone(), text));
        }
        let is_cause = |trigger: &Trigger, record: &CauseRecord| {
            trigger.is_same(&record.trigger, record.scheduled_at)
        };
        let is_unchanged = (record.as_ref()).is_some_and(|record| is_cause(&trigger, record));
        let answered = entries.iter().filter(|(key, text)| {
            !is_unchanged && record_at(key, text).is_some_and(|record| record.has_answer())
        });
        let superseded: BTreeSet<String> = answered.map(|(key, _)| key.clone()).collect();
        if let Some(record) = &mut record
            && !is_unchanged
            && is_cause(&Trigger::before_finalizer(run, member, module), record)
        {
            // The cause stays. But the run has another id and other random numbers, so only an equal request repeats an earlier one.
            for (key, text) in &mut entries {
                if let Some(changed) =
                    record_at(key, text).and_then(|last| last.without_basis().text())
                {
                    writes.push(Write::Put(key.clone(), changed.clone()));
                    *text = changed;
                }
            }
            record.trigger.clone_from(&trigger.digest);
            let text = serde_json::to_string(record).map_err(|error| store_fault(&error))?;
            writes.push(Write::Put(cause_key.clone(), text));
        }
        if let Some(record) = &record
            && is_cause(&trigger, record)
        {
            let effects = ObjectEffects {
                prefix,
                cause: record.cause.clone(),
                entries,
                superseded,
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
        let must_stay = |key: &String, text: &String| {
            record_at(key, text).is_some_and(|record| record.must_stay())
                || Mark::at(key, text).is_some()
        };
        // The store may apply only some of the writes, so none may remove a record that must stay.
        let mut writes = match entries.iter().any(|(key, text)| must_stay(key, text)) {
            true => Vec::from_iter(
                (entries.iter())
                    .filter(|(key, text)| !must_stay(key, text))
                    .map(|(key, _)| Write::Delete(key.clone())),
            ),
            false => vec![Write::DeletePrefix(prefix.clone())],
        };
        writes.push(Write::Put(cause_key, text));
        // This run still warns about the other unknown outcomes.
        entries.retain(|key, text| {
            record_at(key, text).is_some_and(|record| record.is_open())
                || Mark::at(key, text).is_some()
        });
        let effects = ObjectEffects {
            prefix,
            cause,
            entries,
            superseded,
        };
        Ok((uid, effects, writes))
    }

    /// Returns the entries below a prefix of an object, as if the store had taken all writes.
    async fn scan(&self, uid: &str, prefix: &str) -> Result<BTreeMap<String, String>, Fault> {
        let mut entries = BTreeMap::from_iter(self.store.scan(prefix).await?);
        self.recall(uid, |memory| {
            for (key, text) in memory
                .unwritten
                .iter()
                .filter(|(key, _)| key.starts_with(prefix))
            {
                match text {
                    Some(text) => entries.insert(key.clone(), text.clone()),
                    None => entries.remove(key),
                };
            }
        });
        Ok(entries)
    }

    /// Applies the writes, and the unwritten entries of the run's objects in the same call. The fences cover no other object.
    async fn write(
        &self,
        writes: Vec<Write>,
        known: &RunEffects,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        self.write_for(known.objects.keys(), writes, fences).await
    }

    async fn write_for(
        &self,
        uids: impl Iterator<Item = &String>,
        mut writes: Vec<Write>,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let unwritten = uids
            .filter_map(|uid| Some((uid, self.recall(uid, |memory| memory.unwritten.clone())?)));
        let unwritten = Vec::from_iter(unwritten);
        let is_replaced = |key: &String| {
            writes.iter().any(|write| match write {
                Write::Put(other, _) | Write::Delete(other) => other == key,
                Write::DeletePrefix(prefix) => key.starts_with(prefix),
            })
        };
        let earlier = unwritten
            .iter()
            .flat_map(|(_, entries)| entries)
            .filter(|(key, _)| !is_replaced(key));
        let earlier =
            Vec::from_iter(earlier.map(|(key, text)| write_of(key.clone(), text.clone())));
        writes.splice(0..0, earlier);
        if writes.is_empty() {
            return Ok(());
        }
        self.store.write(writes, fences).await?;
        for (uid, written) in unwritten {
            self.remember(uid, |memory| {
                memory
                    .unwritten
                    .retain(|key, text| written.get(key) != Some(text))
            });
        }
        Ok(())
    }

    /// Reads the memory of an object that has one, or changes it without emptying it.
    fn recall<R>(&self, uid: &str, read: impl FnOnce(&mut ObjectMemory) -> R) -> Option<R> {
        (self.memories).update(uid, |memory| memory.as_deref_mut().map(read))?
    }

    /// Changes the memory of an object, unless the object has left.
    fn remember<R>(&self, uid: &str, change: impl FnOnce(&mut ObjectMemory) -> R) -> Option<R> {
        self.memories.update(uid, |memory| {
            let result = change(memory.get_or_insert_default());
            memory.take_if(|memory| {
                memory.unwritten.is_empty()
                    && memory.run_key.is_none()
                    && memory.resumed_at.is_none()
                    && memory.resend.is_empty()
            });
            result
        })
    }
}

impl RunEffects {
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

fn cipher_of(state_key: &StateKey) -> Cipher {
    state_key.cipher(b"http requests")
}

fn write_of(key: String, text: Option<String>) -> Write {
    match text {
        Some(text) => Write::Put(key, text),
        None => Write::Delete(key),
    }
}

fn store_fault(error: &dyn std::fmt::Display) -> Fault {
    let message = format!("an HTTP request could not be stored before sending: {error}");
    Fault::new(FaultKind::ResourceGeneric, message)
}
