//! The measurements of a load. They are exact in virtual time.

use std::sync::Arc;

use configurator_host::internal::testplane::LOAD_TEST;
use configurator_host::testplane::{FaultMode, TestSupport};
use configurator_tasks::clock::VirtualClock;
use expect_test::expect;
use serde_json::{Value, json};

use crate::testplane::program::{Folder, SUBJECT, check};
use crate::testplane::scene::{Scene, parse};

/// Marks each Widget as ready two seconds after it appears.
const SLOW_SUBJECT: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: subject}
spec:
  watch: {$Widget}
  module: {file: scripted.wasm}
  machine:
    state: {in: ConfigStore}
    phases:
      - name: Working
        handler: root
        onDone: Done
        parameters:
          scripts:
            - {wait: {afterMs: 2000}}
            - requests: [{name: ready, kubernetes: {verb: patch, group: example.org, plural: widgets, kind: Widget, namespace: shop, name: "{name}", body: {status: {ready: true}}}}]
      - {name: Done, terminal: true}
  capabilities:
    kubernetes: [{apiGroups: [example.org], resources: [widgets], namespaces: ["*"], verbs: [patch]}]
"#;

/// Returns a folder with one LoadTest of Widgets for each entry of `loads`, a YAML map from test name to load.
fn folder(subject: &str, loads: &str) -> Folder {
    let spec = |(name, load): (&String, &Value)| {
        let mut full_load = parse(
            "{manifest: {$Widget, metadata: {name: w}, spec: {revision: '${load.revision}'}}, configurators: [subject]}",
        );
        json_patch::merge(&mut full_load, load);
        let target = parse("{resource: {selector: {apiVersion: v1, kind: Namespace, name: shop}}}");
        (name.clone(), json!({"target": target, "load": full_load}))
    };
    let specs = Value::from_iter(parse(loads).as_object().unwrap().iter().map(spec));
    Folder::with_subject(&parse(subject)).with_tests("LoadTest", &specs.to_string())
}

const ARGUMENTS: &str = "subject.yaml suite.yaml --no-workloads --json report.json";

