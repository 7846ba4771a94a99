//! Detects loops and Configurators that cannot run, and lets a mutator change requests.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::bail;
use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::request::ObjectRef;
use configurator_core::run::{Call, Run};
use configurator_host::observer::{Notice, RunObserver};
use configurator_simulator::loops::LoopDetector;
use parking_lot::Mutex;

use crate::test::mutation::Mutator;

/// The maximum number of calls for one object at one instant of virtual time. More calls count as a loop. A test with the maximum number of
/// steps stays below this limit.
const MAX_CALLS_PER_INSTANT: usize = 10_000;

pub struct SandboxObserver {
    pub(super) loops: LoopDetector,
    mutator: Option<Arc<Mutator>>,
    /// The reasons why Configurators cannot run.
    refusals: Mutex<BTreeMap<ObjectRef, String>>,
}

impl SandboxObserver {
    pub fn new(mutator: Option<Arc<Mutator>>) -> Arc<Self> {
        let max_calls = mutator
            .as_ref()
            .and_then(|mutator| mutator.max_calls_per_instant());
        Arc::new(Self {
            loops: LoopDetector::new(max_calls.unwrap_or(MAX_CALLS_PER_INSTANT)),
            mutator,
            refusals: Mutex::default(),
        })
    }

    /// Fails if a Configurator cannot run. Otherwise the test would wait for its timeouts or pass for the wrong reason.
    pub fn check_refusals(&self) -> anyhow::Result<()> {
        let refusals = self.refusals.lock();
        match refusals.first_key_value() {
            Some((key, message)) => bail!("the Configurator {key} cannot run: {message}"),
            None => Ok(()),
        }
    }
}

impl RunObserver for SandboxObserver {
    fn may_call(&self, _: &Run) -> bool {
        !self.loops.has_found_loop()
    }

    fn alter_output(&self, run: &Run, call: &Call, output: &mut HandlerOutput) {
        if let Some(mutator) = &self.mutator {
            mutator.visit(&run.configurator().key.to_string(), &call.handler, output);
        }
    }

    fn after_call(&self, run: &Run, call: &Call, _: &Result<HandlerOutput, CallFault>) {
        self.loops.count(run, call);
    }

    fn on_notice(&self, configurator: &ObjectRef, notice: &Notice) {
        let mut refusals = self.refusals.lock();
        match notice {
            // The test itself may apply the missing CustomResourceDefinition.
            Notice::Refused { reason, .. } if reason == "WatchedKindMissing" => {}
            Notice::Refused { message, .. } => {
                drop(refusals.insert(configurator.clone(), message.clone()))
            }
            Notice::Started { .. } => drop(refusals.remove(configurator)),
            _ => {}
        }
    }
}
