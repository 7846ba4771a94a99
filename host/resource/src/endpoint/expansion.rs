//! Turns each named login into [steps](super::steps).

mod clouds;
mod oauth2;

use std::collections::BTreeMap;

use serde_json::json;

use super::EndpointSpec;
use super::login::{ServiceAccountReference, ServiceAccountTokenSpec};
use super::steps::{LoginSpec, LoginStepSpec, SignedJwtSpec};
use super::vendors::{GitHubAppSpec, VaultMethod, VaultSpec};

/// A field of a login, and what is wrong with it.
pub type LoginProblem = (&'static str, &'static str);

type Expansion = Result<LoginSpec, LoginProblem>;

/// A login of an endpoint in its general form.
pub struct ExpandedLogin {
    /// The field of the endpoint that declares it.
    pub field: &'static str,
    /// The paths below the endpoint from which the URLs of the steps derive. The last one holds for all further steps.
    pub url_fields: &'static [&'static str],
    /// The steps, or why there are none.
    pub login: Expansion,
}

impl EndpointSpec {
    /// Returns each declared login that has steps. A valid endpoint has at most one.
    pub fn expanded_logins(&self) -> impl Iterator<Item = ExpandedLogin> {
        let of_token = |token: &ServiceAccountTokenSpec| {
            Ok(LoginSpec {
                service_account_token: Some(token.clone()),
                ..LoginSpec::default()
            })
        };
        let all: [(_, &[_], _); 7] = [
            (
                "oauth2",
                &["oauth2.tokenUrl"],
                self.oauth2.as_ref().map(oauth2::expand),
            ),
            (
                "serviceAccountToken",
                &[],
                self.service_account_token.as_ref().map(of_token),
            ),
            (
                "azure",
                &["azure.authorityHost"],
                self.azure.as_ref().map(clouds::azure),
            ),
            (
                "google",
                &["google.tokenUrl", "google.iamCredentialsUrl"],
                self.google.as_ref().map(clouds::google),
            ),
            (
                "vault",
                &["vault"],
                self.vault.as_ref().map(|it| vault(it, &self.url)),
            ),
            (
                "githubApp",
                &["githubApp.apiUrl"],
                self.github_app.as_ref().map(github_app),
            ),
            ("login", &[], self.login.clone().map(Ok)),
        ];
        all.into_iter().filter_map(|(field, url_fields, login)| {
            Some(ExpandedLogin {
                field,
                url_fields,
                login: login?,
            })
        })
    }
}

fn require(holds: bool, field: &'static str, problem: &'static str) -> Result<(), LoginProblem> {
    holds.then_some(()).ok_or((field, problem))
}

fn texts<const N: usize>(pairs: [(&str, &str); N]) -> BTreeMap<String, String> {
    BTreeMap::from(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())))
}

/// Returns a URL or its default, without a final slash.
fn base<'a>(url: Option<&'a String>, default: &'a str) -> &'a str {
    url.map_or(default, String::as_str).trim_end_matches('/')
}

impl LoginSpec {
    fn of_account(account: Option<&ServiceAccountReference>, audience: &str) -> Self {
        Self {
            service_account_token: account.map(|account| ServiceAccountTokenSpec {
                service_account: account.clone(),
                audience: audience.to_owned(),
            }),
            ..Self::default()
        }
    }

