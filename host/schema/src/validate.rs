//! Validates custom resources against their schema, with the messages of Kubernetes.

use std::{cmp::Ordering, collections::HashSet, fmt::Write as _, sync::Arc};

use regex::Regex;
use serde_json::{Number, Value};

use crate::{
    FieldError,
    cel::Budget,
    format,
    schema::{Kind, ListType, Node},
};

/// The maximum number of errors reported for one object.
const ERRORS_MAX: usize = 100;

/// The value constraints of one node. All of them must hold.
#[derive(Debug, Default)]
pub(crate) struct Checks {
    pub required: Vec<Box<str>>,
    pub allowed: Option<Vec<Value>>,
    pub minimum: Option<Bound>,
    pub maximum: Option<Bound>,
    pub multiple_of: Option<f64>,
    pub min_length: Option<u64>,
    pub max_length: Option<u64>,
    pub pattern: Option<(Box<str>, Regex)>,
    pub min_items: Option<u64>,
    pub max_items: Option<u64>,
    pub min_properties: Option<u64>,
    pub max_properties: Option<u64>,
    pub format: Option<Box<str>>,
    pub all_of: Vec<Arc<Node>>,
    pub any_of: Vec<Arc<Node>>,
    pub one_of: Vec<Arc<Node>>,
    pub not: Option<Arc<Node>>,
}

/// One end of a range.
#[derive(Debug)]
pub(crate) struct Bound {
    pub limit: Number,
    pub exclusive: bool,
}

/// Validates an object.
pub(crate) fn object(root: &Node, object: &Value, old: Option<&Value>) -> Vec<FieldError> {
    let mut errors = Vec::new();
    root.validate(object, old, &mut String::new(), &mut errors);
    errors.truncate(ERRORS_MAX);
    // CEL rules may rely on the schema's constraints, so evaluate them last.
    if root.has_rules {
        if errors.iter().any(|error| error.reason.blocks_rules()) {
            errors.push(FieldError::invalid(
                "<nil>",
                &Value::Null,
                "some validation rules were not checked because the object was invalid; correct the existing errors to complete \
                 validation",
            ));
        } else {
            root.evaluate(object, old, "", &mut Budget::default(), &mut errors);
            errors.truncate(ERRORS_MAX);
        }
    }
    errors
}

/// Validates a value at `path`.
pub(crate) fn value_at(node: &Node, value: &Value, path: &str) -> Vec<FieldError> {
    let mut errors = Vec::new();
    node.validate(value, None, &mut path.to_owned(), &mut errors);
    if errors.is_empty() {
        node.evaluate(value, None, path, &mut Budget::default(), &mut errors);
    }
    errors
}

impl Node {
    /// Validates `value` without evaluating CEL rules. Skips a value that an update leaves unchanged, so that a schema can
    /// become stricter while objects exist. `path` is the path of `value`. The function restores `path` before it returns.
    fn validate(
        &self,
        value: &Value,
        old: Option<&Value>,
        path: &mut String,
        errors: &mut Vec<FieldError>,
    ) {
        if old == Some(value) || errors.len() >= ERRORS_MAX {
            return;
        }
        if value.is_null() && self.nullable {
            return;
        }
        if !self.has_type(value) {
            let (actual, expected) = (type_name(value), self.kind.name());
            let detail = format!("{path} in body must be of type {expected}: {actual:?}");
            errors.push(FieldError::type_invalid(
                &*path,
                &Value::from(actual),
                detail,
            ));
            return;
        }
        if let Some(checks) = &self.checks {
            checks.validate(value, path, errors);
        }
        if self.embedded {
            for name in ["apiVersion", "kind"] {
                if value
                    .get(name)
                    .and_then(Value::as_str)
                    .is_none_or(str::is_empty)
                {
                    let path = crate::field_error::join_path(path, name);
                    errors.push(FieldError::required(path, ""));
                }
            }
        }
        let length = path.len();
        match value {
            Value::Object(map) => {
                for (name, value) in map {
                    if let Some(node) = self.field(name) {
                        crate::field_error::append(path, name);
                        node.validate(value, old.and_then(|o| o.get(name)), path, errors);
                        path.truncate(length);
                    }
                }
            }
            Value::Array(items) => {
                if let Some(node) = &self.items {
                    for (index, item) in items.iter().enumerate() {
                        let before = self.matching_old_item(item, old);
                        let _ = write!(path, "[{index}]");
                        node.validate(item, before, path, errors);
                        path.truncate(length);
                    }
                }
                self.check_unique(items, path, errors);
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }

    /// Returns the item of the old list that has the same keys.
    pub(crate) fn matching_old_item<'a>(
        &self,
        item: &Value,
        old: Option<&'a Value>,
    ) -> Option<&'a Value> {
        let ListType::Map(keys) = &self.list else {
            return None;
        };
        old?.as_array()?.iter().find(|o| {
            keys.iter()
                .all(|k| o.get(k.as_ref()) == item.get(k.as_ref()))
        })
    }

