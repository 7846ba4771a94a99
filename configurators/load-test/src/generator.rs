//! Writes objects on a schedule, and measures the time until each is ready.
//!
//! The load is open-loop. The schedule does not wait for the system under test. The host watches the objects, and records when each becomes
//! ready.

use std::collections::{BTreeMap, VecDeque};
use std::task::Poll;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use testplane::{
    Conclusion, Context, Millis, ReadyEvent, Selector, Stall, Timing, Verdict, all, seconds,
};

use crate::load_spec::LoadSpec;
use crate::statistics::{Statistics, WINDOW};

/// The prefix of the request names.
const SCOPE: &str = "load";
/// The label by which the host finds the objects, and the annotation by which it tells their writes apart.
const LABEL: &str = "testplane.io/load";
const REVISION: &str = "testplane.io/revision";
/// The shortest wait between two batches of writes. The host stores the state of the test twice for each batch.
const MIN_TICK: Millis = 20;
/// The longest wait between two measurements.
const MAX_TICK: Millis = 1_000;
/// The number of writes at which a batch is full.
const MAX_BATCH: usize = 200;

#[derive(Default, Serialize, Deserialize)]
pub struct Generator {
    /// The instant at which the schedule starts. `None` until the host's watch has started.
    start: Option<Millis>,
    /// The position of the next write in the schedule, and its number.
    position: f64,
    number: u64,
    /// The batch in progress.
    batch: Option<Batch>,
    next_batch: Millis,
    next_measurement: Millis,
    /// The number of objects that the generator has created in total.
    created: u64,
    /// The objects that the generator may write again, oldest first.
    ready: VecDeque<u64>,
    /// The acknowledged writes whose objects are not ready, by object.
    pending: BTreeMap<u64, PendingWrite>,
    /// The number of writes that the generator skipped because no object was ready.
    skipped: u64,
    session: Option<String>,
    /// The number of ready events that the generator has received from the host.
    cursor: usize,
    statistics: Statistics,
    conclusion: Option<Conclusion>,
}

#[derive(Default, Serialize, Deserialize)]
struct Batch {
    writes: Vec<Write>,
    measures: bool,
    /// The time since the start of the load.
    time: Millis,
    is_last: bool,
}

#[derive(Serialize, Deserialize)]
struct Write {
    index: u64,
    /// The revision to write. `None` deletes the object.
    revision: Option<u64>,
    /// The intended time of the write, in milliseconds since 1970.
    intended: i64,
}

/// The revision, intended time and acknowledgment time of a write. A tuple keeps the stored state small with thousands of writes.
#[derive(Serialize, Deserialize)]
struct PendingWrite(u64, i64, i64);

impl Generator {
    /// Advances the load. Returns its conclusion once it is over.
    pub fn advance(&mut self, spec: &LoadSpec, context: &mut Context<'_>) -> Poll<Conclusion> {
        loop {
            if let Some(conclusion) = &self.conclusion {
                return Poll::Ready(conclusion.clone());
            }
            let batch = match self.batch.take() {
                Some(batch) => batch,
                None if context.clock().has_reached(self.next_batch) => self.plan(spec, context),
                None => return Poll::Pending,
            };
            match self.exchange(&batch, spec, context) {
                Ok(()) => context.forget(SCOPE),
                Err(Stall::Pending) => {
                    self.batch = Some(batch);
                    return Poll::Pending;
                }
                Err(Stall::Refused(message)) => {
                    self.conclusion = Some(Conclusion::new(Verdict::Error, "Forbidden", message))
                }
                Err(Stall::Unmet(conclusion) | Stall::Final(conclusion)) => {
                    self.conclusion = Some(conclusion)
                }
            }
        }
    }

    /// Returns the selectors of the objects that are not ready.
    pub fn unsettled(&self, spec: &LoadSpec, context: &mut Context<'_>) -> Vec<Selector> {
        let objects = self
            .pending
            .keys()
            .filter_map(|index| render(spec, *index, 0, context).ok());
        objects.map(|object| Selector::of(&object)).collect()
    }

