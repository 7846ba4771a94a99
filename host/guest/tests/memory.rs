//! Calls share one memory budget. A call that does not fit waits, and holds no memory meanwhile.
//!
//! A *tick* is the interval at which the runtime interrupts running calls.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use configurator_core::handler::CallLimits;
use configurator_guest::log::{LogSink, no_log};
use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use expect_test::expect;

use crate::fixture::{Guest, input};

const MIB: u64 = 1 << 20;
const LOG: &str =
    "(call $log (i32.const 3) (i32.const 16) (i32.const 20) (i32.const 0) (i32.const 0))";
/// A loop that runs for several ticks.
const SPIN: &str = "(local.set $i (i32.const 30000000))
    (loop $more (br_if $more (local.tee $i (i32.sub (local.get $i) (i32.const 1)))))";

/// Returns a runtime with this total memory for guests.
fn runtime(memory: u64, parallel_calls: u32) -> GuestRuntime {
    GuestRuntime::new(GuestOptions {
        memory,
        parallel_calls,
        ..GuestOptions::default()
    })
    .unwrap()
}

/// Returns a module whose handler grows its memory by `pages`, and traps if it cannot.
fn growing_module(runtime: &GuestRuntime, pages: u32, then: &str) -> Arc<Module> {
    let body = format!(
        "(if (i32.eq (memory.grow (i32.const {pages})) (i32.const -1)) (then (unreachable))) {then}"
    );
    let bytes = Guest::new().body(&body).build();
    runtime.load_blocking(bytes, "grows").unwrap()
}

fn limits(memory: u64) -> CallLimits {
    CallLimits {
        memory,
        ..CallLimits::default()
    }
}

/// Waits until the condition holds. The wait has no timeout of its own.
async fn wait_until(condition: impl Fn() -> bool) {
    while !condition() {
        tokio::task::yield_now().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn calls_that_allocate_never_hold_more_than_the_budget() {
    const CALLS: usize = 24;
    // Use a long tick. The runtime may abort and repeat a call that outlasts a tick, and `held` would still count the call while it waits.
    let runtime = GuestRuntime::new(GuestOptions {
        memory: 10 * MIB,
        parallel_calls: u32::try_from(CALLS).unwrap(),
        tick: Duration::from_secs(1),
        ..GuestOptions::default()
    });
    let runtime = runtime.unwrap();
    let module = growing_module(&runtime, 60, &format!("{LOG} {SPIN} {LOG}"));
    let (held, peak) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicUsize::new(0)));
    let calls = (0..CALLS).map(|_| {
        let (held, peak) = (held.clone(), peak.clone());
        let lines = AtomicUsize::new(0);
        // A handler writes its first line when it has the memory, and its second before it ends.
        let log: LogSink = Arc::new(move |_| {
            if lines.fetch_add(1, Ordering::SeqCst) == 0 {
                let now = held.fetch_add(1, Ordering::SeqCst) + 1;
                peak.fetch_max(now, Ordering::SeqCst);
            } else {
                held.fetch_sub(1, Ordering::SeqCst);
            }
        });
        let (runtime, module) = (runtime.clone(), module.clone());
        tokio::spawn(async move {
            let call_future = runtime.call(&module, "root", input("{}"), limits(4 * MIB), log);
            call_future.await
        })
    });
    for call in calls.collect::<Vec<_>>() {
        call.await.unwrap().result.unwrap();
    }
    assert_eq!(held.load(Ordering::SeqCst), 0);
    let peak = peak.load(Ordering::SeqCst);
    assert!((1..=2).contains(&peak), "{peak} calls of 4 MiB at a time");
    assert_eq!(
        (runtime.memory().reserved(), runtime.memory().waiting()),
        (0, 0)
    );
}

#[tokio::test]
async fn a_call_that_waits_for_memory_holds_no_turn() {
    let runtime = runtime(8 * MIB, 1);
    let large = growing_module(&runtime, 60, "");
    let small = runtime
        .load_blocking(Guest::new().build(), "small")
        .unwrap();
    let held = runtime.memory().try_reserve(5 * MIB).unwrap();
    let waiting = tokio::spawn({
        let (runtime, large) = (runtime.clone(), large.clone());
        async move {
            let call_future = runtime.call(&large, "root", input("{}"), limits(4 * MIB), no_log());
            call_future.await
        }
    });
    wait_until(|| runtime.memory().waiting() == 1).await;
    let report = runtime
        .call(&small, "root", input("{}"), limits(4 * MIB), no_log())
        .await;
    report.result.unwrap();
    assert_eq!(runtime.memory().waiting(), 1);
    assert_eq!(runtime.memory().reserved(), held.bytes());
    drop(held);
    waiting.await.unwrap().result.unwrap();
}

