//! A bare loop that sends the requests of the chain without a handler.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Result, ensure};
use configurator_tests::controlplane::ConnectionInfo;
use etcd_client::{
    Client as Etcd, Compare, CompareOp, GetOptions, KvClient, Txn, TxnOp, TxnOpResponse,
};
use futures::StreamExt as _;
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Node, Pod};
use kube::api::{Api, Patch, PatchParams};
use kube::runtime::watcher::{self, Event, watcher};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use super::host::Stopwatch;
use super::{CONCURRENCY, PREFIX, Timing};

/// A client that sends the same requests without a host.
#[derive(Clone)]
pub struct BareClient {
    client: Client,
    pub etcd: KvClient,
    vault: reqwest::Client,
    url: String,
    token: String,
}

impl BareClient {
    pub async fn connect(info: &ConnectionInfo) -> Result<Self> {
        let ca = std::fs::read(&info.ca)?;
        Ok(Self {
            client: info.client().await?,
            etcd: Etcd::connect(&info.store.endpoints, Some(info.etcd_tls()?))
                .await?
                .kv_client(),
            vault: reqwest::Client::builder()
                .http1_only()
                .no_proxy()
                .tls_certs_only(reqwest::Certificate::from_pem_bundle(&ca)?)
                .build()?,
            url: info.vault.url.clone(),
            token: info.vault.token.clone(),
        })
    }

    /// Watches the Pods and sends the requests for each one.
    pub async fn process_namespace(&self, namespace: &str) -> Result<Timing> {
        let stopwatch = Arc::new(Stopwatch::default());
        let permits = Arc::new(Semaphore::new(CONCURRENCY));
        let api: Api<Pod> = Api::namespaced(self.client.clone(), namespace);
        let watching = async {
            let mut events =
                std::pin::pin!(watcher(api, watcher::Config::default().streaming_lists()));
            while let Some(event) = events.next().await {
                let (Event::InitApply(pod) | Event::Apply(pod)) = event? else {
                    continue;
                };
                let permit = permits.clone().acquire_owned().await?;
                let (bare, stopwatch) = (self.clone(), stopwatch.clone());
                tokio::spawn(async move {
                    stopwatch.start();
                    match bare.run(&pod).await {
                        Ok(()) => stopwatch.end(),
                        Err(error) => eprintln!("bench: a bare run failed: {error:#}"),
                    }
                    drop(permit);
                });
            }
            anyhow::bail!("the watch ended")
        };
        tokio::select! {
            timing = stopwatch.timing() => timing,
            ended = watching => ended,
        }
    }

