//! Reads the credentials of an endpoint from its Secrets. No message contains a value.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_cluster::objects::describe_error;
use configurator_cluster::reserved_secrets;
use configurator_core::endpoint::exchange::{Exchange, FirstCredential};
use configurator_core::endpoint::login::{AwsKeys, SigV4};
use configurator_core::endpoint::{CaSource, Endpoint, Login, SecretFacts, SecretHeader};
use configurator_core::request::ObjectRef;
use configurator_sinks::credentials::Credentials;
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, Client};

use super::echo::Spellings;
use super::login::{LoginSecrets, SigningKey, Token, check_permission, read_account, sensitive};
use super::sigv4::Keys;
use crate::telemetry::redaction::MIN_LENGTH;

const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a token, user name or password, in bytes. Common servers accept less for all headers together.
const MAX_VALUE: usize = 32 << 10;
/// The types of the Secrets that no object can use.
const RESERVED_TYPES: [&str; 3] = [
    "kubernetes.io/service-account-token",
    "bootstrap.kubernetes.io/token",
    reserved_secrets::TYPE,
];

/// The credentials of an endpoint, and the texts that would reveal its login.
pub(super) struct LoadedCredentials {
    pub(super) credentials: Arc<Credentials>,
    pub(super) spellings: Option<Arc<Spellings>>,
    pub(super) login: LoginSecrets,
    /// The keys that a Secret has for SigV4.
    pub(super) keys: Option<Token>,
    is_refused: AtomicBool,
}

impl LoadedCredentials {
    pub(super) async fn read(
        client: &Client,
        endpoint: &Endpoint,
        host_secret: Option<&ObjectRef>,
    ) -> Result<Self, String> {
        let secrets = Secrets::read(client, endpoint, host_secret).await?;
        let mut credentials = Credentials {
            ca: secrets.ca(endpoint.ca.as_ref())?,
            ..Credentials::default()
        };
        if let Some(secret) = &endpoint.client_certificate {
            credentials.identity = Some((
                secrets.text(secret, "tls.crt")?.to_owned(),
                secrets.text(secret, "tls.key")?.to_owned(),
            ));
        }
        let (mut login, mut fixed) = (LoginSecrets::default(), Vec::new());
        match &endpoint.login {
            Some(Login::Header(header)) => fixed.push(secrets.header(header)?),
            Some(Login::Basic(secret)) => fixed.push(secrets.basic(secret)?),
            Some(Login::Exchange(exchange)) => login = secrets.of_exchange(exchange)?,
            Some(Login::SigV4(SigV4 {
                keys: AwsKeys::Secret(secret),
                ..
            })) => login.aws = Some(secrets.aws_keys(secret)?),
            Some(Login::SigV4(_)) | None => {}
        }
        for header in &endpoint.headers {
            fixed.push(secrets.header(header)?);
        }
        let mut confidential = login.confidential();
        confidential.extend(fixed.iter().flat_map(|(.., parts)| parts).cloned());
        // A short part would match everywhere, so it is redacted only within the whole value.
        confidential.retain(|part| part.len() >= MIN_LENGTH);
        confidential.extend(fixed.iter().map(|(_, text, _)| text.clone()));
        let spellings = (!confidential.is_empty()).then(|| Arc::new(Spellings::of(&confidential)));
        let headers = Vec::from_iter(fixed.into_iter().map(|(name, text, _)| (name, text)));
        let mut headers = sensitive(headers)
            .ok_or("a header has invalid characters")?
            .into_iter();
        (credentials.header, credentials.login_headers) = (headers.next(), headers.collect());
        for server in endpoint.token_servers() {
            login.authorities.push(secrets.ca(server.ca.as_ref())?);
            login.identity.clone_from(&credentials.identity);
        }
        if let Some(token) = endpoint.read_account().and(endpoint.account_token()) {
            (login.account, login.annotations) = read_account(client, token).await?;
        }
        if let Some(account) = endpoint.token_account() {
            check_permission(client, account).await?;
        }
        Ok(Self {
            credentials: Arc::new(credentials),
            spellings,
            keys: login.aws.clone().map(Token::Aws),
            login,
            is_refused: AtomicBool::new(false),
        })
    }

