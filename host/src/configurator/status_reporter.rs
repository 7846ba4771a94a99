//! Writes the status of a Configurator. Each host writes its own entry, and one host writes the combined status.

use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::describe_error;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::{Configurator, HostStatus};
use configurator_tasks::clock::SharedClock;
use configurator_tasks::liveness::Heartbeat;
use configurator_tasks::{Tasks, in_background};
use futures::future::BoxFuture;
use kube::{Client, ResourceExt as _};
use tokio::sync::watch;

use super::status::{self, ObservedState, PublishedStatus, transitions};
use crate::host_context::HostContext;
use crate::shards::{ConfiguratorClaim, Shards};
use crate::telemetry::metrics::{Duty, Metrics, Series};
use crate::watching::mailbox::take_output;

/// The delay before a scheduled status write.
const INTERVAL: Duration = Duration::from_secs(1);
/// The delay before the host retries a failed write.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// The status entries of the hosts that share the objects.
pub type HostStatuses = watch::Receiver<Vec<HostStatus>>;

pub(crate) enum StatusEvent {
    /// The status entry of a host has changed.
    HostsChanged,
    /// A write has ended.
    Written,
}

/// Schedules the writes, and runs one at a time in the background.
pub(crate) struct StatusReporter {
    writer: Writer,
    metrics: Arc<Metrics>,
    /// Reports a write that hangs to the liveness check.
    heartbeat: Arc<Heartbeat>,
    /// The write in progress, which returns the next state of the writer.
    writing: Option<BoxFuture<'static, Writer>>,
    due: Option<Timestamp>,
}

#[derive(Clone)]
struct Writer {
    series: Series,
    client: Client,
    clock: SharedClock,
    shards: Option<Arc<Shards>>,
    claim: Option<ConfiguratorClaim>,
    key: ObjectRef,
    uid: String,
    host_statuses: HostStatuses,
    /// The last published combined status. `None` after a failed write, which may have taken effect.
    written: Option<PublishedStatus>,
    /// The last published entry of this host. After a failed write it is empty, so that the host writes or removes it again.
    host_entry: Option<Box<HostStatus>>,
    /// The time of the next attempt after a failed write.
    retry_at: Option<Timestamp>,
    /// True if the server has refused a write of this attempt.
    is_forbidden: bool,
}

impl StatusReporter {
    pub(crate) fn new(
        host: &HostContext,
        tasks: &Tasks,
        configurator: &Configurator,
        host_statuses: HostStatuses,
        claim: Option<ConfiguratorClaim>,
        series: Series,
    ) -> Self {
        let writer = Writer {
            series,
            client: host.client.clone(),
            clock: host.clock.clone(),
            shards: host.shards.clone(),
            claim,
            key: configurator.key(),
            uid: configurator.uid().unwrap_or_default(),
            host_statuses,
            written: configurator.status.as_ref().map(PublishedStatus::new),
            host_entry: None,
            retry_at: None,
            is_forbidden: false,
        };
        let name = format!("the reconciler of {}", writer.key);
        Self {
            heartbeat: Arc::new(tasks.liveness().heartbeat(name)),
            writer,
            metrics: host.metrics.clone(),
            writing: None,
            due: None,
        }
    }

    /// Returns when the next status write is due.
    pub(crate) fn due(&self) -> Option<Timestamp> {
        self.due.filter(|_| self.writing.is_none())
    }

    /// Schedules a status write. Further changes within the interval join the same write.
    pub(crate) fn schedule_write(&mut self) {
        self.due
            .get_or_insert(self.writer.clock.now().after(INTERVAL));
    }

    pub(crate) async fn next(&mut self) -> StatusEvent {
        let writer = tokio::select! {
            biased;
            writer = take_output(&mut self.writing) => writer,
            Ok(()) = self.writer.host_statuses.changed() => return StatusEvent::HostsChanged,
        };
        self.on_written(writer);
        StatusEvent::Written
    }

    pub(crate) fn is_status_writer(&self) -> bool {
        self.writer.is_status_writer()
    }

    /// Returns whether this host and the `others` account for all shards.
    pub(crate) fn covers_all_shards(&self, others: &[HostStatus]) -> bool {
        self.writer.shards.as_ref().is_none_or(|shards| {
            let elsewhere: usize = others.iter().map(|host| usize::from(host.shards)).sum();
            shards.held().len() + elsewhere >= usize::from(shards.shard_count())
        })
    }

    pub(crate) fn other_hosts(&self) -> Vec<HostStatus> {
        self.writer.other_hosts()
    }

    /// Starts a write. If one is in progress, the next one is due as soon as it ends.
    pub(crate) fn publish(&mut self, configurator: Arc<Configurator>, state: &ObservedState) {
        self.due = self.writing.is_some().then(|| self.writer.clock.now());
        if self.writing.is_none() {
            let (mut writer, state) = (self.writer.clone(), state.clone());
            let heartbeat = self.heartbeat.clone();
            self.writing = Some(in_background(Box::pin(async move {
                heartbeat.step(writer.publish(&configurator, &state)).await;
                writer
            })));
        }
    }

    /// Waits for the write in progress.
    pub(crate) async fn finish_write(&mut self) {
        if let Some(writing) = self.writing.take() {
            let writer = writing.await;
            self.on_written(writer);
        }
    }

    /// Removes this host's entry, after any write that could restore it.
    pub(crate) async fn remove_host_entry(&mut self) {
        self.finish_write().await;
        self.writer.remove_host_entry().await;
        self.due = self.writer.retry_at.take();
        self.writer.is_forbidden = false;
    }

