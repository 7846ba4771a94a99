//! An embedded API, embedded stores and a host, in memory or in a folder.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_cluster::Cluster;
use configurator_cluster::objects;
use configurator_core::backoff::mix;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::host::{DefaultPolicy, Host, HostBuilder};
use configurator_host::metrics::Metrics;
use configurator_host::preview::Previewer;
use configurator_host::report::HostReport;
use configurator_host::scope::HostScope;
use configurator_host::shards::Sharding;
use configurator_modules::ModuleDirectory;
use configurator_resource::definitions;
use configurator_sinks::configstore::{
    ConfigStore, EmbeddedConfigStore, KubernetesRecordStore, is_host_key,
};
use configurator_sinks::secretstore::{
    EmbeddedSecretStore, KubernetesSecretStore, SealingKey, SecretStore,
};
use configurator_store::{OpenError, Store, StoreOptions};
use configurator_tasks::Tasks;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Client;
use kube::api::{Api, DynamicObject, PatchParams};
use kube::core::{Expression, Selector};
use serde_json::Value;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::polling::Polling;
use crate::program::SECRET_KEY;

/// The label of the Configurators that the host of a scene runs. A scene is one test's part of a cluster.
pub const SCENE: &str = "scene";

/// The default timeout for a wait in a test.
pub const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// A test world: a running host with its API and stores.
pub struct World {
    /// The API client.
    pub client: Client,
    /// The API server, if it is embedded.
    pub server: Option<ApiServer>,
    /// The config store.
    pub config: Arc<dyn ConfigStore>,
    /// The secret store.
    pub secrets: Arc<dyn SecretStore>,
    /// Previews the host's changes before it applies them.
    pub previewer: Previewer,
    /// The timeout of [`until`](Self::until). Default: [`WAIT_TIMEOUT`].
    pub wait_timeout: Duration,
    metrics: Arc<Metrics>,
    liveness_check: Box<dyn Fn() -> Vec<String> + Send + Sync>,
    report: watch::Receiver<HostReport>,
    stop: CancellationToken,
    tasks: Tasks,
    running: JoinHandle<()>,
}

/// The location of a world's files.
#[derive(Debug, Clone, Default)]
pub struct StoreLocation {
    /// The folder. If `None`, all data is in memory.
    pub folder: Option<PathBuf>,
}

/// Returns whether a key belongs to a last good revision, which has a Configurator's spec and modules, and nothing about a run.
#[must_use]
pub fn is_revision_key(key: &str) -> bool {
    key.ends_with("/revision/last") || key.ends_with("/ledger/kind") || key.starts_with("modules/")
}

/// Returns the keys below a prefix with their values, except those of last good revisions.
///
/// # Errors
/// Fails if the store cannot be read.
pub async fn scan_runs(config: &dyn ConfigStore, prefix: &str) -> Result<Vec<(String, String)>> {
    let mut keys = config.scan(prefix).await?;
    keys.retain(|(key, _)| !is_revision_key(key));
    Ok(keys)
}

/// The servers that a host uses.
#[derive(Clone)]
pub struct Servers {
    /// The connection to the API.
    pub cluster: Cluster,
    /// The API server, if it is embedded.
    pub server: Option<ApiServer>,
    /// The config store.
    pub config: Arc<dyn ConfigStore>,
    /// The secret store.
    pub secrets: Arc<dyn SecretStore>,
}

impl Servers {
    /// Moves the secrets and the host's records into Secrets of the API, in this existing namespace.
    #[must_use]
    pub fn with_cluster_store(self, namespace: &str) -> Self {
        let client = self.cluster.client.clone();
        Self {
            config: Arc::new(KubernetesRecordStore::new(
                client.clone(),
                namespace,
                self.config,
            )),
            secrets: Arc::new(KubernetesSecretStore::new(client, namespace)),
            ..self
        }
    }
}

