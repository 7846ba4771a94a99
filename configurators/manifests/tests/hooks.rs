//! Runs the cases in `hooks.yaml`.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "tests"
)]

use configurator_sdk::{
    Content, DesiredEntry, ErrorKind, Input, OnExisting, OnImmutable, Operation, Output, Readiness,
    Request, RequestResult, RequestSink,
};
use manifests::HANDLERS;
use manifests::root::MANIFESTS;
use manifests::source::REVISION;
use serde_json::{Value, json};

const RECORD: &str = "shop-helm-release";

#[test]
fn hooks_follow_the_table() {
    let cases: Vec<Value> = configurator_yaml::from_slice(include_bytes!("hooks.yaml")).unwrap();
    for case in cases {
        let output = apply(&case);
        let entries = output.desired.unwrap().entries;
        assert_eq!(writes(&case, &entries), case["writes"], "{}", case["name"]);
        let entries = Value::from_iter(entries.iter().map(describe));
        assert_eq!(entries, case["entries"], "{}", case["name"]);
        let warnings = Value::from_iter(output.events.into_iter().map(|event| event.reason));
        assert_eq!(
            &warnings,
            case.get("warnings").unwrap_or(&json!([])),
            "{}",
            case["name"]
        );
    }
}

#[test]
fn only_tasks_and_workloads_wait_in_a_large_release() {
    let hooks =
        (0..600).map(|number| json!({format!("Secret s{number}"): {"hook": "pre-install"}}));
    let others = [
        json!({"Job z": {"hook": "pre-install"}}),
        json!({"Deployment web": {}}),
    ];
    let output = apply(&json!({"objects": Value::from_iter(hooks.chain(others))}));
    let entries = output.desired.unwrap().entries;
    let counts = entries.iter().map(|entry| entry.depends_on.len());
    assert_eq!(
        Vec::from_iter(counts.filter(|count| *count > 0)),
        [600, 2, 1]
    );
}

fn apply(case: &Value) -> Output {
    let mut spec = case["spec"].clone();
    (spec["revision"], spec["configMaps"]) = (json!("2"), json!(1));
    let metadata = json!({"namespace": "apps", "name": "shop"});
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects(&case["objects"])});
    let source = json!({"metadata": metadata, "data": {"all.json": list.to_string()}});
    let input = || {
        Input::builder()
            .object(json!({"metadata": metadata, "spec": spec}))
            .result(RequestResult::answered(
                MANIFESTS,
                RequestSink::Kubernetes,
                [source.clone()],
            ))
    };
    let first = HANDLERS.call("apply", &input().build()).unwrap();
    let answers = first.reads.iter().map(|read| answer(case, read));
    HANDLERS
        .call("apply", &input().after(&first, answers).build())
        .unwrap()
}

fn answer(case: &Value, read: &Request) -> RequestResult {
    let Operation::Kubernetes(get) = &read.operation else {
        panic!("{read}");
    };
    let (name, sink) = (&read.request_name, RequestSink::Kubernetes);
    let found = match case.get("record").filter(|_| get.name == RECORD) {
        Some(record) if record == "denied" => {
            return RequestResult::failed(name, sink, ErrorKind::ResourcePermission, "no rule");
        }
        Some(record) => Some(json!({"data": record})),
        None => objects(&case["live"])
            .into_iter()
            .find(|live| live["metadata"]["name"] == get.name),
    };
    match found {
        Some(found) => RequestResult::answered(name, sink, [found]),
        None => RequestResult::failed(name, sink, ErrorKind::ResourceNotFound, "absent"),
    }
}

fn objects(list: &Value) -> Vec<Value> {
    let items = list.as_array().into_iter().flatten();
    items
        .flat_map(|item| item.as_object().unwrap())
        .map(object)
        .collect()
}

