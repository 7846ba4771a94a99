//! What people and Kubernetes do every day: the host loses nothing, hangs nowhere, and hides no failure.

mod admission;
mod containers;
mod fidelity;
mod finalizers;
mod generated;
mod hotfixes;
mod keeping;
mod kept_data;
mod labels;
mod last_words;
mod leaving;
mod moves;
mod namespaces;
mod objects;
pub(crate) mod promises;
mod readiness;
mod recovery;
mod refusals;
mod releases;
mod replacements;
mod stage;
mod statuses;
mod successors;
mod traces;
mod upgrades;

use std::time::Duration;

use anyhow::{Context as _, Result};
use kube::api::{Patch, PatchParams, PostParams};
use serde_json::{Value, json};

use crate::sets::scene::Scene;

const THING: (&str, &str) = ("sets.example/v1", "Thing");
const DEPLOYMENT: (&str, &str) = ("apps/v1", "Deployment");
const CONFIGURATOR: (&str, &str) = ("configurator.dev/v1alpha1", "ClusterConfigurator");

impl Scene {
    /// Runs the Configurator with this merge patch of its spec.
    async fn with_spec(&self, patch: Value) -> Result<()> {
        self.configure(|object| json_patch::merge(&mut object["spec"], &patch))
            .await
    }

    /// Lets sets have members of every kind that these tests use.
    async fn allow_all(&self) -> Result<()> {
        let groups = ["*", "rbac.authorization.k8s.io", "apiextensions.k8s.io"];
        let rule = json!({"apiGroups": groups, "resources": ["*"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]});
        self.with_spec(json!({"capabilities": {"kubernetes": [rule]}}))
            .await
    }

    async fn existing(&self, (api_version, kind): (&str, &str), name: &str) -> Result<Value> {
        self.object(api_version, kind, name)
            .await?
            .with_context(|| format!("the {kind} {name} is gone"))
    }

    /// Sends a strategic merge patch as this field manager.
    async fn edit(
        &self,
        manager: &str,
        kind: (&str, &str),
        name: &str,
        patch: Value,
    ) -> Result<()> {
        let api = self.api(kind.0, kind.1).await?;
        api.patch(name, &PatchParams::apply(manager), &Patch::Strategic(patch))
            .await?;
        Ok(())
    }

    /// Replaces an object like `kubectl replace`.
    async fn replace(&self, object: Value) -> Result<()> {
        let text = |pointer| object.pointer(pointer).and_then(Value::as_str).unwrap();
        let api = self.api(text("/apiVersion"), text("/kind")).await?;
        api.replace(
            text("/metadata/name"),
            &replacing(),
            &serde_json::from_value(object.clone())?,
        )
        .await?;
        Ok(())
    }
}

fn replacing() -> PostParams {
    PostParams {
        field_manager: Some("kubectl-replace".to_owned()),
        dry_run: false,
    }
}

async fn pass(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

/// Returns an entry for an object with these fields.
fn member((api_version, kind): (&str, &str), name: &str, mut fields: Value) -> Value {
    json_patch::merge(
        &mut fields,
        &json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}}),
    );
    json!({"name": name, "object": fields})
}

fn deployment(name: &str, image: &str) -> Value {
    let labels = json!({"app": name});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": image}]}});
    let mut entry = member(
        DEPLOYMENT,
        name,
        json!({"spec": {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}}),
    );
    entry["readyWhen"] = json!("exists");
    entry
}

/// Returns the definition of the kind Bucket, which has the versions 1 to `version` and serves only the last.
fn buckets(group: &str, version: u32) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let versions = (1..=version).map(|number| json!({"name": format!("v{number}"), "served": number == version, "storage": number == version, "schema": schema}));
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("buckets.{group}")},
        "spec": {"group": group, "scope": "Namespaced", "names": {"kind": "Bucket", "plural": "buckets"}, "versions": Vec::from_iter(versions)},
    })
}
