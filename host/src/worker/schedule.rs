//! Follows `watch.schedule`, and catches up a tick that passed while no host was watching.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::queue::schedule::PastTicks;
use configurator_core::request::ObjectRef;
use configurator_core::run::{RunMember, RunTrigger};
use configurator_core::time::Timestamp;
use configurator_tasks::TaskKind;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tokio_util::sync::CancellationToken;

use super::Worker;
use crate::declaration::schedule::CronCalendar;
use crate::run::driver::{RunContext, RunReport};
use crate::shards::{ConfiguratorClaim, Permit};
use crate::watching::watched::LazyObject;

/// The time between two attempts to record a tick.
const RETRY_DELAY: Duration = Duration::from_secs(5);

impl Worker {
    pub(super) fn follow_schedule(&mut self) {
        // The declaration is valid, so its schedule parses.
        let schedule = self.parts.configurator.watch.schedule.as_ref();
        if let Some(Ok(calendar)) = schedule.map(CronCalendar::parse) {
            let now = self.now();
            self.queue.follow_calendar(Arc::new(calendar), now);
        }
        if schedule.is_some_and(|schedule| !schedule.catch_up) {
            let context = self.parts.context.clone();
            self.parts.tasks.spawn_until_drained(TaskKind::Publisher, async move {
        if let Some(records) = &context.ticks && let Err(fault) = records.retire().await {
            tracing::debug!(%fault, "cannot look for records of ticks; the host retries at its next start");
        }
    });
        }
    }

    /// Tells the queue the latest tick under all schedules, once the records are read.
    pub(super) fn recall_last_tick(&mut self) {
        let schedule = self.parts.configurator.watch.schedule.as_ref();
        if let (Some(records), Some(Ok(calendar))) =
            (&self.parts.context.ticks, schedule.map(CronCalendar::parse))
        {
            let tick = records.past().last_tick(&calendar, self.now());
            self.queue.set_last_tick(tick);
        }
    }

    /// Returns the past ticks of an object that is new to the queue. `has_appeared` is true if no host was to watch it until now.
    pub(super) fn past_ticks(&self, object: &LazyObject, has_appeared: bool) -> Option<PastTicks> {
        let records = self.parts.context.ticks.as_ref()?;
        let (key, uid) = (object.key(), object.uid());
        if self
            .queue
            .known(&key)
            .is_some_and(|(known, _)| known == uid)
        {
            return None;
        }
        let created_at = object.created_at().unwrap_or_default();
        let mut ticks = self.queue.past_ticks(
            records.created_at().max(created_at),
            records.handled_until(uid),
            self.now(),
        );
        // A reinstall or a restore catches up no earlier tick, but the object has lived through it.
        ticks.exists_since = match self.parts.context.origins.get(uid) {
            Some(_) => records.past().declared_at,
            None => records.past().declared_at.max(created_at),
        };
        // An object that a new label selects has missed nothing, and the next host must know that.
        if let Some(tick) = ticks.missed.take_if(|_| has_appeared)
            && let Ok(permit) = ConfiguratorClaim::permit(self.parts.claim.as_ref(), uid)
        {
            let (context, stop, uid) = (
                self.parts.context.clone(),
                self.stop.clone(),
                uid.to_owned(),
            );
            self.parts.tasks.spawn(TaskKind::Publisher, async move {
                record(&context, (&key, &uid), tick, permit.as_ref(), &stop).await
            });
        }
        Some(ticks)
    }

    /// Makes a run record its ticks before it ends, and so before another host can take its objects.
    pub(super) fn recording_ticks(
        &self,
        members: &[RunMember],
        permit: Option<&Arc<Permit>>,
        run: BoxFuture<'static, RunReport>,
    ) -> BoxFuture<'static, RunReport> {
        if !self
            .parts
            .context
            .ticks
            .as_ref()
            .is_some_and(|records| records.is_enabled())
        {
            return run;
        }
        let tick_of = |member: &RunMember| match self.queue.origin(&member.key).trigger {
            RunTrigger::Tick { time } => Some((member.uid.clone(), time)),
            _ => None,
        };
        let ticks: std::collections::BTreeMap<String, Timestamp> =
            members.iter().filter_map(tick_of).collect();
        let (context, permit, stop) = (
            self.parts.context.clone(),
            permit.cloned(),
            self.stop.clone(),
        );
        let recording = async move {
            let report = run.await;
            if report.outcome.has_done_its_work() {
                for member in &report.outcome.members {
                    if let Some(tick) = ticks.get(&member.uid) {
                        record(
                            &context,
                            (&member.key, &member.uid),
                            *tick,
                            permit.as_deref(),
                            &stop,
                        )
                        .await;
                    }
                }
            }
            report
        };
        recording.boxed()
    }
}

/// Records a tick. Retries until the worker stops or loses the object, because a restart would repeat a tick without a record.
async fn record(
    context: &RunContext,
    (key, uid): (&ObjectRef, &str),
    tick: Timestamp,
    permit: Option<&Permit>,
    stop: &CancellationToken,
) {
    let Some(records) = &context.ticks else {
        return;
    };
    while let Err(fault) = records
        .record(key, uid, tick, Permit::fences_of(permit))
        .await
    {
        tracing::warn!(object = %key, %fault, "a tick could not be recorded; the host retries");
        context.objects.changed.notify_one();
        tokio::select! {
            biased;
            () = stop.cancelled() => return,
            () = configurator_tasks::if_some(permit.map(Permit::lost)) => return,
            () = context.clock.sleep(RETRY_DELAY) => {}
        }
    }
    context.objects.changed.notify_one();
}
