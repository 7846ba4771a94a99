//! Faults caused by refusals, invalid responses and outages.

use std::time::Duration;

use configurator_core::request::KubernetesVerb::{
    Apply, Create, Delete, Get, List, Patch, Replace,
};
use configurator_core::request::{HttpRequest, Operation};
use configurator_sinks::kubernetes::KubernetesSink;
use configurator_sinks::{Scope, Sink as _};
use configurator_tests::unlimited::execute;
use expect_test::expect;
use http::{Request, Response};
use http_body::Frame;
use http_body_util::{BodyExt as _, StreamBody};
use kube::Client;
use kube::client::Body;
use serde_json::json;

use crate::cluster::{Cluster, define_widgets, render_fault};
use crate::mock_api::{MockApi, MockBody, full_body};
use crate::requests::{
    RequestSetters as _, config_map, deployment, spec, widget, without_namespace,
};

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
async fn a_truncated_or_malformed_response_is_reported() {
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
                ResourceGeneric: the server's response is not well-formed JSON: expected value at line 1 column 1
                ResourceGeneric: the list of configmaps cannot be read: expected value at line 1 column 1
            "#]],
        ),
        (
            b"",
            expect![[r#"
                ResourceGeneric: the server's response is not well-formed JSON: EOF while parsing a value at line 1 column 0
                ResourceGeneric: the list of configmaps cannot be read: EOF while parsing a value at line 1 column 0
            "#]],
        ),
        (
            b"\"\xff\"",
            expect![[r#"
                ResourceGeneric: the server's response cannot be read: it is not UTF-8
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
        ApiServerUnavailable: list configmaps: no response within 30s
        ApiServerUnavailable: list configmaps: no response within 1.5s
        ApiServerUnavailable: get /version: no response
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
        UnsupportedResourceOperation: a request for the http sink was routed to the kubernetes sink
    "#]]
    .assert_eq(&render_fault(&fault));
    cluster.sink.probe().await.unwrap();
}
