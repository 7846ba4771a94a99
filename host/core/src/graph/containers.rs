//! Decides whether the host may delete a *container*: a Namespace or a CustomResourceDefinition, whose deletion takes other objects along.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::deletion::TerminationPolicy;
use super::member::MemberKey;
use crate::digest::digest_of;

/// The maximum number of kinds that a message names.
const MAX_NAMED_KINDS: usize = 5;

/// The facts about a container that a set is about to delete.
#[derive(Debug, Clone)]
pub struct Facts {
    /// True if the owner's namespace is being deleted, so that nothing may wait for a list.
    pub is_hurried: bool,
    /// The reason for the deletion.
    pub occasion: Occasion,
    /// True if the owner carries the [`confirmation`] of this deletion.
    pub is_confirmed: bool,
    /// A member of any set that is in the container and must stay.
    pub survivor: Option<Survivor>,
    /// The objects in the container.
    pub contents: Contents,
}

/// The reason why a set deletes a container.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Occasion {
    /// The container has lost its entry.
    Prune,
    /// Its entry changes an immutable field.
    Recreation,
    /// The set ends with this policy.
    Termination(TerminationPolicy),
}

/// A member that must stay. The key is `None` if the Configurator may not read the member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Survivor {
    /// This set still has its entry.
    Desired(MemberKey),
    /// Another set has it.
    OfOtherSet(Option<MemberKey>),
    /// A set retains it, or has retained it.
    Retained(Option<MemberKey>),
}

/// The objects in a container, as far as the host could read them.
#[derive(Debug, Clone, Default)]
pub struct Contents {
    /// The objects in the container, by uid.
    pub objects: BTreeMap<String, MemberKey>,
    /// The fates of these objects and of their owners, by uid. An owner that the host could not read is missing.
    pub fates: BTreeMap<String, Fate>,
    /// The resources that the host may not list.
    pub forbidden: BTreeSet<String>,
    /// The resources whose list failed or was too long.
    pub unlisted: BTreeSet<String>,
}

/// The future of an object if its container stays.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fate {
    /// The object is gone, is being deleted, or is a member that its set is about to delete.
    Leaves,
    /// The object stays while an owner with one of these uids stays. Without owners, it stays.
    Follows(Vec<String>),
}

/// The decision about a container.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The host deletes the container.
    Delete,
    /// The container leaves the set and stays.
    Release(Obstacle),
    /// The container stays a member until a person confirms its deletion, or the obstacle goes.
    Hold(Obstacle),
    /// The action fails.
    Fail(Obstacle),
}

/// The reason why a container stays. It names only the kinds of other people's objects, because the owner's readers see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Obstacle {
    /// A member must stay.
    Survivor(Survivor),
    /// The container holds other people's objects of these kinds.
    Foreign(BTreeSet<String>),
    /// See [`Contents::forbidden`].
    Forbidden(BTreeSet<String>),
    /// See [`Contents::unlisted`].
    Unlisted(BTreeSet<String>),
}

/// A deletion that awaits its confirmation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    /// The container and its obstacle, as a sentence.
    pub reason: String,
    /// The values that the owner's annotation must list.
    pub values: Vec<String>,
    /// True if the hold would outlast the objects, because the host may not list all contents.
    pub lacks_permission: bool,
}

/// Decides about a container. No confirmation overrides a [`Survivor`], and the end of a set waits for no confirmation.
#[must_use]
pub fn decide(facts: &Facts) -> Verdict {
    let obstacle = match facts.needs_contents() {
        true => facts.contents.obstacle(),
        false => facts.survivor.clone().map(Obstacle::Survivor),
    };
    let Some(obstacle) = obstacle else {
        return Verdict::Delete;
    };
    match (facts.occasion, &obstacle) {
        (Occasion::Termination(_), _) if facts.is_hurried => Verdict::Release(obstacle),
        // A release is final, and the next list may succeed.
        (Occasion::Termination(_), Obstacle::Unlisted(_))
        | (Occasion::Recreation, Obstacle::Survivor(_)) => Verdict::Fail(obstacle),
        (Occasion::Termination(_), _) | (_, Obstacle::Survivor(_)) => Verdict::Release(obstacle),
        (Occasion::Prune | Occasion::Recreation, _) => Verdict::Hold(obstacle),
    }
}

