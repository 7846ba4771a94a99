//! A database Cluster: its creation, a planned change, and a deletion that keeps a retained Backup.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Result, ensure};
use configurator_cli::plan_text::PlanText;
use configurator_host::apiserver::Store;
use configurator_host::apiserver::{ApiServer, ApiServerOptions};
use configurator_host::objects::text;
use configurator_host::observer::NoObserver;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_host::resource::key_of;
use configurator_host::sinks::ObjectRef;
use configurator_host::sinks::configstore::EmbeddedConfigStore;
use configurator_host::sinks::secretstore::{EmbeddedSecretStore, SealingKey};
use configurator_host::workloads;
use kube::api::{DeleteParams, ListParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::{Demo, Servers, title};

const VERSION: &str = "clusters.configurator.dev/v1alpha1";
const FILES: [&str; 5] = [
    "cluster/crd.yaml",
    "component/crd.yaml",
    "cluster/example/definitions.yaml",
    "cluster/configurator.yaml",
    "component/configurator.yaml",
];

pub async fn show(workspace: &Path, modules: &Path) -> Result<()> {
    title("A database Cluster comes up, on a new embedded API with simulated Nodes");
    let demo = Demo::start(modules, in_memory().await?, NoObserver).await?;
    workloads::install(&demo.client).await?;
    for file in FILES {
        demo.apply_file(&workspace.join("configurators").join(file))
            .await?;
    }
    demo.apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}))
        .await?;
    roll_out(&demo, &cluster("7.2.0", 2)).await?;

    title("`configurator plan` shows an upgrade and a third replica before they happen");
    let changed = cluster("7.10.0", 3);
    plan(&demo, Subject::Applied(vec![changed.clone()])).await?;
    roll_out(&demo, &changed).await?;

    title("The deletion of the Cluster keeps the retained Backup, as the plan predicts");
    let clusters = demo.api(VERSION, "Cluster").await?;
    let orders = clusters.get("orders").await?;
    for (name, policy) in [("daily", "Delete"), ("yearly", "Retain")] {
        demo.apply(&json!({
            "apiVersion": VERSION, "kind": "Backup",
            "metadata": {"name": name, "namespace": "shop", "labels": {"clusters.configurator.dev/cluster-uid": orders.uid()}},
            "spec": {"backupPolicyName": "orders-data-store", "deletionPolicy": policy},
        })).await?;
    }
    plan(&demo, Subject::Deleted(vec![key_of(&orders)])).await?;
    clusters.delete("orders", &DeleteParams::default()).await?;
    demo.until(
        "the Cluster is gone, and the Backup `yearly` remains",
        || async {
            Ok(clusters.get_opt("orders").await?.is_none()
                && names(&demo, VERSION, "Backup").await? == "yearly")
        },
    )
    .await?;
    demo.stop().await
}

async fn in_memory() -> Result<Servers> {
    let server =
        ApiServer::open(Store::memory(), ApiServerOptions::new(jiff::Timestamp::now)).await?;
    Ok(Servers {
        client: Client::new(server, "default"),
        has_controllers: true,
        config: Arc::new(EmbeddedConfigStore::memory()),
        secrets: Arc::new(EmbeddedSecretStore::memory(&SealingKey::random()?)),
    })
}

fn cluster(version: &str, replicas: u32) -> Value {
    json!({
        "apiVersion": VERSION, "kind": "Cluster", "metadata": {"name": "orders", "namespace": "shop"},
        "spec": {"clusterDef": "store", "terminationPolicy": "WipeOut", "componentSpecs": [{"name": "data", "serviceVersion": version, "replicas": replicas}]},
    })
}

async fn roll_out(demo: &Demo, cluster: &Value) -> Result<()> {
    demo.apply(cluster).await?;
    let clusters = demo.api(VERSION, "Cluster").await?;
    demo.until("the Cluster is Running", || async {
        let found = clusters.get("orders").await?;
        let observed = found
            .data
            .pointer("/status/observedGeneration")
            .and_then(Value::as_i64);
        Ok(
            observed == found.metadata.generation
                && text(&found.data, "/status/phase") == "Running",
        )
    })
    .await?;
    anstream::println!("Pods: {}", names(demo, "v1", "Pod").await?);
    Ok(())
}

async fn plan(demo: &Demo, subject: Subject) -> Result<()> {
    let preview = demo
        .previewer
        .plan(PreviewRequest::new(
            ObjectRef::cluster_scoped("cluster"),
            subject,
        ))
        .await?;
    anstream::print!(
        "{}",
        PlanText {
            preview: &preview,
            is_wide: false
        }
    );
    ensure!(!preview.has_errors(), "the plan has errors");
    Ok(())
}

async fn names(demo: &Demo, api_version: &str, kind: &str) -> Result<String> {
    let all = demo
        .api(api_version, kind)
        .await?
        .list(&ListParams::default())
        .await?;
    Ok(Vec::from_iter(all.iter().map(|object| object.name_any())).join(" "))
}
