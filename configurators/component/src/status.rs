//! Reports the phase, and replaces the failing Pods of an old revision.

use std::time::Duration;

use configurator_sdk::kubernetes::{POD, STATEFUL_SET};
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::component::{Component, Metadata, NAME_LABEL};
use crate::phase::{self, Phase, Rollout};
use crate::workload::HASH;

/// The time between two reads during a rollout. The handler polls because a failing Pod does not change its StatefulSet.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The status reasons that mark a Pod as failing.
const FAILURES: [&str; 6] = [
    "CrashLoopBackOff",
    "CreateContainerConfigError",
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "Unschedulable",
];

#[derive(Default, Deserialize)]
#[serde(default)]
struct StatefulSet {
    metadata: Metadata,
    spec: Spec,
    status: Status,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Spec {
    replicas: u32,
    template: Pod,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    observed_generation: i64,
    replicas: u32,
    ready_replicas: u32,
    updated_replicas: u32,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Pod {
    metadata: Metadata,
    status: Value,
}

impl Pod {
    fn is_failing(&self) -> bool {
        let lists = ["conditions", "containerStatuses", "initContainerStatuses"];
        let items = lists
            .iter()
            .filter_map(|list| self.status.get(list)?.as_array())
            .flatten();
        let mut reasons = items.filter_map(|item| {
            item.pointer("/state/waiting")
                .unwrap_or(item)
                .get("reason")?
                .as_str()
        });
        self.metadata.deletion_timestamp.is_none()
            && reasons.any(|reason| FAILURES.contains(&reason))
    }
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Component {
        metadata,
        spec,
        status,
    } = input.object()?;
    let (namespace, name) = (&metadata.namespace, &metadata.name);
    let Some((workload, pods)) = input.answer("workload").zip(input.answer("pods")) else {
        return Ok(Output::new()
            .read(Request::new("workload", STATEFUL_SET.get((namespace, name))).catch_error())
            .read(Request::new(
                "pods",
                POD.list(namespace).labels(format!("{NAME_LABEL}={name}")),
            )));
    };
    let workload: StatefulSet = serde_json::from_str(workload.found()?.unwrap_or("{}"))?;
    let (hash, replicas): (String, u32) =
        (input.arg(HASH)?, if spec.stop { 0 } else { spec.replicas });
    let is_updated = |pod: &Pod| pod.metadata.annotations.get(HASH) == Some(&hash);
    let (mut output, mut rollout) = (Output::new(), Rollout::Progressing);
    let observed = &workload.status;
    if is_updated(&workload.spec.template)
        && workload.spec.replicas == replicas
        && observed.observed_generation == workload.metadata.generation
    {
        if [
            observed.replicas,
            observed.ready_replicas,
            observed.updated_replicas,
        ] == [replicas; 3]
        {
            rollout = Rollout::Complete;
        }
        let is_owned = |pod: &Pod| {
            pod.metadata
                .owner_references
                .iter()
                .any(|owner| owner["uid"] == *workload.metadata.uid)
        };
        for pod in pods
            .objects::<Pod>()?
            .iter()
            .filter(|pod| is_owned(pod) && pod.is_failing())
        {
            let Metadata { name, uid, .. } = &pod.metadata;
            match is_updated(pod) {
                true => rollout = Rollout::Failing,
                // The StatefulSet controller may wait forever for this Pod, even after the user corrects the spec.
                false => output.push(Request::new(
                    format!("replace {name}"),
                    POD.delete((namespace, name)).uid(uid),
                )),
            }
        }
    }
    let phase = phase::next(status.phase, spec.stop, rollout);
    let has_run = status.has_run || phase == Phase::Running;
    let output = output.status(
        json!({"phase": phase, "hasRun": has_run, "observedGeneration": metadata.generation}),
    );
    Ok(match rollout {
        Rollout::Complete => output,
        Rollout::Progressing | Rollout::Failing => output.again_after(POLL_INTERVAL),
    })
}

pub fn deleting(input: &Input) -> Result<Output, HandlerError> {
    let Component { metadata, .. } = input.object()?;
    Ok(match metadata.deletion_timestamp {
        // The Configurator no longer selects the Component.
        None => Output::new(),
        Some(_) => Output::new()
            .status(json!({"phase": Phase::Deleting, "observedGeneration": metadata.generation})),
    })
}
