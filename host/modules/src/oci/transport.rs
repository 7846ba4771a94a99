//! HTTP requests to one registry. The transport never sends the login to an unrelated server, and every response has a size limit.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use configurator_core::backoff::DEFAULT_MAX_RETRY_AFTER;
use configurator_guest::digest::Digest;
use configurator_network::{NetworkError, authority, describe_client_error};
use oci_client::Reference;
use reqwest::header::{
    AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderValue, LOCATION, RETRY_AFTER,
};
use reqwest::{Client, Method, Request, RequestBuilder, Response, StatusCode, Url};
use serde::Deserialize;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::access::Access;
use super::challenge::{Challenge, challenges};
use super::client::RegistryError;
use super::login::{Credentials, Login};
use super::refusal::{refusal, shortened};

/// The maximum time without data from a registry, except during an upload.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum size of a token response, in bytes.
const MAX_TOKEN: usize = 256 << 10;
/// The maximum number of redirects that the transport follows per request.
const MAX_REDIRECTS: usize = 5;
/// The access that a request needs to a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Permission {
    Pull,
    Push,
}

impl Permission {
    /// Returns the actions of the token scope: <https://distribution.github.io/distribution/spec/auth/scope/>.
    const fn actions(self) -> &'static str {
        match self {
            Self::Pull => "pull",
            Self::Push => "pull,push",
        }
    }
}

/// The transport to one repository of a registry, for one login.
///
/// Each transport caches its own tokens, so it never uses another caller's login by mistake.
pub(super) struct Transport {
    access: Arc<Access>,
    /// The base URL, such as `https://registry/v2/`.
    base: Url,
    repository: String,
    login: Login,
    /// The idle timeout. See [`IDLE_TIMEOUT`].
    idle_timeout: Duration,
    /// The last `Authorization` header, and the access that the transport requested for it.
    last_authorization: Mutex<Option<(Permission, Option<HeaderValue>)>>,
}

/// A token server's response: <https://distribution.github.io/distribution/spec/auth/token/>.
#[derive(Deserialize)]
struct Token {
    token: Option<String>,
    access_token: Option<String>,
}

impl Transport {
    /// Creates a transport without connecting.
    ///
    /// # Errors
    /// Fails if the registry name is not valid in a URL.
    pub fn new(
        reference: &Reference,
        login: Login,
        access: Arc<Access>,
    ) -> Result<Self, RegistryError> {
        let registry = reference.resolve_registry();
        let base_url = |scheme: &str| {
            let url = Url::parse(&format!("{scheme}://{registry}/v2/"));
            url.map_err(|error| {
                RegistryError::Refused(format!("{registry} is not a valid registry: {error}"))
            })
        };
        let plain = base_url("http")?;
        let base = match access.is_plain(&plain) {
            true => plain,
            false => base_url("https")?,
        };
        Ok(Self {
            access,
            base,
            repository: reference.repository().to_owned(),
            login,
            idle_timeout: IDLE_TIMEOUT,
            last_authorization: Mutex::default(),
        })
    }

    pub fn access(&self) -> &Access {
        &self.access
    }

    pub const fn login(&self) -> &Login {
        &self.login
    }

    /// Returns the URL of a path under the repository.
    pub fn url(&self, path: &str) -> Result<Url, RegistryError> {
        let path = format!("{}/{path}", self.repository);
        let url = self.base.join(&path);
        url.map_err(|error| {
            RegistryError::Refused(format!("{path:?} is not a valid path: {error}"))
        })
    }

    /// Returns the URL at which an upload continues, from the response's `Location` header.
    pub fn location(response: &Response) -> Result<Url, RegistryError> {
        let malformed = |problem: &str| {
            RegistryError::Malformed(format!(
                "the registry accepted an upload, but its Location header is {problem}"
            ))
        };
        let location = response.headers().get(LOCATION);
        let location = location.ok_or_else(|| malformed("missing"))?;
        let location = location.to_str().ok();
        let url = location.and_then(|location| response.url().join(location).ok());
        url.ok_or_else(|| malformed("invalid"))
    }

    /// Sends a read request with these headers.
    pub async fn request(
        &self,
        method: Method,
        url: Url,
        headers: HeaderMap,
    ) -> Result<Response, RegistryError> {
        let idle_timeout = Some(self.idle_timeout);
        let sent = self.send(Permission::Pull, &url, idle_timeout, |client, url| {
            let request = client.request(method.clone(), url);
            request.headers(headers.clone())
        });
        sent.await
    }

