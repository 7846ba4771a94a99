//! The fields of a Pod that the handlers read.

use configurator_sdk::Text;
use serde::Deserialize;

use crate::layers::Layer;

/// A Pod. Everything borrows from the input.
#[derive(Debug, Deserialize)]
pub struct Pod<'a> {
    /// The Pod's identity and annotations.
    #[serde(borrow)]
    pub metadata: Metadata<'a>,
    /// The Pod's placement. Absent if only the Pod's identity is known.
    #[serde(borrow, default)]
    pub spec: Spec<'a>,
}

/// The relevant fields of a Pod's metadata.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Metadata<'a> {
    /// The name.
    #[serde(borrow)]
    pub name: Text<'a>,
    /// The namespace.
    #[serde(borrow)]
    pub namespace: Text<'a>,
    /// The uid.
    #[serde(borrow)]
    pub uid: Text<'a>,
    /// The labels. The handlers read only `pod-template-hash`.
    #[serde(borrow, default)]
    pub labels: Option<Labels<'a>>,
    /// The Pod's own configuration [`Layer`].
    #[serde(borrow, default)]
    pub annotations: Option<Layer<'a>>,
    /// The Pod's owners. One of them may be the controller.
    #[serde(borrow, default)]
    pub owner_references: Option<Vec<OwnerReference<'a>>>,
}

/// The relevant labels of a Pod.
#[derive(Debug, Default, Deserialize)]
pub struct Labels<'a> {
    /// The suffix that the Deployment controller appends to a Deployment's name to name its ReplicaSet.
    #[serde(borrow, default, rename = "pod-template-hash")]
    pub pod_template_hash: Option<Text<'a>>,
}

/// An owner.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct OwnerReference<'a> {
    /// The API version, as `group/version`.
    #[serde(borrow)]
    pub api_version: Text<'a>,
    /// The kind, such as `ReplicaSet`.
    #[serde(borrow)]
    pub kind: Text<'a>,
    /// The name.
    #[serde(borrow)]
    pub name: Text<'a>,
    /// True if this owner manages the Pod.
    #[serde(default)]
    pub controller: Option<bool>,
}

/// The relevant fields of a Pod's spec.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Spec<'a> {
    /// The name of the Node. Absent or empty until the Pod is scheduled.
    #[serde(borrow, default)]
    pub node_name: Option<Text<'a>>,
}

impl Pod<'_> {
    /// Returns the name of the Pod's Node, once the Pod is scheduled.
    pub fn node_name(&self) -> Option<&str> {
        self.spec
            .node_name
            .as_deref()
            .filter(|name| !name.is_empty())
    }
}
