//! A watched object of any kind, as the server sends it.

mod outline;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::OnceLock;

use configurator_core::configurator::Configurator;
use configurator_core::content::ContentDigest;
use configurator_core::document::{Document, DocumentError};
use configurator_core::field_manager;
use configurator_core::queue::ObjectObservation;
use configurator_core::request::{ObjectRef, api_version};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::Resource;
use kube::api::{ApiResource, ObjectMeta};
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use self::outline::{Level, Outline};

/// The annotation that cancels a machine's work in progress when set to `true`.
const CANCELLED: &str = "cancelled";
/// The finalizer of an object that is being deleted with the propagation policy `Orphan`.
pub(crate) const ORPHAN: &str = "orphan";

/// The name of the metadata field.
const METADATA: &str = "metadata";
const MANAGED_FIELDS: &str = "managedFields";
/// The text that the name of every Configurator's field manager contains.
const MANAGER_STEM: &str = "cfgr";

/// An object of any kind. At first, the host parses only its namespace, name, uid and resource version. It parses the declared fields when
/// it observes the object. Clones and stores share its text.
#[derive(Debug, Clone)]
pub struct LazyObject {
    meta: ObjectMeta,
    text: Text,
    outline: Outline,
    /// The metadata, parsed on first use. Its `managedFields` keeps only the entries of hosts.
    metadata: OnceLock<Value>,
}

/// The JSON of an object, as received.
#[derive(Debug, Clone)]
enum Text {
    Document(Document),
    /// The fields that a Configurator declares may still fit into a document.
    TooDeep(Box<RawValue>),
}

impl Text {
    fn as_str(&self) -> &str {
        match self {
            Self::Document(document) => document.as_str(),
            Self::TooDeep(raw) => raw.get(),
        }
    }
}

/// The reason why the host cannot handle an object. The host skips the object and the watch continues.
#[derive(Debug, thiserror::Error)]
pub enum WatchedError {
    /// The server sent an object without a name or uid.
    #[error("the server returned an object without {0}")]
    Incomplete(&'static str),
    /// The host cannot parse the object.
    #[error("the object {key} cannot be read: {source}")]
    Unreadable {
        /// The object's namespace and name.
        key: ObjectRef,
        /// The parse error.
        source: serde_json::Error,
    },
    /// The object is nested too deeply.
    #[error("the object {key} cannot be passed to a handler: {source}")]
    Document {
        /// The object's namespace and name.
        key: ObjectRef,
        /// The underlying error.
        source: DocumentError,
    },
}

impl LazyObject {
    /// Wraps a document without copying it. Returns `None` unless it is a JSON object.
    pub(crate) fn parse(document: Document) -> Option<Self> {
        Self::new(Text::Document(document))
    }

    fn from_raw(raw: Box<RawValue>) -> Option<Self> {
        Self::new(Document::from_raw(&raw).map_or(Text::TooDeep(raw), Text::Document))
    }

    fn new(text: Text) -> Option<Self> {
        let outline = Outline::of(text.as_str())?;
        let string = |name| {
            outline::string(outline.get(text.as_str(), Level::Metadata, name)?).map(Cow::into_owned)
        };
        let meta = ObjectMeta {
            name: string("name"),
            namespace: string("namespace"),
            uid: string("uid"),
            resource_version: string("resourceVersion"),
            ..ObjectMeta::default()
        };
        Some(Self {
            meta,
            text,
            outline,
            metadata: OnceLock::new(),
        })
    }

    /// Returns the whole object without copying it, or `None` if it is nested too deeply for a document.
    pub(crate) fn document(&self) -> Option<Document> {
        match &self.text {
            Text::Document(document) => Some(document.clone()),
            Text::TooDeep(_) => None,
        }
    }

    /// Returns the object's namespace and name.
    #[must_use]
    pub fn key(&self) -> ObjectRef {
        ObjectRef {
            namespace: self.meta.namespace.clone().unwrap_or_default(),
            name: self.meta.name.clone().unwrap_or_default(),
        }
    }

    /// Returns the UID, or an empty string if the server sent none.
    #[must_use]
    pub fn uid(&self) -> &str {
        self.meta.uid.as_deref().unwrap_or_default()
    }