    /// Sends an upload request, which may take a long time.
    pub async fn upload(
        &self,
        method: Method,
        url: Url,
        body: bytes::Bytes,
        media_type: HeaderValue,
    ) -> Result<Response, RegistryError> {
        let sent = self.send(Permission::Push, &url, None, |client, url| {
            let request = client.request(method.clone(), url);
            let request = request.header(CONTENT_TYPE, media_type.clone());
            // The client omits the length of an empty body, and some registries then respond with 411.
            request
                .header(CONTENT_LENGTH, body.len())
                .body(body.clone())
        });
        sent.await
    }

    /// Sends an authenticated request. After a 401, retries once if new authorization is available. Any unsuccessful status is an error.
    async fn send(
        &self,
        permission: Permission,
        url: &Url,
        idle_timeout: Option<Duration>,
        request: impl Fn(&Client, Url) -> RequestBuilder,
    ) -> Result<Response, RegistryError> {
        if let Some((until, error)) = self.access.throttles.get(&self.throttle_key())
            && Instant::now() < until
        {
            return Err(error);
        }
        let auth_header = self.authorization(permission).await?;
        let sent = self.send_once(url, idle_timeout, &request, auth_header.as_ref());
        let mut response = sent.await?;
        if response.status() == StatusCode::UNAUTHORIZED {
            let renewed = self.respond_to_challenge(&response, permission).await?;
            if renewed.is_some() && renewed != auth_header {
                *self.last_authorization.lock().await = Some((permission, renewed.clone()));
                let sent = self.send_once(url, idle_timeout, &request, renewed.as_ref());
                response = sent.await?;
            }
        }
        // The response to a HEAD has no body that could show a registry.
        let is_foreign =
            response.url().origin() != self.base.origin() && response.content_length() != Some(0);
        match response.status().is_success() {
            true => Ok(response),
            false => Err(self.on_refusal(response, is_foreign).await),
        }
    }

    /// Converts an unsuccessful response to an error, and records its `Retry-After`.
    async fn on_refusal(&self, response: Response, is_foreign: bool) -> RegistryError {
        let is_busy = matches!(response.status().as_u16(), 429 | 503);
        let header = response.headers().get(RETRY_AFTER).filter(|_| is_busy);
        let seconds = header.and_then(|header| header.to_str().ok()?.parse::<u64>().ok());
        let error = refusal(response, is_foreign).await;
        if let Some(seconds) = seconds {
            let until = Instant::now() + Duration::from_secs(seconds).min(DEFAULT_MAX_RETRY_AFTER);
            self.access
                .throttles
                .put(self.throttle_key(), (until, error.clone()));
        }
        error
    }

    /// Identifies the repository and the login, so that the exhausted quota of one tenant does not delay another.
    fn throttle_key(&self) -> Digest {
        let login = match self.login.credentials() {
            Credentials::Anonymous => ("", ""),
            Credentials::User { name, password } => (name.as_str(), password.as_str()),
            Credentials::Identity(token) => ("<token>", token.as_str()),
        };
        Digest::of(format!("{}{} {login:?}", self.base, self.repository).as_bytes())
    }

    /// Sends a request and follows redirects. Each redirect target gets the same checks as the first URL. Only the registry receives the
    /// credentials.
    async fn send_once(
        &self,
        url: &Url,
        idle_timeout: Option<Duration>,
        request: &impl Fn(&Client, Url) -> RequestBuilder,
        auth_header: Option<&HeaderValue>,
    ) -> Result<Response, RegistryError> {
        let mut url = url.clone();
        for _ in 0..=MAX_REDIRECTS {
            let client = self.client(&url)?;
            let mut outgoing = request(&client, url.clone());
            if let Some(auth_header) = auth_header.filter(|_| url.origin() == self.base.origin()) {
                outgoing = outgoing.header(AUTHORIZATION, auth_header);
            }
            let outgoing = outgoing
                .build()
                .map_err(|error| self.client_error(&url, error))?;
            let method = outgoing.method().clone();
            let response = self.execute(&client, outgoing, idle_timeout).await?;
            match redirect(&method, &response)? {
                Some(next) => url = next,
                None => return Ok(response),
            }
        }
        Err(RegistryError::Malformed(format!(
            "the registry redirects more than {MAX_REDIRECTS} times"
        )))
    }

