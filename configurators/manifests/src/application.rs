//! The Application.

use serde::Deserialize;

use crate::object::Object;

/// An Application. `crd.yaml` describes its fields.
#[derive(Debug, Deserialize)]
pub struct Application {
    /// The identity.
    pub metadata: Metadata,
    /// The desired state.
    pub spec: Spec,
}

/// The identity of an object.
#[derive(Debug, Deserialize)]
pub struct Metadata {
    /// The name.
    pub name: String,
    /// The namespace. It is empty for a cluster-scoped object.
    #[serde(default)]
    pub namespace: String,
}

/// The desired manifests and their options.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Spec {
    /// The revision in the labels of the ConfigMaps.
    pub revision: String,
    /// The number of ConfigMaps.
    pub config_maps: usize,
    /// The options of the objects.
    #[serde(flatten)]
    pub options: ObjectOptions,
}

/// The options of objects, and their dependencies.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ObjectOptions {
    /// The environment variables from which the handler infers dependencies.
    pub addresses: Option<Addresses>,
    /// The rules. A later one overrides an earlier one.
    #[serde(default)]
    pub rules: Vec<Rule>,
}

/// The environment variables that contain addresses of Services.
#[derive(Debug, Deserialize)]
pub struct Addresses {
    /// The patterns for the names of the variables.
    pub variables: Vec<String>,
    /// External hosts, which the manifests do not define.
    #[serde(default)]
    pub external: Vec<String>,
}

/// The options for the objects that match a selector. An absent field takes its default from the module contract.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Rule {
    /// The objects that the rule applies to.
    #[serde(rename = "match")]
    pub objects: Selector,
    /// The readiness condition: `Exists`, `Observed`, `Healthy`, or an expression.
    pub ready_when: Option<String>,
    /// An expression that is true when the object has failed.
    pub failed_when: Option<String>,
    /// The time within which an object must become ready.
    pub timeout_seconds: Option<u64>,
    /// The policy for objects that already exist.
    pub on_existing: Option<OnExisting>,
    /// The policy for fields that another manager owns.
    pub on_conflict: Option<OnConflict>,
    /// The policy for changes to immutable fields.
    pub on_immutable: Option<OnImmutable>,
    /// The policy for objects that are no longer desired.
    pub on_delete: Option<OnDelete>,
    /// The fields that the host ignores.
    #[serde(default)]
    pub ignored_paths: Vec<String>,
    /// The objects that must be ready first.
    #[serde(default)]
    pub depends_on: Vec<Selector>,
}

/// Selects objects. An absent field matches any object.
#[derive(Debug, Deserialize)]
pub struct Selector {
    /// The API group.
    pub group: Option<String>,
    /// The kind. Empty for any kind.
    #[serde(default)]
    pub kind: String,
    /// The namespace.
    pub namespace: Option<String>,
    /// The name.
    pub name: Option<String>,
}

impl Selector {
    /// Returns whether the selector matches the object.
    pub fn matches(&self, object: &Object) -> bool {
        let field_matches = |expected: &Option<String>, text: &str| {
            expected.as_deref().is_none_or(|expected| expected == text)
        };
        (self.kind.is_empty() || self.kind == object.kind)
            && field_matches(&self.group, &object.group)
            && field_matches(&self.namespace, &object.namespace)
            && field_matches(&self.name, &object.name)
    }
}

/// The policy for objects that already exist. See [`configurator_sdk::OnExisting`].
#[derive(Debug, Clone, Copy, Deserialize)]
#[expect(missing_docs, reason = "the contract documents the variants")]
pub enum OnExisting {
    Refuse,
    Adopt,
    CreateOnly,
}

/// The policy for fields that another manager owns. See [`configurator_sdk::OnConflict`].
#[derive(Debug, Clone, Copy, Deserialize)]
#[expect(missing_docs, reason = "the contract documents the variants")]
pub enum OnConflict {
    Fail,
    Force,
}

/// The policy for changes to immutable fields. See [`configurator_sdk::OnImmutable`].
#[derive(Debug, Clone, Copy, Deserialize)]
#[expect(missing_docs, reason = "the contract documents the variants")]
pub enum OnImmutable {
    Fail,
    Recreate,
}

/// The policy for objects that are no longer desired. See [`configurator_sdk::OnDelete`].
#[derive(Debug, Clone, Copy, Deserialize)]
#[expect(missing_docs, reason = "the contract documents the variants")]
pub enum OnDelete {
    WithOwner,
    Retain,
    OnlyUnderWipeOut,
}
