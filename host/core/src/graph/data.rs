//! Says which members of a [desired set](crate::desired) hold data, and whether they may go.
//!
//! The host destroys data only on the user's current word. A missing entry is no such word, and neither is an outdated one.

use serde_json::Value;

use super::deletion::TerminationPolicy;
use super::entry::{OnDelete, OnExisting};
use super::member::MemberKey;
use crate::desired::{Content, DesiredEntry};
use crate::field::{self, text};

/// The field of a StatefulSet that says whether its claims go with it.
const WHEN_DELETED: &str = "/spec/persistentVolumeClaimRetentionPolicy/whenDeleted";

/// The data that the deletion of a member can destroy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holding {
    /// The member is a claim, a volume or a snapshot.
    Volume,
    /// The member is a StatefulSet, whose claims may go with it.
    Claims,
    /// The member is a custom object. It may own a set, or its operator may delete something.
    Custom,
    /// The member is a Namespace or a CustomResourceDefinition.
    Contents,
    /// The member is a secret, which may be the only [key](is_key) to other data.
    Secret,
    /// The handler or Kubernetes can create everything again.
    Nothing,
}

impl Holding {
    /// Returns what a member holds.
    #[must_use]
    pub fn of(key: &MemberKey) -> Self {
        match key.group_kind() {
            _ if matches!(key, MemberKey::Secret { .. }) => Self::Secret,
            _ if key.is_volume() => Self::Volume,
            _ if key.is_container() => Self::Contents,
            ("apps", "StatefulSet") => Self::Claims,
            ("", "Secret") => Self::Secret,
            (group, _) if is_custom(group) => Self::Custom,
            _ => Self::Nothing,
        }
    }

    /// Returns whether the keys of a set must stay while such a member, or what it leaves, stays.
    #[must_use]
    pub const fn needs_keys(self) -> bool {
        matches!(self, Self::Volume | Self::Claims | Self::Custom)
    }
}

/// Returns whether an API group is none of Kubernetes' own.
#[must_use]
pub fn is_custom(group: &str) -> bool {
    group.contains('.') && !group.ends_with(".k8s.io")
}

/// Returns whether an entry describes a *key*: a secret whose value no later run could produce again.
#[must_use]
pub fn is_key(key: &MemberKey, entry: &DesiredEntry) -> bool {
    let is_generated = matches!(&entry.content, Content::Secret(secret) if secret.value.is_none());
    is_generated
        || Holding::of(key) == Holding::Secret && entry.on_existing == OnExisting::CreateOnly
}

/// The reason why a member leaves its set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Leaving {
    /// The policy of the owner.
    pub policy: TerminationPolicy,
    /// True if the member has lost its entry. Otherwise, its owner is deleted.
    pub is_pruned: bool,
}

/// How a member relates to the newest answer of its handler.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LastEntry {
    /// The member has the last entry that it was meant to get.
    Written,
    /// The answer has another entry.
    Due,
    /// The member may lack an entry that the host does not know, or cannot trust.
    Doubtful,
}

impl Leaving {
    /// Returns whether the host may delete a member. Otherwise, it retains the member.
    #[must_use]
    pub fn lets_go(self, key: &MemberKey, on_delete: OnDelete) -> bool {
        let is_wanted = match on_delete {
            OnDelete::Retain => false,
            OnDelete::OnlyUnderWipeOut => self.policy == TerminationPolicy::WipeOut,
            OnDelete::WithOwner => true,
        };
        is_wanted && (!key.is_volume() || self.lets_volumes_go())
    }

    /// Returns whether the claims of a StatefulSet may go with it. `entry` is its newest entry, if the host has one. `may_drop` is false
    /// if that entry may only add protection.
    #[must_use]
    pub fn lets_claims_go(
        self,
        live: &Value,
        (last, entry): (LastEntry, Option<&Value>),
        may_drop: bool,
    ) -> bool {
        let says_retain = entry.is_some_and(|entry| text(entry, WHEN_DELETED) == "Retain");
        let is_wanted = match last {
            LastEntry::Written => takes_claims_along(live) && !says_retain,
            LastEntry::Due => {
                entry.is_some_and(takes_claims_along) && (may_drop || takes_claims_along(live))
            }
            LastEntry::Doubtful => false,
        };
        is_wanted && self.lets_volumes_go()
    }

