//! Tests of watches, which read the event stream line by line.

use configurator_apiserver::ApiServer;
use configurator_store::Store;
use expect_test::{Expect, expect};
use serde_json::json;

use crate::support::{self, Api, Lines, config_map, pod, summarize};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

#[track_caller]
fn check(events: &[serde_json::Value], expect: Expect) {
    expect.assert_eq(&summarize(events));
}

async fn revision(api: &Api) -> String {
    api.get(MAPS).await.ok()["metadata"]["resourceVersion"]
        .as_str()
        .unwrap()
        .to_owned()
}

#[tokio::test]
async fn a_watch_resumes_from_a_revision() {
    let api = Api::new().await;
    api.post(MAPS, config_map("a", json!({}))).await.ok();
    let start_revision = revision(&api).await;
    api.post(MAPS, config_map("b", json!({}))).await.ok();
    api.patch("merge", &format!("{MAPS}/b"), json!({"data": {"x": "1"}}))
        .await
        .ok();
    api.patch("merge", &format!("{MAPS}/b"), json!({"data": {"x": "1"}}))
        .await
        .ok();
    let last = api.get(&format!("{MAPS}/b")).await.ok();
    api.delete(&format!("{MAPS}/b")).await.ok();
    let events = api
        .watch(
            &format!("{MAPS}?watch=1&resourceVersion={start_revision}"),
            3,
        )
        .await;
    check(
        &events,
        expect![[r#"
        ADDED b
        MODIFIED b
        DELETED b"#]],
    );
    assert_eq!(events[1]["object"], last);
    // The watch reports a deleted object in its last state, with the revision of its deletion.
    let (deletion_revision, last_revision) = (
        &events[2]["object"]["metadata"]["resourceVersion"],
        &last["metadata"]["resourceVersion"],
    );
    assert!(
        deletion_revision.as_str().unwrap().parse::<u64>().unwrap()
            > last_revision.as_str().unwrap().parse::<u64>().unwrap()
    );
}

#[tokio::test]
async fn a_watch_without_a_revision_begins_with_the_existing_objects() {
    let api = Api::new().await;
    api.post(MAPS, config_map("a", json!({}))).await.ok();
    check(
        &api.watch(&format!("{MAPS}?watch=1"), 1).await,
        expect!["ADDED a"],
    );
    check(
        &api.watch(
            &format!("{MAPS}?watch=1&resourceVersion=0&fieldSelector=metadata.name%3Da"),
            1,
        )
        .await,
        expect!["ADDED a"],
    );
    check(
        &api.watch("/api/v1/watch/namespaces/default/configmaps/a", 1)
            .await,
        expect!["ADDED a"],
    );
    let initial = api
        .watch(&format!("{MAPS}?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"), 2)
        .await;
    check(
        &initial,
        expect![[r#"
        ADDED a
        BOOKMARK -"#]],
    );
    assert_eq!(
        initial[1]["object"]["metadata"]["annotations"]["k8s.io/initial-events-end"],
        "true"
    );
}

#[tokio::test]
async fn objects_are_added_and_deleted_as_they_start_and_stop_matching() {
    let api = Api::new().await;
    let pods = "/api/v1/namespaces/default/pods";
    let mut lines = Lines::new(
        api.send(
            "GET",
            &format!("{pods}?watch=1&labelSelector=app%3Da&fieldSelector=status.phase!%3DFailed"),
            &[],
            "",
        )
        .await,
    );
    api.post(pods, pod("a")).await.ok();
    api.post(pods, pod("b")).await.ok();
    api.patch(
        "merge",
        &format!("{pods}/b"),
        json!({"metadata": {"labels": {"app": "a"}}}),
    )
    .await
    .ok();
    api.patch(
        "merge",
        &format!("{pods}/b"),
        json!({"metadata": {"labels": {"x": "y"}}}),
    )
    .await
    .ok();
    api.patch(
        "merge",
        &format!("{pods}/a/status"),
        json!({"status": {"phase": "Failed"}}),
    )
    .await
    .ok();
    api.delete(&format!("{pods}/a")).await.ok();
    api.patch(
        "merge",
        &format!("{pods}/b"),
        json!({"metadata": {"labels": {"app": "b"}}}),
    )
    .await
    .ok();
    let mut events = Vec::new();
    for _ in 0..5 {
        events.push(lines.next().await.unwrap());
    }
    check(
        &events,
        expect![[r#"
        ADDED a
        ADDED b
        MODIFIED b
        DELETED a
        DELETED b"#]],
    );
}

#[tokio::test]
async fn a_compacted_revision_is_refused_with_410() {
    let store = Store::memory();
    let mut options = support::options();
    options.history_events = 2;
    let api = Api {
        server: ApiServer::open(store.clone(), options).await.unwrap(),
    };
    api.post(MAPS, config_map("a", json!({}))).await.ok();
    let start_revision = revision(&api).await;
    let first = api.get(&format!("{MAPS}?limit=1")).await.ok();
    assert!(first["metadata"]["continue"].is_null());
    api.post(MAPS, config_map("b", json!({}))).await.ok();
    let page = api.get(&format!("{MAPS}?limit=1")).await.ok();
    for name in ["c", "d", "e"] {
        api.post(MAPS, config_map(name, json!({}))).await.ok();
    }
    let events = api
        .watch(
            &format!("{MAPS}?watch=1&resourceVersion={start_revision}"),
            9,
        )
        .await;
    assert_eq!(
        (
            events[0]["type"].as_str(),
            events[0]["object"]["code"].as_u64(),
            events.len()
        ),
        (Some("ERROR"), Some(410), 1)
    );
    assert_eq!(events[0]["object"]["reason"], "Expired");
    let events = api
        .watch(&format!("{MAPS}?watch=1&resourceVersion=999999"), 9)
        .await;
    assert_eq!(events[0]["object"]["code"], 410);
    let token = page["metadata"]["continue"].as_str().unwrap();
    let message = api
        .get(&format!("{MAPS}?limit=1&continue={token}"))
        .await
        .refused(410);
    assert!(
        message.starts_with("Expired: The provided continue parameter is too old"),
        "{message}"
    );
    let message = api
        .get(&format!(
            "{MAPS}?resourceVersion={start_revision}&resourceVersionMatch=Exact"
        ))
        .await
        .refused(410);
    assert_eq!(
        message,
        "Expired: The resourceVersion for the provided list is too old."
    );

    // After a restart the earlier history is lost, but a watch can resume from the current revision.
    let current = revision(&api).await;
    let api = Api::with_store(store).await;
    let events = api
        .watch(
            &format!("{MAPS}?watch=1&resourceVersion={start_revision}"),
            9,
        )
        .await;
    assert_eq!(events[0]["object"]["code"], 410);
    let mut lines = Lines::new(
        api.send(
            "GET",
            &format!("{MAPS}?watch=1&resourceVersion={current}"),
            &[],
            "",
        )
        .await,
    );
    api.post(MAPS, config_map("f", json!({}))).await.ok();
    check(&[lines.next().await.unwrap()], expect!["ADDED f"]);
}

#[tokio::test(start_paused = true)]
async fn a_watch_sends_bookmarks_and_ends_at_its_timeout() {
    let api = Api::new().await;
    let start_revision = revision(&api).await;
    api.post(
        "/api/v1/namespaces",
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "other"}}),
    )
    .await
    .ok();
    let current = revision(&api).await;
    let events = api
        .watch(
            &format!(
                "{MAPS}?watch=1&resourceVersion={start_revision}&allowWatchBookmarks=true&timeoutSeconds=150"
            ),
            9,
        )
        .await;
    check(
        &events,
        expect![[r#"
        BOOKMARK -
        BOOKMARK -"#]],
    );
    assert_eq!(events[0]["object"]["metadata"]["resourceVersion"], current);
}

#[tokio::test]
async fn a_watch_accepts_the_largest_timeout() {
    let api = Api::new().await;
    let path = format!("/api/v1/namespaces?watch=1&timeoutSeconds={}", u64::MAX);
    assert_eq!(api.watch(&path, 1).await[0]["type"], "ADDED");
}

#[tokio::test]
async fn the_number_of_open_watches_is_limited() {
    let mut options = support::options();
    options.watches = 1;
    let api = Api {
        server: ApiServer::open(Store::memory(), options).await.unwrap(),
    };
    let first = api.send("GET", &format!("{MAPS}?watch=1"), &[], "").await;
    let second = api.send("GET", &format!("{MAPS}?watch=1"), &[], "").await;
    assert_eq!(second.status(), 429);
    assert_eq!(second.headers()["retry-after"], "1");
    drop(first);
    assert_eq!(
        api.send("GET", &format!("{MAPS}?watch=1"), &[], "")
            .await
            .status(),
        200
    );
}

#[tokio::test]
async fn a_stopping_server_ends_its_watches() {
    let api = Api::new().await;
    let lines = Lines::new(api.send("GET", &format!("{MAPS}?watch=1"), &[], "").await);
    api.server.stop_watches();
    assert!(lines.take(1).await.is_empty());
}
