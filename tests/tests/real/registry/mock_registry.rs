//! A mock registry, and tests in which it sends invalid responses.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use configurator_modules::oci::RegistryOptions;
use configurator_network::EgressPolicy;
use configurator_tests::guests::digest;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::registry::fixture::{
    HostSettings, configurator, until_module_condition, until_running, variant, world,
};

/// The delay of a late response.
const RESPONSE_DELAY: Duration = Duration::from_millis(20);
/// The terminator of a request or response head.
const HEAD_END: &[u8] = b"\r\n\r\n";

/// The response to a request.
pub enum MockResponse {
    /// Sends exactly these bytes.
    Immediate(Vec<u8>),
    /// Sends these bytes after a short delay.
    Delayed(Vec<u8>),
    /// Sends these bytes and closes the connection.
    ThenClose(Vec<u8>),
    /// Never responds.
    Hang,
}

/// A request.
pub struct MockRequest {
    pub method: String,
    pub path: String,
    /// The index of the request's connection, from 0.
    pub connection: usize,
    /// The request line and the headers, in lower case.
    pub head: String,
    pub body: Vec<u8>,
}

impl MockRequest {
    fn parse(head: &str, connection: usize) -> Self {
        let mut words = head.split_whitespace().map(ToOwned::to_owned);
        Self {
            method: words.next().unwrap_or_default(),
            path: words.next().unwrap_or_default(),
            connection,
            head: head.to_lowercase(),
            body: Vec::new(),
        }
    }

    /// Returns the length of the body in bytes.
    fn length(&self) -> usize {
        let length = self.head.split("content-length: ").nth(1);
        let length = length.and_then(|rest| rest.split("\r\n").next());
        length.map_or(0, |length| length.parse().unwrap())
    }
}

/// A function that returns the response to a request.
type Responder = Arc<dyn Fn(&MockRequest) -> MockResponse + Send + Sync>;

/// Starts a registry without TLS that responds with `respond`. Returns its address and its request count.
pub async fn registry(respond: Responder) -> Result<(String, Arc<AtomicUsize>)> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    let request_count = Arc::new(AtomicUsize::new(0));
    let counter = request_count.clone();
    tokio::spawn(async move {
        for connection in 0.. {
            let Ok((stream, _)) = listener.accept().await else {
                return;
            };
            tokio::spawn(serve_connection(
                stream,
                connection,
                respond.clone(),
                counter.clone(),
            ));
        }
    });
    Ok((address, request_count))
}

async fn serve_connection(
    mut stream: TcpStream,
    connection: usize,
    respond: Responder,
    request_count: Arc<AtomicUsize>,
) {
    let mut buffer = Vec::new();
    loop {
        let mut part = [0; 4096];
        let Ok(read @ 1..) = stream.read(&mut part).await else {
            return;
        };
        buffer.extend_from_slice(&part[..read]);
        while let Some(end) = position(&buffer, HEAD_END) {
            let mut request =
                MockRequest::parse(&String::from_utf8_lossy(&buffer[..end]), connection);
            let total_length = end + HEAD_END.len() + request.length();
            if buffer.len() < total_length {
                break;
            }
            request.body = buffer[end + HEAD_END.len()..total_length].to_vec();
            buffer.drain(..total_length);
            request_count.fetch_add(1, Ordering::Relaxed);
            let response = respond(&request);
            let is_last = matches!(response, MockResponse::ThenClose(_));
            let mut bytes = match response {
                MockResponse::Immediate(bytes) | MockResponse::ThenClose(bytes) => bytes,
                MockResponse::Delayed(bytes) => {
                    tokio::time::sleep(RESPONSE_DELAY).await;
                    bytes
                }
                MockResponse::Hang => return std::future::pending().await,
            };
            if let ("HEAD", Some(head)) = (&*request.method, position(&bytes, HEAD_END)) {
                bytes.truncate(head + HEAD_END.len());
            }
            if stream.write_all(&bytes).await.is_err() || is_last {
                return;
            }
        }
    }
}

