//! Takes the steps of a login, each of which exchanges a credential for a token.

use std::sync::Arc;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use configurator_core::endpoint::exchange::{Exchange, FirstCredential, Step};
use configurator_core::fault::Fault;
use configurator_core::result::HttpResponse;
use configurator_core::time::Timestamp;
use configurator_tasks::clock::{Clock as _, SystemClock};
use form_urlencoded::{Serializer, byte_serialize};
use serde_json::{Map, Value};

use super::{
    Attempt, FORM, Issued, LoginSecrets, MAX_TOKEN, Post, Token, account_token, is_usable, refusal,
    spellings_of, unavailable,
};
use crate::effects::endpoints::echo::EchoFilter;
use crate::telemetry::redaction::MIN_LENGTH;

/// The number of characters of a server's explanation that a fault shows.
const MAX_DESCRIPTION: usize = 300;
/// The places where servers of OAuth 2, Google, Vault and GitHub explain a refusal.
const DESCRIPTIONS: [&str; 4] = [
    "/error_description",
    "/error/message",
    "/errors/0",
    "/message",
];
const CHECK_CLIENT: &str =
    "check `client_id` and `client_secret` in the Secret, and `oauth2.clientAuthentication`";
const ALLOW_GRANT: &str =
    "check the Secret, and allow the grant `client_credentials` for the client";
/// The errors of OAuth 2, each with the advice for client credentials.
const ERRORS: [(&str, &str); 8] = [
    ("access_denied", ALLOW_GRANT),
    ("invalid_client", CHECK_CLIENT),
    ("invalid_grant", CHECK_CLIENT),
    (
        "invalid_request",
        "check `oauth2.scopes`, `parameters` and `clientAuthentication`",
    ),
    ("invalid_scope", "check `oauth2.scopes`"),
    ("invalid_target", "check `oauth2.parameters`"),
    ("unauthorized_client", ALLOW_GRANT),
    ("unsupported_grant_type", ALLOW_GRANT),
];

pub(super) async fn log_in(attempt: &Attempt, login: &Exchange) -> Result<Issued, Fault> {
    let secrets = &attempt.secrets;
    let steps = login.steps_for(&secrets.annotations).map_err(unavailable)?;
    // The last one is the credential so far.
    let (mut tokens, mut lifetime) = (Vec::new(), None);
    match (&login.first, &secrets.key) {
        (Some(FirstCredential::Account(wanted)), _) => {
            let token;
            (token, lifetime) = account_token::request(attempt, wanted).await?;
            tokens.push(token);
        }
        (Some(FirstCredential::Signed(jwt)), Some(key)) => {
            // The server compares the time with its own, even if the host's clock is virtual.
            let token = key.sign(jwt, SystemClock.now());
            tokens.push(token.ok_or_else(|| unavailable("the host cannot sign a JWT"))?);
            lifetime = Some(Duration::from_mins(9));
        }
        _ => {}
    }
    for (index, step) in &steps {
        let taking = async {
            let response = attempt
                .post(*index, request_of(step, secrets, tokens.last()))
                .await?;
            token_of(step, &response).map_err(|mut fault| {
                if let (0, Some(token), 400..500) = (index, login.account_token(), response.status)
                {
                    fault.message += &account_token::claims_of(token);
                }
                if let Some(description) = description_in(&response, secrets, &tokens) {
                    fault.message += &format!("; the server says: {description}");
                }
                fault
            })
        };
        let token;
        (token, lifetime) = taking.await.map_err(|mut fault| {
            if steps.len() > 1 {
                fault.message = format!("step {} of {}: {}", index + 1, steps.len(), fault.message);
            }
            fault
        })?;
        tokens.push(token);
    }
    let token = tokens
        .pop()
        .ok_or_else(|| unavailable("the login has no token"))?;
    Ok((Token::Bearer(token, tokens), lifetime))
}

fn request_of(step: &Step, secrets: &LoginSecrets, credential: Option<&String>) -> Post {
    let mut fields: Map<String, Value> = serde_json::from_str(&step.fields).unwrap_or_default();
    for (field, key) in &step.secret_fields {
        fields.insert(field.clone(), secrets.value(key).into());
    }
    let mut authorization = step.has_basic_auth.then(|| {
        let escaped = |key: &str| String::from_iter(byte_serialize(secrets.value(key).as_bytes()));
        let pair = format!("{}:{}", escaped("client_id"), escaped("client_secret"));
        format!("Basic {}", BASE64_STANDARD.encode(pair))
    });
    match (credential, &step.credential_field) {
        (Some(token), Some(field)) => drop(fields.insert(field.clone(), token.as_str().into())),
        (Some(token), None) => authorization = Some(format!("Bearer {token}")),
        (None, _) => {}
    }
    let (content_type, body) = match step.is_form {
        true => {
            let pairs = (fields.iter()).map(|(name, it)| (name, it.as_str().unwrap_or_default()));
            (
                FORM,
                Serializer::new(String::new()).extend_pairs(pairs).finish(),
            )
        }
        false => ("application/json", Value::from(fields).to_string()),
    };
    let mut post = Post::new(&step.server.url, "application/json", (content_type, body));
    post.credentials
        .extend(authorization.map(|value| ("authorization", value)));
    post
}

fn body_of(response: &HttpResponse) -> Value {
    let start = response.body.get(..4 * MAX_TOKEN).unwrap_or(&response.body);
    serde_json::from_slice(&configurator_files::to_utf8(start)).unwrap_or_default()
}

