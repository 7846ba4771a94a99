//! The client credentials grant of OAuth 2 (RFC 6749, section 4.4).

use std::cell::Cell;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::endpoint::login::OAuth2;
use configurator_core::fault::Fault;
use configurator_core::result::HttpResponse;
use http::header::AUTHORIZATION;
use oauth2::basic::BasicClient;
use oauth2::{AuthType, ClientId, ClientSecret, Scope, TokenUrl};
use serde_json::Value;

use super::{Attempt, Issued, LoginSecrets, MAX_TOKEN, Token, is_usable, refusal, unavailable};
use crate::effects::endpoints::echo::EchoFilter;
use crate::telemetry::redaction::MIN_LENGTH;

/// The number of characters of a server's explanation that a fault shows.
const MAX_DESCRIPTION: usize = 300;
const CHECK_CLIENT: &str =
    "check `client_id` and `client_secret` in the Secret, and `oauth2.clientAuthentication`";
const ALLOW_GRANT: &str =
    "check the Secret, and allow the grant `client_credentials` for the client";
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

pub(super) async fn log_in(attempt: &Attempt, login: &OAuth2) -> Result<Issued, Fault> {
    let request = token_request(login, attempt.secrets.client.clone())
        .ok_or_else(|| unavailable("`oauth2.tokenUrl` is invalid; correct it"))?;
    let authorization = request.headers().get(AUTHORIZATION).cloned();
    let response = attempt
        .post("application/json", authorization, request.into_body())
        .await?;
    token_of(&login.server.url, &response).map_err(|mut fault| {
        if let Some(description) = description_in(&response, &attempt.secrets) {
            fault.message += &format!("; the server says: {description}");
        }
        fault
    })
}

/// Returns the `error_description` of a refusal, without the client's secret. A short secret cannot be redacted, so it allows none.
fn description_in(response: &HttpResponse, secrets: &LoginSecrets) -> Option<String> {
    (response.status >= 400 && secrets.client.1.len() >= MIN_LENGTH).then_some(())?;
    let body: Value =
        serde_json::from_slice(response.body.get(..4 * MAX_TOKEN).unwrap_or(&response.body))
            .ok()?;
    let filter = EchoFilter(vec![Arc::new(secrets.spellings())]);
    let description = filter.redact_text(body.get("error_description")?.as_str()?);
    // Further lines have a trace id and a time, which would change the status with each attempt.
    let line = description
        .split(char::is_control)
        .next()?
        .split(" Trace ID:")
        .next()?;
    Some(format!("{line:.MAX_DESCRIPTION$}")).filter(|line| !line.is_empty())
}

/// Returns the request that the library would send. Its parser refuses common responses, such as one with `expires_in` as text.
fn token_request(login: &OAuth2, (id, secret): (String, String)) -> Option<oauth2::HttpRequest> {
    let client = BasicClient::new(ClientId::new(id))
        .set_client_secret(ClientSecret::new(secret))
        .set_token_uri(TokenUrl::new(login.server.url.clone()).ok()?)
        .set_auth_type(match login.authenticates_in_body {
            true => AuthType::RequestBody,
            false => AuthType::BasicAuth,
        });
    let mut exchange = client
        .exchange_client_credentials()
        .add_scopes(login.scopes.iter().cloned().map(Scope::new));
    for (name, value) in &login.parameters {
        exchange = exchange.add_extra_param(name, value);
    }
    let built = Cell::new(None);
    let _ = exchange.request(&|request| {
        built.set(Some(request));
        Ok::<_, Infallible>(oauth2::HttpResponse::default())
    });
    built.into_inner()
}

pub(super) fn token_of(url: &str, response: &HttpResponse) -> Result<Issued, Fault> {
    let start = response.body.get(..4 * MAX_TOKEN).unwrap_or(&response.body);
    let body: Value =
        serde_json::from_slice(&configurator_files::to_utf8(start)).unwrap_or_default();
    let text = |field: &str| body.get(field).and_then(Value::as_str).unwrap_or_default();
    let token = text("access_token");
    if !(200..300).contains(&response.status) || !is_usable(token) {
        return Err(refusal(url, response, text("error"), &ERRORS));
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
    let seconds = body
        .get("expires_in")
        .and_then(Value::as_f64)
        .or_else(|| text("expires_in").trim().parse().ok());
    let lifetime = seconds
        .filter(|seconds| *seconds > 0.0)
        .map(|seconds| Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX));
    Ok((Token::Bearer(token.to_owned()), lifetime))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(status: u16, body: &str) -> Result<Option<Duration>, Fault> {
        let response = HttpResponse {
            status,
            headers: vec![("retry-after".into(), "7".into())],
            body: body.into(),
        };
        Ok(token_of("https://id.example/hunter22", &response)?.1)
    }

    #[test]
    fn a_lifetime_is_read_leniently() {
        for (written, seconds) in [
            ("60", Some(60)),
            ("\"3599\"", Some(3599)),
            ("60.0", Some(60)),
            ("1e30", Some(u64::MAX)),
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
                client: ("id".into(), secret.into()),
                ..LoginSecrets::default()
            };
            assert_eq!(description_in(&response, &secrets).as_deref(), expected);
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
