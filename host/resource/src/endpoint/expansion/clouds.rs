//! The logins of Azure and Google Cloud.

use serde_json::json;

use super::oauth2::{ASSERTION_TYPE, JWT_TYPE, TOKEN_EXCHANGE, scope_of};
use super::{Expansion, base, require, texts};
use crate::endpoint::steps::{JwtAlgorithm, LoginSpec, LoginStepSpec, SignedJwtSpec};
use crate::endpoint::vendors::{AzureSpec, GkeSpec, GoogleSpec};

const CLOUD_PLATFORM: &str = "https://www.googleapis.com/auth/cloud-platform";

pub(super) fn azure(spec: &AzureSpec) -> Expansion {
    let problem = "must be a scope such as https://management.azure.com/.default";
    require(spec.scope.ends_with("/.default"), "scope", problem)?;
    let audience = spec
        .audience
        .as_deref()
        .unwrap_or("api://AzureADTokenExchange");
    let mut login = LoginSpec::of_account(spec.service_account.as_ref(), audience);
    let tenant = ("tenantId", spec.tenant_id.as_ref());
    let tenant = login.or_annotation(tenant, "azure.workload.identity/tenant-id")?;
    let client = ("clientId", spec.client_id.as_ref());
    let client = login.or_annotation(client, "azure.workload.identity/client-id")?;
    let host = base(
        spec.authority_host.as_ref(),
        "https://login.microsoftonline.com",
    );
    let url = format!("{host}/{tenant}/oauth2/v2.0/token");
    let advice = match spec.service_account {
        Some(_) => {
            "check the tenant and the client, which needs a federated credential for the cluster's issuer"
        }
        None => {
            login.signed_jwt = Some(SignedJwtSpec {
                algorithm: Some(JwtAlgorithm::Ps256),
                certificate: Some("tls.crt".to_owned()),
                claims: texts([("iss", &client), ("sub", &client), ("aud", &url)]),
                ..SignedJwtSpec::default()
            });
            "check `tenantId` and `clientId`, and that the application has this certificate"
        }
    };
    login.secret = spec.secret.clone();
    login.steps.push(LoginStepSpec {
        url,
        ca: spec.ca.clone(),
        form: texts([
            ("grant_type", "client_credentials"),
            ("client_id", &client),
            ("scope", &spec.scope),
            ("client_assertion_type", ASSERTION_TYPE),
        ]),
        credential_field: Some("client_assertion".to_owned()),
        advice: Some(advice.to_owned()),
        ..LoginStepSpec::default()
    });
    Ok(login)
}

pub(super) fn google(spec: &GoogleSpec) -> Expansion {
    let scopes = match spec.scopes.is_empty() {
        true => vec![CLOUD_PLATFORM.to_owned()],
        false => spec.scopes.clone(),
    };
    let scope = scope_of(&scopes)?;
    let mut login = match (&spec.service_account, &spec.impersonate) {
        (Some(_), _) => federation(spec)?,
        (None, Some(_)) => key_file(spec, CLOUD_PLATFORM)?,
        (None, None) => return key_file(spec, &scope),
    };
    let account = ("impersonate", spec.impersonate.as_ref());
    let account = login.or_annotation(account, "iam.gke.io/gcp-service-account")?;
    let host = base(
        spec.iam_credentials_url.as_ref(),
        "https://iamcredentials.googleapis.com",
    );
    let fields = [("scope", json!(scopes)), ("lifetime", json!("3600s"))];
    login.steps.push(LoginStepSpec {
        url: format!("{host}/v1/projects/-/serviceAccounts/{account}:generateAccessToken"),
        ca: spec.ca.clone(),
        json: fields.map(|(name, value)| (name.to_owned(), value)).into(),
        token: Some(".accessToken".to_owned()),
        expiry: Some(".expireTime".to_owned()),
        optional: spec.impersonate.is_none() && scope == CLOUD_PLATFORM,
        advice: Some(
            "let the identity impersonate that service account, with roles/iam.workloadIdentityUser or roles/iam.serviceAccountTokenCreator".to_owned(),
        ),
        ..LoginStepSpec::default()
    });
    Ok(login)
}

/// Exchanges a ServiceAccount's token at Google's Security Token Service.
fn federation(spec: &GoogleSpec) -> Expansion {
    let (audience, pool, advice) = match (&spec.provider, &spec.gke) {
        (Some(provider), None) => {
            let name = provider.trim_start_matches("//iam.googleapis.com/");
            let problem = "must have the form projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME";
            require(
                name.starts_with("projects/") && name.contains("/providers/"),
                "provider",
                problem,
            )?;
            let name = format!("//iam.googleapis.com/{name}");
            let advice = "check that the provider trusts the cluster's issuer, and that its condition allows the subject";
            (name.clone(), name, advice)
        }
        (
            None,
            Some(GkeSpec {
                project,
                location,
                cluster,
            }),
        ) => (
            format!("{project}.svc.id.goog"),
            format!(
                "identitynamespace:{project}.svc.id.goog:https://container.googleapis.com/v1/projects/{project}/locations/{location}/clusters/{cluster}"
            ),
            "check the three names in `gke`, and that the cluster has Workload Identity Federation",
        ),
        _ => {
            return Err((
                "serviceAccount",
                "needs exactly one of `provider` and `gke`",
            ));
        }
    };
    let url = base(
        spec.token_url.as_ref(),
        "https://sts.googleapis.com/v1/token",
    );
    let step = LoginStepSpec {
        url: url.to_owned(),
        ca: spec.ca.clone(),
        form: texts([
            ("grant_type", TOKEN_EXCHANGE),
            ("audience", &pool),
            ("scope", CLOUD_PLATFORM),
            (
                "requested_token_type",
                "urn:ietf:params:oauth:token-type:access_token",
            ),
            ("subject_token_type", JWT_TYPE),
        ]),
        credential_field: Some("subject_token".to_owned()),
        advice: Some(advice.to_owned()),
        ..LoginStepSpec::default()
    };
    let audience = spec.audience.as_ref().unwrap_or(&audience);
    Ok(LoginSpec {
        secret: spec.secret.clone(),
        steps: vec![step],
        ..LoginSpec::of_account(spec.service_account.as_ref(), audience)
    })
}

/// Signs an assertion with a key file. The URLs in that file have no effect.
fn key_file(spec: &GoogleSpec, scope: &str) -> Expansion {
    const URL: &str = "https://oauth2.googleapis.com/token";
    let is_federated = spec.provider.is_some() || spec.gke.is_some();
    require(
        !is_federated,
        "serviceAccount",
        "is required with `provider` or `gke`",
    )?;
    let step = LoginStepSpec {
        url: base(spec.token_url.as_ref(), URL).to_owned(),
        ca: spec.ca.clone(),
        form: texts([("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer")]),
        credential_field: Some("assertion".to_owned()),
        advice: Some("check that the key and its service account exist and are enabled".to_owned()),
        ..LoginStepSpec::default()
    };
    Ok(LoginSpec {
        signed_jwt: Some(SignedJwtSpec {
            key: Some(spec.key.as_deref().unwrap_or("key.json").to_owned()),
            google_key_file: true,
            claims: texts([("aud", URL), ("scope", scope)]),
            ..SignedJwtSpec::default()
        }),
        secret: spec.secret.clone(),
        steps: vec![step],
        ..LoginSpec::default()
    })
}
