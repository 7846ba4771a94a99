//! Label and field selectors.

use memchr::memmem::Finder;
use serde_json::json;

use crate::field_terms::{self, Term};
use crate::labels::{self, LabelRequirement};
use crate::object::SelectableFields;
use crate::resource::Resource;
use crate::status::{Result, Status};

/// Both selectors of a request.
#[derive(Debug, Clone, Default)]
pub(crate) struct Selector {
    labels: Vec<LabelRequirement>,
    fields: Vec<FieldRequirement>,
    /// The required labels as they appear in a stored object: `"key":"value"`.
    required_texts: Vec<Finder<'static>>,
}

#[derive(Debug, Clone)]
struct FieldRequirement {
    field: Field,
    value: String,
    equal: bool,
}

#[derive(Debug, Clone)]
enum Field {
    Name,
    Namespace,
    /// The position in the resource's selectable fields.
    Other(usize),
}

impl Selector {
    pub(crate) fn parse(labels: &str, fields: &str, resource: &Resource) -> Result<Self> {
        let labels = labels::parse(labels).map_err(Status::bad_request)?;
        let fields = parse_fields(fields, resource)?;
        let required_texts = labels.iter().filter_map(|requirement| match requirement {
            LabelRequirement::In(key, values) if values.len() == 1 => {
                Some(Finder::new(&format!("{}:{}", json!(key), json!(values.first()))).into_owned())
            }
            _ => None,
        });
        Ok(Self {
            required_texts: required_texts.collect(),
            labels,
            fields,
        })
    }

    /// Returns false for most stored objects that the labels exclude, without parsing them. Never returns false for a selected object.
    pub(crate) fn may_match(&self, stored: &[u8]) -> bool {
        self.required_texts
            .iter()
            .all(|text| text.find(stored).is_some())
    }

    /// Returns whether the selector has no requirements and therefore selects everything.
    pub(crate) fn is_empty(&self) -> bool {
        self.labels.is_empty() && self.fields.is_empty()
    }

    /// Returns whether matching needs more than the object's key.
    pub(crate) fn needs_content(&self) -> bool {
        !self.labels.is_empty()
            || self
                .fields
                .iter()
                .any(|requirement| matches!(requirement.field, Field::Other(_)))
    }

    /// Returns whether matching needs only the object's key and labels.
    pub(crate) fn needs_labels_only(&self) -> bool {
        self.fields
            .iter()
            .all(|requirement| !matches!(requirement.field, Field::Other(_)))
    }

    /// Returns whether an object with this namespace and name can match.
    pub(crate) fn matches_key(&self, namespace: &str, name: &str) -> bool {
        self.fields
            .iter()
            .all(|requirement| match requirement.field {
                Field::Name => (requirement.value == name) == requirement.equal,
                Field::Namespace => (requirement.value == namespace) == requirement.equal,
                Field::Other(_) => true,
            })
    }

    /// Returns the name that the selector requires, if any.
    pub(crate) fn only_name(&self) -> Option<&str> {
        self.fields
            .iter()
            .find(|r| r.equal && matches!(r.field, Field::Name))
            .map(|r| r.value.as_str())
    }

    pub(crate) fn matches(
        &self,
        namespace: &str,
        name: &str,
        selectable: &SelectableFields,
    ) -> bool {
        self.matches_key(namespace, name)
            && self
                .fields
                .iter()
                .all(|requirement| match requirement.field {
                    Field::Name | Field::Namespace => true,
                    Field::Other(index) => selectable
                        .fields
                        .get(index)
                        .is_some_and(|value| (*value == requirement.value) == requirement.equal),
                })
            && self
                .labels
                .iter()
                .all(|requirement| requirement.matches(|key| selectable.label(key)))
    }
}

fn parse_fields(text: &str, resource: &Resource) -> Result<Vec<FieldRequirement>> {
    let mut requirements = Vec::new();
    for Term { name, value, equal } in field_terms::parse(text).map_err(Status::bad_request)? {
        let field = match name {
            "metadata.name" => Field::Name,
            "metadata.namespace" if resource.namespaced => Field::Namespace,
            other => match resource.fields.iter().position(|field| field.name == other) {
                Some(index) => Field::Other(index),
                None => {
                    return Err(Status::bad_request(format!(
                        "field label not supported: {other}"
                    )));
                }
            },
        };
        requirements.push(FieldRequirement {
            field,
            value,
            equal,
        });
    }
    Ok(requirements)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn pods() -> std::sync::Arc<Resource> {
        crate::registry::Registry::builtin()
            .resource("", "v1", "pods")
            .unwrap()
    }

    #[track_caller]
    fn check(labels: &str, fields: &str, expected: bool) {
        let selectable = SelectableFields {
            labels: vec![("app".into(), "web".into()), ("tier".into(), "3".into())],
            fields: pods()
                .fields
                .iter()
                .map(|field| {
                    if field.name == "spec.nodeName" {
                        "n1".into()
                    } else {
                        String::new()
                    }
                })
                .collect(),
        };
        let selector = Selector::parse(labels, fields, &pods()).unwrap();
        assert_eq!(
            selector.matches("default", "a", &selectable),
            expected,
            "{labels} {fields}"
        );
    }

    #[test]
    fn label_and_field_selectors_match_objects() {
        check("", "", true);
        check("app=web", "", true);
        check("app==web,tier", "", true);
        check("app!=web", "", false);
        check("other!=web", "", true);
        check("app in (web, db),tier notin (1,2)", "", true);
        check("app in (db)", "", false);
        check("!app", "", false);
        check("!other", "", true);
        check("tier>2,tier<4", "", true);
        check("tier>3", "", false);
        check("", "metadata.name=a,metadata.namespace!=x", true);
        check("", "metadata.name!=a", false);
        check("", "spec.nodeName=n1", true);
        check("", "spec.nodeName=,status.phase=Running", false);
    }

    #[test]
    fn malformed_selectors_are_refused() {
        for labels in ["a b", "a in b", "a in (b", "=x", "a=b c", "a>x"] {
            assert!(Selector::parse(labels, "", &pods()).is_err(), "{labels}");
        }
        let error = Selector::parse("", "spec.foo=1", &pods()).unwrap_err();
        assert!(
            error
                .message
                .ends_with("field label not supported: spec.foo"),
            "{}",
            error.message
        );
        assert!(Selector::parse("", "metadata.name", &pods()).is_err());
    }

    proptest! {
        #[test]
        fn arbitrary_text_does_not_panic(labels in ".{0,40}", fields in ".{0,40}") {
            let _ = Selector::parse(&labels, &fields, &pods());
        }
    }
}
