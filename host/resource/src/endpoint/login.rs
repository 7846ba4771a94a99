//! The logins that the host performs for a named endpoint.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::endpoint::EndpointCaSpec;
use crate::module::SecretReference;

/// A login with the client credentials of OAuth 2.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct OAuth2Spec {
    /// The URL that issues tokens. `capabilities.http` must allow `POST` to its host.
    pub token_url: String,
    /// The Secret with the keys `client_id` and `client_secret`. Defaults to that of `fromObject.secret`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// The scopes to request.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scopes: Vec<String>,
    /// Further parameters of the token request, such as `audience` or `resource`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
    /// The part of the token request that carries the client's ID and secret. Defaults to `Header`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_authentication: Option<ClientAuthentication>,
    /// The only authorities to trust for `tokenUrl`. Defaults to the endpoint's for the same host and port, and else to the system's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
}

/// The part of a token request that carries the client's ID and secret.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClientAuthentication {
    /// The header `Authorization`, also known as `client_secret_basic`.
    Header,
    /// The form, also known as `client_secret_post`.
    Body,
}

/// A token of a ServiceAccount.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ServiceAccountTokenSpec {
    /// The ServiceAccount. It cannot be the host's own.
    pub service_account: ServiceAccountReference,
    /// The audience of the token. It cannot be one that the API server accepts.
    pub audience: String,
}

/// A reference to a ServiceAccount.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct ServiceAccountReference {
    /// The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The name.
    pub name: String,
}

/// A login with AWS Signature Version 4.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct SigV4Spec {
    /// The region, such as `eu-west-1`. Required without `fromObject.region`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub region: String,
    /// The signing name of the service, such as `s3` or `route53`.
    pub service: String,
    /// The Secret with the keys `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`. Defaults to that of
    /// `fromObject.secret`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// A role whose temporary keys the host obtains. Not valid with `secret`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub web_identity: Option<WebIdentitySpec>,
}

/// A role that the host assumes with the token of a ServiceAccount.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct WebIdentitySpec {
    /// The ARN of the role.
    pub role_arn: String,
    /// The ServiceAccount. It cannot be the host's own.
    pub service_account: ServiceAccountReference,
    /// The audience of the token. It cannot be one that the API server accepts. Defaults to `sts.amazonaws.com`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// The URL of the Security Token Service. `capabilities.http` must allow `POST` to its host. Defaults to that of AWS in `region`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sts_url: Option<String>,
    /// The only authorities to trust for `stsUrl`. Defaults to the endpoint's for the same host and port, and else to the system's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
}
