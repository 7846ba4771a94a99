//! The webhooks of a Configurator.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The handlers that the API server calls for the watched kind.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
pub struct WebhooksSpec {
    /// Changes an object before the API server validates it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default: Option<AdmissionWebhookSpec>,
    /// Allows or denies a write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub validate: Option<AdmissionWebhookSpec>,
    /// Converts a custom resource between its versions. Requires a ClusterConfigurator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub convert: Option<ConversionWebhookSpec>,
}

impl WebhooksSpec {
    /// Returns whether the updates of a subresource call any handler.
    #[must_use]
    pub fn covers(&self, subresource: &str) -> bool {
        self.default
            .iter()
            .chain(&self.validate)
            .any(|webhook| webhook.covers(subresource))
    }

    /// Returns whether `validate` sees updates, and neither lists the subresource `scale` nor opts out of it.
    #[must_use]
    pub fn omits_scale(&self) -> bool {
        self.validate.as_ref().is_some_and(|validate| {
            validate.operations.contains(&WebhookOperationSpec::Update)
                && !validate.covers("scale")
                && !validate.subresources.as_ref().is_some_and(Vec::is_empty)
        })
    }

    /// Returns the warning about a validator of a built-in kind that `scale` bypasses. The host covers the `scale` of a custom kind.
    #[must_use]
    pub fn scale_warning(&self, group: &str, kind: &str) -> Option<&'static str> {
        let is_scalable = matches!(
            (group, kind),
            ("apps", "Deployment" | "ReplicaSet" | "StatefulSet") | ("", "ReplicationController")
        );
        (is_scalable && self.omits_scale()).then_some("`kubectl scale` and autoscalers bypass the handler (set `subresources: [scale]`, or `subresources: []` to accept that)")
    }
}

/// A defaulting or validating webhook.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct AdmissionWebhookSpec {
    /// The name of a handler of the main module.
    pub handler: String,
    /// The operations that call the handler. Only `validate` supports `Delete`.
    #[serde(default = "default_operations")]
    pub operations: Vec<WebhookOperationSpec>,
    /// The effect on a write if the handler fails or no host responds.
    #[serde(default)]
    pub failure_policy: FailurePolicySpec,
    /// The time for which the API server waits for a response.
    #[serde(default = "default_timeout")]
    #[schemars(range(min = 1, max = 30))]
    pub timeout_seconds: u32,
    /// The subresources whose updates also call the handler, with the whole object: `scale`, `status`, and for Pods, `ephemeralcontainers`
    /// and `resize`. A validator of a custom kind also gets `scale`, unless the list is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 4))]
    pub subresources: Option<Vec<String>>,
    /// With `IfNeeded`, the API server calls the handler again if a later webhook changes the object. Only `default` supports it. Defaults
    /// to `Never`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reinvocation_policy: Option<ReinvocationPolicySpec>,
    /// Conditions that must all hold for a write to reach the handler.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub match_conditions: Vec<MatchConditionSpec>,
}

impl Default for AdmissionWebhookSpec {
    fn default() -> Self {
        Self {
            handler: String::new(),
            operations: default_operations(),
            failure_policy: FailurePolicySpec::default(),
            timeout_seconds: default_timeout(),
            subresources: None,
            reinvocation_policy: None,
            match_conditions: Vec::new(),
        }
    }
}

impl AdmissionWebhookSpec {
    /// Returns whether the updates of a subresource call the handler.
    #[must_use]
    pub fn covers(&self, subresource: &str) -> bool {
        self.subresources
            .iter()
            .flatten()
            .any(|name| name == subresource)
    }
}

/// A condition on the writes that reach a webhook.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
pub struct MatchConditionSpec {
    /// A unique name, in the form of a label's key.
    pub name: String,
    /// A boolean CEL expression over `object`, `oldObject` and `request`.
    pub expression: String,
}

/// The rule for calling a defaulting webhook a second time.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReinvocationPolicySpec {
    /// One call for each write.
    #[default]
    Never,
    /// A second call if a later webhook has changed the object.
    IfNeeded,
}

/// A conversion webhook.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
pub struct ConversionWebhookSpec {
    /// The name of a handler of the main module.
    pub handler: String,
}

/// An operation on an object.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum WebhookOperationSpec {
    /// A client creates the object.
    Create,
    /// A client replaces or patches the object.
    Update,
    /// A client deletes the object.
    Delete,
}

impl WebhookOperationSpec {
    /// Returns the name of the operation in an AdmissionReview.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Create => "CREATE",
            Self::Update => "UPDATE",
            Self::Delete => "DELETE",
        }
    }
}

/// The effect of a failed webhook.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FailurePolicySpec {
    /// The write fails.
    #[default]
    Fail,
    /// The write continues without the webhook.
    Ignore,
}

fn default_operations() -> Vec<WebhookOperationSpec> {
    vec![WebhookOperationSpec::Create, WebhookOperationSpec::Update]
}

const fn default_timeout() -> u32 {
    10
}
