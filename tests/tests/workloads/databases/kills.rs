//! Kills a host after each new write to the API or a store, before it gets the response. The next host shares no memory with it.

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::result::Answer;
use configurator_host::sinks::configstore::Fence;
use configurator_host::sinks::{Scope, Sink};
use configurator_tests::intercepted::Interceptor;
use configurator_tests::workloads::selecting;
use configurator_tests::world::SCENE;
use http::{Method, Request};
use kube::Client;
use kube::client::Body;
use tokio_util::sync::CancellationToken;

/// The writes of all hosts of a scenario.
#[derive(Default)]
pub struct Kills {
    pub is_on: bool,
    /// The writes that the API has accepted, as `STATUS METHOD PATH BODY`.
    pub log: Mutex<Vec<String>>,
    pub points: Mutex<BTreeSet<String>>,
}

impl Kills {
    pub fn count(&self) -> usize {
        self.points.lock().unwrap().len()
    }
}

/// The lifetime of one host.
#[derive(Clone)]
pub struct Life {
    kills: Arc<Kills>,
    killed: CancellationToken,
    /// Held during a write to the API, so that no write escapes its kill by overlapping with another.
    turn: Arc<tokio::sync::Mutex<()>>,
    /// The current write to the config store.
    writing: Arc<Mutex<String>>,
}

impl Life {
    pub fn new(kills: Arc<Kills>) -> Self {
        Self {
            kills,
            killed: CancellationToken::new(),
            turn: Arc::default(),
            writing: Arc::default(),
        }
    }

    /// Waits until the host is killed and its last write to the API is in the log. A write to a store can kill it during that write.
    pub async fn ended(&self) {
        self.killed.cancelled().await;
        drop(self.turn.lock().await);
    }

    /// Blocks forever once the host is dead.
    async fn proceed(&self) {
        if self.killed.is_cancelled() {
            pending().await
        }
    }

    fn kill_if_new(&self, point: String) {
        if self.kills.is_on
            && !self.killed.is_cancelled()
            && self.kills.points.lock().unwrap().insert(point)
        {
            self.killed.cancel();
        }
    }

    async fn wrote(&self, point: String) {
        self.kill_if_new(point);
        self.proceed().await;
    }

    /// Returns a client that shows the host only the Configurators of its scene.
    pub fn client(&self, client: &Client, namespace: &str) -> Client {
        let (life, client, namespace) = (self.clone(), client.clone(), namespace.to_owned());
        let send = tower::service_fn(move |request: Request<Body>| {
            let (life, client) = (life.clone(), client.clone());
            let (parts, body) = selecting(request, &format!("{SCENE}%3D{namespace}")).into_parts();
            let path = parts
                .uri
                .path()
                .split_once(&format!("/namespaces/{namespace}/"))
                .map(|(_, path)| path.to_owned());
            async move {
                let Some(path) =
                    path.filter(|path| parts.method != Method::GET && !path.starts_with("events"))
                else {
                    return client.send(Request::from_parts(parts, body)).await;
                };
                let body = body.collect_bytes().await?;
                let write = format!("{} {path} {}", parts.method, String::from_utf8_lossy(&body));
                let turn = match life.kills.is_on {
                    true => Some(life.turn.lock().await),
                    false => None,
                };
                if life.killed.is_cancelled() {
                    drop(turn);
                    return pending().await;
                }
                let response = client.send(Request::from_parts(parts, body.into())).await?;
                if response.status().is_success() {
                    life.kills
                        .log
                        .lock()
                        .unwrap()
                        .push(format!("{} {write}", response.status().as_u16()));
                    life.kill_if_new(write);
                }
                drop(turn);
                life.proceed().await;
                Ok(response)
            }
        });
        Client::new(send, "default")
    }
}

#[async_trait]
impl Interceptor for Life {
    async fn before(&self, writes: &[Write], _: &[Fence]) {
        self.proceed().await;
        *self.writing.lock().unwrap() = match writes {
            // Each attempt announces another generated password.
            [Write::Put(key, _)] if key.starts_with("members/") => key.clone(),
            _ => format!("{writes:?}"),
        };
    }

    async fn after(&self) {
        let point = self.writing.lock().unwrap().clone();
        self.wrote(point).await;
    }
}

/// A sink whose writes kill the host.
pub struct KillingSink(pub Arc<dyn Sink>, pub Life);

#[async_trait]
impl Sink for KillingSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<Answer, Fault> {
        self.1.proceed().await;
        let answer = self.0.execute(operation, scope).await?;
        if answer.changed {
            self.1.wrote(operation.to_string()).await;
        }
        Ok(answer)
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.0.probe().await
    }
}
