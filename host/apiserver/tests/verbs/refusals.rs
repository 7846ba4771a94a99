//! Refused requests, with the messages and fields that their errors name.

use expect_test::expect;
use serde_json::{Value, json};

use super::{DEPLOYMENTS, MAPS, PODS};
use crate::support::{Api, config_map, pod};

#[tokio::test]
async fn refusals_use_the_messages_of_kubernetes() {
    let api = Api::new().await;
    let mut refusals = Vec::new();
    refusals.push(api.get(&format!("{MAPS}/none")).await.refused(404));
    refusals.push(
        api.get("/apis/apps/v1/namespaces/default/deployments/none")
            .await
            .refused(404),
    );
    refusals.push(api.get("/apis/apps/v1/things").await.refused(404));
    refusals.push(
        api.post(
            "/api/v1/namespaces/none/configmaps",
            config_map("a", json!({})),
        )
        .await
        .refused(404),
    );
    api.post(MAPS, config_map("a", json!({}))).await.ok();
    refusals.push(
        api.post(MAPS, config_map("a", json!({})))
            .await
            .refused(409),
    );
    refusals.push(
        api.post(MAPS, config_map("A_b", json!({})))
            .await
            .refused(422),
    );
    refusals.push(
        api.post(
            MAPS,
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {}}),
        )
        .await
        .refused(422),
    );
    refusals.push(
        api.post(
            MAPS,
            json!({"apiVersion": "v2", "kind": "ConfigMap", "metadata": {"name": "b"}}),
        )
        .await
        .refused(400),
    );
    refusals.push(
        api.post(
            MAPS,
            json!({"metadata": {"name": "b", "namespace": "other"}}),
        )
        .await
        .refused(400),
    );
    refusals.push(
        api.post(
            MAPS,
            json!({"metadata": {"name": "b", "resourceVersion": "1"}}),
        )
        .await
        .refused(500),
    );
    refusals.push(
        api.put(&format!("{MAPS}/b"), config_map("b", json!({})))
            .await
            .refused(404),
    );
    refusals.push(
        api.put(
            &format!("{MAPS}/a"),
            json!({"metadata": {"name": "a", "resourceVersion": "1"}}),
        )
        .await
        .refused(409),
    );
    refusals.push(
        api.request(
            "PATCH",
            &format!("{MAPS}/a"),
            &[("content-type", "text/plain")],
            "{}",
        )
        .await
        .refused(415),
    );
    refusals.push(
        api.get(&format!("{MAPS}?labelSelector=a%20b"))
            .await
            .refused(400),
    );
    refusals.push(
        api.request("POST", MAPS, &[], vec![b' '; (3 << 20) + 1])
            .await
            .refused(413),
    );
    refusals.push(
        api.get(&format!("{MAPS}?x={}", "y".repeat(20_000)))
            .await
            .refused(414),
    );
    refusals.push(api.delete("/api/v1/configmaps").await.refused(405));
    refusals.push(
        api.request("GET", MAPS, &[("accept", "application/cbor")], "")
            .await
            .refused(406),
    );
    refusals.push(api.post(MAPS, Value::Null).await.refused(400));
    expect![[r#"
        NotFound: configmaps "none" not found
        NotFound: deployments.apps "none" not found
        NotFound: the server could not find the requested resource
        NotFound: namespaces "none" not found
        AlreadyExists: configmaps "a" already exists
        Invalid: ConfigMap "A_b" is invalid: metadata.name: Invalid value: "A_b": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')
        Invalid: ConfigMap "" is invalid: metadata.name: Required value: name or generateName is required
        BadRequest: ConfigMap in version "v2" cannot be handled as a ConfigMap: no kind "ConfigMap" is registered for version "v2" in scheme "pkg/runtime/scheme.go:111"
        BadRequest: the namespace of the provided object does not match the namespace sent on the request
        : resourceVersion should not be set on objects to be created
        NotFound: configmaps "b" not found
        Conflict: Operation cannot be fulfilled on configmaps "a": the object has been modified; please apply your changes to the latest version and try again
        UnsupportedMediaType: 415: Unsupported Media Type
        BadRequest: unable to parse requirement: found 'b', expected: in, notin, =, ==, !=, gt, lt
        RequestEntityTooLarge: Request entity too large: limit is 3145728
        RequestURITooLong: the path and query are longer than 16384 bytes
        MethodNotAllowed: the server does not allow this method on the requested resource
        NotAcceptable: 406: Not Acceptable

        Available representations: application/json, application/yaml, application/vnd.kubernetes.protobuf
        BadRequest: the object provided is unrecognized (must be of type ConfigMap): couldn't get version/kind; json parse error: json: cannot unmarshal null into Go value of type struct { APIVersion string "json:\"apiVersion,omitempty\""; Kind string "json:\"kind,omitempty\"" } (6e756c6c)"#]]
    .assert_eq(&refusals.join("\n"));
}

#[tokio::test]
async fn an_error_names_its_object_and_field() {
    let api = Api::new().await;
    let response = api.get(&format!("{DEPLOYMENTS}/none")).await;
    assert_eq!(
        response.body["details"],
        json!({"name": "none", "group": "apps", "kind": "deployments"})
    );
    let response = api.post(MAPS, config_map("A", json!({}))).await;
    assert_eq!(
        response.body["details"]["causes"][0]["field"],
        "metadata.name"
    );
    assert_eq!(
        response.body["details"]["causes"][0]["reason"],
        "FieldValueInvalid"
    );
}

#[tokio::test]
async fn unknown_fields_follow_the_field_validation_parameter() {
    let api = Api::new().await;
    let mut object = pod("a");
    object["spec"]["containers"][0]["imagePullPolcy"] = json!("Always");
    let refused = api
        .post(&format!("{PODS}?fieldValidation=Strict"), object.clone())
        .await
        .refused(400);
    assert_eq!(
        refused,
        "BadRequest: Pod in version \"v1\" cannot be handled as a Pod: strict decoding error: unknown field \"spec.containers[0].imagePullPolcy\""
    );
    let warned = api.post(PODS, object.clone()).await;
    assert_eq!(
        warned.warnings,
        ["299 - \"unknown field \\\"spec.containers[0].imagePullPolcy\\\"\""]
    );
    assert!(
        warned.body["spec"]["containers"][0]
            .get("imagePullPolcy")
            .is_none()
    );
    object["metadata"]["name"] = json!("b");
    assert!(
        api.post(&format!("{PODS}?fieldValidation=Ignore"), object.clone())
            .await
            .warnings
            .is_empty()
    );
    object["spec"]["containers"] = json!("none");
    assert!(
        api.post(PODS, object)
            .await
            .refused(400)
            .contains("cannot be handled as a Pod")
    );
}
