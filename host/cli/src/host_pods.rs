//! The options that select the Pods in which hosts run.

use std::process::Command;

use anyhow::{Context as _, Result, anyhow, ensure};
use clap::Args;
use configurator_cluster::objects;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

use crate::connection::ConnectionArgs;

/// The label of the Pods of the Helm chart and of the manifests.
const SELECTOR: &str = "app.kubernetes.io/name=configurator";

/// The Pods of the hosts. The defaults match the Helm chart.
#[derive(Args, Clone)]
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
        Ok(self.pods(client).await?.iter().map(Pod::name_any).collect())
    }

    /// Returns the name of a Pod that runs, and is ready if any is.
    ///
    /// # Errors
    /// Fails if the request fails, or if no such Pod matches.
    pub async fn running(&self, client: &Client) -> Result<String> {
        let pods = self.pods(client).await?;
        let running = pods.iter().filter(|pod| {
            (pod.status.as_ref()).is_some_and(|status| status.phase.as_deref() == Some("Running"))
        });
        let best =
            running.min_by_key(|pod| (pod.metadata.deletion_timestamp.is_some(), !is_ready(pod)));
        best.map(Pod::name_any).with_context(|| {
            format!(
                "no Pod of a host runs in the namespace {:?}",
                self.host_namespace
            )
        })
    }

    /// Returns a command that runs this program in a Pod, with these options of `kubectl exec`. Add the program's arguments.
    ///
    /// # Errors
    /// Fails if the name is no name of a Pod, and so unsafe in a path or as an argument.
    pub fn exec(&self, cluster: &ConnectionArgs, pod: &str, options: &[&str]) -> Result<Command> {
        ensure!(
            pod.starts_with(char::is_alphanumeric) && !pod.contains('/'),
            "the name of the Pod is invalid"
        );
        let mut kubectl = cluster.kubectl("exec");
        kubectl.arg(pod).args(options);
        kubectl.args([
            "--namespace",
            &self.host_namespace,
            "--container",
            &self.container,
            "--",
            "configurator",
        ]);
        Ok(kubectl)
    }

    async fn pods(&self, client: &Client) -> Result<Vec<Pod>> {
        let (namespace, selector) = (&self.host_namespace, &self.host_selector);
        let params = ListParams::default().labels(selector);
        let pods = self.api(client).list(&params).await;
        let pods = pods
            .map_err(|error| anyhow!(objects::describe_error(&error)))
            .context("cannot list the Pods of the hosts")?;
        ensure!(
            !pods.items.is_empty(),
            "no Pod in the namespace {namespace:?} matches {selector}; set --host-namespace or --host-selector"
        );
        Ok(pods.items)
    }
}

fn is_ready(pod: &Pod) -> bool {
    let mut conditions = pod
        .status
        .iter()
        .flat_map(|status| &status.conditions)
        .flatten();
    conditions.any(|one| one.type_ == "Ready" && one.status == "True")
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
    let unready = pods
        .iter()
        .filter(|pod| pod.metadata.deletion_timestamp.is_none() && !is_ready(pod));
    Ok(unready.map(|pod| pod.name_any()).collect())
}
