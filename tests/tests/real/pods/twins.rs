//! One operator on two clusters: one with real Pods, and the embedded API with simulated ones. Its Apps list their members.

use std::collections::BTreeMap;

use anyhow::Result;
use configurator_cluster::objects::{items, text};
use configurator_tests::program::{Program, Running};
use regex::Regex;
use serde_json::{Map, Value, json};

use super::node::{BUSYBOX, Node, Shell, until_ok, with_app};

const OPERATOR: &str = include_str!("members.yaml");

pub struct Twins {
    pub node: Node,
    pub simulated: Shell,
    _host: Running,
}

impl Twins {
    pub fn start() -> Result<Self> {
        let simulated = Shell::new("export KUBECONFIG=$PWD/data/kubeconfig".to_owned())?;
        simulated.write("operator.yaml", &with_app(OPERATOR)?)?;
        let host = Program::new("run").folder(simulated.folder());
        let host = host
            .args("-f operator.yaml --workloads --data-dir data --listen 127.0.0.1:0")
            .start()?;
        let node = Node::with_operator(OPERATOR)?;
        until_ok(|| {
            simulated.run("kubectl wait --for=condition=Ready clusterconfigurators --all")
        })?;
        Ok(Self {
            node,
            simulated,
            _host: host,
        })
    }

    pub fn both(&self) -> [&Shell; 2] {
        [&self.node.shell, &self.simulated]
    }
}

pub fn app(name: &str, members: &[Value]) -> Value {
    let named = members.iter().map(|member| {
        (
            text(member, "/kind").to_lowercase() + text(member, "/metadata/name"),
            member.clone(),
        )
    });
    json!({"apiVersion": "example.com/v1", "kind": "App", "metadata": {"name": name}, "spec": {"members": Map::from_iter(named)}})
}

/// Returns a workload whose container sleeps. `changes` is YAML with merge patches for its `container`, its `pod` and its `spec`, and with
/// the `script` of its simulated Pods: their annotations, without the prefix.
pub fn workload(kind: &str, name: &str, changes: &str) -> Value {
    let changes: Value =
        configurator_yaml::from_slice(format!("{{{changes}}}").as_bytes()).unwrap();
    let changed = |mut value: Value, part: &str| {
        json_patch::merge(&mut value, changes.get(part).unwrap_or(&json!({})));
        value
    };
    let container = changed(json!({"name": "main", "image": BUSYBOX}), "container");
    let restart = if matches!(kind, "Job" | "Pod") {
        "Never"
    } else {
        "Always"
    };
    let pod = changed(
        json!({"containers": [container], "restartPolicy": restart, "terminationGracePeriodSeconds": 1}),
        "pod",
    );
    let script = changes["script"].as_object().into_iter().flatten();
    let annotations = Map::from_iter(
        script.map(|(name, value)| (format!("workloads.configurator.dev/{name}"), value.clone())),
    );
    let mut metadata = json!({"labels": {"app": name}, "annotations": annotations});
    let template = json!({"metadata": metadata, "spec": pod});
    let (api_version, spec) = match kind {
        "Pod" => {
            metadata["name"] = json!(name);
            return json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": pod});
        }
        "Job" => ("batch/v1", json!({"template": template, "backoffLimit": 0})),
        _ => (
            "apps/v1",
            json!({"template": template, "selector": {"matchLabels": {"app": name}}}),
        ),
    };
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": changed(spec, "spec")})
}

/// Returns `Ready`, or else the message of that condition, for each App. Generated names end in `*`.
pub fn conditions(shell: &Shell) -> Result<BTreeMap<String, String>> {
    let generated =
        Regex::new(r"(-[bcdfghjklmnpqrstvwxz2-9]{6,10})?-[bcdfghjklmnpqrstvwxz2-9]{5}\b")?;
    let apps = shell.get("apps.example.com")?;
    Ok(BTreeMap::from_iter(items(&apps, "/items").iter().map(
        |app| {
            let mut all = items(app, "/status/conditions").iter();
            let ready = all.find(|condition| {
                condition["type"] == "Ready"
                    && app["status"]["observedGeneration"] == app["metadata"]["generation"]
            });
            let message = match ready {
                Some(ready) if ready["status"] == "True" => "Ready",
                Some(ready) => text(ready, "/message"),
                None => "no condition yet",
            };
            (
                text(app, "/metadata/name").to_owned(),
                generated.replace_all(message, "-*").into_owned(),
            )
        },
    )))
}
