//! `configurator simulate --explore` finds the faults that a module does not tolerate, and reports nothing for a robust module. A world is
//! one run of the scenario with a set of injected faults.

use std::fs;

use anyhow::Result;
use configurator_guest::options::GuestOptions;
use configurator_simulator::Simulator;
use configurator_simulator::explore::{Coverage, Exploration, ExplorationReport, Finding};
use configurator_simulator::scenario::{ObjectName, Scenario, Step};
use configurator_tests::guests;
use configurator_tests::program::Program;
use expect_test::{Expect, expect};
use tempfile::TempDir;

fn simulator() -> Result<Simulator> {
    let cache = guests::folder()?
        .parent()
        .map(|cache| cache.join("modules"));
    Ok(Simulator::with_options(GuestOptions {
        parallel_calls: 1,
        module_cache: cache,
        ..GuestOptions::default()
    })?)
}

/// Returns a scenario with one ConfigMap, whose Configurator has these lines in its spec.
fn scenario(folder: &TempDir, spec: &str) -> Result<Scenario> {
    let spec: String = spec.lines().map(|line| format!("    {line}\n")).collect();
    let text = format!(
        "configurator:
  apiVersion: configurator.dev/v1alpha1
  kind: ClusterConfigurator
  metadata: {{name: explored}}
  spec:
    watch: {{apiVersion: v1, kind: ConfigMap, fieldSelector: metadata.name=web}}
    module: {{file: scripted.wasm}}
    capabilities:
      configstore: [{{prefixes: [''], verbs: [get, update]}}]
      kubernetes: [{{apiGroups: [''], resources: [configmaps], namespaces: ['*'], verbs: [apply, get]}}]
      extension: [{{extensions: [dns], targets: ['*'], verbs: [upsert]}}]
{spec}
extensions: [{{extension: dns}}]
objects:
- {{apiVersion: v1, kind: ConfigMap, metadata: {{name: web, namespace: default}}}}
"
    );
    let file = folder.path().join("explored.yaml");
    fs::write(&file, text)?;
    let mut scenario = Scenario::read(&file)?;
    scenario.modules.push(guests::folder()?);
    Ok(scenario)
}

fn findings_text(explored: &ExplorationReport) -> String {
    let findings = explored.findings.iter().map(|finding| {
        let worlds = 1;
        Finding {
            worlds,
            ..finding.clone()
        }
        .to_string()
    });
    let varying_handlers = explored.varying_handlers.iter().map(ToString::to_string);
    findings
        .chain(varying_handlers)
        .map(|line| format!("{line}\n"))
        .collect()
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "`expect!` returns an owned value"
)]
fn check(spec: &str, expected: Expect) {
    let folder = TempDir::new().unwrap();
    let scenario = scenario(&folder, spec).unwrap();
    let exploration = Exploration {
        max_calls: 300,
        ..Exploration::default()
    };
    let explored = simulator().unwrap().explore(&scenario, &exploration);
    expected.assert_eq(&findings_text(&explored.unwrap()));
}

#[test]
fn a_robust_handler_has_no_findings() -> Result<()> {
    let simulator = simulator()?;
    let names = ["a-pod-appears", "runs-restart-after-a-conflict"];
    for name in configurator_tiers::sample(names, 1) {
        let file = format!("configurators/pod-config/scenarios/{name}.yaml");
        let mut scenario = Scenario::read(&guests::workspace().join(file))?;
        scenario.modules.push(guests::folder()?);
        let exploration = Exploration {
            max_calls: configurator_tiers::cases(200, 600),
            ..Exploration::default()
        };
        let explored = simulator.explore(&scenario, &exploration)?;
        assert_eq!(findings_text(&explored), "", "{name}");
        assert!(explored.singles.worlds > 20, "{:?}", explored.singles);
        assert!(explored.calls > 100, "{}", explored.calls);
    }
    Ok(())
}

