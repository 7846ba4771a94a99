//! Functions for the clusters and instances of a cloud provider. Such an object has a lowercase `status.phase`, and reports a change in
//! progress in `status.transitionStatus`.

use serde::Deserialize;
use serde_json::Value;

use super::{Finding, Operator};
use crate::field_path::{items, text};

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all_fields = "camelCase")]
pub(crate) enum CloudFunction {
    ClusterReady {},
    ClusterHealthy {},
    #[serde(alias = "InstancePending")]
    ClusterPending {},
    #[serde(alias = "InstanceStopped")]
    ClusterStopped {},
    ClusterDeleted {},
    #[serde(alias = "InstanceCeased")]
    ClusterCeased {},
    InstanceReady {},
    InstanceSuspended {},
    InstanceTerminated {},
    #[serde(alias = "InstancePhaseEquals")]
    ClusterPhaseEquals {
        phase: String,
        #[serde(default)]
        ignore_transition: bool,
    },
    ClusterNodeCount {
        expected: u32,
    },
    ClusterSecurityGroupExists(SecurityGroup),
    ClusterSecurityGroupNotExists(SecurityGroup),
    InstanceSecurityGroupExists(SecurityGroup),
    InstanceSecurityGroupNotExists(SecurityGroup),
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct SecurityGroup {
    /// The ID of the group. An empty ID matches any group.
    id: String,
    /// False if the group must not be attached.
    expected: Option<bool>,
}

impl CloudFunction {
    pub(super) fn evaluate(&self, object: &Value) -> Finding {
        // Without this check, a new object would count as having no nodes and no security groups.
        if !object["status"].is_object() {
            return Finding::of(false, "it has no status");
        }
        let settled = |phase| check_phase(object, phase, false);
        let groups = items(object, "/status/securityGroups").iter();
        let of_instance = groups.clone().map(|group| text(group, ""));
        let of_cluster = groups
            .filter(|group| group.is_object() && matches!(text(group, "/state"), "Attached" | ""))
            .map(|group| text(group, "/id"));
        match self {
            Self::ClusterReady {} => settled("active"),
            Self::ClusterHealthy {} => match text(object, "/status/health").trim() {
                health if health.eq_ignore_ascii_case("healthy") => settled("active"),
                health => {
                    Finding::of(false, format!("the health is {health:?}")).with_actual(health)
                }
            },
            Self::ClusterPending {} => settled("pending"),
            Self::ClusterStopped {} => settled("stopped"),
            Self::ClusterDeleted {} => settled("deleted"),
            Self::ClusterCeased {} => settled("ceased"),
            Self::InstanceReady {} => settled("running"),
            Self::InstanceSuspended {} => settled("suspended"),
            Self::InstanceTerminated {} => settled("terminated"),
            Self::ClusterPhaseEquals {
                phase,
                ignore_transition,
            } => check_phase(object, phase, *ignore_transition),
            Self::ClusterNodeCount { expected } => {
                let nodes = items(object, "/status/nodes").len() as f64;
                Operator::Equal.compare("the number of nodes", nodes, f64::from(*expected))
            }
            Self::ClusterSecurityGroupExists(group) => group.check(of_cluster, true),
            Self::ClusterSecurityGroupNotExists(group) => group.check(of_cluster, false),
            Self::InstanceSecurityGroupExists(group) => group.check(of_instance, true),
            Self::InstanceSecurityGroupNotExists(group) => group.check(of_instance, false),
        }
    }
}

impl SecurityGroup {
    fn check<'v>(&self, attached: impl Iterator<Item = &'v str>, must_exist: bool) -> Finding {
        let attached = Vec::from_iter(attached);
        let exists = attached
            .iter()
            .any(|id| self.id.is_empty() || *id == self.id);
        let passed = exists == (must_exist && self.expected != Some(false));
        Finding::of(
            passed,
            format!("the attached security groups are {attached:?}"),
        )
    }
}

fn check_phase(object: &Value, expected: &str, ignores_transition: bool) -> Finding {
    let actual = text(object, "/status/phase");
    let finding = match text(object, "/status/transitionStatus") {
        transition if !transition.is_empty() && !ignores_transition => {
            Finding::of(false, format!("the transition {transition:?} is under way"))
        }
        _ => Finding::of(
            actual == expected,
            format!("the phase is {actual:?}, expected {expected:?}"),
        ),
    };
    finding.with_actual(actual)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::State;
    use super::*;

    fn passes(name: &str, params: Value, status: Value) -> bool {
        let function = CloudFunction::deserialize(json!({name: params})).unwrap();
        function.evaluate(&json!({"status": status})).state == State::Passed
    }

    #[test]
    fn a_phase_function_needs_its_phase_and_no_transition() {
        for (name, phase) in [
            ("ClusterHealthy", "active"),
            ("ClusterPending", "pending"),
            ("ClusterStopped", "stopped"),
            ("ClusterDeleted", "deleted"),
            ("ClusterCeased", "ceased"),
            ("InstancePending", "pending"),
            ("InstanceStopped", "stopped"),
            ("InstanceSuspended", "suspended"),
            ("InstanceTerminated", "terminated"),
            ("InstanceCeased", "ceased"),
        ] {
            let results = [(phase, ""), (phase, "resizing"), ("other", "")].map(|(phase, transition)| {
                passes(name, json!({}), json!({"phase": phase, "transitionStatus": transition, "health": "Healthy"}))
            });
            assert_eq!(results, [true, false, false], "{name}");
        }
        assert!(!passes(
            "ClusterHealthy",
            json!({}),
            json!({"phase": "active"})
        ));
    }

    #[test]
    fn only_attached_security_groups_count() {
        let of_cluster = json!([{"id": "a"}, {"id": "b", "state": "Attached"}, {"id": "c", "state": "Detaching"}]);
        for (kind, groups) in [("Cluster", of_cluster), ("Instance", json!(["a", "b"]))] {
            let [exists, not_exists] =
                ["Exists", "NotExists"].map(|end| format!("{kind}SecurityGroup{end}"));
            let check =
                |name: &str, params| passes(name, params, json!({"securityGroups": groups}));
            for (id, is_attached) in [("", true), ("a", true), ("b", true), ("c", false)] {
                assert_eq!(check(&exists, json!({"id": id})), is_attached);
                assert_ne!(
                    check(&exists, json!({"id": id, "expected": false})),
                    is_attached
                );
                assert_ne!(check(&not_exists, json!({"id": id})), is_attached);
            }
            assert!(passes(&not_exists, json!({}), json!({})));
            assert!(!passes(&not_exists, json!({}), Value::Null));
        }
    }
}
