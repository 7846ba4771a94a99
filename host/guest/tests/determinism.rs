//! The same input gives the same output and the same log.

use std::sync::{Arc, Mutex};

use configurator_core::handler::{CallLimits, HandlerInput, HandlerOutput};
use configurator_guest::log::{LogSink, no_log};
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;

use crate::fixture::{Guest, input, runtime};
use crate::output_fields::everything;

pub fn call(
    runtime: &GuestRuntime,
    module: &Arc<Module>,
    input: &HandlerInput,
) -> (HandlerOutput, Vec<String>) {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let sink_lines = Arc::clone(&lines);
    let sink: LogSink = Arc::new(move |line| sink_lines.lock().unwrap().push(line.to_string()));
    let report = runtime.call_blocking(module, "root", input, &CallLimits::default(), sink);
    let lines = lines.lock().unwrap().clone();
    (report.result.unwrap(), lines)
}

#[test]
fn nans_are_canonical() {
    // Without canonicalization, the sign of 0/0 differs between x86 and ARM.
    let guest = Guest::new()
        .items("(global $zero (mut f64) (f64.const 0))")
        .body(
            "(i64.store (i32.const 64) (i64.reinterpret_f64 (f64.div (global.get $zero) (global.get $zero))))
             (if (i64.ne (i64.load (i32.const 64)) (i64.const 0x7ff8000000000000)) (then (unreachable)))",
        );
    let runtime = runtime();
    let module = runtime.load_blocking(guest.build(), "nan").unwrap();
    call(&runtime, &module, &input("{}"));
}

#[test]
fn each_call_has_memory_of_its_own() {
    // The guest records each call in memory and in a global. It traps if either shows an earlier call.
    let guest = Guest::new()
        .items("(global $calls (mut i32) (i32.const 0))")
        .body(
            "(if (i32.or (global.get $calls) (i32.load (i32.const 128))) (then (unreachable)))
             (global.set $calls (i32.const 1))
             (i32.store (i32.const 128) (i32.const 1))
             (drop (memory.grow (i32.const 3)))",
        );
    let runtime = runtime();
    let module = runtime.load_blocking(guest.build(), "counter").unwrap();
    for _ in 0..20 {
        call(&runtime, &module, &input("{}"));
    }
}

/// Returns a guest that grows by a page with each call, and traps in its fourth call.
fn counting_guest() -> Guest {
    Guest::new()
        .items("(global $calls (mut i32) (i32.const 0))")
        .body(
            "(global.set $calls (i32.add (global.get $calls) (i32.const 1)))
             (if (i32.ge_u (global.get $calls) (i32.const 4)) (then (unreachable)))
             (drop (memory.grow (i32.const 1)))",
        )
}

/// Returns the peak memory of each call, in pages. An instance starts with two pages, and each call adds one.
fn pages(limits: &CallLimits, calls: u32) -> Vec<u64> {
    let runtime = runtime();
    let module = runtime
        .load_blocking(counting_guest().build(), "calls")
        .unwrap();
    let call = |_| {
        let report = runtime.call_blocking(&module, "root", &input("{}"), limits, no_log());
        report.result.unwrap();
        report.cost.memory_peak >> 16
    };
    (0..calls).map(call).collect()
}

#[test]
fn an_instance_may_serve_several_calls() {
    let reused = |instance_calls| CallLimits {
        instance_calls,
        ..CallLimits::default()
    };
    assert_eq!(pages(&reused(1), 3), [3, 3, 3]);
    assert_eq!(pages(&reused(2), 5), [3, 4, 3, 4, 3]);
    // The fourth call of an instance traps, and the runtime repeats it in a fresh instance.
    assert_eq!(pages(&reused(100), 7), [3, 4, 5, 3, 4, 5, 3]);
    // The runtime also repeats a call if the memory accumulated by all calls of the instance exceeds the limit.
    let four_pages = CallLimits {
        memory: 4 << 16,
        ..reused(100)
    };
    assert_eq!(pages(&four_pages, 4), [3, 4, 3, 4]);
}

#[test]
fn an_instance_serves_calls_of_one_owner() {
    let runtime = runtime();
    let module = runtime
        .load_blocking(counting_guest().build(), "calls")
        .unwrap();
    let reused = CallLimits {
        instance_calls: 100,
        ..CallLimits::default()
    };
    let pages = |owner: &str| {
        let limits = reused.owned_by(owner);
        let report = runtime.call_blocking(&module, "root", &input("{}"), &limits, no_log());
        report.result.unwrap();
        report.cost.memory_peak >> 16
    };
    assert_eq!(["one", "one", "other", "one"].map(pages), [3, 4, 3, 5]);
    assert_eq!(runtime.idle_instances(), 2);
    // Dropping the module releases its idle instances.
    drop(module);
    assert_eq!(runtime.idle_instances(), 0);
}

#[test]
fn the_same_input_gives_the_same_output_and_log() {
    // The guest logs a line, and returns an output with every field set.
    let guest = Guest::new().returns(everything()).body(
        "(call $log (i32.const 3) (i32.const 16) (i32.const 20) (i32.const 0) (i32.const 0))",
    );
    let first = {
        let runtime = runtime();
        let module = runtime.load_blocking(guest.build(), "all").unwrap();
        let first = call(&runtime, &module, &input("{}"));
        assert_eq!(call(&runtime, &module, &input("{}")), first);
        first
    };
    let second_runtime = runtime();
    let module = second_runtime.load_blocking(guest.build(), "all").unwrap();
    assert_eq!(call(&second_runtime, &module, &input("{}")), first);
}
