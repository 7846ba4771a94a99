//! The call in which a run is, as its worker sees it.

use std::sync::Arc;

use configurator_core::time::Timestamp;
use configurator_guest::shares::CallMeter;
use parking_lot::Mutex;

/// The state that a run shares with its worker. The entries of a machine share one.
#[derive(Default)]
pub(crate) struct CurrentCalls(Mutex<State>);

#[derive(Default)]
struct State {
    calls: Vec<CallInProgress>,
    has_effect: bool,
    is_canceled: bool,
}

#[derive(Clone)]
pub(crate) struct CallInProgress {
    pub(crate) handler: String,
    pub(crate) started_at: Timestamp,
    pub(crate) meter: Arc<CallMeter>,
}

/// Removes a call from the list.
struct Guard<'a>(&'a CurrentCalls, Arc<CallMeter>);

impl Drop for Guard<'_> {
    fn drop(&mut self) {
        self.0
            .0
            .lock()
            .calls
            .retain(|call| !Arc::ptr_eq(&call.meter, &self.1));
    }
}

impl CurrentCalls {
    /// Lists a call while it lasts. Never returns if the worker has canceled the run meanwhile.
    pub(crate) async fn during<T>(
        &self,
        call: CallInProgress,
        calling: impl Future<Output = T>,
    ) -> T {
        let guard = Guard(self, call.meter.clone());
        self.0.lock().calls.push(call);
        let output = calling.await;
        drop(guard);
        if self.is_canceled() {
            std::future::pending::<()>().await;
        }
        output
    }

    /// Records that the run is about to change something.
    pub(crate) fn note_effect(&self) {
        self.0.lock().has_effect = true;
    }

    /// Returns the call that started first.
    pub(crate) fn oldest(&self) -> Option<CallInProgress> {
        self.0.lock().calls.first().cloned()
    }

    /// Keeps the run from continuing, if it is in a call and has had no effect. The caller must then drop the run.
    pub(crate) fn cancel(&self) -> bool {
        let mut state = self.0.lock();
        state.is_canceled |= !state.has_effect && !state.calls.is_empty();
        state.is_canceled
    }

    pub(crate) fn is_canceled(&self) -> bool {
        self.0.lock().is_canceled
    }
}
