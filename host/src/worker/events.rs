//! Waits for the events of a worker and dispatches them.
//!
//! A *member* is an object, key or secret that belongs to a desired set.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use configurator_core::machine::state::ObservedVersion;
use configurator_core::parking::{Server, UnavailableReason};
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::command::Command;
use configurator_tasks::clock::sleep_until;
use configurator_tasks::if_some;
use futures::stream::SelectAll;
use futures::{Stream, StreamExt};
use tokio::sync::{Notify, watch};

use super::commands::command_stream;
use super::handle::RolloutMessage;
use super::inspections::{InspectionEvent, Owner};
use super::listing::Read;
use super::related::RelatedChanges;
use super::round_robin::RoundRobin;
use super::{
    CommandStream, EndedRun, ObjectStream, RelatedStream, ScopedEvent, Worker, WorkerParts,
    watch_options,
};
use crate::effects::call_mode::CallMode;
use crate::machine::awaited::AwaitedWatches;
use crate::machine::commands::CommandEvent;
use crate::machine::inbox::InboxEvent;
use crate::run::slots::SlotEvent;
use crate::sets::{MemberEvent, MemberWatches, Sets};
use crate::shards::{ConfiguratorClaim, changed};
use crate::watching::mailbox::Mailbox;
use crate::worker::leftovers::Leftover;

/// The time for which runs and watches let the result of a read go first in a simulation. In virtual time, reads always end sooner, so the
/// order of runs in a golden file does not depend on how often a read yields.
const HEAD_START: Duration = Duration::from_millis(5);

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
    Resends(Vec<super::Resend>),
    /// The store has said whether it has the write that a person wants to be sent again.
    ResendChecked(Box<super::Resend>, Result<bool, String>),
    /// The reconciler has changed the module or the canary for future runs.
    ModuleChanges(Vec<RolloutMessage>),
    /// Runs have lent or reclaimed their slots.
    Slots(Vec<SlotEvent>),
    /// The result of an existence check: the Command's uid, and whether its target exists.
    TargetChecked(String, bool),
    /// A Command, and whether the API server verified its requester.
    Verified(Box<Command>, bool),
    /// A read that the watches of the objects waited for has ended.
    Read(Box<Read>),
    /// The objects that have stored data, with their uids.
    Stored(Vec<(ObjectRef, String)>),
    /// A read about what remains of a deleted object has ended.
    Remains(Box<super::remains::Finding>),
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
    /// The inspection of this object's set has ended, or is due again.
    Inspection(Owner, InspectionEvent),
    /// Objects that kept their finalizer need the worker again.
    Leftovers(Vec<Leftover>),
    /// Dependencies or the state of the read cache have changed.
    Cache,
    /// Another task has changed something that the report shows.
    Records,
}

/// The notifications from the reconciler and the host.
pub(super) struct Signals {
    retry: Arc<Notify>,
    resends: Arc<Mailbox<super::Resend>>,
    module_changes: Arc<Mailbox<RolloutMessage>>,
    unavailable: watch::Receiver<BTreeMap<Server, UnavailableReason>>,
    /// `None` unless hosts share the objects.
    shards: Option<watch::Receiver<()>>,
}

impl Signals {
    pub(super) fn new(
        parts: &WorkerParts,
        retry: Arc<Notify>,
        resends: Arc<Mailbox<super::Resend>>,
        module_changes: Arc<Mailbox<RolloutMessage>>,
    ) -> Self {
        Self {
            retry,
            resends,
            module_changes,
            unavailable: parts.availability.unavailable(),
            shards: parts.claim.as_ref().map(ConfiguratorClaim::changes),
        }
    }

    /// Returns the servers that are unavailable, and marks them as seen.
    pub(super) fn unavailable(&mut self) -> BTreeMap<Server, UnavailableReason> {
        self.unavailable.borrow_and_update().clone()
    }
}

/// The watches of a worker. Each is `None` if the Configurator does not need it.
#[derive(Default)]
pub(super) struct Watches {
    /// Alternates fairly between ended runs and watch events.
    round_robin: RoundRobin,
    objects: SelectAll<ObjectStream>,
    related: Option<RelatedStream>,
    commands: Option<CommandStream>,
    /// The objects that the machines wait for.
    awaited: Option<Box<AwaitedWatches>>,
    members: Option<Box<MemberWatches>>,
}

