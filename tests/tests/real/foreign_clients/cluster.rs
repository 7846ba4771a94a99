//! The cluster that the clients run against.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use configurator_apiserver::{ApiServer, ApiServerOptions, ServeOptions};
use configurator_cluster::objects;
use configurator_store::{OpenError, Store, StoreOptions};
use configurator_tests::controlplane::{
    ConnectionInfo, ControlPlane, ControlPlaneOptions, ServerAction, unique_name,
};
use configurator_tests::program::until;
use configurator_tests::world::WAIT_TIMEOUT;
use configurator_tests::{guests, polling};
use kube::Client;
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams};
use kube::runtime::wait::await_condition;
use serde_json::{Value, json};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

/// A Kubernetes API, with a separate namespace for the test.
pub struct Cluster {
    pub namespace: String,
    pub kubeconfig: PathBuf,
    client: Client,
    kind: Kind,
}

enum Kind {
    Embedded(Box<Embedded>),
    /// A real control plane that other tests share, so no test stops it.
    Shared(Box<ConnectionInfo>),
    Dedicated(ControlPlane),
}

/// The embedded API, served from a file.
struct Embedded {
    folder: tempfile::TempDir,
    running: Option<RunningServer>,
}

struct RunningServer {
    addr: SocketAddr,
    stop: oneshot::Sender<()>,
    done: JoinHandle<()>,
}

impl Embedded {
    /// Opens the store.
    async fn open(&self) -> ApiServer {
        let path = self.folder.path().join("cluster.redb");
        // The previous user may still be releasing the store.
        let store = until("the store is unlocked", WAIT_TIMEOUT, || match Store::open(
            &path,
            StoreOptions::default(),
        ) {
            Err(OpenError::HeldByAnotherProcess { .. }) => Ok(None),
            opened => opened.map(Some),
        })
        .unwrap();
        let mut options = ApiServerOptions::new(jiff::Timestamp::now);
        options.namespace_defaults = true;
        ApiServer::open(store, options).await.unwrap()
    }

    /// Serves the API at `addr`.
    async fn serve(&mut self, server: ApiServer, addr: SocketAddr) {
        let (stop, stopped) = oneshot::channel::<()>();
        let options = ServeOptions { addr, token: None };
        let shutdown = async move {
            let _ = stopped.await;
        };
        let (endpoint, serving) = server.serve(options, shutdown).await.unwrap();
        std::fs::write(self.folder.path().join("kubeconfig"), endpoint.kubeconfig()).unwrap();
        self.running = Some(RunningServer {
            addr: endpoint.addr,
            stop,
            done: tokio::spawn(serving),
        });
    }
}

impl Cluster {
    /// Starts the embedded API, served over TLS on loopback.
    pub async fn embedded() -> Self {
        let mut embedded = Embedded {
            folder: tempfile::tempdir().unwrap(),
            running: None,
        };
        let server = embedded.open().await;
        embedded.serve(server, "127.0.0.1:0".parse().unwrap()).await;
        let kubeconfig = embedded.folder.path().join("kubeconfig");
        Self::from_kubeconfig(Kind::Embedded(Box::new(embedded)), kubeconfig).await
    }

    /// Returns a real control plane that other tests also use.
    pub async fn shared() -> Self {
        let info = ControlPlane::shared().await.unwrap();
        let kubeconfig = info.kubernetes.kubeconfig.clone();
        Self::from_kubeconfig(Kind::Shared(Box::new(info)), kubeconfig).await
    }

    /// Starts a real control plane that the test can stop.
    pub async fn dedicated() -> Self {
        let plane = ControlPlane::start(&ControlPlaneOptions::CLUSTER)
            .await
            .unwrap();
        let kubeconfig = plane.info().kubernetes.kubeconfig.clone();
        Self::from_kubeconfig(Kind::Dedicated(plane), kubeconfig).await
    }