    /// Returns the resource version, or `None` if the server's versions are not numbers.
    #[must_use]
    pub fn version(&self) -> Option<u64> {
        self.meta.resource_version.as_deref()?.parse().ok()
    }

    /// Returns the size of the JSON, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        self.text.as_str().len()
    }

    /// Returns the value of a label, or `None` if the object lacks it.
    #[must_use]
    pub fn label(&self, name: &str) -> Option<String> {
        let labels = self
            .field(Level::Metadata, "labels")
            .filter(|labels| labels.contains(name))?;
        // Valid labels contain no escapes, so the parser can borrow them.
        let labels: BTreeMap<&str, &str> = serde_json::from_str(labels).ok()?;
        labels.get(name).copied().map(str::to_owned)
    }

    /// Returns all labels. Returns none if they are malformed.
    pub(crate) fn parse_labels(&self) -> BTreeMap<Box<str>, Box<str>> {
        self.field(Level::Metadata, "labels")
            .and_then(|labels| serde_json::from_str(labels).ok())
            .unwrap_or_default()
    }

    /// Returns the owner references. Returns an empty list if they are malformed.
    #[must_use]
    pub fn owners(&self) -> Vec<OwnerReference> {
        self.field(Level::Metadata, "ownerReferences")
            .and_then(|owners| serde_json::from_str(owners).ok())
            .unwrap_or_default()
    }

    /// Adds `apiVersion` and `kind`, which servers omit from list items.
    pub fn add_type_meta(&mut self, api_version: &str, kind: &str) {
        let missing = [("apiVersion", api_version), ("kind", kind)]
            .into_iter()
            .filter(|(name, _)| self.field(Level::Object, name).is_none());
        let added = String::from_iter(
            missing.map(|(name, value)| format!(",\"{name}\":{}", Value::from(value))),
        );
        if !added.is_empty()
            && let Some(fields) = self.text.as_str().trim_end().strip_suffix('}')
            && let Ok(raw) = RawValue::from_string([fields, &added, "}"].concat())
            && let Some(typed) = Self::from_raw(raw)
        {
            *self = typed;
        }
    }

    /// Parses the whole object except `managedFields`. A field that is not valid JSON becomes null.
    #[must_use]
    pub fn to_value(&self) -> Value {
        let mut object = Map::new();
        object.insert(METADATA.to_owned(), self.parse_metadata().into());
        object.extend(self.fields(Level::Object).map(parse_field));
        object.into()
    }

    /// Returns the value of an annotation, or an empty string.
    pub(crate) fn annotation(&self, name: &str) -> &str {
        let value = self
            .metadata()
            .get("annotations")
            .and_then(|all| all.get(name));
        value.and_then(Value::as_str).unwrap_or_default()
    }

    /// Returns whether the object has this finalizer.
    #[must_use]
    pub fn has_finalizer(&self, finalizer: &str) -> bool {
        self.metadata()
            .get("finalizers")
            .and_then(Value::as_array)
            .is_some_and(|finalizers| finalizers.iter().any(|found| found == finalizer))
    }

    /// Returns whether the object has a `deletionTimestamp`.
    #[must_use]
    pub fn is_deleting(&self) -> bool {
        self.metadata()
            .get("deletionTimestamp")
            .is_some_and(Value::is_string)
    }

    pub(crate) fn created_at(&self) -> Option<configurator_core::time::Timestamp> {
        self.metadata()
            .get("creationTimestamp")?
            .as_str()?
            .parse()
            .ok()
    }

    /// Returns whether the object is marked as canceled.
    #[must_use]
    pub fn is_cancelled(&self) -> bool {
        is_marked_cancelled(Some(self.metadata()))
    }

    /// Returns the entries of `managedFields` that hosts have written.
    pub(crate) fn host_managers(&self) -> &[Value] {
        configurator_cluster::objects::items(self.metadata(), "/managedFields")
    }

    /// Returns whether an entry of `managedFields` that may be the Configurator's has another version than the watched one.
    pub(crate) fn has_stale_managers(&self, configurator: &ObjectRef, api_version: &str) -> bool {
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Entry<'a> {
            #[serde(borrow)]
            manager: Cow<'a, str>,
            #[serde(borrow)]
            api_version: Cow<'a, str>,
        }
        let entries = self.field(Level::Metadata, MANAGED_FIELDS);
        let entries = entries.and_then(|text| serde_json::from_str::<Vec<Entry<'_>>>(text).ok());
        entries.into_iter().flatten().any(|entry| {
            entry.api_version != api_version
                && configurator_core::managed_versions::is_own(configurator, &entry.manager)
        })
    }

