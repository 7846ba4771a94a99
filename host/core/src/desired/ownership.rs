//! Decides which fields of a member a [desired set](crate::desired) takes back from other field managers.
//!
//! A client that changes a field becomes its only manager, so `managedFields` does not show that the set once owned it.

use std::collections::{BTreeSet, HashSet};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::field_paths::{ManagedField, find, identity, is_applied_by, records, trail, transfer};
use super::marks;
use crate::field::{at, text};

/// The field of a Pod that names its ServiceAccount, and its deprecated alias.
const ACCOUNT_FIELDS: [&str; 2] = ["serviceAccountName", "serviceAccount"];
/// The number of steps that a hash covers. A deeper field counts as its ancestor.
const MAX_DEPTH: usize = 10;
/// The number of fields of earlier entries that a set remembers.
const MAX_FORMER_FIELDS: usize = 128;
/// The stored form of [`OwnedFields::Any`].
const ANY: &str = "*";
const REPLICAS: &str = "/spec/replicas";

/// The FNV-1a hash of a field's path. Inventories store it, so it must never change.
#[derive(Debug, Clone, Copy)]
struct PathHash(u32);

impl PathHash {
    const ROOT: Self = Self(0x811c_9dc5);

    fn field(self, name: &str) -> Self {
        let bytes = name.bytes().chain([0]);
        Self(bytes.fold(self.0, |hash, byte| {
            (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
        }))
    }

    fn item(self, item: &Value) -> Self {
        self.field(&identity(item).map(Value::to_string).unwrap_or_default())
    }

    const fn short(self) -> [u8; 3] {
        let [first, second, third, fourth] = self.0.to_be_bytes();
        [second, third, first ^ fourth]
    }

    /// Adds the hashes of everything below the value at this path.
    fn collect(self, value: &Value, depth: usize, hashes: &mut BTreeSet<[u8; 3]>) {
        let fields = value
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, field)| (self.field(name), field));
        let items = value
            .as_array()
            .into_iter()
            .flatten()
            .map(|item| (self.item(item), item));
        for (hash, value) in fields.chain(items).filter(|(_, value)| !value.is_null()) {
            hashes.insert(hash.short());
            if depth < MAX_DEPTH {
                hash.collect(value, depth + 1, hashes);
            }
        }
    }
}

/// The fields of a member that its entries have set.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
#[non_exhaustive]
pub enum OwnedFields {
    /// The host has not seen the member with its entry yet. Every field counts as owned.
    #[default]
    Unknown,
    /// The inventory has no room for the list. Every field counts as owned.
    Any,
    /// The hashes of the paths, those of the latest entry first.
    Listed(Vec<[u8; 3]>),
}

impl From<String> for OwnedFields {
    fn from(text: String) -> Self {
        match URL_SAFE_NO_PAD.decode(&text) {
            _ if text == ANY => Self::Any,
            Ok(bytes) if !bytes.is_empty() => Self::Listed(bytes.as_chunks().0.to_vec()),
            _ => Self::Unknown,
        }
    }
}

impl From<OwnedFields> for String {
    fn from(fields: OwnedFields) -> Self {
        match fields {
            OwnedFields::Unknown => Self::new(),
            OwnedFields::Any => ANY.to_owned(),
            OwnedFields::Listed(hashes) => URL_SAFE_NO_PAD.encode(hashes.as_flattened()),
        }
    }
}

impl OwnedFields {
    /// Adds the fields of an object that the set has applied.
    pub fn add(&mut self, applied: &Value) {
        let mut current = BTreeSet::new();
        PathHash::ROOT.collect(applied, 1, &mut current);
        let earlier = match self {
            Self::Any => return,
            Self::Unknown => &[][..],
            Self::Listed(hashes) => hashes,
        };
        let mut former = Vec::from_iter(earlier.iter().filter(|hash| !current.contains(*hash)));
        if earlier.len() - former.len() < current.len() {
            former.truncate(MAX_FORMER_FIELDS);
            *self = Self::Listed(current.iter().chain(former).copied().collect());
        }
    }

    /// Returns a test for whether the set has owned the field of an object at these steps.
    fn lookup(&self) -> impl Fn(&Value, &[&str]) -> bool {
        let listed: Option<HashSet<&[u8; 3]>> = match self {
            Self::Listed(hashes) => Some(hashes.iter().collect()),
            Self::Unknown | Self::Any => None,
        };
        move |object, steps| {
            let path = steps.iter().zip(trail(object, steps)).take(MAX_DEPTH);
            let hash = path.fold(PathHash::ROOT, |hash, (step, value)| {
                step.strip_prefix("f:")
                    .map_or_else(|| hash.item(value), |name| hash.field(name))
            });
            listed
                .as_ref()
                .is_none_or(|listed| listed.contains(&hash.short()))
        }
    }

