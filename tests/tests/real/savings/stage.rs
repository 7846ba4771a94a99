//! One namespace with one Configurator, whose hosts send their requests through a [`Tap`].

use anyhow::{Context as _, Result};
use configurator_apiserver::ApiServerOptions;
use configurator_cluster::objects;
use configurator_host::call_mode::CallMode;
use configurator_host::scope::HostScope;
use configurator_host::shards::Sharding;
use configurator_tasks::clock::{Clock as _, VirtualClock};
use configurator_tests::run_recorder::RunRecorder;
use configurator_tests::world::{SCENE, Servers, StoreLocation, World, apply, until};
use kube::Client;
use kube::api::{Api, DynamicObject};
use kube::config::Kubeconfig;
use kube::core::{Expression, Selector};
use serde_json::{Value, json};

use super::tap::Tap;
use super::workloads::{ACCOUNT, Kind, Workload, object, read};
use crate::deploy::cluster::{Cluster, rbac};

pub struct Stage {
    pub tap: Tap,
    /// The name of the namespace, the Configurator and the hosts' ServiceAccount.
    name: String,
    /// The client of an administrator.
    client: Client,
    servers: Servers,
    clock: Option<VirtualClock>,
}

/// A running host.
pub struct Host {
    pub world: World,
    pub runs: RunRecorder,
}

impl Stage {
    /// Declares a workload with a merge patch of its spec. On a cluster, the hosts have only the permissions that `configurator rbac`
    /// prints. Without one, they use an embedded API in virtual time.
    pub async fn new(
        cluster: Option<&Cluster>,
        name: &str,
        workload: Workload,
        patch: &Value,
    ) -> Result<Self> {
        let mut servers = StoreLocation::default().open().await?;
        let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
        let options = ApiServerOptions::new(move || {
            jiff::Timestamp::from_millisecond(clock.now().as_millis()).unwrap()
        });
        let server = servers.server.take().unwrap().fork(options).await?;
        let client = cluster.map_or_else(
            || Client::new(server, "default"),
            |cluster| cluster.client.clone(),
        );
        let mut configurator = workload.configurator()?;
        configurator["metadata"] = json!({"name": name, "labels": {SCENE: name}});
        configurator["spec"]["watch"]["namespaces"] = json!([name]);
        json_patch::merge(&mut configurator["spec"], patch);
        let sites = read("sites.yaml")?;
        for object in [
            &sites,
            &object(("v1", "Namespace"), name, json!({})),
            &configurator,
        ] {
            apply(&client, object).await?;
        }
        let host = match cluster {
            Some(cluster) => {
                account(cluster, name, &format!("{sites}\n---\n{configurator}")).await?
            }
            None => client.clone(),
        };
        let tap = Tap::default();
        servers.cluster = tap.in_front_of(host).into();
        Ok(Self {
            tap,
            name: name.to_owned(),
            client,
            servers,
            clock: cluster.is_none().then_some(clock),
        })
    }

    /// Leaves the requests of the running hosts out of [`tap`](Self::tap) from now on.
    pub fn renew_tap(&mut self) {
        self.tap = Tap::default();
        let client = self.servers.cluster.client.clone();
        self.servers.cluster = self.tap.in_front_of(client).into();
    }

    /// Starts a host. Hosts with an identity share the objects.
    pub async fn start(&self, identity: Option<&str>) -> Result<Host> {
        let runs = RunRecorder::new();
        let selector = Selector::from(Expression::Equal(SCENE.into(), self.name.clone()));
        let world = World::start_on(self.servers.clone(), |mut builder| {
            if let Some(clock) = self.clock {
                builder = builder.clock(clock).call_mode(CallMode::Inline);
            }
            // Stages share a real cluster, and a host with a scope needs Leases.
            if identity.is_some() || self.clock.is_none() {
                let sharding = Sharding {
                    shards: 4,
                    name: self.name.clone(),
                    ..Sharding::new("default", identity.unwrap_or("only"))
                };
                builder = builder
                    .sharding(sharding)
                    .scope(HostScope::default().selector(selector));
            }
            builder.observer(runs.clone())
        })
        .await?;
        Ok(Host { world, runs })
    }

    /// Waits until each of these objects has finished this many runs on a host, and the host has nothing left to do.
    pub async fn until_runs(&self, host: &Host, names: &[String], runs: usize) -> Result<()> {
        let has_run =
            |name: &String| host.runs.runs_of(&format!("{}/{name}", self.name)).len() >= runs;
        let waited = until("the runs", || async { Ok(names.iter().all(has_run)) }).await;
        waited.with_context(|| format!("{:?}\n{:?}", host.world.report(), self.tap.take()))?;
        host.world.settled(&[]).await
    }

    pub async fn api(&self, (api_version, kind): Kind) -> Result<Api<DynamicObject>> {
        Ok(objects::api(&self.client, api_version, kind, &self.name).await?)
    }

    /// Returns an object, or null if it does not exist.
    pub async fn get(&self, kind: Kind, name: &str) -> Result<Value> {
        Ok(json!(self.api(kind).await?.get_opt(name).await?))
    }

    pub async fn apply(&self, mut object: Value) -> Result<()> {
        object["metadata"]["namespace"] = json!(self.name);
        apply(&self.client, &object).await
    }
}

/// Returns the client of a new ServiceAccount with the printed permissions for these manifests.
async fn account(cluster: &Cluster, name: &str, manifests: &str) -> Result<Client> {
    let file = tempfile::NamedTempFile::with_suffix(".yaml")?;
    std::fs::write(&file, format!("---\n{manifests}"))?;
    let printed = rbac(
        &[file.path()],
        &format!("--name {name} --namespace default"),
    );
    for role in configurator_yaml::from_multiple::<Value>(&printed)? {
        apply(&cluster.client, &role).await?;
    }
    apply(&cluster.client, &object(ACCOUNT, name, json!({}))).await?;
    let kubeconfig =
        Kubeconfig::from_yaml(&cluster.kubeconfig("default", &cluster.token("default", name)))?;
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &Default::default()).await?;
    Ok(Client::try_from(config)?)
}
