//! The record of what the hosts did.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::plan::Plan;
use configurator_core::queue::RunCause;
use configurator_core::result::{RequestResult, SinkResponse};
use configurator_core::run::{Call, Chain, Finish, Run, RunEnd};
use configurator_core::time::Timestamp;
use configurator_host::observer::RunObserver;
use configurator_sinks::{Scope, Sink};
use serde::Deserialize;
use serde_json::Value;
use tokio::time::Instant;

use super::oracles::Promise;
use super::reach::{PodState, StoreState};
use crate::everyday::traces::{Trace, Traces};

/// The records of one seed. Clones share them.
#[derive(Clone)]
pub struct Journal {
    records: Arc<Mutex<Records>>,
    start: Instant,
}

#[derive(Default)]
pub struct Records {
    /// The first evidence against each promise.
    pub broken: BTreeMap<Promise, String>,
    pub history: Vec<String>,
    /// The attempts of each Site, in order.
    pub attempts: BTreeMap<String, Vec<Attempt>>,
    /// The host of each Site that is in a run.
    pub running: BTreeMap<String, usize>,
    pub writes: usize,
    /// The name and the status code of each write to a Deployment or a Job, except dry runs.
    pub workload_writes: Vec<(String, u16)>,
    /// The number of calls of the deletion phase.
    pub cleanups: usize,
    /// A number for each Site that grows between two runs, and stays for a retry.
    pub run_numbers: BTreeMap<String, usize>,
    /// The id of each Site's latest batch, and whether a tick started it. An unchanged Site keeps its id on a tick.
    batches: BTreeMap<String, (String, bool)>,
    /// The secure numbers and the keys so far, which no seed decides.
    random: Vec<String>,
    pub pod: PodState,
    pub store: StoreState,
    /// The passwords and tokens that the Pod and the store have received.
    pub secrets: BTreeSet<String>,
    /// The bodies of all writes of Events and statuses.
    pub published: String,
}

/// An attempt whose handler has returned its writes.
#[derive(Clone)]
pub struct Attempt {
    /// The seconds since the start, as in the history.
    pub at: f32,
    pub host: usize,
    pub run_id: String,
    pub cause: RunCause,
    pub site: Value,
    pub report: Report,
    /// The idempotency key that the endpoint has received.
    pub key: Option<String>,
    pub has_succeeded: bool,
}

impl Attempt {
    /// Returns whether the second writer holds a field of the status, which then counts as content.
    pub fn is_overwritten(&self) -> bool {
        self.site["status"]["data"]["color"] == "red"
    }
}

/// The handler's account of one call.
#[derive(Clone, Deserialize)]
pub struct Report {
    /// A secure random number.
    pub number: String,
    pub tick: Option<Timestamp>,
    /// The id for the status: the existing one, or else `number`.
    pub id: String,
    /// The data of the Site's copy before the run.
    pub read: Value,
    pub written: Value,
}

impl Journal {
    pub fn start() -> Self {
        Self {
            records: Arc::default(),
            start: Instant::now(),
        }
    }

    pub fn lock(&self) -> MutexGuard<'_, Records> {
        self.records.lock().unwrap()
    }

    pub fn seconds(&self) -> f32 {
        self.start.elapsed().as_secs_f32()
    }

    pub fn note(&self, line: String) {
        self.lock()
            .history
            .push(format!("{:.3} {line}", self.seconds()));
    }

    /// Returns a name for a random value. It is the same in each play of a seed, and tells values apart.
    pub fn alias(&self, value: &str) -> String {
        let known = &mut self.lock().random;
        if !known.iter().any(|known| known == value) {
            known.push(value.into());
        }
        format!(
            "#{}",
            known.iter().position(|known| known == value).unwrap()
        )
    }

    pub fn check(&self, promise: Promise, holds: bool, evidence: impl FnOnce() -> String) {
        if !holds && !self.lock().broken.contains_key(&promise) {
            self.note(format!("{promise:?} is broken"));
            self.lock().broken.insert(promise, evidence());
        }
    }
}

/// The observer and the HTTP endpoint of one host. A restarted host has a new number.
#[derive(Clone)]
pub struct Witness {
    pub journal: Journal,
    pub host: usize,
    pub traces: Traces,
}

