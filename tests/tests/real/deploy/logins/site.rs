//! A cluster on which the program runs one operator for SyncedSecrets, records its runs, and may reach only some servers on loopback.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine as _};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::program::{Program, Running, WAIT_TIMEOUT, until};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::deploy::cluster::{Cluster, file, rbac};
use crate::deploy::least_privilege::Account;

pub const DEFINITION: &str = "examples/secret-sync/definition.yaml";

pub struct Site {
    host: Option<Running>,
    pub cluster: Cluster,
    account: Option<Account>,
    folder: TempDir,
}

/// Returns an operator with these endpoints and this handler in Python.
pub fn operator(endpoints: &[Value], handler: &str) -> Value {
    let module =
        format!("from configurator_sdk.cluster import Output, http, reconciler\n{handler}");
    json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": "logins"}, "spec": {
        "watch": {"apiVersion": "example.com/v1", "kind": "SyncedSecret"},
        "module": {"python": module}, "reads": [], "statusConditions": true, "endpoints": endpoints,
    }})
}

pub fn synced(namespace: &str, name: &str, provider: &str, path: &str) -> Value {
    let (metadata, spec) = (
        json!({"namespace": namespace, "name": name}),
        json!({"provider": provider, "path": path}),
    );
    json!({"apiVersion": "example.com/v1", "kind": "SyncedSecret", "metadata": metadata, "spec": spec})
}

/// Returns the ServiceAccount `secrets`, which asks for one role everywhere.
pub fn account(namespace: &str, role: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"namespace": namespace, "name": "secrets", "annotations": {
        "vault.hashicorp.com/role": role,
        "eks.amazonaws.com/role-arn": format!("arn:aws:iam::1:role/{role}"),
        "iam.gke.io/gcp-service-account": format!("{role}@example.com"),
        "azure.workload.identity/tenant-id": "tenant",
        "azure.workload.identity/client-id": role,
    }}})
}

pub fn secret(namespace: &str, name: &str, values: &Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": namespace, "name": name}, "stringData": values})
}

impl Site {
    pub async fn new(options: &ControlPlaneOptions, namespaces: &[&str]) -> Result<Self> {
        let cluster = Cluster::private(options).await;
        let definitions = format!(
            "{}\n---\n{}",
            fs::read_to_string(file(DEFINITION))?,
            Program::new("crds").succeeds()?
        );
        cluster.kubectl("apply --server-side -f -", &definitions);
        for name in namespaces {
            cluster.kubectl(&format!("create namespace {name}"), "");
        }
        cluster.kubectl("wait --for=condition=Established crd --all", "");
        Ok(Self {
            host: None,
            cluster,
            account: None,
            folder: tempfile::tempdir()?,
        })
    }

    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub fn apply(&self, objects: &[Value]) {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        self.cluster
            .kubectl("apply --server-side -f -", &list.to_string());
    }

    /// Applies an operator that may reach only these hosts, with its printed roles, and starts the host.
    pub fn install(&mut self, mut operator: Value, hosts: &[&str]) -> Result<()> {
        operator["spec"]["capabilities"] =
            json!({"http": [{"hosts": hosts, "methods": ["GET", "POST", "DELETE"]}]});
        let manifest = self.folder().join("operator.json");
        fs::write(&manifest, operator.to_string())?;
        fs::write(
            self.folder().join("settings.toml"),
            format!("http_internal_hosts = {hosts:?}"),
        )?;
        let roles = rbac(
            &[&manifest, &file(DEFINITION)],
            "--name host --namespace host",
        );
        self.account = Some(Account::new(&self.cluster, "host", &roles));
        self.apply(&[operator]);
        self.start()
    }

    pub fn start(&mut self) -> Result<()> {
        let program = Program::new("run")
            .folder(self.folder())
            .args("--config settings.toml --record recordings --data-dir data --log debug --kubeconfig")
            .arg(&self.account.as_ref().unwrap().kubeconfig)
            .arg("--modules")
            .arg(guests::folder()?);
        self.host = Some(program.start()?);
        let wait = "wait --for=condition=Ready clusterconfigurators --all --timeout=180s";
        self.cluster.kubectl(wait, "");
        Ok(())
    }

    /// Waits until kubectl prints a text with this part, and returns that text.
    pub fn until(&self, arguments: &str, part: &str) -> Result<String> {
        let (kubeconfig, mut last) = (&self.cluster.info.kubernetes.kubeconfig, String::new());
        let result = until(part, WAIT_TIMEOUT, || {
            last =
                (self.cluster.kubectl_as(kubeconfig, arguments, "")).unwrap_or_else(|error| error);
            anyhow::Ok(last.contains(part).then_some(()))
        });
        ensure!(
            result.is_ok(),
            "kubectl {arguments} does not print {part:?}: {last}"
        );
        Ok(last)
    }

    /// Stops the host, and returns its log.
    pub fn stop(&mut self) -> Result<String> {
        let mut host = self.host.take().unwrap();
        host.signal("TERM")?;
        ensure!(host.wait_for_exit()?.success());
        Ok(host.stdout() + &host.stderr())
    }

    /// Stops the host, and checks that nothing which it has shown or stored has one of these texts. The recordings, which have the input of
    /// each handler, must have `recorded`.
    pub fn ensure_hidden(mut self, secrets: &[String], recorded: &str) -> Result<()> {
        let shown = "get --all-namespaces --output json syncedsecrets,clusterconfigurators,objectsets,events";
        let mut places = vec![
            ("the log".into(), self.stop()?),
            ("the cluster".into(), self.cluster.kubectl(shown, "")),
        ];
        for path in ["recordings", "data"]
            .iter()
            .flat_map(|it| files_below(&self.folder().join(it)))
        {
            places.push((
                path.display().to_string(),
                String::from_utf8_lossy(&fs::read(&path)?).into_owned(),
            ));
        }
        ensure!(
            places
                .iter()
                .any(|(place, text)| place.contains("recordings") && text.contains(recorded))
        );
        for secret in secrets {
            for form in [secret.clone(), BASE64_STANDARD_NO_PAD.encode(secret)] {
                let found = places.iter().find(|(_, text)| text.contains(&form));
                let line =
                    found.map(|(place, text)| (place, text.lines().find(|it| it.contains(&form))));
                ensure!(line.is_none(), "{form} is in {line:?}");
            }
        }
        Ok(())
    }
}

fn files_below(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries
            .flat_map(|it| files_below(&it.unwrap().path()))
            .collect(),
        Err(_) => vec![path.to_owned()],
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        let log = self
            .host
            .as_ref()
            .map(|host| host.stdout() + &host.stderr());
        for line in log
            .iter()
            .flat_map(|log| log.lines())
            .filter(|line| !line.contains("DEBUG"))
        {
            eprintln!("{line}");
        }
    }
}
