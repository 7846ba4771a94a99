//! A host behind proxies, its end state, and the requests that the servers logged for it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use configurator_core::backoff::mix;
use configurator_core::time::Timestamp;
use configurator_etcd::{EtcdConfigStore, EtcdOptions};
use configurator_host::clock::{Clock, SystemClock};
use configurator_host::cluster::{self, Cluster};
use configurator_host::objects;
use configurator_host::sinks::secretstore::SecretStore;
use configurator_tests::controlplane::{
    ConnectionInfo, ControlPlane, ControlPlaneOptions, RESPONSE_TIMEOUT,
};
use configurator_tests::operator::Operator;
use configurator_tests::proxy::{ConnectionMode, Proxy, Rule};
use configurator_tests::world::{Servers, WAIT_TIMEOUT, World};
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use etcd_client::{EventType, GetOptions, WatchOptions};
use http::{HeaderValue, header};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Pod};
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::sync::{Mutex, MutexGuard, OnceCell};

/// The number of Pods in a scene.
pub const PODS: usize = 40;
/// The Pods that are changed.
const CHANGED: std::ops::Range<usize> = 0..10;
/// The Pods that are deleted.
const DELETED: std::ops::Range<usize> = 30..35;
/// The number of configured Pods at which the host is in the middle of its work.
const MID_WORK_PODS: usize = 4;
/// Longer than all backoffs of a scene combined.
const BEYOND_ALL_BACKOFFS: Duration = Duration::from_secs(1);
/// The time allowed to converge to the fault-free state after the fault ends.
const CONVERGENCE_TIMEOUT: Duration = Duration::from_secs(30);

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
    /// The config store's revision before anything was written.
    revision: i64,
    /// The number of transactions that each member of the config store had received at that point.
    etcd_requests: Vec<Option<usize>>,
    secrets: VaultSecretStore,
    guard: Option<MutexGuard<'static, ()>>,
}

/// A lock that allows one host at a time on the shared servers, because a host runs every Configurator that it finds.
static SHARED: Mutex<()> = Mutex::const_new(());

/// The options of a scene.
pub struct Options {
    /// True if the host reaches the API through the HTTP proxy. Otherwise it connects directly.
    pub is_api_proxied: bool,
    /// The host's Vault login. Defaults to a separate token that does not expire.
    pub auth: Option<VaultAuth>,
    /// The host's clock.
    pub clock: ShiftedClock,
    /// The retries of the Configurator.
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

/// The end state of a scene, normalized for comparison across scenes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    /// The data of every ConfigMap.
    config_maps: BTreeMap<String, String>,
    /// Every key of the config store with its value, excluding the host's ledger.
    keys: BTreeMap<String, String>,
    /// The pods that have a secret.
    secrets: Vec<String>,
}

/// A host's activity according to the servers' logs.
#[derive(Debug, Clone)]
pub struct Activity {
    /// Requests to the API, including those that the proxy refused.
    pub kubernetes: usize,
    /// Requests to Vault, including those that the proxy refused.
    pub vault: usize,
    /// Transactions that etcd received, both reads and writes.
    pub etcd_requests: usize,
    /// Transactions that changed the config store.
    pub transactions: usize,
    /// The successful changes, with the number of times each was sent.
    pub changes: BTreeMap<String, usize>,
}

/// A scene without a fault.
pub struct Baseline {
    pub outcome: Outcome,
    pub activity: Activity,
}

/// Returns the fault-free scene, which runs once per process.
pub async fn baseline() -> Result<&'static Baseline> {
    static BASELINE: OnceCell<Baseline> = OnceCell::const_new();
    BASELINE
        .get_or_try_init(|| async {
            let info = ControlPlane::shared().await?;
            let _guard = SHARED.lock().await;
            let scene = Scene::start(info, "quiet", Options::default()).await?;
            scene.create().await?;
            scene.until("every pod is configured", PODS, None).await?;
            scene.change().await?;
            scene
                .until("the changes are applied", PODS, Some(CHANGED.len()))
                .await?;
            scene.delete().await?;
            let remaining = PODS - DELETED.len();
            scene
                .until("the deleted Pods are cleaned up", remaining, None)
                .await?;
            let outcome = scene.outcome().await?;
            assert_eq!(outcome.secrets.len(), remaining);
            let activity = scene.activity().await?;
            println!("without a fault: {activity}");
            scene.world.stop().await?;
            Ok(Baseline { outcome, activity })
        })
        .await
}

