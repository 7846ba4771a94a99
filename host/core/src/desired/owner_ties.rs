//! Cuts the ties that an entry must not have to its owner.
//!
//! The garbage collector deletes whatever refers to a deleted owner, whatever the policy of its set says. A member that holds data, or
//! that the set may keep, therefore gets no such reference.

use serde_json::Value;

use super::field_paths::transfer;
use super::marks::{self, RESERVED};
use super::{Content, DesiredSet, Termination, normalize};
use crate::document::Document;
use crate::field::text;
use crate::graph::data::Holding;
use crate::graph::deletion::TerminationPolicy;
use crate::graph::entry::OnDelete;
use crate::graph::member::MemberKey;
use crate::graph::object;

/// The claim templates of a StatefulSet, and the path of their owner references.
const TEMPLATES: &str = "/spec/volumeClaimTemplates";
const TEMPLATE_REFERENCES: &str = ".spec.volumeClaimTemplates[*].metadata.ownerReferences";

/// What a set says about the deletion of its members.
#[derive(Debug, Clone, Copy)]
pub struct Ties {
    /// The policy, or `None` if it is unknown until the deletion.
    pub policy: Option<TerminationPolicy>,
    /// True if requests precede the deletion.
    pub has_pre_terminate: bool,
}

impl Ties {
    /// Returns whether a member may refer to its owner, because it holds no data and certainly goes with that owner at once.
    ///
    /// A Job may go before a last backup. Changing its entry would run an expired one again.
    #[must_use]
    pub fn allows_reference(self, key: &MemberKey, on_delete: OnDelete) -> bool {
        Holding::of(key) == Holding::Nothing
            && (!self.has_pre_terminate || key.group_kind() == ("batch", "Job"))
            && matches!(
                (self.policy, on_delete),
                (Some(TerminationPolicy::Delete), OnDelete::WithOwner)
                    | (
                        Some(TerminationPolicy::WipeOut),
                        OnDelete::WithOwner | OnDelete::OnlyUnderWipeOut
                    )
            )
    }
}

/// Returns whether an object has an owner reference to this uid.
#[must_use]
pub fn refers_to(object: &Value, uid: &str) -> bool {
    let references =
        crate::field::at(object, "/metadata/ownerReferences").and_then(Value::as_array);
    references.is_some_and(|all| all.iter().any(|reference| text(reference, "/uid") == uid))
}

/// Returns whether a StatefulSet gives its claims an owner reference to this uid.
#[must_use]
pub fn ties_claims_to(workload: &Value, uid: &str) -> bool {
    let templates = crate::field::at(workload, TEMPLATES).and_then(Value::as_array);
    templates.is_some_and(|all| all.iter().any(|template| refers_to(template, uid)))
}

/// Removes an object's owner reference to this uid, and returns whether it had one.
pub fn remove_reference(object: &mut Value, uid: &str) -> bool {
    if !refers_to(object, uid) {
        return false;
    }
    if let Some(Value::Array(references)) = object.pointer_mut("/metadata/ownerReferences") {
        references.retain(|reference| text(reference, "/uid") != uid);
        if references.is_empty() {
            normalize::remove(object, "/metadata", "ownerReferences");
        }
    }
    true
}

/// Returns `managedFields` after the manager `set` has taken the reference to this uid from whoever wrote it. Its next apply then removes
/// the reference, unless the entry has it. Returns `None` if no other manager has it.
#[must_use]
pub fn reclaim_reference(live: &Value, uid: &str, set: &str) -> Option<Value> {
    let item = format!("k:{}", serde_json::json!({"uid": uid}));
    transfer(
        live,
        set,
        |field| matches!(field.steps[..], ["f:metadata", "f:ownerReferences", step, ..] if step == item),
    )
}

