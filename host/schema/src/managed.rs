//! Field ownership, as recorded in `metadata.managedFields`.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde_json::{Map, Value, json};
use thiserror::Error;

use crate::{
    Schema,
    field_set::{FieldSet, FieldSetError},
};

/// The maximum number of `Update` entries. A write merges excess entries, oldest first, into one named `ancient-changes`.
const UPDATE_MANAGERS_MAX: usize = 10;

/// The manager, API version, subresource and time of a write.
#[derive(Clone, Copy, Debug)]
pub struct Writer<'a> {
    /// The field manager's name.
    pub manager: &'a str,
    /// The version of the request, such as `apps/v1`.
    pub api_version: &'a str,
    /// The subresource, such as `status`. Empty for the object itself.
    pub subresource: &'a str,
    /// The time for `managedFields[].time`, which is truncated to seconds.
    pub now: Timestamp,
}

/// Records a create, update or patch in `after.metadata.managedFields`, with the operation `Update`.
///
/// `before` is the stored object, or `None` for a create. `after` must be complete, with defaults and system fields set. The writer takes
/// ownership of the fields that it adds or changes. All other managers lose the fields that it changes or removes. This function honors the
/// entries that a client sends in `after` if they are well-formed and the write is not to a subresource. A single empty entry, `[{}]`,
/// resets the entries. After a reset, the server does not track the object's fields until the next apply.
pub fn record_update(
    schema: &Schema,
    before: Option<&Value>,
    after: &mut Value,
    writer: Writer<'_>,
) {
    let metadata = after.get_mut("metadata").and_then(Value::as_object_mut);
    let sent_fields = metadata.and_then(|metadata| metadata.remove("managedFields"));
    let stored = before.and_then(managed_fields);
    let reset = writer.subresource.is_empty() && sent_fields.as_ref().is_some_and(is_reset);
    let mut managed = if reset {
        ManagedFields::default()
    } else {
        let sent_fields = if writer.subresource.is_empty() {
            sent_fields
                .as_ref()
                .and_then(|s| ManagedFields::read(s).ok())
        } else {
            None
        };
        match sent_fields.filter(|m| !m.entries.is_empty()) {
            Some(managed) => managed,
            None => stored
                .and_then(|s| ManagedFields::read(s).ok())
                .unwrap_or_default(),
        }
    };
    if before.is_some() && managed.entries.is_empty() {
        return;
    }
    managed.update(schema, before, after, EntryId::update(writer), writer.now);
    managed.cap_updates();
    set_managed_fields(after, managed.to_value());
}

/// Returns the fields owned by the managers that satisfy `predicate`, across all operations and subresources. Ignores malformed entries.
///
/// `managed_fields` is the value of `metadata.managedFields`. The running time is proportional to its size.
pub fn fields_of(managed_fields: &Value, predicate: impl Fn(&str) -> bool) -> FieldSet {
    let mut set = FieldSet::default();
    for entry in managed_fields.as_array().into_iter().flatten() {
        let manager = entry
            .get("manager")
            .and_then(Value::as_str)
            .unwrap_or_default();
        if predicate(manager)
            && let Some(Ok(fields)) = entry.get("fieldsV1").map(FieldSet::from_value)
        {
            set = set.union(&fields);
        }
    }
    set
}

/// The reason why `metadata.managedFields` is unreadable.
#[derive(Debug, Error)]
pub(crate) enum ManagedError {
    #[error("managedFields is not a list of objects")]
    NotAList,
    #[error("metadata.managedFields[{0}].{1}: invalid or missing")]
    Entry(usize, &'static str),
    #[error(transparent)]
    Fields(#[from] FieldSetError),
}

/// The identity of an entry. IDs sort updates before applies, and then by manager, version and subresource.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct EntryId {
    pub apply: bool,
    pub manager: String,
    /// The API version. Empty for applies, because a manager has one apply entry regardless of the version.
    version: String,
    pub subresource: String,
}

impl EntryId {
    pub(crate) fn update(writer: Writer<'_>) -> EntryId {
        EntryId {
            apply: false,
            manager: writer.manager.to_owned(),
            version: writer.api_version.to_owned(),
            subresource: writer.subresource.to_owned(),
        }
    }

