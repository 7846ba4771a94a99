//! Machines with a phase in progress when the host swaps the module.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use configurator_host::internal::recording::{DEFAULT_RECORDINGS_SIZE, Recording, module_path};
use configurator_host::observer::Notice;
use configurator_host::recording::Recorder;
use configurator_modules::{DEFAULT_COPIES_SIZE, ModuleCopies, ModuleDirectory, ModuleSources};
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::machine::{Machine, definition, put};
use configurator_tests::run_recorder::RunRecorder;
use configurator_tests::world::{StoreLocation, World};
use expect_test::{Expect, expect};
use serde_json::{Value, json};
use tempfile::TempDir;

/// Returns a step that waits for the signal `go`.
fn pause() -> Value {
    let scripts = json!([{"wait": {"signals": ["go"]}}, {}]);
    json!({"name": "pause", "handler": "root", "parameters": {"scripts": scripts}})
}

fn configurator(work: Value, upgrade: &str) -> Value {
    json!({
        "apiVersion": "configurator.dev/v1alpha1",
        "kind": "ClusterConfigurator",
        "metadata": {"name": "scripted"},
        "spec": {
            "watch": {"apiVersion": "example.org/v1", "kind": "Thing"},
            "module": {"file": "scripted.wasm"},
            "machine": {
                "moduleUpgrade": upgrade,
                "requeueAfter": "10ms",
                "phases": [
                    {"name": "Work", "onDone": "More", "serial": work},
                    {"name": "More", "onDone": "Done", "serial": [put("more", "1")]},
                    {"name": "Done", "terminal": true},
                ],
            },
            "capabilities": {"configstore": [{"prefixes": ["basic/"], "verbs": ["get", "create", "update"]}]},
        },
    })
}

/// A host with one Thing and its machine.
struct Fixture {
    world: World,
    machine: Machine,
}

impl Fixture {
    async fn start(world: World, configurator: &Value) -> Result<Self> {
        world.apply(&definition("Thing")).await?;
        world.apply(configurator).await?;
        let thing = json!({
            "apiVersion": "example.org/v1", "kind": "Thing",
            "metadata": {"namespace": "default", "name": "one"}, "spec": {},
        });
        world.apply(&thing).await?;
        let machine = Machine::of(
            &world.client,
            "scripted",
            "example.org/v1",
            "Thing",
            "default",
        );
        Ok(Self {
            machine: machine.await?,
            world,
        })
    }

    /// Waits until the machine waits for the signal `go`.
    async fn until_paused(&self) -> Result<()> {
        let pause_started = "/status/state/Work/state/pause/startTime";
        let is_waiting = |thing: &Value| thing.pointer(pause_started).is_some();
        self.machine
            .until("one", "the step waits", is_waiting)
            .await?;
        self.world.settled(&["scripted"]).await
    }

    async fn stop(self) -> Result<()> {
        // The machine also holds an API client.
        drop(self.machine);
        self.world.stop().await
    }

    async fn signal_go(&self) -> Result<()> {
        let go = json!({"signal": {"name": "go"}});
        assert_eq!(self.machine.command("one", "Signal", go).await?, "done");
        Ok(())
    }
}

/// Returns the phase and the module of each call.
fn call_log(run_recorder: &RunRecorder) -> String {
    let names = [1, 2].map(|number| digest(&variant(&scripted(), number)));
    let mut text = String::new();
    for (phase, module) in run_recorder.runs().into_iter().flat_map(|run| run.calls) {
        let number = names.iter().position(|name| *name == module).unwrap();
        text += &format!("{phase}: {}\n", ["one", "two"][number]);
    }
    text
}

