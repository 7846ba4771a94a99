//! A cluster without etcd or Vault, with the Configurators of `workload.yaml`.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use configurator_tests::program::{Running, WAIT_TIMEOUT};
use configurator_tests::{guests, polling, shell, tutorial};
use k8s_openapi::api::apps::v1::Deployment;
use kube::Api;
use serde_json::{Value, json};

use super::endpoint::Endpoint;
use crate::deploy::cluster::{Cluster, file, rbac};
use crate::deploy::node::Node;

pub const THINGS: &str = "/apis/example.org/v1/things";
pub const SETS: &str = "/apis/configurator.dev/v1alpha1/objectsets";
/// Fewer shards than the chart's default, because short Leases multiply the renewals.
const SHARDS: usize = 4;
pub const NAMESPACE: &str = "configurator";

pub struct Scene<'a> {
    pub cluster: &'a Cluster,
    pub endpoint: Endpoint,
    pub hosts: Vec<Running>,
    stopped: Vec<Running>,
    pub node: Node<'a>,
}

impl<'a> Scene<'a> {
    pub async fn new(cluster: &'a Cluster) -> Self {
        Self::with_workloads(cluster, Endpoint::start().await, &["workload.yaml"])
    }

    /// Prepares the Configurators of these files.
    pub fn with_workloads(cluster: &'a Cluster, endpoint: Endpoint, files: &[&str]) -> Self {
        let scene = Self {
            cluster,
            endpoint,
            hosts: Vec::new(),
            stopped: Vec::new(),
            node: Node::new(cluster, NAMESPACE).unwrap(),
        };
        let folder = file("tests/tests/real/deploy/cluster_only");
        let workload = String::from_iter(
            files
                .iter()
                .map(|name| fs::read_to_string(folder.join(name)).unwrap()),
        );
        fs::write(
            scene.path("workload.yaml"),
            workload.replace("ENDPOINT", &scene.endpoint.authority),
        )
        .unwrap();
        scene
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.node.programs().join(name)
    }

    /// Runs commands as the administrator. `$POD` is the newest Pod.
    #[track_caller]
    pub fn shell(&self, commands: &str) -> String {
        let script = format!(
            "export KUBECONFIG={:?} PATH=$PWD:{:?}:$PATH POD=pod-{}\n{commands}",
            self.cluster.info.kubernetes.kubeconfig,
            guests::cache().unwrap().join("bin"),
            self.hosts.len() + self.stopped.len(),
        );
        shell::run(&self.node.programs(), &script).unwrap()
    }

    /// Runs the commands of one documented step of uninstalling.
    #[track_caller]
    pub fn follow(&self, heading: &str) {
        let page = tutorial::page("docs/how-to/operate.md").unwrap();
        let section = tutorial::section(&page, heading).unwrap();
        self.shell(&tutorial::blocks(&section, "sh"));
    }

    /// Returns the arguments with which Helm installs or upgrades the chart.
    pub fn helm_arguments() -> String {
        let chart = file("deploy/helm/configurator");
        format!(
            "upgrade --install configurator {} --namespace {NAMESPACE} --create-namespace --set image.repository=example.org/host --values -",
            chart.display()
        )
    }

    /// Installs the chart, applies the workload, and starts the Pods.
    pub async fn install(&mut self, values: &str) {
        self.install_chart(values);
        self.shell("kubectl apply --server-side -f workload.yaml; kubectl wait --for condition=Established crd/things.example.org");
        self.start().await;
    }

    /// Installs the chart with the workload's permissions and a short Lease.
    pub fn install_chart(&self, values: &str) {
        let permissions = rbac(&[&self.path("workload.yaml")], "--output values");
        let settings = json!({"sharding": {"lease_seconds": 6}, "http_internal_hosts": [self.endpoint.authority]});
        self.cluster.helm(
            &Self::helm_arguments(),
            &format!("{permissions}settings: {settings}\nshards: {SHARDS}\n{values}"),
        );
    }

    /// Starts the replicas of the installed Deployment as new Pods. Only a claimed volume keeps its files.
    pub async fn start(&mut self) {
        let api = Api::<Deployment>::namespaced(self.cluster.client.clone(), NAMESPACE);
        let deployment = api.get("configurator").await.unwrap().spec;
        let pod = deployment.template.spec.unwrap();
        for _ in 0..deployment.replicas.unwrap() {
            let name = format!("pod-{}", self.hosts.len() + self.stopped.len() + 1);
            let modules = self.path(&name).join("modules");
            fs::create_dir_all(&modules).unwrap();
            fs::copy(
                guests::folder().unwrap().join("scripted.wasm"),
                modules.join("scripted.wasm"),
            )
            .unwrap();
            let host = self.node.start(&name, &pod).await.unwrap();
            self.hosts.push(host);
        }
    }

    /// Ends all hosts with a signal, and checks that the API has denied them nothing.
    pub fn stop(&mut self, signal: &str) {
        for host in &self.hosts {
            host.signal(signal).unwrap();
        }
        for host in &mut self.hosts {
            host.wait_for_exit().unwrap();
            assert!(!(host.stdout() + &host.stderr()).contains("is forbidden"));
        }
        self.stopped.append(&mut self.hosts);
    }

