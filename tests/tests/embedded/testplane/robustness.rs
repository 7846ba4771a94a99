//! Kills, outages, clock jumps, bad endpoints and long tests.

use std::collections::HashSet;
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::fault::FaultKind;
use configurator_core::time::Timestamp;
use configurator_host::internal::testplane::INTEGRATION_TEST;
use configurator_tasks::clock::{Clock, VirtualClock};
use configurator_tests::endpoint;
use expect_test::expect;
use kube::Client;
use kube::client::Body;
use serde_json::Value;
use tokio::sync::Notify;
use tokio::time::sleep;

use crate::testplane::program::{Folder, check};
use crate::testplane::scene::Scene;

const MIN_KILLS: usize = 200;
const STEPS: usize = 1_000;

/// Stops a host after each new state that it stores. A restarted host stores some states again, and these repeats do not stop it.
#[derive(Default)]
struct Killer {
    stored: Notify,
    /// The round and the text of each state, without its seal, times and counters.
    seen: Mutex<HashSet<(Option<u64>, String)>>,
}

impl Killer {
    async fn forward(
        self: Arc<Self>,
        api: Client,
        request: http::Request<Body>,
    ) -> kube::Result<http::Response<Body>> {
        let url = request.uri().to_string();
        let is_state = url.contains("/integrationtests/t/status") && url.contains("%2Fstate");
        let body = request.body().try_clone().unwrap().collect_bytes().await?;
        let response = api.send(request).await;
        let is_stored = response
            .as_ref()
            .is_ok_and(|response| response.status().is_success());
        if is_state && is_stored && self.is_new(&serde_json::from_slice(&body).unwrap()) {
            self.stored.notify_one();
            std::future::pending::<()>().await;
        }
        response
    }

