//! A controller-runtime manager. It uses leader election with a Lease, a finalizer and owned objects, and writes statuses and Events.

use std::collections::BTreeSet;

use configurator_tests::polling;
use configurator_tests::world::WAIT_TIMEOUT;
use expect_test::expect;
use kube::api::PostParams;
use serde_json::{Value, json};

use crate::foreign_clients::cluster::{Cluster, merge, widget};
use crate::foreign_clients::program::{ClientOutput, Program};

impl Program {
    /// Waits until the manager has performed `action` on the Widget `count` times.
    #[track_caller]
    fn until_done(&self, count: usize, action: &str, widget: &str) {
        self.until(count, &format!("{action} {widget}"), |document| {
            document["did"] == action && document["widget"] == widget
        });
    }

    /// Waits until the manager has written a status with this number of matching Widgets.
    #[track_caller]
    fn until_counted(&self, widget: &str, generation: u64, matching: u64) {
        self.until(1, &format!("status of {widget}"), |document| {
            document["did"] == "status"
                && document["widget"] == widget
                && document["generation"] == generation
                && document["alike"] == matching
        });
    }
}

async fn check(cluster: Cluster) {
    let widgets = cluster.widgets().await;
    let maps = cluster.config_maps().await;
    let accounts = cluster.api("v1", "ServiceAccount").await;
    let secrets = cluster.api("v1", "Secret").await;
    cluster
        .create(
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "palette"},
            "stringData": {"red": "#f00", "green": "#0f0"}}),
        )
        .await;
    cluster.create(widget("first", "red")).await;

    // The first manager is the leader, and the second is on standby.
    let leader = Program::start(&cluster, "manager", &[]);
    leader.until(1, "to lead", |document| document["did"] == "lead");
    leader.until_counted("first", 1, 1);
    let standby = Program::start(&cluster, "manager", &[]);
    standby.until(1, "to start", |document| document["did"] == "start");

    // The status of one object depends on other objects, through a cache index.
    cluster.create(widget("second", "red")).await;
    leader.until_counted("first", 1, 2);
    leader.until_counted("second", 1, 2);

    // The manager restores owned objects that another client changed or deleted.
    merge(&maps, "first", json!({"data": {"rgb": "none"}})).await;
    leader.until_done(2, "write", "first");
    cluster.delete(&maps, "second").await;
    leader.until_done(2, "write", "second");
    cluster.delete(&accounts, "second").await;
    cluster
        .until(&accounts, "second", |found| {
            found.is_some_and(|found| found.metadata.deletion_timestamp.is_none())
        })
        .await;

    // A Secret that the manager watches only by name affects what it writes.
    merge(&secrets, "palette", json!({"stringData": {"red": "#e00"}})).await;
    leader.until_done(3, "write", "first");
    leader.until_done(3, "write", "second");

    merge(
        &widgets,
        "second",
        json!({"spec": {"color": "green", "size": 5}}),
    )
    .await;
    leader.until_counted("second", 2, 1);
    merge(
        &widgets,
        "first",
        json!({"metadata": {"annotations": {"seen": "yes"}}}),
    )
    .await;
    let wrong = serde_json::from_value(widget("third", "purple")).unwrap();
    let refused = widgets.create(&PostParams::default(), &wrong).await;
    let kube::Error::Api(refused) = refused.unwrap_err() else {
        panic!("expected a refusal from the server");
    };
    expect![[r#"Widget.clients.configurator.dev "third" is invalid: spec.color: Unsupported value: "purple": supported values: "red", "green", "blue""#]].assert_eq(&refused.message);

    // The first manager releases its Lease when it stops, and the second takes over.
    let first = leader.end();
    standby.until(1, "to lead", |document| document["did"] == "lead");
    cluster.create(widget("third", "green")).await;
    standby.until_counted("third", 1, 2);
    cluster.delete(&widgets, "first").await;
    standby.until_done(1, "release", "first");
    for api in [&maps, &accounts] {
        cluster.until(api, "first", |found| found.is_none()).await;
    }
    // The manager sends Events asynchronously.
    let sent = polling::until("11 Events", WAIT_TIMEOUT, async || {
        let events = events(&cluster, "v1", "involvedObject", "message").await;
        Ok(events.len() >= 11)
    });
    assert!(sent.await.is_ok(), "{}", state(&cluster).await);
    let second = standby.end();

    expect![[r##"
        Widget second: green of size 5, generation 2 (observed 2), 2 alike, Ready True (it is green), held by ["clients.configurator.dev/manager"]
          Update by clients
          Update by clients of status
          Update by unknown
        Widget third: green of size 3, generation 1 (observed 1), 2 alike, Ready True (it is green), held by ["clients.configurator.dev/manager"]
          Update by clients
          Update by clients of status
          Update by unknown
        ConfigMap second: {"color":"green","rgb":"#0f0","size":"5"} of Widget second
          Update by clients
        ConfigMap third: {"color":"green","rgb":"#0f0","size":"3"} of Widget third
          Update by clients
        ServiceAccount second: {"app.kubernetes.io/managed-by":"widget-manager","color":"green"} of Widget second
          Apply by widget-manager
        ServiceAccount third: {"app.kubernetes.io/managed-by":"widget-manager","color":"green"} of Widget third
          Apply by widget-manager
        Lease widget-manager: held by "", 1 transitions
        v1 Event: Lease widget-manager: Normal LeaderElection: someone became leader
        v1 Event: Widget first: Normal Ready: it is red
        v1 Event: Widget first: Normal Released: it may go
        v1 Event: Widget first: Normal Written: ConfigMap first is created
        v1 Event: Widget first: Normal Written: ConfigMap first is updated
        v1 Event: Widget second: Normal Ready: it is green
        v1 Event: Widget second: Normal Ready: it is red
        v1 Event: Widget second: Normal Written: ConfigMap second is created
        v1 Event: Widget second: Normal Written: ConfigMap second is updated
        v1 Event: Widget third: Normal Ready: it is green
        v1 Event: Widget third: Normal Written: ConfigMap third is created
        events.k8s.io/v1 Event: Lease widget-manager: Normal LeaderElection: someone became leader
        events.k8s.io/v1 Event: Widget first: Normal Ready: it is red
        events.k8s.io/v1 Event: Widget first: Normal Released: it may go
        events.k8s.io/v1 Event: Widget first: Normal Written: ConfigMap first is created
        events.k8s.io/v1 Event: Widget first: Normal Written: ConfigMap first is updated
        events.k8s.io/v1 Event: Widget second: Normal Ready: it is green
        events.k8s.io/v1 Event: Widget second: Normal Ready: it is red
        events.k8s.io/v1 Event: Widget second: Normal Written: ConfigMap second is created
        events.k8s.io/v1 Event: Widget second: Normal Written: ConfigMap second is updated
        events.k8s.io/v1 Event: Widget third: Normal Ready: it is green
        events.k8s.io/v1 Event: Widget third: Normal Written: ConfigMap third is created"##]]
    .assert_eq(&state(&cluster).await);
    for ended in [first, second] {
        assert_no_errors(&ended);
    }
}

#[track_caller]
fn assert_no_errors(ended: &ClientOutput) {
    let errors: Vec<_> = ended
        .printed
        .iter()
        .filter(|document| !document["error"].is_null())
        .collect();
    assert!(errors.is_empty(), "{errors:?}");
    // A manager that stops releases its Lease and cancels in-flight requests, and may log errors about that.
    let lost = "error received after stop sequence was engaged: leader election lost";
    let mut warnings = ended.warnings();
    warnings.retain(|warning| warning != lost && !warning.ends_with("context canceled"));
    assert_eq!(warnings, [""; 0]);
}

/// Returns the state that the managers left behind.
async fn state(cluster: &Cluster) -> String {
    let mut lines = Vec::new();
    for widget in cluster.list("clients.configurator.dev/v1", "Widget").await {
        let (spec, status) = (&widget["spec"], &widget["status"]);
        let ready = &status["conditions"][0];
        lines.push(format!(
            "Widget {}: {} of size {}, generation {} (observed {}), {} alike, {} {} ({}), held by {}",
            name(&widget), text(&spec["color"]), spec["size"], widget["metadata"]["generation"],
            status["observedGeneration"], status["alike"], text(&ready["type"]), text(&ready["status"]),
            text(&ready["message"]), widget["metadata"]["finalizers"],
        ));
        lines.extend(managers(&widget));
    }
    for kind in ["ConfigMap", "ServiceAccount"] {
        for object in cluster.list("v1", kind).await {
            let labels = &object["metadata"]["labels"];
            if labels["app.kubernetes.io/managed-by"] != "widget-manager" {
                continue;
            }
            let owner = &object["metadata"]["ownerReferences"][0];
            lines.push(format!(
                "{kind} {}: {} of {} {}",
                name(&object),
                if kind == "ConfigMap" {
                    &object["data"]
                } else {
                    labels
                },
                text(&owner["kind"]),
                text(&owner["name"]),
            ));
            lines.extend(managers(&object));
        }
    }
    for lease in cluster.list("coordination.k8s.io/v1", "Lease").await {
        let spec = &lease["spec"];
        lines.push(format!(
            "Lease {}: held by {:?}, {} transitions",
            name(&lease),
            text(&spec["holderIdentity"]),
            spec["leaseTransitions"]
        ));
    }
    // Both forms of Event are visible in both APIs.
    lines.extend(events(cluster, "v1", "involvedObject", "message").await);
    lines.extend(events(cluster, "events.k8s.io/v1", "regarding", "note").await);
    lines.join("\n")
}

/// Returns the deduplicated Events of an API.
async fn events(cluster: &Cluster, api: &str, regarding: &str, note: &str) -> BTreeSet<String> {
    let events = cluster.list(api, "Event").await;
    // During shutdown, a manager does not always have time to report that it stopped leading.
    let is_shutdown_event = |event: &&Value| text(&event[note]).ends_with(" stopped leading");
    let summaries = events
        .iter()
        .filter(|event| !is_shutdown_event(event))
        .map(|event| {
            let regarding = &event[regarding];
            let mut note = text(&event[note]).to_owned();
            // A manager reports its leadership under a random name.
            if let Some(end) = note.find(" became leader") {
                note.replace_range(..end, "someone");
            }
            format!(
                "{api} Event: {} {}: {} {}: {note}",
                text(&regarding["kind"]),
                text(&regarding["name"]),
                text(&event["type"]),
                text(&event["reason"])
            )
        });
    summaries.collect()
}

/// Returns the field managers of an object.
fn managers(object: &Value) -> Vec<String> {
    let entries = object["metadata"]["managedFields"].as_array();
    let mut entries: Vec<String> = entries
        .into_iter()
        .flatten()
        .map(|entry| {
            let subresource = entry["subresource"]
                .as_str()
                .map(|name| format!(" of {name}"));
            format!(
                "  {} by {}{}",
                text(&entry["operation"]),
                text(&entry["manager"]),
                subresource.unwrap_or_default()
            )
        })
        .collect();
    entries.sort();
    entries
}

fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_manager_works_on_the_embedded_api() {
    check(Cluster::embedded().await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_manager_works_on_a_real_control_plane() {
    check(Cluster::shared().await).await;
}
