//! The ObjectSet resource: the inventory of one desired set. A desired set describes the objects, keys and secrets (its members) that
//! should exist for one watched object (its owner). Each entry of the set describes one member.

use std::fmt;

use configurator_core::graph::member::MemberKey;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Cause;

/// The maximum number of members that the status of an `ObjectSet` lists.
pub const MAX_LISTED_MEMBERS: usize = 100;

/// The inventory of one desired set: the members that a Configurator has created for one owner. Only the host may edit the inventory. The
/// inventory is the parent of an ApplySet, so `kubectl apply --prune` does not delete its members.
#[derive(CustomResource, KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Hash)]
#[kube(
    group = "configurator.dev",
    version = "v1alpha1",
    kind = "ObjectSet",
    plural = "objectsets",
    shortname = "oset",
    category = "cfgrs",
    doc = "The inventory of one desired set: the objects that a Configurator created for one owner. The host writes it. Do not edit it.",
    namespaced,
    status = "ObjectSetStatus",
    label("applyset.kubernetes.io/is-parent-type", "true"),
    printcolumn = r#"{"name":"Owner","type":"string","jsonPath":".status.owner"}"#,
    printcolumn = r#"{"name":"Objects","type":"integer","jsonPath":".status.objects"}"#,
    printcolumn = r#"{"name":"Ready","type":"integer","jsonPath":".status.ready"}"#,
    printcolumn = r#"{"name":"State","type":"string","jsonPath":".status.state"}"#,
    printcolumn = r#"{"name":"Waiting For","type":"string","jsonPath":".status.waitingFor"}"#,
    printcolumn = r#"{"name":"Age","type":"date","jsonPath":".metadata.creationTimestamp"}"#
)]
#[serde(rename_all = "camelCase")]
pub struct ObjectSetSpec {
    /// The object that the members belong to.
    pub owner: SetOwner,
    /// The Configurator whose handler returned the set.
    pub configurator: SetConfigurator,
    /// The policy that determines what the deletion of the owner does to the members. The value is a policy name, or a JSONPath into the
    /// owner that starts with `$` or `.`.
    pub termination_policy: String,
    /// The version of the set. It increases when a member comes or goes, or its entry gets another name, wave or `onDelete`.
    pub version: u64,
    /// The number of pages in the inventory. The host splits a large inventory across several ObjectSets, called pages. Their names are
    /// `<name>`, `<name>-1`, and so on. Only the first page records the number. On the other pages, this field is 0.
    #[serde(default)]
    pub pages: u32,
    /// The members, including those whose creation or deletion is pending.
    #[serde(default)]
    #[schemars(length(max = 500))]
    pub members: Vec<MemberSpec>,
    /// The encrypted requests that the host sends during the deletion of the owner, before it deletes any member. Empty if the set has no
    /// such requests.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub pre_terminate: String,
    /// The `preTerminate` requests that have succeeded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sent: Vec<SentRequest>,
    /// True if the secret store has earlier revisions of the set.
    #[serde(default, skip_serializing_if = "is_default")]
    pub has_history: bool,
    /// The number of changes to the inventory. Recording the uid of a member does not count.
    pub sequence: u64,
    /// A keyed checksum that proves that a host wrote the inventory.
    pub seal: String,
}

/// The object that a set belongs to.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct SetOwner {
    /// The API version, such as `apps/v1`.
    pub api_version: String,
    /// The kind.
    pub kind: String,
    /// The namespace. Empty for a cluster-scoped object.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name.
    pub name: String,
    /// The uid.
    pub uid: String,
}

/// Formats as `ConfigMap shop/web`. Omits the namespace for a cluster-scoped object.
impl fmt::Display for SetOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ", self.kind)?;
        if !self.namespace.is_empty() {
            write!(f, "{}/", self.namespace)?;
        }
        f.write_str(&self.name)
    }
}

/// The Configurator that a set belongs to.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct SetConfigurator {
    /// The namespace. Empty for a ClusterConfigurator.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name.
    pub name: String,
    /// The uid.
    pub uid: String,
}

/// One member of a set.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct MemberSpec {
    /// The server that stores the member.
    #[serde(default, skip_serializing_if = "is_default")]
    pub store: StoreSpec,
    /// The API group. Empty for the core group.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub group: String,
    /// The kind. Empty for a member of a store.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub kind: String,
    /// The namespace. Empty for a cluster-scoped object. For a member of a store, this is the namespace that owns the member's partition
    /// (its part of the store). The partition of the ClusterConfigurators has no namespace.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name, or the key in the config store.
    pub name: String,
    /// The name of the entry that last described the member.
    pub entry: String,
    /// The member's deletion wave. The host deletes one wave at a time, starting at 0. It deletes members without a wave last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wave: Option<u32>,
    /// The action to take on the member when you delete its owner, or when the set no longer has its entry.
    #[serde(default, skip_serializing_if = "is_default")]
    pub on_delete: OnDeleteSpec,
    /// The first version of the set that no longer had the member's entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removed_in: Option<u64>,
    /// A token that proves that the member belongs to this set. A Kubernetes object carries it in the annotation `configurator.dev/nonce`.
    /// For a member of a store, the host keeps it in a separate config store key under `members/`.
    pub nonce: String,
    /// The uid of the member. Absent until the host has seen the member. For a member of a store, this is the nonce.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<String>,
}

