//! `configurator run --kubeconfig` without a configured store.

use std::fs;

use anyhow::Result;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::proxy::{Proxy, Rule};

use super::scene::Scene;
use crate::deploy::cluster::{Cluster, rbac};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_host_stays_in_memory_only_if_the_cluster_denies_access() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    let mut scene = Scene::new(&cluster).await;
    let (kubeconfig, workload, modules) = (
        scene.path("kubeconfig"),
        scene.path("workload.yaml"),
        guests::folder()?,
    );
    let host = || {
        Program::new("run")
            .arg("--kubeconfig")
            .arg(&kubeconfig)
            .arg("--modules")
            .arg(&modules)
    };

    // An administrator starts a host during an outage.
    let server = &cluster.info.kubernetes;
    let proxy = Proxy::start_http(&cluster.info, &server.url, 0).await?;
    proxy.set_rule(Rule::Refuse {
        percent: 100,
        statuses: &[500],
        retry_after: None,
    });
    fs::write(
        &kubeconfig,
        cluster
            .kubeconfig("default", &server.token)
            .replace(&server.url, &proxy.url()),
    )?;
    scene.hosts.push(host().arg("-f").arg(&workload).start()?);
    scene.hosts[0].until_stderr("not available yet")?;
    proxy.set_rule(Rule::Forward);
    scene.hosts[0].until_printed("objects applied")?;
    scene.create("a", &["shop"], 1);
    scene.finish_rollout("1", 1).await;
    // The tenant has no roles yet, so the log has denials.
    scene.hosts.clear();

    // Another user lacks only the permissions for the store, and has another default namespace.
    cluster.kubectl(
        "create serviceaccount configurator --namespace configurator",
        "",
    );
    cluster.kubectl("apply -f -", &rbac(&[&workload], ""));
    fs::write(
        &kubeconfig,
        cluster.kubeconfig(
            "kube-public",
            &cluster.token("configurator", "configurator"),
        ),
    )?;
    let in_memory = host().env("CONFIGURATOR_KEYS_IN_MEMORY", "true").start()?;
    in_memory.until_stderr("configurator rbac --cluster-store")?;
    in_memory.until_stderr("a restart loses the state key")?;
    in_memory.until_printed("something other than a host")?;
    scene.shell(
        r#"kubectl wait --for 'jsonpath={.status.conditions[?(@.type=="Durable")].reason}=StateInMemory' clusterconfigurator/shops clusterconfigurator/orders"#,
    );
    // Without `--separate`, the remedy would replace the roles of the Configurators.
    let statuses = cluster.kubectl("get clusterconfigurators --output json", "");
    assert!(
        statuses.contains("rbac --cluster-store --separate`"),
        "{statuses}"
    );
    drop(in_memory);

    // A host that must use the store waits for the permissions.
    scene.hosts.push(host().arg("--cluster-store").start()?);
    scene.hosts[0].until_stderr("the cluster store needs permission")?;
    cluster.kubectl("apply -f -", &rbac(&[&workload], "--cluster-store"));
    scene.begin_rollout("2", 1).await;
    scene.stop("KILL");
    scene.hosts.push(host().start()?);
    scene.finish_rollout("2", 1).await;
    let statuses = cluster.kubectl("get clusterconfigurators --output yaml", "");
    assert!(!statuses.contains("StateInMemory"), "{statuses}");
    let leases = || {
        cluster.kubectl(
            "get leases --namespace configurator --selector configurator.dev/ring --output name",
            "",
        )
    };
    assert_ne!(leases(), "");
    scene.stop("TERM");
    assert_eq!(leases(), "");
    Ok(())
}
