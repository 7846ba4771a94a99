//! Limits the memory of a list. A server limits a page only by its number of objects, and kube reads a page at once.

use std::iter;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use configurator_cluster::Unbuffered;
use http::{Request, Response};
use http_body_util::BodyExt as _;
use kube::Client;
use kube::client::Body;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tower::BoxError;

use super::list_items::ListItems;

/// The size beyond which a page gets no further object.
const PAGE_BYTES: usize = 128 << 10;
/// The continue token for the rest of the open response. It never reaches the server.
const TOKEN: &str = "rest-of-the-response";
/// The longest silence within a response.
const MAX_SILENCE: Duration = Duration::from_secs(60);

/// Returns a client that splits each page of the server into small ones while it arrives, without further requests. Only the last part
/// of a page has its resource version. The client supports one list at a time.
#[must_use]
pub fn with_small_pages(client: Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    let open = Arc::new(Mutex::new(None));
    let service = tower::service_fn(move |request: Request<Body>| {
        send(client.clone(), open.clone(), request)
    });
    Client::new(service, namespace)
}

async fn send(
    client: Client,
    open: Arc<Mutex<Option<OpenPage>>>,
    mut request: Request<Body>,
) -> Result<Response<Body>, BoxError> {
    if !is_list(&request) {
        return Ok(client.send(request).await?);
    }
    let earlier = open.lock().await.take();
    let mut page = if parameter(&request, "continue=") == Some(TOKEN) {
        earlier.ok_or("the list was interrupted")?
    } else {
        request.extensions_mut().insert(Unbuffered);
        let response = client.send(request).await?;
        if !response.status().is_success() {
            let (head, body) = response.into_parts();
            let body = tokio::time::timeout(MAX_SILENCE, body.collect_bytes()).await??;
            return Ok(Response::from_parts(head, Body::from(body)));
        }
        OpenPage {
            body: response.into_body(),
            items: ListItems::new(iter::empty()),
        }
    };
    let mut items = String::new();
    let metadata = match page.read(&mut items).await? {
        Some(metadata) => metadata,
        None => {
            *open.lock().await = Some(page);
            json!({"continue": TOKEN})
        }
    };
    let list =
        format!(r#"{{"apiVersion":"v1","kind":"List","metadata":{metadata},"items":[{items}]}}"#);
    Ok(Response::new(Body::from(list.into_bytes())))
}

/// A response that is still arriving.
struct OpenPage {
    body: Body,
    items: ListItems<iter::Empty<Bytes>>,
}

impl OpenPage {
    /// Appends the next items to `items`. Returns the metadata of the page if they were the last.
    async fn read(&mut self, items: &mut String) -> Result<Option<Value>, BoxError> {
        #[derive(Deserialize)]
        struct Envelope {
            metadata: Value,
        }
        while items.len() < PAGE_BYTES {
            if let Some(item) = self.items.next()? {
                if !items.is_empty() {
                    items.push(',');
                }
                items.push_str(item);
                continue;
            }
            let Some(frame) = tokio::time::timeout(MAX_SILENCE, self.body.frame()).await? else {
                // The envelope of a truncated response is malformed.
                let envelope: Envelope = serde_json::from_str(self.items.envelope()?)?;
                return Ok(Some(envelope.metadata));
            };
            self.items.resume(frame?.into_data().unwrap_or_default());
        }
        Ok(None)
    }
}

/// Returns whether a request asks for a page of a list.
pub(super) fn is_list(request: &Request<Body>) -> bool {
    parameter(request, "limit=").is_some()
}

fn parameter<'a>(request: &'a Request<Body>, prefix: &str) -> Option<&'a str> {
    let mut parameters = request.uri().query()?.split('&');
    parameters.find_map(|parameter| parameter.strip_prefix(prefix))
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::sync::atomic::{AtomicUsize, Ordering};

    use configurator_cluster::objects::next_page;
    use configurator_cluster::{connect, with_retries};
    use futures::{StreamExt as _, stream};
    use http_body::Frame;
    use http_body_util::StreamBody;
    use k8s_openapi::api::core::v1::ConfigMap;
    use kube::api::{Api, ListParams};

    use super::*;

    /// Lists 20 large objects, of whose response `missing` bytes never arrive. Checks how much the client reads for each page.
    async fn count(missing: usize) -> kube::Result<usize> {
        let item = json!({"metadata": {}, "data": {"a": "x".repeat(100_000)}});
        let mut list = json!({"items": vec![item; 20], "metadata": {}}).to_string();
        list.truncate(list.len() - missing);
        let read = Arc::new(AtomicUsize::new(0));
        let counter = read.clone();
        let server = tower::service_fn(move |_: Request<Body>| {
            let counter = counter.clone();
            let chunks = Vec::from_iter(list.as_bytes().chunks(9999).map(Bytes::copy_from_slice));
            let frames = stream::iter(chunks).map(move |chunk| {
                counter.fetch_add(chunk.len(), Ordering::Relaxed);
                Ok::<_, std::io::Error>(Frame::data(chunk))
            });
            std::future::ready(Ok::<_, BoxError>(Response::new(StreamBody::new(frames))))
        });
        let api = Api::<ConfigMap>::all(with_small_pages(Client::new(server, "default")));
        let (mut next, mut count) = (Some(ListParams::default().limit(500)), 0);
        while let Some(params) = next {
            let page = api.list(&params).await?;
            assert!(read.swap(0, Ordering::Relaxed) < 2 * PAGE_BYTES);
            count += page.items.len();
            next = next_page(params, &page.metadata);
        }
        Ok(count)
    }

    #[tokio::test]
    async fn the_client_of_a_host_returns_a_part_before_the_response_ends() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let server = std::thread::spawn(move || {
            let (mut socket, _) = listener.accept().unwrap();
            BufReader::new(&socket)
                .lines()
                .map(Result::unwrap)
                .find(String::is_empty);
            let item = json!({"data": {"a": "x".repeat(PAGE_BYTES)}});
            write!(socket, "HTTP/1.1 200 OK\r\n\r\n{{\"items\":[{item},").unwrap();
            socket
        });
        let cluster = connect(&kube::Config::new(url.parse().unwrap())).unwrap();
        let api = Api::<ConfigMap>::all(with_small_pages(with_retries(&cluster.client)));
        let page = api.list(&ListParams::default().limit(500)).await.unwrap();
        assert_eq!(page.items.len(), 1);
        server.join().unwrap();
    }

    #[tokio::test]
    async fn a_large_page_is_read_in_parts_and_fails_if_truncated() {
        assert_eq!(count(0).await.unwrap(), 20);
        assert!(count(500_000).await.is_err());
    }
}
