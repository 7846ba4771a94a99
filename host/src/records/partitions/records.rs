//! Reads and writes the facts of a [`Succession`].
//!
//! Each record is its own key, `partitions/NAME/UID/RECORD`. Hosts, the command and a restore therefore never overwrite each other's facts.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::if_exists;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_core::partition::succession::{Succession, mark_of};
use configurator_core::partition::{NAMESPACES, Partition, is_namespace};
use configurator_core::records::Family;
use configurator_sinks::configstore::{ConfigStore, Fence, segments_below};
use configurator_sinks::secretstore::SecretStore;
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::json;

/// The annotation with the mark of a Namespace.
pub(crate) const MARK: &str = "configurator.dev/partition";
const PREFIX: &str = Family::Partitions.prefix();

// The names of the records, for the fields of `StoredPartition`.
pub(crate) const HOME: &str = "home";
pub(crate) const CLOSED: &str = "closed";
pub(crate) const WARNED_IN: &str = "warned-in";
pub(crate) const SOURCE: &str = "source";
pub(crate) const COPIED: &str = "copied";

/// Returns the key of a record. An empty `record` gives the prefix of all records of the partition.
pub(crate) fn key_of(name: &str, uid: &str, record: &str) -> String {
    format!("{PREFIX}{name}/{uid}/{record}")
}

/// The servers that have the facts.
pub(crate) struct Records {
    pub(crate) client: Client,
    pub(crate) config: Arc<dyn ConfigStore>,
    pub(crate) secrets: Arc<dyn SecretStore>,
}

impl Records {
    /// Returns the names of the namespaces that have a partition, a record or a mark.
    pub(crate) async fn names(&self) -> Result<BTreeSet<String>, Fault> {
        let mut names = segments_below(&*self.config, PREFIX).await?;
        names.extend(self.folders(NAMESPACES).await?);
        let listed = self
            .namespaces()
            .list_metadata(&ListParams::default())
            .await;
        let listed = listed.map_err(|error| fault_of("list the namespaces", false, &error))?;
        let marked = listed
            .into_iter()
            .filter(|found| found.annotations().contains_key(MARK));
        names.extend(marked.map(|found| found.name_any()));
        names.retain(|name| is_namespace(name));
        Ok(names)
    }

    /// Gathers the facts about a name.
    pub(crate) async fn read(&self, name: &str) -> Result<Succession, Fault> {
        let mut facts = Succession::default();
        name.clone_into(&mut facts.name);
        // Read the data before the records. A copy writes them in the opposite order, so a partial copy never looks like data in use.
        for uid in self.folders(&format!("{NAMESPACES}{name}/")).await? {
            facts.partitions.entry(uid).or_default().has_data = true;
        }
        let prefix = format!("{PREFIX}{name}/");
        for (key, value) in self.config.scan(&prefix).await? {
            let Some((uid, record)) = key
                .strip_prefix(&prefix)
                .and_then(|rest| rest.split_once('/'))
            else {
                continue;
            };
            let partition = facts.partitions.entry(uid.to_owned()).or_default();
            match record {
                HOME => partition.home = Some(value),
                CLOSED => partition.is_closed = true,
                WARNED_IN => partition.warned_in = Some(value),
                SOURCE => partition.source = Some(value),
                COPIED => partition.copied = Some(value),
                _ => {}
            }
        }
        facts.cluster = self.cluster().await?;
        // Read the Namespace last, because it may have been created meanwhile.
        (facts.uid, facts.mark) = self.uid_and_mark(name).await?;
        Ok(facts)
    }

    /// Returns the identity of the cluster.
    pub(crate) async fn cluster(&self) -> Result<String, Fault> {
        Ok(self
            .uid_and_mark("kube-system")
            .await?
            .0
            .unwrap_or_default())
    }

    /// Writes one record.
    pub(crate) async fn put(&self, key: String, value: &str) -> Result<(), Fault> {
        self.config
            .write(vec![Write::Put(key, value.to_owned())], &[])
            .await
    }

    /// Records that the Namespace uses its own partition, and marks it. Returns `false` if the server refuses the mark.
    pub(crate) async fn open(&self, facts: &Succession) -> Result<bool, Fault> {
        let (name, Some(uid)) = (&facts.name, &facts.uid) else {
            return Ok(true);
        };
        if facts.current().is_none_or(|own| own.home.is_none()) {
            self.put(key_of(name, uid, HOME), &facts.cluster).await?;
        }
        let mark = mark_of(name, uid);
        if facts.mark.as_ref() == Some(&mark) {
            return Ok(true);
        }
        // The uid is immutable, so the patch fails for a later Namespace with this name.
        let patch = Patch::Merge(json!({"metadata": {"uid": uid, "annotations": {MARK: mark}}}));
        let params = PatchParams {
            field_manager: Some("configurator-partitions".to_owned()),
            ..PatchParams::default()
        };
        match if_exists(
            self.namespaces()
                .patch_metadata(name, &params, &patch)
                .await,
        ) {
            Ok(_) => Ok(true),
            // RBAC answers with 403. Admission may use any of these codes.
            Err(kube::Error::Api(status)) if matches!(status.code, 400 | 403 | 422) => Ok(false),
            Err(error) => Err(fault_of(
                &format!("annotate the namespace {name}"),
                true,
                &error,
            )),
        }
    }

    /// Deletes the keys and secrets of a partition.
    pub(crate) async fn delete_data(
        &self,
        name: &str,
        uid: &str,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let partition = Partition::of_namespace(name, uid);
        let write = Write::DeletePrefix(partition.prefix().to_owned());
        self.config.write(vec![write], fences).await?;
        self.secrets.delete_all(partition.prefix()).await
    }

    async fn folders(&self, prefix: &str) -> Result<BTreeSet<String>, Fault> {
        let mut found = segments_below(&*self.config, prefix).await?;
        match self.secrets.folders(prefix).await {
            // Tenants also work under a Vault policy without `list`. The records then stand for the secrets.
            Err(fault) if fault.kind == FaultKind::ResourcePermission => {
                tracing::warn!(target: "configurator_host::partitions::records", %fault, "the host cannot find the secrets of deleted namespaces");
            }
            folders => found.extend(folders?),
        }
        Ok(found)
    }

    async fn uid_and_mark(&self, name: &str) -> Result<(Option<String>, Option<String>), Fault> {
        let found = if_exists(self.namespaces().get_metadata(name).await);
        let found =
            found.map_err(|error| fault_of(&format!("get the namespace {name}"), false, &error))?;
        Ok(found
            .map(|found| (found.uid(), found.annotations().get(MARK).cloned()))
            .unwrap_or_default())
    }

    fn namespaces(&self) -> Api<Namespace> {
        Api::all(self.client.clone())
    }
}