/// The watches whose events must wait.
#[derive(Clone, Copy, Default)]
struct Paused {
    all: bool,
    objects: bool,
    commands: bool,
}

impl Watches {
    pub(super) fn new(parts: &WorkerParts) -> Self {
        let context = &parts.context;
        let awaited = || {
            Box::new(AwaitedWatches::new(
                context.client.clone(),
                parts.informers.revocations.clone(),
                parts.seed,
            ))
        };
        let members = || {
            Box::new(
                MemberWatches::new(context.client.clone(), watch_options(parts))
                    .with_cache(context.cache.clone()),
            )
        };
        Self {
            commands: Some(command_stream(parts)),
            awaited: context.machine.is_some().then(awaited),
            members: context.sets.is_some().then(members),
            ..Self::default()
        }
    }

    pub(super) fn set_objects(
        &mut self,
        objects: SelectAll<ObjectStream>,
        related: Option<RelatedStream>,
    ) {
        (self.objects, self.related) = (objects, related);
    }

    pub(super) fn stop_objects(&mut self) {
        self.set_objects(SelectAll::new(), None);
    }

    pub(super) fn set_commands(&mut self, commands: CommandStream) {
        self.commands = Some(commands);
    }

    pub(super) fn members(&mut self) -> Option<&mut MemberWatches> {
        self.members.as_deref_mut()
    }

    pub(super) fn awaited(&mut self) -> Option<&mut AwaitedWatches> {
        self.awaited.as_deref_mut()
    }

    /// Returns the machines that wait for an object.
    pub(super) fn awaiting(&self) -> impl Iterator<Item = &ObjectRef> {
        self.awaited.iter().flat_map(|awaited| awaited.machines())
    }
}

impl Worker {
    /// Waits for the next event. Returns `None` when a deadline is reached.
    pub(super) async fn next(&mut self, is_draining: bool) -> Option<WorkerEvent<EndedRun>> {
        let head_start = self.head_start();
        let next = [
            head_start,
            self.queue.next_deadline(),
            self.commands.next_deadline(),
            self.listing.next_deadline(),
            self.remains.next_deadline(),
            self.reporting.next_deadline(),
            self.long_calls.next_deadline(),
            self.parts.context.writes.loops.next_sweep(),
        ];
        let next = next.into_iter().flatten().min();
        let deadline = sleep_until(self.parts.context.clock.clone(), next);
        let paused = Paused {
            all: is_draining,
            objects: self.listing.is_reading(),
            commands: !self.commands.is_ready(),
        };
        let is_full = self.cleaning.is_full();
        let sets = self.parts.context.sets.as_deref();
        let (runs, slots) = self.runs.sources();
        // `select!` stores its futures twice, and a worker waits here nearly all the time. Passing references saves memory.
        let deadline = pin!(deadline);
        let stop = pin!(self.stop.cancelled());
        let shards = pin!(changed(self.signals.shards.as_mut()));
        let namespaces = self.parts.namespaces.as_mut();
        let namespaces = pin!(if_some(namespaces.map(|selected| selected.changed())));
        let unavailable = pin!(self.signals.unavailable.changed());
        let retry = pin!(self.signals.retry.notified());
        let resends = pin!(self.signals.resends.next());
        let module_changes = pin!(self.signals.module_changes.next());
        let leftovers = pin!(self.cleaning.next());
        let records = pin!(self.parts.context.objects.changed.notified());
        let cache = pin!(self.parts.context.cache.changed());
        let slots = pin!(slots.next());
        let kinds = pin!(if_some(sets.map(Sets::kinds_changed)));
        let commands = pin!(self.commands.next());
        let event = pin!(next_event(runs, &mut self.watches, paused));
        let event = tokio::select! {
            biased;
            () = stop, if !is_draining => Some(WorkerEvent::Stop),
            () = shards, if !is_draining => Some(WorkerEvent::Shards),
            read = self.listing.next() => Some(WorkerEvent::Read(Box::new(read))),
            Some(event) = self.lookups.next() => event,
            () = namespaces, if !is_draining => Some(WorkerEvent::Namespaces),
            changed = unavailable => Some(match changed {
                Ok(()) => WorkerEvent::Availability,
                Err(_) => WorkerEvent::Stop,
            }),
            () = retry => Some(WorkerEvent::Retry),
            resends = resends => Some(WorkerEvent::Resends(resends)),
            module_changes = module_changes => Some(WorkerEvent::ModuleChanges(module_changes)),
            events = slots, if head_start.is_none() => Some(WorkerEvent::Slots(events)),
            () = kinds, if !is_draining => Some(WorkerEvent::MemberKinds),
            Some(owner) = if_some(self.drifts.as_mut().map(StreamExt::next)), if !is_draining => {
                Some(WorkerEvent::Drift(owner))
            }
            Some((owner, event)) = self.inspections.events.next(), if !is_draining => {
                Some(WorkerEvent::Inspection(owner, event))
            }
            () = cache, if !is_draining => Some(WorkerEvent::Cache),
            event = commands, if !is_draining => Some(event),
            leftovers = leftovers, if !is_draining || is_full => Some(WorkerEvent::Leftovers(leftovers)),
            event = event, if !is_full && head_start.is_none() => Some(event),
            () = records => Some(WorkerEvent::Records),
            () = deadline => None,
        };
        if matches!(event, Some(WorkerEvent::Member(_)))
            && matches!(self.parts.context.call_mode, CallMode::Parallel)
        {
            // Most events only confirm a write, so let runs send their next requests first.
            tokio::task::yield_now().await;
        }
        event
    }

