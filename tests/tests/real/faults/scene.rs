//! The test fixture `Scene`: a host behind proxies, its end state, and the requests that the servers logged for it.

mod activity;
mod outcome;
mod workload;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use configurator_cluster::{self as cluster, Cluster};
use configurator_core::backoff::mix;
use configurator_core::time::Timestamp;
use configurator_etcd::{EtcdConfigStore, EtcdOptions};
use configurator_tasks::clock::{Clock, SystemClock};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use configurator_tests::operator::Operator;
use configurator_tests::polling::Polling;
use configurator_tests::proxy::{ConnectionMode, Proxy, Rule};
use configurator_tests::world::{Servers, WAIT_TIMEOUT, World};
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use http::{HeaderValue, header};
use k8s_openapi::api::core::v1::Namespace;
use kube::Client;
use kube::api::{Api, ListParams, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::{Value, json};

use self::activity::{audit_events, etcd_requests};
use self::outcome::{Baseline, baseline};

/// The number of Pods in a scene.
pub const PODS: usize = 40;
/// The Pods that the test changes.
const CHANGED: std::ops::Range<usize> = 0..10;
/// The Pods that the test deletes.
const DELETED: std::ops::Range<usize> = 30..35;
/// The number of configured Pods at which the host is in the middle of its work.
const MID_WORK_PODS: usize = 4;
/// A duration that exceeds all backoffs of a scene combined.
const TOTAL_BACKOFF_BOUND: Duration = Duration::from_secs(1);

/// A host that runs `pod-config` on its own Pods. `name` is also its namespace and its prefix in the stores.
pub struct Scene {
    pub name: String,
    pub info: ConnectionInfo,
    /// A client for the test itself, separate from the host's.
    pub client: Client,
    pub world: World,
    pub kubernetes: Proxy,
    /// One proxy per member of the config store.
    pub store: Vec<Proxy>,
    pub vault: Proxy,
    /// Direct access to Vault, bypassing its proxy.
    pub operator: Operator,
    etcd: etcd_client::Client,
    /// The config store's revision before the first write.
    revision: i64,
    /// The number of transactions that each member of the config store had received before the host started.
    etcd_requests: Vec<Option<usize>>,
    secrets: VaultSecretStore,
    /// The servers. They are private, because the host runs every Configurator that it finds, and etcd counts all clients together.
    pub plane: ControlPlane,
    /// The result of a scene without a fault. It is `None` in that scene itself.
    baseline: Option<Baseline>,
}

/// The options of a scene.
pub struct Options {
    /// True if the host reaches the API through the HTTP proxy. Otherwise it connects directly.
    pub is_api_proxied: bool,
    /// The host's Vault login. Defaults to a separate token that does not expire.
    pub auth: Option<VaultAuth>,
    /// The host's clock.
    pub clock: ShiftedClock,
    /// The Configurator's retry settings.
    pub retry: Value,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            is_api_proxied: true,
            auth: None,
            clock: ShiftedClock::default(),
            // All backoffs combined last less than half a second.
            retry: json!({"maxAttempts": 4, "initialDelay": "50ms", "maxDelay": "200ms"}),
        }
    }
}

/// The system clock with an offset.
#[derive(Debug, Clone, Copy, Default)]
pub struct ShiftedClock {
    /// The number of seconds that the clock is ahead.
    pub seconds: i64,
}

#[async_trait]
impl Clock for ShiftedClock {
    fn now(&self) -> Timestamp {
        Timestamp::from_millis(SystemClock.now().as_millis() + self.seconds * 1000)
    }

    async fn sleep(&self, span: Duration) {
        SystemClock.sleep(span).await;
    }
}

impl Scene {
    /// Starts servers, and the host on them.
    pub async fn start(name: &str, options: Options) -> Result<Self> {
        let plane = ControlPlane::start(&ControlPlaneOptions::default()).await?;
        Self::start_on(plane, name, options).await
    }

    /// Starts the host on servers that no other test uses.
    pub async fn start_on(plane: ControlPlane, name: &str, options: Options) -> Result<Self> {
        let baseline = Some(Box::pin(baseline(&plane)).await?);
        let scene = Box::pin(Self::start_host(plane, name, options)).await?;
        Ok(Self { baseline, ..scene })
    }

