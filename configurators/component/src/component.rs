//! The Component. `crd.yaml` describes its fields.

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::Resource;
use configurator_sdk::{DesiredEntry, OnConflict};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::phase::Phase;

/// The label with the name of the Component. It selects the Pods.
pub const NAME_LABEL: &str = "clusters.configurator.dev/component";
/// The labels by which the Services of a Cluster select Pods.
const INHERITED: [&str; 2] = ["app.kubernetes.io/component", "app.kubernetes.io/instance"];

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Component {
    pub metadata: Metadata,
    pub spec: Spec,
    pub status: Status,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Metadata {
    pub name: String,
    pub namespace: String,
    pub uid: String,
    pub generation: i64,
    pub deletion_timestamp: Option<String>,
    pub labels: BTreeMap<String, String>,
    pub annotations: BTreeMap<String, String>,
    pub owner_references: Vec<Value>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Spec {
    pub component_def: String,
    pub service_version: String,
    pub replicas: u32,
    pub stop: bool,
    pub resources: Option<Value>,
    pub volume_claim_templates: Vec<Value>,
    pub account_secrets: BTreeMap<String, String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Status {
    pub phase: Option<Phase>,
    pub has_run: bool,
}

impl Component {
    /// Returns the name of an object that belongs to the Component.
    pub fn child(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.metadata.name)
    }

    /// Returns the name of the Secret with the credentials of an account.
    pub fn secret_of(&self, account: &str) -> String {
        let given = self.spec.account_secrets.get(account).cloned();
        given.unwrap_or_else(|| self.child(&format!("account-{account}")))
    }

    /// Returns the labels of the Component's members and Pods.
    pub fn labels(&self) -> BTreeMap<&str, &String> {
        let inherited = INHERITED
            .into_iter()
            .filter_map(|name| Some((name, self.metadata.labels.get(name)?)));
        inherited
            .chain([(NAME_LABEL, &self.metadata.name)])
            .collect()
    }

    /// Returns the entry of a member whose content is in one top-level field.
    pub fn entry(
        &self,
        resource: &Resource,
        name: &str,
        field: &str,
        content: &Value,
    ) -> DesiredEntry {
        let metadata = json!({"name": name, "labels": self.labels()});
        let object = json!({"apiVersion": resource.api_version(), "kind": resource.kind, "metadata": metadata, field: content});
        DesiredEntry::new(format!("{} {name}", resource.kind), object)
            .on_conflict(OnConflict::Force)
    }
}
