//! The operator that `new --from-chart` writes, on a cluster of its own, with only the permissions that `configurator rbac` prints.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, ensure};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::program::{Program, Running};
use configurator_tests::webhooks::free_address;
use configurator_tests::world::read;
use configurator_tests::{guests, polling};
use serde_json::{Value, json};

use super::audit::Audit;
use super::infrastructure::Infrastructure;
use crate::deploy::cluster::{Cluster, rbac};
use crate::deploy::least_privilege::Account;

/// A render that generates RSA keys can take a minute.
const TIMEOUT: Duration = Duration::from_secs(180);
/// The path of the objects whose releases the host keeps.
pub const OWNERS: &str = "/apis/charts.example.org/v1alpha1/namespaces/shop/apps";

/// Objects by their paths.
pub type Objects = BTreeMap<String, Value>;

pub struct Scene {
    host: Option<Running>,
    /// The output of the hosts that have stopped.
    pub log: String,
    pub cluster: Cluster,
    pub infrastructure: Infrastructure,
    pub audit: Audit,
    pub chart: PathBuf,
    /// The name of the Configurator, as commands take it.
    configurator: String,
    account: Account,
    metrics: SocketAddr,
}

impl Scene {
    /// Creates and starts the operator. `edit` may change its Configurator.
    pub async fn new(
        chart: PathBuf,
        edit: impl FnOnce(&Cluster, &mut Value) -> Result<()>,
    ) -> Result<Self> {
        let options = ControlPlaneOptions {
            kwok: true,
            audit: true,
            ..ControlPlaneOptions::CLUSTER
        };
        let cluster = Cluster::private(&options).await;
        let infrastructure = Infrastructure::start(&cluster);
        let new = Program::new("new").arg("--from-chart").arg(&chart);
        new.args("--group charts.example.org --kind App app")
            .folder(&cluster.info.dir)
            .succeeds()?;
        let definition = cluster.info.dir.join("app/crd.yaml");
        let manifest = cluster.info.dir.join("app/configurator.yaml");
        cluster.kubectl(
            "apply --server-side -f -",
            &Program::new("crds").succeeds()?,
        );
        cluster.kubectl("apply --server-side -f -", &read(&definition)?);
        cluster.namespace("shop").await;
        cluster.kubectl("wait --for=condition=Established crd --all", "");

        let mut configurator: Value = configurator_yaml::from_str(&read(&manifest)?)?;
        edit(&cluster, &mut configurator)?;
        fs::write(&manifest, configurator.to_string())?;
        let roles = rbac(&[&manifest, &definition], "--cluster-store");
        let account = Account::new(&cluster, "configurator", &roles);
        cluster.kubectl("apply --server-side -f -", &configurator.to_string());
        let name = ["namespace", "name"].map(|field| configurator["metadata"][field].as_str());
        let mut scene = Self {
            host: None,
            log: String::new(),
            audit: Audit::open(&cluster.info.kubernetes.audit)?,
            configurator: Vec::from_iter(name.into_iter().flatten()).join("/"),
            metrics: free_address()?,
            cluster,
            infrastructure,
            chart,
            account,
        };
        scene.start()?;
        Ok(scene)
    }

    pub fn start(&mut self) -> Result<()> {
        self.metrics = free_address()?;
        let host = Program::new("run")
            .args("--modules app --admin-socket admin.sock --log info --log-format json")
            .args(&format!("--metrics-listen {} --kubeconfig", self.metrics))
            .arg(&self.account.kubeconfig);
        self.host = Some(host.folder(&self.cluster.info.dir).start()?);
        Ok(())
    }

    /// Stops the host with a signal, and checks that the server has denied none of its requests.
    pub fn stop(&mut self, signal: &str) -> Result<()> {
        let mut host = self.host.take().unwrap();
        host.signal(signal)?;
        host.wait_for_exit()?;
        self.log += &(host.stdout() + &host.stderr());
        let requests = self.audit.requests()?.iter();
        let denied = Vec::from_iter(requests.filter(|request| request.code == 403));
        ensure!(denied.is_empty(), "the roles lack rules: {denied:#?}");
        Ok(())
    }

    /// Returns `plan` or `undo` for the Configurator.
    pub fn command(&self, name: &str) -> Program {
        let program = Program::new(name).arg(&self.configurator);
        program
            .args("--admin-socket admin.sock")
            .folder(&self.cluster.info.dir)
    }

    /// Runs kubectl in the namespace of the releases.
    #[track_caller]
    pub fn kubectl(&self, arguments: &str) -> String {
        self.cluster.kubectl(&format!("-n shop {arguments}"), "")
    }

    /// Creates or changes the owner of a release.
    pub fn apply(&self, name: &str, values: &Value) {
        self.cluster
            .kubectl("apply --server-side -f -", &owner(name, values));
    }

