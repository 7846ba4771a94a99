//! Decides whether and how the host may delete a member of a [desired set](crate::desired), given what the deletion takes along.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::field_paths::{ManagedField, children, find, position, records};
use crate::field::{at, text};
use crate::graph::data::Holding;
use crate::graph::member::MemberKey;
use crate::graph::pods::is_workload;
use crate::request::PropagationPolicy;

/// What the deletion of an object takes along, apart from the contents of a Namespace or a CustomResourceDefinition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Cascade {
    /// Pods with an identity, and under `whenDeleted: Delete` their claims.
    PodsAndClaims,
    /// A volume or a snapshot.
    Storage,
    /// The keys that others wrote.
    Keys,
    /// Whatever the operator of a custom object deletes.
    Unknown,
    /// At most what Kubernetes creates again: ReplicaSets, Jobs, Pods, endpoints, addresses and tokens.
    Replaceable,
}

impl Cascade {
    fn of(key: &MemberKey) -> Self {
        match (Holding::of(key), key.group_kind()) {
            (Holding::Volume, _) => Self::Storage,
            (Holding::Claims, _) => Self::PodsAndClaims,
            (_, ("", "ConfigMap" | "Secret")) => Self::Keys,
            (Holding::Custom, _) => Self::Unknown,
            _ => Self::Replaceable,
        }
    }
}

/// The reason for which the host deletes a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Purpose {
    /// The host creates the member again.
    Replacement,
    /// The entry or the owner is gone.
    Removal,
}

/// The reason why a member must stay.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Loss {
    /// A volume or a snapshot would go.
    #[error(
        "its data would be lost; revert the change, or give the object another name and move the data"
    )]
    Storage,
    /// A key would go that the entry omits or ignores.
    #[error("the value of its key {0:?} would be lost; put that value into the entry")]
    Key(String),
    /// The new StatefulSet could neither adopt the Pods nor create others with their names.
    #[error(
        "the new selector does not match its Pods; first add the new labels to the Pod template alone"
    )]
    Pods,
    /// The new StatefulSet would try forever to add a volume to the running Pods.
    #[error(
        "its Pods cannot get the volume of a new claim template; delete it with `--cascade=orphan`, and then delete its Pods one by one"
    )]
    Volumes,
    /// The Pods would start on empty volumes.
    #[error(
        "a claim template has another name, so its Pods would not find their data; revert that name"
    )]
    Template,
}

impl Purpose {
    /// Returns what the deletion does to dependents.
    #[must_use]
    pub fn propagation(self, key: &MemberKey) -> PropagationPolicy {
        match (Cascade::of(key), self) {
            (Cascade::PodsAndClaims, Self::Replacement) => PropagationPolicy::Orphan,
            // A foreground deletion never ends if an operator keeps recreating the dependents of its custom object.
            (Cascade::Unknown, _) => PropagationPolicy::Background,
            // Only Pods are worth the wait in the queue of the garbage collector.
            (_, Self::Removal) if !is_workload(key) => PropagationPolicy::Background,
            _ => PropagationPolicy::Foreground,
        }
    }

    /// Returns whether [`loss`](Self::loss) can find anything for this member.
    #[must_use]
    pub fn is_guarded(self, key: &MemberKey) -> bool {
        matches!(
            (Cascade::of(key), self),
            (
                Cascade::PodsAndClaims | Cascade::Storage | Cascade::Keys,
                Self::Replacement
            )
        )
    }

    /// Returns what the deletion of `live` would destroy. `successor` describes its replacement, if it has one.
    #[must_use]
    pub fn loss(
        self,
        key: &MemberKey,
        live: &Value,
        successor: Option<&Successor<'_>>,
    ) -> Option<Loss> {
        let has = |pointer: &str| at(live, pointer).is_some();
        match (Cascade::of(key), successor) {
            _ if !self.is_guarded(key) => None,
            (Cascade::PodsAndClaims, Some(successor)) => {
                let has_pods = at(live, "/spec/replicas").is_none_or(|count| count != 0);
                let adds_claim = !claim_names(successor.created).is_subset(&claim_names(live));
                let drops_claim = !claim_names(live).is_subset(&claim_names(successor.created));
                (!successor.selects_pods)
                    .then_some(Loss::Pods)
                    .or((adds_claim && drops_claim).then_some(Loss::Template))
                    .or(adds_claim.then_some(Loss::Volumes))
                    .filter(|_| has_pods)
            }
            (Cascade::Storage, _) => match key.group_kind().1 {
                "PersistentVolumeClaim" => {
                    has("/spec/volumeName") || text(live, "/status/phase") == "Bound"
                }
                "PersistentVolume" => {
                    has("/spec/claimRef")
                        || text(live, "/spec/persistentVolumeReclaimPolicy") == "Delete"
                }
                _ => true,
            }
            .then_some(Loss::Storage),
            (Cascade::Keys, Some(successor)) => successor
                .lost_key(live)
                .map(|key| Loss::Key(key.to_owned())),
            _ => None,
        }
    }
}

