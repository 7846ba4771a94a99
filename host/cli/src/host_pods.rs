//! The options that select the Pods in which hosts run.

use anyhow::{Context as _, Result, anyhow, ensure};
use clap::Args;
use configurator_host::objects;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

/// The label of the Pods of the Helm chart and of the manifests.
const SELECTOR: &str = "app.kubernetes.io/name=configurator";

/// The Pods of the hosts. The defaults match the Helm chart.
#[derive(Args)]
pub struct HostPodsArgs {
    /// Namespace of the hosts' Pods.
    #[arg(long, value_name = "NAMESPACE", default_value = "configurator")]
    pub host_namespace: String,
    /// Label selector of the hosts' Pods.
    #[arg(
        long,
        value_name = "SELECTOR",
        default_value = SELECTOR
    )]
    host_selector: String,
    /// Container of the host in each Pod.
    #[arg(short, long, value_name = "NAME", default_value = "configurator")]
    pub container: String,
}

impl HostPodsArgs {
    /// Returns the API for Pods in the hosts' namespace.
    pub fn api(&self, client: &Client) -> Api<Pod> {
        Api::namespaced(client.clone(), &self.host_namespace)
    }

    /// Returns the names of the Pods.
    ///
    /// # Errors
    /// Fails if the request fails, or if no Pod matches.
    pub async fn names(&self, client: &Client) -> Result<Vec<String>> {
        let (namespace, selector) = (&self.host_namespace, &self.host_selector);
        let params = ListParams::default().labels(selector);
        let pods = self.api(client).list_metadata(&params).await;
        let pods = pods
            .map_err(|error| anyhow!(objects::describe_error(&error)))
            .context("cannot list the Pods of the hosts")?;
        ensure!(
            !pods.items.is_empty(),
            "no Pod in the namespace {namespace:?} matches {selector}; set --host-namespace or --host-selector"
        );
        Ok(pods.iter().map(|pod| pod.name_any()).collect())
    }
}

/// Returns the names of the hosts' Pods that should serve, and are not ready.
///
/// # Errors
/// Fails if the request fails.
pub async fn unready(client: &Client, namespace: &str) -> Result<Vec<String>> {
    let params = ListParams::default()
        .labels(SELECTOR)
        .fields("status.phase!=Succeeded,status.phase!=Failed");
    let pods = Api::<Pod>::namespaced(client.clone(), namespace)
        .list(&params)
        .await?;
    let unready = pods.iter().filter(|pod| {
        let mut conditions = pod
            .status
            .iter()
            .flat_map(|status| &status.conditions)
            .flatten();
        pod.metadata.deletion_timestamp.is_none()
            && !conditions.any(|one| one.type_ == "Ready" && one.status == "True")
    });
    Ok(unready.map(|pod| pod.name_any()).collect())
}