    /// Creates the Things `GROUP-ROLE-0` and so on.
    pub fn create(&self, group: &str, roles: &[&str], count: usize) {
        let mut items = Vec::new();
        for role in roles {
            items.extend((0..count).map(|index| {
                let metadata = json!({"name": format!("{group}-{role}-{index}"), "namespace": "default", "labels": {"role": role, "group": group}});
                json!({"apiVersion": "example.org/v1", "kind": "Thing", "metadata": metadata})
            }));
        }
        let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
        self.cluster
            .kubectl("create --validate=false -f -", &list.to_string());
    }

    /// Lists objects, and returns one field of each object that has the field.
    pub async fn fields(&self, path: &str, pointer: &str) -> Vec<Value> {
        let request = axum::http::Request::get(path).body(Vec::new()).unwrap();
        let list: Value = self.cluster.client.request(request).await.unwrap();
        let items = list["items"].as_array().unwrap();
        items
            .iter()
            .filter_map(|item| item.pointer(pointer).cloned())
            .collect()
    }

    /// Waits until exactly `count` objects have the field, and each value contains `text`.
    pub async fn until_fields(&self, path: &str, pointer: &str, text: &str, count: usize) {
        let waiting = polling::until(pointer, WAIT_TIMEOUT, async || {
            let found = self.fields(path, pointer).await;
            Ok(found.len() == count
                && found
                    .iter()
                    .all(|value| value.as_str().is_some_and(|value| value.contains(text))))
        });
        if waiting.await.is_err() {
            panic!(
                "{path}: {pointer} is not {count} times {text}: {}",
                Value::from(self.fields(path, "").await)
            );
        }
    }

    pub async fn until_requests(&self, prefix: &str, count: usize) {
        polling::until(prefix, WAIT_TIMEOUT, async || {
            Ok(self.endpoint.count(prefix) >= count)
        })
        .await
        .unwrap();
    }

    pub async fn until_logged(&self, text: &str) {
        polling::until(text, WAIT_TIMEOUT, async || {
            let mut hosts = self.hosts.iter();
            Ok(hosts.any(|host| (host.stdout() + &host.stderr()).contains(text)))
        })
        .await
        .unwrap();
    }

    pub async fn until_orders(&self, group: &str, pointer: &str, text: &str, count: usize) {
        self.until_fields(
            &format!("{THINGS}?labelSelector=role=order,group={group}"),
            pointer,
            text,
            count,
        )
        .await;
    }

    pub async fn until_members(&self, part: &str, version: &str, count: usize) {
        self.until_fields(
            &format!("/api/v1/configmaps?labelSelector=part={part}"),
            "/data/version",
            version,
            count,
        )
        .await;
    }

    /// Waits until this number of hosts hold the shards.
    pub async fn until_holders(&self, count: usize) {
        let waiting = polling::until("the holders of the shards", WAIT_TIMEOUT, async || {
            let leases = self
                .fields(
                    "/apis/coordination.k8s.io/v1/namespaces/configurator/leases",
                    "",
                )
                .await;
            let shards = leases.iter().filter(|lease| {
                lease["metadata"]["name"]
                    .as_str()
                    .unwrap()
                    .contains("-shard-")
            });
            let holders = shards.filter_map(|lease| lease["spec"]["holderIdentity"].as_str());
            let holders = Vec::from_iter(holders.filter(|holder| !holder.is_empty()));
            Ok(holders.len() >= SHARDS && BTreeSet::from_iter(holders).len() == count)
        });
        waiting.await.unwrap();
    }

    /// Changes the version of all sets, and waits until their rollouts block at the first member.
    pub async fn begin_rollout(&self, version: &str, sets: usize) {
        let patch = json!({"spec": {"parameters": {"parameter": version}}});
        self.cluster.kubectl(
            &format!("patch clusterconfigurator shops --type merge --patch {patch}"),
            "",
        );
        self.until_members("first", version, sets).await;
    }

    pub async fn finish_rollout(&self, version: &str, sets: usize) {
        self.until_members("first", version, sets).await;
        self.cluster.kubectl(&format!("label configmaps --namespace default --selector part=first --overwrite ready={version}"), "");
        self.until_members("second", version, sets).await;
        self.until_fields(
            &format!("{SETS}?fieldSelector=metadata.namespace=default&labelSelector=!configurator.dev/witness"),
            "/status/state",
            "Ready",
            sets,
        )
        .await;
    }

    pub async fn state_key(&self) -> Value {
        let path = "/api/v1/namespaces/configurator/secrets?fieldSelector=metadata.name=configurator-store-state-key";
        self.fields(path, "/data").await.pop().unwrap()
    }

    pub fn finalizers(&self) -> String {
        let kinds = "things,configmaps,secrets,leases,objectsets,commands,configurators,clusterconfigurators";
        self.cluster.kubectl(
            &format!(
                "get {kinds} --all-namespaces --output jsonpath={{.items[*].metadata.finalizers}}"
            ),
            "",
        )
    }
}

impl Drop for Scene<'_> {
    fn drop(&mut self) {
        for (index, host) in self.stopped.iter().chain(&self.hosts).enumerate() {
            eprintln!("--- host {}\n{}{}", index + 1, host.stdout(), host.stderr());
        }
    }
}
