//! Removes fields that a schema does not declare.

use serde_json::Value;

use crate::schema::Node;

/// The maximum total size in bytes of the recorded paths. Pruning records the first path even if it is longer.
const MAX_PATH_BYTES: usize = 16 << 10;

/// The paths of removed fields. Their size is bounded, because all paths together can be far longer than the document itself.
#[derive(Default)]
pub(crate) struct UnknownFields {
    pub(crate) paths: Vec<String>,
    bytes: usize,
}

impl UnknownFields {
    fn record(&mut self, path: &str) {
        if self.paths.is_empty() || self.bytes + path.len() <= MAX_PATH_BYTES {
            self.bytes += path.len();
            self.paths.push(path.to_owned());
        }
    }
}

impl Node {
    /// Removes unknown fields and records their paths. `path` is the path of `value`. The function restores `path` before it returns.
    pub(crate) fn prune(&self, value: &mut Value, path: &mut String, unknown: &mut UnknownFields) {
        let length = path.len();
        match value {
            Value::Object(map) => {
                let open = self.preserve_unknown || self.additional.is_some();
                map.retain(|name, inner| {
                    if !path.is_empty() {
                        path.push('.');
                    }
                    path.push_str(name);
                    let keep = match self.field(name) {
                        Some(node) => {
                            node.prune(inner, path, unknown);
                            true
                        }
                        None if open || (self.embedded && is_header(name)) => true,
                        None => {
                            unknown.record(path);
                            false
                        }
                    };
                    path.truncate(length);
                    keep
                });
            }
            Value::Array(items) => {
                let Some(node) = &self.items else { return };
                for (index, item) in items.iter_mut().enumerate() {
                    path.push_str(&format!("[{index}]"));
                    node.prune(item, path, unknown);
                    path.truncate(length);
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }
}

/// Returns whether this is one of the fields that every Kubernetes object has.
fn is_header(name: &str) -> bool {
    matches!(name, "apiVersion" | "kind" | "metadata")
}

#[cfg(test)]
mod tests {
    use serde_json::{Map, json};

    use super::*;
    use crate::builtin;

    #[test]
    fn the_recorded_paths_are_bounded() {
        let schema = builtin("", "v1", "ConfigMap").expect("a known kind");
        let unknown: Map<String, Value> = (0..100_000)
            .map(|number| (format!("unknown{number}"), json!(1)))
            .collect();
        let mut object = Value::Object(unknown);
        let paths = schema.prune(&mut object);
        assert_eq!(object, json!({}));
        assert!(paths.iter().map(String::len).sum::<usize>() <= MAX_PATH_BYTES);
        // Pruning always records the first path, regardless of its length, so that strict validation rejects the object.
        let mut object = json!({"x".repeat(MAX_PATH_BYTES + 1): 1});
        assert_eq!(schema.prune(&mut object).len(), 1);
    }
}
