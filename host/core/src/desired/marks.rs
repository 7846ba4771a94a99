//! The marks (labels and annotations) that the host puts on Kubernetes objects that are members of a [desired set](crate::desired).

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};

use crate::document::{Document, DocumentError};
use crate::field::{self, Name};
use crate::graph::observation::MemberOwner;
use crate::request::ObjectRef;

/// The label with the ID of the set. `kubectl apply --applyset` uses the same label and does not touch members of other sets.
pub const PART_OF: &str = "applyset.kubernetes.io/part-of";
/// The label with the uid of the Configurator. The Configurator's watches select on it.
pub const CONFIGURATOR: &str = "configurator.dev/configurator";
/// The informational annotation with the namespace and name of the set's `ObjectSet`.
pub const OBJECT_SET: &str = "configurator.dev/object-set";
/// The annotation with the nonce that ties the member to its inventory record.
pub const NONCE: &str = "configurator.dev/nonce";
/// The annotation with the digest of the entry that the host applied last.
pub const DIGEST: &str = "configurator.dev/digest";
/// The annotation that the host puts on members before it prunes them.
pub const PRUNING: &str = "configurator.dev/pruning";

/// The owner annotation that suspends the set. With the value `true`, the host neither writes nor deletes members.
pub const SUSPEND: &str = "configurator.dev/suspend-set";

/// The owner annotation that skips `pre-terminate`. With the value `true`, the host deletes the members without sending those requests.
pub const SKIP_PRE_TERMINATE: &str = "configurator.dev/skip-pre-terminate";

/// The owner annotation that allows one change to delete more members than `maxPrunePercent` permits, or a container with other
/// people's objects. It lists the values that the set's status shows, separated by commas.
pub const CONFIRM_PRUNE: &str = "configurator.dev/confirm-prune";

/// The owner annotation that abandons the set. The host deletes the inventory and does not touch the members. The value is the reason.
pub const ABANDON: &str = "configurator.dev/abandon-set";

/// The owner annotation that restores an earlier revision of the set. Its value is an [`Undo`](super::history::Undo), a colon, and a token
/// from the host.
pub const UNDO: &str = "configurator.dev/undo";

/// Labels and annotations that entries may not have.
pub const RESERVED: [&str; 6] = [PART_OF, CONFIGURATOR, OBJECT_SET, NONCE, DIGEST, PRUNING];

/// Removes the marks from an object. Also removes `labels` or `annotations` if that field becomes empty.
pub fn remove(object: &mut Value) {
    let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) else {
        return;
    };
    for field in ["labels", "annotations"] {
        let Some(texts) = metadata.get_mut(field).and_then(Value::as_object_mut) else {
            continue;
        };
        texts.retain(|name, _| !RESERVED.contains(&&**name));
        if texts.is_empty() {
            metadata.remove(field);
        }
    }
}

/// Returns the merge patch for the metadata of an object that removes these marks, or `None` if it has none of them.
#[must_use]
pub fn removal_of(object: &Value, names: &[&str]) -> Option<Value> {
    let mut patch = serde_json::Map::new();
    for field in ["labels", "annotations"] {
        let texts = object
            .get("metadata")
            .and_then(|metadata| metadata.get(field));
        let present =
            (names.iter()).filter(|name| texts.is_some_and(|all| all.get(name).is_some()));
        let nulls =
            serde_json::Map::from_iter(present.map(|name| ((*name).to_owned(), Value::Null)));
        if !nulls.is_empty() {
            patch.insert(field.to_owned(), nulls.into());
        }
    }
    (!patch.is_empty()).then(|| patch.into())
}

/// The ID of a set, derived from its `ObjectSet` according to the ApplySet specification (KEP-3659).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct SetId(String);

