//! An observer that records which module each run uses.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "a panic fails the test"
)]

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::request::ObjectRef;
use configurator_core::run::{Call, Run};
use configurator_guest::module::Module;
use configurator_host::observer::{Notice, RunEnd, RunObserver};
use serde_json::Value;
use tokio::sync::watch;

use crate::world::{WAIT_TIMEOUT, until};

/// Maps the name of each object in the namespace `shop` to the values written to its `data.value`, in order.
pub type Changes = BTreeMap<String, Vec<String>>;

/// The observed runs and notices. Clones share state.
#[derive(Clone, Default)]
pub struct RunRecorder {
    seen: Arc<Mutex<Observations>>,
    notices: watch::Sender<Vec<Notice>>,
}

#[derive(Default)]
struct Observations {
    /// The run in progress, by object.
    in_flight: HashMap<String, RecordedRun>,
    /// The module of the call in progress, by object.
    calling: HashMap<String, String>,
    ended: Vec<RecordedRun>,
}

/// A run from start to end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordedRun {
    /// The object of the run, as `namespace/name`.
    pub object: String,
    /// The object's `data.value`.
    pub content: String,
    /// The phase and module of each call.
    pub calls: Vec<(String, String)>,
}

impl RunRecorder {
    /// Creates an empty recorder.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the runs that have ended, in order.
    pub fn runs(&self) -> Vec<RecordedRun> {
        self.seen.lock().unwrap().ended.clone()
    }

    /// Returns the runs of this object that have ended.
    pub fn runs_of(&self, object: &str) -> Vec<RecordedRun> {
        let mut runs = self.runs();
        runs.retain(|recorded| recorded.object == object);
        runs
    }

    /// Returns whether the object's current run has reached this phase.
    pub fn has_called(&self, object: &str, phase: &str) -> bool {
        let seen = self.seen.lock().unwrap();
        let recorded = seen.in_flight.get(object);
        recorded.is_some_and(|recorded| recorded.calls.iter().any(|(called, _)| called == phase))
    }

    /// Returns the number of calls in the object's current run.
    pub fn calls_in_flight(&self, object: &str) -> usize {
        let seen = self.seen.lock().unwrap();
        seen.in_flight
            .get(object)
            .map_or(0, |recorded| recorded.calls.len())
    }

    /// Waits until the latest call for each object of `changes` uses a module other than `module`.
    ///
    /// The host merges swaps that happen during one run. If the last swap restores the module of that run, the next run looks like a
    /// duplicate. Call this before you swap back to an earlier module.
    ///
    /// # Errors
    /// Fails if that takes longer than [`WAIT_TIMEOUT`].
    pub async fn until_unused(&self, module: &str, changes: &Changes) -> Result<()> {
        until("no object uses the module", async || {
            let seen = self.seen.lock().unwrap();
            Ok(changes.keys().all(|object| {
                let last = seen.calling.get(&format!("shop/{object}"));
                last.is_some_and(|last| last != module)
            }))
        })
        .await
    }

    /// Waits until the last change of each object has run on `module`.
    ///
    /// # Errors
    /// Fails if that takes longer than [`WAIT_TIMEOUT`].
    pub async fn until_caught_up(&self, module: &str, changes: &Changes) -> Result<()> {
        until("the last changes have run", async || {
            Ok(changes.iter().all(|(object, contents)| {
                let last = self.runs_of(&format!("shop/{object}")).pop();
                last.is_some_and(|last| {
                    Some(&last.content) == contents.last() && last.module() == module
                })
            }))
        })
        .await
    }

    /// Panics if the host dropped or duplicated a run, or if a run used two modules or stopped midway.
    ///
    /// `changes` lists the values written to `data.value` of each object in the namespace `shop`, in order. `phases` lists the phases of a
    /// run. The last value must have run on the module `running`. No value may run after a later one. No two consecutive runs may have the
    /// same content and module.
    pub fn assert_consistent(&self, changes: &Changes, phases: &[&str], running: &str) {
        for (object, contents) in changes {
            let runs = self.runs_of(&format!("shop/{object}"));
            let mut before = None;
            for recorded in &runs {
                let called: Vec<&str> = recorded.calls.iter().map(|(phase, _)| &**phase).collect();
                assert_eq!(called, phases, "{object}");
                let number = contents
                    .iter()
                    .position(|content| *content == recorded.content);
                let number = number.expect("the run has content that was never written");
                let run = (number, recorded.module());
                if let Some(before) = before.replace(run) {
                    assert!(
                        run.0 >= before.0,
                        "a run has older content than the previous run: {recorded:?}"
                    );
                    assert_ne!(run, before, "a run is duplicated: {recorded:?}");
                }
            }
            let last = Some((contents.len() - 1, running));
            assert_eq!(before, last, "{object}");
        }
    }

    /// Returns all notices so far.
    pub fn notices(&self) -> Vec<Notice> {
        self.notices.borrow().clone()
    }

    /// Skips the first `after` notices and waits for the next one that satisfies `matches`.
    pub async fn next(&self, after: usize, matches: impl Fn(&Notice) -> bool) -> Notice {
        let found = |notices: &[Notice]| {
            notices
                .iter()
                .skip(after)
                .find(|notice| matches(notice))
                .cloned()
        };
        let mut notices = self.notices.subscribe();
        let waiting = notices.wait_for(|notices| found(notices).is_some());
        let waited = tokio::time::timeout(WAIT_TIMEOUT, waiting).await;
        let notices = waited.expect("no such notice").unwrap();
        found(&notices).unwrap()
    }
}

impl RecordedRun {
    /// Returns the module that all calls of the run used. Panics if they used several.
    pub fn module(&self) -> &str {
        let (_, first) = &self.calls[0];
        assert!(
            self.calls.iter().all(|(_, module)| module == first),
            "a run mixes modules: {self:?}"
        );
        first
    }
}

impl RunObserver for RunRecorder {
    fn before_call(&self, run: &Run, _: &Call, module: &Module) {
        let mut seen = self.seen.lock().unwrap();
        for member in run.members() {
            let object = member.key.to_string();
            seen.calling.insert(object, module.digest().to_string());
        }
    }

    fn after_call(&self, run: &Run, call: &Call, _: &Result<HandlerOutput, CallFault>) {
        let mut seen = self.seen.lock().unwrap();
        for member in run.members() {
            let object = member.key.to_string();
            let module = seen.calling[&object].clone();
            let value = member.object.to_value();
            let value = value.pointer("/data/value").and_then(Value::as_str);
            let recorded = seen.in_flight.entry(object.clone()).or_insert(RecordedRun {
                object,
                content: value.unwrap_or_default().to_owned(),
                calls: Vec::new(),
            });
            let phase = call.input.context.phase.clone();
            recorded.calls.push((phase, module));
        }
    }

    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        if let RunEnd::Finished(_) = end {
            let mut seen = self.seen.lock().unwrap();
            for member in run.members() {
                let recorded = seen.in_flight.remove(&member.key.to_string());
                seen.ended.extend(recorded);
            }
        }
    }

    fn on_notice(&self, _: &ObjectRef, notice: &Notice) {
        self.notices
            .send_modify(|notices| notices.push(notice.clone()));
    }
}
