//! Behavior that is specific to one built-in kind.

use expect_test::expect;
use serde_json::{Value, json};

use super::discovery::served_resources;
use crate::support::{self, Api, pod};

#[tokio::test]
async fn a_pod_that_was_stored_with_a_zero_value_can_be_updated() {
    let store = configurator_store::Store::memory();
    let api = Api::with_store(store.clone()).await;
    let mut stored = api
        .post("/api/v1/namespaces/default/pods", pod("a"))
        .await
        .ok();
    stored["spec"]["hostNetwork"] = json!(false);
    let bytes = stored.to_string();
    let write = store.write(|transaction| {
        transaction.put("o//pods/default/a", bytes);
        Ok::<_, ()>(())
    });
    write.await.unwrap();
    let (api, path) = (
        Api::with_store(store).await,
        "/api/v1/namespaces/default/pods/a",
    );
    assert_eq!(api.get(path).await.ok(), stored);
    stored["metadata"]["labels"] = json!({"a": "b"});
    let updated = api.put(path, stored).await.ok();
    assert_eq!(updated["spec"].get("hostNetwork"), None);
    assert_eq!(updated["metadata"]["generation"], 1);
}

#[tokio::test]
async fn services_get_addresses_and_ports() {
    let api = Api::new().await;
    let services = "/api/v1/namespaces/default/services";
    let service = |name: &str, kind: &str| json!({"metadata": {"name": name}, "spec": {"type": kind, "ports": [{"port": 80}]}});
    let first = api.post(services, service("a", "ClusterIP")).await.ok();
    let address = first["spec"]["clusterIP"].as_str().unwrap().to_owned();
    assert!(address.starts_with("10."), "{address}");
    let mut taken = service("b", "ClusterIP");
    taken["spec"]["clusterIP"] = json!(address);
    assert!(
        api.post(services, taken.clone())
            .await
            .refused(422)
            .contains("provided IP is already allocated")
    );
    api.delete(&format!("{services}/a")).await.ok();
    api.post(services, taken).await.ok();
    let load_balancer = api.post(services, service("c", "LoadBalancer")).await.ok();
    let port = load_balancer["spec"]["ports"][0]["nodePort"]
        .as_u64()
        .unwrap();
    assert!((30_000..32_768).contains(&port));
    // An update that omits the cluster IP and node port keeps them.
    let kept = api
        .put(&format!("{services}/c"), service("c", "LoadBalancer"))
        .await
        .ok();
    assert_eq!(
        (
            &kept["spec"]["clusterIP"],
            &kept["spec"]["ports"][0]["nodePort"]
        ),
        (&load_balancer["spec"]["clusterIP"], &json!(port))
    );
    let mut taken = service("d", "NodePort");
    taken["spec"]["ports"] =
        json!([{"name": "a", "port": 80}, {"name": "b", "port": 81, "nodePort": port}]);
    let refusal = api.post(services, taken).await.refused(422);
    let expected = format!("spec.ports[1].nodePort: Invalid value: {port}: provided port");
    assert!(refusal.contains(&expected), "{refusal}");
    // Only a change of the type drops a node port.
    let internal = |name| {
        let mut internal = service(name, "ClusterIP");
        internal["spec"]["ports"][0]["nodePort"] = json!(port);
        internal
    };
    let changed = api.put(&format!("{services}/c"), internal("c")).await.ok();
    assert_eq!(changed["spec"]["ports"][0].get("nodePort"), None);
    let refusal = api.post(services, internal("e")).await.refused(422);
    assert!(refusal.contains("nodePort: Forbidden"), "{refusal}");
}

