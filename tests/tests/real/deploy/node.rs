//! Runs the Pods of hosts as local processes, because the test control plane has no kubelet.
//!
//! A process gets the arguments, variables, volumes and ServiceAccount of its Pod. It has no file system or network of its own, so its
//! volumes are in a temporary folder, and it reads its token from a kubeconfig.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::process::Command;

use anyhow::Result;
use configurator_cluster::objects::if_exists;
use configurator_tests::guests;
use configurator_tests::program::{Running, target_path};
use futures::TryStreamExt as _;
use k8s_openapi::api::core::v1::{ConfigMap, Pod, PodSpec, Secret, Volume};
use kube::api::{Patch, PatchParams};
use kube::runtime::watcher;
use kube::{Api, ResourceExt as _};
use serde_json::json;
use tempfile::TempDir;

use crate::deploy::cluster::Cluster;

/// A wrapper that handles `kubectl exec POD … -- configurator …` like a kubelet, and passes other commands to the next kubectl on the PATH.
const KUBECTL: &str = r#"#!/bin/sh
node=$(dirname "$0")
[ "$1" = exec ] || PATH=${PATH#*"$node":} exec kubectl "$@"
pod=$2
while [ "$1" != -- ]; do shift; done
program=$2
shift 2
exec "$node/$pod/$program" "$@"
"#;

/// The processes of the Pods of one namespace.
pub struct Node<'a> {
    /// The program that new Pods run.
    pub program: PathBuf,
    cluster: &'a Cluster,
    namespace: &'a str,
    processes: BTreeMap<String, Running>,
    folder: TempDir,
}

impl<'a> Node<'a> {
    pub fn new(cluster: &'a Cluster, namespace: &'a str) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        write_script(&folder.path().join("kubectl"), KUBECTL)?;
        Ok(Self {
            program: target_path("configurator"),
            cluster,
            namespace,
            processes: BTreeMap::new(),
            folder,
        })
    }

    /// Returns the folder with the wrapper for kubectl.
    pub fn programs(&self) -> PathBuf {
        self.folder.path().to_owned()
    }

    /// Returns the output of each process.
    pub fn logs(&self) -> Vec<String> {
        let processes = self.processes.values();
        processes
            .map(|process| process.stdout() + &process.stderr())
            .collect()
    }

    /// Starts each new Pod, and stops each deleted Pod. Returns only after a failure.
    pub async fn run(&mut self) -> Result<()> {
        let api = Api::<Pod>::namespaced(self.cluster.client.clone(), self.namespace);
        let mut pods = pin!(watcher(api.clone(), watcher::Config::default()));
        while let Some(event) = pods.try_next().await? {
            let pod = match event {
                watcher::Event::Apply(pod) | watcher::Event::InitApply(pod) => pod,
                watcher::Event::Delete(pod) => {
                    self.processes[&pod.name_any()].signal("TERM")?;
                    continue;
                }
                watcher::Event::Init | watcher::Event::InitDone => continue,
            };
            let name = pod.name_any();
            if self.processes.contains_key(&name) {
                continue;
            }
            let process = self.start(&name, &pod.spec.unwrap()).await?;
            // A rolling update waits for this.
            let ready = json!({"status": {"conditions": [{"type": "Ready", "status": "True"}]}});
            if_exists(
                api.patch_status(&name, &PatchParams::default(), &Patch::Merge(ready))
                    .await,
            )?;
            self.processes.insert(name, process);
        }
        anyhow::bail!("the watch of Pods has ended")
    }

    /// Starts the process of a Pod.
    pub async fn start(&self, name: &str, pod: &PodSpec) -> Result<Running> {
        let root = self.folder.path().join(name).display().to_string();
        let container = &pod.containers[0];
        // The settings and the variables contain the absolute paths of volumes.
        let relocate = |text: &str| text.replace("\"/", &format!("\"{root}/"));
        let mut vault = String::new();
        fs::create_dir_all(&root)?;
        for mount in container.volume_mounts.iter().flatten() {
            let folder = PathBuf::from(format!("{root}{}", mount.mount_path));
            let volume = pod
                .volumes
                .iter()
                .flatten()
                .find(|volume| volume.name == mount.name);
            if let Some(claim) = &volume.unwrap().persistent_volume_claim {
                let kept = self.folder.path().join("claims").join(&claim.claim_name);
                fs::create_dir_all(&kept)?;
                std::os::unix::fs::symlink(kept, &folder)?;
            }
            fs::create_dir_all(&folder)?;
            for (file, text) in self.files(volume.unwrap()).await? {
                if text.contains("[vault]") {
                    vault = format!("CONFIGURATOR_VAULT__AUTH__JWT_FILE='{root}/token'");
                }
                fs::write(folder.join(file), relocate(&text))?;
            }
        }
        let token = self
            .cluster
            .token(self.namespace, pod.service_account_name.as_ref().unwrap());
        fs::write(
            format!("{root}/kubeconfig"),
            self.cluster.kubeconfig(self.namespace, &token),
        )?;
        fs::write(format!("{root}/token"), token)?;
        let variables = container.env.iter().flatten().map(|variable| {
            relocate(&format!(
                "{}={:?}",
                variable.name,
                variable.value.as_ref().unwrap()
            ))
        });
        let variables = Vec::from_iter(variables).join(" ");
        let (cache, program) = (guests::cache()?.join("modules"), &self.program);
        // The image has the interpreters, which a test finds in its cache.
        let caches = guests::cache()?.join("..");
        let script = format!(
            r#"#!/bin/sh
            exec env -i {variables} HOSTNAME={name} XDG_CACHE_HOME={caches:?} CONFIGURATOR_METRICS_LISTEN=127.0.0.1:0 CONFIGURATOR_MODULE_CACHE={cache:?} \
                CONFIGURATOR_IN_CLUSTER=false CONFIGURATOR_KUBECONFIG="{root}/kubeconfig" {vault} \
                {program:?} "$@"
            "#
        );
        let entrypoint = Path::new(&root).join("configurator");
        write_script(&entrypoint, &script)?;
        let mut command = Command::new("sh");
        command
            .arg(entrypoint)
            .args(container.args.iter().flatten());
        Running::start(command)
    }

    /// Returns the files of a ConfigMap or Secret volume. Other volumes are empty.
    async fn files(&self, volume: &Volume) -> Result<BTreeMap<String, String>> {
        let client = self.cluster.client.clone();
        if let Some(source) = &volume.config_map {
            let api = Api::<ConfigMap>::namespaced(client, self.namespace);
            let map = api.get_opt(&source.name).await?;
            assert!(map.is_some() || source.optional == Some(true), "{source:?}");
            return Ok(map.and_then(|map| map.data).unwrap_or_default());
        }
        let Some(source) = &volume.secret else {
            return Ok(BTreeMap::new());
        };
        let api = Api::<Secret>::namespaced(client, self.namespace);
        let secret = api.get(source.secret_name.as_ref().unwrap()).await?;
        let files = secret.data.into_iter().flatten();
        files
            .map(|(name, bytes)| Ok((name, String::from_utf8(bytes.0)?)))
            .collect()
    }
}

fn write_script(path: &Path, text: &str) -> std::io::Result<()> {
    fs::write(path, text)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o700))
}
