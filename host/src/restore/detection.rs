//! Gathers the facts from which the core decides whether an object was restored.

use std::collections::HashMap;
use std::sync::Arc;

use configurator_cluster::objects::text;
use configurator_core::configurator::Configurator;
use configurator_core::fault::Fault;
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_core::restore::{Claim, Identity, Keeps, RESTORE_LABEL, Records, Signs, Verdict};
use configurator_sinks::configstore::ConfigStore;
use kube::Client;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::unclaimed::{Unclaimed, is_fresh};
use crate::deletion::finalizer::finalizer_name;
use crate::effects::idempotency::Effects;
use crate::machine::state_records::StateRecords;
use crate::records::identity::{Arrivals, Marks, Origins};
use crate::records::ledger::Ledger;
use crate::records::seal::HostKey;
use crate::sets::InventoryStore;
use crate::watching::watched::LazyObject;

/// The identities under which each name has records.
type Namesakes = HashMap<ObjectRef, Vec<Identity>>;

/// Detects the restored objects of one Configurator.
pub(crate) struct Detector {
    pub(crate) marks: Marks,
    pub(crate) key: Arc<HostKey>,
    pub(super) configurator: Arc<Configurator>,
    pub(super) config: Arc<dyn ConfigStore>,
    pub(super) origins: Arc<Origins>,
    pub(super) inventories: Option<InventoryStore>,
    pub(super) states: Option<StateRecords>,
    pub(super) client: Client,
    /// The identity of the cluster, after the first search for the records of machines.
    pub(crate) cluster: Arc<OnceCell<String>>,
    pub(super) arrivals: Arc<Arrivals>,
    pub(super) unclaimed: Mutex<Unclaimed>,
    keeps: Keeps,
    /// The namespace and the result of the last search by name. They save a search for each further object of a backup without marks.
    namesakes: Mutex<Option<(String, Namesakes)>>,
}

impl Detector {
    /// Returns `None` if the objects of the Configurator get no mark.
    pub(crate) fn new(
        client: &Client,
        config: Arc<dyn ConfigStore>,
        key: Arc<HostKey>,
        configurator: Arc<Configurator>,
        origins: Arc<Origins>,
    ) -> Option<Self> {
        let inventories = || {
            InventoryStore::new(
                client.clone(),
                config.clone(),
                key.clone(),
                &configurator,
                origins.clone(),
            )
        };
        let states = || StateRecords::new(config.clone(), &configurator.key);
        Some(Self {
            keeps: Keeps::of(&configurator)?,
            marks: Marks::new(&configurator, key.clone(), origins.clone()),
            inventories: configurator.sets.is_some().then(inventories),
            states: configurator.machine.is_some().then(states),
            namesakes: Mutex::default(),
            client: client.clone(),
            cluster: Arc::default(),
            arrivals: Arc::default(),
            unclaimed: Mutex::default(),
            key,
            configurator,
            config,
            origins,
        })
    }

    /// Makes the detector search again whenever a restore has advanced.
    pub(crate) fn with_arrivals(self, arrivals: Arc<Arrivals>) -> Self {
        Self { arrivals, ..self }
    }

    pub(crate) fn signs(&self, object: &LazyObject) -> Signs {
        let name = &self.configurator.key;
        let is_state_manager = |entry| text(entry, "/manager") == field_manager::of_states(name);
        Signs {
            own: self.origins.current(object.uid()),
            claim: Claim::parse(object.annotation(&self.marks.annotation), &object.key()),
            was_handled: (self.inventories.is_some() || self.states.is_some())
                && (object.has_finalizer(&finalizer_name(name))
                    || object.host_managers().iter().any(is_state_manager)),
            has_restore_label: object.label(RESTORE_LABEL).is_some(),
            keeps: self.keeps,
        }
    }

    /// Reads the records, and decides. Learns the origin of an object that was carried over.
    pub(crate) async fn verdict(
        &self,
        object: &ObjectRef,
        signs: &Signs,
    ) -> Result<Verdict, Fault> {
        let own = &signs.own;
        let unclaimed = match is_fresh(signs) {
            true => Some(self.unclaimed(object, own).await?),
            false => None,
        };
        // An earlier object with the name of a fresh one may have been handled.
        let signs = &Signs {
            was_handled: signs.was_handled || unclaimed.is_some(),
            ..signs.clone()
        };
        // A transfer writes the origin first, so this order never takes a part of its records for all.
        let has_own = self.has_records(own).await?;
        let earlier = match (self.origins.load_one(&own.uid).await?, &signs.claim) {
            (Some(record), _) if record.is_complete => return Ok(signs.verdict(Records::Own)),
            (Some(record), _) => Some(record.previous),
            // States outlive their Configurator, but its inventories need a transfer.
            (None, Claim::Marked(mark)) if mark.identity.uid == own.uid => {
                let has_set = self.inventories.is_some();
                let found = if has_set {
                    self.namesake(object, own).await?
                } else {
                    None
                };
                found.filter(|found| *found == mark.identity)
            }
            _ if has_own => return Ok(signs.verdict(Records::Own)),
            (None, Claim::Marked(mark)) if self.has_records(&mark.identity).await? => {
                Some(mark.identity.clone())
            }
            (None, Claim::Marked(mark)) if mark.identity.configurator != own.configurator => None,
            (None, Claim::Marked(mark)) => self
                .namesake(object, own)
                .await?
                .map(|_| mark.identity.clone()),
            (None, _) => match unclaimed {
                Some(mut all) => all.pop(),
                None => self.namesake(object, own).await?,
            },
        };
        Ok(signs.verdict(earlier.map_or(Records::Missing, Records::Earlier)))
    }

    pub(super) async fn has_records(&self, identity: &Identity) -> Result<bool, Fault> {
        let Identity { configurator, uid } = identity;
        match (&self.states, &self.inventories) {
            (Some(states), _) => Ok(states.entry(uid).await?.is_some()),
            (None, Some(inventories)) => inventories.is_recorded(uid).await,
            (None, None) => Ok(Ledger::new(self.config.clone(), configurator)
                .find(uid)
                .await?
                .is_some()
                || Effects::exist(&*self.config, identity).await?),
        }
    }

    /// Returns the other uids under which an object of this name has an inventory or a state.
    pub(super) async fn namesake(
        &self,
        object: &ObjectRef,
        own: &Identity,
    ) -> Result<Option<Identity>, Fault> {
        let find = |all: &Namesakes| all.get(object)?.iter().find(|found| *found != own).cloned();
        if let Some((namespace, all)) = &*self.namesakes.lock()
            && *namespace == object.namespace
        {
            return Ok(find(all));
        }
        let mut found = Namesakes::new();
        if let Some(inventories) = &self.inventories {
            for (key, identity) in inventories.owners(&object.namespace).await? {
                found.entry(key).or_default().push(identity);
            }
        }
        if let Some(states) = &self.states {
            for (key, uid) in states.objects(None).await? {
                found
                    .entry(key)
                    .or_default()
                    .push(self.origins.current(&uid));
            }
        }
        let namesake = find(&found);
        *self.namesakes.lock() = Some((object.namespace.clone(), found));
        Ok(namesake)
    }

    /// Discards the result of the last search, which becomes outdated.
    pub(crate) fn forget_namesakes(&self) {
        *self.namesakes.lock() = None;
    }
}
