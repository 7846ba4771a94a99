//! A store's connection to the API, on which a test counts, delays and cuts requests.

use std::sync::Arc;

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_host::sinks::configstore::{EmbeddedConfigStore, KubernetesRecordStore};
use configurator_host::sinks::secretstore::KubernetesSecretStore;
use http::{Method, Request};
use k8s_openapi::api::core::v1::Secret;
use kube::api::ListParams;
use kube::client::Body;
use kube::{Api, Client, ResourceExt as _};
use tokio::sync::watch;
use tower::BoxError;

use crate::sink_conformance::fixture::Stores;

pub struct Wire {
    /// A client that bypasses the wire.
    pub direct: Client,
    pub namespace: String,
    traffic: watch::Sender<Traffic>,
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

    /// Returns the reads and the writes since the last call.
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

    fn client(&self) -> Client {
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

impl Traffic {
    fn holds(&self, write: usize) -> bool {
        self.held_from.is_some_and(|first| write >= first)
    }
}

pub fn put(key: &str, value: &str) -> Vec<Write> {
    vec![Write::Put(key.to_owned(), value.to_owned())]
}
