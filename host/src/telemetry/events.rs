//! Kubernetes Events about watched objects and Configurators.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::configurator::Configurator;
use configurator_core::request::{ObjectRef, api_version};
use configurator_resource::kind_of;
use configurator_tasks::clock::SharedClock;
use k8s_openapi::api::core::v1::ObjectReference;
use kube::Client;
use tokio::sync::mpsc;

use crate::telemetry::metrics::Metrics;
use crate::telemetry::redaction::{Reach, Redact, Redacted, Redactor};

mod recorder;

/// The capacity of the Event queue. The publisher drops and counts further Events.
pub const QUEUE_CAPACITY: usize = 1024;
/// The number of queued Events that ends a delay early, so that the delay cannot fill the queue.
const MAX_DELAYED: usize = 64;
/// The longest note that the API accepts, in bytes.
const MAX_NOTE: usize = 1024;
/// The longest action that the API server accepts, in bytes.
const MAX_ACTION: usize = 128;
/// The action for Events that concern no specific action.
pub(crate) const CONFIGURE: &str = "Configure";

/// An object that an Event is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subject {
    /// The API version, such as `apps/v1`.
    pub api_version: String,
    /// The kind.
    pub kind: String,
    /// The object's namespace and name.
    pub key: ObjectRef,
    /// The object's UID.
    pub uid: String,
}

impl Subject {
    /// Returns the subject for an object that the Configurator watches.
    #[must_use]
    pub fn watched(configurator: &Configurator, key: &ObjectRef, uid: &str) -> Self {
        let watch = &configurator.watch;
        Self {
            api_version: api_version(&watch.group, &watch.version),
            kind: watch.kind.clone(),
            key: key.clone(),
            uid: uid.to_owned(),
        }
    }

    /// Returns the subject for a Configurator itself.
    #[must_use]
    pub fn configurator(key: &ObjectRef, uid: &str) -> Self {
        let kind = kind_of(key);
        Self {
            api_version: kind.api_version,
            kind: kind.kind,
            key: key.clone(),
            uid: uid.to_owned(),
        }
    }

    /// Returns the subject for a Namespace. Its Events are stored outside it, and so outlast it.
    pub(crate) fn namespace(name: &str, uid: String) -> Self {
        Self {
            api_version: "v1".to_owned(),
            kind: "Namespace".to_owned(),
            key: ObjectRef::cluster_scoped(name),
            uid,
        }
    }

    fn reference(&self) -> ObjectReference {
        ObjectReference {
            api_version: Some(self.api_version.clone()),
            kind: Some(self.kind.clone()),
            name: Some(self.key.name.clone()),
            namespace: (!self.key.namespace.is_empty()).then(|| self.key.namespace.clone()),
            uid: Some(self.uid.clone()),
            ..ObjectReference::default()
        }
    }
}

/// An Event that the host publishes. It holds no secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostEvent {
    /// The object that the Event is about.
    pub subject: Subject,
    /// True if the Event is a warning.
    pub is_warning: bool,
    /// The reason, as one CamelCase word.
    pub reason: String,
    /// The action taken, or its target. Events with the same subject, reason and action form one series, which keeps the first message. The
    /// host truncates the action to 128 bytes.
    pub action: String,
    /// The human-readable message. The host truncates it to 1,024 bytes.
    pub message: String,
}

impl HostEvent {
    /// Creates a normal Event.
    pub(crate) fn normal(subject: Subject, reason: &str, action: String, message: String) -> Self {
        Self {
            subject,
            is_warning: false,
            reason: reason.to_owned(),
            action,
            message,
        }
    }

    /// Lets the Event join only a series with the same message.
    pub(crate) fn distinct(self) -> Self {
        Self {
            action: format!(
                "{CONFIGURE} {:x}",
                configurator_cluster::objects::hash(&self.message)
            ),
            ..self
        }
    }

    /// Creates a warning Event.
    #[must_use]
    pub fn warning(subject: Subject, reason: &str, message: String) -> Self {
        Self {
            subject,
            is_warning: true,
            reason: reason.to_owned(),
            action: CONFIGURE.to_owned(),
            message,
        }
    }
}

impl Redact for HostEvent {
    fn redact(&mut self, redactor: &Redactor) {
        let Self {
            subject,
            reason,
            action,
            message,
            is_warning: _,
        } = self;
        let visible = subject.key.to_string();
        redactor.message(Reach::Statuses, reason, "");
        redactor.message(Reach::Messages, action, &visible);
        redactor.message(Reach::Messages, message, &visible);
    }
}

