//! A server that acts as an API and as an OIDC issuer, and a folder for the client's files.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo};
use kube::Client;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig};
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use crate::objects::describe_error;
use crate::{ConfigSource, connect_to};

pub type Pair = rcgen::CertifiedKey<rcgen::KeyPair>;

pub struct Fixture {
    pub address: SocketAddr,
    /// The client certificates that pass the handshake.
    pub users: [Pair; 2],
    folder: tempfile::TempDir,
    state: Mutex<State>,
}

#[derive(Default)]
pub struct State {
    /// The token or the certificate that the API accepts.
    pub accepted: Vec<u8>,
    /// The status and the body of each request to the API.
    pub requests: Vec<String>,
    pub agent: String,
    pub tls: Option<TlsAcceptor>,
    pub refreshes: usize,
    /// True while `/readyz` fails.
    pub is_starting: bool,
}

fn pair() -> Pair {
    rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap()
}

impl Fixture {
    /// Starts a server that accepts the token `one`.
    pub async fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let fixture = Arc::new(Self {
            address: listener.local_addr().unwrap(),
            users: [pair(), pair()],
            folder: tempfile::tempdir().unwrap(),
            state: Mutex::default(),
        });
        fixture.accept(b"one");
        fixture.replace_authority();
        let server = fixture.clone();
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                tokio::spawn(server.clone().serve(socket));
            }
        });
        fixture
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub fn accept(&self, credential: &[u8]) {
        self.state().accepted = credential.to_vec();
    }

    /// Gives the server a new certificate, and writes it to the file `ca`.
    pub fn replace_authority(&self) {
        let mut users = RootCertStore::empty();
        users.add_parsable_certificates(self.users.iter().map(|user| user.cert.der().clone()));
        let verifier = WebPkiClientVerifier::builder_with_provider(
            Arc::new(users),
            configurator_network::ring_provider().into(),
        )
        .allow_unauthenticated();
        let own = pair();
        let key = PrivateKeyDer::Pkcs8(own.signing_key.serialize_der().into());
        let mut config =
            ServerConfig::builder_with_provider(configurator_network::ring_provider().into())
                .with_safe_default_protocol_versions()
                .unwrap()
                .with_client_cert_verifier(verifier.build().unwrap())
                .with_single_cert(vec![own.cert.der().clone()], key)
                .unwrap();
        config.alpn_protocols = vec![b"h2".to_vec()];
        self.state().tls = Some(Arc::new(config).into());
        self.write("ca", &own.cert.pem());
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn write(&self, name: &str, text: &str) {
        std::fs::write(self.path("new"), text).unwrap();
        std::fs::rename(self.path("new"), self.path(name)).unwrap();
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    pub fn url(&self) -> String {
        format!("https://{}", self.address)
    }

    /// Writes the file `kubeconfig`. `cluster` overrides fields of the cluster.
    pub fn kubeconfig(&self, user: Value, mut cluster: Value) {
        cluster["certificate-authority"] = json!("ca");
        if cluster["server"].is_null() {
            cluster["server"] = json!(self.url());
        }
        let kubeconfig = json!({
            "current-context": "it",
            "clusters": [{"name": "it", "cluster": cluster}],
            "users": [{"name": "it", "user": user}],
            "contexts": [{"name": "it", "context": {"cluster": "it", "user": "it"}}],
        });
        self.write("kubeconfig", &kubeconfig.to_string());
    }

    pub fn connect(&self) -> Client {
        let source = ConfigSource::kubeconfig(vec![self.path("kubeconfig")], None);
        connect_to(source.unwrap()).unwrap().client
    }

    pub fn connect_as(&self, user: Value) -> Client {
        self.kubeconfig(user, json!({}));
        self.connect()
    }

    async fn serve(self: Arc<Self>, socket: TcpStream) {
        let tls = self.state().tls.clone().unwrap();
        let Ok(stream) = tls.accept(socket).await else {
            return;
        };
        let peer = stream
            .get_ref()
            .1
            .peer_certificates()
            .and_then(<[CertificateDer]>::first);
        let peer = peer.map(|certificate| certificate.to_vec());
        let service = hyper::service::service_fn(move |request: Request<Incoming>| {
            self.clone().respond(request, peer.clone())
        });
        let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
        tokio::spawn(server.serve_connection(TokioIo::new(stream), service));
    }

    async fn respond(
        self: Arc<Self>,
        request: Request<Incoming>,
        peer: Option<Vec<u8>>,
    ) -> Result<Response<Full<Bytes>>, Infallible> {
        let (head, body) = request.into_parts();
        let body = String::from_utf8(body.collect().await.unwrap().to_bytes().to_vec()).unwrap();
        let header = |name: &str| {
            head.headers
                .get(name)
                .map_or("", |value| value.to_str().unwrap())
        };
        let mut state = self.state();
        state.agent = header("user-agent").to_owned();
        let refresh = format!(
            "grant_type=refresh_token&refresh_token=r{}&client_id=c",
            state.refreshes
        );
        let (status, text): (u16, String) = match head.uri.path() {
            "/.well-known/openid-configuration" => (
                200,
                json!({"token_endpoint": self.url() + "/token"}).to_string(),
            ),
            "/token" if body == refresh => {
                state.refreshes += 1;
                let token = String::from_utf8_lossy(&state.accepted);
                (
                    200,
                    json!({"id_token": token, "refresh_token": format!("r{}", state.refreshes)})
                        .to_string(),
                )
            }
            "/token" => (400, body),
            "/readyz" => (if state.is_starting { 500 } else { 200 }, String::new()),
            path => {
                let token = header("authorization").trim_start_matches("Bearer ");
                let status = match peer.as_deref().unwrap_or(token.as_bytes()) == state.accepted {
                    true => path[1..].parse::<u16>().unwrap(),
                    false => 401,
                };
                state.requests.push(format!("{status} {body}"));
                (status, String::new())
            }
        };
        Ok(Response::builder()
            .status(status)
            .body(Full::from(text))
            .unwrap())
    }
}

/// Asks the server to respond with a status. Returns the actual status, or the error.
pub async fn post(client: &Client, status: &str) -> String {
    let request = Request::post(format!("/{status}")).body(b"body".to_vec().into());
    match client.send(request.unwrap()).await {
        Ok(response) => response.status().as_str().to_owned(),
        Err(error) => describe_error(&error),
    }
}

pub async fn until(mut condition: impl AsyncFnMut() -> bool) {
    let waiting = async {
        while !condition().await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(50), waiting)
        .await
        .unwrap();
}
