//! Clusters that run workloads. Their hosts ignore ClusterConfigurators with the label [`SCENE`]. Each test runs its labeled
//! ClusterConfigurators on its own host.

use std::collections::hash_map::{Entry, HashMap};
use std::time::Duration;

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_host::call_mode::CallMode;
use configurator_host::host::HostBuilder;
use configurator_host::workloads;
use configurator_modules::{
    FetchedModule, ModuleDirectory, ModulePolicies, ModuleSource, SourceError,
};
use configurator_resource::ModuleSpec;
use configurator_store::Store;
use configurator_tasks::clock::{Clock as _, VirtualClock};
use http::Request;
use kube::Client;
use kube::client::Body;
use serde_json::Value;
use tokio::sync::Mutex;
use tower::ServiceExt as _;

use crate::controlplane::{ControlPlane, ControlPlaneOptions};
use crate::guests;
use crate::world::{SCENE, Servers, StoreLocation, World, read};

/// Reads each module once and never polls it, as the simulator does. Files do not change in virtual time.
struct ReadOnce {
    directory: ModuleDirectory,
    modules: Mutex<HashMap<Option<String>, FetchedModule>>,
}

#[async_trait]
impl ModuleSource for ReadOnce {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        Ok(match self.modules.lock().await.entry(module.file.clone()) {
            Entry::Occupied(read) => read.get().clone(),
            Entry::Vacant(unread) => unread
                .insert(self.directory.fetch(module, policies).await?)
                .clone(),
        })
    }

    fn interval(&self, _: &ModuleSpec) -> Duration {
        Duration::from_hours(24)
    }
}

/// An embedded API and stores in virtual time. The clock of the runtime must be paused.
pub struct VirtualServers {
    clock: VirtualClock,
    servers: Servers,
}

impl VirtualServers {
    /// Opens the API and the stores in memory.
    ///
    /// # Errors
    /// Fails if the API or a store cannot be opened.
    pub async fn open() -> Result<Self> {
        let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
        let options = ApiServerOptions::new(move || {
            jiff::Timestamp::from_millisecond(clock.now().as_millis()).unwrap_or_default()
        });
        let server = ApiServer::open(Store::memory(), options).await?;
        let servers = Servers {
            cluster: Client::new(server.clone().map_request(without_scenes), "default").into(),
            server: Some(server),
            ..StoreLocation::default().open().await?
        };
        Ok(Self { clock, servers })
    }

    /// Makes the API answer a request with the status code that `refuse` returns for it.
    #[must_use]
    pub fn refusing(
        mut self,
        refuse: impl Fn(&Request<Body>) -> Option<u16> + Send + 'static,
    ) -> Self {
        let client = self.client();
        let service = tower::service_fn(move |request| {
            let (client, code) = (client.clone(), refuse(&request));
            async move {
                let Some(code) = code else {
                    return client.send(request).await;
                };
                let status =
                    serde_json::json!({"kind": "Status", "status": "Failure", "code": code});
                let response = http::Response::builder().status(code);
                response
                    .body(Body::from(status.to_string().into_bytes()))
                    .map_err(kube::Error::HttpError)
            }
        });
        self.servers.cluster = Client::new(service, "default").into();
        self
    }

    /// Returns a client of the API.
    #[must_use]
    pub fn client(&self) -> Client {
        self.servers.cluster.client.clone()
    }

    /// Starts a host on these servers.
    ///
    /// # Errors
    /// Fails if the host does not start.
    pub async fn start(&self, change: impl FnOnce(HostBuilder) -> HostBuilder) -> Result<World> {
        let modules = ReadOnce {
            directory: ModuleDirectory::new(guests::folder()?),
            modules: Mutex::default(),
        };
        World::start_on(self.servers.clone(), |builder| {
            let builder = builder.clock(self.clock).call_mode(CallMode::Inline);
            change(builder.modules(modules))
        })
        .await
    }
}

/// Starts an embedded API with workloads in virtual time. The clock of the runtime must be paused.
///
/// # Errors
/// Fails if the host does not start.
pub async fn simulated() -> Result<World> {
    let world = VirtualServers::open()
        .await?
        .start(|builder| builder)
        .await?;
    let names = workloads::install(&world.client).await?;
    world
        .settled(&names.iter().map(String::as_str).collect::<Vec<_>>())
        .await?;
    Ok(world)
}

/// Starts a real control plane with KWOK (Kubernetes WithOut Kubelet) and the default Nodes. It has no kube-scheduler, so a host runs only
/// the simulated scheduler.
///
/// # Errors
/// Fails if a server does not start.
pub async fn real() -> Result<(ControlPlane, World)> {
    const SCHEDULER: &str = "scheduler.workloads.configurator.dev";
    let plane = ControlPlane::start(&ControlPlaneOptions {
        kwok: true,
        audit: false,
        ..ControlPlaneOptions::default()
    })
    .await?;
    let servers = plane.info().servers().await?;
    let client = servers.cluster.client.clone();
    let send = tower::service_fn(move |request| {
        let client = client.clone();
        async move { client.send(without_scenes(request)).await }
    });
    let world = World::start_on(servers, |builder| {
        builder.client(Client::new(send, "default"))
    })
    .await?;
    let folder = guests::workspace().join("configurators/workloads");
    world
        .apply_yaml(&read(&folder.join("defaults/cluster.yaml"))?)
        .await?;
    let all: Vec<Value> =
        configurator_yaml::from_multiple(&read(&folder.join("configurator.yaml"))?)?;
    let scheduler = all.iter().find(|object| {
        object
            .pointer("/metadata/name")
            .is_some_and(|name| name == SCHEDULER)
    });
    world
        .apply(scheduler.context("the scheduler is missing")?)
        .await?;
    world.settled(&[SCHEDULER]).await?;
    Ok((plane, world))
}

/// Adds a label selector to a request that lists or watches ClusterConfigurators. Leaves the request unchanged if it already has a label
/// selector.
#[must_use]
pub fn with_label_selector(mut request: Request<Body>, selector: &str) -> Request<Body> {
    let uri = request.uri();
    let query = uri.query().unwrap_or_default();
    if uri.path().ends_with("/clusterconfigurators")
        && !query.contains("labelSelector")
        && let Ok(uri) = format!("{}?labelSelector={selector}&{query}", uri.path()).parse()
    {
        *request.uri_mut() = uri;
    }
    request
}

fn without_scenes(request: Request<Body>) -> Request<Body> {
    with_label_selector(request, &format!("!{SCENE}"))
}
