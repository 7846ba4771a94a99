//! Tests that recordings contain no secrets.

use configurator_core::handler::{
    CallLimits, Cause, Context, Outcome, ResourceObject, WatchEvent, WatchedObject,
};
use configurator_core::request::{
    HttpRequest, KubernetesRequest, KubernetesVerb, ObjectRef, Operation, PatchType,
    PropagationPolicy, Request, SecretRequest, SecretVerb, SinkName,
};
use configurator_core::result::{HttpResponse, ResultEntry};
use configurator_core::time::Timestamp;
use serde_json::{Value, json};

use super::super::VERSION;
use super::super::recorder::DEFAULT_RECORDINGS_SIZE;
use super::*;

const SECRET: &str = "hunter22-and-more";

type Handler = fn(&HandlerInput) -> HandlerOutput;

fn in_progress(folder: &std::path::Path) -> RecordingInProgress<Handler> {
    let recorder = Recorder::new(folder, DEFAULT_RECORDINGS_SIZE).unwrap();
    let recording = Recording {
        version: VERSION,
        configurator: ObjectRef::cluster_scoped("taken"),
        run: "r-1".into(),
        time: Timestamp::default(),
        module: String::new(),
        limits: CallLimits::default(),
        objects: Vec::new(),
        uids: vec!["uid-1".into()],
        calls: Vec::new(),
        end: String::new(),
        is_masked: true,
        computed: Default::default(),
    };
    RecordingInProgress::new(Arc::new(recorder), [7; 32], recording)
}

fn document(value: &Value) -> Document {
    Document::of(value).unwrap()
}

fn input(object: &Value) -> HandlerInput {
    HandlerInput {
        resource_object: ResourceObject::One(WatchedObject {
            object: document(object),
            event: WatchEvent::Added,
        }),
        request_results: Vec::new(),
        pass_through_args: Vec::new(),
        last: None,
        outputs: Vec::new(),
        plan: None,
        context: Context {
            configurator: "taken".into(),
            phase: "root".into(),
            node: "root".into(),
            entry: 1,
            attempt: 1,
            cause: Cause::Entered,
            now: Timestamp::default(),
            seed: 77,
            parameters: Document::empty_object(),
            run_id: "r-1".into(),
        },
    }
}

fn result(sink: SinkName, response: &Value) -> RequestResult {
    RequestResult {
        request_name: "asked".into(),
        sink,
        is_declarative: false,
        query_objects: vec![document(response)],
        created: Timestamp::default(),
        finished: None,
        error: None,
        http_response: None,
    }
}

/// Makes a call, as a host does.
fn call(
    in_progress: &mut RecordingInProgress<Handler>,
    handler: Handler,
    input: &HandlerInput,
    results: &[RequestResult],
) {
    let output = Ok(handler(input));
    in_progress.add_call("root", &handler, None, &Arc::new(input.clone()), &output);
    in_progress.results(results);
}

/// Finishes the recording and returns its stored form.
fn finish(in_progress: RecordingInProgress<Handler>) -> Recording {
    let mut ended = in_progress
        .replace_secrets("succeeded".into())
        .ok()
        .unwrap();
    while let Some(repeat) = ended.next_call() {
        ended.set_result(repeat.index, Ok((repeat.module)(&repeat.input)));
    }
    for call in &ended.recording.calls {
        assert!(!matches!(call.result, Err(CallFault::Host { .. })));
    }
    ended.seal().unwrap();
    ended.recording
}

fn text_of(recording: &Recording) -> String {
    serde_json::to_string(recording).unwrap()
}

/// A handler that passes its input through.
fn pass_through(input: &HandlerInput) -> HandlerOutput {
    let ResourceObject::One(watched) = &input.resource_object else {
        return HandlerOutput::default();
    };
    let results = serde_json::to_value(&input.request_results).unwrap();
    HandlerOutput {
        pass_through_args: vec![
            ("object".into(), watched.object.clone()),
            ("results".into(), document(&results)),
        ],
        ..HandlerOutput::default()
    }
}

/// A handler that writes an HTTP response to the secret store.
fn store_response(input: &HandlerInput) -> HandlerOutput {
    let mut output = pass_through(input);
    let response = input
        .request_results
        .iter()
        .find_map(|(_, entry)| match entry {
            ResultEntry::One(result) => result.http_response.as_ref(),
            ResultEntry::Group(_) => None,
        });
    let token = String::from_utf8(response.unwrap().body.clone()).unwrap();
    let create = SecretRequest {
        name: "token".into(),
        verb: SecretVerb::Create,
        value: Some(document(&json!({"token": token}))),
        version: None,
        partition: None,
    };
    let notify = HttpRequest {
        method: "POST".into(),
        url: format!("https://api.example/?token={token}"),
        headers: vec![("authorization".into(), token.clone())],
        body: Some(format!("token={token}").into_bytes()),
    };
    output.requests.resource_requests = vec![
        Request::new("create", Operation::Secret(create)),
        Request::new("notify", Operation::Http(notify)),
    ];
    output
}