/// The object that would replace a member.
#[derive(Debug)]
pub struct Successor<'a> {
    /// The entry's object.
    pub created: &'a Value,
    /// The entry's object, with the member's values at the ignored paths.
    pub applied: &'a Value,
    /// True if its selector matches the member's Pod template.
    pub selects_pods: bool,
    /// The field manager of the set.
    pub set: &'a str,
}

fn claim_names(workload: &Value) -> BTreeSet<&str> {
    let claims = at(workload, "/spec/volumeClaimTemplates").and_then(Value::as_array);
    claims
        .into_iter()
        .flatten()
        .map(|claim| text(claim, "/metadata/name"))
        .collect()
}

/// Adds the parts of `live` that these field sets own and that `desired` lacks. List items keep their places.
fn inherit(desired: &mut Value, live: &Value, sets: &[&Value]) {
    let steps = BTreeSet::from_iter(
        sets.iter()
            .flat_map(|set| children(set))
            .map(|(step, _)| step),
    );
    let place = |step: &str| position(live.as_array()?, step);
    let mut steps = Vec::from_iter(
        steps
            .into_iter()
            .filter_map(|step| Some((place(step), step, find(live, &[step])?))),
    );
    steps.sort_by_key(|(place, ..)| *place);
    for (place, step, found) in steps {
        let below = Vec::from_iter(sets.iter().filter_map(|set| set.get(step)));
        let is_whole = below.iter().all(|set| children(set).next().is_none());
        match (&mut *desired, step.strip_prefix("f:")) {
            (Value::Object(fields), Some(name)) => {
                let field = fields.entry(name).or_insert(Value::Null);
                if field.is_null() {
                    *field = match found {
                        _ if is_whole => found.clone(),
                        Value::Array(_) => json!([]),
                        _ => json!({}),
                    };
                }
                inherit(field, found, &below);
            }
            (Value::Array(items), None) => {
                match position(items, step).and_then(|index| items.get_mut(index)) {
                    Some(item) => inherit(item, found, &below),
                    // Others may own a field of an item that the entry has dropped.
                    None if is_whole || below.iter().any(|set| set.get(".").is_some()) => {
                        items.insert(place.unwrap_or(0).min(items.len()), found.clone())
                    }
                    None => {}
                }
            }
            _ => {}
        }
    }
}

impl Successor<'_> {
    /// Returns the Pod template under which a new StatefulSet does not roll its Pods: the entry's, with the ignored values and the fields of
    /// other managers. Returns `None` if the entry's own template will do.
    #[must_use]
    pub fn inherited_template(&self, key: &MemberKey, live: &Value) -> Option<Value> {
        const TEMPLATE: &str = "/spec/template";
        let mut template = at(self.applied, TEMPLATE)
            .filter(|_| Cascade::of(key) == Cascade::PodsAndClaims)?
            .clone();
        let others = records(live)
            .iter()
            .filter(|record| text(record, "/manager") != self.set);
        let sets =
            Vec::from_iter(others.filter_map(|record| at(record, "/fieldsV1/f:spec/f:template")));
        inherit(&mut template, at(live, TEMPLATE)?, &sets);
        (Some(&template) != at(self.created, TEMPLATE)).then_some(template)
    }

    fn lost_key<'v>(&self, live: &'v Value) -> Option<&'v str> {
        ManagedField::all(live).into_iter().find_map(|field| {
            let ["f:data" | "f:binaryData", key] = field.steps[..] else {
                return None;
            };
            let [created, applied] =
                [self.created, self.applied].map(|object| find(object, &field.steps));
            key.strip_prefix("f:")
                .filter(|_| created != applied || created.is_none() && field.is_foreign(self.set))
        })
    }
}

