//! The logins of particular vendors. Each [expands](super::expansion) to steps.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::EndpointCaSpec;
use super::login::ServiceAccountReference;
use crate::module::SecretReference;

/// A login to Microsoft Entra ID, with a workload identity or a certificate.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct AzureSpec {
    /// The scope, such as `https://management.azure.com/.default`.
    pub scope: String,
    /// The tenant. Defaults to the ServiceAccount's annotation `azure.workload.identity/tenant-id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tenant_id: Option<String>,
    /// The application or the managed identity. Defaults to the ServiceAccount's annotation `azure.workload.identity/client-id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_id: Option<String>,
    /// The ServiceAccount of a workload identity.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account: Option<ServiceAccountReference>,
    /// The audience of its token. Defaults to `api://AzureADTokenExchange`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// The Secret with a certificate in `tls.crt` and its RSA key in `tls.key`, instead of `serviceAccount`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// The URL of Entra ID. Defaults to `https://login.microsoftonline.com`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authority_host: Option<String>,
    /// The only authorities to trust for `authorityHost`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
}

/// A login to Google Cloud, with a workload identity or a key file.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct GoogleSpec {
    /// The ServiceAccount of a workload identity. It needs either `provider` or `gke`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account: Option<ServiceAccountReference>,
    /// The provider that trusts the cluster: `projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
    /// The cluster, if it is one of GKE.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gke: Option<GkeSpec>,
    /// The audience of the ServiceAccount's token. Defaults to the provider's full name, or to GKE's `PROJECT.svc.id.goog`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// The Secret with the key file of a Google service account, instead of `serviceAccount`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// The key in the Secret. Defaults to `key.json`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The address of a Google service account to act as. Defaults to the ServiceAccount's annotation `iam.gke.io/gcp-service-account`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub impersonate: Option<String>,
    /// The scopes. Defaults to `https://www.googleapis.com/auth/cloud-platform`. For other ones, a ServiceAccount must impersonate.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scopes: Vec<String>,
    /// The URL that issues the first token. Defaults to that of `sts.googleapis.com`, or for a key file of `oauth2.googleapis.com`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_url: Option<String>,
    /// The URL of the service for impersonation. Defaults to `https://iamcredentials.googleapis.com`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub iam_credentials_url: Option<String>,
    /// The only authorities to trust for these two URLs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<EndpointCaSpec>,
}

/// A cluster of GKE.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct GkeSpec {
    /// The ID of its project.
    pub project: String,
    /// Its region or zone.
    pub location: String,
    /// Its name.
    pub cluster: String,
}

/// A login to Vault or OpenBao.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct VaultSpec {
    /// The auth method. Defaults to `kubernetes`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub method: Option<VaultMethod>,
    /// The path at which the method is enabled. Defaults to its name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mount: Option<String>,
    /// The role, except for `approle`. Defaults to the ServiceAccount's annotation `vault.hashicorp.com/role`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
    /// The ServiceAccount for `kubernetes` and `jwt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account: Option<ServiceAccountReference>,
    /// The audience of its token. Defaults to `vault`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// The Secret with `role_id` and `secret_id` for `approle`, or with a token in `jwt` instead of `serviceAccount`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// Vault's namespace in which the method is enabled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
}

/// An auth method of Vault.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum VaultMethod {
    /// Vault lets the API server review a ServiceAccount's token.
    Kubernetes,
    /// Vault checks the signature of a token itself.
    Jwt,
    /// A role ID and a secret ID.
    AppRole,
}

/// A login as the installation of a GitHub App.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct GitHubAppSpec {
    /// The ID of the app.
    pub app_id: u64,
    /// The ID of its installation.
    pub installation_id: u64,
    /// The Secret with the app's private key. Defaults to that of `fromObject.secret`.
    #[serde(default, skip_serializing_if = "SecretReference::is_unset")]
    pub secret: SecretReference,
    /// The key in the Secret. Defaults to `private-key.pem`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The names of the repositories to which the token is limited.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repositories: Vec<String>,
    /// The permissions to which the token is limited, such as `{contents: read}`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub permissions: BTreeMap<String, String>,
    /// The URL of the API. Defaults to `https://api.github.com`. For GitHub Enterprise Server, it ends with `/api/v3`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api_url: Option<String>,
}
