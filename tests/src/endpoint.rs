//! An HTTP endpoint that honors `Idempotency-Key`, as a payment service does.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::Result;
use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::State as Shared;
use axum::http::HeaderMap;
use axum::response::Response;
use configurator_sinks::http::HttpOptions;
use tokio::net::TcpListener;
use tokio::sync::watch;

/// The endpoint. It ends with the test.
pub struct Endpoint {
    authority: String,
    state: Arc<State>,
}

#[derive(Default)]
struct State {
    records: Mutex<Records>,
    /// The number of requests received.
    requests: watch::Sender<usize>,
}

#[derive(Default)]
struct Records {
    drops_responses: bool,
    /// The response bodies, by idempotency key.
    responses: BTreeMap<String, String>,
    /// The request bodies, in the order in which they took effect.
    effects: Vec<String>,
    /// The idempotency keys, in the order in which they arrived.
    keys: Vec<String>,
}

impl State {
    fn records(&self) -> MutexGuard<'_, Records> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Endpoint {
    /// Starts listening.
    ///
    /// # Errors
    /// Fails if no port is free.
    pub async fn start() -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let authority = listener.local_addr()?.to_string();
        let state = Arc::<State>::default();
        let router = Router::new().fallback(handle).with_state(state.clone());
        tokio::spawn(async move { axum::serve(listener, router).await });
        Ok(Self { authority, state })
    }

    /// Returns the host and port.
    #[must_use]
    pub fn authority(&self) -> &str {
        &self.authority
    }

    /// Returns options that let an HTTP sink reach the endpoint.
    ///
    /// # Errors
    /// Fails if the endpoint's address cannot be parsed.
    pub fn options(&self) -> Result<HttpOptions> {
        Ok(HttpOptions {
            internal_hosts: vec![format!("{}=127.0.0.1", self.authority).parse()?],
            ..HttpOptions::default()
        })
    }

    /// Sets whether responses are lost. If true, requests take effect and the connection breaks before the response is complete.
    pub fn drop_responses(&self, drops: bool) {
        self.state.records().drops_responses = drops;
    }

    /// Returns the bodies in the order in which they took effect.
    #[must_use]
    pub fn effects(&self) -> Vec<String> {
        self.state.records().effects.clone()
    }

    /// Returns the key of each request, in order.
    #[must_use]
    pub fn keys(&self) -> Vec<String> {
        self.state.records().keys.clone()
    }

    /// Waits until `number` requests have arrived.
    pub async fn requests(&self, number: usize) {
        let mut requests = self.state.requests.subscribe();
        // The wait cannot fail, because `self` holds the sender.
        let _ = requests.wait_for(|requests| *requests >= number).await;
    }
}

async fn handle(Shared(state): Shared<Arc<State>>, headers: HeaderMap, body: Bytes) -> Response {
    let key = headers.get("idempotency-key");
    let key = key.and_then(|key| key.to_str().ok()).unwrap_or_default();
    let body = String::from_utf8_lossy(&body).into_owned();
    let mut records = state.records();
    records.keys.push(key.to_owned());
    if key.is_empty() || !records.responses.contains_key(key) {
        records.effects.push(body.clone());
        records.responses.insert(key.to_owned(), body);
    }
    let response = records.responses.get(key).cloned().unwrap_or_default();
    let is_lost = records.drops_responses;
    drop(records);
    state.requests.send_modify(|requests| *requests += 1);
    if is_lost {
        let error = std::io::Error::other("connection aborted");
        let body = futures::stream::iter([Err::<Bytes, _>(error)]);
        return Response::new(Body::from_stream(body));
    }
    Response::new(Body::from(response))
}

/// Serves HTTP on loopback until the process ends, and returns its URL. `respond` receives the path and returns the bytes of the whole
/// response. If it returns `None`, the connection stays open without a response.
///
/// # Panics
/// Panics if no port is free.
pub fn serve_raw(respond: fn(&str) -> Option<Vec<u8>>) -> String {
    use std::io::{BufRead as _, Write as _};
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("a bound port");
    let serve = move |stream: std::net::TcpStream| {
        let (mut reader, mut line) = (std::io::BufReader::new(&stream), String::new());
        reader.read_line(&mut line)?;
        if let Some(bytes) = respond(line.split(' ').nth(1).unwrap_or_default()) {
            (&stream).write_all(&bytes)?;
        }
        std::io::copy(&mut reader, &mut std::io::sink())
    };
    std::thread::spawn(move || {
        listener
            .incoming()
            .flatten()
            .for_each(|stream| drop(std::thread::spawn(move || serve(stream))))
    });
    format!("http://{address}")
}