    fn is_new(&self, test: &Value) -> bool {
        let memento = test["status"]["memento"].as_str().unwrap_or_default();
        let state = memento.chars().skip_while(|c| *c != '{');
        let state = state.filter(|c| !c.is_ascii_digit()).collect();
        let round = memento.split(r#""totalRounds":"#).last();
        let round = round.and_then(|remainder| remainder.split(',').next()?.parse().ok());
        self.seen.lock().unwrap().insert((round, state))
    }
}

#[tokio::test(start_paused = true)]
async fn a_test_passes_and_cleans_up_although_its_host_is_killed_at_every_stored_state() {
    let spec = r#"
steps:
  - {name: create, resource: {action: Create, manifest: {$Map, metadata: {name: a}}}, waitSeconds: 1}
  - {name: patch, resource: {action: Patch, manifest: {$Map, metadata: {name: a}, data: {size: "1"}}}, outputs: {size: data.size}}
  - {name: replace, resource: {action: Replace, manifest: {$Map, metadata: {name: a}}}}
  - {name: apply, resource: {manifest: {$Map, metadata: {name: "b-${steps.patch.size}"}}}, expectations: {holdsSeconds: 1, allOf: [{function: ResourceExists}]}}
finally: [{name: delete, resource: {action: Delete, manifest: {$Map, metadata: {name: a}}}}]
repeat: {count: ROUNDS}
cleanup: {policy: Always}
"#;
    let (rounds, min_kills) = configurator_tiers::cases(("2", 15), ("23", MIN_KILLS));
    let spec = &spec.replace("ROUNDS", rounds);
    let killer = Arc::new(Killer::default());
    let shared = killer.clone();
    let scene = Scene::customized(
        INTEGRATION_TEST,
        Arc::new(move |builder, api| {
            let killer = shared.clone();
            builder.client(Client::new(
                tower::service_fn(move |request| killer.clone().forward(api.clone(), request)),
                "default",
            ))
        }),
    );
    let (mut scene, mut kills) = (scene.await.start(spec).await, 0);
    while scene.status().await["verdict"].is_null() {
        tokio::time::timeout(Duration::from_secs(600), killer.stored.notified())
            .await
            .unwrap();
        (scene, kills) = (scene.restart(1).await, kills + 1);
        assert!(
            kills < 2 * MIN_KILLS,
            "the test did not finish: {:#}",
            scene.status().await
        );
    }
    println!("{kills} kills");
    assert!(kills >= min_kills, "only {kills} kills");
    assert_eq!(scene.status().await["message"], "all steps passed");
    assert!(scene.list("{$Map}").await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn an_outage_of_an_hour_in_each_stage_uses_up_no_deadline() {
    let spec = r#"
steps:
  - name: a
    resource: {manifest: {$Widget, metadata: {name: w, finalizers: [example.org/a]}, spec: {size: 1}}}
    waitSeconds: 10
    readyCondition: {allOf: [{function: FieldExists, params: {path: status.ready}}]}
    expectations: {allOf: [{function: FieldExists, params: {path: status.done}}]}
    outputs: {address: status.address}
    timeoutSeconds: 200
cleanup: {policy: Always, timeoutSeconds: 60}
"#;
    let scene = Scene::integration().await;
    scene
        .apply("{$Widget, metadata: {name: w}, status: {observedGeneration: 0}}")
        .await;
    scene.traffic().fault = Some((FaultKind::ApiServerUnavailable, 0));
    let scene = scene.start(spec).await;
    let mut stages = String::new();
    for progress in [
        "{}",
        "{}",
        "{observedGeneration: 99}",
        "{ready: true}",
        "{done: true}",
        "{address: here}",
    ] {
        sleep(Duration::from_secs(3_600)).await;
        assert!(
            scene.traffic().fault.take().unwrap().1 > 0,
            "no request hit the outage before {progress}"
        );
        scene
            .patch(&format!(
                "{{$Widget, metadata: {{name: w}}, status: {progress}}}"
            ))
            .await;
        let before = scene.status().await["steps"][0].clone();
        while scene.status().await["steps"][0] == before {
            sleep(Duration::from_millis(100)).await;
        }
        let step = scene.status().await["steps"][0].clone();
        stages += &format!("{} {}\n", step["state"], step["message"]);
        scene.traffic().fault = Some((FaultKind::ApiServerUnavailable, 0));
    }
    expect![[r#"
        "Running" null
        "Running" "Widget w has not converged: observedGeneration is 0, generation 2"
        "Running" "FieldExists: Widget w: status.ready is absent, expected a value"
        "Running" "FieldExists: Widget w: status.done is absent, expected a value"
        "Running" "output address: status.address is absent"
        "Succeeded" null
    "#]]
    .assert_eq(&stages);
    scene.traffic().fault = None;
    assert_eq!(scene.status().await["message"], "all steps passed");
}

#[tokio::test(start_paused = true)]
async fn an_outage_of_an_hour_after_the_steps_uses_up_no_deadline() {
    let spec = r#"
steps: [{name: a, resource: {manifest: {$Widget, metadata: {name: w, finalizers: [example.org/a]}}}}]
expectations: {allOf: [{function: FieldExists, params: {path: status.done}}]}
finally: [{name: last, expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: go}}]}}]
cleanup: {policy: Always}
"#;
    let scene = Scene::integration().await.start(spec).await;
    scene.until("/finalExpectations/state", "Running").await;
    scene.outage().await;
    scene
        .patch("{$Widget, metadata: {name: w}, status: {done: true}}")
        .await;
    scene.until("/finally/0/state", "Running").await;
    scene.outage().await;
    scene.apply("{$Map, metadata: {name: go}}").await;
    scene.until("/finally/0/state", "Succeeded").await;
    scene.outage().await;
    scene
        .patch("{$Widget, metadata: {name: w, finalizers: null}}")
        .await;
    scene.until("/verdict", "Passed").await;
}

/// A clock that a test can set forward and back.
#[derive(Clone)]
struct JumpingClock {
    steady: VirtualClock,
    offset: Arc<AtomicI64>,
}

#[async_trait]
impl Clock for JumpingClock {
    fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.steady.now().as_millis() + self.offset.load(Ordering::Relaxed))
    }

    async fn sleep(&self, span: Duration) {
        self.steady.sleep(span).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_clock_jump_ends_neither_a_hold_nor_a_deadline() {
    for hours in [1, -1] {
        let steady = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse().unwrap());
        let clock = JumpingClock {
            steady,
            offset: Arc::default(),
        };
        let offset = clock.offset.clone();
        let scene = Scene::customized(
            INTEGRATION_TEST,
            Arc::new(move |builder, _| builder.clock(clock.clone())),
        );
        let spec = "steps: [{name: a, timeoutSeconds: 90, expectations: {holdsSeconds: 60, allOf: [{function: ResourceNotExists, resource: {$Map, name: a}}]}}]";
        let scene = scene.await.start(spec).await;
        scene.sleep_until(10).await;
        offset.store(hours * 3_600_000, Ordering::Relaxed);
        scene.sleep_until(50).await;
        assert_eq!(scene.status().await["phase"], "Running");
        let status = scene.end().await;
        assert_eq!(
            (
                &status["verdict"],
                &status["roundHistory"][0]["durationSeconds"]
            ),
            (&"Passed".into(), &60.into())
        );
    }
}

