//! Requests to the Kubernetes API.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Inquiry, ObjectKey};
use crate::document::Document;

/// An operation on a Kubernetes object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum KubernetesVerb {
    /// Read one object.
    Get,
    /// List objects.
    List,
    /// Change parts of an object.
    Patch,
    /// Delete an object.
    Delete,
    /// Create an object.
    Create,
    /// Replace a whole object.
    Replace,
    /// Server-side apply.
    Apply,
}

impl KubernetesVerb {
    /// Every verb.
    pub const ALL: [Self; 7] = [
        Self::Get,
        Self::List,
        Self::Patch,
        Self::Delete,
        Self::Create,
        Self::Replace,
        Self::Apply,
    ];

    /// Returns the name used in the protocol and in `capabilities`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Get => "get",
            Self::List => "list",
            Self::Patch => "patch",
            Self::Delete => "delete",
            Self::Create => "create",
            Self::Replace => "replace",
            Self::Apply => "apply",
        }
    }

    /// Returns whether the verb may change something.
    #[must_use]
    pub const fn is_mutating(self) -> bool {
        match self {
            Self::Get | Self::List => false,
            Self::Patch | Self::Delete | Self::Create | Self::Replace | Self::Apply => true,
        }
    }
}

/// The format of the body of a `patch`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum PatchType {
    /// A JSON merge patch (RFC 7396).
    #[default]
    Merge,
    /// A JSON patch (RFC 6902).
    Json,
    /// Kubernetes' strategic merge patch.
    Strategic,
}

/// The policy for the objects that a deleted object owns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum PropagationPolicy {
    /// Delete the dependents after the owner.
    #[default]
    Background,
    /// Delete the dependents before the owner.
    Foreground,
    /// Keep the dependents.
    Orphan,
}

/// Values that must match the stored object if they are set. A mismatch fails the request with a conflict.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Precondition {
    /// The object's uid.
    pub uid: Option<String>,
    /// The object's resource version.
    pub resource_version: Option<String>,
}

/// A request to the Kubernetes API.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct KubernetesRequest {
    /// The API group. Empty for the core group.
    pub group: String,
    /// The version.
    pub version: String,
    /// The resource's plural name, in lower case.
    pub plural: String,
    /// The kind.
    pub kind: String,
    /// The namespace. Empty for a cluster-scoped resource, or to list all namespaces.
    pub namespace: String,
    /// The object's name. Empty for `list`.
    pub name: String,
    /// The operation to perform.
    pub verb: KubernetesVerb,
    /// The subresource, such as `status` or `scale`.
    pub subresource: Option<String>,
    /// The field selector of a `list`.
    pub field_selector: Option<String>,
    /// The label selector of a `list`.
    pub label_selector: Option<String>,
    /// The body of a `patch`, `create`, `replace` or `apply`, or the options of a log.
    pub body: Option<Document>,
    /// The format of the body of a `patch`.
    pub patch_type: PatchType,
    /// True if a `create` of an existing object succeeds and returns that object.
    pub precheck_exist: bool,
    /// True if an `apply` takes fields from other managers.
    pub force: bool,
    /// True if the host may answer a `get` or `list` from its watch cache.
    pub cached: bool,
    /// True if a `get` or `list` goes to the server even if the Configurator caches reads by default.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub live: bool,
    /// The paths whose changes make a `get` or `list` outdated, in the syntax of `watch.fields`. An object that appears or disappears
    /// always counts. `None` follows whole objects. With an empty list, the read is not a dependency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follow: Option<Vec<String>>,
    /// True if a `get` or `list` returns only `apiVersion`, `kind` and `metadata`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub metadata_only: bool,
    /// The propagation policy of a `delete`.
    pub propagation_policy: PropagationPolicy,
    /// The precondition of a `patch`, `replace`, `apply` or `delete`.
    pub precondition: Option<Precondition>,
}

/// Omits `live`, `follow` and `metadata_only` unless they are set, so that the golden files of released modules stay valid.
impl fmt::Debug for KubernetesRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = f.debug_struct("KubernetesRequest");
        fields
            .field("group", &self.group)
            .field("version", &self.version)
            .field("plural", &self.plural)
            .field("kind", &self.kind)
            .field("namespace", &self.namespace)
            .field("name", &self.name)
            .field("verb", &self.verb)
            .field("subresource", &self.subresource)
            .field("field_selector", &self.field_selector)
            .field("label_selector", &self.label_selector)
            .field("body", &self.body)
            .field("patch_type", &self.patch_type)
            .field("precheck_exist", &self.precheck_exist)
            .field("force", &self.force)
            .field("cached", &self.cached)
            .field("propagation_policy", &self.propagation_policy)
            .field("precondition", &self.precondition);
        if self.live {
            fields.field("live", &true);
        }
        if let Some(paths) = &self.follow {
            fields.field("follow", paths);
        }
        if self.metadata_only {
            fields.field("metadata_only", &true);
        }
        fields.finish()
    }
}

/// Formats the target for people as `plural.group/subresource namespace/name`, omitting empty parts.
impl fmt::Display for KubernetesRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.inquiry() {
            Some(Inquiry::Kinds) => return f.write_str("all kinds"),
            Some(Inquiry::Version) => return f.write_str("the server's version"),
            _ if self.is_discovery() => write!(f, "the kind {}", self.kind)?,
            _ => f.write_str(&self.plural)?,
        }
        if !self.group.is_empty() {
            write!(f, ".{}", self.group)?;
        }
        if let Some(subresource) = &self.subresource {
            write!(f, "/{subresource}")?;
        }
        match (self.namespace.as_str(), self.name.as_str()) {
            ("", "") => Ok(()),
            ("", name) => write!(f, " {name}"),
            (namespace, name) => write!(f, " {namespace}/{name}"),
        }
    }
}

impl KubernetesRequest {
    /// Returns whether the request looks up a kind: a `get` that names the kind, and neither a plural nor an object.
    #[must_use]
    pub fn is_discovery(&self) -> bool {
        let parts = [&self.plural, &self.namespace, &self.name];
        self.verb == KubernetesVerb::Get
            && !self.kind.is_empty()
            && self.subresource.is_none()
            && parts.into_iter().all(String::is_empty)
    }

    /// Creates a request with the protocol's defaults and an empty kind.
    #[must_use]
    pub fn new(verb: KubernetesVerb, group: &str, version: &str, plural: &str) -> Self {
        Self {
            group: group.into(),
            version: version.into(),
            plural: plural.into(),
            kind: String::new(),
            namespace: String::new(),
            name: String::new(),
            verb,
            subresource: None,
            field_selector: None,
            label_selector: None,
            body: None,
            patch_type: PatchType::Merge,
            precheck_exist: true,
            force: false,
            cached: false,
            live: false,
            follow: None,
            metadata_only: false,
            propagation_policy: PropagationPolicy::Background,
            precondition: None,
        }
    }

    /// Returns the key of the target object.
    #[must_use]
    pub fn object_key(&self) -> ObjectKey {
        ObjectKey {
            group: self.group.clone(),
            version: self.version.clone(),
            plural: self.plural.clone(),
            namespace: self.namespace.clone(),
            name: self.name.clone(),
        }
    }
}