    /// Sends a request as the administrator. A body is a JSON patch. Returns null if the object does not exist.
    pub async fn send(&self, method: &str, path: &str, body: &str) -> Result<Value> {
        let request = http::Request::builder().method(method).uri(path);
        let request = request.header("content-type", "application/json-patch+json");
        match self
            .cluster
            .client
            .request(request.body(body.into())?)
            .await
        {
            Err(kube::Error::Api(status)) if status.code == 404 => Ok(Value::Null),
            response => Ok(response?),
        }
    }

    /// Returns the existing objects that the host or Helm has created, except for their own records.
    pub async fn objects(&mut self) -> Result<Objects> {
        let records = [
            "/events/",
            "/configurator.dev/",
            "/namespaces/configurator/",
            "/sh.helm.release.",
        ];
        let created = self
            .audit
            .writes()?
            .into_iter()
            .filter(|write| write.code == 201);
        let mut objects = Objects::new();
        for path in BTreeSet::from_iter(created.map(|write| write.path)) {
            if !records.iter().any(|part| path.contains(part)) {
                let object = self.send("GET", &path, "").await?;
                objects.insert(path, object);
            }
        }
        objects.retain(|_, object| !object.is_null());
        Ok(objects)
    }

    /// Waits until the object at `path` meets a condition, and returns the object.
    pub async fn until(&self, path: &str, condition: impl Fn(&Value) -> bool) -> Result<Value> {
        let mut object = Value::Null;
        let waited = polling::until(path, TIMEOUT, async || {
            object = self.send("GET", path, "").await?;
            Ok(condition(&object))
        })
        .await;
        waited.map_err(|error| error.context(format!("the status is {:#}", object["status"])))?;
        Ok(object)
    }

    /// Waits until a revision is ready and the host is idle. Returns the status.
    pub async fn deployed(&self, name: &str, revision: u64) -> Result<Value> {
        let has_ended = |owner: &Value| {
            condition(owner, "Stalled")["status"] == "True"
                || condition(owner, "Ready")["status"] == "True"
                    && owner["status"]["revision"].as_u64() >= Some(revision)
        };
        let owner = self.until(&format!("{OWNERS}/{name}"), has_ended).await?;
        let status = &owner["status"];
        ensure!(
            condition(&owner, "Ready")["status"] == "True" && status["revision"] == revision,
            "revision {revision} is not deployed: {status:#}"
        );
        self.idle_after(0).await?;
        Ok(status.clone())
    }

    /// Waits until more than `runs` runs have succeeded, and no other is due. Returns their number.
    pub async fn idle_after(&self, runs: u64) -> Result<u64> {
        configurator_network::ensure_crypto_provider();
        let client = reqwest::Client::builder()
            .tls_certs_only([])
            .no_proxy()
            .build()?;
        let mut succeeded = 0;
        polling::until("an idle host", TIMEOUT, async || {
            let Ok(response) = client
                .get(format!("http://{}/metrics", self.metrics))
                .send()
                .await
            else {
                return Ok(false);
            };
            let metrics = response.text().await?;
            let sum = |name: &str, label: &str| -> u64 {
                let lines = metrics
                    .lines()
                    .filter(|line| line.starts_with(name) && line.contains(label));
                lines
                    .map(|line| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap())
                    .sum()
            };
            succeeded = sum("configurator_runs_total{", "succeeded");
            let due =
                ["queued", "running", "waiting"].map(|state| sum("configurator_objects{", state));
            Ok(succeeded > runs && due == [0; 3])
        })
        .await?;
        Ok(succeeded)
    }
}

impl Drop for Scene {
    fn drop(&mut self) {
        // A test that passes has stopped its host.
        if let Some(host) = &self.host {
            let admin = &self.cluster.info.kubernetes.kubeconfig;
            let state = self
                .cluster
                .kubectl_as(admin, "get objectsets,pods,jobs,pvc -A", "");
            let (Ok(state) | Err(state)) = state;
            eprintln!("{}{}{}{state}", self.log, host.stdout(), host.stderr());
        }
    }
}

/// Returns the manifest of a release's owner.
pub fn owner(name: &str, values: &Value) -> String {
    let metadata = json!({"name": name, "namespace": "shop"});
    json!({"apiVersion": "charts.example.org/v1alpha1", "kind": "App", "metadata": metadata, "spec": values}).to_string()
}

/// Returns a condition that describes the owner's current generation, or null.
pub fn condition<'a>(owner: &'a Value, name: &str) -> &'a Value {
    let mut conditions = owner["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten();
    conditions
        .find(|one| {
            one["type"] == name
                && owner["status"]["observedGeneration"] == owner["metadata"]["generation"]
        })
        .unwrap_or(&Value::Null)
}

/// Runs Helm on a chart. Unlike `Cluster::helm`, it accepts the server's warnings.
pub fn helm(cluster: &Cluster, command: &str, arguments: &str, chart: &Path) -> Result<String> {
    Program::at(&guests::cache()?.join("bin/helm"), command)
        .args(arguments)
        .arg(chart)
        .env("KUBECONFIG", &cluster.info.kubernetes.kubeconfig)
        .env("HOME", &cluster.info.dir)
        .folder(&cluster.info.dir)
        .succeeds()
}
