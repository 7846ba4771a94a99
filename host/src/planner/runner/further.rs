//! Plans the runs that follow the first one, because a handler may react to what it has written.
//!
//! Each further run sees the planned objects and the planned status of its owner. Once these runs settle, the objects that the handler has
//! read get [the status of a success, and then that of a failure](configurator_core::rollout::outlook). If that leads to any other write
//! than a status, the upgrade depends on what only the cluster can tell.

use std::collections::BTreeSet;
use std::time::Duration;

use configurator_core::handler::{HandlerInput, WatchEvent};
use configurator_core::rollout::outlook::{Foresight, Outlook};
use configurator_core::time::Timestamp;
use serde_json::Value;

use super::{Owner, Runner, StopReason};
use crate::effects::dry_run::{Mark, OpenEnd, name_of};
use crate::telemetry::redaction::results_in;

/// The most runs in a row, and the most rounds of assumptions.
const MAX_RUNS: usize = 6;
/// How far a plan follows requeues in time. What is due later, such as a rotation, belongs to no upgrade.
const HORIZON: Duration = Duration::from_mins(10);

/// What the handlers of a plan have seen, and what the latest run has left.
#[derive(Default)]
pub(super) struct Sight {
    has_results: bool,
    /// The kind, the namespace and the name of each object in those results.
    objects: BTreeSet<[String; 3]>,
    /// The owner's new status, as a merge patch.
    pub(super) status: Option<Value>,
    pub(super) requeue_at: Option<Timestamp>,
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
}

/// How some runs in a row have ended.
struct Settled {
    has_written: bool,
    end: Result<(), StopReason>,
}

impl Runner<'_> {
    /// Continues a plan whose first run has succeeded. `mark` is the start of that run.
    pub(super) async fn run_further(&self, owner: &Owner, mark: Mark) -> Result<(), StopReason> {
        if self.journal.has_unsent() {
            return Ok(());
        }
        self.sight.lock().is_further = true;
        let mut owner = Owner {
            event: WatchEvent::Resync,
            ..owner.clone()
        };
        let has_written = self.journal.has_written_since(mark);
        let mut end = self.settle(&mut owner, has_written).await.end;
        let (mut assumed, mut depends) = (Vec::<OpenEnd>::new(), false);
        for _ in 0..MAX_RUNS {
            let mut open = self.kubernetes.open_ends().await;
            open.retain(|it| {
                self.sight.lock().objects.contains(&it.name)
                    && it.name != name_of(&owner.object)
                    && assumed.iter().all(|known| known.name != it.name)
            });
            if open.is_empty() || self.journal.has_unsent() {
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
        if !depends && !assumed.is_empty() {
            let mark = self.journal.begin_run();
            self.assume(&assumed, Outlook::Fails).await;
            depends = self.settle(&mut owner, true).await.has_written;
            self.journal.truncate(mark);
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

    async fn assume(&self, ends: &[OpenEnd], outlook: Outlook) {
        for end in ends {
            self.kubernetes.assume(end, outlook).await;
        }
    }

    /// Repeats the run until it can find nothing new. `has_changed` is true if objects have changed since the last one began.
    async fn settle(&self, owner: &mut Owner, mut has_changed: bool) -> Settled {
        let (mut has_written, mut end) = (false, Ok(()));
        for _ in 0..MAX_RUNS {
            let (status, requeue_at, has_results) = {
                let mut sight = self.sight.lock();
                (
                    sight.status.take(),
                    sight.requeue_at.take(),
                    sight.has_results,
                )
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
                owner.object != before || has_changed && (has_results || requeue_at.is_some());
            if !may_differ || end.is_err() || self.journal.has_unsent() {
                return Settled { has_written, end };
            }
            if let Some(due) = requeue_at.filter(|due| *due <= self.started_at.after(HORIZON)) {
                *self.now.lock() = due;
            }
            let mark = self.journal.begin_run();
            self.kubernetes.begin_run().await;
            end = match self.start(owner) {
                Ok(start) => Box::pin(self.run_chain(start, owner)).await,
                Err(reason) => Err(reason),
            };
            has_changed = self.journal.has_written_since(mark);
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
