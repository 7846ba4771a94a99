//! Steps that inject faults, and the search for faults that fail a test. The subject is the Configurator under test.

use std::sync::{Arc, OnceLock};

use configurator_cluster::objects::text;
use configurator_host::internal::testplane::INTEGRATION_TEST;
use configurator_host::testplane::{FaultMode, TestSupport};
use configurator_tasks::clock::VirtualClock;
use configurator_tests::endpoint;
use configurator_tests::program::Program;
use expect_test::{Expect, expect};
use serde_json::{Value, json};

use crate::testplane::program::{Folder, SUBJECT, check, masked_output};
use crate::testplane::scene::{Scene, parse};

/// Returns the spec of a test that injects a fault, and then expects the copy of a Widget.
pub fn spec(fault: &str, extra_expectation: &str) -> String {
    format!(
        "{{cleanup: {{policy: Always}}, steps: [
           {{name: inject, fault: {{configurators: [subject], {fault}}}}},
           {{name: create, resource: {{manifest: {{$Widget, metadata: {{name: w}}}}}}, timeoutSeconds: 60,
             expectations: {{allOf: [{{function: ResourceExists, resource: {{$Map, name: w}}}}, {extra_expectation}]}}}}]}}"
    )
}

/// Returns an expectation that the subject has made `count` requests that ended with this status.
pub fn requests_with_status(status: u16, count: u32) -> String {
    format!(
        "{{function: RequestsMade, params: {{configurator: subject, status: {status}, value: {count}}}}}"
    )
}

/// Returns a test in which the subject first runs a command in the Pod `default/db-0`, and the command meets this fault.
pub fn command_with_fault(effect: &str, expectation: &str) -> Folder {
    let mut subject = parse(SUBJECT);
    subject["spec"]["parameters"]["root"]["requests"][0] = json!({"name": "exec", "onError": "drop", "extension": {
        "extension": "configurator.dev/exec", "verb": "create", "target": "default/db-0", "body": {"command": ["sh"], "stdin": "echo ran > ran"},
    }});
    subject["spec"]["capabilities"]["exec"] =
        json!([{"namespaces": ["default"], "pods": ["db-0"], "programs": ["sh"]}]);
    let fault = format!("match: {{verb: create, resource: pods/exec}}, do: {effect}");
    Folder::with_subject(&subject).with_tests(
        "IntegrationTest",
        &format!("exec: {}", spec(&fault, expectation)),
    )
}

#[test]
fn a_command_meets_its_fault_and_then_the_refusal_of_the_embedded_api() {
    let expectations = [500, 405]
        .map(|status| requests_with_status(status, 1))
        .join(", ");
    let folder = command_with_fault("error", &expectations);
    folder
        .test(". --no-workloads --allow-faults")
        .succeeds()
        .unwrap();
}

#[track_caller]
fn check_all(specs: &[(String, String)], arguments: &str, expected: Expect) -> Value {
    let specs = String::from_iter(specs.iter().map(|(name, spec)| format!("{name}: {spec}\n")));
    let folder = Folder::with_subject(&parse(SUBJECT)).with_tests("IntegrationTest", &specs);
    let program =
        folder.test("subject.yaml suite.yaml --no-workloads --json report.json --record runs");
    check(program.args(arguments), expected);
    folder.json("report.json")
}

