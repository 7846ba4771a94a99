//! The source of a Configurator's module, and the rollout of new modules.

use configurator_core::request::ObjectRef;
use kube::KubeSchema;
use kube::core::Duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rollout::RolloutSpec;
use crate::source::{SourceConfigMapSpec, SourceSpec};

/// The source of the module. Set exactly one of `file`, `configMap`, `oci` and `source`.
#[derive(KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq, Default)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("[has(self.file), has(self.configMap), has(self.oci), has(self.source), has(self.python), has(self.javascript)].exists_one(named, named)")
        .message("a module needs one source: file, configMap, oci or source, which python and javascript abbreviate"),
    validation = Rule::new("!has(self.configMap) || has(self.digest)")
        .message("a module in a ConfigMap needs a digest"),
    validation = Rule::new("!has(self.file) || !(self.file.endsWith('.py') || self.file.endsWith('.js') || self.file.endsWith('.mjs'))")
        .message("a cluster cannot read a source file beside the manifest; apply the output of `configurator pack -f FILE`")
)]
pub struct ModuleSpec {
    /// A file in one of the host's module folders. The commands also take a `.py` or `.js` file beside the manifest, which
    /// `configurator pack` turns into `source`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// A key of a ConfigMap that holds the module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_map: Option<ConfigMapSpec>,
    /// An artifact in an OCI registry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oci: Option<OciSpec>,
    /// Handlers as JavaScript or Python text, which needs no build. Set exactly one of `inline` and `configMap`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<SourceSpec>,
    /// The digest that the module must have: `sha256:` followed by 64 hexadecimal digits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = "^sha256:[0-9a-f]{64}$"))]
    pub digest: Option<String>,
    /// The rollout strategy for a new module. Valid only in `spec.module`.
    #[serde(default, skip_serializing_if = "RolloutSpec::is_at_once")]
    pub rollout: RolloutSpec,
}

impl ModuleSpec {
    /// Returns the objects that the source refers to (`configMap`, `oci.pullSecret` and `source.configMap`), each with its field name and
    /// the plural of its kind.
    pub fn references(&self) -> impl Iterator<Item = (&'static str, &'static str, ObjectRef)> {
        let map = self.config_map.as_ref();
        let map = map.map(|map| ("configMap", "configmaps", &map.namespace, &map.name));
        let secret = self.oci.as_ref().and_then(|oci| oci.pull_secret.as_ref());
        let secret =
            secret.map(|secret| ("oci.pullSecret", "secrets", &secret.namespace, &secret.name));
        let text = self.source_config_map();
        let text = text.map(|map| ("source.configMap", "configmaps", &map.namespace, &map.name));
        let references = map.into_iter().chain(secret).chain(text);
        references.map(|(field, plural, namespace, name)| {
            let object = ObjectRef {
                namespace: namespace.clone(),
                name: name.clone(),
            };
            (field, plural, object)
        })
    }

    /// Returns `source.configMap`.
    #[must_use]
    pub fn source_config_map(&self) -> Option<&SourceConfigMapSpec> {
        self.source.as_ref()?.config_map.as_ref()
    }

    /// Returns a display name: the file, the location in the ConfigMap, the OCI reference, or the language of inline text.
    #[must_use]
    pub fn display_name(&self) -> String {
        if let Some(source) = &self.source {
            return source.display_name();
        }
        if let Some(ConfigMapSpec {
            namespace,
            name,
            key,
        }) = &self.config_map
        {
            return format!("{namespace}/{name}/{key}");
        }
        let oci = self.oci.as_ref().map(|oci| &oci.reference);
        self.file.as_ref().or(oci).cloned().unwrap_or_default()
    }
}

/// One of the modules of a Configurator.
#[derive(Clone, Copy, Debug)]
pub struct DeclaredModule<'a> {
    /// The module's key in `spec.modules`, or `None` for the main module.
    pub key: Option<&'a str>,
    /// The module's source.
    pub spec: &'a ModuleSpec,
}

impl DeclaredModule<'_> {
    /// Returns the path of the module's field, for use in messages.
    #[must_use]
    pub fn path(&self) -> String {
        self.key.map_or_else(
            || "spec.module".to_owned(),
            |key| format!("spec.modules.{key}"),
        )
    }
}

/// A module in a ConfigMap.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ConfigMapSpec {
    /// The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name.
    #[schemars(length(min = 1))]
    pub name: String,
    /// The key in `binaryData`.
    #[serde(default = "default_module_key")]
    #[schemars(length(min = 1))]
    pub key: String,
}

/// A module in a registry.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct OciSpec {
    /// The reference of the artifact, such as `ghcr.io/team/greeter:1.2`, or `ghcr.io/team/greeter@sha256:…` to pin it.
    #[schemars(length(min = 1))]
    pub reference: String,
    /// The interval at which the host checks whether the tag has moved. The minimum is `1s`. The host does not check a module that you pin
    /// by digest.
    #[serde(default = "default_oci_interval")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    interval: Duration,
    /// A Secret of type `kubernetes.io/dockerconfigjson` with the credentials for the registry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pull_secret: Option<SecretReference>,
}

impl OciSpec {
    /// Returns the interval at which the host resolves a tag again.
    #[must_use]
    pub fn interval(&self) -> std::time::Duration {
        self.interval.into()
    }
}

/// A reference to a Secret.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct SecretReference {
    /// The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name.
    #[schemars(length(min = 1))]
    pub name: String,
}

impl SecretReference {
    /// Returns whether the manifest omits the reference.
    #[must_use]
    pub fn is_unset(&self) -> bool {
        *self == Self::default()
    }
}

/// The lifetime of a module instance.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum InstancePolicySpec {
    /// Each call has its own instance, so no call sees data from another call.
    #[default]
    Fresh,
    /// An instance serves several calls. This is faster for languages whose runtime starts slowly. Global variables keep their values for
    /// the next call, which may be for a different object.
    Reuse,
}

fn default_module_key() -> String {
    "module.wasm".to_owned()
}

fn default_oci_interval() -> Duration {
    std::time::Duration::from_secs(5 * 60).into()
}
