//! Scripted responses that a scenario provides instead of real servers.

use std::sync::{Arc, Mutex};

use configurator_host::mutex::lock;

use crate::scenario::{ExtensionAnswer, HttpAnswer};

/// A response that can be used a limited or unlimited number of times.
pub(super) trait Limited: Clone {
    /// Returns the number of remaining uses. `None` means unlimited.
    fn left(&mut self) -> &mut Option<u32>;
}

impl Limited for HttpAnswer {
    fn left(&mut self) -> &mut Option<u32> {
        &mut self.times
    }
}

impl Limited for ExtensionAnswer {
    fn left(&mut self) -> &mut Option<u32> {
        &mut self.times
    }
}

/// The remaining responses, in scenario order.
#[derive(Clone)]
pub(super) struct Answers<A>(Arc<Mutex<Vec<A>>>);

impl<A: Limited> Answers<A> {
    pub(super) fn new(answers: &[A]) -> Self {
        Self(Arc::new(Mutex::new(answers.to_vec())))
    }

    /// Returns the first matching response that has uses left, and consumes one use.
    pub(super) fn next(&self, fits: impl Fn(&A) -> bool) -> Option<A> {
        lock(&self.0).iter_mut().find_map(|answer| {
            let is_next = *answer.left() != Some(0) && fits(answer);
            is_next.then(|| {
                if let Some(left) = answer.left() {
                    *left -= 1;
                }
                answer.clone()
            })
        })
    }
}