fn position(bytes: &[u8], part: &[u8]) -> Option<usize> {
    bytes.windows(part.len()).position(|found| found == part)
}

pub fn ok(body: &[u8]) -> Vec<u8> {
    let mut response =
        format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", body.len()).into_bytes();
    response.extend_from_slice(body);
    response
}

/// Returns a successful response with one more header line.
pub fn ok_with(header: &str, body: &[u8]) -> Vec<u8> {
    let head = format!(
        "HTTP/1.1 200 OK\r\n{header}\r\ncontent-length: {}\r\n\r\n",
        body.len()
    );
    [head.as_bytes(), body].concat()
}

pub fn status(line: &str) -> Vec<u8> {
    format!("HTTP/1.1 {line}\r\ncontent-length: 0\r\n\r\n").into_bytes()
}

pub fn manifest(module: &[u8], size: usize) -> Vec<u8> {
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": {"mediaType": "application/vnd.wasm.config.v0+json", "digest": digest(b"{}"), "size": 2},
        "layers": [{"mediaType": "application/wasm", "digest": digest(module), "size": size}],
    });
    serde_json::to_vec(&manifest).unwrap()
}

pub fn module(address: &str) -> Value {
    json!({"oci": {"reference": format!("{address}/team/scripted:1"), "interval": "1s"}})
}

/// Returns the options to reach local servers without TLS.
pub fn plain_http_options(servers: &[&String]) -> RegistryOptions {
    configurator_tests::loopback::confine();
    let inner = servers.iter().map(|server| server.parse().unwrap());
    RegistryOptions {
        egress: EgressPolicy::Public(inner.collect()),
        plain_http: servers.iter().map(ToString::to_string).collect(),
        ..RegistryOptions::default()
    }
}

async fn check(
    respond: impl Fn(&str) -> Vec<u8> + Send + Sync + 'static,
    message: &str,
) -> Result<()> {
    let respond = move |request: &MockRequest| MockResponse::Immediate(respond(&request.path));
    let (address, _) = registry(Arc::new(respond)).await?;
    let options = plain_http_options(&[&address]);
    let world = world(options, HostSettings::default()).await?;
    world.apply(&configurator(&module(&address))).await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), message).await?;
    world.stop().await
}

#[tokio::test]
async fn a_garbage_manifest_is_refused() -> Result<()> {
    check(|_| ok(b"<html>welcome</html>"), "an invalid manifest").await?;
    check(
        |_| b"NONSENSE\r\n\r\n".to_vec(),
        "the registry is unavailable",
    )
    .await?;
    check(
        |_| status("503 Service Unavailable"),
        "it responds with 503",
    )
    .await?;
    check(|_| status("404 Not Found"), "no artifact with this name").await
}

#[tokio::test]
async fn bytes_that_do_not_match_the_manifest_are_refused() -> Result<()> {
    check(
        |path| match path.contains("/blobs/") {
            true => ok(&variant(2)),
            false => ok(&manifest(&variant(1), variant(1).len())),
        },
        "the registry returned content that does not match the manifest",
    )
    .await?;
    // The host does not store more bytes than the manifest declares.
    check(
        |path| match path.contains("/blobs/") {
            true => ok(&variant(1)),
            false => ok(&manifest(&variant(1), 10)),
        },
        "more than the 10 bytes that the manifest declares",
    )
    .await?;
    check(|_| ok(&manifest(b"x", 1 << 40)), "the limit is 134217728").await?;
    check(
        |_| ok(&vec![b' '; 5 << 20]),
        "the registry's response is too large; the limit is 4194304 bytes",
    )
    .await
}