impl StoreLocation {
    /// Opens the embedded API and stores at this location. An API in memory already has the host's CustomResourceDefinitions.
    /// `CONFIGURATOR_TEST_CLUSTER_STORE` names a namespace to [use instead](Servers::with_cluster_store) for secrets and records.
    ///
    /// # Errors
    /// Fails if the API or a store cannot be opened.
    pub async fn open(&self) -> Result<Servers> {
        let key = SealingKey::from_text(SECRET_KEY, "the test")?;
        let (server, config, secrets) = match &self.folder {
            None => (
                template().await?.fork(api_options()).await?,
                EmbeddedConfigStore::memory(),
                EmbeddedSecretStore::memory(&key),
            ),
            Some(folder) => (
                open_api(&folder.join("cluster.redb")).await?,
                EmbeddedConfigStore::open(&folder.join("config.redb"))?,
                EmbeddedSecretStore::open(&folder.join("secrets.redb"), &key).await?,
            ),
        };
        let servers = Servers {
            cluster: Client::new(server.clone(), "default").into(),
            server: Some(server),
            config: Arc::new(config),
            secrets: Arc::new(secrets),
        };
        Ok(match std::env::var("CONFIGURATOR_TEST_CLUSTER_STORE") {
            Ok(namespace) => servers.with_cluster_store(&namespace),
            Err(_) => servers,
        })
    }
}

impl World {
    /// Starts a host in memory, with the modules that `cargo xtask guests` builds.
    ///
    /// # Errors
    /// Fails if the API or a store cannot be opened.
    pub async fn start() -> Result<Self> {
        Self::start_at(&StoreLocation::default(), |builder| builder).await
    }

    /// Starts a host with its stores at this location, with changes to its builder.
    ///
    /// # Errors
    /// Fails if the API or a store cannot be opened.
    pub async fn start_at(
        location: &StoreLocation,
        change: impl FnOnce(HostBuilder) -> HostBuilder,
    ) -> Result<Self> {
        Self::start_on(location.open().await?, change).await
    }

    /// Starts a host on these servers, with changes to its builder.
    ///
    /// # Errors
    /// Fails if the host cannot be built, or the API refuses the definition of Configurators.
    pub async fn start_on(
        servers: Servers,
        change: impl FnOnce(HostBuilder) -> HostBuilder,
    ) -> Result<Self> {
        let Servers {
            cluster,
            server,
            config,
            secrets,
        } = servers;
        let client = cluster.client.clone();
        // Use the same policy as the program.
        let default_policy = match &server {
            Some(_) => DefaultPolicy::Allowed,
            None => DefaultPolicy::Denied,
        };
        crate::loopback::confine();
        let builder = Host::builder()
            .client(match std::env::var_os("CONFIGURATOR_TEST_LATE_ANSWERS") {
                Some(_) if server.is_none() => with_late_answers(&cluster.client),
                _ => cluster,
            })
            .default_policy(default_policy)
            .config_store(config.clone())
            .secret_store(secrets.clone())
            .modules(ModuleDirectory::new(crate::guests::folder()?))
            .guest(guest()?)
            .seed(7);
        let builder = match &server {
            Some(server) => builder.embedded_webhooks(server.clone()),
            None => builder,
        };
        let host = change(builder).build()?;
        define_resources(&client).await?;
        let report = host.report();
        let metrics = host.metrics();
        let previewer = host.previewer();
        let liveness_check = Box::new(host.liveness_check());
        let tasks = host.tasks();
        let stop = CancellationToken::new();
        let running = tokio::spawn(host.run(stop.clone().cancelled_owned()));
        Ok(Self {
            client,
            server,
            config,
            secrets,
            previewer,
            wait_timeout: WAIT_TIMEOUT,
            metrics,
            liveness_check,
            report,
            stop,
            tasks,
            running,
        })
    }

