//! The Configurator and ClusterConfigurator resources, as written in YAML. [`configurator_core::configurator::Configurator`] is their
//! validated form.

pub mod admission;
mod cache;
mod capabilities;
mod cause;
mod chain;
mod cluster;
pub mod command;
mod counterpart;
mod definitions;
mod deletion;
pub mod duration;
mod endpoint;
pub mod flow;
mod limits;
pub mod machine;
mod module;
pub mod object_set;
mod parameters;
mod pipeline;
pub mod policy;
mod reading;
mod rollout;
mod rollout_step;
mod scope;
mod secure_random;
mod sets;
pub mod short_form;
pub mod size;
mod source;
mod status;
mod stored;
mod watch;
pub mod webhooks;

use std::collections::BTreeMap;

use kube::{CustomResource, KubeSchema};
use serde::{Deserialize, Serialize};

pub use self::cache::CacheSpec;
pub use self::capabilities::{
    CapabilitiesSpec, ConfigVerbSpec, ConfigstoreRuleSpec, ExecRuleSpec, ExtensionRuleSpec,
    HttpRuleSpec, KubernetesRuleSpec, KubernetesVerbSpec, SecretVerbSpec, SecretstoreRuleSpec,
};
pub use self::cause::Cause;
pub use self::chain::{BatchSpec, ChainPhaseSpec, ChainSpec};
pub use self::cluster::{ClusterConfigurator, ClusterConfiguratorSpec};
pub use self::definitions::definitions;
pub use self::definitions::each_definition;
pub use self::deletion::{DeletionBySpec, DeletionSpec, SetsDeletionSpec};
pub use self::endpoint::expansion::{ExpandedLogin, LoginProblem};
pub use self::endpoint::login::{
    AssumeRoleSpec, ClientAuthentication, OAuth2Grant, OAuth2Spec, PrivateKeyJwtSpec,
    ServiceAccountReference, ServiceAccountTokenSpec, SigV4Spec, WebIdentitySpec,
};
pub use self::endpoint::rate_limit::EndpointRateLimitSpec;
pub use self::endpoint::steps::{JwtAlgorithm, LoginSpec, LoginStepSpec, SignedJwtSpec};
pub use self::endpoint::vendors::{
    AzureSpec, GitHubAppSpec, GkeSpec, GoogleSpec, VaultMethod, VaultSpec,
};
pub use self::endpoint::{
    EndpointCaSpec, EndpointHeaderSpec, EndpointSecretSpec, EndpointSpec, FromObjectSpec,
    IdempotencyKeysSpec,
};
pub use self::limits::{LimitsSpec, RetrySpec};
use self::machine::{MachineSpec, any_object};
pub use self::module::{
    ConfigMapSpec, DeclaredModule, InstancePolicySpec, ModuleSpec, OciSpec, SecretReference,
};
pub use self::parameters::{ParametersReference, ParametersSourceSpec};
pub use self::pipeline::PipelineStepSpec;
pub use self::reading::parse;
pub use self::rollout::{
    CanarySpec, CohortStatus, EarlierRevisionStatus, EffectSpec, EffectStatus, RehearsalStatus,
    RehearseSpec, RolloutSpec, RolloutStatus, StageStatus,
};
pub use self::rollout_step::StepSpec;
pub use self::scope::{get, is_configurator, key_of, kind_of, read, segment_of};
pub use self::secure_random::{SecureRandomSpec, SecureRandomStatus};
pub use self::sets::{SetsSpec, UndoSpec};
pub use self::source::{LanguageSpec, SourceConfigMapSpec, SourceSpec};
pub use self::status::{
    CanaryStatus, ConfiguratorStatus, CountsStatus, DegradedStatus, DelayStatus, FailureStatus,
    HostCanaryStatus, HostCondition, HostStatus, MissingPermission, ModeStatus, RolledBackStatus,
};
pub use self::stored::{Stored, spec_error};
pub use self::watch::{EventSpec, RelatedSpec, RelationSpec, ScheduleSpec, WatchSpec};

