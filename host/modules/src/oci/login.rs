//! The host's credentials for registries.

use std::collections::BTreeMap;
use std::fmt;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD_NO_PAD;
use serde::Deserialize;

/// The credentials for one registry. The host never displays them.
#[derive(Clone)]
pub struct Login(Credentials);

/// The kind of credentials.
#[derive(Clone)]
pub(super) enum Credentials {
    /// No credentials.
    Anonymous,
    /// A username and password.
    User {
        /// The username.
        name: String,
        /// The password.
        password: String,
    },
    /// An identity token, which the registry's token server exchanges for an access token.
    Identity(String),
}

/// An error in reading a login from a Docker configuration.
#[derive(Debug, thiserror::Error)]
pub enum LoginError {
    /// The configuration is malformed.
    #[error("it is not a valid Docker login configuration: {0}")]
    Malformed(String),
    /// The configuration delegates the login to a credential helper.
    #[error(
        "the login for {registry} is stored in the credential helper docker-credential-{program}, which is unsupported; \
         put the credentials under `auths`"
    )]
    CredentialHelper {
        /// The registry.
        registry: String,
        /// The suffix of the credential helper's name.
        program: String,
    },
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", default)]
struct Configuration {
    auths: BTreeMap<String, Entry>,
    cred_helpers: BTreeMap<String, String>,
    creds_store: Option<String>,
}

#[derive(Deserialize, Default)]
#[serde(default)]
struct Entry {
    auth: Option<String>,
    username: Option<String>,
    password: Option<String>,
    identitytoken: Option<String>,
}

impl Login {
    /// Returns a login without credentials.
    #[must_use]
    pub const fn anonymous() -> Self {
        Self(Credentials::Anonymous)
    }

    /// Returns a login with a username and password.
    #[must_use]
    pub fn basic(user: &str, password: &str) -> Self {
        Self(Credentials::User {
            name: user.to_owned(),
            password: password.to_owned(),
        })
    }

    /// Returns a login with an identity token, which the registry's token server exchanges for an access token.
    #[must_use]
    pub fn identity_token(token: &str) -> Self {
        Self(Credentials::Identity(token.to_owned()))
    }

    /// Finds the login for a registry or repository in a Docker configuration. `docker login` writes this format, and Secrets of type
    /// `kubernetes.io/dockerconfigjson` hold it. A login applies only to its own registry. If several logins match, the longest path wins,
    /// as in the kubelet. Returns `None` if no login matches.
    ///
    /// # Errors
    /// Fails if the configuration is malformed, or delegates the login to a credential helper.
    pub fn from_docker_config(
        configuration: &[u8],
        registry: &str,
        repository: &str,
    ) -> Result<Option<Self>, LoginError> {
        // The parser's own message quotes the input, which may contain a password.
        let configuration: Configuration = serde_json::from_slice(&configurator_files::to_utf8(
            configuration,
        ))
        .map_err(|error| {
            let (line, column) = (error.line(), error.column());
            LoginError::Malformed(format!("unexpected input at line {line}, column {column}"))
        })?;
        let mut best: Option<((usize, bool), &Entry)> = None;
        for (key, entry) in &configuration.auths {
            let scope = normalize_key(key);
            let rank = (
                scope.split_once('/').map_or(0, |it| it.1.len()),
                !scope.contains('*'),
            );
            if covers(&scope, registry, repository) && best.is_none_or(|(best, _)| best < rank) {
                best = Some((rank, entry));
            }
        }
        if let Some(login) = best.map(|(_, entry)| login(entry)).transpose()?.flatten() {
            return Ok(Some(login));
        }
        let helper = configuration.cred_helpers.get(registry);
        let store = best.and(configuration.creds_store.as_ref());
        match helper.or(store) {
            Some(program) => Err(LoginError::CredentialHelper {
                registry: registry.to_owned(),
                program: program.clone(),
            }),
            None => Ok(None),
        }
    }

    /// Returns whether the login has credentials.
    #[must_use]
    pub(crate) const fn has_credentials(&self) -> bool {
        !matches!(self.0, Credentials::Anonymous)
    }

    pub(super) const fn credentials(&self) -> &Credentials {
        &self.0
    }
}

impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.0 {
            Credentials::Anonymous => "anonymous",
            Credentials::User { .. } | Credentials::Identity(_) => "a login",
        })
    }
}

/// Reduces a configuration key to registry and path, without the scheme and API version that Docker adds.
fn normalize_key(key: &str) -> String {
    let bare = key.split_once("://").map_or(key, |(_, rest)| rest);
    let bare = bare.trim_end_matches('/');
    let bare = bare
        .strip_suffix("/v1")
        .or(bare.strip_suffix("/v2"))
        .unwrap_or(bare);
    match bare {
        "index.docker.io" | "registry-1.docker.io" => "docker.io".to_owned(),
        bare => bare.to_owned(),
    }
}

