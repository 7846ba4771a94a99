//! Selects objects of one kind.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::field_path::text;

/// Selects objects by exactly one of name, labels and annotations.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Selector {
    pub(crate) api_version: String,
    pub(crate) kind: String,
    /// The namespace. An empty value means the namespace of the test. The field has no effect on a cluster-scoped kind.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) namespace: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(crate) name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) label_selector: Option<BTreeMap<String, String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) annotation_selector: Option<BTreeMap<String, String>>,
}

impl Selector {
    /// Returns the API group and the version.
    pub(crate) fn group_version(&self) -> (&str, &str) {
        let api_version = self.api_version.as_str();
        api_version.split_once('/').unwrap_or(("", api_version))
    }

    /// Returns the selector of one object.
    #[must_use]
    pub fn of(object: &Value) -> Self {
        Self {
            api_version: text(object, "/apiVersion").to_owned(),
            kind: text(object, "/kind").to_owned(),
            namespace: text(object, "/metadata/namespace").to_owned(),
            name: text(object, "/metadata/name").to_owned(),
            ..Self::default()
        }
    }

    /// Returns the selector of all Events of a namespace.
    pub(crate) fn events(namespace: &str) -> Self {
        Self {
            api_version: "v1".to_owned(),
            kind: "Event".to_owned(),
            namespace: namespace.to_owned(),
            ..Self::default()
        }
    }

    /// Removes the selector's namespace if it equals `namespace`, so that equal objects have equal selectors.
    pub(crate) fn relative_to(mut self, namespace: &str) -> Self {
        if self.namespace == namespace {
            self.namespace.clear();
        }
        self
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        let criteria = [
            !self.name.is_empty(),
            self.label_selector.is_some(),
            self.annotation_selector.is_some(),
        ];
        if self.api_version.is_empty() || self.kind.is_empty() {
            return Err("a selector needs apiVersion and kind".to_owned());
        }
        match criteria.iter().filter(|is_given| **is_given).count() {
            1 => Ok(()),
            _ => Err(
                "a selector needs exactly one of name, labelSelector and annotationSelector".into(),
            ),
        }
    }

    /// Returns the label selector as the API takes it.
    pub(crate) fn label_query(&self) -> Option<String> {
        self.label_selector.as_ref().map(query)
    }

    /// Returns whether an object has the selector's annotations. The API cannot select by annotation.
    pub(crate) fn has_annotations_of(&self, object: &Value) -> bool {
        let mut required = self.annotation_selector.iter().flatten();
        required.all(|(name, value)| object["metadata"]["annotations"][name] == **value)
    }
}

fn query(pairs: &BTreeMap<String, String>) -> String {
    let pairs = pairs.iter().map(|(name, value)| format!("{name}={value}"));
    Vec::from_iter(pairs).join(",")
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = &self.kind;
        let pairs = self.label_selector.as_ref();
        match (
            pairs.or(self.annotation_selector.as_ref()),
            &*self.namespace,
        ) {
            (None, "") => write!(f, "{kind} {}", self.name),
            (None, namespace) => write!(f, "{kind} {namespace}/{}", self.name),
            (Some(pairs), "") => write!(f, "{kind} {{{}}}", query(pairs)),
            (Some(pairs), namespace) => write!(f, "{kind} {namespace}/{{{}}}", query(pairs)),
        }
    }
}