/// The response to a dry run that creates the successor while the member still exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Rehearsal {
    /// The server objects only to what the deletion frees: the name, or a number of objects in a quota.
    Passed,
    /// The host may not create objects in this way, or a webhook does not support dry runs.
    Impossible,
    /// The server refuses the object.
    Refused,
}

impl Rehearsal {
    /// Returns whether the server will accept the successor. `has_other_causes` means that it refused the update for several reasons.
    #[must_use]
    pub const fn allows_replacement(self, has_other_causes: bool) -> bool {
        matches!(
            (self, has_other_causes),
            (Self::Passed, _) | (Self::Impossible, false)
        )
    }
}

#[cfg(test)]
mod tests {

    use super::super::field_paths::managed;
    use super::*;

    fn key(name: &str) -> MemberKey {
        let (kind, group) = name.split_once('.').unwrap_or((name, ""));
        MemberKey::Kubernetes {
            group: group.into(),
            kind: kind.into(),
            namespace: "shop".into(),
            name: "a".into(),
        }
    }

    #[test]
    fn the_kind_and_the_purpose_decide_the_propagation() {
        use PropagationPolicy::{Background, Foreground, Orphan};
        for (kind, expected) in [
            ("StatefulSet.apps", [Orphan, Foreground]),
            ("Job.batch", [Foreground; 2]),
            ("Service", [Foreground, Background]),
            ("StatefulSet.example.org", [Background; 2]),
        ] {
            let purposes = [Purpose::Replacement, Purpose::Removal];
            assert_eq!(
                purposes.map(|purpose| purpose.propagation(&key(kind))),
                expected,
                "{kind}"
            );
        }
    }

    #[test]
    fn what_holds_data_is_not_replaced() {
        let spec = |spec: Value| json!({"spec": spec});
        let with_key = |manager, path| managed(json!({}), &[(manager, &[path])]);
        let [created, applied] =
            [1, 2].map(|ignored| json!({"data": {"own": 1, "ignored": ignored}}));
        for (kind, live, selects_pods, expected) in [
            ("StatefulSet.apps", spec(json!({"replicas": 1})), true, None),
            (
                "StatefulSet.apps",
                spec(json!({"replicas": 1})),
                false,
                Some(Loss::Pods),
            ),
            (
                "StatefulSet.apps",
                spec(json!({"replicas": 0})),
                false,
                None,
            ),
            ("Deployment.apps", spec(json!({"replicas": 1})), false, None),
            ("PersistentVolumeClaim", spec(json!({})), false, None),
            (
                "PersistentVolumeClaim",
                spec(json!({"volumeName": "a"})),
                false,
                Some(Loss::Storage),
            ),
            ("PersistentVolume", spec(json!({})), false, None),
            (
                "PersistentVolume",
                spec(json!({"claimRef": {}})),
                false,
                Some(Loss::Storage),
            ),
            (
                "PersistentVolume",
                spec(json!({"persistentVolumeReclaimPolicy": "Delete"})),
                false,
                Some(Loss::Storage),
            ),
            (
                "VolumeSnapshot.snapshot.storage.k8s.io",
                spec(json!({})),
                false,
                Some(Loss::Storage),
            ),
            ("Secret", with_key("set", "data dropped"), false, None),
            ("Secret", with_key("person", "data own"), false, None),
            (
                "Secret",
                with_key("person", "data added"),
                false,
                Some(Loss::Key("added".into())),
            ),
            (
                "ConfigMap",
                with_key("set", "data ignored"),
                false,
                Some(Loss::Key("ignored".into())),
            ),
        ] {
            let successor = Successor {
                created: &created,
                applied: &applied,
                selects_pods,
                set: "set",
            };
            assert_eq!(
                Purpose::Replacement.loss(&key(kind), &live, Some(&successor)),
                expected,
                "{kind} {live}"
            );
        }
    }

    #[test]
    fn without_a_rehearsal_the_immutable_field_must_be_the_only_fault() {
        for (rehearsal, expected) in [
            (Rehearsal::Passed, [true, true]),
            (Rehearsal::Impossible, [true, false]),
            (Rehearsal::Refused, [false, false]),
        ] {
            assert_eq!(
                [false, true].map(|others| rehearsal.allows_replacement(others)),
                expected
            );
        }
    }
}