    /// Starts the host, which has nothing to do yet. `name` must not be a substring of another scene's name.
    async fn start_host(plane: ControlPlane, name: &str, options: Options) -> Result<Self> {
        let info = plane.info().clone();
        let seed = name
            .bytes()
            .fold(0, |seed, byte| mix(seed ^ u64::from(byte)));
        println!("{name}: the proxies have the seed {seed}");
        let kubernetes = Proxy::start_http(&info, &info.kubernetes.url, seed).await?;
        let vault = Proxy::start_http(&info, &info.vault.url, seed).await?;
        let mut store = Vec::new();
        for endpoint in &info.store.endpoints {
            store.push(Proxy::start_tcp(endpoint, seed).await?);
        }
        let client = info.client().await?;
        let namespace: Namespace = serde_json::from_value(json!({
            "metadata": {"name": name, "annotations": {"config.configurator.dev/region": "north"}}
        }))?;
        Api::all(client.clone())
            .create(&PostParams::default(), &namespace)
            .await?;
        let operator = Operator::new(&info)?;
        let token = operator
            .token(json!({"policies": ["root"], "display_name": name}))
            .await?;
        let vault_options = |url: String, auth| VaultOptions {
            prefix: name.to_owned(),
            timeout_seconds: 5,
            ca: Some(info.ca.clone()),
            ..VaultOptions::new(vec![url], auth)
        };
        let auth = options.auth.unwrap_or_else(|| VaultAuth::token(&*token));
        let prefix = format!("{name}/");
        let config = EtcdConfigStore::new(EtcdOptions {
            endpoints: store.iter().map(Proxy::url).collect(),
            timeout: Duration::from_secs(3),
            ..info.etcd_options(&prefix)
        });
        let servers = Servers {
            cluster: client.clone().into(),
            server: None,
            config: Arc::new(config),
            secrets: Arc::new(VaultSecretStore::with_clock(
                vault_options(vault.url(), auth),
                options.clock,
            )?),
        };
        let url = match options.is_api_proxied {
            true => kubernetes.url(),
            false => info.kubernetes.url.clone(),
        };
        let members: Vec<&str> = info.store.endpoints.iter().map(String::as_str).collect();
        let etcd = info.etcd(&members).await?;
        let revision = with_retries(async || revision(&mut etcd.clone()).await).await?;
        let etcd_requests = etcd_requests(&info).await?;
        let host_connection = connect_as_host(&info, &url, name).await?;
        let world = World::start_on(servers, |builder| {
            builder.client(host_connection).clock(options.clock)
        })
        .await?;
        world
            .configure("pod-config", |configurator| {
                configurator["metadata"]["name"] = name.into();
                configurator["spec"]["watch"]["namespaces"] = json!([name]);
                configurator["spec"]["retry"] = options.retry;
            })
            .await?;
        world.settled(&[name]).await?;
        let root = VaultAuth::token(info.vault.token.as_str());
        Ok(Self {
            secrets: VaultSecretStore::new(vault_options(info.vault.url.clone(), root))?,
            name: name.to_owned(),
            client,
            world,
            kubernetes,
            store,
            vault,
            operator,
            etcd,
            revision,
            etcd_requests,
            plane,
            baseline: None,
            info,
        })
    }

    /// Waits until the API responds again.
    pub async fn until_api_responds(&self) -> Result<()> {
        self.world
            .until("the API is back", || async {
                Ok(self
                    .pods()
                    .list_metadata(&ListParams::default().limit(1))
                    .await
                    .is_ok())
            })
            .await
    }

    /// Returns the token that the host used last, according to Vault's audit log.
    pub fn token(&self) -> Result<String> {
        let path = format!("secret/data/{}/", self.name);
        let events = audit_events(&self.info.vault.audit)?;
        let last = events.iter().rev().find(|event| {
            let request = &event["request"];
            let is_from_host = request["client_token"] != self.info.vault.token.as_str();
            is_from_host
                && request["path"]
                    .as_str()
                    .is_some_and(|found| found.starts_with(&path))
        });
        let token = last.and_then(|event| event["request"]["client_token"].as_str());
        Ok(token
            .context("the host has requested no secret")?
            .to_owned())
    }

    /// Returns the leader of the config store.
    pub async fn leader(&self) -> Result<String> {
        let mut etcd = self.etcd.clone();
        let leader = etcd.status().await?.leader();
        let members = etcd.member_list().await?;
        let found = members
            .members()
            .iter()
            .find(|member| member.id() == leader);
        Ok(found
            .context("the config store has no leader")?
            .name()
            .to_owned())
    }

    /// Waits until Vault no longer recognizes a token.
    pub async fn until_token_expired(&self, token: &str) -> Result<()> {
        self.world
            .until("the token expires", || async {
                let body = json!({"token": token});
                Ok(self
                    .operator
                    .write("auth/token/lookup", body)
                    .await
                    .is_err())
            })
            .await
    }

    /// Ends the fault.
    pub fn end_fault(&self) {
        for proxy in self.store.iter().chain([&self.kubernetes, &self.vault]) {
            proxy.set_mode(ConnectionMode::Open);
            proxy.set_rule(Rule::Forward);
        }
    }
}

/// Retries until the attempt succeeds or [`WAIT_TIMEOUT`] elapses. Use it for queries to servers that may be unavailable.
pub async fn with_retries<T>(attempt: impl AsyncFn() -> Result<T>) -> Result<T> {
    let trying = async {
        let mut polling = Polling::start();
        loop {
            match attempt().await {
                Ok(found) => return found,
                Err(_) => polling.pause().await,
            }
        }
    };
    match tokio::time::timeout(WAIT_TIMEOUT, trying).await {
        Ok(found) => Ok(found),
        Err(_) => attempt().await,
    }
}

/// Returns the name of a Pod.
pub fn pod(number: usize) -> String {
    format!("web-{number:02}")
}

/// Returns whether a key is a ledger record, the key that names the owner of the prefix, or the test's end marker.
fn is_internal_key(key: &str) -> bool {
    key.starts_with("ledger/")
        || key == "owner"
        || key == "end"
        || configurator_tests::world::is_revision_key(key)
}

/// Returns the host's connection to the API. Its user agent is `name`, which identifies it in the audit log.
async fn connect_as_host(info: &ConnectionInfo, url: &str, name: &str) -> Result<Cluster> {
    let kubeconfig = Kubeconfig::read_from(&info.kubernetes.kubeconfig)?;
    let mut config =
        kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
    config.cluster_url = url.parse()?;
    config
        .headers
        .push((header::USER_AGENT, HeaderValue::from_str(name)?));
    Ok(cluster::connect(&config)?)
}

/// Returns the latest revision.
pub async fn revision(etcd: &mut etcd_client::Client) -> Result<i64> {
    let response = etcd.get("none", None).await?;
    Ok(response.header().context("no header")?.revision())
}
