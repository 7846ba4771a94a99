//! A Pod, as its controllers see it.

use std::cmp::Reverse;

use jiff::Timestamp;
use serde::Deserialize;

use super::{Conditions, Object};

pub type Pod = Object<PodSpec, PodStatus>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PodSpec {
    pub node_name: String,
    pub hostname: String,
    pub subdomain: String,
    pub restart_policy: String,
    pub init_containers: Vec<Container>,
    pub containers: Vec<Container>,
    pub readiness_gates: Vec<ReadinessGate>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Container {
    pub name: String,
    pub image: String,
    pub ports: Vec<ContainerPort>,
    pub restart_policy: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ContainerPort {
    pub name: String,
    pub protocol: String,
    pub container_port: i64,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ReadinessGate {
    pub condition_type: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PodStatus {
    pub phase: String,
    pub conditions: Conditions,
    #[serde(rename = "podIP")]
    pub pod_ip: String,
    container_statuses: Vec<ContainerStatus>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ContainerStatus {
    restart_count: i64,
    state: ContainerState,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct ContainerState {
    terminated: Option<Terminated>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Terminated {
    finished_at: Option<Timestamp>,
}

impl Pod {
    pub fn has_finished(&self) -> bool {
        matches!(self.status.phase.as_str(), "Succeeded" | "Failed")
    }

    /// Returns the time at which the last container of a finished Pod exited.
    /// Falls back to the last change of `Ready`, then to the creation time.
    pub fn finish_time(&self) -> Timestamp {
        let containers = self.status.container_statuses.iter();
        containers
            .filter_map(|container| container.state.terminated.as_ref()?.finished_at)
            .max()
            .or_else(|| self.status.conditions.get("Ready")?.last_transition_time)
            .unwrap_or(self.metadata.creation_timestamp)
    }

    /// Returns whether the Pod has not finished and is not being deleted.
    pub fn is_active(&self) -> bool {
        !self.has_finished() && !self.metadata.is_deleting()
    }

    pub fn ready_since(&self) -> Option<Timestamp> {
        self.status
            .conditions
            .true_since("Ready")
            .filter(|_| self.is_active())
    }

    pub fn is_ready(&self) -> bool {
        self.ready_since().is_some()
    }

    /// Returns the sum of the restarts of all containers.
    pub fn restarts(&self) -> i64 {
        self.status
            .container_statuses
            .iter()
            .map(|status| status.restart_count)
            .sum()
    }

    /// Returns a sort key. A controller deletes the Pod with the lowest key first.
    pub fn deletion_rank(&self) -> impl Ord + use<> {
        let cost = self
            .metadata
            .annotation("controller.kubernetes.io/pod-deletion-cost");
        (
            !self.spec.node_name.is_empty(),
            self.status.phase == "Running",
            self.is_ready(),
            cost.parse().unwrap_or(0_i64),
            Reverse((
                self.ready_since(),
                self.restarts(),
                self.metadata.creation_timestamp,
            )),
        )
    }
}
