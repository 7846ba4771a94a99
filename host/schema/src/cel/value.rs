//! Converts JSON to CEL values according to the schema.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock},
};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use cel::{
    Context, Program, Value as CelValue,
    objects::{Key, Map},
};
use serde_json::Value;

use crate::schema::{Kind, Node, any_node};

/// Converts a value to CEL. In the root object's metadata, only `name` and `generateName` are visible.
pub(super) fn convert(node: &Node, value: &Value, root: bool) -> CelValue {
    match value {
        Value::Null => CelValue::Null,
        Value::Bool(b) => CelValue::Bool(*b),
        Value::Number(n) => match n.as_i64() {
            Some(i) if node.kind != Kind::Number => CelValue::Int(i),
            _ => CelValue::Float(n.as_f64().unwrap_or(f64::NAN)),
        },
        Value::String(text) => string(node, text),
        Value::Array(items) => CelValue::List(Arc::new(
            items
                .iter()
                .map(|item| convert(node.item(), item, false))
                .collect(),
        )),
        Value::Object(map) => {
            let mut entries: HashMap<Key, CelValue> = HashMap::with_capacity(map.len());
            for (name, value) in map {
                let declared = node.property(name);
                let inner = declared.map_or_else(
                    || node.additional.as_deref().unwrap_or_else(|| any_node()),
                    AsRef::as_ref,
                );
                if value.is_null() && (declared.is_some() || !inner.nullable) {
                    continue;
                }
                let converted = if root && name == "metadata" {
                    let names = |v: &Value| {
                        v.as_object().map(|m| {
                            m.iter()
                                .filter(|(n, _)| *n == "name" || *n == "generateName")
                                .map(|(n, v)| (n.clone(), v.clone()))
                                .collect()
                        })
                    };
                    convert(
                        inner,
                        &Value::Object(names(value).unwrap_or_default()),
                        false,
                    )
                } else {
                    convert(inner, value, false)
                };
                let key = if declared.is_some() {
                    escape(name)
                } else {
                    name.clone()
                };
                // A rule may name a reserved word, such as `namespace`, without escaping it. Copying nested values could take exponential time.
                if key != *name && !value.is_object() && !value.is_array() {
                    entries.insert(Key::String(Arc::new(name.clone())), converted.clone());
                }
                entries.insert(Key::String(Arc::new(key)), converted);
            }
            CelValue::Map(Map {
                map: Arc::new(entries),
            })
        }
    }
}

/// Converts a string. Some formats, such as `date-time`, convert to another CEL type.
fn string(node: &Node, text: &str) -> CelValue {
    static TIMESTAMP: OnceLock<Option<Program>> = OnceLock::new();
    static DURATION: OnceLock<Option<Program>> = OnceLock::new();
    let plain = || CelValue::String(Arc::new(text.to_owned()));
    let program = match node.checks.as_ref().and_then(|c| c.format.as_deref()) {
        Some("date-time") => TIMESTAMP.get_or_init(|| Program::compile("timestamp(text)").ok()),
        Some("date") => {
            let day = format!("{text}T00:00:00Z");
            return call(
                TIMESTAMP.get_or_init(|| Program::compile("timestamp(text)").ok()),
                &day,
            )
            .unwrap_or_else(plain);
        }
        Some("duration") => DURATION.get_or_init(|| Program::compile("duration(text)").ok()),
        Some("byte") => {
            let decoded = BASE64_STANDARD.decode(text);
            return decoded.map_or_else(|_| plain(), |bytes| CelValue::Bytes(Arc::new(bytes)));
        }
        _ => return plain(),
    };
    call(program, text).unwrap_or_else(plain)
}

fn call(program: &Option<Program>, text: &str) -> Option<CelValue> {
    let mut context = Context::default();
    context.add_variable_from_value("text", text);
    program.as_ref()?.execute(&context).ok()
}

/// Returns the name by which a rule refers to a field. Escapes characters and reserved words that CEL identifiers cannot use.
pub(crate) fn escape(name: &str) -> String {
    const RESERVED: [&str; 21] = [
        "true",
        "false",
        "null",
        "in",
        "as",
        "break",
        "const",
        "continue",
        "else",
        "for",
        "function",
        "if",
        "import",
        "let",
        "loop",
        "package",
        "namespace",
        "return",
        "var",
        "void",
        "while",
    ];
    if RESERVED.contains(&name) {
        return format!("__{name}__");
    }
    if !name.contains(['-', '.', '/']) && !name.contains("__") {
        return name.to_owned();
    }
    name.replace("__", "\0")
        .replace('.', "__dot__")
        .replace('-', "__dash__")
        .replace('/', "__slash__")
        .replace('\0', "__underscores__")
}
