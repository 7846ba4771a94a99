//! A store's connection to the API, on which a test counts, delays and cuts requests.

use std::sync::Arc;

use anyhow::Result;
use bytes::Bytes;
use configurator_core::layers::Write;
use configurator_sinks::configstore::{EmbeddedConfigStore, KubernetesRecordStore};
use configurator_sinks::secretstore::KubernetesSecretStore;
use futures::{StreamExt as _, stream};
use http::{Method, Request, Response};
use http_body::Frame;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, StreamBody};
use k8s_openapi::api::core::v1::Secret;
use kube::api::ListParams;
use kube::client::Body;
use kube::{Api, Client, ResourceExt as _};
use serde_json::json;
use tokio::sync::watch;
use tower::BoxError;

use crate::sink_conformance::fixture::Stores;

pub struct Wire {
    /// A client that bypasses the wire.
    pub direct: Client,
    pub namespace: String,
    traffic: watch::Sender<Traffic>,
    faults: watch::Sender<Faults>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub enum Watches {
    #[default]
    Open,
    /// The open watches deliver nothing. A new request works.
    Silent,
    /// Every watch ends with this status.
    Failing(u16),
}

#[derive(Clone, Default)]
struct Faults {
    watches: Watches,
    /// A text in the events that watches omit.
    hidden: Option<String>,
    is_quota_full: bool,
    loses_creations: bool,
}

#[derive(Default)]
struct Traffic {
    reads: usize,
    writes: usize,
    /// The number of the first write that waits.
    held_from: Option<usize>,
}

impl Wire {
    pub async fn open(stores: Stores) -> Result<Self> {
        let (client, namespace) = stores.namespace().await?;
        Ok(Self::new(client, &namespace))
    }

    pub fn new(direct: Client, namespace: &str) -> Self {
        Self {
            direct,
            namespace: namespace.to_owned(),
            traffic: watch::Sender::default(),
            faults: watch::Sender::default(),
        }
    }

    /// Returns the connection of another host to the same namespace.
    pub fn another(&self) -> Self {
        Self::new(self.direct.clone(), &self.namespace)
    }

    pub fn records(&self) -> KubernetesRecordStore {
        KubernetesRecordStore::new(
            self.client(),
            &self.namespace,
            Arc::new(EmbeddedConfigStore::memory()),
        )
    }

    pub fn secrets(&self) -> KubernetesSecretStore {
        KubernetesSecretStore::new(self.client(), &self.namespace)
    }

    pub fn api(&self) -> Api<Secret> {
        Api::namespaced(self.direct.clone(), &self.namespace)
    }

    /// Returns the names of the Secrets of one class.
    pub async fn names(&self, class: &str) -> Result<Vec<String>> {
        let params = ListParams::default().labels(&format!("configurator.dev/store={class}"));
        Ok(self
            .api()
            .list_metadata(&params)
            .await?
            .iter()
            .map(|secret| secret.name_any())
            .collect())
    }

    /// Returns the reads and the writes since the last call, without watches and access reviews.
    pub fn take_counts(&self) -> (usize, usize) {
        let traffic = self.traffic.send_replace(Traffic::default());
        (traffic.reads, traffic.writes)
    }

    /// Lets `passing` more writes through, and holds the following ones.
    pub fn hold_after(&self, passing: usize) {
        self.traffic
            .send_modify(|traffic| traffic.held_from = Some(traffic.writes + passing + 1));
    }

    pub async fn until_held(&self) {
        let mut changes = self.traffic.subscribe();
        changes
            .wait_for(|traffic| traffic.holds(traffic.writes))
            .await
            .map(drop)
            .unwrap();
    }

    pub fn release(&self) {
        self.traffic.send_modify(|traffic| traffic.held_from = None);
    }

    /// Drops an operation when it has sent `writes` writes and attempts another. Returns `None` in that case.
    pub async fn crash_after<T>(
        &self,
        writes: usize,
        operation: impl Future<Output = T>,
    ) -> Option<T> {
        self.hold_after(writes);
        tokio::select! {
            result = operation => Some(result),
            () = self.until_held() => None,
        }
    }