impl Scene {
    /// Waits for exclusive use of the shared servers, and starts the host on them.
    pub async fn on_shared(name: &str, options: Options) -> Result<Self> {
        Box::pin(baseline()).await?;
        let guard = SHARED.lock().await;
        let info = ControlPlane::shared().await?;
        let mut scene = Self::start(info, name, options).await?;
        scene.guard = Some(guard);
        Ok(scene)
    }

    /// Waits for exclusive use of the servers that may be paused and killed, and starts the host on them.
    pub async fn on_disruptable(name: &str, options: Options) -> Result<(Self, ControlPlane)> {
        static LOCK: Mutex<()> = Mutex::const_new(());
        Box::pin(baseline()).await?;
        let guard = LOCK.lock().await;
        let plane = disruptable_servers().await?;
        let mut scene = Self::start(plane.info().clone(), name, options).await?;
        scene.guard = Some(guard);
        Ok((scene, plane))
    }

    /// Starts the host, which has nothing to do yet. `name` must not be a substring of another scene's name.
    async fn start(info: ConnectionInfo, name: &str, options: Options) -> Result<Self> {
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
        // Delete the leftovers of an earlier scene. In the first scene the kind does not exist yet.
        if let Ok(configurators) = objects::api(
            &client,
            "configurator.dev/v1alpha1",
            "ClusterConfigurator",
            "",
        )
        .await
        {
            configurators
                .delete_collection(&DeleteParams::default(), &ListParams::default())
                .await?;
        }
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
        for member in &members {
            // A member that was killed may still be restarting.
            with_retries(async || revision(&mut info.etcd(&[member]).await?).await).await?;
        }
        let mut etcd = info.etcd(&members).await?;
        let revision = revision(&mut etcd).await?;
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
            guard: None,
            info,
        })
    }

    /// Creates, changes and deletes pods, without waiting for anything.
    pub async fn work(&self) -> Result<()> {
        self.create().await?;
        self.change_and_delete().await
    }

    /// Gives the host all Pods at once, so that it cannot keep pace with their creation. Returns when it has started on them.
    pub async fn start_work(&self) -> Result<()> {
        let api = self
            .world
            .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
            .await?;
        let suspend = async |suspend: bool| {
            let patch = json!({"spec": {"suspend": suspend}});
            api.patch(&self.name, &PatchParams::default(), &Patch::Merge(&patch))
                .await
        };
        let generation = json!(suspend(true).await?.metadata.generation);
        self.world
            .until("the Configurator is suspended", || async {
                let found = api.get(&self.name).await?.data;
                Ok(found["status"]["observedGeneration"] == generation)
            })
            .await?;
        self.create().await?;
        suspend(false).await?;
        self.until_configured(MID_WORK_PODS).await
    }

    /// Changes pods, and deletes others.
    pub async fn change_and_delete(&self) -> Result<()> {
        self.change().await?;
        self.delete().await
    }

    /// Waits until `number` Pods have a ConfigMap.
    pub async fn until_configured(&self, number: usize) -> Result<()> {
        self.world
            .until("enough Pods are configured", || async {
                let params = ListParams::default();
                let found = self.config_maps().list_metadata(&params).await?;
                // One ConfigMap belongs to the cluster itself.
                Ok(found.items.len() > number)
            })
            .await
    }

    /// Waits until the host has marked this sink unavailable for longer than all backoffs combined.
    pub async fn outlasts_every_backoff(&self, sink: &str) -> Result<()> {
        let parked = format!("configurator_sink_parked{{sink=\"{sink}\"}} 1");
        let is_parked = || {
            self.world
                .metric("configurator_sink_parked")
                .contains(&parked)
        };
        self.world
            .until("the sink is marked unavailable", || async {
                Ok(is_parked())
            })
            .await?;
        tokio::time::sleep(BEYOND_ALL_BACKOFFS).await;
        Ok(())
    }

    /// Waits until a server that responds with refusals has delayed objects for longer than all backoffs combined.
    pub async fn delays_outlast_every_backoff(&self) -> Result<()> {
        let is_delayed = || {
            let objects = self.world.metric("configurator_objects");
            let mut delayed = objects
                .lines()
                .filter(|line| line.contains(&self.name) && line.contains("state=\"delayed\""));
            delayed.any(|line| !line.ends_with(" 0"))
        };
        self.world
            .until("delayed objects", || async { Ok(is_delayed()) })
            .await?;
        tokio::time::sleep(BEYOND_ALL_BACKOFFS).await;
        Ok(())
    }

    /// Creates the pods.
    pub async fn create(&self) -> Result<()> {
        for number in 0..PODS {
            self.create_pod(number).await?;
        }
        Ok(())
    }

    /// Creates one Pod.
    pub async fn create_pod(&self, number: usize) -> Result<()> {
        let pod: Pod = serde_json::from_value(json!({
            "metadata": {"name": pod(number), "annotations": {"config.configurator.dev/level": "low"}},
            "spec": {"containers": [{"name": "c", "image": "nginx:1"}]},
        }))?;
        self.pods().create(&PostParams::default(), &pod).await?;
        Ok(())
    }

    async fn change(&self) -> Result<()> {
        let patch = json!({"metadata": {"annotations": {"config.configurator.dev/level": "high"}}});
        for number in CHANGED {
            self.pods()
                .patch(&pod(number), &PatchParams::default(), &Patch::Merge(&patch))
                .await?;
        }
        Ok(())
    }

    async fn delete(&self) -> Result<()> {
        for number in DELETED {
            // Delete immediately, because a terminating Pod counts as another change.
            let at_once = DeleteParams::default().grace_period(0);
            self.pods().delete(&pod(number), &at_once).await?;
        }
        Ok(())
    }

    fn pods(&self) -> Api<Pod> {
        Api::namespaced(self.client.clone(), &self.name)
    }

    /// Returns the ConfigMaps that the host creates.
    pub fn config_maps(&self) -> Api<ConfigMap> {
        Api::namespaced(self.client.clone(), &self.name)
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

    /// Returns how often the host has listed its Pods, streamed or paged, according to the audit log.
    pub fn lists(&self) -> Result<usize> {
        let events = audit_events(&self.info.kubernetes.audit)?;
        let is_streamed = |event: &Value| {
            let uri = event["requestURI"].as_str().unwrap_or_default();
            event["stage"] == "ResponseStarted" && uri.contains("sendInitialEvents=true")
        };
        let is_list = |event: &&Value| {
            event["userAgent"] == self.name.as_str()
                && event["objectRef"]["resource"] == "pods"
                && (event["verb"] == "list" || is_streamed(event))
        };
        Ok(events.iter().filter(is_list).count())
    }

    /// Returns how many of the host's requests got this status, according to the audit log.
    pub fn responses_with_status(&self, status: u16) -> Result<usize> {
        let events = audit_events(&self.info.kubernetes.audit)?;
        let matches = |event: &&Value| {
            event["userAgent"] == self.name.as_str() && event["responseStatus"]["code"] == status
        };
        Ok(events.iter().filter(matches).count())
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

    /// Ends the fault, waits for the fault-free state, and compares the servers' logs with those of the fault-free scene. `lost` is the
    /// number of responses that the fault may have lost. Their requests may have been sent again.
    pub async fn converges(&self, lost: usize) -> Result<()> {
        let baseline = Box::pin(baseline()).await?;
        self.end_fault();
        let start = tokio::time::Instant::now();
        let mut last = None;
        let waiting = async {
            loop {
                // A server that has just restarted may still refuse requests.
                match self.outcome().await {
                    Ok(outcome) if outcome == baseline.outcome => return,
                    Ok(outcome) => last = Some(Ok(difference(&baseline.outcome, &outcome))),
                    Err(error) => last = Some(Err(error)),
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        if tokio::time::timeout(CONVERGENCE_TIMEOUT, waiting)
            .await
            .is_err()
        {
            anyhow::bail!(
                "{}: the state differs from the fault-free state: {last:#?}; {:?}",
                self.name,
                self.world.report()
            );
        }
        let elapsed = start.elapsed();
        self.world
            .settled_within(&[&self.name], CONVERGENCE_TIMEOUT)
            .await?;
        let activity = with_retries(async || self.activity().await).await?;
        println!(
            "{}: converged {elapsed:?} after the fault ended: {activity}",
            self.name
        );
        self.check(&activity, baseline, lost);
        let failures = self.failures().await?;
        assert!(failures.is_empty(), "{}: {failures:#?}", self.name);
        Ok(())
    }

    fn check(&self, activity: &Activity, baseline: &Baseline, lost: usize) {
        let name = &self.name;
        let expected = &baseline.activity;
        assert!(
            activity.kubernetes <= 2 * expected.kubernetes,
            "{name}: too many requests: {activity}; without a fault: {expected}"
        );
        assert!(
            activity.vault <= 2 * expected.vault,
            "{name}: too many requests: {activity}; without a fault: {expected}"
        );
        assert!(
            activity.etcd_requests <= 2 * expected.etcd_requests,
            "{name}: too many requests: {activity}; without a fault: {expected}"
        );
        let surplus: Vec<_> = activity
            .changes
            .iter()
            .filter_map(|(change, times)| {
                let mut expected = expected.changes.get(change).copied().unwrap_or_default();
                // A deleted Pod is terminating first. That state gets a run only sometimes, because the Pod may disappear earlier.
                if expected > 0 && DELETED.clone().any(|number| change.contains(&pod(number))) {
                    expected = expected.max(2);
                }
                Some((
                    change,
                    times.checked_sub(expected).filter(|excess| *excess > 0)?,
                ))
            })
            .collect();
        let sum: usize = surplus.iter().map(|(_, excess)| *excess).sum();
        assert!(
            sum <= lost,
            "{name}: changed more than without a fault: {surplus:#?}"
        );
    }

    /// Returns the permanent failures from the Configurator's status.
    pub async fn failures(&self) -> Result<Vec<Value>> {
        let configurators = self
            .world
            .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
            .await?;
        let configurator = configurators.get(&self.name).await?;
        let failures = configurator.data.pointer("/status/failures");
        let failures = failures.and_then(Value::as_array);
        Ok(failures.cloned().unwrap_or_default())
    }

    /// Returns the current state.
    pub async fn outcome(&self) -> Result<Outcome> {
        let config_maps = self.config_maps().list(&ListParams::default()).await?;
        let config_maps = config_maps
            .into_iter()
            .filter(|map| map.name_any().ends_with("-config"))
            .map(|map| (map.name_any(), json!(map.data).to_string()))
            .collect();
        let prefix = format!("{}/", self.name);
        let options = GetOptions::new().with_prefix();
        let found = self.etcd.clone().get(prefix, Some(options)).await?;
        let keys = found
            .kvs()
            .iter()
            .map(|pair| (self.stored(pair.key()), self.stored(pair.value())))
            .filter(|(key, _)| !is_internal_key(key))
            .collect();
        let mut secrets = Vec::new();
        for number in 0..PODS {
            let secret = format!("pod-{}.{}", self.name, pod(number));
            if self.secrets.get(&secret).await?.is_some() {
                secrets.push(pod(number));
            }
        }
        Ok(Outcome {
            config_maps,
            keys,
            secrets,
        })
    }

    /// Waits until there are ConfigMaps and entries for `pods` Pods, `changed` of them are changed, and no work is in progress.
    pub async fn until(&self, what: &str, pods: usize, changed: Option<usize>) -> Result<()> {
        self.world
            .until(what, || async {
                let outcome = self.outcome().await?;
                let is_changed = |data: &&String| data.contains("high");
                let high = outcome.config_maps.values().filter(is_changed).count();
                let is_entry = |key: &&String| key.starts_with("resources/");
                let entries = outcome.keys.keys().filter(is_entry).count();
                Ok(outcome.config_maps.len() == pods
                    && entries == pods
                    && outcome.secrets.len() == pods
                    && changed.is_none_or(|changed| high == changed))
            })
            .await?;
        self.world.settled_within(&[&self.name], WAIT_TIMEOUT).await
    }

    /// Masks the parts of a text that differ between scenes: the name and the uids.
    fn normalize(&self, text: &str) -> String {
        mask_random_ids(&text.replace(&self.name, "SCENE"))
    }

    /// Masks a key or value of the config store in the same way, and strips the prefix.
    fn stored(&self, bytes: &[u8]) -> String {
        let text = String::from_utf8_lossy(bytes);
        let prefix = format!("{}/", self.name);
        self.normalize(text.strip_prefix(&prefix).unwrap_or(&text))
    }

    /// Returns the host's activity according to the servers' logs.
    pub async fn activity(&self) -> Result<Activity> {
        let mut changes = BTreeMap::new();
        let mut kubernetes = self.kubernetes.refused();
        for event in audit_events(&self.info.kubernetes.audit)? {
            let is_watch = event["verb"] == "watch";
            let stage = if is_watch {
                "ResponseStarted"
            } else {
                "ResponseComplete"
            };
            if event["userAgent"] != self.name.as_str() || event["stage"] != stage {
                continue;
            }
            kubernetes += 1;
            let is_change = ["create", "update", "patch", "delete"]
                .iter()
                .any(|verb| event["verb"] == *verb);
            let code = event["responseStatus"]["code"].as_u64().unwrap_or_default();
            // The host writes statuses and Events itself, so they do not count.
            let is_from_run = event["objectRef"]["resource"] == "configmaps";
            if is_change && is_from_run && code < 300 {
                let change = format!(
                    "{} {} {}",
                    event["verb"], event["requestURI"], event["requestObject"]
                );
                *changes.entry(self.normalize(&change)).or_default() += 1;
            }
        }
        let mut vault = self.vault.refused();
        for event in audit_events(&self.info.vault.audit)? {
            let request = &event["request"];
            let is_from_host = request["client_token"] != self.info.vault.token.as_str()
                && event.to_string().contains(&self.name);
            if event["type"] != "response" || !is_from_host {
                continue;
            }
            vault += 1;
            let path = request["path"].as_str().unwrap_or_default();
            let is_change = path.starts_with("secret/") && request["operation"] != "read";
            if is_change && event["error"].is_null() {
                let change = format!(
                    "vault {} {path} {}",
                    request["operation"], request["data"]["options"]
                );
                *changes.entry(self.normalize(&change)).or_default() += 1;
            }
        }
        let etcd_requests = etcd_requests(&self.info).await?;
        let etcd_requests = etcd_requests
            .iter()
            .zip(&self.etcd_requests)
            .map(|(now, before)| {
                let now = now.unwrap_or_default();
                // The counter of a killed member restarts from zero.
                now.checked_sub(before.unwrap_or_default()).unwrap_or(now)
            });
        let etcd_requests = etcd_requests.sum();
        let transactions = self.transactions(&mut changes).await?;
        Ok(Activity {
            kubernetes,
            vault,
            etcd_requests,
            transactions,
            changes,
        })
    }

    /// Collects every change under the host's prefix from etcd's history. Returns the number of transactions that caused them.
    async fn transactions(&self, changes: &mut BTreeMap<String, usize>) -> Result<usize> {
        let mut etcd = self.etcd.clone();
        let end = revision(&mut etcd).await?;
        let last = format!("{}/end", self.name);
        let options = WatchOptions::new()
            .with_prefix()
            .with_start_revision(self.revision + 1);
        let mut watch = etcd.watch(format!("{}/", self.name), Some(options)).await?;
        etcd.put(last.as_str(), "", None).await?;
        let mut transactions = std::collections::BTreeSet::new();
        loop {
            let response = watch.message().await?.context("the watch ended")?;
            for event in response.events() {
                let pair = event.kv().context("an event without a key")?;
                if pair.key() == last.as_bytes() {
                    if pair.mod_revision() > end {
                        return Ok(transactions.len());
                    }
                    continue;
                }
                transactions.insert(pair.mod_revision());
                let key = String::from_utf8_lossy(pair.key()).into_owned();
                let value = String::from_utf8_lossy(pair.value());
                let change = match event.event_type() {
                    EventType::Put => format!("put {key} {value}"),
                    EventType::Delete => format!("delete {key}"),
                };
                *changes.entry(self.normalize(&change)).or_default() += 1;
            }
        }
    }
}

impl std::fmt::Display for Activity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{} requests to the API, {} to Vault, {} to etcd, {} etcd transactions",
            self.kubernetes, self.vault, self.etcd_requests, self.transactions
        )
    }
}

/// Returns servers that may be paused and killed. A test that does so must restart them.
async fn disruptable_servers() -> Result<ControlPlane> {
    static DISRUPTABLE: OnceCell<ControlPlane> = OnceCell::const_new();
    let plane = DISRUPTABLE.get_or_try_init(|| async {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        // The pipe belongs to the runtime that created it, and each test has its own runtime. This runtime outlives all of them.
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()
                .unwrap();
            runtime.block_on(async {
                let options = ControlPlaneOptions {
                    stores: 3,
                    ..ControlPlaneOptions::default()
                };
                let _ = sender.send(ControlPlane::start(&options).await);
                std::future::pending::<()>().await;
            });
        });
        receiver.await?
    });
    Ok(plane.await?.clone())
}

