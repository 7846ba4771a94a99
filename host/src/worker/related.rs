//! Maps changes of related objects (`spec.watch.related`) to the watched objects that need a run.
//!
//! The host does not cache related objects. Every listing therefore affects all watched objects, because a listing does not show which
//! related objects were deleted earlier.

use std::collections::BTreeSet;
use std::task::Poll;
use std::time::Duration;

use configurator_core::related::{AffectedObjects, RelatedKind, Relation};
use configurator_core::request::{ObjectRef, group_of};
use configurator_tasks::clock::{SharedClock, sleep_until};
use futures::future::BoxFuture;
use futures::{FutureExt as _, Stream, StreamExt as _, stream};
use kube::api::ApiResource;
use kube::runtime::watcher::Event;

use crate::watching::informers::ObjectEvent;
use crate::watching::watched::LazyObject;

/// The maximum number of events that one poll reads, so that a busy kind does not delay the worker.
const EVENTS_PER_POLL: usize = 256;
/// The maximum number of entries in a batch. A larger batch affects all objects instead.
const MAX_BATCH: usize = 10_000;

/// The objects that a batch of changes affects, or the reason why a watch failed. The watch retries.
pub(crate) type RelatedChanges = Result<BTreeSet<AffectedObjects>, String>;

/// A related kind as the API serves it.
#[derive(Debug, Clone)]
pub(crate) struct RelatedWatch {
    pub(crate) kind: RelatedKind,
    pub(crate) resource: ApiResource,
    pub(crate) is_namespaced: bool,
    /// The watched kind.
    pub(crate) owner: ApiResource,
    pub(crate) is_owner_namespaced: bool,
}

impl RelatedWatch {
    /// Maps the events of the kind to the objects that they affect.
    pub(crate) fn changes(
        self,
        events: impl Stream<Item = ObjectEvent> + Unpin,
        clock: SharedClock,
    ) -> impl Stream<Item = RelatedChanges> {
        let interval = self.kind.interval;
        let changes = events.map(move |event| match event {
            Ok(Event::Init | Event::InitApply(_)) => Ok(BTreeSet::new()),
            Ok(Event::InitDone) => Ok([AffectedObjects::All].into()),
            Ok(Event::Apply(object) | Event::Delete(object)) => Ok(self.affected_by(&object)),
            Err(error) => Err(format!("{}: {error}", self.resource.plural)),
        });
        throttle(changes, interval, clock)
    }

    fn affected_by(&self, object: &LazyObject) -> BTreeSet<AffectedObjects> {
        let namespace = match self.is_owner_namespaced {
            true => object.key().namespace,
            false => String::new(),
        };
        let owners = match self.kind.relation {
            Relation::Owned => Some(object.owners()),
            Relation::Adoptable => Some(object.owners())
                .filter(|owners| owners.iter().any(|owner| owner.controller == Some(true))),
            Relation::SameName => {
                return [AffectedObjects::Object(ObjectRef {
                    namespace,
                    ..object.key()
                })]
                .into();
            }
            Relation::Any => None,
        };
        match owners {
            None if namespace.is_empty() => [AffectedObjects::All].into(),
            None => [AffectedObjects::Namespace(namespace)].into(),
            Some(owners) => owners
                .into_iter()
                .filter(|owner| {
                    owner.kind == self.owner.kind
                        && group_of(&owner.api_version) == self.owner.group
                })
                .map(|owner| {
                    AffectedObjects::Object(ObjectRef {
                        namespace: namespace.clone(),
                        name: owner.name,
                    })
                })
                .collect(),
        }
    }
}

/// Yields the first change at once, and then at most one batch per interval.
fn throttle(
    changes: impl Stream<Item = RelatedChanges> + Unpin,
    interval: Duration,
    clock: SharedClock,
) -> impl Stream<Item = RelatedChanges> {
    let mut changes = changes.fuse();
    let mut batch = BTreeSet::new();
    let mut pause: Option<BoxFuture<'static, ()>> = None;
    stream::poll_fn(move |context| {
        let mut budget = EVENTS_PER_POLL;
        while let Poll::Ready(Some(change)) = changes.poll_next_unpin(context) {
            batch.extend(change?);
            budget -= 1;
            if budget == 0 {
                context.waker().wake_by_ref();
                break;
            }
        }
        if batch.len() > MAX_BATCH {
            batch = [AffectedObjects::All].into();
        }
        pause.take_if(|pause| pause.poll_unpin(context).is_ready());
        if batch.is_empty() || pause.is_some() {
            return Poll::Pending;
        }
        pause = Some(sleep_until(clock.clone(), Some(clock.now().after(interval))).boxed());
        Poll::Ready(Some(Ok(std::mem::take(&mut batch))))
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use configurator_core::time::Timestamp;
    use configurator_tasks::clock::VirtualClock;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn changes_within_the_interval_form_one_batch() {
        let clock: SharedClock = Arc::new(VirtualClock::starting_at(Timestamp::from_millis(0)));
        let (sender, changes) = futures::channel::mpsc::unbounded();
        let mut batches = throttle(changes, Duration::from_secs(1), clock.clone());
        for (changed, size, at) in [(1, 1, 0), (1000, 1000, 1000), (MAX_BATCH + 1, 1, 2000)] {
            for number in 0..changed {
                let change = [AffectedObjects::Namespace(number.to_string())].into();
                sender.unbounded_send(Ok(change)).unwrap();
            }
            let batch = batches.next().await.unwrap().unwrap();
            assert_eq!((batch.len(), clock.now().as_millis()), (size, at));
        }
    }
}
