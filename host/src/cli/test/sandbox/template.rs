//! The API that the sandboxes of one kind of test are forked from.

use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_store::Store;
use k8s_openapi::api::core::v1::Node;
use kube::api::{DeleteParams, PatchParams};
use kube::{Api, Client};
use serde_json::{Value, json};

use crate::cli::test::suite::Suite;
use crate::cli::{embedded, manifests};
use crate::objects::{self, ObjectError};
use crate::testplane::TestKind;
use crate::{resource, workloads};

/// The number of Nodes that the simulated workloads come with.
const DEFAULT_NODES: u16 = 3;

/// Opens an API with the controller of a kind, the workloads if there are `nodes`, and the setup of a suite. No host runs on it.
pub async fn open(
    kind: TestKind,
    nodes: Option<u16>,
    suite: &Suite,
    options: ApiServerOptions,
) -> anyhow::Result<ApiServer> {
    let server = ApiServer::open(Store::memory(), options).await?;
    let client = &embedded::client(&server);
    for object in resource::definitions()
        .into_iter()
        .chain(suite.namespaces().into_iter().map(namespace))
    {
        apply(client, &object).await?;
    }
    kind.install(client).await?;
    if let Some(nodes) = nodes {
        workloads::install(client).await?;
        set_nodes(client, nodes).await?;
    }
    manifests::apply(client, suite.setup.clone()).await?;
    Ok(server)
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

pub async fn apply(client: &Client, object: &Value) -> Result<(), ObjectError> {
    objects::apply(client, object, &PatchParams::apply("testplane")).await
}
