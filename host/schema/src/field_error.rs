//! An error in one field of an object, with the messages of Kubernetes.

use std::fmt;

use serde_json::Value;

/// The path of an invalid field, and the reason why the field is invalid.
///
/// `Display` prints it as a Kubernetes API server does: `spec.replicas: Invalid value: -1: must be greater than or equal to 0`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldError {
    /// The path of the field, such as `spec.containers[0].name`. Empty for the whole object.
    pub path: String,
    /// The class of the error.
    pub reason: Reason,
    /// The description of the error, without the path. It is the `message` of a cause in a `Status`.
    pub message: String,
}

/// The class of a [`FieldError`]. It is the `reason` of a cause in a `Status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Reason {
    /// A required field is absent.
    Required,
    /// The value is malformed.
    Invalid,
    /// The value is not among those allowed.
    NotSupported,
    /// The value occurs twice where it must be unique.
    Duplicate,
    /// The type of the value does not match the schema.
    TypeInvalid,
    /// A string is too long.
    TooLong,
    /// A list or map has too many entries.
    TooMany,
    /// The field may not be set (or changed) here.
    Forbidden,
    /// The field refers to something that does not exist.
    NotFound,
    /// The check itself failed.
    Internal,
}

impl Reason {
    /// Returns whether this error prevents the evaluation of CEL rules, which may rely on the field.
    pub(crate) fn blocks_rules(self) -> bool {
        match self {
            Reason::Required
            | Reason::NotSupported
            | Reason::TypeInvalid
            | Reason::TooLong
            | Reason::TooMany => true,
            Reason::Invalid
            | Reason::Duplicate
            | Reason::Forbidden
            | Reason::NotFound
            | Reason::Internal => false,
        }
    }

    /// Returns the name that Kubernetes uses in `Status.details.causes[].reason`.
    pub fn as_str(self) -> &'static str {
        match self {
            Reason::Required => "FieldValueRequired",
            Reason::Invalid => "FieldValueInvalid",
            Reason::NotSupported => "FieldValueNotSupported",
            Reason::Duplicate => "FieldValueDuplicate",
            Reason::TypeInvalid => "FieldValueTypeInvalid",
            Reason::TooLong => "FieldValueTooLong",
            Reason::TooMany => "FieldValueTooMany",
            Reason::Forbidden => "FieldValueForbidden",
            Reason::NotFound => "FieldValueNotFound",
            Reason::Internal => "InternalError",
        }
    }
}

impl FieldError {
    /// Creates the error for a required field that is absent. `detail` may be empty.
    pub fn required(path: impl Into<String>, detail: &str) -> Self {
        Self::new(
            path,
            Reason::Required,
            with_detail("Required value", detail),
        )
    }

    /// Creates the error for a malformed value.
    pub fn invalid(path: impl Into<String>, value: &Value, detail: impl AsRef<str>) -> Self {
        Self::new(
            path,
            Reason::Invalid,
            with_detail(
                &format!("Invalid value: {}", format_value(value)),
                detail.as_ref(),
            ),
        )
    }

    /// Creates the error for a value of the wrong type.
    pub(crate) fn type_invalid(
        path: impl Into<String>,
        value: &Value,
        detail: impl AsRef<str>,
    ) -> Self {
        Self::new(
            path,
            Reason::TypeInvalid,
            with_detail(
                &format!("Invalid value: {}", format_value(value)),
                detail.as_ref(),
            ),
        )
    }

