//! Outages, refusals, and retries of failed objects.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::result::SinkResponse;
use configurator_resource::ClusterConfigurator;
use configurator_sinks::{Scope, Sink, Sinks};
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::world::{StoreLocation, World};
use expect_test::expect;
use kube::api::{Api, Patch, PatchParams};
use serde_json::json;

use crate::controller::fixture::{has_key, object, put, scripted, until_reason};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_outage_parks_runs_without_failing_them() -> Result<()> {
    let gate = Gate::new(GateMode::Unavailable);
    let host_gate = gate.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.decorate_sinks(move |sinks| host_gate.wrap_configstore(sinks))
    })
    .await?;
    let mut configurator = scripted("parked", json!({"requests": [put("made", "made-{name}")]}));
    configurator["spec"]["retry"] = json!({"maxAttempts": 2});
    for number in 0..20 {
        world.apply(&object(&format!("web-{number}"))).await?;
    }
    world.apply(&configurator).await?;
    let message = until_reason(&world, "parked", "Degraded", "SinkUnavailable").await?;
    expect!["runs are parked until the configstore sink is available again: no response"]
        .assert_eq(&message);
    let refused = gate.refused();
    assert!(
        refused <= 20,
        "{refused}: a parked run does not resend its request"
    );
    gate.set(GateMode::Open);
    world.settled(&["parked"]).await?;
    assert_eq!(world.keys().await?.len(), 20);
    until_reason(&world, "parked", "Degraded", "AsExpected").await?;
    world.stop().await
}

/// A config store that refuses the requests of some objects.
pub struct RefusingSink {
    pub inner: Arc<dyn Sink>,
    /// The name prefix of the refused objects.
    pub object_prefix: &'static str,
    pub fault: Fault,
    pub is_recovered: Arc<AtomicBool>,
}

#[async_trait]
impl Sink for RefusingSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let is_refused = scope.object.starts_with(self.object_prefix);
        match is_refused && !self.is_recovered.load(Ordering::Relaxed) {
            true => Err(self.fault.clone()),
            false => self.inner.execute(operation, scope).await,
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

/// Refuses one object until the other objects have succeeded, and checks that it then succeeds too.
async fn refuse_one(status: Option<u16>, retry_after: Option<Duration>) -> Result<()> {
    let fault = Fault {
        status,
        ..Fault::new(FaultKind::ConfigstoreUnavailable, "not now").with_retry_after(retry_after)
    };
    let is_recovered = Arc::new(AtomicBool::new(false));
    let refusing = is_recovered.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder
            .max_retry_after(Duration::from_millis(100))
            .decorate_sinks(move |sinks| Sinks {
                configstore: Arc::new(RefusingSink {
                    inner: sinks.configstore.clone(),
                    object_prefix: "default/poisoned",
                    fault,
                    is_recovered: refusing,
                }),
                ..sinks
            })
    })
    .await?;
    let mut configurator = scripted("shared", json!({"requests": [put("made", "made-{name}")]}));
    configurator["spec"]["retry"] =
        json!({"maxAttempts": 1, "initialDelay": "10ms", "maxDelay": "100ms"});
    world.apply(&object("poisoned")).await?;
    world.apply(&configurator).await?;
    let message = until_reason(&world, "shared", "Degraded", "ObjectsDelayed").await?;
    expect!["a server has refused 1 object for now; see status.delayed"].assert_eq(&message);
    for number in 0..20 {
        world.apply(&object(&format!("web-{number}"))).await?;
    }
    world
        .until("the other objects succeed", || async {
            Ok(world.keys().await?.len() == 20)
        })
        .await?;
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    let delayed = || async {
        let status = api.get("shared").await?.status.unwrap_or_default();
        Ok::<_, anyhow::Error>(status.delayed)
    };
    world
        .until("more refusals than attempts", || async {
            Ok(delayed().await?.iter().any(|entry| entry.refusals > 1))
        })
        .await?;
    let reported = delayed().await?;
    assert_eq!(
        (reported.len(), &*reported[0].name, &*reported[0].message),
        (1, "poisoned", "not now")
    );
    is_recovered.store(true, Ordering::Relaxed);
    world.settled(&["shared"]).await?;
    assert!(has_key(&world, "basic/made-poisoned").await?);
    until_reason(&world, "shared", "Degraded", "AsExpected").await?;
    assert_eq!(delayed().await?, []);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_temporarily_refused_object_does_not_delay_others() -> Result<()> {
    // These cases represent a disruption budget that forbids an eviction, an aggregated API that is down, and a request that times out.
    for status in [Some(429), Some(503), None] {
        refuse_one(status, None).await?;
    }
    refuse_one(Some(503), Some(Duration::from_secs(u64::from(u32::MAX)))).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_can_retry_failed_objects() -> Result<()> {
    let world = World::start().await?;
    let elsewhere = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "copy", "namespace": "elsewhere"}});
    let mut configurator = scripted(
        "asked",
        json!({"requests": [{"name": "copy", "apply": elsewhere}]}),
    );
    configurator["spec"]["retry"] = json!({"maxAttempts": 1});
    world.apply(&object("web")).await?;
    world.apply(&configurator).await?;
    let message = until_reason(&world, "asked", "Degraded", "ObjectsFailed").await?;
    expect!["1 object has failed; see status.failures"].assert_eq(&message);
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "elsewhere"}}))
        .await?;
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    let again = json!({"metadata": {"annotations": {"configurator.dev/retry": "please"}}});
    api.patch("asked", &PatchParams::default(), &Patch::Merge(&again))
        .await?;
    until_reason(&world, "asked", "Degraded", "AsExpected").await?;
    let failures = api.get("asked").await?.status.unwrap_or_default().failures;
    assert!(failures.is_empty(), "{failures:?}");
    world.stop().await
}