    /// Starts a host for one scene. Scenes share a real API, so on a real API the host runs only Configurators whose label [`SCENE`] is
    /// `name`. Unless this host stops cleanly, the scene's next host must wait for `lease` to elapse before it acquires the Leases.
    ///
    /// # Errors
    /// Fails in the same cases as [`start_on`](Self::start_on).
    pub async fn start_scene(
        servers: Servers,
        name: &str,
        lease: Duration,
        change: impl FnOnce(HostBuilder) -> HostBuilder,
    ) -> Result<Self> {
        if servers.server.is_some() {
            return Self::start_on(servers, change).await;
        }
        let selector = Selector::from(Expression::Equal(SCENE.into(), name.into()));
        let scope = HostScope::default().selector(selector);
        let sharding = Sharding {
            shards: 1,
            name: name.to_owned(),
            lease,
            ..Sharding::new("default", "host")
        };
        Self::start_on(servers, |builder| {
            change(builder.scope(scope).sharding(sharding))
        })
        .await
    }

    /// Applies an object.
    ///
    /// # Errors
    /// Fails if the API refuses the object.
    pub async fn apply(&self, object: &Value) -> Result<()> {
        apply(&self.client, object).await
    }

    /// Applies every object of a YAML text.
    ///
    /// # Errors
    /// Fails if the text is not valid YAML, or the API refuses an object.
    pub async fn apply_yaml(&self, yaml: &str) -> Result<()> {
        let objects: Vec<Value> = configurator_yaml::from_multiple(yaml)?;
        for object in objects.iter().filter(|object| !object.is_null()) {
            self.apply(object)
                .await
                .with_context(|| object.to_string())?;
        }
        Ok(())
    }

    /// Applies the Configurator of a folder under `configurators/`, with changes.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or the API refuses the Configurator.
    pub async fn configure(&self, folder: &str, change: impl FnOnce(&mut Value)) -> Result<()> {
        let mut object = manifest(folder, "configurator.yaml")?;
        change(&mut object);
        self.apply(&object).await
    }

    /// Returns the `Api` for a kind.
    ///
    /// # Errors
    /// Fails if the API has no such kind.
    pub async fn objects(
        &self,
        api_version: &str,
        kind: &str,
        namespace: &str,
    ) -> Result<Api<DynamicObject>> {
        Ok(objects::api(&self.client, api_version, kind, namespace).await?)
    }

    /// Returns when every object has settled and the host knows these Configurators.
    ///
    /// # Errors
    /// Fails if that takes longer than [`WAIT_TIMEOUT`].
    pub async fn settled(&self, configurators: &[&str]) -> Result<()> {
        self.settled_within(configurators, WAIT_TIMEOUT).await
    }

    /// Like [`settled`](Self::settled), with a custom timeout.
    ///
    /// # Errors
    /// Fails on timeout.
    pub async fn settled_within(&self, configurators: &[&str], timeout: Duration) -> Result<()> {
        let mut report = self.report.clone();
        let waiting = report.wait_for(|report| {
            report.is_ready()
                && report.is_settled()
                && configurators
                    .iter()
                    .all(|name| report.reconcilers.contains_key(*name))
        });
        tokio::time::timeout(timeout, waiting)
            .await
            .with_context(|| format!("not settled: {:?}", self.report.borrow().clone()))??;
        Ok(())
    }

    /// Waits until `condition` returns true.
    ///
    /// # Errors
    /// Fails if that takes longer than [`wait_timeout`](Self::wait_timeout), or `condition` fails.
    pub async fn until<F>(&self, description: &str, condition: impl FnMut() -> F) -> Result<()>
    where
        F: Future<Output = Result<bool>>,
    {
        until_within(description, self.wait_timeout, condition).await
    }

    /// Returns all keys of the config store with their values, except the host's own keys.
    ///
    /// # Errors
    /// Fails if the store cannot be read.
    pub async fn keys(&self) -> Result<Vec<(String, String)>> {
        let mut keys = self.config.scan("").await?;
        keys.retain(|(key, _)| !is_host_key(key));
        Ok(keys)
    }

    /// Returns whether the secret store has this secret.
    ///
    /// # Errors
    /// Fails if the store cannot be read.
    pub async fn has_secret(&self, name: &str) -> Result<bool> {
        Ok(self.secrets.get(name).await?.is_some())
    }

    /// Returns the host's current report.
    #[must_use]
    pub fn report(&self) -> HostReport {
        self.report.borrow().clone()
    }

