//! Selectors, pages and size limits of lists.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use configurator_core::fault::FaultKind;
use configurator_core::kubernetes_call::PAGE_SIZE;
use configurator_core::request::KubernetesRequest;
use configurator_core::request::KubernetesVerb::{Create, List};
use configurator_sinks::response_budget::MAX_RESPONSE_SIZE;
use expect_test::expect;
use http::{Method, Request, Response};
use kube::client::Body;
use serde_json::json;

use crate::cluster::{Cluster, render, server, text};
use crate::mock_api::{MockApi, full_body, with_hook};
use crate::requests::{RequestSetters as _, config_map, deployment, namespace, without_namespace};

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
    const OBJECT_COUNT: usize = 2 * PAGE_SIZE + 200;
    let server = server().await;
    let pages: Arc<Mutex<Vec<String>>> = Arc::default();
    let recorded = pages.clone();
    let cluster = with_hook(&server, move |request, _| {
        if *request.method() == Method::GET {
            recorded.lock().unwrap().push(request.uri().to_string());
        }
        std::future::ready(request)
    });
    for number in 0..OBJECT_COUNT {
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
    assert_eq!(response.query_objects.len(), OBJECT_COUNT);
    assert_eq!(names.len(), OBJECT_COUNT);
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
    let without_kind = KubernetesRequest {
        kind: String::new(),
        ..deployment(List, "")
    };
    api.cluster
        .check(
            [deployment(List, ""), without_kind],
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
