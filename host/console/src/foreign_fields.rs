//! Finds the fields of a member that a client other than its set has written, from `metadata.managedFields`.

use configurator_core::time::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use serde_json::{Map, Value};

/// A field that another client has changed or added.
pub(crate) struct ForeignField<'a> {
    pub path: String,
    pub value: &'a Value,
    pub manager: &'a str,
    /// The time of the manager's last write.
    pub time: Option<Timestamp>,
}

/// Omits the status, and the fields that the manager `own` shares, because those have its value.
pub(crate) fn foreign_fields<'a>(
    manifest: &'a Value,
    entries: &'a [ManagedFieldsEntry],
    own: &str,
) -> Vec<ForeignField<'a>> {
    let mut all = Vec::new();
    for entry in entries
        .iter()
        .filter(|entry| entry.subresource.as_deref() != Some("status"))
    {
        let mut open = Vec::from_iter(
            entry
                .fields_v1
                .iter()
                .map(|fields| (String::new(), &fields.0, manifest)),
        );
        while let Some((path, Value::Object(fields), value)) = open.pop() {
            open.extend(fields.iter().filter_map(|(key, below)| {
                let (name, value) = child(value, key)?;
                Some((format!("{path}/{name}"), below, value))
            }));
            if fields.is_empty() {
                let time = entry
                    .time
                    .as_ref()
                    .map(|time| Timestamp::from_millis(time.0.as_millisecond()));
                all.push(ForeignField {
                    path,
                    value,
                    manager: entry.manager.as_deref().unwrap_or_default(),
                    time,
                });
            }
        }
    }
    all.sort_by(|one, other| one.path.cmp(&other.path));
    let (owned, mut foreign): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|field| field.manager == own);
    foreign.retain(|field| {
        owned
            .binary_search_by(|owned| owned.path.cmp(&field.path))
            .is_err()
    });
    foreign
}

/// Resolves one key of the format FieldsV1 to a name or an index, and its value.
fn child<'a>(parent: &'a Value, key: &str) -> Option<(String, &'a Value)> {
    let index = match key.split_once(':')? {
        ("f", name) => return Some((name.to_owned(), parent.get(name)?)),
        ("k", keys) => {
            let keys: Map<String, Value> = serde_json::from_str(keys).ok()?;
            parent.as_array()?.iter().position(|item| {
                keys.iter()
                    .all(|(name, value)| item.get(name) == Some(value))
            })?
        }
        ("v", value) => {
            let value: Value = serde_json::from_str(value).ok()?;
            parent.as_array()?.iter().position(|item| *item == value)?
        }
        (_, index) => index.parse().ok()?,
    };
    Some((index.to_string(), parent.get(index)?))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_fields_that_the_set_does_not_share_are_foreign() {
        let manifest = json!({"same": 1, "list": [{"name": "a"}, {"name": "b", "size": 2}], "tags": [7], "status": 3});
        let edited = json!({"f:same": {}, "f:list": {r#"k:{"name":"b"}"#: {".": {}, "f:size": {}}}, "f:tags": {"v:7": {}}});
        let entries = json!([
            {"manager": "set", "fieldsV1": {"f:same": {}}},
            {"manager": "edit", "fieldsV1": edited},
            {"manager": "kubelet", "subresource": "status", "fieldsV1": {"f:status": {}}},
        ]);
        let entries: Vec<ManagedFieldsEntry> = serde_json::from_value(entries).unwrap();
        let found = foreign_fields(&manifest, &entries, "set");
        let found = found
            .iter()
            .map(|field| format!("{} {} {}", field.manager, field.path, field.value));
        assert_eq!(
            Vec::from_iter(found),
            ["edit /list/1/size 2", "edit /tags/0 7"]
        );
    }
}
