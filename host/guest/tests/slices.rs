//! Long calls of different owners share a turn.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::handler::{CallFault, CallLimits};
use configurator_guest::log::{LogSink, no_log};
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

use crate::fixture::{Guest, input};

const LOG: &str =
    "(call $log (i32.const 3) (i32.const 16) (i32.const 20) (i32.const 0) (i32.const 0))";
const MEMORY: u64 = 64 << 20;

fn runtime() -> GuestRuntime {
    GuestRuntime::new(GuestOptions {
        parallel_long_calls: 1,
        memory: MEMORY,
        ..GuestOptions::default()
    })
    .unwrap()
}

/// Starts a call that grows its memory by `pages`, logs, and then loops until its deadline.
fn spin(
    runtime: &GuestRuntime,
    owner: u128,
    millis: u64,
    pages: u32,
    log: LogSink,
) -> JoinHandle<CallFault> {
    let body = format!("(drop (memory.grow (i32.const {pages}))) {LOG} (loop $again (br $again))");
    let module = runtime
        .load_blocking(Guest::new().body(&body).build(), "spin")
        .unwrap();
    let limits = CallLimits {
        owner,
        group: owner,
        deadline: Duration::from_millis(millis),
        memory: MEMORY,
        ..CallLimits::default()
    };
    let runtime = runtime.clone();
    tokio::spawn(async move {
        let report = runtime
            .call(&module, "root", input("{}"), limits, log)
            .await;
        report.result.unwrap_err()
    })
}

/// Works like [`spin`], and waits until the call has the long turn.
async fn occupy(runtime: &GuestRuntime, millis: u64, pages: u32) -> JoinHandle<CallFault> {
    let started = Arc::new(Notify::new());
    let notifier = Arc::clone(&started);
    let call = spin(
        runtime,
        0,
        millis,
        pages,
        Arc::new(move |_| notifier.notify_one()),
    );
    started.notified().await;
    call
}

async fn assert_reaches_its_deadline(call: JoinHandle<CallFault>) {
    let fault = call.await.unwrap();
    assert!(matches!(fault, CallFault::Deadline { .. }), "{fault}");
}

#[tokio::test]
async fn the_long_calls_of_many_owners_end_before_a_slower_one() {
    let runtime = runtime();
    let slow = occupy(&runtime, 20_000, 0).await;
    let others = Vec::from_iter((1..=8).map(|owner| spin(&runtime, owner, 150, 0, no_log())));
    for call in others {
        assert_reaches_its_deadline(call).await;
    }
    assert!(!slow.is_finished());
    // A dropped call ends with its slice.
    slow.abort();
    while runtime.memory().reserved() > 0 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test]
async fn a_call_that_needs_the_memory_of_a_suspended_one_lets_it_finish() {
    let runtime = runtime();
    // The first call of the owner teaches the runtime that its calls are long and large.
    assert_reaches_its_deadline(spin(&runtime, 1, 150, 600, no_log())).await;
    let first = occupy(&runtime, 500, 600).await;
    assert_reaches_its_deadline(spin(&runtime, 1, 150, 600, no_log())).await;
    assert_reaches_its_deadline(first).await;
}

#[tokio::test]
async fn a_team_that_loops_in_all_turns_and_memory_gives_way_to_another() {
    let runtime = GuestRuntime::new(GuestOptions {
        parallel_long_calls: 7,
        memory: MEMORY,
        ..GuestOptions::default()
    })
    .unwrap();
    let loops = Vec::from_iter((0..8).map(|_| spin(&runtime, 0, 300_000, 140, no_log())));
    while runtime.memory().reserved() < MEMORY / 8 * 7 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let other = assert_reaches_its_deadline(spin(&runtime, 1, 150, 700, no_log()));
    tokio::time::timeout(Duration::from_secs(100), other)
        .await
        .unwrap();
    assert!(!loops.iter().any(JoinHandle::is_finished));
    loops.iter().for_each(JoinHandle::abort);
}