impl SetId {
    /// Returns the ID of the set whose members this `ObjectSet` lists.
    #[must_use]
    pub fn of(object_set: &ObjectRef) -> Self {
        use base64::Engine as _;
        use base64::engine::general_purpose::URL_SAFE_NO_PAD;
        let ObjectRef { namespace, name } = object_set;
        let digest = Sha256::digest(format!("{name}.{namespace}.ObjectSet.configurator.dev"));
        Self(format!("applyset-{}-v1", URL_SAFE_NO_PAD.encode(digest)))
    }

    /// Returns the ID as it appears in labels.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns whether an object belongs to this set, belongs to another set or controller, or is unowned.
    #[must_use]
    pub fn owner_of(&self, object: &Value) -> MemberOwner {
        match label(object, PART_OF) {
            Some(id) if id == self.0 => MemberOwner::ThisSet {
                nonce: annotation(object, NONCE).unwrap_or_default().to_owned(),
            },
            // Another tool changes only the label when it takes an object, so the annotation may be outdated.
            Some(id) => MemberOwner::Other(match annotation(object, OBJECT_SET) {
                Some(name) if Self::of(&ObjectRef::parse(name)).0 == id => {
                    format!("the ObjectSet {name}")
                }
                _ => format!("the ApplySet {id}"),
            }),
            None => controller_of(object).map_or(MemberOwner::Unowned, MemberOwner::Other),
        }
    }

    /// Works like [`owner_of`](Self::owner_of) for the set of the owner with this uid. An object that an earlier operator has created for
    /// that very owner counts as unowned.
    #[must_use]
    pub fn owner_for(&self, object: &Value, uid: &str) -> MemberOwner {
        let is_child = controller_in(object).is_some_and(|owner| field::text(owner, "/uid") == uid);
        match label(object, PART_OF) {
            None if is_child => MemberOwner::Unowned,
            _ => self.owner_of(object),
        }
    }
}

impl fmt::Display for SetId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The marks of one member.
#[derive(Debug, Clone, Copy)]
pub struct Marks<'a> {
    /// The set.
    pub set: &'a SetId,
    /// The `ObjectSet` of the set.
    pub object_set: &'a ObjectRef,
    /// The uid of the Configurator.
    pub configurator: &'a str,
    /// The nonce that the inventory records for the member.
    pub nonce: &'a str,
    /// The digest of the entry.
    pub digest: &'a str,
}

impl Marks<'_> {
    /// Returns the object with the marks added, and with a `resourceVersion` if one is given. All other fields keep their values exactly as
    /// written.
    ///
    /// # Errors
    /// Fails if the document is not a JSON object.
    pub fn apply_to(
        &self,
        object: &Document,
        version: Option<&str>,
    ) -> Result<Document, DocumentError> {
        let name = self.object_set.to_string();
        let labels = [
            (PART_OF, self.set.as_str()),
            (CONFIGURATOR, self.configurator),
        ];
        let annotations = [
            (OBJECT_SET, &*name),
            (NONCE, self.nonce),
            (DIGEST, self.digest),
        ];
        let mut fields: Fields<'_> = serde_json::from_str(object.as_str())
            .map_err(|error| DocumentError::Malformed(error.to_string()))?;
        let mut metadata = Field::take_object(&mut fields, "metadata");
        for (field, marks) in [("labels", &labels[..]), ("annotations", &annotations)] {
            let mut texts = Field::take_object(&mut metadata, field);
            for (name, text) in marks {
                texts.insert((*name).into(), Field::Text(text));
            }
            metadata.insert(field.into(), Field::Object(texts));
        }
        if let Some(version) = version {
            metadata.insert("resourceVersion".into(), Field::Text(version));
        }
        fields.insert("metadata".into(), Field::Object(metadata));
        Document::of(&fields)
    }
}

