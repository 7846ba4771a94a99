//! Kills hosts (`kill -9`) before and after every write of a set during creation, update, prune and deletion. The end state must be
//! the same as without kills.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Result;
use configurator_resource::object_set::ObjectSet;
use configurator_tests::configurator;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::crash_points::ApiRequest;
use configurator_tests::crashing_host::CrashingHost;
use configurator_tests::world::StoreLocation;
use configurator_tiers::cases;
use http::Method;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, DeleteParams, ListParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::sets::scene::{entry, entry_after};

const NAMESPACE: &str = "kills";

mod a_set_survives_every_kill {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn embedded() -> Result<()> {
        let servers = StoreLocation::default().open().await?;
        a_set_survives_every_kill(servers.cluster.client).await
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn real() -> Result<()> {
        // Each host runs every Configurator in the API, so this test needs its own control plane.
        let plane = ControlPlane::start(&ControlPlaneOptions::CLUSTER).await?;
        a_set_survives_every_kill(plane.info().client().await?).await
    }
}

async fn a_set_survives_every_kill(client: Client) -> Result<()> {
    // A small set has every kind of write that a large one has.
    let (entries, kept, min_kills) = cases((3, 1, 15), (40, 10, 200));
    let stage = Arc::new(AtomicUsize::new(0));
    let current = stage.clone();
    let hosts = CrashingHost::new(client.clone(), move |request| {
        crash_point(request, current.load(Ordering::Relaxed))
    })
    .await?;
    hosts
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}))
        .await?;
    let foreign = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "foreign", "namespace": NAMESPACE}, "data": {"text": "1"},
    });
    hosts.apply(&foreign).await?;
    hosts.apply(&declaration()).await?;
    let maps: Api<ConfigMap> = Api::namespaced(client.clone(), NAMESPACE);
    let before = maps.get("foreign").await?.resource_version();

    hosts.apply(&owner("1", entries)).await?;
    hosts
        .until(async || is_ready(&client, "1", entries).await)
        .await?;
    let created = uids(&maps).await?;
    stage.store(1, Ordering::Relaxed);
    hosts.apply(&owner("2", entries)).await?;
    hosts
        .until(async || is_ready(&client, "2", entries).await)
        .await?;
    assert_eq!(uids(&maps).await?, created, "no member was created again");
    stage.store(2, Ordering::Relaxed);
    hosts.apply(&owner("2", kept)).await?;
    hosts
        .until(async || is_ready(&client, "2", kept).await)
        .await?;
    stage.store(3, Ordering::Relaxed);
    maps.delete("shop", &DeleteParams::default()).await?;
    let kills = hosts
        .until(async || Ok(maps.get_opt("shop").await?.is_none()))
        .await?;

    let sets: Api<ObjectSet> = Api::namespaced(client.clone(), NAMESPACE);
    assert!(sets.list(&ListParams::default()).await?.items.is_empty());
    assert_eq!(members(&maps).await?, Vec::<ConfigMap>::new());
    assert_eq!(maps.get("foreign").await?.resource_version(), before);
    let path = |name: &str| format!("/api/v1/namespaces/{NAMESPACE}/configmaps/{name}");
    let mut effects = hosts.points.effects();
    effects.retain(|effect, _| effect.contains("/configmaps/"));
    let once = (0..entries).flat_map(|index| {
        let path = path(&name_of(index));
        [
            (format!("created {path}"), 1),
            (format!("deleted {path}"), 1),
        ]
    });
    assert_eq!(effects, once.collect::<BTreeMap<String, usize>>());
    println!("{kills} kills");
    assert!(kills >= min_kills, "{kills} kills");
    Ok(())
}

/// Returns the crash point for a write of the set or its owner.
fn crash_point(request: &ApiRequest<'_>, stage: usize) -> Option<String> {
    let ApiRequest { method, path, .. } = request;
    let is_in_namespace = path.contains(&format!("/namespaces/{NAMESPACE}/"));
    let is_event = path.contains("/events");
    let is_write = *method != Method::GET;
    (is_in_namespace && is_write && !is_event).then(|| format!("{stage} {method} {path}"))
}

fn declaration() -> Value {
    let watch = json!({
        "apiVersion": "v1", "kind": "ConfigMap", "namespaces": [NAMESPACE],
        "labelSelector": {"matchLabels": {"has": "set"}},
    });
    let verbs = ["get", "apply", "delete", "watch"];
    let capabilities = json!({"kubernetes": [{
        "apiGroups": [""], "resources": ["configmaps"], "namespaces": [NAMESPACE], "verbs": verbs,
    }]});
    let script = json!({"desiredAt": "/data/set"});
    let mut object = configurator::scripted("kills", watch, script, capabilities);
    object["spec"]["sets"] = json!({"maxPrunePercent": 100});
    // With higher concurrency, some writes would finish before the test kills their host.
    object["spec"]["concurrency"] = json!(1);
    object
}

fn name_of(index: usize) -> String {
    format!("part-{index}")
}

fn owner(text: &str, entries: usize) -> Value {
    // Each entry depends on the entry this many positions earlier.
    let chains = cases(2, 8);
    let entries = (0..entries).map(|index| match index.checked_sub(chains) {
        None => entry(&name_of(index), text),
        Some(before) => entry_after(&name_of(index), text, &[&name_of(before)]),
    });
    let set = json!({"entries": entries.collect::<Vec<Value>>()});
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "shop", "namespace": NAMESPACE, "labels": {"has": "set"}},
        "data": {"set": set.to_string()},
    })
}

async fn members(maps: &Api<ConfigMap>) -> Result<Vec<ConfigMap>> {
    let selector = ListParams::default().labels("applyset.kubernetes.io/part-of");
    Ok(maps.list(&selector).await?.items)
}

async fn uids(maps: &Api<ConfigMap>) -> Result<BTreeMap<String, Option<String>>> {
    let members = members(maps).await?.into_iter();
    Ok(members
        .map(|member| (member.name_any(), member.uid()))
        .collect())
}

/// Returns whether the set has `entries` members, all with this text, and its status reports them as ready.
async fn is_ready(client: &Client, text: &str, entries: usize) -> Result<bool> {
    let maps: Api<ConfigMap> = Api::namespaced(client.clone(), NAMESPACE);
    let members = members(&maps).await?;
    let has_text = |member: &ConfigMap| {
        let data = member.data.as_ref();
        data.and_then(|data| data.get("text")).map(String::as_str) == Some(text)
    };
    if members.len() != entries || !members.iter().all(has_text) {
        return Ok(false);
    }
    let sets: Api<ObjectSet> = Api::namespaced(client.clone(), NAMESPACE);
    let sets = sets.list(&ListParams::default()).await?;
    let statuses = sets.items.iter().filter_map(|set| set.status.as_ref());
    let mut states = statuses.map(|status| (status.state.as_str(), status.ready));
    Ok(states.next() == Some(("Ready", u32::try_from(entries)?)))
}