/// A handler that creates a random secret.
fn generate_secret(input: &HandlerInput) -> HandlerOutput {
    let value = document(&format!("drawn-{}", input.context.seed).into());
    let create = SecretRequest {
        name: "drawn".into(),
        verb: SecretVerb::Create,
        value: Some(value.clone()),
        version: None,
        partition: None,
    };
    let mut output = HandlerOutput {
        pass_through_args: vec![("drawn".into(), value)],
        ..HandlerOutput::default()
    };
    let create = Request::new("create", Operation::Secret(create));
    output.requests.resource_requests.push(create);
    output
}

#[test]
fn a_value_derived_from_a_secret_is_not_kept_in_later_plans() {
    fn derive_header(input: &HandlerInput) -> HandlerOutput {
        let request = HttpRequest {
            method: "POST".into(),
            url: "https://api.example".into(),
            headers: vec![(
                "token".into(),
                json!(input.request_results).to_string().to_uppercase(),
            )],
            body: None,
        };
        let mut output = HandlerOutput::default();
        output.requests.resource_requests = vec![Request::new("call", Operation::Http(request))];
        output
    }
    let folder = tempfile::TempDir::new().unwrap();
    let mut in_progress = in_progress(folder.path());
    let (mut first, mut later) = (input(&json!({})), input(&json!({})));
    let read = result(SinkName::Secretstore, &json!({"value": SECRET}));
    first.request_results = vec![("asked".into(), ResultEntry::One(read))];
    first.plan = Some(PipelinePlan::default());
    later.plan = Some(PipelinePlan::default().edited_by(derive_header(&first)));
    call(&mut in_progress, derive_header, &first, &[]);
    call(&mut in_progress, pass_through, &later, &[]);
    call(&mut in_progress, pass_through, &later, &[]);
    let text = text_of(&finish(in_progress));
    assert!(!text.contains(&SECRET.to_uppercase()), "{text}");
    assert_eq!(text.matches("https://api.example").count(), 3);
}

#[test]
fn a_secret_learned_later_is_replaced_in_earlier_calls() {
    let folder = tempfile::TempDir::new().unwrap();
    let mut in_progress = in_progress(folder.path());
    let holder = json!({"kind": "ConfigMap", "data": {"copy": SECRET}});
    let read = result(SinkName::Kubernetes, &holder);
    call(
        &mut in_progress,
        pass_through,
        &input(&holder),
        std::slice::from_ref(&read),
    );
    let secret = json!({"name": "login", "version": 1, "value": {"password": SECRET}});
    let mut second = input(&holder);
    second.request_results = vec![("asked".into(), ResultEntry::One(read))];
    let secret = result(SinkName::Secretstore, &secret);
    call(&mut in_progress, pass_through, &second, &[secret]);
    let recording = finish(in_progress);
    let text = text_of(&recording);
    assert!(!text.contains(SECRET), "{text}");
    assert!(recording.calls.iter().all(|call| call.has_placeholders));
    // The secret has the same placeholder everywhere, and each recorded input produces its recorded output.
    let copy = |document: &Document| document.to_value().pointer("/data/copy").cloned();
    let first = recording.calls[0].result.as_ref().unwrap();
    let seen = copy(&first.pass_through_args[0].1);
    assert!(seen.is_some());
    assert_eq!(seen, copy(&recording.calls[0].results[0].query_objects[0]));
    for call in &recording.calls {
        assert_eq!(call.result, Ok(pass_through(&call.input)));
    }
}

#[test]
fn a_value_written_to_the_secret_store_is_replaced_in_all_calls() {
    let folder = tempfile::TempDir::new().unwrap();
    let mut in_progress = in_progress(folder.path());
    let object = json!({"kind": "ConfigMap"});
    let response = RequestResult {
        query_objects: Vec::new(),
        http_response: Some(HttpResponse {
            status: 200,
            headers: vec![("x-token".into(), SECRET.into())],
            body: SECRET.into(),
        }),
        ..result(SinkName::Http, &Value::Null)
    };
    call(
        &mut in_progress,
        pass_through,
        &input(&object),
        std::slice::from_ref(&response),
    );
    let mut second = input(&object);
    second.request_results = vec![("asked".into(), ResultEntry::One(response))];
    call(&mut in_progress, store_response, &second, &[]);
    let mut third = input(&object);
    third.pass_through_args = vec![("token".into(), document(&SECRET.into()))];
    call(&mut in_progress, pass_through, &third, &[]);
    let recording = finish(in_progress);
    let text = text_of(&recording);
    assert!(!text.contains(SECRET), "{text}");
    let output = recording.calls[1].result.as_ref().unwrap();
    assert_eq!(output.requests.resource_requests.len(), 2);
}