/// A field of a JSON object, parsed only as deeply as a change requires.
#[derive(Serialize)]
#[serde(untagged)]
enum Field<'a> {
    Raw(&'a RawValue),
    Text(&'a str),
    Object(Fields<'a>),
}

type Fields<'a> = BTreeMap<Name<'a>, Field<'a>>;

impl<'de: 'a, 'a> Deserialize<'de> for Field<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Deserialize::deserialize(deserializer).map(Self::Raw)
    }
}

impl<'a> Field<'a> {
    /// Removes a field and returns its nested fields. The result is empty unless the value is an object.
    fn take_object(fields: &mut Fields<'a>, name: &'a str) -> Fields<'a> {
        match fields.remove(&name.into()) {
            Some(Self::Raw(raw)) => serde_json::from_str(raw.get()).unwrap_or_default(),
            _ => Fields::new(),
        }
    }
}

/// Returns the first reserved label or annotation on an object, if any.
#[must_use]
pub(crate) fn reserved_in(object: &Value) -> Option<&'static str> {
    let is_present =
        |name: &&str| label(object, name).is_some() || annotation(object, name).is_some();
    RESERVED.into_iter().find(is_present)
}

/// Returns the annotations in an owner's metadata that control its set, as a merge patch for the owner. `watch.fields` must not hide them.
#[must_use]
pub fn controls_in(metadata: &Value) -> Option<Value> {
    let annotations = metadata.get("annotations")?;
    let controls = [SUSPEND, SKIP_PRE_TERMINATE, CONFIRM_PRUNE, ABANDON, UNDO].into_iter();
    let controls: serde_json::Map<String, Value> = controls
        .filter_map(|name| Some((name.to_owned(), annotations.get(name)?.clone())))
        .collect();
    (!controls.is_empty()).then(|| serde_json::json!({"metadata": {"annotations": controls}}))
}

/// Returns whether the annotation [`CONFIRM_PRUNE`] of an owner lists this value.
#[must_use]
pub fn confirms(owner: &Value, value: &str) -> bool {
    annotation(owner, CONFIRM_PRUNE)
        .is_some_and(|values| values.split(',').any(|listed| listed.trim() == value))
}

/// Returns whether an object is marked as about to be pruned.
#[must_use]
pub fn is_pruning(object: &Value) -> bool {
    annotation(object, PRUNING).is_some()
}

/// Returns the digest of the entry that the host applied last.
#[must_use]
pub fn digest_of(object: &Value) -> Option<&str> {
    annotation(object, DIGEST)
}

/// Returns the ID of the set that an object belongs to, if any.
#[must_use]
pub fn set_of(object: &Value) -> Option<&str> {
    label(object, PART_OF)
}

/// Returns the uid of the Configurator whose watches select an object, if any.
#[must_use]
pub fn configurator_of(object: &Value) -> Option<&str> {
    label(object, CONFIGURATOR)
}

fn label<'v>(object: &'v Value, name: &str) -> Option<&'v str> {
    object.get("metadata")?.get("labels")?.get(name)?.as_str()
}

/// Returns the value of an object's annotation.
#[must_use]
pub fn annotation<'v>(object: &'v Value, name: &str) -> Option<&'v str> {
    object
        .get("metadata")?
        .get("annotations")?
        .get(name)?
        .as_str()
}

/// Returns whether an object has this annotation with the value `true`.
#[must_use]
pub fn is_true(object: &Value, name: &str) -> bool {
    annotation(object, name) == Some("true")
}

fn controller_in(object: &Value) -> Option<&Value> {
    let owners = field::at(object, "/metadata/ownerReferences")?.as_array()?;
    owners
        .iter()
        .find(|owner| owner.get("controller") == Some(&Value::Bool(true)))
}