/// Declares which objects to watch, which module handles them, in which phases, and with which capabilities.
#[derive(CustomResource, KubeSchema, Serialize, Deserialize, Clone, Debug, PartialEq)]
#[kube(
    group = "configurator.dev",
    version = "v1alpha1",
    kind = "Configurator",
    plural = "configurators",
    shortname = "cfgr",
    namespaced,
    doc = "Declares which objects of its namespace to watch, which module handles them, in which phases, and with which capabilities.",
    status = "ConfiguratorStatus",
    category = "cfgrs",
    printcolumn = r#"{"name":"Watches","type":"string","jsonPath":".spec.watch.kind"}"#,
    printcolumn = r#"{"name":"Mode","type":"string","jsonPath":".status.mode"}"#,
    printcolumn = r#"{"name":"Module","type":"string","jsonPath":".status.module"}"#,
    printcolumn = r#"{"name":"Objects","type":"integer","jsonPath":".status.counts.objects"}"#,
    printcolumn = r#"{"name":"Failed","type":"integer","jsonPath":".status.counts.failed"}"#,
    printcolumn = r#"{"name":"Suspended","type":"boolean","jsonPath":".spec.suspend"}"#,
    printcolumn = r#"{"name":"Ready","type":"string","jsonPath":".status.conditions[?(@.type==\"Ready\")].status"}"#,
    printcolumn = r#"{"name":"Reason","type":"string","jsonPath":".status.conditions[?(@.type==\"Ready\")].reason"}"#,
    printcolumn = r#"{"name":"Age","type":"date","jsonPath":".metadata.creationTimestamp"}"#
)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("has(self.chain) ? !has(self.machine) : has(self.machine) || has(self.webhooks) || has(self.manages) || has(self.patches) || has(self.reads)")
        .message("must have either a chain or a machine, or only webhooks; the short form needs a list under manages, patches or reads, which may be []"),
    validation = Rule::new("!has(self.deletion) || !has(self.deletion.by) || self.deletion.by != 'Finalizer' || !(self.watch.apiVersion == 'v1' && self.watch.kind in ['Pod', 'Node', 'Namespace'])")
        .message("the host never places a finalizer on Pods, Nodes or Namespaces: use deletion.by: Ledger")
        .field_path(".deletion.by"),
    validation = Rule::new("!has(self.sets) || !has(self.chain) || !has(self.chain.batch)")
        .message("sets are not valid with batches: a set belongs to one object")
        .field_path(".sets"),
    validation = Rule::new("!has(self.sets) || !(self.watch.apiVersion == 'v1' && self.watch.kind in ['Pod', 'Node'])")
        .message("Pods and Nodes cannot own a set, because the host adds no finalizers to them")
        .field_path(".sets")
)]
pub struct ConfiguratorSpec {
    /// Suspends the Configurator. No new runs start, except for deletions that a finalizer is blocking.
    #[serde(default)]
    pub suspend: bool,
    /// The objects to watch.
    pub watch: WatchSpec,
    /// Answers the reads of handlers from watches, and runs an object again when something changes that it read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cache: Option<CacheSpec>,
    /// The handlers: a WebAssembly component, or source code.
    pub module: ModuleSpec,
    /// Additional modules for pipeline steps, by name. You can name at most 16 modules. They share the Configurator's capabilities and
    /// limits, and cannot have a canary.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 16))]
    pub modules: BTreeMap<String, ModuleSpec>,
    /// The lifetime of a module instance: one call (`Fresh`), or `limits.instanceCalls` calls (`Reuse`).
    #[serde(default)]
    pub instance_policy: InstancePolicySpec,
    /// The secure random numbers: new in each run and after each changed read (`Fresh`), or the same while the object is unchanged
    /// (`Stable`). Defaults to what each module declares.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secure_random: Option<SecureRandomSpec>,
    /// If true, the host records runs for `configurator replay`. Defaults to the host's setting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub record: Option<bool>,
    /// Parameters that the host passes to each handler call.
    #[serde(default)]
    #[schemars(schema_with = "any_object")]
    pub parameters: BTreeMap<String, serde_json::Value>,
    /// ConfigMaps and Secrets with additional parameters. A later source overrides an earlier one, and `parameters` overrides them all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub parameters_from: Vec<ParametersSourceSpec>,
    /// A sequence of phases that each run passes through. Set either this or `machine`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chain: Option<ChainSpec>,
    /// A state machine. Each object is in one of its phases, and the host stores the object's progress. Set either this or `chain`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine: Option<Box<MachineSpec>>,
    /// Settings for handling the deletion of objects.
    #[serde(default)]
    pub deletion: DeletionSpec,
    /// Lets handlers return a desired set: the objects that should exist for the watched object. You cannot use sets with batches. Pods
    /// and Nodes cannot own a set, because the host adds no finalizers to them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sets: Option<SetsSpec>,
    /// Rules that grant permissions to the requests of handlers, within the limits of the host's policy. The host refuses requests that no
    /// rule allows.
    #[serde(default)]
    pub capabilities: CapabilitiesSpec,
    /// HTTP servers that handlers address by name. The host adds their credentials, which handlers never see.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub endpoints: Vec<EndpointSpec>,
    /// The ServiceAccount that the host impersonates to read and write objects. It must be in the Configurator's namespace. Defaults to the
    /// ServiceAccount that a ConfiguratorPolicy names, or else to `default`. You cannot set this field in a ClusterConfigurator, which acts
    /// as the host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
    /// Limits for each handler call.
    #[serde(default)]
    pub limits: LimitsSpec,
    /// The maximum number of concurrent runs, and of concurrent requests within one run.
    #[serde(default = "default_concurrency")]
    #[schemars(range(min = 1, max = 1024))]
    pub concurrency: u32,
    /// Settings for retrying failed runs.
    #[serde(default)]
    pub retry: RetrySpec,
    /// Keeps `observedGeneration` and the conditions `Ready`, `Reconciling` and `Stalled` in the status of each watched object. The kind needs
    /// the `status` subresource, and a schema that allows these fields.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub status_conditions: bool,
    /// Handlers that validate, default or convert objects of the watched kind for the API server. With them, you can omit both `chain`
    /// and `machine`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub webhooks: Option<Box<webhooks::WebhooksSpec>>,
}

