//! Runs every scenario of the project, and checks the simulator's error messages.

use std::path::Path;

use anyhow::Result;
use configurator_guest::options::GuestOptions;
use configurator_simulator::Simulator;
use configurator_simulator::scenario::Scenario;
use configurator_tests::guests;
use expect_test::{Expect, expect};

pub fn simulator() -> Result<Simulator> {
    let cache = guests::folder()?
        .parent()
        .map(|cache| cache.join("modules"));
    Ok(Simulator::with_options(GuestOptions {
        parallel_calls: 1,
        module_cache: cache,
        ..GuestOptions::default()
    })?)
}

pub fn read(file: &Path) -> Result<Scenario> {
    let mut scenario = Scenario::read(file)?;
    scenario.modules.push(guests::folder()?);
    Ok(scenario)
}

#[test]
fn every_scenario_matches_its_golden_file() -> Result<()> {
    let simulator = simulator()?;
    let mut failures = Vec::new();
    for (folder, min_count) in [
        ("configurators", 16),
        ("examples/accounts", 1),
        ("tests/scenarios", 18),
    ] {
        let files = Scenario::files(&guests::workspace().join(folder))?;
        assert!(files.len() >= min_count, "{folder} has lost scenarios");
        for file in files {
            let scenario = read(&file)?;
            for problem in simulator.play(&scenario)?.problems(&scenario)? {
                failures.push(format!("{}: {problem}", scenario.name()));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    Ok(())
}

#[test]
fn a_scenario_is_deterministic() -> Result<()> {
    let simulator = simulator()?;
    let file = guests::workspace()
        .join("tests/scenarios/a-failed-phase-is-resent-without-its-successful-requests.yaml");
    let scenario = read(&file)?;
    let first = simulator.play(&scenario)?.golden()?;
    for _ in 0..5 {
        assert_eq!(simulator.play(&scenario)?.golden()?, first);
    }
    Ok(())
}

const SMALL: &str = r#"
configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {name: small}
  spec:
    watch: {apiVersion: v1, kind: ConfigMap, fieldSelector: metadata.name=web}
    module: {file: scripted.wasm}
    chain: {phases: [{name: root}]}
    parameters:
      root:
        requests: [{name: made, put: {key: "made-{name}", value: "1"}}]
    capabilities:
      configstore: [{prefixes: [""], verbs: [update]}]
objects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default}}
"#;

/// Runs the small scenario with a change, against the golden file of the unchanged one.
fn problems(change: impl FnOnce(String) -> String) -> Result<String> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("small.yaml");
    let simulator = simulator()?;
    std::fs::write(&file, SMALL)?;
    let scenario = read(&file)?;
    assert!(
        simulator.play(&scenario)?.accept(&scenario)?,
        "the golden file is new"
    );
    assert!(
        !simulator.play(&scenario)?.accept(&scenario)?,
        "nothing is written when nothing changed"
    );
    std::fs::write(&file, change(SMALL.to_owned()))?;
    let scenario = match read(&file) {
        Ok(scenario) => scenario,
        Err(error) => {
            return Ok(error
                .to_string()
                .replace(&folder.path().display().to_string(), "FOLDER"));
        }
    };
    let output = match simulator.play(&scenario) {
        Ok(outcome) => outcome.problems(&scenario)?.join("\n"),
        Err(error) => error.to_string(),
    };
    let folder = folder.path().display().to_string();
    Ok(output.replace(&folder, "FOLDER"))
}

#[track_caller]
fn check(change: impl FnOnce(String) -> String, expected: Expect) {
    expected.assert_eq(&problems(change).unwrap());
}