    /// Records that a request failed in a way that newer credentials may fix.
    pub(super) fn mark_refused(&self) {
        self.is_refused.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_refused(&self) -> bool {
        self.is_refused.load(Ordering::Relaxed)
    }
}

/// The name and the value of a header, and the confidential parts that a server may echo separately.
type FixedHeader<'a> = (&'a str, String, Vec<String>);

struct Secrets(BTreeMap<ObjectRef, Secret>);

impl Secrets {
    /// Reads the Secrets of an endpoint, and checks that their owners allow the choices of an object.
    async fn read(
        client: &Client,
        endpoint: &Endpoint,
        host_secret: Option<&ObjectRef>,
    ) -> Result<Self, String> {
        let mut secrets = BTreeMap::new();
        let keys: BTreeSet<ObjectRef> = endpoint.secrets().cloned().collect();
        for key in keys {
            let api: Api<Secret> = Api::namespaced(client.clone(), &key.namespace);
            let found = tokio::time::timeout(READ_TIMEOUT, api.get_opt(&key.name))
                .await
                .map_err(|_| format!("cannot read the Secret {key} within {READ_TIMEOUT:?}"))?
                .map_err(|error| {
                    format!("cannot read the Secret {key}: {}", describe_error(&error))
                })?;
            let Some(mut found) = found else { continue };
            for value in found.data.iter_mut().flat_map(BTreeMap::values_mut) {
                value.0 = configurator_files::to_utf8(&value.0);
            }
            secrets.insert(key, found);
        }
        let secrets = Self(secrets);
        endpoint.check_consent(|key| {
            secrets
                .0
                .get(key)
                .map_or_else(SecretFacts::default, |found| SecretFacts {
                    annotations: found.metadata.annotations.as_ref(),
                    ca: secrets.text(key, "ca.crt").unwrap_or_default(),
                    is_reserved: Some(key) == host_secret
                        || RESERVED_TYPES.contains(&found.type_.as_deref().unwrap_or_default()),
                })
        })?;
        match endpoint.secrets().find(|key| !secrets.0.contains_key(key)) {
            Some(key) => Err(format!("the Secret {key} does not exist; create it")),
            None => Ok(secrets),
        }
    }

    fn text(&self, secret: &ObjectRef, key: &str) -> Result<&str, String> {
        let value = self
            .0
            .get(secret)
            .and_then(|found| found.data.as_ref()?.get(key));
        let value =
            value.ok_or_else(|| format!("the Secret {secret} has no key {key:?}; add it"))?;
        std::str::from_utf8(&value.0)
            .map_err(|_| format!("the key {key:?} of the Secret {secret} must be UTF-8"))
    }

    /// Returns a value without the line break that `kubectl create secret --from-file` keeps.
    fn line(&self, secret: &ObjectRef, key: &str) -> Result<&str, String> {
        let line = self.text(secret, key)?.trim_end_matches(['\r', '\n']);
        match line.len() > MAX_VALUE || line.contains(char::is_control) {
            true => Err(format!(
                "the key {key:?} of the Secret {secret} must be one line of at most {MAX_VALUE} bytes, without control characters"
            )),
            false => Ok(line),
        }
    }

    /// Returns a line that must not be empty, without the spaces around it.
    fn word(&self, secret: &ObjectRef, key: &str) -> Result<&str, String> {
        match self.line(secret, key)?.trim() {
            "" => Err(format!(
                "the key {key:?} of the Secret {secret} is empty; set it"
            )),
            word => Ok(word),
        }
    }

    fn ca(&self, source: Option<&CaSource>) -> Result<Option<String>, String> {
        Ok(match source {
            None => None,
            Some(CaSource::Pem(pem)) => Some(pem.clone()),
            Some(CaSource::Secret(secret, key)) => Some(self.text(secret, key)?.to_owned()),
        })
    }