    pub fn set_watches(&self, watches: Watches) {
        self.faults.send_modify(|faults| faults.watches = watches);
    }

    pub fn hide_events_of(&self, id: &str) {
        let text = format!(r#""configurator.dev/id":"{id}""#);
        self.faults.send_modify(|faults| faults.hidden = Some(text));
    }

    /// Answers each creation with 504 after the server has executed it.
    pub fn lose_responses(&self) {
        self.faults
            .send_modify(|faults| faults.loses_creations = true);
    }

    pub fn fill_quota(&self) {
        self.faults
            .send_modify(|faults| faults.is_quota_full = true);
    }

    fn client(&self) -> Client {
        let (direct, counted, faults) = (
            self.direct.clone(),
            self.counted_client(),
            self.faults.clone(),
        );
        let send = tower::service_fn(move |request: Request<Body>| {
            let (direct, counted, faults) = (direct.clone(), counted.clone(), faults.subscribe());
            async move {
                let uri = request.uri().to_string();
                let response = if uri.contains("watch=true") {
                    return Ok(direct
                        .send(request)
                        .await?
                        .map(|body| disturbed(body, faults)));
                } else if !uri.contains("/secrets") {
                    direct.send(request).await?
                } else if request.method() == Method::POST && faults.borrow().is_quota_full {
                    Response::builder()
                        .status(403)
                        .body(Body::from(b"exceeded quota".to_vec()))?
                } else if request.method() == Method::POST && faults.borrow().loses_creations {
                    counted.send(request).await?;
                    Response::builder().status(504).body(Body::empty())?
                } else {
                    counted.send(request).await?
                };
                Ok::<_, BoxError>(response.map(Body::boxed_unsync))
            }
        });
        Client::new(send, "default")
    }

    fn counted_client(&self) -> Client {
        let (direct, traffic) = (self.direct.clone(), self.traffic.clone());
        let send = tower::service_fn(move |request: Request<Body>| {
            let mut number = 0;
            traffic.send_modify(|traffic| {
                if request.method() == Method::GET {
                    traffic.reads += 1;
                } else {
                    traffic.writes += 1;
                    number = traffic.writes;
                }
            });
            let (direct, mut changes) = (direct.clone(), traffic.subscribe());
            async move {
                changes
                    .wait_for(|traffic| !traffic.holds(number))
                    .await
                    .map(drop)?;
                direct.send(request).await.map_err(BoxError::from)
            }
        });
        Client::new(send, "default")
    }
}

/// Applies the faults to the events of a watch.
fn disturbed(body: Body, faults: watch::Receiver<Faults>) -> UnsyncBoxBody<Bytes, kube::Error> {
    let is_spared = faults.borrow().watches == Watches::Silent;
    let chunks = stream::unfold(
        Some((body.into_data_stream(), faults)),
        move |state| async move {
            let (mut body, mut faults) = state?;
            loop {
                let Faults {
                    watches, hidden, ..
                } = faults.borrow_and_update().clone();
                if let Watches::Failing(code) = watches {
                    let event =
                        json!({"type": "ERROR", "object": {"status": "Failure", "code": code}});
                    return Some((format!("{event}\n"), None));
                }
                let chunk = tokio::select! {
                    biased;
                    Ok(()) = faults.changed() => continue,
                    chunk = body.next(), if is_spared || watches == Watches::Open => chunk?.ok()?,
                    else => return None,
                };
                let lines = str::from_utf8(&chunk).unwrap().split_inclusive('\n');
                let shown =
                    lines.filter(|line| hidden.as_ref().is_none_or(|text| !line.contains(text)));
                return Some((shown.collect(), Some((body, faults))));
            }
        },
    );
    StreamBody::new(chunks.map(|text| Ok(Frame::data(text.into())))).boxed_unsync()
}

impl Traffic {
    fn holds(&self, write: usize) -> bool {
        self.held_from.is_some_and(|first| write >= first)
    }
}

pub fn put(key: &str, value: &str) -> Vec<Write> {
    vec![Write::Put(key.to_owned(), value.to_owned())]
}