/// Returns the challenge for a client without a token. It names a token server at the same address.
pub fn challenge(address: &str) -> Vec<u8> {
    let realm = format!("http://{address}/token");
    format!("HTTP/1.1 401 Unauthorized\r\nwww-authenticate: Bearer realm=\"{realm}\",service=\"tests\"\r\ncontent-length: 0\r\n\r\n").into_bytes()
}

/// Returns the request's `Host` header.
pub fn host_of(request: &MockRequest) -> String {
    let host = request.head.split("host: ").nth(1).unwrap_or_default();
    host.split("\r\n").next().unwrap_or_default().to_owned()
}

#[tokio::test]
async fn a_token_that_is_invalid_in_a_header_is_not_fatal() -> Result<()> {
    let has_good_tokens = Arc::new(AtomicBool::new(false));
    let is_good = has_good_tokens.clone();
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        let is_good = is_good.load(Ordering::Relaxed);
        MockResponse::Immediate(match &*request.path {
            path if path.starts_with("/token") && is_good => ok(br#"{"token": "good"}"#),
            path if path.starts_with("/token") => ok(br#"{"token": "a\nb"}"#),
            _ if !request.head.contains("authorization: bearer good") => {
                challenge(&host_of(request))
            }
            path if path.contains("/blobs/") => ok(&variant(1)),
            _ => ok(&manifest(&variant(1), variant(1).len())),
        })
    }))
    .await?;
    let options = plain_http_options(&[&address]);
    let world = world(options, HostSettings::default()).await?;
    world.apply(&configurator(&module(&address))).await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "a token that is not valid in a header",
    )
    .await?;
    has_good_tokens.store(true, Ordering::Relaxed);
    until_running(&world, &variant(1)).await?;
    world.stop().await
}

#[tokio::test]
async fn an_index_of_one_module_is_followed_with_the_scope_of_the_challenge() -> Result<()> {
    let inner = manifest(&variant(1), variant(1).len());
    let entry = json!({"mediaType": "application/vnd.oci.image.manifest.v1+json", "digest": digest(&inner), "size": inner.len()});
    let index = |entries: Value| json!({"schemaVersion": 2, "manifests": entries}).to_string();
    let two = index(json!([entry, entry]));
    check(move |_| ok(two.as_bytes()), "an index of 2 artifacts").await?;
    let one = index(json!([entry]));
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        MockResponse::Immediate(match &*request.path {
            path if path.starts_with("/token?scope=repository%3Amirror%3Apull") => {
                ok(br#"{"token": "", "access_token": "good"}"#)
            }
            _ if !request.head.contains("authorization: bearer good") => {
                let challenge = String::from_utf8(challenge(&host_of(request))).unwrap();
                (challenge.replace(",service", ",scope=\"repository:mirror:pull\",service")).into()
            }
            path if path.contains("/blobs/") => ok(&variant(1)),
            path if path.ends_with("/manifests/1") => ok(one.as_bytes()),
            _ => ok(&inner),
        })
    }))
    .await?;
    let world = world(plain_http_options(&[&address]), HostSettings::default()).await?;
    world.apply(&configurator(&module(&address))).await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}

/// A failure of a previously healthy registry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Failure {
    None,
    /// An intermediary responds instead of the registry.
    Garbage,
    /// The token server is unavailable.
    TokenServerDown,
    /// The tag has moved, and the module is unavailable.
    BlobUnavailable,
    /// The token server denies access.
    Denied,
}