    /// Returns the end of the [`HEAD_START`], unless it has passed or no read is in progress. A host with parallel calls never waits.
    fn head_start(&mut self) -> Option<Timestamp> {
        if matches!(self.parts.context.call_mode, CallMode::Parallel) {
            return None;
        }
        let is_reading =
            self.listing.is_reading() || self.commands.is_verifying() || !self.lookups.is_empty();
        self.head_start_end =
            is_reading.then(|| self.head_start_end.unwrap_or(self.now().after(HEAD_START)));
        self.head_start_end.filter(|end| *end > self.now())
    }

    pub(super) fn handle(&mut self, worker_event: WorkerEvent<EndedRun>) {
        match worker_event {
            WorkerEvent::Stop => self.stop.cancel(),
            WorkerEvent::Leftovers(leftovers) => {
                for leftover in leftovers {
                    self.on_leftover(leftover);
                }
            }
            // A report follows every event.
            WorkerEvent::Records => {}
            WorkerEvent::Cache => self.on_dependencies(),
            WorkerEvent::Shards => {
                if let Some(claim) = self.parts.claim.clone() {
                    self.sync_shards(&claim);
                    // List the Commands again, because the worker skipped the Commands for other hosts' objects.
                    self.relist_commands();
                }
            }
            // Objects that are no longer selected are missing from the new listing, so they count as deleted.
            WorkerEvent::Namespaces => self.list(),
            WorkerEvent::Availability => self.on_availability(),
            WorkerEvent::Retry => {
                let now = self.now();
                let actions = self.queue.retry_failed(now);
                self.execute(actions);
            }
            WorkerEvent::Resends(resends) => {
                resends.into_iter().for_each(|it| self.check_resend(it))
            }
            WorkerEvent::ResendChecked(resend, found) => self.on_resend(&resend, found),
            WorkerEvent::ModuleChanges(module_changes) => {
                for change in module_changes {
                    match change {
                        RolloutMessage::Change(change) => self.on_module_change(change),
                        RolloutMessage::Excuse(key, uid, symptom) => {
                            self.excuse(&key, &uid, symptom)
                        }
                    }
                }
            }
            WorkerEvent::Slots(events) => self.on_slot_events(events),
            WorkerEvent::TargetChecked(command, exists) => self.on_target_checked(&command, exists),
            WorkerEvent::Verified(command, is_verified) => self.on_verified(&command, is_verified),
            WorkerEvent::Read(read) => self.on_read(*read),
            WorkerEvent::Stored(stored) => self.on_stored(stored),
            WorkerEvent::Remains(finding) => self.on_finding(*finding),
            WorkerEvent::Ended(ended) => self.on_ended(ended),
            WorkerEvent::Object(event) => {
                let (scope, event) = *event;
                self.on_event(&scope, event);
            }
            WorkerEvent::Related(changes) => self.on_related(changes),
            WorkerEvent::Command(event) => self.on_command_event(*event),
            WorkerEvent::Awaited(machine, seen) => {
                self.parts.context.cache.observe_awaited(&seen);
                self.wake_machine(&machine, InboxEvent::Changed(seen))
            }
            WorkerEvent::MemberKinds => {
                if let (Some(sets), Some(watches)) =
                    (&self.parts.context.sets, &mut self.watches.members)
                {
                    // An owner outside the watch is never observed, but its deletion needs the events of its members.
                    let origins = &self.parts.context.origins;
                    for earlier in origins.collect(|_, it| it.origin.configurator.clone()) {
                        watches.include(earlier);
                    }
                    watches.watch(sets.watched());
                }
            }
            WorkerEvent::Inspection(owner, event) => self.on_inspection(owner, event),
            WorkerEvent::Drift(owner) => self.on_members(owner),
            WorkerEvent::Member(event) => {
                let now = self.now();
                let (Some(sets), Some(watches)) =
                    (&self.parts.context.sets, &mut self.watches.members)
                else {
                    return;
                };
                for owner in watches.apply_batch(*event, sets, now) {
                    self.on_members(owner);
                }
            }
        }
    }
}

