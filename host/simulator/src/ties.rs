//! Uses a seed to order the requests that different runs send at the same instant.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::backoff::mix;
use configurator_core::fault::Fault;
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink, Sinks};

/// The exclusive upper bound on how often a request yields to other runnable tasks. Virtual time does not advance meanwhile.
const YIELD_LIMIT: u64 = 16;

/// Wraps the sinks so that the seed orders simultaneous requests. The same seed gives the same order.
pub fn break_ties(sinks: Sinks, seed: u64) -> Sinks {
    let state = Arc::new(AtomicU64::new(mix(seed)));
    sinks.wrap(|inner| YieldingSink {
        inner,
        state: state.clone(),
    })
}

struct YieldingSink {
    inner: Arc<dyn Sink>,
    state: Arc<AtomicU64>,
}

#[async_trait]
impl Sink for YieldingSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        for _ in 0..mix(self.state.fetch_add(1, Ordering::Relaxed)) % YIELD_LIMIT {
            tokio::task::yield_now().await;
        }
        self.inner.execute(operation, scope).await
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}
