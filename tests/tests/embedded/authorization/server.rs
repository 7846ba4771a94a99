//! A Kubernetes API that records the requests it receives.

use std::sync::{Arc, Mutex};

use http::{Request, Response};
use http_body_util::{BodyExt as _, Full};
use kube::Client;
use kube::client::Body;
use percent_encoding::percent_decode_str;
use serde_json::{Value, json};

use super::model::SERVED_SUBRESOURCES;

/// The uid of every object on the server.
pub const UID: &str = "u-1";
/// The content of every object.
pub const CONTENT: &str = "c0ntent";

/// A received request.
#[derive(Debug, Clone, PartialEq)]
pub struct ReceivedRequest {
    pub method: String,
    /// The path, decoded as a whole, as in servers that decode before splitting.
    pub path: String,
    pub query: Vec<(String, String)>,
    pub media_type: String,
    /// The impersonated user. Empty for the host itself.
    pub user: String,
    pub body: Value,
}

/// A server that stores the requests it receives until the test takes them.
#[derive(Clone, Default)]
pub struct Server {
    received: Arc<Mutex<Vec<ReceivedRequest>>>,
    exists: Arc<Mutex<bool>>,
}

impl Server {
    /// Returns a client for the server.
    pub fn client(&self) -> Client {
        let server = self.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            let server = server.clone();
            async move { Ok::<_, tower::BoxError>(server.respond(request).await) }
        });
        Client::new(service, "default")
    }

    /// Sets whether requested objects exist.
    pub fn set_exists(&self, exists: bool) {
        *self.exists.lock().unwrap() = exists;
    }

    /// Takes the requests received so far, excluding discovery.
    pub fn take(&self) -> Vec<ReceivedRequest> {
        std::mem::take(&mut *self.received.lock().unwrap())
    }

    async fn respond(&self, request: Request<Body>) -> Response<Full<bytes::Bytes>> {
        let (parts, body) = request.into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        let decoded = |text: &str| percent_decode_str(text).decode_utf8().unwrap().into_owned();
        let path = decoded(parts.uri.path());
        let query = parts
            .uri
            .query()
            .unwrap_or_default()
            .split('&')
            .filter(|it| !it.is_empty());
        let query = query.map(|pair| {
            let (name, value) = pair.split_once('=').unwrap();
            (decoded(name), decoded(value))
        });
        let header = |name: &str| {
            let value = parts.headers.get(name);
            value
                .map(|it| it.to_str().unwrap().to_owned())
                .unwrap_or_default()
        };
        let received = ReceivedRequest {
            method: parts.method.to_string(),
            user: header("impersonate-user"),
            query: query.collect(),
            media_type: header("content-type"),
            body: serde_json::from_slice(&body).unwrap_or(Value::Null),
            path,
        };
        let segments: Vec<&str> = received.path.trim_matches('/').split('/').collect();
        let is_discovery = match segments.first() {
            Some(&"api") => segments.len() == 2,
            _ => segments.len() == 3,
        };
        let (status, response) = match (received.method.as_str(), is_discovery) {
            ("GET", true) => (200, discovery()),
            (method, _) => self.object(method, &received),
        };
        if !is_discovery {
            self.received.lock().unwrap().push(received);
        }
        Response::builder()
            .status(status)
            .body(Full::new(response.to_string().into()))
            .unwrap()
    }

    fn object(&self, method: &str, request: &ReceivedRequest) -> (u16, Value) {
        let exists = *self.exists.lock().unwrap();
        let object = json!({
            "apiVersion": "v1", "kind": "Thing", "data": {"k": CONTENT},
            "metadata": {"name": "n", "uid": UID, "resourceVersion": "9", "labels": {"l": CONTENT}},
        });
        let status = |code: u16, reason: &str| {
            let message = format!("the object holds {CONTENT}");
            (
                code,
                json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "reason": reason, "message": message}),
            )
        };
        let is_list = request.query.iter().any(|(name, _)| name == "limit");
        match (method, exists) {
            ("GET", _) if is_list => (200, json!({"kind": "ThingList", "items": [object]})),
            ("GET", false) => status(404, "NotFound"),
            ("POST", true) => status(409, "AlreadyExists"),
            ("PATCH" | "PUT", false) => status(422, "Invalid"),
            ("DELETE", false) => status(409, "Conflict"),
            _ => (200, object),
        }
    }
}

fn discovery() -> Value {
    let resources = ["configmaps", "secrets", "namespaces", "pods", "A", "-"];
    let names = resources.iter().flat_map(|resource| {
        SERVED_SUBRESOURCES.map(|subresource| format!("{resource}/{subresource}"))
    });
    let resources: Vec<Value> = names.map(|name| json!({"name": name})).collect();
    json!({"kind": "APIResourceList", "resources": resources})
}
