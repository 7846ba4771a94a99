//! Rules of `metadata` that hold for every kind, and the syntax of names, labels and keys.

use serde_json::Value;

pub(crate) use crate::names::label_key_error as qualified_name_error;
use crate::names::{LABEL, QUALIFIED, SUBDOMAIN, label_value_error};
use crate::{
    FieldError,
    format::{is_dns_label, is_dns_name},
};

/// The maximum total size of all annotations, in bytes.
const ANNOTATIONS_SIZE_MAX: usize = 256 << 10;

/// Validates the labels, annotations, finalizers and owner references of an object of any kind, including custom kinds.
///
/// Does not check the name, because its rules depend on the kind.
pub fn validate_metadata(object: &Value) -> Vec<FieldError> {
    let mut errors = Vec::new();
    let Some(metadata) = object.get("metadata") else {
        return errors;
    };
    validate_labels(metadata.get("labels"), "metadata.labels", &mut errors);
    let mut size = 0;
    for (key, value) in metadata
        .get("annotations")
        .and_then(Value::as_object)
        .into_iter()
        .flatten()
    {
        size += key.len() + value.as_str().map_or(0, str::len);
        let lower = key.to_lowercase();
        errors.extend(qualified_name_error(&lower).map(|detail| {
            FieldError::invalid("metadata.annotations", &key.as_str().into(), detail)
        }));
    }
    if size > ANNOTATIONS_SIZE_MAX {
        errors.push(FieldError::too_long(
            "metadata.annotations",
            ANNOTATIONS_SIZE_MAX as u64,
        ));
    }
    finalizers(metadata, &mut errors);
    owners(metadata, &mut errors);
    errors
}

fn finalizers(metadata: &Value, errors: &mut Vec<FieldError>) {
    let Some(list) = metadata.get("finalizers").and_then(Value::as_array) else {
        return;
    };
    let names = || list.iter().map(|name| name.as_str().unwrap_or_default());
    for (name, finalizer) in names().zip(list) {
        let mut details = Vec::from_iter(qualified_name_error(name));
        if name.is_empty() {
            details.push(QUALIFIED.to_owned());
        }
        errors.extend(
            details
                .into_iter()
                .map(|detail| FieldError::invalid("metadata.finalizers", finalizer, detail)),
        );
    }
    if names().any(|name| name == "orphan") && names().any(|name| name == "foregroundDeletion") {
        let value = Value::Array(list.clone());
        let detail = "finalizer orphan and foregroundDeletion cannot be both set";
        errors.push(FieldError::invalid("metadata.finalizers", &value, detail));
    }
    for (index, (name, finalizer)) in names().zip(list).enumerate() {
        let known =
            ["orphan", "foregroundDeletion", "kubernetes"].contains(&name) || name.contains('/');
        if !known {
            errors.push(FieldError::invalid(
                format!("metadata.finalizers[{index}]"),
                finalizer,
                "name is neither a standard finalizer name nor is it fully qualified",
            ));
        }
    }
}

fn owners(metadata: &Value, errors: &mut Vec<FieldError>) {
    let path = "metadata.ownerReferences";
    let Some(list) = metadata.get("ownerReferences").and_then(Value::as_array) else {
        return;
    };
    let mut controllers = Vec::new();
    for owner in list {
        let text = |field: &str| owner.get(field).and_then(Value::as_str).unwrap_or_default();
        for (field, detail) in [
            ("apiVersion", "version must not be empty"),
            ("kind", "must not be empty"),
            ("name", "must not be empty"),
            ("uid", "must not be empty"),
        ] {
            if text(field).is_empty() {
                errors.push(FieldError::invalid(
                    format!("{path}.{field}"),
                    &"".into(),
                    detail,
                ));
            }
        }
        if text("kind") == "Event" && matches!(text("apiVersion"), "v1" | "events.k8s.io/v1") {
            let group = text("apiVersion")
                .rsplit_once('/')
                .map_or("", |(group, _)| group);
            let detail = format!("{group}/v1, Kind=Event is disallowed from being an owner");
            errors.push(FieldError::invalid(path, owner, detail));
        }
        if owner.get("controller") == Some(&Value::Bool(true)) {
            controllers.push(text("name"));
        }
    }
    if let [first, second, ..] = controllers.as_slice() {
        let detail = format!(
            "Only one reference can have Controller set to true. Found \"true\" in references for {first} and {second}"
        );
        errors.push(FieldError::invalid(
            path,
            &Value::Array(list.clone()),
            detail,
        ));
    }
}

/// Converts the `metadata` of an object of any kind to the form that an API server stores, without nulls, empty maps or empty lists.
pub fn canonicalize_metadata(metadata: &mut Value) {
    crate::builtin::object_meta().canonicalize(metadata);
}

/// Checks a map of labels.
pub(crate) fn validate_labels(map: Option<&Value>, path: &str, errors: &mut Vec<FieldError>) {
    for (key, value) in map.and_then(Value::as_object).into_iter().flatten() {
        errors.extend(
            qualified_name_error(key)
                .map(|detail| FieldError::invalid(path, &key.as_str().into(), detail)),
        );
        errors.extend(
            label_value_error(value.as_str().unwrap_or_default())
                .map(|detail| FieldError::invalid(path, value, detail)),
        );
    }
}

/// Returns the reason why a DNS label is invalid, if any.
pub(crate) fn dns_label_error(text: &str) -> Option<String> {
    if text.len() > 63 {
        return Some("must be no more than 63 bytes".to_owned());
    }
    (!is_dns_label(text)).then(|| LABEL.to_owned())
}

/// Returns the reason why a DNS-1035 label is invalid, if any. Such a label must start with a letter.
pub(crate) fn dns_1035_label_error(text: &str) -> Option<String> {
    if text.len() > 63 {
        return Some("must be no more than 63 bytes".to_owned());
    }
    (!is_dns_label(text) || text.starts_with(|first: char| first.is_ascii_digit())).then(|| {
        "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an \
         alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')"
            .to_owned()
    })
}

/// Returns the reason why a DNS subdomain is invalid, if any.
pub(crate) fn dns_name_error(text: &str) -> Option<String> {
    (!is_dns_name(text)).then(|| SUBDOMAIN.to_owned())
}

/// Returns the reason why a ConfigMap or Secret key is invalid, if any.
pub(crate) fn config_key_error(text: &str) -> Option<String> {
    if text.len() > 253 {
        return Some("must be no more than 253 bytes".to_owned());
    }
    let is_allowed = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.');
    if text.is_empty() || !text.bytes().all(is_allowed) {
        return Some(
            "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or \
             'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"
                .to_owned(),
        );
    }
    match text {
        "." => Some("must not be '.'".to_owned()),
        ".." => Some("must not be '..'".to_owned()),
        _ if text.starts_with("..") => Some("must not start with '..'".to_owned()),
        _ => None,
    }
}