    fn metadata(&self) -> &Value {
        self.metadata.get_or_init(|| {
            let mut metadata = self.parse_metadata();
            if let Some(managers) = self
                .field(Level::Metadata, MANAGED_FIELDS)
                .and_then(entries_of_hosts)
            {
                metadata.insert(MANAGED_FIELDS.to_owned(), managers);
            }
            metadata.into()
        })
    }

    /// Parses the metadata except `managedFields`.
    fn parse_metadata(&self) -> Map<String, Value> {
        let mut metadata = Map::new();
        metadata.extend(
            self.fields(Level::Metadata)
                .filter(|(name, _)| name != MANAGED_FIELDS)
                .map(parse_field),
        );
        metadata
    }

    fn fields(&self, level: Level) -> impl Iterator<Item = (Cow<'_, str>, &str)> {
        self.outline.fields(self.text.as_str(), level)
    }

    fn field(&self, level: Level, name: &str) -> Option<&str> {
        self.outline.get(self.text.as_str(), level, name)
    }

    /// Extracts the data that the queue needs about the object.
    ///
    /// # Errors
    /// Fails if the object has no name or uid, or is nested too deeply.
    pub fn observe(
        mut self,
        configurator: &Configurator,
        finalizer: &str,
    ) -> Result<ObjectObservation, WatchedError> {
        let key = self.key();
        if key.name.is_empty() {
            return Err(WatchedError::Incomplete("a name"));
        }
        let uid = self.uid().to_owned();
        if uid.is_empty() {
            return Err(WatchedError::Incomplete("a uid"));
        }
        let version = self.version();
        let deleting_since = self
            .metadata()
            .get("deletionTimestamp")
            .and_then(Value::as_str)
            .and_then(|at| at.parse().ok());
        // During the teardown of a Configurator, the host handles each object's desired set as if the object were deleted.
        let deleting_since = deleting_since
            .or(configurator.teardown().map(|teardown| teardown.started_at))
            .filter(|_| self.has_finalizer(finalizer) || configurator.has_namespace_sets());
        let is_cancelled = configurator.machine.is_some() && self.is_cancelled();
        let mut metadata = self.metadata.take().unwrap_or_default();
        configurator_core::restore::hide_marks(&mut metadata, &configurator.key);
        let generation = metadata
            .get("generation")
            .filter(|_| configurator.status_conditions)
            .cloned();
        let managed_fields = metadata
            .as_object_mut()
            .and_then(|metadata| metadata.remove("managedFields"));
        let watch = &configurator.watch;
        let controls = (configurator.sets.is_some() && !watch.fields.keeps_all())
            .then(|| configurator_core::desired::marks::controls_in(&metadata))
            .flatten();
        let mut fields = Map::new();
        // List items of built-in kinds omit `apiVersion` and `kind`, but watch events include them. Set both, so that the object has the
        // same content in a list and in a watch event.
        let api_version = api_version(&watch.group, &watch.version);
        fields.insert("apiVersion".into(), api_version.into());
        fields.insert("kind".into(), watch.kind.clone().into());
        let unreadable = |source| WatchedError::Unreadable {
            key: key.clone(),
            source,
        };
        if watch.fields.keeps_all() {
            fields.insert(METADATA.into(), metadata);
        } else if let Some(selection) = watch.fields.field(METADATA) {
            let metadata = selection.deserialize(metadata).map_err(unreadable)?;
            fields.insert(METADATA.into(), metadata);
        }
        for (name, text) in self.fields(Level::Object) {
            if let Some(selection) = watch.fields.field(&name) {
                let mut text = serde_json::Deserializer::from_str(text);
                let field = selection.deserialize(&mut text).map_err(unreadable)?;
                fields.insert(name.into_owned(), field);
            }
        }
        // The cancellation mark affects the digest even if annotations are not among the declared fields.
        const MARK: &str = "";
        if let Some(generation) = generation {
            // Each generation needs a run that reports it as observed.
            fields.insert(MARK.into(), vec![generation, is_cancelled.into()].into());
        } else if is_cancelled {
            fields.insert(MARK.into(), true.into());
        }
        let mut object = Value::Object(fields);
        if let Some(controls) = &controls {
            json_patch::merge(&mut object, controls);
        }
        // Another endpoint needs a run, even if the Configurator itself has written the field.
        let mut endpoints = configurator.capabilities.endpoint_values(&object);
        if let (false, Value::Object(fields)) = (endpoints.is_empty(), &mut object) {
            endpoints.extend(fields.remove(MARK));
            fields.insert(MARK.into(), endpoints.into());
        }
        let content = ContentDigest::of(&object, managed_fields.as_ref(), &configurator.key);
        if let Value::Object(fields) = &mut object {
            fields.remove(MARK);
        }
        let object = Document::of(&object).map_err(|source| WatchedError::Document {
            key: key.clone(),
            source,
        })?;
        Ok(ObjectObservation {
            key,
            uid,
            version,
            content,
            object,
            deleting_since,
            appeared_at: None,
        })
    }
}

