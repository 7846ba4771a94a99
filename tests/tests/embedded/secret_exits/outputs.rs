//! Outputs with secrets. Each type appears once with all its fields, so that a new field does not compile until it has a value here.

use std::time::Duration;

use configurator_core::desired::{Content, DesiredEntry, DesiredSet, OnConflict, Termination};
use configurator_core::document::Document;
use configurator_core::graph::entry::{OnDelete, OnExisting, OnImmutable, Orders};
use configurator_core::handler::{
    Event, EventType, HandlerError, HandlerOutput, Outcome, Progress, StatusUpdate,
};
use configurator_core::request::{
    BatchErrorStrategy, ExecuteStrategy, ExtensionRequest, HttpRequest, KubernetesRequest,
    KubernetesVerb, ObjectRef, OnError, Operation, PatchType, PropagationPolicy, Readiness,
    Request, Requests, SecretRequest, SecretVerb,
};
use serde_json::{Value, json};

use super::{ALL, DECLARED};

pub fn document(value: Value) -> Document {
    Document::of(&value).unwrap()
}

/// Returns one output for each text of each template, with secrets in place of that text. A secret makes many fields invalid, and an
/// invalid field would hide the others.
pub fn planted(is_machine: bool) -> Vec<HandlerOutput> {
    let mut outputs = Vec::new();
    for template in templates(is_machine).iter().map(|template| json!(template)) {
        for pointer in texts(&template, "") {
            let secrets = match pointer.split('/').nth(1) {
                // The handler asks for an object with this name, and the ObjectSet lists it.
                Some("desired") if pointer.ends_with("/metadata/name") => continue,
                // Handlers read these fields back.
                Some("data" | "output" | "passThroughArgs") => DECLARED,
                _ => ALL,
            };
            let mut output = template.clone();
            *output.pointer_mut(&pointer).unwrap() = secrets.into();
            let text = output
                .to_string()
                .replace("{index}", &outputs.len().to_string());
            match serde_json::from_str(&text) {
                Ok(output) => outputs.push(output),
                Err(error) => assert!(
                    error.to_string().starts_with("unknown variant"),
                    "{pointer}: {error}"
                ),
            }
        }
    }
    outputs
}

/// Returns the pointers to all strings.
fn texts(value: &Value, pointer: &str) -> Vec<String> {
    match value {
        Value::String(_) => vec![pointer.to_owned()],
        Value::Array(items) => items
            .iter()
            .enumerate()
            .flat_map(|(index, item)| texts(item, &format!("{pointer}/{index}")))
            .collect(),
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(name, field)| texts(field, &format!("{pointer}/{name}")))
            .collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}

fn templates(is_machine: bool) -> Vec<HandlerOutput> {
    let fields = || document(json!({"field": "text"}));
    let sample = extension(
        "configurator.dev/metrics",
        json!({"value": 1, "labels": {"label": "text"}}),
    );
    let of = Some(ObjectRef {
        namespace: "default".into(),
        name: "{index}".into(),
    });
    let success = HandlerOutput {
        requests: requests(Request::new("metric", sample)),
        pass_through_args: vec![("argument".into(), fields())],
        outcome: Outcome::Done,
        next: is_machine.then(|| "Done".into()),
        statuses: vec![StatusUpdate {
            of: None,
            status: fields(),
        }],
        data: is_machine.then(fields),
        events: vec![Event {
            of,
            event_type: EventType::Normal,
            reason: "Reason".into(),
            message: "text".into(),
        }],
        progress: is_machine.then(|| Progress {
            percent: 1,
            message: "text".into(),
        }),
        output: is_machine.then(fields),
        details: is_machine.then(fields),
        desired: None,
        remove_from_plan: Vec::new(),
        reads: Vec::new(),
    };
    let error = HandlerError {
        message: "text".into(),
        fatal: true,
        retry_after: None,
        code: Some("Code".into()),
    };
    let empty = HandlerOutput::default;
    // A machine stores the data and the progress of a handler that is not done.
    let unfinished = HandlerOutput {
        outcome: Outcome::Again(Some(Duration::from_hours(1))),
        next: None,
        requests: Requests::default(),
        events: Vec::new(),
        ..success.clone()
    };
    let mut templates = vec![
        unfinished,
        success,
        HandlerOutput {
            outcome: Outcome::Failed(error),
            ..empty()
        },
        HandlerOutput {
            desired: Some(set()),
            ..empty()
        },
        HandlerOutput {
            remove_from_plan: vec!["text".into()],
            ..empty()
        },
        HandlerOutput {
            reads: vec![Request::new("read", stored_secret())],
            ..empty()
        },
    ];
    templates.extend(each_request().map(|request| HandlerOutput {
        requests: requests(request),
        ..empty()
    }));
    templates
}