    async fn run(&self, pod: &Pod) -> Result<()> {
        let (namespace, name) = (pod.namespace().unwrap_or_default(), pod.name_any());
        let uid = pod.uid().unwrap_or_default();
        let keys = Keys::for_pod(&namespace, &name);
        // Send the reads concurrently.
        let nodes: Api<Node> = Api::all(self.client.clone());
        let namespaces: Api<Namespace> = Api::all(self.client.clone());
        let jobs: Api<Job> = Api::namespaced(self.client.clone(), &namespace);
        let node_name = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref());
        let (namespace_object, node, job, entry) = tokio::join!(
            namespaces.get(&namespace),
            nodes.get(node_name.unwrap_or_default()),
            jobs.get("web"),
            self.read(vec![TxnOp::get(keys.entry.as_str(), None)]),
        );
        ensure!(entry?.revisions.is_empty(), "the entry already exists");
        let mut config = BTreeMap::new();
        for layer in [
            namespace_object?.metadata.annotations,
            node?.metadata.annotations,
            job?.metadata.annotations,
            pod.metadata.annotations.clone(),
        ] {
            for (key, value) in layer.unwrap_or_default() {
                if let Some(key) = key.strip_prefix(PREFIX) {
                    config.insert(key.to_owned(), value);
                }
            }
        }
        // Write the ledger record before the first side effect.
        let record = json!({"namespace": namespace, "name": name}).to_string();
        let record = TxnOp::put(format!("bare/ledger/{uid}"), record, None);
        self.etcd.clone().txn(Txn::new().and_then([record])).await?;
        // Send the writes concurrently.
        let (stored, secret, config_map) = tokio::join!(
            self.store(&keys, &uid, &config),
            self.secret(&namespace, &name),
            self.config_map(&namespace, &name, &uid, &config),
        );
        stored?;
        secret?;
        config_map
    }

    async fn read(&self, reads: Vec<TxnOp>) -> Result<Snapshot> {
        let reply = self.etcd.clone().txn(Txn::new().and_then(reads)).await?;
        let mut revisions = BTreeMap::new();
        for response in reply.op_responses() {
            if let TxnOpResponse::Get(found) = response {
                for pair in found.kvs() {
                    revisions.insert(pair.key_str()?.to_owned(), pair.mod_revision());
                }
            }
        }
        let revision = reply.header().map_or(0, |header| header.revision());
        Ok(Snapshot {
            revisions,
            revision,
        })
    }

    /// Writes in one transaction, which succeeds only if none of the keys it read have changed.
    async fn store(&self, keys: &Keys, uid: &str, config: &BTreeMap<String, String>) -> Result<()> {
        let limit = i64::try_from(config.len())? + 3;
        let layer = GetOptions::new().with_prefix().with_limit(limit);
        let mut single = vec![keys.entry.clone(), keys.index.clone(), keys.leaf.clone()];
        single.extend(config.keys().map(|key| format!("{}{key}", keys.app_conf)));
        let mut reads = vec![TxnOp::get(keys.app_conf.as_str(), Some(layer))];
        reads.extend(single.iter().map(|key| TxnOp::get(key.as_str(), None)));
        let snapshot = self.read(reads.clone()).await?;
        let mut conditions: Vec<Compare> = single
            .iter()
            .map(|key| {
                let revision = snapshot.revisions.get(key).copied().unwrap_or_default();
                Compare::mod_revision(key.as_str(), CompareOp::Equal, revision)
            })
            .collect();
        let unchanged = Compare::mod_revision(
            keys.app_conf.as_str(),
            CompareOp::Less,
            snapshot.revision + 1,
        );
        conditions.push(unchanged.with_prefix());
        let sources: BTreeMap<&String, &str> = config.keys().map(|key| (key, "pod")).collect();
        let value = json!({"config": config, "from": sources, "index": keys.index}).to_string();
        let entry = json!({"uid": uid, "value": value}).to_string();
        let mut writes = vec![
            TxnOp::put(keys.entry.as_str(), entry, None),
            TxnOp::put(keys.leaf.as_str(), "{}", None),
        ];
        if !snapshot.revisions.contains_key(&keys.index) {
            writes.push(TxnOp::put(keys.index.as_str(), "{}", None));
        }
        for (key, value) in config {
            writes.push(TxnOp::put(
                format!("{}{key}", keys.app_conf),
                value.as_str(),
                None,
            ));
        }
        let txn = Txn::new().when(conditions).and_then(writes).or_else(reads);
        let reply = self.etcd.clone().txn(txn).await?;
        if !reply.succeeded() {
            // Another Pod created the index first. Retry, as the host does.
            return Box::pin(self.store(keys, uid, config)).await;
        }
        Ok(())
    }

    /// Creates a secret if it does not exist.
    async fn secret(&self, namespace: &str, name: &str) -> Result<()> {
        let url = format!("{}/v1/secret/data/bare-{namespace}.{name}", self.url);
        let token = ("X-Vault-Token", self.token.as_str());
        let found = self.vault.get(&url).header(token.0, token.1).send().await?;
        ensure!(
            found.status() == 404,
            "the secret already exists: {}",
            found.status()
        );
        let _: Value = serde_json::from_slice(&found.bytes().await?)?;
        let value = json!("0123456789012345678901234567890123456789012").to_string();
        let body = json!({"options": {"cas": 0}, "data": {"json": value}}).to_string();
        let written = self
            .vault
            .post(&url)
            .header(token.0, token.1)
            .header("Content-Type", "application/json")
            .body(body)
            .send()
            .await?;
        ensure!(written.status().is_success(), "{}", written.status());
        let _: Value = serde_json::from_slice(&written.bytes().await?)?;
        Ok(())
    }

    async fn config_map(
        &self,
        namespace: &str,
        name: &str,
        uid: &str,
        config: &BTreeMap<String, String>,
    ) -> Result<()> {
        let config_map_name = format!("{name}-config");
        let body = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {
                "namespace": namespace, "name": config_map_name,
                "labels": {"app.kubernetes.io/managed-by": "bare"},
                "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": name, "uid": uid}],
            },
            "data": config,
        });
        let api: Api<ConfigMap> = Api::namespaced(self.client.clone(), namespace);
        api.patch(
            &config_map_name,
            &PatchParams::apply("bare"),
            &Patch::Apply(&body),
        )
        .await?;
        Ok(())
    }
}

/// The etcd keys of a Pod.
struct Keys {
    entry: String,
    /// The key prefix of the Pod's application settings.
    app_conf: String,
    index: String,
    leaf: String,
}

impl Keys {
    fn for_pod(namespace: &str, name: &str) -> Self {
        let index = format!("bare/two/pods.{namespace}.Job.web");
        Self {
            entry: format!("bare/resources/pod/{namespace}/{name}"),
            app_conf: format!("bare/appconf/{namespace}/{name}/"),
            leaf: format!("{index}/{name}"),
            index,
        }
    }
}

/// A snapshot at one revision, with the revision at which each key was last written.
struct Snapshot {
    revisions: BTreeMap<String, i64>,
    revision: i64,
}
