//! Observes the host of a scenario. Records the runs under test, and stops loops in which virtual time cannot advance.

use std::sync::Arc;

use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::plan::Plan;
use configurator_core::request::ObjectRef;
use configurator_core::result::RequestResult;
use configurator_core::run::{Call, Run};
use configurator_host::internal::workloads;
use configurator_host::observer::{Notice, RunEnd, RunObserver};

use crate::loops::LoopDetector;
use crate::record::Recorder;

/// The observer of a scenario's host.
pub(super) struct ScenarioObserver {
    recorder: Arc<Recorder>,
    pub(super) loops: LoopDetector,
}

impl ScenarioObserver {
    pub(super) fn new(recorder: Arc<Recorder>, max_calls_per_instant: usize) -> Self {
        Self {
            recorder,
            loops: LoopDetector::new(max_calls_per_instant),
        }
    }
}

fn is_under_test(run: &Run) -> bool {
    !workloads::is_controller(&run.configurator().key)
}

impl RunObserver for ScenarioObserver {
    fn may_call(&self, run: &Run) -> bool {
        !self.loops.has_found_loop() && (!is_under_test(run) || self.recorder.may_call(run))
    }

    fn after_call(&self, run: &Run, call: &Call, result: &Result<HandlerOutput, CallFault>) {
        self.loops.count(run, call);
        if is_under_test(run) {
            self.recorder.after_call(run, call, result);
        }
    }

    fn after_requests(&self, run: &Run, phase: &str, plan: &Plan, results: &[RequestResult]) {
        if is_under_test(run) {
            self.recorder.after_requests(run, phase, plan, results);
        }
    }

    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        if is_under_test(run) {
            self.recorder.on_run_end(run, end);
        }
    }

    fn on_notice(&self, configurator: &ObjectRef, notice: &Notice) {
        if !workloads::is_controller(configurator) || matches!(notice, Notice::Refused { .. }) {
            self.recorder.on_notice(configurator, notice);
        }
    }
}