    async fn execute(
        &self,
        client: &Client,
        request: Request,
        idle_timeout: Option<Duration>,
    ) -> Result<Response, RegistryError> {
        let url = request.url().clone();
        let sent = client.execute(request);
        let sent = match idle_timeout {
            Some(idle_timeout) => tokio::time::timeout(idle_timeout, sent)
                .await
                .map_err(|_| idle_timeout_error())?,
            None => sent.await,
        };
        sent.map_err(|error| self.client_error(&url, error))
    }

    /// Returns the client for a URL, which may come from the registry.
    ///
    /// # Errors
    /// Fails if the URL contains credentials, or if the operator does not permit its address or its lack of TLS.
    fn client(&self, url: &Url) -> Result<Client, RegistryError> {
        if !url.username().is_empty() || url.password().is_some() {
            return Err(RegistryError::Malformed(
                "the registry names a server with credentials in its URL".to_owned(),
            ));
        }
        if url.scheme() != "https" && !self.access.is_plain(url) {
            tracing::warn!(
                registry = authority(&self.base),
                scheme = url.scheme(),
                host = authority(url),
                "refused to connect to a server that a registry names, since it does not use TLS; the setting registries.plain_http can permit it"
            );
            return Err(RegistryError::NotPermitted(
                "the registry names a server that does not use TLS, which the operator does not permit (setting registries.plain_http); \
                 see the host's log for the server's name"
                    .to_owned(),
            ));
        }
        let client = self.access.client(url);
        client.map_err(|error| self.unreachable(url, &error))
    }

    fn unreachable(&self, url: &Url, error: &NetworkError) -> RegistryError {
        let text = format!("{}: {error}", self.server(url));
        match error {
            NetworkError::NotPermitted { .. } => RegistryError::NotPermitted(text),
            _ => RegistryError::Unavailable(text),
        }
    }

