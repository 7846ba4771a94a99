//! The named HTTP endpoints of a Configurator.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::module::SecretReference;

/// An HTTP server whose credentials the host adds.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct EndpointSpec {
    /// The name in the URLs of handlers: `endpoint://NAME/PATH`.
    pub name: String,
    /// The base URL. A handler cannot leave its path. `capabilities.http` must allow its host.
    pub url: String,
    /// The only certificate authorities to trust. Defaults to those of the system.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
    /// A header with a value from a Secret. Not valid with `basicAuth`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header: Option<EndpointHeaderSpec>,
    /// A basic login from the keys `username` and `password` of a Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub basic_auth: Option<EndpointSecretSpec>,
    /// A client certificate from the keys `tls.crt` and `tls.key` of a Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_certificate: Option<EndpointSecretSpec>,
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
    /// The Secret with the value.
    pub secret: SecretReference,
    /// The key in the Secret. Defaults to `token`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// A credential in the standard keys of a Secret.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct EndpointSecretSpec {
    /// The Secret.
    pub secret: SecretReference,
}
