//! Flows that are separate resources, and the handling of unfinished flows.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_core::request::ObjectRef;
use configurator_host::observer::{MachineNotice, RunObserver};
use configurator_tests::machine::definition;
use configurator_tests::world::{StoreLocation, World};
use expect_test::expect;
use serde_json::{Value, json};

use super::things::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_standalone_flow_is_used_by_configurators_that_reference_it() -> Result<()> {
    let things = Things::start().await?;
    things
        .world
        .apply_yaml(
            "
apiVersion: configurator.dev/v1alpha1
kind: ClusterFlow
metadata:
  name: create-cluster
spec:
  flowName: CreateCluster
  recoverFromFirstStep: false
  steps:
  - className: root
    stepName: InitMeta
  - className: root
    stepName: PrepareStorage
    parameters: {script: {requests: [{name: put, put: {key: storage, value: '1'}}]}}
",
        )
        .await?;
    things
        .world
        .apply(&machine(json!({"phases": [
            {"name": "Work", "flow": "CreateCluster", "onDone": "Done"},
            {"name": "Done", "terminal": true},
        ]})))
        .await?;
    things.world.apply(&thing("one", json!({}))).await?;
    things.until_phase("Done").await?;
    expect![[r#"
        Done
          Work: done
            InitMeta: done
            PrepareStorage: done
    "#]]
    .assert_eq(&things.render_state("one").await?);
    assert_eq!(things.key("storage").await?.as_deref(), Some("1"));
    things.world.stop().await
}

/// A Configurator's machine includes its flows. Once the test restores the flows, the Configurator reports no problem.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restoring_a_flow_clears_the_reported_problem() -> Result<()> {
    let things = Things::start().await?;
    let flow = |handler: &str| {
        json!({
            "apiVersion": "configurator.dev/v1alpha1",
            "kind": "ClusterFlow",
            "metadata": {"name": "create-cluster"},
            "spec": {"flowName": "CreateCluster", "steps": [{"className": handler, "stepName": "Init"}]},
        })
    };
    let configurators = things
        .world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    // Waits until the `ModuleLoaded` condition has this reason. Also checks that the status names no previous module.
    let until_reason = async |reason: &str| {
        things
            .world
            .until(reason, async || {
                let found = configurators.get("things").await?.data;
                let conditions = found["status"]["conditions"].as_array().cloned();
                let mut conditions = conditions.unwrap_or_default().into_iter();
                let is_module_loaded = |condition: &Value| condition["type"] == "ModuleLoaded";
                let loaded = conditions.find(is_module_loaded).unwrap_or_default();
                assert_eq!(found["status"]["previousModuleDigest"], Value::Null);
                Ok(loaded["reason"] == reason)
            })
            .await
    };
    things.world.apply(&flow("root")).await?;
    things
        .world
        .apply(&machine(json!({"phases": [
            {"name": "Work", "flow": "CreateCluster", "onDone": "Done"},
            {"name": "Done", "terminal": true},
        ]})))
        .await?;
    until_reason("Loaded").await?;
    for _ in 0..2 {
        things.world.apply(&flow("of-no-module")).await?;
        until_reason("HandlerMissing").await?;
        things.world.apply(&flow("root")).await?;
        until_reason("Loaded").await?;
    }
    things.world.apply(&thing("one", json!({}))).await?;
    things.until_phase("Done").await?;
    things.world.stop().await
}

/// Sets up an interrupted flow, and sends the signal that it needs to finish. Then starts another flow with this policy for unfinished
/// flows.
async fn start_second_flow(when_unfinished: &str) -> Result<Things> {
    let things = Things::with_machine(json!({
        "phases": [
            {"name": "Creating", "flow": "create", "onDone": "Running", "onError": "Interrupted"},
            {"name": "Interrupted", "stable": true, "events": [{"when": "object.spec.go == true", "to": "Modifying"}]},
            {"name": "Running", "stable": true},
            {"name": "Modifying", "flow": "modify", "onDone": "Running", "onError": "Interrupted"},
        ],
        "flows": {
            "create": {"serial": [steps("create", json!([
                {"wait": {"signals": ["go"]}},
                {"requests": [{"name": "put", "put": {"key": "create", "value": "1"}}]},
            ]))]},
            "modify": {"whenUnfinished": when_unfinished, "serial": [put("modify", "{results}")]},
        },
    }))
    .await?;
    things
        .until_node("Creating/create", |node| node.get("startTime").is_some())
        .await?;
    things.command("Cancel", json!({})).await?;
    things.until_phase("Interrupted").await?;
    things
        .command("Signal", json!({"signal": {"name": "go"}}))
        .await?;
    things.merge(json!({"spec": {"go": true}})).await?;
    Ok(things)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unfinished_flow_is_finished_before_another_starts() -> Result<()> {
    let things = start_second_flow("Finish").await?;
    things.until_phase("Running").await?;
    expect![[r#"
        Running
          Creating: done
            create: done
          Modifying: done
            modify: done
    "#]]
    .assert_eq(&things.render_state("one").await?);
    assert!(things.key("create").await?.is_some());
    assert!(things.key("modify").await?.is_some());
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unfinished_flow_is_canceled_when_the_next_flow_is_set_to_cancel_it() -> Result<()> {
    let things = start_second_flow("Cancel").await?;
    things.until_phase("Running").await?;
    assert_eq!(things.key("create").await?, None);
    assert!(things.key("modify").await?.is_some());
    expect!["refused: no phase was interrupted"]
        .assert_eq(&things.command("Resume", json!({})).await?);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_can_refuse_to_start_while_another_is_unfinished() -> Result<()> {
    let things = start_second_flow("Refuse").await?;
    let refused = "configurator_flows_total{configurator_namespace=\"\",configurator=\"things\",flow=\"modify\",outcome=\"refused\"}";
    things
        .world
        .until("the flow is refused", || async {
            Ok(!things.world.metric(refused).is_empty())
        })
        .await?;
    assert_eq!(things.phase("one").await?, "Interrupted");
    assert_eq!(things.key("modify").await?, None);
    assert_eq!(things.command("Resume", json!({})).await?, "done");
    things.until_phase("Running").await?;
    assert!(things.key("create").await?.is_some());
    things.world.stop().await
}

/// Returns a machine whose flow waits for a signal and then runs `step`.
fn wait_then_run(step: Value) -> Value {
    machine(json!({
        "phases": [
            {"name": "Work", "flow": "work", "onDone": "Done", "onError": "Interrupted"},
            {"name": "Interrupted", "stable": true},
            {"name": "Done", "terminal": true},
        ],
        "flows": {"work": {"serial": [
            steps("wait", json!([{"wait": {"signals": ["go"]}}, {}])),
            step,
        ]}},
    }))
}

/// Creates one Thing whose flow waits.
async fn start_waiting(step: Value) -> Result<Things> {
    let things = Things::start().await?;
    things.world.apply(&wait_then_run(step)).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    things.until_node("Work/wait", has_started).await?;
    Ok(things)
}

fn has_started(node: &Value) -> bool {
    node.get("startTime").is_some()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_flow_keeps_the_definition_that_it_started_with() -> Result<()> {
    let things = start_waiting(put("earlier", "1")).await?;
    things
        .world
        .apply(&wait_then_run(put("later", "1")))
        .await?;
    things.until_generation().await?;
    let go = || json!({"signal": {"name": "go"}});
    things.command("Signal", go()).await?;
    things.until_phase("Done").await?;
    assert_eq!(things.key("earlier").await?.as_deref(), Some("1"));
    assert_eq!(things.key("later").await?, None);

    things.command("Restart", json!({})).await?;
    things.until_node("Work/wait", has_started).await?;
    things.command("Signal", go()).await?;
    things.until_phase("Done").await?;
    assert_eq!(things.key("later").await?.as_deref(), Some("1"));
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_with_a_tampered_tree_is_not_run() -> Result<()> {
    let things = start_waiting(put("earlier", "1")).await?;
    let trees = things.world.config.scan("trees/").await?;
    let forged = trees
        .into_iter()
        .map(|(key, tree)| Write::Put(key, tree.replace("earlier", "forged")));
    things.world.config.write(forged.collect(), &[]).await?;
    things
        .world
        .apply(&wait_then_run(put("later", "1")))
        .await?;
    things.until_generation().await?;
    let reason = things.until_failed().await?;
    expect![[r#"the stored state is not trusted, so the machine stops: its phase "Work" began under an earlier declaration, whose tree 397e616645da4c7b35af7aad2b76235c is missing from the config store or was modified. A Command with verb Restart starts again at the initial phase"#]].assert_eq(&reason);
    things.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_whose_handler_was_removed_is_interrupted() -> Result<()> {
    let then = json!({"name": "then", "handler": "remedy"});
    let things = start_waiting(then.clone()).await?;
    let mut other = wait_then_run(then);
    other["spec"]["module"]["file"] = "nothing.wasm".into();
    other["spec"]["machine"]["flows"] = json!({"work": {"serial": [{"handler": "root"}]}});
    things.world.apply(&other).await?;
    things.until_generation().await?;
    things
        .command("Signal", json!({"signal": {"name": "go"}}))
        .await?;
    things.until_phase("Interrupted").await?;
    expect![[r#"
        Interrupted
          Work: fatal, error "the module does not have the handler \"remedy\" any more; it has: root"
            then: fatal, error "the module does not have the handler \"remedy\" any more; it has: root"
            wait: done
    "#]].assert_eq(&things.render_state("one").await?);
    things.world.stop().await
}

/// Records the notices that it receives.
#[derive(Clone, Default)]
struct Journal(Arc<Mutex<Vec<String>>>);

impl RunObserver for Journal {
    fn on_machine_notice(&self, _: &ObjectRef, object: &ObjectRef, notice: &MachineNotice) {
        let notice = format!("{object}: {notice:?}");
        // Omit the duration and the Command's identity.
        let summary = notice
            .split(", elapsed:")
            .next()
            .and_then(|summary| summary.split(" { uid").next());
        let summary = summary.unwrap_or_default().to_owned();
        self.0.lock().unwrap().push(summary);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_embedder_is_notified_before_and_after_each_step_and_flow() -> Result<()> {
    let journal = Journal::default();
    let observer = journal.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.observer(observer)
    })
    .await?;
    let things = Things { world };
    things.world.apply(&definition("Thing")).await?;
    let first = json!({"fail": {"message": "no", "causes": ["entered", "again"]}});
    let spec = json!({
        "phases": [
            {"name": "Work", "flow": "work", "onDone": "Done", "onError": "Interrupted"},
            {"name": "Interrupted", "stable": true},
            {"name": "Done", "terminal": true},
        ],
        "flows": {"work": {"serial": [
            {"name": "first", "handler": "root", "retry": {"threshold": 1}, "parameters": {"script": first}},
            put("second", "1"),
        ]}},
    });
    things.world.apply(&machine(spec)).await?;
    things.world.apply(&thing("one", json!({}))).await?;
    things.until_phase("Interrupted").await?;
    things.command("Resume", json!({})).await?;
    things.until_phase("Done").await?;
    things.world.settled(&["things"]).await?;
    expect![[r#"
        default/one: PhaseEntered { from: "", to: "Work" }
        default/one: FlowStarted { flow: "work" }
        default/one: StepStarted { path: "Work/first" }
        default/one: StepEnded { path: "Work/first", error: Some("still failing after 1 attempt: no")
        default/one: FlowFailed { flow: "work", message: "still failing after 1 attempt: no" }
        default/one: PhaseEntered { from: "Work", to: "Interrupted" }
        default/one: CommandDone
        default/one: FlowResumed { flow: "work", from: FailedStep }
        default/one: PhaseEntered { from: "Interrupted", to: "Work" }
        default/one: StepEnded { path: "Work/first", error: None
        default/one: StepStarted { path: "Work/second" }
        default/one: StepEnded { path: "Work/second", error: None
        default/one: FlowCompleted { flow: "work" }
        default/one: PhaseEntered { from: "Work", to: "Done" }"#]].assert_eq(&journal.0.lock().unwrap().join("\n"));
    things.world.stop().await
}