async fn until_swapped(run_recorder: &RunRecorder) {
    let is_swapped = |notice: &Notice| matches!(notice, Notice::Swapped { .. });
    run_recorder.next(0, is_swapped).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_entry_finishes_on_its_module_and_the_next_entry_uses_the_new_one() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (module_source, run_recorder) = (FakeModuleSource::with(one), RunRecorder::new());
    let gate = Gate::new(GateMode::Held);
    let sink_gate = gate.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder
            .modules(module_source.clone())
            .observer(run_recorder.clone())
            .decorate_sinks(move |sinks| sink_gate.wrap_configstore(sinks))
    })
    .await?;
    let work = json!([put("first", "1"), put("second", "1")]);
    let fixture = Fixture::start(world, &configurator(work, "NextEntry")).await?;
    gate.arrivals(1).await;
    module_source.put(Ok(two));
    until_swapped(&run_recorder).await;
    gate.set(GateMode::Open);
    fixture.machine.until_phase("one", "Done").await?;
    expect![[r#"
        Work: one
        Work: two
        More: two
    "#]]
    .assert_eq(&call_log(&run_recorder));
    fixture.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pinned_phase_ends_on_the_module_that_it_started_with() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (module_source, run_recorder) = (FakeModuleSource::with(one), RunRecorder::new());
    let world = crate::reload::swap::world(&module_source, &run_recorder).await?;
    let work = json!([pause(), put("after", "1")]);
    let fixture = Fixture::start(world, &configurator(work, "Pinned")).await?;
    fixture.until_paused().await?;
    module_source.put(Ok(two));
    until_swapped(&run_recorder).await;
    fixture.signal_go().await?;
    fixture.machine.until_phase("one", "Done").await?;
    expect![[r#"
        Work: one
        Work: one
        Work: one
        More: two
    "#]]
    .assert_eq(&call_log(&run_recorder));
    fixture.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pinned_phase_stops_using_a_module_that_was_rolled_back() -> Result<()> {
    let good = variant(&scripted(), 1);
    let (module_source, run_recorder) = (FakeModuleSource::with(good.clone()), RunRecorder::new());
    let world = crate::reload::swap::world(&module_source, &run_recorder).await?;
    let mut configurator = configurator(json!([pause(), put("after", "1")]), "Pinned");
    let canary = json!({"percent": 99, "duration": "1h", "minRuns": 1, "maxFaults": 0});
    configurator["spec"]["module"]["rollout"] = json!({"canary": canary});
    configurator["spec"]["retry"] = json!({"initialDelay": "10ms", "maxDelay": "10ms"});
    let fixture = Fixture::start(world, &configurator).await?;
    fixture.until_paused().await?;
    module_source.put(Ok(crate::reload::canary::broken()));
    run_recorder
        .next(0, |notice| matches!(notice, Notice::CanaryStarted { .. }))
        .await;
    // Create enough objects that the canary handles some of them.
    let things: Vec<String> = (0..6).map(|number| format!("t{number}")).collect();
    for name in &things {
        let thing = json!({
            "apiVersion": "example.org/v1", "kind": "Thing",
            "metadata": {"namespace": "default", "name": name}, "spec": {},
        });
        fixture.world.apply(&thing).await?;
    }
    run_recorder
        .next(0, |notice| matches!(notice, Notice::RolledBack { .. }))
        .await;
    for name in &things {
        let go = json!({"signal": {"name": "go"}});
        let pause_started = "/status/state/Work/state/pause/startTime";
        let is_waiting = |thing: &Value| {
            let failed = thing.pointer("/status/state/Work/state/pause/error");
            thing.pointer(pause_started).is_some() && failed.is_none()
        };
        fixture
            .machine
            .until(name, "the step waits", is_waiting)
            .await?;
        assert_eq!(fixture.machine.command(name, "Signal", go).await?, "done");
        fixture.machine.until_phase(name, "Done").await?;
    }
    fixture.stop().await
}

/// Starts a host in this folder that loads `scripted.wasm` and records into the folder `runs`. If `has_copies` is true, it stores copies of
/// fetched modules.
async fn host_in(folder: &TempDir, run_recorder: &RunRecorder, has_copies: bool) -> Result<World> {
    let location = StoreLocation {
        folder: Some(folder.path().to_owned()),
    };
    let files = ModuleDirectory::new(folder.path()).poll_interval(Duration::from_millis(10));
    let mut modules = ModuleSources::new().files(files);
    if has_copies {
        let copies = ModuleCopies::open(folder.path().join("copies"), DEFAULT_COPIES_SIZE)?;
        modules = modules.copies(Arc::new(copies));
    }
    let recorder = Recorder::new(folder.path().join("runs"), DEFAULT_RECORDINGS_SIZE)?;
    World::start_at(&location, |builder| {
        let builder = builder.modules(modules).observer(run_recorder.clone());
        builder.recorder(recorder)
    })
    .await
}

/// Restarts a host with another module while a pinned phase is in progress.
async fn restart_mid_phase(
    has_copies: bool,
    run_recorder: &RunRecorder,
) -> Result<(TempDir, Fixture)> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("scripted.wasm");
    std::fs::write(&file, &one)?;
    let work = json!([pause(), put("after", "1")]);
    let configurator = configurator(work, "Pinned");
    let world = host_in(&folder, run_recorder, has_copies).await?;
    let fixture = Fixture::start(world, &configurator).await?;
    fixture.until_paused().await?;
    fixture.stop().await?;

    // Keep only the recordings of the second host, which did not start the phase.
    std::fs::remove_dir_all(folder.path().join("runs"))?;
    std::fs::write(&file, &two)?;
    let location = StoreLocation {
        folder: Some(folder.path().to_owned()),
    };
    let stored_modules = vec![configurator_core::layers::Write::DeletePrefix(
        "modules/".to_owned(),
    )];
    location
        .open()
        .await?
        .config
        .write(stored_modules, &[])
        .await?;
    let world = host_in(&folder, run_recorder, has_copies).await?;
    let fixture = Fixture::start(world, &configurator).await?;
    fixture.until_paused().await?;
    Ok((folder, fixture))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pinned_phase_continues_after_a_restart_with_a_copy_of_its_module() -> Result<()> {
    let run_recorder = RunRecorder::new();
    let (folder, fixture) = restart_mid_phase(true, &run_recorder).await?;
    fixture.signal_go().await?;
    fixture.machine.until_phase("one", "Done").await?;
    expect![[r#"
        Work: one
        Work: one
        Work: one
        More: two
    "#]]
    .assert_eq(&call_log(&run_recorder));
    fixture.stop().await?;
    let runs = folder.path().join("runs");
    let found = Recording::find(&runs)?;
    assert!(found.len() >= 2, "{found:?}");
    let mut modules = BTreeSet::new();
    for file in found {
        modules.insert(Recording::read(&file)?.module);
    }
    for number in [1, 2] {
        let bytes = variant(&scripted(), number);
        let name = digest(&bytes);
        assert!(modules.contains(&name), "{modules:?}");
        assert_eq!(std::fs::read(module_path(&runs, &name))?, bytes);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pinned_phase_whose_module_is_gone_reports_it_and_can_be_restarted() -> Result<()> {
    let run_recorder = RunRecorder::new();
    let (_folder, fixture) = restart_mid_phase(false, &run_recorder).await?;
    fixture.signal_go().await?;
    let failed = "/status/state/Work/state/pause/error";
    let has_failed = |thing: &Value| thing.pointer(failed).is_some();
    fixture
        .machine
        .until("one", "the step fails", has_failed)
        .await?;
    let thing = fixture.machine.get("one").await?;
    let names = [1, 2].map(|number| digest(&variant(&scripted(), number)));
    let message = thing.pointer(failed).unwrap().to_string();
    let message = message.replace(&names[0], "ONE").replace(&names[1], "TWO");
    let check = |actual: &str, expected: Expect| expected.assert_eq(actual);
    check(
        &message,
        expect![[
            r#""the phase started with the module ONE and stays on it (spec.machine.moduleUpgrade is Pinned), but the module is unavailable: the source has TWO instead, and no stored copy exists. Restore the module, or restart the phase with a Command with verb Restart""#
        ]],
    );
    assert_eq!(
        fixture.machine.command("one", "Restart", json!({})).await?,
        "done"
    );
    fixture.until_paused().await?;
    fixture.signal_go().await?;
    fixture.machine.until_phase("one", "Done").await?;
    check(
        &call_log(&run_recorder),
        expect![[r#"
        Work: one
        Work: two
        Work: two
        Work: two
        More: two
    "#]],
    );
    fixture.stop().await
}