#[test]
fn a_changed_request_is_reported_as_a_difference() {
    check(
        |text| text.replace("value: \"1\"", "value: \"2\""),
        expect![[r#"
            the result differs from the golden file:
            --- FOLDER/small.golden.yaml
            +++ what happened
            @@ -1,7 +1,7 @@
             effects:
             - after start:
                 ConfigMap default/web:
            -    - put basic made-web: "1"
            +    - put basic made-web: "2"
             end:
               config:
            -    basic/made-web: "1"
            +    basic/made-web: "2"
        "#]],
    );
}

#[test]
fn an_unmet_expectation_is_reported() {
    check(
        |text| {
            text + "expect:
  objects: [{apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: default}, data: {a: \"1\"}}]
  absent: [{apiVersion: v1, kind: ConfigMap, namespace: default, name: web}]
  config: {basic/made-web: null, basic/never: \"1\"}
  secrets: [none]
  events: [Nothing]
  failures: [default/web]
"
        },
        expect![[r#"
            ConfigMap default/web: .data is absent, not {"a":"1"}
            the object still exists: ConfigMap default/web
            the config store has basic/made-web: 1
            the config store has no basic/never
            the secret store has no none
            the host published no Event Nothing
            default/web did not fail permanently"#]],
    );
}

#[test]
fn an_unplayable_scenario_reports_the_reason() {
    check(
        |text| text + "surprise: 1\n",
        expect![
            "FOLDER/small.yaml: line 17, column 1: unknown field `surprise`, expected one of `description`, `configurator`, `modules`, `workloads`, `recovery`, `maxCallsPerInstant`, `seed`, `start`, `limit`, `manifests`, `objects`, `config`, `secrets`, `http`, `extensions`, `exec`, `logs`, `reviews`, `serverVersion`, `faults`, `steps`, `expect`"
        ],
    );
    check(
        |text| text.replace("kind: ConfigMap, metadata", "kind: ConfigMop, metadata"),
        expect![[
            r#"FOLDER/small.yaml: cannot apply ConfigMop "web": the API has no kind ConfigMop in v1"#
        ]],
    );
    check(
        |text| text.replace("scripted.wasm", "absent.wasm"),
        expect![[r#"
            the Configurator does not run: the module FOLDER/absent.wasm cannot be read: No such file or directory (os error 2)
            the result differs from the golden file:
            --- FOLDER/small.golden.yaml
            +++ what happened
            @@ -1,7 +1,4 @@
            -effects:
            -- after start:
            -    ConfigMap default/web:
            -    - put basic made-web: "1"
            +effects: []
             end:
            -  config:
            -    basic/made-web: "1"
            +  events:
            +  - ModuleNotFound
        "#]],
    );
    check(
        |text| {
            text.replace(
                "{file: scripted.wasm}",
                "{oci: {reference: '127.0.0.1:0/team/scripted:1'}}",
            )
        },
        expect![
            "FOLDER/small.yaml: spec.module: a scenario can load a module only from a file or from `source`. In the manifest next to the source code, set `module: {file: …}`. Use other module sources only in the manifest that you deploy"
        ],
    );
    check(
        |text| text.replace("phases: [{name: root}]", "phases: []"),
        expect![[
            r#"FOLDER/small.yaml: cannot apply ClusterConfigurator "small": ClusterConfigurator.configurator.dev "small" is invalid: spec.chain.phases: Invalid value: 0: spec.chain.phases in body should have at least 1 items"#
        ]],
    );
    check(
        |text| text + "faults: [{request: made, kind: Strange}]\n",
        expect![[
            r#"FOLDER/small.yaml: line 17, column 32: "Strange" is not a fault kind; the kinds are: RetryExceedLimit, ResourceGeneric, ResourceNotFound, ResourceConflict, ResourceMutation, ResourcePermission, UnsupportedResourceOperation, ApiServerUnavailable, ConfigstoreUnavailable, SecretstoreUnavailable, HttpUnavailable, ExtensionUnavailable, OutcomeUnknown, NotSent"#
        ]],
    );
    check(
        |text| text + "limit: 5s\nsteps: [{wait: 10s}]\n",
        expect![
            "FOLDER/small.yaml: the scenario did not settle within 5s of virtual time; check for endless retries, or raise `limit`"
        ],
    );
}

/// Each fault counts the occurrences of its request independently, even if another fault has matched the request.
#[test]
fn faults_of_one_request_count_occurrences_independently() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("small.yaml");
    let faults = "faults:
- {request: made, kind: ResourceConflict, message: the first, times: 1}
- {request: made, kind: ResourceConflict, message: the third, after: 2, times: 1}
- {request: made, kind: ResourceConflict, message: the second, after: 1, times: 1}
";
    std::fs::write(&file, SMALL.to_owned() + faults)?;
    let outcome = simulator()?.play(&read(&file)?)?;
    let ends: Vec<String> = outcome
        .runs
        .iter()
        .flat_map(|run| run["ends"].as_array().cloned().unwrap_or_default())
        .map(|end| end.to_string())
        .collect();
    expect![[r#"
        "restarted: ResourceConflict: the first"
        "restarted: ResourceConflict: the second"
        "restarted: ResourceConflict: the third"
        "succeeded""#]]
    .assert_eq(&ends.join("\n"));
    Ok(())
}

#[test]
fn too_many_calls_at_one_instant_are_reported() {
    let phases = "{name: root}, {name: second, handler: root}";
    check(
        |text| text.replace("{name: root}", phases) + "maxCallsPerInstant: 1",
        expect![[
            r#"FOLDER/small.yaml: NoProgress: small made 2 calls for default/web at one instant, the last to the handler "root" at second; let the handler wait, or raise maxCallsPerInstant"#
        ]],
    );
}

#[test]
fn with_workloads_the_seed_decides_which_of_two_runs_writes_last() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("race.yaml");
    let race = SMALL.replace(
        r#""made-{name}", value: "1""#,
        r#"last, value: "{namespace}""#,
    ) + "  - {apiVersion: v1, kind: ConfigMap, metadata: {name: web, namespace: kube-public}}\nworkloads: true";
    std::fs::write(&file, race)?;
    let (simulator, mut scenario) = (simulator()?, read(&file)?);
    let mut winners = std::collections::BTreeSet::new();
    for seed in 0..6 {
        scenario.seed = seed;
        let config = simulator.play(&scenario)?.config;
        assert_eq!(simulator.play(&scenario)?.config, config, "seed {seed}");
        winners.insert(config);
    }
    assert_eq!(winners.len(), 2, "{winners:?}");
    Ok(())
}

#[test]
fn an_http_request_without_a_scripted_response_fails_the_scenario() -> Result<()> {
    let output = problems(|text| {
        text.replace(
            r#"put: {key: "made-{name}", value: "1"}"#,
            r#"http: {method: GET, url: "https://api.example/sites"}"#,
        )
        .replace(
            r#"configstore: [{prefixes: [""], verbs: [update]}]"#,
            "http: [{hosts: [api.example], methods: [GET]}]",
        )
    })?;
    let failure = output
        .lines()
        .find(|line| line.starts_with("default/web failed permanently: "));
    let reason = "the scenario has no response for GET https://api.example/sites";
    assert!(
        failure.is_some_and(|line| line.contains(reason)),
        "{output}"
    );
    Ok(())
}

#[test]
fn a_stage_that_keeps_matching_fails_the_scenario_at_its_limit() -> Result<()> {
    const LOOP: &str = r#"
  - {apiVersion: v1, kind: Pod, metadata: {name: web, namespace: default}, spec: {schedulerName: none, containers: [{name: main, image: web}]}}
  - apiVersion: kwok.x-k8s.io/v1alpha1
    kind: Stage
    metadata: {name: loop}
    spec:
      resourceRef: {apiGroup: v1, kind: Pod}
      selector: SELECTOR
      next: {statusTemplate: 'message: x{{ or .status.message "" }}'}
workloads: true
limit: 40s
"#;
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("loop.yaml");
    let simulator = simulator()?;
    let play = |selector: &str| -> Result<()> {
        std::fs::write(
            &file,
            SMALL.to_owned() + &LOOP.replace("SELECTOR", selector),
        )?;
        simulator.play(&read(&file)?)?;
        Ok(())
    };
    play("{matchLabels: {never: set}}")?;
    let error = play("{}").unwrap_err().to_string();
    assert!(
        error.ends_with("the scenario did not settle within 40s of virtual time; check for endless retries, or raise `limit`"),
        "{error}"
    );
    Ok(())
}
