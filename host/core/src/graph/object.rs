//! Kubernetes objects as entries of a [desired set](crate::desired).

use std::fmt;

use serde_json::Value;

use super::entry::Provides;
use super::member::MemberKey;
use crate::field;
use crate::request::group_of;

/// The identity of an object, and what other entries can use once it is ready.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DescribedObject {
    /// The member that the object describes.
    pub key: MemberKey,
    /// The kind that a CustomResourceDefinition provides, or the namespace that a Namespace provides.
    pub provides: Option<Provides>,
}

/// The reason that a document cannot be an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ObjectError {
    /// A field that identifies the object is missing, empty or of another type.
    Missing(&'static str),
    /// The object uses a server-generated name, so the set could not find it again.
    GeneratedName,
    /// The document is a list of objects, such as a `RoleList`.
    List {
        /// The kind.
        kind: String,
    },
}

impl std::error::Error for ObjectError {}

impl fmt::Display for ObjectError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(field) => write!(f, "the object needs `{field}`, a non-empty string"),
            Self::GeneratedName => f.write_str(
                "the object has `metadata.generateName` and no `metadata.name`; give it a name, so that the set can find it again",
            ),
            Self::List { kind } => {
                write!(f, "{kind} is a list of objects; create one entry per item")
            }
        }
    }
}

/// Reads the identity of an object. The namespace is empty if the object omits it. The host fills in the namespace if the kind is
/// namespaced.
///
/// # Errors
/// Fails on the first field that is missing or not allowed.
pub fn describe(object: &Value) -> Result<DescribedObject, ObjectError> {
    let text = |path: &str| field::text(object, path);
    let required = |path: &str, field| match text(path) {
        "" => Err(ObjectError::Missing(field)),
        text => Ok(text.to_owned()),
    };
    let api_version = required("/apiVersion", "apiVersion")?;
    let kind = required("/kind", "kind")?;
    if kind.ends_with("List") && object.get("items").is_some_and(Value::is_array) {
        return Err(ObjectError::List { kind });
    }
    if text("/metadata/name").is_empty() && !text("/metadata/generateName").is_empty() {
        return Err(ObjectError::GeneratedName);
    }
    let name = required("/metadata/name", "metadata.name")?;
    let group = group_of(&api_version);
    let provides = match (group, kind.as_str()) {
        ("", "Namespace") => Some(Provides::Namespace(name.clone())),
        ("apiextensions.k8s.io", "CustomResourceDefinition") => Some(Provides::Kind {
            group: required("/spec/group", "spec.group")?,
            kind: required("/spec/names/kind", "spec.names.kind")?,
        }),
        _ => None,
    };
    Ok(DescribedObject {
        key: MemberKey::Kubernetes {
            group: group.to_owned(),
            kind,
            namespace: text("/metadata/namespace").to_owned(),
            name,
        },
        provides,
    })
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    #[expect(
        clippy::needless_pass_by_value,
        reason = "callers pass `json!` and `expect!` values"
    )]
    #[track_caller]
    fn check(object: Value, expected: Expect) {
        let text = match describe(&object) {
            Err(error) => error.to_string(),
            Ok(described) => match described.provides {
                None => described.key.to_string(),
                Some(provides) => format!("{} provides {provides:?}", described.key),
            },
        };
        expected.assert_eq(&text);
    }

    #[test]
    fn objects_are_identified_without_their_version() {
        check(
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop"}}),
            expect!["Deployment.apps shop/web"],
        );
        check(
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}),
            expect![[r#"Namespace shop provides Namespace("shop")"#]],
        );
        check(
            json!({
                "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                "metadata": {"name": "widgets.shop.example"},
                "spec": {"group": "shop.example", "names": {"kind": "Widget", "plural": "widgets"}},
            }),
            expect![[
                r#"CustomResourceDefinition.apiextensions.k8s.io widgets.shop.example provides Kind { group: "shop.example", kind: "Widget" }"#
            ]],
        );
    }

    #[test]
    fn documents_without_an_identity_are_rejected() {
        check(
            json!([]),
            expect!["the object needs `apiVersion`, a non-empty string"],
        );
        check(
            json!({"apiVersion": "v1"}),
            expect!["the object needs `kind`, a non-empty string"],
        );
        check(
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": 1}}),
            expect!["the object needs `metadata.name`, a non-empty string"],
        );
        check(
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"generateName": "web-"}}),
            expect![
                "the object has `metadata.generateName` and no `metadata.name`; give it a name, so that the set can find it again"
            ],
        );
        check(
            json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleList", "items": []}),
            expect!["RoleList is a list of objects; create one entry per item"],
        );
        check(
            json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "a"}}),
            expect!["the object needs `spec.group`, a non-empty string"],
        );
    }
}
