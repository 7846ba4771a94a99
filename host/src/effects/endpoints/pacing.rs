//! Holds back the requests to an endpoint, for its `Retry-After` and its rate limit.
//!
//! A request waits here before it takes memory, and before the checks of its shard and its policies, so that these are current.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::backoff::RetryPolicy;
use configurator_core::capability::host_of;
use configurator_core::effect::throttling;
use configurator_core::endpoint::{Endpoint, RateLimit};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::parking::Server;
use configurator_core::request::ObjectRef;
use configurator_core::result::SinkResponse;
use configurator_tasks::clock::Clock;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

/// The longest wait for which a run keeps its slot. For a longer one, the run parks.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);
/// The longest pause, whatever the settings permit. Adding it to a time does not overflow.
const MAX_PAUSE: Duration = Duration::from_hours(365 * 24);

/// The pauses and backlogs of all endpoints of a host.
#[derive(Default)]
pub(crate) struct Pacer {
    /// The ends of the pauses, by server and host. Objects with different credentials have different servers.
    pauses: Mutex<Deadlines<(Server, Option<String>)>>,
    backlogs: Mutex<Deadlines<Budget>>,
}

/// The requests that count toward one rate limit.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Budget {
    configurator: ObjectRef,
    endpoint: String,
    /// The namespace and the host, if an object has chosen the URL. No namespace can then use up the turns of another.
    chosen: Option<(String, Option<String>)>,
    limit: RateLimit,
}

/// Times in the future, by key.
struct Deadlines<K> {
    times: BTreeMap<K, Instant>,
    /// The number of times that the last removal of past ones has left.
    kept: usize,
}

/// Whether an attempt of a run has passed a rate limit. It then waits for its further turns instead of parking, because a parked run
/// repeats its reads and might never get beyond the first.
#[derive(Default)]
pub(crate) struct Admission(AtomicBool);

/// The sender of a request, which decides how long the request may wait.
#[derive(Clone, Copy)]
pub(crate) enum Sender<'a> {
    /// It can send the request again later.
    Repeating(&'a Admission),
    /// It has only this attempt, so it waits for any time.
    Once,
}

impl Pacer {
    /// Waits until the host may send the operation.
    ///
    /// # Errors
    /// Fails with the remaining time if the sender should come back later.
    pub(crate) async fn admit(
        &self,
        operation: &AuthorizedOperation,
        sender: Sender<'_>,
    ) -> Result<(), Fault> {
        let Some(endpoint) = operation.endpoint().map(|call| &*call.endpoint) else {
            return Ok(());
        };
        let mut has_turn = false;
        loop {
            let pause = self.pause(operation, endpoint, sender)?;
            let wait = match (pause.is_zero(), has_turn) {
                (true, true) => return Ok(()),
                (true, false) => self.take_turn(endpoint, sender)?,
                (false, _) => pause,
            };
            // A turn that falls into a pause is lost. Otherwise all such requests would start together.
            has_turn = pause.is_zero();
            if !wait.is_zero() {
                sleep(wait).await;
            }
        }
    }

    /// Fails if [`admit`](Self::admit) would fail now. Takes no turn.
    pub(crate) fn look_ahead(
        &self,
        operation: &AuthorizedOperation,
        sender: Sender<'_>,
    ) -> Result<(), Fault> {
        if let Some(call) = operation.endpoint() {
            self.pause(operation, &call.endpoint, sender)?;
            if let Some(budget) = Budget::of(&call.endpoint) {
                budget.delay(self.backlogs.lock().remaining(&budget), sender)?;
            }
        }
        Ok(())
    }

    /// Pauses the endpoint of the operation if the response asks for that.
    pub(crate) fn record(
        &self,
        operation: &AuthorizedOperation,
        response: &SinkResponse,
        clock: &dyn Clock,
        retry: &RetryPolicy,
    ) {
        if let (Some(call), Some(http)) = (operation.endpoint(), &response.http_response)
            && let Some(pause) = throttling::pause_of(http, clock.now())
        {
            let key = (operation.server(), host_of(&call.endpoint.url));
            self.pauses
                .lock()
                .extend(key, pause.min(retry.max_retry_after).min(MAX_PAUSE));
        }
    }

    /// Returns the rest of the endpoint's pause, unless it is too long for the sender.
    fn pause(
        &self,
        operation: &AuthorizedOperation,
        endpoint: &Endpoint,
        sender: Sender<'_>,
    ) -> Result<Duration, Fault> {
        let key = (operation.server(), host_of(&endpoint.url));
        match (self.pauses.lock().remaining(&key), sender) {
            (pause, Sender::Repeating(_)) if pause > PATIENCE => Err(held_back(
                &endpoint.name,
                "its server has asked for a pause with Retry-After",
                pause,
            )),
            (pause, _) => Ok(pause),
        }
    }

    /// Reserves the next turn under the rate limit, and returns the time until then.
    fn take_turn(&self, endpoint: &Endpoint, sender: Sender<'_>) -> Result<Duration, Fault> {
        let Some(budget) = Budget::of(endpoint) else {
            return Ok(Duration::ZERO);
        };
        let mut backlogs = self.backlogs.lock();
        let (backlog, interval) = (backlogs.remaining(&budget), budget.limit.interval);
        let delay = budget.delay(backlog, sender)?;
        if let Sender::Repeating(Admission(has_passed)) = sender {
            has_passed.store(true, Ordering::Relaxed);
        }
        backlogs.extend(budget, backlog + interval);
        Ok(delay)
    }
}

impl Budget {
    fn of(endpoint: &Endpoint) -> Option<Self> {
        let choice = endpoint.choice.as_ref().filter(|choice| choice.url);
        Some(Self {
            limit: endpoint.rate_limit?,
            configurator: endpoint.configurator.clone(),
            endpoint: endpoint.name.clone(),
            chosen: choice.map(|choice| (choice.namespace.clone(), host_of(&endpoint.url))),
        })
    }

    /// Returns the time until the next turn, unless it is too long for the sender.
    fn delay(&self, backlog: Duration, sender: Sender<'_>) -> Result<Duration, Fault> {
        match (self.limit.delay(backlog), sender) {
            (delay, Sender::Repeating(Admission(has_passed)))
                if delay > PATIENCE && !has_passed.load(Ordering::Relaxed) =>
            {
                Err(held_back(
                    &self.endpoint,
                    "it has reached its rateLimit",
                    delay,
                ))
            }
            (delay, _) => Ok(delay),
        }
    }
}

impl<K> Default for Deadlines<K> {
    fn default() -> Self {
        Self {
            times: BTreeMap::new(),
            kept: 0,
        }
    }
}

impl<K: Ord> Deadlines<K> {
    fn remaining(&self, key: &K) -> Duration {
        self.times.get(key).map_or(Duration::ZERO, |time| {
            time.saturating_duration_since(Instant::now())
        })
    }

    /// Moves a time to at least `span` from now.
    fn extend(&mut self, key: K, span: Duration) {
        let now = Instant::now();
        if self.times.len() > 2 * self.kept {
            self.times.retain(|_, time| *time > now);
            self.kept = self.times.len();
        }
        let time = self.times.entry(key).or_insert(now);
        *time = (now + span).max(*time);
    }
}

/// The message omits the time, so that a status does not change with each attempt.
fn held_back(endpoint: &str, reason: &str, wait: Duration) -> Fault {
    let message = format!("the request to the endpoint {endpoint} was not sent, because {reason}");
    Fault::new(FaultKind::HttpUnavailable, message).with_retry_after(Some(wait))
}
