//! Handler requests to the Kubernetes API, sent to the embedded API and to a mock API.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::kubernetes_call::PAGE_SIZE;
use configurator_core::request::{
    HttpRequest, KubernetesRequest, KubernetesVerb, ObjectRef, Operation, PatchType, Precondition,
    PropagationPolicy,
};
use configurator_core::result::SinkResponse;
use configurator_host::sinks::kubernetes::{KubernetesSink, MAX_RESPONSE_SIZE};
use configurator_host::sinks::{Scope, Sink as _};
use configurator_store::Store;
use configurator_tests::unlimited::execute;
use configurator_tests::world::WAIT_TIMEOUT;
use expect_test::{Expect, expect};
use http::{Method, Request, Response};
use http_body::Frame;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Full, StreamBody};
use jiff::Timestamp;
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind};
use kube::client::Body;
use kube::runtime::wait::{await_condition, conditions};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use KubernetesVerb::{Apply, Create, Delete, Get, List, Patch, Replace};

/// A sink over an API.
struct Cluster {
    client: Client,
    sink: KubernetesSink,
}

impl Cluster {
    fn of(client: Client) -> Self {
        Self {
            sink: KubernetesSink::new(&client.clone().into()),
            client,
        }
    }

    /// Creates a sink with its own embedded API.
    async fn new() -> Self {
        Self::of(Client::new(server().await, "default"))
    }

    async fn send(&self, request: KubernetesRequest) -> Result<SinkResponse, Fault> {
        self.send_as("demo", request).await
    }