    pub(crate) fn apply(writer: Writer<'_>) -> EntryId {
        EntryId {
            apply: true,
            version: String::new(),
            ..EntryId::update(writer)
        }
    }

    /// Formats the manager as it appears in conflict messages.
    pub(crate) fn format_manager(&self, api_version: &str) -> String {
        let mut text = format!("{:?}", self.manager);
        if !self.subresource.is_empty() {
            text.push_str(&format!(" with subresource {:?}", self.subresource));
        }
        if !self.apply {
            text.push_str(&format!(" using {api_version}"));
        }
        text
    }
}

/// One manager's fields.
#[derive(Clone, Debug)]
pub(crate) struct ManagerEntry {
    pub api_version: String,
    pub time: Option<String>,
    pub fields: FieldSet,
}

/// All entries of an object.
#[derive(Clone, Debug, Default)]
pub(crate) struct ManagedFields {
    pub entries: BTreeMap<EntryId, ManagerEntry>,
}

impl ManagedFields {
    pub(crate) fn read(value: &Value) -> Result<ManagedFields, ManagedError> {
        let Value::Array(list) = value else {
            return Err(ManagedError::NotAList);
        };
        let mut managed = ManagedFields::default();
        for (index, entry) in list.iter().enumerate() {
            let text = |name: &str| {
                entry
                    .get(name)
                    .and_then(Value::as_str)
                    .unwrap_or_default()
                    .to_owned()
            };
            let apply = match text("operation").as_str() {
                "Apply" => true,
                "Update" => false,
                _ => return Err(ManagedError::Entry(index, "operation")),
            };
            let api_version = text("apiVersion");
            if api_version.is_empty() {
                return Err(ManagedError::Entry(index, "apiVersion"));
            }
            if text("fieldsType") != "FieldsV1" {
                return Err(ManagedError::Entry(index, "fieldsType"));
            }
            let fields = entry
                .get("fieldsV1")
                .map(FieldSet::from_value)
                .transpose()?
                .unwrap_or_default();
            let id = EntryId {
                apply,
                manager: text("manager"),
                version: if apply {
                    String::new()
                } else {
                    api_version.clone()
                },
                subresource: text("subresource"),
            };
            let time = entry.get("time").and_then(Value::as_str).map(str::to_owned);
            managed.entries.insert(
                id,
                ManagerEntry {
                    api_version,
                    time,
                    fields,
                },
            );
        }
        Ok(managed)
    }

    /// Serializes the entries. Returns `None` if the list would be empty.
    pub(crate) fn to_value(&self) -> Option<Value> {
        let mut sorted: Vec<(&EntryId, &ManagerEntry)> = self.entries.iter().collect();
        sorted.sort_by(|(a, owned_a), (b, owned_b)| {
            (
                !a.apply,
                sort_time(owned_a),
                &a.manager,
                &owned_a.api_version,
                &a.subresource,
            )
                .cmp(&(
                    !b.apply,
                    sort_time(owned_b),
                    &b.manager,
                    &owned_b.api_version,
                    &b.subresource,
                ))
        });
        let list: Vec<Value> = sorted
            .into_iter()
            .map(|(id, owned)| {
                let mut entry = Map::new();
                entry.insert("manager".to_owned(), Value::String(id.manager.clone()));
                entry.insert(
                    "operation".to_owned(),
                    Value::from(if id.apply { "Apply" } else { "Update" }),
                );
                entry.insert(
                    "apiVersion".to_owned(),
                    Value::String(owned.api_version.clone()),
                );
                if let Some(time) = &owned.time {
                    entry.insert("time".to_owned(), Value::String(time.clone()));
                }
                entry.insert("fieldsType".to_owned(), Value::from("FieldsV1"));
                entry.insert("fieldsV1".to_owned(), owned.fields.to_value());
                if !id.subresource.is_empty() {
                    entry.insert(
                        "subresource".to_owned(),
                        Value::String(id.subresource.clone()),
                    );
                }
                Value::Object(entry)
            })
            .collect();
        (!list.is_empty()).then_some(Value::Array(list))
    }

