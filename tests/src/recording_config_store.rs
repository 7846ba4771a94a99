//! A config store that lets a test inspect and block the host's own writes.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_sinks::configstore::{ConfigStore, Fence};
use tokio::sync::watch;

use crate::intercepted::{InterceptedStore, Interceptor};

/// Records the host's own writes to a config store, and can block writes that remove keys. Clones share state.
#[derive(Clone)]
pub struct RecordingConfigStore {
    inner: Arc<dyn ConfigStore>,
    is_holding: Arc<watch::Sender<bool>>,
    written: Arc<Mutex<Vec<(Write, usize)>>>,
}

impl RecordingConfigStore {
    /// Wraps a store and records the writes to it.
    #[must_use]
    pub fn wrap(inner: Arc<dyn ConfigStore>) -> Self {
        Self {
            inner,
            is_holding: Arc::new(watch::Sender::new(false)),
            written: Arc::default(),
        }
    }

    /// Returns the config store to pass to the host.
    #[must_use]
    pub fn store(&self) -> Arc<dyn ConfigStore> {
        Arc::new(InterceptedStore::new(self.inner.clone(), self.clone()))
    }

    /// Starts blocking writes that remove keys.
    pub fn hold_removals(&self) {
        self.is_holding.send_replace(true);
    }

    /// Unblocks writes that remove keys.
    pub fn release_removals(&self) {
        self.is_holding.send_replace(false);
    }

    /// Returns each write that the host sent, with the number of its fences. A fence is a key that names the host that may write.
    #[must_use]
    pub fn written(&self) -> Vec<(Write, usize)> {
        self.lock_written().clone()
    }

    /// Returns the keys that start with `prefix`, with their values.
    ///
    /// # Errors
    /// Fails if the store cannot be read.
    pub async fn scan(&self, prefix: &str) -> Result<Vec<(String, String)>, Fault> {
        self.inner.scan(prefix).await
    }

    fn lock_written(&self) -> MutexGuard<'_, Vec<(Write, usize)>> {
        self.written.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[async_trait]
impl Interceptor for RecordingConfigStore {
    async fn before(&self, writes: &[Write], fences: &[Fence]) {
        let recorded = writes.iter().map(|write| (write.clone(), fences.len()));
        self.lock_written().extend(recorded);
        if !writes.iter().all(|write| matches!(write, Write::Put(..))) {
            // The wait cannot fail, because `self` holds the sender.
            let mut is_holding = self.is_holding.subscribe();
            let _ = is_holding.wait_for(|is_holding| !is_holding).await;
        }
    }
}
