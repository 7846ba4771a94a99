//! The HTTP client for Vault's nodes.

use std::collections::{HashMap, VecDeque};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use configurator_host::sinks::throttle::Throttle;
use percent_encoding::percent_decode_str;
use reqwest::header::{HeaderValue, LOCATION, RETRY_AFTER};
use reqwest::{Certificate, Method, Url};
use rustls::crypto::CryptoProvider;
use serde::Deserialize;

use crate::failure::{Cause, ErrorHint, VaultFailure};
use crate::options::VaultOptions;

/// The maximum response size, in bytes. This is eight times the largest value, because Vault escapes some characters as six.
const MAX_ANSWER: usize = 8 << 20;
/// The maximum number of characters shown from a server's error message.
const MAX_SAID: usize = 300;
/// The timeout for opening a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of redirects per request.
const MAX_REDIRECTS: u32 = 3;

/// An error in creating a Vault client.
#[derive(Debug, thiserror::Error)]
pub enum VaultError {
    /// No address is configured.
    #[error("vault: no address is given; set `addresses`, as in `https://vault.example.com:8200`")]
    NoAddress,
    /// An address is invalid.
    #[error(
        "vault: {address:?} is not a server address; write it as in `https://vault.example.com:8200`"
    )]
    Address {
        /// The address.
        address: String,
    },
    /// A path is not valid in Vault.
    #[error(
        "vault: the {setting} {path:?} is not a valid path: write segments of printable characters, with single slashes between them"
    )]
    Path {
        /// The setting.
        setting: &'static str,
        /// Its value.
        path: String,
    },
    /// The namespace is not a valid header value.
    #[error("vault: the namespace {0:?} cannot be sent in a header")]
    Namespace(String),
    /// The credential is missing, or is set both directly and as a file.
    #[error("vault: give either `{setting}` or `{setting}_file`")]
    Credential {
        /// The setting.
        setting: &'static str,
    },
    /// The timeout is zero.
    #[error("vault: `timeout_seconds` must be at least 1")]
    Timeout,
    /// The CA file cannot be read.
    #[error("vault: the authority {path} cannot be read: {source}", path = path.display())]
    ReadCa {
        /// The file.
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// The CA file contains no certificate.
    #[error("vault: the authority {path} holds no certificate in PEM", path = path.display())]
    Ca {
        /// The file.
        path: PathBuf,
    },
    /// The HTTP client cannot be created.
    #[error("vault: cannot create the client: {0}")]
    Client(#[source] reqwest::Error),
    /// The operating system provided no random bytes.
    #[error("vault: {0}")]
    Random(#[source] configurator_host::sinks::secretstore::KeyError),
}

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
    /// The JSON body.
    pub body: Option<&'a str>,
}

/// A response from Vault.
pub struct Reply {
    /// The HTTP status.
    pub status: u16,
    /// The body.
    pub body: Vec<u8>,
    /// The address of the responding node, as messages show it.
    address: String,
    retry_after: Option<Duration>,
    location: Option<String>,
    /// The request's token, so that it can be redacted if the response repeats it.
    token: Option<HeaderValue>,
}

/// The body of an error response from Vault.
#[derive(Deserialize)]
struct ErrorBody {
    #[serde(default)]
    errors: Vec<String>,
    initialized: Option<bool>,
    sealed: Option<bool>,
}

impl Client {
    /// Creates a client with these options, without connecting.
    pub fn new(options: &VaultOptions) -> Result<Self, VaultError> {
        // The client would panic without a crypto provider.
        if CryptoProvider::get_default().is_none() {
            // An error means that other code has just installed a provider.
            let _ = rustls::crypto::ring::default_provider().install_default();
        }
        if options.addresses.is_empty() {
            return Err(VaultError::NoAddress);
        }
        if options.timeout_seconds == 0 {
            return Err(VaultError::Timeout);
        }
        let addresses = options
            .addresses
            .iter()
            .map(|address| read_address(address))
            .collect::<Result<Vec<Url>, _>>()?;
        let namespace = options
            .namespace
            .as_deref()
            .filter(|namespace| !namespace.is_empty())
            .map(|namespace| {
                HeaderValue::from_str(namespace)
                    .map_err(|_| VaultError::Namespace(namespace.to_owned()))
            })
            .transpose()?;
        let mut http = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .referer(false)
            // Avoid HTTP/2: one hung shared connection would block all its requests until TCP times out.
            .http1_only()
            .connect_timeout(CONNECT_TIMEOUT.min(options.timeout()))
            .timeout(options.timeout());
        if let Some(path) = &options.ca {
            let pem = std::fs::read(path).map_err(|source| VaultError::ReadCa {
                path: path.clone(),
                source,
            })?;
            let certificates = Certificate::from_pem_bundle(&pem)
                .ok()
                .filter(|certificates| !certificates.is_empty())
                .ok_or_else(|| VaultError::Ca { path: path.clone() })?;
            http = http.tls_certs_only(certificates);
        }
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

    /// Sends a request to the node that responded last, then to the others, until one accepts it. A request that a node may have started is
    /// never sent to another node.
    pub async fn send(&self, request: Request<'_>) -> Result<Reply, VaultFailure> {
        let mut nodes: VecDeque<Url> = self.nodes().into();
        let mut troubles = Vec::new();
        let mut redirects = 0;
        while let Some(node) = nodes.pop_front() {
            match self.send_to(&node, request).await {
                Ok(reply) if matches!(reply.status, 307 | 308) && redirects < MAX_REDIRECTS => {
                    match self.redirected(&node, &reply, request.path) {
                        Ok(active) => {
                            redirects += 1;
                            nodes.retain(|other| *other != active);
                            nodes.push_front(active);
                        }
                        Err(trouble) => troubles.push(trouble),
                    }
                }
                Ok(reply) if !reply.is_success() && reply.trouble().is_of_the_node() => {
                    troubles.push(reply.trouble());
                }
                Ok(reply) => {
                    *self.preferred() = Some(node);
                    return Ok(reply);
                }
                Err(trouble) if trouble.is_of_the_node() => troubles.push(trouble),
                Err(trouble) => {
                    self.turn_from(&node);
                    return Err(trouble);
                }
            }
        }
        Err(together(troubles))
    }

    /// Checks the health of each node until it finds a usable one.
    pub async fn probe(&self) -> Result<(), VaultFailure> {
        let health = Request {
            method: &Method::GET,
            path: "sys/health",
            token: None,
            body: None,
        };
        let mut troubles = Vec::new();
        for node in self.nodes() {
            match self.send_to(&node, health).await {
                // The codes for an active node, a standby (which redirects to the active node), and a performance standby.
                Ok(reply) if matches!(reply.status, 200 | 429 | 473) => return Ok(()),
                Ok(reply) => troubles.push(reply.trouble()),
                Err(trouble) => troubles.push(trouble),
            }
        }
        Err(together(troubles))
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
        self.preferred
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn throttle(&self, node: &Url) -> Arc<Throttle> {
        let mut throttles = self
            .throttles
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let throttle = throttles.entry(node.clone());
        throttle
            .or_insert_with(|| Arc::new(Throttle::new(self.max_retry_after)))
            .clone()
    }

    /// Makes the next request try another node first.
    fn turn_from(&self, node: &Url) {
        let next = self
            .addresses
            .iter()
            .position(|address| address == node)
            .map_or(0, |at| at + 1);
        *self.preferred() = self.addresses.get(next).cloned();
    }

    async fn send_to(&self, node: &Url, request: Request<'_>) -> Result<Reply, VaultFailure> {
        let address = shown(node);
        let throttle = self.throttle(node);
        if let Some((left, why)) = throttle.left() {
            return Err(VaultFailure {
                cause: Cause::Throttled,
                text: format!("{why}; it has asked the host to back off"),
                retry_after: Some(left),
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
            .map_err(|error| self.failed(&address, error))?;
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
        let mut reply = Reply {
            status,
            body: Vec::new(),
            address,
            retry_after,
            location,
            token: request.token.cloned(),
        };
        let read = self.receive(&mut response, &mut reply).await;
        throttle.note(status, retry_after, || reply.trouble().text);
        read.map(|()| reply)
    }

    /// Reads the body.
    async fn receive(
        &self,
        response: &mut reqwest::Response,
        reply: &mut Reply,
    ) -> Result<(), VaultFailure> {
        let address = &reply.address;
        while let Some(chunk) = response
            .chunk()
            .await
            .map_err(|error| self.failed(address, error))?
        {
            if reply.body.len() + chunk.len() > MAX_ANSWER {
                return Err(VaultFailure {
                    cause: Cause::TooLong,
                    text: format!("Vault at {address} answers with more than {MAX_ANSWER} bytes"),
                    retry_after: None,
                });
            }
            reply.body.extend_from_slice(&chunk);
        }
        Ok(())
    }

    /// Returns the node that a standby redirects to. The request carries the token, so the operator must have configured that node, or both
    /// nodes must use TLS. Only the node's address is taken from the redirect. The request itself is unchanged.
    fn redirected(&self, node: &Url, reply: &Reply, path: &str) -> Result<Url, VaultFailure> {
        let refused = |why: String| VaultFailure {
            cause: Cause::Redirect,
            text: format!("Vault at {} {why}", reply.address),
            retry_after: reply.retry_after,
        };
        let location = reply.location.as_deref().unwrap_or_default();
        let named = node
            .join(location)
            .ok()
            .and_then(|url| base_of(&url, path))
            .filter(|active| active != node)
            .ok_or_else(|| refused("redirects requests, but not to an active node".into()))?;
        let is_safe = node.scheme() == "https" && named.scheme() == "https";
        if is_safe || self.addresses.contains(&named) {
            Ok(named)
        } else {
            Err(refused(format!(
                "is a standby, and the active node at {} may not be sent the token: use https, or list it in `addresses`",
                shown(&named)
            )))
        }
    }

    fn failed(&self, address: &str, error: reqwest::Error) -> VaultFailure {
        let (cause, text) = if error.is_connect() {
            let why = causes(error);
            (
                Cause::Connect,
                format!("Vault at {address} cannot be reached: {why}"),
            )
        } else if error.is_timeout() {
            let timeout = self.timeout;
            (
                Cause::Timeout,
                format!("Vault at {address} did not answer within {timeout:?}"),
            )
        } else {
            let why = causes(error);
            (
                Cause::Broken,
                format!("Vault at {address} broke off: {why}"),
            )
        };
        VaultFailure {
            cause,
            text,
            retry_after: None,
        }
    }
}

impl Reply {
    /// Returns whether the response has a success status.
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Reads the body.
    pub fn read<'a, T: Deserialize<'a>>(&'a self) -> Result<T, VaultFailure> {
        // The error could show a part of the body.
        serde_json::from_slice(&self.body).map_err(|_| self.unreadable())
    }

    /// Returns the error for a response that is not in Vault's format.
    pub fn unreadable(&self) -> VaultFailure {
        VaultFailure {
            cause: Cause::Unreadable,
            text: format!(
                "Vault at {} answers {} with a body that is not a Vault response",
                self.address, self.status
            ),
            retry_after: self.retry_after,
        }
    }

    /// Classifies the response's error text, which refines its status.
    pub fn error_hint(&self) -> ErrorHint {
        ErrorHint::of(&self.errors(self.error_body().as_ref()))
    }

    fn error_body(&self) -> Option<ErrorBody> {
        serde_json::from_slice(&self.body).ok()
    }

    /// Returns the response's errors as one line.
    fn errors(&self, told: Option<&ErrorBody>) -> String {
        let Some(told) = told else {
            return String::new();
        };
        let errors = told.errors.join("; ");
        let words: Vec<&str> = errors.split_whitespace().collect();
        let errors = words.join(" ").replace("1 error occurred: * ", "");
        match self.token.as_ref().and_then(|token| token.to_str().ok()) {
            Some(token) => errors.replace(token, "…"),
            None => errors,
        }
    }

    /// Returns the error for an unsuccessful response.
    pub fn trouble(&self) -> VaultFailure {
        let told = self.error_body();
        let errors = self.errors(told.as_ref());
        let said = ErrorHint::of(&errors);
        let is_sealed = told.as_ref().and_then(|told| told.sealed);
        let is_initialised = told.as_ref().and_then(|told| told.initialized);
        let address = &self.address;
        let how = match self.status {
            472 => "is a disaster-recovery replica, which serves no requests".into(),
            _ if is_initialised == Some(false) => {
                "is not initialised: initialise it with `vault operator init`".into()
            }
            503 if is_sealed == Some(true) || errors.contains("is sealed") => {
                "is sealed: unseal it with `vault operator unseal`".into()
            }
            _ if said == ErrorHint::NoActiveNode => {
                "is a standby, and there is no active node".into()
            }
            status if told.is_none() => format!("answers {status}, which is not a Vault response"),
            status if errors.is_empty() => format!("answers {status}"),
            status => {
                let errors: String = errors.chars().take(MAX_SAID).collect();
                format!("answers {status}: {errors}")
            }
        };
        VaultFailure {
            cause: Cause::Status(self.status, said),
            text: format!("Vault at {address} {how}"),
            retry_after: self.retry_after,
        }
    }
}

/// Combines the errors of several nodes. A status from a node takes precedence over failures without a response.
fn together(troubles: Vec<VaultFailure>) -> VaultFailure {
    let texts: Vec<&str> = troubles
        .iter()
        .map(|trouble| trouble.text.as_str())
        .collect();
    let text = texts.join("; ");
    let retry_after = troubles
        .iter()
        .filter_map(|trouble| trouble.retry_after)
        .min();
    let cause = troubles
        .iter()
        .map(|trouble| trouble.cause)
        .find(|cause| matches!(cause, Cause::Status(_, _)))
        .or_else(|| troubles.first().map(|trouble| trouble.cause))
        .unwrap_or(Cause::Connect);
    VaultFailure {
        cause,
        text,
        retry_after,
    }
}

fn read_address(address: &str) -> Result<Url, VaultError> {
    let refused = || VaultError::Address {
        // The parts of a URL other than the host may be secret.
        address: address
            .split_once('@')
            .map_or(address, |_| "…@…")
            .to_owned(),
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
    let is_loopback = match url.host_str() {
        Some("localhost" | "[::1]") => true,
        Some(host) => host.starts_with("127."),
        None => false,
    };
    if url.scheme() == "http" && !is_loopback {
        tracing::warn!(
            address = shown(&url),
            "the connection to Vault is not encrypted: anyone on the network path can read tokens and secrets"
        );
    }
    let mut url = url;
    let path = url.path().trim_end_matches('/').to_owned();
    url.set_path(&path);
    Ok(url)
}

/// Returns the node's base URL from a URL for this path. The node may encode the path differently.
fn base_of(url: &Url, path: &str) -> Option<Url> {
    let decoded = |text| percent_decode_str(text).decode_utf8().ok();
    let asked = decoded(url.path())?;
    let base = asked.strip_suffix(&*decoded(path)?)?.strip_suffix("/v1/")?;
    let mut node = url.clone();
    node.set_path(base);
    node.set_query(None);
    node.set_fragment(None);
    let is_plain = node.username().is_empty() && node.password().is_none();
    (is_plain && matches!(node.scheme(), "http" | "https")).then_some(node)
}

/// Formats a node for messages.
fn shown(node: &Url) -> String {
    let host = node.host_str().unwrap_or_default();
    match node.port() {
        Some(port) => format!("{}://{host}:{port}", node.scheme()),
        None => format!("{}://{host}", node.scheme()),
    }
}

fn causes(error: reqwest::Error) -> String {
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
