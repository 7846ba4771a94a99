//! Logs, reviews and discovery.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use configurator_core::request::KubernetesRequest;
use configurator_core::request::KubernetesVerb::{Create, Get, List, Patch};
use expect_test::expect;
use futures::stream::{self, StreamExt as _};
use http::Response;
use http_body::Frame;
use http_body_util::{BodyExt as _, StreamBody};
use serde_json::{Value, json};

use crate::cluster::{Cluster, render};
use crate::mock_api::{MockApi, MockBody, full_body};
use crate::requests::{RequestSetters as _, request, without_namespace};

fn log(pod: &str) -> KubernetesRequest {
    request(Get, "v1", "Pod", pod).subresource("log")
}

fn kinds() -> KubernetesRequest {
    KubernetesRequest::new(List, "", "", "")
}

fn respond(status: u16, body: &Value) -> Response<MockBody> {
    let response = Response::builder().status(status);
    response.body(full_body(body.to_string())).unwrap()
}

fn silence() -> Response<MockBody> {
    Response::new(StreamBody::new(stream::pending()).boxed_unsync())
}

#[tokio::test(start_paused = true)]
async fn a_faulty_kubelet_is_not_an_outage_of_the_api() {
    let api = MockApi::new(|request| {
        let line = || Ok(Frame::data(Bytes::from_static(b"line\n")));
        let broken = stream::iter([line(), Err(std::io::Error::other("reset"))]);
        Response::new(match request.uri().path().rsplit('/').nth(1).unwrap() {
            "endless" => StreamBody::new(stream::repeat_with(line)).boxed_unsync(),
            "broken" => StreamBody::new(broken).boxed_unsync(),
            "silent" => return silence(),
            status => return respond(status.parse().unwrap(), &json!({})),
        })
    });
    let pods = ["endless", "broken", "silent", "504", "401", "429"];
    let requests = pods.map(|pod| log(pod).body(json!({"limitBytes": 7})));
    api.cluster.check(requests, expect![[r#"
        {"log":"line\nli","truncated":true}
        ResourceMutation: get pods/log default/broken: the log was interrupted: ServiceError: reset; check the container and the Pod's Node
        ResourceMutation: get pods/log default/silent: no response within 30s; check the container and the Pod's Node
        ResourceMutation: get pods/log default/504: 504 Gateway Timeout; check the container and the Pod's Node [504]
        ApiServerUnavailable: get pods/log default/401: 401 Unauthorized [401]
        ApiServerUnavailable: get pods/log default/429: 429 Too Many Requests [429]
    "#]]).await;
}

#[tokio::test(start_paused = true)]
async fn the_error_of_a_kubelet_is_no_log() {
    let api = MockApi::new(|request| {
        let body = match request.uri().path().rsplit('/').nth(1).unwrap() {
            "removed" => "unable to retrieve container logs for containerd://1f",
            "rotated" => "one\nfailed to open log file \"/var/log/pods/0.log\": no such file",
            "quoting" => "failed to seek 1\n",
            _ => "failed to seek the cl",
        };
        Response::new(full_body(body.to_owned()))
    });
    let requests = ["removed", "rotated", "quoting", "cut"]
        .map(|pod| log(pod).body(json!({"limitBytes": 20})));
    api.cluster.check([log("removed").body(json!({"previous": true}))], expect![[r#"
        ResourceNotFound: get pods/log default/removed: the kubelet has removed the previous container, and its log
    "#]]).await;
    api.cluster.check(requests, expect![[r#"
        ResourceMutation: get pods/log default/removed: the kubelet sent an error instead of the log: unable to retrieve container logs for …; check the container and the Pod's Node
        ResourceMutation: get pods/log default/rotated: the kubelet sent an error instead of the log: failed to open log file "…; check the container and the Pod's Node
        {"log":"failed to seek 1\n","truncated":false}
        {"log":"failed to seek the c","truncated":true}
    "#]]).await;
}

#[tokio::test]
async fn the_embedded_api_invents_no_log_and_no_approval() {
    let cluster = Cluster::new().await;
    let spec = json!({"spec": {"containers": [{"name": "main", "image": "web"}]}});
    cluster
        .send_ok(request(Create, "v1", "Pod", "web").body(spec))
        .await;
    cluster
        .check([log("absent"), log("web")], expect![[r#"
            ResourceNotFound: get pods/log default/absent: pods "absent" not found (NotFound) [404]
            ResourceMutation: get pods/log default/web: container "main" in pod "web" is waiting to start (BadRequest); check the container and the Pod's Node [400]
        "#]])
        .await;
    let start = request(Patch, "v1", "Pod", "web").subresource("status");
    cluster
        .send_ok(start.body(json!({"status": {"phase": "Running"}})))
        .await;
    let review = |kind| {
        let spec = json!({"spec": {"user": "ann", "resourceAttributes": {"verb": "get"}}});
        request(Create, "authorization.k8s.io/v1", kind, "").body(spec)
    };
    let requests = [
        log("web"),
        log("web").body(json!({"container": "other"})),
        log("web").body(json!({"previous": true})),
        without_namespace(review("SubjectAccessReview")),
        review("LocalSubjectAccessReview"),
    ];
    cluster.check(requests, expect![[r#"
        {"log":"","truncated":false}
        ResourceMutation: get pods/log default/web: container other is not valid for pod web (BadRequest); check the container and the Pod's Node [400]
        ResourceNotFound: get pods/log default/web: the container has not restarted, so it has no previous log [400]
        {"apiVersion":"authorization.k8s.io/v1","kind":"SubjectAccessReview","metadata":{},"spec":{"resourceAttributes":{"verb":"get"},"user":"ann"},"status":{"allowed":false,"evaluationError":"the embedded API evaluates no roles","reason":"the embedded API evaluates no roles"}}
        ResourceGeneric: create localsubjectaccessreviews.authorization.k8s.io default/: LocalSubjectAccessReview.authorization.k8s.io "" is invalid: spec.resourceAttributes.namespace: Invalid value: null: must match metadata.namespace (Invalid) [422]
    "#]]).await;
}

#[tokio::test]
async fn a_log_without_a_container_is_that_of_the_default_container() {
    let cluster = Cluster::new().await;
    let containers = json!([{"name": "proxy", "image": "web"}, {"name": "main", "image": "web"}]);
    let default = json!({"kubectl.kubernetes.io/default-container": "main"});
    for (name, annotations) in [("web", default), ("plain", json!({}))] {
        let pod =
            json!({"metadata": {"annotations": annotations}, "spec": {"containers": containers}});
        cluster
            .send_ok(request(Create, "v1", "Pod", name).body(pod))
            .await;
    }
    cluster.check([log("web"), log("plain")], expect![[r#"
        ResourceMutation: get pods/log default/web: container "main" in pod "web" is waiting to start (BadRequest); check the container and the Pod's Node [400]
        ResourceMutation: get pods/log default/plain: a container name must be specified for pod plain, choose one of: [proxy main] (BadRequest); check the container and the Pod's Node [400]
    "#]]).await;
}

#[tokio::test]
async fn a_review_of_another_group_is_sent_only_if_the_server_stores_nothing() {
    let api = MockApi::new(|request| match request.method().as_str() {
        "GET" => respond(
            200,
            &json!({"resources": [
                {"name": "policyreviews", "verbs": ["create"]},
                {"name": "codereviews", "verbs": ["create", "get"]},
            ]}),
        ),
        _ => respond(201, &json!({"allowed": true})),
    });
    let review = |kind| request(Create, "example.org/v1", kind, "").body(json!({}));
    let requests = ["PolicyReview", "CodeReview", "OtherReview"].map(review);
    api.cluster.check(requests, expect![[r#"
        {"allowed":true}
        ResourceGeneric: create codereviews.example.org default/: `create` needs `name`, because the server stores this kind
        ResourceNotFound: create otherreviews.example.org default/: the server does not serve this kind
    "#]]).await;
    assert_eq!(api.requests().matches("POST").count(), 1);
}

#[tokio::test(start_paused = true)]
async fn discovery_is_shared_and_keeps_the_kinds_of_an_unavailable_api() {
    let stale = json!([{"version": "v1", "freshness": "Stale"}]);
    let current = json!([{"version": "v1", "resources": [
        {"resource": "pods", "responseKind": {"kind": "PodMetrics"}, "scope": "Namespaced", "verbs": ["list", "get"]},
        {"resource": "parents", "responseKind": null, "verbs": null},
    ]}]);
    let versions = Arc::new(Mutex::new(Value::Null));
    let served = versions.clone();
    let api = MockApi::new(move |request| {
        let (tag, items) = match (request.uri().path(), served.lock().unwrap().clone()) {
            ("/api", _) => (0, json!([])),
            (_, versions) => (
                versions.to_string().len(),
                json!([{"metadata": {"name": "metrics.k8s.io"}, "versions": versions}]),
            ),
        };
        let tag = http::HeaderValue::from(tag);
        if request.headers().get("if-none-match") == Some(&tag) {
            return respond(304, &Value::Null);
        }
        let mut response = respond(
            200,
            &json!({"kind": "APIGroupDiscoveryList", "items": items}),
        );
        response.headers_mut().insert("etag", tag);
        response
    });
    let mut results = String::new();
    for next in [&stale, &current, &current, &stale, &json!([])] {
        *versions.lock().unwrap() = next.clone();
        tokio::time::advance(Duration::from_secs(1)).await;
        let reads = stream::iter(0..1000).map(|_| api.cluster.send(kinds()));
        let mut all: Vec<_> = reads.buffered(16).map(render).collect().await;
        all.dedup();
        results.extend(all);
    }
    expect![[r#"
        {"group":"metrics.k8s.io","kind":"","namespaced":false,"plural":"","preferred":false,"unavailable":true,"verbs":[],"version":"v1"}
        {"group":"metrics.k8s.io","kind":"PodMetrics","namespaced":true,"plural":"pods","preferred":true,"verbs":["get","list"],"version":"v1"}
        {"group":"metrics.k8s.io","kind":"PodMetrics","namespaced":true,"plural":"pods","preferred":true,"verbs":["get","list"],"version":"v1"}
        {"group":"metrics.k8s.io","kind":"PodMetrics","namespaced":true,"plural":"pods","preferred":true,"verbs":["get","list"],"version":"v1"}
        nothing
    "#]].assert_eq(&results);
    assert_eq!(api.requests().lines().count(), 2 * 5);
    let live = KubernetesRequest {
        live: true,
        ..kinds()
    };
    api.cluster.send(live).await.unwrap();
    assert_eq!(api.requests().lines().count(), 2 * 6);
}

#[tokio::test(start_paused = true)]
async fn a_server_without_aggregated_discovery_is_asked_for_each_version() {
    let api = MockApi::new(|request| {
        let resource =
            |name, kind| json!({"name": name, "kind": kind, "namespaced": true, "verbs": ["get"]});
        let (v1, v2) = (json!({"version": "v1"}), json!({"version": "v2"}));
        let body = match request.uri().path() {
            "/api" => json!({"kind": "APIVersions", "versions": ["v1"]}),
            "/api/v1" => {
                json!({"resources": [resource("pods", "Pod"), resource("pods/log", "Pod")]})
            }
            "/apis" => json!({"kind": "APIGroupList", "groups": [
                {"name": "z.org", "versions": [v1, v2], "preferredVersion": v2},
                {"name": "down.org", "versions": [v1, v2]},
            ]}),
            "/apis/z.org/v1" => {
                json!({"resources": [resource("olds", "Old"), resource("apps", "App")]})
            }
            "/apis/z.org/v2" => json!({"resources": [resource("apps", "App")]}),
            "/apis/down.org/v1" => return respond(503, &json!({})),
            _ => return silence(),
        };
        respond(200, &body)
    });
    api.cluster.check([kinds()], expect![[r#"
        {"group":"","kind":"Pod","namespaced":true,"plural":"pods","preferred":true,"verbs":["get"],"version":"v1"}
        {"group":"down.org","kind":"","namespaced":false,"plural":"","preferred":false,"unavailable":true,"verbs":[],"version":"v1"}
        {"group":"down.org","kind":"","namespaced":false,"plural":"","preferred":false,"unavailable":true,"verbs":[],"version":"v2"}
        {"group":"z.org","kind":"App","namespaced":true,"plural":"apps","preferred":false,"verbs":["get"],"version":"v1"}
        {"group":"z.org","kind":"App","namespaced":true,"plural":"apps","preferred":true,"verbs":["get"],"version":"v2"}
        {"group":"z.org","kind":"Old","namespaced":true,"plural":"olds","preferred":true,"verbs":["get"],"version":"v1"}
    "#]]).await;
}

#[tokio::test]
async fn an_unusable_discovery_is_not_an_empty_result() {
    let mut results = String::new();
    for status in [200, 304, 404, 503] {
        let api = MockApi::new(move |_| respond(status, &json!({})));
        results += &render(api.cluster.send(kinds()).await);
    }
    expect![[r#"
        ResourceGeneric: discovery: get /api: the response cannot be read: missing field `kind` at line 1 column 2
        ResourceGeneric: discovery: get /api: 304 Not Modified [304]
        UnsupportedResourceOperation: discovery: get /api: 404 Not Found [404]
        ApiServerUnavailable: discovery: get /api: 503 Service Unavailable [503]
    "#]].assert_eq(&results);
}