#[test]
fn each_effect_hits_each_server_and_the_configurator_recovers() {
    let mut specs = Vec::new();
    for (target, verb) in [
        ("kubernetes", "apply"),
        ("configstore", "update"),
        ("secretstore", "create"),
    ] {
        let timeout = if target == "kubernetes" { 504 } else { 0 };
        for (effect, status) in [
            ("conflict", 409),
            ("throttle", 429),
            ("error", 500),
            ("timeout", timeout),
            ("lost-answer", 0),
        ] {
            let fault = format!(
                "target: {target}, match: {{verb: {verb}, name: '*w'}}, do: {effect}, times: 2"
            );
            specs.push((
                format!("{target}-{effect}"),
                spec(&fault, &requests_with_status(status, 2)),
            ));
        }
        specs.push((
            format!("{target}-restart"),
            spec(
                &format!("target: {target}, match: {{verb: {verb}}}, do: restart-host"),
                "",
            ),
        ));
    }
    let watches = "{function: RequestsMade, params: {configurator: subject, verb: watch, operator: '>=', value: 1}}";
    specs.push((
        "watch-cut".into(),
        spec("match: {kind: Widget}, do: watch-cut, times: 2", watches),
    ));
    specs.push(("restart".into(), spec("do: restart-host", "")));
    let report = check_all(
        &specs,
        "--allow-faults",
        expect![[r#"
        ✓ configstore-conflict TIME
        ✓ configstore-error TIME
        ✓ configstore-lost-answer TIME
        ✓ configstore-restart TIME
        ✓ configstore-throttle TIME
        ✓ configstore-timeout TIME
        ✓ kubernetes-conflict TIME
        ✓ kubernetes-error TIME
        ✓ kubernetes-lost-answer TIME
        ✓ kubernetes-restart TIME
        ✓ kubernetes-throttle TIME
        ✓ kubernetes-timeout TIME
        ✓ restart TIME
        ✓ secretstore-conflict TIME
        ✓ secretstore-error TIME
        ✓ secretstore-lost-answer TIME
        ✓ secretstore-restart TIME
        ✓ secretstore-throttle TIME
        ✓ secretstore-timeout TIME
        ✓ watch-cut TIME
        20 passed
        exit status: 0
    "#]],
    );
    for test in report.as_array().unwrap() {
        let hits = if text(test, "/name").ends_with("restart") {
            1
        } else {
            2
        };
        assert_eq!(
            test["status"]["faults"],
            json!([{"step": "inject", "configurator": "subject", "hits": hits}]),
            "{test:#}"
        );
    }
}

/// Returns the spec of a test in which the subject reads a deleted ConfigMap: first from a stale response, then from the server.
/// `operator` compares the number of reads in each step with 1.
pub fn stale_read(operator: &str) -> String {
    let touch = |n: u32| format!("{{$Widget, metadata: {{name: w}}, spec: {{'n': {n}}}}}");
    let read = |status| {
        format!(
            "{{allOf: [{{function: RequestsMade, params: {{configurator: subject, verb: get, status: {status}, operator: '{operator}', value: 1}}}}]}}"
        )
    };
    format!(
        "{{steps: [
          {{name: present, resource: {{manifest: {}}}, expectations: {}}},
          {{name: source, resource: {{action: Delete, manifest: {{$Map, metadata: {{name: source}}}}}}}},
          {{name: stale, fault: {{configurators: [subject], do: stale-read}}, resource: {{manifest: {}}}, expectations: {}}},
          {{name: fresh, resource: {{manifest: {}}}, expectations: {}}}]}}",
        touch(1), read(200), touch(2), read(200), touch(3), read(404)
    )
}

