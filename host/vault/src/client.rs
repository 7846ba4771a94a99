//! The HTTP client for Vault's nodes.

use std::collections::{HashMap, VecDeque};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use configurator_network::{Trust, USER_AGENT, proxy};
use configurator_sinks::throttle::Throttle;
pub use error::VaultError;
use parking_lot::{Mutex, MutexGuard};
use percent_encoding::percent_decode_str;
use reqwest::header::{HeaderValue, LOCATION, RETRY_AFTER};
use reqwest::{Certificate, Method, Proxy, Url};
pub use response::VaultResponse;

use crate::failure::{Cause, VaultFailure};
use crate::options::{SecretText, VaultOptions};

mod error;
mod response;

/// The maximum response size, in bytes. This is eight times the largest value, because Vault escapes some characters as six bytes, such as
/// `\u003c`.
const MAX_RESPONSE_SIZE: usize = 8 << 20;
/// The timeout for opening a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of redirects per request.
const MAX_REDIRECTS: u32 = 3;

/// Sends requests to the nodes.
pub struct Client {
    http: reqwest::Client,
    addresses: Vec<Url>,
    namespace: Option<HeaderValue>,
    timeout: Duration,
    /// The node that responded last.
    preferred: Mutex<Option<Url>>,
    /// The throttle of each node that the client has contacted.
    throttles: Mutex<HashMap<Url, Arc<Throttle>>>,
    max_retry_after: Duration,
}

/// A request to Vault.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    /// The HTTP method.
    pub method: &'a Method,
    /// The URL-encoded path under `/v1/`.
    pub path: &'a str,
    /// The token that authenticates the request.
    pub token: Option<&'a HeaderValue>,
    /// The login credential in the body. The client redacts it from the server's error messages.
    pub credential: Option<&'a SecretText>,
    /// The JSON body.
    pub body: Option<&'a str>,
}

impl Request<'_> {
    /// Returns the token or the login credential of the request.
    fn secret(&self) -> Option<SecretText> {
        let token = self.token.and_then(|token| token.to_str().ok());
        let token = token.map(|token| token.to_owned().into());
        token.or_else(|| self.credential.cloned())
    }
}

impl Client {
    /// Creates a client with these options, without connecting.
    pub fn new(options: &VaultOptions) -> Result<Self, VaultError> {
        configurator_network::ensure_crypto_provider();
        if options.addresses.is_empty() {
            return Err(VaultError::NoAddress);
        }
        if options.timeout_seconds == 0 {
            return Err(VaultError::Timeout);
        }
        let addresses = options
            .addresses
            .iter()
            .map(|address| parse_address(address))
            .collect::<Result<Vec<Url>, _>>()?;
        let namespace = options
            .namespace
            .as_deref()
            .filter(|namespace| !namespace.is_empty())
            .map(|namespace| {
                HeaderValue::from_bytes(namespace.as_bytes())
                    .map_err(|_| VaultError::Namespace(namespace.to_owned()))
            })
            .transpose()?;
        let mut http = reqwest::Client::builder()
            .user_agent(USER_AGENT)
            .redirect(reqwest::redirect::Policy::none())
            .proxy(environment_proxy()?)
            .referer(false)
            // Avoid HTTP/2, because one hung shared connection would block all its requests until TCP times out.
            .http1_only()
            .connect_timeout(CONNECT_TIMEOUT.min(options.timeout()))
            .timeout(options.timeout());
        if let Some(path) = &options.ca {
            let pem = configurator_files::read_utf8(path).map_err(|source| VaultError::ReadCa {
                path: path.clone(),
                source,
            })?;
            Certificate::from_pem_bundle(&pem)
                .ok()
                .filter(|certificates| !certificates.is_empty())
                .ok_or_else(|| VaultError::Ca { path: path.clone() })?;
        }
        let tls = Trust::file_or_system(options.ca.as_deref()).into_config();
        http = match tls {
            Ok(tls) => http.tls_backend_preconfigured(tls),
            // The crypto provider is unusable, which the builder reports. Trust nothing in any case.
            Err(_) => http.tls_certs_only([]),
        };
        Ok(Self {
            http: http.build().map_err(VaultError::Client)?,
            addresses,
            namespace,
            timeout: options.timeout(),
            preferred: Mutex::new(None),
            throttles: Mutex::default(),
            max_retry_after: options.max_retry_after,
        })
    }