#[tokio::test]
async fn a_tag_keeps_its_last_module_during_an_outage_but_not_after_a_denial() -> Result<()> {
    let failure = Arc::new(Mutex::new(Failure::None));
    let current_failure = failure.clone();
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        let current_failure = *current_failure.lock().unwrap();
        let served = variant(if current_failure == Failure::BlobUnavailable {
            2
        } else {
            1
        });
        MockResponse::Immediate(match (current_failure, &*request.path) {
            (Failure::Garbage, _) => ok(b"<html>welcome</html>"),
            (Failure::TokenServerDown, path) if path.starts_with("/token") => {
                status("503 Service Unavailable")
            }
            (Failure::Denied, path) if path.starts_with("/token") => status("403 Forbidden"),
            (_, path) if path.starts_with("/token") => ok(br#"{"access_token": "good"}"#),
            _ if !request.head.contains("authorization: bearer good") => {
                challenge(&host_of(request))
            }
            (Failure::BlobUnavailable, path) if path.contains("/blobs/") => {
                status("503 Service Unavailable")
            }
            (_, path) if path.contains("/blobs/") => ok(&served),
            _ => ok(&manifest(&served, served.len())),
        })
    }))
    .await?;
    let options = plain_http_options(&[&address]);
    let folder = tempfile::tempdir()?;
    let settings = HostSettings {
        copies: Some(folder.path()),
        ..HostSettings::default()
    };
    let first = world(options.clone(), settings.clone()).await?;
    first.apply(&configurator(&module(&address))).await?;
    until_running(&first, &variant(1)).await?;
    first.stop().await?;
    for (injected, reason) in [
        (Failure::Garbage, "an invalid manifest"),
        (Failure::TokenServerDown, "it responds with 503"),
        (Failure::BlobUnavailable, "it responds with 503"),
    ] {
        *failure.lock().unwrap() = injected;
        let world = world(options.clone(), settings.clone()).await?;
        world.apply(&configurator(&module(&address))).await?;
        until_running(&world, &variant(1)).await?;
        until_module_condition(&world, ("True", "SourceUnavailable"), reason).await?;
        world.stop().await?;
    }
    // A host that is denied access does not run the module.
    *failure.lock().unwrap() = Failure::Denied;
    let world = world(options, settings).await?;
    world.apply(&configurator(&module(&address))).await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "denied this operation").await?;
    world.stop().await
}

#[tokio::test]
async fn a_tag_that_moved_while_its_module_was_unavailable_is_pulled_later() -> Result<()> {
    let served = Arc::new(Mutex::new((1, true)));
    let current = served.clone();
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        let (number, is_available) = *current.lock().unwrap();
        let module = variant(number);
        MockResponse::Immediate(match request.path.contains("/blobs/") {
            true if is_available => ok(&module),
            true => status("503 Service Unavailable"),
            false => ok(&manifest(&module, module.len())),
        })
    }))
    .await?;
    let options = plain_http_options(&[&address]);
    let folder = tempfile::tempdir()?;
    let settings = HostSettings {
        copies: Some(folder.path()),
        ..HostSettings::default()
    };
    let world = world(options, settings).await?;
    world.apply(&configurator(&module(&address))).await?;
    until_running(&world, &variant(1)).await?;
    *served.lock().unwrap() = (2, false);
    until_module_condition(
        &world,
        ("True", "SourceUnavailable"),
        "it responds with 503",
    )
    .await?;
    *served.lock().unwrap() = (2, true);
    until_running(&world, &variant(2)).await?;
    world.stop().await
}

#[tokio::test]
async fn an_unresponsive_registry_does_not_block_changes_of_the_configurator() -> Result<()> {
    let (slow, request_count) = registry(Arc::new(|_: &MockRequest| MockResponse::Hang)).await?;
    let (good, _) = registry(Arc::new(|request: &MockRequest| {
        MockResponse::Immediate(match request.path.contains("/blobs/") {
            true => ok(&variant(1)),
            false => ok(&manifest(&variant(1), variant(1).len())),
        })
    }))
    .await?;
    let options = plain_http_options(&[&slow, &good]);
    let world = world(options, HostSettings::default()).await?;
    world.apply(&configurator(&module(&slow))).await?;
    world
        .until("the registry receives a request", async || {
            Ok(request_count.load(Ordering::Relaxed) > 0)
        })
        .await?;
    // A user can change the Configurator while the host waits for the registry.
    world.apply(&configurator(&module(&good))).await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}