    /// Describes the server for an error message. Omits a server name that the registry supplied, because error messages must not quote
    /// responses.
    fn server(&self, url: &Url) -> &'static str {
        match url.origin() == self.base.origin() {
            true => "the registry",
            false => "a server that the registry names",
        }
    }

    fn client_error(&self, url: &Url, error: reqwest::Error) -> RegistryError {
        match NetworkError::find_in(&error) {
            Some(reason) => self.unreachable(url, reason),
            None => client_error(error),
        }
    }

    /// Returns the cached `Authorization` header if it grants this access. Otherwise, requests a challenge from the registry and responds
    /// to it.
    async fn authorization(
        &self,
        permission: Permission,
    ) -> Result<Option<HeaderValue>, RegistryError> {
        let mut cached = self.last_authorization.lock().await;
        if let Some((granted, auth_header)) = &*cached
            && *granted >= permission
        {
            return Ok(auth_header.clone());
        }
        let request = |client: &Client, url: Url| client.get(url);
        let sent = self.send_once(&self.base, Some(self.idle_timeout), &request, None);
        let response = sent.await?;
        let auth_header = self.respond_to_challenge(&response, permission).await?;
        *cached = Some((permission, auth_header.clone()));
        Ok(auth_header)
    }

    /// Returns the authorization for the first challenge that the login can meet. Ignores challenges from redirect targets, because
    /// such a target could name its own token server and receive the login.
    async fn respond_to_challenge(
        &self,
        response: &Response,
        permission: Permission,
    ) -> Result<Option<HeaderValue>, RegistryError> {
        if response.url().origin() != self.base.origin() {
            return Ok(None);
        }
        for challenge in challenges(response.headers()) {
            match (challenge, self.login.credentials()) {
                (
                    Challenge::Token {
                        realm,
                        service,
                        scope,
                    },
                    _,
                ) => {
                    let token =
                        self.token(&realm, service.as_deref(), scope.as_deref(), permission);
                    return token.await.map(Some);
                }
                (Challenge::Password, Credentials::User { name, password }) => {
                    let text = BASE64_STANDARD.encode(format!("{name}:{password}"));
                    return sensitive_header(&format!("Basic {text}")).map(Some);
                }
                (Challenge::Password, Credentials::Anonymous | Credentials::Identity(_)) => {}
            }
        }
        Ok(None)
    }

    /// Fetches a token: <https://distribution.github.io/distribution/spec/auth/token/>. An identity token uses the OAuth flow:
    /// <https://distribution.github.io/distribution/spec/auth/oauth/>.
    async fn token(
        &self,
        realm: &str,
        service: Option<&str>,
        challenged: Option<&str>,
        permission: Permission,
    ) -> Result<HeaderValue, RegistryError> {
        let invalid =
            || RegistryError::Malformed("the registry names an invalid token server".to_owned());
        let mut url = Url::parse(realm).map_err(|_| invalid())?;
        let client = self.client(&url)?;
        // A proxy can know the repository by another name. The actions stay those that the client needs.
        let named = challenged.and_then(|scope| scope.split(' ').next()?.rsplit_once(':'));
        let own = format!("repository:{}", self.repository);
        let resource = named.map_or(own.as_str(), |(resource, _)| resource);
        let scope = format!("{resource}:{}", permission.actions());
        let mut parameters = vec![("scope", scope.as_str())];
        parameters.extend(service.map(|service| ("service", service)));
        let request = match self.login.credentials() {
            Credentials::Identity(token) => {
                parameters.push(("grant_type", "refresh_token"));
                parameters.push(("client_id", "configurator"));
                parameters.push(("refresh_token", token));
                let mut form = Url::parse("http://form/").map_err(|_| invalid())?;
                form.query_pairs_mut().extend_pairs(parameters);
                let form = form.query().unwrap_or_default().to_owned();
                let kind = HeaderValue::from_static("application/x-www-form-urlencoded");
                let request = client.post(url).header(CONTENT_TYPE, kind);
                request.body(form)
            }
            credentials => {
                url.query_pairs_mut().extend_pairs(parameters);
                let request = client.get(url);
                match credentials {
                    Credentials::User { name, password } => {
                        request.basic_auth(name, Some(password))
                    }
                    _ => request,
                }
            }
        };
        let request = request.build().map_err(client_error)?;
        let response = self
            .execute(&client, request, Some(self.idle_timeout))
            .await?;
        let is_exchange = matches!(self.login.credentials(), Credentials::Identity(_));
        match response.status() {
            status if status.is_success() => {}
            // A 400 means that the identity token has expired.
            StatusCode::BAD_REQUEST if is_exchange => return Err(RegistryError::Unauthorized),
            StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED if is_exchange => {
                return Err(RegistryError::Refused(
                    "the registry does not exchange identity tokens: log in with a name and a password"
                        .to_owned(),
                ));
            }
            StatusCode::NOT_FOUND => return Err(invalid()),
            status if status.is_redirection() => {
                return Err(RegistryError::Malformed(
                    "the registry's token server redirects, but the host does not send credentials to another server"
                        .to_owned(),
                ));
            }
            _ => return Err(self.on_refusal(response, false).await),
        }
        let text = read(response, MAX_TOKEN).await?;
        // Never show the response, because it may contain a token.
        let malformed =
            || RegistryError::Malformed("the registry's token server returned no token".to_owned());
        let token: Token = serde_json::from_slice(&text).map_err(|_| malformed())?;
        let mut tokens = token.token.into_iter().chain(token.access_token);
        let token = tokens.find(|token| !token.is_empty());
        sensitive_header(&format!("Bearer {}", token.ok_or_else(malformed)?))
    }
}

/// Returns the target of a redirect that preserves the request's method and body, or `None` for any other response.
fn redirect(method: &Method, response: &Response) -> Result<Option<Url>, RegistryError> {
    let is_followed = match response.status() {
        StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT => true,
        StatusCode::MOVED_PERMANENTLY | StatusCode::FOUND | StatusCode::SEE_OTHER => {
            matches!(*method, Method::GET | Method::HEAD)
        }
        _ => false,
    };
    if !is_followed {
        return Ok(None);
    }
    let location = response.headers().get(LOCATION);
    let location = location.and_then(|location| location.to_str().ok());
    let url = location.and_then(|location| response.url().join(location).ok());
    url.map(Some).ok_or_else(|| {
        RegistryError::Malformed("the registry redirects to an invalid URL".to_owned())
    })
}

/// Returns a header value that is marked as sensitive.
fn sensitive_header(text: &str) -> Result<HeaderValue, RegistryError> {
    let value = HeaderValue::from_bytes(text.as_bytes());
    let mut value = value.map_err(|_| {
        RegistryError::Malformed(
            "the registry's token server returned a token that is not valid in a header".to_owned(),
        )
    })?;
    value.set_sensitive(true);
    Ok(value)
}