/// Returns the next event. Polls runs and watches alternately. Otherwise a steady stream of ending runs would hide all changes and
/// deletions until the queue is empty.
async fn next_event<E>(
    runs: &mut (impl Stream<Item = E> + Unpin + Send),
    watches: &mut Watches,
    paused: Paused,
) -> WorkerEvent<E> {
    /// Treats a stream that has ended, or is empty, as pending.
    fn pending_if_ended<T>(polled: Poll<Option<T>>) -> Poll<T> {
        match polled {
            Poll::Ready(Some(item)) => Poll::Ready(item),
            Poll::Ready(None) | Poll::Pending => Poll::Pending,
        }
    }
    poll_fn(|context| {
        if paused.all {
            return pending_if_ended(runs.poll_next_unpin(context)).map(WorkerEvent::Ended);
        }
        let Watches {
            round_robin,
            objects,
            related,
            commands,
            awaited,
            members,
        } = &mut *watches;
        round_robin.poll(
            context,
            [
                &mut |context| {
                    pending_if_ended(runs.poll_next_unpin(context)).map(WorkerEvent::Ended)
                },
                &mut |context| match paused.objects {
                    true => Poll::Pending,
                    false => pending_if_ended(objects.poll_next_unpin(context))
                        .map(|event| WorkerEvent::Object(Box::new(event))),
                },
                &mut |context| match related {
                    Some(related) => {
                        pending_if_ended(related.poll_next_unpin(context)).map(WorkerEvent::Related)
                    }
                    None => Poll::Pending,
                },
                &mut |context| match commands {
                    Some(commands) if !paused.commands => {
                        pending_if_ended(commands.poll_next_unpin(context))
                            .map(|event| WorkerEvent::Command(Box::new(event)))
                    }
                    _ => Poll::Pending,
                },
                &mut |context| match awaited {
                    Some(awaited) => awaited
                        .poll(context)
                        .map(|(machine, seen)| WorkerEvent::Awaited(machine, seen)),
                    None => Poll::Pending,
                },
                &mut |context| match members {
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
    use futures::stream;
    use kube::runtime::watcher::Event;

    use super::*;
    use crate::watching::informers::updates::Update;

    #[tokio::test]
    async fn ending_runs_do_not_starve_watch_events() {
        let mut runs = stream::repeat(());
        let events = stream::iter([Event::Init, Event::InitDone]);
        let mut watches = Watches::default();
        watches
            .objects
            .push(events.map(|event| (String::new(), Ok(event))).boxed());
        watches.set_commands(
            stream::iter([(String::new(), Update::Listed(Default::default()))]).boxed(),
        );
        let mut seen = Vec::new();
        for _ in 0..7 {
            let worker_event = next_event(&mut runs, &mut watches, Paused::default()).await;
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
