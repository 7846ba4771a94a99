//! Replays the traffic of a new set without a host. This shows what the protocol itself costs.
//!
//! The replay calls no handler, checks no permissions, and parses neither watch events nor the responses for members.

use std::sync::Arc;

use anyhow::{Context as _, Result};
use configurator_cluster::objects::text;
use configurator_core::layers::Write;
use configurator_sinks::configstore::ConfigStore;
use configurator_tests::world::World;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::Client;
use kube::api::{ListParams, Patch, PatchParams, PostParams, WatchParams};
use kube::core::{PartialObjectMeta, Request};
use serde_json::{Value, json};
use tokio_util::task::AbortOnDropHandle;

use crate::sets::{CONCURRENCY, NAMESPACE};

/// A label that only the replay watches. It replaces the label by which the host watches members.
const LABEL: &str = "bench.configurator.dev/replayed";

/// The objects of a set that a host has created.
pub struct Replay {
    client: Client,
    config: Arc<dyn ConfigStore>,
    inventory: Value,
    member: String,
    members: usize,
    _watch: AbortOnDropHandle<std::io::Result<u64>>,
}

fn config_map_request() -> Request {
    Request::new(format!("/api/v1/namespaces/{NAMESPACE}/configmaps"))
}

fn inventories() -> Request {
    Request::new(format!(
        "/apis/configurator.dev/v1alpha1/namespaces/{NAMESPACE}/objectsets"
    ))
}

impl Replay {
    /// Copies the set of an owner.
    pub async fn of(world: &World, owner: &str, members: usize) -> Result<Self> {
        let client = world.client.clone();
        let all: Value = client
            .request(inventories().list(&ListParams::default())?)
            .await?;
        let mut all = all["items"].as_array().into_iter().flatten();
        let inventory = all
            .find(|set| text(set, "/spec/owner/name") == owner)
            .context("the inventory")?
            .clone();
        let mut member: Value = client
            .request(config_map_request().get(&format!("{owner}-0"), &Default::default())?)
            .await?;
        let old = member["metadata"].take();
        member["metadata"] =
            json!({"name": "NAME", "labels": old["labels"], "annotations": old["annotations"]});
        let member = member
            .to_string()
            .replace(configurator_core::desired::marks::CONFIGURATOR, LABEL);
        let watch = config_map_request().watch(
            &WatchParams::default().labels(LABEL),
            text(&inventory, "/metadata/resourceVersion"),
        )?;
        let events = client.request_stream(watch).await?;
        let watch =
            tokio::spawn(
                async move { futures::io::copy_buf(events, &mut futures::io::sink()).await },
            );
        Ok(Self {
            client,
            config: world.config.clone(),
            inventory,
            member,
            members,
            _watch: AbortOnDropHandle::new(watch),
        })
    }

    /// Creates the owner, adds a finalizer, records the members, applies them, and records their uids with the status.
    pub async fn play(&self, name: &str, owner: &Value) -> Result<()> {
        let (post, patch) = (PostParams::default(), PatchParams::default());
        let mut owner = owner.clone();
        owner["metadata"]["labels"][LABEL] = json!("");
        self.client
            .request_text(config_map_request().create(&post, serde_json::to_vec(&owner)?)?)
            .await?;
        let finalizer = Patch::Merge(json!({"metadata": {"finalizers": [LABEL]}}));
        self.client
            .request_text(config_map_request().patch(name, &patch, &finalizer)?)
            .await?;
        let key = format!("replay/{name}");
        let mut inventory = self.inventory.clone();
        inventory["metadata"] = json!({"name": name});
        let status = inventory["status"].take();
        let created: PartialObjectMeta = self
            .client
            .request(inventories().create(&post, serde_json::to_vec(&inventory)?)?)
            .await?;
        self.config
            .write(vec![Write::Put(key, "1".into())], &[])
            .await?;
        let applies = stream::iter(0..self.members).map(async |number| {
            let name = format!("{name}-{number}");
            let request = config_map_request().patch(
                &name,
                &PatchParams::apply("replay"),
                &Patch::Apply(()),
            )?;
            self.client
                .request_text(request.map(|_| self.member.replace("NAME", &name).into()))
                .await?;
            anyhow::Ok(())
        });
        applies
            .buffer_unordered(CONCURRENCY)
            .try_collect::<()>()
            .await?;
        inventory["metadata"]["resourceVersion"] = json!(created.metadata.resource_version);
        inventory["spec"]["sequence"] = json!(0);
        inventory["status"] = status;
        self.client
            .request_text(inventories().replace(name, &post, serde_json::to_vec(&inventory)?)?)
            .await?;
        Ok(())
    }
}
