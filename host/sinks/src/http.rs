//! The sink for HTTP endpoints.
//!
//! The Configurator's capabilities and the host's policy decide which hosts a request may go to. This sink adds two rules that neither can
//! express. The [guard](configurator_network) checks every address before connecting, and the sink never follows redirects.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::capability::host_of;
use configurator_core::endpoint::EndpointCall;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{HttpRequest, Operation, SinkName};
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_network::{
    ClientOptions, Clients, CustomTls, DEFAULT_IDLE_CONNECTIONS, DEFAULT_IDLE_TIMEOUT,
    DEFAULT_SERVERS, EgressPolicy, InternalHost, NameResolver, NetworkError, ProxiedHost,
    SystemResolver, authority, describe_client_error,
};
use reqwest::header::{
    ACCEPT_ENCODING, CONTENT_LENGTH, HOST, HeaderName, HeaderValue, TRANSFER_ENCODING,
};

use super::{Scope, Sink, is_safe, misrouted};

/// The timeout for one attempt, if the request sets none.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);
/// The time after which a connection counts as failed. Its request has then certainly not left the host.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum size of a response body, in bytes.
const MAX_BODY: usize = 4 << 20;

/// Sends requests to HTTP endpoints.
///
/// Only the Configurator that opened a connection reuses it, because a server may tie a login to a connection.
#[derive(Clone)]
pub struct HttpSink {
    clients: Arc<Clients>,
    /// Only these use proxies, because the host restricts the methods and headers of requests to endpoints.
    endpoint_clients: Arc<Clients>,
}

/// The internal hosts that the operator allows, and the connection settings.
#[derive(Debug, Clone)]
pub struct HttpOptions {
    /// The hosts that may resolve to non-public addresses, with their permitted addresses. Default: none.
    pub internal_hosts: Vec<InternalHost>,
    /// The proxies of named endpoints and their logins. The first match applies. Default: none.
    pub endpoint_proxies: Vec<ProxiedHost>,
    /// The maximum number of servers with pooled connections per Configurator. Beyond that, the sink evicts the least recently used server.
    /// 0 disables pooling. Default: [`DEFAULT_SERVERS`].
    pub servers: usize,
    /// The maximum number of idle connections per Configurator and server. With 0, the sink does not reuse connections. Default:
    /// [`DEFAULT_IDLE_CONNECTIONS`].
    pub idle_connections: usize,
    /// The time for which the sink keeps an idle connection. Default: [`DEFAULT_IDLE_TIMEOUT`].
    pub idle_timeout: Duration,
    /// Resolves the names of hosts. Default: the resolver of the operating system.
    pub names: Arc<dyn NameResolver>,
}

impl Default for HttpOptions {
    fn default() -> Self {
        Self {
            internal_hosts: Vec::new(),
            endpoint_proxies: Vec::new(),
            servers: DEFAULT_SERVERS,
            idle_connections: DEFAULT_IDLE_CONNECTIONS,
            idle_timeout: DEFAULT_IDLE_TIMEOUT,
            names: Arc::new(SystemResolver),
        }
    }
}

impl HttpSink {
    /// Creates a sink with these options.
    ///
    /// TLS uses the process's default cryptographic provider. If no provider is installed, this installs `ring`.
    #[must_use]
    pub fn new(options: HttpOptions) -> Self {
        let clients = || {
            Clients::new(ClientOptions {
                egress: EgressPolicy::Public(options.internal_hosts.clone()),
                setting: "http_internal_hosts",
                names: options.names.clone(),
                servers: options.servers,
                idle_connections: options.idle_connections,
                idle_timeout: options.idle_timeout,
                customize: |builder| builder.connect_timeout(CONNECT_TIMEOUT),
                ..ClientOptions::default()
            })
        };
        Self {
            clients: Arc::new(clients()),
            endpoint_clients: Arc::new(clients().proxies(options.endpoint_proxies)),
        }
    }

