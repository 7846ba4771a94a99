//! What a plan must know about a member beyond its health: ready, finished and safe to prune are three things.

use serde_json::Value;

use crate::field::{self, text};
use crate::request::group_of;
use crate::time::Timestamp;

/// The facts about one member. Most members have none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Standing {
    /// The state of a workload that may still run Pods of an older template.
    pub rollout: Option<Rollout>,
    /// An old Pod that still terminates, although the status of its workload shows a complete rollout.
    pub drain: Option<Drain>,
    /// The reason why a member that is gone must not be created again.
    pub failure: Option<String>,
    /// True if the member had its current entry, and another client has changed or deleted it since.
    pub needs_repair: bool,
    /// True if a mark on the member itself retains it.
    pub is_kept: bool,
    /// True if the member leaves the set, and is a [key](super::data::is_key).
    pub is_key: bool,
    /// True if the member is being deleted, and has yet to get its newest entry.
    pub awaits_entry: bool,
    /// True if the set has [released](crate::desired::released) the member, and may take it back.
    pub is_released: bool,
    /// True if only the inventory proves that release, because the note on the object has no seal.
    pub needs_seal: bool,
    /// True if the handler has read the member without getting this object, so that its entry is not meant for an object that exists.
    pub is_unseen: bool,
    /// True if the member was ready, and its namespace is being deleted. It then holds up no prune.
    pub is_stranded: bool,
    /// Whether a Job without an entry has completed or failed. `None` until the host has read it.
    pub has_finished: Option<bool>,
    /// True for a Job without an entry that still has a ready Pod. A prune lets it finish.
    pub is_working: bool,
    /// The missing rule, if the member has no entry and the host may not prune it. Such a *leftover* holds up nothing else.
    pub leftover: Option<String>,
}

/// Work of an older template that the status of its workload omits. The set prunes nothing, and is not ready while it has something to prune.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Drain {
    /// The one that does the work.
    pub holder: Holder,
    /// The time at which this fact expires. The host then looks at the Pods again before it prunes.
    pub look_at: Timestamp,
}

/// What may still need the members that leave.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Holder {
    /// A terminating Pod.
    Pod(String),
    /// An active Job of a CronJob.
    Job(String),
    /// A Pod that still uses this member, after the deletion of a custom object.
    User(String),
    /// The Pods that the host may not list.
    Unseen,
    /// This member has no status, although the one that it may replace has.
    Predecessor(Box<super::member::MemberKey>),
}

impl Holder {
    /// Continues a sentence that ends with "waits". `member` has the drain.
    #[must_use]
    pub fn condition(&self, member: &super::member::MemberKey) -> String {
        let for_pods = format!("until {member} has no Pod of an older template");
        match self {
            Self::Pod(pod) => format!("{for_pods}; the Pod {pod} is terminating"),
            Self::Job(job) => format!("{for_pods}; wait for its Job {job}, or delete it"),
            Self::User(pod) => format!("until the Pod {pod}, which uses {member}, has ended"),
            Self::Unseen => format!(
                "{for_pods}, but the host lacks the verb `list` for pods in {}; apply the output of `configurator rbac`",
                member.namespace()
            ),
            Self::Predecessor(old) => format!(
                "until {member} has a status, and the condition Ready if {old} has that; if it never will, set its `ready-when` to `exists`"
            ),
        }
    }
}

/// An incomplete rollout. The old Pods may need members that have lost their entries, so the set prunes nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rollout {
    /// The rollout proceeds by itself, or as people delete the Pods.
    Open,
    /// The workload's spec holds the rollout, so the set is not ready. The text says how.
    Held(String),
}

impl Rollout {
    /// Returns the rollout of a workload, or `None` if it is complete or the object is no workload.
    #[must_use]
    pub fn of(object: &Value) -> Option<Self> {
        if group_of(text(object, "/apiVersion")) != "apps" {
            return None;
        }
        let number = |path: &str| field::at(object, path).and_then(Value::as_i64);
        let (all, updated) = match text(object, "/kind") {
            "Deployment" => ("/status/replicas", "/status/updatedReplicas"),
            // A controller that names no revision counts no updated Pods.
            "StatefulSet" if !text(object, "/status/updateRevision").is_empty() => {
                ("/status/replicas", "/status/updatedReplicas")
            }
            "DaemonSet" => (
                "/status/currentNumberScheduled",
                "/status/updatedNumberScheduled",
            ),
            _ => return None,
        };
        let pods = number(all).filter(|pods| *pods > 0)?;
        let generations = number("/status/observedGeneration").zip(number("/metadata/generation"));
        if generations.is_some_and(|(observed, newest)| observed < newest) {
            return Some(Self::Open);
        }
        let old = Some(pods - number(updated).unwrap_or(0)).filter(|old| *old > 0)?;
        let partition = number("/spec/updateStrategy/rollingUpdate/partition")
            .filter(|partition| *partition > 0);
        let hold = match partition {
            _ if field::at(object, "/spec/paused") == Some(&Value::Bool(true)) => {
                "it is paused".to_owned()
            }
            Some(partition) => format!("its partition is {partition}"),
            None => return Some(Self::Open),
        };
        Some(Self::Held(format!(
            "{old} of {pods} Pods run an older template, because {hold}"
        )))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_rollout_is_complete_once_no_pod_is_older() {
        let held = |why: &str| {
            Some(Rollout::Held(format!(
                "2 of 3 Pods run an older template, because {why}"
            )))
        };
        let partition = json!({"updateStrategy": {"rollingUpdate": {"partition": 2}}});
        for (kind, spec, observed, updated, expected) in [
            ("Deployment", json!({"paused": true}), 2, 3, None),
            (
                "Deployment",
                json!({"paused": true}),
                2,
                1,
                held("it is paused"),
            ),
            ("Deployment", json!({}), 1, 3, Some(Rollout::Open)),
            ("StatefulSet", partition.clone(), 2, 3, None),
            ("StatefulSet", partition, 2, 1, held("its partition is 2")),
            (
                "StatefulSet",
                json!({"updateStrategy": {"type": "OnDelete"}}),
                2,
                0,
                Some(Rollout::Open),
            ),
            ("DaemonSet", json!({}), 2, 1, Some(Rollout::Open)),
            ("ReplicaSet", json!({}), 2, 0, None),
        ] {
            let status = json!({
                "observedGeneration": observed, "updateRevision": "b",
                "replicas": 3, "updatedReplicas": updated, "currentNumberScheduled": 3, "updatedNumberScheduled": updated,
            });
            let object = json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"generation": 2}, "spec": spec, "status": status});
            assert_eq!(Rollout::of(&object), expected, "{object}");
        }
    }
}