/// Returns whether an object with this metadata is marked as canceled.
pub(crate) fn is_marked_cancelled(metadata: Option<&Value>) -> bool {
    let annotations = metadata.and_then(|metadata| metadata.get("annotations"));
    let mark = annotations.and_then(|all| all.get(CANCELLED));
    mark.and_then(Value::as_str) == Some("true")
}

impl Serialize for LazyObject {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.text {
            Text::Document(document) => document.serialize(serializer),
            Text::TooDeep(raw) => raw.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for LazyObject {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::from_raw(Box::deserialize(deserializer)?)
            .ok_or_else(|| serde::de::Error::custom("expected an object"))
    }
}

fn parse_field((name, json): (Cow<'_, str>, &str)) -> (String, Value) {
    (
        name.into_owned(),
        serde_json::from_str(json).unwrap_or_default(),
    )
}

/// Parses the entries of `managedFields` that hosts have written. The others are unused, and often larger than the rest of the object.
fn entries_of_hosts(json: &str) -> Option<Value> {
    let json = json.contains(MANAGER_STEM).then_some(json)?;
    ManagedFields
        .deserialize(&mut serde_json::Deserializer::from_str(json))
        .ok()
}

/// Parses an object from JSON, without `managedFields`.
///
/// # Errors
/// Fails if the text is not valid JSON.
pub(crate) fn without_managed_fields(text: &str) -> Result<Value, serde_json::Error> {
    let mut text = serde_json::Deserializer::from_str(text);
    let fields = Fields {
        depth: Depth::Object,
    };
    fields.deserialize(&mut text)
}

/// The position of a map within an object.
#[derive(Clone, Copy)]
enum Depth {
    Object,
    Metadata,
    /// An entry of managedFields.
    Manager,
}

/// A visitor that reads one map within an object.
#[derive(Clone, Copy)]
struct Fields {
    depth: Depth,
}

impl<'de> Visitor<'de> for Fields {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Value, A::Error> {
        let mut fields = Map::new();
        let mut is_foreign = false;
        while let Some(name) = map.next_key::<String>()? {
            let value = match (self.depth, name.as_str()) {
                _ if is_foreign => {
                    map.next_value::<IgnoredAny>()?;
                    continue;
                }
                (Depth::Object, METADATA) => map.next_value_seed(Self {
                    depth: Depth::Metadata,
                })?,
                (Depth::Metadata, MANAGED_FIELDS) => {
                    map.next_value::<IgnoredAny>()?;
                    continue;
                }
                _ => map.next_value()?,
            };
            if matches!(self.depth, Depth::Manager) && name == "manager" {
                is_foreign = !value
                    .as_str()
                    .is_some_and(field_manager::is_configurator_manager);
            }
            fields.insert(name, value);
        }
        Ok(fields.into())
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }
}

impl<'de> DeserializeSeed<'de> for Fields {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

/// Reads `managedFields`, and keeps the entries of hosts.
struct ManagedFields;

impl<'de> Visitor<'de> for ManagedFields {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of managers")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut entries: A) -> Result<Value, A::Error> {
        let mut kept = Vec::new();
        while let Some(entry) = entries.next_element_seed(Fields {
            depth: Depth::Manager,
        })? {
            let manager = entry.get("manager").and_then(Value::as_str);
            if manager.is_some_and(field_manager::is_configurator_manager) {
                kept.push(entry);
            }
        }
        Ok(kept.into())
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }
}

impl<'de> DeserializeSeed<'de> for ManagedFields {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl Resource for LazyObject {
    type DynamicType = ApiResource;
    type Scope = kube::core::DynamicResourceScope;

    fn group(resource: &ApiResource) -> Cow<'_, str> {
        resource.group.as_str().into()
    }

    fn version(resource: &ApiResource) -> Cow<'_, str> {
        resource.version.as_str().into()
    }

    fn kind(resource: &ApiResource) -> Cow<'_, str> {
        resource.kind.as_str().into()
    }