    /// Attributes the changes between two versions of an object to `id`.
    pub(crate) fn update(
        &mut self,
        schema: &Schema,
        before: Option<&Value>,
        after: &Value,
        id: EntryId,
        now: Timestamp,
    ) {
        let empty = schema.empty_object_for(after);
        let comparison = schema.root.compare(before.unwrap_or(&empty), after);
        let mut touched = comparison.added.union(&comparison.modified);
        if schema.builtin && id.subresource.is_empty() {
            // Only writes to the status subresource change the status. The server sets the initial status.
            touched = touched.without_field("status");
        }
        let version = id.version.clone();
        let is_scale = id.subresource == "scale";
        for owned in self.entries.values_mut() {
            // The writer's own entry gets the fields back below.
            owned.fields.subtract(&comparison.removed);
            owned.fields.subtract(&touched);
        }
        let gained = touched.difference(system_fields());
        if !gained.is_empty() {
            let entry = self.entries.entry(id).or_insert_with(|| ManagerEntry {
                api_version: version,
                time: None,
                fields: FieldSet::default(),
            });
            entry.fields = entry.fields.union(&gained);
            // Kubernetes servers record no time for writes through the `scale` subresource.
            entry.time = (!is_scale).then(|| format_time(now));
        }
        self.drop_empty();
    }

    pub(crate) fn drop_empty(&mut self) {
        self.entries.retain(|_, owned| !owned.fields.is_empty());
    }