    /// Creates the error for a value that is not among `supported`.
    pub fn not_supported<'a>(
        path: impl Into<String>,
        value: &Value,
        supported: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        let list: Vec<String> = supported.into_iter().map(|s| format!("{s:?}")).collect();
        let detail = if list.is_empty() {
            String::new()
        } else {
            format!("supported values: {}", list.join(", "))
        };
        Self::new(
            path,
            Reason::NotSupported,
            with_detail(
                &format!("Unsupported value: {}", format_value(value)),
                &detail,
            ),
        )
    }

    /// Creates the error for a duplicate value.
    pub fn duplicate(path: impl Into<String>, value: &Value) -> Self {
        Self::new(
            path,
            Reason::Duplicate,
            format!("Duplicate value: {}", format_value(value)),
        )
    }

    /// Creates the error for a field that may not be set here.
    pub fn forbidden(path: impl Into<String>, detail: &str) -> Self {
        Self::new(path, Reason::Forbidden, with_detail("Forbidden", detail))
    }

    /// Creates the error for a string of more than `max` bytes or characters.
    pub(crate) fn too_long(path: impl Into<String>, max: u64) -> Self {
        Self::new(
            path,
            Reason::TooLong,
            format!("Too long: may not be more than {max} bytes"),
        )
    }

    /// Creates the error for a list or map of more than `max` entries.
    pub fn too_many(path: impl Into<String>, actual: usize, max: u64) -> Self {
        Self::new(
            path,
            Reason::TooMany,
            format!("Too many: {actual}: must have at most {max} items"),
        )
    }

    /// Creates the error for a check that could not run.
    pub fn internal(path: impl Into<String>, detail: impl AsRef<str>) -> Self {
        Self::new(
            path,
            Reason::Internal,
            with_detail("Internal error", detail.as_ref()),
        )
    }

    /// Creates an error with a custom message.
    pub fn new(path: impl Into<String>, reason: Reason, message: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            reason,
            message: message.into(),
        }
    }

    /// Prepends `prefix` to the path, for an object that is nested in a larger one.
    #[must_use]
    pub fn with_prefix(mut self, prefix: &str) -> Self {
        self.path = join_path(prefix, &self.path);
        self
    }
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.path.is_empty() {
            // Kubernetes prints a nil path this way.
            write!(f, "<nil>: {}", self.message)
        } else {
            write!(f, "{}: {}", self.path, self.message)
        }
    }
}

impl std::error::Error for FieldError {}

/// Joins `prefix` and `path` into one path. Either may be empty.
pub(crate) fn join_path(prefix: &str, path: &str) -> String {
    let mut full_path = prefix.to_owned();
    append(&mut full_path, path);
    full_path
}

/// Appends the path of a field to the path of its parent.
pub(crate) fn append(parent: &mut String, path: &str) {
    if !parent.is_empty() && !path.is_empty() && !path.starts_with('[') {
        parent.push('.');
    }
    parent.push_str(path);
}

fn with_detail(head: &str, detail: &str) -> String {
    if detail.is_empty() {
        head.to_owned()
    } else {
        format!("{head}: {detail}")
    }
}

/// Formats a value as Kubernetes does in a message: as compact JSON, truncated if it is too long.
fn format_value(value: &Value) -> String {
    const LIMIT: usize = 10 << 10;
    let mut text = value.to_string();
    if text.len() > LIMIT {
        let mut end = LIMIT;
        while !text.is_char_boundary(end) {
            end -= 1;
        }
        text.truncate(end);
        text.push_str("...");
    }
    text
}
/// Formats a value like Go's `%v`.
pub fn format_go(value: &Value) -> String {
    match value {
        Value::Null => "<nil>".to_owned(),
        Value::String(text) => text.clone(),
        Value::Bool(_) | Value::Number(_) => value.to_string(),
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(format_go).collect();
            format!("[{}]", items.join(" "))
        }
        Value::Object(map) => {
            let mut fields: Vec<(&String, &Value)> = map.iter().collect();
            fields.sort_by_key(|(name, _)| *name);
            let fields: Vec<String> = fields
                .into_iter()
                .map(|(name, value)| format!("{name}:{}", format_go(value)))
                .collect();
            format!("map[{}]", fields.join(" "))
        }
    }
}

/// Formats a value like Go's `%#v`.
pub(crate) fn format_go_syntax(value: &Value) -> String {
    match value {
        Value::Null => "interface {}(nil)".to_owned(),
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(format_go_syntax).collect();
            format!("[]interface {{}}{{{}}}", items.join(", "))
        }
        Value::Object(map) => {
            let fields: Vec<String> = map
                .iter()
                .map(|(name, value)| format!("{name:?}:{}", format_go_syntax(value)))
                .collect();
            format!("map[string]interface {{}}{{{}}}", fields.join(", "))
        }
        other => other.to_string(),
    }
}