    /// Starts a request, with the credentials of its endpoint if it has one.
    fn start(
        &self,
        method: reqwest::Method,
        url: reqwest::Url,
        call: Option<&EndpointCall>,
        scope: &Scope,
    ) -> Result<reqwest::RequestBuilder, Fault> {
        let clients = call.map_or(&self.clients, |_| &self.endpoint_clients);
        let client = |domain: String, tls: CustomTls<'_>| {
            clients
                .client_with(&domain, &url, tls)
                .map_err(|error| unreachable(&authority(&url), &error))
        };
        let Some(call) = call else {
            return Ok(
                client(scope.configurator.to_string(), CustomTls::default())?.request(method, url),
            );
        };
        let credentials = scope.credentials.as_ref().ok_or_else(|| {
            generic_fault("the sink received no credentials; pass on the scope of the host".into())
        })?;
        let tls = CustomTls {
            ca: credentials.ca.as_deref(),
            identity: credentials
                .identity
                .as_ref()
                .map(|(certificate, key)| (certificate.as_str(), key.as_str())),
        };
        // Other requests of the Configurator must not use a connection that has logged in.
        let mut domain = format!("{} endpoint {}", scope.configurator, call.endpoint.name);
        if let Some(choice) = &call.endpoint.choice {
            domain = format!("{domain} for {}", choice.namespace);
        }
        let outgoing = client(domain, tls)?
            .request(method, url)
            .header(ACCEPT_ENCODING, "identity");
        let headers = credentials.header.iter().chain(&credentials.login_headers);
        Ok(outgoing.headers(headers.cloned().collect()))
    }

    async fn run(
        &self,
        request: &HttpRequest,
        call: Option<&EndpointCall>,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        scope.exchange.set_left(Some(false));
        let target = call.map_or(&request.url, |call| &call.url);
        let url = parse_url(target)?;
        let target_host = authority(&url);
        let method = reqwest::Method::from_bytes(request.method.as_bytes())
            .map_err(|_| generic_fault(format!("{:?} is not an HTTP method", request.method)))?;
        let mut outgoing = self.start(method, url, call, scope)?;
        for (name, value) in &request.headers {
            let (name, value) = header(request, name, value)?;
            outgoing = outgoing.header(name, value);
        }
        let has_header = |wanted: &str| {
            request
                .headers
                .iter()
                .any(|(name, _)| name.eq_ignore_ascii_case(wanted))
        };
        // The client omits the length of an empty body, and some servers then respond with 411.
        if matches!(&*request.method, "POST" | "PUT" | "PATCH")
            && request.body.as_ref().is_none_or(Vec::is_empty)
            && !has_header(CONTENT_LENGTH.as_str())
            && !has_header(TRANSFER_ENCODING.as_str())
        {
            outgoing = outgoing.header(CONTENT_LENGTH, "0");
        }
        if !scope.idempotency_key.is_empty() && !has_header("idempotency-key") {
            outgoing = outgoing.header("idempotency-key", &scope.idempotency_key);
        }
        if let Some(body) = &request.body {
            outgoing = outgoing.body(body.clone());
        }
        scope.exchange.set_left(Some(true));
        let mut response = outgoing.send().await.map_err(|error| {
            scope
                .exchange
                .set_left(Some(!error.is_builder() && !error.is_connect()));
            if error.is_builder() {
                Fault {
                    kind: FaultKind::ResourceGeneric,
                    ..unavailable(&target_host, error)
                }
            } else {
                unavailable(&target_host, error)
            }
        })?;
        let status = response.status().as_u16();
        if status == 407 && call.is_some() {
            scope.exchange.set_left(Some(false));
            let message = format!(
                "{target_host}: the proxy wants another login; correct the setting endpoint_proxies"
            );
            return Err(Fault::new(FaultKind::HttpUnavailable, message));
        }
        let headers = response
            .headers()
            .iter()
            .map(|(name, value)| {
                (
                    name.as_str().to_owned(),
                    String::from_utf8_lossy(value.as_bytes()).into_owned(),
                )
            })
            .collect();
        let mut body = Vec::new();
        while let Some(chunk) = response
            .chunk()
            .await
            .map_err(|error| unavailable(&target_host, error))?
        {
            let size = body.len() + chunk.len();
            if size > MAX_BODY {
                return Err(generic_fault(format!(
                    "the response of {target_host} has more than {MAX_BODY} bytes"
                )));
            }
            scope.reservation.grow_to(size as u64).await?;
            body.extend_from_slice(&chunk);
        }
        Ok(SinkResponse {
            query_objects: Vec::new(),
            http_response: Some(HttpResponse {
                status,
                headers,
                body,
            }),
            changed: !is_safe(&request.method),
        })
    }
}

