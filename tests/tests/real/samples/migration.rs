//! The fixture for the `move-to-vpc` sample: a mock cloud, and a host that moves the cloud's instances to another network.

use anyhow::{Context as _, Result};
use configurator_core::document::Document;
use configurator_host::host::HostBuilder;
use configurator_sinks::http::HttpOptions;
use configurator_tests::cloud::{self, Cloud, CloudOptions};
use configurator_tests::machine::Machine;
use configurator_tests::world::{Servers, World, manifest};
use kube::Client;
use serde_json::{Value, json};

/// A host and a cloud.
pub struct Migration {
    pub world: World,
    pub cloud: Cloud,
    pub moves: Machine,
}

impl Migration {
    /// Starts a host on these servers, and a cloud with `instances` instances.
    pub async fn start(
        servers: Servers,
        instances: usize,
        cloud_options: CloudOptions,
    ) -> Result<Self> {
        let cloud = Cloud::start(instances, cloud_options).await?;
        let world = World::start_on(servers, allow(&cloud)).await?;
        let key = Document::of(&json!(cloud::SECRET_KEY))?;
        world.secrets.create("cloud-key", key).await?;
        world.apply(&definition()?).await?;
        let url = cloud.url.clone();
        let host = cloud.host.clone();
        world
            .configure("move-to-vpc", |configurator| {
                adapt(configurator, &url, &host);
            })
            .await?;
        let moves = moves(&world.client).await?;
        Ok(Self {
            world,
            cloud,
            moves,
        })
    }

    /// Requests a move.
    pub async fn request_move(&self, overrides: Value) -> Result<()> {
        self.world.apply(&move_manifest(overrides)).await
    }

    /// Waits until the move is in this phase.
    pub async fn until_phase(&self, phase: &str) -> Result<()> {
        self.moves.until_phase("web", phase).await
    }

    /// Returns the status of the move.
    pub async fn status(&self) -> Result<Value> {
        let mut object = self.moves.get("web").await?;
        let status = object.get_mut("status").context("no status")?.take();
        Ok(status)
    }
}

/// Returns a function that configures a host to allow requests to this cloud.
pub fn allow(cloud: &Cloud) -> impl FnOnce(HostBuilder) -> HostBuilder {
    let options = HttpOptions {
        internal_hosts: vec![cloud.host.parse().unwrap()],
        ..HttpOptions::default()
    };
    move |builder| builder.http(options)
}

/// Points the Configurator at this cloud and shortens its waits.
pub fn adapt(configurator: &mut Value, url: &str, host: &str) {
    let spec = &mut configurator["spec"];
    spec["parameters"]["endpoint"] = url.into();
    spec["parameters"]["pollMilliseconds"] = 10.into();
    spec["machine"]["requeueAfter"] = "50ms".into();
    spec["capabilities"]["http"][0]["hosts"] = json!([host]);
    for phase in spec["machine"]["phases"]
        .as_array_mut()
        .into_iter()
        .flatten()
    {
        if phase["retry"].get("delay").is_some() {
            phase["retry"]["delay"] = "50ms".into();
        }
    }
}

pub async fn moves(client: &Client) -> Result<Machine> {
    let (version, kind) = ("network.example.org/v1", "MoveToVpc");
    Machine::of(client, "move-to-vpc", version, kind, "default").await
}

/// Returns a `MoveToVpc` manifest that moves all instances of the old network. `overrides` replaces fields of its spec.
pub fn move_manifest(overrides: Value) -> Value {
    let mut spec = json!({
        "appId": cloud::APP_ID,
        "secretId": cloud::SECRET_ID,
        "secretKey": "cloud-key",
        "region": "north",
        "srcVpcId": "vpc-old",
        "dstVpcId": "vpc-new",
        "keepIps": true,
        "operator": "ann",
        "teamName": "web",
    });
    if let (Value::Object(spec), Value::Object(overrides)) = (&mut spec, overrides) {
        spec.extend(overrides);
    }
    json!({
        "apiVersion": "network.example.org/v1",
        "kind": "MoveToVpc",
        "metadata": {"name": "web", "namespace": "default"},
        "spec": spec,
    })
}

/// Returns the CRD of `MoveToVpc`.
pub fn definition() -> Result<Value> {
    manifest("move-to-vpc", "crd.yaml")
}
