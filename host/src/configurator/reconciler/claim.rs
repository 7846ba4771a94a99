//! Claims the Configurator for the group of this host.
//!
//! A *claim* is a Lease that records which group of hosts runs a Configurator.

use configurator_core::time::Timestamp;
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use kube::ResourceExt as _;

use super::Reconciler;
use crate::shards::{ClaimFault, ConfiguratorClaim};
use crate::telemetry::metrics::{Duty, HostProblem};
use crate::telemetry::observer::Notice;
use crate::watching::mailbox::take_output;

#[derive(Default)]
pub(super) struct Claim {
    /// `None` if sharding is disabled.
    handle: Option<ConfiguratorClaim>,
    attempt: Option<BoxFuture<'static, Result<(), ClaimFault>>>,
    retry_at: Option<Timestamp>,
    /// The error of the last attempt. The reconciler logs a repeated error only once.
    last_error: Option<String>,
}

impl Claim {
    pub(super) fn new(handle: Option<ConfiguratorClaim>) -> Self {
        Self {
            handle,
            ..Self::default()
        }
    }

    pub(super) fn handle(&self) -> Option<ConfiguratorClaim> {
        self.handle.clone()
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        self.retry_at
    }

    pub(super) async fn next(&mut self) -> Result<(), ClaimFault> {
        take_output(&mut self.attempt).await
    }
}

impl Reconciler {
    /// Starts a claim attempt if one is due. An attempt is due at startup, and when the host gains its first shard.
    pub(super) fn claim_if_due(&mut self) {
        let is_due = self
            .claim
            .handle
            .as_ref()
            .is_some_and(ConfiguratorClaim::is_due);
        if is_due && self.claim.retry_at.is_none() {
            self.try_claim();
        }
    }

    /// Starts a claim attempt, unless one is in progress.
    pub(super) fn try_claim(&mut self) {
        self.claim.retry_at = None;
        let (Some(claim), Some(claims)) = (&self.claim.handle, &self.host.claims) else {
            return;
        };
        if self.claim.attempt.is_some() {
            return;
        }
        let (claim, claims) = (claim.clone(), claims.clone());
        let resource = self.desired.borrow().clone();
        let claiming = async move {
            let uid = resource.uid().unwrap_or_default();
            claims.claim(&claim, &resource.key(), &uid).await
        };
        self.claim.attempt = Some(in_background(claiming.boxed()));
    }

    /// Handles the end of an attempt. After a failure, schedules the next one.
    pub(super) fn on_claimed(&mut self, claimed: Result<(), ClaimFault>) {
        let key = self.desired.borrow().key();
        match claimed.as_ref().err().and_then(ClaimFault::problem) {
            Some(problem) => self.host.metrics.duty_failed(
                Duty::Claim(key.clone(), problem),
                problem == HostProblem::LeasesForbidden,
            ),
            None => self.host.metrics.claim_settled(&key),
        }
        let Err(fault) = claimed else {
            self.claim.last_error = None;
            // The host may have lost and gained shards meanwhile.
            return self.claim_if_due();
        };
        if let Some(claims) = &self.host.claims {
            self.claim.retry_at = Some(self.host.clock.now().after(claims.interval()));
        }
        let message = fault.to_string();
        if self.claim.last_error.as_ref() == Some(&message) {
            return;
        }
        match fault {
            ClaimFault::HeldByOtherGroup(_) => {
                tracing::info!(configurator = %key, "{message}; this host waits until they release it");
            }
            ClaimFault::Api(_) | ClaimFault::Store(_) => {
                tracing::warn!(configurator = %key, "{message}; the host retries");
            }
        }
        let notice = Notice::Waiting {
            message: message.clone(),
        };
        self.announce(&notice);
        self.claim.last_error = Some(message);
    }

    /// Ends the runs of a Configurator that has left the scope of this host, then releases the claim.
    pub(super) async fn leave(mut self: Box<Self>) {
        let resource = self.desired.borrow().clone();
        let key = resource.key();
        if let Some(worker) = self.worker.take() {
            worker.stop().await;
        }
        self.status_reporter.remove_host_entry().await;
        let uid = resource.uid().unwrap_or_default();
        self.release_claim(&uid).await;
        self.announce(&Notice::Stopped);
        tracing::info!(configurator = %key, "stopped: the Configurator is no longer in the scope of this host");
    }

    /// Removes this host from the claim. Retries until it succeeds or the host drains. A drained host has no Leases, so other groups do not
    /// wait for it.
    pub(super) async fn release_claim(&mut self, uid: &str) {
        if let Some(claiming) = self.claim.attempt.take() {
            // Wait for the attempt, so that it cannot add the host to the claim after the release.
            let _ = claiming.await;
        }
        let (Some(claim), Some(claims)) = (&self.claim.handle, &self.host.claims) else {
            return;
        };
        let drain = self.tasks.drain_token();
        while let Err(fault) = claims.release(claim, uid).await {
            let key = self.desired.borrow().key();
            tracing::warn!(configurator = %key, %fault, "the claim could not be released; the host retries");
            tokio::select! {
                biased;
                () = drain.cancelled() => return,
                () = self.host.clock.sleep(claims.interval()) => {}
            }
        }
    }
}
