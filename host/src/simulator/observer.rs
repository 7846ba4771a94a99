//! Observes the host of a scenario: records the runs under test, and stops loops in which virtual time cannot advance.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::request::ObjectRef;
use configurator_core::run::{Call, Run};
use tokio::sync::SetOnce;
use tokio::time::Instant;

use super::record::Recorder;
use crate::observer::{Notice, RunEnd, RunObserver};
use crate::workloads;

/// The observer of a scenario's host.
pub(super) struct ScenarioObserver {
    recorder: Arc<Recorder>,
    max_calls_per_instant: usize,
    calls: Mutex<CallCounts>,
    /// Describes the first loop.
    found_loop: SetOnce<String>,
}

/// The calls at one instant, by Configurator and object.
#[derive(Default)]
struct CallCounts {
    instant: Option<Instant>,
    counts: HashMap<(ObjectRef, ObjectRef), usize>,
}

impl ScenarioObserver {
    pub(super) fn new(recorder: Arc<Recorder>, max_calls_per_instant: usize) -> Self {
        Self {
            recorder,
            max_calls_per_instant,
            calls: Mutex::default(),
            found_loop: SetOnce::new(),
        }
    }

    /// Waits for a loop, and returns its description.
    pub(super) async fn found_loop(&self) -> String {
        self.found_loop.wait().await.clone()
    }

    fn count(&self, run: &Run, call: &Call) {
        let mut calls = self.calls.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        if calls.instant.replace(now) != Some(now) {
            calls.counts.clear();
        }
        let configurator = &run.configurator().key;
        for member in run.members() {
            let count = calls
                .counts
                .entry((configurator.clone(), member.key.clone()))
                .or_default();
            *count += 1;
            if *count > self.max_calls_per_instant {
                let _ = self.found_loop.set(format!(
                    "{configurator} made {count} calls for {} at one instant, the last to the handler {:?} at {}",
                    member.key, call.handler, call.input.context.node
                ));
            }
        }
    }
}

fn is_under_test(run: &Run) -> bool {
    !workloads::is_controller(&run.configurator().key)
}

impl RunObserver for Arc<ScenarioObserver> {
    fn may_call(&self, run: &Run) -> bool {
        !self.found_loop.initialized() && (!is_under_test(run) || self.recorder.may_call(run))
    }

    fn called(&self, run: &Run, call: &Call, result: &Result<HandlerOutput, CallFault>) {
        self.count(run, call);
        if is_under_test(run) {
            self.recorder.called(run, call, result);
        }
    }

    fn ended(&self, run: &Run, end: &RunEnd) {
        if is_under_test(run) {
            self.recorder.ended(run, end);
        }
    }

    fn noticed(&self, configurator: &ObjectRef, notice: &Notice) {
        if !workloads::is_controller(configurator) || matches!(notice, Notice::Refused { .. }) {
            self.recorder.noticed(configurator, notice);
        }
    }
}
