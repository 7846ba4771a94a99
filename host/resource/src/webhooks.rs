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
