//! An HTTP endpoint that records the idempotency keys of each path, and can keep a request in flight.

use std::collections::BTreeMap;

use axum::Router;
use axum::http::{HeaderMap, Uri};
use axum::routing::post;
use tokio::net::TcpListener;
use tokio::sync::watch;

/// The endpoint. It never responds to the first request for a path that contains `held`.
#[derive(Clone)]
pub struct Endpoint {
    pub authority: String,
    keys: watch::Sender<BTreeMap<String, Vec<String>>>,
}

impl Endpoint {
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = Self {
            authority: listener.local_addr().unwrap().to_string(),
            keys: watch::Sender::default(),
        };
        let keys = endpoint.keys.clone();
        let handle = move |uri: Uri, headers: HeaderMap| {
            let key = headers["idempotency-key"].to_str().unwrap().to_owned();
            let is_held = uri.path().contains("held") && !keys.borrow().contains_key(uri.path());
            keys.send_modify(|keys| keys.entry(uri.path().to_owned()).or_default().push(key));
            async move {
                if is_held {
                    std::future::pending::<()>().await;
                }
            }
        };
        let router: Router = Router::new().route("/{*path}", post(handle));
        tokio::spawn(async move { axum::serve(listener, router).await });
        endpoint
    }

    /// Returns the number of requests whose path starts with `prefix`.
    pub fn count(&self, prefix: &str) -> usize {
        let keys = self.keys.borrow();
        keys.iter()
            .filter(|(path, _)| path.starts_with(prefix))
            .map(|(_, keys)| keys.len())
            .sum()
    }

    /// Forgets the requests whose path starts with `prefix`.
    pub fn forget(&self, prefix: &str) {
        self.keys
            .send_modify(|keys| keys.retain(|path, _| !path.starts_with(prefix)));
    }

    /// Checks that no `once` step has repeated, and that every other repeated request has kept its key.
    pub fn check(&self) {
        for (path, keys) in &*self.keys.borrow() {
            assert!(
                keys.len() == 1 || !path.starts_with("/once/"),
                "{path}: {keys:?}"
            );
            assert!(keys.iter().all(|key| *key == keys[0]), "{path}: {keys:?}");
        }
    }
}
