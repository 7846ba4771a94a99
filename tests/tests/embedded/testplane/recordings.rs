//! The recordings of tests, and their replays.

use std::sync::Arc;
use std::time::Duration;

use configurator_host::internal::recording::{DEFAULT_RECORDINGS_SIZE, Index};
use configurator_host::internal::testplane::INTEGRATION_TEST;
use configurator_host::recording::Recorder;
use configurator_tests::guests;
use expect_test::expect;

use crate::testplane::program::{Folder, SUBJECT, check, masked_output};
use crate::testplane::scene::{Scene, parse};

/// Runs a test that fails after the subject (the Configurator under test) has handled a Widget.
fn run_failing_test(name: &str, arguments: &str) -> Folder {
    let specs = r#"
NAME:
  steps:
    - name: create
      resource: {manifest: {$Widget, metadata: {name: w}}}
      expectations: {allOf: [{function: ResourceExists, resource: {$Map, name: w}}]}
    - {name: fail, expectations: {timeoutSeconds: 1, allOf: [{function: ResourceExists, resource: {$Map, name: other}}]}}
"#;
    let folder = Folder::with_subject(&parse(SUBJECT))
        .with_tests("IntegrationTest", &specs.replace("NAME", name));
    folder
        .test("subject.yaml suite.yaml --no-workloads --json report.json")
        .args(arguments)
        .fails()
        .unwrap();
    folder
}

#[test]
fn a_failed_run_leaves_a_recording_of_the_test_and_of_its_subject() {
    for backend in ["virtual", "embedded"] {
        let folder = run_failing_test("leaves-a-recording", &format!("--on {backend}"));
        let recording = folder.json("report.json")[0]["recording"]
            .as_str()
            .unwrap()
            .to_owned();
        let printed = folder
            .program(&format!("replay {recording}"))
            .succeeds()
            .unwrap();
        assert!(
            printed.contains(" 0 different") && !printed.contains("not compared"),
            "{printed}"
        );
        let entries = Index::read(recording.as_ref()).unwrap().entries;
        let entry_of = |name| {
            entries
                .iter()
                .find(|entry| entry.configurator.name == name)
                .unwrap()
        };
        assert_eq!(
            entry_of("integration-test").objects,
            ["shop/leaves-a-recording"]
        );
        let entry = entry_of("subject");
        assert_eq!((entry.uids[0].len(), &*entry.outcome), (36, "succeeded"));
        assert!(
            entry.targets.contains("apply configmaps shop/w")
                && entry.digests[0].starts_with("sha256:")
        );
    }
}

#[test]
fn the_index_is_listed_and_a_new_module_is_compared_with_the_recorded_load() {
    let folder = run_failing_test("t", "--record runs");
    check(
        folder.program("recordings list runs/shop_t --filter subject --filter shop/w"),
        expect![[r#"
            TIME                      CONFIGURATOR  OBJECTS  OUTCOME    FILE
            2026-01-01T00:00:00.200Z  subject       shop/w   succeeded  runs/shop_t/subject/2026-01-01T000000.200Z-000003-4077a641d10d4475a390d5e104573a99.json
            1 of 14 recordings; 0 were dropped
            exit status: 0
        "#]],
    );
    let compare = |module: &str| {
        let program = folder
            .program("load-replay runs/shop_t --configurator subject --json load.json --module");
        let printed = masked_output(program.arg(guests::folder().unwrap().join(module)));
        let comparison = folder.json("load.json");
        assert!(
            comparison["recorded"]["runMillis"]["p99"].as_f64() > Some(0.0),
            "{comparison:#}"
        );
        // The rows with times differ from run to run.
        let lines = printed.lines().filter(|line| !line.contains(", ms"));
        String::from_iter(
            lines.map(|line| Vec::from_iter(line.split_whitespace()).join(" ") + "\n"),
        )
    };
    expect![[r#"
        recorded new change
        configstore update 1 1
        kubernetes apply configmaps 1 1
        kubernetes get configmaps 1 1
        secretstore create 1 1
        calls that fail 0 0
        1 run with 1 call: 0 different, 0 failed only with the new module
        exit status: 0

        recorded new change
        configstore update 1 0 -1
        kubernetes apply configmaps 1 0 -1
        kubernetes get configmaps 1 0 -1
        secretstore create 1 0 -1
        calls that fail 0 0
        1 run with 1 call: 1 different, 0 failed only with the new module
        exit status: 0

        recorded new change
        configstore update 1 0 -1
        kubernetes apply configmaps 1 0 -1
        kubernetes get configmaps 1 0 -1
        secretstore create 1 0 -1
        calls that fail 0 1 +1
        1 run with 1 call: 1 different, 1 failed only with the new module
        exit status: 1
    "#]]
    .assert_eq(
        &["scripted.wasm", "nothing.wasm", "load_test.wasm"]
            .map(compare)
            .join("\n"),
    );
}

#[test]
fn each_test_has_a_folder_with_only_its_last_run() {
    let spec = "t: {steps: [{name: a, waitSeconds: 1}]}";
    let folder = Folder::new().with_tests("IntegrationTest", spec);
    folder.write("copy.yaml", &folder.read("suite.yaml"));
    let recordings = |seed: u32| {
        let line = format!("test suite.yaml copy.yaml --no-workloads --record runs --seed {seed}");
        folder.program(&line).succeeds().unwrap();
        let index = |name| Index::read(&folder.path().join("runs").join(name)).unwrap();
        ["shop_t", "shop_t_2"].map(|name| index(name).entries.len())
    };
    assert_eq!([recordings(1), recordings(2)], [[3, 3]; 2]);
}

#[tokio::test(start_paused = true)]
async fn an_idle_host_removes_recordings_at_the_age_limit() {
    let folder = Folder::new();
    let path = folder.path().to_owned();
    let recording = Scene::customized(
        INTEGRATION_TEST,
        Arc::new(move |builder, _| {
            let recorder = Recorder::new(&path, DEFAULT_RECORDINGS_SIZE).unwrap();
            builder.recorder(recorder.max_age(Duration::from_hours(1)))
        }),
    );
    let scene = (recording.await)
        .start("steps: [{name: a, waitSeconds: 1}]")
        .await;
    for (minute, is_kept) in [(55, true), (75, false)] {
        scene.sleep_until(minute * 60).await;
        let entries = Index::read(folder.path()).unwrap().entries;
        assert_eq!(!entries.is_empty(), is_kept, "at minute {minute}");
    }
}