impl DesiredSet {
    /// Removes the references to the owner from the members that may be kept. Also removes the marks that an entry has copied from an
    /// owner which is a member of another set. A partial set may lack the step that sets the policy.
    pub fn cut_ties(&mut self, owner: &Document, uid: &str, is_partial: bool) {
        let policy = match &self.termination_policy {
            Some(Termination::Policy(policy)) => Some(*policy),
            Some(Termination::Path(_)) => None,
            None => (!is_partial).then(TerminationPolicy::default),
        };
        let ties = Ties {
            policy,
            has_pre_terminate: !self.pre_terminate.is_empty(),
        };
        let owner = (owner.as_str().contains(marks::NONCE)
            || owner.as_str().contains(marks::PART_OF))
        .then(|| owner.to_value());
        for entry in &mut self.entries {
            let Content::Kubernetes(document) = &mut entry.content else {
                continue;
            };
            let has = |part: &str| document.as_str().contains(part);
            let may_have_marks = owner.is_some() && RESERVED.into_iter().any(has);
            if !may_have_marks && !has("ownerReferences") {
                continue;
            }
            let mut object = document.to_value();
            let key = object::describe(&object).ok().map(|found| found.key);
            let is_allowed =
                (key.as_ref()).is_some_and(|key| ties.allows_reference(key, entry.on_delete));
            let mut has_changed = !is_allowed && remove_reference(&mut object, uid);
            if key.is_some_and(|key| Holding::of(&key) == Holding::Claims)
                && ties_claims_to(&object, uid)
                && let Some(Value::Array(templates)) = object.pointer_mut(TEMPLATES)
            {
                for template in templates {
                    has_changed |= remove_reference(template, uid);
                }
                // The templates of an existing StatefulSet are immutable.
                entry.ignored_paths.push(TEMPLATE_REFERENCES.to_owned());
            }
            if let Some(owner) = &owner {
                has_changed |= remove_copied_marks(&mut object, owner);
            }
            // Removing fields keeps a document valid.
            if let Some(Ok(changed)) = has_changed.then(|| Document::of(&object)) {
                *document = changed;
            }
        }
    }
}

fn remove_copied_marks(object: &mut Value, owner: &Value) -> bool {
    let mut has_changed = false;
    for map in ["/metadata/labels", "/metadata/annotations"] {
        for name in RESERVED {
            let value = |object: &Value| object.pointer(map)?.get(name).cloned();
            if value(object).is_some_and(|copy| Some(copy) == value(owner)) {
                has_changed |= normalize::remove(object, map, name);
            }
        }
    }
    has_changed
}

#[cfg(test)]
mod tests {
    use TerminationPolicy::{Delete, DoNotTerminate, KeepVolumes, WipeOut};

    use super::*;

    #[test]
    fn only_the_marks_that_come_from_the_owner_are_removed() {
        let labelled = |labels: Value| serde_json::json!({"metadata": {"labels": labels}});
        let owner = labelled(serde_json::json!({marks::PART_OF: "outer", "app": "web"}));
        let mut copy = owner.clone();
        assert!(remove_copied_marks(&mut copy, &owner));
        assert_eq!(copy, labelled(serde_json::json!({"app": "web"})));
        let mut forged = labelled(serde_json::json!({marks::PART_OF: "another"}));
        assert!(!remove_copied_marks(&mut forged, &owner));
    }

    #[test]
    fn only_a_member_that_certainly_goes_with_its_owner_may_refer_to_it() {
        let allows = |policy, has_pre_terminate, (group, kind): (&str, &str), on_delete| {
            let key = MemberKey::Kubernetes {
                group: group.into(),
                kind: kind.into(),
                namespace: String::new(),
                name: "db".into(),
            };
            Ties {
                policy,
                has_pre_terminate,
            }
            .allows_reference(&key, on_delete)
        };
        for (policy, on_delete, is_kept) in [
            (Some(Delete), OnDelete::WithOwner, false),
            (Some(WipeOut), OnDelete::OnlyUnderWipeOut, false),
            (Some(Delete), OnDelete::OnlyUnderWipeOut, true),
            (Some(WipeOut), OnDelete::Retain, true),
            (Some(KeepVolumes), OnDelete::WithOwner, true),
            (Some(DoNotTerminate), OnDelete::WithOwner, true),
            (None, OnDelete::WithOwner, true),
        ] {
            let is_allowed = allows(policy, false, ("", "ConfigMap"), on_delete);
            assert_eq!(is_allowed, !is_kept, "{policy:?} {on_delete:?}");
        }
        for (has_pre_terminate, kind) in [
            (true, ("", "ConfigMap")),
            (false, ("", "Namespace")),
            (false, ("", "Secret")),
            (false, ("", "PersistentVolumeClaim")),
            (false, ("apps", "StatefulSet")),
            (false, ("example.com", "Database")),
        ] {
            let is_allowed = allows(Some(Delete), has_pre_terminate, kind, OnDelete::WithOwner);
            assert!(!is_allowed, "{kind:?}");
        }
    }
}
