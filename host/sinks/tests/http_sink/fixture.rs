//! Small servers on this machine, and requests to them.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::fault::Fault;
use configurator_core::request::{HttpRequest, ObjectRef, Operation};
use configurator_core::result::SinkResponse;
use configurator_network::NameResolver;
use configurator_sinks::Scope;
use configurator_sinks::http::{HttpOptions, HttpSink};
use configurator_tests::loopback;
use configurator_tests::unlimited::execute;
use configurator_tests::world::WAIT_TIMEOUT;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

/// The request timeout for tests in which the server is too slow.
pub const SHORT_TIMEOUT: Duration = Duration::from_millis(200);

/// The prefix that marks an incomplete request.
const INCOMPLETE: &str = "(incomplete) ";

/// The behavior of a server after it has read a request.
pub enum ServerBehavior {
    /// Sends these bytes and closes the connection.
    Respond(Vec<u8>),
    /// Sends the first buffer once, and then repeats the second buffer endlessly.
    StreamForever(Vec<u8>, Vec<u8>),
    /// Sends these bytes, and then one more byte every few milliseconds, endlessly.
    Trickle(Vec<u8>),
    /// Sends these bytes for each request of a connection.
    KeepAlive(Vec<u8>),
    /// Waits until the client disconnects.
    Hang,
}

/// A server that has a fixed behavior and records its requests.
pub struct Server {
    /// The host and port, as in a URL.
    pub host: String,
    seen: Arc<Mutex<Vec<String>>>,
    connections: Arc<AtomicUsize>,
}

impl Server {
    pub async fn new(behavior: ServerBehavior) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let host = listener.local_addr().unwrap().to_string();
        let seen: Arc<Mutex<Vec<String>>> = Arc::default();
        let log = seen.clone();
        let connections: Arc<AtomicUsize> = Arc::default();
        let counter = connections.clone();
        let behavior = Arc::new(behavior);
        tokio::spawn(async move {
            while let Ok((connection, _)) = listener.accept().await {
                counter.fetch_add(1, Ordering::Relaxed);
                tokio::spawn(serve(connection, behavior.clone(), log.clone()));
            }
        });
        Self {
            host,
            seen,
            connections,
        }
    }

    pub async fn responding_with(response: impl Into<Vec<u8>>) -> Self {
        Self::new(ServerBehavior::Respond(response.into())).await
    }

    pub async fn ok() -> Self {
        Self::responding_with("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n")
            .await
    }

    /// Starts a server that keeps its connections open.
    pub async fn keep_alive() -> Self {
        let response = b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n";
        Self::new(ServerBehavior::KeepAlive(response.to_vec())).await
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.host)
    }

    /// Returns the port, such as `:4321`.
    pub fn port(&self) -> String {
        self.host[self.host.find(':').unwrap()..].to_owned()
    }

    /// Returns a sink that may connect to this server.
    pub fn sink(&self) -> HttpSink {
        sink(&[&self.host])
    }

    /// Returns the number of connections so far.
    pub fn connections(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }

    /// Returns the received requests, with a placeholder for the port, which differs between runs.
    pub fn requests(&self) -> Vec<String> {
        let port = self.port();
        let seen = self.seen.lock().unwrap();
        seen.iter()
            .map(|request| request.replace(&port, ":PORT"))
            .collect()
    }
}

async fn serve(
    mut connection: TcpStream,
    behavior: Arc<ServerBehavior>,
    seen: Arc<Mutex<Vec<String>>>,
) -> std::io::Result<()> {
    let request = read(&mut connection).await?;
    seen.lock().unwrap().push(request);
    match &*behavior {
        ServerBehavior::Respond(response) => {
            connection.write_all(response).await?;
            connection.shutdown().await?;
        }
        ServerBehavior::StreamForever(response, more) => {
            connection.write_all(response).await?;
            loop {
                connection.write_all(more).await?;
            }
        }
        ServerBehavior::Trickle(response) => {
            connection.write_all(response).await?;
            let mut pace = tokio::time::interval(Duration::from_millis(10));
            loop {
                pace.tick().await;
                connection.write_all(b"x").await?;
            }
        }
        ServerBehavior::KeepAlive(response) => {
            connection.write_all(response).await?;
            loop {
                let request = read(&mut connection).await?;
                if request.starts_with(INCOMPLETE) {
                    return Ok(());
                }
                seen.lock().unwrap().push(request);
                connection.write_all(response).await?;
            }
        }
        ServerBehavior::Hang => {}
    }
    // Read until the client closes. Dropping a socket with unread bytes would discard the data it has sent.
    while connection.read(&mut [0; 1024]).await? > 0 {}
    Ok(())
}

