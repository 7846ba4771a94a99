//! The ConfiguratorPolicy resource, which limits what the Configurators in selected namespaces may do.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::CustomResource;
use kube::core::Duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::CapabilitiesSpec;

/// Limits what the Configurators in the selected namespaces may do. If several policies select a namespace, all of them must allow an
/// action. A Configurator in a namespace that no policy selects does not run.
#[derive(CustomResource, Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Default)]
#[kube(
    group = "configurator.dev",
    version = "v1alpha1",
    kind = "ConfiguratorPolicy",
    plural = "configuratorpolicies",
    shortname = "cfgrpolicy",
    category = "cfgrs",
    doc = "Limits what the Configurators of the selected namespaces may do.",
    printcolumn = r#"{"name":"Age","type":"date","jsonPath":".metadata.creationTimestamp"}"#
)]
#[serde(rename_all = "camelCase")]
pub struct ConfiguratorPolicySpec {
    /// Selects namespaces by their labels. An empty selector selects all namespaces.
    #[serde(default)]
    pub namespace_selector: LabelSelector,
    /// The ServiceAccount for Configurators that do not specify one. Defaults to `default`. If several policies set this field, the policy
    /// whose name is first in alphabetical order wins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
    /// Names of the ServiceAccounts that Configurators may act as. `*` matches any number of characters. Defaults to all.
    #[serde(default = "any_account")]
    pub service_accounts: Vec<String>,
    /// The capabilities that requests may use. A Kubernetes rule with the verb `watch` also lets Configurators watch the matching objects,
    /// provided that the rule allows all names. A rule without namespaces applies to each Configurator's own namespace.
    #[serde(default)]
    pub capabilities: CapabilitiesSpec,
    /// Upper bounds for the limits of each Configurator.
    #[serde(default)]
    pub limits: PolicyLimitsSpec,
    /// Restricts the modules that Configurators may run. If several policies restrict registries or signers, all of them must allow the
    /// module.
    #[serde(default)]
    pub modules: ModulePolicySpec,
    /// The namespace's share of module CPU time, relative to other namespaces that are waiting for CPU time. Defaults to 1. If several
    /// policies apply, the lowest weight wins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub weight: Option<u32>,
    /// Limits on the combined usage of all Configurators in a namespace.
    #[serde(default)]
    pub quotas: QuotasSpec,
    /// Lets Configurators have webhooks, which can deny any user's writes of the watched kind in their namespace.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub webhooks: bool,
}

/// Upper bounds for a Configurator's limits. They also apply to limits that the Configurator leaves at their defaults.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct PolicyLimitsSpec {
    /// The maximum for `spec.limits.memory`, such as `64Mi`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::size::optional")]
    #[schemars(schema_with = "crate::size::optional_schema")]
    pub memory: Option<String>,
    /// The maximum for `spec.limits.deadline`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub deadline: Option<Duration>,
    /// The maximum for `spec.concurrency`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1024))]
    pub concurrency: Option<u32>,
}

/// Restricts the modules that Configurators may run.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct ModulePolicySpec {
    /// Repositories from which the host may pull modules, such as `ghcr.io/our-team/greeter`, or all repositories below a path, such as
    /// `ghcr.io/our-team/*`. Defaults to all. An empty list allows none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registries: Option<Vec<String>>,
    /// Public keys in PEM. If set, a module needs a signature from one of these keys. Modules in ConfigMaps have no signature, so the host
    /// then refuses them. Module files need no signature.
    #[serde(default)]
    pub signers: Vec<String>,
    /// Allows or forbids modules that are source code, such as `spec.module.source`. Defaults to true, or to false if you set `registries`.
    /// A policy with `signers` always forbids them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<bool>,
}

/// Limits on the combined usage of all Configurators in a namespace. If several policies apply, the lowest value wins.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq, Default)]
#[serde(rename_all = "camelCase")]
pub struct QuotasSpec {
    /// The maximum number of running Configurators. The oldest Configurators run, and the others are Stalled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub configurators: Option<u32>,
    /// The maximum number of watched objects. An object counts once for each Configurator that watches it. The oldest Configurators run, and
    /// the others are Stalled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub objects: Option<u64>,
    /// The maximum number of runs that start per second, across all hosts. Additional runs wait.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub runs_per_second: Option<u32>,
}

fn any_account() -> Vec<String> {
    vec!["*".to_owned()]
}
