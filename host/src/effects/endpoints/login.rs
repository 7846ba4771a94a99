//! Obtains access tokens and temporary keys. A token server's response may echo a secret, so no message quotes it unredacted.

mod account_token;
mod oauth;
mod sts;

use std::sync::Arc;
use std::time::Duration;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::capability::host_of;
use configurator_core::effect::throttling;
use configurator_core::endpoint::login::{AwsKeys, SigV4};
use configurator_core::endpoint::{Endpoint, Login};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::result::HttpResponse;
use configurator_sinks::credentials::Credentials;
use configurator_sinks::{Scope, Sink};
use configurator_tasks::clock::{Clock as _, SystemClock};
use http::HeaderValue;
use http::header::AUTHORIZATION;
use kube::Client;
use oauth2::url::form_urlencoded::byte_serialize;

pub(super) use self::account_token::check_permission;
use super::echo::Spellings;
use super::sigv4::Keys;
use crate::telemetry::redaction::MIN_LENGTH;

/// The maximum size of a token or key that a server issues, in bytes.
const MAX_TOKEN: usize = 16 << 10;

/// The values from Secrets that a login uses. A change of any of them ends the session.
#[derive(Clone, Default, Hash)]
pub(super) struct LoginSecrets {
    /// The ID and the secret of an OAuth 2 client.
    pub(super) client: (String, String),
    /// The authorities of the token server.
    pub(super) ca: Option<String>,
    /// The endpoint's client certificate, to which a server may bind its tokens.
    pub(super) identity: Option<(String, String)>,
}

impl LoginSecrets {
    pub(super) fn spellings(&self) -> Spellings {
        let (_, secret) = &self.client;
        // The header has the secret in base64 after it is escaped.
        let mut texts = vec![secret.clone(), byte_serialize(secret.as_bytes()).collect()];
        texts.retain(|text| text.len() >= MIN_LENGTH);
        Spellings::of(&texts)
    }
}

/// A credential that a server has issued, or fixed keys of AWS.
pub(super) enum Token {
    Bearer(String),
    Aws(Keys),
}

/// A token, and its lifetime if the server has stated one.
pub(super) type Issued = (Token, Option<Duration>);

impl Token {
    pub(super) fn spellings(&self) -> Spellings {
        match self {
            Self::Bearer(token) if token.len() < MIN_LENGTH => {
                Spellings::of(&[format!("Bearer {token}")])
            }
            Self::Bearer(token) => Spellings::of(std::slice::from_ref(token)),
            Self::Aws(keys) => keys.spellings(),
        }
    }

    /// Returns whether the server has refused the token, and so has not executed the request. After a 403, a new token may have the rights
    /// that were granted meanwhile.
    pub(super) fn is_refused_by(&self, method: &str, response: &HttpResponse) -> bool {
        response.status == 401
            || match self {
                Self::Bearer(_) => response.status == 403 && !throttling::is_throttled(response),
                Self::Aws(_) => Keys::are_refused_by(method, response),
            }
    }
}

/// One attempt to log in. It owns its inputs, because it outlives the request that starts it.
pub(super) struct Attempt {
    /// The inner HTTP sink, which guards addresses and follows no redirect.
    pub(super) sink: Arc<dyn Sink>,
    /// The client with the host's own identity.
    pub(super) host: Client,
    pub(super) endpoint: Arc<Endpoint>,
    /// The request that needs the login.
    pub(super) operation: AuthorizedOperation,
    pub(super) scope: Scope,
    pub(super) secrets: LoginSecrets,
}

impl Attempt {
    pub(super) async fn run(self) -> Result<Issued, Fault> {
        match &self.endpoint.login {
            Some(Login::OAuth2(login)) => oauth::log_in(&self, login).await,
            Some(Login::ServiceAccountToken(wanted)) => {
                let (token, lifetime) = account_token::request(&self, wanted).await?;
                Ok((Token::Bearer(token), lifetime))
            }
            Some(Login::SigV4(SigV4 {
                keys: AwsKeys::WebIdentity(identity),
                ..
            })) => sts::assume_role(&self, identity).await,
            _ => Err(unavailable("the endpoint has no token")),
        }
    }

    /// Names the field for the token server's authority, because the endpoint's own `ca` does not apply there.
    fn with_hint(&self, mut fault: Fault) -> Fault {
        if fault.message.contains("invalid peer certificate") {
            let field = match self.endpoint.login {
                Some(Login::OAuth2(_)) => "oauth2.ca",
                _ => "sigv4.webIdentity.ca",
            };
            fault.message = format!(
                "{}; `{field}` sets the token server's authority",
                fault.message
            );
        }
        fault
    }