fn requests(request: Request) -> Requests {
    Requests {
        execute_strategy: match request.ready_when {
            Some(_) => ExecuteStrategy::Graph,
            None => ExecuteStrategy::Serial,
        },
        resource_requests: vec![request],
        batch_error_strategy: BatchErrorStrategy::CatchError,
    }
}

fn each_request() -> [Request; 5] {
    let refused = || Request::new("refused", extension("echo", json!("text")));
    let http = HttpRequest {
        method: "POST".into(),
        url: "https://api.example/".into(),
        headers: vec![("name".into(), "text".into())],
        body: None,
    };
    let apply = KubernetesRequest {
        group: String::new(),
        version: "v1".into(),
        plural: "configmaps".into(),
        kind: "ConfigMap".into(),
        namespace: "default".into(),
        name: "member-{index}".into(),
        verb: KubernetesVerb::Apply,
        subresource: None,
        field_selector: None,
        label_selector: None,
        body: Some(config_map()),
        patch_type: PatchType::Merge,
        precheck_exist: false,
        force: false,
        cached: false,
        live: false,
        follow: None,
        metadata_only: false,
        propagation_policy: PropagationPolicy::Background,
        precondition: None,
    };
    let unready = Request {
        name: "unready".into(),
        is_declarative: false,
        group_by: Some("group".into()),
        bootstrap_dep: false,
        of: None,
        on_error: Some(OnError::Fail),
        depends_on: Vec::new(),
        ready_when: Some(Readiness::Expression("false".into())),
        once: false,
        timeout: None,
        operation: Operation::Kubernetes(apply),
    };
    [
        unready,
        refused(),
        Request {
            is_declarative: true,
            ..refused()
        },
        Request {
            depends_on: vec!["other".into()],
            ..Request::new("secret", stored_secret())
        },
        Request::new("http", Operation::Http(http)),
    ]
}

fn extension(name: &str, body: Value) -> Operation {
    Operation::Extension(ExtensionRequest {
        extension: name.into(),
        verb: "set".into(),
        target: "target_{index}".into(),
        body: Some(document(body)),
    })
}

fn stored_secret() -> Operation {
    Operation::Secret(SecretRequest {
        name: "stored".into(),
        verb: SecretVerb::Get,
        value: None,
        version: None,
        partition: Some("other".into()),
    })
}

fn config_map() -> Document {
    let metadata = json!({"name": "member-{index}", "labels": {"label": "text"}});
    document(json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}))
}

fn set() -> DesiredSet {
    let entry = DesiredEntry {
        name: "entry".into(),
        content: Content::Kubernetes(config_map()),
        depends_on: Vec::new(),
        ready_when: Some(Readiness::Expression(format!("'{ALL}' == ''"))),
        failed_when: Some("false".into()),
        timeout: None,
        on_existing: OnExisting::default(),
        on_conflict: OnConflict::default(),
        on_immutable: OnImmutable::default(),
        ignored_paths: vec![".data.other".into()],
        on_delete: OnDelete::default(),
    };
    DesiredSet {
        entries: vec![entry],
        allow_empty: false,
        termination_policy: Some(Termination::Path(".spec.policy".into())),
        orders: Some(Orders {
            provision: Vec::new(),
            update: Vec::new(),
            terminate: Vec::new(),
        }),
        pre_terminate: Vec::new(),
    }
}
