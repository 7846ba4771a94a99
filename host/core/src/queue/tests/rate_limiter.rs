//! Tests of the rate limit on run starts.

use std::sync::{Arc, Mutex};

use super::super::rate_limiter::RateLimiter;
use super::*;

/// A rate limiter that allows one start every 100 ms.
#[derive(Debug)]
struct FixedRate(Mutex<Timestamp>);

impl RateLimiter for FixedRate {
    fn reserve(&self, now: Timestamp) -> Timestamp {
        let mut next = self.0.lock().unwrap();
        let reserved = (*next).max(now);
        *next = reserved.after(Duration::from_millis(100));
        reserved
    }
}

#[test]
fn runs_start_at_the_limited_rate() {
    let mut harness = Harness::listed(configurator());
    let rate_limiter = Arc::new(FixedRate(Mutex::new(at(0))));
    harness.queue = harness.queue.with_rate_limiter(rate_limiter.clone());
    harness.observe("a", 1).observe("b", 1).check(expect![[r#"
        start Phases a:Added after 0 failures
    "#]]);
    harness.wait(99).check(expect![""]);
    // The object runs with its newest version, and still counts as added.
    harness.observe("b", 2).wait(1).check(expect![[r#"
        start Phases b:Added after 0 failures
    "#]]);
    // Other queues reserve start times before this queue makes its next reservation.
    harness.succeed("a").wait(90);
    for _ in 0..3 {
        rate_limiter.reserve(harness.now);
    }
    harness.observe("a", 2).wait(10).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
    harness
        .succeed("a")
        .observe("a", 3)
        .wait(300)
        .check(expect![""]);
    harness.wait(100).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
}
