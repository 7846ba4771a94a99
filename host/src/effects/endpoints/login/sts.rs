//! Exchanges the token of a ServiceAccount, or other keys, for the temporary keys of a role.

use std::time::Duration;

use configurator_core::endpoint::login::{AssumedRole, SigV4, TokenServer, WebIdentity};
use configurator_core::fault::Fault;
use configurator_core::result::HttpResponse;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::{Clock as _, SystemClock};
use form_urlencoded::Serializer;
use serde::Deserialize;

use super::{
    Attempt, FORM, Issued, Keys, MAX_TOKEN, Post, Token, account_token, is_usable, refusal,
    unavailable,
};

/// The shortest lifetime that STS grants.
const LIFETIME: Duration = Duration::from_mins(15);
const CHECK_KEYS: &str = "check the keys in the Secret, and `assumeRole.region`";
const ERRORS: [(&str, &str); 8] = [
    ("InvalidClientTokenId", CHECK_KEYS),
    ("SignatureDoesNotMatch", CHECK_KEYS),
    (
        "AccessDenied",
        "check the role's ARN, and let its trust policy allow this identity, with any `externalId`",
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
    #[serde(alias = "AssumeRoleWithWebIdentityResult")]
    assume_role_result: Granted,
    error: Error,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Error {
    code: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Granted {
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

/// Temporary keys, and their lifetime.
type Assumed = (Keys, Option<Duration>);

pub(super) async fn log_in(attempt: &Attempt, login: &SigV4) -> Result<Issued, Fault> {
    let in_step = |number: u8| {
        move |mut fault: Fault| {
            if login.web_identity().is_some() && login.role.is_some() {
                fault.message = format!("step {number} of 2: {}", fault.message);
            }
            fault
        }
    };
    let (mut keys, mut lifetime) = match (login.web_identity(), &attempt.secrets.aws) {
        (Some(identity), _) => with_web_identity(attempt, identity)
            .await
            .map_err(in_step(1))?,
        (None, Some(keys)) => (keys.clone(), None),
        (None, None) => return Err(unavailable("the login has no keys")),
    };
    if let Some(role) = &login.role {
        (keys, lifetime) = with_keys(attempt, (login, role), keys)
            .await
            .map_err(in_step(2))?;
    }
    Ok((Token::Aws(keys), lifetime))
}

async fn with_web_identity(attempt: &Attempt, identity: &WebIdentity) -> Result<Assumed, Fault> {
    let arn = identity
        .role_for(&attempt.secrets.annotations)
        .map_err(unavailable)?;
    let (token, _) = account_token::request(attempt, &identity.token).await?;
    let action = ("AssumeRoleWithWebIdentity", arn);
    let post = request(
        attempt,
        &identity.server,
        action,
        Some(("WebIdentityToken", &token)),
    );
    let response = attempt.post(0, post).await?;
    keys_of(&identity.server.url, &response, vec![token]).map_err(|mut fault| {
        if (400..500).contains(&response.status) {
            fault.message += &account_token::claims_of(&identity.token);
        }
        fault
    })
}

async fn with_keys(
    attempt: &Attempt,
    (login, role): (&SigV4, &AssumedRole),
    keys: Keys,
) -> Result<Assumed, Fault> {
    let external_id = role.external_id.as_deref().map(|id| ("ExternalId", id));
    let mut post = request(
        attempt,
        &role.server,
        ("AssumeRole", &role.arn),
        external_id,
    );
    let sts = SigV4 {
        region: role.region.clone(),
        service: "sts".to_owned(),
        ..login.clone()
    };
    let earlier = keys.confidential();
    let signed = keys.sign(&sts, &post.request, SystemClock.now());
    post.credentials = signed
        .ok_or_else(|| unavailable("`assumeRole.stsUrl` is invalid; correct it"))?
        .headers;
    let response = attempt
        .post(login.web_identity().is_some().into(), post)
        .await?;
    keys_of(&role.server.url, &response, earlier)
}

fn request(
    attempt: &Attempt,
    server: &TokenServer,
    (action, arn): (&str, &str),
    further: Option<(&str, &str)>,
) -> Post {
    let (owner, choice) = (
        &attempt.endpoint.configurator,
        attempt.endpoint.choice.as_ref(),
    );
    let namespace = (choice.filter(|it| it.account)).map_or(&owner.namespace, |it| &it.namespace);
    let session = format!("{}@{namespace}", owner.name);
    let form = Serializer::new(String::new())
        .append_pair("Action", action)
        .append_pair("Version", "2011-06-15")
        .append_pair("RoleArn", arn)
        .append_pair("RoleSessionName", &format!("{session:.64}"))
        .append_pair("DurationSeconds", &LIFETIME.as_secs().to_string())
        .extend_pairs(further)
        .finish();
    Post::new(&server.url, "text/xml", (FORM, form))
}

/// Reads the response to an exchange of the `earlier` credentials.
pub(super) fn keys_of(
    url: &str,
    response: &HttpResponse,
    earlier: Vec<String>,
) -> Result<Assumed, Fault> {
    let start = response.body.get(..4 * MAX_TOKEN).unwrap_or(&response.body);
    let body: Response = quick_xml::de::from_reader(start).unwrap_or_default();
    let issued = body.assume_role_result.credentials;
    let values = [
        issued.access_key_id,
        issued.secret_access_key,
        issued.session_token,
    ]
    .map(|value| value.trim().to_owned());
    if response.status != 200 || !values.iter().all(|value| is_usable(value)) {
        let (code, advice) = ERRORS
            .into_iter()
            .find(|it| it.0 == body.error.code)
            .unzip();
        return Err(refusal(url, response, code, advice));
    }
    let [id, secret, session_token] = values;
    let keys = Keys {
        id,
        secret,
        session_token: Some(session_token),
        earlier,
    };
    let end = issued.expiration.trim().parse::<Timestamp>().ok();
    Ok((
        keys,
        end.map(|end| end.since(SystemClock.now()).min(LIFETIME)),
    ))
}