    /// Returns the writes that are due.
    fn plan(&mut self, spec: &LoadSpec, context: &mut Context<'_>) -> Batch {
        let Some(start) = self.start else {
            return Batch {
                measures: true,
                ..Batch::default()
            };
        };
        let (time, duration) = (context.clock().now() - start, spec.schedule.duration());
        let mut writes = Vec::new();
        let mut population = self.ready.len() + self.pending.len();
        while writes.len() < MAX_BATCH
            && let Some(due) = spec
                .schedule
                .time_of(self.position)
                .filter(|due| *due <= time)
        {
            let intended = context.clock().wall_time(start + due);
            self.position += spec.schedule.gap(context.uid(), self.number);
            self.number += 1;
            let churns = self.number * spec.churn_percent % 100 < spec.churn_percent;
            let mut index = self.created;
            if population < spec.objects {
                population += 1;
            } else {
                // Reuse only ready objects. Overwriting an unready one would lose its latency sample.
                match self.ready.pop_front() {
                    Some(old) if churns => writes.push(Write {
                        index: old,
                        revision: None,
                        intended,
                    }),
                    Some(old) => index = old,
                    None => {
                        self.skipped += 1;
                        continue;
                    }
                }
            }
            self.created = self.created.max(index + 1);
            writes.push(Write {
                index,
                revision: Some(self.number),
                intended,
            });
        }
        let are_writes_done = writes.is_empty() && spec.schedule.time_of(self.position).is_none();
        let settle_timeout = if self.pending.is_empty() {
            0
        } else {
            seconds(spec.settle_seconds)
        };
        let is_last = are_writes_done && time >= duration + settle_timeout;
        let measures = is_last || time >= self.next_measurement;
        Batch {
            writes,
            measures,
            time,
            is_last,
        }
    }

    /// Sends a batch, and records its responses.
    fn exchange(
        &mut self,
        batch: &Batch,
        spec: &LoadSpec,
        context: &mut Context<'_>,
    ) -> Result<(), Stall> {
        let template = render(spec, 0, 0, context)?;
        let timings = all(batch.writes.iter().map(|write| {
            let object = render(
                spec,
                write.index,
                write.revision.unwrap_or_default(),
                context,
            )?;
            context.write_load(
                &format!("{SCOPE}/{}", write.index),
                object,
                write.revision.is_none(),
            )
        }));
        let measured = spec.configurators.iter().filter(|_| batch.measures);
        let measurements =
            all(measured.map(|name| context.measure(&format!("{SCOPE}/get/{name}"), name)));
        let ready_when = spec.ready_when.as_deref();
        let ready = context.ready_events(
            &format!("{SCOPE}/watch"),
            &template,
            ready_when,
            self.cursor,
        );
        let (timings, measurements, ready) = (timings?, measurements?, ready?);
        if *self.session.get_or_insert_with(|| ready.session.clone()) != ready.session {
            let message =
                "the host's watch was interrupted, so some timings are missing; run the test again";
            return Err(Stall::Final(Conclusion::new(
                Verdict::Inconclusive,
                "EventsLost",
                message,
            )));
        }
        let start = *self.start.get_or_insert(context.clock().now());
        for (write, Timing { sent, answered }) in batch.writes.iter().zip(timings) {
            if let Some(revision) = write.revision {
                self.statistics.lag.add(sent - write.intended);
                self.pending.insert(
                    write.index,
                    PendingWrite(revision, write.intended, answered),
                );
            }
        }
        self.cursor += ready.events.len();
        let wall_start = context.clock().wall_time(start);
        ready
            .events
            .iter()
            .for_each(|event| self.record_ready(event, wall_start));
        if batch.measures {
            self.statistics.observe(batch.time, measurements);
            self.next_measurement = (batch.time / MAX_TICK + 1) * MAX_TICK;
        }
        let due = spec.schedule.time_of(self.position).unwrap_or(Millis::MAX);
        self.next_batch = match self.number {
            0 => start + due.min(self.next_measurement),
            _ => start + due.min(self.next_measurement).max(batch.time + MIN_TICK),
        };
        self.report(batch, spec, context);
        Ok(())
    }

