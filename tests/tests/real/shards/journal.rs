//! A record of the hosts' actions on objects, observed at the sinks.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::result::SinkResponse;
use configurator_core::run::{Finish, Run};
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_sinks::configstore::Fence;
use configurator_sinks::{Scope, Sink, Sinks};
use serde_json::Value;

/// The one-way latency of a request or a response.
const LATENCY: Duration = Duration::from_secs(2);

/// The actions of a fleet's hosts.
#[derive(Clone, Default)]
pub struct Journal {
    state: Arc<Mutex<JournalState>>,
}

#[derive(Default)]
struct JournalState {
    /// The host that has a request in flight, by object.
    in_flight: HashMap<String, String>,
    /// The fences of each shard, in the order in which requests first used them. A fence is a key that names the host that may write.
    tenures: HashMap<String, Vec<Fence>>,
    /// The fence and content of the last request, by object.
    sent: HashMap<String, (Fence, String)>,
    /// The `data.number` that the last successful run saw, and the host of that run, by object.
    last_succeeded: BTreeMap<String, (u64, String)>,
    /// The number of object versions that each host processed successfully.
    loads: BTreeMap<String, usize>,
    violations: Vec<String>,
}

impl Journal {
    /// Wraps a host's sinks to record its requests.
    pub fn wrap_sinks(&self, host: &str, sinks: Sinks) -> Sinks {
        let watch = |inner| -> Arc<dyn Sink> {
            Arc::new(JournaledSink {
                journal: self.clone(),
                host: host.to_owned(),
                inner,
            })
        };
        Sinks {
            configstore: watch(sinks.configstore),
            ..sinks
        }
    }

    /// Returns an observer that records how a host's runs end.
    pub fn observer(&self, host: &str) -> JournalObserver {
        JournalObserver {
            journal: self.clone(),
            host: host.to_owned(),
        }
    }

    /// Returns the `data.number` that the object had in its last successful run.
    pub fn last_succeeded(&self, object: &str) -> Option<u64> {
        self.state()
            .last_succeeded
            .get(object)
            .map(|(number, _)| *number)
    }

    /// Returns the number of object versions that each host has processed successfully.
    pub fn loads(&self) -> BTreeMap<String, usize> {
        self.state().loads.clone()
    }

    /// Returns the number of shard hand-overs visible in the requests. The first acquisition of a shard does not count.
    pub fn hand_overs(&self) -> usize {
        let state = self.state();
        state.tenures.values().map(|fences| fences.len() - 1).sum()
    }

    /// Panics if the journal has recorded a violation.
    pub fn check(&self) {
        let violations = &self.state().violations;
        assert!(violations.is_empty(), "{}", violations.join("\n"));
    }

    fn state(&self) -> MutexGuard<'_, JournalState> {
        self.state.lock().unwrap()
    }
}

struct JournaledSink {
    journal: Journal,
    host: String,
    inner: Arc<dyn Sink>,
}

/// Marks a request as in flight until this guard is dropped.
struct InFlightGuard<'a> {
    journal: &'a Journal,
    object: &'a str,
}

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        self.journal.state().in_flight.remove(self.object);
    }
}

#[async_trait]
impl Sink for JournaledSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if operation.is_mutating() {
            let mut state = self.journal.state();
            let other = state
                .in_flight
                .insert(scope.object.clone(), self.host.clone());
            if let Some(other) = other {
                let overlap = format!(
                    "{} and {other} sent requests concurrently: {operation}",
                    self.host
                );
                state.violations.push(overlap);
            }
            let [fence] = scope.fences.as_slice() else {
                panic!("{operation} has the fences {:?}", scope.fences);
            };
            let tenures = state.tenures.entry(fence.key().to_owned()).or_default();
            match tenures.iter().position(|tenure| tenure == fence) {
                None => tenures.push(fence.clone()),
                Some(position) if position + 1 == tenures.len() => {}
                Some(_) => {
                    let late =
                        format!("{} sent a request after its tenure: {operation}", self.host);
                    state.violations.push(late);
                }
            }
            let sent = (fence.clone(), format!("{operation:?}"));
            if state.sent.get(&scope.object) == Some(&sent) {
                let duplicate = format!("{} sent a request twice: {operation:?}", self.host);
                state.violations.push(duplicate);
            }
            state.sent.insert(scope.object.clone(), sent);
        }
        let _in_flight = InFlightGuard {
            journal: &self.journal,
            object: &scope.object,
        };
        tokio::time::sleep(LATENCY).await;
        let response = self.inner.execute(operation, scope).await;
        tokio::time::sleep(LATENCY).await;
        response
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

/// An observer that records how a host's runs end.
pub struct JournalObserver {
    journal: Journal,
    host: String,
}

impl RunObserver for JournalObserver {
    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        if !matches!(end, RunEnd::Finished(Finish::Succeeded)) {
            return;
        }
        let mut state = self.journal.state();
        for member in run.members() {
            let object: Value = serde_json::from_str(member.object.as_str()).unwrap();
            let number = object["data"]["number"].as_str().map(str::parse);
            let Some(Ok(number)) = number else { continue };
            let done = (number, self.host.clone());
            let name = member.key.name.clone();
            let before = state.last_succeeded.insert(name, done);
            if before.is_none_or(|(before, _)| before != number) {
                *state.loads.entry(self.host.clone()).or_default() += 1;
            }
        }
    }
}
