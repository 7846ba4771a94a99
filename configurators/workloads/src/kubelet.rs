//! Reports the status of a Pod as if its containers ran.

mod script;

use configurator_sdk::kubernetes::{NODE, POD};
use configurator_sdk::{HandlerError, Input, Output, Request};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use self::script::{ReportedStatus, Script, State};
use crate::api::{Condition, Conditions, Container, Node, Object, PodSpec, after, is_default};
use crate::node;
use crate::reconcile::{Reconcile, read};

/// The second octet of the Pod network, `10.128.0.0/10`.
const NETWORK: u8 = 128;
/// The interval in seconds between two reads of a Node that does not exist.
const NODE_POLL: i64 = 5;
/// The age in seconds at which the handler deletes a Pod if its Node does not exist. The Pod garbage collector of Kubernetes does the same.
const NODE_TIMEOUT: i64 = 40;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    phase: String,
    observed_generation: i64,
    start_time: Option<Timestamp>,
    conditions: Conditions,
    #[serde(skip_serializing_if = "is_default")]
    init_container_statuses: Vec<Value>,
    container_statuses: Vec<Value>,
    #[serde(flatten)]
    others: Map<String, Value>,
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Object::<PodSpec, Status> {
        metadata,
        spec,
        status: old,
    } = input.object()?;
    let script = Script::parse(&metadata, &spec)?;
    if script.is_manual() || matches!(&*old.phase, "Succeeded" | "Failed") {
        return Ok(Output::new());
    }
    let mut reconcile = Reconcile::new(input, POD, &metadata)?;
    let mut status = Status {
        observed_generation: metadata.generation,
        ..old.clone()
    };
    if status.start_time.is_none() {
        if let Some(reads) = read(
            input,
            [Request::new("node", NODE.get(&*spec.node_name)).catch_error()],
        ) {
            return Ok(reads);
        }
        let Some(node) = input
            .answer("node")
            .map_or(Ok(None), |result| result.found())?
        else {
            reconcile.has_reached(after(reconcile.now, NODE_POLL));
            if reconcile.has_reached(after(metadata.creation_timestamp, NODE_TIMEOUT)) {
                reconcile.delete(POD, &metadata);
            }
            return Ok(reconcile.finish());
        };
        if let Some(address) = serde_json::from_str::<Node<node::Status>>(node)?
            .status
            .address()
        {
            status.set_address("hostIP", address.clone());
        }
    }
    let started = *status.start_time.get_or_insert(reconcile.now);
    let (state, restarts) = script.state(&mut reconcile, started, &old.reported_status());
    if state != State::Creating {
        status.set_address("podIP", metadata.address(NETWORK).into());
    }
    status.phase = match state {
        State::Creating => "Pending",
        State::Running { .. } | State::BackOff { .. } => "Running",
        State::Exited { code: 0, .. } => "Succeeded",
        State::Exited { .. } => "Failed",
    }
    .to_owned();
    status.set_conditions(&spec, state, reconcile.now);
    let init_statuses =
        spec.init_containers
            .iter()
            .map(|container| match container.restart_policy.as_str() {
                "Always" => container_status(container, state, started, 0),
                _ => container_status(
                    container,
                    State::Exited {
                        code: 0,
                        at: started,
                    },
                    started,
                    0,
                ),
            });
    status.init_container_statuses = init_statuses.collect();
    status.container_statuses = spec
        .containers
        .iter()
        .map(|container| container_status(container, state, started, restarts))
        .collect();
    reconcile.set_status(&old, &status);
    Ok(reconcile.finish())
}

impl Status {
    /// Returns the last reported status. Reads only the first container, because all containers have the same state.
    fn reported_status(&self) -> ReportedStatus {
        let field = |pointer: &str| self.container_statuses.first()?.pointer(pointer);
        ReportedStatus {
            is_running: self.phase == "Running",
            restarts: field("/restartCount").and_then(Value::as_i64).unwrap_or(0),
            exited_at: field("/lastState/terminated/finishedAt")
                .and_then(|time| time.as_str()?.parse().ok()),
        }
    }

    /// Sets `podIP` or `hostIP` and its list, unless they are already set.
    fn set_address(&mut self, field: &str, address: Value) {
        let list = json!([{"ip": self.others.entry(field).or_insert(address)}]);
        self.others.entry(format!("{field}s")).or_insert(list);
    }

    fn set_conditions(&mut self, spec: &PodSpec, state: State, now: Timestamp) {
        // An empty reason means that the condition is true.
        let containers = match state {
            State::Running { is_ready: true } => "",
            State::Exited { code: 0, .. } => "PodCompleted",
            State::Exited { .. } => "PodFailed",
            _ => "ContainersNotReady",
        };
        let is_gated = spec
            .readiness_gates
            .iter()
            .any(|gate| !self.conditions.is_true(&gate.condition_type));
        let pod = if containers.is_empty() && is_gated {
            "ReadinessGatesNotReady"
        } else {
            containers
        };
        for (kind, reason) in [
            ("PodScheduled", ""),
            ("Initialized", ""),
            ("ContainersReady", containers),
            ("Ready", pod),
        ] {
            self.conditions
                .set(Condition::new(kind, reason.is_empty(), reason, ""), now);
        }
    }
}

fn container_status(
    container: &Container,
    state: State,
    started: Timestamp,
    restarts: i64,
) -> Value {
    let terminated = |code: i64, at: Timestamp| {
        let reason = if code == 0 { "Completed" } else { "Error" };
        json!({"terminated": {"exitCode": code, "reason": reason, "startedAt": started, "finishedAt": at}})
    };
    let details = match state {
        State::Creating => json!({"waiting": {"reason": "ContainerCreating"}}),
        State::BackOff { .. } => json!({"waiting": {"reason": "CrashLoopBackOff"}}),
        State::Running { .. } => json!({"running": {"startedAt": started}}),
        State::Exited { code, at } => terminated(code, at),
    };
    let last_state = match state {
        State::BackOff { code, at } => terminated(code, at),
        _ => json!({}),
    };
    json!({
        "name": container.name,
        "image": container.image,
        "imageID": "",
        "ready": state == State::Running { is_ready: true },
        "started": matches!(state, State::Running { .. }),
        "restartCount": restarts,
        "state": details,
        "lastState": last_state,
    })
}
