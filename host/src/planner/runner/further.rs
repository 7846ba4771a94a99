//! Plans the runs that follow the first one, because a handler may react to what it has written.
//!
//! Each further run sees the planned objects and the planned status of its owner. Once these runs settle, the objects that the handler has
//! read get [the status of a success, and then that of a failure](configurator_core::rollout::outlook). If that leads to any other write
//! than a status, the upgrade depends on what only the cluster can tell.

use std::collections::BTreeSet;
use std::time::Duration;

use configurator_core::effect::only_reads;
use configurator_core::handler::{HandlerInput, HandlerOutput, WatchEvent};
use configurator_core::queue::schedule::Calendar as _;
use configurator_core::request::Operation;
use configurator_core::rollout::outlook::{Foresight, Outlook};
use configurator_core::rollout::rehearsal::{HORIZON, Plan, Sequel};
use configurator_core::time::Timestamp;
use serde_json::Value;

use super::{Owner, Runner, StopReason};
use crate::declaration::schedule::CronCalendar;
use crate::effects::dry_run::{Mark, OpenEnd, name_of};
use crate::telemetry::redaction::results_in;

/// The most runs in a row, and the most rounds of assumptions.
const MAX_RUNS: usize = 6;
/// The time after which no handler still waits for anything.
const MUCH_LATER: Duration = Duration::from_hours(30 * 24);
/// The resources whose objects come and go with the Pods of a workload or a Job. No plan can show them.
const DERIVED: [&str; 4] = ["pods", "replicasets", "endpoints", "endpointslices"];

/// What the handlers of a plan have seen, and what the latest run has left.
#[derive(Default)]
pub(super) struct Sight {
    has_results: bool,
    /// The kind, the namespace and the name of each object in those results.
    objects: BTreeSet<[String; 3]>,
    /// The owner's new status, as a merge patch.
    pub(super) status: Option<Value>,
    /// The delay after which it asks for another run.
    pub(super) requeue: Option<Duration>,
    asks_outside: bool,
    /// The owner as the further runs leave it.
    owner: Option<Owner>,
    /// True if the first run has changed anything, even a status.
    has_left_traces: bool,
    /// True if a handler has read one of the [`DERIVED`] resources.
    reads_derived: bool,
    /// True if a machine has done more than its upkeep. The next turn would start from its stored state, so there is none.
    pub(super) has_moved: bool,
    /// The tick that starts the next run.
    pub(super) tick: Option<Timestamp>,
    /// True after the first run.
    pub(super) is_further: bool,
}

impl Sight {
    pub(super) fn note(&mut self, input: &HandlerInput) {
        let rounds = (input.last.iter()).flat_map(|last| results_in(&last.request_results));
        for result in results_in(&input.request_results).chain(rounds) {
            self.has_results = true;
            let objects = result.query_objects.iter();
            (self.objects).extend(objects.map(|object| name_of(&object.to_value())));
        }
    }

    pub(super) fn note_output(&mut self, output: &HandlerOutput) {
        for request in output
            .reads
            .iter()
            .chain(&output.requests.resource_requests)
        {
            self.asks_outside |= only_reads(&request.operation);
            self.reads_derived |= !request.operation.is_mutating()
                && matches!(&request.operation, Operation::Kubernetes(it) if DERIVED.contains(&&*it.plural));
        }
    }
}

/// How some runs in a row have ended.
struct Settled {
    has_written: bool,
    end: Result<(), StopReason>,
}