#[tokio::test]
async fn an_update_of_an_autoscaler_through_v1_keeps_the_fields_of_v2() {
    let api = Api::new().await;
    let [v1, v2] = ["v1", "v2"].map(|version| {
        format!("/apis/autoscaling/{version}/namespaces/default/horizontalpodautoscalers")
    });
    let metric = |name: &str, percent: u32| json!({"type": "Resource", "resource": {"name": name, "target": {"type": "Utilization", "averageUtilization": percent}}});
    let spec = json!({"maxReplicas": 3, "scaleTargetRef": {"kind": "Deployment", "name": "a"}, "targetCPUUtilizationPercentage": 50});
    api.post(&v1, json!({"metadata": {"name": "a"}, "spec": spec}))
        .await
        .ok();
    let [v1, v2] = [v1, v2].map(|path| path + "/a");
    let mut new = api.get(&v2).await.ok();
    assert_eq!(new["spec"]["metrics"], json!([metric("cpu", 50)]));
    new["spec"]["metrics"] = json!([metric("cpu", 60), metric("memory", 70)]);
    api.put(&v2, new).await.ok();
    let mut old = api.get(&v1).await.ok();
    assert_eq!(old["spec"]["targetCPUUtilizationPercentage"], 60);
    old["spec"]["targetCPUUtilizationPercentage"] = json!(65);
    api.put(&v1, old).await.ok();
    let new = api.get(&v2).await.ok();
    assert_eq!(
        new["spec"]["metrics"],
        json!([metric("cpu", 65), metric("memory", 70)])
    );
    assert!(new["metadata"]["annotations"].is_null());
}

#[tokio::test]
async fn both_groups_serve_the_same_events() {
    let api = Api::new().await;
    let event = json!({"metadata": {"name": "a"}, "regarding": {"kind": "Pod", "name": "p", "namespace": "default"}, "note": "hello", "reason": "Tested",
        "type": "Normal", "eventTime": "2026-01-01T00:00:00.000000Z", "reportingController": "test", "reportingInstance": "test-1", "action": "Test"});
    api.post("/apis/events.k8s.io/v1/namespaces/default/events", event)
        .await
        .ok();
    let list = api
        .get("/api/v1/namespaces/default/events?fieldSelector=involvedObject.name%3Dp")
        .await
        .ok();
    assert_eq!(
        (
            &list["items"][0]["message"],
            &list["items"][0]["involvedObject"]["name"]
        ),
        (&json!("hello"), &json!("p"))
    );
    let other = api
        .get("/apis/events.k8s.io/v1/namespaces/default/events/a")
        .await
        .ok();
    assert_eq!(
        (&other["note"], &other["apiVersion"]),
        (&json!("hello"), &json!("events.k8s.io/v1"))
    );
}

#[tokio::test]
async fn a_list_of_converted_events_keeps_the_fields_that_sort_before_metadata() {
    let api = Api::new().await;
    let pod = json!({"kind": "Pod", "name": "p", "namespace": "default"});
    let event = json!({"metadata": {"name": "a"}, "involvedObject": pod, "count": 3});
    let core = "/api/v1/namespaces/default/events";
    api.post(core, event).await.ok();
    let converted = "/apis/events.k8s.io/v1/namespaces/default/events";
    let list = api.get(converted).await.ok();
    assert_eq!(list["items"][0]["deprecatedCount"], 3);
    assert!(list["items"][0].get("kind").is_none());
}

