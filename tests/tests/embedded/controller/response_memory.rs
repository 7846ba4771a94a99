//! The memory and slots of runs that read large responses.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::result::SinkResponse;
use configurator_core::run::{Call, Finish, Run};
use configurator_guest::module::Module;
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_sinks::response_budget::MIN_RESPONSE_MEMORY;
use configurator_sinks::{Scope, Sink, Sinks};
use configurator_tests::configurator;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::world::{StoreLocation, World};
use expect_test::expect;
use serde_json::json;

use crate::controller::failures::RefusingSink;
use crate::controller::fixture::{has_key, object, put, scripted};

/// Tracks the size of the responses that paused runs hold.
#[derive(Clone, Default)]
struct PausedRunObserver(Arc<Mutex<PausedRuns>>);

#[derive(Default)]
struct PausedRuns {
    /// The bytes held by each paused run.
    bytes_by_run: BTreeMap<String, u64>,
    /// The peak total across all paused runs.
    peak: u64,
    /// The number of runs that restarted.
    restarts: usize,
}

impl RunObserver for PausedRunObserver {
    fn before_call(&self, run: &Run, _: &Call, _: &Module) {
        self.0.lock().unwrap().bytes_by_run.remove(run.id());
    }

    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        let mut runs = self.0.lock().unwrap();
        match end {
            RunEnd::Paused(_) => {
                runs.bytes_by_run
                    .insert(run.id().to_owned(), run.size_of_responses());
                runs.peak = runs.peak.max(runs.bytes_by_run.values().sum());
            }
            RunEnd::Finished(Finish::Restart { .. }) => runs.restarts += 1,
            RunEnd::Finished(_) => {}
        }
    }
}

// The observer learns that a run resumed only at its next call. On a second thread, another run could pause in between.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn delayed_runs_share_a_part_of_the_response_memory() -> Result<()> {
    let paused = PausedRunObserver::default();
    let observer = paused.clone();
    let is_recovered = Arc::new(AtomicBool::new(false));
    let refusing = is_recovered.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder
            .observer(observer)
            .response_memory(MIN_RESPONSE_MEMORY)
            .max_retry_after(Duration::from_millis(100))
            .decorate_sinks(move |sinks| Sinks {
                configstore: Arc::new(RefusingSink {
                    inner: sinks.configstore.clone(),
                    object_prefix: "default/",
                    fault: Fault::new(FaultKind::ConfigstoreUnavailable, "not now"),
                    is_recovered: refusing,
                }),
                ..sinks
            })
    })
    .await?;
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "large"}});
    world.apply(&namespace).await?;
    for number in 0..3 {
        let large = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": format!("large-{number}"), "namespace": "large"},
            "data": {"text": "x".repeat(1_000_000)},
        });
        world.apply(&large).await?;
    }
    // The second phase receives 3 MB of responses, and the sink refuses its request.
    let mut configurator = scripted("large", json!({}));
    let spec = &mut configurator["spec"];
    spec["chain"]["phases"] =
        json!([{"name": "list", "handler": "root"}, {"name": "put", "handler": "root"}]);
    spec["parameters"] = json!({
        "list": {"requests": [{"name": "list", "listConfigMaps": "large"}]},
        "put": {"requests": [put("made", "made-{name}")]},
    });
    spec["capabilities"]["kubernetes"] = json!([{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["list"]}]);
    spec["retry"] = json!({"maxAttempts": 1, "initialDelay": "10ms", "maxDelay": "100ms"});
    world.apply(&configurator).await?;
    // The first two objects arrive one by one, because a run cannot pause while the reads of others fill the memory.
    for number in 0..5 {
        world.apply(&object(&format!("web-{number}"))).await?;
        let bytes = 3_000_000 * (number + 1).min(2);
        world
            .until("the first runs to pause", || async {
                Ok(paused.0.lock().unwrap().peak >= bytes)
            })
            .await?;
    }
    world
        .until("a run to restart", || async {
            Ok(paused.0.lock().unwrap().restarts > 0)
        })
        .await?;
    is_recovered.store(true, Ordering::Relaxed);
    world.settled(&["large"]).await?;
    assert_eq!(world.keys().await?.len(), 5);
    let peak = paused.0.lock().unwrap().peak;
    assert!((6_000_000..=8 << 20).contains(&peak), "{peak}");
    let held = world.metric("configurator_response_memory_bytes");
    expect!["configurator_response_memory_bytes 0"].assert_eq(&held);
    world.stop().await
}

/// Responds to requests for the object `default/large` with a large response, which arrives when the gate is open.
struct LargeResponseSink {
    inner: Arc<dyn Sink>,
    gated: Arc<dyn Sink>,
}

#[async_trait]
impl Sink for LargeResponseSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if scope.object != "default/large" {
            return self.inner.execute(operation, scope).await;
        }
        scope.reservation.grow_to(1 << 20).await?;
        self.gated.execute(operation, scope).await
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_run_that_reads_a_large_response_lends_its_slot() -> Result<()> {
    check_lending(false).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_step_that_reads_a_large_response_lends_its_slot() -> Result<()> {
    check_lending(true).await
}

/// Checks that the host handles another object while the object in the only concurrency slot reads a large response.
async fn check_lending(is_machine: bool) -> Result<()> {
    let gate = Gate::new(GateMode::Held);
    let host_gate = gate.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.decorate_sinks(move |sinks| Sinks {
            configstore: Arc::new(LargeResponseSink {
                inner: sinks.configstore.clone(),
                gated: host_gate.wrap_configstore(sinks.clone()).configstore,
            }),
            ..sinks
        })
    })
    .await?;
    let script = json!({"requests": [put("made", "made-{name}")]});
    let mut configurator = scripted("one", script.clone());
    configurator["spec"]["concurrency"] = json!(1);
    if is_machine {
        configurator::make_machine(&mut configurator, script);
    }
    world.apply(&configurator).await?;
    world.apply(&object("large")).await?;
    gate.arrivals(1).await;
    world.apply(&object("small")).await?;
    world
        .until("the other object to be handled", || async {
            has_key(&world, "basic/made-small").await
        })
        .await?;
    assert!(!has_key(&world, "basic/made-large").await?);
    gate.set(GateMode::Open);
    world.settled(&["one"]).await?;
    assert!(has_key(&world, "basic/made-large").await?);
    world.stop().await
}