/// Returns the explanation of a refusal, without what the login has sent. A short secret cannot be redacted, so it allows none.
fn description_in(
    response: &HttpResponse,
    secrets: &LoginSecrets,
    tokens: &[String],
) -> Option<String> {
    let sent = [&secrets.confidential(), tokens].concat();
    (response.status >= 400 && sent.iter().all(|text| text.len() >= MIN_LENGTH)).then_some(())?;
    let body = body_of(response);
    let description = DESCRIPTIONS
        .iter()
        .find_map(|it| body.pointer(it)?.as_str())?;
    let description = EchoFilter(vec![Arc::new(spellings_of(&sent))]).redact_text(description);
    // Further lines have a trace id and a time, which would change the status with each attempt.
    let line = description
        .split(char::is_control)
        .next()?
        .split(" Trace ID:")
        .next()?;
    Some(format!("{line:.MAX_DESCRIPTION$}")).filter(|line| !line.is_empty())
}

pub(super) fn token_of(
    step: &Step,
    response: &HttpResponse,
) -> Result<(String, Option<Duration>), Fault> {
    let body = body_of(response);
    let text = |field: &str| body.get(field).and_then(Value::as_str).unwrap_or_default();
    let token = (step.token.find(&body).and_then(Value::as_str)).unwrap_or_default();
    if !(200..300).contains(&response.status) || !is_usable(token) {
        let known = ERRORS.iter().find(|(code, _)| *code == text("error"));
        let advice = step.advice.as_deref().or(known.map(|(_, advice)| *advice));
        return Err(refusal(
            &step.server.url,
            response,
            known.map(|it| it.0),
            advice,
        ));
    }
    // Servers have many names for bearer tokens. These types need a proof with each request.
    if matches!(
        &*text("token_type").to_ascii_lowercase(),
        "dpop" | "mac" | "pop"
    ) {
        return Err(unavailable(
            "the type of the token is unsupported; make the server issue bearer tokens",
        ));
    }
    Ok((
        token.to_owned(),
        step.expiry.find(&body).and_then(lifetime_of),
    ))
}

/// Reads a number of seconds, or the time of an end.
fn lifetime_of(expiry: &Value) -> Option<Duration> {
    let text = expiry.as_str().unwrap_or_default().trim();
    match expiry.as_f64().or_else(|| text.parse().ok()) {
        Some(seconds) => {
            (seconds > 0.0).then(|| Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX))
        }
        None => Some(text.parse::<Timestamp>().ok()?.since(SystemClock.now())),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use configurator_core::endpoint::Login;

    use super::*;

    pub(in crate::effects::endpoints) fn step() -> Step {
        let declared = "oauth2: {tokenUrl: 'https://id.example/hunter22', secret: {name: s}}";
        match crate::declaration::login_of(declared) {
            Ok(Some(Login::Exchange(mut login))) => login.steps.remove(0),
            other => panic!("{other:?}"),
        }
    }

    fn read(status: u16, body: &str) -> Result<Option<Duration>, Fault> {
        let response = HttpResponse {
            status,
            headers: vec![("retry-after".into(), "7".into())],
            body: body.into(),
        };
        Ok(token_of(&step(), &response)?.1)
    }

    #[test]
    fn a_lifetime_is_read_leniently() {
        for (written, seconds) in [
            ("60", Some(60)),
            ("\"3599\"", Some(3599)),
            ("60.0", Some(60)),
            ("1e30", Some(u64::MAX)),
            ("\"2001-01-01T00:00:00Z\"", Some(0)),
            ("0", None),
            ("-1", None),
            ("null", None),
            ("\"NaN\"", None),
        ] {
            let body = format!("\u{feff}{{\"access_token\": \"t\", \"expires_in\": {written}}}");
            assert_eq!(
                read(200, &body).unwrap().map(|span| span.as_secs()),
                seconds
            );
        }
    }

    #[test]
    fn a_description_loses_the_secret() {
        let response = HttpResponse {
            status: 401,
            headers: Vec::new(),
            body: r#"{"error_description": "the secret hunter22 has expired\r\nTrace ID: 7"}"#
                .into(),
        };
        for (secret, expected) in [
            ("hunter22", Some("the secret [redacted] has expired")),
            ("22", None),
        ] {
            let secrets = LoginSecrets {
                values: [("client_secret".into(), secret.into())].into(),
                ..LoginSecrets::default()
            };
            assert_eq!(
                description_in(&response, &secrets, &[]).as_deref(),
                expected
            );
        }
    }

    #[test]
    fn a_refusal_gives_advice_and_quotes_nothing() {
        for (status, body, advice) in [
            (
                401,
                r#"{"error": "invalid_client", "error_description": "hunter22"}"#,
                "client_secret",
            ),
            (400, r#"{"error": "hunter22"}"#, "check the URL"),
            (200, r#"{"access_token": "hunter22\n"}"#, "usable"),
            (200, "<html>hunter22", "usable"),
            (
                200,
                r#"{"access_token": "hunter22", "token_type": "DPoP"}"#,
                "bearer",
            ),
            (307, r#"{"access_token": "hunter22"}"#, "redirect"),
        ] {
            let message = read(status, body).unwrap_err().message;
            assert!(
                message.contains(advice) && !message.contains("hunter22"),
                "{message}"
            );
        }
        assert_eq!(
            read(429, "").unwrap_err().retry_after,
            Some(Duration::from_secs(7))
        );
    }
}
