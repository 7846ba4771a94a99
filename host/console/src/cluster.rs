//! The console's connection to the cluster: its mirrors, and the answers that no watch provides.

use std::collections::HashMap;
use std::time::Duration;

use configurator_cluster::objects;
use configurator_core::evidence::{Evidence, Server};
use futures::future::BoxFuture;
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use kube::Client;
use kube::api::ApiResource;
use kube::core::GroupVersionKind;
use kube::discovery::{self, Scope};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout};

use crate::Options;
use crate::mirror::Mirrors;
use crate::queries::commands::current_user;
use crate::queries::hosts;

/// The time for which the console reuses an answer.
const MAX_AGE: Duration = Duration::from_secs(15);
/// The maximum number of answers of one type.
const MAX_ANSWERS: usize = 4096;
/// The time for which the console reuses the Leases that it has read.
const EVIDENCE_AGE: Duration = Duration::from_secs(2);
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);
const PROBE_INTERVAL: Duration = Duration::from_secs(3);

/// Answers by question, each with its time. `None` means that no request has succeeded yet.
type Answers<T> = Mutex<HashMap<String, (Instant, Option<T>)>>;

pub(crate) struct Cluster {
    client: Client,
    pub mirrors: Mirrors,
    outage: Mutex<Option<String>>,
    user: Answers<String>,
    kinds: Answers<(ApiResource, bool)>,
    permissions: Answers<bool>,
    evidence: tokio::sync::Mutex<Option<(Instant, Evidence)>>,
}

impl Cluster {
    pub(crate) fn new(client: Client) -> Self {
        Self {
            mirrors: Mirrors::new(client.clone()),
            client,
            outage: Mutex::default(),
            user: Mutex::default(),
            kinds: Mutex::default(),
            permissions: Mutex::default(),
            evidence: tokio::sync::Mutex::default(),
        }
    }

    /// Ends idle mirrors, and probes the server while others remain. A watch alone cannot tell a quiet cluster from a dead connection.
    pub(crate) async fn maintain(&self) {
        loop {
            sleep(PROBE_INTERVAL).await;
            let outage = if self.mirrors.end_idle() {
                self.probe().await
            } else {
                None
            };
            *self.outage.lock() = outage;
        }
    }

    async fn probe(&self) -> Option<String> {
        match timeout(REQUEST_TIMEOUT, self.client.apiserver_version()).await {
            Ok(Ok(_)) => None,
            Ok(Err(kube::Error::Api(status))) if (403..500).contains(&status.code) => None,
            Ok(Err(error)) => Some(objects::describe_error(&error)),
            Err(_) => Some(format!("no response within {REQUEST_TIMEOUT:?}")),
        }
    }

    /// Returns the reason why the server is unreachable.
    pub(crate) fn outage(&self) -> Option<String> {
        self.outage.lock().clone()
    }

    /// Returns recent evidence about the hosts, and never falls back to older evidence. It polls, because a Lease expires without an event.
    pub(crate) async fn evidence(&self, options: &Options) -> Evidence {
        if options.is_snapshot {
            return Evidence {
                server: Server::Snapshot,
                ..Evidence::default()
            };
        }
        if let gap @ Some(_) = self.outage() {
            return Evidence {
                gap,
                ..Evidence::default()
            };
        }
        let mut known = self.evidence.lock().await;
        if let Some((_, evidence)) = known
            .as_ref()
            .filter(|known| known.0.elapsed() < EVIDENCE_AGE)
        {
            return evidence.clone();
        }
        let evidence = hosts::gather(&self.client, options.host_namespace.as_deref()).await;
        known.insert((Instant::now(), evidence)).1.clone()
    }

    pub(crate) async fn user(&self) -> String {
        let request = Box::pin(async { Some(current_user(&self.client).await) });
        self.ask(&self.user, String::new(), request)
            .await
            .unwrap_or_default()
    }

    /// Returns the resource of a kind, and whether it is namespaced.
    pub(crate) async fn resource(&self, kind: &GroupVersionKind) -> Option<(ApiResource, bool)> {
        let request = Box::pin(async {
            let (resource, capabilities) = discovery::pinned_kind(&self.client, kind).await.ok()?;
            Some((resource, capabilities.scope == Scope::Namespaced))
        });
        self.ask(&self.kinds, format!("{kind:?}"), request).await
    }

    /// Returns whether the user is known to have a permission.
    pub(crate) async fn allows(&self, permission: ResourceAttributes) -> bool {
        let question = format!("{permission:?}");
        let request =
            Box::pin(async move { objects::is_allowed(&self.client, permission).await.ok() });
        self.ask(&self.permissions, question, request)
            .await
            .unwrap_or(false)
    }

    /// Returns a recent answer, or sends the request. Falls back to an older answer.
    async fn ask<T: Clone>(
        &self,
        answers: &Answers<T>,
        question: String,
        request: BoxFuture<'_, Option<T>>,
    ) -> Option<T> {
        let known = answers.lock().get(&question).cloned();
        let is_recent = known
            .as_ref()
            .is_some_and(|known| known.0.elapsed() < MAX_AGE);
        let known = known.and_then(|known| known.1);
        if is_recent || self.outage().is_some() {
            return known;
        }
        let answer = timeout(REQUEST_TIMEOUT, request)
            .await
            .ok()
            .flatten()
            .or(known);
        let mut answers = answers.lock();
        if answers.len() >= MAX_ANSWERS {
            answers.clear();
        }
        answers.insert(question, (Instant::now(), answer.clone()));
        answer
    }
}
