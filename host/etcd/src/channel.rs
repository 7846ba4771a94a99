//! The gRPC channels to the members. They use the same TLS code as the host's other clients, and so accept the same certificates.

use std::sync::Arc;
use std::time::Duration;

use configurator_network::{Trust, tls};
use etcd_client::Channel;
use futures::FutureExt as _;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use tokio::io::AsyncBufReadExt as _;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;
use tonic::transport::{Endpoint, Uri};
use tower::{BoxError, ServiceExt as _};

use crate::credentials::Credentials;
use crate::errors::RequestError;
use crate::options::EtcdOptions;

/// The silence after which a connection with an open request gets a ping. By default, etcd allows one in five seconds, and none without a request.
const KEEP_ALIVE: Duration = Duration::from_secs(6);
/// The timeout for a ping response.
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(2);
/// The longest wait for the server's first bytes. etcd sends them immediately, but a proxy may wait for the client.
const GREETING_TIMEOUT: Duration = Duration::from_millis(500);

/// Returns a channel to each member, without connecting.
pub fn to_members(
    options: &EtcdOptions,
    credentials: &Credentials,
) -> Result<Vec<Channel>, RequestError> {
    let misconfigured = |error: BoxError| RequestError::misconfigured(error.to_string());
    let tls = options.uses_tls().then(|| connector(options, credentials));
    let tls = tls.transpose().map_err(misconfigured)?;
    let channel =
        |url: &String| to_member(url, tls.clone(), options.timeout).map_err(misconfigured);
    options.endpoints.iter().map(channel).collect()
}

fn connector(options: &EtcdOptions, credentials: &Credentials) -> Result<TlsConnector, BoxError> {
    let mut config = Trust::file_or_system(options.ca.as_deref()).into_config()?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    if let Some((certificate, key)) = &credentials.certificate {
        config.client_auth_cert_resolver = tls::identity(certificate, key)
            .map_err(|error| format!("cannot use etcd.cert and etcd.key: {error}"))?;
    }
    Ok(Arc::new(config).into())
}

fn to_member(url: &str, tls: Option<TlsConnector>, timeout: Duration) -> Result<Channel, BoxError> {
    let scheme = if tls.is_some() { "https://" } else { "http://" };
    let address = url.strip_prefix(scheme).unwrap_or(url);
    if address.contains("://") {
        return Err("the endpoints must all start with https://, or all with http://".into());
    }
    let origin: Uri = format!("{scheme}{address}").parse()?;
    // With the scheme https, tonic would add its own layer of TLS.
    let endpoint = Endpoint::from_shared(format!("http://{address}"))?
        .origin(origin.clone())
        .connect_timeout(timeout)
        // Disconnect from a member that accepts connections but does not respond, such as a suspended process.
        .http2_keep_alive_interval(KEEP_ALIVE)
        .keep_alive_timeout(KEEP_ALIVE_TIMEOUT);
    Ok(Channel::Tonic(match tls {
        None => endpoint.connect_lazy(),
        Some(tls) => endpoint.connect_with_connector_lazy(tower::service_fn(move |_: Uri| {
            connect(origin.clone(), tls.clone()).boxed()
        })),
    }))
}

async fn connect(
    origin: Uri,
    tls: TlsConnector,
) -> Result<TokioIo<TlsStream<TcpStream>>, BoxError> {
    let host = origin.host().unwrap_or_default().trim_matches(['[', ']']);
    let name = ServerName::try_from(host.to_owned())?;
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    let stream = tcp.oneshot(origin).await?.into_inner();
    let mut stream = tls.connect(name, stream).await?;
    // In TLS 1.3, a server refuses a client certificate after the handshake. A write would then hide the cause behind a broken pipe.
    if let Ok(Err(error)) = tokio::time::timeout(GREETING_TIMEOUT, stream.fill_buf()).await {
        return Err(format!(
            "the server closed the TLS connection: {error}; check etcd.cert and etcd.key"
        )
        .into());
    }
    Ok(TokioIo::new(stream))
}
