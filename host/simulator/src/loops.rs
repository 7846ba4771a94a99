//! Detects loops in which virtual time cannot advance.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use configurator_core::request::ObjectRef;
use configurator_core::run::{Call, Run};
use tokio::sync::SetOnce;
use tokio::time::Instant;

/// A detector that counts the calls for each object at one instant.
pub struct LoopDetector {
    max_calls_per_instant: usize,
    calls: Mutex<CallCounts>,
    /// The description of the first detected loop.
    found_loop: SetOnce<String>,
}

/// The calls at one instant, by Configurator and object.
#[derive(Default)]
struct CallCounts {
    instant: Option<Instant>,
    counts: HashMap<(ObjectRef, ObjectRef), usize>,
}

impl LoopDetector {
    /// Creates a detector that reports a loop when one object has more than this many calls at one instant.
    #[must_use]
    pub fn new(max_calls_per_instant: usize) -> Self {
        Self {
            max_calls_per_instant,
            calls: Mutex::default(),
            found_loop: SetOnce::new(),
        }
    }

    /// Returns whether the detector has found a loop.
    pub fn has_found_loop(&self) -> bool {
        self.found_loop.initialized()
    }

    /// Waits for a loop, and returns its description.
    pub async fn found_loop(&self) -> String {
        self.found_loop.wait().await.clone()
    }

    /// Counts a call.
    pub fn count(&self, run: &Run, call: &Call) {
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
