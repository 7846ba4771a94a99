//! Removes the records under `retained/` whose home is gone.
//!
//! The *home* of a retained member is its namespace, and that of a set which `Keep` has left is the namespace of its owner. The past of a
//! schedule is at home while its Configurator has a schedule, or while one of its sets waits for a successor. A home may return from a
//! backup, so its records stay for the grace period of partitions, whose start is in `orphans/HOME/retained`.

use std::collections::{BTreeMap, BTreeSet};

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::records::Family;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::kind_of;
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use kube::api::ListParams;

use crate::declaration::schedule_past;
use crate::host_context::HostContext;
use crate::sets::kept;
use crate::shards::{Permit, Shards};

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Home {
    Namespace(String),
    /// The Configurator with this segment.
    Schedule(String),
}

impl Home {
    fn of(key: &str, value: &str) -> Option<Self> {
        let (first, rest) = key
            .strip_prefix(Family::Retained.prefix())?
            .split_once('/')?;
        let namespace = match first {
            schedule_past::SEGMENT => return Some(Self::Schedule(rest.to_owned())),
            kept::SEGMENT => kept::namespace_of(value)?,
            namespace => namespace.to_owned(),
        };
        (!namespace.is_empty()).then_some(Self::Namespace(namespace))
    }

    /// Returns the key with the time since which this home is missing.
    fn warning_key(&self) -> String {
        let prefix = Family::Orphans.prefix();
        match self {
            Self::Namespace(name) => format!("{prefix}{name}/retained"),
            Self::Schedule(name) => format!("{prefix}{}/{name}/retained", schedule_past::SEGMENT),
        }
    }

    /// `keys` are all keys under `retained/`. Only the server proves that a home is missing.
    async fn exists(&self, host: &HostContext, keys: &[(String, String)]) -> kube::Result<bool> {
        match self {
            Self::Namespace(name) => {
                let known = host.tenancy.namespaces.known();
                let api = Api::<Namespace>::all(host.client.clone());
                Ok(known.is_some_and(|known| known.contains_key(name))
                    || api.get_metadata_opt(name).await?.is_some())
            }
            Self::Schedule(segment) => {
                let (namespace, name) = segment.split_once('_').unwrap_or(("", segment));
                let key = ObjectRef {
                    namespace: namespace.to_owned(),
                    name: name.to_owned(),
                };
                let sets = kept::prefix_of(&key);
                Ok(keys.iter().any(|(key, _)| key.starts_with(&sets))
                    || has_schedule(host, &key).await?)
            }
        }
    }
}

/// The roles of a host let it list Configurators, but not get one.
async fn has_schedule(host: &HostContext, key: &ObjectRef) -> kube::Result<bool> {
    let kind = kind_of(key);
    let named = ListParams::default().fields(&format!("metadata.name={}", key.name));
    let api = objects::api_for(host.client.clone(), &kind, &key.namespace);
    let found = api.list(&named).await?;
    Ok(found
        .iter()
        .any(|found| found.data.pointer("/spec/watch/schedule").is_some()))
}

/// Starts the grace period of each missing home, and removes the records of those whose period is over. Returns when the next one ends.
///
/// # Errors
/// Fails if the config store or the API is unavailable.
pub(super) async fn sweep(host: &HostContext) -> Result<Option<Timestamp>, Fault> {
    let (store, now) = (&host.stores.config_store, host.clock.now());
    let records = store.scan(Family::Retained.prefix()).await?;
    let mut homes: BTreeMap<Home, Vec<Write>> = BTreeMap::new();
    for (key, value) in &records {
        if let Some(home) = Home::of(key, value) {
            homes
                .entry(home)
                .or_default()
                .push(Write::Delete(key.clone()));
        }
    }
    let mut warnings = BTreeMap::from_iter(store.scan(Family::Orphans.prefix()).await?);
    let (mut writes, mut ends) = (Vec::new(), BTreeSet::new());
    for (home, removals) in homes {
        let exists = home.exists(host, &records).await;
        if exists.map_err(|error| fault_of("the home of retained records", false, &error))? {
            continue;
        }
        let key = home.warning_key();
        let since = warnings.remove(&key).and_then(|since| since.parse().ok());
        let end = match host.settings.detects_restores {
            true => since.unwrap_or(now).after(host.settings.partition_grace),
            false => now,
        };
        if end <= now {
            let removals = removals.into_iter().chain([Write::Delete(key.clone())]);
            writes.push((key.clone(), removals.collect()));
            continue;
        }
        ends.insert(end);
        if since.is_none() {
            writes.push((key.clone(), vec![Write::Put(key, now.to_string())]));
        }
    }
    let obsolete = warnings
        .into_keys()
        .filter(|key| key.ends_with("/retained"));
    writes.extend(obsolete.map(|key| (key.clone(), vec![Write::Delete(key)])));
    for (key, writes) in writes {
        if let Ok(permit) = Shards::permit(host.shards.as_ref(), &key) {
            for write in writes {
                store
                    .write(vec![write], Permit::fences_of(permit.as_ref()))
                    .await?;
            }
        }
    }
    Ok(ends.pop_first())
}
