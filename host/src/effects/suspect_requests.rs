//! The shared limit on in-flight requests from the suspects of a Configurator. A suspect is an object that may slow down others.
//!
//! A server handles requests roughly in arrival order, so the requests of other runs queue behind those of suspects. The limit keeps that
//! queue short, regardless of how many suspects run and how many requests each makes. Even a few back-to-back requests can keep a fast
//! server busy, so a pause follows each one.

use std::time::Duration;

use configurator_core::request::SinkName;
use configurator_sinks::response_budget::RunResponses;
use configurator_tasks::clock::Clock;
use tokio::sync::{Semaphore, SemaphorePermit};

/// The number of requests at the start of each plan that are exempt from the limit. An object can be a suspect merely because its last run
/// failed. The exemption keeps a run with few requests from waiting behind a run with many requests.
const EXEMPT_REQUESTS: usize = 16;
/// The length of the pause after a request, as a multiple of the request's duration. With a fast server, the requests of suspects are in
/// flight a quarter of the time. A multiple of 1 was too short, because the writer of an embedded store stayed busy half of the time.
const PAUSE_FACTOR: u32 = 3;
/// The longest pause after a request. A few concurrent requests cannot saturate a server that responds more slowly than this.
const MAX_PAUSE: Duration = Duration::from_millis(30);

/// Limits the in-flight requests of all suspects of a Configurator. The limit per sink is an eighth of the Configurator's `concurrency`, and
/// at least two unless `concurrency` is 1. After its response, a request keeps its slot for three times its duration, up to 30 ms. The first
/// 16 requests of each plan are exempt.
pub struct SuspectRequests {
    max_in_flight: usize,
    kubernetes: Semaphore,
    configstore: Semaphore,
    secretstore: Semaphore,
    http: Semaphore,
    extension: Semaphore,
}

impl SuspectRequests {
    /// Creates the limit for a Configurator with this `concurrency`.
    #[must_use]
    pub fn new(concurrency: usize) -> Self {
        let max_in_flight = (concurrency / 8).max(2).min(concurrency.max(1));
        let semaphore = || Semaphore::new(max_in_flight);
        Self {
            max_in_flight,
            kubernetes: semaphore(),
            configstore: semaphore(),
            secretstore: semaphore(),
            http: semaphore(),
            extension: semaphore(),
        }
    }

    /// Returns the maximum number of in-flight requests for one run of a suspect.
    pub(crate) const fn max_in_flight(&self) -> usize {
        self.max_in_flight
    }

    /// Waits until the host may send the request with this index in its plan. The request holds its slot until you drop the result. Drop it
    /// only after a [`pause`].
    ///
    /// A run that holds the memory reserve of `responses`, or obtains it while waiting, proceeds immediately, because requests that hold a
    /// slot may be waiting for the reserve. For the same reason, a request must not hold memory for its response while it waits here.
    pub(crate) async fn acquire(
        &self,
        index: usize,
        sink: SinkName,
        responses: &RunResponses,
    ) -> Option<SemaphorePermit<'_>> {
        if index < EXEMPT_REQUESTS {
            return None;
        }
        tokio::select! {
            biased;
            () = responses.wait_for_reserve() => None,
            // The semaphore is never closed.
            permit = self.semaphore(sink).acquire() => permit.ok(),
        }
    }

    const fn semaphore(&self, sink: SinkName) -> &Semaphore {
        match sink {
            SinkName::Kubernetes => &self.kubernetes,
            SinkName::Configstore => &self.configstore,
            SinkName::Secretstore => &self.secretstore,
            SinkName::Http => &self.http,
            SinkName::Extension => &self.extension,
        }
    }
}

/// Pauses after a limited request that took `elapsed`. Clocks count whole milliseconds, so the pauses after faster requests have the right
/// length only on average.
pub(crate) async fn pause(clock: &dyn Clock, elapsed: Duration) {
    if !elapsed.is_zero() {
        clock
            .sleep(elapsed.saturating_mul(PAUSE_FACTOR).min(MAX_PAUSE))
            .await;
    }
}

#[cfg(test)]
mod tests {
    use configurator_sinks::response_budget::{MIN_RESPONSE_MEMORY, ResponseBudget};
    use futures::FutureExt as _;

    use super::*;

    const MIB: u64 = 1 << 20;
    const SINK: SinkName = SinkName::Configstore;

    #[test]
    fn the_limit_is_an_eighth_of_the_concurrency_and_at_least_two() {
        let max_in_flight = |concurrency| SuspectRequests::new(concurrency).max_in_flight();
        assert_eq!([1, 2, 4, 32, 1024].map(max_in_flight), [1, 2, 2, 4, 128]);
    }

    #[tokio::test]
    async fn suspects_share_a_limit_per_sink_that_exempts_the_first_requests_of_a_plan() {
        let limit = SuspectRequests::new(16);
        let responses = ResponseBudget::new(0).run();
        let acquire = |index, sink| limit.acquire(index, sink, &responses).now_or_never();
        let first = acquire(16, SINK).unwrap();
        let second = acquire(17, SINK).unwrap();
        assert!(acquire(18, SINK).is_none());
        assert!(acquire(15, SINK).unwrap().is_none());
        assert!(acquire(18, SinkName::Http).unwrap().is_some());
        drop(first);
        assert!(acquire(18, SINK).unwrap().is_some());
        drop(second);
    }

    #[tokio::test]
    async fn a_run_that_gets_the_response_reserve_stops_waiting() {
        let limit = SuspectRequests::new(16);
        let budget = ResponseBudget::new(MIN_RESPONSE_MEMORY);
        let (other, run) = (budget.run(), budget.run());
        let held = [
            limit.acquire(16, SINK, &other).await,
            limit.acquire(17, SINK, &other).await,
        ];
        let full = other.start_response().await.unwrap();
        full.grow_to(16 * MIB).await.unwrap();
        let mut waiting = Box::pin(limit.acquire(16, SINK, &run));
        assert!(waiting.as_mut().now_or_never().is_none());
        let reservation = run.start_response().await.unwrap();
        assert!(run.has_reserve());
        assert!(waiting.now_or_never().unwrap().is_none());
        drop((reservation, held));
    }
}
