//! The named HTTP endpoints of a Configurator.

pub(crate) mod expansion;
pub(crate) mod login;
pub(crate) mod rate_limit;
pub(crate) mod steps;
pub(crate) mod vendors;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::login::{OAuth2Spec, ServiceAccountTokenSpec, SigV4Spec};
use self::steps::LoginSpec;
use self::vendors::{AzureSpec, GitHubAppSpec, GoogleSpec, VaultSpec};
use crate::module::SecretReference;

/// An HTTP server whose credentials the host adds.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct EndpointSpec {
    /// The name in the URLs of handlers: `endpoint://NAME/PATH`.
    pub name: String,
    /// The base URL. A handler cannot leave its path. `capabilities.http` must allow its host. Set either this or `fromObject.url`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// The fields of the watched object that complete the endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_object: Option<FromObjectSpec>,
    /// The only certificate authorities to trust. Defaults to those of the system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
    /// A header with a value from a Secret. An endpoint has either this or one of the logins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header: Option<EndpointHeaderSpec>,
    /// Further headers with values from Secrets. They may stand beside a login.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8))]
    pub headers: Vec<EndpointHeaderSpec>,
    /// A basic login from the keys `username` and `password` of a Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub basic_auth: Option<EndpointSecretSpec>,
    /// A bearer token that the host obtains from a server of OAuth 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oauth2: Option<OAuth2Spec>,
    /// A bearer token of a ServiceAccount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account_token: Option<ServiceAccountTokenSpec>,
    /// A signature of each request, with AWS Signature Version 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sigv4: Option<SigV4Spec>,
    /// A login to Azure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub azure: Option<AzureSpec>,
    /// A login to Google Cloud.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub google: Option<GoogleSpec>,
    /// A login to Vault.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vault: Option<VaultSpec>,
    /// A login as a GitHub App.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub github_app: Option<GitHubAppSpec>,
    /// Any other login that exchanges a credential for a token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<LoginSpec>,
    /// The paths of the fields in which responses hold secrets, such as `.password`. The host keeps their values out of logs, statuses and
    /// recordings. They add to those that the host knows for Vault and the secret managers of AWS, Google and Azure. `[]` drops those.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 16))]
    pub secret_response_fields: Option<Vec<String>>,
    /// A client certificate from the keys `tls.crt` and `tls.key` of a Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_certificate: Option<EndpointSecretSpec>,
    /// The rate at which each host may send requests. Further requests wait.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate_limit: Option<rate_limit::EndpointRateLimitSpec>,
    /// Whether the server honors the header `Idempotency-Key`. With `Honored`, the host resends a POST or PATCH whose response is
    /// lost. Defaults to `Ignored`, with which such a write waits for a person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub idempotency_keys: Option<IdempotencyKeysSpec>,
}

/// What a server does with the header `Idempotency-Key`.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum IdempotencyKeysSpec {
    /// The server executes each key once, and repeats its response.
    Honored,
    /// The server executes every request.
    Ignored,
}

/// Paths of fields, such as `.spec.url`. A Secret with credentials must list the base URL in its annotation `configurator.dev/allowed-urls`.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct FromObjectSpec {
    /// The path of the base URL, such as `.spec.url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// The path of the name of a Secret in the object's namespace. It serves each credential that names no Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// The path of certificate authorities in PEM. An object may omit them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<String>,
    /// The path of the name of a Secret in the object's namespace, with authorities in `ca.crt`. An object may omit it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_secret: Option<String>,
    /// The path of the region for `sigv4`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
}

/// Certificate authorities.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct EndpointCaSpec {
    /// The certificates in PEM. Set either this or `secret`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pem: Option<String>,
    /// The Secret with the certificates in PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<SecretReference>,
    /// The key in the Secret. Defaults to `ca.crt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// A header with a credential.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct EndpointHeaderSpec {
    /// The name of the header. Defaults to `Authorization`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The text before the value, such as `Bearer` and a space.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024))]
    pub prefix: Option<String>,
    /// The Secret with the value. Required without `fromObject.secret`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// The key in the Secret. Defaults to `token`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// A credential in the standard keys of a Secret.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct EndpointSecretSpec {
    /// The Secret. Required without `fromObject.secret`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
}
