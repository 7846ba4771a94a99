//! Nodes, and the constraints that decide whether a Pod fits on one.

use serde::{Deserialize, Serialize};

use super::selector::{Requirement, contains};
use super::{Labels, Object, is_default};

pub type Node<Status = serde::de::IgnoredAny> = Object<NodeSpec, Status>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NodeSpec {
    pub unschedulable: bool,
    pub taints: Vec<Taint>,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Taint {
    pub key: String,
    #[serde(skip_serializing_if = "is_default")]
    value: String,
    effect: String,
}

impl Taint {
    pub const UNSCHEDULABLE: &str = "node.kubernetes.io/unschedulable";
    pub const NOT_READY: &str = "node.kubernetes.io/not-ready";

    pub fn no_schedule(key: &str) -> Self {
        Self {
            key: key.to_owned(),
            value: String::new(),
            effect: "NoSchedule".to_owned(),
        }
    }
}

/// The fields of a Pod's spec that constrain its Node.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Placement {
    node_name: String,
    node_selector: Labels,
    affinity: Affinity,
    tolerations: Vec<Toleration>,
    pub scheduling_gates: Vec<serde::de::IgnoredAny>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Affinity {
    node_affinity: NodeAffinity,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct NodeAffinity {
    required_during_scheduling_ignored_during_execution: Option<NodeSelector>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct NodeSelector {
    node_selector_terms: Vec<Term>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Term {
    match_expressions: Vec<Requirement>,
    /// Requirements for `metadata.name`, the only field that Kubernetes allows.
    match_fields: Vec<Requirement>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Toleration {
    key: String,
    operator: String,
    value: String,
    effect: String,
}

impl Placement {
    /// Returns whether a new Pod may start on the Node.
    pub fn may_start_on(&self, node: &Node) -> bool {
        let is_cordoned =
            node.spec.unschedulable && !self.tolerates(&Taint::no_schedule(Taint::UNSCHEDULABLE));
        !is_cordoned && self.may_stay_on(node) && self.tolerates_all(node, "NoSchedule")
    }

    /// Returns whether a running Pod of a DaemonSet may stay on the Node.
    pub fn may_stay_on(&self, node: &Node) -> bool {
        let required = &self
            .affinity
            .node_affinity
            .required_during_scheduling_ignored_during_execution;
        (self.node_name.is_empty() || self.node_name == node.metadata.name)
            && contains(&node.metadata.labels, &self.node_selector)
            && required.as_ref().is_none_or(|required| {
                required
                    .node_selector_terms
                    .iter()
                    .any(|term| term.matches(node))
            })
            && self.tolerates_all(node, "NoExecute")
    }

    fn tolerates_all(&self, node: &Node, effect: &str) -> bool {
        node.spec
            .taints
            .iter()
            .all(|taint| taint.effect != effect || self.tolerates(taint))
    }

    fn tolerates(&self, taint: &Taint) -> bool {
        self.tolerations.iter().any(|toleration| {
            (toleration.effect.is_empty() || toleration.effect == taint.effect)
                && (toleration.key.is_empty() || toleration.key == taint.key)
                && (toleration.operator == "Exists" || toleration.value == taint.value)
        })
    }
}

impl Term {
    /// Returns whether the Node meets all requirements. An empty term matches no Node.
    fn matches(&self, node: &Node) -> bool {
        !(self.match_expressions.is_empty() && self.match_fields.is_empty())
            && self
                .match_expressions
                .iter()
                .all(|one| one.matches(&node.metadata.labels))
            && self
                .match_fields
                .iter()
                .all(|one| one.accepts(Some(&node.metadata.name)))
    }
}
