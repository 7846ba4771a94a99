//! Verifies the records of one restored object, and writes them under its current uids.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::configurator::DeletionDetection;
use configurator_core::fault::Fault;
use configurator_core::glob;
use configurator_core::machine::state::State;
use configurator_core::partition::{NAMESPACES, strip_partition};
use configurator_core::records::{AtRestore, Family};
use configurator_core::restore::{self, Claim, Identity, Keeps, Signs, Verdict};
use kube::api::ApiResource;
use serde_json::json;

use super::unclaimed::is_fresh;
use super::{Detector, Outcome, Restore, invalid, matches};
use crate::deletion::finalizer::finalizer_name;
use crate::effects::idempotency::Effects;
use crate::machine::commands;
use crate::machine::state_store::{RestoredState, StateStore};
use crate::records::identity::OriginRecord;
use crate::records::ledger::Ledger;
use crate::sets::{RestoredInventory, history_name};
use crate::watching::watched::LazyObject;

#[derive(Clone, Copy)]
pub(super) struct Transfer<'a> {
    pub(super) restore: &'a Restore<'a>,
    pub(super) detector: &'a Detector,
    pub(super) states: Option<&'a StateStore>,
    pub(super) resource: &'a ApiResource,
    pub(super) name: &'a str,
    pub(super) object: &'a LazyObject,
}

impl<'a> Transfer<'a> {
    /// Returns `None` if the object needs no transfer.
    pub(super) async fn run(self) -> Option<(String, Outcome)> {
        let outcome = match self.try_run().await {
            Ok(parts) => Outcome::Carried(parts?),
            Err(outcome) => outcome,
        };
        Some((self.name.to_owned(), outcome))
    }

    async fn try_run(self) -> Result<Option<Vec<String>>, Outcome> {
        let Self {
            restore, detector, ..
        } = self;
        let (key, uid) = (self.object.key(), self.object.uid());
        let signs = detector.signs(self.object);
        let Verdict::Hold(previous) = detector.verdict(&key, &signs).await? else {
            // An earlier call may have stopped before its last write.
            let is_marked =
                matches!(&signs.claim, Claim::Marked(mark) if mark.identity == signs.own);
            if !is_marked && detector.origins.get(uid).is_some() && !restore.options.is_dry_run {
                self.mark().await?;
            }
            return Ok(None);
        };
        if restore.stores.is_blocked(&key.namespace) {
            return Err(Outcome::Waiting(
                "the partition of its namespace is held".to_owned(),
            ));
        }
        if !restore.has_key && restore::is_sealed(&detector.configurator) {
            return Err(Outcome::Waiting(
                "the state key is missing; restore the hosts' stores".to_owned(),
            ));
        }
        let mut parts = Vec::new();
        if signs.claim == Claim::Unmarked {
            self.match_by_name(&signs, &mut parts).await?;
        }
        let mut record = self.origin(&signs, previous, &mut parts).await?;
        let inventory = self.inventory(&signs, &mut record, &mut parts).await?;
        let state = self.state(&record.previous, &mut parts).await?;
        if !restore.options.is_dry_run {
            if is_fresh(&signs) {
                // Only a mark keeps the object held if the transfer is interrupted.
                let earlier = detector
                    .marks
                    .text_for(&key, record.previous.clone(), false);
                self.write_mark(&earlier.await?).await?;
            }
            self.write(record, inventory, state).await?;
        }
        Ok(Some(parts))
    }

