//! Kills a host after each new write to the API or a store, before the host gets the response. Hosts share no memory.

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::result::SinkResponse;
use configurator_sinks::configstore::Fence;
use configurator_sinks::{Scope, Sink};
use configurator_tests::intercepted::Interceptor;
use configurator_tests::workloads::with_label_selector;
use configurator_tests::world::SCENE;
use http::{Method, Request};
use kube::Client;
use kube::client::Body;
use tokio_util::sync::CancellationToken;

/// The writes of all hosts of a scenario.
#[derive(Default)]
pub struct Kills {
    pub is_enabled: bool,
    /// The writes that the API has accepted, as `STATUS METHOD PATH BODY`.
    pub log: Mutex<Vec<String>>,
    pub points: Mutex<BTreeSet<String>>,
}

impl Kills {
    pub fn count(&self) -> usize {
        self.points.lock().unwrap().len() / interval()
    }
}

/// Returns the number of new writes from one kill to the next.
fn interval() -> usize {
    configurator_tiers::cases(10, 1)
}

/// The lifetime of one host.
#[derive(Clone)]
pub struct HostLifetime {
    kills: Arc<Kills>,
    killed: CancellationToken,
    /// A lock that serializes writes to the API. Without it, a write that overlaps with another might not trigger its own kill.
    write_lock: Arc<tokio::sync::Mutex<()>>,
    /// The current write to the config store.
    current_write: Arc<Mutex<String>>,
}

impl HostLifetime {
    pub fn new(kills: Arc<Kills>) -> Self {
        Self {
            kills,
            killed: CancellationToken::new(),
            write_lock: Arc::default(),
            current_write: Arc::default(),
        }
    }

    /// Waits until the host is killed and its last API write is in the log.
    /// A store write can kill the host while an API write is in flight.
    pub async fn ended(&self) {
        self.killed.cancelled().await;
        drop(self.write_lock.lock().await);
    }

    /// Blocks forever if the host has been killed.
    async fn hang_if_killed(&self) {
        if self.killed.is_cancelled() {
            pending().await
        }
    }

    fn kill_if_new(&self, point: String) {
        let mut points = self.kills.points.lock().unwrap();
        if self.kills.is_enabled
            && !self.killed.is_cancelled()
            && points.insert(point)
            && points.len().is_multiple_of(interval())
        {
            self.killed.cancel();
        }
    }

    async fn after_write(&self, point: String) {
        self.kill_if_new(point);
        self.hang_if_killed().await;
    }

    /// Returns a client that shows the host only the Configurators of its scene.
    pub fn client(&self, client: &Client, namespace: &str) -> Client {
        let (lifetime, client, namespace) = (self.clone(), client.clone(), namespace.to_owned());
        let send = tower::service_fn(move |request: Request<Body>| {
            let (lifetime, client) = (lifetime.clone(), client.clone());
            let (parts, body) =
                with_label_selector(request, &format!("{SCENE}%3D{namespace}")).into_parts();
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
                let write_guard = match lifetime.kills.is_enabled {
                    true => Some(lifetime.write_lock.lock().await),
                    false => None,
                };
                if lifetime.killed.is_cancelled() {
                    drop(write_guard);
                    return pending().await;
                }
                let response = client.send(Request::from_parts(parts, body.into())).await?;
                if response.status().is_success() {
                    lifetime
                        .kills
                        .log
                        .lock()
                        .unwrap()
                        .push(format!("{} {write}", response.status().as_u16()));
                    lifetime.kill_if_new(write);
                }
                drop(write_guard);
                lifetime.hang_if_killed().await;
                Ok(response)
            }
        });
        Client::new(send, "default")
    }
}

#[async_trait]
impl Interceptor for HostLifetime {
    async fn before(&self, writes: &[Write], _: &[Fence]) {
        self.hang_if_killed().await;
        *self.current_write.lock().unwrap() = match writes {
            // The value differs in each attempt, because the host generates the password again. Only the key identifies the write.
            [Write::Put(key, _)] if key.starts_with("members/") => key.clone(),
            _ => format!("{writes:?}"),
        };
    }

    async fn after(&self) {
        let point = self.current_write.lock().unwrap().clone();
        self.after_write(point).await;
    }
}

/// A sink whose writes kill the host.
pub struct KillingSink(pub Arc<dyn Sink>, pub HostLifetime);

#[async_trait]
impl Sink for KillingSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        self.1.hang_if_killed().await;
        let response = self.0.execute(operation, scope).await?;
        if response.changed {
            self.1.after_write(operation.to_string()).await;
        }
        Ok(response)
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.0.probe().await
    }
}
