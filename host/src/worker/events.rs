//! Waits for the events of a worker and dispatches them.
//!
//! A *member* is an object, key or secret that belongs to a desired set.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use configurator_core::machine::state::ObservedVersion;
use configurator_core::request::ObjectRef;
use futures::stream::SelectAll;
use futures::{Stream, StreamExt};

use super::commands::command_stream;
use super::handle::ModuleChange;
use super::related::RelatedChanges;
use super::round_robin::RoundRobin;
use super::{CommandStream, EndedRun, ObjectStream, RelatedStream, ScopedEvent, Worker};
use crate::call_mode::CallMode;
use crate::clock::sleep_until;
use crate::machine::awaited::AwaitedWatches;
use crate::machine::commands::CommandEvent;
use crate::machine::inbox::InboxEvent;
use crate::run::slots::SlotEvent;
use crate::sets::{MemberEvent, MemberWatches, Sets};
use crate::shards::changed;
use crate::tasks::if_some;

/// The next event for the worker.
pub(super) enum WorkerEvent<E> {
    /// The worker must stop.
    Stop,
    /// The shards of this host have changed.
    Shards,
    /// The selected namespaces have changed.
    Namespaces,
    /// Servers have become available or unavailable.
    Availability,
    /// The reconciler has requested a retry of every permanently failed object.
    Retry,
    /// The reconciler has changed the module or the canary for future runs.
    ModuleChanges(Vec<ModuleChange>),
    /// Runs have lent or reclaimed their slots.
    Slots(Vec<SlotEvent>),
    /// The result of an existence check: the Command's uid, and whether its target exists.
    TargetChecked(String, bool),
    /// A run has ended.
    Ended(E),
    /// A watch reported an event for the watched kind.
    Object(Box<ScopedEvent>),
    /// Related objects have changed.
    Related(RelatedChanges),
    /// The watch of Commands has an event.
    Command(Box<CommandEvent>),
    /// An object that this machine waits for has changed.
    Awaited(ObjectRef, ObservedVersion),
    /// A watch of set members has an event.
    Member(Box<MemberEvent>),
    /// The member kinds to watch have changed.
    MemberKinds,
    /// A member in a store has changed.
    Drift(ObjectRef),
    /// Objects that kept their finalizer need the worker again.
    Leftovers(Vec<super::Leftover>),
    /// The list of retrying objects has changed.
    Retrying,
}

/// The event sources that the worker does not poll while it drains.
struct Watches<'a> {
    streams: &'a mut SelectAll<ObjectStream>,
    related: Option<&'a mut RelatedStream>,
    /// `None` while the worker accepts no more Commands.
    command_events: Option<&'a mut CommandStream>,
    awaited: Option<&'a mut AwaitedWatches>,
    member_watches: Option<&'a mut MemberWatches>,
}