    /// Keeps an object without a mark held, unless it may get the state with its name. A name does not prove the same tenant.
    async fn match_by_name(self, signs: &Signs, parts: &mut Vec<String>) -> Result<(), Outcome> {
        let (
            Restore {
                options, stores, ..
            },
            key,
        ) = (self.restore, self.object.key());
        let is_namespace = self.resource.group.is_empty() && self.resource.kind == "Namespace";
        let namespace = if is_namespace {
            &key.name
        } else {
            &key.namespace
        };
        let problem = if options.stores.new_namespaces.contains(namespace)
            || stores.was_started_anew(namespace).await?
        {
            "its namespace is new, so it gets no restored state".to_owned()
        } else if !is_fresh(signs) {
            return Ok(());
        } else if self.detector.unclaimed(&key, &signs.own).await?.len() > 1 {
            "several earlier objects with its name have left state; replace it with the object from the backup".to_owned()
        } else if options.stores.matches_namespaces || matches(&options.accept, self.name) {
            parts.push("created afresh, and matched by its name".to_owned());
            return Ok(());
        } else {
            format!(
                "it was created afresh, but restored state has its name; if it has the same tenant, pass --match-namespaces or --accept '{}'",
                self.name
            )
        };
        Err(Outcome::Waiting(format!(
            "{problem}. To start it as a new object, set its annotation {} to `{}`",
            self.detector.marks.annotation,
            restore::NEW
        )))
    }

    /// Keeps the object held, unless the administrator has accepted its losses.
    fn accept(self, loss: &str, parts: &mut Vec<String>) -> Result<(), Outcome> {
        if !matches(&self.restore.options.accept, self.name) {
            return Err(Outcome::Waiting(format!(
                "{loss}; complete the restore, or pass --accept '{}'",
                self.name
            )));
        }
        parts.push(format!("accepted: {loss}"));
        Ok(())
    }

    /// Returns the origin. It comes from a valid mark, the host's records, or an inventory whose seals the caller checks next.
    async fn origin(
        self,
        signs: &Signs,
        mut previous: Option<Identity>,
        parts: &mut Vec<String>,
    ) -> Result<OriginRecord, Outcome> {
        let (origins, object) = (&self.detector.origins, self.object.key());
        if let Some(begun) = origins.read(&signs.own).await? {
            return Ok(begun);
        }
        let mut is_carried = false;
        if let Claim::Marked(mark) = &signs.claim {
            is_carried = mark.is_carried;
            if !self.detector.marks.verify(mark).await? {
                self.accept("its annotation is forged or has the seal of another state key, so only records with its name count", parts)?;
                previous = self.detector.namesake(&object, &signs.own).await?;
            }
        }
        let previous = previous.unwrap_or_else(|| signs.own.clone());
        let earlier = origins
            .read(&previous)
            .await?
            .filter(|earlier| earlier.object == object);
        if earlier.is_none() && is_carried {
            self.accept("the record of its earlier restore is missing", parts)?;
        }
        let (origin, history) = match earlier {
            // A mark without a seal proves nothing.
            _ if !restore::is_sealed(&self.detector.configurator) => (signs.own.clone(), None),
            Some(earlier) => (earlier.origin, earlier.history),
            None => (previous.clone(), None),
        };
        Ok(OriginRecord {
            object,
            origin,
            previous,
            history,
            is_complete: false,
        })
    }

