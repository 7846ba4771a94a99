//! The status that the host reports for a Configurator.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::cause::Cause;
use crate::rollout::{CohortStatus, EarlierRevisionStatus, RolloutStatus};
use crate::secure_random::SecureRandomStatus;

/// The state of a Configurator, as its hosts report it.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ConfiguratorStatus {
    /// The generation that the conditions describe.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// The mode of the Configurator: a chain or a machine. Absent if it has only webhooks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<ModeStatus>,
    /// The first 12 digits of `moduleDigest`, for `kubectl get`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module: Option<String>,
    /// The digest of the running module. During a canary, this is the digest of the stable module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module_digest: Option<String>,
    /// The digest of the previous module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_module_digest: Option<String>,
    /// With a rehearsal, the running revision: the module with its parameters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    /// With a rehearsal, the previous revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_revision: Option<String>,
    /// The rollout in progress, or the last one. A canary without steps or a rehearsal has it only if the hosts have added an object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<Box<RolloutStatus>>,
    /// The revisions of interrupted rollouts that some objects still run, the newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier_revisions: Vec<EarlierRevisionStatus>,
    /// The secure random numbers that handlers get. `Mixed` means that the modules of a pipeline or of a canary differ.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secure_random: Option<SecureRandomStatus>,
    /// The canary in progress, if any. A canary is a new module that handles some of the objects, while the stable module handles the rest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<CanaryStatus>,
    /// The last canary that the host rolled back. Its module does not become a canary again, unless you raise
    /// `spec.module.rollout.attempt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rolled_back: Option<RolledBackStatus>,
    /// The conditions Ready, Reconciling, Stalled, ModuleLoaded, Bootstrapped, Degraded and Permitted. Further conditions appear while they
    /// are false.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// The object counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts: Option<CountsStatus>,
    /// Objects that failed. The list has at most 50 items, and ends with the newest failure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failures: Vec<FailureStatus>,
    /// Objects whose last attempt failed, and that have attempts left. The list has at most 50 items, and ends with the newest failure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retrying: Vec<FailureStatus>,
    /// Objects that are delayed because a server temporarily refused a request or did not respond. The list has at most 50 items, and ends
    /// with the newest refusal.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub delayed: Vec<DelayStatus>,
    /// The RBAC permissions that the Configurator needs and the cluster refuses. The host checks at most 256 permissions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_permissions: Vec<MissingPermission>,
    /// The report of each host, if several hosts share the objects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub hosts: Vec<HostStatus>,
}

/// The mode of the Configurator: a chain or a machine.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum ModeStatus {
    /// Each run passes through the phases of a chain.
    Chain,
    /// Each object is in one of the phases of a machine.
    Machine,
}

/// The progress of a canary.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct CanaryStatus {
    /// The digest of the canary module.
    pub digest: String,
    /// The percentage of objects that the canary handles.
    pub percent: u8,
    /// The time at which the canary started.
    pub since: String,
    /// The number of finished canary runs.
    pub runs: u32,
    /// The number of faulty canary runs.
    pub faults: u32,
    /// The condition that the canary must meet before the host promotes it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub awaits: String,
}

/// The progress of a canary on one of several hosts.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct HostCanaryStatus {
    /// The digest of the canary module.
    pub digest: String,
    /// The number of finished canary runs on this host.
    pub runs: u32,
    /// The number of faulty canary runs on this host.
    pub faults: u32,
    /// The number of objects that the canary handles on this host. Absent until the host knows all its objects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub objects: Option<u32>,
    /// The number of the canary's objects on this host that have not finished a canary run yet.
    pub awaited: u32,
    /// The state of the canary's objects on this host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cohort: Option<CohortStatus>,
    /// Up to three objects with a faulty run on this host, each with its error.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faulty: Vec<String>,
}

/// A canary that the host rolled back.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct RolledBackStatus {
    /// The digest of the canary module.
    pub digest: String,
    /// The reason for the rollback.
    pub message: String,
    /// With a rehearsal, the revision. The module can then run with other parameters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    /// The value of `spec.module.rollout.attempt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u32>,
}