/// Retries until the attempt succeeds. Use it for queries to servers that may be unavailable.
pub async fn with_retries<T>(attempt: impl AsyncFn() -> Result<T>) -> Result<T> {
    let trying = async {
        loop {
            match attempt().await {
                Ok(found) => return found,
                Err(_) => tokio::time::sleep(Duration::from_millis(50)).await,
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

/// Returns whether a key is the host's own, such as its ledger or the owner of the prefix.
fn is_internal_key(key: &str) -> bool {
    key.starts_with("ledger/") || key == "owner" || key == "end"
}

fn difference(expected: &Outcome, found: &Outcome) -> Vec<String> {
    let describe = |outcome: &Outcome| -> Vec<String> {
        let maps = outcome.config_maps.iter().chain(&outcome.keys);
        let maps = maps.map(|(key, value)| format!("{key} = {value}"));
        let secrets = outcome.secrets.iter().map(|pod| format!("secret of {pod}"));
        maps.chain(secrets).collect()
    };
    let (expected, found) = (describe(expected), describe(found));
    let missing = expected.iter().filter(|line| !found.contains(line));
    let surplus = found.iter().filter(|line| !expected.contains(line));
    missing
        .map(|line| format!("missing: {line}"))
        .chain(surplus.map(|line| format!("not expected: {line}")))
        .collect()
}

/// Masks the parts of a text that differ between runs: uids, and the `life` field of ledger records.
fn mask_random_ids(text: &str) -> String {
    const UID: &str = "[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}";
    let replaced = |pattern: &str, text: &str, mask: &str| {
        let pattern = regex::Regex::new(pattern).unwrap();
        pattern.replace_all(text, mask).into_owned()
    };
    replaced(
        "\"life\":[0-9]+",
        &replaced(UID, text, "UID"),
        "\"life\":LIFE",
    )
}

/// Reads the events of an audit log. The last line may be incomplete.
fn audit_events(path: &std::path::Path) -> Result<Vec<Value>> {
    let text = std::fs::read_to_string(path)?;
    Ok(text
        .lines()
        .filter_map(|line| serde_json::from_str(line).ok())
        .collect())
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

/// Returns the number of transactions that each member of the config store has received, from its metrics. Only hosts send transactions,
/// which they also use for reads. The entry of an unavailable member is `None`.
async fn etcd_requests(info: &ConnectionInfo) -> Result<Vec<Option<usize>>> {
    let ca = reqwest::Certificate::from_pem(&std::fs::read(&info.ca)?)?;
    let mut identity = std::fs::read(&info.store.cert)?;
    identity.extend(std::fs::read(&info.store.key)?);
    let http = reqwest::Client::builder()
        .tls_certs_only([ca])
        .identity(reqwest::Identity::from_pem(&identity)?)
        .timeout(RESPONSE_TIMEOUT)
        .no_proxy()
        .build()?;
    let mut etcd_requests = Vec::new();
    for endpoint in &info.store.endpoints {
        let Ok(response) = http.get(format!("{endpoint}/metrics")).send().await else {
            etcd_requests.push(None);
            continue;
        };
        let text = response.error_for_status()?.text().await?;
        let handled = text.lines().filter(|line| {
            line.starts_with("grpc_server_handled_total") && line.contains("grpc_method=\"Txn\"")
        });
        let counts = handled.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok());
        etcd_requests.push(Some(counts.sum::<f64>() as usize));
    }
    Ok(etcd_requests)
}

/// Returns the latest revision.
pub async fn revision(etcd: &mut etcd_client::Client) -> Result<i64> {
    let response = etcd.get("none", None).await?;
    Ok(response.header().context("no header")?.revision())
}
