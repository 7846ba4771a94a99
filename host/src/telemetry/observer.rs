//! Hooks that let a terminal, the simulator or an embedder observe runs.

use std::sync::Arc;

use configurator_core::handler::{CallFault, HandlerOutput};
pub use configurator_core::machine::action::MachineNotice;
use configurator_core::plan::Plan;
use configurator_core::request::ObjectRef;
use configurator_core::result::RequestResult;
pub use configurator_core::run::RunEnd;
use configurator_core::run::{Call, Run};
use configurator_guest::module::Module;

/// An observer of runs. The host calls its methods on the tasks that drive the runs, so they must be fast. Every method does nothing by
/// default.
///
/// An observer sees each round of a straight-line handler as a call, even if the host continues one call through several rounds.
///
/// Outputs and results include secrets. An observer must redact anything that it stores or prints.
pub trait RunObserver: Send + Sync + 'static {
    /// Returns whether the host may call a handler. If false, the run pauses permanently. Use this in an observer that counts calls and
    /// then stops the host.
    fn may_call(&self, _run: &Run) -> bool {
        true
    }

    /// Runs just before the host calls a handler in this module.
    fn before_call(&self, _run: &Run, _call: &Call, _module: &Module) {}

    /// Lets the observer change the output of a handler before the host checks it. Mutation tests use this.
    fn alter_output(&self, _run: &Run, _call: &Call, _output: &mut HandlerOutput) {}

    /// Runs after a handler call.
    fn after_call(&self, _run: &Run, _call: &Call, _result: &Result<HandlerOutput, CallFault>) {}

    /// Runs after the host has executed or refused each request of an output. If the host refuses the whole output, only the end of the run
    /// reports the refusal.
    fn after_requests(&self, _run: &Run, _phase: &str, _plan: &Plan, _results: &[RequestResult]) {}

    /// Runs when a run ends or pauses.
    fn on_run_end(&self, _run: &Run, _end: &RunEnd) {}

    /// Receives a notice about the machine of an object.
    fn on_machine_notice(
        &self,
        _configurator: &ObjectRef,
        _object: &ObjectRef,
        _notice: &MachineNotice,
    ) {
    }

    /// Receives a notice about a whole Configurator.
    fn on_notice(&self, _configurator: &ObjectRef, _notice: &Notice) {}

    /// Runs once after each [`Notice::Loading`], when the load succeeds, fails or is canceled.
    fn on_load_end(&self, _configurator: &ObjectRef) {}

    /// Runs with each report of a worker, so that tests can check what it remembers. `traces` lists the uid or the name of each object
    /// that any of its tables has, with the name of the table.
    fn on_report(&self, _traces: &dyn Fn() -> Vec<(&'static str, String)>) {}
}

impl<T: RunObserver> RunObserver for Arc<T> {
    fn may_call(&self, run: &Run) -> bool {
        T::may_call(self, run)
    }

    fn before_call(&self, run: &Run, call: &Call, module: &Module) {
        T::before_call(self, run, call, module);
    }

    fn alter_output(&self, run: &Run, call: &Call, output: &mut HandlerOutput) {
        T::alter_output(self, run, call, output);
    }

    fn after_call(&self, run: &Run, call: &Call, result: &Result<HandlerOutput, CallFault>) {
        T::after_call(self, run, call, result);
    }

    fn after_requests(&self, run: &Run, phase: &str, plan: &Plan, results: &[RequestResult]) {
        T::after_requests(self, run, phase, plan, results);
    }

    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        T::on_run_end(self, run, end);
    }

    fn on_machine_notice(
        &self,
        configurator: &ObjectRef,
        object: &ObjectRef,
        notice: &MachineNotice,
    ) {
        T::on_machine_notice(self, configurator, object, notice);
    }

    fn on_notice(&self, configurator: &ObjectRef, notice: &Notice) {
        T::on_notice(self, configurator, notice);
    }

    fn on_load_end(&self, configurator: &ObjectRef) {
        T::on_load_end(self, configurator);
    }

    fn on_report(&self, traces: &dyn Fn() -> Vec<(&'static str, String)>) {
        T::on_report(self, traces);
    }
}

/// An event that concerns a whole Configurator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Notice {
    /// The host is fetching and compiling the module.
    Loading {
        /// The module's source.
        module: String,
    },
    /// The Configurator is running.
    Started {
        /// The module's digest.
        digest: String,
    },
    /// The host swapped the module. New runs use the new module.
    Swapped {
        /// The digest of the previous module.
        before: String,
        /// The digest of the new module.
        digest: String,
    },
    /// A canary started. New runs of some objects use the canary.
    CanaryStarted {
        /// The digest of the canary.
        digest: String,
        /// The percentage of objects that it handles.
        percent: u8,
    },
    /// The host rolled the canary back. New runs use the stable module.
    RolledBack {
        /// The digest of the canary.
        digest: String,
        /// The reason for the rollback.
        message: String,
    },
    /// The Configurator, or its new version, cannot run.
    Refused {
        /// The reason, as one CamelCase word.
        reason: String,
        /// A description of the problem.
        message: String,
    },
    /// Every object that existed at startup has settled, which means that it no longer delays the host's readiness.
    Bootstrapped {
        /// The number of objects.
        objects: usize,
    },
    /// The Configurator is waiting for an external dependency.
    Waiting {
        /// A description of the dependency.
        message: String,
    },
    /// The Configurator has stopped.
    Stopped,
}

/// An observer that does nothing.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoObserver;

impl RunObserver for NoObserver {}

/// A shared observer.
pub type SharedObserver = Arc<dyn RunObserver>;