    fn lets_volumes_go(self) -> bool {
        !self.is_pruned && self.policy != TerminationPolicy::KeepVolumes
    }
}

/// Returns whether a StatefulSet has `whenDeleted: Delete`.
#[must_use]
pub fn takes_claims_along(workload: &Value) -> bool {
    text(workload, WHEN_DELETED) == "Delete"
}

/// Returns how the names of a StatefulSet's claims start, before the number of the Pod.
#[must_use]
pub fn claim_prefixes(workload: &Value) -> Vec<String> {
    let templates = super::pods::items(workload, "/spec/volumeClaimTemplates").iter();
    let name = text(workload, "/metadata/name");
    Vec::from_iter(templates.map(|claim| format!("{}-{name}-", text(claim, "/metadata/name"))))
}

/// Returns whether some template of the StatefulSet with this name could give a claim its name.
#[must_use]
pub fn is_claim_name(claim: &str, workload: &str) -> bool {
    claim.rsplit_once('-').is_some_and(|(start, number)| {
        let template = start.strip_suffix(workload);
        number.parse::<u32>().is_ok() && template.is_some_and(|it| it.ends_with('-'))
    })
}

/// Returns whether an object has the finalizer of a Configurator, so that its deletion takes a set along or runs a cleanup.
#[must_use]
pub fn is_nested_owner(object: &Value) -> bool {
    let finalizers = field::at(object, "/metadata/finalizers").and_then(Value::as_array);
    (finalizers.into_iter().flatten())
        .filter_map(|name| name.as_str()?.split_once('/'))
        .any(|(domain, _)| domain == "configurator.dev" || domain.ends_with(".configurator.dev"))
}

#[cfg(test)]
mod tests {
    use LastEntry::{Doubtful, Due, Written};
    use TerminationPolicy::{Delete, KeepVolumes, WipeOut};
    use serde_json::json;

    use super::*;

    fn key(group: &str, kind: &str) -> MemberKey {
        MemberKey::Kubernetes {
            group: group.into(),
            kind: kind.into(),
            namespace: "shop".into(),
            name: "db".into(),
        }
    }

    #[test]
    fn a_prune_never_lets_a_volume_go() {
        for on_delete in [OnDelete::WithOwner, OnDelete::OnlyUnderWipeOut] {
            let goes = |is_pruned, key| {
                let policy = WipeOut;
                Leaving { policy, is_pruned }.lets_go(&key, on_delete)
            };
            assert!(!goes(true, key("", "PersistentVolumeClaim")));
            assert!(!goes(
                true,
                key("snapshot.storage.k8s.io", "VolumeSnapshot")
            ));
            assert!(goes(true, key("", "ConfigMap")));
            assert!(goes(false, key("", "PersistentVolumeClaim")));
        }
    }

    #[test]
    fn the_claims_of_a_stateful_set_go_by_the_newest_entry() {
        let with = |policy| json!({"spec": {"persistentVolumeClaimRetentionPolicy": {"whenDeleted": policy}}});
        for (policy, is_pruned, live, last, entry, may_drop, go) in [
            (Delete, false, "Delete", Written, None, true, true),
            (Delete, true, "Delete", Written, None, true, false),
            (KeepVolumes, false, "Delete", Written, None, true, false),
            (WipeOut, false, "Retain", Written, None, true, false),
            (
                Delete,
                false,
                "Delete",
                Written,
                Some("Retain"),
                true,
                false,
            ),
            (
                Delete,
                false,
                "Retain",
                Written,
                Some("Delete"),
                true,
                false,
            ),
            (Delete, false, "Delete", Due, Some("Retain"), true, false),
            (Delete, false, "Delete", Due, Some(""), true, false),
            (Delete, false, "Delete", Due, Some("Delete"), false, true),
            (Delete, false, "Retain", Due, Some("Delete"), true, true),
            (Delete, false, "Retain", Due, Some("Delete"), false, false),
            (
                Delete,
                false,
                "Delete",
                Doubtful,
                Some("Delete"),
                true,
                false,
            ),
        ] {
            let (leaving, object) = (Leaving { policy, is_pruned }, entry.map(with));
            let found = leaving.lets_claims_go(&with(live), (last, object.as_ref()), may_drop);
            assert_eq!(
                found, go,
                "{leaving:?} {live} {last:?} {entry:?} {may_drop}"
            );
        }
    }
}
