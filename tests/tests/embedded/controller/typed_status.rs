//! The causes and conditions that tools read from a status. The tests run in virtual time.

use anyhow::Result;
use configurator_host::call_mode::CallMode;
use configurator_host::host::HostBuilder;
use configurator_host::shards::Sharding;
use configurator_resource::definitions;
use configurator_sinks::secretstore::{STATE_KEY, Secret};
use configurator_tasks::clock::VirtualClock;
use configurator_tests::configurator::make_machine;
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::gate::{Gate, GateMode};
use configurator_tests::guests;
use configurator_tests::world::{StoreLocation, World};
use serde_json::{Value, json};

use crate::controller::fixture::{object, put, scripted, until_reason};

async fn start(change: impl FnOnce(HostBuilder) -> HostBuilder) -> Result<World> {
    let world = World::start_at(&StoreLocation::default(), |builder| {
        change(
            builder
                .clock(VirtualClock::starting_at(Default::default()))
                .call_mode(CallMode::Inline),
        )
    })
    .await?;
    world.apply(&object("web")).await?;
    Ok(world)
}

async fn status(world: &World, name: &str) -> Result<Value> {
    let api = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    Ok(api.get(name).await?.data["status"].take())
}

#[tokio::test(start_paused = true)]
async fn the_origin_of_a_failure_is_its_cause_whatever_its_text() -> Result<()> {
    let world = start(|builder| builder).await?;
    let fail = |is_fatal: bool| json!({"fail": {"message": "a is forbidden: exceeded quota: b", "isFatal": is_fatal}});
    for (name, script, reason, list, cause) in [
        ("fatal", fail(true), "ObjectsFailed", "failures", "Handler"),
        (
            "again",
            fail(false),
            "ObjectsRetrying",
            "retrying",
            "Handler",
        ),
        (
            "denied",
            json!({"requests": [put("a", "a")]}),
            "ObjectsFailed",
            "failures",
            "Permission",
        ),
    ] {
        let mut configurator = scripted(name, script);
        configurator["spec"]["capabilities"] = json!({});
        world.apply(&configurator).await?;
        until_reason(&world, name, "Degraded", reason).await?;
        assert_eq!(status(&world, name).await?[list][0]["cause"], cause);
    }
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_broken_spec_hides_no_trouble_of_the_running_generation() -> Result<()> {
    let (gate, source) = (
        Gate::new(GateMode::Open),
        FakeModuleSource::with(guests::scripted()),
    );
    let host_gate = gate.clone();
    let world = start(|builder| {
        builder
            .modules(source.clone())
            .decorate_sinks(move |sinks| host_gate.wrap_configstore(sinks))
    })
    .await?;
    let mut configurator = scripted("a", Value::Null);
    make_machine(&mut configurator, json!({"requests": [put("a", "{name}")]}));
    world.apply(&configurator).await?;
    world.settled(&["a"]).await?;
    configurator["spec"]["watch"]["fields"] = json!(["["]);
    world.apply(&configurator).await?;
    until_reason(&world, "a", "Ready", "RunningPrevious").await?;

    gate.set(GateMode::Unavailable);
    for number in 0..20 {
        world.apply(&object(&format!("web-{number}"))).await?;
    }
    source.put(Err("no response".into()));
    let value = configurator_core::document::Document::null();
    world
        .secrets
        .restore(STATE_KEY, Secret { version: 1, value })
        .await?;
    for (condition, reason) in [
        ("StoresAvailable", "ConfigstoreUnavailable"),
        ("SourceAvailable", "SourceUnavailable"),
        ("StateKeyIntact", "StateKeyLost"),
        ("Degraded", "Invalid"),
    ] {
        until_reason(&world, "a", condition, reason).await?;
        assert!(world.metric("configurator_condition").contains(reason));
    }

    gate.set(GateMode::Open);
    source.put(Ok(guests::scripted()));
    world
        .until("the outages have ended", || async {
            Ok(!status(&world, "a").await?["conditions"]
                .to_string()
                .contains("Available"))
        })
        .await?;
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_earlier_crd_gets_the_fields_that_it_declares() -> Result<()> {
    let world = start(|builder| builder.sharding(Sharding::new("default", "host"))).await?;
    let mut definition = definitions()
        .into_iter()
        .find(|found| found["spec"]["names"]["kind"] == "ClusterConfigurator")
        .unwrap();
    for (parent, field) in [
        ("/failures/items/properties", "cause"),
        ("/hosts/items/properties/failures/items/properties", "cause"),
        ("/hosts/items/properties", "conditions"),
    ] {
        let pointer =
            format!("/spec/versions/0/schema/openAPIV3Schema/properties/status/properties{parent}");
        let fields = definition.pointer_mut(&pointer).unwrap();
        fields.as_object_mut().unwrap().remove(field);
    }
    world.apply(&definition).await?;
    let mut configurator = scripted("a", json!({"fail": {"message": "no", "isFatal": true}}));
    configurator["spec"]["record"] = true.into();
    world.apply(&configurator).await?;
    let message = until_reason(&world, "a", "Effective", "FieldsOverridden").await?;
    assert!(message.starts_with("spec.record: "), "{message}");
    until_reason(&world, "a", "Degraded", "ObjectsFailed").await?;
    let status = status(&world, "a").await?;
    for failure in [&status["failures"][0], &status["hosts"][0]["failures"][0]] {
        assert_eq!(
            (failure["name"].as_str(), failure.get("cause")),
            (Some("web"), None)
        );
    }
    world.stop().await
}