impl ConfiguratorSpec {
    /// Returns each `fromObject` that a cleanup may be unable to read, as a field and a warning.
    pub fn ledger_warnings(&self) -> impl Iterator<Item = (String, &'static str)> {
        let has_finalizer = self.deletion.by == DeletionBySpec::Finalizer
            || self.sets.is_some()
                && (&*self.watch.api_version, &*self.watch.kind) != ("v1", "Namespace");
        let uses_ledger = !has_finalizer && !self.deletion.phases.is_empty();
        let warning = "a ledger keeps no fields, so the deletion phases cannot use this endpoint for an object that is deleted while no host runs (set `deletion.by: Finalizer` if the kind allows it)";
        let endpoints = self.endpoints.iter().enumerate();
        endpoints
            .filter(move |(_, endpoint)| uses_ledger && endpoint.from_object.is_some())
            .map(move |(index, _)| (format!("spec.endpoints[{index}].fromObject"), warning))
    }

    /// Returns whether the Configurator has webhooks, and neither a chain nor a machine.
    #[must_use]
    pub const fn has_only_webhooks(&self) -> bool {
        self.webhooks.is_some() && self.chain.is_none() && self.machine.is_none()
    }

    /// Returns the sources of all modules, starting with the main module.
    pub fn all_modules(&self) -> impl Iterator<Item = DeclaredModule<'_>> {
        let additional = self.modules.iter().map(|(key, spec)| DeclaredModule {
            key: Some(key),
            spec,
        });
        std::iter::once(self.main_module()).chain(additional)
    }

    /// Returns the source of the main module.
    #[must_use]
    pub const fn main_module(&self) -> DeclaredModule<'_> {
        DeclaredModule {
            key: None,
            spec: &self.module,
        }
    }
}

fn default_concurrency() -> u32 {
    4
}
