//! The requests that the servers logged for the host.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use configurator_tests::controlplane::{ConnectionInfo, RESPONSE_TIMEOUT};
use etcd_client::{EventType, WatchOptions};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Scene, revision};

/// A host's activity according to the servers' logs.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Activity {
    /// The number of requests to the API, including those that the proxy refused.
    pub kubernetes: usize,
    /// The number of requests to Vault, including those that the proxy refused.
    pub vault: usize,
    /// The number of transactions that etcd received, both reads and writes.
    pub etcd_requests: usize,
    /// The number of transactions that changed the config store.
    pub transactions: usize,
    /// The successful changes, with the number of times that the host sent each one.
    pub changes: BTreeMap<String, usize>,
}

impl Scene {
    /// Returns how often the host has listed its Pods, streamed or paged, according to the audit log.
    pub fn lists(&self) -> Result<usize> {
        let events = audit_events(&self.info.kubernetes.audit)?;
        let is_streamed = |event: &Value| {
            let uri = event["requestURI"].as_str().unwrap_or_default();
            event["stage"] == "ResponseStarted" && uri.contains("sendInitialEvents=true")
        };
        let is_list = |event: &&Value| {
            event["userAgent"] == self.name.as_str()
                && event["objectRef"]["resource"] == "pods"
                && (event["verb"] == "list" || is_streamed(event))
        };
        Ok(events.iter().filter(is_list).count())
    }

    /// Returns how many of the host's requests got this status, according to the audit log.
    pub fn responses_with_status(&self, status: u16) -> Result<usize> {
        let events = audit_events(&self.info.kubernetes.audit)?;
        let matches = |event: &&Value| {
            event["userAgent"] == self.name.as_str() && event["responseStatus"]["code"] == status
        };
        Ok(events.iter().filter(matches).count())
    }

    /// Returns the host's activity according to the servers' logs.
    pub async fn activity(&self) -> Result<Activity> {
        let mut changes = BTreeMap::new();
        let mut kubernetes = self.kubernetes.refused();
        for event in audit_events(&self.info.kubernetes.audit)? {
            let is_watch = event["verb"] == "watch";
            let stage = if is_watch {
                "ResponseStarted"
            } else {
                "ResponseComplete"
            };
            if event["userAgent"] != self.name.as_str() || event["stage"] != stage {
                continue;
            }
            kubernetes += 1;
            let is_change = ["create", "update", "patch", "delete"]
                .iter()
                .any(|verb| event["verb"] == *verb);
            let code = event["responseStatus"]["code"].as_u64().unwrap_or_default();
            // The host writes statuses and Events itself, so they do not count.
            let is_from_run = event["objectRef"]["resource"] == "configmaps";
            if is_change && is_from_run && code < 300 {
                let change = format!(
                    "{} {} {}",
                    event["verb"], event["requestURI"], event["requestObject"]
                );
                *changes.entry(self.normalize(&change)).or_default() += 1;
            }
        }
        let mut vault = self.vault.refused();
        for event in audit_events(&self.info.vault.audit)? {
            let request = &event["request"];
            let is_from_host = request["client_token"] != self.info.vault.token.as_str()
                && event.to_string().contains(&self.name);
            if event["type"] != "response" || !is_from_host {
                continue;
            }
            vault += 1;
            let path = request["path"].as_str().unwrap_or_default();
            let is_change = path.starts_with("secret/") && request["operation"] != "read";
            if is_change && event["error"].is_null() {
                let change = format!(
                    "vault {} {path} {}",
                    request["operation"], request["data"]["options"]
                );
                *changes.entry(self.normalize(&change)).or_default() += 1;
            }
        }
        let etcd_requests = etcd_requests(&self.info).await?;
        let etcd_requests = etcd_requests
            .iter()
            .zip(&self.etcd_requests)
            .map(|(now, before)| {
                let now = now.unwrap_or_default();
                // The counter of a killed member restarts from zero.
                now.checked_sub(before.unwrap_or_default()).unwrap_or(now)
            });
        let etcd_requests = etcd_requests.sum();
        let transactions = self.transactions(&mut changes).await?;
        Ok(Activity {
            kubernetes,
            vault,
            etcd_requests,
            transactions,
            changes,
        })
    }

    /// Collects every change under the host's prefix from etcd's history. Returns the number of transactions that caused them.
    async fn transactions(&self, changes: &mut BTreeMap<String, usize>) -> Result<usize> {
        let mut etcd = self.etcd.clone();
        let end = revision(&mut etcd).await?;
        let last = format!("{}/end", self.name);
        let options = WatchOptions::new()
            .with_prefix()
            .with_start_revision(self.revision + 1);
        let mut watch = etcd.watch(format!("{}/", self.name), Some(options)).await?;
        etcd.put(last.as_str(), "", None).await?;
        let mut transactions = std::collections::BTreeSet::new();
        loop {
            let response = watch.message().await?.context("the watch ended")?;
            for event in response.events() {
                let pair = event.kv().context("an event without a key")?;
                if pair.key() == last.as_bytes() {
                    if pair.mod_revision() > end {
                        return Ok(transactions.len());
                    }
                    continue;
                }
                transactions.insert(pair.mod_revision());
                let key = String::from_utf8_lossy(pair.key()).into_owned();
                let value = String::from_utf8_lossy(pair.value());
                let change = match event.event_type() {
                    EventType::Put => format!("put {key} {value}"),
                    EventType::Delete => format!("delete {key}"),
                };
                *changes.entry(self.normalize(&change)).or_default() += 1;
            }
        }
    }
}

impl std::fmt::Display for Activity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{} requests to the API, {} to Vault, {} to etcd, {} etcd transactions",
            self.kubernetes, self.vault, self.etcd_requests, self.transactions
        )
    }
}

/// Reads the events of an audit log. The last line may be incomplete.
pub fn audit_events(path: &std::path::Path) -> Result<Vec<Value>> {
    let text = std::fs::read_to_string(path)?;
    Ok(text
        .lines()
        .filter_map(|line| serde_json::from_str(line).ok())
        .collect())
}

/// Returns the number of transactions that each member of the config store has received, from its metrics. Only hosts send transactions,
/// which they also use for reads. The entry of an unavailable member is `None`.
pub async fn etcd_requests(info: &ConnectionInfo) -> Result<Vec<Option<usize>>> {
    let ca = reqwest::Certificate::from_pem(&std::fs::read(&info.ca)?)?;
    let mut identity = std::fs::read(&info.store.cert)?;
    identity.extend(std::fs::read(&info.store.key)?);
    let http = reqwest::Client::builder()
        .tls_certs_only([ca])
        .identity(reqwest::Identity::from_pem(&identity)?)
        .timeout(RESPONSE_TIMEOUT)
        .no_proxy()
        .build()?;
    let mut etcd_requests = Vec::new();
    for endpoint in &info.store.endpoints {
        let Ok(response) = http.get(format!("{endpoint}/metrics")).send().await else {
            etcd_requests.push(None);
            continue;
        };
        let text = response.error_for_status()?.text().await?;
        let handled = text.lines().filter(|line| {
            line.starts_with("grpc_server_handled_total") && line.contains("grpc_method=\"Txn\"")
        });
        let counts = handled.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok());
        etcd_requests.push(Some(counts.sum::<f64>() as usize));
    }
    Ok(etcd_requests)
}
