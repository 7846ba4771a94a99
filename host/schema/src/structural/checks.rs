//! The constraints that a schema places on values, such as bounds, lengths and patterns.

use std::sync::Arc;

use regex::RegexBuilder;
use serde_json::{Map, Value};

use super::{Reader, join, junctors::Junctors};
use crate::{
    FieldError,
    schema::Node,
    validate::{Bound, Checks},
};

/// The maximum size of one compiled pattern, in bytes.
const PATTERN_SIZE_MAX: usize = 1 << 20;

impl Reader {
    pub(super) fn checks(
        &mut self,
        map: &Map<String, Value>,
        path: &str,
        junctors: &Junctors,
        depth: usize,
        owner: &Node,
    ) -> Checks {
        let number = |name: &str| map.get(name).and_then(|v| v.as_number().cloned());
        let count = |name: &str| map.get(name).and_then(Value::as_u64);
        let flag = |name: &str| map.get(name).and_then(Value::as_bool).unwrap_or(false);
        let bound = |name: &str, exclusive: &str| {
            number(name).map(|limit| Bound {
                limit,
                exclusive: flag(exclusive),
            })
        };
        let mut checks = Checks {
            required: map
                .get("required")
                .and_then(Value::as_array)
                .into_iter()
                .flatten()
                .filter_map(Value::as_str)
                .map(Box::from)
                .collect(),
            allowed: map.get("enum").and_then(Value::as_array).cloned(),
            minimum: bound("minimum", "exclusiveMinimum"),
            maximum: bound("maximum", "exclusiveMaximum"),
            multiple_of: map
                .get("multipleOf")
                .and_then(Value::as_f64)
                .filter(|f| *f > 0.0),
            min_length: count("minLength"),
            max_length: count("maxLength"),
            pattern: None,
            min_items: count("minItems"),
            max_items: count("maxItems"),
            min_properties: count("minProperties"),
            max_properties: match map.get("additionalProperties") {
                Some(Value::Bool(false)) if owner.properties.is_empty() => Some(0),
                _ => count("maxProperties"),
            },
            format: map.get("format").and_then(Value::as_str).map(Box::from),
            all_of: Vec::new(),
            any_of: Vec::new(),
            one_of: Vec::new(),
            not: None,
        };
        if flag("uniqueItems") {
            self.errors.push(FieldError::forbidden(
                join(path, "uniqueItems"),
                "uniqueItems cannot be set to true since the runtime complexity becomes quadratic",
            ));
        }
        if let Some(source) = map.get("pattern").and_then(Value::as_str) {
            let compile = || {
                RegexBuilder::new(&crate::pattern::from_go(source))
                    .size_limit(PATTERN_SIZE_MAX)
                    .build()
            };
            let compiled = self
                .patterns
                .entry(source.to_owned())
                .or_insert_with(compile);
            match compiled.clone() {
                Ok(regex) => checks.pattern = Some((source.into(), regex)),
                Err(error) => {
                    let detail = format!("must be a valid regular expression, but isn't: {error}");
                    self.invalid(join(path, "pattern"), &source.into(), &detail);
                }
            }
        }
        let list = |reader: &mut Reader, name: &str| -> Vec<Arc<Node>> {
            let schemas = map
                .get(name)
                .and_then(Value::as_array)
                .map(Vec::as_slice)
                .unwrap_or_default();
            schemas
                .iter()
                .enumerate()
                .map(|(i, s)| {
                    Arc::new(reader.nested(
                        s,
                        &join(path, &format!("{name}[{i}]")),
                        junctors,
                        depth + 1,
                        owner,
                    ))
                })
                .collect()
        };
        checks.all_of = list(self, "allOf");
        checks.any_of = list(self, "anyOf");
        checks.one_of = list(self, "oneOf");
        checks.not = map
            .get("not")
            .filter(|n| !n.is_null())
            .map(|s| Arc::new(self.nested(s, &join(path, "not"), junctors, depth + 1, owner)));
        checks
    }
}

pub(super) fn is_trivial(c: &Checks) -> bool {
    c.required.is_empty()
        && c.allowed.is_none()
        && c.minimum.is_none()
        && c.maximum.is_none()
        && c.multiple_of.is_none()
        && c.min_length.is_none()
        && c.max_length.is_none()
        && c.pattern.is_none()
        && c.min_items.is_none()
        && c.max_items.is_none()
        && c.min_properties.is_none()
        && c.max_properties.is_none()
        && c.format.is_none()
        && c.all_of.is_empty()
        && c.any_of.is_empty()
        && c.one_of.is_empty()
        && c.not.is_none()
}
