//! The tutorials that deploy an operator, on real servers.

use std::fs;

use anyhow::{Context as _, Result};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::operator::Operator;
use configurator_tests::registry::RegistryServer;
use configurator_tests::{guests, guide, tutorial};
use serde_json::json;

use crate::deploy::cluster::{Cluster, file};
use crate::deploy::node::Node;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_production_tutorial_works() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::default()).await;
    let info = &cluster.info;
    let registry = RegistryServer::start().await?;
    prepare_vault(&cluster).await?;
    let mut node = Node::new(&cluster, "configurator")?;
    let setup = format!(
        "export KUBECONFIG={kubeconfig:?} PATH={kubectl:?}:{helm:?}:$PATH
        REGISTRY={registry} ETCD={etcd} VAULT={vault} CHART={chart:?}
        VAULT_TOKEN={token}
        cat {ca:?} {registry_ca:?} > ca.crt; cp {cert:?} tls.crt; cp {key:?} tls.key",
        kubeconfig = info.kubernetes.kubeconfig,
        kubectl = node.programs(),
        helm = guests::cache()?.join("bin"),
        registry = registry.address,
        etcd = info.store.endpoints[0],
        vault = info.vault.url,
        token = info.vault.token,
        chart = file("deploy/helm/configurator"),
        ca = info.ca,
        registry_ca = registry.ca,
        cert = info.store.cert,
        key = info.store.key,
    );
    let tutorial =
        tokio::task::spawn_blocking(move || tutorial::check_after(&setup, "to-production"));
    let result = tokio::select! {
        result = tutorial => result?.map(drop),
        result = node.run() => result,
    };
    let logs = node.logs();
    result.with_context(|| logs.join("\n"))?;
    assert!(logs.len() >= 6, "{logs:?}");
    for log in logs {
        assert!(
            !log.contains("forbidden") && !log.contains(r#""ERROR""#),
            "{log}"
        );
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_first_tutorial_deploys_its_operator() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::default()).await;
    let mut node = Node::new(&cluster, "configurator")?;
    let setup = format!(
        "export KUBECONFIG={kubeconfig:?} PATH={kubectl:?}:{helm:?}:$PATH
        REGISTRY=registry.invalid CHART={chart:?}",
        kubeconfig = cluster.info.kubernetes.kubeconfig,
        kubectl = node.programs(),
        helm = guests::cache()?.join("bin"),
        chart = file("deploy/helm/configurator"),
    );
    let page = tutorial::page("docs/tutorials/first-operator.md")?;
    let handler = tutorial::section(&page, "4. Read another object")?;
    let (operator, _) = handler.split_once("```console").context("no commands")?;
    let text = format!("{operator}{}", tutorial::section(&page, "6. Deploy it")?);
    let tutorial =
        tokio::task::spawn_blocking(move || guide::check("first-deployment", &setup, &text));
    let result = tokio::select! {
        result = tutorial => result?,
        result = node.run() => result,
    };
    result.with_context(|| node.logs().join("\n"))
}

#[test]
fn the_readme_installs_with_the_commands_of_the_tutorial() -> Result<()> {
    let page = tutorial::page("docs/tutorials/to-production.md")?;
    let tested = tutorial::blocks(&page, "sh").replace("\"$CHART\"", "deploy/helm/configurator");
    let readme = tutorial::blocks(&tutorial::page("README.md")?, "sh");
    assert!(readme.contains("helm upgrade --install"), "{readme}");
    for command in readme.lines() {
        assert!(tested.lines().any(|line| line == command), "{command}");
    }
    Ok(())
}

/// Sets up the Kubernetes login, with the policy from the documentation.
async fn prepare_vault(cluster: &Cluster) -> Result<()> {
    let info = &cluster.info;
    cluster.kubectl("create serviceaccount vault --namespace default", "");
    cluster.kubectl(
        "create clusterrolebinding vault --clusterrole system:auth-delegator --serviceaccount default:vault",
        "",
    );
    let page = tutorial::page("docs/how-to/stores.md")?;
    let policy = json!({"policy": tutorial::blocks(&page, "hcl")});
    let config = json!({
        "kubernetes_host": info.kubernetes.url,
        "kubernetes_ca_cert": fs::read_to_string(&info.ca)?,
        "token_reviewer_jwt": cluster.token("default", "vault"),
        "disable_local_ca_jwt": true,
    });
    let role = json!({
        "bound_service_account_names": ["configurator"],
        "bound_service_account_namespaces": ["configurator"],
        "token_policies": ["configurator"],
    });
    let vault = Operator::new(info)?;
    vault.write("sys/policies/acl/configurator", policy).await?;
    vault.write("auth/kubernetes/config", config).await?;
    vault
        .write("auth/kubernetes/role/configurator", role)
        .await?;
    Ok(())
}