    /// Merges the oldest `Update` entries until their number is within the limit.
    fn cap_updates(&mut self) {
        let mut updates: Vec<(String, EntryId)> = self
            .entries
            .iter()
            .filter(|(id, _)| !id.apply)
            .map(|(id, owned)| (sort_time(owned).to_owned(), id.clone()))
            .collect();
        let mut count = updates.len();
        if count <= UPDATE_MANAGERS_MAX {
            return;
        }
        updates.sort();
        let mut first: BTreeMap<String, EntryId> = BTreeMap::new();
        for (_, id) in updates {
            if count <= UPDATE_MANAGERS_MAX {
                return;
            }
            let Some(oldest) = first.get(&id.version).cloned() else {
                first.insert(id.version.clone(), id);
                continue;
            };
            let bucket = EntryId {
                apply: false,
                manager: "ancient-changes".to_owned(),
                version: id.version.clone(),
                subresource: String::new(),
            };
            if !self.entries.contains_key(&bucket)
                && let Some(owned) = self.entries.remove(&oldest)
            {
                self.entries.insert(bucket.clone(), owned);
                first.insert(id.version.clone(), bucket.clone());
            }
            // The bucket (the `ancient-changes` entry) can sort after another entry. Never merge the bucket into itself.
            let source = if id == bucket { oldest } else { id };
            if let Some(merged) = self.entries.remove(&source)
                && let Some(owned) = self.entries.get_mut(&bucket)
            {
                owned.fields = owned.fields.union(&merged.fields);
                owned.time = owned.time.take().max(merged.time);
                count -= 1;
            }
        }
    }
}

impl Schema {
    /// Returns the empty object that serves as the previous version of a new object. For a built-in kind, the result contains empty nested
    /// objects such as `spec`, so no manager gains ownership of `spec` itself.
    fn empty_object_for(&self, after: &Value) -> Value {
        let mut object = Map::new();
        object.insert("metadata".to_owned(), json!({}));
        if self.builtin {
            if after.get("rules").is_some_and(Value::is_null) {
                object.insert("rules".to_owned(), Value::Null);
            }
            for name in [
                "eventTime",
                "firstTimestamp",
                "lastTimestamp",
                "deprecatedFirstTimestamp",
                "deprecatedLastTimestamp",
                "reportingComponent",
                "reportingInstance",
            ] {
                if let Some(value) = after.get(name).filter(|v| v.is_null() || **v == "") {
                    object.insert(name.to_owned(), value.clone());
                }
            }
            for name in ["involvedObject", "regarding", "source", "deprecatedSource"] {
                if after.get(name).is_some_and(Value::is_object) {
                    object.insert(name.to_owned(), json!({}));
                }
            }
            for name in ["spec", "status"] {
                if after.get(name).is_some_and(Value::is_object)
                    && self.root.property(name).is_some()
                {
                    object.insert(name.to_owned(), json!({}));
                }
            }
            if let Some(spec) = object.get_mut("spec") {
                let after = after.get("spec").unwrap_or(&Value::Null);
                insert_empty_template(after, spec);
                if after.get("policyTypes").is_some() {
                    insert(spec, "podSelector", json!({}));
                }
                if after.get("serviceName").is_some() {
                    insert(spec, "serviceName", json!(""));
                }
                if after.get("containers").is_some() {
                    insert(spec, "containers", Value::Null);
                }
                // The server sets the `spec.finalizers` of a Namespace.
                if let Some(finalizers) = after.get("finalizers") {
                    insert(spec, "finalizers", finalizers.clone());
                }
                if let Some(job) = after.get("jobTemplate") {
                    let mut inner = json!({});
                    insert_empty_template(job.get("spec").unwrap_or(&Value::Null), &mut inner);
                    insert(spec, "jobTemplate", json!({"metadata": {}, "spec": inner}));
                }
                for name in [
                    "strategy",
                    "updateStrategy",
                    "resources",
                    "scaleTargetRef",
                    "names",
                    "priorityLevelConfiguration",
                ] {
                    if after.get(name).is_some() {
                        insert(spec, name, json!({}));
                    }
                }
            }
        }
        Value::Object(object)
    }
}

fn insert_empty_template(after: &Value, spec: &mut Value) {
    if after.get("template").is_some() {
        insert(
            spec,
            "template",
            json!({"metadata": {}, "spec": {"containers": null}}),
        );
    }
}

fn insert(object: &mut Value, name: &str, value: Value) {
    if let Value::Object(map) = object {
        map.insert(name.to_owned(), value);
    }
}

/// Fields that belong to the system, and that no manager owns.
pub(crate) fn system_fields() -> &'static FieldSet {
    static FIELDS: std::sync::OnceLock<FieldSet> = std::sync::OnceLock::new();
    FIELDS.get_or_init(|| {
        let mut set = FieldSet::default();
        for top in ["apiVersion", "kind", "metadata"] {
            set.insert(&[top]);
        }
        for field in [
            "name",
            "namespace",
            "creationTimestamp",
            "selfLink",
            "uid",
            "clusterName",
            "generation",
            "managedFields",
            "resourceVersion",
        ] {
            set.insert(&["metadata", field]);
        }
        set
    })
}

/// Formats the time of an entry in RFC 3339, in whole seconds and UTC.
pub(crate) fn format_time(now: Timestamp) -> String {
    now.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

/// The value of `metadata.managedFields`.
pub(crate) fn managed_fields(object: &Value) -> Option<&Value> {
    object.get("metadata")?.get("managedFields")
}

/// Replaces `metadata.managedFields`. `None` removes it.
pub(crate) fn set_managed_fields(object: &mut Value, value: Option<Value>) {
    let Some(Value::Object(metadata)) = object.get_mut("metadata") else {
        return;
    };
    match value {
        Some(value) => {
            metadata.insert("managedFields".to_owned(), value);
        }
        None => {
            metadata.remove("managedFields");
        }
    }
}

fn is_reset(value: &Value) -> bool {
    matches!(value.as_array().map(Vec::as_slice), Some([Value::Object(entry)]) if entry.is_empty())
}

/// Returns the time of an entry as a sort key. UTC times in whole seconds sort correctly as text.
fn sort_time(owned: &ManagerEntry) -> &str {
    owned.time.as_deref().unwrap_or_default()
}