    /// Returns the value of a field, or else the placeholder for an annotation of the login's ServiceAccount.
    fn or_annotation(
        &mut self,
        (field, value): (&'static str, Option<&String>),
        annotation: &str,
    ) -> Result<String, LoginProblem> {
        if let Some(value) = value {
            require(!value.is_empty(), field, "is empty; set it, or remove it")?;
            return Ok(value.clone());
        }
        let has_account = self.service_account_token.is_some();
        require(has_account, field, "is required without `serviceAccount`")?;
        self.annotations.push(annotation.to_owned());
        Ok(format!("{{{annotation}}}"))
    }
}

fn vault(spec: &VaultSpec, url: &str) -> Expansion {
    let audience = spec.audience.as_deref().unwrap_or("vault");
    let mut login = LoginSpec::of_account(spec.service_account.as_ref(), audience);
    let has_account = login.service_account_token.is_some();
    let (method, advice) = match spec.method.unwrap_or(VaultMethod::Kubernetes) {
        VaultMethod::Kubernetes => {
            require(
                has_account,
                "serviceAccount",
                "is required for the method `kubernetes`",
            )?;
            (
                "kubernetes",
                "check `mount`, the role's bound accounts and its audience. Vault also needs a reviewer token of its own, because the API server does not accept this one",
            )
        }
        VaultMethod::Jwt => (
            "jwt",
            "check `mount`, that the method trusts the token's issuer, and the role's bound subject and audiences",
        ),
        VaultMethod::AppRole => {
            require(
                !has_account,
                "serviceAccount",
                "is not valid for `approle`; remove it",
            )?;
            require(
                spec.role.is_none(),
                "role",
                "is not valid for `approle`; remove it",
            )?;
            (
                "approle",
                "check `mount`, and `role_id` and `secret_id` in the Secret",
            )
        }
    };
    // A proxy may serve Vault below a path.
    let address = format!("{url}/");
    let address = (address.split_once("/v1/")).map_or(&*address, |(address, _)| address);
    let parts = [
        address,
        "v1",
        spec.namespace.as_deref().unwrap_or_default(),
        "auth",
        (spec.mount.as_deref()).map_or(method, |it| {
            it.trim_start_matches('/').trim_start_matches("auth/")
        }),
        "login",
    ];
    let parts = parts.iter().map(|part| part.trim_matches('/'));
    let mut step = LoginStepSpec {
        url: Vec::from_iter(parts.filter(|part| !part.is_empty())).join("/"),
        token: Some(".auth.client_token".to_owned()),
        expiry: Some(".auth.lease_duration".to_owned()),
        advice: Some(advice.to_owned()),
        ..LoginStepSpec::default()
    };
    if spec.method == Some(VaultMethod::AppRole) {
        step.secret_fields = texts([("role_id", "role_id"), ("secret_id", "secret_id")]);
    } else {
        let role = login.or_annotation(("role", spec.role.as_ref()), "vault.hashicorp.com/role")?;
        step.json.insert("role".to_owned(), role.into());
        match has_account {
            true => step.credential_field = Some("jwt".to_owned()),
            false => step.secret_fields = texts([("jwt", "jwt")]),
        }
    }
    Ok(LoginSpec {
        secret: spec.secret.clone(),
        steps: vec![step],
        header: Some("X-Vault-Token".to_owned()),
        ..login
    })
}

fn github_app(spec: &GitHubAppSpec) -> Expansion {
    require(
        spec.app_id > 0,
        "appId",
        "must be the number on the app's page",
    )?;
    let api = base(spec.api_url.as_ref(), "https://api.github.com");
    let limits = [
        (!spec.repositories.is_empty()).then(|| ("repositories", json!(spec.repositories))),
        (!spec.permissions.is_empty()).then(|| ("permissions", json!(spec.permissions))),
    ];
    let limits = limits.into_iter().flatten();
    let step = LoginStepSpec {
        url: format!("{api}/app/installations/{}/access_tokens", spec.installation_id),
        json: limits.map(|(name, value)| (name.to_owned(), value)).collect(),
        token: Some(".token".to_owned()),
        expiry: Some(".expires_at".to_owned()),
        advice: Some(
            "check `appId`, `installationId` and the private key, and that the installation has the `repositories` and the `permissions`".to_owned(),
        ),
        ..LoginStepSpec::default()
    };
    Ok(LoginSpec {
        signed_jwt: Some(SignedJwtSpec {
            key: Some(spec.key.as_deref().unwrap_or("private-key.pem").to_owned()),
            claims: texts([("iss", &spec.app_id.to_string())]),
            ..SignedJwtSpec::default()
        }),
        secret: spec.secret.clone(),
        steps: vec![step],
        ..LoginSpec::default()
    })
}
