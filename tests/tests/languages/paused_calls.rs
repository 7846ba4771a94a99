//! A call that gets its answers inside `try-read` behaves like one that finds them in its input.

use std::sync::{Arc, Mutex};

use configurator_core::document::Document;
use configurator_core::handler::{CallFault, CallLimits, HandlerInput, ResourceObject};
use configurator_core::request::SinkName;
use configurator_core::result::{RequestResult, ResultEntry};
use configurator_guest::log::{LogLine, no_log};
use configurator_guest::module::Module;
use configurator_guest::report::CallReport;
use configurator_guest::runtime::{GuestRuntime, Invocation};
use serde_json::json;

use crate::case::Case;

const HANDLER: &str = "straight-reads";
const NAMES: &str = "a b c d e f g h i j";

struct Call {
    report: CallReport,
    /// The input with all answers.
    input: Arc<HandlerInput>,
    log: Vec<String>,
}

fn first_input() -> Arc<HandlerInput> {
    let mut input = Case::of_seed(HANDLER, 7).input();
    let ResourceObject::One(watched) = &mut input.resource_object else {
        panic!("the case is a batch");
    };
    watched.object =
        Document::of(&json!({"metadata": {"name": "shop"}, "spec": {"reads": NAMES}})).unwrap();
    Arc::new(input)
}

/// Makes one call, and answers each read with a ConfigMap of this size, whose text is its name.
async fn answer_all(
    runtime: &GuestRuntime,
    module: &Arc<Module>,
    limits: CallLimits,
    size: usize,
) -> Call {
    let (mut input, log) = (first_input(), Arc::new(Mutex::new(Vec::new())));
    let lines = log.clone();
    let sink = Arc::new(move |line: LogLine| lines.lock().unwrap().push(line.message));
    let call = Invocation::new(runtime, module, HANDLER, input.clone(), limits, sink);
    let mut progress = call.start().await;
    while let Some(paused) = progress.paused {
        assert!(!paused.is_continued_by(runtime, module, HANDLER, &input));
        let name = progress.report.result.unwrap().reads.remove(0).name;
        let map = json!({"data": {"padding": "x".repeat(size), "text": name.rsplit('/').next()}});
        let answer = RequestResult {
            request_name: name.clone(),
            sink: SinkName::Kubernetes,
            is_declarative: false,
            query_objects: vec![Document::of(&map).unwrap()],
            created: input.context.now,
            finished: Some(input.context.now),
            error: None,
            http_response: None,
        };
        let last = Arc::make_mut(&mut input).last.get_or_insert_default();
        last.request_results.push((name, ResultEntry::One(answer)));
        assert!(paused.is_continued_by(runtime, module, HANDLER, &input));
        assert!(!paused.is_continued_by(
            &runtime.with_random_key([9; 32]),
            module,
            HANDLER,
            &input
        ));
        progress = paused.resume(input.clone()).await;
    }
    let (report, log) = (progress.report, log.lock().unwrap().clone());
    Call { report, input, log }
}

#[tokio::main(flavor = "current_thread")]
pub async fn check(runtime: &GuestRuntime, module: &Arc<Module>) {
    let limits = CallLimits::default();
    // Large answers move the call to another thread.
    for (runtime, size) in [
        (runtime.clone(), 0),
        (runtime.with_random_key([1; 32]), 200_000),
    ] {
        let call = answer_all(&runtime, module, limits, size).await;
        let repeated = runtime
            .call(module, HANDLER, call.input, limits, no_log())
            .await;
        assert_eq!(call.report.result, repeated.result);
        let status = call.report.result.unwrap().statuses[0].status.to_value();
        assert_eq!(status["seen"], "abcdefghij");
        assert_eq!(
            call.log,
            Vec::from_iter(NAMES.split(' ').map(|name| format!("has read {name}")))
        );
    }

    let narrow = CallLimits {
        input_size: 25_000,
        ..limits
    };
    let call = answer_all(runtime, module, narrow, 10_000).await;
    assert!(
        matches!(call.report.result, Err(CallFault::InputTooLarge { .. })),
        "{:?}",
        call.report
    );
    assert_eq!(call.log, ["has read a", "has read b"]);

    // A call without answers suspends, and leaves only a reusable instance behind.
    for (instance_calls, idle) in [(1, 0), (100, 1), (100, 1)] {
        let limits = CallLimits {
            instance_calls,
            ..limits
        };
        let report = runtime.call_blocking(module, HANDLER, &first_input(), &limits, no_log());
        assert_eq!(
            report.result.unwrap().reads[0].name,
            "read#configmaps default/a"
        );
        assert_eq!(runtime.idle_instances(), idle);
    }
    runtime.drop_idle_instances();
    assert_eq!(runtime.memory().reserved(), 0);
}