#[test]
fn a_stale_read_repeats_the_previous_response() {
    check_all(
        &[("stale".into(), stale_read("=="))],
        "--allow-faults",
        expect![[r#"
        ✓ stale TIME
        1 passed
        exit status: 0
    "#]],
    );
}

#[test]
fn a_creation_is_matched_by_the_name_in_its_body_and_by_its_namespace() {
    let mut subject = parse(SUBJECT);
    subject["spec"]["parameters"]["root"]["requests"][3] = parse(
        "{name: copy, kubernetes: {verb: create, plural: configmaps, kind: ConfigMap, namespace: shop, name: w, body: {$Map, metadata: {name: w}}}}",
    );
    let specs = ["shop", "other"].map(|namespace| {
        let fault = format!("match: {{verb: create, namespace: {namespace}, name: w}}, do: error");
        format!("{namespace}: {}\n", spec(&fault, ""))
    });
    let folder = Folder::with_subject(&subject).with_tests("IntegrationTest", &specs.concat());
    check(
        folder.test("subject.yaml suite.yaml --no-workloads --allow-faults --record runs"),
        expect![[r#"
            ? other TIME
              Inconclusive: inject: the fault has hit no request; check its `configurators`, `match` and `after`
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_other
            ✓ shop TIME
            1 passed, 1 inconclusive
            exit status: 4
        "#]],
    );
}

/// A suite that injects each effect into the requests for a local HTTP endpoint.
pub struct HttpFaults {
    /// The endpoint's host and port.
    pub host: String,
    folder: Folder,
}

impl HttpFaults {
    pub fn new() -> Self {
        let url = endpoint::serve_raw(|_| {
            Some(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n".to_vec())
        });
        let host = url.trim_start_matches("http://").to_owned();
        let mut subject = parse(SUBJECT);
        subject["spec"]["parameters"]["root"]["requests"][0] =
            json!({"name": "call", "http": {"method": "PUT", "url": url}});
        subject["spec"]["capabilities"]["http"] = json!([{"hosts": [host], "methods": ["PUT"]}]);
        let effects = [
            ("conflict", 409),
            ("error", 500),
            ("lost-answer", 0),
            ("throttle", 429),
            ("timeout", 0),
        ];
        let specs = effects.map(|(effect, status)| {
            let fault = format!("target: http, match: {{verb: PUT}}, do: {effect}");
            format!(
                "{effect}: {}\n",
                spec(&fault, &requests_with_status(status, 1))
            )
        });
        let folder = Folder::with_subject(&subject).with_tests("IntegrationTest", &specs.concat());
        Self { host, folder }
    }

    /// Runs the suite on the backend that `select_backend` selects.
    pub fn check(&self, select_backend: impl FnOnce(Program) -> Program) {
        check(
            select_backend(self.folder.test(". --allow-faults")),
            expect![[r#"
                ✓ conflict TIME
                ✓ error TIME
                ✓ lost-answer TIME
                ✓ throttle TIME
                ✓ timeout TIME
                5 passed
                exit status: 0
            "#]],
        );
    }
}

#[test]
fn faults_hit_the_requests_of_an_http_endpoint() {
    let http = HttpFaults::new();
    http.check(|program| {
        program
            .args("--no-workloads --internal-host")
            .arg(&http.host)
    });
}

#[test]
fn a_fault_that_is_not_allowed_or_hits_nothing_never_passes() {
    let self_targeting =
        "{steps: [{name: inject, fault: {configurators: [integration-test], do: error}}]}";
    let specs = [
        (
            "after-the-last",
            spec("match: {verb: apply}, do: error, after: 1", ""),
        ),
        (
            "for-a-while",
            spec("do: error, times: 0, durationSeconds: 20", ""),
        ),
        ("for-good", spec("do: error, times: 0", "")),
        (
            "other-configurator",
            spec("do: error, times: 0", "").replace("[subject]", "[other]"),
        ),
        ("own-requests", self_targeting.to_owned()),
    ];
    let specs = specs.map(|(name, spec)| (name.to_owned(), spec));
    check_all(
        &specs,
        "--allow-faults",
        expect![[r#"
        ? after-the-last TIME
          Inconclusive: inject: the fault has hit no request; check its `configurators`, `match` and `after`
          repeat it with --seed 1
          replay it with: configurator replay runs/shop_after-the-last
        ✓ for-a-while TIME
        ✗ for-good TIME
          Failed: create: ResourceExists: ConfigMap w does not exist
          repeat it with --seed 1
          replay it with: configurator replay runs/shop_for-good
        ? other-configurator TIME
          Inconclusive: inject: the fault has hit no request; check its `configurators`, `match` and `after`
          repeat it with --seed 1
          replay it with: configurator replay runs/shop_other-configurator
        ! own-requests TIME
          Error: inject: a test cannot inject faults into its own requests
          repeat it with --seed 1
          replay it with: configurator replay runs/shop_own-requests
        1 passed, 2 inconclusive, 1 error, 1 failed
        exit status: 1
    "#]],
    );
    check_all(
        &specs,
        "--filter for-good",
        expect![[r#"
        ! for-good TIME
          Error: the test injects faults; run it with --allow-faults
        0 passed, 1 error
        exit status: 3
    "#]],
    );
}

/// Returns a scene whose injected faults persist across restarts of the host.
async fn scene(mode: FaultMode) -> Scene {
    let support = OnceLock::new();
    let scene = Scene::customized(
        INTEGRATION_TEST,
        Arc::new(move |builder, client| {
            let clock = Arc::new(VirtualClock::starting_at(Default::default()));
            support
                .get_or_init(|| TestSupport::new(client, clock, mode.clone()))
                .configure(builder, |sinks| sinks)
        }),
    );
    let scene = scene.await;
    scene.apply("{$Map, metadata: {name: source}}").await;
    scene.apply(SUBJECT).await;
    scene.world.settled(&["subject"]).await.unwrap();
    scene
}

#[tokio::test(start_paused = true)]
async fn a_fault_lasts_while_its_test_runs_and_expires_after_a_cancellation() {
    let spec = "steps: [{name: inject, fault: {configurators: [subject], match: {verb: apply}, do: conflict, times: 0}, waitSeconds: 500}]";
    let scene = scene(FaultMode::Embedded).await.start(spec).await;
    scene.sleep_until(100).await;
    scene.apply("{$Widget, metadata: {name: during}}").await;
    scene.sleep_until(120).await;
    assert_eq!(scene.list("{$Map}").await.len(), 1);
    scene.tests.command("t", "Cancel", json!({})).await.unwrap();
    assert_eq!(scene.end().await["phase"], "Aborted");
    scene.sleep_until(155).await;
    scene.apply("{$Widget, metadata: {name: after}}").await;
    scene.sleep_until(156).await;
    assert!(
        scene
            .list("{$Map}")
            .await
            .iter()
            .any(|copy| copy["metadata"]["name"] == "after")
    );
}

#[tokio::test(start_paused = true)]
async fn a_fault_ends_while_its_test_is_paused_and_returns_at_once_when_it_resumes() {
    let spec = "steps: [{name: inject, fault: {configurators: [subject], match: {verb: apply}, do: conflict, times: 0}, waitSeconds: 500}]";
    let scene = scene(FaultMode::Embedded).await.start(spec).await;
    let signal = |name| {
        scene
            .tests
            .command("t", "Signal", json!({"signal": {"name": name}}))
    };
    scene.sleep_until(1).await;
    signal("pause").await.unwrap();
    scene.sleep_until(100).await;
    scene.apply("{$Widget, metadata: {name: before}}").await;
    scene.sleep_until(101).await;
    signal("resume").await.unwrap();
    scene.sleep_until(103).await;
    scene.apply("{$Widget, metadata: {name: after}}").await;
    scene.sleep_until(104).await;
    let maps = scene.list("{$Map}").await;
    let names = Vec::from_iter(maps.iter().map(|map| text(map, "/metadata/name")));
    assert_eq!(names, ["before", "source"]);
}

#[tokio::test(start_paused = true)]
async fn a_fault_that_the_backend_cannot_inject_is_an_error() {
    let mut lines = String::new();
    for (mode, effect) in [
        (FaultMode::Forbidden, "error"),
        (FaultMode::Proxy, "error"),
        (FaultMode::Embedded, "restart-host"),
    ] {
        let spec =
            format!("steps: [{{name: inject, fault: {{configurators: [subject], do: {effect}}}}}]");
        let status = scene(mode).await.start(&spec).await.end().await;
        lines += &format!(
            "{} {}\n",
            text(&status, "/verdict"),
            text(&status, "/message")
        );
    }
    expect![[r#"
        Error inject: this host has no extension "faults": it has measurements; start the host with --allow-faults
        Error inject: this Kubernetes API injects no faults; connect the host through `configurator proxy`
        Error inject: restart-host needs a host that `configurator test` has started; run the test with --on virtual or --on embedded
    "#]].assert_eq(&lines);
}

#[tokio::test(start_paused = true)]
async fn a_namespaced_test_injects_faults_only_with_a_rule_and_in_its_namespace() {
    let mut lines = String::new();
    let all = json!([{"extensions": ["faults"], "targets": ["*"], "verbs": ["*"]}]);
    for (rules, target) in [
        (json!([]), "default/own"),
        (all.clone(), "default/own"),
        (all.clone(), "other/far"),
        (all, "subject"),
    ] {
        let scene = scene(FaultMode::Embedded).await;
        scene
            .use_namespaced_controller(|configurator| {
                configurator["spec"]["capabilities"]["extension"] = rules
            })
            .await;
        let spec =
            format!("steps: [{{name: inject, fault: {{configurators: [{target}], do: error}}}}]");
        let status = scene.start(&spec).await.end().await;
        lines += &format!(
            "{target}: {} {}\n",
            text(&status, "/verdict"),
            text(&status, "/message")
        );
    }
    expect![[r#"
        default/own: Error inject: spec.capabilities has no rule that allows extension: {extensions: ["faults"], targets: ["default/own"], verbs: ["inject"]}
        default/own: Inconclusive inject: the fault has hit no request; check its `configurators`, `match` and `after`
        other/far: Error inject: a test in the namespace default can name only Configurators and objects of that namespace
        subject: Error inject: a test in the namespace default can name only Configurators and objects of that namespace
    "#]].assert_eq(&lines);
}

#[tokio::test(start_paused = true)]
async fn a_fault_needs_a_capability_in_the_policy_of_its_namespace() {
    let mut lines = String::new();
    let all = json!([{"extensions": ["faults"], "targets": ["*"], "verbs": ["*"]}]);
    for granted in [json!([]), all.clone()] {
        let scene = scene(FaultMode::Embedded).await;
        let kubernetes = json!([{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch", "create", "apply", "replace", "patch", "delete"]}]);
        let policy = json!({
            "apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy", "metadata": {"name": "all"},
            "spec": {"namespaceSelector": {}, "capabilities": {"kubernetes": kubernetes, "extension": granted}},
        });
        scene.world.apply(&policy).await.unwrap();
        scene
            .use_namespaced_controller(|configurator| {
                configurator["spec"]["capabilities"]["extension"] = all.clone();
            })
            .await;
        let spec = "steps: [{name: inject, fault: {configurators: [default/own], do: error}}]";
        let status = scene.start(spec).await.end().await;
        lines += &format!(
            "{} {}\n",
            text(&status, "/verdict"),
            text(&status, "/message")
        );
    }
    expect![[r#"
        Error inject: the ConfiguratorPolicy all has no rule that allows extension: {extensions: ["faults"], targets: ["default/own"], verbs: ["inject"]}
        Inconclusive inject: the fault has hit no request; check its `configurators`, `match` and `after`
    "#]].assert_eq(&lines);
}

#[test]
fn the_search_finds_the_one_fault_that_a_handler_does_not_survive() {
    let specs = r#"
copies:
  steps:
    - {name: create, resource: {manifest: {$Widget, metadata: {name: w}}}, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: w}}]}}
"#;
    let arguments = "subject.yaml suite.yaml --no-workloads --explore --tries";
    let folder = Folder::with_subject(&parse(SUBJECT)).with_tests("IntegrationTest", specs);
    check(
        folder.test(&format!("{arguments} 10")),
        expect![[r#"
        ✓ copies survives 9 fault combinations; 1 more gave no verdict (seed 1)
        exit status: 0
    "#]],
    );
    // This handler catches an error of the config store, and then copies nothing.
    let mut subject = parse(SUBJECT);
    let root = subject["spec"]["parameters"]["root"]["requests"]
        .as_array_mut()
        .unwrap();
    let copy = root.pop().unwrap();
    root[0]["onError"] = json!("catch");
    root.pop();
    subject["spec"]["parameters"]["copy"] = json!({"requests": [copy], "ifError": {}});
    subject["spec"]["chain"]["phases"] =
        json!([{"name": "root"}, {"name": "copy", "handler": "root"}]);
    let folder = Folder::with_subject(&subject).with_tests("IntegrationTest", specs);
    // The search first tries four single faults. They are harmless, so the search must minimize a longer list of faults.
    let printed = masked_output(folder.test(&format!("{arguments} 8")));
    expect![[r#"
        ✗ copies fails in 3 of 3 replays with these faults, and passes if any one of them is removed
            conflict at request 1 of subject: configstore update
          Failed: create: ResourceExists: ConfigMap w does not exist
          reproduce it with: configurator test subject.yaml suite.yaml ./copies.faults.yaml --selector explored=true --allow-faults --seed 1 --no-workloads --modules MODULES
        exit status: 1
    "#]]
    .assert_eq(&printed);
    let command = printed
        .lines()
        .find_map(|line| line.split_once("reproduce it with: configurator "))
        .unwrap()
        .1;
    let modules = configurator_tests::guests::folder().unwrap();
    check(
        folder.program(&command.replace("MODULES", &modules.to_string_lossy())),
        expect![[r#"
        ✗ copies TIME
          Failed: create: ResourceExists: ConfigMap w does not exist
          repeat it with --seed 1
          replay it with: configurator replay CACHE/recordings/shop_copies
        0 passed, 1 failed
        exit status: 1
    "#]],
    );
}

#[tokio::test(start_paused = true)]
async fn a_fault_expires_when_its_test_stops_without_a_teardown() {
    let spec = "steps: [{name: inject, fault: {configurators: [subject], match: {verb: apply}, do: conflict, times: 0}, waitSeconds: 500}]";
    let scene = scene(FaultMode::Embedded).await.start(spec).await;
    scene.sleep_until(10).await;
    // Suspend the test's controller to simulate a crash. The subject keeps running.
    scene
        .patch("{apiVersion: configurator.dev/v1alpha1, kind: ClusterConfigurator, metadata: {name: integration-test}, spec: {suspend: true}}")
        .await;
    for (second, name, is_copied) in [(12, "during", false), (80, "after", true)] {
        scene.sleep_until(second).await;
        scene
            .apply(&format!("{{$Widget, metadata: {{name: {name}}}}}"))
            .await;
        scene.sleep_until(second + 1).await;
        let maps = scene.list("{$Map}").await;
        let mut names = maps.iter().map(|map| text(map, "/metadata/name"));
        assert_eq!(names.any(|copy| copy == name), is_copied, "{name}");
    }
}