/// Reads a raw request with its body.
async fn read(connection: &mut TcpStream) -> std::io::Result<String> {
    let mut bytes = Vec::new();
    let mut buffer = [0; 4096];
    loop {
        let text = String::from_utf8_lossy(&bytes);
        if let Some((head, body)) = text.split_once("\r\n\r\n") {
            let header = |name: &str| {
                head.lines().find_map(|line| {
                    let (found, value) = line.split_once(": ")?;
                    found
                        .eq_ignore_ascii_case(name)
                        .then(|| value.trim().to_owned())
                })
            };
            let is_complete = match (header("transfer-encoding"), header("content-length")) {
                (Some(_), _) => body.ends_with("0\r\n\r\n"),
                (None, Some(length)) => body.len() >= length.parse().unwrap(),
                (None, None) => true,
            };
            if is_complete {
                return Ok(text.replace("\r\n", "\n"));
            }
        }
        let count = connection.read(&mut buffer).await?;
        if count == 0 {
            return Ok(format!("{INCOMPLETE}{text}"));
        }
        bytes.extend_from_slice(&buffer[..count]);
    }
}

/// Returns a sink that may connect to these internal hosts.
pub fn sink(internal_hosts: &[&str]) -> HttpSink {
    HttpSink::new(options(internal_hosts))
}

pub fn options(internal_hosts: &[&str]) -> HttpOptions {
    let parsed = internal_hosts.iter().map(|host| host.parse().unwrap());
    HttpOptions {
        internal_hosts: parsed.collect(),
        // The timeout is longer than any test takes.
        idle_timeout: WAIT_TIMEOUT,
        ..HttpOptions::default()
    }
}

/// Returns a sink that may connect to any server on this machine. It resolves no name.
pub fn local_sink() -> HttpSink {
    sink_with(&Arc::default(), &["* = 127.0.0.1 ::1"])
}

/// An in-memory name resolver that queries no DNS server.
#[derive(Debug, Default)]
pub struct FakeResolver(Mutex<BTreeMap<String, Vec<IpAddr>>>);

impl FakeResolver {
    pub fn set(&self, name: &str, addresses: &[&str]) {
        let addresses = addresses.iter().map(|address| address.parse().unwrap());
        let mut names = self.0.lock().unwrap();
        names.insert(name.to_owned(), addresses.collect());
    }
}

#[async_trait]
impl NameResolver for FakeResolver {
    async fn resolve(&self, name: &str) -> std::io::Result<Vec<IpAddr>> {
        let names = self.0.lock().unwrap();
        let found = names.get(name).cloned();
        found.ok_or_else(|| std::io::Error::other("no such name"))
    }
}

pub fn sink_with(names: &Arc<FakeResolver>, internal_hosts: &[&str]) -> HttpSink {
    HttpSink::new(HttpOptions {
        names: names.clone(),
        ..options(internal_hosts)
    })
}

/// Returns an address without a listener. The port is free again once its listener is dropped.
pub async fn unused_address() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    listener.local_addr().unwrap().to_string()
}

pub fn get(url: impl Into<String>) -> HttpRequest {
    HttpRequest {
        method: "GET".into(),
        url: url.into(),
        headers: Vec::new(),
        body: None,
    }
}

pub fn post(url: impl Into<String>, body: &str) -> HttpRequest {
    HttpRequest {
        method: "POST".into(),
        body: Some(body.into()),
        ..get(url)
    }
}

pub fn with_headers(mut request: HttpRequest, headers: &[(&str, &str)]) -> HttpRequest {
    request.headers = headers
        .iter()
        .map(|&(name, value)| (name.to_owned(), value.to_owned()))
        .collect();
    request
}

pub fn scope() -> Scope {
    Scope {
        configurator: ObjectRef::cluster_scoped("hooks"),
        idempotency_key: "key-of-this-entry".into(),
        ..Scope::default()
    }
}

pub async fn send(sink: &HttpSink, request: HttpRequest) -> Result<SinkResponse, Fault> {
    send_as(sink, request, &scope()).await
}

pub async fn send_as(
    sink: &HttpSink,
    request: HttpRequest,
    scope: &Scope,
) -> Result<SinkResponse, Fault> {
    let operation = Operation::Http(request);
    loopback::confine();
    let result = tokio::time::timeout(WAIT_TIMEOUT, execute(sink, &operation, scope)).await;
    loopback::assert_nothing_refused();
    result.expect("the sink did not respond")
}

/// Renders the result of a request as readable text.
pub fn render(result: Result<SinkResponse, Fault>) -> String {
    let result = match result {
        Ok(result) => result,
        Err(fault) => {
            assert_eq!(fault.status, None);
            assert_eq!(fault.retry_after, None);
            return fault.to_string();
        }
    };
    assert!(result.query_objects.is_empty());
    let response = result.http_response.unwrap();
    let headers: String = response
        .headers
        .iter()
        .map(|(name, value)| format!("\n{name}: {value}"))
        .collect();
    format!(
        "{}{}{headers}\n\n{}",
        response.status,
        if result.changed { " (changed)" } else { "" },
        String::from_utf8_lossy(&response.body)
    )
}