/// Returns the kind and name of an object's controller.
fn controller_of(object: &Value) -> Option<String> {
    let controller = controller_in(object)?;
    let text = |field: &str| controller.get(field).and_then(Value::as_str);
    Some(format!(
        "the {} {}",
        text("kind").unwrap_or("object"),
        text("name").unwrap_or_default()
    ))
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    fn set() -> (ObjectRef, SetId) {
        let object_set = ObjectRef {
            namespace: "shop".to_owned(),
            name: "web-1".to_owned(),
        };
        let id = SetId::of(&object_set);
        (object_set, id)
    }

    fn marked(object: impl Serialize) -> Value {
        let (object_set, set) = set();
        let marks = Marks {
            set: &set,
            object_set: &object_set,
            configurator: "uid-1",
            nonce: "n",
            digest: "d",
        };
        let object = Document::of(&object).unwrap();
        marks.apply_to(&object, None).unwrap().to_value()
    }

    #[expect(
        clippy::needless_pass_by_value,
        reason = "callers pass `json!` and `expect!` values"
    )]
    #[track_caller]
    fn check(object: Value, expected: Expect) {
        expected.assert_eq(&format!("{:?}", set().1.owner_of(&object)));
    }

    #[test]
    fn marks_are_added_to_the_labels_and_annotations_of_the_entry() {
        let object = json!({"kind": "ConfigMap", "metadata": {"name": "a", "labels": {"app": "web"}, "annotations": null}});
        let object = marked(object);
        expect![[r#"
            {
              "annotations": {
                "configurator.dev/digest": "d",
                "configurator.dev/nonce": "n",
                "configurator.dev/object-set": "shop/web-1"
              },
              "labels": {
                "app": "web",
                "applyset.kubernetes.io/part-of": "applyset-naDd97dGVph31ysMn_3VnDI2z2GsYfMSFaGOhJ1_I0E-v1",
                "configurator.dev/configurator": "uid-1"
              },
              "name": "a"
            }"#]]
        .assert_eq(&serde_json::to_string_pretty(&object["metadata"]).unwrap());
        assert_eq!(reserved_in(&object), Some(PART_OF));
        assert_eq!(
            reserved_in(&json!({"metadata": {"labels": {"app": "web"}}})),
            None
        );
    }

    #[test]
    fn marks_and_controller_identify_the_owner_of_an_object() {
        check(
            marked(json!({"metadata": {}})),
            expect![[r#"ThisSet { nonce: "n" }"#]],
        );
        let part_of = |id: &str| json!({"labels": {PART_OF: id}});
        check(
            json!({"metadata": part_of("applyset-x-v1")}),
            expect![[r#"Other("the ApplySet applyset-x-v1")"#]],
        );
        let other = SetId::of(&ObjectRef::parse("shop/other"));
        check(
            json!({"metadata": {"labels": {PART_OF: other.as_str()}, "annotations": {OBJECT_SET: "shop/other"}}}),
            expect![[r#"Other("the ObjectSet shop/other")"#]],
        );
        check(
            json!({"metadata": {"labels": {PART_OF: "x"}, "annotations": {OBJECT_SET: "shop/other"}}}),
            expect![[r#"Other("the ApplySet x")"#]],
        );
        check(
            json!({"metadata": {"labels": {PART_OF: "x"}, "annotations": {OBJECT_SET: "shop/web-1"}}}),
            expect![[r#"Other("the ApplySet x")"#]],
        );
        check(
            json!({"metadata": {"ownerReferences": [{"kind": "Job", "name": "a"}, {"kind": "ReplicaSet", "name": "b", "controller": true}]}}),
            expect![[r#"Other("the ReplicaSet b")"#]],
        );
        check(json!({"metadata": {"name": "a"}}), expect!["Unowned"]);
    }

    #[test]
    fn only_the_uid_of_the_owner_makes_a_child_unowned() {
        let child = json!({"metadata": {"ownerReferences": [{"kind": "App", "name": "a", "uid": "1", "controller": true}]}});
        assert_eq!(set().1.owner_for(&child, "1"), MemberOwner::Unowned);
        let other = MemberOwner::Other("the App a".to_owned());
        assert_eq!(set().1.owner_for(&child, "2"), other);
    }
}
