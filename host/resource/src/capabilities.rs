//! The capabilities of a Configurator, which grant permissions to its requests.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Rules that grant permissions to requests. The host refuses requests that no rule allows.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct CapabilitiesSpec {
    /// Rules for requests to the Kubernetes API.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kubernetes: Vec<KubernetesRuleSpec>,
    /// Rules for requests to the config store.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub configstore: Vec<ConfigstoreRuleSpec>,
    /// Rules for requests to the secret store.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub secretstore: Vec<SecretstoreRuleSpec>,
    /// Rules for HTTP requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub http: Vec<HttpRuleSpec>,
    /// Rules for requests to extensions of the host.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub extension: Vec<ExtensionRuleSpec>,
    /// Rules for commands in containers. No other rule allows a command.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exec: Vec<ExecRuleSpec>,
}

/// Grants verbs on Kubernetes resources. In each list, `*` matches any number of characters, and an empty list matches nothing. Wildcards do
/// not match the API groups for RBAC, admission, certificates, CustomResourceDefinitions and configurator.dev, or subresources such as
/// `pods/exec` and `serviceaccounts/token`. Name these explicitly.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct KubernetesRuleSpec {
    /// API groups. "" is the core group.
    pub api_groups: Vec<String>,
    /// Resources, by their plural names, such as `configmaps`.
    pub resources: Vec<String>,
    /// Subresources, such as `status`. If set, the rule does not grant access to the resource itself.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subresources: Vec<String>,
    /// Namespaces. `*` grants access to all namespaces and to cluster-scoped resources. `[SameAsObject]` grants access only
    /// to the namespace of the watched object, or to the watched Namespace. It is the default in the short form.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub namespaces: Vec<String>,
    /// Names of objects. Defaults to all.
    #[serde(default = "every_name", skip_serializing_if = "is_every_name")]
    pub names: Vec<String>,
    /// The allowed verbs. You need `watch` for the kinds in `spec.watch.related`, for the objects of desired sets, and for objects that a
    /// machine waits for.
    pub verbs: Vec<KubernetesVerbSpec>,
}

/// A verb on Kubernetes resources.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
#[expect(missing_docs, reason = "the verbs of the protocol")]
pub enum KubernetesVerbSpec {
    Get,
    List,
    Patch,
    Delete,
    Create,
    Replace,
    Apply,
    Watch,
}

/// Grants verbs on keys of the config store.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct ConfigstoreRuleSpec {
    /// The namespaces whose partitions the rule applies to. A partition is the part of the store that belongs to one namespace. Defaults to
    /// the Configurator's own partition. A ClusterConfigurator must use exact names. In a policy, `*` matches any number of characters. A
    /// namespaced Configurator can name only its own namespace.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub namespaces: Vec<String>,
    /// Key prefixes, such as `resources/pod/`.
    pub prefixes: Vec<String>,
    /// The allowed verbs. A `put` requires `update`.
    pub verbs: Vec<ConfigVerbSpec>,
}

/// A verb on keys of the config store.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
#[expect(missing_docs, reason = "the verbs of the protocol")]
pub enum ConfigVerbSpec {
    Get,
    Create,
    Update,
    Delete,
}

/// Grants verbs on secrets of the secret store.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct SecretstoreRuleSpec {
    /// The namespaces whose partitions the rule applies to. A partition is the part of the store that belongs to one namespace. Defaults to
    /// the Configurator's own partition. A ClusterConfigurator must use exact names. In a policy, `*` matches any number of characters. A
    /// namespaced Configurator can name only its own namespace.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub namespaces: Vec<String>,
    /// Names of secrets. `*` matches any number of characters.
    pub names: Vec<String>,
    /// The allowed verbs.
    pub verbs: Vec<SecretVerbSpec>,
}

/// A verb on secrets of the secret store.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
#[expect(missing_docs, reason = "the verbs of the protocol")]
pub enum SecretVerbSpec {
    Get,
    Create,
    Update,
    Delete,
}

/// Grants methods on HTTP hosts.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct HttpRuleSpec {
    /// Host names, with `:port` unless the port is the default for the scheme. `*` matches any number of characters.
    pub hosts: Vec<String>,
    /// Methods, in upper case.
    pub methods: Vec<String>,
}

/// Grants verbs on the targets of extensions. An extension sends requests to another kind of server. The program that embeds the host adds
/// the extensions. In each list, `*` matches any number of characters.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct ExtensionRuleSpec {
    /// Names of extensions.
    pub extensions: Vec<String>,
    /// The allowed targets. A target is an address within the extension.
    pub targets: Vec<String>,
    /// The allowed verbs of the extension.
    pub verbs: Vec<String>,
}

/// Grants programs in containers. In each list, `*` matches any number of characters. No rule reaches a Pod that runs as the host's
/// ServiceAccount.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct ExecRuleSpec {
    /// Namespaces of Pods. A namespaced Configurator and a ConfiguratorPolicy default to the Configurator's namespace.
    /// `[SameAsObject]` means the namespace of the watched object, and is the default in the short form.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub namespaces: Vec<String>,
    /// Names of Pods.
    pub pods: Vec<String>,
    /// Names of containers. Defaults to all. If you limit them, each request must name its container.
    #[serde(default = "every_name", skip_serializing_if = "is_every_name")]
    pub containers: Vec<String>,
    /// Programs, as the first element of a command spells them. The rule does not limit the arguments.
    pub programs: Vec<String>,
}

fn every_name() -> Vec<String> {
    vec!["*".to_owned()]
}

/// Returns whether `names` has the default value. Serde skips the default, because a default inside a list item would make
/// `kubectl apply` see a change every time.
fn is_every_name(names: &Vec<String>) -> bool {
    *names == every_name()
}