    /// Returns whether the manager `set` has once owned each field that `desired` would take from another manager.
    #[must_use]
    pub fn covers_conflicts(&self, desired: &Value, live: &Value, set: &str) -> bool {
        let has_owned = self.lookup();
        let mut fields = ManagedField::all(live)
            .into_iter()
            .filter(|field| field.is_leaf && field.manager() != set);
        fields.all(
            |ManagedField { steps, .. }| match (find(desired, &steps), find(live, &steps)) {
                // The manager of an empty map does not own what others put into it.
                (_, Some(Value::Object(found))) if found.is_empty() => true,
                (Some(wanted), Some(found)) => {
                    wanted == found || has_owned(desired, &steps) || has_owned(live, &steps)
                }
                _ => true,
            },
        )
    }

    /// Returns `managedFields` after the manager `set` has taken its fields from a client that created a copy of the member, as a backup
    /// tool does. That client owns everything, so no later entry could remove a field. Returns `None` if there is no such client.
    #[must_use]
    pub fn reclaim_from_copy(&self, desired: &Value, live: &Value, set: &str) -> Option<Value> {
        let copiers = writers_of(marks::NONCE, live, set);
        let (Self::Listed(_), has_owned) = (self, self.lookup()) else {
            return None;
        };
        transfer(live, set, |field| {
            // The defaults of a dropped field go with it. Labels and annotations, and the items of a list, are independent of each other.
            let is_collection = |length: usize| {
                matches!(
                    field.steps.get(length - 1),
                    Some(&("f:metadata" | "f:labels" | "f:annotations" | "f:data"))
                ) || field
                    .steps
                    .get(length)
                    .is_some_and(|step| !step.starts_with("f:"))
            };
            let mut dropped = trail(desired, &field.steps).count() + 1..field.steps.len();
            let steps = dropped
                .find(|length| !is_collection(*length))
                .and_then(|length| field.steps.get(..length));
            copiers.contains(&field.manager())
                && (is_mark(field) || has_owned(live, steps.unwrap_or(&field.steps)))
        })
    }
}

fn is_mark(field: &ManagedField<'_>) -> bool {
    matches!(field.steps[..], ["f:metadata", _, step] if marks::RESERVED.iter().any(|mark| step.strip_prefix("f:") == Some(mark)))
}

/// Returns the managers other than `set` that own an annotation.
fn writers_of<'a>(annotation: &str, live: &'a Value, set: &str) -> Vec<&'a str> {
    let step = format!("f:{annotation}");
    let owns = |record: &&Value| {
        at(record, "/fieldsV1/f:metadata/f:annotations")
            .is_some_and(|names| names.get(&step).is_some())
    };
    let managers = records(live)
        .iter()
        .filter(owns)
        .map(|record| text(record, "/manager"));
    managers.filter(|manager| *manager != set).collect()
}

/// Returns `managedFields` after the manager `set` has taken all fields of a client that put back an older version of the member, as
/// `kubectl rollout undo` does. Such a client owns the digest but not the nonce. Returns `None` if there is none.
#[must_use]
pub fn reclaim_from_rollback(live: &Value, set: &str) -> Option<Value> {
    let [writers, copiers] = [marks::DIGEST, marks::NONCE].map(|mark| writers_of(mark, live, set));
    transfer(live, set, |field| {
        writers.contains(&field.manager()) && !copiers.contains(&field.manager())
    })
}

/// Returns whether an object has a `spec` without a count of replicas.
#[must_use]
pub fn omits_replicas(desired: &Value) -> bool {
    desired.get("spec").is_some() && at(desired, REPLICAS).is_none_or(Value::is_null)
}

/// Returns the count of replicas that the server would reset if the manager `set` applied `desired`.
#[must_use]
pub fn endangered_replicas(desired: &Value, live: &Value, set: &str) -> Option<u64> {
    let own = records(live)
        .iter()
        .find(|record| is_applied_by(record, set))?;
    at(own, "/fieldsV1/f:spec/f:replicas").filter(|_| omits_replicas(desired))?;
    at(live, REPLICAS)?.as_u64()
}

/// Returns whether `desired` chooses a strategy that does not allow the settings of a rolling update, which the server filled in.
#[must_use]
pub fn leaves_rolling_update(desired: &Value) -> bool {
    ["/spec/strategy/type", "/spec/updateStrategy/type"]
        .iter()
        .any(|field| matches!(text(desired, field), "Recreate" | "OnDelete"))
}

/// Returns whether an object is a Service without an address.
#[must_use]
pub fn is_headless(object: &Value) -> bool {
    crate::field::text(object, "/kind") == "Service"
        && crate::field::text(object, "/spec/clusterIP") == "None"
}

/// Returns whether an entry asks for an address for a Service that `manager` has made headless. A server accepts that, and ignores it.
#[must_use]
pub fn drops_headless(desired: &Value, live: &Value, manager: &str) -> bool {
    let text = |path| crate::field::text(desired, path);
    is_headless(&super::managed_fields::owned_by(manager, live))
        && text("/spec/clusterIP").is_empty()
        && desired.pointer("/spec/clusterIPs/0").is_none()
        && text("/spec/type") != "ExternalName"
}

