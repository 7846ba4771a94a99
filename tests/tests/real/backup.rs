//! A backup of a whole cluster through its API, and a restore with the defaults of Velero.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result};
use configurator_cluster::objects::{api_for, if_exists, text};
use configurator_core::backoff::mix;
use configurator_sinks::secretstore::SecretStore;
use configurator_tests::polling;
use configurator_tests::world::WAIT_TIMEOUT;
use kube::api::{ApiResource, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use kube::{Client, Discovery};
use serde_json::{Value, json};

/// The resources that Velero restores first. The others follow by name. The API needs the first two before their contents.
const FIRST: [&str; 13] = [
    "customresourcedefinitions",
    "namespaces",
    "clusterroles",
    "roles",
    "serviceaccounts",
    "clusterrolebindings",
    "rolebindings",
    "secrets",
    "configmaps",
    "pods",
    "replicasets",
    "endpoints",
    "services",
];
/// The resources that describe the old cluster itself.
const OMITTED: [&str; 4] = ["apiservices", "events", "ipaddresses", "nodes"];
const MANAGER: &str = "velero-server";

/// The objects to restore, in order.
pub struct Backup(pub Vec<Item>);

pub struct Item {
    resource: ApiResource,
    object: Value,
}

impl Backup {
    /// Lists one resource after the other, so the result is no snapshot. Omits completed Jobs and Pods, which Velero does not restore.
    pub async fn take(client: &Client) -> Result<Self> {
        let discovery = Discovery::new(client.clone()).run().await?;
        let mut resources = Vec::from_iter(
            discovery
                .groups()
                .flat_map(|group| group.recommended_resources()),
        );
        resources.retain(|(resource, verbs)| {
            verbs.supports_operation("list")
                && verbs.supports_operation("create")
                && !OMITTED.contains(&&*resource.plural)
        });
        resources.sort_by_key(|(resource, _)| (rank(resource), resource.plural.clone()));
        let mut items = Vec::new();
        for (resource, _) in resources {
            for object in list(client, &resource).await? {
                let mut object = json!(object);
                object["apiVersion"] = json!(resource.api_version);
                object["kind"] = json!(resource.kind);
                let is_completed = match &*resource.kind {
                    "Job" => object["status"]["completionTime"].is_string(),
                    "Pod" => object["status"]["phase"] == "Succeeded",
                    _ => false,
                };
                if !is_completed && object["metadata"]["deletionTimestamp"].is_null() {
                    items.push(Item {
                        resource: resource.clone(),
                        object,
                    });
                }
            }
        }
        Ok(Self(items))
    }

    /// Gives all fields to the restore, as `kubectl create` does.
    pub fn forget_managers(&mut self) {
        for item in &mut self.0 {
            item.object["metadata"]["managedFields"].take();
        }
    }

    /// Replaces the Secrets with those of an earlier backup.
    pub fn with_secrets_of(mut self, earlier: Self) -> Self {
        let is_secret = |item: &Item| item.resource.kind == "Secret";
        self.0.retain(|item| !is_secret(item));
        self.0.extend(earlier.0.into_iter().filter(is_secret));
        self.0.sort_by_key(|item| rank(&item.resource));
        self
    }

    /// Shuffles everything after the definitions and the Namespaces. Pods come last, because the API needs their accounts.
    pub fn shuffle(&mut self, seed: u64) {
        let mut state = seed;
        self.0.sort_by_cached_key(|item| {
            state = mix(state.wrapping_add(1));
            (
                rank(&item.resource).min(2),
                item.resource.kind == "Pod",
                state,
            )
        });
    }
}

impl Item {
    /// Creates the object, and then gives its fields back to their managers. Returns false if it already exists.
    pub async fn restore(&self, client: &Client) -> Result<bool> {
        let api = api_for(
            client.clone(),
            &self.resource,
            text(&self.object, "/metadata/namespace"),
        );
        let name = text(&self.object, "/metadata/name");
        if api.get_metadata_opt(name).await?.is_some() {
            return Ok(false);
        }
        let params = PostParams {
            field_manager: Some(MANAGER.into()),
            dry_run: false,
        };
        match api
            .create(&params, &serde_json::from_value(self.manifest())?)
            .await
        {
            Err(kube::Error::Api(status)) if status.code == 409 => return Ok(false),
            created => created.with_context(|| format!("cannot restore {self}"))?,
        };
        let managers =
            json!({"metadata": {"managedFields": self.object["metadata"]["managedFields"]}});
        if_exists(
            api.patch(name, &PatchParams::apply(MANAGER), &Patch::Merge(managers))
                .await,
        )?;
        if self.resource.kind == "CustomResourceDefinition" {
            let is_served = async || {
                Ok(api.get(name).await?.data["status"]
                    .to_string()
                    .contains("InitialNamesAccepted"))
            };
            polling::until(name, WAIT_TIMEOUT, is_served).await?;
        }
        Ok(true)
    }

    /// Returns the object without what the old cluster gave it, and with the labels of the restore.
    fn manifest(&self) -> Value {
        let mut object = self.object.clone();
        let metadata = json!({
            "uid": null, "resourceVersion": null, "generation": null, "creationTimestamp": null, "generateName": null, "ownerReferences": null,
            "labels": {"velero.io/backup-name": "nightly", "velero.io/restore-name": "nightly-1"},
        });
        let uids = json!({"controller-uid": null, "batch.kubernetes.io/controller-uid": null});
        let of_kind = match &*self.resource.kind {
            "Job" => {
                json!({"spec": {"selector": {"matchLabels": uids}, "template": {"metadata": {"labels": uids}}}})
            }
            "Service" => json!({"spec": {"clusterIP": null, "clusterIPs": null}}),
            "Pod" => json!({"spec": {"nodeName": null}}),
            _ => json!({}),
        };
        json_patch::merge(&mut object, &json!({"metadata": metadata, "status": null}));
        json_patch::merge(&mut object, &of_kind);
        object
    }
}

impl std::fmt::Display for Item {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{} {}",
            self.resource.kind,
            text(&self.object, "/metadata/name")
        )
    }
}

/// Returns the names and values of the passwords in all partitions. A faithful copy in another partition adds nothing.
pub async fn passwords(store: &dyn SecretStore) -> Result<BTreeSet<(String, String)>> {
    let mut found = BTreeSet::new();
    for path in store.list().await? {
        let name = path.rsplit('/').next().unwrap_or_default();
        if !path.contains("configurator.dev/")
            && let Some(secret) = store.get(&path).await?
        {
            found.insert((name.to_owned(), secret.value.as_str().to_owned()));
        }
    }
    Ok(found)
}

/// Lists a resource. A real server refuses the first list of a custom resource while it fills its cache.
async fn list(client: &Client, resource: &ApiResource) -> Result<Vec<DynamicObject>> {
    let (api, mut objects) = (api_for(client.clone(), resource, ""), Vec::new());
    let is_listed = async || {
        match api.list(&ListParams::default()).await {
            Err(kube::Error::Api(status)) if status.code == 429 => return Ok(false),
            listed => objects = listed?.items,
        }
        Ok(true)
    };
    polling::until(&resource.plural, WAIT_TIMEOUT, is_listed).await?;
    Ok(objects)
}

fn rank(resource: &ApiResource) -> usize {
    FIRST
        .iter()
        .position(|plural| *plural == resource.plural)
        .unwrap_or(FIRST.len())
}