impl Worker {
    /// Waits for the next event. Returns `None` when a deadline is reached.
    pub(super) async fn next(&mut self, is_draining: bool) -> Option<WorkerEvent<EndedRun>> {
        let report_due = self.is_unreported.then_some(self.report_due);
        let next = [
            self.queue.next_deadline(),
            self.pending.next_deadline(),
            self.watch_states.next_deadline(),
            report_due,
        ];
        let next = next.into_iter().flatten().min();
        let deadline = sleep_until(self.parts.context.clock.clone(), next);
        let takes_commands = !self.command_tasks.is_full();
        let watches = Watches {
            streams: &mut self.streams,
            related: self.related.as_mut(),
            command_events: takes_commands.then_some(&mut self.command_events),
            awaited: self.awaited.as_deref_mut(),
            member_watches: self.member_watches.as_deref_mut(),
        };
        let sets = self.parts.context.sets.as_deref();
        let watches = (!is_draining).then_some(watches);
        // `select!` stores its futures twice, and a worker waits here nearly all the time. Passing references saves memory.
        let deadline = pin!(deadline);
        let stop = pin!(self.stop.cancelled());
        let shards = pin!(changed(self.changes.as_mut()));
        let namespaces = self.parts.namespaces.as_mut();
        let namespaces = pin!(if_some(namespaces.map(|selected| selected.changed())));
        let unavailable = pin!(self.unavailable.changed());
        let retry = pin!(self.retry.notified());
        let module_changes = pin!(self.module_changes.next());
        let leftovers = pin!(self.leftovers.next());
        let retrying = pin!(self.parts.context.retrying.changed.notified());
        let slots = pin!(self.slot_events.next());
        let kinds = pin!(if_some(sets.map(Sets::kinds_changed)));
        let target_checked = pin!(self.command_tasks.next());
        let event = pin!(next_event(&mut self.round_robin, &mut self.runs, watches));
        tokio::select! {
            biased;
            () = stop, if !is_draining => Some(WorkerEvent::Stop),
            () = shards, if !is_draining => Some(WorkerEvent::Shards),
            () = namespaces, if !is_draining => Some(WorkerEvent::Namespaces),
            changed = unavailable => Some(match changed {
                Ok(()) => WorkerEvent::Availability,
                Err(_) => WorkerEvent::Stop,
            }),
            () = retry => Some(WorkerEvent::Retry),
            module_changes = module_changes => Some(WorkerEvent::ModuleChanges(module_changes)),
            events = slots => Some(WorkerEvent::Slots(events)),
            () = kinds, if !is_draining => Some(WorkerEvent::MemberKinds),
            Some(owner) = if_some(self.drifts.as_mut().map(StreamExt::next)), if !is_draining => {
                Some(WorkerEvent::Drift(owner))
            }
            (command, exists) = target_checked, if !is_draining => Some(WorkerEvent::TargetChecked(command, exists)),
            leftovers = leftovers, if !is_draining => Some(WorkerEvent::Leftovers(leftovers)),
            event = event => Some(event),
            () = retrying => Some(WorkerEvent::Retrying),
            () = deadline => None,
        }
    }

    pub(super) async fn handle(&mut self, worker_event: WorkerEvent<EndedRun>) {
        match worker_event {
            WorkerEvent::Stop => self.stop.cancel(),
            WorkerEvent::Leftovers(leftovers) => {
                for leftover in leftovers {
                    self.on_leftover(leftover).await;
                }
            }
            // A report follows every event.
            WorkerEvent::Retrying => {}
            WorkerEvent::Shards => {
                if let Some(claim) = self.parts.claim.clone() {
                    self.sync_shards(&claim).await;
                    // List the Commands again, because the worker skipped the Commands for other hosts' objects.
                    self.command_events = command_stream(&self.parts);
                }
            }
            // Objects that are no longer selected are missing from the new listing, so they count as deleted.
            WorkerEvent::Namespaces => self.list().await,
            WorkerEvent::Availability => self.on_availability().await,
            WorkerEvent::Retry => {
                let now = self.now();
                let actions = self.queue.retry_failed(now);
                self.execute(actions).await;
            }
            WorkerEvent::ModuleChanges(module_changes) => {
                for change in module_changes {
                    self.on_module_change(change).await;
                }
            }
            WorkerEvent::Slots(events) => self.on_slot_events(events).await,
            WorkerEvent::TargetChecked(command, exists) => self.on_target_checked(&command, exists),
            WorkerEvent::Ended(ended) => self.on_ended(ended).await,
            WorkerEvent::Object(event) => {
                let (scope, event) = *event;
                self.on_event(&scope, event).await;
            }
            WorkerEvent::Related(changes) => self.on_related(changes).await,
            WorkerEvent::Command(event) => self.on_command_event(*event).await,
            WorkerEvent::Awaited(machine, seen) => {
                self.wake_machine(&machine, InboxEvent::Changed(seen)).await
            }
            WorkerEvent::MemberKinds => {
                if let (Some(sets), Some(watches)) =
                    (&self.parts.context.sets, &mut self.member_watches)
                {
                    watches.watch(sets.watched());
                }
            }
            WorkerEvent::Drift(owner) => self.on_members(owner).await,
            WorkerEvent::Member(event) => {
                if let CallMode::Parallel = self.parts.context.call_mode {
                    // Most events only confirm a write, so let runs send their next requests first.
                    tokio::task::yield_now().await;
                }
                let now = self.now();
                let (Some(sets), Some(watches)) =
                    (&self.parts.context.sets, &mut self.member_watches)
                else {
                    return;
                };
                for owner in watches.apply_batch(*event, sets, now) {
                    self.on_members(owner).await;
                }
            }
        }
    }
}

