//! An API with scripted responses, and a hook in front of the embedded API.

use std::sync::{Arc, Mutex};

use bytes::Bytes;
use configurator_apiserver::ApiServer;
use http::{Request, Response};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Full};
use kube::Client;
use kube::client::Body;
use tower::ServiceExt as _;

use crate::cluster::Cluster;

/// The body of a mock response.
pub type MockBody = UnsyncBoxBody<Bytes, std::io::Error>;

pub fn full_body(text: impl Into<Bytes>) -> MockBody {
    Full::new(text.into())
        .map_err(|never| match never {})
        .boxed_unsync()
}

/// A mock API that responds through a callback and records its requests.
pub struct MockApi {
    pub cluster: Cluster,
    requests: Arc<Mutex<Vec<String>>>,
}

impl MockApi {
    pub fn new(
        respond: impl Fn(&Request<Body>) -> Response<MockBody> + Clone + Send + Sync + 'static,
    ) -> Self {
        let requests: Arc<Mutex<Vec<String>>> = Arc::default();
        let recorded = requests.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            recorded
                .lock()
                .unwrap()
                .push(format!("{} {}", request.method(), request.uri()));
            std::future::ready(Ok::<_, std::convert::Infallible>(respond(&request)))
        });
        Self {
            cluster: Cluster::of(Client::new(service, "default")),
            requests,
        }
    }

    pub fn requests(&self) -> String {
        self.requests.lock().unwrap().join("\n")
    }
}

/// Returns a sink for the embedded API, with a hook that runs before each request.
pub fn with_hook<F>(
    server: &ApiServer,
    hook: impl Fn(Request<Body>, ApiServer) -> F + Clone + Send + Sync + 'static,
) -> Cluster
where
    F: Future<Output = Request<Body>> + Send + 'static,
{
    let server = server.clone();
    let service = tower::service_fn(move |request: Request<Body>| {
        let server = server.clone();
        let hook = hook(request, server.clone());
        async move { server.oneshot(hook.await).await }
    });
    Cluster::of(Client::new(service, "default"))
}