    fn aws_keys(&self, secret: &ObjectRef) -> Result<Keys, String> {
        const TOKEN: &str = "AWS_SESSION_TOKEN";
        let word = |key| self.word(secret, key).map(str::to_owned);
        let has_token = self
            .text(secret, TOKEN)
            .is_ok_and(|text| !text.trim().is_empty());
        Ok(Keys {
            id: word("AWS_ACCESS_KEY_ID")?,
            secret: word("AWS_SECRET_ACCESS_KEY")?,
            session_token: has_token.then(|| word(TOKEN)).transpose()?,
            earlier: Vec::new(),
        })
    }

    fn of_exchange(&self, exchange: &Exchange) -> Result<LoginSecrets, String> {
        let mut login = LoginSecrets::default();
        let Some(secret) = &exchange.secret else {
            return Ok(login);
        };
        for key in exchange.sent_keys() {
            let value = match key {
                "password" => self.line(secret, key)?,
                _ => self.word(secret, key)?,
            };
            login.values.insert(key.to_owned(), value.to_owned());
        }
        if let Some(FirstCredential::Signed(jwt)) = &exchange.first {
            let certificate = jwt.certificate.as_ref().map(|key| self.text(secret, key));
            let key = SigningKey::read(jwt, self.text(secret, &jwt.key)?, certificate.transpose()?);
            login.key = Some(key.map_err(|problem| format!("the Secret {secret} {problem}"))?);
        }
        Ok(login)
    }

    fn header<'a>(&self, header: &'a SecretHeader) -> Result<FixedHeader<'a>, String> {
        let value = self.word(&header.secret, &header.key)?;
        // The Secret may include a scheme or a name, as in `Bearer TOKEN` and `session=TOKEN`.
        let token = value
            .split_once(' ')
            .map_or(value, |(_, token)| token.trim());
        let assigned = token
            .split_once('=')
            .map_or(token, |(_, assigned)| assigned.trim_matches('"'));
        let parts = [value, token, assigned].map(str::to_owned).to_vec();
        Ok((&header.name, format!("{}{value}", header.prefix), parts))
    }

    fn basic(&self, secret: &ObjectRef) -> Result<FixedHeader<'static>, String> {
        let (user, password) = (
            self.line(secret, "username")?,
            self.line(secret, "password")?,
        );
        if user.contains(':') {
            return Err(format!(
                "the key \"username\" of the Secret {secret} must not contain a colon"
            ));
        }
        let pair = format!("{user}:{password}");
        let mut confidential = vec![pair.clone(), password.to_owned()];
        confidential.extend(is_token(user, password).then(|| user.to_owned()));
        Ok((
            "authorization",
            format!("Basic {}", STANDARD.encode(&pair)),
            confidential,
        ))
    }
}

/// Returns whether a user name is confidential. Some APIs take a token there, with an empty or dummy password.
fn is_token(user: &str, password: &str) -> bool {
    const MIN_TOKEN: usize = 16;
    let is_word = |part: &str| {
        let word = part.trim_end_matches(char::is_numeric);
        part.len() < MIN_TOKEN
            && part.len() - word.len() <= 3
            && word.chars().skip(1).all(char::is_lowercase)
    };
    match password {
        "" | "x-oauth-basic" | "api_token" => true,
        "x" | "X" if user.len() >= MIN_TOKEN => true,
        _ => password.len() < MIN_LENGTH && !user.split(['-', '_', '.', '@']).all(is_word),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_name_is_confidential_only_as_a_token() {
        for (user, password, expected) in [
            ("monitoring", "x", false),
            ("Prometheus-reader01@example.org", "admin", false),
            ("k3Jd8sLq0ZpX", "a long password", false),
            ("k3Jd8sLq0ZpX", "none", true),
            ("9f86d081-884c-7d65", "-", true),
            ("k3Jd8sLq0ZpX", "x-oauth-basic", true),
            ("correct-horse-battery", "X", true),
            ("monitoring", "", true),
        ] {
            assert_eq!(is_token(user, password), expected, "{user}:{password}");
        }
    }
}