impl Runner<'_> {
    /// Continues a plan whose first run has succeeded. `mark` is the start of that run.
    pub(super) async fn run_further(&self, owner: &Owner, mark: Mark) -> Result<(), StopReason> {
        if self.is_at_end() {
            return Ok(());
        }
        let mut owner = Owner {
            event: WatchEvent::Resync,
            ..owner.clone()
        };
        let has_written = self.journal.has_written_since(mark);
        {
            let mut sight = self.sight.lock();
            sight.has_left_traces = has_written || sight.status.is_some();
            sight.is_further = true;
        }
        let mut end = self.settle(&mut owner, has_written).await.end;
        let (mut assumed, mut depends) = (Vec::<OpenEnd>::new(), false);
        for _ in 0..MAX_RUNS {
            let mut open = self.kubernetes.open_ends().await;
            open.retain(|it| {
                self.sight.lock().objects.contains(&it.name)
                    && it.name != name_of(&owner.object)
                    && assumed.iter().all(|known| known.name != it.name)
            });
            if open.is_empty() || self.is_at_end() {
                break;
            }
            self.assume(&open, Outlook::Succeeds).await;
            let settled = self.settle(&mut owner, true).await;
            depends |= settled.has_written
                || settled.end.is_err()
                || open.iter().any(|it| it.foresight == Foresight::Opaque);
            // The handler may have failed over a field that only the real status has.
            end = Ok(());
            assumed.extend(open);
        }
        let (requeue, has_moved) = {
            let mut sight = self.sight.lock();
            sight.owner = Some(owner.clone());
            (sight.requeue, sight.has_moved)
        };
        if !depends && !assumed.is_empty() {
            let mark = self.journal.begin_run();
            self.assume(&assumed, Outlook::Fails).await;
            depends = self.settle(&mut owner, true).await.has_written;
            self.journal.truncate(mark);
            self.assume(&assumed, Outlook::Succeeds).await;
            let mut sight = self.sight.lock();
            (sight.requeue, sight.has_moved) = (requeue, has_moved);
        }
        let open = self.kubernetes.open_ends().await;
        if let Some([kind, namespace, name]) =
            open.iter().find(|it| it.has_pods()).map(|it| &it.name)
            && self.sight.lock().reads_derived
        {
            self.journal.end_early(format!(
                "the handlers look at Pods, and only the cluster can tell what becomes of those of {kind} {namespace}/{name}"
            ));
        }
        if requeue.is_some() && self.journal.has_written_since(mark) {
            (self.journal).note("the handlers ask for another run, which may make further changes");
        }
        if let Some([kind, namespace, name]) =
            assumed.first().map(|it| &it.name).filter(|_| depends)
        {
            self.journal.end_early(format!(
                "the handlers go on by the status of {kind} {namespace}/{name}, which only the cluster can tell; the plan assumes a success"
            ));
        }
        end
    }

    /// Returns whether the plan has left anything for a later run to react to, or a schedule will start one.
    pub(in crate::planner) fn may_act_later(&self) -> bool {
        self.sight.lock().has_left_traces || self.loaded.configurator.watch.schedule.is_some()
    }

    /// Continues a [rehearsed](Self::rehearse) plan with the runs that start much later: at a tick of the schedule, or else at a resync.
    pub(in crate::planner) async fn rehearse_later(&self) -> Plan {
        let (owner, mut end) = (self.sight.lock().owner.take(), Ok(()));
        if let Some(mut owner) = owner.filter(|_| !self.is_at_end()) {
            let later = self.started_at.after(MUCH_LATER);
            let schedule = self.loaded.configurator.watch.schedule.as_ref();
            let tick = schedule.and_then(|it| CronCalendar::parse(it).ok()?.next_after(later));
            (*self.now.lock(), self.sight.lock().tick) = (tick.unwrap_or(later), tick);
            let first = self.run_again(&owner).await;
            end = match first.end {
                Ok(()) => self.settle(&mut owner, first.has_written).await.end,
                failed => failed,
            };
        }
        self.take_plan(end).await
    }

    /// Returns whether no further run can be planned.
    fn is_at_end(&self) -> bool {
        self.journal.has_unsent() || self.sight.lock().has_moved
    }

    async fn run_again(&self, owner: &Owner) -> Settled {
        let mark = self.journal.begin_run();
        self.kubernetes.begin_run().await;
        let end = match self.start(owner) {
            Ok(start) => Box::pin(self.run_once(start, owner)).await,
            Err(reason) => Err(reason),
        };
        let has_written = self.journal.has_written_since(mark);
        Settled { has_written, end }
    }

    /// Returns what may make the handlers go on after this plan.
    pub(super) async fn sequel(&self) -> Sequel {
        let (read, changed) = self.kubernetes.places().await;
        let sight = self.sight.lock();
        Sequel {
            requeue: sight.requeue,
            asks_outside: sight.asks_outside,
            read,
            changed,
            later: None,
        }
    }

    async fn assume(&self, ends: &[OpenEnd], outlook: Outlook) {
        for end in ends {
            self.kubernetes.assume(end, outlook).await;
        }
    }

    /// Repeats the run until it can find nothing new. `has_changed` is true if objects have changed since the last one began.
    async fn settle(&self, owner: &mut Owner, mut has_changed: bool) -> Settled {
        let (mut has_written, mut end) = (false, Ok(()));
        for left in (0..MAX_RUNS).rev() {
            let (status, requeue, has_results) = {
                let mut sight = self.sight.lock();
                (sight.status.take(), sight.requeue, sight.has_results)
            };
            let (before, kind) = (owner.object.clone(), &self.loaded.resource);
            if let Some(mut changed) = self.kubernetes.changed_object(kind, &before).await {
                if let Some((fields, status)) = changed.as_object_mut().zip(before.get("status")) {
                    fields.insert("status".to_owned(), status.clone());
                }
                owner.object = changed;
            }
            if let Some(status) = status {
                json_patch::merge(&mut owner.object, &status);
            }
            let may_differ =
                owner.object != before || has_changed && (has_results || requeue.is_some());
            let horizon = self.started_at.after(HORIZON);
            let due = (requeue.map(|delay| self.now().after(delay))).filter(|due| *due <= horizon);
            if !may_differ && due.is_none() || end.is_err() || self.is_at_end() {
                return Settled { has_written, end };
            }
            if let Some(due) = due {
                // A handler that polls may wait for the time, so one run stands for all that are left.
                *self.now.lock() = if may_differ && left > 2 { due } else { horizon };
            }
            let next = self.run_again(owner).await;
            (has_changed, end) = (next.has_written, next.end);
            has_written |= has_changed;
        }
        // A status that never settles, such as a count of the runs, has no effect.
        if has_changed {
            self.journal
                .end_early("each run makes further changes, so the plan ends here");
        }
        Settled { has_written, end }
    }
}
