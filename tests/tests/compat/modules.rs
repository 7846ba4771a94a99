//! Modules built against released versions of the contract, in `tests/compat`.

use std::fmt::Write as _;
use std::fs;
use std::sync::{Arc, Mutex};

use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::{
    CallLimits, Cause, Context, HandlerError, HandlerInput, HandlerOutput, HandlerState,
    ResourceObject, Signal, WatchEvent, WatchedObject,
};
use configurator_core::request::{ObjectKey, SinkName};
use configurator_core::result::{HttpResponse, RequestResult, ResultEntry};
use configurator_guest::log::LogLine;
use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_tests::guests;
use configurator_tests::pipeline_plan::SamplePlan;
use expect_test::expect_file;
use serde_json::json;

const NOW: &str = "2026-02-28T23:59:58.125Z";

/// The input and output of a 0.1.0 module are the same as when 0.1.0 was released.
#[test]
fn a_module_built_for_0_1_still_runs() {
    let folder = guests::workspace().join("tests/compat/v0_1");
    let path = guests::folder().unwrap().join("compat_v0_1.wasm");
    let bytes = fs::read(&path)
        .unwrap_or_else(|error| panic!("{}: {error}: run `cargo xtask guests`", path.display()));
    let outcomes = [
        "done",
        "again",
        "again-after",
        "wait",
        "failed",
        "stop",
        "do-not-terminate",
        "keep-volumes",
        "delete",
        "wipe-out",
        "error",
    ];
    expect_file![folder.join("golden.txt")].assert_eq(&transcript(
        &bytes,
        &outcomes,
        &full_input(),
    ));
}

/// Calls every handler of a contract's module, and renders what it receives and returns.
pub fn transcript(bytes: &[u8], outcomes: &[&str], everything: &HandlerInput) -> String {
    let runtime = GuestRuntime::new(GuestOptions {
        parallel_calls: 1,
        module_cache: Some(guests::cache().unwrap().join("modules")),
        ..GuestOptions::default()
    })
    .unwrap();
    let module = runtime.load_blocking(bytes, "compat").unwrap();
    let mut text = format!("{:#?}\n", module.description());
    let mut record_call = |name: &str, handler: &str, input: &HandlerInput| {
        let rendered = render_call(&runtime, &module, handler, input);
        writeln!(text, "\n# {name}\n{rendered}").unwrap();
    };
    let plain = input("{}", Cause::Entered);
    record_call("requests", "requests", &plain);
    record_call("output", "output", &plain);
    for outcome in outcomes {
        let input = input(&format!("{outcome:?}"), Cause::Entered);
        record_call(outcome, "outcome", &input);
    }
    record_call("everything", "echo", everything);
    for cause in [
        Cause::Retry,
        Cause::Again,
        Cause::Timer,
        Cause::Signal(Signal {
            name: "go".into(),
            data: Some(document("[1]")),
        }),
        Cause::Changed(ObjectKey {
            group: "apps".into(),
            version: "v1".into(),
            plural: "deployments".into(),
            namespace: "shop".into(),
            name: "web".into(),
        }),
        Cause::Recovered,
    ] {
        record_call(&format!("{cause:?}"), "echo", &input("{}", cause));
    }
    text
}

fn document(text: &str) -> Document {
    Document::parse(text).unwrap()
}

