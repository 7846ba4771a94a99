//! A sink on the embedded API, and helpers that render its responses.

use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_core::fault::Fault;
use configurator_core::request::KubernetesVerb::Create;
use configurator_core::request::{KubernetesRequest, ObjectRef, Operation};
use configurator_core::result::SinkResponse;
use configurator_sinks::Scope;
use configurator_sinks::kubernetes::KubernetesSink;
use configurator_store::Store;
use configurator_tests::unlimited::execute;
use configurator_tests::world::WAIT_TIMEOUT;
use expect_test::Expect;
use jiff::Timestamp;
use kube::Client;
use serde_json::{Value, json};

use crate::requests::{RequestSetters as _, request, without_namespace};

/// A Kubernetes sink, and a client for the same API.
pub struct Cluster {
    pub client: Client,
    pub sink: KubernetesSink,
}

impl Cluster {
    pub fn of(client: Client) -> Self {
        Self {
            sink: KubernetesSink::new(&client.clone().into()),
            client,
        }
    }

    /// Creates a sink with its own embedded API.
    pub async fn new() -> Self {
        Self::of(Client::new(server().await, "default"))
    }

    pub async fn send(&self, request: KubernetesRequest) -> Result<SinkResponse, Fault> {
        self.send_as("demo", request).await
    }

    /// Sends a request on behalf of this Configurator.
    pub async fn send_as(
        &self,
        configurator: &str,
        request: KubernetesRequest,
    ) -> Result<SinkResponse, Fault> {
        let scope = Scope {
            configurator: ObjectRef::cluster_scoped(configurator),
            ..Scope::default()
        };
        let operation = Operation::Kubernetes(request);
        tokio::time::timeout(WAIT_TIMEOUT, execute(&self.sink, &operation, &scope))
            .await
            .expect("the sink does not respond")
    }

    /// Sends a request that must succeed.
    pub async fn send_ok(&self, request: KubernetesRequest) -> Value {
        let response = self.send(request).await.unwrap();
        response.query_objects[0].to_value()
    }

    /// Sends requests in order and checks their responses.
    pub async fn check(
        &self,
        requests: impl IntoIterator<Item = KubernetesRequest>,
        expected: Expect,
    ) {
        let mut text = String::new();
        for request in requests {
            text += &render(self.send(request).await);
        }
        expected.assert_eq(&text);
    }
}

pub async fn server() -> ApiServer {
    ApiServer::open(Store::memory(), ApiServerOptions::new(Timestamp::now))
        .await
        .unwrap()
}

/// Renders a result as one line per object, plus whether anything changed. Omits values that differ between runs.
pub fn render(response: Result<SinkResponse, Fault>) -> String {
    let response = match response {
        Ok(response) => response,
        Err(fault) => return render_fault(&fault),
    };
    assert!(response.http_response.is_none());
    let mut objects: Vec<String> = response
        .query_objects
        .iter()
        .map(|object| without_volatile_fields(object.to_value()).to_string())
        .collect();
    if objects.is_empty() {
        objects.push("nothing".into());
    }
    let changed = if response.changed { " (changed)" } else { "" };
    format!("{}{changed}\n", objects.join("\n"))
}

pub fn render_fault(fault: &Fault) -> String {
    let status = fault
        .status
        .map(|status| format!(" [{status}]"))
        .unwrap_or_default();
    let wait = fault
        .retry_after
        .map(|wait| format!(" [after {wait:?}]"))
        .unwrap_or_default();
    format!("{fault}{status}{wait}\n")
}

fn without_volatile_fields(mut object: Value) -> Value {
    for part in ["metadata", "details"] {
        if let Some(part) = object.get_mut(part).and_then(Value::as_object_mut) {
            for field in [
                "uid",
                "resourceVersion",
                "creationTimestamp",
                "deletionTimestamp",
                "managedFields",
            ] {
                part.remove(field);
            }
        }
    }
    object
}

pub fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// Creates the CRD `Widget`, with a status subresource and a validation rule.
pub async fn define_widgets(cluster: &Cluster) {
    let definition = without_namespace(request(
        Create,
        "apiextensions.k8s.io/v1",
        "CustomResourceDefinition",
        "widgets.example.com",
    ));
    let schema = json!({
        "type": "object",
        "properties": {
            "spec": {
                "type": "object",
                "required": ["size"],
                "properties": {"size": {"type": "integer", "maximum": 9}},
                "x-kubernetes-validations": [
                    {"rule": "self.size != 7", "message": "seven is taken", "fieldPath": ".size"},
                ],
            },
            "status": {"type": "object", "properties": {"seen": {"type": "boolean"}}},
        },
    });
    cluster
        .send_ok(definition.body(json!({"spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "widgets", "singular": "widget", "kind": "Widget"},
            "versions": [{
                "name": "v1", "served": true, "storage": true,
                "subresources": {"status": {}},
                "schema": {"openAPIV3Schema": schema},
            }],
        }})))
        .await;
}
