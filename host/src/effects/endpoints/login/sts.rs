//! Exchanges the token of a ServiceAccount for the temporary keys of a role.

use std::time::Duration;

use configurator_core::endpoint::login::WebIdentity;
use configurator_core::fault::Fault;
use configurator_core::result::HttpResponse;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::{Clock as _, SystemClock};
use oauth2::url::form_urlencoded::Serializer;
use serde::Deserialize;

use super::{Attempt, Issued, Keys, MAX_TOKEN, Token, account_token, is_usable, refusal};

/// The shortest lifetime that STS grants.
const LIFETIME: Duration = Duration::from_mins(15);
const ERRORS: [(&str, &str); 6] = [
    (
        "AccessDenied",
        "check `roleArn`, and let the role's trust policy allow the ServiceAccount",
    ),
    (
        "IDPCommunicationError",
        "make the cluster's issuer reachable for STS",
    ),
    (
        "InvalidIdentityToken",
        "register the cluster's issuer and the audience as an identity provider",
    ),
    (
        "RegionDisabledException",
        "activate STS in the region, or set `stsUrl`",
    ),
    ("Throttling", "the host retries"),
    ("ValidationError", "check `roleArn`"),
];

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Response {
    assume_role_with_web_identity_result: AssumedRole,
    error: Error,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Error {
    code: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct AssumedRole {
    credentials: Credentials,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Credentials {
    access_key_id: String,
    secret_access_key: String,
    session_token: String,
    expiration: String,
}

pub(super) async fn assume_role(
    attempt: &Attempt,
    identity: &WebIdentity,
) -> Result<Issued, Fault> {
    let (token, _) = account_token::request(attempt, &identity.token).await?;
    let owner = &attempt.endpoint.configurator;
    let session = format!("{}@{}", owner.name, owner.namespace);
    let form = Serializer::new(String::new())
        .append_pair("Action", "AssumeRoleWithWebIdentity")
        .append_pair("Version", "2011-06-15")
        .append_pair("RoleArn", &identity.role_arn)
        .append_pair("RoleSessionName", &format!("{session:.64}"))
        .append_pair("DurationSeconds", &LIFETIME.as_secs().to_string())
        .append_pair("WebIdentityToken", &token)
        .finish();
    let response = attempt.post("text/xml", None, form.into()).await?;
    keys_of(&identity.server.url, &response, token)
}

/// Reads the response to an exchange of `token`.
pub(super) fn keys_of(url: &str, response: &HttpResponse, token: String) -> Result<Issued, Fault> {
    let start = response.body.get(..4 * MAX_TOKEN).unwrap_or(&response.body);
    let body: Response = quick_xml::de::from_reader(start).unwrap_or_default();
    let issued = body.assume_role_with_web_identity_result.credentials;
    let values = [
        issued.access_key_id,
        issued.secret_access_key,
        issued.session_token,
    ]
    .map(|value| value.trim().to_owned());
    if response.status != 200 || !values.iter().all(|value| is_usable(value)) {
        return Err(refusal(url, response, &body.error.code, &ERRORS));
    }
    let [id, secret, session_token] = values;
    let keys = Keys {
        id,
        secret,
        session_token: Some(session_token),
        web_identity: Some(token),
    };
    let end = issued.expiration.trim().parse::<Timestamp>().ok();
    let lifetime = end.map(|end| end.since(SystemClock.now()).min(LIFETIME));
    Ok((Token::Aws(keys), lifetime))
}