/// The server that stores a member.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum StoreSpec {
    /// The Kubernetes API.
    #[default]
    Kubernetes,
    /// The config store.
    Config,
    /// The secret store.
    Secret,
}

/// A successful request that the host sent during the deletion of the owner.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Hash)]
#[serde(rename_all = "camelCase")]
pub struct SentRequest {
    /// The name of the request.
    pub name: String,
    /// The name of the object that the request wrote or read. Empty if the request did not target a single object.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub object: String,
    /// True if the work that depends on this request may proceed.
    pub ready: bool,
}

/// The action to take on a member when you delete its owner, or when the set no longer has its entry.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum OnDeleteSpec {
    /// The host deletes the member.
    #[default]
    WithOwner,
    /// The host keeps the member, which then belongs to no set.
    Retain,
    /// The host deletes the member if the termination policy is `WipeOut`, and keeps it otherwise.
    OnlyUnderWipeOut,
}

impl ObjectSet {
    /// Returns whether this is no inventory, but the empty ObjectSet that shows whether its owner's deletion orphans the members.
    #[must_use]
    pub const fn is_witness(&self) -> bool {
        self.spec.owner.uid.is_empty()
    }
}

impl MemberSpec {
    /// Returns the key of the member.
    #[must_use]
    pub fn key(&self) -> MemberKey {
        let (namespace, name) = (self.namespace.clone(), self.name.clone());
        match self.store {
            StoreSpec::Kubernetes => MemberKey::Kubernetes {
                group: self.group.clone(),
                kind: self.kind.clone(),
                namespace,
                name,
            },
            StoreSpec::Config => MemberKey::Config {
                partition: namespace,
                key: name,
            },
            StoreSpec::Secret => MemberKey::Secret {
                partition: namespace,
                name,
            },
        }
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The state of a set. Every update writes all fields, so that no field keeps a stale value.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct ObjectSetStatus {
    /// The state of the set: Progressing, Ready, Failed, Unconfirmed, Suspended, Drifted, Untended, Deleting or Kept. Unconfirmed means that a
    /// prune needs your confirmation. Kept means that the termination policy blocks the deletion. Witness marks an empty ObjectSet
    /// from which the host learns of a deletion with `--cascade=orphan`.
    #[serde(default)]
    pub state: String,
    /// The owner, as `Kind namespace/name`.
    #[serde(default)]
    pub owner: String,
    /// The generation of the owner for which the handlers computed the set.
    // This field avoids the name `observedGeneration`, because `kubectl wait` would compare that field with the generation of the
    // ObjectSet.
    #[serde(default)]
    pub owner_generation: i64,
    /// The latest revision of the set. Absent unless the Configurator has `spec.sets.undo`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<u64>,
    /// The number of members.
    #[serde(default)]
    pub objects: u32,
    /// The number of entries that are ready.
    #[serde(default)]
    pub ready: u32,
    /// The first item that the set waits for, or the first failure. Empty if nothing is pending or has failed.
    #[serde(default)]
    pub waiting_for: String,
    /// Entries that are not ready, and members that are pending deletion. The host lists at most 100, with failures first.
    #[serde(default)]
    pub members: Vec<MemberStatus>,
    /// The cause of the first item that the set waits for. Absent while the set is ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Cause>,
    /// The causes of the items of `members`. An item that is missing here has the cause `Member`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<MemberCause>,
    /// The conditions: `Ready`, and `Held` while `configurator undo` holds the set at an earlier revision.
    #[serde(default)]
    pub conditions: Vec<SetCondition>,
}

/// The state of one member.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct MemberStatus {
    /// The member, as `Kind.group namespace/name`, `config-store key namespace/key` or `secret-store secret namespace/name`.
    pub object: String,
    /// The name of the member's entry.
    pub entry: String,
    /// The state of the member: Unknown, Blocked, Writing, Waiting or Failed. A member without an entry is Deferred, Deleting, Blocked or
    /// Failed.
    pub state: String,
    /// The entry that must be ready first, or the member that the host must delete first. Empty if this member waits for neither.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub waits_for: String,
    /// The reason for the state.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
}

impl MemberStatus {
    /// Returns the name of the member and the reason for its state. Some reasons already start with the name.
    #[must_use]
    pub fn summary(&self) -> String {
        let Self { object, reason, .. } = self;
        if reason.is_empty() {
            object.clone()
        } else if reason.starts_with(&format!("{object} ")) {
            reason.clone()
        } else {
            format!("{object}: {reason}")
        }
    }
}

/// The cause for which a member is not ready.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
pub struct MemberCause {
    /// The member, as in `members`.
    pub object: String,
    /// The cause.
    pub cause: Cause,
}

/// A condition of a set.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct SetCondition {
    /// The type of the condition: `Ready` or `Held`.
    #[serde(rename = "type")]
    pub type_: String,
    /// The status of the condition: `True` or `False`.
    pub status: String,
    /// The reason for the status. For `Ready`, it is the state of the set. For `Held`, it is `Undone`.
    pub reason: String,
    /// A human-readable explanation.
    #[serde(default)]
    pub message: String,
    /// The time at which the status last changed.
    pub last_transition_time: String,
}
