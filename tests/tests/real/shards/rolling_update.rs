//! The probes of a new replica that lacks something, beside one that works.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use anyhow::{Context as _, Result};
use configurator_resource::definitions;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::program::{Program, Running};
use configurator_tests::webhooks::{self, free_address, manifest};
use configurator_tests::world::{WAIT_TIMEOUT, apply};
use configurator_tests::{guests, polling};
use serde_json::json;

use crate::deploy::cluster::Cluster;

const OK: &str = "ok\n";
const HELD: &str = "another replica serves";
const BOUNDED: &str = "at the latest";

struct Replica {
    process: Running,
    probes: SocketAddr,
    modules: tempfile::TempDir,
}

impl Replica {
    fn start(cluster: &Cluster, token: &str, registered: SocketAddr) -> Result<Self> {
        let (modules, probes) = (tempfile::tempdir()?, free_address()?);
        let kubeconfig = modules.path().join("kubeconfig");
        std::fs::write(&kubeconfig, cluster.kubeconfig("default", token))?;
        let program = Program::new("run")
            .args(&format!(
                "--shards 1 --cluster-store --metrics-listen {probes} --kubeconfig"
            ))
            .arg(kubeconfig)
            .arg("--modules")
            .arg(modules.path())
            .env("CONFIGURATOR_MODULE_COPIES", modules.path().join("copies"));
        let process = webhooks::serving(program, free_address()?, registered).start()?;
        Ok(Self {
            process,
            probes,
            modules,
        })
    }

    /// Provides a module that is too large for the store, so that each replica needs the file.
    fn provide_module(&self) -> Result<()> {
        let mut module = std::fs::read(guests::folder()?.join("webhooks.wasm"))?;
        // A custom section of 16 MiB
        module.extend([0, 0x80, 0x80, 0x80, 0x08]);
        module.resize(module.len() + (16 << 20), 0);
        let [next, file] = ["next", "webhooks.wasm"].map(|name| self.modules.path().join(name));
        std::fs::write(&next, module)?;
        Ok(std::fs::rename(next, file)?)
    }

    /// Waits until the body at a path contains all parts.
    async fn until(&self, path: &str, parts: &[&str]) -> Result<()> {
        configurator_network::ensure_crypto_provider();
        let client = reqwest::Client::builder().no_proxy().build()?;
        let mut body = String::new();
        let waited = polling::until(path, WAIT_TIMEOUT, async || {
            if let Ok(response) = client
                .get(format!("http://{}{path}", self.probes))
                .send()
                .await
            {
                body = response.text().await?;
            }
            Ok(parts.iter().all(|part| body.contains(part)))
        })
        .await;
        waited.with_context(|| format!("expected {parts:?} in: {body}\n{}", self.process.stderr()))
    }

    async fn until_probes(&self, parts: &[&str]) -> Result<()> {
        self.until("/readyz/webhooks", parts).await?;
        self.until("/readyz", parts).await
    }
}

/// Returns a cluster with a replica that serves a webhook, and the address that the replicas register.
async fn serving() -> Result<(Cluster, Replica, SocketAddr)> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    for definition in definitions() {
        apply(&cluster.client, &definition).await?;
    }
    let address = free_address()?;
    let old = Replica::start(&cluster, &cluster.info.kubernetes.token, address)?;
    old.provide_module()?;
    old.until_probes(&[OK]).await?;
    let mut configurator = manifest("configurator.yaml")?;
    configurator["spec"]["watch"] = json!({"apiVersion": "v1", "kind": "PodTemplate"});
    configurator["spec"]["webhooks"] = json!({"validate": {"handler": "validate"}});
    apply(&cluster.client, &configurator).await?;
    old.until("/metrics", &[r#"type="Ready",status="True""#])
        .await?;
    Ok((cluster, old, address))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_waits_for_the_module_of_a_served_webhook() -> Result<()> {
    let (cluster, old, address) = serving().await?;
    let start = || Replica::start(&cluster, &cluster.info.kubernetes.token, address);
    let (first, second) = (start()?, start()?);
    for new in [&first, &second] {
        new.until_probes(&["the webhooks of widgets", HELD]).await?;
    }
    first
        .until("/metrics", &[r#"{reason="WebhooksNotLoaded"} 1"#])
        .await?;
    let holders = || {
        cluster.kubectl(
            "get leases -n default -l configurator.dev/ring -o jsonpath={..holderIdentity}",
            "",
        )
    };
    let until_hosts = async |number: usize| {
        polling::until("the hosts have their Leases", WAIT_TIMEOUT, async || {
            Ok(BTreeSet::from_iter(holders().split_whitespace()).len() == number)
        })
        .await
    };
    until_hosts(1).await?;
    old.until("/metrics", &["configurator_shards 1"]).await?;
    old.process.signal("TERM")?;
    until_hosts(2).await?;
    first.until_probes(&[BOUNDED]).await?;
    // One of them stands by.
    for new in [&first, &second] {
        new.provide_module()?;
        new.until_probes(&[OK]).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_waits_for_any_configurator_that_another_runs() -> Result<()> {
    let (cluster, old, address) = serving().await?;
    cluster.kubectl(
        r#"patch clusterconfigurator widgets --type merge -p {"spec":{"webhooks":null}}"#,
        "",
    );
    let new = Replica::start(&cluster, &cluster.info.kubernetes.token, address)?;
    new.until_probes(&["widgets, which another host runs", HELD])
        .await?;
    old.until("/metrics", &["configurator_shards 1"]).await?;
    new.provide_module()?;
    new.until_probes(&[OK]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_first_readiness_needs_leases_and_a_token() -> Result<()> {
    let (cluster, old, address) = serving().await?;
    let grant = async |verbs: &[&str]| {
        let groups = [
            "",
            "configurator.dev",
            "apiextensions.k8s.io",
            "admissionregistration.k8s.io",
            "rbac.authorization.k8s.io",
        ];
        let rules = json!([
            {"apiGroups": groups, "resources": ["*"], "verbs": ["*"]},
            {"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": verbs},
        ]);
        let role = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "new"}, "rules": rules});
        apply(&cluster.client, &role).await
    };
    grant(&["delete"]).await?;
    cluster.kubectl("create serviceaccount new -n default", "");
    cluster.kubectl(
        "create clusterrolebinding new --clusterrole new --serviceaccount default:new",
        "",
    );
    let new = Replica::start(&cluster, &cluster.token("default", "new"), address)?;
    new.provide_module()?;
    new.until_probes(&["cannot list", HELD]).await?;
    old.process.signal("STOP")?;
    new.until_probes(&["cannot list", BOUNDED]).await?;
    old.process.signal("CONT")?;
    new.until_probes(&["cannot list", HELD]).await?;
    grant(&["get", "list", "watch", "create"]).await?;
    new.until_probes(&["cannot patch", HELD]).await?;
    new.until("/metrics", &[r#"{reason="LeasesForbidden"} 1"#])
        .await?;
    grant(&["*"]).await?;
    new.until_probes(&[OK]).await?;
    new.until("/metrics", &[r#"{reason="LeasesForbidden"} 0"#])
        .await?;

    cluster.kubectl("delete serviceaccount new -n default", "");
    new.until(
        "/metrics",
        &[
            r#"{reason="Unauthorized"} 1"#,
            r#"{reason="LeasesUnavailable"} 1"#,
        ],
    )
    .await?;
    new.until("/readyz/webhooks", &[OK]).await
}