#[test]
fn the_latency_throughput_and_requests_of_the_controller_are_measured() {
    let loads = r#"
steps:
  readyWhen: object.status.ready
  stages: [{qps: 2, seconds: 10}, {qps: 4, seconds: 5}]
  thresholds: [{metric: latencyMillis.p99, min: 2000, max: 2000}, {metric: requestsPerObject, max: 4}]
"#;
    let folder = folder(SLOW_SUBJECT, loads);
    check(
        folder.test(ARGUMENTS).args("--html report.html"),
        expect![[r#"
            ✓ steps TIME
              40 samples, latency p50 2000 ms, p99 2000 ms, max 2000 ms
            1 passed
            exit status: 0
        "#]],
    );
    let mut measurements = folder.json("report.json")[0]["status"]["measurements"].take();
    let fields = measurements.as_object_mut().unwrap();
    assert!(fields.remove("cpuSeconds").unwrap().as_f64() > Some(0.0));
    assert!(fields.remove("memoryBytes").unwrap().as_u64() > Some(1 << 20));
    let series = fields.remove("series").unwrap();
    let series = series
        .as_array()
        .unwrap()
        .iter()
        .map(|point| json!([point["second"], point["throughput"]]));
    fields.insert("series".to_owned(), series.collect());
    expect![[r#"
        errorPercent: 0.0
        lagMillis: {"max":0.0,"p50":0.0,"p90":0.0,"p95":0.0,"p99":0.0}
        latencyMillis: {"max":2000.0,"p50":2000.0,"p90":2000.0,"p95":2000.0,"p99":2000.0}
        queueDepth: 0
        requests: [{"count":80,"perObject":2.0,"resource":"widgets","status":200,"target":"kubernetes","verb":"get"},{"count":40,"perObject":1.0,"resource":"widgets","status":200,"target":"kubernetes","verb":"patch"}]
        requestsPerObject: 3.0
        responseMillis: {"max":2000.0,"p50":2000.0,"p90":2000.0,"p95":2000.0,"p99":2000.0}
        samples: 40
        series: [[5,1.2],[10,2.0],[15,3.2],[20,1.6]]
        throughput: {"max":3.2,"p50":2.0,"p90":3.2,"p95":3.2,"p99":3.2}
    "#]].assert_eq(&String::from_iter(
        fields
            .iter()
            .map(|(name, value)| format!("{name}: {value}\n")),
    ));
    assert_eq!(
        folder
            .read("report.html")
            .matches("<polyline fill=\"none\" opacity=\"1\" stroke=\"#2F81F7\"")
            .count(),
        5
    );
}

#[test]
fn a_load_without_enough_data_is_inconclusive_and_a_slow_or_stuck_controller_fails() {
    let loads = r#"
few-samples: {readyWhen: object.status.ready, stages: [{qps: 1, seconds: 3}]}
misspelt-configurator: {stages: [{qps: 1, seconds: 1}], minSamples: 1, configurators: [subjetc], thresholds: [{metric: errorPercent, max: 1}]}
misspelt-metric: {stages: [{qps: 1, seconds: 1}], thresholds: [{metric: latency.p99, max: 1}]}
never-ready: {readyWhen: has(object.status.other), stages: [{qps: 1, seconds: 3}], settleSeconds: 5}
no-ready-object: {readyWhen: object.status.ready, stages: [{qps: 5, seconds: 1}], objects: 2}
no-window: {stages: [{qps: 1, seconds: 1}], minSamples: 1, thresholds: [{metric: throughput.p50, min: 1}]}
too-fast: {stages: [{qps: 80, seconds: 1}], maxLagMillis: 5}
too-little: {stages: [{qps: 1, seconds: 10}], minSamples: 1, thresholds: [{metric: throughput.p50, min: 100}]}
too-slow: {readyWhen: object.status.ready, stages: [{qps: 1, seconds: 1}], minSamples: 1, thresholds: [{metric: latencyMillis.max, max: 1000}]}
"#;
    let folder = folder(SLOW_SUBJECT, loads);
    check(
        folder.test(ARGUMENTS).args("--record runs"),
        expect![[r#"
            ? few-samples TIME
              Inconclusive: there are 3 samples, expected at least 20; lengthen the load, or lower load.minSamples
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_few-samples
              3 samples, latency p50 2000 ms, p99 2000 ms, max 2000 ms
            ? misspelt-configurator TIME
              Inconclusive: errorPercent has no measurements; check load.configurators and load.stages, or remove the threshold
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_misspelt-configurator
              1 samples, latency p50 0 ms, p99 0 ms, max 0 ms
            ! misspelt-metric TIME
              Error: load: unknown metric "latency.p99"; docs/how-to/load-testing.md lists the metrics
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_misspelt-metric
            ✗ never-ready TIME
              Failed: 3 objects, such as w-0, are not ready 5 s after the last stage
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_never-ready
            ? no-ready-object TIME
              Inconclusive: 3 writes found no ready object; raise load.objects
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_no-ready-object
              2 samples, latency p50 2000 ms, p99 2000 ms, max 2000 ms
            ? no-window TIME
              Inconclusive: throughput.p50 has no measurements; check load.configurators and load.stages, or remove the threshold
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_no-window
              1 samples, latency p50 0 ms, p99 0 ms, max 0 ms
            ? too-fast TIME
              Inconclusive: writes began 17 ms late (p99); lower the rate
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_too-fast
              80 samples, latency p50 0 ms, p99 0 ms, max 0 ms
            ✗ too-little TIME
              Failed: throughput.p50 is 1, expected at least 100
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_too-little
              10 samples, latency p50 0 ms, p99 0 ms, max 0 ms
            ✗ too-slow TIME
              Failed: latencyMillis.max is 2000, expected at most 1000
              repeat it with --seed 1
              replay it with: configurator replay runs/shop_too-slow
              1 samples, latency p50 2000 ms, p99 2000 ms, max 2000 ms
            0 passed, 5 inconclusive, 1 error, 3 failed
            exit status: 1
        "#]],
    );
    let output = folder
        .test(ARGUMENTS)
        .args("--filter too-slow")
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(4));
}

#[test]
fn a_load_updates_or_replaces_objects_once_it_has_created_all() {
    let loads = r#"
churn: {stages: [{qps: 5, seconds: 5}], objects: 5, churnPercent: 50}
poisson-ramp: {stages: [{qps: 0, toQps: 10, seconds: 10}], arrivals: Poisson, objects: 20}
"#;
    let folder = folder(SUBJECT, loads);
    check(
        folder.test(ARGUMENTS).args("--record runs"),
        expect![[r#"
            ✓ churn TIME
              25 samples, latency p50 0 ms, p99 0 ms, max 0 ms
            ✓ poisson-ramp TIME
              52 samples, latency p50 0 ms, p99 0 ms, max 0 ms
            2 passed
            exit status: 0
        "#]],
    );
    let listed = folder
        .program("recordings list runs/shop_churn --filter load-test --filter")
        .arg("delete widgets");
    assert!(
        listed
            .succeeds()
            .unwrap()
            .lines()
            .last()
            .unwrap()
            .starts_with("10 of ")
    );
}

#[test]
fn the_queue_depth_and_conflicts_of_the_controller_are_measured() {
    // Each run creates a ConfigMap that exists, and the policy allows fewer runs than the load needs.
    let subject = r#"
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: subject, namespace: shop}
spec:
  watch: {$Widget}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  parameters:
    root:
      requests: [{name: again, kubernetes: {verb: create, plural: configmaps, kind: ConfigMap, namespace: shop, name: source, body: {$Map, metadata: {name: source}}}}]
  capabilities: {kubernetes: [{apiGroups: [""], resources: [configmaps], verbs: [create]}]}
"#;
    let policy = r#"
apiVersion: configurator.dev/v1alpha1
kind: ConfiguratorPolicy
metadata: {name: slow}
spec:
  namespaceSelector: {}
  capabilities: {kubernetes: [{apiGroups: ["*"], resources: ["*"], verbs: [watch, create]}]}
  quotas: {runsPerSecond: 2}
"#;
    let load = "busy: {stages: [{qps: 10, seconds: 3}], configurators: [shop/subject]}";
    let folder = folder(subject, load);
    folder.write_objects("policy.yaml", [parse(policy)]);
    folder
        .test(ARGUMENTS)
        .arg("policy.yaml")
        .succeeds()
        .unwrap();
    let measurements = &folder.json("report.json")[0]["status"]["measurements"];
    expect!["100.0 % errors, 21 queued"].assert_eq(&format!(
        "{} % errors, {} queued",
        measurements["errorPercent"], measurements["queueDepth"]
    ));
}

#[tokio::test(start_paused = true)]
async fn a_load_is_inconclusive_after_a_restart_of_the_host() {
    let clock = Arc::new(VirtualClock::starting_at(Default::default()));
    let scene = Scene::customized(
        LOAD_TEST,
        Arc::new(move |builder, client| {
            TestSupport::new(client, clock.clone(), FaultMode::Forbidden)
                .configure(builder, |sinks| sinks)
        }),
    );
    let spec = r#"
target: {resource: {manifest: {$Map, metadata: {name: target}}}}
load: {manifest: {$Map, metadata: {name: m}}, stages: [{qps: 2, seconds: 20}]}
"#;
    let scene = scene.await.start(spec).await;
    scene.sleep_until(5).await;
    let status = scene.restart(1).await.end().await;
    assert_eq!(
        [&status["verdict"], &status["reason"]],
        ["Inconclusive", "EventsLost"]
    );
}
