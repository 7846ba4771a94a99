//! Checks the player (the handler that runs Stages) against KWOK's test inputs and expected outputs. They come from the KWOK version that
//! `tests/servers/controlplane` uses.

#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use serde::Deserialize as _;
use serde_json::{Value, json};

use crate::action::{Action, Write};
use crate::stage::Stage;
use crate::template::Renderer;

/// The folders under `kustomize/stage` that have test data.
const FOLDERS: [&str; 5] = [
    "node/chaos",
    "node/fast",
    "pod/fast",
    "pod/general",
    "volume/fast",
];
const PAIRS: usize = 16;

fn kwok() -> PathBuf {
    let output = Command::new("go")
        .args(["mod", "download", "-json", "sigs.k8s.io/kwok"])
        .current_dir("../../../tests/servers/controlplane")
        .output()
        .unwrap();
    let module: Value = serde_json::from_slice(&output.stdout).unwrap();
    Path::new(module["Dir"].as_str().unwrap()).join("kustomize/stage")
}

fn files(folder: &Path, suffix: &str) -> Vec<String> {
    let paths = folder
        .read_dir()
        .unwrap()
        .map(|entry| entry.unwrap().path().display().to_string());
    let mut paths: Vec<String> = paths.filter(|path| path.ends_with(suffix)).collect();
    paths.sort();
    paths
}

fn read(file: &str) -> Value {
    configurator_yaml::from_str(&std::fs::read_to_string(file).unwrap()).unwrap()
}

/// Returns the placeholder that KWOK's outputs have for a call.
fn placeholder(name: &str, arguments: &[Value]) -> Value {
    let call = format!(
        "{name}({})",
        Vec::from_iter(arguments.iter().map(Value::to_string)).join(", ")
    );
    let call = call.trim_end_matches("()");
    match name.ends_with("IPsWith") {
        true => json!([0, 1].map(|index| format!("<{index} of {call}>"))),
        false => json!(format!("<{call}>")),
    }
}

fn to_kwok_output(action: Action) -> Value {
    let write = |kind: &str,
                 Write {
                     method,
                     subresource,
                     body,
                 }| {
        let method = format!("application/{method:?}-patch+json")
            .to_lowercase()
            .replace("apply-patch+json", "apply-patch+yaml");
        let mut output = json!({"kind": kind, "data": body, "type": method.replace("strategic", "strategic-merge")});
        if !subresource.is_empty() {
            output["subresource"] = json!(subresource);
        }
        output
    };
    match action {
        Action::Event(event) => {
            json!({"kind": "event", "type": event.kind, "reason": event.reason, "message": event.message})
        }
        Action::Delete => json!({"kind": "delete"}),
        Action::Patch(patch) => write("patch", patch),
        Action::Apply(apply) => write("apply", apply),
    }
}

fn play(resource: &Value, object: &Value) -> Option<Value> {
    if resource["spec"]["resourceRef"]["kind"] != object["kind"] {
        return None;
    }
    let stage = Stage::deserialize(&resource["spec"]).unwrap();
    stage.matches(object).unwrap().then(|| {
        let actions = stage.actions(&Renderer { object, cluster_functions: Arc::new(placeholder) }).unwrap();
        let next = Vec::from_iter(actions.into_iter().map(to_kwok_output));
        let mut output = json!({"stage": resource["metadata"]["name"], "weight": stage.weight(object).unwrap(), "next": next});
        if resource["spec"].get("delay").is_some() {
            let mut delays = Vec::from(stage.delay(object, "2026-01-01T00:00:00Z".parse().unwrap()).unwrap().map(|delay| delay.as_nanos()));
            delays.dedup();
            output["delay"] = json!(delays);
        }
        output
    })
}

#[test]
fn the_player_agrees_with_kwok() {
    let (kwok, mut pairs) = (kwok(), 0);
    for folder in FOLDERS.map(|folder| kwok.join(folder)) {
        let stages = Vec::from_iter(files(&folder, ".yaml").iter().map(|file| read(file)));
        for input in files(&folder.join("testdata"), ".input.yaml") {
            let object = read(&input);
            let played: Value = stages
                .iter()
                .filter_map(|stage| play(stage, &object))
                .collect();
            assert_eq!(
                played.to_string(),
                read(&input.replace(".input.", ".output."))["stages"].to_string(),
                "{input}"
            );
            pairs += 1;
        }
    }
    assert_eq!(pairs, PAIRS);
}