    fn api_version(resource: &ApiResource) -> Cow<'_, str> {
        resource.api_version.as_str().into()
    }

    fn plural(resource: &ApiResource) -> Cow<'_, str> {
        resource.plural.as_str().into()
    }

    fn meta(&self) -> &ObjectMeta {
        &self.meta
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.meta
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn escapes_and_spaces_do_not_hide_fields() {
        let text = r#" { "a\"b" : [1] , "metadata" : { "name" : "x\u0026y" , "uid" : 7 } } "#;
        let mut object = LazyObject::parse(Document::parse(text).unwrap()).unwrap();
        object.add_type_meta("v1", "Pod");
        assert_eq!((&*object.key().name, object.uid()), ("x&y", ""));
        let expected = json!({"apiVersion": "v1", "kind": "Pod", "a\"b": [1], "metadata": {"name": "x&y", "uid": 7}});
        assert_eq!(object.to_value(), expected);
        assert_eq!(object.document().unwrap().to_value(), expected);
    }

    #[test]
    fn a_deep_object_has_a_key_but_no_document() {
        let text = format!(
            r#"{{"spec":{}{},"metadata":{{"name":"a"}}}}"#,
            "[".repeat(500),
            "]".repeat(500)
        );
        let object: LazyObject = serde_json::from_str(&text).unwrap();
        assert_eq!((&*object.key().name, object.document()), ("a", None));
    }

    #[test]
    fn only_the_managed_fields_of_hosts_are_kept() {
        let object = json!({
            "apiVersion": "v1",
            "metadata": {
                "name": "web", "namespace": "shop", "uid": "u", "resourceVersion": "7", "labels": {"manager": "x"},
                "managedFields": [
                    {"manager": "kubectl", "fieldsV1": {"f:data": {}}},
                    {"fieldsV1": {"f:late": {}}, "manager": "ccfgr/pods"},
                    {"manager": "ccfgr/pods/status", "fieldsV1": {"f:status": {}}},
                    {"fieldsV1": {"f:nobody": {}}},
                ],
            },
            "managedFields": [{"manager": "a field of its own"}],
            "spec": {"metadata": {"managedFields": 1}},
        });
        let watched: LazyObject = serde_json::from_value(object.clone()).unwrap();
        let again: LazyObject = serde_json::from_str(&object.to_string()).unwrap();
        assert_eq!(watched.metadata(), again.metadata());
        let mut expected = object.clone();
        let managers = expected["metadata"]["managedFields"]
            .as_array_mut()
            .unwrap();
        managers.retain(|entry| {
            entry["manager"]
                .as_str()
                .is_some_and(field_manager::is_configurator_manager)
        });
        assert_eq!(managers.len(), 2);
        assert_eq!(*watched.metadata(), expected["metadata"]);
        let metadata = expected["metadata"].as_object_mut().unwrap();
        metadata.remove("managedFields");
        assert_eq!(watched.to_value(), expected);
        assert_eq!(
            without_managed_fields(&object.to_string()).unwrap(),
            expected
        );
        assert_eq!(watched.key().to_string(), "shop/web");
        assert_eq!(watched.label("manager").as_deref(), Some("x"));
        for text in [
            r#"{"metadata": {"managedFields": null}}"#,
            r#"{"metadata": null}"#,
        ] {
            assert!(serde_json::from_str::<LazyObject>(text).is_ok(), "{text}");
        }
        assert!(serde_json::from_str::<LazyObject>("[1]").is_err());
    }
}
