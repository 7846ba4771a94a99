//! A Kubernetes client that reads each object once. Two plans that share it see the same cluster, and cost the requests of one.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use http::header::ACCEPT;
use http::response::Parts;
use http::{HeaderValue, Method, Request, Response, StatusCode};
use kube::Client;
use kube::client::Body;
use parking_lot::Mutex;
use tower::BoxError;

/// The size above which a client keeps no further answer, in bytes.
const MAX_SIZE: usize = 16 << 20;

#[derive(Default)]
struct Answers {
    /// The answers, by path and accepted type.
    known: HashMap<(String, Option<HeaderValue>), (Parts, Bytes)>,
    size: usize,
}

/// Returns a client that repeats its first answer to each `GET` without a query. Lists and logs have one.
pub(crate) fn snapshot_client(client: &Client) -> Client {
    let (namespace, client) = (client.default_namespace().to_owned(), client.clone());
    let answers = Arc::<Mutex<Answers>>::default();
    let service = tower::service_fn(move |request| send(client.clone(), answers.clone(), request));
    Client::new(service, namespace)
}

async fn send(
    client: Client,
    answers: Arc<Mutex<Answers>>,
    request: Request<Body>,
) -> Result<Response<Body>, BoxError> {
    if request.method() != Method::GET
        || request.uri().query().is_some_and(|query| !query.is_empty())
    {
        return Ok(client.send(request).await?);
    }
    let accepted = request
        .headers()
        .get(ACCEPT)
        .filter(|accepted| *accepted != "application/json");
    let key = (request.uri().path().to_owned(), accepted.cloned());
    let known = answers.lock().known.get(&key).cloned();
    if let Some((head, body)) = known {
        return Ok(Response::from_parts(head, body.into()));
    }
    let (head, body) = client.send(request).await?.into_parts();
    let body = body.collect_bytes().await?;
    let mut answers = answers.lock();
    if matches!(head.status, StatusCode::OK | StatusCode::NOT_FOUND) && answers.size < MAX_SIZE {
        answers.size += body.len();
        answers.known.insert(key, (head.clone(), body.clone()));
    }
    Ok(Response::from_parts(head, body.into()))
}