fn object((title, fields): (&String, &Value)) -> Value {
    let (kind, name) = title.split_once(' ').unwrap();
    let mut object = fields.clone();
    object["kind"] = json!(kind);
    object["apiVersion"] = json!(match kind {
        "Job" => "batch/v1",
        "Deployment" => "apps/v1",
        "Role" | "RoleBinding" => "rbac.authorization.k8s.io/v1",
        _ => "v1",
    });
    object["metadata"] = json!({"name": name, "annotations": {"helm.sh/hook": fields["hook"], "helm.sh/hook-weight": fields["weight"]}});
    let mut pod = fields["pod"].clone();
    pod["containers"] = json!([{"image": "app"}]);
    let annotations = fields.get("stamp").map(|stamp| json!({REVISION: stamp}));
    match kind {
        "Pod" => object["spec"] = pod,
        "Job" | "Deployment" => {
            object["spec"]["template"] = json!({"metadata": {"labels": {"app": name}, "annotations": annotations}, "spec": pod})
        }
        _ => {}
    }
    object
}

/// Returns the waves in which a host writes the entries that [`is_shown`] selects.
fn writes(case: &Value, entries: &[DesiredEntry]) -> String {
    let (mut pending, mut waves) = (Vec::from_iter(entries), Vec::new());
    while !pending.is_empty() {
        let free = pending.iter().copied().filter(|entry| {
            pending
                .iter()
                .all(|other| !entry.depends_on.contains(&other.name))
        });
        let (shown, mut written): (Vec<_>, Vec<_>) = free.partition(|entry| is_shown(case, entry));
        if written.is_empty() {
            assert!(!shown.is_empty(), "a cycle in {}", case["name"]);
            let mut names = Vec::from_iter(
                shown
                    .iter()
                    .map(|entry| entry.name.split_once(' ').unwrap().1),
            );
            names.sort_unstable();
            waves.push(names.join(" "));
            written = shown;
        }
        pending.retain(|entry| written.iter().all(|other| other.name != entry.name));
    }
    waves.join(" | ")
}

fn is_shown(case: &Value, entry: &DesiredEntry) -> bool {
    let object = content(entry);
    let is_kept_current = entry.on_existing != Some(OnExisting::CreateOnly);
    match object["kind"].as_str().unwrap() {
        "Deployment" => true,
        "Job" | "Pod" => objects(&case["live"])
            .iter()
            .find(|live| live["metadata"]["name"] == object["metadata"]["name"])
            .is_none_or(|live| is_kept_current && live["spec"] != object["spec"]),
        _ => is_kept_current && object["metadata"]["annotations"]["helm.sh/hook"].is_string(),
    }
}

fn content(entry: &DesiredEntry) -> Value {
    let Content::Kubernetes(content) = &entry.content else {
        panic!("{}", entry.name);
    };
    serde_json::from_str(content).unwrap()
}

fn describe(entry: &DesiredEntry) -> String {
    let object = content(entry);
    let short = |name: &String| name.split_once(' ').unwrap().1.replace(RECORD, "record");
    let mut words = vec![short(&entry.name)];
    let (spec, data) = (&object["spec"], &object["data"]);
    for stamp in [
        &spec["template"]["metadata"]["annotations"][REVISION],
        &spec["containers"][0]["env"][0]["value"],
    ] {
        words.extend(stamp.as_str().map(|stamp| format!("@{stamp}")));
    }
    let record = data["event"].as_str().zip(data["postInstall"].as_str());
    words.extend(record.map(|(event, tasks)| format!("{event} [{tasks}]")));
    for (is_set, word) in [
        (
            entry.on_immutable == Some(OnImmutable::Recreate),
            "recreate",
        ),
        (
            matches!(entry.ready_when, Some(Readiness::Exists)),
            "exists",
        ),
        (
            matches!(entry.ready_when, Some(Readiness::Expression(_))),
            "succeeded",
        ),
        (
            entry.on_existing == Some(OnExisting::CreateOnly),
            "create-only",
        ),
        (entry.on_existing == Some(OnExisting::Adopt), "adopt"),
        (!entry.depends_on.is_empty(), "<-"),
    ] {
        words.extend(is_set.then(|| word.to_owned()));
    }
    words.extend(entry.depends_on.iter().map(short));
    words.join(" ")
}