/// Reads a response body. Fails if it exceeds `limit` bytes.
pub(super) async fn read(response: Response, limit: usize) -> Result<Vec<u8>, RegistryError> {
    match receive(response, limit, |_| ()).await? {
        (body, true) => Ok(body),
        (_, false) => Err(RegistryError::Malformed(format!(
            "the registry's response is too large; the limit is {limit} bytes"
        ))),
    }
}

/// Reads up to `limit` bytes of a response body. Also returns whether the body is complete. Calls `on_progress` with the
/// number of bytes read so far.
pub(super) async fn receive(
    mut response: Response,
    limit: usize,
    on_progress: impl Fn(usize),
) -> Result<(Vec<u8>, bool), RegistryError> {
    let mut body = Vec::new();
    loop {
        let chunk = tokio::time::timeout(IDLE_TIMEOUT, response.chunk()).await;
        let Some(chunk) = chunk
            .map_err(|_| idle_timeout_error())?
            .map_err(client_error)?
        else {
            return Ok((body, true));
        };
        let remaining = limit.saturating_sub(body.len());
        if let Some(fitting) = chunk.get(..remaining)
            && chunk.len() > remaining
        {
            body.extend_from_slice(fitting);
            return Ok((body, false));
        }
        body.extend_from_slice(&chunk);
        on_progress(body.len());
    }
}

fn idle_timeout_error() -> RegistryError {
    RegistryError::Unavailable(format!(
        "it has sent nothing for {} s",
        IDLE_TIMEOUT.as_secs()
    ))
}

/// Converts a client error without its URL. The message shows at most the server's name, which the module's reference already contains.
fn client_error(error: reqwest::Error) -> RegistryError {
    RegistryError::Unavailable(shortened(&describe_client_error(error)))
}

#[cfg(test)]
mod tests {
    use configurator_network::EgressPolicy;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;
    use tokio::sync::Notify;

    use super::super::client::RegistryOptions;
    use super::*;

    #[test]
    fn a_token_that_is_invalid_in_a_header_is_refused() {
        assert!(sensitive_header("Bearer a\nb").is_err());
        assert!(format!("{:?}", sensitive_header("Bearer a")).contains("Sensitive"));
    }

    /// Starts a server that never responds to reads, and accepts an upload once the test notifies `proceed`.
    async fn slow_server(proceed: Arc<Notify>) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let proceed = proceed.clone();
                tokio::spawn(async move {
                    let mut buffer = [0; 4096];
                    let Ok(read @ 1..) = stream.read(&mut buffer).await else {
                        return;
                    };
                    if !buffer[..read].starts_with(b"PUT") {
                        return std::future::pending().await;
                    }
                    proceed.notified().await;
                    let response = b"HTTP/1.1 201 Created\r\ncontent-length: 0\r\n\r\n";
                    let _ = stream.write_all(response).await;
                });
            }
        });
        address
    }

    #[tokio::test]
    async fn an_upload_may_take_longer_than_a_read() {
        let proceed = Arc::new(Notify::new());
        let address = slow_server(proceed.clone()).await;
        let reference: Reference = format!("{address}/a:1").parse().unwrap();
        let options = RegistryOptions {
            egress: EgressPolicy::Public(vec![address.parse().unwrap()]),
            plain_http: vec![address],
            ..RegistryOptions::default()
        };
        let access = Arc::new(Access::new(&options));
        let mut transport = Transport::new(&reference, Login::anonymous(), access).unwrap();
        transport.idle_timeout = Duration::from_millis(10);
        transport.last_authorization = Mutex::new(Some((Permission::Push, None)));
        let url = transport.url("blobs/uploads/").unwrap();
        let kind = HeaderValue::from_static("application/octet-stream");
        let upload = transport.upload(Method::PUT, url.clone(), "bytes".into(), kind);
        // The read starts after the upload. The server accepts the upload only after the read has timed out.
        let read_future = async {
            let read_result = transport.request(Method::GET, url, HeaderMap::new()).await;
            proceed.notify_one();
            read_result
        };
        let (upload, read_result) = futures::join!(upload, read_future);
        assert!(matches!(read_result, Err(RegistryError::Unavailable(_))));
        assert_eq!(upload.unwrap().status(), StatusCode::CREATED);
    }
}
