//! Opens a socket to a server: TCP, the proxy and TLS.

use std::time::Duration;

use configurator_network::{Trust, proxy_rules, tls};
use futures::future::BoxFuture;
use futures::{FutureExt as _, TryFutureExt as _};
use http::Uri;
use hyper_rustls::{
    FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder, MaybeHttpsStream,
};
use hyper_util::client::legacy::connect::{Connection as _, HttpConnector};
use hyper_util::rt::TokioIo;
use kube::Config;
use kube::client::ConfigExt as _;
use rustls::ClientConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use tower::util::BoxCloneSyncService;
use tower::{BoxError, ServiceExt as _};

use crate::coalescing::Coalescing;
use crate::credential::{Identity, read_file};
use crate::error::AccessError;
use crate::proxy::{Proxy, Stream};

/// The idle time before the first TCP keepalive. Keepalives detect a lost connection with HTTP/1.1, which has no pings.
const KEEPALIVE: Duration = Duration::from_secs(30);
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
const KEEPALIVE_RETRIES: u32 = 3;

pub(crate) type Connector = BoxCloneSyncService<Uri, Socket, BoxError>;
type Socket = TokioIo<Coalescing<TokioIo<MaybeHttpsStream<Stream>>>>;

/// The settings that a connection keeps from its start to its end.
#[derive(PartialEq, Eq)]
pub(crate) struct Route {
    pub proxy: Option<Proxy>,
    /// The trusted certificates in DER, or `None` for those of the system.
    pub authorities: Option<Vec<Vec<u8>>>,
    pub is_insecure: bool,
    pub server_name: Option<String>,
    pub identity: Option<Identity>,
    pub timeout: Option<Duration>,
}

impl Route {
    /// Returns the route to the server of `config`, without a client certificate.
    pub fn to(config: &Config, proxy_url: Option<&str>) -> Result<Self, AccessError> {
        if !matches!(config.cluster_url.scheme_str(), Some("https" | "http")) {
            return Err(AccessError::new(
                "the server's URL must start with https:// or http://",
            ));
        }
        Ok(Self {
            proxy: Proxy::select(&config.cluster_url, proxy_url, proxy_rules::variable)?,
            authorities: match &config.root_cert_file {
                Some(file) => Some(parse_authorities(&read_file(file)?)),
                None => config.root_cert.clone(),
            },
            is_insecure: config.accept_invalid_certs,
            server_name: config
                .tls_server_name
                .clone()
                .filter(|name| !name.is_empty()),
            identity: None,
            timeout: config.connect_timeout,
        })
    }

    /// Returns a connector that prefers HTTP/2, and one for HTTP/1.1 only.
    pub(crate) fn connectors(&self) -> Result<(Connector, Connector), AccessError> {
        let tls = self.tls()?;
        Ok((
            self.connector(tls.clone(), true)?,
            self.connector(tls, false)?,
        ))
    }

    fn connector(&self, tls: ClientConfig, offers_http2: bool) -> Result<Connector, AccessError> {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(self.timeout);
        tcp.set_keepalive(Some(KEEPALIVE));
        tcp.set_keepalive_interval(Some(KEEPALIVE_INTERVAL));
        tcp.set_keepalive_retries(Some(KEEPALIVE_RETRIES));
        let (proxy, to_proxy) = (
            self.proxy.clone(),
            HttpsConnector::from((tcp.clone(), tls.clone())),
        );
        let dial = tower::service_fn(move |server: Uri| match &proxy {
            Some(proxy) => Stream::through(proxy, to_proxy.clone(), server),
            None => Stream::direct(tcp.clone(), server),
        });
        let mut builder = HttpsConnectorBuilder::new()
            .with_tls_config(tls)
            .https_or_http();
        if let Some(name) = &self.server_name {
            let name = ServerName::try_from(name.clone())
                .map_err(|_| AccessError::new(format!("{name:?} is not a valid server name")))?;
            builder = builder.with_server_name_resolver(FixedServerNameResolver::new(name));
        }
        let https = match offers_http2 {
            true => builder.enable_http1().enable_http2().wrap_connector(dial),
            false => builder.enable_http1().wrap_connector(dial),
        };
        // The timeout includes the handshakes with the proxy and the server.
        let limit = self.timeout.unwrap_or(Duration::MAX);
        Ok(Connector::new(tower::service_fn(move |server: Uri| {
            within(limit, https.clone().oneshot(server).map_ok(socket).boxed())
        })))
    }

    fn tls(&self) -> Result<ClientConfig, AccessError> {
        const UNUSABLE: &str =
            "cannot use the certificate authority, which must be a certificate in PEM";
        let mut client = if self.is_insecure {
            let mut config = Config::new(Uri::default());
            // An empty list keeps kube from loading the authorities of the system.
            (config.accept_invalid_certs, config.root_cert) = (true, Some(Vec::new()));
            let client = config.rustls_client_config();
            client.map_err(|error| AccessError::caused("cannot set up TLS", &error))?
        } else {
            let trust = match self.authorities.clone() {
                Some(roots) => Trust::only(roots).ok_or_else(|| AccessError::new(UNUSABLE))?,
                None => Trust::file_or_system(None),
            };
            let client = trust.into_config();
            client.map_err(|error| AccessError::caused("cannot set up TLS", &error))?
        };
        if let Some(identity) = &self.identity {
            client.client_auth_cert_resolver = tls::identity(&identity.certificate, &identity.key)
                .map_err(|error| {
                    AccessError::new(format!("cannot use the client certificate: {error}"))
                })?;
        }
        Ok(client)
    }
}

fn socket(stream: MaybeHttpsStream<Stream>) -> Socket {
    let is_http2 = stream.connected().is_negotiated_h2();
    TokioIo::new(Coalescing::new(TokioIo::new(stream), is_http2))
}

/// Returns the certificates of a PEM file, in DER.
pub(crate) fn parse_authorities(pem: &[u8]) -> Vec<Vec<u8>> {
    let pem = configurator_files::to_utf8(pem);
    let certificates = CertificateDer::pem_slice_iter(&pem).map_while(Result::ok);
    certificates
        .map(|certificate| certificate.to_vec())
        .collect()
}

/// Makes an exchange with a server fail after `limit`.
pub(crate) fn within<T: 'static>(
    limit: Duration,
    exchange: BoxFuture<'static, Result<T, BoxError>>,
) -> BoxFuture<'static, Result<T, BoxError>> {
    tokio::time::timeout(limit, exchange)
        .map(move |result| {
            result.unwrap_or_else(|_| Err(format!("no response within {limit:?}").into()))
        })
        .boxed()
}