/// Parses the URL of a request. Refuses a host that parsers read differently.
fn parse_url(target: &str) -> Result<reqwest::Url, Fault> {
    // Messages show only the host of a URL, because the rest may hold credentials.
    let url: reqwest::Url = target
        .parse()
        .map_err(|error| generic_fault(format!("the URL cannot be read: {error}")))?;
    // The connection must go to the same host that passed the capability check.
    let checked = host_of(target).ok_or_else(|| {
        generic_fault("the URL must be http or https, with a host and without credentials".into())
    })?;
    let target_host = authority(&url);
    if checked != target_host {
        return Err(generic_fault(format!(
            "the host of the URL is ambiguous: {checked:?} is parsed as {target_host:?}"
        )));
    }
    Ok(url)
}

/// Validates a header for sending. Error messages name the header but never show its value.
fn header(
    request: &HttpRequest,
    name: &str,
    value: &str,
) -> Result<(HeaderName, HeaderValue), Fault> {
    let header_name = HeaderName::from_bytes(name.as_bytes())
        .map_err(|_| generic_fault(format!("{name:?} is not a valid header name")))?;
    let value = HeaderValue::from_bytes(value.as_bytes()).map_err(|_| {
        generic_fault(format!(
            "the header `{header_name}` has a value with a control character; remove the character"
        ))
    })?;
    if header_name == HOST {
        return Err(generic_fault(
            "a request cannot set the header `host`: the sink derives it from the URL; remove the header".into(),
        ));
    }
    // The client would cut the body to this length, or wait for the rest of it.
    let length = request.body.as_ref().map_or(0, Vec::len);
    if header_name == CONTENT_LENGTH && value != length.to_string() {
        return Err(generic_fault(format!(
            "the header `content-length` is not the length of the body, {length}"
        )));
    }
    Ok((header_name, value))
}

/// Converts a connection error to a fault. Omits a forbidden address, because it would reveal the layout of the internal network.
fn unreachable(host: &str, error: &NetworkError) -> Fault {
    let kind = match error {
        NetworkError::NotPermitted { .. } => FaultKind::ResourcePermission,
        _ => FaultKind::HttpUnavailable,
    };
    Fault::new(kind, format!("{host}: {error}"))
}

fn unavailable(host: &str, error: reqwest::Error) -> Fault {
    if let Some(reason) = NetworkError::find_in(&error) {
        return unreachable(host, reason);
    }
    let message = format!("{host}: {}", describe_client_error(error));
    Fault::new(FaultKind::HttpUnavailable, message)
}

fn generic_fault(message: String) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}

#[async_trait]
impl Sink for HttpSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Http(request) = operation.operation() else {
            return Err(misrouted(operation, SinkName::Http));
        };
        let timeout = scope.timeout.unwrap_or(DEFAULT_TIMEOUT);
        tokio::time::timeout(timeout, self.run(request, operation.endpoint(), scope))
            .await
            .unwrap_or_else(|_| {
                Err(Fault::new(
                    FaultKind::HttpUnavailable,
                    format!("{operation}: no response within {timeout:?}"),
                ))
            })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

#[cfg(test)]
mod tests;