/// The publisher of code that can see secrets.
#[derive(Clone)]
pub(crate) struct RunPublisher {
    queue: mpsc::Sender<AttributedEvent>,
    author: Option<Arc<Subject>>,
    metrics: Arc<Metrics>,
}

impl RunPublisher {
    pub(crate) fn emit(&self, event: Redacted<HostEvent>) {
        self.send(event.into_inner());
    }

    fn send(&self, event: HostEvent) {
        if self.queue.try_send((event, self.author.clone())).is_err() {
            self.metrics.event_dropped();
        }
    }
}

/// Publishes Events without blocking the caller.
#[derive(Clone)]
pub struct Publisher(RunPublisher);

/// An Event, and the Configurator that caused it.
pub(crate) type AttributedEvent = (HostEvent, Option<Arc<Subject>>);

impl Publisher {
    /// Creates a publisher, and the queue that [`drain`] reads.
    pub(crate) fn new(metrics: Arc<Metrics>) -> (Self, mpsc::Receiver<AttributedEvent>) {
        let (queue, events) = mpsc::channel(QUEUE_CAPACITY);
        let publisher = RunPublisher {
            queue,
            author: None,
            metrics,
        };
        (Self(publisher), events)
    }

    pub(crate) const fn for_runs(&self) -> &RunPublisher {
        &self.0
    }

    /// Queues the Event. If the queue is full, drops the Event and counts it.
    pub fn publish(&self, event: HostEvent) {
        self.0.send(event);
    }

    /// Returns a publisher whose Events name this Configurator in `related`.
    pub(crate) fn of(&self, configurator: &Configurator) -> Self {
        let author = Subject::configurator(&configurator.key, &configurator.uid);
        Self(RunPublisher {
            author: Some(Arc::new(author)),
            ..self.0.clone()
        })
    }
}

/// Publishes queued Events until every [`Publisher`] is dropped. Logs and discards an Event that it cannot publish. Each Event waits up to
/// `delay` so that later Events can join its batch.
pub(crate) async fn drain(
    client: Client,
    clock: SharedClock,
    mut events: mpsc::Receiver<AttributedEvent>,
    delay: Duration,
) {
    let mut recorder = recorder::Recorder::new(client, clock);
    while let Some(batch) = next_batch(&mut events, delay).await {
        for (event, author) in batch {
            let object = event.subject.key.clone();
            if let Err(error) = recorder.record(event, author.as_deref()).await {
                tracing::debug!(target: "configurator_host::events", %error, %object, "an Event could not be published");
            }
        }
    }
}

/// Returns the next Event, with the Events that follow it within `delay`.
async fn next_batch<T>(events: &mut mpsc::Receiver<T>, delay: Duration) -> Option<Vec<T>> {
    let mut batch = vec![events.recv().await?];
    if !delay.is_zero() {
        let fill = async {
            while batch.len() < MAX_DELAYED
                && let Some(event) = events.recv().await
            {
                batch.push(event);
            }
        };
        let _ = tokio::time::timeout(delay, fill).await;
    }
    Some(batch)
}

fn truncate(mut message: String, max_bytes: usize) -> String {
    if message.len() > max_bytes {
        let end = (0..=max_bytes - 3)
            .rev()
            .find(|index| message.is_char_boundary(*index))
            .unwrap_or_default();
        message.truncate(end);
        message.push('…');
    }
    message
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_full_batch_does_not_wait_for_the_delay() {
        let (queue, mut events) = mpsc::channel(QUEUE_CAPACITY);
        (0..MAX_DELAYED + 2).for_each(|event| queue.try_send(event).unwrap());
        let (start, delay) = (tokio::time::Instant::now(), Duration::from_secs(1));
        for expected in [(MAX_DELAYED, Duration::ZERO), (2, delay)] {
            let batch = next_batch(&mut events, delay).await.unwrap();
            assert_eq!((batch.len(), start.elapsed()), expected);
        }
    }

    #[test]
    fn a_long_note_is_truncated_at_a_character_boundary() {
        let note = truncate("日".repeat(1000), MAX_NOTE);
        assert!(note.len() <= MAX_NOTE);
        assert!(note.ends_with("日…"));
    }
}