    /// Posts a form to the token server.
    async fn post(
        &self,
        accept: &str,
        authorization: Option<HeaderValue>,
        form: Vec<u8>,
    ) -> Result<HttpResponse, Fault> {
        let headers = vec![
            ("accept".into(), accept.into()),
            (
                "content-type".into(),
                "application/x-www-form-urlencoded".into(),
            ),
        ];
        let request = self.operation.login_request(headers, form);
        let request = request.ok_or_else(|| unavailable("the endpoint has no token server"))?;
        let credentials = Credentials {
            header: authorization.map(|mut value| {
                value.set_sensitive(true);
                (AUTHORIZATION, value)
            }),
            ca: self.secrets.ca.clone(),
            identity: self.secrets.identity.clone(),
            ..Credentials::default()
        };
        let scope = Scope {
            credentials: Some(Arc::new(credentials)),
            ..self.scope.clone()
        };
        let response = self
            .sink
            .execute(&request, &scope)
            .await
            .map_err(|fault| self.with_hint(fault))?;
        response
            .http_response
            .ok_or_else(|| unavailable("the sink returned no response"))
    }
}

/// Describes a response without a token. `known` pairs each error code that a message may show with advice.
fn refusal(url: &str, response: &HttpResponse, code: &str, known: &[(&str, &str)]) -> Fault {
    let status = response.status;
    let rest = match (known.iter().find(|(name, _)| *name == code), status) {
        (Some((code, advice)), _) => &format!(" {code}; {advice}"),
        (None, 200..300) => ", but without a usable token; check the URL of the login",
        (None, 300..400) => ", and the host follows no redirect; declare the final URL",
        (None, 429 | 500..) => "; the host retries",
        (None, _) => "; check the URL and the credential of the login",
    };
    let host = host_of(url).unwrap_or_default();
    unavailable(format!("{host} responded with {status}{rest}"))
        .with_retry_after(throttling::retry_after(response, SystemClock.now()))
}

/// Returns whether an issued value fits into a header.
fn is_usable(token: &str) -> bool {
    (1..=MAX_TOKEN).contains(&token.len()) && token.bytes().all(|byte| byte.is_ascii_graphic())
}

/// Returns a fault that makes runs wait, because no change of their objects can help.
pub(super) fn unavailable(message: impl Into<String>) -> Fault {
    Fault::new(FaultKind::HttpUnavailable, message)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const URL: &str = "https://id.example";
    const BODIES: [&str; 4] = [
        r#"{"access_token": "hunter22", "token_type": "Bearer", "expires_in": "60"}"#,
        "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>hunter22</AccessKeyId><SecretAccessKey>hunter22</SecretAccessKey>\
        <SessionToken>hunter22</SessionToken><Expiration>2030-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></R>",
        r#"{"error": "invalid_client", "error_description": "hunter22"}"#,
        "<R><Error><Code>AccessDenied</Code><Message>hunter22</Message></Error></R>",
    ];
    const DAMAGE: &str = r#"([<>/"\\ \n0-9ä-]|\\n|&#10;|&a;|</?a>|<!\[CDATA\[a\]\]>|<!DOCTYPE a>|<!--a-->|<\?a\?>|e999|hunter22){0,4}"#;

    fn read(status: u16, body: Vec<u8>) -> [Result<Issued, Fault>; 2] {
        let response = HttpResponse {
            status,
            headers: Vec::new(),
            body,
        };
        [
            oauth::token_of(URL, &response),
            sts::keys_of(URL, &response, "hunter22".into()),
        ]
    }

    #[test]
    fn each_login_accepts_only_its_own_response() {
        let accepted = BODIES.map(|body| read(200, body.into()).map(|issued| issued.is_ok()));
        assert_eq!(
            accepted,
            [[true, false], [false, true], [false; 2], [false; 2]]
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(configurator_tiers::cases(200, 50_000)))]

        #[test]
        fn a_damaged_response_gives_values_for_headers_or_a_fault_without_secrets(
            body in prop::sample::select(BODIES.to_vec()),
            status in prop::sample::select(vec![200_u16, 400]),
            edits in prop::collection::vec((any::<prop::sample::Index>(), 0..3_usize, DAMAGE), 1..3),
        ) {
            let mut body = Vec::from(body);
            for (at, removed, inserted) in edits {
                let at = at.index(body.len() - removed);
                body.splice(at..at + removed, inserted.bytes());
            }
            for issued in read(status, body) {
                let values = match issued {
                    Ok((Token::Bearer(token), _)) => vec![token],
                    Ok((Token::Aws(keys), _)) => vec![keys.id, keys.secret, keys.session_token.unwrap()],
                    Err(fault) => {
                        prop_assert!(!fault.message.contains("hunter"), "{}", fault.message);
                        continue;
                    }
                };
                prop_assert_eq!(status, 200);
                prop_assert!(values.iter().all(|value| HeaderValue::from_bytes(value.as_bytes()).is_ok()), "{:?}", values);
            }
        }
    }
}
