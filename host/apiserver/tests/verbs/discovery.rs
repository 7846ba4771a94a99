//! Discovery, OpenAPI, and the formats in which the API serves each kind.

use serde_json::{Value, json};

use super::PODS;
use crate::support::{Api, pod};

#[tokio::test]
async fn the_accept_header_selects_tables_or_metadata() {
    let api = Api::new().await;
    api.post(PODS, pod("a")).await.ok();
    let accept = [(
        "accept",
        "application/json;as=Table;v=v1;g=meta.k8s.io,application/json",
    )];
    let table = api.request("GET", PODS, &accept, "").await.ok();
    assert_eq!(
        (
            &table["kind"],
            &table["columnDefinitions"][0]["name"],
            &table["rows"][0]["cells"][0]
        ),
        (&json!("Table"), &json!("Name"), &json!("a"))
    );
    assert_eq!(table["rows"][0]["object"]["kind"], "PartialObjectMetadata");
    let single = api
        .request("GET", &format!("{PODS}/a"), &accept, "")
        .await
        .ok();
    assert_eq!(single["rows"].as_array().unwrap().len(), 1);
    let accept = [(
        "accept",
        "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
    )];
    let list = api.request("GET", PODS, &accept, "").await.ok();
    assert_eq!(
        (&list["kind"], &list["items"][0]["metadata"]["name"]),
        (&json!("PartialObjectMetadataList"), &json!("a"))
    );
    assert!(list["items"][0].get("spec").is_none());
}

#[tokio::test]
async fn discovery_lists_groups_resources_and_schemas() {
    let api = Api::new().await;
    assert_eq!(api.get("/healthz").await.body, "ok");
    assert_eq!(api.get("/version").await.ok()["major"], "1");
    let core = api.get("/api/v1").await.ok();
    let pods = core["resources"]
        .as_array()
        .unwrap()
        .iter()
        .find(|resource| resource["name"] == "pods")
        .unwrap();
    assert_eq!(pods["shortNames"], json!(["po"]));
    assert!(
        core["resources"]
            .as_array()
            .unwrap()
            .iter()
            .any(|resource| resource["name"] == "pods/status")
    );
    let groups = api.get("/apis").await.ok();
    assert!(
        groups["groups"]
            .as_array()
            .unwrap()
            .iter()
            .any(|group| group["name"] == "apps")
    );
    assert_eq!(
        api.get("/apis/apps").await.ok()["preferredVersion"]["groupVersion"],
        "apps/v1"
    );
    let accept = [(
        "accept",
        "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json",
    )];
    let aggregated = api.request("GET", "/apis", &accept, "").await.ok();
    let apps = aggregated["items"]
        .as_array()
        .unwrap()
        .iter()
        .find(|group| group["metadata"]["name"] == "apps")
        .unwrap();
    assert_eq!(
        apps["versions"][0]["resources"][0]["responseKind"]["group"],
        "apps"
    );
    let index = api.get("/openapi/v3").await.ok();
    let link = index["paths"]["apis/apps/v1"]["serverRelativeURL"]
        .as_str()
        .unwrap();
    assert!(api.get(link).await.ok()["components"]["schemas"].is_object());
    assert_eq!(
        api.post("/version", json!({}))
            .await
            .refused(405)
            .split(':')
            .next(),
        Some("MethodNotAllowed")
    );
}

/// Returns the entries of the aggregated discovery, each with the path of its group and version.
pub async fn served_resources(api: &Api) -> Vec<(String, Value)> {
    let accept = [(
        "accept",
        "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList",
    )];
    let mut served = Vec::new();
    for root in ["/api", "/apis"] {
        let groups = api.request("GET", root, &accept, "").await.ok();
        for group in groups["items"].as_array().unwrap() {
            for version in group["versions"].as_array().unwrap() {
                let (group, name) = (&group["metadata"]["name"], &version["version"]);
                let parts = [Some(root), group.as_str(), name.as_str()];
                let path = Vec::from_iter(parts.into_iter().flatten()).join("/");
                for resource in version["resources"].as_array().unwrap() {
                    served.push((path.clone(), resource.clone()));
                }
            }
        }
    }
    served
}

#[tokio::test]
async fn every_served_kind_is_in_openapi_and_lists_as_table_and_protobuf() {
    const PROTOBUF: &str = "application/vnd.kubernetes.protobuf";
    const TABLE: &str = "application/json;as=Table;v=v1;g=meta.k8s.io";
    let api = Api::new().await;
    let v2 = api.get("/openapi/v2").await.ok();
    let mut default_columns = Vec::new();
    for (path, resource) in served_resources(&api).await {
        let kind = &resource["responseKind"];
        let v3 = api.get(&format!("/openapi/v3{path}")).await.ok();
        for schemas in [&v2["definitions"], &v3["components"]["schemas"]] {
            let mut schemas = schemas.as_object().unwrap().values();
            let found =
                schemas.find(|schema| schema["x-kubernetes-group-version-kind"][0] == *kind);
            assert!(
                found.is_some_and(|schema| schema["properties"].is_object()),
                "{kind}"
            );
        }
        // Reviews have no list.
        if resource["verbs"] == json!(["create"]) {
            continue;
        }
        let plural = resource["resource"].as_str().unwrap();
        let path = format!("{path}/{plural}");
        let list = api.send("GET", &path, &[("accept", PROTOBUF)], "").await;
        assert_eq!(list.status(), 200, "{path}");
        assert_eq!(list.headers()["content-type"], PROTOBUF, "{path}");
        let table = api
            .request("GET", &path, &[("accept", TABLE)], "")
            .await
            .ok();
        assert_eq!(table["kind"], "Table", "{path}");
        if table["columnDefinitions"][1]["name"] == "Created At" {
            default_columns.push(plural.to_owned());
        }
    }
    default_columns.sort();
    assert_eq!(
        default_columns,
        [
            "clusterroles",
            "customresourcedefinitions",
            "limitranges",
            "roles"
        ]
    );
}
