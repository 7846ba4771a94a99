//! A config store wrapper that lets a test observe, block and refuse writes.

use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_sinks::StoreWatch;
use configurator_sinks::configstore::{
    Condition, ConfigStore, ConfigTransaction, Fence, TransactionOutcome,
};

/// An observer of the writes to a config store.
#[async_trait]
pub trait Interceptor: Send + Sync + 'static {
    /// Runs before a write. `writes` holds the host's own writes, and is empty for the transaction of a request. The write executes after
    /// this returns.
    async fn before(&self, writes: &[Write], fences: &[Fence]);

    /// Returns the fault of a write that must not execute.
    fn refusal(&self, _writes: &[Write]) -> Option<Fault> {
        None
    }

    /// Returns the fault of a read below this prefix that must fail.
    fn read_refusal(&self, _prefix: &str) -> Option<Fault> {
        None
    }

    /// Runs after a write.
    async fn after(&self) {}
}

/// A config store that reports its writes to an interceptor.
pub struct InterceptedStore<I> {
    inner: Arc<dyn ConfigStore>,
    interceptor: I,
}

impl<I: Interceptor> InterceptedStore<I> {
    /// Wraps a store and reports the writes to it.
    #[must_use]
    pub fn new(inner: Arc<dyn ConfigStore>, interceptor: I) -> Self {
        Self { inner, interceptor }
    }

    async fn intercept<T>(
        &self,
        writes: &[Write],
        fences: &[Fence],
        write: impl Future<Output = Result<T, Fault>>,
    ) -> Result<T, Fault> {
        self.interceptor.before(writes, fences).await;
        if let Some(fault) = self.interceptor.refusal(writes) {
            return Err(fault);
        }
        let written = write.await;
        self.interceptor.after().await;
        written
    }
}

#[async_trait]
impl<I: Interceptor> ConfigStore for InterceptedStore<I> {
    async fn transact(&self, transaction: ConfigTransaction) -> Result<TransactionOutcome, Fault> {
        let fences = transaction.required_fences().to_vec();
        let write = self.inner.transact(transaction);
        self.intercept(&[], &fences, write).await
    }

    async fn scan(&self, prefix: &str) -> Result<Vec<(String, String)>, Fault> {
        match self.interceptor.read_refusal(prefix) {
            Some(fault) => Err(fault),
            None => self.inner.scan(prefix).await,
        }
    }

    async fn write(&self, writes: Vec<Write>, fences: &[Fence]) -> Result<(), Fault> {
        let write = self.inner.write(writes.clone(), fences);
        self.intercept(&writes, fences, write).await
    }

    async fn write_if(
        &self,
        writes: Vec<Write>,
        conditions: &[Condition],
        fences: &[Fence],
    ) -> Result<bool, Fault> {
        let write = self.inner.write_if(writes.clone(), conditions, fences);
        self.intercept(&writes, fences, write).await
    }

    async fn stamp(&self, key: &str, fences: &[Fence]) -> Result<bool, Fault> {
        self.inner.stamp(key, fences).await
    }

    fn is_in_cluster(&self) -> bool {
        self.inner.is_in_cluster()
    }

    fn cluster_watch(&self) -> Option<&StoreWatch> {
        self.inner.cluster_watch()
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}