/// Fails each request of a scenario, one at a time and then some together, and expects the same end state.
fn check_convergence(name: &str, more_faults_than: usize, max_calls: usize) {
    let file = format!("tests/scenarios/{name}.yaml");
    let mut scenario = Scenario::read(&guests::workspace().join(file)).unwrap();
    scenario.modules.push(guests::folder().unwrap());
    let exploration = Exploration {
        max_calls,
        ..Exploration::default()
    };
    let explored = simulator().unwrap().explore(&scenario, &exploration);
    let explored = explored.unwrap();
    assert_eq!(findings_text(&explored), "", "seed {}", exploration.seed);
    let Coverage { worlds, total } = explored.singles;
    assert!(
        worlds == total && total > more_faults_than,
        "{:?}",
        explored.singles
    );
}

#[test]
fn a_pipeline_converges_whichever_read_or_write_fails() {
    check_convergence("a-pipeline-edits-one-plan", 10, 450);
}

#[test]
fn a_set_of_objects_converges() {
    check_convergence("a-set-is-repaired-changed-and-deleted", 40, 900);
}

#[test]
fn a_set_that_spans_the_stores_converges() {
    check_convergence("a-set-spans-the-stores", 40, 550);
}

#[test]
fn a_set_that_a_machine_maintains_converges() {
    check_convergence("a-machine-keeps-up-its-set", 40, 450);
}