    /// Returns the names of the host's loops that make no progress.
    #[must_use]
    pub fn stalled_loops(&self) -> Vec<String> {
        (self.liveness_check)()
    }

    /// Returns the lines of a metric.
    #[must_use]
    pub fn metric(&self, name: &str) -> String {
        let text = self.metrics.encode();
        let lines: Vec<&str> = text.lines().filter(|line| line.starts_with(name)).collect();
        lines.join("\n")
    }

    /// Sums the values of a metric, using only the lines that contain `part`.
    #[must_use]
    pub fn metric_sum(&self, name: &str, part: &str) -> u64 {
        let lines = self.metric(name);
        let lines = lines.lines().filter(|line| line.contains(part));
        let numbers = lines.filter_map(|line| line.rsplit(' ').next());
        numbers
            .filter_map(|number| number.parse::<u64>().ok())
            .sum()
    }

    /// Waits until [`metric_sum`](Self::metric_sum) is `expected`. The host counts a write only after the server has shown it to others.
    ///
    /// # Errors
    /// Fails if that takes longer than [`wait_timeout`](Self::wait_timeout).
    pub async fn until_metric(&self, name: &str, part: &str, expected: u64) -> Result<()> {
        let is_reached = || std::future::ready(Ok(self.metric_sum(name, part) == expected));
        let description = format!("{name} {part} is {expected}");
        let waited = self.until(&description, is_reached).await;
        waited.with_context(|| self.metric(name))
    }

    /// Requests shutdown and waits until the host starts no new work. Work in progress may still be running.
    pub async fn begin_stop(&self) {
        self.stop.cancel();
        self.tasks.drain_token().cancelled().await;
    }

    /// Ends the host at once, as if its process were killed.
    ///
    /// # Errors
    /// Fails if the host's task panicked.
    pub async fn kill(self) -> Result<()> {
        self.tasks.abort();
        self.stop.cancel();
        self.running.await?;
        crate::loopback::assert_nothing_refused();
        Ok(())
    }

    /// Stops the host and returns when it has ended.
    ///
    /// # Errors
    /// Fails if the host's task panicked.
    pub async fn stop(self) -> Result<()> {
        self.stop.cancel();
        self.running.await?;
        crate::loopback::assert_nothing_refused();
        Ok(())
    }
}

/// Delays the answer to each write, so that a test sees the written object before the host knows the outcome.
fn with_late_answers(client: &Client) -> Cluster {
    let (client, namespace) = (client.clone(), client.default_namespace());
    let service = tower::service_fn(move |request: http::Request<kube::client::Body>| {
        let client = client.clone();
        async move {
            let is_write = !request.method().is_safe();
            let response = client.send(request).await;
            if is_write {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
            response
        }
    });
    Client::new(service, namespace).into()
}

fn api_options() -> ApiServerOptions {
    ApiServerOptions::new(jiff::Timestamp::now)
}

/// Makes an API derive its uids and generated names from `seed`. They decide shards and run ids, so a test that replays must repeat them.
#[must_use]
pub fn seeded(options: ApiServerOptions, seed: &str) -> ApiServerOptions {
    let state = (seed.bytes()).fold(0, |state, byte| mix(state ^ u64::from(byte)));
    let state = AtomicU64::new(state);
    options.with_random(move |bytes| {
        bytes.fill_with(|| mix(state.fetch_add(1, Ordering::Relaxed)).to_le_bytes()[0])
    })
}

async fn open_api(file: &Path) -> Result<ApiServer> {
    Ok(ApiServer::open(open_when_released(file).await?, api_options()).await?)
}

/// Returns the API that all in-memory APIs of this process are forked from.
async fn template() -> Result<&'static ApiServer> {
    static TEMPLATE: OnceLock<ApiServer> = OnceLock::new();
    if let Some(template) = TEMPLATE.get() {
        return Ok(template);
    }
    // Concurrent tests each prepare an API. If a test awaited another thread instead, its paused clock would jump to its next timeout.
    let created_at = "2025-01-01T00:00:00Z".parse()?;
    let options = seeded(ApiServerOptions::new(move || created_at), "template");
    let server = ApiServer::open(Store::memory(), options).await?;
    define_resources(&Client::new(server.clone(), "default")).await?;
    Ok(TEMPLATE.get_or_init(|| server))
}

