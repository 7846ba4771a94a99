//! The general form of a login: a first credential, up to three `POST` requests, and a header.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::EndpointCaSpec;
use super::login::ServiceAccountTokenSpec;
use crate::any_object;
use crate::module::SecretReference;

/// A login in steps. Each step exchanges a credential for a token.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct LoginSpec {
    /// A token of a ServiceAccount as the first credential.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account_token: Option<ServiceAccountTokenSpec>,
    /// Annotations of that ServiceAccount. Each replaces `{NAME}` in the paths and the fields of the steps. Not valid with a Secret.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 8))]
    pub annotations: Vec<String>,
    /// A JWT that the host signs, as the first credential.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signed_jwt: Option<SignedJwtSpec>,
    /// The Secret for `signedJwt`, `secretFields` and `basicAuth`. Defaults to that of `fromObject.secret`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// The requests, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 3))]
    pub steps: Vec<LoginStepSpec>,
    /// The header that carries the last token. By default, it is a bearer token in `Authorization`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header: Option<String>,
}

/// A JWT that is valid for ten minutes.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct SignedJwtSpec {
    /// The key in the Secret with the private key in PEM. Defaults to `tls.key`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// If true, `key` holds the JSON key file of a Google service account, which also gives `kid` and `iss`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub google_key_file: bool,
    /// The algorithm. Defaults to `RS256`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub algorithm: Option<JwtAlgorithm>,
    /// The header `kid`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_id: Option<String>,
    /// The key in the Secret with a certificate in PEM, whose digest becomes the header `x5t#S256`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate: Option<String>,
    /// The claims. The host adds `iat` and `exp`, and beside a `sub` also `nbf` and `jti`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub claims: BTreeMap<String, String>,
}

/// The algorithm of a JWT's signature.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(rename_all = "UPPERCASE")]
#[non_exhaustive]
pub enum JwtAlgorithm {
    /// RSA with PKCS #1.
    Rs256,
    /// RSA with PSS.
    Ps256,
    /// ECDSA with the curve P-256.
    Es256,
}

/// One `POST` request of a login.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct LoginStepSpec {
    /// The URL. `capabilities.http` must allow `POST` to its host.
    pub url: String,
    /// The only authorities to trust for `url`. Defaults to the endpoint's for the same host and port, and else to the system's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
    /// The fields of a form. Without any, the body is JSON.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub form: BTreeMap<String, String>,
    /// The fields of a body in JSON.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(schema_with = "any_object")]
    pub json: BTreeMap<String, Value>,
    /// The field that carries the first credential, or the token of the step before. By default, that is a bearer token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub credential_field: Option<String>,
    /// Further fields, each with the key of its value in the Secret.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub secret_fields: BTreeMap<String, String>,
    /// If true, the request has a basic login from the keys `client_id` and `client_secret` of the Secret.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub basic_auth: bool,
    /// The path of the token in the response. Defaults to `.access_token`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
    /// The path of the token's lifetime in seconds, or of the time of its end. Defaults to `.expires_in`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expiry: Option<String>,
    /// If true, the host skips this step for a ServiceAccount that lacks one of its annotations. Not valid for the first step.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub optional: bool,
    /// What to check if the server refuses the request. The error has this text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1024))]
    pub advice: Option<String>,
}