    fn has_type(&self, value: &Value) -> bool {
        match self.kind {
            Kind::Any => true,
            Kind::Object => value.is_object(),
            Kind::Array => value.is_array(),
            Kind::String => value.is_string(),
            Kind::Boolean => value.is_boolean(),
            Kind::Number => value.is_number(),
            Kind::Integer => is_integer(value),
            Kind::IntOrString => is_integer(value) || value.is_string(),
            Kind::Quantity => value.is_number() || value.is_string(),
        }
    }

    fn check_unique(&self, items: &[Value], path: &str, errors: &mut Vec<FieldError>) {
        let mut seen = HashSet::new();
        for (index, item) in items.iter().enumerate() {
            let key = match &self.list {
                ListType::Atomic => return,
                ListType::Set => item.clone(),
                ListType::Map(keys) => Value::Object(
                    keys.iter()
                        .filter_map(|k| Some((k.to_string(), item.get(k.as_ref())?.clone())))
                        .collect(),
                ),
            };
            if !seen.insert(key.to_string()) {
                errors.push(FieldError::duplicate(format!("{path}[{index}]"), &key));
            }
        }
    }

    /// Returns whether a value satisfies a nested schema.
    fn accepts(&self, value: &Value, path: &str) -> bool {
        let mut errors = Vec::new();
        self.validate(value, None, &mut path.to_owned(), &mut errors);
        errors.is_empty()
    }
}

impl Checks {
    fn validate(&self, value: &Value, path: &str, errors: &mut Vec<FieldError>) {
        let mut invalid = |detail: String| errors.push(FieldError::invalid(path, value, detail));
        match value {
            Value::Number(number) => {
                if let Some(min) = &self.minimum {
                    let order = compare(number, &min.limit);
                    if order.is_lt() || (min.exclusive && order.is_eq()) {
                        let relation = if min.exclusive {
                            "greater than"
                        } else {
                            "greater than or equal to"
                        };
                        invalid(format!("{path} in body should be {relation} {}", min.limit));
                    }
                }
                if let Some(max) = &self.maximum {
                    let order = compare(number, &max.limit);
                    if order.is_gt() || (max.exclusive && order.is_eq()) {
                        let relation = if max.exclusive {
                            "less than"
                        } else {
                            "less than or equal to"
                        };
                        invalid(format!("{path} in body should be {relation} {}", max.limit));
                    }
                }
                if let Some(factor) = self.multiple_of
                    && !is_multiple(number, factor)
                {
                    invalid(format!("{path} in body should be a multiple of {factor}"));
                }
            }
            Value::String(text) => {
                let length = text.chars().count() as u64;
                if self.min_length.is_some_and(|min| length < min) {
                    invalid(format!(
                        "{path} in body should be at least {} chars long",
                        self.min_length.unwrap_or(0)
                    ));
                }
                if let Some((source, regex)) = &self.pattern
                    && !regex.is_match(text)
                {
                    invalid(format!("{path} in body should match '{source}'"));
                }
                if let Some(max) = self.max_length.filter(|max| length > *max) {
                    errors.push(FieldError::too_long(path, max));
                }
            }
            Value::Array(items) => {
                let length = items.len() as u64;
                if let Some(min) = self.min_items.filter(|min| length < *min) {
                    errors.push(FieldError::invalid(
                        path,
                        &length.into(),
                        format!("{path} in body should have at least {min} items"),
                    ));
                }
                if let Some(max) = self.max_items.filter(|max| length > *max) {
                    errors.push(FieldError::too_many(path, items.len(), max));
                }
            }
            Value::Object(map) => {
                let length = map.len() as u64;
                if let Some(min) = self.min_properties.filter(|min| length < *min) {
                    invalid(format!(
                        "{path} in body should have at least {min} properties"
                    ));
                }
                if let Some(max) = self.max_properties.filter(|max| length > *max) {
                    errors.push(FieldError::too_many(path, map.len(), max));
                }
                for field in &self.required {
                    if !map.contains_key(field.as_ref()) {
                        errors.push(FieldError::required(
                            crate::field_error::join_path(path, field),
                            "",
                        ));
                    }
                }
            }
            Value::Null | Value::Bool(_) => {}
        }
        if let (Some(format), Value::String(text)) = (&self.format, value)
            && !format::is_valid(format, text)
        {
            errors.push(FieldError::type_invalid(
                path,
                value,
                format!("{path} in body must be of type {format}: {text:?}"),
            ));
        }
        if let Some(allowed) = &self.allowed
            && !allowed.contains(value)
        {
            let supported: Vec<String> = allowed
                .iter()
                .map(|v| v.as_str().map_or_else(|| v.to_string(), str::to_owned))
                .collect();
            errors.push(FieldError::not_supported(
                path,
                value,
                supported.iter().map(String::as_str),
            ));
        }
        self.junctors(value, path, errors);
    }