/// Returns the pointer to the spec of a built-in workload's Pods.
#[must_use]
pub fn pod_spec(object: &Value) -> Option<&'static str> {
    match (text(object, "/apiVersion"), text(object, "/kind")) {
        ("batch/v1", "CronJob") => Some("/spec/jobTemplate/spec/template/spec"),
        ("apps/v1" | "batch/v1", _) | ("v1", "ReplicationController") => {
            Some("/spec/template/spec")
        }
        _ => None,
    }
}

/// Returns whether an object is a workload whose Pods have a ServiceAccount.
#[must_use]
pub fn names_account(object: &Value) -> bool {
    let spec = pod_spec(object).and_then(|spec| at(object, spec));
    spec.is_some_and(|spec| {
        ACCOUNT_FIELDS.iter().any(|field| {
            spec.get(field)
                .is_some_and(|name| name.as_str().is_some_and(|name| !name.is_empty()))
        })
    })
}

/// Makes an apply remove the ServiceAccount that `manager` has set earlier. A server refills each of the two fields from the other.
pub fn clear_account(body: &mut Value, live: &Value, manager: &str) {
    if !names_account(body)
        && names_account(live)
        && names_account(&super::managed_fields::owned_by(manager, live))
        && let Some(Value::Object(spec)) = pod_spec(body).and_then(|spec| body.pointer_mut(spec))
    {
        spec.extend(ACCOUNT_FIELDS.map(|field| (field.to_owned(), Value::from(""))));
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use serde_json::json;

    use super::super::field_paths::{managed, paths_of_set};
    use super::*;

    fn owned(objects: &[Value]) -> OwnedFields {
        let mut fields = OwnedFields::default();
        objects.iter().for_each(|object| fields.add(object));
        String::from(fields).into()
    }

    #[test]
    fn the_stored_form_is_stable() {
        expect!["LzsYdr5LpREa"]
            .assert_eq(&String::from(owned(&[json!({"ports": [{"port": 80}]})])));
    }

    #[test]
    fn only_fields_that_the_set_once_owned_are_taken_back() {
        let object = |value: u8| json!({"old": value, "new": value, "args": [value], "items": [{"name": "a", "x": value}, {"name": "b", "x": value}]});
        let fields = owned(&[
            json!({"old": 1}),
            json!({"args": [], "items": [{"name": "a", "x": 1}]}),
        ]);
        for (path, expected) in [
            ("old", true),
            ("args", true),
            (r#"items k:{"name":"a"} x"#, true),
            (r#"items k:{"name":"b"} name"#, true),
            (r#"items k:{"name":"b"} x"#, false),
            ("new", false),
        ] {
            for manager in ["person", "person/scale"] {
                let live = managed(object(2), &[(manager, &["old", path])]);
                assert_eq!(
                    fields.covers_conflicts(&object(3), &live, "set"),
                    expected,
                    "{path}"
                );
                assert!(OwnedFields::Unknown.covers_conflicts(&object(3), &live, "set"));
            }
        }
    }

    #[test]
    fn former_fields_are_bounded() {
        let objects = Vec::from_iter((0..300).map(|key| json!({key.to_string(): 1})));
        assert_eq!(
            String::from(owned(&objects)).len(),
            4 * (MAX_FORMER_FIELDS + 1)
        );
    }

    #[test]
    fn a_copy_loses_the_fields_of_entries_and_a_rollback_loses_all() {
        let [nonce, digest] =
            [marks::NONCE, marks::DIGEST].map(|mark| format!("metadata annotations {mark}"));
        let object = json!({"probe": {"port": 1, "period": 10}, "volumeName": "a", "labels": {"own": "", "other": ""}});
        let paths = [
            &nonce,
            &digest,
            "probe port",
            "probe period",
            "volumeName",
            "labels own",
            "labels other",
        ];
        let fields = owned(&[json!({"probe": {"port": 1}, "labels": {"own": ""}})]);
        let copy = managed(object.clone(), &[("tool", &paths)]);
        assert_eq!(
            paths_of_set(fields.reclaim_from_copy(&json!({}), &copy, "set")),
            ["labels own", &digest, &nonce, "probe period", "probe port"]
        );
        assert_eq!(reclaim_from_rollback(&copy, "set"), None);
        let rollback = managed(object, &[("tool", &paths[1..])]);
        assert_eq!(
            paths_of_set(reclaim_from_rollback(&rollback, "set")).len(),
            6
        );
        assert_eq!(fields.reclaim_from_copy(&json!({}), &rollback, "set"), None);
    }

    #[test]
    fn a_dropped_count_is_applied_until_another_manager_has_it() {
        for (manager, spec, expected) in [
            ("set", json!({}), Some(4)),
            ("set", json!({"replicas": null}), Some(4)),
            ("set", json!({"replicas": 1}), None),
            ("autoscaler/scale", json!({}), None),
        ] {
            let live = managed(
                json!({"spec": {"replicas": 4}}),
                &[(manager, &["spec replicas"])],
            );
            assert_eq!(
                endangered_replicas(&json!({"spec": spec}), &live, "set"),
                expected
            );
        }
    }
}
