//! The selection of objects that a Configurator watches.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::{Duration, GroupVersion, GroupVersionKind};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Selects the objects to watch. An object must match all fields.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct WatchSpec {
    /// The API version of the objects, such as `v1` or `apps/v1`.
    #[schemars(length(min = 1))]
    pub api_version: String,
    /// The kind, such as `Pod`.
    #[schemars(length(min = 1))]
    pub kind: String,
    /// The namespaces to watch. In a ClusterConfigurator, an empty list selects all namespaces. A Configurator watches only its own
    /// namespace.
    #[serde(default)]
    pub namespaces: Vec<String>,
    /// Namespaces to exclude. `*` matches any number of characters, as in `kube-*`.
    #[serde(default)]
    pub exclude_namespaces: Vec<String>,
    /// Selects the namespaces of the objects by their labels. An empty selector selects all namespaces.
    #[serde(default)]
    pub namespace_selector: LabelSelector,
    /// Selects objects by their labels. An empty selector selects all objects.
    #[serde(default)]
    pub label_selector: LabelSelector,
    /// A field selector, in the syntax of `kubectl get --field-selector`.
    #[serde(default)]
    pub field_selector: String,
    /// The events that start runs.
    #[serde(default = "default_events")]
    pub events: Vec<EventSpec>,
    /// The resync interval: the maximum time between two runs of an unchanged object. `0s` disables resyncs.
    #[serde(default = "default_resync")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub resync_period: Duration,
    /// Runs every object at fixed times, with the event `resync`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<ScheduleSpec>,
    /// JSONPaths of the fields that the host keeps for each object. If the list is empty, the host keeps all fields except managedFields.
    /// Handlers do not receive other fields, and changes to other fields do not start runs.
    #[serde(default)]
    pub fields: Vec<String>,
    /// Other kinds whose changes start runs, such as the Pods of a ReplicaSet. This field requires `spec.chain`. Each kind requires a
    /// capability with the verb `watch`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub related: Vec<RelatedSpec>,
}

/// The times at which every watched object runs.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct ScheduleSpec {
    /// A cron expression with five fields, such as `30 2 * * MON-FRI`, or a macro such as `@daily`.
    #[schemars(length(min = 1, max = 512))]
    pub cron: String,
    /// The IANA name of the time zone, such as `Europe/Berlin`. Defaults to `UTC`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// Runs the last tick that an object has missed during a restart, a hand-over or a suspension. The host records each object's last tick
    /// in the config store. Defaults to `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catch_up: Option<bool>,
    /// The age beyond which `catchUp` skips a tick. By default, there is no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub starting_deadline: Option<Duration>,
}

/// A kind whose changes start runs of the watched objects.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct RelatedSpec {
    /// The API version of the related objects, such as `v1` or `apps/v1`.
    #[schemars(length(min = 1))]
    pub api_version: String,
    /// The kind, such as `Pod`.
    #[schemars(length(min = 1))]
    pub kind: String,
    /// Selects the related objects by their labels. An object that starts or stops matching counts as changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label_selector: Option<LabelSelector>,
    /// Selects the watched objects that a change affects.
    #[serde(default)]
    pub relation: RelationSpec,
    /// The debounce interval. The first change starts runs at once. The host then collects further changes for this long. The minimum is
    /// `10ms`.
    #[serde(default = "default_related_interval")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub interval: Duration,
}

/// Selects the watched objects that a change of a related object affects.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RelationSpec {
    /// The objects in the related object's owner references.
    #[default]
    Owned,
    /// Behaves like `Owned` if the related object has a controller, and like `Any` otherwise.
    Adoptable,
    /// The object with the same name. If the related kind is the watched kind, every write starts a run, even a write by the handler.
    SameName,
    /// All objects in the related object's namespace, or all objects if either kind is cluster-scoped.
    Any,
}

impl WatchSpec {
    /// Returns whether the kind is Pod, Node or Namespace. The host never places a finalizer on those.
    #[must_use]
    pub fn is_shared_kind(&self) -> bool {
        self.api_version == "v1" && matches!(&*self.kind, "Pod" | "Node" | "Namespace")
    }

    /// Returns the group, version and kind, or `None` if `api_version` is not of the form `VERSION` or `GROUP/VERSION`.
    #[must_use]
    pub fn group_version_kind(&self) -> Option<GroupVersionKind> {
        group_version_kind(&self.api_version, &self.kind)
    }
}

impl RelatedSpec {
    /// Returns the group, version and kind, or `None` if `api_version` is not of the form `VERSION` or `GROUP/VERSION`.
    #[must_use]
    pub fn group_version_kind(&self) -> Option<GroupVersionKind> {
        group_version_kind(&self.api_version, &self.kind)
    }
}

fn group_version_kind(api_version: &str, kind: &str) -> Option<GroupVersionKind> {
    let version: GroupVersion = api_version.parse().ok()?;
    let is_version = !version.version.is_empty() && !version.version.contains('/');
    let is_valid = is_version && !api_version.starts_with('/');
    is_valid.then(|| version.with_kind(kind))
}

/// An event that starts runs.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventSpec {
    /// A client created the object, or the host sees it for the first time.
    Added,
    /// The object changed.
    Modified,
    /// A client deleted the object. The host misses deletions that happen while it is not running. Use `spec.deletion` to handle every
    /// deletion.
    Deleted,
}

fn default_events() -> Vec<EventSpec> {
    vec![EventSpec::Added, EventSpec::Modified]
}

fn default_resync() -> Duration {
    std::time::Duration::from_secs(10 * 60 * 60).into()
}

fn default_related_interval() -> Duration {
    std::time::Duration::from_millis(250).into()
}
