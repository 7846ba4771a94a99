//! The ways around the redactor. Before you extend a list, make sure that the new text cannot hold a secret.

use std::collections::BTreeSet;

use expect_test::expect;
use regex::Regex;

use crate::invariants::{check, joined_code, sources};

#[test]
fn only_the_listed_files_publish_without_a_redactor() {
    check(
        &["host/src"],
        "Redacted::outside_run",
        expect![[r#"
            host/src/machine/handler_status.rs
            host/src/run/preconditions.rs
            host/src/run/turn/reporting.rs
            host/src/sets/registry.rs
            host/src/worker/holds.rs"#]],
    );
    // Inside a run, use `RunPublisher::emit`.
    check(
        &["host/src"],
        r"publisher\s*\.publish\(",
        expect![[r#"
            host/src/configurator/reconciler.rs
            host/src/configurator/reconciler/notices.rs
            host/src/configurator/reconciler/terminating.rs
            host/src/deletion/partitions.rs
            host/src/host/key_monitor.rs
            host/src/host/store_watches.rs
            host/src/run/marking.rs
            host/src/run/preconditions.rs
            host/src/run/progress.rs
            host/src/run/turn/actions.rs
            host/src/shards/election.rs
            host/src/webhooks/conversions.rs
            host/src/worker/failures.rs
            host/src/worker/report.rs
            host/src/worker/resends.rs"#]],
    );
}

/// `tracing` accepts any type, so the compiler cannot require `Redactor::display`.
#[test]
fn logs_and_spans_of_runs_show_only_the_listed_values_without_a_redactor() {
    let [in_run, call, literal, capture, safe] = [
        r"^host/src/(cache|effects|preview|run|sets|telemetry/call_report|webhooks/handlers)\b",
        r"(?s)(?:\b(?:trace|debug|info|warn|error|event|\w*span)!|(?:span|current\(\))\.record)\((.*?)\)(?:;|,?\n\s*\})",
        r#""(?:[^"\\]|\\.)*""#,
        r"\{\w[^}]*\}",
        r"redact|^$|^target:|Empty$|^(configurator|object|run)\b",
    ]
    .map(|pattern| Regex::new(pattern).unwrap());
    let mut lines = Vec::new();
    for (path, text) in sources("host/src")
        .iter()
        .filter(|(path, _)| in_run.is_match(path))
    {
        let mut values = BTreeSet::new();
        for call in call.captures_iter(&joined_code(text)) {
            let arguments = literal.replace_all(&call[1], "");
            let all = arguments
                .split(',')
                .chain(capture.find_iter(&call[1]).map(|found| found.as_str()));
            values.extend(
                all.map(|value| String::from_iter(value.split_whitespace()))
                    .filter(|value| !safe.is_match(value)),
            );
        }
        if !values.is_empty() {
            lines.push(format!(
                "{}: {}",
                path.trim_start_matches("host/src/"),
                Vec::from_iter(values).join(" ")
            ));
        }
    }
    expect![[r#"
        effects/executor.rs: fault.kind.name() sink=sink.name()
        effects/idempotency/draws.rs: %fault
        effects/idempotency/run_keys.rs: %fault
        effects/idempotency/writes.rs: %fault
        effects/open_call.rs: cost.log_dropped outcome parent:span
        effects/parking.rs: %fault %server
        run/driver.rs: cause=%self.run.cause() failures=run.failures() objects=members.len() objects=run.members().len() outcome size
        run/driver/calls.rs: handler=call.handler phase=call.input.context.phase
        run/marking.rs: {message}
        run/object_status.rs: %fault
        run/preconditions.rs: %fault {message}
        run/turn/entries.rs: %error expression=text phase=phase.name
        run/turn/storing.rs: %fault
        sets/actions.rs: fault.kind.name() sink=sink.name()
        sets/stores/poll.rs: error member=%key
        sets/turn.rs: object_set=%set.stored.object_set
        sets/undo.rs: secret=name
        sets/watches.rs: group=watched.group is_wide message namespace=watched.namespace plural=watched.plural
        telemetry/call_report.rs: fields phase stack {message}
        webhooks/handlers.rs: webhook=hook.name()"#]].assert_eq(&lines.join("\n"));
}
