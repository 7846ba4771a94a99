//! Many database Clusters on one host. The benchmark reports each Component as running, so that it measures only the Configurator
//! `cluster`.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_core::run::{Call, Run};
use configurator_guest::module::Module;
use configurator_host::observer::RunObserver;
use configurator_tests::guests;
use configurator_tests::world::{StoreLocation, World, read};
use futures::{StreamExt as _, TryStreamExt as _};
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, DynamicObject, Patch, PatchParams};
use kube::runtime::wait::await_condition;
use kube::runtime::watcher;
use serde_json::json;
use tokio_util::task::AbortOnDropHandle;

use crate::measure::{cpu_time, median};
use crate::row;

const CLUSTERS: usize = 200;
const CHANGES: usize = 11;
const DELETIONS: usize = 50;
/// The pause after a change. It is long enough for the resulting member changes to trigger another run.
const PAUSE: Duration = Duration::from_millis(2500);
const TIMEOUT: Duration = Duration::from_secs(600);
const VERSION: &str = "clusters.configurator.dev/v1alpha1";
const DELETION_ORDER: [&str; 7] = ["proxy", "data", "data", "data", "data", "cache", "meta"];
const DEFINITION: &str = "
apiVersion: clusters.configurator.dev/v1alpha1
kind: ClusterDefinition
metadata: {name: large}
spec:
  topologies:
    - name: large
      components: [{name: meta, definition: store-7}, {name: cache, definition: proxy}, {name: proxy, definition: proxy}]
      shardings: [{name: data, definition: store}]
      orders: {provision: [meta, cache, data, proxy], terminate: [proxy, data, cache, meta]}
";

/// Records the name of the Cluster that each reconcile is for.
#[derive(Clone, Default)]
struct Reconciles(Arc<Mutex<Vec<String>>>);

impl RunObserver for Reconciles {
    fn before_call(&self, run: &Run, call: &Call, _: &Module) {
        if call.handler == "assure-meta" {
            self.0
                .lock()
                .unwrap()
                .push(run.members()[0].key.name.clone());
        }
    }
}

/// The group names of each Cluster's deleted Components, in order of deletion.
type Deleted = Arc<Mutex<BTreeMap<String, Vec<String>>>>;

pub async fn measure(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let (reconciles, deleted) = (Reconciles::default(), Deleted::default());
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.observer(reconciles.clone())
    })
    .await?;
    for file in [
        "cluster/crd.yaml",
        "component/crd.yaml",
        "cluster/example/definitions.yaml",
    ] {
        world
            .apply_yaml(&read(
                &guests::workspace().join("configurators").join(file),
            )?)
            .await?;
    }
    world.apply_yaml(DEFINITION).await?;
    world
        .configure("cluster", |object| {
            object["spec"]["watch"]["resyncPeriod"] = json!("0s")
        })
        .await?;
    let components = world.objects(VERSION, "Component", "").await?;
    let _reporting =
        AbortOnDropHandle::new(tokio::spawn(report_running(components, deleted.clone())));
    let clusters = world.objects(VERSION, "Cluster", "").await?;
    let names: Vec<String> = (0..CLUSTERS).map(|number| format!("db-{number}")).collect();
    let start = Instant::now();
    for name in &names {
        let spec = json!({"clusterDef": "large", "topology": "large", "terminationPolicy": "Delete", "shardings": [{"name": "data", "shards": 4}]});
        world.apply(&json!({"apiVersion": VERSION, "kind": "Cluster", "metadata": {"name": name}, "spec": spec})).await?;
    }
    for name in &names {
        wait_for(&clusters, name, is_running).await?;
    }
    row(
        &format!("{CLUSTERS} Clusters of 3 components and 4 shards become Running"),
        &format!("{:.1?}", start.elapsed()),
    );
    let take = || std::mem::take(&mut *reconciles.0.lock().unwrap());
    while !take().is_empty() {
        tokio::time::sleep(PAUSE).await;
    }

    let (mut totals, mut per_reconcile) = (Vec::new(), Vec::new());
    let patch =
        Patch::Merge(json!({"spec": {"componentSpecs": [{"name": "cache", "replicas": 2}]}}));
    for name in &names[..CHANGES] {
        let cpu = cpu_time();
        clusters
            .patch(name, &PatchParams::default(), &patch)
            .await?;
        tokio::time::sleep(PAUSE).await;
        let (total, owners) = ((cpu_time() - cpu).as_secs_f64() * 1e3, take());
        ensure!(
            is_running(Some(&clusters.get(name).await?)),
            "{name} has not settled"
        );
        ensure!(
            owners.iter().all(|owner| owner == name),
            "a change of {name} has reconciled {owners:?}"
        );
        totals.push(total);
        per_reconcile.push(total / owners.len() as f64);
    }
    figures.push((
        "cluster cpu per reconcile, with the API, ms".into(),
        median(per_reconcile),
    ));
    figures.push((
        "cluster cpu from one change to Running, with the API, ms".into(),
        median(totals),
    ));

    let start = Instant::now();
    let params = DeleteParams::default();
    futures::future::try_join_all(
        names[..DELETIONS]
            .iter()
            .map(|name| clusters.delete(name, &params)),
    )
    .await?;
    for name in &names[..DELETIONS] {
        wait_for(&clusters, name, |cluster| cluster.is_none()).await?;
    }
    let elapsed = start.elapsed();
    tokio::time::sleep(PAUSE).await;
    let deleted = deleted.lock().unwrap().clone();
    ensure!(
        deleted.len() == DELETIONS && deleted.values().all(|order| *order == DELETION_ORDER),
        "{deleted:?}"
    );
    row(
        &format!("{DELETIONS} of them are deleted at once, each following its deletion order"),
        &format!("{elapsed:.1?}"),
    );
    world.kill().await
}

fn is_running(cluster: Option<&DynamicObject>) -> bool {
    cluster.is_some_and(|cluster| {
        is_observed(cluster) && text(&cluster.data, "/status/phase") == "Running"
    })
}

fn is_observed(object: &DynamicObject) -> bool {
    object.data["status"]["observedGeneration"].as_i64() == object.metadata.generation
}

async fn wait_for(
    api: &Api<DynamicObject>,
    name: &str,
    condition: fn(Option<&DynamicObject>) -> bool,
) -> Result<()> {
    tokio::time::timeout(TIMEOUT, await_condition(api.clone(), name, condition)).await??;
    Ok(())
}

async fn report_running(components: Api<DynamicObject>, deleted: Deleted) -> Result<()> {
    let mut events = watcher(components.clone(), watcher::Config::default()).boxed();
    while let Some(event) = events.try_next().await? {
        match event {
            watcher::Event::Apply(component) | watcher::Event::InitApply(component)
                if !is_observed(&component) && component.metadata.deletion_timestamp.is_none() =>
            {
                let status = json!({"status": {"phase": "Running", "observedGeneration": component.metadata.generation}});
                components
                    .patch_status(
                        &component.name_any(),
                        &PatchParams::default(),
                        &Patch::Merge(status),
                    )
                    .await?;
            }
            watcher::Event::Delete(component) => {
                let [cluster, group] = ["instance", "component"]
                    .map(|label| component.labels()[&format!("app.kubernetes.io/{label}")].clone());
                deleted
                    .lock()
                    .unwrap()
                    .entry(cluster)
                    .or_default()
                    .push(group);
            }
            _ => {}
        }
    }
    Ok(())
}
