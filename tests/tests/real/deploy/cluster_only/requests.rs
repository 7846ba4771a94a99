//! The requests for Secrets in the audit log, under the printed roles.

use std::fs;

use anyhow::Result;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::program::Program;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{DeleteParams, ListParams};
use kube::{Api, ResourceExt as _};
use serde_json::Value;

use super::scene::{NAMESPACE, Scene};
use crate::deploy::cluster::{Cluster, rbac};

/// Returns the name in each request of a host for Secrets, and checks that the server has denied none.
fn requests(cluster: &Cluster) -> Result<Vec<Value>> {
    let log = fs::read_to_string(&cluster.info.kubernetes.audit)?;
    let events = log
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok());
    Ok(events
        .filter(|event| {
            event["objectRef"]["resource"] == "secrets"
                && event["user"]["username"] == "system:serviceaccount:configurator:configurator"
        })
        .inspect(|event| assert_ne!(event["responseStatus"]["code"], 403, "{event}"))
        .map(|event| event["objectRef"]["name"].clone())
        .collect())
}

async fn until_secret(cluster: &Cluster, id: &str) -> String {
    let api = Api::<Secret>::namespaced(cluster.client.clone(), NAMESPACE);
    let mut found = None;
    cluster
        .until(id, async || {
            let mut all = api.list(&ListParams::default()).await.unwrap().into_iter();
            found = all.find(|secret| {
                secret.data.is_some() && secret.annotations()["configurator.dev/id"] == id
            });
            found.is_some()
        })
        .await;
    found.unwrap().name_any()
}

/// Deletes a password, and waits until a poll has noticed it.
async fn until_polled(cluster: &Cluster) -> Result<()> {
    let name = until_secret(cluster, "g1-shop-0-password").await;
    let api = Api::<Secret>::namespaced(cluster.client.clone(), NAMESPACE);
    api.delete(&name, &DeleteParams::default()).await?;
    until_secret(cluster, "g1-shop-0-password").await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_host_polls_the_store_only_without_the_verb_watch() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions {
        audit: true,
        ..ControlPlaneOptions::API
    })
    .await;
    let mut scene = Scene::new(&cluster).await;
    let (kubeconfig, workload, modules) = (
        scene.path("kubeconfig"),
        scene.path("workload.yaml"),
        guests::folder()?,
    );
    fs::write(
        &workload,
        fs::read_to_string(&workload)?.replace("sets: {", "sets: {pollInterval: 1s, "),
    )?;
    scene.shell(
        "kubectl create namespace configurator; kubectl create serviceaccount configurator --namespace configurator
        configurator crds | kubectl apply --server-side -f -; kubectl wait --for condition=Established crd --all
        kubectl apply --server-side -f workload.yaml; kubectl wait --for condition=Established crd --all",
    );
    let store = rbac(&[], "--cluster-store --separate");
    cluster.kubectl("apply -f -", &rbac(&[&workload], ""));
    cluster.kubectl("apply -f -", &store);
    fs::write(
        &kubeconfig,
        cluster.kubeconfig(NAMESPACE, &cluster.token(NAMESPACE, "configurator")),
    )?;
    let host = || {
        Program::new("run")
            .args("--shards 1 --kubeconfig")
            .arg(&kubeconfig)
            .arg("--modules")
            .arg(&modules)
            .start()
    };
    scene.hosts.push(host()?);

    // A set costs 10 requests, and reads its history once more if its run has waited for a member. The first set includes the start of
    // the host, and a late event costs further reads.
    let mut costs = Vec::new();
    while costs.len() < 3 || !matches!(costs.last(), Some(10 | 11)) {
        assert!(costs.len() < 12, "{costs:?}");
        let (before, sets) = (requests(&cluster)?.len(), costs.len() + 1);
        scene.create(&format!("g{sets}"), &["shop"], 1);
        scene.finish_rollout("1", sets).await;
        costs.push(requests(&cluster)?.len() - before);
    }

    let idle = [
        until_secret(&cluster, "g2-shop-0-password").await,
        until_secret(&cluster, "members/secret/g2-shop-0-password").await,
    ]
    .map(Value::from);
    let reads_idle_set = async || {
        until_polled(&cluster).await?;
        let before = requests(&cluster)?.len();
        until_polled(&cluster).await?;
        until_polled(&cluster).await?;
        anyhow::Ok(
            requests(&cluster)?[before..]
                .iter()
                .any(|name| idle.contains(name)),
        )
    };
    assert!(!reads_idle_set().await?);

    scene.stop("TERM");
    let earlier = store.replace(
        "  - list\n  - update\n  - watch\n",
        "  - list\n  - update\n",
    );
    cluster.kubectl("apply -f -", &earlier);
    scene.hosts.push(host()?);
    scene.hosts[0].until_stderr("may not watch secrets in the namespace configurator")?;
    assert!(reads_idle_set().await?);
    Ok(())
}