#[test]
fn a_random_secret_is_regenerated_from_another_seed() {
    let folder = tempfile::TempDir::new().unwrap();
    let mut in_progress = in_progress(folder.path());
    let first = input(&json!({"kind": "ConfigMap"}));
    call(&mut in_progress, generate_secret, &first, &[]);
    let recording = finish(in_progress);
    let text = text_of(&recording);
    assert!(!text.contains("drawn-77"), "{text}");
    let [recorded_call] = recording.calls.as_slice() else {
        panic!("expected exactly one call")
    };
    let mut replayed = [RecordedCall {
        result: Ok(generate_secret(&recorded_call.input)),
        ..recorded_call.clone()
    }];
    masks::seal(&mut replayed, &Default::default()).unwrap();
    assert_eq!(recording.calls, replayed);
}

/// Returns a request that writes `{object.body}` to a Kubernetes Secret.
fn write_secret(input: &HandlerInput) -> HandlerOutput {
    let ResourceObject::One(watched) = &input.resource_object else {
        unreachable!()
    };
    // The handler computes the values, so that its input has none of them.
    let form = watched.object.to_value()["form"].as_u64().unwrap();
    let encoded = "aHVudGVyMjItYW5kLW1vcmU=";
    let body = [
        json!({"stringData": {"password": SECRET, "pin": "4711"}}),
        json!({"data": {"password": encoded, "pin": "NDcxMQ=="}}),
        json!([{"op": "add", "path": "/data/password", "value": encoded}]),
        json!([{"op": "add", "path": "/stringData", "value": {"password": SECRET, "pin": "4711"}}]),
        json!([{"op": "replace", "path": "", "value": {"data": {"password": encoded}}}]),
    ];
    let request = KubernetesRequest {
        group: String::new(),
        version: "v1".into(),
        plural: "secrets".into(),
        kind: "Secret".into(),
        namespace: "shop".into(),
        name: "login".into(),
        verb: KubernetesVerb::Patch,
        subresource: None,
        field_selector: None,
        label_selector: None,
        body: Some(document(&body[form as usize])),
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
    let mut output = HandlerOutput::default();
    output.requests.resource_requests = vec![Request::new("write", Operation::Kubernetes(request))];
    output
}

#[test]
fn a_computed_value_is_masked_in_every_call_of_the_run_that_writes_it() {
    fn mention(_: &HandlerInput) -> HandlerOutput {
        let request = HttpRequest {
            method: "POST".into(),
            url: format!("https://api.example/?password={SECRET}"),
            headers: Vec::new(),
            body: Some(SECRET.into()),
        };
        let mut output = HandlerOutput {
            data: Some(document(&json!({"password": SECRET}))),
            pass_through_args: vec![("password".into(), document(&json!(SECRET)))],
            ..HandlerOutput::default()
        };
        output.requests.resource_requests = vec![Request::new("call", Operation::Http(request))];
        output
    }
    for form in 0..5 {
        let folder = tempfile::TempDir::new().unwrap();
        let mut in_progress = in_progress(folder.path());
        let mut next = input(&json!({"form": form}));
        next.plan = Some(PipelinePlan::default());
        for handler in [mention, write_secret, pass_through] {
            call(&mut in_progress, handler, &next, &[]);
            next.plan = next.plan.clone().map(|plan| plan.edited_by(handler(&next)));
        }
        let text = text_of(&finish(in_progress));
        let body = json!(SECRET.as_bytes()).to_string();
        for value in [SECRET, &body, "aHVudGVyMjItYW5kLW1vcmU", "4711", "NDcxMQ"] {
            assert!(!text.contains(value), "form {form} shows {value}: {text}");
        }
        assert!(text.contains("https://api.example/?password="), "{text}");
    }
}

/// Returns the stored form of a call that writes this value into a Secret, and mentions a text in its data.
fn sealed(value: &str, mention: &str) -> RecordedCall {
    let input = input(&json!({"form": 0}));
    let mut output = write_secret(&input);
    output.data = Some(document(&json!(mention)));
    if let Operation::Kubernetes(request) = &mut output.requests.resource_requests[0].operation {
        request.body = Some(document(&json!({"stringData": {"value": value}})));
    }
    let mut calls = [RecordedCall {
        handler: "root".into(),
        module: None,
        result: Ok(output),
        input,
        results: Vec::new(),
        has_placeholders: true,
    }];
    masks::seal(&mut calls, &Default::default()).unwrap();
    calls[0].clone()
}

#[test]
fn a_password_is_masked_apart_from_its_value_and_inside_a_url() {
    for (value, mention) in [
        ("postgres://u:hunter22@db/x", "hunter22"),
        ("USER=a\nPASSWORD=hunter22\n", "hunter22"),
        ("Bearer 3f9a1c07e2b84d65", "3f9a1c07e2b84d65"),
        (
            "Bearer 3f9a1c07e2b84d653f9a1c07e2b84d66",
            "3f9a1c07e2b84d653f9a1c07e2b84d66",
        ),
        ("postgres://u:ab%2Fcd%20ef@db/x", "ab/cd ef"),
        (r#"{"auth": "YXBwOmh1bnRlcjIy"}"#, "hunter22"),
        ("ab/cd+ef@gh ij", "ab%2Fcd%2Bef%40gh+ij"),
        ("ab/cd+ef@gh ij", "ab/cd%2Bef%40gh%20ij"),
    ] {
        let text = serde_json::to_string(&sealed(value, mention)).unwrap();
        assert!(!text.contains(mention), "{text}");
    }
}

#[test]
fn a_missing_escape_is_a_difference() {
    let [raw, escaped] = ["ab/cd@ef", "ab%2Fcd%40ef"].map(|mention| sealed("ab/cd@ef", mention));
    assert_ne!(raw.result, escaped.result);
}

#[test]
fn a_received_secret_that_the_handler_also_computes_is_masked_without_knowing_it() {
    let mut known = Placeholders::new([7; 32]);
    known.learn_responses([&document(&json!({"value": "c0mputed-by-name"}))]);
    let mut calls = [sealed("another", "login=c0mputed-by-name;")];
    let computed = masks::find_computed(&calls, &known.into_replacer());
    masks::seal(&mut calls, &computed).unwrap();
    let text = json!([calls, computed]).to_string();
    assert!(
        text.contains("login=masked-") && !text.contains("c0mputed"),
        "{text}"
    );
}

#[test]
fn short_values_have_different_masks() {
    let masks =
        (0..100).map(|number| serde_json::to_string(&sealed(&number.to_string(), "")).unwrap());
    assert_eq!(BTreeSet::from_iter(masks).len(), 100);
}

#[test]
fn an_unmasked_recording_is_masked_when_it_is_read() {
    let folder = tempfile::TempDir::new().unwrap();
    let (mut recording, input) = (
        in_progress(folder.path()).recording,
        input(&json!({"form": 0})),
    );
    recording.calls.push(RecordedCall {
        handler: "root".into(),
        module: None,
        result: Ok(write_secret(&input)),
        input,
        results: Vec::new(),
        has_placeholders: true,
    });
    let file = folder.path().join("run.json");
    std::fs::write(
        &file,
        text_of(&recording).replace(r#","isMasked":true"#, ""),
    )
    .unwrap();
    assert!(!text_of(&Recording::read(&file).unwrap()).contains(SECRET));
}

#[test]
fn secure_random_values_are_replaced_in_results_and_in_later_recordings() {
    fn output_with(token: &str) -> HandlerOutput {
        let data = json!({"header": format!("Bearer {token}"), "user": "administrator"});
        HandlerOutput {
            data: Some(document(&data)),
            ..HandlerOutput::default()
        }
    }
    let seeded: Handler = |input| output_with(&input.context.seed.to_string());
    let folder = tempfile::TempDir::new().unwrap();
    let mut first = in_progress(folder.path());
    let mut later =
        RecordingInProgress::new(first.recorder.clone(), [7; 32], first.recording.clone());
    let (empty, echo) = (input(&json!({})), json!([SECRET, "administrator"]));
    call(&mut first, seeded, &empty, &[result(SinkName::Http, &echo)]);
    first.calls[0].result = Ok(output_with(SECRET));
    first.calls[0].seeded_result = Some(Ok(seeded(&empty)));
    call(&mut later, seeded, &input(&echo), &[]);
    for recording in [finish(first), finish(later)] {
        let text = text_of(&recording);
        assert!(!text.contains(SECRET), "{text}");
        assert_eq!(text.matches("administrator").count(), 2, "{text}");
        let recorded = &recording.calls[0];
        assert_eq!(recorded.result, Ok(seeded(&recorded.input)));
    }
}

#[test]
fn secrets_are_replaced_in_base64_field_names_numbers_and_arguments() {
    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;

    let folder = tempfile::TempDir::new().unwrap();
    let mut in_progress = in_progress(folder.path());
    in_progress.learn([&document(
        &json!({"name": "login", "value": {"password": SECRET, "pin": 123_456_789}}),
    )]);
    let encoded = STANDARD.encode(SECRET);
    let object = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "made"}, "type": "Opaque",
        "data": {"password": encoded, "short": STANDARD.encode("4711")},
        SECRET: 123_456_789,
    });
    let mut first = input(&object);
    first.pass_through_args = vec![("arg".into(), document(&json!([SECRET, encoded])))];
    first.context.parameters = document(&json!({"password": SECRET}));
    let body = RequestResult {
        http_response: Some(HttpResponse {
            status: 200,
            headers: Vec::new(),
            body: [b"\xff\xfe".as_slice(), SECRET.as_bytes()].concat(),
        }),
        ..result(SinkName::Http, &object)
    };
    first.request_results = vec![("asked".into(), ResultEntry::One(body.clone()))];
    call(&mut in_progress, pass_through, &first, &[body]);
    let recording = finish(in_progress);
    let text = text_of(&recording);
    let numbers = serde_json::to_string(SECRET.as_bytes()).unwrap();
    let numbers = numbers.trim_matches(['[', ']']);
    let short = STANDARD.encode("4711");
    for secret in [
        SECRET,
        encoded.as_str(),
        "123456789",
        short.as_str(),
        numbers,
    ] {
        assert!(!text.contains(secret), "{secret} in {text}");
    }
}