impl Witness {
    /// Makes up for the hooks that a Site lacks when a failed or refused command takes it out of its batch.
    fn note_batch(&self, run: &Run, call: &Call, site: &str) {
        if call.handler != "read" || self.journal.lock().pod.commands.is_empty() {
            return;
        }
        let mut records = self.journal.lock();
        records.running.remove(site);
        let batch = (run.id().to_owned(), *run.cause() == RunCause::Schedule);
        let previous = records.batches.insert(site.into(), batch.clone());
        if *run.cause() != RunCause::Retry && previous != Some(batch) {
            *records.run_numbers.entry(site.into()).or_default() += 1;
        }
    }

    fn update_attempt(&self, site: &str, update: impl FnOnce(&mut Attempt)) {
        let mut records = self.journal.lock();
        let mut attempts = records.attempts.get_mut(site).into_iter().flatten();
        if let Some(attempt) = attempts.rfind(|attempt| attempt.host == self.host) {
            update(attempt);
        }
    }
}

impl RunObserver for Witness {
    fn after_call(&self, run: &Run, call: &Call, result: &Result<HandlerOutput, CallFault>) {
        let Self { journal, host, .. } = self;
        journal.lock().cleanups += usize::from(call.handler == "clean");
        // An inquiry is a part of a deletion, and has no effect.
        if run.is_inquiry() {
            return;
        }
        let is_first = call.handler != "write" && call.input.last.is_none();
        for member in run.members() {
            let name = member.key.name.to_string();
            let other = journal.lock().running.insert(name.clone(), *host);
            let is_alone = other.is_none_or(|other| other == *host && !is_first);
            journal.check(Promise::OneRunAtOnce, is_alone, || {
                format!("{name} runs on the hosts {host} and {other:?}")
            });
            if run.configurator().batch.is_some() {
                self.note_batch(run, call, &name);
            }
            let mut args = result.iter().flat_map(|output| &output.pass_through_args);
            if let Some((_, report)) = args.find(|(key, _)| *key == name) {
                let report: Report = report.read().unwrap();
                journal.note(format!(
                    "host {host} runs {name} ({}): number {}, id {}, tick {:?}, read {}, written {}",
                    run.cause(),
                    journal.alias(&report.number),
                    journal.alias(&report.id),
                    report.tick,
                    report.read,
                    report.written
                ));
                let attempt = Attempt {
                    at: journal.seconds(),
                    host: *host,
                    run_id: run.id().to_owned(),
                    cause: run.cause().clone(),
                    site: member.object.to_value(),
                    report,
                    key: None,
                    has_succeeded: false,
                };
                journal
                    .lock()
                    .attempts
                    .entry(name)
                    .or_default()
                    .push(attempt);
            }
        }
    }

    fn after_requests(&self, run: &Run, _: &str, _: &Plan, results: &[RequestResult]) {
        // An object may now leave its batch, which no hook reports.
        if run.configurator().batch.is_some() && results.iter().any(|result| result.error.is_some())
        {
            for member in run.members() {
                self.journal.lock().running.remove(&*member.key.name);
            }
        }
    }

    fn on_report(&self, traces: &dyn Fn() -> Vec<Trace>) {
        self.traces.on_report(traces);
    }

    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        for member in run.members() {
            let name = &*member.key.name;
            self.journal
                .note(format!("host {} ends {name}: {end:?}", self.host));
            self.journal.lock().running.remove(name);
            if matches!(
                end,
                RunEnd::Finished(Finish::Succeeded | Finish::Failed { .. })
            ) {
                *self
                    .journal
                    .lock()
                    .run_numbers
                    .entry(name.into())
                    .or_default() += 1;
            }
            if run.chain() == Chain::Phases && *end == RunEnd::Finished(Finish::Succeeded) {
                self.update_attempt(name, |attempt| attempt.has_succeeded = true);
            }
        }
    }
}

#[async_trait]
impl Sink for Witness {
    async fn execute(&self, _: &AuthorizedOperation, scope: &Scope) -> Result<SinkResponse, Fault> {
        let (site, _) = scope.request_name.split_once('/').unwrap();
        let key = self.journal.alias(&scope.idempotency_key);
        self.journal.note(format!("  bill {site}: key {key}"));
        self.update_attempt(site, |attempt| {
            attempt.key = Some(scope.idempotency_key.clone())
        });
        Ok(SinkResponse::default())
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
