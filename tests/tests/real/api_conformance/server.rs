//! Sends raw requests to the real server or the embedded server.

use std::time::Duration;

use futures::StreamExt as _;
use http::{Request, Response};
use http_body_util::BodyExt as _;
use kube::Client;
use kube::client::Body;
use serde_json::Value;

/// The timeout for a response or an awaited state.
pub const TIMEOUT: Duration = Duration::from_secs(40);
/// The text that marks a timeout in a transcript.
pub const TIMED_OUT: &str = "the test timed out";

/// A request as the test sends it.
#[derive(Debug, Clone)]
pub struct RawRequest {
    pub verb: &'static str,
    pub path: String,
    pub media: String,
    pub accept: String,
    pub agent: String,
    pub body: Vec<u8>,
}

/// A response.
#[derive(Debug, Clone)]
pub struct RawResponse {
    pub code: u16,
    pub warnings: Vec<String>,
    /// The JSON body, or the body as a string.
    pub body: Value,
}

async fn send(client: &Client, raw: &RawRequest) -> Response<Body> {
    let mut request = Request::builder()
        .method(raw.verb)
        .uri(&raw.path)
        .header("user-agent", &raw.agent)
        .header("accept", &raw.accept);
    if !raw.body.is_empty() || raw.verb == "PATCH" {
        request = request.header("content-type", &raw.media);
    }
    let request = request.body(Body::from(raw.body.clone())).unwrap();
    tokio::time::timeout(TIMEOUT, client.send(request))
        .await
        .unwrap_or_else(|_| panic!("{} {}: no response", raw.verb, raw.path))
        .unwrap_or_else(|error| panic!("{} {}: {error}", raw.verb, raw.path))
}

fn warnings(response: &Response<Body>) -> Vec<String> {
    let all = response.headers().get_all("warning").iter();
    all.map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned())
        .collect()
}

fn document(bytes: &[u8]) -> Value {
    serde_json::from_slice(bytes)
        .unwrap_or_else(|_| Value::String(String::from_utf8_lossy(bytes).into_owned()))
}

/// Sends a request and reads the whole response.
pub async fn execute(client: &Client, raw: &RawRequest) -> RawResponse {
    let response = send(client, raw).await;
    let (code, warnings) = (response.status().as_u16(), warnings(&response));
    let body = tokio::time::timeout(TIMEOUT, response.into_body().collect())
        .await
        .unwrap_or_else(|_| panic!("{} {}: the response does not end", raw.verb, raw.path))
        .unwrap()
        .to_bytes();
    RawResponse {
        code,
        warnings,
        body: document(&body),
    }
}

/// A watch that is open, or that the server refused.
pub struct Watch {
    pub code: u16,
    pub warnings: Vec<String>,
    chunks: futures::stream::BoxStream<'static, Vec<u8>>,
    buffer: Vec<u8>,
}

impl Watch {
    pub async fn open(client: &Client, raw: &RawRequest) -> Self {
        let response = send(client, raw).await;
        Self {
            code: response.status().as_u16(),
            warnings: warnings(&response),
            chunks: response
                .into_body()
                .into_data_stream()
                .filter_map(|part| async { part.ok().map(|bytes| bytes.to_vec()) })
                .boxed(),
            buffer: Vec::new(),
        }
    }

    /// Returns the next `count` events, or all events until the watch ends. Skips periodic bookmarks, because the server decides when to
    /// send them. Keeps the bookmark that ends the initial events.
    pub async fn events(&mut self, count: Option<usize>) -> Vec<Value> {
        let mut events = Vec::new();
        let read = async {
            while count != Some(events.len()) {
                if let Some(end) = self.buffer.iter().position(|byte| *byte == b'\n') {
                    let line: Vec<u8> = self.buffer.drain(..=end).collect();
                    let event = document(&line);
                    let annotations = "/object/metadata/annotations";
                    if event["type"] != "BOOKMARK" || event.pointer(annotations).is_some() {
                        events.push(event);
                    }
                    continue;
                }
                match self.chunks.next().await {
                    Some(part) => self.buffer.extend(part),
                    None => {
                        if !self.buffer.is_empty() {
                            events.push(document(&self.buffer));
                        }
                        break;
                    }
                }
            }
        };
        if tokio::time::timeout(TIMEOUT, read).await.is_err() {
            events.push(format!("{TIMED_OUT} waiting for the next event").into());
        }
        events
    }
}
