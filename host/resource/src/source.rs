//! Handlers that a Configurator gives as text.

use configurator_core::request::ObjectRef;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Handlers as source code, which an interpreter of the host runs. Set exactly one of `inline` and `configMap`.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("has(self.inline) != has(self.configMap)")
        .message("set exactly one of inline and configMap")
)]
#[non_exhaustive]
pub struct SourceSpec {
    /// The language of the text.
    pub language: LanguageSpec,
    /// The text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1_048_576))]
    pub inline: Option<String>,
    /// A key of a ConfigMap that holds the text. The host swaps the module when the text changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_map: Option<SourceConfigMapSpec>,
    /// The name of the file that the text comes from, such as `handler.py`. Errors have this name instead of `source.py` or `source.js`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 255), regex(pattern = r"^[^/:]+\.(py|m?js)$"))]
    pub name: Option<String>,
}

impl SourceSpec {
    /// Returns the location of the text, without the text.
    pub(crate) fn display_name(&self) -> String {
        if let (None, Some(name)) = (&self.config_map, &self.name) {
            return name.clone();
        }
        match (&self.config_map, self.language) {
            (Some(map), _) => format!("{}/{}", map.object(), map.key),
            (None, LanguageSpec::JavaScript) => "inline JavaScript".to_owned(),
            (None, LanguageSpec::Python) => "inline Python".to_owned(),
        }
    }
}

/// The language of source code.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub enum LanguageSpec {
    /// An ECMAScript module.
    JavaScript,
    /// A Python module.
    Python,
}

impl LanguageSpec {
    /// Returns the language of a source file, by its name.
    #[must_use]
    pub fn of_file(name: &str) -> Option<Self> {
        match name.rsplit_once('.')?.1 {
            "js" | "mjs" => Some(Self::JavaScript),
            "py" => Some(Self::Python),
            _ => None,
        }
    }
}

/// Source code in a ConfigMap.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct SourceConfigMapSpec {
    /// The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name.
    #[schemars(length(min = 1))]
    pub name: String,
    /// The key in `data`.
    #[schemars(length(min = 1))]
    pub key: String,
}

impl SourceConfigMapSpec {
    /// Returns the namespace and the name of the ConfigMap.
    #[must_use]
    pub fn object(&self) -> ObjectRef {
        ObjectRef {
            namespace: self.namespace.clone(),
            name: self.name.clone(),
        }
    }
}
