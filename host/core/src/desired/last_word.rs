//! The owner's last word: what a handler says about a deletion after the owner has changed.
//!
//! A set stores the [digest](digest_of) of the owner for which its handler returned it. If the owner differs when the host is about to
//! delete the members, the host [asks the handler](crate::run::inquiry) again, and [revises](Authority) the set's safeguards.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use crate::content::ContentDigest;
use crate::field;
use crate::graph::deletion::TerminationPolicy;
use crate::graph::entry::OnDelete;
use crate::request::{ObjectRef, Operation, Request};

/// Returns the digest of what users say in an owner: its labels, its annotations, and all fields beside its metadata and its status.
#[must_use]
pub fn digest_of(owner: &Value) -> ContentDigest {
    let without = |fields: Option<&Value>, is_omitted: fn(&str) -> bool| {
        let fields = fields.and_then(Value::as_object).into_iter().flatten();
        let kept = fields.filter(|(name, _)| !is_omitted(name));
        Map::from_iter(kept.map(|(name, value)| (name.clone(), value.clone())))
    };
    let said = json!([
        without(Some(owner), |name| {
            matches!(name, "apiVersion" | "kind" | "metadata" | "status")
        }),
        without(field::at(owner, "/metadata/labels"), |_| false),
        // The host reads its own annotations from the live owner.
        without(field::at(owner, "/metadata/annotations"), |name| {
            name.contains("configurator.dev/")
        }),
    ]);
    ContentDigest::of(&json!({"said": said}), None, &ObjectRef::default())
}

/// Returns whether an owner has changed since a set without a digest reported this generation. A deletion counts as one generation.
#[must_use]
pub fn has_new_generation(owner: &Value, reported: Option<i64>) -> bool {
    let Some(generation) = field::at(owner, "/metadata/generation").and_then(Value::as_i64) else {
        return false;
    };
    let deletion = i64::from(field::at(owner, "/metadata/deletionTimestamp").is_some());
    reported.is_none_or(|reported| !(generation - deletion..=generation).contains(&reported))
}

/// How far a handler's answer may change the safeguards of a set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Authority {
    /// The answer replaces them.
    Replaces,
    /// The answer only adds protection. The handler has missed something, which the same deletion may have taken.
    OnlyProtects,
}

impl Authority {
    /// Returns whether the answer's policy takes the place of the stored one.
    #[must_use]
    pub fn takes_policy(self, stored: TerminationPolicy, answer: TerminationPolicy) -> bool {
        let protection = |policy| match policy {
            TerminationPolicy::WipeOut => 0,
            TerminationPolicy::Delete => 1,
            TerminationPolicy::KeepVolumes => 2,
            TerminationPolicy::DoNotTerminate => 3,
        };
        self == Self::Replaces || protection(answer) > protection(stored)
    }

    /// Returns the fate of a member that the answer has.
    #[must_use]
    pub fn on_delete(self, stored: OnDelete, answer: OnDelete) -> OnDelete {
        let protection = |on_delete| match on_delete {
            OnDelete::WithOwner => 0,
            OnDelete::OnlyUnderWipeOut => 1,
            OnDelete::Retain => 2,
        };
        match self == Self::Replaces || protection(answer) > protection(stored) {
            true => answer,
            false => stored,
        }
    }

    /// Returns the requests of `pre-terminate`. One that was `sent` stays, so that the deletion still waits for its object.
    #[must_use]
    pub fn requests(
        self,
        stored: &[Request],
        sent: &BTreeSet<&str>,
        answer: &[Request],
    ) -> Vec<Request> {
        let stays = |request: &Request| {
            let successor = answer.iter().find(|other| other.name == request.name);
            self == Self::OnlyProtects
                || sent.contains(request.name.as_str())
                    && !successor.is_some_and(|other| has_same_kind(request, other))
        };
        let mut requests = Vec::from_iter(stored.iter().filter(|request| stays(request)).cloned());
        let kept = BTreeSet::from_iter(requests.iter().map(|request| request.name.clone()));
        let added = answer.iter().filter(|other| !kept.contains(&other.name));
        requests.extend(added.cloned());
        // A dependency that has left could never become ready.
        let names = BTreeSet::from_iter(requests.iter().map(|request| request.name.clone()));
        for request in &mut requests {
            request.depends_on.retain(|name| names.contains(name));
        }
        requests
    }
}