fn covers(scope: &str, registry: &str, repository: &str) -> bool {
    let (host, path) = scope.split_once('/').unwrap_or((scope, ""));
    let (patterns, labels) = (host.split(['.', ':']), registry.split(['.', ':']));
    // As in the kubelet, a `*` matches within one label of the host.
    let is_host = patterns.clone().count() == labels.clone().count()
        && host.split_once(':').map(|it| it.1) == registry.split_once(':').map(|it| it.1)
        && (patterns.zip(labels))
            .all(|(pattern, label)| configurator_core::glob::matches(pattern, label));
    let rest = repository.strip_prefix(path);
    is_host
        && (path.is_empty() || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/')))
}

fn login(entry: &Entry) -> Result<Option<Login>, LoginError> {
    if let Some(token) = entry
        .identitytoken
        .as_ref()
        .filter(|token| !token.is_empty())
    {
        return Ok(Some(Login(Credentials::Identity(token.clone()))));
    }
    if let (Some(user), Some(password)) = (&entry.username, &entry.password)
        && !(user.is_empty() && password.is_empty())
    {
        return Ok(Some(Login::basic(user, password)));
    }
    let Some(auth) = entry.auth.as_ref().filter(|auth| !auth.is_empty()) else {
        return Ok(None);
    };
    let text = BASE64_STANDARD_NO_PAD
        .decode(auth.replace(['\r', '\n'], "").trim_end_matches('='))
        .ok();
    let text = text.and_then(|bytes| String::from_utf8(bytes).ok());
    let parts = text.as_deref().and_then(|text| text.split_once(':'));
    let (user, password) = parts.ok_or_else(|| {
        LoginError::Malformed("`auth` is not the Base64 of NAME:PASSWORD".to_owned())
    })?;
    Ok(Some(Login::basic(user, password)))
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check(configuration: &str, reference: &str, expected: Expect) {
        let (registry, repository) = reference.split_once('/').unwrap();
        let actual = match Login::from_docker_config(configuration.as_bytes(), registry, repository)
        {
            Ok(Some(Login(Credentials::User { name, password }))) => format!("{name} {password}"),
            Ok(Some(Login(Credentials::Identity(token)))) => format!("identity {token}"),
            Ok(_) => "no login".to_owned(),
            Err(error) => error.to_string(),
        };
        expected.assert_eq(&actual);
    }

    #[test]
    fn a_login_applies_only_to_its_registry() {
        let text = r#"{"auths": {"ghcr.io": {"auth": "bWU6YTpi"}}}"#;
        check(text, "ghcr.io/team/a", expect!["me a:b"]);
        check(text, "ghcr.io.evil.com/team/a", expect!["no login"]);
        check(text, "evil.com/ghcr.io", expect!["no login"]);
    }

    #[test]
    fn a_star_matches_within_one_label_of_the_host() {
        let text = r#"{"auths": {"*.example.com": {"auth": "bWU6YTpi"}}}"#;
        check(text, "eu.example.com/a", expect!["me a:b"]);
        for other in [
            "example.com/a",
            "a.b.example.com/a",
            "eu.example.com:5000/a",
        ] {
            check(text, other, expect!["no login"]);
        }
    }

    #[test]
    fn the_login_with_the_longest_path_wins() {
        let text = r#"{"auths": {
            "https://example.com/v2/": {"username": "all", "password": "1"},
            "example.com/team": {"username": "team", "password": "2"}
        }}"#;
        check(text, "example.com/team/a", expect!["team 2"]);
        check(text, "example.com/teams/a", expect!["all 1"]);
    }

    #[test]
    fn auth_may_be_wrapped_or_unpadded_and_have_empty_fields_beside_it() {
        for auth in ["bWU6YQ==", "bWU6YQ", "bWU6\nYQ==\n"] {
            let entry = serde_json::json!({"auth": auth, "username": "", "password": ""});
            let text = serde_json::json!({"auths": {"a.com": entry}}).to_string();
            check(&text, "a.com/a", expect!["me a"]);
        }
    }

    #[test]
    fn the_docker_hub_alias_is_recognized() {
        let text = r#"{"auths": {"https://index.docker.io/v1/": {"identitytoken": "t"}}}"#;
        check(text, "docker.io/library/a", expect!["identity t"]);
    }

    #[test]
    fn externally_stored_credentials_are_reported() {
        let text = r#"{"auths": {"example.com": {}}, "credsStore": "desktop"}"#;
        check(
            text,
            "example.com/a",
            expect![
                "the login for example.com is stored in the credential helper docker-credential-desktop, which is unsupported; put the credentials under `auths`"
            ],
        );
        check(text, "other.com/a", expect!["no login"]);
    }

    #[test]
    fn a_malformed_configuration_is_refused_without_being_quoted() {
        check(
            r#"{"auths": {"a.com": {"auth": "!secret!"}}}"#,
            "a.com/a",
            expect![
                "it is not a valid Docker login configuration: `auth` is not the Base64 of NAME:PASSWORD"
            ],
        );
        check(
            r#"{"auths": {"a.com": "dXNlcjpwdw=="}}"#,
            "a.com/a",
            expect![
                "it is not a valid Docker login configuration: unexpected input at line 1, column 34"
            ],
        );
    }

    #[test]
    fn error_messages_never_contain_credentials() {
        for text in [
            r#"{"auths": {"a.com": "s3cret"}}"#,
            r#"{"auths": {"a.com": {"auth": ["s3cret"], "username": 1}}}"#,
            r#"{"auths": {"a.com": {"auth": {"s3cret": 1}}}}"#,
            r#"{"auths": {"a.com": {"auth": "s3cret"}}}"#,
            r#"{"auths": "s3cret"}"#,
            r#"{"auths": {"a.com": {"auth": 73737373}}}"#,
            r#""s3cret""#,
            "s3cret",
        ] {
            let error = Login::from_docker_config(text.as_bytes(), "a.com", "a").unwrap_err();
            let actual = format!("{error} {error:?}");
            assert!(
                !actual.contains("s3cret") && !actual.contains("7373"),
                "{actual}"
            );
        }
    }
}
