//! The end state of a scene (one test's host and Pods), and its comparison with a fault-free baseline.

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_resource::ClusterConfigurator;
use configurator_sinks::secretstore::SecretStore as _;
use configurator_tests::controlplane::ControlPlane;
use configurator_tests::polling::Polling;
use configurator_tests::world::WAIT_TIMEOUT;
use etcd_client::GetOptions;
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, ListParams};
use regex::Regex;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::activity::Activity;
use super::{CHANGED, DELETED, Options, PODS, Scene, is_internal_key, pod, with_retries};

/// The end state of a scene, normalized for comparison across scenes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The data of every ConfigMap.
    config_maps: BTreeMap<String, String>,
    /// Every key of the config store with its value, excluding the host's ledger.
    keys: BTreeMap<String, String>,
    /// The Pods that have a secret.
    secrets: Vec<String>,
}

/// A scene without a fault.
#[derive(Serialize, Deserialize)]
pub struct Baseline {
    pub outcome: Outcome,
    pub activity: Activity,
}

/// Returns the fault-free scene. The first test runs it on its `plane`, and leaves the result in the folder of the shared servers.
pub async fn baseline(plane: &ControlPlane) -> Result<Baseline> {
    let shared = ControlPlane::shared().await?;
    let _lock = shared.lock("baseline").await?;
    let file = shared.dir.join("baseline.json");
    if !file.exists() {
        std::fs::write(&file, serde_json::to_vec(&run_without_fault(plane).await?)?)?;
    }
    Ok(serde_json::from_slice(&std::fs::read(file)?)?)
}

async fn run_without_fault(plane: &ControlPlane) -> Result<Baseline> {
    let scene = Scene::start_host(plane.clone(), "quiet", Options::default()).await?;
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
    let outcome = with_retries(async || scene.outcome().await).await?;
    assert_eq!(outcome.secrets.len(), remaining);
    let activity = with_retries(async || scene.activity().await).await?;
    println!("without a fault: {activity}");
    scene.world.stop().await?;
    let configurators: Api<ClusterConfigurator> = Api::all(scene.client);
    configurators
        .delete(&scene.name, &DeleteParams::default())
        .await?;
    Ok(Baseline { outcome, activity })
}

impl Scene {
    /// Ends the fault, waits for the fault-free state, and compares the servers' logs with those of the fault-free scene. `lost` is the
    /// number of responses that the fault may have lost. The host may have resent their requests.
    pub async fn converges(&self, lost: usize) -> Result<()> {
        let baseline = self
            .baseline
            .as_ref()
            .context("the scene has no baseline")?;
        // Only the full tier checks how fast the host converges, because that depends on the load of the machine.
        let timeout = Duration::from_secs(configurator_tiers::cases(180, 30));
        self.end_fault();
        let start = tokio::time::Instant::now();
        let mut last = None;
        let waiting = async {
            let mut polling = Polling::start();
            loop {
                // A server that has just restarted may still refuse requests.
                match self.outcome().await {
                    Ok(outcome) if outcome == baseline.outcome => return,
                    Ok(outcome) => last = Some(Ok(difference(&baseline.outcome, &outcome))),
                    Err(error) => last = Some(Err(error)),
                }
                polling.pause().await;
            }
        };
        if tokio::time::timeout(timeout, waiting).await.is_err() {
            anyhow::bail!(
                "{}: the state differs from the fault-free state: {last:#?}; {:?}",
                self.name,
                self.world.report()
            );
        }
        let elapsed = start.elapsed();
        self.world.settled_within(&[&self.name], timeout).await?;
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
        // Without a fault, the cache answers each run's read of its Namespace. While the watch is broken, the server does.
        let cached_reads = PODS + CHANGED.len() + DELETED.len();
        assert!(
            activity.kubernetes <= 2 * (expected.kubernetes + cached_reads),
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
            // A revision has the creation time of its scene.
            .filter(|(change, _)| !change.contains("/revision/last "))
            .filter_map(|(change, times)| {
                let mut expected = expected.changes.get(change).copied().unwrap_or_default();
                // A deleted Pod first enters the terminating state. The host does not always start a run for that state, because the Pod
                // may disappear earlier.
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
            .map(|pair| {
                (
                    self.normalize_stored(pair.key()),
                    self.normalize_stored(pair.value()),
                )
            })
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

    /// Waits until `pods` Pods have a ConfigMap, an entry and a secret, `changed` ConfigMaps have the new value, and no work is in
    /// progress.
    pub async fn until(
        &self,
        description: &str,
        pods: usize,
        changed: Option<usize>,
    ) -> Result<()> {
        self.world
            .until(description, || async {
                let outcome = with_retries(async || self.outcome().await).await?;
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
    pub fn normalize(&self, text: &str) -> String {
        mask_random_ids(&text.replace(&self.name, "SCENE"))
    }

    /// Strips the prefix from a key or value of the config store, and [normalizes](Self::normalize) the rest.
    fn normalize_stored(&self, bytes: &[u8]) -> String {
        let text = String::from_utf8_lossy(bytes);
        let prefix = format!("{}/", self.name);
        self.normalize(text.strip_prefix(&prefix).unwrap_or(&text))
    }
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

/// Masks the parts of a text that differ between runs: uids, and the `nonce` field of ledger records.
fn mask_random_ids(text: &str) -> String {
    static UID: LazyLock<Regex> =
        LazyLock::new(|| Regex::new("[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}").unwrap());
    static NONCE: LazyLock<Regex> = LazyLock::new(|| Regex::new("\"nonce\":[0-9]+").unwrap());
    let text = UID.replace_all(text, "UID");
    NONCE.replace_all(&text, "\"nonce\":NONCE").into_owned()
}