/// Returns the value that lets one change delete the container with this uid.
#[must_use]
pub fn confirmation(change: &str, uid: &str) -> String {
    let digest = digest_of([change.as_bytes(), uid.as_bytes()]);
    digest.chars().take(12).collect()
}

/// Returns whether objects of this kind only describe other objects, so that the host need not list them.
#[must_use]
pub fn is_derived(group_kind: (&str, &str)) -> bool {
    matches!(
        group_kind,
        ("" | "events.k8s.io", "Event") | ("", "Endpoints")
    )
}

fn is_in_every_namespace(key: &MemberKey) -> bool {
    matches!(
        (key.group_kind(), key.name()),
        (("", "ServiceAccount"), "default") | (("", "ConfigMap"), "kube-root-ca.crt")
    )
}

impl Facts {
    /// Returns whether the decision depends on the contents, which are costly to read.
    #[must_use]
    pub fn needs_contents(&self) -> bool {
        self.survivor.is_none()
            && !self.is_confirmed
            && self.occasion != Occasion::Termination(TerminationPolicy::WipeOut)
    }
}

impl Contents {
    fn obstacle(&self) -> Option<Obstacle> {
        let leaving = self.leaving();
        let foreign = self.objects.iter().filter(|(uid, key)| {
            !leaving.contains(uid) && !is_in_every_namespace(key) && !is_derived(key.group_kind())
        });
        let kinds = BTreeSet::from_iter(foreign.map(|(_, key)| key.group_kind().1.to_owned()));
        if !kinds.is_empty() {
            Some(Obstacle::Foreign(kinds))
        } else if !self.unlisted.is_empty() {
            Some(Obstacle::Unlisted(self.unlisted.clone()))
        } else {
            (!self.forbidden.is_empty()).then(|| Obstacle::Forbidden(self.forbidden.clone()))
        }
    }

    /// Returns the uids of the objects that go anyway. An object in a cycle of owners, or far below its root, stays.
    fn leaving(&self) -> BTreeSet<&String> {
        const MAX_DEPTH: usize = 8;
        let mut leaving = BTreeSet::new();
        for _ in 0..MAX_DEPTH {
            let next = self.fates.iter().filter(|(_, fate)| match fate {
                Fate::Leaves => true,
                Fate::Follows(owners) => {
                    !owners.is_empty() && owners.iter().all(|owner| leaving.contains(owner))
                }
            });
            leaving = next.map(|(uid, _)| uid).collect();
        }
        leaving
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (text, kinds) = match self {
            Self::Survivor(survivor) => {
                let (key, state) = match survivor {
                    Survivor::Desired(key) => (Some(key), "still desired"),
                    Survivor::OfOtherSet(key) => (key.as_ref(), "a member of another set"),
                    Survivor::Retained(key) => (key.as_ref(), "retained"),
                };
                let name = key.map_or_else(|| "an object".to_owned(), MemberKey::to_string);
                return write!(f, "deleting it would delete {name}, which is {state}");
            }
            Self::Foreign(kinds) => ("deleting it would delete objects outside the set", kinds),
            Self::Forbidden(kinds) => ("the host lacks the verb `list` for its contents", kinds),
            Self::Unlisted(kinds) => ("the host could not list its contents", kinds),
        };
        let named = Vec::from_iter(kinds.iter().take(MAX_NAMED_KINDS).map(String::as_str));
        match kinds.len() - named.len() {
            0 => write!(f, "{text} ({})", named.join(", ")),
            more => write!(f, "{text} ({} and {more} more)", named.join(", ")),
        }
    }
}

#[cfg(test)]
mod tests;
