//! Lists of objects, such as `List` and `ConfigMapList`.

use serde_json::Value;

/// A bound on the text that every item inherits. Any valid kind and API version fit.
const MAX_TYPE_BYTES: usize = 400;

/// Returns the objects of a document: the document itself, or the items of a list and of the lists in it.
pub fn objects(mut document: Value) -> Vec<Value> {
    match take_items(&mut document) {
        Some(items) => items.into_iter().flat_map(objects).collect(),
        None if document.is_null() => Vec::new(),
        None => vec![document],
    }
}

/// Takes the items out of a list, or returns `None` for any other document. The items of a typed list may omit their kind and API version.
///
/// kubectl takes every document with `items` for a list. Here, a named object keeps items that are not Kubernetes objects.
pub fn take_items(document: &mut Value) -> Option<Vec<Value>> {
    let kind = document.get("kind")?.as_str()?;
    let items = match document.get("items")? {
        Value::Array(items) => items.as_slice(),
        Value::Null => &[],
        _ => return None,
    };
    let has_objects = items
        .iter()
        .any(|item| item.pointer("/metadata/name").is_some());
    if kind != "List" && !has_objects && document.pointer("/metadata/name").is_some() {
        return None;
    }
    let kind = kind.strip_suffix("List").unwrap_or(kind).to_owned();
    let api_version = document.get("apiVersion").and_then(Value::as_str);
    let api_version = api_version.unwrap_or_default().to_owned();
    let items = document.get_mut("items")?.as_array_mut();
    let mut items = items.map(std::mem::take).unwrap_or_default();
    if !kind.is_empty() && kind.len() + api_version.len() <= MAX_TYPE_BYTES {
        for item in items.iter_mut().filter_map(Value::as_object_mut) {
            item.entry("kind").or_insert_with(|| kind.as_str().into());
            item.entry("apiVersion")
                .or_insert_with(|| api_version.as_str().into());
        }
    }
    Some(items)
}