    /// Sends a request to the node that responded last, then to the others, until one accepts it. If a node may have started the request,
    /// the client never sends it to another node.
    pub async fn send(&self, request: Request<'_>) -> Result<VaultResponse, VaultFailure> {
        let mut nodes: VecDeque<Url> = self.nodes().into();
        let mut failures = Vec::new();
        let mut redirects = 0;
        while let Some(node) = nodes.pop_front() {
            match self.send_to(&node, request).await {
                Ok(response)
                    if matches!(response.status, 307 | 308) && redirects < MAX_REDIRECTS =>
                {
                    match self.redirect_target(&node, &response, request.path) {
                        Ok(active) => {
                            redirects += 1;
                            nodes.retain(|other| *other != active);
                            nodes.push_front(active);
                        }
                        Err(failure) => failures.push(failure),
                    }
                }
                Ok(response)
                    if !response.is_success() && response.to_failure().allows_failover() =>
                {
                    failures.push(response.to_failure());
                }
                Ok(response) => {
                    *self.preferred() = Some(node);
                    return Ok(response);
                }
                Err(failure) if failure.allows_failover() => failures.push(failure),
                Err(failure) => {
                    self.prefer_next(&node);
                    return Err(failure);
                }
            }
        }
        Err(combine_failures(failures))
    }

    /// Checks the health of each node until it finds a usable one.
    pub async fn probe(&self) -> Result<(), VaultFailure> {
        let health = Request {
            method: &Method::GET,
            path: "sys/health",
            token: None,
            credential: None,
            body: None,
        };
        let mut failures = Vec::new();
        for node in self.nodes() {
            match self.send_to(&node, health).await {
                // The codes for an active node, a standby (which redirects to the active node), and a performance standby.
                Ok(response) if matches!(response.status, 200 | 429 | 473) => return Ok(()),
                Ok(response) => failures.push(response.to_failure()),
                Err(failure) => failures.push(failure),
            }
        }
        Err(combine_failures(failures))
    }

    /// Returns the nodes in the order in which the client tries them.
    fn nodes(&self) -> Vec<Url> {
        let preferred = self.preferred().clone();
        let others = self
            .addresses
            .iter()
            .filter(|address| Some(*address) != preferred.as_ref());
        preferred.iter().chain(others).cloned().collect()
    }