#[test]
fn a_handler_that_expects_no_error_is_reported_as_trapping() {
    check(
        "chain: {phases: [{name: root}, {name: next, handler: root}]}
parameters:
  root:
    requests: [{name: made, onError: catch, put: {key: made, value: '1'}}]
  next:
    ifError: {misbehave: panic}",
        expect![[r#"
            traps: handler root: the handler trapped: wasm trap: wasm `unreachable` instruction executed
            to reproduce it, add to the scenario:
              faults:
              - request: made
                object: default/web
                times: 1
                kind: RetryExceedLimit
        "#]],
    );
}

#[test]
fn a_handler_that_never_finishes_is_reported_as_looping() {
    check(
        "chain: {phases: [{name: root}, {name: next, handler: root}]}
limits: {deadline: 50ms}
parameters:
  root:
    requests: [{name: made, onError: catch, put: {key: made, value: '1'}}]
  next:
    ifError: {misbehave: loop}",
        expect![[r#"
            loops: handler root: it exceeded its deadline of 50ms
            to reproduce it, add to the scenario:
              faults:
              - request: made
                object: default/web
                times: 1
                kind: RetryExceedLimit
        "#]],
    );
}

#[test]
fn a_handler_that_leaves_keys_from_earlier_attempts_never_converges() {
    check(
        "chain: {phases: [{name: root}]}
parameters:
  root:
    serial: true
    requests:
    - {name: mark, put: {key: 'mark-{attempt}', value: '1'}}
    - {name: made, put: {key: made, value: '1'}}",
        expect![[r#"
            never converges: the final state differs at config.basic/mark-2
            to reproduce it, add to the scenario:
              faults:
              - request: mark
                object: default/web
                times: 1
                kind: ResourceNotFound
            never converges: the final state differs at config.basic/mark-3
            to reproduce it, add to the scenario:
              faults:
              - request: made
                object: default/web
                times: 1
                kind: ResourceMutation
              - request: mark
                object: default/web
                after: 1
                times: 1
                kind: ResourceConflict
        "#]],
    );
}

#[test]
fn a_handler_that_writes_a_new_value_each_run_is_reported_as_writing_again() {
    check(
        "chain: {phases: [{name: root}]}
parameters:
  root:
    requests:
    - name: made
      apply:
        {apiVersion: v1, kind: ConfigMap, metadata: {name: made, namespace: default}, data: {at: '{now}'}}",
        expect![[r#"
            never converges: the final state differs at objects.ConfigMap default/made.data.at
            to reproduce it, add to the scenario:
              faults:
              - request: made
                object: default/web
                times: 1
                kind: ResourceConflict
                status: 409
              - request: made
                object: default/web
                after: 1
                times: 1
                kind: ApiServerUnavailable
                status: 503
            writes again: request made changes something each time that the host starts, though nothing else has changed
            handler root depends on the clock: requests.resourceRequests[0].operation.kubernetes.body.data.at
        "#]],
    );
}

#[test]
fn a_repeated_extension_request_is_not_reported_as_writing_again() {
    check(
        "chain: {phases: [{name: root}]}
parameters:
  root:
    requests: [{name: record, extension: {extension: dns, verb: upsert, target: web, body: {a: 1}}}]",
        expect![""],
    );
}

/// A restart resets the count of calls, so the handler still converges.
#[test]
fn a_stateful_handler_is_reported_for_different_outputs_of_the_same_input() {
    check(
        "chain: {phases: [{name: root}]}
instancePolicy: Reuse
parameters:
  root:
    requests: [{name: made, put: {key: made, value: '{calls}'}}]",
        expect![[r#"
            differs: handler root returns a different output for the same input: requests.resourceRequests[0].operation.config.operations[0].basic.value
            to reproduce it, add to the scenario:
              faults:
              - request: made
                object: default/web
                times: 1
                kind: ResourceNotFound
        "#]],
    );
}

#[test]
fn a_dependency_on_the_clock_or_on_randomness_is_reported() {
    check(
        "chain: {phases: [{name: root}, {name: next, handler: root}]}
parameters:
  root:
    requests: [{name: made, put: {key: made, value: '{now}'}}]",
        expect![[r#"
            never converges: the final state differs at config.basic/made
            to reproduce it, add to the scenario:
              faults:
              - request: made
                object: default/web
                times: 1
                kind: ResourceConflict
              - request: made
                object: default/web
                after: 1
                times: 1
                kind: ConfigstoreUnavailable
            writes again: request made changes something each time that the host starts, though nothing else has changed
            handler root depends on the clock: requests.resourceRequests[0].operation.config.operations[0].basic.value
        "#]],
    );
    check(
        "chain: {phases: [{name: root}, {name: next, handler: root}]}
parameters:
  root:
    requests: [{name: made, put: {key: made, value: '{seed}'}}]",
        expect![[r#"
            handler root depends on randomness: requests.resourceRequests[0].operation.config.operations[0].basic.value
        "#]],
    );
}

/// A transient fault leaves state behind that makes the object fail permanently.
#[test]
fn a_handler_that_fails_permanently_never_converges() {
    check(
        "chain: {phases: [{name: root}, {name: next, handler: root}, {name: look, handler: root}, {name: judge, handler: root}]}
parameters:
  root:
    requests: [{name: made, onError: catch, put: {key: made, value: '1'}}]
  next:
    ifError:
      requests:
      - name: spoilt
        apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: spoilt, namespace: default}, data: {it: is}}
  look:
    requests: [{name: look, onError: catch, getConfigMap: spoilt}]
  judge:
    fail: {message: it is spoilt, isFatal: true}
    ifError: {}",
        expect![[r#"
            never converges: default/web failed permanently, and still fails after a restart of the host
            to reproduce it, add to the scenario:
              faults:
              - request: made
                object: default/web
                times: 1
                kind: RetryExceedLimit
        "#]],
    );
}

/// A fault can prevent the creation of an object that a later scenario step deletes. The simulator still explores that world.
#[test]
fn a_scenario_step_may_delete_an_object_that_was_never_created() -> Result<()> {
    let folder = TempDir::new()?;
    let mut scenario = scenario(
        &folder,
        "chain: {phases: [{name: root}]}
parameters:
  root:
    requests:
    - name: made
      onError: catch
      apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: made, namespace: default}, data: {it: is}}",
    )?;
    scenario.steps.push(Step::Delete(ObjectName {
        api_version: "v1".into(),
        kind: "ConfigMap".into(),
        namespace: "default".into(),
        name: "made".into(),
    }));
    let exploration = Exploration {
        max_calls: 300,
        ..Exploration::default()
    };
    let explored = simulator()?.explore(&scenario, &exploration)?;
    assert!(
        explored.setup_errors.is_empty(),
        "{:?}",
        explored.setup_errors
    );
    assert!(explored.singles.worlds > 10, "{:?}", explored.singles);
    assert_eq!(explored.singles.worlds, explored.singles.total);
    Ok(())
}

/// The number of calls, including repeated ones, never exceeds the budget, even if the budget is very small.
#[test]
fn the_number_of_calls_never_exceeds_the_budget() -> Result<()> {
    let folder = TempDir::new()?;
    let scenario = scenario(
        &folder,
        "chain: {phases: [{name: root}, {name: next, handler: root}]}
parameters:
  root:
    requests: [{name: made, put: {key: made, value: '{seed}'}}]",
    )?;
    let simulator = simulator()?;
    let mut worlds_by_budget = Vec::new();
    for max_calls in [0, 1, 2, 3, 5, 8, 13, 34, 89, 233] {
        let exploration = Exploration { seed: 1, max_calls };
        let explored = simulator.explore(&scenario, &exploration)?;
        assert!(explored.calls <= max_calls, "{explored:?} of {max_calls}");
        assert!(
            explored.setup_errors.is_empty(),
            "{:?}",
            explored.setup_errors
        );
        worlds_by_budget.push(explored.singles.worlds + explored.pairs.worlds);
    }
    // A larger budget explores more worlds.
    assert!(worlds_by_budget.is_sorted(), "{worlds_by_budget:?}");
    assert!(worlds_by_budget.last() > Some(&10), "{worlds_by_budget:?}");
    Ok(())
}

/// The same seed explores the same worlds and gives the same findings.
#[test]
fn an_exploration_can_be_repeated() -> Result<()> {
    let folder = TempDir::new()?;
    let spec = "chain: {phases: [{name: root}]}
parameters:
  root:
    serial: true
    requests:
    - {name: mark, put: {key: 'mark-{attempt}', value: '1'}}
    - {name: made, put: {key: made, value: '1'}}";
    let scenario = scenario(&folder, spec)?;
    let exploration = Exploration {
        seed: 7,
        max_calls: configurator_tiers::cases(150, 400),
    };
    let simulator = simulator()?;
    let first = simulator.explore(&scenario, &exploration)?;
    assert!(first.pairs.worlds > 0 && first.pairs.worlds < first.pairs.total);
    assert_eq!(simulator.explore(&scenario, &exploration)?, first);
    Ok(())
}

/// Pasting the printed output into the scenario reproduces the finding.
#[test]
fn the_program_explores_and_prints_how_to_reproduce_a_finding() -> Result<()> {
    let folder = TempDir::new()?;
    let spec = "chain: {phases: [{name: root}, {name: next, handler: root}]}
parameters:
  root:
    requests: [{name: made, onError: catch, put: {key: made, value: '1'}}]
  next:
    ifError: {misbehave: panic}";
    let scenario = scenario(&folder, spec)?;
    let simulate = || {
        Program::new("simulate")
            .arg(&scenario.file)
            .arg("--modules")
            .arg(guests::folder().unwrap())
    };
    let accepted = simulate().arg("--update").output()?;
    assert!(accepted.status.success());
    let explored = simulate().args("--explore --seed 7 --calls 200").output()?;
    let text = String::from_utf8(explored.stdout)?;
    assert_eq!(explored.status.code(), Some(1), "{text}");
    assert!(text.contains("--seed 7"), "{text}");
    let (_, suggestion) = text.split_once("add to the scenario:\n").unwrap();
    let fault: Vec<&str> = suggestion
        .lines()
        .map(|line| line.strip_prefix("    ").unwrap_or_default())
        .take_while(|line| !line.is_empty())
        .collect();
    let mut extended = fs::read_to_string(&scenario.file)?;
    extended.push_str(&fault.join("\n"));
    fs::write(&scenario.file, extended)?;
    let reproduced = simulate().output()?;
    let text = String::from_utf8(reproduced.stdout)?;
    assert!(text.contains("trapped"), "{text}");
    Ok(())
}

#[test]
fn a_finding_counts_each_world_once() -> Result<()> {
    let folder = TempDir::new()?;
    // The handler traps in every call and sends no request, so the baseline is the only world.
    let spec = "chain: {phases: [{name: root}]}\nparameters: {root: {misbehave: panic}}";
    let explored = simulator()?.explore(&scenario(&folder, spec)?, &Exploration::default())?;
    let worlds = explored.findings.iter().map(|finding| finding.worlds);
    assert_eq!(worlds.max(), Some(1));
    Ok(())
}