    fn junctors(&self, value: &Value, path: &str, errors: &mut Vec<FieldError>) {
        let mut report = |detail: String| {
            errors.push(FieldError::invalid(
                "<nil>",
                &Value::from(""),
                format!("{path:?} {detail}"),
            ))
        };
        if !self.any_of.is_empty() && !self.any_of.iter().any(|n| n.accepts(value, path)) {
            report("must validate at least one schema (anyOf)".to_owned());
        }
        if !self.one_of.is_empty() {
            match self
                .one_of
                .iter()
                .filter(|n| n.accepts(value, path))
                .count()
            {
                1 => {}
                0 => report(
                    "must validate one and only one schema (oneOf). Found none valid".to_owned(),
                ),
                n => report(format!(
                    "must validate one and only one schema (oneOf). Found {n} valid alternatives"
                )),
            }
        }
        if self.not.as_ref().is_some_and(|n| n.accepts(value, path)) {
            report("must not validate the schema (not)".to_owned());
        }
        if !self.all_of.iter().all(|n| n.accepts(value, path)) {
            for nested in &self.all_of {
                nested.validate(value, None, &mut path.to_owned(), errors);
            }
            errors.push(FieldError::invalid(
                "<nil>",
                &Value::from(""),
                format!("{path:?} must validate all the schemas (allOf)"),
            ));
        }
    }
}

/// The name of a value's type in messages.
pub(crate) fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) if is_integer(value) => "integer",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

/// Returns whether a value is a whole number, regardless of how it is written.
fn is_integer(value: &Value) -> bool {
    value.is_i64() || value.is_u64() || value.as_f64().is_some_and(|f| f.fract() == 0.0)
}

/// Compares two numbers. The comparison is exact if both are integers.
fn compare(a: &Number, b: &Number) -> Ordering {
    match (to_integer(a), to_integer(b)) {
        (Some(a), Some(b)) => a.cmp(&b),
        _ => a
            .as_f64()
            .partial_cmp(&b.as_f64())
            .unwrap_or(Ordering::Equal),
    }
}

fn to_integer(n: &Number) -> Option<i128> {
    n.as_i64()
        .map(i128::from)
        .or_else(|| n.as_u64().map(i128::from))
}

fn is_multiple(number: &Number, factor: f64) -> bool {
    let quotient = number.as_f64().unwrap_or(0.0) / factor;
    (quotient - quotient.round()).abs() < 1e-9
}
