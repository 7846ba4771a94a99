//! The grants of OAuth 2: client credentials and passwords (RFC 6749), assertions (RFC 7523) and token exchange (RFC 8693).

use super::{Expansion, require, texts};
use crate::endpoint::login::{ClientAuthentication, OAuth2Grant, OAuth2Spec};
use crate::endpoint::steps::{LoginSpec, LoginStepSpec, SignedJwtSpec};

pub(super) const ASSERTION_TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
pub(super) const TOKEN_EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
pub(super) const JWT_TYPE: &str = "urn:ietf:params:oauth:token-type:jwt";

/// The parameters that the host sets, each with its path.
const OWN_PARAMETERS: [(&str, &str); 4] = [
    ("client_id", "parameters.client_id"),
    ("client_secret", "parameters.client_secret"),
    ("grant_type", "parameters.grant_type"),
    ("scope", "parameters.scope"),
];

/// Returns the value of the parameter `scope`.
pub(super) fn scope_of(scopes: &[String]) -> Result<String, super::LoginProblem> {
    let is_word = |it: &String| !it.is_empty() && it.bytes().all(|byte| byte.is_ascii_graphic());
    let problem = "must have one scope in each entry, without spaces";
    require(scopes.iter().all(is_word), "scopes", problem)?;
    Ok(scopes.join(" "))
}

pub(super) fn expand(spec: &OAuth2Spec) -> Expansion {
    for (name, path) in OWN_PARAMETERS {
        let problem = "is set by the host, from the other fields; remove it";
        require(!spec.parameters.contains_key(name), path, problem)?;
    }
    let mut step = LoginStepSpec {
        url: spec.token_url.clone(),
        ca: spec.ca.clone(),
        ..LoginStepSpec::default()
    };
    if !spec.scopes.is_empty() {
        step.form = texts([("scope", &scope_of(&spec.scopes)?)]);
    }
    let grant = match spec.grant.unwrap_or(OAuth2Grant::ClientCredentials) {
        OAuth2Grant::ClientCredentials => "client_credentials",
        OAuth2Grant::Password => {
            step.secret_fields = texts([("username", "username"), ("password", "password")]);
            step.advice = Some(
                "check the values in the Secret, and allow the grant `password` for the client"
                    .to_owned(),
            );
            "password"
        }
        OAuth2Grant::TokenExchange => {
            step.form.extend(texts([("subject_token_type", JWT_TYPE)]));
            step.advice = Some(
                "check that the server trusts the token's issuer, and allows the exchange"
                    .to_owned(),
            );
            match spec.service_account_token {
                Some(_) => step.credential_field = Some("subject_token".to_owned()),
                None => step.secret_fields = texts([("subject_token", "subject_token")]),
            }
            TOKEN_EXCHANGE
        }
    };
    step.form.extend(texts([("grant_type", grant)]));
    let signed_jwt = authenticate(spec, &mut step)?;
    let problem = "needs `grant: TokenExchange` or `clientAuthentication: ServiceAccountToken`";
    let is_used = step.credential_field.is_some() && signed_jwt.is_none();
    require(
        spec.service_account_token.is_none() || is_used,
        "serviceAccountToken",
        problem,
    )?;
    let problem = "needs `clientAuthentication: PrivateKeyJwt`";
    require(
        spec.private_key_jwt.is_none() || signed_jwt.is_some(),
        "privateKeyJwt",
        problem,
    )?;
    step.form.extend(spec.parameters.clone());
    Ok(LoginSpec {
        service_account_token: spec.service_account_token.clone(),
        signed_jwt,
        secret: spec.secret.clone(),
        steps: vec![step],
        ..LoginSpec::default()
    })
}

/// Adds the client's authentication to a step. Returns the JWT that the host must sign for it.
fn authenticate(
    spec: &OAuth2Spec,
    step: &mut LoginStepSpec,
) -> Result<Option<SignedJwtSpec>, super::LoginProblem> {
    let method = spec
        .client_authentication
        .unwrap_or(ClientAuthentication::Header);
    if matches!(
        method,
        ClientAuthentication::Header | ClientAuthentication::Body
    ) {
        let problem =
            "is not valid with a client's secret; put it into the Secret's key `client_id`";
        require(spec.client_id.is_none(), "clientId", problem)?;
        step.basic_auth = method == ClientAuthentication::Header;
        if !step.basic_auth {
            let client = texts([
                ("client_id", "client_id"),
                ("client_secret", "client_secret"),
            ]);
            step.secret_fields.extend(client);
        }
        return Ok(None);
    }
    (step.form).extend(
        spec.client_id
            .clone()
            .map(|id| ("client_id".to_owned(), id)),
    );
    if method == ClientAuthentication::None {
        return Ok(None);
    }
    let problem =
        "cannot be an assertion, because the exchange already uses the ServiceAccount's token";
    require(
        step.credential_field.is_none(),
        "clientAuthentication",
        problem,
    )?;
    step.credential_field = Some("client_assertion".to_owned());
    step.form
        .extend(texts([("client_assertion_type", ASSERTION_TYPE)]));
    let advice = "check `clientId`, and that the server trusts the assertion's key and audience";
    step.advice.get_or_insert_with(|| advice.to_owned());
    if method == ClientAuthentication::ServiceAccountToken {
        let has_token = spec.service_account_token.is_some();
        require(
            has_token,
            "serviceAccountToken",
            "is required for this `clientAuthentication`",
        )?;
        return Ok(None);
    }
    let id = (spec.client_id.as_ref()).ok_or(("clientId", "is required for `PrivateKeyJwt`"))?;
    let jwt = spec.private_key_jwt.clone().unwrap_or_default();
    let audience = jwt.audience.as_ref().unwrap_or(&spec.token_url);
    Ok(Some(SignedJwtSpec {
        claims: texts([("iss", id), ("sub", id), ("aud", audience)]),
        key: jwt.key,
        algorithm: jwt.algorithm,
        key_id: jwt.key_id,
        ..SignedJwtSpec::default()
    }))
}