fn input(parameters: &str, cause: Cause) -> HandlerInput {
    HandlerInput {
        resource_object: ResourceObject::One(WatchedObject {
            object: document(r#"{"kind":"Deployment"}"#),
            event: WatchEvent::Added,
        }),
        request_results: Vec::new(),
        pass_through_args: Vec::new(),
        last: None,
        outputs: Vec::new(),
        plan: None,
        context: Context {
            configurator: "compat".into(),
            phase: "install".into(),
            node: "install/prepare".into(),
            entry: 2,
            attempt: 3,
            cause,
            now: NOW.parse().unwrap(),
            seed: 9_007_199_254_740_991,
            parameters: document(parameters),
            run_id: "run-1".into(),
        },
    }
}

/// Returns an input with every field, and every variant of every type except the causes.
pub fn full_input() -> HandlerInput {
    let watched = [
        WatchEvent::Added,
        WatchEvent::Modified,
        WatchEvent::Deleted,
        WatchEvent::Resync,
    ]
    .map(|event| WatchedObject {
        object: Document::of(&json!({"event": event.name()})).unwrap(),
        event,
    });
    let result = |name: &str, sink, error: Option<Fault>| RequestResult {
        request_name: name.into(),
        sink,
        is_declarative: sink == SinkName::Configstore,
        query_objects: vec![document("{\"a\":\"ä\"}"), document("[]")],
        created: NOW.parse().unwrap(),
        finished: error.is_none().then(|| NOW.parse().unwrap()),
        error,
        http_response: (sink == SinkName::Http).then(|| HttpResponse {
            status: 418,
            headers: vec![("content-type".into(), "text/plain".into())],
            body: vec![0, 1, 254, 255],
        }),
    };
    let sinks = [
        SinkName::Kubernetes,
        SinkName::Configstore,
        SinkName::Secretstore,
        SinkName::Http,
        SinkName::Extension,
    ];
    let group = sinks.map(|sink| result("of a sink", sink, None)).into();
    let failed = FaultKind::ALL.map(|kind| {
        let fault = Fault::new(kind, "it failed").with_status(409);
        let entry = ResultEntry::One(result("failed", SinkName::Kubernetes, Some(fault)));
        (kind.name().to_owned(), entry)
    });
    let mut results = vec![("group".to_owned(), ResultEntry::Group(group))];
    results.extend(failed);
    HandlerInput {
        resource_object: ResourceObject::Batch(watched.into()),
        request_results: results,
        pass_through_args: vec![("one".into(), document("1"))],
        last: Some(HandlerState {
            start_time: Some(NOW.parse().unwrap()),
            end_time: Some(NOW.parse().unwrap()),
            done: true,
            failed: true,
            fatal: true,
            error: Some(HandlerError {
                message: "it failed".into(),
                fatal: false,
                retry_after: Some(std::time::Duration::from_millis(1_500)),
                code: Some("E7".into()),
            }),
            data: Some(document("{\"notes\":1}")),
            request_results: Vec::new(),
        }),
        outputs: vec![("step".into(), document("{\"left\":1}"))],
        plan: Some(SamplePlan::Everything.plan()),
        ..input("{\"p\":1}", Cause::Entered)
    }
}

fn render_call(
    runtime: &GuestRuntime,
    module: &Arc<Module>,
    handler: &str,
    input: &HandlerInput,
) -> String {
    let lines: Arc<Mutex<Vec<LogLine>>> = Arc::default();
    let collected = Arc::clone(&lines);
    let report = runtime.call_blocking(
        module,
        handler,
        input,
        &CallLimits::default(),
        Arc::new(move |line| collected.lock().unwrap().push(line)),
    );
    let mut text = String::new();
    for line in lines.lock().unwrap().iter() {
        writeln!(text, "{line:?}").unwrap();
    }
    let rendered = report.result.map(|output| match &output.details {
        // Use the module's own multi-line rendering.
        Some(details) if handler == "echo" => details.to_value().as_str().unwrap().to_owned(),
        _ => render_output(&output),
    });
    match rendered {
        Ok(rendered) => text.push_str(&rendered),
        Err(fault) => write!(text, "{fault:#?}").unwrap(),
    }
    text
}

/// Renders one request per line, followed by the rest of the output.
fn render_output(output: &HandlerOutput) -> String {
    let mut text = String::new();
    for request in &output.requests.resource_requests {
        writeln!(text, "{request:?}").unwrap();
    }
    let mut rest = output.clone();
    rest.requests.resource_requests.clear();
    write!(text, "{rest:#?}").unwrap();
    text
}

/// Everything except the compiler is pinned. See the documentation in `tests/compat`.
#[test]
fn the_build_inputs_of_a_released_module_are_pinned() {
    let mut versions = 0;
    for entry in fs::read_dir(guests::workspace().join("tests/compat")).unwrap() {
        let folder = entry.unwrap().path();
        if !folder.join("wit").is_dir() {
            continue;
        }
        versions += 1;
        let manifest = fs::read_to_string(folder.join("Cargo.toml")).unwrap();
        assert!(
            manifest.contains("\nrust-version = "),
            "{}",
            folder.display()
        );
        let (_, rest) = manifest.split_once("[dependencies]\n").unwrap();
        let dependencies = rest.lines().take_while(|line| !line.is_empty());
        for line in dependencies {
            assert!(line.contains("\"=") && !line.contains("path"), "{line}");
        }
        assert!(folder.join("Cargo.lock").is_file());
    }
    assert!(versions > 0);
}