    async fn inventory(
        self,
        signs: &Signs,
        record: &mut OriginRecord,
        parts: &mut Vec<String>,
    ) -> Result<Option<RestoredInventory>, Outcome> {
        let Some(inventories) = &self.detector.inventories else {
            return Ok(None);
        };
        let found = inventories.read_restored(record, self.object.uid()).await?;
        let Some(inventory) = found.map_err(Outcome::Waiting)? else {
            let has_finalizer = self
                .object
                .has_finalizer(&finalizer_name(&self.detector.configurator.key));
            if signs.keeps == Keeps::Set && has_finalizer
                || self.detector.configurator.has_namespace_sets()
                || inventories.is_recorded(&record.previous.uid).await?
            {
                self.accept("its ObjectSet is missing", parts)?;
            }
            // Without a valid mark, a forged ObjectSet may have supplied the uids.
            let is_proven = match (&signs.claim, self.states) {
                (Claim::Marked(mark), _) if self.detector.marks.verify(mark).await? => true,
                (_, Some(states)) => {
                    (record.previous.configurator == signs.own.configurator || is_fresh(signs))
                        && states
                            .is_recorded_for(&record.object, &record.previous.uid)
                            .await?
                }
                _ => false,
            };
            if !is_proven {
                (record.origin, record.previous) = (signs.own.clone(), signs.own.clone());
            }
            return Ok(None);
        };
        record.origin = inventory.origin.clone();
        parts.extend(inventory.summary.iter().cloned());
        for page in &inventory.missing {
            self.accept(&format!("the ObjectSet {page} is missing"), parts)?;
        }
        for secret in inventory.secrets() {
            if self
                .copies_of(&secret.namespace, &secret.name)
                .await?
                .is_empty()
            {
                self.accept(
                    &format!("{} is missing, and may get a new value", secret.key()),
                    parts,
                )?;
            }
        }
        let namespace = &self.detector.configurator.key.namespace;
        if inventory.has_history() && record.history.is_none() && !namespace.is_empty() {
            for name in self
                .copies_of(namespace, &history_name(&record.origin))
                .await?
            {
                if let Some(secret) = self.restore.secrets.get(name).await?
                    && crate::sets::open_history(self.restore.key.get().await?, name, &secret)
                        .is_some()
                {
                    record.history = Some(name.clone());
                }
            }
        }
        Ok(Some(inventory))
    }

