//! Detects loops that make no progress.
//!
//! A loop waits for an event, and then handles it in a *step*. Waiting for an event is always healthy. Every wait for a server has a timeout
//! that wakes its step, so a step that nothing wakes for much longer is stuck.

use std::cell::Cell;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use futures::FutureExt as _;
use tokio::time::Instant;

use crate::mutex::lock;

/// The longest time for which a loop may occupy its thread.
const MAX_POLL: Duration = Duration::from_secs(60);
/// The longest time for which a step may wait without being woken.
const MAX_WAIT: Duration = Duration::from_secs(300);
/// The wait that indicates a slow server. Other steps may be queued behind such a wait.
const SLOW_WAIT: Duration = Duration::from_secs(5);

thread_local! {
    /// True if the step that this thread polls is waiting in [`unbounded`].
    static IS_UNBOUNDED: Cell<bool> = const { Cell::new(false) };
}

/// The progress of a host's loops.
#[derive(Debug, Clone, Default)]
pub struct Liveness(Arc<Mutex<Registry>>);

#[derive(Debug, Default)]
struct Registry {
    loops: Vec<(String, Weak<Mutex<Activity>>)>,
    /// Keeps the loops that the host cannot do without, even after a panic.
    essential: Vec<Arc<Mutex<Activity>>>,
    /// The last time at which a server was slow or unavailable.
    outage_at: Option<Instant>,
}

#[derive(Debug, Clone, Copy)]
enum Activity {
    Idle,
    Polled(Instant),
    Waiting(Instant),
}

/// Records the progress of one loop, until it is dropped.
#[derive(Debug)]
pub struct Heartbeat {
    activity: Arc<Mutex<Activity>>,
    liveness: Liveness,
}

impl Liveness {
    /// Returns the names of the loops that make no progress.
    #[must_use]
    pub fn stalled(&self) -> Vec<String> {
        let registry = lock(&self.0);
        let has_outage = registry
            .outage_at
            .is_some_and(|at| at.elapsed() <= MAX_WAIT);
        let is_stalled = |activity: Arc<Mutex<Activity>>| match *lock(&activity) {
            Activity::Idle => false,
            Activity::Polled(since) => since.elapsed() > MAX_POLL,
            Activity::Waiting(since) => since.elapsed() > MAX_WAIT && !has_outage,
        };
        let stalled = registry
            .loops
            .iter()
            .filter(|(_, activity)| activity.upgrade().is_some_and(is_stalled));
        stalled.map(|(name, _)| name.clone()).collect()
    }

    /// Records that a server is slow or unavailable. The time that steps have waited until now does not count.
    pub fn record_outage(&self) {
        lock(&self.0).outage_at = Some(Instant::now());
    }

    /// Registers a loop.
    #[must_use]
    pub fn heartbeat(&self, name: String) -> Heartbeat {
        let activity = Arc::new(Mutex::new(Activity::Idle));
        let mut registry = lock(&self.0);
        registry
            .loops
            .retain(|(_, activity)| activity.strong_count() > 0);
        registry.loops.push((name, Arc::downgrade(&activity)));
        Heartbeat {
            activity,
            liveness: self.clone(),
        }
    }

    /// Runs a loop that the whole host depends on. It counts as stalled if it blocks its thread or has panicked.
    pub fn essential<F: Future>(
        &self,
        name: &str,
        future: F,
    ) -> impl Future<Output = F::Output> + use<F> {
        let activity = self.heartbeat(name.to_owned()).activity;
        lock(&self.0).essential.push(activity.clone());
        let mut future = Box::pin(future);
        poll_fn(move |context| {
            *lock(&activity) = Activity::Polled(Instant::now());
            let polled = future.poll_unpin(context);
            *lock(&activity) = Activity::Idle;
            polled
        })
    }
}

impl Heartbeat {
    /// Runs a step, which you must await to its end. The step is boxed, so that an idle loop stays small.
    pub fn step<F: Future>(&self, step: F) -> impl Future<Output = F::Output> {
        let mut step = Box::pin(step);
        poll_fn(move |context| {
            let now = Instant::now();
            let before = std::mem::replace(&mut *lock(&self.activity), Activity::Polled(now));
            if matches!(before, Activity::Waiting(since) if now - since >= SLOW_WAIT) {
                self.liveness.record_outage();
            }
            IS_UNBOUNDED.set(false);
            let polled = step.poll_unpin(context);
            *lock(&self.activity) = match polled.is_ready() || IS_UNBOUNDED.get() {
                true => Activity::Idle,
                false => Activity::Waiting(Instant::now()),
            };
            polled
        })
    }
}

/// Marks a wait within a step that may take any time, such as the wait for a user's runs.
pub async fn unbounded<F: Future>(wait: F) -> F::Output {
    let mut wait = pin!(wait);
    poll_fn(|context| {
        let polled = wait.as_mut().poll(context);
        IS_UNBOUNDED.set(polled.is_pending());
        polled
    })
    .await
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::time::sleep;

    use super::*;

    fn start(liveness: &Liveness, name: &str, step: impl Future<Output = ()> + Send + 'static) {
        let heartbeat = liveness.heartbeat(name.to_owned());
        tokio::spawn(async move {
            heartbeat.step(step).await;
            pending::<()>().await;
        });
    }

    #[tokio::test(start_paused = true)]
    async fn only_stuck_and_panicked_loops_are_stalled() {
        let liveness = Liveness::default();
        start(&liveness, "idle", async {});
        start(&liveness, "draining", unbounded(pending()));
        start(&liveness, "stuck", pending());
        tokio::spawn(liveness.essential("watching", pending::<()>()));
        tokio::spawn(liveness.essential("panicked", async { panic!("a bug") }));
        sleep(MAX_WAIT * 2).await;
        assert_eq!(liveness.stalled(), ["stuck", "panicked"]);
        liveness.record_outage();
        assert_eq!(liveness.stalled(), ["panicked"]);
    }

    #[tokio::test(start_paused = true)]
    async fn steps_that_queue_for_a_silent_server_are_alive() {
        let liveness = Liveness::default();
        let queue = Arc::new(tokio::sync::Mutex::new(()));
        for _ in 0..20 {
            let queue = queue.clone();
            start(&liveness, "queued", async move {
                let _turn = queue.lock().await;
                sleep(Duration::from_secs(90)).await;
            });
        }
        sleep(MAX_WAIT * 2).await;
        assert!(liveness.stalled().is_empty());
    }
}
