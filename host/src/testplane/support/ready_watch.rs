//! Watches the objects of a load test and records when each revision becomes ready.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::impersonation::acting_as;
use configurator_cluster::objects;
use configurator_core::fault::Fault;
use configurator_core::graph::observation::Health;
use configurator_core::request::{ObjectRef, Readiness};
use configurator_sinks::Scope;
use configurator_tasks::clock::SharedClock;
use futures::StreamExt as _;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind};
use kube::{Client, ResourceExt as _};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::refusal;
use crate::effects::readiness::ReadyWhen;
use crate::watching::informers::Watch;
use crate::watching::informers::updates::{self, Update, Updates};

/// The label that marks the objects of a load. The annotation `REVISION` numbers their writes.
const LABEL: &str = "testplane.io/load";
const REVISION: &str = "testplane.io/revision";
/// The time for which a watch outlives its last poll.
const LEASE: Duration = Duration::from_secs(60);
/// The maximum number of watches per Configurator.
const MAX_WATCHES: usize = 32;
/// The maximum number of objects per watch, and of events buffered for the next poll.
const MAX_EVENTS: usize = 20_000;

type Changes = Updates<DynamicObject, ()>;

/// The body of a request.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Poll {
    load: String,
    group: String,
    version: String,
    kind: String,
    plural: String,
    ready_when: Option<String>,
    /// The number of events that the test has counted.
    cursor: usize,
}

/// The watches, keyed by the test's Configurator and the load.
pub(super) struct ReadyWatches {
    client: Client,
    clock: SharedClock,
    logs: Arc<Mutex<HashMap<(ObjectRef, String), Log>>>,
}

struct Log {
    /// The start time of the watch. If this value changes, the test knows that events were lost.
    session: String,
    expiry: Instant,
    /// The number of earlier events, which the test has already counted.
    first: usize,
    events: VecDeque<ReadyEvent>,
}

#[derive(Serialize)]
struct ReadyEvent {
    name: String,
    revision: u64,
    time: i64,
}

impl ReadyWatches {
    pub(super) fn new(client: Client, clock: SharedClock) -> Self {
        Self {
            client,
            clock,
            logs: Arc::default(),
        }
    }

    /// Returns the events from the cursor onward. Starts the watch if it is not running.
    pub(super) async fn poll(
        &self,
        namespace: &str,
        poll: Poll,
        scope: &Scope,
    ) -> Result<Value, Fault> {
        let key = (
            scope.configurator.clone(),
            format!("{namespace}/{}", poll.load),
        );
        if !self.logs.lock().contains_key(&key) {
            self.start(key.clone(), namespace, &poll, scope).await?;
        }
        let mut logs = self.logs.lock();
        let log = logs
            .get_mut(&key)
            .ok_or_else(|| refusal("the watch of the load has ended"))?;
        log.expiry = Instant::now() + LEASE;
        let counted = poll.cursor.saturating_sub(log.first).min(log.events.len());
        log.first += log.events.drain(..counted).count();
        Ok(json!({"session": log.session, "events": log.events}))
    }

    async fn start(
        &self,
        key: (ObjectRef, String),
        namespace: &str,
        poll: &Poll,
        scope: &Scope,
    ) -> Result<(), Fault> {
        let readiness = poll
            .ready_when
            .clone()
            .map_or(Readiness::Healthy, Readiness::Expression);
        let ready_when = ReadyWhen::new(&readiness).map_err(refusal)?;
        let mut changes = self.changes(namespace, poll, scope)?;
        // The first update is the listing, unless the watch fails.
        if let Some(Update::Failed(error)) = changes.next().await {
            return Err(refusal(format!("cannot watch the load: {error}")));
        }
        let mut logs = self.logs.lock();
        if logs.keys().filter(|(owner, _)| *owner == key.0).count() >= MAX_WATCHES {
            return Err(refusal(format!(
                "at most {MAX_WATCHES} loads can run within {LEASE:?}"
            )));
        }
        let log = Log {
            session: self.clock.now().to_string(),
            expiry: Instant::now() + LEASE,
            first: poll.cursor,
            events: VecDeque::new(),
        };
        if logs.insert(key.clone(), log).is_none() {
            let (logs, clock) = (self.logs.clone(), self.clock.clone());
            // The task outlives a host and ends when its lease expires.
            tokio::spawn(async move {
                follow(changes, &ready_when, &clock, &logs, &key).await;
                logs.lock().remove(&key);
            });
        }
        Ok(())
    }

    /// Starts a watch as the test's ServiceAccount. Validates the request body so that the watch cannot escape the namespace.
    fn changes(&self, namespace: &str, poll: &Poll, scope: &Scope) -> Result<Changes, Fault> {
        let is_name = |part: &str| {
            part.starts_with(|c: char| c.is_ascii_alphanumeric())
                && part
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.'))
        };
        let group = Some(&*poll.group).filter(|group| !group.is_empty());
        if ![namespace, &poll.load, &poll.version, &poll.plural]
            .into_iter()
            .chain(group)
            .all(is_name)
        {
            return Err(refusal(
                "the namespace, the load or the resource is not a valid name",
            ));
        }
        let kind = GroupVersionKind::gvk(&poll.group, &poll.version, &poll.kind);
        let resource = ApiResource::from_gvk_with_plural(&kind, &poll.plural);
        let client = acting_as(&self.client, scope.service_account.as_ref());
        let watch = Watch::new(objects::api_for(client, &resource, namespace))
            .labels(&format!("{LABEL}={}", poll.load));
        // The first error ends this watch, so it needs no seed for retries.
        Ok(updates::atomic(watch.events(0), drop))
    }
}

/// Records events until the lease expires, or until an event may have been missed or delayed.
async fn follow(
    mut changes: Changes,
    ready_when: &ReadyWhen,
    clock: &SharedClock,
    logs: &Mutex<HashMap<(ObjectRef, String), Log>>,
    key: &(ObjectRef, String),
) -> Option<()> {
    let mut ready_revisions = HashMap::new();
    loop {
        let expiry = logs
            .lock()
            .get(key)
            .map(|log| log.expiry)
            .filter(|expiry| *expiry > Instant::now())?;
        let Ok(change) = tokio::time::timeout_at(expiry, changes.next()).await else {
            continue;
        };
        let time = clock.now().as_millis();
        let object = match change? {
            Update::Applied(object) => object,
            Update::Deleted(object) => {
                ready_revisions.remove(&object.name_any());
                continue;
            }
            Update::Listed(()) | Update::Failed(_) => return None,
        };
        let revision = object
            .annotations()
            .get(REVISION)
            .and_then(|number| number.parse().ok());
        let name = object.name_any();
        if let Some(revision) =
            revision.filter(|revision| ready_revisions.get(&name) != Some(revision))
            && matches!(ready_when.health(&json!(object), false), Health::Ready)
        {
            ready_revisions.insert(name.clone(), revision);
            let mut logs = logs.lock();
            let log = logs
                .get_mut(key)
                .filter(|log| log.events.len().max(ready_revisions.len()) < MAX_EVENTS)?;
            log.events.push_back(ReadyEvent {
                name,
                revision,
                time,
            });
        }
    }
}
