//! Mends the apply of a custom object that a server has refused because of a null.
//!
//! Server-side apply stores a null where a client applies one, and also where a map loses its last key. The schema then refuses it, unless
//! the field is nullable or has a default. Only the server knows which, so the host mends exactly what it has refused.

use std::collections::BTreeSet;

use serde_json::Value;

/// The way to get an apply accepted.
#[derive(Debug, PartialEq, Eq)]
pub enum Remedy {
    /// Apply this body instead. It lacks the refused nulls.
    Replace(Value),
    /// Apply this body first. It lacks the emptied maps, so that the next apply adds them anew.
    Precede(Value),
}

/// Returns whether a cause in a server's refusal says that a null has the wrong type.
#[must_use]
pub fn is_about_null(cause: &str) -> bool {
    cause.contains(" in body must be of type ") && cause.ends_with(r#": "null""#)
}

/// Returns the remedy for a body whose `refused` fields were null, or `None` if the body explains none of them.
#[must_use]
pub fn remedy(body: &Value, refused: &[String]) -> Option<Remedy> {
    let refused = BTreeSet::from_iter(refused.iter().map(|field| without_indexes(field)));
    let without = |unwanted: Unwanted| {
        let mut body = body.clone();
        remove(&mut body, "", &refused, unwanted).then_some(body)
    };
    (without(Unwanted::Nulls).map(Remedy::Replace))
        .or_else(|| without(Unwanted::EmptyMaps).map(Remedy::Precede))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Unwanted {
    Nulls,
    /// Also the maps that become empty without them.
    EmptyMaps,
}

/// Removes the unwanted values at the refused paths, and returns whether there were any.
fn remove(value: &mut Value, path: &str, refused: &BTreeSet<String>, unwanted: Unwanted) -> bool {
    let mut has_removed = false;
    match value {
        Value::Object(fields) => fields.retain(|name, field| {
            let path = format!("{path}.{}", without_indexes(name));
            let path = path.strip_prefix('.').unwrap_or(&path);
            let has_shrunk = remove(field, path, refused, unwanted);
            let is_unwanted = match (unwanted, &*field) {
                (Unwanted::Nulls, Value::Null) => refused.contains(path),
                (Unwanted::EmptyMaps, Value::Object(fields)) => {
                    fields.is_empty() && (has_shrunk || refused.contains(path))
                }
                _ => false,
            };
            has_removed |= has_shrunk || is_unwanted;
            !is_unwanted
        }),
        Value::Array(items) => {
            for item in items {
                has_removed |= remove(item, &format!("{path}[]"), refused, unwanted);
            }
        }
        _ => {}
    }
    has_removed
}

/// The server counts the items of other managers too, and all items of a list have one schema.
fn without_indexes(path: &str) -> String {
    let parts = path.split_inclusive('[').enumerate();
    parts
        .map(|(index, part)| match index {
            0 => part,
            _ => part.trim_start_matches(|character: char| character.is_ascii_digit()),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_what_the_server_has_refused_changes() {
        let body = json!({"spec": {
            "hosts": null, "nullable": null, "selector": {}, "deep": {"nodes": {}},
            "ports": [{"name": null, "port": 1}, null], "labels": {"a.b/c": null},
        }});
        let of = |refused: &str| {
            remedy(
                &body,
                &Vec::from_iter(refused.split(' ').map(str::to_owned)),
            )
        };
        let without_nulls = json!({"spec": {
            "nullable": null, "selector": {}, "deep": {"nodes": {}}, "ports": [{"port": 1}, null], "labels": {},
        }});
        assert_eq!(
            of("spec.hosts spec.ports[3].name spec.labels.a.b/c spec.deep.nodes"),
            Some(Remedy::Replace(without_nulls))
        );
        let mut without_map = body.clone();
        without_map["spec"].as_object_mut().unwrap().remove("deep");
        assert_eq!(of("spec.deep.nodes"), Some(Remedy::Precede(without_map)));
        assert_eq!(of("spec.ports[1] spec.other"), None);
    }
}