/// Returns whether two requests concern objects of one kind in one namespace.
fn has_same_kind(one: &Request, other: &Request) -> bool {
    match (&one.operation, &other.operation) {
        (Operation::Kubernetes(one), Operation::Kubernetes(other)) => {
            (&one.group, &one.plural, &one.namespace)
                == (&other.group, &other.plural, &other.namespace)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::{KubernetesRequest, KubernetesVerb};

    #[test]
    fn only_what_users_say_changes_the_digest() {
        let owner = json!({"metadata": {"name": "shop"}, "spec": {"keep": false}});
        for (patch, is_same) in [
            (json!({"status": {"a": 1}, "kind": "App"}), true),
            (
                json!({"metadata": {"deletionTimestamp": "now", "generation": 2, "labels": {}}}),
                true,
            ),
            (
                json!({"metadata": {"annotations": {"configurator.dev/suspend-set": "true"}}}),
                true,
            ),
            (json!({"spec": {"keep": true}}), false),
            (json!({"data": {"keep": "true"}}), false),
            (json!({"metadata": {"labels": {"keep": "true"}}}), false),
            (
                json!({"metadata": {"annotations": {"keep": "true"}}}),
                false,
            ),
        ] {
            let mut changed = owner.clone();
            for (name, value) in patch.as_object().unwrap() {
                changed[name] = value.clone();
            }
            assert_eq!(digest_of(&owner) == digest_of(&changed), is_same, "{patch}");
        }
    }

    #[test]
    fn a_deletion_is_no_new_generation() {
        let deleted = json!({"metadata": {"generation": 5, "deletionTimestamp": "now"}});
        let changed = [Some(5), Some(4), Some(3), None].map(|at| has_new_generation(&deleted, at));
        assert_eq!(changed, [false, false, true, true]);
        assert!(has_new_generation(
            &json!({"metadata": {"generation": 5}}),
            Some(4)
        ));
    }

    #[test]
    fn an_incomplete_answer_only_protects() {
        use TerminationPolicy::{Delete, KeepVolumes};
        let (doubted, whole) = (Authority::OnlyProtects, Authority::Replaces);
        assert!(
            doubted.takes_policy(Delete, KeepVolumes) && whole.takes_policy(KeepVolumes, Delete)
        );
        assert!(!doubted.takes_policy(KeepVolumes, Delete));
        let (kept, deleted) = (OnDelete::Retain, OnDelete::WithOwner);
        assert_eq!(doubted.on_delete(kept, deleted), kept);
        assert_eq!(doubted.on_delete(deleted, kept), kept);
        assert_eq!(whole.on_delete(kept, deleted), deleted);
    }

    #[test]
    fn a_sent_request_is_never_dropped() {
        let request = |name: &str, plural: &str, object: &str| {
            let mut apply = KubernetesRequest::new(KubernetesVerb::Apply, "", "v1", plural);
            object.clone_into(&mut apply.name);
            Request::new(name, Operation::Kubernetes(apply))
        };
        let stored = ["sent", "mended", "moved", "unsent"].map(|name| request(name, "pods", "old"));
        let answer = [
            request("mended", "pods", "new"),
            request("moved", "secrets", "new"),
            request("added", "pods", "new"),
        ];
        let sent = BTreeSet::from(["sent", "mended", "moved"]);
        assert_eq!(
            Authority::Replaces.requests(&stored, &sent, &answer),
            [&stored[0], &stored[2], &answer[0], &answer[2]].map(Clone::clone)
        );
        assert_eq!(
            Authority::OnlyProtects.requests(&stored, &sent, &answer),
            [&stored[..], &answer[2..]].concat()
        );
    }
}
