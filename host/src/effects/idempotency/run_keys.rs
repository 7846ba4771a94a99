//! Stores the key of a run's fresh numbers from its first keyed request until it succeeds.
//!
//! A run that repeats an unfinished one, for example after a restart, continues with that key. Otherwise the host would resend a stored
//! request with one password, while the handler saves another.

use configurator_core::effect::may_write;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::run::{Run, RunMember};
use configurator_core::trigger::Trigger;
use configurator_guest::module::Module;
use configurator_sinks::cipher::Cipher;
use configurator_sinks::configstore::Fence;
use futures::future::try_join_all;

use super::draws::MARK;
use super::writes::LAST;
use super::{
    CAUSE, CONCURRENT_READS, CauseRecord, Effects, ObjectMemory, RunEffects, cipher_of, store_fault,
};
use crate::records::random_keys::RunKey;

/// The last segment of the record's key in the config store.
const RANDOM: &str = "random";

/// The key of a run.
#[derive(Clone, Copy)]
pub(crate) struct ChosenKey {
    /// The key that the worker made for the run. It identifies the run's retries.
    own: RunKey,
    /// That key, or the key of the unfinished run that this run repeats.
    pub(crate) used: RunKey,
}

/// The record of a run's key for one object.
pub(super) struct StoredKey {
    chosen: ChosenKey,
    /// The key of the record in the config store.
    record: String,
    run_id: String,
}

impl Effects {
    /// Chooses the key of an unfinished run with the same cause, or else the run's `own` key.
    ///
    /// # Errors
    /// Fails if a store is unavailable. The caller must then call no handler.
    pub(crate) async fn choose_run_key(
        &self,
        run: &Run,
        module: &Module,
        own: RunKey,
        known: &mut RunEffects,
    ) -> Result<(), Fault> {
        let mut found = None;
        if may_write(&run.configurator().capabilities) {
            for members in run.members().chunks(CONCURRENT_READS) {
                let reads = Vec::from_iter(
                    members
                        .iter()
                        .map(|member| self.read_run_key(run, member, module, own)),
                );
                let keys = try_join_all(reads).await?;
                found = found.or(keys.into_iter().flatten().next());
            }
        }
        known.run_key = Some(ChosenKey {
            own,
            used: found.unwrap_or(own),
        });
        Ok(())
    }

    async fn read_run_key(
        &self,
        run: &Run,
        member: &RunMember,
        module: &Module,
        own: RunKey,
    ) -> Result<Option<RunKey>, Fault> {
        let chosen = self
            .recall(&member.uid, |memory| Some(memory.run_key.as_ref()?.chosen))
            .flatten();
        if let Some(chosen) = chosen.filter(|chosen| chosen.own == own) {
            return Ok(Some(chosen.used));
        }
        let trigger = Trigger::of(run, member, module.digest().hex().as_bytes());
        let prefix = format!("{}{}/{}/", self.prefix, member.uid, trigger.scope);
        let records = self.scan(&member.uid, &prefix).await?;
        let find = |name: &str| {
            records
                .iter()
                .find(|(key, _)| key.strip_prefix(&prefix) == Some(name))
        };
        let cause = find(CAUSE)
            .and_then(|(_, text)| serde_json::from_str::<CauseRecord>(text).ok())
            .filter(|record| trigger.is_same(&record.trigger, record.scheduled_at));
        let stored = find(RANDOM);
        let (Some(record), Some((key, sealed))) = (cause, stored) else {
            return Ok(None);
        };
        let cipher = cipher_of(self.key.get().await?);
        let found = open(&cipher, &purpose(run, key, &record.cause), sealed);
        if let Some(used) = found {
            let entry = StoredKey {
                chosen: ChosenKey { own, used },
                record: key.clone(),
                run_id: run.id().to_owned(),
            };
            self.remember(&member.uid, |memory| memory.run_key = Some(entry));
        }
        Ok(found)
    }

    /// Returns the writes that store the run's key. Discards the stored requests of a run with other numbers.
    pub(super) fn store_run_key(
        &self,
        run: &Run,
        cipher: &Cipher,
        known: &mut RunEffects,
    ) -> Result<Vec<Write>, Fault> {
        let mut writes = Vec::new();
        let Some(chosen) = known.run_key else {
            return Ok(writes);
        };
        for (uid, object) in &mut known.objects {
            let key = format!("{}{RANDOM}", object.prefix);
            let purpose = purpose(run, &key, &object.cause);
            let stored = object.entries.get(&key);
            if stored.and_then(|sealed| open(cipher, &purpose, sealed)) != Some(chosen.used) {
                let sealed = cipher
                    .seal(&purpose, &chosen.used.0)
                    .map_err(|error| store_fault(&error))?;
                let discarded = (object.entries)
                    .extract_if(.., |key, _| !key.ends_with(LAST) && !key.ends_with(MARK));
                let discarded = Vec::from_iter(discarded.map(|(key, _)| (key, None)));
                self.remember(uid, |memory| memory.unwritten.extend(discarded));
                object.entries.insert(key.clone(), sealed.clone());
                writes.push(Write::Put(key.clone(), sealed));
            }
            let entry = StoredKey {
                chosen,
                record: key,
                run_id: run.id().to_owned(),
            };
            self.remember(uid, |memory| memory.run_key = Some(entry));
        }
        Ok(writes)
    }

    /// Removes the key of a run that has succeeded, so that the next run has new numbers.
    pub(crate) async fn remove_run_key(&self, run: &Run, fences: &[Fence]) {
        if !self.is_enabled {
            return;
        }
        let mut ended = Vec::new();
        let mut end = |uid: &str, memory: &mut ObjectMemory| {
            if let Some(StoredKey { record, .. }) = memory.run_key.take() {
                memory.unwritten.insert(record.clone(), None);
                ended.push((uid.to_owned(), record));
            }
        };
        let mut had_key = false;
        for RunMember { uid, .. } in run.members() {
            self.recall(uid, |memory| {
                had_key |= memory.run_key.is_some();
                end(uid, memory);
            });
        }
        // An object that has left the batch would bring the key back to those that succeeded.
        if run.configurator().batch.is_some() && had_key {
            self.memories.update_all(|uid, memory| {
                if let Some(memory) = memory
                    && (memory.run_key.as_ref()).is_some_and(|stored| stored.run_id == run.id())
                {
                    end(uid, memory);
                }
            });
        }
        if ended.is_empty() {
            return;
        }
        let deletes = ended.iter().map(|(_, key)| Write::Delete(key.clone()));
        if let Err(fault) = self.store.write(deletes.collect(), fences).await {
            tracing::warn!(target: "configurator_host::idempotency::run_keys", %fault, "the random key of a finished run could not be removed from the config store; the host retries when it stores the next requests");
        } else {
            for (uid, key) in &ended {
                self.remember(uid, |memory| memory.unwritten.remove(key));
            }
        }
    }
}

/// Binds a record to its place, to its cause, and to the objects of its batch.
fn purpose(run: &Run, key: &str, cause: &str) -> String {
    format!("{key} {cause} {}", run.id())
}

fn open(cipher: &Cipher, purpose: &str, sealed: &str) -> Option<RunKey> {
    let bytes = cipher.open(purpose, sealed)?;
    Some(RunKey(bytes.as_slice().try_into().ok()?))
}