    fn preferred(&self) -> MutexGuard<'_, Option<Url>> {
        self.preferred.lock()
    }

    fn throttle(&self, node: &Url) -> Arc<Throttle> {
        let mut throttles = self.throttles.lock();
        let throttle = throttles.entry(node.clone());
        throttle
            .or_insert_with(|| Arc::new(Throttle::new(self.max_retry_after)))
            .clone()
    }

    /// Makes the next request try another node first.
    fn prefer_next(&self, node: &Url) {
        let next = self
            .addresses
            .iter()
            .position(|address| address == node)
            .map_or(0, |index| index + 1);
        *self.preferred() = self.addresses.get(next).cloned();
    }

    async fn send_to(
        &self,
        node: &Url,
        request: Request<'_>,
    ) -> Result<VaultResponse, VaultFailure> {
        let address = display_address(node);
        let throttle = self.throttle(node);
        if let Some((remaining, reason)) = throttle.remaining() {
            return Err(VaultFailure {
                cause: Cause::Throttled,
                text: format!("{reason}; it has asked the host to back off"),
                retry_after: Some(remaining),
            });
        }
        let mut url = node.clone();
        url.set_path(&format!(
            "{}/v1/{}",
            node.path().trim_end_matches('/'),
            request.path
        ));
        let mut outgoing = self
            .http
            .request(request.method.clone(), url)
            // Vault agents and proxies can require this header, as a guard against forged requests.
            .header("X-Vault-Request", "true");
        if let Some(token) = request.token {
            outgoing = outgoing.header("X-Vault-Token", token);
        }
        // The health endpoint exists only in the root namespace.
        if let Some(namespace) = self
            .namespace
            .as_ref()
            .filter(|_| request.path != "sys/health")
        {
            outgoing = outgoing.header("X-Vault-Namespace", namespace);
        }
        if let Some(body) = request.body {
            outgoing = outgoing
                .header("Content-Type", "application/json")
                .body(body.to_owned());
        }
        let mut response = outgoing
            .send()
            .await
            .map_err(|error| self.classify_error(&address, error))?;
        let header = |name| {
            let value: Option<&HeaderValue> = response.headers().get(name);
            value
                .and_then(|value| value.to_str().ok())
                .map(str::to_owned)
        };
        let retry_after = header(RETRY_AFTER)
            .and_then(|seconds| seconds.trim().parse().ok())
            .map(|seconds| Duration::from_secs(seconds).min(self.max_retry_after));
        let location = header(LOCATION);
        let status = response.status().as_u16();
        let mut vault_response = VaultResponse {
            status,
            body: Vec::new(),
            address,
            retry_after,
            location,
            secret: request.secret(),
        };
        let read = self.receive(&mut response, &mut vault_response).await;
        throttle.record(status, retry_after, || vault_response.to_failure().text);
        read.map(|()| vault_response)
    }

    /// Reads the body.
    async fn receive(
        &self,
        response: &mut reqwest::Response,
        vault_response: &mut VaultResponse,
    ) -> Result<(), VaultFailure> {
        let address = &vault_response.address;
        while let Some(chunk) = response
            .chunk()
            .await
            .map_err(|error| self.classify_error(address, error))?
        {
            if vault_response.body.len() + chunk.len() > MAX_RESPONSE_SIZE {
                return Err(VaultFailure {
                    cause: Cause::TooLong,
                    text: format!(
                        "Vault at {address} responds with more than {MAX_RESPONSE_SIZE} bytes"
                    ),
                    retry_after: None,
                });
            }
            vault_response.body.extend_from_slice(&chunk);
        }
        Ok(())
    }

    /// Returns the node that a standby redirects to. The request carries the token, so the operator must have configured that node, or both
    /// nodes must use TLS. The client takes only the node's address from the redirect. The request itself is unchanged.
    fn redirect_target(
        &self,
        node: &Url,
        response: &VaultResponse,
        path: &str,
    ) -> Result<Url, VaultFailure> {
        let refused = |reason: String| VaultFailure {
            cause: Cause::Redirect,
            text: format!("Vault at {} {reason}", response.address),
            retry_after: response.retry_after,
        };
        let location = response.location.as_deref().unwrap_or_default();
        let target = node
            .join(location)
            .ok()
            .and_then(|url| base_of(&url, path))
            .filter(|active| active != node)
            .ok_or_else(|| refused("redirects requests, but not to an active node".into()))?;
        let is_safe = node.scheme() == "https" && target.scheme() == "https";
        if is_safe || self.addresses.contains(&target) {
            Ok(target)
        } else {
            Err(refused(format!(
                "is a standby, and the host does not trust the active node at {} with the token; use https, or list it in `addresses`",
                display_address(&target)
            )))
        }
    }

    fn classify_error(&self, address: &str, error: reqwest::Error) -> VaultFailure {
        let (cause, text) = if error.is_connect() {
            let reason = format_causes(error);
            (
                Cause::Connect,
                format!("Vault at {address} cannot be reached: {reason}"),
            )
        } else if error.is_timeout() {
            let timeout = self.timeout;
            (
                Cause::Timeout,
                format!("Vault at {address} did not respond within {timeout:?}"),
            )
        } else {
            let reason = format_causes(error);
            (
                Cause::Broken,
                format!("Vault at {address} closed the connection: {reason}"),
            )
        };
        VaultFailure {
            cause,
            text,
            retry_after: None,
        }
    }
}