    fn record_ready(&mut self, event: &ReadyEvent, wall_start: i64) {
        let index = event
            .name
            .rsplit('-')
            .next()
            .and_then(|index| index.parse().ok());
        if let Some(index) = index
            && let Some(&PendingWrite(revision, intended, acknowledged)) = self.pending.get(&index)
            && revision == event.revision
        {
            self.pending.remove(&index);
            self.ready.push_back(index);
            let time = event.time;
            self.statistics
                .record_ready(time - wall_start, time - acknowledged, time - intended);
        }
    }

    /// Reports the measurements at the end of each window, and concludes after the last batch.
    fn report(&mut self, batch: &Batch, spec: &LoadSpec, context: &mut Context<'_>) {
        let closed = self.statistics.closed;
        let end = batch.time + if batch.is_last { WINDOW - 1 } else { 0 };
        self.statistics.close_windows(end, spec.schedule.duration());
        if batch.is_last || self.statistics.closed > closed {
            let measurements = self.statistics.status();
            self.conclusion = batch.is_last.then(|| self.conclude(spec, &measurements));
            context.set_status("measurements", measurements);
        }
    }

    fn conclude(&self, spec: &LoadSpec, measurements: &Value) -> Conclusion {
        let inconclusive =
            |reason, message| Conclusion::new(Verdict::Inconclusive, reason, message);
        let (samples, skipped) = (self.statistics.latency.count(), self.skipped);
        let lag = self.statistics.lag.percentile(99).unwrap_or_default();
        if let Some(index) = self.pending.keys().next() {
            let (count, prefix, settle_seconds) =
                (self.pending.len(), spec.prefix(), spec.settle_seconds);
            let message = format!(
                "{count} objects, such as {prefix}-{index}, are not ready {settle_seconds} s after the last stage"
            );
            Conclusion::new(Verdict::Failed, "NotSettled", message)
        } else if skipped > 0 {
            inconclusive(
                "GeneratorSaturated",
                format!("{skipped} writes found no ready object; raise load.objects"),
            )
        } else if lag > spec.max_lag_millis {
            inconclusive(
                "GeneratorSaturated",
                format!("writes began {lag} ms late (p99); lower the rate"),
            )
        } else if samples < spec.min_samples {
            inconclusive(
                "TooFewSamples",
                format!(
                    "there are {samples} samples, expected at least {}; lengthen the load, or lower load.minSamples",
                    spec.min_samples
                ),
            )
        } else {
            let message = format!("{samples} writes became ready within the thresholds");
            (spec.breach(measurements))
                .unwrap_or_else(|| Conclusion::new(Verdict::Passed, "Succeeded", message))
        }
    }
}

/// Returns one revision of one object.
fn render(
    spec: &LoadSpec,
    index: u64,
    revision: u64,
    context: &mut Context<'_>,
) -> Result<Value, Stall> {
    let variables = context.variables();
    variables.set("load", "index", index);
    variables.set("load", "revision", revision);
    let mut object = variables.render(&spec.manifest).map_err(Stall::invalid)?;
    let metadata = object.get_mut("metadata").and_then(Value::as_object_mut);
    let metadata = metadata.ok_or_else(|| Stall::invalid("the manifest has no metadata"))?;
    let prefix = metadata
        .get("name")
        .and_then(Value::as_str)
        .unwrap_or_default();
    metadata.insert("name".to_owned(), json!(format!("{prefix}-{index}")));
    for (field, key, value) in [
        ("labels", LABEL, context.uid()),
        ("annotations", REVISION, &revision.to_string()),
    ] {
        if let Value::Object(pairs) = metadata.entry(field).or_insert(json!({})) {
            pairs.insert(key.to_owned(), json!(value));
        }
    }
    Ok(object)
}
