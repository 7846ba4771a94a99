//! The connection and authentication options for Vault.

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use configurator_core::backoff::DEFAULT_MAX_RETRY_AFTER;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use crate::grant::VaultGrant;

/// The connection and authentication options for Vault.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VaultOptions {
    /// The addresses of the nodes, or of a proxy in front of them, such as `https://vault.example.com:8200`. Accepts a list or a
    /// comma-separated string. The host uses the first reachable address.
    #[serde(alias = "address", deserialize_with = "addresses")]
    pub addresses: Vec<String>,
    /// The Vault namespace, if the server uses namespaces.
    #[serde(default)]
    pub namespace: Option<String>,
    /// The mount path of the KV version 2 engine. Default: `secret`.
    #[serde(default = "default_mount")]
    pub mount: String,
    /// The prefix of every name under the mount, such as `clusters/one`. Default: none.
    #[serde(default)]
    pub prefix: String,
    /// The CA for the servers' certificates, in PEM. If set, the host trusts no other CA. Default: the system's CAs.
    #[serde(default)]
    pub ca: Option<PathBuf>,
    /// The timeout for one request to a node, in seconds. Default: 10.
    #[serde(default = "default_timeout_seconds")]
    pub timeout_seconds: u64,
    /// The longest `Retry-After` that the host honors. Default: 1 h.
    #[serde(skip, default = "default_max_retry_after")]
    pub max_retry_after: Duration,
    /// Existing folders that namespaces may read. The first grant that covers a name applies. Default: none.
    #[serde(default)]
    pub grants: Vec<VaultGrant>,
    /// The login method and its credentials.
    pub auth: VaultAuth,
}

/// The login method. The host reads credential files at each login, so you can replace them at any time.
#[derive(Debug, Clone, Deserialize)]
#[serde(tag = "method", rename_all = "lowercase", deny_unknown_fields)]
pub enum VaultAuth {
    /// An existing token. The host renews it if it is renewable.
    Token {
        /// The token.
        #[serde(default)]
        token: Option<SecretText>,
        /// The file with the token, as Vault Agent writes it.
        #[serde(default)]
        token_file: Option<PathBuf>,
    },
    /// AppRole authentication.
    AppRole {
        /// The mount path of the login method. Default: `approle`.
        #[serde(default = "default_approle")]
        mount: String,
        /// The role ID.
        role_id: String,
        /// The secret ID.
        #[serde(default)]
        secret_id: Option<SecretText>,
        /// The file that holds the secret ID.
        #[serde(default)]
        secret_id_file: Option<PathBuf>,
    },
    /// The service account of the pod that the host runs in.
    Kubernetes {
        /// The mount path of the login method. Default: `kubernetes`.
        #[serde(default = "default_kubernetes")]
        mount: String,
        /// The role.
        role: String,
        /// The file with the service account's token. Default: the path where the kubelet mounts it.
        #[serde(default = "default_jwt_file")]
        jwt_file: PathBuf,
    },
}

/// A secret string. Its `Debug` output hides the value.
#[derive(Clone, PartialEq, Eq)]
pub struct SecretText(String);

impl VaultOptions {
    /// Creates options for these nodes, with defaults for everything else.
    #[must_use]
    pub fn new(addresses: Vec<String>, auth: VaultAuth) -> Self {
        Self {
            addresses,
            namespace: None,
            mount: default_mount(),
            prefix: String::new(),
            ca: None,
            timeout_seconds: default_timeout_seconds(),
            max_retry_after: DEFAULT_MAX_RETRY_AFTER,
            grants: Vec::new(),
            auth,
        }
    }

    /// Returns the timeout for one request to a node.
    #[must_use]
    pub fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds)
    }
}

impl VaultAuth {
    /// Logs in with a token.
    #[must_use]
    pub fn token(token: impl Into<String>) -> Self {
        Self::Token {
            token: Some(SecretText(token.into())),
            token_file: None,
        }
    }

    /// Logs in with AppRole, at the default mount path.
    #[must_use]
    pub fn approle(role_id: impl Into<String>, secret_id: impl Into<String>) -> Self {
        Self::AppRole {
            mount: default_approle(),
            role_id: role_id.into(),
            secret_id: Some(SecretText(secret_id.into())),
            secret_id_file: None,
        }
    }

    /// Logs in with the pod's service account, at the default mount path.
    #[must_use]
    pub fn kubernetes(role: impl Into<String>) -> Self {
        Self::Kubernetes {
            mount: default_kubernetes(),
            role: role.into(),
            jwt_file: default_jwt_file(),
        }
    }
}

impl SecretText {
    pub(super) fn reveal(&self) -> &str {
        &self.0
    }
}

