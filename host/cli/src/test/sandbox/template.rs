//! Templates, which are prepared APIs. Each sandbox starts with a fork of a template. Each kind of test has its own template.

use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_cluster::objects::{self, ObjectError};
use configurator_core::request::ObjectRef;
use configurator_host::workloads;
use configurator_resource as resource;
use configurator_resource::ClusterConfigurator;
use configurator_store::Store;
use k8s_openapi::api::core::v1::Node;
use kube::api::{DeleteParams, Patch, PatchParams};
use kube::{Api, Client};
use serde_json::{Map, Value, json};

use crate::test::case::Case;
use crate::test::options::DEFAULT_NODES;
use crate::test::suite::Suite;
use crate::{embedded, manifests};

/// A prepared API that each sandbox forks. No host runs on it.
#[derive(Clone)]
pub struct Template {
    pub api: ApiServer,
    /// The ClusterConfigurator that runs the tests.
    pub controller: ObjectRef,
}

/// The controller that a test needs. Tests with equal values share a template.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Controller {
    kind: &'static str,
    /// True if the controller reuses instances. It is false for tests that use CEL. CEL's map iteration order depends on the earlier calls
    /// of an instance, so a replay would differ.
    reuses_instances: bool,
}

impl Controller {
    pub fn of(case: &Case) -> Self {
        Self {
            kind: case.kind.kind,
            reuses_instances: !case.uses_cel(),
        }
    }
}

/// Opens an API and installs the controller for `case`, the workloads if `nodes` is set, and the setup objects of the suite.
pub async fn open(
    case: &Case,
    nodes: Option<u16>,
    suite: &Suite,
    may_restart: bool,
    options: ApiServerOptions,
) -> anyhow::Result<Template> {
    let server = ApiServer::open(Store::memory(), options).await?;
    let client = &embedded::client(&server);
    for object in resource::definitions()
        .into_iter()
        .chain(suite.namespaces().into_iter().map(namespace))
    {
        apply(client, &object).await?;
    }
    let name = case.kind.install(client).await?;
    let mut spec = Map::new();
    // Without restarts, store the state of a test less often, because only a restarted host reads it.
    if !may_restart {
        spec.insert("machine".into(), json!({"checkpointInterval": "1s"}));
    }
    if Controller::of(case).reuses_instances {
        spec.insert("instancePolicy".into(), json!("Reuse"));
    }
    let patch = Patch::Merge(json!({"spec": spec}));
    Api::<ClusterConfigurator>::all(client.clone())
        .patch(&name, &PatchParams::default(), &patch)
        .await?;
    if let Some(nodes) = nodes {
        workloads::install(client).await?;
        set_nodes(client, nodes).await?;
    }
    manifests::apply(client, suite.setup.clone()).await?;
    let controller = ObjectRef {
        namespace: String::new(),
        name,
    };
    Ok(Template {
        api: server,
        controller,
    })
}

async fn set_nodes(client: &Client, count: u16) -> anyhow::Result<()> {
    let name = |number| format!("node-{number}");
    for name in (count..DEFAULT_NODES).map(name) {
        Api::<Node>::all(client.clone())
            .delete(&name, &DeleteParams::default())
            .await?;
    }
    for name in (DEFAULT_NODES..count).map(name) {
        let labels = json!({"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"});
        apply(client, &json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}})).await?;
    }
    Ok(())
}

pub fn namespace(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
}

async fn apply(client: &Client, object: &Value) -> Result<(), ObjectError> {
    objects::apply(client, object, &PatchParams::apply("testplane")).await
}
