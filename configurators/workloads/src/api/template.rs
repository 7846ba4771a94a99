//! The template of a Pod, a Job or a PersistentVolumeClaim.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::lazy_map::LazyMap;
use super::{Labels, OwnerReference, hash};

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Template {
    pub metadata: TemplateMetadata,
    pub spec: LazyMap,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TemplateMetadata {
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    pub labels: Labels,
    #[serde(skip_serializing_if = "Labels::is_empty")]
    pub annotations: Labels,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    finalizers: Vec<String>,
}

impl Template {
    /// Returns a hash for names and labels. It differs from the one that Kubernetes computes.
    pub fn hash(&self) -> String {
        hash(&json!(self).to_string(), 10)
    }

    pub fn with_label(mut self, key: &str, value: impl ToString) -> Self {
        self.metadata
            .labels
            .insert(key.to_owned(), value.to_string());
        self
    }

    pub fn with_annotation(mut self, key: &str, value: impl ToString) -> Self {
        self.metadata
            .annotations
            .insert(key.to_owned(), value.to_string());
        self
    }

    /// Sets a field of the spec.
    pub fn with_field(mut self, field: &str, value: impl Into<Value>) -> Self {
        self.spec.insert(field, value.into());
        self
    }

    /// Returns the items of a list in the spec.
    pub fn items(&self, field: &str) -> impl Iterator<Item = &Value> {
        self.spec
            .get(field)
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
    }

    /// Returns the body of a request that creates an object from the template.
    pub fn instantiate(&self, owner: Option<OwnerReference>) -> Value {
        let TemplateMetadata {
            labels,
            annotations,
            finalizers,
            ..
        } = &self.metadata;
        json!({
            "metadata": {"labels": labels, "annotations": annotations, "finalizers": finalizers, "ownerReferences": owner.as_slice()},
            "spec": self.spec,
        })
    }
}