#[tokio::test]
async fn neither_a_repeat_nor_an_earlier_peak_reserves_the_whole_budget() {
    let runtime = runtime(16 * MIB, 1);
    let body = format!("{LOG} (drop (memory.grow (i32.const 128))) {LOG}");
    let module = runtime
        .load_blocking(Guest::new().body(&body).build(), "grows")
        .unwrap();
    let (sender, reserved) = std::sync::mpsc::channel();
    let budget = runtime.memory().clone();
    let log: LogSink = Arc::new(move |_| sender.send(budget.reserved() / MIB).unwrap());
    let call = || runtime.call(&module, "root", input("{}"), limits(16 * MIB), log.clone());
    let held = runtime.memory().try_reserve(10 * MIB).unwrap();
    let (repeated, ()) = tokio::join!(call(), async {
        wait_until(|| runtime.memory().waiting() == 1).await;
        drop(held);
    });
    repeated.result.unwrap();
    assert_eq!(reserved.try_iter().last(), Some(12));
    call().await.result.unwrap();
    assert_eq!(Vec::from_iter(reserved.try_iter()), [4, 8]);
}

#[tokio::test]
async fn a_call_that_is_dropped_while_it_waits_leaves_the_queue() {
    let runtime = runtime(8 * MIB, 1);
    let large = growing_module(&runtime, 60, "");
    let held = runtime.memory().try_reserve(8 * MIB).unwrap();
    let waiting = tokio::spawn({
        let runtime = runtime.clone();
        async move {
            let call_future = runtime.call(&large, "root", input("{}"), limits(4 * MIB), no_log());
            call_future.await
        }
    });
    wait_until(|| runtime.memory().waiting() == 1).await;
    waiting.abort();
    assert!(waiting.await.unwrap_err().is_cancelled());
    assert_eq!(runtime.memory().waiting(), 0);
    drop(held);
    assert_eq!(runtime.memory().reserved(), 0);
}

#[tokio::test]
async fn idle_instances_are_evicted_before_a_call_waits() {
    let runtime = runtime(6 * MIB, 2);
    let (first_module, second_module) = (
        growing_module(&runtime, 60, ""),
        growing_module(&runtime, 61, ""),
    );
    let limits = CallLimits {
        instance_calls: 10,
        ..limits(5 * MIB)
    };
    for module in [&first_module, &second_module, &first_module] {
        let call_future = runtime.call(module, "root", input("{}"), limits, no_log());
        call_future.await.result.unwrap();
        assert_eq!(runtime.idle_instances(), 1);
        assert!(runtime.memory().reserved() > 3 * MIB);
    }
    drop((first_module, second_module));
    assert_eq!(runtime.memory().reserved(), 0);
}

#[test]
fn a_call_that_can_never_fit_is_refused_with_its_limit_and_the_budget() {
    let runtime = runtime(8 * MIB, 1);
    let module = growing_module(&runtime, 1, "");
    let report = runtime.call_blocking(&module, "root", &input("{}"), &limits(9 * MIB), no_log());
    expect!["the handler exceeded its memory limit of 8388608 bytes: limits.memory is 9437184 bytes, but the host has only 8388608 bytes for all guests; lower limits.memory, or raise the host's guest_memory"]
        .assert_eq(&report.result.unwrap_err().to_string());
}

#[test]
fn a_blocking_call_waits_for_memory_without_a_slot() {
    let runtime = runtime(8 * MIB, 1);
    let large = growing_module(&runtime, 60, "");
    let held = runtime.memory().try_reserve(5 * MIB).unwrap();
    std::thread::scope(|scope| {
        let call = || {
            let call_result =
                runtime.call_blocking(&large, "root", &input("{}"), &limits(4 * MIB), no_log());
            call_result.result.unwrap();
        };
        // Start more calls than the number of slots for blocking callers.
        let calls = [(); 6].map(|()| scope.spawn(call));
        while runtime.memory().waiting() < calls.len() {
            std::thread::yield_now();
        }
        runtime
            .load_blocking(Guest::new().build(), "small")
            .unwrap();
        drop(held);
    });
    assert_eq!(runtime.memory().reserved(), 0);
}