impl From<String> for SecretText {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl<'de> Deserialize<'de> for SecretText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // The default error for a wrong type would reveal the value.
        String::deserialize(deserializer)
            .map(Self)
            .map_err(|_| D::Error::custom("a secret must be a string; write it in quotes"))
    }
}

impl fmt::Debug for SecretText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("…")
    }
}

fn default_mount() -> String {
    "secret".into()
}

const fn default_max_retry_after() -> Duration {
    DEFAULT_MAX_RETRY_AFTER
}

fn default_timeout_seconds() -> u64 {
    10
}

fn default_approle() -> String {
    "approle".into()
}

fn default_kubernetes() -> String {
    "kubernetes".into()
}

fn default_jwt_file() -> PathBuf {
    "/var/run/secrets/kubernetes.io/serviceaccount/token".into()
}

fn addresses<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Addresses {
        List(Vec<String>),
        Text(String),
    }
    Ok(match Addresses::deserialize(deserializer)? {
        Addresses::List(addresses) => addresses,
        Addresses::Text(text) => text
            .split(',')
            .map(|address| address.trim().to_owned())
            .filter(|address| !address.is_empty())
            .collect(),
    })
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    #[expect(
        clippy::needless_pass_by_value,
        reason = "callers pass expectations by value"
    )]
    fn check(text: &str, expected: Expect) {
        let actual = match serde_json::from_str::<VaultOptions>(text) {
            Ok(options) => format!("{options:#?}"),
            Err(error) => error.to_string(),
        };
        expected.assert_eq(&actual);
    }

    #[test]
    fn omitted_options_have_defaults_and_secrets_are_redacted() {
        check(
            r#"{"address": "https://a:8200, https://b:8200", "auth": {"method": "token", "token": "hvs.x"}}"#,
            expect![[r#"
                VaultOptions {
                    addresses: [
                        "https://a:8200",
                        "https://b:8200",
                    ],
                    namespace: None,
                    mount: "secret",
                    prefix: "",
                    ca: None,
                    timeout_seconds: 10,
                    max_retry_after: 3600s,
                    grants: [],
                    auth: Token {
                        token: Some(
                            …,
                        ),
                        token_file: None,
                    },
                }"#]],
        );
        check(
            r#"{"addresses": ["https://a"], "namespace": "team", "mount": "kv", "prefix": "one", "ca": "/ca.pem",
                "timeout_seconds": 3, "auth": {"method": "approle", "role_id": "r", "secret_id": "s"}}"#,
            expect![[r#"
                VaultOptions {
                    addresses: [
                        "https://a",
                    ],
                    namespace: Some(
                        "team",
                    ),
                    mount: "kv",
                    prefix: "one",
                    ca: Some(
                        "/ca.pem",
                    ),
                    timeout_seconds: 3,
                    max_retry_after: 3600s,
                    grants: [],
                    auth: AppRole {
                        mount: "approle",
                        role_id: "r",
                        secret_id: Some(
                            …,
                        ),
                        secret_id_file: None,
                    },
                }"#]],
        );
        check(
            r#"{"addresses": ["https://a"], "auth": {"method": "kubernetes", "role": "r"}}"#,
            expect![[r#"
                VaultOptions {
                    addresses: [
                        "https://a",
                    ],
                    namespace: None,
                    mount: "secret",
                    prefix: "",
                    ca: None,
                    timeout_seconds: 10,
                    max_retry_after: 3600s,
                    grants: [],
                    auth: Kubernetes {
                        mount: "kubernetes",
                        role: "r",
                        jwt_file: "/var/run/secrets/kubernetes.io/serviceaccount/token",
                    },
                }"#]],
        );
    }

    #[test]
    fn invalid_options_are_reported() {
        check(
            r#"{"address": "https://a", "auth": {"method": "token", "token": 12345}}"#,
            expect!["a secret must be a string; write it in quotes at line 1 column 69"],
        );
        check(
            r#"{"address": "https://a"}"#,
            expect!["missing field `auth` at line 1 column 24"],
        );
        check(
            r#"{"address": "https://a", "auth": {"method": "password"}}"#,
            expect![
                "unknown variant `password`, expected one of `token`, `approle`, `kubernetes` at line 1 column 54"
            ],
        );
        check(
            r#"{"address": "https://a", "auth": {"method": "kubernetes", "role": "r", "secret_id": "s"}}"#,
            expect![
                "unknown field `secret_id`, expected one of `mount`, `role`, `jwt_file` at line 1 column 89"
            ],
        );
        check(
            r#"{"address": "https://a", "adress": "b", "auth": {"method": "token"}}"#,
            expect![
                "unknown field `adress`, expected one of `address`, `addresses`, `namespace`, `mount`, `prefix`, `ca`, `timeout_seconds`, `grants`, `auth` at line 1 column 33"
            ],
        );
    }
}
