//! Replaces the CustomResourceDefinitions. A scope is immutable, so the migration deletes those of Configurator and Flow.

use configurator_cluster::objects::{self, text};
use configurator_core::fault::Fault;
use configurator_resource as resource;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Client;
use kube::api::{ApiResource, PatchParams};
use serde_json::{Value, json};

use super::api::{Collection, MAX_POLLS, POLL_INTERVAL, failure, is_terminating, name_of};
use super::resources::OldResource;

/// The field manager of the program's definitions.
const MANAGER: &str = "configurator-run";
const COMMANDS: &str = "commands.configurator.dev";

/// The definitions in the API.
#[derive(Default)]
pub(super) struct Definitions {
    /// Those of Configurator and Flow that still have the old scope, in this order.
    pub(super) old: Vec<Value>,
    pub(super) commands: Option<Value>,
    /// True if the API has only some of today's kinds.
    pub(super) is_incomplete: bool,
}

/// Returns whether a CustomResourceDefinition of the group `configurator.dev` has the scope that it had in 0.0.1, and only there.
#[must_use]
pub fn has_old_scope(definition: &Value) -> bool {
    matches!(kind_of(definition), "Configurator" | "Flow")
        && text(definition, "/spec/scope") == "Cluster"
}

pub(super) fn kind_of(definition: &Value) -> &str {
    text(definition, "/spec/names/kind")
}

impl Definitions {
    pub(super) async fn read(client: &Client) -> Result<Self, Fault> {
        let mut found = Self::default();
        for definition in resource::definitions() {
            match collection(client).get(name_of(&definition)).await? {
                None => found.is_incomplete = true,
                Some(live) if has_old_scope(&live) => found.old.push(live),
                Some(live) if name_of(&live) == COMMANDS => found.commands = Some(live),
                Some(_) => {}
            }
        }
        found.is_incomplete &= found.commands.is_some();
        Ok(found)
    }

    pub(super) fn accepts_old_configurators(&self) -> bool {
        self.old
            .iter()
            .any(|old| kind_of(old) == "Configurator" && !is_terminating(old))
    }

    pub(super) async fn add_cluster_kinds(&self, client: &Client) -> Result<(), Fault> {
        for old in &self.old {
            let successor = format!("Cluster{}", kind_of(old));
            install(client, |kind| kind == successor).await?;
        }
        Ok(())
    }

    /// Deletes the old definitions with their objects, and installs today's. Hosts can start once the old ones are gone.
    pub(super) async fn replace(
        &self,
        client: &Client,
        resources: &[OldResource],
    ) -> Result<(), Fault> {
        let is_rescoped = |kind: &str| matches!(kind, "Configurator" | "Flow");
        if !self.old.is_empty() {
            install(client, |kind| {
                !is_rescoped(kind) && !kind.starts_with("Cluster")
            })
            .await?;
        }
        for resource in resources {
            resource.remove_finalizers(client).await?;
        }
        for old in &self.old {
            remove(client, name_of(old)).await?;
        }
        install(client, is_rescoped).await
    }
}

/// Lets Commands have any content, because both the old and the new schema forbid changing a spec.
pub(super) async fn remove_command_schema(client: &Client) -> Result<(), Fault> {
    let version = json!({
        "name": "v1alpha1", "served": true, "storage": true, "subresources": {"status": {}},
        "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}},
    });
    collection(client)
        .merge(COMMANDS, &json!({"spec": {"versions": [version]}}))
        .await
}

async fn install(client: &Client, is_wanted: impl Fn(&str) -> bool) -> Result<(), Fault> {
    for definition in resource::definitions()
        .iter()
        .filter(|definition| is_wanted(kind_of(definition)))
    {
        let applied =
            objects::apply(client, definition, &PatchParams::apply(MANAGER).force()).await;
        applied.map_err(|error| {
            failure(format!(
                "cannot apply {}: {}",
                name_of(definition),
                objects::describe_error(&error)
            ))
        })?;
    }
    Ok(())
}

async fn remove(client: &Client, name: &str) -> Result<(), Fault> {
    let definitions = collection(client);
    let is_old = |live: Option<Value>| live.as_ref().is_some_and(has_old_scope);
    if is_old(definitions.get(name).await?) {
        definitions.delete(name).await?;
    }
    for _ in 0..MAX_POLLS {
        if !is_old(definitions.get(name).await?) {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Err(failure(format!(
        "the CustomResourceDefinition {name} is still terminating; check its finalizers and those of its objects"
    )))
}

fn collection(client: &Client) -> Collection {
    Collection::new(
        client,
        &ApiResource::erase::<CustomResourceDefinition>(&()),
        "",
    )
}