/// The status that one of several hosts reports for its objects.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct HostStatus {
    /// The name of the host in its Leases.
    pub name: String,
    /// The generation that the report describes.
    pub observed_generation: i64,
    /// The number of shards (subsets of the objects) that the host holds.
    pub shards: u16,
    /// True if the host has listed its objects.
    pub is_listed: bool,
    /// True if all objects that existed when the host started have settled, which means that they no longer delay the host's readiness.
    pub is_bootstrapped: bool,
    /// The object counts of this host.
    pub counts: CountsStatus,
    /// The reason why the host is degraded. Absent if it is not degraded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub degraded: Option<DegradedStatus>,
    /// The conditions that are false on this host, among those that appear only while they are false.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<HostCondition>,
    /// The reason why cached reads of this host go to the server. Absent if its cache works.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncached: Option<DegradedStatus>,
    /// The digest of the module that handles this host's objects. During a canary, this is the digest of the stable module. When one host
    /// promotes the canary, the others follow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module_digest: Option<String>,
    /// The progress of the canary on this host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<HostCanaryStatus>,
    /// The last canary that the host rolled back. The other hosts roll it back as well.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rolled_back: Option<RolledBackStatus>,
    /// This host's objects that failed. The list has at most 50 items, and ends with the newest failure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failures: Vec<FailureStatus>,
    /// Objects whose last attempt failed, and that have attempts left. The list has at most 50 items, and ends with the newest failure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retrying: Vec<FailureStatus>,
    /// This host's objects that are delayed because a server temporarily refused a request or did not respond. The list has at most 50
    /// items, and ends with the newest refusal.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub delayed: Vec<DelayStatus>,
}

/// A condition that is false on one host.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
pub struct HostCondition {
    /// The name of the condition.
    #[serde(rename = "type")]
    pub type_: String,
    /// The reason, in CamelCase.
    pub reason: String,
    /// A human-readable explanation.
    pub message: String,
}

/// An RBAC permission that an account lacks.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct MissingPermission {
    /// The ServiceAccount that lacks the permission, as `NAMESPACE/NAME`. Empty if the host lacks it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub service_account: String,
    /// The verb, such as `list`.
    pub verb: String,
    /// The API group. Empty for the core group.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub group: String,
    /// The plural name of the resource.
    pub resource: String,
    /// The subresource, if any.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub subresource: String,
    /// The namespace. Empty for the whole cluster.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name of the object. Empty for all objects.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
}

/// The reason why a host is degraded.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct DegradedStatus {
    /// The reason, in CamelCase.
    pub reason: String,
    /// A human-readable explanation.
    pub message: String,
}

/// The object counts.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct CountsStatus {
    /// The number of existing objects.
    pub objects: u64,
    /// The number of objects that failed.
    pub failed: u64,
    /// The number of objects that are delayed because a server temporarily refused a request or did not respond. The host retries these
    /// objects without limit.
    #[serde(default)]
    pub delayed: u64,
    /// The number of objects whose desired set is not ready.
    #[serde(default)]
    pub unready: u64,
}

/// An object that failed.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct FailureStatus {
    /// The namespace of the object. Empty for a cluster-scoped object.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name of the object.
    pub name: String,
    /// The uid of the object.
    pub uid: String,
    /// The request that failed. Empty if the handler failed.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub request: String,
    /// The kind of fault.
    pub kind: String,
    /// The cause: `Handler`, `Request`, `Permission`, `Quota`, `Store`, `Server`, `UnknownOutcome`, `Step`, `Member` or `Restored`. Later
    /// releases may add causes, and earlier ones report none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
    /// A human-readable explanation.
    pub message: String,
    /// The number of failed attempts.
    pub attempts: u32,
    /// The time of the failure.
    pub time: String,
}

/// An object that is delayed because a server temporarily refused a request or did not respond. The host retries it with increasing
/// backoff. These retries do not count as attempts.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct DelayStatus {
    /// The namespace of the object. Empty for a cluster-scoped object.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name of the object.
    pub name: String,
    /// The uid of the object.
    pub uid: String,
    /// The request that the server refused. Empty if the host made the request itself.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub request: String,
    /// The kind of fault.
    pub kind: String,
    /// The cause, as in `failures`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
    /// The message from the server.
    pub message: String,
    /// The number of consecutive refusals.
    pub refusals: u32,
    /// The time of the last refusal.
    pub time: String,
}