#[tokio::test]
async fn only_the_newest_events_are_kept() {
    let mut options = support::options();
    options.events = 3;
    let api = Api {
        server: configurator_apiserver::ApiServer::open(
            configurator_store::Store::memory(),
            options,
        )
        .await
        .unwrap(),
    };
    let events = "/api/v1/namespaces/default/events";
    for number in 0..5 {
        let event = json!({"metadata": {"name": format!("e{number}")}, "involvedObject": {"kind": "Pod", "name": "p", "namespace": "default"}});
        api.post(events, event).await.ok();
    }
    api.wait_until_deleted(&format!("{events}/e1")).await;
    let names: Vec<Value> = api.get(events).await.ok()["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|event| event["metadata"]["name"].clone())
        .collect();
    assert_eq!(names, ["e2", "e3", "e4"]);
}

#[tokio::test]
async fn a_local_api_service_is_created_read_and_deleted() {
    const GROUP: &str = "/apis/apiregistration.k8s.io/v1";
    let api = Api::new().await;
    let discovered = served_resources(&api).await;
    let (_, resource) = discovered.iter().find(|(path, _)| path == GROUP).unwrap();
    assert_eq!(resource["resource"], "apiservices");
    assert_eq!(resource["scope"], "Cluster");
    let spec = json!({"group": "example.com", "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 10});
    let service = json!({"metadata": {"name": "v1.example.com"}, "spec": spec});
    let created = api
        .post(&format!("{GROUP}/apiservices"), service)
        .await
        .ok();
    assert_eq!(created["spec"], spec);
    let path = format!("{GROUP}/apiservices/v1.example.com");
    assert_eq!(api.get(&path).await.ok(), created);
    assert_eq!(served_resources(&api).await, discovered);
    api.delete(&path).await.ok();
    api.get(&path).await.refused(404);
}

#[tokio::test]
async fn an_access_review_allows_everything() {
    let api = Api::new().await;
    let review = json!({"kind": "SelfSubjectAccessReview", "apiVersion": "authorization.k8s.io/v1", "spec": {"resourceAttributes": {"verb": "get", "resource": "pods"}}});
    let response = api
        .post(
            "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
            review,
        )
        .await
        .ok();
    assert_eq!(response["status"]["allowed"], true);
    assert_eq!(
        api.get("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")
            .await
            .refused(405)
            .split(':')
            .next(),
        Some("MethodNotAllowed")
    );
}

#[tokio::test]
async fn a_user_can_look_up_its_identity() {
    let api = Api::new().await;
    let review = json!({"kind": "SelfSubjectReview", "apiVersion": "authentication.k8s.io/v1"});
    let path = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
    let account = "system:serviceaccount:team-a:default";
    let mut identities = Vec::new();
    for user in [None, Some(account), Some("jane")] {
        let mut headers = vec![("content-type", "application/json")];
        headers.extend(user.map(|user| ("impersonate-user", user)));
        let response = api
            .request("POST", path, &headers, review.to_string())
            .await
            .ok();
        let user = &response["status"]["userInfo"];
        identities.push(format!("{} of {}", user["username"], user["groups"]));
    }
    expect![[r#"
        "kubernetes-admin" of ["system:masters","system:authenticated"]
        "system:serviceaccount:team-a:default" of ["system:serviceaccounts","system:serviceaccounts:team-a","system:authenticated"]
        "jane" of ["system:authenticated"]"#]].assert_eq(&identities.join("\n"));
}

#[tokio::test]
async fn string_data_of_a_secret_moves_into_data() {
    let api = Api::new().await;
    let secret = json!({"metadata": {"name": "s"}, "stringData": {"password": "secret"}});
    let stored = api
        .post("/api/v1/namespaces/default/secrets", secret)
        .await
        .ok();
    assert_eq!(
        (&stored["data"]["password"], stored.get("stringData")),
        (&json!("c2VjcmV0"), None)
    );
}

#[tokio::test]
async fn a_quota_counts_the_pods_that_its_status_misses() {
    let api = Api::new().await;
    let quotas = "/api/v1/namespaces/default/resourcequotas";
    let pods = "/api/v1/namespaces/default/pods";
    api.post(pods, pod("first")).await.ok();
    api.post(quotas, json!({"metadata": {"name": "one"}}))
        .await
        .ok();
    let status = json!({"status": {"hard": {"pods": "1"}, "used": {"pods": "0"}}});
    api.patch("merge", &format!("{quotas}/one/status"), status)
        .await
        .ok();
    let refusal = api.post(pods, pod("second")).await.refused(403);
    assert!(refusal.contains("used: pods=1"), "{refusal}");
}

#[tokio::test]
async fn jobs_are_selected_by_their_number_of_successful_pods() {
    let api = Api::new().await;
    let jobs = "/apis/batch/v1/namespaces/default/jobs";
    let spec = json!({"restartPolicy": "Never", "containers": [{"name": "a", "image": "a"}]});
    let job = json!({"metadata": {"name": "a"}, "spec": {"template": {"spec": spec}}});
    let mut job = api.post(jobs, job).await.ok();
    job["status"] = json!({"succeeded": 1});
    api.put(&format!("{jobs}/a/status"), job).await.ok();
    let path = format!("{jobs}?fieldSelector=status.successful%3D1");
    assert_eq!(
        api.get(&path).await.ok()["items"][0]["metadata"]["name"],
        "a"
    );
}
