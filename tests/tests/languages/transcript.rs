//! Renders a module's description and its handlers' output as text.

use std::fmt::Write as _;
use std::sync::{Arc, Mutex};

use configurator_core::configurator::SecureRandom;
use configurator_core::desired::DesiredSet;
use configurator_core::document::Document;
use configurator_core::handler::{
    CallFault, CallLimits, HandlerOutput, ModuleDescription, Outcome,
};
use configurator_guest::log::LogLine;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;

use crate::canonical;
use crate::case::Case;

/// Renders the handlers, in order.
pub fn render_description(description: &ModuleDescription) -> String {
    let mut text = String::from("handlers\n");
    // C has no straight-line handlers. Scenarios compare those of the other languages.
    for handler in description
        .handlers
        .iter()
        .filter(|handler| !handler.name.starts_with("straight-"))
        .filter(|handler| !handler.name.starts_with("ecosystem-"))
    {
        let canonical_text = |document: &Option<Document>| {
            document.as_ref().map(|json| canonical::text(json.as_str()))
        };
        writeln!(
            text,
            "  {}: {} view {:?}, accepts {:?}, parameters {:?}, capabilities {:?}",
            handler.name,
            handler.description,
            handler.view,
            handler.accepts,
            canonical_text(&handler.parameters_schema),
            canonical_text(&handler.capabilities)
        )
        .unwrap();
    }
    text
}

/// Calls a handler and renders its output and its log.
pub fn render_call(runtime: &GuestRuntime, module: &Arc<Module>, case: &Case) -> String {
    let lines: Arc<Mutex<Vec<LogLine>>> = Arc::default();
    let log = Arc::clone(&lines);
    let report = runtime.call_blocking(
        module,
        &case.handler,
        &case.input(),
        &CallLimits::default(),
        Arc::new(move |line| log.lock().unwrap().push(line)),
    );
    let mut text = format!("\n# {}\n", case.name);
    match report.result {
        Ok(output) => {
            for line in lines.lock().unwrap().iter() {
                let LogLine {
                    level,
                    message,
                    fields,
                } = line;
                writeln!(text, "log {} {message} {fields:?}", level.name()).unwrap();
            }
            for (name, value) in &output.pass_through_args {
                if case.as_written {
                    writeln!(text, "as written {name} = {}", value.as_str()).unwrap();
                }
            }
            write_output(&mut text, output);
        }
        Err(CallFault::Handler(error)) if case.handler != "panic" => {
            writeln!(text, "{error:?}").unwrap();
        }
        // Languages differ in how they report a panic.
        Err(fault) => {
            let is_fatal = matches!(&fault, CallFault::Handler(error) if error.fatal);
            assert!(!is_fatal, "{fault:?}");
            let message = fault.to_string();
            assert!(message.contains("the sky is falling"), "{message}");
            text.push_str("fails with: the sky is falling\n");
        }
    }
    text
}

/// Renders an output, omitting fields that have their default value.
fn write_output(text: &mut String, output: HandlerOutput) {
    let HandlerOutput {
        requests,
        pass_through_args,
        outcome,
        next,
        statuses,
        data,
        events,
        progress,
        output,
        details,
        desired,
        remove_from_plan,
        reads,
    } = canonical::output(output);
    if !requests.resource_requests.is_empty() {
        let (execute, batch) = (requests.execute_strategy, requests.batch_error_strategy);
        writeln!(text, "{execute:?} {batch:?}").unwrap();
    }
    for request in requests.resource_requests {
        writeln!(text, "{request:?}").unwrap();
    }
    for request in reads {
        writeln!(text, "reads {request:?}").unwrap();
    }
    if !remove_from_plan.is_empty() {
        writeln!(text, "removes from the plan {remove_from_plan:?}").unwrap();
    }
    for (name, value) in pass_through_args {
        writeln!(text, "pass {name} = {}", shortened(value.as_str())).unwrap();
    }
    if outcome != Outcome::Done {
        writeln!(text, "{outcome:?}").unwrap();
    }
    for status in statuses {
        writeln!(text, "{status:?}").unwrap();
    }
    for event in events {
        writeln!(text, "{event:?}").unwrap();
    }
    if let Some(desired) = desired {
        let DesiredSet {
            entries,
            allow_empty,
            termination_policy,
            orders,
            pre_terminate,
        } = desired;
        writeln!(
            text,
            "desired: allow_empty {allow_empty}, {termination_policy:?}, {orders:?}"
        )
        .unwrap();
        for entry in entries {
            writeln!(text, "  {entry:?}").unwrap();
        }
        for request in pre_terminate {
            writeln!(text, "  before a deletion {request:?}").unwrap();
        }
    }
    let remaining = [
        ("next", next),
        ("data", data.map(|data| data.to_string())),
        ("progress", progress.map(|progress| format!("{progress:?}"))),
        ("output", output.map(|output| output.to_string())),
        ("details", details.map(|details| details.to_string())),
    ];
    for (name, value) in remaining {
        if let Some(value) = value {
            writeln!(text, "{name} {value}").unwrap();
        }
    }
}

/// Replaces a long document with its digest, which covers every byte and keeps the text readable.
fn shortened(document: &str) -> String {
    match document.len() {
        0..4096 => document.to_owned(),
        bytes => {
            let digest = configurator_guest::digest::Digest::of(document.as_bytes());
            format!("{bytes} bytes, {digest}")
        }
    }
}

/// Checks that the language's random number generator returns the same number for the same seed, and a different number for a different
/// seed.
pub fn check_seeded_rng(runtime: &GuestRuntime, module: &Arc<Module>) {
    let number = |seed| render_call(runtime, module, &Case::of_seed("random", seed));
    assert_eq!(number(1), number(1));
    assert_ne!(number(1), number(2));
    if module.secure_random() == SecureRandom::Fresh {
        let stable = runtime.with_random_key([1; 32]);
        let number =
            |runtime: &GuestRuntime| render_call(runtime, module, &Case::of_seed("random", 1));
        assert_eq!(number(&stable.with_fresh_key([2; 32])), number(&stable));
    }
}
