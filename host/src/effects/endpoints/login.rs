//! Obtains access tokens and temporary keys. A token server's response may echo a secret, so no message quotes it unredacted.

mod account_token;
mod exchange;
mod jwt;
mod sts;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::capability::host_of;
use configurator_core::effect::throttling;
use configurator_core::endpoint::exchange::Annotations;
use configurator_core::endpoint::{Endpoint, Login};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::HttpRequest;
use configurator_core::result::HttpResponse;
use configurator_sinks::credentials::Credentials;
use configurator_sinks::{Scope, Sink};
use configurator_tasks::clock::{Clock as _, SystemClock};
use form_urlencoded::byte_serialize;
use http::{HeaderName, HeaderValue};
use kube::Client;

pub(super) use self::account_token::{check_permission, read_account};
pub(super) use self::jwt::SigningKey;
use super::echo::Spellings;
use super::sigv4::Keys;
use crate::telemetry::redaction::MIN_LENGTH;

/// The maximum size of a token or key that a server issues, in bytes.
const MAX_TOKEN: usize = 16 << 10;
const FORM: &str = "application/x-www-form-urlencoded";

/// What a login uses of Secrets and of its ServiceAccount. A change of any of it ends the session.
#[derive(Clone, Default, Hash)]
pub(super) struct LoginSecrets {
    /// The values that the steps send, by their keys in the Secret.
    pub(super) values: BTreeMap<String, String>,
    pub(super) key: Option<SigningKey>,
    /// The keys that a Secret has for SigV4.
    pub(super) aws: Option<Keys>,
    /// The uid of the ServiceAccount, if the host reads that.
    pub(super) account: String,
    pub(super) annotations: Annotations,
    /// The authorities of each token server.
    pub(super) authorities: Vec<Option<String>>,
    /// The endpoint's client certificate, to which a server may bind its tokens.
    pub(super) identity: Option<(String, String)>,
}

impl LoginSecrets {
    fn value(&self, key: &str) -> &str {
        self.values.get(key).map_or("", String::as_str)
    }

    /// Returns the values that the steps send, except the names of clients and users.
    pub(super) fn confidential(&self) -> Vec<String> {
        let all =
            (self.values.iter()).filter(|(key, _)| !matches!(&***key, "client_id" | "username"));
        // A basic login has a value in base64 after it is escaped.
        Vec::from_iter(
            all.flat_map(|(_, it)| [it.clone(), byte_serialize(it.as_bytes()).collect()]),
        )
    }
}

/// Returns the spellings of credentials. The signature of a JWT also counts alone, because the rest can be guessed.
fn spellings_of(credentials: &[String]) -> Spellings {
    let jwts = credentials.iter().filter(|it| it.starts_with("eyJ"));
    let signatures = jwts.filter_map(|it| Some(it.rsplit_once('.')?.1));
    let texts = credentials.iter().map(String::as_str).chain(signatures);
    Spellings::of(&Vec::from_iter(
        texts.filter(|it| it.len() >= MIN_LENGTH).map(str::to_owned),
    ))
}

/// Converts headers with credentials. Returns `None` if one has invalid characters.
pub(super) fn sensitive(headers: Vec<(&str, String)>) -> Option<Vec<(HeaderName, HeaderValue)>> {
    let convert = |(name, value): (&str, String)| {
        let mut value = HeaderValue::from_bytes(value.as_bytes()).ok()?;
        value.set_sensitive(true);
        Some((name.parse().ok()?, value))
    };
    headers.into_iter().map(convert).collect()
}

/// A credential that a server has issued, or fixed keys of AWS.
pub(super) enum Token {
    /// A token, and the credentials that the login has exchanged for it.
    Bearer(String, Vec<String>),
    Aws(Keys),
}

/// A token, and its lifetime if the server has stated one.
pub(super) type Issued = (Token, Option<Duration>);

impl Token {
    pub(super) fn spellings(&self) -> Spellings {
        match self {
            Self::Bearer(token, earlier) => {
                let own = match token.len() < MIN_LENGTH {
                    true => format!("Bearer {token}"),
                    false => token.clone(),
                };
                spellings_of(&[&[own][..], earlier].concat())
            }
            Self::Aws(keys) => keys.spellings(),
        }
    }

    /// Returns whether the server has refused the token, and so has not executed the request. After a 403, a new token may have the rights
    /// that were granted meanwhile.
    pub(super) fn is_refused_by(&self, method: &str, response: &HttpResponse) -> bool {
        response.status == 401
            || match self {
                Self::Bearer(..) => response.status == 403 && !throttling::is_throttled(response),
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

/// A request to a token server.
struct Post {
    request: HttpRequest,
    /// The headers with credentials.
    credentials: Vec<(&'static str, String)>,
}

impl Post {
    fn new(url: &str, accept: &str, (content_type, body): (&str, String)) -> Self {
        let headers = [("accept", accept), ("content-type", content_type)];
        let request = HttpRequest {
            method: "POST".to_owned(),
            url: url.to_owned(),
            headers: headers
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
                .into(),
            body: Some(body.into()),
        };
        Self {
            request,
            credentials: Vec::new(),
        }
    }
}

impl Attempt {
    pub(super) async fn run(self) -> Result<Issued, Fault> {
        match &self.endpoint.login {
            Some(Login::Exchange(login)) => exchange::log_in(&self, login).await,
            Some(Login::SigV4(login)) => sts::log_in(&self, login).await,
            _ => Err(unavailable("the endpoint has no token")),
        }
    }

    /// Sends a request to the token server with this index.
    async fn post(&self, index: usize, post: Post) -> Result<HttpResponse, Fault> {
        let invalid = || unavailable("the request of the login is invalid; check its URL");
        let request = self
            .operation
            .login_request(index, post.request)
            .ok_or_else(invalid)?;
        let credentials = Credentials {
            header: None,
            login_headers: sensitive(post.credentials).ok_or_else(invalid)?,
            ca: self.secrets.authorities.get(index).cloned().flatten(),
            identity: self.secrets.identity.clone(),
        };
        let scope = Scope {
            credentials: Some(Arc::new(credentials)),
            ..self.scope.clone()
        };
        let response = self
            .sink
            .execute(&request, &scope)
            .await
            .map_err(with_hint)?;
        response
            .http_response
            .ok_or_else(|| unavailable("the sink returned no response"))
    }
}

/// Names the field for a token server's authority, because the endpoint's own `ca` applies only to its own host.
fn with_hint(mut fault: Fault) -> Fault {
    if fault.message.contains("invalid peer certificate") {
        fault.message += "; the login's own `ca` sets the token server's authority";
    }
    fault
}

/// Describes a response without a token. `code` is the server's error, if it is a known one.
fn refusal(url: &str, response: &HttpResponse, code: Option<&str>, advice: Option<&str>) -> Fault {
    let status = response.status;
    let rest = match (code.zip(advice), status) {
        (Some((code, advice)), _) => &format!(" {code}; {advice}"),
        (None, 200..300) => ", but without a usable token; check the URL of the login",
        (None, 300..400) => ", and the host follows no redirect; declare the final URL",
        (None, 429 | 500..) => "; the host retries",
        (None, _) => &format!(
            "; {}",
            advice.unwrap_or("check the URL and the credential of the login")
        ),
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
            exchange::token_of(&exchange::tests::step(), &response)
                .map(|(token, lifetime)| (Token::Bearer(token, Vec::new()), lifetime)),
            sts::keys_of(URL, &response, Vec::new())
                .map(|(keys, lifetime)| (Token::Aws(keys), lifetime)),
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
                    Ok((Token::Bearer(token, _), _)) => vec![token],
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
