//! Finds the restored state that has the name of a *fresh* object.
//!
//! A fresh object shows no sign of a restore, because GitOps or a parent created it before the backup tool could.

use std::collections::HashMap;

use configurator_cluster::faults::fault_of;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ObjectRef;
use configurator_core::restore::{Claim, Identity, Signs};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, Client};

use super::Detector;

/// The result of the last search.
#[derive(Default)]
pub(super) struct Unclaimed {
    /// The count of [`Arrivals`](crate::records::identity::Arrivals) before the search.
    searched_at: Option<u64>,
    /// The identities for each name, each with its `ObjectSet`, or `None` for the record of a machine.
    names: HashMap<ObjectRef, Vec<(Identity, Option<ObjectRef>)>>,
}

pub(super) fn is_fresh(signs: &Signs) -> bool {
    signs.claim == Claim::Unmarked && !signs.need_records()
}

/// Returns the identity of the cluster. It is empty if it is unknown.
pub(super) async fn cluster_of(client: &Client) -> Result<String, Fault> {
    match Api::<Namespace>::all(client.clone())
        .get_metadata("kube-system")
        .await
    {
        Ok(found) => Ok(found.metadata.uid.unwrap_or_default()),
        Err(kube::Error::Api(status)) if matches!(status.code, 403 | 404) => Ok(String::new()),
        Err(error) => Err(fault_of("the namespace kube-system", false, &error)),
    }
}

impl Detector {
    /// Returns whether an object needs a [verdict](Self::verdict). Otherwise it runs.
    pub(crate) fn may_hold(&self, object: &ObjectRef, signs: &Signs) -> bool {
        signs.need_records()
            || is_fresh(signs)
                && (self.is_search_due() || self.unclaimed.lock().names.contains_key(object))
    }

    fn is_search_due(&self) -> bool {
        (self.inventories.is_some() || self.states.is_some())
            && self.unclaimed.lock().searched_at != Some(self.arrivals.count())
    }

    /// Learns the names with state of an earlier Configurator, unless nothing was restored since the last search.
    pub(crate) async fn search_unclaimed(&self) -> Result<(), Fault> {
        if !self.is_search_due() {
            return Ok(());
        }
        let mut found = Unclaimed {
            searched_at: Some(self.arrivals.count()),
            names: HashMap::new(),
        };
        if let Some(inventories) = &self.inventories {
            let earlier = match inventories.of_earlier_configurators().await {
                // The review of permissions names the missing rule.
                Err(fault)
                    if fault.kind == FaultKind::ResourcePermission || fault.status == Some(404) =>
                {
                    Vec::new()
                }
                earlier => earlier?,
            };
            for (owner, identity, name) in earlier {
                found
                    .names
                    .entry(owner)
                    .or_default()
                    .push((identity, Some(name)));
            }
        }
        if let Some(states) = &self.states {
            let cluster = self
                .cluster
                .get_or_try_init(|| cluster_of(&self.client))
                .await?;
            for (uid, entry) in states.entries().await? {
                // Records also outlive a Configurator that was merely recreated.
                if entry.configurator != self.configurator.uid
                    && entry.is_from(cluster) == Some(false)
                {
                    let all = found.names.entry(entry.object()).or_default();
                    all.push((
                        Identity {
                            configurator: entry.configurator,
                            uid,
                        },
                        None,
                    ));
                }
            }
        }
        *self.unclaimed.lock() = found;
        Ok(())
    }

    /// Returns the earlier objects of this name whose state is still unclaimed.
    pub(super) async fn unclaimed(
        &self,
        object: &ObjectRef,
        own: &Identity,
    ) -> Result<Vec<Identity>, Fault> {
        self.search_unclaimed().await?;
        let known = self.unclaimed.lock().names.get(object).cloned();
        let mut found: Vec<Identity> = Vec::new();
        for (identity, object_set) in known.unwrap_or_default() {
            let remains = match object_set.zip(self.inventories.as_ref()) {
                Some((name, inventories)) => inventories.belongs_to(&name, &identity).await?,
                None => self.has_records(&identity).await?,
            };
            if remains
                && found
                    .iter()
                    .chain([own])
                    .all(|other| other.uid != identity.uid)
            {
                found.push(identity);
            }
        }
        Ok(found)
    }
}