    async fn from_kubeconfig(kind: Kind, kubeconfig: PathBuf) -> Self {
        let cluster = Self {
            namespace: unique_name("clients"),
            client: client(&kubeconfig).await,
            kubeconfig,
            kind,
        };
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace",
            "metadata": {"name": cluster.namespace}});
        cluster.apply(&namespace).await;
        let file = guests::workspace().join("tests/servers/controlplane/clients/widget.yaml");
        let text = std::fs::read_to_string(file).unwrap();
        let definition = configurator_yaml::from_str(&text).unwrap();
        cluster.apply(&definition).await;
        let definitions = cluster
            .api("apiextensions.k8s.io/v1", "CustomResourceDefinition")
            .await;
        let is_established = |found: Option<&DynamicObject>| {
            let conditions = found.and_then(|found| found.data["status"]["conditions"].as_array());
            conditions.is_some_and(|all| {
                all.iter().any(|condition| {
                    condition["type"] == "Established" && condition["status"] == "True"
                })
            })
        };
        cluster
            .until(
                &definitions,
                "widgets.clients.configurator.dev",
                is_established,
            )
            .await;
        cluster
    }

    /// Stops the server and starts it again on the same address and data.
    pub async fn restart(&mut self) {
        self.restart_after(async |_| ()).await;
    }

    /// Stops the server and restarts it. For the embedded API, runs `while_stopped` on its data while no client is connected.
    pub async fn restart_after(&mut self, while_stopped: impl AsyncFnOnce(Client)) {
        match &mut self.kind {
            Kind::Embedded(embedded) => {
                let running = embedded.running.take().unwrap();
                let _ = running.stop.send(());
                running.done.await.unwrap();
                let server = embedded.open().await;
                while_stopped(Client::new(server.clone(), &self.namespace)).await;
                embedded.serve(server, running.addr).await;
            }
            Kind::Shared(info) => {
                panic!("cannot restart {}: other tests use it", info.kubernetes.url)
            }
            Kind::Dedicated(plane) => {
                plane
                    .command(ServerAction::Kill, "kube-apiserver")
                    .await
                    .unwrap();
                plane
                    .command(ServerAction::Start, "kube-apiserver")
                    .await
                    .unwrap();
            }
        }
        self.client = client(&self.kubeconfig).await;
        let is_ready = async || {
            let request = http::Request::get("/readyz").body(Vec::new()).unwrap();
            Ok(self.client.request_text(request).await.is_ok())
        };
        let waiting = polling::until("the server has restarted", WAIT_TIMEOUT, is_ready);
        waiting.await.unwrap();
    }

    /// Returns the `Api` for a kind, scoped to the namespace if the kind is namespaced.
    pub async fn api(&self, api_version: &str, kind: &str) -> Api<DynamicObject> {
        objects::api(&self.client, api_version, kind, &self.namespace)
            .await
            .unwrap()
    }

    pub async fn widgets(&self) -> Api<DynamicObject> {
        self.api("clients.configurator.dev/v1", "Widget").await
    }

    pub async fn config_maps(&self) -> Api<DynamicObject> {
        self.api("v1", "ConfigMap").await
    }

    async fn apply(&self, object: &Value) {
        let params = PatchParams::apply("test");
        objects::apply(&self.client, object, &params).await.unwrap();
    }

    /// Creates an object in the namespace.
    pub async fn create(&self, object: Value) -> DynamicObject {
        let api = self
            .api(
                objects::text(&object, "/apiVersion"),
                objects::text(&object, "/kind"),
            )
            .await;
        let object: DynamicObject = serde_json::from_value(object).unwrap();
        api.create(&PostParams::default(), &object).await.unwrap()
    }

    /// Waits until `condition` returns true for the object, and returns the object. An absent object is `None`.
    pub async fn until(
        &self,
        api: &Api<DynamicObject>,
        name: &str,
        condition: impl Fn(Option<&DynamicObject>) -> bool,
    ) -> Option<DynamicObject> {
        let waiting = await_condition(api.clone(), name, condition);
        tokio::time::timeout(WAIT_TIMEOUT, waiting)
            .await
            .unwrap_or_else(|_| panic!("timed out waiting for {name}"))
            .unwrap()
    }

    /// Deletes an object and returns when it is gone.
    pub async fn delete(&self, api: &Api<DynamicObject>, name: &str) {
        let deleted = api.delete(name, &DeleteParams::background()).await.unwrap();
        if let Some(object) = deleted.left() {
            let uid = object.metadata.uid.unwrap();
            self.until(api, name, |found| {
                found.is_none_or(|found| found.metadata.uid.as_ref() != Some(&uid))
            })
            .await;
        }
    }

    /// Returns the objects of a kind, sorted by name.
    pub async fn list(&self, api_version: &str, kind: &str) -> Vec<Value> {
        let api = self.api(api_version, kind).await;
        let found = api.list(&ListParams::default()).await.unwrap();
        let mut objects: Vec<Value> = found
            .items
            .iter()
            .map(|object| serde_json::to_value(object).unwrap())
            .collect();
        objects.sort_by_key(|object| object["metadata"]["name"].to_string());
        objects
    }
}

/// Applies a merge patch to an object.
pub async fn merge(api: &Api<DynamicObject>, name: &str, change: Value) -> DynamicObject {
    api.patch(name, &PatchParams::default(), &Patch::Merge(change))
        .await
        .unwrap()
}

async fn client(kubeconfig: &Path) -> Client {
    let kubeconfig = kube::config::Kubeconfig::read_from(kubeconfig).unwrap();
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &Default::default())
        .await
        .unwrap();
    Client::try_from(config).unwrap()
}

/// Returns a ConfigMap with one value.
pub fn config_map(name: &str, labels: Value, value: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "labels": labels},
        "data": {"value": value}})
}

/// Returns a Widget with this color.
pub fn widget(name: &str, color: &str) -> Value {
    json!({"apiVersion": "clients.configurator.dev/v1", "kind": "Widget", "metadata": {"name": name},
        "spec": {"color": color}})
}
