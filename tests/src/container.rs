//! Exec and logs for the Pods of a real control plane with KWOK. A command runs on this computer, without a sandbox.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::Api;
use kube::api::PostParams;
use serde_json::{Value, json};

use crate::controlplane::ConnectionInfo;
use crate::world::{apply, until};

/// The only Node that has an address.
const NODE: &str = "loopback";

/// The programs and the logs of one container. Changes take effect at once.
pub struct Container {
    folder: PathBuf,
}

impl Container {
    /// Creates a container without programs, and with an empty log. Its Pod need not exist yet.
    ///
    /// # Errors
    /// Fails if its folder cannot be written.
    pub fn new(info: &ConnectionInfo, namespace: &str, pod: &str, name: &str) -> Result<Self> {
        let mut folder = info.dir.clone();
        folder.extend(["containers", namespace, pod, name]);
        fs::create_dir_all(folder.join("bin"))?;
        fs::write(folder.join("log"), "")?;
        Ok(Self { folder })
    }

    /// Returns the working folder of the container's commands.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Adds a program that runs this shell script.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn add_script(&self, name: &str, script: &str) -> Result<()> {
        let file = self.folder.join("bin").join(name);
        fs::write(&file, format!("#!/bin/sh\n{script}\n"))?;
        Ok(fs::set_permissions(
            file,
            fs::Permissions::from_mode(0o700),
        )?)
    }

    /// Replaces the log with lines that have the current time.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn set_log(&self, text: &str) -> Result<()> {
        self.write_log("log", text)
    }

    /// Replaces the log of the container's previous instance.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn set_previous_log(&self, text: &str) -> Result<()> {
        self.write_log("previous.log", text)
    }

    fn write_log(&self, file: &str, text: &str) -> Result<()> {
        let now = Timestamp::now();
        let lines = text.lines().map(|line| format!("{now} stdout F {line}\n"));
        Ok(fs::write(self.folder.join(file), String::from_iter(lines))?)
    }
}

/// Creates a Pod in an existing namespace, and waits until it runs. Each container has `sh`, `cat` and `echo`.
///
/// # Errors
/// Fails if the plane has no KWOK, or the API refuses the Pod.
pub async fn start_pod<const N: usize>(
    info: &ConnectionInfo,
    namespace: &str,
    pod: &str,
    names: [&str; N],
) -> Result<[Container; N]> {
    let mut containers = Vec::new();
    for name in names {
        let container = Container::new(info, namespace, pod, name)?;
        for program in ["bin/sh", "bin/cat", "bin/echo"] {
            symlink(Path::new("/").join(program), container.folder.join(program))?;
        }
        containers.push(container);
    }
    let specs = Vec::from(names.map(|name| json!({"name": name, "image": "none"})));
    let object = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": namespace, "name": pod},
        "spec": {"nodeName": NODE, "containers": specs},
    });
    create_node(info).await?;
    apply(&info.client().await?, &object).await?;
    schedule(info, namespace, pod).await?;
    containers.try_into().ok().context("a container is missing")
}

/// Waits for a Pod that a controller creates, binds it to the Node that serves exec and logs, and waits until it runs.
///
/// Use a private plane, because other tests bind all Pods of the shared one.
///
/// # Errors
/// Fails if the plane has no KWOK, or the Pod does not appear.
pub async fn schedule(info: &ConnectionInfo, namespace: &str, name: &str) -> Result<()> {
    create_node(info).await?;
    let pods: Api<Pod> = Api::namespaced(info.client().await?, namespace);
    let binding = json!({"apiVersion": "v1", "kind": "Binding", "metadata": {"name": name}, "target": {"name": NODE}});
    until(&format!("the Pod {name} runs"), || async {
        let Some(pod) = pods.get_opt(name).await? else {
            return Ok(false);
        };
        if pod.spec.is_some_and(|spec| spec.node_name.is_none()) {
            let params = PostParams::default();
            let _: Value = pods
                .create_subresource("binding", name, &params, &binding)
                .await?;
        }
        Ok(pod.status.and_then(|status| status.phase).as_deref() == Some("Running"))
    })
    .await
}

async fn create_node(info: &ConnectionInfo) -> Result<()> {
    let port =
        (info.kubernetes.kubelet).context("the plane serves no exec: start it with `kwok`")?;
    let addresses =
        ["InternalIP", "Hostname"].map(|kind| json!({"type": kind, "address": "127.0.0.1"}));
    let node: Node = serde_json::from_value(json!({
        "metadata": {"name": NODE}, "spec": {"unschedulable": true},
        "status": {"addresses": addresses, "daemonEndpoints": {"kubeletEndpoint": {"Port": port}}},
    }))?;
    let nodes = Api::all(info.client().await?);
    match nodes.create(&PostParams::default(), &node).await {
        Err(kube::Error::Api(status)) if status.code == 409 => Ok(()),
        created => Ok(created.map(drop)?),
    }
}