/// Returns the proxy that the `vault` command would use. Its own variables apply to every address, regardless of `NO_PROXY`.
fn environment_proxy() -> Result<Proxy, VaultError> {
    let variable = configurator_files::variable;
    match variable("VAULT_PROXY_ADDR").or_else(|| variable("VAULT_HTTP_PROXY")) {
        Some(url) => Proxy::all(proxy::resolving_remotely(&url))
            .map_err(|error| VaultError::Client(error.without_url())),
        None => Ok(Proxy::custom(proxy::for_url)),
    }
}

/// Combines the errors of several nodes. A status from a node takes precedence over failures without a response.
fn combine_failures(failures: Vec<VaultFailure>) -> VaultFailure {
    let texts: Vec<&str> = failures
        .iter()
        .map(|failure| failure.text.as_str())
        .collect();
    let text = texts.join("; ");
    let retry_after = failures
        .iter()
        .filter_map(|failure| failure.retry_after)
        .min();
    let cause = failures
        .iter()
        .map(|failure| failure.cause)
        .find(|cause| matches!(cause, Cause::Status(_, _)))
        .or_else(|| failures.first().map(|failure| failure.cause))
        .unwrap_or(Cause::Connect);
    VaultFailure {
        cause,
        text,
        retry_after,
    }
}

fn parse_address(address: &str) -> Result<Url, VaultError> {
    let refused = || VaultError::Address {
        // The parts of a URL other than the host may be secret.
        address: match address.split_once(['?', '#']) {
            _ if address.contains('@') => "…@…".to_owned(),
            Some((start, _)) => format!("{start}?…"),
            None => address.to_owned(),
        },
    };
    let url: Url = address.trim().parse().map_err(|_| refused())?;
    let is_plain = matches!(url.scheme(), "http" | "https")
        && url.has_host()
        && url.username().is_empty()
        && url.password().is_none()
        && url.query().is_none()
        && url.fragment().is_none();
    if !is_plain {
        return Err(refused());
    }
    if url.scheme() == "http" && !is_loopback(url.host_str().unwrap_or_default()) {
        tracing::warn!(
            address = display_address(&url),
            "the connection to Vault is not encrypted: anyone on the network path can read tokens and secrets; use an https address"
        );
    }
    let mut url = url;
    let path = url.path().trim_end_matches('/').to_owned();
    url.set_path(&path);
    Ok(url)
}

fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

/// Returns a node's base URL by removing `/v1/` and `path` from the end of `url`. The URL may use a different percent-encoding than `path`.
fn base_of(url: &Url, path: &str) -> Option<Url> {
    let decoded = |text| percent_decode_str(text).decode_utf8().ok();
    let requested = decoded(url.path())?;
    let base = requested
        .strip_suffix(&*decoded(path)?)?
        .strip_suffix("/v1/")?;
    let mut node = url.clone();
    node.set_path(base);
    node.set_query(None);
    node.set_fragment(None);
    let is_plain = node.username().is_empty() && node.password().is_none();
    (is_plain && matches!(node.scheme(), "http" | "https")).then_some(node)
}

/// Formats a node for messages.
fn display_address(node: &Url) -> String {
    let host = node.host_str().unwrap_or_default();
    match node.port() {
        Some(port) => format!("{}://{host}:{port}", node.scheme()),
        None => format!("{}://{host}", node.scheme()),
    }
}

fn format_causes(error: reqwest::Error) -> String {
    let error = error.without_url();
    let mut parts: Vec<String> = Vec::new();
    let mut cause: Option<&dyn std::error::Error> = Some(&error);
    while let Some(current) = cause {
        let part = current.to_string();
        if parts.last() != Some(&part) {
            parts.push(part);
        }
        cause = current.source();
    }
    parts.join(": ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_starts_like_a_loopback_address_is_not_loopback() {
        let hosts = ["localhost", "127.0.0.2", "[::1]", "127.example.com"];
        assert_eq!(hosts.map(is_loopback), [true, true, true, false]);
    }
}