/// Returns the next event. Polls runs and watches alternately. Otherwise a steady stream of ending runs would hide all changes and
/// deletions until the queue is empty.
async fn next_event<E>(
    round_robin: &mut RoundRobin,
    runs: &mut (impl Stream<Item = E> + Unpin + Send),
    mut watches: Option<Watches<'_>>,
) -> WorkerEvent<E> {
    /// Treats a stream that has ended, or is empty, as pending.
    fn pending_if_ended<T>(polled: Poll<Option<T>>) -> Poll<T> {
        match polled {
            Poll::Ready(Some(item)) => Poll::Ready(item),
            Poll::Ready(None) | Poll::Pending => Poll::Pending,
        }
    }
    poll_fn(|context| {
        let Some(watches) = &mut watches else {
            return pending_if_ended(runs.poll_next_unpin(context)).map(WorkerEvent::Ended);
        };
        let Watches {
            streams,
            related,
            command_events,
            awaited,
            member_watches,
        } = watches;
        round_robin.poll(
            context,
            [
                &mut |context| {
                    pending_if_ended(runs.poll_next_unpin(context)).map(WorkerEvent::Ended)
                },
                &mut |context| {
                    pending_if_ended(streams.poll_next_unpin(context))
                        .map(|event| WorkerEvent::Object(Box::new(event)))
                },
                &mut |context| match related {
                    Some(related) => {
                        pending_if_ended(related.poll_next_unpin(context)).map(WorkerEvent::Related)
                    }
                    None => Poll::Pending,
                },
                &mut |context| match command_events {
                    Some(command_events) => {
                        pending_if_ended(command_events.poll_next_unpin(context))
                            .map(|event| WorkerEvent::Command(Box::new(event)))
                    }
                    None => Poll::Pending,
                },
                &mut |context| match awaited {
                    Some(awaited) => awaited
                        .poll(context)
                        .map(|(machine, seen)| WorkerEvent::Awaited(machine, seen)),
                    None => Poll::Pending,
                },
                &mut |context| match member_watches {
                    Some(watches) => watches
                        .poll(context)
                        .map(|event| WorkerEvent::Member(Box::new(event))),
                    None => Poll::Pending,
                },
            ],
        )
    })
    .await
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::Arc;
    use std::time::Duration;

    use futures::stream;
    use http::{Request, Response};
    use kube::Client;
    use kube::client::Body;
    use kube::runtime::watcher::Event;

    use super::*;
    use crate::sets::WatchOptions;

    #[tokio::test]
    async fn ending_runs_do_not_starve_watch_events() {
        let silent = tower::service_fn(async |_: Request<Body>| {
            std::future::pending::<Result<Response<Body>, Infallible>>().await
        });
        let silent = Client::new(silent, "default");
        let mut awaited = AwaitedWatches::new(silent.clone(), 0);
        let options = WatchOptions {
            configurator: "uid".to_owned(),
            spans_namespaces: true,
            max_watches: 1,
            interval: Duration::from_secs(1),
            clock: Arc::new(crate::clock::SystemClock),
            seed: 0,
        };
        let mut member_watches = MemberWatches::new(silent, options);
        let mut round_robin = RoundRobin::default();
        let mut runs = stream::repeat(());
        let events = stream::iter([Event::Init, Event::InitDone]);
        let mut streams = SelectAll::new();
        streams.push(events.map(|event| (String::new(), Ok(event))).boxed());
        let mut command_events = stream::iter([(String::new(), Ok(Event::Init))]).boxed();
        let mut seen = Vec::new();
        for _ in 0..7 {
            let watches = Watches {
                streams: &mut streams,
                related: None,
                command_events: Some(&mut command_events),
                awaited: Some(&mut awaited),
                member_watches: Some(&mut member_watches),
            };
            let worker_event = next_event(&mut round_robin, &mut runs, Some(watches)).await;
            seen.push(match worker_event {
                WorkerEvent::Ended(()) => "run",
                WorkerEvent::Object(_) => "object",
                WorkerEvent::Command(_) => "Command",
                WorkerEvent::Awaited(..) => "awaited",
                _ => "other",
            });
        }
        assert_eq!(
            seen,
            ["run", "object", "Command", "run", "object", "run", "run"]
        );
    }
}
