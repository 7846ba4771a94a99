//! The logins that the host performs for a named endpoint.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::endpoint::EndpointCaSpec;
use crate::endpoint::steps::JwtAlgorithm;
use crate::module::SecretReference;

/// A login with OAuth 2.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct OAuth2Spec {
    /// The URL that issues tokens. `capabilities.http` must allow `POST` to its host.
    pub token_url: String,
    /// The grant. Defaults to `ClientCredentials`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grant: Option<OAuth2Grant>,
    /// The Secret with `client_id` and `client_secret`, or with what `grant` and `clientAuthentication` need. Defaults to that of `fromObject.secret`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// The scopes to request.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scopes: Vec<String>,
    /// Further parameters of the token request, such as `audience` or `resource`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
    /// How the client proves who it is. Defaults to `Header`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_authentication: Option<ClientAuthentication>,
    /// The ID of a client that has no `client_secret`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// The token to exchange, or to send as the client's assertion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account_token: Option<ServiceAccountTokenSpec>,
    /// The settings for `clientAuthentication: PrivateKeyJwt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub private_key_jwt: Option<PrivateKeyJwtSpec>,
    /// The only authorities to trust for `tokenUrl`. Defaults to the endpoint's for the same host and port, and else to the system's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
}

/// A grant of OAuth 2.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OAuth2Grant {
    /// The client acts as itself.
    ClientCredentials,
    /// It acts as the user with the Secret's `username` and `password`.
    Password,
    /// It exchanges `serviceAccountToken`, or else the Secret's `subject_token`.
    TokenExchange,
}

/// An assertion that a client signs.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct PrivateKeyJwtSpec {
    /// The key in the Secret with the private key in PEM. Defaults to `tls.key`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The algorithm. Defaults to `RS256`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub algorithm: Option<JwtAlgorithm>,
    /// The header `kid`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_id: Option<String>,
    /// The audience. Defaults to `tokenUrl`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
}

/// The way in which a client of OAuth 2 proves who it is.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClientAuthentication {
    /// Its ID and secret are in the header `Authorization`, also known as `client_secret_basic`.
    Header,
    /// They are in the form, also known as `client_secret_post`.
    Body,
    /// It signs an assertion with the Secret's private key.
    PrivateKeyJwt,
    /// It sends `serviceAccountToken` as its assertion.
    ServiceAccountToken,
    /// It gives no proof.
    None,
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
    /// The namespace. Defaults to the Configurator's namespace. Required in a ClusterConfigurator. `SameAsObject` means the namespace of
    /// each watched object.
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
    /// A role that the host assumes with the keys of `secret` or `webIdentity`, as in another account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assume_role: Option<AssumeRoleSpec>,
}

/// A role that the host assumes with other keys.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct AssumeRoleSpec {
    /// The ARN of the role.
    pub role_arn: String,
    /// The external ID that the role's trust policy demands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// The region of the Security Token Service. Defaults to `sigv4.region`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// Its URL. `capabilities.http` must allow `POST` to its host. Defaults to that of AWS in `region`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sts_url: Option<String>,
    /// The only authorities to trust for `stsUrl`. Defaults to the endpoint's for the same host and port, and else to the system's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
}

/// A role that the host assumes with the token of a ServiceAccount.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct WebIdentitySpec {
    /// The ARN of the role. Defaults to the ServiceAccount's annotation `eks.amazonaws.com/role-arn`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role_arn: Option<String>,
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