/// Applies the host's CustomResourceDefinitions, unless the API has them. They are large, so applying them again is expensive.
async fn define_resources(client: &Client) -> Result<()> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    for definition in definitions() {
        let name = objects::text(&definition, "/metadata/name");
        if api.get_metadata_opt(name).await?.is_none() {
            apply(client, &definition).await?;
        }
    }
    Ok(())
}

/// Applies an object.
///
/// # Errors
/// Fails if the API refuses the object.
pub async fn apply(client: &Client, object: &Value) -> Result<()> {
    objects::apply(client, object, &params()).await?;
    Ok(())
}

/// Reads a single-document file from a folder under `configurators/`.
///
/// # Errors
/// Fails if the file cannot be read or is not valid YAML.
pub fn manifest(folder: &str, file: &str) -> Result<Value> {
    let folder = crate::guests::workspace()
        .join("configurators")
        .join(folder);
    Ok(configurator_yaml::from_str(&read(&folder.join(file))?)?)
}

/// Waits until `condition` returns true.
///
/// # Errors
/// Fails if that takes longer than [`WAIT_TIMEOUT`], or `condition` fails.
pub async fn until<F>(description: &str, condition: impl FnMut() -> F) -> Result<()>
where
    F: Future<Output = Result<bool>>,
{
    until_within(description, WAIT_TIMEOUT, condition).await
}

async fn until_within<F>(
    description: &str,
    timeout: Duration,
    mut condition: impl FnMut() -> F,
) -> Result<()>
where
    F: Future<Output = Result<bool>>,
{
    // The compiler cannot prove that the future of `polling::until` is `Send`, and some tests spawn the future of this function.
    let waiting = async {
        let mut polling = Polling::start();
        while !condition().await? {
            polling.pause().await;
        }
        Ok(())
    };
    tokio::time::timeout(timeout, waiting)
        .await
        .with_context(|| format!("timed out waiting for: {description}"))?
}

/// Opens the store in this file once its previous user has released it. A client's tasks end shortly after the client.
async fn open_when_released(file: &Path) -> Result<Store> {
    let opening = async {
        loop {
            match Store::open(file, StoreOptions::default()) {
                Err(OpenError::HeldByAnotherProcess { .. }) => {
                    tokio::time::sleep(Duration::from_millis(5)).await
                }
                opened => return opened,
            }
        }
    };
    let opened = tokio::time::timeout(WAIT_TIMEOUT, opening).await;
    Ok(opened
        .with_context(|| format!("{} is still locked by its previous user", file.display()))??)
}

/// Returns the runtime shared by all tests of a process, because starting a runtime maps a lot of memory.
///
/// # Errors
/// Fails if the engine does not start.
pub fn guest() -> Result<GuestRuntime> {
    static SHARED: std::sync::Mutex<Option<GuestRuntime>> = std::sync::Mutex::new(None);
    let mut shared = SHARED
        .lock()
        .unwrap_or_else(std::sync::PoisonError::into_inner);
    if let Some(runtime) = shared.as_ref() {
        return Ok(runtime.clone());
    }
    let runtime = new_guest()?;
    *shared = Some(runtime.clone());
    Ok(runtime)
}

/// Starts a runtime that shares only the disk cache with the runtime of [`guest`].
///
/// # Errors
/// Fails if the engine does not start.
pub fn new_guest() -> Result<GuestRuntime> {
    let module_cache = crate::guests::folder()?
        .parent()
        .map(|cache| cache.join("modules"));
    Ok(GuestRuntime::new(GuestOptions {
        module_cache,
        ..GuestOptions::default()
    })?)
}

fn params() -> PatchParams {
    PatchParams::apply("test").force()
}

/// Reads a file as text.
///
/// # Errors
/// Fails if the file cannot be read.
pub fn read(path: &Path) -> Result<String> {
    std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))
}
