//! Lists the restored state that no object has claimed or waits for.

use std::collections::{HashMap, HashSet};

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::{self, text};
use configurator_core::companion::companion_namespace;
use configurator_core::fault::Fault;
use configurator_core::request::ObjectRef;
use configurator_core::restore::RESTORE_LABEL;
use configurator_resource::object_set::ObjectSet;
use futures::TryStreamExt as _;
use kube::api::ApiResource;

use super::Restore;
use super::unclaimed::cluster_of;
use crate::machine::state_records::StateRecords;
use crate::watching::informers::{self, Watch};
use crate::watching::watched::LazyObject;

const REMEDY: &str = "to use it, restore its Configurator and its object, in place of an object that has started anew, and repeat the command";

/// The facts that the command has gathered about Configurators and their objects.
#[derive(Default)]
pub(super) struct Seen {
    pub(super) uids: HashSet<String>,
    /// The names in the report. `NAME:*` stands for a Configurator whose objects are unknown.
    pub(super) reported: HashSet<String>,
    /// The names of Configurators, by key segment.
    pub(super) configurators: HashMap<String, String>,
}

impl Restore<'_> {
    /// Describes each unclaimed `ObjectSet` and record of a machine, with the remedy.
    pub(super) async fn remains(&self, seen: &Seen) -> Result<Vec<String>, Fault> {
        let mut lines = Vec::new();
        let mut add = |configurator: &str, object: &ObjectRef, line: &str| {
            let name = format!("{configurator}:{object}");
            if self.is_selected(&name)
                && !seen.reported.contains(&name)
                && !seen.reported.contains(&format!("{configurator}:*"))
            {
                lines.push(format!("{name}: {line}"));
            }
        };
        let api = informers::api(self.client, &ApiResource::erase::<ObjectSet>(&()), "");
        let mut listing = Watch::<LazyObject>::new(api).pages();
        let failed = |error| fault_of("the ObjectSets", false, &error);
        while let Some(listed) = objects::if_exists(listing.try_next().await)
            .map_err(failed)?
            .flatten()
        {
            for page in listed.items {
                let (key, value) = (page.key(), page.to_value());
                // A witness has no owner in its spec, and the host replaces a restored one.
                if text(&value, "/spec/owner/uid").is_empty() {
                    continue;
                }
                let [(configurator, has_configurator), (mut owner, has_owner)] =
                    ["configurator", "owner"].map(|part| {
                        let field = |name| text(&value, &format!("/spec/{part}/{name}")).to_owned();
                        (
                            ObjectRef {
                                namespace: field("namespace"),
                                name: field("name"),
                            },
                            seen.uids.contains(&field("uid")),
                        )
                    });
                let remedy = if companion_namespace(&owner.namespace) != key.namespace {
                    owner.namespace.clone_from(&key.namespace);
                    "it comes from another namespace, so no object can use it"
                } else if !has_configurator || !has_owner && page.label(RESTORE_LABEL).is_some() {
                    REMEDY
                } else {
                    continue;
                };
                let line = format!(
                    "the ObjectSet {key}; {remedy}. To discard it, remove its finalizer and delete it"
                );
                add(&configurator.to_string(), &owner, &line);
            }
        }
        let cluster = cluster_of(self.client).await?;
        for segment in StateRecords::owners(&*self.config).await? {
            for (uid, entry) in StateRecords::of_owner(self.config.clone(), &segment)
                .entries()
                .await?
            {
                if !seen.uids.contains(&uid) && entry.is_from(&cluster) != Some(true) {
                    let line = format!("the record of a machine; {REMEDY}. Otherwise it expires");
                    add(
                        seen.configurators.get(&segment).unwrap_or(&segment),
                        &entry.object(),
                        &line,
                    );
                }
            }
        }
        Ok(lines)
    }
}