    /// Sends a request on behalf of this Configurator.
    async fn send_as(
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
    async fn send_ok(&self, request: KubernetesRequest) -> Value {
        let response = self.send(request).await.unwrap();
        response.query_objects[0].to_value()
    }

    /// Sends requests in order and checks their responses.
    async fn check(&self, requests: impl IntoIterator<Item = KubernetesRequest>, expected: Expect) {
        let mut text = String::new();
        for request in requests {
            text += &render(self.send(request).await);
        }
        expected.assert_eq(&text);
    }
}

async fn server() -> ApiServer {
    ApiServer::open(Store::memory(), ApiServerOptions::new(Timestamp::now))
        .await
        .unwrap()
}

/// Renders a result as one line per object, plus whether anything changed. Omits values that differ between runs.
fn render(response: Result<SinkResponse, Fault>) -> String {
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

fn render_fault(fault: &Fault) -> String {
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

fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// Returns a request for an object in the namespace `default`.
fn request(verb: KubernetesVerb, api_version: &str, kind: &str, name: &str) -> KubernetesRequest {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let plural = format!("{}s", kind.to_lowercase());
    let mut request = KubernetesRequest::new(verb, group, version, &plural);
    request.kind = kind.into();
    request.namespace = "default".into();
    request.name = name.into();
    request
}

/// Returns a request for a ConfigMap.
fn config_map(verb: KubernetesVerb, name: &str) -> KubernetesRequest {
    request(verb, "v1", "ConfigMap", name)
}

fn deployment(verb: KubernetesVerb, name: &str) -> KubernetesRequest {
    request(verb, "apps/v1", "Deployment", name)
}

/// Clears the namespace of a request, to make it cluster-scoped or span all namespaces.
fn without_namespace(request: KubernetesRequest) -> KubernetesRequest {
    KubernetesRequest {
        namespace: String::new(),
        ..request
    }
}

fn namespace(verb: KubernetesVerb, name: &str) -> KubernetesRequest {
    without_namespace(request(verb, "v1", "Namespace", name))
}

/// Setters for the parts of a request that most tests leave at their defaults.
trait RequestSetters: Sized {
    fn body(self, body: Value) -> Self;
    fn patch_type(self, patch_type: PatchType) -> Self;
    fn subresource(self, subresource: &str) -> Self;
    fn selectors(self, labels: &str, fields: &str) -> Self;
    fn precondition(self, uid: Option<&str>, resource_version: Option<&str>) -> Self;
}

impl RequestSetters for KubernetesRequest {
    fn body(mut self, body: Value) -> Self {
        self.body = Some(Document::of(&body).unwrap());
        self
    }

    fn patch_type(mut self, patch_type: PatchType) -> Self {
        self.patch_type = patch_type;
        self
    }

    fn subresource(mut self, subresource: &str) -> Self {
        self.subresource = Some(subresource.into());
        self
    }

    fn selectors(mut self, labels: &str, fields: &str) -> Self {
        self.label_selector = (!labels.is_empty()).then(|| labels.into());
        self.field_selector = (!fields.is_empty()).then(|| fields.into());
        self
    }

    fn precondition(mut self, uid: Option<&str>, resource_version: Option<&str>) -> Self {
        self.precondition = Some(Precondition {
            uid: uid.map(Into::into),
            resource_version: resource_version.map(Into::into),
        });
        self
    }
}

/// Returns the spec of a Deployment that runs nowhere.
fn spec(replicas: i64) -> Value {
    json!({"spec": {
        "replicas": replicas,
        "selector": {"matchLabels": {"app": "web"}},
        "template": {
            "metadata": {"labels": {"app": "web"}},
            "spec": {"containers": [{"name": "main", "image": "nginx"}]},
        },
    }})
}

/// Creates the CRD `Widget`, with a status and a rule.
async fn define_widgets(cluster: &Cluster) {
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

fn widget(verb: KubernetesVerb, name: &str) -> KubernetesRequest {
    request(verb, "example.com/v1", "Widget", name)
}

/// The body of a mock response.
type MockBody = UnsyncBoxBody<Bytes, std::io::Error>;

fn full_body(text: impl Into<Bytes>) -> MockBody {
    Full::new(text.into())
        .map_err(|never| match never {})
        .boxed_unsync()
}

/// A mock API that responds through a callback and records its requests.
struct MockApi {
    cluster: Cluster,
    requests: Arc<Mutex<Vec<String>>>,
}

impl MockApi {
    fn new(
        respond: impl Fn(&Request<Body>) -> Response<MockBody> + Clone + Send + Sync + 'static,
    ) -> Self {
        let requests: Arc<Mutex<Vec<String>>> = Arc::default();
        let recorded = requests.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            recorded
                .lock()
                .unwrap()
                .push(format!("{} {}", request.method(), request.uri()));
            std::future::ready(Ok::<_, std::convert::Infallible>(respond(&request)))
        });
        Self {
            cluster: Cluster::of(Client::new(service, "default")),
            requests,
        }
    }

    fn requests(&self) -> String {
        self.requests.lock().unwrap().join("\n")
    }
}

/// Returns the embedded API with a hook that runs before each request.
fn with_hook<F>(
    server: &ApiServer,
    hook: impl Fn(Request<Body>, ApiServer) -> F + Clone + Send + Sync + 'static,
) -> Cluster
where
    F: Future<Output = Request<Body>> + Send + 'static,
{
    let server = server.clone();
    let service = tower::service_fn(move |request: Request<Body>| {
        let server = server.clone();
        let hook = hook(request, server.clone());
        async move { server.oneshot(hook.await).await }
    });
    Cluster::of(Client::new(service, "default"))
}

#[tokio::test]
async fn each_verb_works_on_an_object() {
    let cluster = Cluster::new().await;
    cluster
        .check(
            [
                config_map(Create, "a").body(json!({"data": {"created": "1"}})),
                config_map(Get, "a"),
                config_map(List, ""),
                config_map(Patch, "a").body(json!({"data": {"patched": "2"}})),
                config_map(Replace, "a").body(json!({"data": {"replaced": "3"}})),
                config_map(Apply, "a").body(json!({"data": {"applied": "4"}})),
                config_map(Delete, "a"),
                config_map(Delete, "a"),
                config_map(Get, "a"),
                config_map(List, ""),
            ],
            expect![[r#"
                {"apiVersion":"v1","data":{"created":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"created":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
                {"apiVersion":"v1","data":{"created":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
                {"apiVersion":"v1","data":{"created":"1","patched":"2"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"replaced":"3"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"applied":"4","replaced":"3"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","details":{"kind":"configmaps","name":"a"},"kind":"Status","metadata":{},"status":"Success"} (changed)
                nothing
                ResourceNotFound: get configmaps default/a: configmaps "a" not found (NotFound) [404]
                nothing
            "#]],
        )
        .await;
}

#[tokio::test]
async fn an_absent_object_is_not_found_unless_it_is_created_or_deleted() {
    let cluster = Cluster::new().await;
    let elsewhere = |verb| KubernetesRequest {
        namespace: "nowhere".into(),
        ..config_map(verb, "a")
    };
    cluster
        .check(
            [
                config_map(Get, "a"),
                config_map(Patch, "a").body(json!({})),
                config_map(Replace, "a").body(json!({})),
                config_map(Delete, "a"),
                deployment(Get, "a").subresource("scale"),
                deployment(Patch, "a").subresource("status").body(json!({})),
                deployment(Apply, "a")
                    .subresource("status")
                    .body(json!({"apiVersion": "apps/v1", "kind": "Deployment"})),
                config_map(Apply, "a").body(json!({})),
                elsewhere(Get),
                elsewhere(Create).body(json!({})),
                elsewhere(Apply).body(json!({})),
                elsewhere(Delete),
                KubernetesRequest {
                    name: String::new(),
                    ..elsewhere(List)
                },
            ],
            expect![[r#"
                ResourceNotFound: get configmaps default/a: configmaps "a" not found (NotFound) [404]
                ResourceNotFound: patch configmaps default/a: configmaps "a" not found (NotFound) [404]
                ResourceNotFound: replace configmaps default/a: configmaps "a" not found (NotFound) [404]
                nothing
                ResourceNotFound: get deployments.apps/scale default/a: deployments.apps "a" not found (NotFound) [404]
                ResourceNotFound: patch deployments.apps/status default/a: deployments.apps "a" not found (NotFound) [404]
                ResourceNotFound: apply deployments.apps/status default/a: deployments.apps "a" not found (NotFound) [404]
                {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                ResourceNotFound: get configmaps nowhere/a: configmaps "a" not found (NotFound) [404]
                ResourceNotFound: create configmaps nowhere/a: namespaces "nowhere" not found (NotFound) [404]
                ResourceNotFound: apply configmaps nowhere/a: namespaces "nowhere" not found (NotFound) [404]
                nothing
                nothing
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_kind_that_is_not_served_is_not_found() {
    let cluster = Cluster::new().await;
    let other_version = |verb| KubernetesRequest {
        version: "v2".into(),
        ..config_map(verb, "a")
    };
    cluster
        .check(
            [
                widget(Get, "a"),
                without_namespace(widget(List, "")),
                widget(Create, "a").body(json!({})),
                widget(Apply, "a").body(json!({})),
                widget(Delete, "a"),
                other_version(Get),
                deployment(Get, "a").subresource("logs"),
                config_map(Get, "a").subresource("status"),
            ],
            expect![[r#"
                ResourceNotFound: get widgets.example.com default/a: 404 Not Found [404]
                ResourceNotFound: list widgets.example.com: 404 Not Found [404]
                ResourceNotFound: create widgets.example.com default/a: 404 Not Found [404]
                ResourceNotFound: apply widgets.example.com default/a: 404 Not Found [404]
                nothing
                ResourceNotFound: get configmaps default/a: the server could not find the requested resource (NotFound) [404]
                UnsupportedResourceOperation: get deployments.apps/logs default/a: the server has no subresource "deployments/logs"
                UnsupportedResourceOperation: get configmaps/status default/a: the server has no subresource "configmaps/status"
            "#]],
        )
        .await;
}

#[tokio::test]
async fn fields_missing_from_a_body_are_filled_in_from_the_request() {
    let cluster = Cluster::new().await;
    define_widgets(&cluster).await;
    cluster
        .check(
            [
                config_map(Create, "a").body(json!({})),
                widget(Apply, "a")
                    .body(json!({"spec": {"size": 1}, "metadata": {"labels": {"a": "b"}}})),
                config_map(Apply, "a").body(json!({"metadata": null})),
            ],
            expect![[r#"
                {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"labels":{"a":"b"},"name":"a","namespace":"default"},"spec":{"size":1}} (changed)
                {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
            "#]],
        )
        .await;
    // A body that contradicts the request is the handler's error.
    cluster
        .check(
            [
                config_map(Replace, "a").body(json!({"kind": "Secret"})),
                config_map(Replace, "a").body(json!({"apiVersion": "v2"})),
                config_map(Replace, "a").body(json!({"metadata": {"name": "b"}})),
                config_map(Apply, "a").body(json!({"metadata": {"namespace": "other"}})),
                config_map(Replace, "a").body(json!({"metadata": "a"})),
                config_map(Replace, "a").body(json!([])),
                config_map(Create, "b"),
            ],
            expect![[r#"
                ResourceGeneric: the body has "Secret" as `kind`, and the request "ConfigMap"
                ResourceGeneric: the body has "v2" as `apiVersion`, and the request "v1"
                ResourceGeneric: the body has "b" as `name`, and the request "a"
                ResourceGeneric: the body has "other" as `namespace`, and the request "default"
                ResourceGeneric: the `metadata` of the body must be a JSON object
                ResourceGeneric: the body must be a JSON object
                ResourceGeneric: `create` needs `resource-body`
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_name_is_one_segment_of_the_path() {
    let api = MockApi::new(|_| Response::new(full_body("{}")));
    for name in ["a-b.c_d~e", "system:node", "a b+c&d=e", "ü"] {
        let request = KubernetesRequest {
            namespace: "n-s".into(),
            ..config_map(Get, name)
        };
        api.cluster.send(request).await.unwrap();
    }
    let list = config_map(List, "").selectors("a in (b,c),d!=e", "metadata.name=x&limit=1");
    // A response without items is not a list.
    let fault = api.cluster.send(list).await.unwrap_err();
    assert_eq!(fault.kind, FaultKind::ResourceGeneric, "{fault}");
    expect![[r#"
        GET /api/v1/namespaces/n-s/configmaps/a-b.c_d~e
        GET /api/v1/namespaces/n-s/configmaps/system%3Anode
        GET /api/v1/namespaces/n-s/configmaps/a%20b%2Bc%26d%3De
        GET /api/v1/namespaces/n-s/configmaps/%C3%BC
        GET /api/v1/namespaces/default/configmaps?limit=500&labelSelector=a%20in%20%28b%2Cc%29%2Cd%21%3De&fieldSelector=metadata.name%3Dx%26limit%3D1"#]].assert_eq(&api.requests());
}

#[tokio::test]
async fn every_write_has_the_field_manager_of_its_configurator() {
    let cluster = Cluster::new().await;
    cluster
        .send_ok(config_map(Create, "a").body(json!({"data": {"a": "1"}})))
        .await;
    let patch = config_map(Patch, "a").body(json!({"data": {"b": "1"}}));
    cluster.send_as("patching", patch).await.unwrap();
    let apply = config_map(Apply, "a").body(json!({"data": {"c": "1"}}));
    cluster.send_as("applying", apply).await.unwrap();
    let object = cluster.send_ok(config_map(Get, "a")).await;
    let managers: Vec<String> = object["metadata"]["managedFields"]
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| format!("{} {}", text(entry, "/manager"), text(entry, "/operation")))
        .collect();
    expect![[r#"
        ccfgr/applying Apply
        ccfgr/demo Update
        ccfgr/patching Update"#]]
    .assert_eq(&managers.join("\n"));
}

#[tokio::test]
async fn selectors_filter_a_list() {
    let cluster = Cluster::new().await;
    cluster
        .send_ok(namespace(Create, "shop").body(json!({})))
        .await;
    for (namespace_name, name, labels) in [
        ("default", "a", json!({"app": "web", "tier": "front"})),
        ("default", "b", json!({"app": "web"})),
        ("shop", "c", json!({"app": "db"})),
        ("shop", "d", json!({})),
    ] {
        let create = KubernetesRequest {
            namespace: namespace_name.into(),
            ..config_map(Create, name)
        };
        cluster
            .send_ok(create.body(json!({"metadata": {"labels": labels}})))
            .await;
    }
    let mut table = String::new();
    for (namespace_name, labels, fields) in [
        ("", "", ""),
        ("shop", "", ""),
        ("nowhere", "", ""),
        ("", "app=web", ""),
        ("", "app in (web, db),tier", ""),
        ("", "app,!tier", ""),
        ("", "app!=web", ""),
        ("", "app=none", ""),
        ("", "", "metadata.name=a"),
        ("", "", "metadata.namespace!=shop"),
        ("", "app=db", "metadata.namespace=shop"),
        ("", "a b", ""),
        ("", "", "data.a=b"),
    ] {
        let list = KubernetesRequest {
            namespace: namespace_name.into(),
            ..config_map(List, "")
        };
        let found = match cluster.send(list.selectors(labels, fields)).await {
            Ok(response) => {
                assert!(!response.changed);
                let names: Vec<_> = response
                    .query_objects
                    .iter()
                    .map(|object| text(&object.to_value(), "/metadata/name").to_owned())
                    .collect();
                names.join(" ")
            }
            Err(fault) => format!("{} [{}]", fault.kind, fault.status.unwrap()),
        };
        table += &format!("{namespace_name:?} {labels:?} {fields:?}: {found}\n");
    }
    expect![[r#"
        "" "" "": a b c d
        "shop" "" "": c d
        "nowhere" "" "": 
        "" "app=web" "": a b
        "" "app in (web, db),tier" "": a
        "" "app,!tier" "": b c
        "" "app!=web" "": c d
        "" "app=none" "": 
        "" "" "metadata.name=a": a
        "" "" "metadata.namespace!=shop": a b
        "" "app=db" "metadata.namespace=shop": c
        "" "a b" "": ResourceGeneric [400]
        "" "" "data.a=b": ResourceGeneric [400]
    "#]]
    .assert_eq(&table);
}

#[tokio::test]
async fn a_long_list_is_read_in_pages_and_returned_complete_and_typed() {
    const NUMBER: usize = 2 * PAGE_SIZE + 200;
    let server = server().await;
    let pages: Arc<Mutex<Vec<String>>> = Arc::default();
    let recorded = pages.clone();
    let cluster = with_hook(&server, move |request, _| {
        if *request.method() == Method::GET {
            recorded.lock().unwrap().push(request.uri().to_string());
        }
        std::future::ready(request)
    });
    for number in 0..NUMBER {
        let create = KubernetesRequest {
            precheck_exist: false,
            ..config_map(Create, &format!("map-{number:04}"))
        };
        cluster.send_ok(create.body(json!({}))).await;
    }
    let response = cluster.send(config_map(List, "")).await.unwrap();
    let mut names = BTreeSet::new();
    for object in &response.query_objects {
        let object = object.to_value();
        assert_eq!(text(&object, "/apiVersion"), "v1");
        assert_eq!(text(&object, "/kind"), "ConfigMap");
        names.insert(text(&object, "/metadata/name").to_owned());
    }
    assert_eq!(response.query_objects.len(), NUMBER);
    assert_eq!(names.len(), NUMBER);
    let pages = pages.lock().unwrap();
    assert_eq!(pages.len(), 3, "{pages:?}");
    assert!(pages.iter().all(|page| page.contains("limit=500")));
}

#[tokio::test]
async fn items_of_a_list_get_their_type_from_the_request() {
    let api = MockApi::new(|_| {
        Response::new(full_body(
            r#"{"kind": "ThingList", "items": [{}, { "metadata": {"name": "a"}}, {"kind": "Other", "apiVersion": "v9"}]}"#,
        ))
    });
    let nameless = KubernetesRequest {
        kind: String::new(),
        ..deployment(List, "")
    };
    api.cluster
        .check(
            [deployment(List, ""), nameless],
            expect![[r#"
                {"apiVersion":"apps/v1","kind":"Deployment"}
                {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a"}}
                {"apiVersion":"v9","kind":"Other"}
                {}
                {"metadata":{"name":"a"}}
                {"apiVersion":"v9","kind":"Other"}
            "#]],
        )
        .await;
}

#[tokio::test]
async fn an_expired_list_is_restarted_once() {
    let page = |request: &Request<Body>, expires_until: usize, request_count: usize| {
        let is_first = !request.uri().query().unwrap().contains("continue=");
        let mut response = Response::new(full_body(match is_first {
            true => r#"{"metadata": {"continue": "t 1"}, "items": [{"metadata": {"name": "a"}}]}"#,
            false => r#"{"metadata": {"continue": ""}, "items": [{"metadata": {"name": "b"}}]}"#,
        }));
        if !is_first && request_count < expires_until {
            *response.status_mut() = http::StatusCode::GONE;
            *response.body_mut() =
                full_body(r#"{"message": "the token has expired", "reason": "Expired"}"#);
        }
        response
    };
    for (expires_until, expected) in [
        (
            3,
            expect![[r#"
                GET /api/v1/configmaps?limit=500
                GET /api/v1/configmaps?limit=500&continue=t%201
                GET /api/v1/configmaps?limit=500
                GET /api/v1/configmaps?limit=500&continue=t%201
                {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"}}
                {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"b"}}
            "#]],
        ),
        (
            9,
            expect![[r#"
                GET /api/v1/configmaps?limit=500
                GET /api/v1/configmaps?limit=500&continue=t%201
                GET /api/v1/configmaps?limit=500
                GET /api/v1/configmaps?limit=500&continue=t%201
                ResourceGeneric: list configmaps: the token has expired (Expired) [410]
            "#]],
        ),
    ] {
        let number = Arc::new(Mutex::new(0));
        let api = MockApi::new(move |request| {
            let mut number = number.lock().unwrap();
            *number += 1;
            page(request, expires_until, *number)
        });
        let found = render(
            api.cluster
                .send(without_namespace(config_map(List, "")))
                .await,
        );
        expected.assert_eq(&format!("{}\n{found}", api.requests()));
    }
}

#[tokio::test]
async fn the_size_limit_applies_to_a_response_and_to_all_pages_of_a_list() {
    let padded = |length: usize| {
        let mut page = br#"{"metadata": {"continue": "more"}, "items": []"#.to_vec();
        page.resize(length - 1, b' ');
        page.push(b'}');
        page
    };
    for length in [MAX_RESPONSE_SIZE + 1, MAX_RESPONSE_SIZE / 2 + 1] {
        let page = Bytes::from(padded(length));
        let api = MockApi::new(move |_| Response::new(full_body(page.clone())));
        let fault = api.cluster.send(config_map(List, "")).await.unwrap_err();
        assert_eq!(fault.kind, FaultKind::ResourceGeneric);
        assert!(fault.message.contains("67108864 bytes"), "{fault}");
    }
}

#[tokio::test]
async fn create_keeps_an_existing_object_unless_the_handler_asks_for_an_error() {
    let cluster = Cluster::new().await;
    let create = |value: &str, precheck_exist| KubernetesRequest {
        precheck_exist,
        ..config_map(Create, "a").body(json!({"data": {"k": value}}))
    };
    cluster
        .check(
            [
                create("1", true),
                create("2", true),
                create("3", false),
                config_map(Delete, "a"),
                create("4", false),
            ],
            expect![[r#"
                {"apiVersion":"v1","data":{"k":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"k":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
                ResourceConflict: create configmaps default/a: configmaps "a" already exists (AlreadyExists) [409]
                {"apiVersion":"v1","details":{"kind":"configmaps","name":"a"},"kind":"Status","metadata":{},"status":"Success"} (changed)
                {"apiVersion":"v1","data":{"k":"4"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_concurrently_created_object_is_returned_as_the_result() {
    let server = server().await;
    let cluster = with_hook(&server, async |request, server| {
        if *request.method() == Method::POST {
            let theirs = Cluster::of(Client::new(server, "default"));
            let create = config_map(Create, "a").body(json!({"data": {"k": "theirs"}}));
            theirs.send_ok(create).await;
        }
        request
    });
    let create = config_map(Create, "a").body(json!({"data": {"k": "ours"}}));
    cluster.check([create], expect![[r#"
        {"apiVersion":"v1","data":{"k":"theirs"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
    "#]]).await;
}

#[tokio::test]
async fn a_subresource_is_created_without_an_existence_check() {
    let cluster = Cluster::new().await;
    let pod = request(Create, "v1", "Pod", "a")
        .body(json!({"spec": {"containers": [{"name": "main", "image": "nginx"}]}}));
    cluster.send_ok(pod).await;
    let bind = || {
        request(Create, "v1", "Pod", "a")
            .subresource("binding")
            .body(json!({"apiVersion": "v1", "kind": "Binding", "target": {"kind": "Node", "name": "n1"}}))
    };
    cluster.check([bind(), bind()], expect![[r#"
        {"apiVersion":"v1","code":201,"kind":"Status","metadata":{},"status":"Success"} (changed)
        ResourceConflict: create pods/binding default/a: Operation cannot be fulfilled on pods/binding "a": pod a is already assigned to node "n1" (Conflict) [409]
    "#]]).await;
    let pod = cluster.send_ok(request(Get, "v1", "Pod", "a")).await;
    assert_eq!(text(&pod, "/spec/nodeName"), "n1");
}

#[tokio::test]
async fn each_patch_type_has_its_own_rules() {
    let cluster = Cluster::new().await;
    define_widgets(&cluster).await;
    cluster
        .send_ok(widget(Create, "a").body(json!({"spec": {"size": 1}})))
        .await;
    cluster
        .send_ok(config_map(Create, "a").body(json!({"data": {"a": "1", "b": "2"}})))
        .await;
    cluster
        .check(
            [
                config_map(Patch, "a").body(json!({"data": {"a": null, "c": "3"}})),
                config_map(Patch, "a").patch_type(PatchType::Json).body(json!([
                    {"op": "test", "path": "/data/c", "value": "3"},
                    {"op": "move", "from": "/data/c", "path": "/data/d"},
                ])),
                config_map(Patch, "a").patch_type(PatchType::Json).body(json!([
                    {"op": "test", "path": "/data/c", "value": "3"},
                    {"op": "remove", "path": "/data/d"},
                ])),
                widget(Patch, "a").body(json!({"spec": {"size": 2}})),
                widget(Patch, "a")
                    .patch_type(PatchType::Strategic)
                    .body(json!({"spec": {"size": 2}})),
                config_map(Patch, "a").body(json!([])),
            ],
            expect![[r#"
                {"apiVersion":"v1","data":{"b":"2","c":"3"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                {"apiVersion":"v1","data":{"b":"2","d":"3"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
                ResourceMutation: patch configmaps default/a: the server rejected our request due to an error in our request (Invalid) [422]
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":2,"name":"a","namespace":"default"},"spec":{"size":2}} (changed)
                UnsupportedResourceOperation: patch widgets.example.com default/a: the body of the request was in an unknown format - accepted media types include: application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml (UnsupportedMediaType) [415]
                ResourceGeneric: the patch must be a JSON object
            "#]],
        )
        .await;
    // A strategic patch merges the containers of a Pod by their merge key. A merge patch replaces the list.
    cluster
        .send_ok(deployment(Create, "web").body(spec(1)))
        .await;
    let sidecar = json!({"spec": {"template": {"spec": {"containers": [{"name": "side", "image": "proxy"}]}}}});
    for (patch_type, containers) in [(PatchType::Strategic, 2), (PatchType::Merge, 1)] {
        let patch = deployment(Patch, "web")
            .patch_type(patch_type)
            .body(sidecar.clone());
        let object = cluster.send_ok(patch).await;
        let found = object.pointer("/spec/template/spec/containers").unwrap();
        assert_eq!(
            found.as_array().unwrap().len(),
            containers,
            "{patch_type:?}"
        );
    }
}

#[tokio::test]
async fn an_apply_is_complete_and_takes_nothing_from_others_unless_forced() {
    let cluster = Cluster::new().await;
    let apply = |data: Value| config_map(Apply, "a").body(json!({"data": data}));
    let forced = |data: Value| KubernetesRequest {
        force: true,
        ..apply(data)
    };
    let mut actual = String::new();
    for (configurator, request) in [
        ("one", apply(json!({"a": "1", "b": "1"}))),
        ("two", apply(json!({"b": "1", "c": "1"}))),
        ("two", apply(json!({"a": "2", "b": "2", "c": "1"}))),
        ("one", apply(json!({"a": "1", "b": "1"}))),
        ("two", forced(json!({"a": "2", "c": "1"}))),
        ("one", apply(json!({"a": "1"}))),
        ("one", apply(json!({}))),
        ("two", apply(json!({"a": "2"}))),
    ] {
        let response = cluster.send_as(configurator, request).await;
        actual += &format!("{configurator}: {}", render(response));
    }
    expect![[r#"
        one: {"apiVersion":"v1","data":{"a":"1","b":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
        two: {"apiVersion":"v1","data":{"a":"1","b":"1","c":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
        two: ResourceConflict: apply configmaps default/a: Apply failed with 2 conflicts: conflicts with "ccfgr/one":
        - .data.a
        - .data.b (Conflict) [409]
        one: {"apiVersion":"v1","data":{"a":"1","b":"1","c":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}}
        two: {"apiVersion":"v1","data":{"a":"2","b":"1","c":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
        one: ResourceConflict: apply configmaps default/a: Apply failed with 1 conflict: conflict with "ccfgr/two": .data.a (Conflict) [409]
        one: {"apiVersion":"v1","data":{"a":"2","c":"1"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
        two: {"apiVersion":"v1","data":{"a":"2"},"kind":"ConfigMap","metadata":{"name":"a","namespace":"default"}} (changed)
    "#]].assert_eq(&actual);
}

#[tokio::test]
async fn an_apply_conflict_names_the_manager_of_the_field() {
    let cluster = Cluster::new().await;
    cluster
        .send_ok(deployment(Create, "web").body(spec(1)))
        .await;
    let scale = deployment(Patch, "web")
        .subresource("scale")
        .body(json!({"spec": {"replicas": 2}}));
    cluster.send_as("scaler", scale).await.unwrap();
    let apply = deployment(Apply, "web").body(spec(3));
    let fault = cluster.send_as("owner", apply).await.unwrap_err();
    expect![[r#"
        ResourceConflict: apply deployments.apps default/web: Apply failed with 1 conflict: conflict with "ccfgr/scaler" with subresource "scale" using apps/v1: .spec.replicas (Conflict) [409]
    "#]].assert_eq(&render_fault(&fault));
}

#[tokio::test]
async fn a_write_that_changes_nothing_is_reported_as_unchanged() {
    let cluster = Cluster::new().await;
    define_widgets(&cluster).await;
    let apply = || config_map(Apply, "a").body(json!({"data": {"a": "1"}}));
    let patch = || config_map(Patch, "a").body(json!({"data": {"b": "1"}}));
    let replace = || config_map(Replace, "a").body(json!({"data": {"a": "1"}}));
    let spec = || widget(Apply, "a").body(json!({"spec": {"size": 1}}));
    let status = || {
        let status =
            json!({"apiVersion": "example.com/v1", "kind": "Widget", "status": {"seen": true}});
        widget(Apply, "a").subresource("status").body(status)
    };
    let requests = [
        apply(),
        apply(),
        config_map(Get, "a"),
        patch(),
        patch(),
        apply(),
        replace(),
        replace(),
        config_map(Create, "a").body(json!({})),
        // The status has the version of its object.
        spec(),
        status(),
        status(),
        spec(),
        config_map(Delete, "a"),
        config_map(Delete, "a"),
        apply(),
    ];
    let mut table = String::new();
    for request in requests {
        let operation = Operation::Kubernetes(request.clone());
        let response = cluster.send(request).await.unwrap();
        table += &format!("{operation}: {}\n", response.changed);
    }
    expect![[r#"
        apply configmaps default/a: true
        apply configmaps default/a: false
        get configmaps default/a: false
        patch configmaps default/a: true
        patch configmaps default/a: false
        apply configmaps default/a: false
        replace configmaps default/a: true
        replace configmaps default/a: false
        create configmaps default/a: false
        apply widgets.example.com default/a: true
        apply widgets.example.com/status default/a: true
        apply widgets.example.com/status default/a: false
        apply widgets.example.com default/a: false
        delete configmaps default/a: true
        delete configmaps default/a: false
        apply configmaps default/a: true
    "#]]
    .assert_eq(&table);
    // A sink that has not seen the object cannot know whether it changed, so it reports a change to be safe.
    let fresh = Cluster::of(cluster.client.clone());
    assert!(fresh.send(apply()).await.unwrap().changed);
    assert!(!fresh.send(apply()).await.unwrap().changed);
}

#[tokio::test]
async fn status_and_scale_are_read_and_written_apart_from_their_object() {
    let cluster = Cluster::new().await;
    let seen = |verb, seen: bool| {
        widget(verb, "a")
            .subresource("status")
            .body(json!({"apiVersion": "example.com/v1", "kind": "Widget", "spec": {"size": 9}, "status": {"seen": seen}}))
    };
    define_widgets(&cluster).await;
    let created = cluster
        .send_ok(widget(Create, "a").body(json!({"spec": {"size": 1}, "status": {"seen": true}})))
        .await;
    let version = text(&created, "/metadata/resourceVersion").to_owned();
    cluster
        .check(
            [
                widget(Get, "a"),
                seen(Replace, true).precondition(None, Some(&version)),
                seen(Patch, false),
                seen(Apply, false),
                widget(Patch, "a").body(json!({"spec": {"size": 2}, "status": {"seen": true}})),
                widget(Get, "a").subresource("status"),
                widget(Get, "a").subresource("scale"),
            ],
            expect![[r#"
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1}}
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1},"status":{"seen":true}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1},"status":{"seen":false}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1},"status":{"seen":false}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":2,"name":"a","namespace":"default"},"spec":{"size":2},"status":{"seen":false}} (changed)
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":2,"name":"a","namespace":"default"},"spec":{"size":2},"status":{"seen":false}}
                UnsupportedResourceOperation: get widgets.example.com/scale default/a: the server has no subresource "widgets/scale"
            "#]],
        )
        .await;
    cluster
        .send_ok(deployment(Create, "web").body(spec(1)))
        .await;
    let scale = |verb, replicas: i64| {
        deployment(verb, "web")
            .subresource("scale")
            .body(json!({"spec": {"replicas": replicas}}))
    };
    cluster
        .check(
            [
                deployment(Get, "web").subresource("scale"),
                scale(Replace, 2),
                scale(Replace, 2),
                scale(Patch, 3),
                scale(Patch, -1),
            ],
            expect![[r#"
                {"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"web","namespace":"default"},"spec":{"replicas":1},"status":{"replicas":0,"selector":"app=web"}}
                {"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"web","namespace":"default"},"spec":{"replicas":2},"status":{"replicas":0,"selector":"app=web"}} (changed)
                {"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"web","namespace":"default"},"spec":{"replicas":2},"status":{"replicas":0,"selector":"app=web"}}
                {"apiVersion":"autoscaling/v1","kind":"Scale","metadata":{"name":"web","namespace":"default"},"spec":{"replicas":3},"status":{"replicas":0,"selector":"app=web"}} (changed)
                ResourceMutation: patch deployments.apps/scale default/web: Scale.autoscaling "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0 (Invalid) [422]
            "#]],
        )
        .await;
    let object = cluster.send_ok(deployment(Get, "web")).await;
    assert_eq!(object["spec"]["replicas"], 3);
}

#[tokio::test]
async fn a_precondition_that_does_not_hold_is_a_conflict_and_changes_nothing() {
    let cluster = Cluster::new().await;
    let mut table = String::new();
    for (description, change) in [
        (
            "replace",
            config_map(Replace, "a").body(json!({"data": {"k": "2"}})),
        ),
        (
            "merge",
            config_map(Patch, "a").body(json!({"data": {"k": "2"}})),
        ),
        (
            "strategic",
            config_map(Patch, "a")
                .patch_type(PatchType::Strategic)
                .body(json!({"data": {"k": "2"}})),
        ),
        (
            "json",
            config_map(Patch, "a")
                .patch_type(PatchType::Json)
                .body(json!([{"op": "replace", "path": "/data/k", "value": "2"}])),
        ),
        (
            "apply",
            KubernetesRequest {
                force: true,
                ..config_map(Apply, "a").body(json!({"data": {"k": "2"}}))
            },
        ),
        ("delete", config_map(Delete, "a")),
    ] {
        let created = cluster
            .send_ok(config_map(Create, "a").body(json!({"data": {"k": "1"}})))
            .await;
        let uid = text(&created, "/metadata/uid");
        let version = text(&created, "/metadata/resourceVersion");
        for (case, uid, version) in [
            ("other uid", Some("u"), None),
            ("other version", None, Some("1")),
            ("other uid, same version", Some("u"), Some(version)),
            ("same uid, other version", Some(uid), Some("1")),
            ("same uid, same version", Some(uid), Some(version)),
        ] {
            let response = cluster
                .send(change.clone().precondition(uid, version))
                .await;
            let found = match &response {
                Ok(_) => "done".to_owned(),
                Err(fault) => fault.kind.to_string(),
            };
            table += &format!("{description}, {case}: {found}\n");
            if response.is_err() {
                assert_eq!(cluster.send_ok(config_map(Get, "a")).await, created);
            }
        }
        cluster.send(config_map(Delete, "a")).await.unwrap();
    }
    expect![[r#"
        replace, other uid: ResourceConflict
        replace, other version: ResourceConflict
        replace, other uid, same version: ResourceConflict
        replace, same uid, other version: ResourceConflict
        replace, same uid, same version: done
        merge, other uid: ResourceConflict
        merge, other version: ResourceConflict
        merge, other uid, same version: ResourceConflict
        merge, same uid, other version: ResourceConflict
        merge, same uid, same version: done
        strategic, other uid: ResourceConflict
        strategic, other version: ResourceConflict
        strategic, other uid, same version: ResourceConflict
        strategic, same uid, other version: ResourceConflict
        strategic, same uid, same version: done
        json, other uid: ResourceConflict
        json, other version: ResourceConflict
        json, other uid, same version: ResourceConflict
        json, same uid, other version: ResourceConflict
        json, same uid, same version: done
        apply, other uid: ResourceConflict
        apply, other version: ResourceConflict
        apply, other uid, same version: ResourceConflict
        apply, same uid, other version: ResourceConflict
        apply, same uid, same version: done
        delete, other uid: ResourceConflict
        delete, other version: ResourceConflict
        delete, other uid, same version: ResourceConflict
        delete, same uid, other version: ResourceConflict
        delete, same uid, same version: done
    "#]]
    .assert_eq(&table);
}

#[tokio::test]
async fn preconditions_are_checked_for_an_absent_object() {
    let cluster = Cluster::new().await;
    let old = |request: KubernetesRequest| request.precondition(None, Some("1"));
    cluster
        .check(
            [
                old(config_map(Replace, "a").body(json!({}))),
                old(config_map(Patch, "a").body(json!({}))),
                old(config_map(Apply, "a").body(json!({}))),
                old(config_map(Delete, "a")),
            ],
            expect![[r#"
                ResourceNotFound: replace configmaps default/a: configmaps "a" not found (NotFound) [404]
                ResourceNotFound: patch configmaps default/a: configmaps "a" not found (NotFound) [404]
                ResourceConflict: apply configmaps default/a: the object does not exist any more
                nothing
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_precondition_does_not_hide_another_error() {
    let cluster = Cluster::new().await;
    let created = cluster
        .send_ok(deployment(Create, "web").body(spec(1)))
        .await;
    let uid = text(&created, "/metadata/uid");
    let wrong = |patch_type, body| {
        deployment(Patch, "web")
            .patch_type(patch_type)
            .body(body)
            .precondition(Some(uid), None)
    };
    cluster
        .check(
            [
                wrong(
                    PatchType::Json,
                    json!([{"op": "replace", "path": "/spec/replicas", "value": -1}]),
                ),
                wrong(PatchType::Merge, json!({"spec": {"replicas": -1}})),
                wrong(PatchType::Json, json!({"spec": {"replicas": 1}})),
                wrong(PatchType::Merge, json!([])),
                wrong(PatchType::Merge, json!({"metadata": "a"})),
            ],
            expect![[r#"
                ResourceMutation: patch deployments.apps default/web: Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0 (Invalid) [422]
                ResourceMutation: patch deployments.apps default/web: Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0 (Invalid) [422]
                ResourceGeneric: the body is not a JSON Patch (RFC 6902): line 1, column 0
                ResourceGeneric: the patch must be a JSON object
                ResourceGeneric: the `metadata` of the patch must be a JSON object
            "#]],
        )
        .await;
}

/// Null counts as absent, so the host can still add its metadata.
#[tokio::test]
async fn a_body_with_empty_metadata_keeps_its_precondition() {
    let cluster = Cluster::new().await;
    cluster
        .send_ok(config_map(Create, "a").body(json!({})))
        .await;
    let body = json!({"metadata": null, "data": {"k": "1"}});
    for verb in [Replace, Apply] {
        let change = config_map(verb, "a")
            .body(body.clone())
            .precondition(Some("u"), None);
        let fault = cluster.send(change).await.unwrap_err();
        assert_eq!(fault.kind, FaultKind::ResourceConflict, "{fault}");
    }
}

/// A server that has no other way to check the uid treats it as an immutable field.
#[tokio::test]
async fn an_immutable_uid_error_is_a_conflict() {
    let api = MockApi::new(|_| {
        let status = json!({
            "kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Invalid", "code": 422,
            "message": "ConfigMap \"a\" is invalid: metadata.uid: Invalid value: \"u\": field is immutable",
            "details": {"name": "a", "kind": "ConfigMap", "causes": [
                {"reason": "FieldValueInvalid", "message": "Invalid value: \"u\": field is immutable", "field": "metadata.uid"},
            ]},
        });
        Response::builder()
            .status(422)
            .body(full_body(status.to_string()))
            .unwrap()
    });
    let uid = Some("u");
    api.cluster
        .check(
            [
                config_map(Patch, "a").body(json!({})).precondition(uid, None),
                config_map(Apply, "a").body(json!({})).precondition(uid, None),
                config_map(Patch, "a").body(json!({"metadata": {"uid": "u"}})),
            ],
            expect![[r#"
                ResourceConflict: patch configmaps default/a: ConfigMap "a" is invalid: metadata.uid: Invalid value: "u": field is immutable (Invalid) [422]
                ResourceConflict: apply configmaps default/a: ConfigMap "a" is invalid: metadata.uid: Invalid value: "u": field is immutable (Invalid) [422]
                ResourceMutation: patch configmaps default/a: ConfigMap "a" is invalid: metadata.uid: Invalid value: "u": field is immutable (Invalid) [422]
            "#]],
        )
        .await;
}

#[tokio::test]
async fn dependents_are_deleted_in_the_foreground_in_the_background_or_orphaned() {
    let cluster = Cluster::new().await;
    let api = |kind: &str| -> Api<DynamicObject> {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk("", "v1", kind));
        Api::default_namespaced_with(cluster.client.clone(), &resource)
    };
    let maps = api("ConfigMap");
    let mut table = String::new();
    for policy in [
        PropagationPolicy::Background,
        PropagationPolicy::Foreground,
        PropagationPolicy::Orphan,
    ] {
        let owner = cluster
            .send_ok(config_map(Create, "owner").body(json!({})))
            .await;
        let owner_uid = text(&owner, "/metadata/uid");
        // The dependent has a finalizer, so that the intermediate state is observable.
        let dependent = cluster
            .send_ok(config_map(Create, "dependent").body(json!({"metadata": {
                "finalizers": ["example.com/hold"],
                "ownerReferences": [{
                    "apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner_uid,
                    "blockOwnerDeletion": true,
                }],
            }})))
            .await;
        let dependent_uid = text(&dependent, "/metadata/uid");
        let delete = KubernetesRequest {
            propagation_policy: policy,
            ..config_map(Delete, "owner")
        };
        let response = cluster.send(delete).await.unwrap();
        assert!(response.changed);
        let returned = response.query_objects[0].to_value();
        let finalizers = returned.pointer("/metadata/finalizers").cloned();
        table += &format!(
            "{policy:?}: {} {}\n",
            text(&returned, "/kind"),
            finalizers.unwrap_or_default()
        );
        let is_released = |object: Option<&DynamicObject>| {
            object.is_some_and(|object| object.metadata.owner_references.is_none())
        };
        let is_deleting = |object: Option<&DynamicObject>| {
            object.is_some_and(|object| object.metadata.deletion_timestamp.is_some())
        };
        let waiting = async {
            match policy {
                PropagationPolicy::Background | PropagationPolicy::Foreground => {
                    await_condition(maps.clone(), "dependent", is_deleting)
                        .await
                        .unwrap();
                }
                PropagationPolicy::Orphan => {
                    await_condition(maps.clone(), "dependent", is_released)
                        .await
                        .unwrap();
                }
            }
            let owner = cluster.send(config_map(Get, "owner")).await;
            let release = json!({"metadata": {"finalizers": null}});
            cluster
                .send_ok(config_map(Patch, "dependent").body(release))
                .await;
            await_condition(maps.clone(), "owner", conditions::is_deleted(owner_uid))
                .await
                .unwrap();
            if policy == PropagationPolicy::Orphan {
                assert!(maps.get_opt("dependent").await.unwrap().is_some());
                cluster.send(config_map(Delete, "dependent")).await.unwrap();
            }
            await_condition(
                maps.clone(),
                "dependent",
                conditions::is_deleted(dependent_uid),
            )
            .await
            .unwrap();
            owner.is_ok()
        };
        let waits = tokio::time::timeout(WAIT_TIMEOUT, waiting)
            .await
            .expect("timed out waiting for the deletion");
        if policy == PropagationPolicy::Foreground {
            assert!(waits, "the owner waits for its dependents");
        }
        if policy == PropagationPolicy::Background {
            assert!(!waits, "the owner is deleted immediately");
        }
    }
    expect![[r#"
        Background: Status null
        Foreground: ConfigMap ["foregroundDeletion"]
        Orphan: ConfigMap ["orphan"]
    "#]]
    .assert_eq(&table);
}

#[tokio::test]
async fn a_refusal_names_the_field() {
    let cluster = Cluster::new().await;
    define_widgets(&cluster).await;
    cluster
        .check(
            [
                deployment(Create, "web").body(spec(-1)),
                deployment(Create, "web").body(json!({"spec": {"replicas": "many"}})),
                config_map(Create, "Not_A_Name").body(json!({})),
                config_map(Create, "a").body(json!({"data": {"not a key": "1"}})),
                config_map(Create, "a").body(json!({"data": {"a": 1}})),
                widget(Create, "a").body(json!({"spec": {}})),
                widget(Apply, "a").body(json!({"spec": {"size": 10}})),
                widget(Apply, "a").body(json!({"spec": {"size": 7}})),
                widget(Create, "a").body(json!({"spec": {"size": "big"}})),
                widget(Create, "a").body(json!({"spec": {"size": 1}})),
                widget(Patch, "a").body(json!({"spec": {"size": 10}})),
                widget(Replace, "a").body(json!({"spec": {"size": 2}})),
            ],
            expect![[r#"
                ResourceMutation: create deployments.apps default/web: Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0 (Invalid) [422]
                ResourceMutation: create deployments.apps default/web: Deployment in version "v1" cannot be handled as a Deployment: json: cannot unmarshal string into Go struct field DeploymentSpec.spec.replicas of type int32 (BadRequest) [400]
                ResourceMutation: create configmaps default/Not_A_Name: ConfigMap "Not_A_Name" is invalid: metadata.name: Invalid value: "Not_A_Name": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*') (Invalid) [422]
                ResourceMutation: create configmaps default/a: ConfigMap "a" is invalid: data[not a key]: Invalid value: "not a key": a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+') (Invalid) [422]
                ResourceMutation: create configmaps default/a: ConfigMap in version "v1" cannot be handled as a ConfigMap: json: cannot unmarshal number into Go struct field ConfigMap.data of type string (BadRequest) [400]
                ResourceMutation: create widgets.example.com default/a: Widget.example.com "a" is invalid: [spec.size: Required value, <nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation] (Invalid) [422]
                ResourceMutation: apply widgets.example.com default/a: Widget.example.com "a" is invalid: spec.size: Invalid value: 10: spec.size in body should be less than or equal to 9 (Invalid) [422]
                ResourceMutation: apply widgets.example.com default/a: Widget.example.com "a" is invalid: spec.size: Invalid value: seven is taken (Invalid) [422]
                ResourceMutation: create widgets.example.com default/a: Widget.example.com "a" is invalid: [spec.size: Invalid value: "string": spec.size in body must be of type integer: "string", <nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation] (Invalid) [422]
                {"apiVersion":"example.com/v1","kind":"Widget","metadata":{"generation":1,"name":"a","namespace":"default"},"spec":{"size":1}} (changed)
                ResourceMutation: patch widgets.example.com default/a: Widget.example.com "a" is invalid: spec.size: Invalid value: 10: spec.size in body should be less than or equal to 9 (Invalid) [422]
                ResourceMutation: replace widgets.example.com default/a: widgets.example.com "a" is invalid: metadata.resourceVersion: Invalid value: 0: must be specified for an update (Invalid) [422]
            "#]],
        )
        .await;
}

#[tokio::test]
async fn a_terminating_namespace_refuses_new_objects() {
    let cluster = Cluster::new().await;
    let shop = json!({"metadata": {"finalizers": ["example.com/hold"]}});
    cluster.send_ok(namespace(Create, "shop").body(shop)).await;
    cluster.send(namespace(Delete, "shop")).await.unwrap();
    let create = KubernetesRequest {
        namespace: "shop".into(),
        ..config_map(Create, "a")
    };
    cluster.check([create.body(json!({}))], expect![[r#"
        ResourceMutation: create configmaps shop/a: configmaps "a" is forbidden: unable to create new content in namespace shop because it is being terminated (Forbidden) [403]
    "#]]).await;
}

/// This host has no cache for handlers, so cached reads go to the server.
#[tokio::test]
async fn cached_reads_see_the_latest_write() {
    let cluster = Cluster::new().await;
    let cached = |verb, name| KubernetesRequest {
        cached: true,
        ..config_map(verb, name)
    };
    for value in ["1", "2"] {
        let apply = config_map(Apply, "a").body(json!({"data": {"k": value}}));
        cluster.send_ok(apply).await;
        assert_eq!(cluster.send_ok(cached(Get, "a")).await["data"]["k"], value);
        assert_eq!(cluster.send_ok(cached(List, "")).await["data"]["k"], value);
    }
    cluster.send(config_map(Delete, "a")).await.unwrap();
    cluster
        .check(
            [cached(Get, "a"), cached(List, "")],
            expect![[r#"
                ResourceNotFound: get configmaps default/a: configmaps "a" not found (NotFound) [404]
                nothing
            "#]],
        )
        .await;
}

#[tokio::test]
async fn every_http_status_is_classified_with_its_message_and_retry_delay() {
    let mut table = String::new();
    for (status, header, body) in [
        (400, "", r#"{"message": "no", "reason": "BadRequest"}"#),
        (
            401,
            "",
            r#"{"message": "Unauthorized", "reason": "Unauthorized"}"#,
        ),
        (
            403,
            "",
            r#"{"message": "maps is forbidden", "reason": "Forbidden"}"#,
        ),
        (
            403,
            "",
            r#"{"message": "it is being terminated", "reason": "Forbidden", "details": {"causes": [{"reason": "NamespaceTerminating", "message": "x"}]}}"#,
        ),
        (405, "", "{}"),
        (409, "", r#"{"message": "modified", "reason": "Conflict"}"#),
        (413, "", "request entity too large"),
        (422, "", r#"{"message": "is invalid", "reason": "Invalid"}"#),
        (
            429,
            "7",
            r#"{"message": "slow down", "details": {"retryAfterSeconds": 1}}"#,
        ),
        (
            429,
            "",
            r#"{"message": "slow down", "details": {"retryAfterSeconds": 3}}"#,
        ),
        (
            429,
            "Wed, 21 Oct 2026 07:28:00 GMT",
            r#"{"message": "slow down", "details": {"retryAfterSeconds": 3}}"#,
        ),
        (500, "", r#"{"message": "etcd", "reason": "InternalError"}"#),
        (502, "", "<html>Bad Gateway</html>"),
        (503, "2", ""),
        (504, "", r#"{"message": "timed out", "reason": "Timeout"}"#),
        (301, "", ""),
        (507, "", "null"),
    ] {
        for verb in [Get, Apply] {
            let api = MockApi::new(move |_| {
                let mut response = Response::builder().status(status);
                if !header.is_empty() {
                    response = response.header("retry-after", header);
                }
                response.body(full_body(body)).unwrap()
            });
            let fault = api
                .cluster
                .send(config_map(verb, "a").body(json!({})))
                .await
                .unwrap_err();
            assert_eq!(fault.status, Some(status));
            table += &render_fault(&fault);
        }
    }
    expect![[r#"
        ResourceGeneric: get configmaps default/a: no (BadRequest) [400]
        ResourceMutation: apply configmaps default/a: no (BadRequest) [400]
        ApiServerUnavailable: get configmaps default/a: Unauthorized (Unauthorized) [401]
        ApiServerUnavailable: apply configmaps default/a: Unauthorized (Unauthorized) [401]
        ResourcePermission: get configmaps default/a: maps is forbidden (Forbidden) [403]
        ResourcePermission: apply configmaps default/a: maps is forbidden (Forbidden) [403]
        ResourcePermission: get configmaps default/a: it is being terminated (Forbidden) [403]
        ResourceMutation: apply configmaps default/a: it is being terminated (Forbidden) [403]
        UnsupportedResourceOperation: get configmaps default/a: 405 Method Not Allowed [405]
        UnsupportedResourceOperation: apply configmaps default/a: 405 Method Not Allowed [405]
        ResourceConflict: get configmaps default/a: modified (Conflict) [409]
        ResourceConflict: apply configmaps default/a: modified (Conflict) [409]
        ResourceGeneric: get configmaps default/a: 413 Payload Too Large [413]
        ResourceMutation: apply configmaps default/a: 413 Payload Too Large [413]
        ResourceGeneric: get configmaps default/a: is invalid (Invalid) [422]
        ResourceMutation: apply configmaps default/a: is invalid (Invalid) [422]
        ApiServerUnavailable: get configmaps default/a: slow down [429] [after 7s]
        ApiServerUnavailable: apply configmaps default/a: slow down [429] [after 7s]
        ApiServerUnavailable: get configmaps default/a: slow down [429] [after 3s]
        ApiServerUnavailable: apply configmaps default/a: slow down [429] [after 3s]
        ApiServerUnavailable: get configmaps default/a: slow down [429] [after 3s]
        ApiServerUnavailable: apply configmaps default/a: slow down [429] [after 3s]
        ApiServerUnavailable: get configmaps default/a: etcd (InternalError) [500]
        ResourceMutation: apply configmaps default/a: etcd (InternalError) [500]
        ApiServerUnavailable: get configmaps default/a: 502 Bad Gateway [502]
        ApiServerUnavailable: apply configmaps default/a: 502 Bad Gateway [502]
        ApiServerUnavailable: get configmaps default/a: 503 Service Unavailable [503] [after 2s]
        ApiServerUnavailable: apply configmaps default/a: 503 Service Unavailable [503] [after 2s]
        ApiServerUnavailable: get configmaps default/a: timed out (Timeout) [504]
        ApiServerUnavailable: apply configmaps default/a: timed out (Timeout) [504]
        ResourceGeneric: get configmaps default/a: 301 Moved Permanently [301]
        ResourceGeneric: apply configmaps default/a: 301 Moved Permanently [301]
        ResourceGeneric: get configmaps default/a: 507 Insufficient Storage [507]
        ResourceGeneric: apply configmaps default/a: 507 Insufficient Storage [507]
    "#]]
    .assert_eq(&table);
}

#[tokio::test]
async fn a_truncated_or_non_object_response_is_reported() {
    let broken = MockApi::new(|_| {
        let frames = [
            Ok(Frame::data("{\"a\": ".into())),
            Err(std::io::Error::other("the connection was reset")),
        ];
        let body = StreamBody::new(futures::stream::iter(frames));
        Response::new(body.boxed_unsync())
    });
    broken
        .cluster
        .check(
            [config_map(Get, "a"), config_map(Apply, "a").body(json!({}))],
            expect![[r#"
                ApiServerUnavailable: get configmaps default/a: the response was interrupted: ServiceError: the connection was reset
                ApiServerUnavailable: apply configmaps default/a: the response was interrupted: ServiceError: the connection was reset
            "#]],
        )
        .await;
    for (payload, expected) in [
        (
            &b"hello"[..],
            expect![[r#"
                ResourceGeneric: the server's answer is not well-formed JSON: expected value at line 1 column 1
                ResourceGeneric: the list of configmaps cannot be read: expected value at line 1 column 1
            "#]],
        ),
        (
            b"",
            expect![[r#"
                ResourceGeneric: the server's answer is not well-formed JSON: EOF while parsing a value at line 1 column 0
                ResourceGeneric: the list of configmaps cannot be read: EOF while parsing a value at line 1 column 0
            "#]],
        ),
        (
            b"\"\xff\"",
            expect![[r#"
                ResourceGeneric: the server's answer cannot be read: it is not UTF-8
                ResourceGeneric: the list of configmaps cannot be read: it is not UTF-8
            "#]],
        ),
    ] {
        let api = MockApi::new(move |_| Response::new(full_body(payload)));
        api.cluster
            .check(
                [
                    config_map(Get, "a"),
                    without_namespace(config_map(List, "")),
                ],
                expected,
            )
            .await;
    }
}

#[tokio::test]
async fn a_server_that_cannot_be_reached_is_an_outage() {
    let service = tower::service_fn(|_: Request<Body>| {
        let error =
            std::io::Error::new(std::io::ErrorKind::ConnectionRefused, "connection refused");
        std::future::ready(Err::<Response<MockBody>, _>(error))
    });
    let cluster = Cluster::of(Client::new(service, "default"));
    cluster
        .check(
            [
                config_map(Get, "a"),
                without_namespace(config_map(List, "")),
                config_map(Delete, "a"),
            ],
            expect![[r#"
                ApiServerUnavailable: get configmaps default/a: ServiceError: connection refused
                ApiServerUnavailable: list configmaps: ServiceError: connection refused
                ApiServerUnavailable: delete configmaps default/a: ServiceError: connection refused
            "#]],
        )
        .await;
    let fault = cluster.sink.probe().await.unwrap_err();
    expect![[r#"
        ApiServerUnavailable: get /version: ServiceError: connection refused
    "#]]
    .assert_eq(&render_fault(&fault));
}

#[tokio::test(start_paused = true)]
async fn a_server_that_does_not_respond_in_time_is_an_outage() {
    let service = tower::service_fn(|_: Request<Body>| {
        std::future::pending::<Result<Response<MockBody>, std::convert::Infallible>>()
    });
    let sink = KubernetesSink::new(&Client::new(service, "default").into());
    let mut actual = String::new();
    for timeout in [None, Some(Duration::from_millis(1500))] {
        let scope = Scope {
            timeout,
            ..Scope::default()
        };
        let operation = Operation::Kubernetes(without_namespace(config_map(List, "")));
        actual += &render_fault(&execute(&sink, &operation, &scope).await.unwrap_err());
    }
    actual += &render_fault(&sink.probe().await.unwrap_err());
    expect![[r#"
        ApiServerUnavailable: list configmaps: no answer within 30s
        ApiServerUnavailable: list configmaps: no answer within 1.5s
        ApiServerUnavailable: get /version: no answer
    "#]]
    .assert_eq(&actual);
}

#[tokio::test]
async fn an_operation_for_another_sink_is_refused_and_a_probe_asks_for_the_version() {
    let cluster = Cluster::new().await;
    let operation = Operation::Http(HttpRequest {
        method: "GET".into(),
        url: "https://example.com".into(),
        headers: Vec::new(),
        body: None,
    });
    let fault = execute(&cluster.sink, &operation, &Scope::default())
        .await
        .unwrap_err();
    expect![[r#"
        UnsupportedResourceOperation: a request for the http sink came to the kubernetes sink
    "#]]
    .assert_eq(&render_fault(&fault));
    cluster.sink.probe().await.unwrap();
}