    /// Returns the full names of a secret in the old and new partitions of a namespace.
    async fn copies_of(self, namespace: &str, name: &str) -> Result<Vec<&'a String>, Fault> {
        let Restore {
            secrets,
            secret_names,
            ..
        } = self.restore;
        let all = secret_names.get_or_try_init(|| secrets.list()).await?;
        let prefix = format!("{NAMESPACES}{namespace}/");
        let is_copy = |found: &&String| match namespace {
            "" => *found == name,
            _ => found.starts_with(&prefix) && strip_partition(found) == name,
        };
        Ok(all.iter().filter(is_copy).collect())
    }

    /// Returns the state to store, or `None` if the object needs none.
    async fn state(
        self,
        previous: &Identity,
        parts: &mut Vec<String>,
    ) -> Result<Option<State>, Outcome> {
        let Some(states) = self.states else {
            return Ok(None);
        };
        let mut phases = self.restore.options.phases.iter();
        let chosen = phases.find(|(pattern, _)| glob::matches(pattern, self.name));
        let (found, position) = states
            .read_restored(&self.object.key(), &previous.uid, self.object.uid())
            .await?;
        let state = match (found, chosen) {
            (RestoredState::Current, _) => return Ok(None),
            (RestoredState::Verified(state), _) => *state,
            (RestoredState::Unrecorded(state), _)
                if chosen.is_none() || matches(&self.restore.options.accept, self.name) =>
            {
                self.accept(&format!("its state in the phase {} has a valid seal, but the host's record of it is missing or older", state.phase), parts)?;
                *state
            }
            (_, Some((_, phase))) => {
                // The same visit gives the same idempotency keys and seeds.
                let visit = position.map_or(1, |last| {
                    last.visit.saturating_add((last.phase != *phase).into())
                });
                let since = self.object.created_at().unwrap_or_default();
                restore::state_at(&states.machine(), phase, visit, since)
                    .ok_or_else(|| invalid(format!("the machine has no phase {phase:?}")))?
            }
            (_, None) => {
                let hint =
                    position.map(|last| format!(" (the last recorded phase is {})", last.phase));
                return Err(Outcome::Waiting(format!(
                    "the progress of its machine is missing, outdated or altered{}; restore it, or check what its steps have done and pass --phase '{}=PHASE'",
                    hint.unwrap_or_default(),
                    self.name
                )));
            }
        };
        let note = if state.is_halted && state.unfinished.is_some() {
            ", halted until `configurator flow resume`"
        } else {
            ""
        };
        parts.push(format!("machine in the phase {}{note}", state.phase));
        Ok(Some(state))
    }

    /// Writes the records. Each step is repeatable, and hosts hold the object until its origin is complete.
    async fn write(
        self,
        mut record: OriginRecord,
        mut inventory: Option<RestoredInventory>,
        mut state: Option<State>,
    ) -> Result<(), Fault> {
        let Detector {
            configurator,
            config,
            origins,
            inventories,
            ..
        } = self.detector;
        let (key, uid) = (self.object.key(), self.object.uid());
        let previous = record.previous.clone();
        origins.write(uid, &record).await?;
        origins.assume(uid, record.clone());
        let has_ledger = configurator.deletion.is_handled()
            && (configurator.deletion.detection == DeletionDetection::Ledger
                || configurator.has_namespace_sets());
        for family in Family::with(|row| row.at_restore == AtRestore::WithObject) {
            match family {
                Family::Sets => {
                    if let Some((inventories, inventory)) =
                        inventories.as_ref().zip(inventory.take())
                    {
                        inventories.carry(inventory, &previous.uid, uid).await?;
                    }
                }
                Family::Revisions => {
                    if let Some(states) = self.states {
                        states.carry(&key, &previous.uid, uid, state.take()).await?;
                        commands::delete_restored(
                            self.restore.client,
                            &configurator.key,
                            &key,
                            uid,
                        )
                        .await?;
                    }
                }
                Family::Effects if restore::is_sealed(configurator) => {
                    self.carry_effects(&previous).await?
                }
                Family::Ledger if has_ledger => {
                    let ledger = Ledger::new(config.clone(), &configurator.uid);
                    ledger.carry(&key, &previous.uid, uid).await?;
                }
                // States come along with their revisions.
                Family::Effects | Family::Ledger | Family::States => {}
                Family::Members
                | Family::Trees
                | Family::Retired
                | Family::Origins
                | Family::Modules
                | Family::Retained
                | Family::Partitions
                | Family::Orphans
                | Family::Fences => {}
            }
        }
        record.is_complete = true;
        origins.write(uid, &record).await?;
        if let Some(states) = self.states
            && previous.uid != uid
        {
            // The record would count as unclaimed, and hold the next object with this name.
            states.records().forget(&previous.uid, &[]).await?;
        }
        self.mark().await
    }

    async fn carry_effects(self, previous: &Identity) -> Result<(), Fault> {
        let Detector {
            configurator,
            config,
            origins,
            marks,
            ..
        } = self.detector;
        // Hosts will see the object with its new mark.
        let uid = self.object.uid();
        let mark = marks.text(&self.object.key(), uid).await?;
        let mut marked = json!(self.object);
        json_patch::merge(
            &mut marked,
            &json!({"metadata": {"annotations": {&marks.annotation: mark}}}),
        );
        let marked: LazyObject = serde_json::from_str(&marked.to_string()).map_err(invalid)?;
        let observed = marked.observe(configurator, "").map_err(invalid)?;
        Effects::carry(&**config, previous, &origins.current(uid), observed.content).await
    }

    /// Writes the new mark, which makes running hosts examine the object again.
    async fn mark(self) -> Result<(), Fault> {
        let (marks, key) = (&self.detector.marks, self.object.key());
        self.write_mark(&marks.text(&key, self.object.uid()).await?)
            .await
    }

    async fn write_mark(self, text: &str) -> Result<(), Fault> {
        let (marks, key, uid) = (&self.detector.marks, self.object.key(), self.object.uid());
        let api = objects::api_for(self.restore.client.clone(), self.resource, &key.namespace);
        let written = marks.write(&api, &key.name, uid, text).await;
        objects::if_exists(written)
            .map(drop)
            .map_err(|error| fault_of(&format!("the annotation of {key}"), true, &error))
    }
}
