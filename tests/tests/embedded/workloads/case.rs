//! The cases in `tests/workloads`, and the actions of their steps.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use anyhow::{Context as _, Result, bail, ensure};
use configurator_cluster::objects::{self, text};
use kube::api::{DeleteParams, ListParams, Patch, PatchParams, PostParams};
use kube::{Client, ResourceExt as _};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::workloads::summary::KINDS;

/// The objects that `create` starts from, by kind.
static BASES: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    configurator_yaml::from_str(include_str!("../../../workloads/bases.yaml")).unwrap()
});

/// An action, after which the cluster settles.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// The action, as `VERB KIND [NAME]`. The name defaults to `web`, and `*` is the first Pod that has not finished. `$NS` is the
    /// namespace.
    #[serde(rename = "do")]
    pub action: String,
    /// A merge patch.
    #[serde(default)]
    with: serde_json::Map<String, Value>,
    /// A merge patch for the spec.
    spec: Option<Value>,
    /// A merge patch for the spec of the Pod template.
    pod: Option<Value>,
    /// The image of the Pod template.
    image: Option<String>,
    /// A part of the message with which the API must refuse the action.
    refused: Option<String>,
    /// Changes that must happen in this order. Others may come between them.
    #[serde(default)]
    pub order: Vec<String>,
}

impl Step {
    pub async fn perform(&self, client: &Client, namespace: &str) -> Result<()> {
        match (self.send(client, namespace).await, &self.refused) {
            (sent, None) => sent?,
            (Ok(()), Some(_)) => bail!("the API did not refuse the action"),
            (Err(error), Some(part)) => ensure!(error.to_string().contains(part), error),
        }
        Ok(())
    }

    fn patches(&self) -> impl Iterator<Item = Value> {
        let image = self
            .image
            .iter()
            .map(|image| json!({"containers": [{"name": "main", "image": image}]}));
        let pods = image
            .chain(self.pod.clone())
            .map(|pod| json!({"template": {"spec": pod}}));
        pods.chain(self.spec.clone())
            .map(|spec| json!({"spec": spec}))
            .chain([json!(self.with)])
    }

    async fn send(&self, client: &Client, namespace: &str) -> Result<()> {
        let action = self.action.replace("$NS", namespace);
        let words: Vec<&str> = action.split(' ').chain(["web"]).collect();
        let (verb, kind, mut name) = (words[0], words[1], words[2].to_owned());
        let (api_version, ..) = KINDS
            .iter()
            .find(|known| known.1 == kind)
            .context("unknown kind")?;
        let api = objects::api(client, api_version, kind, namespace).await?;
        if name == "*" {
            let pods = api.list(&ListParams::default()).await?;
            let active = pods
                .iter()
                .find(|pod| matches!(text(&pod.data, "/status/phase"), "Pending" | "Running"));
            name = active.context("no active Pod")?.name_any();
        }
        let mut body = json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}});
        let base = BASES.get(kind).filter(|_| verb == "create").cloned();
        base.into_iter()
            .chain(self.patches())
            .for_each(|patch| overlay(&mut body, patch));
        let body: Value = serde_json::from_str(&body.to_string().replace("$NS", namespace))?;
        let (post, patch) = (PostParams::default(), PatchParams::default());
        match verb {
            "create" => drop(api.create(&post, &serde_json::from_value(body)?).await?),
            "patch" => drop(api.patch(&name, &patch, &Patch::Merge(body)).await?),
            "status" => drop(api.patch_status(&name, &patch, &Patch::Merge(body)).await?),
            "delete" => drop(api.delete(&name, &DeleteParams::background()).await?),
            "delete-foreground" => drop(api.delete(&name, &DeleteParams::foreground()).await?),
            "orphan" => drop(api.delete(&name, &DeleteParams::orphan()).await?),
            "evict" => {
                let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}});
                let _: Value = api
                    .create_subresource("eviction", &name, &post, &eviction)
                    .await?;
            }
            _ => bail!("unknown verb"),
        }
        Ok(())
    }
}

/// Combines two merge patches. The result keeps null values, which applying a patch would remove.
fn overlay(base: &mut Value, patch: Value) {
    match (base, patch) {
        (Value::Object(base), Value::Object(patch)) => {
            for (key, value) in patch {
                overlay(base.entry(key).or_insert(Value::Null), value);
            }
        }
        (base, patch) => *base = patch,
    }
}