#[test]
fn a_webhook_that_hangs_or_returns_html_or_ten_megabytes_is_an_error() {
    let url = endpoint::serve_raw(|path| {
        let body = match path {
            "/html" => "<html>It works!</html>".to_owned(),
            "/large" => format!("{{\"passed\": true}}{}", " ".repeat(10 << 20)),
            _ => return None,
        };
        Some(
            format!(
                "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            )
            .into_bytes(),
        )
    });
    let spec = |path| {
        format!(
            "{path}: {{expectations: {{timeoutSeconds: 1, allOf: [{{function: Ask, webhook: '{url}/{path}'}}]}}}}\n"
        )
    };
    let folder = Folder::new().with_tests(
        "IntegrationTest",
        &["hang", "html", "large"].map(spec).concat(),
    );
    let host = url.trim_start_matches("http://");
    let program = folder
        .test("suite.yaml --no-workloads --on embedded --record runs --json report.json")
        .arg("--internal-host")
        .arg(host);
    expect![[r#"
        ! hang TIME
          Error: expectations: Ask: POST http://HOST: no response within TIME
          replay it with: configurator replay runs/shop_hang
        ! html TIME
          Error: expectations: Ask: the webhook's response is not {passed, message} in JSON: expected value at line 1 column 1
          replay it with: configurator replay runs/shop_html
        ! large TIME
          Error: expectations: the response of HOST has more than 4194304 bytes
          replay it with: configurator replay runs/shop_large
        0 passed, 3 errors
        exit status: 3
    "#]]
    .assert_eq(&crate::testplane::program::masked_output(program).replace(host, "HOST"));
    assert!(
        folder
            .read("report.json")
            .contains("no response within 10s")
    );
}

#[test]
fn a_test_can_have_a_thousand_steps_and_a_matrix_has_a_limit() {
    let step = |number: usize| match number % 2 {
        0 => format!(
            "{{name: s{number}, resource: {{manifest: {{$Map, metadata: {{name: a}}, data: {{'n': '{number}'}}}}}}}}"
        ),
        remainder => format!(
            "{{name: s{number}, expectations: {{allOf: [{{function: FieldEquals, params: {{path: data.n, value: '{}'}}, resource: {{$Map, name: a}}}}]}}}}",
            number - remainder
        ),
    };
    let steps = |count| Vec::from_iter((0..count).map(step)).join(", ");
    let values = format!("{:?}", Vec::from_iter(0..100));
    let specs = format!(
        "long: {{steps: [{}]}}\nmatrix: {{steps: [{}], matrix: {{a: {values}, b: {values}}}}}\ntoo-long: {{steps: [{}]}}",
        steps(STEPS),
        steps(1),
        steps(STEPS + 1)
    );
    let folder = Folder::new().with_tests("IntegrationTest", &specs);
    check(
        folder.test("suite.yaml --no-workloads --json report.json"),
        expect![[r#"
            ✓ long TIME
            ! matrix TIME
              Error: the matrix has 10000 combinations; it must have 1 to 256
              repeat it with --seed 1
              replay it with: configurator replay CACHE/recordings/shop_matrix
            ! too-long TIME
              Error: IntegrationTest.infra.testplane.io "too-long" is invalid: [spec.steps: Too many: 1001: must have at most 1000 items, <nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation]
            1 passed, 2 errors
            exit status: 3
        "#]],
    );
    assert_eq!(
        folder.json("report.json")[0]["status"]["roundHistory"][0]["succeededSteps"],
        STEPS
    );
}