    fn on_written(&mut self, writer: Writer) {
        (self.writer.written, self.writer.host_entry) = (writer.written, writer.host_entry);
        self.due = writer.retry_at.or(self.due);
        let duty = Duty::WriteStatus(writer.key);
        match writer.retry_at {
            Some(_) => self.metrics.duty_failed(duty, writer.is_forbidden),
            None => self.metrics.duty_done(&duty),
        }
    }
}

impl Drop for StatusReporter {
    fn drop(&mut self) {
        self.metrics.claim_settled(&self.writer.key);
        self.metrics
            .duty_done(&Duty::WriteStatus(self.writer.key.clone()));
    }
}

impl Writer {
    /// Returns whether this host writes the combined status. If hosts share the objects, one host of the group that claimed the
    /// Configurator writes it. Without sharding, returns true.
    fn is_status_writer(&self) -> bool {
        let claim = self.claim.as_ref();
        claim.is_none_or(|claim| claim.holds_shard_of(&self.uid))
    }

    /// Returns the status entries of the other running hosts.
    fn other_hosts(&self) -> Vec<HostStatus> {
        let Some(shards) = &self.shards else {
            return Vec::new();
        };
        let (_, others) = self.departed_and_live_hosts(shards);
        others
    }

    /// Returns the status entries of the other hosts in two lists: hosts that have left the group, and running hosts.
    fn departed_and_live_hosts(&self, shards: &Shards) -> (Vec<HostStatus>, Vec<HostStatus>) {
        let members = shards.members();
        let host_statuses = self.host_statuses.borrow();
        host_statuses
            .iter()
            .filter(|host| host.name != shards.identity())
            .cloned()
            .partition(|host| !members.contains(&host.name))
    }

    /// Writes the status if it has changed, and schedules a retry if the write fails. `configurator` is the newest known version of the
    /// resource.
    async fn publish(&mut self, configurator: &Configurator, state: &ObservedState) {
        self.series.modules([
            ("stable", state.running.as_ref().map(|(_, digest)| digest)),
            ("canary", state.canary.as_ref().map(|canary| &canary.digest)),
            (
                "rolled_back",
                state.rolled_back.as_ref().map(|canary| &canary.digest),
            ),
        ]);
        if self.claim.as_ref().is_some_and(|claim| !claim.is_open()) {
            self.series.conditions(&[]);
            return self.remove_host_entry().await;
        }
        if let Some(shards) = self.shards.clone().filter(|_| !state.is_deleting) {
            self.publish_host_entry(&shards, state).await;
        }
        if !self.is_status_writer() {
            self.written = None;
            self.series.conditions(&[]);
            return;
        }
        let others = self.other_hosts();
        let now = self.clock.now();
        let status = match &self.written {
            Some(written) => status::status_of(state, &others, written.transitions(), now),
            None => {
                let before = configurator.status.as_ref().map(transitions);
                status::status_of(state, &others, &before.unwrap_or_default(), now)
            }
        };
        self.series.conditions(&status.conditions);
        if self
            .written
            .as_ref()
            .is_some_and(|written| written.matches(&status))
        {
            return;
        }
        match status::write(&self.client, &self.key, &status).await {
            Ok(()) => self.written = Some(PublishedStatus::new(&status)),
            Err(error) => {
                self.written = None;
                self.on_write_error(&error);
            }
        }
    }

    /// Writes this host's entry, and removes the entries of hosts that have left the group.
    async fn publish_host_entry(&mut self, shards: &Shards, state: &ObservedState) {
        let held = u16::try_from(shards.held().len()).unwrap_or(u16::MAX);
        let host_entry =
            status::host_status(state, shards.identity(), held, self.other_hosts().len() + 1);
        // The others would remove the entry of a host that has not joined yet.
        let has_joined = self.host_entry.is_some() || shards.members().contains(shards.identity());
        if has_joined && self.host_entry.as_deref() != Some(&host_entry) {
            match status::write_host(
                &self.client,
                &self.key,
                shards.identity(),
                Some(&host_entry),
            )
            .await
            {
                Ok(()) => self.host_entry = Some(Box::new(host_entry)),
                Err(error) => self.on_entry_error(&error),
            }
        }
        if !self.is_status_writer() {
            return;
        }
        let (gone, _) = self.departed_and_live_hosts(shards);
        for host in gone {
            if let Err(error) = status::write_host(&self.client, &self.key, &host.name, None).await
            {
                self.on_write_error(&error);
            }
        }
    }

    /// Removes this host's entry. If the write fails, another host eventually removes the entry.
    async fn remove_host_entry(&mut self) {
        let (Some(shards), true) = (&self.shards, self.host_entry.is_some()) else {
            return;
        };
        match status::write_host(&self.client, &self.key, shards.identity(), None).await {
            Ok(()) => self.host_entry = None,
            Err(error) => self.on_entry_error(&error),
        }
    }

    fn on_entry_error(&mut self, error: &kube::Error) {
        self.host_entry = Some(Box::default());
        self.on_write_error(error);
    }

    fn on_write_error(&mut self, error: &kube::Error) {
        tracing::warn!(configurator = %self.key, error = %describe_error(error), "the status could not be written");
        self.is_forbidden |= matches!(error, kube::Error::Api(status) if status.code == 403);
        self.retry_at = Some(self.clock.now().after(RETRY_DELAY));
    }
}
