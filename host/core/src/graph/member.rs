//! The inventory records for the members of a [desired set](crate::desired).

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::entry::OnDelete;

/// The identity of a member. It is independent of the API version that an author uses.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub enum MemberKey {
    /// A Kubernetes object.
    Kubernetes {
        /// The API group. Empty for the core group.
        group: String,
        /// The kind.
        kind: String,
        /// The namespace. Empty for a cluster-scoped object.
        namespace: String,
        /// The name.
        name: String,
    },
    /// A key of the config store.
    Config {
        /// The namespace whose [partition](crate::partition) holds the key.
        partition: String,
        /// The key within the partition.
        key: String,
    },
    /// A secret of the secret store.
    Secret {
        /// The namespace whose partition holds the secret.
        partition: String,
        /// The secret's name within the partition.
        name: String,
    },
}

impl MemberKey {
    /// Returns the key of a PersistentVolumeClaim.
    #[must_use]
    pub fn claim(namespace: &str, name: &str) -> Self {
        Self::Kubernetes {
            group: String::new(),
            kind: "PersistentVolumeClaim".to_owned(),
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }

    /// Returns the namespace of the member's store partition, or `None` for a Kubernetes object.
    #[must_use]
    pub fn partition(&self) -> Option<&str> {
        match self {
            Self::Kubernetes { .. } => None,
            Self::Config { partition, .. } | Self::Secret { partition, .. } => Some(partition),
        }
    }

    /// Returns the namespace of a Kubernetes object. It is empty for a cluster-scoped object, and for a member of a store.
    #[must_use]
    pub fn namespace(&self) -> &str {
        match self {
            Self::Kubernetes { namespace, .. } => namespace,
            Self::Config { .. } | Self::Secret { .. } => "",
        }
    }

    /// Returns the name of the object or secret, or the config store key.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Self::Kubernetes { name, .. } | Self::Secret { name, .. } => name,
            Self::Config { key, .. } => key,
        }
    }

    /// Returns the API group and the kind of a Kubernetes object. Both are empty for a member of a store.
    #[must_use]
    pub fn group_kind(&self) -> (&str, &str) {
        match self {
            Self::Kubernetes { group, kind, .. } => (group, kind),
            Self::Config { .. } | Self::Secret { .. } => ("", ""),
        }
    }

    /// Returns whether deleting the member deletes other objects along with it.
    #[must_use]
    pub fn is_container(&self) -> bool {
        matches!(
            self.group_kind(),
            ("", "Namespace") | ("apiextensions.k8s.io", "CustomResourceDefinition")
        )
    }

    /// Returns whether the member is a volume, a volume claim or a snapshot. These hold data that outlives the workload.
    #[must_use]
    pub fn is_volume(&self) -> bool {
        const VOLUMES: [(&str, &str); 4] = [
            ("", "PersistentVolume"),
            ("", "PersistentVolumeClaim"),
            ("snapshot.storage.k8s.io", "VolumeSnapshot"),
            ("snapshot.storage.k8s.io", "VolumeSnapshotContent"),
        ];
        matches!(self, Self::Kubernetes { group, kind, .. } if VOLUMES.contains(&(group, kind)))
    }
}

/// Formats an object like kubectl does: `Deployment.apps shop/web`. Store members start with the partition's namespace:
/// `config-store key shop/basic/limits` and `secret-store secret shop/password`.
impl fmt::Display for MemberKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Kubernetes {
                group,
                kind,
                namespace,
                name,
            } => {
                f.write_str(kind)?;
                if !group.is_empty() {
                    write!(f, ".{group}")?;
                }
                f.write_str(" ")?;
                if !namespace.is_empty() {
                    write!(f, "{namespace}/")?;
                }
                f.write_str(name)
            }
            Self::Config { partition, key } if partition.is_empty() => {
                write!(f, "config-store key {key}")
            }
            Self::Config { partition, key } => write!(f, "config-store key {partition}/{key}"),
            Self::Secret { partition, name } if partition.is_empty() => {
                write!(f, "secret-store secret {name}")
            }
            Self::Secret { partition, name } => write!(f, "secret-store secret {partition}/{name}"),
        }
    }
}

/// A member of the inventory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Member {
    /// The entry's properties that pruning and deletion need after the entry is gone.
    pub facts: MemberFacts,
    /// The version of the set that removed the member's entry. `None` while the entry exists.
    pub removed_in: Option<u64>,
    /// A random string that the host also writes to the member itself. It proves that this set created or adopted the member, even if the
    /// response to the write was lost.
    pub nonce: String,
    /// The uid at the server. `None` until the host has seen the member after a write.
    pub uid: Option<String>,
}

/// The properties of a member that the inventory copies from its entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct MemberFacts {
    /// The name of the entry that last described the member.
    pub entry: String,
    /// The member's deletion wave, starting at 0. A wave is a group of members that the host may delete concurrently. The value is `None`
    /// in a rebuilt inventory, and the host deletes such members last.
    pub wave: Option<u32>,
    /// The policy for the member when its owner or its entry is deleted.
    pub on_delete: OnDelete,
}

impl Member {
    /// Returns the position in the deletion order. Members that an earlier version of the set removed come first, because nothing in a
    /// later version depends on them. The wave breaks ties.
    pub(super) fn rank(&self) -> (u64, u32) {
        (
            self.removed_in.unwrap_or(u64::MAX),
            self.facts.wave.unwrap_or(u32::MAX),
        )
    }
}

/// The members that a set has or may have. The host records a member before creating it, and drops the record after deleting the member.
pub type Inventory = BTreeMap<MemberKey, Member>;