/// The recorder does not treat keywords of the recording format as occurrences of a secret.
#[test]
fn a_secret_equal_to_a_format_keyword_does_not_corrupt_the_recording() {
    let folder = tempfile::TempDir::new().unwrap();
    let mut in_progress = in_progress(folder.path());
    let user = json!({"name": "login", "value": {"username": "kubernetes"}});
    in_progress.learn([&document(&user)]);
    let read = result(SinkName::Kubernetes, &json!({"owner": "kubernetes"}));
    let mut first = input(&json!({"kind": "ConfigMap"}));
    first.request_results = vec![("asked".into(), ResultEntry::One(read.clone()))];
    call(&mut in_progress, pass_through, &first, &[read]);
    let recording = finish(in_progress);
    let [recorded_call] = recording.calls.as_slice() else {
        panic!("expected exactly one call")
    };
    assert_eq!(recorded_call.results[0].sink, SinkName::Kubernetes);
    assert!(
        !recorded_call.results[0].query_objects[0]
            .as_str()
            .contains("kubernetes")
    );
    assert!(recorded_call.has_placeholders);
}

#[tokio::test]
async fn a_run_is_not_recorded_if_an_argument_name_contains_a_secret() {
    for (name, is_recorded) in [(SECRET, false), ("arg", true)] {
        let folder = tempfile::TempDir::new().unwrap();
        let mut in_progress = in_progress(folder.path());
        let login = json!({"name": "login", "value": SECRET});
        in_progress.learn([&document(&login)]);
        let mut first = input(&json!({"kind": "ConfigMap"}));
        first.pass_through_args = vec![(name.into(), Document::null())];
        call(&mut in_progress, pass_through, &first, &[]);
        let mut ended = in_progress.end("succeeded").await.unwrap();
        while let Some(repeat) = ended.next_call() {
            ended.set_result(repeat.index, Ok((repeat.module)(&repeat.input)));
        }
        ended.save().await;
        assert_eq!(folder.path().join("taken").exists(), is_recorded, "{name}");
    }
}

#[test]
fn a_call_without_secrets_is_recorded_unchanged() {
    let folder = tempfile::TempDir::new().unwrap();
    let mut in_progress = in_progress(folder.path());
    let first = input(&json!({"b": 1.50, "a": "{\"x\": 1}"}));
    call(&mut in_progress, pass_through, &first, &[]);
    let recording = finish(in_progress);
    let [recorded_call] = recording.calls.as_slice() else {
        panic!("expected exactly one call")
    };
    assert_eq!(recorded_call.input, first);
    assert!(!recorded_call.has_placeholders);
    assert_eq!(
        recorded_call.result.as_ref().unwrap().outcome,
        Outcome::Done
    );
}
