//! Sinks that the embedder of a host adds.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::Operation;
use configurator_core::result::SinkResponse;
use configurator_guest::options::GuestOptions;
use configurator_simulator::Simulator;
use configurator_simulator::scenario::Scenario;
use configurator_sinks::{Scope, Sink};
use configurator_tests::configurator;
use configurator_tests::guests;
use configurator_tests::world::{StoreLocation, World};
use expect_test::expect;
use serde_json::{Value, json};

/// The zones of a name server that records its requests.
#[derive(Clone, Default)]
struct Zones {
    requests: Arc<Mutex<Vec<String>>>,
    /// The faults to return before any request succeeds. The sink returns the last one first.
    faults: Arc<Mutex<Vec<Fault>>>,
}

#[async_trait]
impl Sink for Zones {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Extension(request) = operation.operation() else {
            panic!("{operation}");
        };
        let body = request.body.as_ref().map_or("", Document::as_str);
        self.requests
            .lock()
            .unwrap()
            .push(format!("{} {} {body}", request.verb, request.target));
        if let Some(fault) = self.faults.lock().unwrap().pop() {
            return Err(fault);
        }
        Ok(SinkResponse {
            query_objects: vec![Document::of(&json!({"serial": 7})).unwrap()],
            changed: true,
            http_response: None,
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

impl Zones {
    fn requests(&self) -> Vec<String> {
        self.requests.lock().unwrap().clone()
    }

    async fn world(&self) -> Result<World> {
        let zones = self.clone();
        World::start_at(&StoreLocation::default(), |builder| {
            builder.extension("dns", zones)
        })
        .await
    }
}

/// Returns a Configurator for ConfigMaps that sends one request and writes the names of its results to a key.
fn sender_configurator(request: &Value, rule: Value) -> Value {
    let mut configurator = configurator::scripted(
        "sender",
        json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}}),
        json!({"requests": [request]}),
        json!({"extension": [rule], "configstore": [{"prefixes": [""], "verbs": ["update"]}]}),
    );
    let put = json!({"name": "seen", "put": {"key": "{name}", "value": "{results}"}});
    configurator["spec"]["parameters"]["second"] = json!({"requests": [put]});
    configurator["spec"]["chain"]["phases"]
        .as_array_mut()
        .unwrap()
        .push(json!({"name": "second", "handler": "root"}));
    configurator
}

fn upsert(extension: &str) -> Value {
    json!({
        "name": "upsert",
        "onError": "catch",
        "extension": {"extension": extension, "verb": "upsert", "target": "example.org/{name}", "body": {"a": 1}},
    })
}

fn rule() -> Value {
    json!({"extensions": ["dns", "mail"], "targets": ["example.org/*"], "verbs": ["upsert"]})
}

fn object() -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "www", "namespace": "default", "labels": {"handled": "yes"}},
    })
}

/// Returns the request results that the second phase received.
async fn second_phase_results(world: &World) -> Result<String> {
    world.settled(&["sender"]).await?;
    let keys = world.keys().await?;
    let found = keys.into_iter().find(|(key, _)| key.ends_with("basic/www"));
    Ok(found.map(|(_, value)| value).unwrap_or_default())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_extension_executes_requests_and_the_next_phase_gets_its_responses() -> Result<()> {
    let zones = Zones::default();
    let world = zones.world().await?;
    world
        .apply(&sender_configurator(&upsert("dns"), rule()))
        .await?;
    world.apply(&object()).await?;
    let results = second_phase_results(&world).await?;
    assert_eq!(zones.requests(), [r#"upsert example.org/www {"a":1}"#]);
    assert!(results.contains("serial"), "{results}");
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_reaches_an_extension_without_a_rule() -> Result<()> {
    let zones = Zones::default();
    let world = zones.world().await?;
    let elsewhere = json!({"extensions": ["dns"], "targets": ["example.com/*"], "verbs": ["*"]});
    world
        .apply(&sender_configurator(&upsert("dns"), elsewhere))
        .await?;
    world.apply(&object()).await?;
    let results = second_phase_results(&world).await?;
    assert!(results.contains("ResourcePermission"), "{results}");
    assert_eq!(zones.requests(), Vec::<String>::new());
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unknown_extension_is_not_supported() -> Result<()> {
    let zones = Zones::default();
    let world = zones.world().await?;
    world
        .apply(&sender_configurator(&upsert("mail"), rule()))
        .await?;
    world.apply(&object()).await?;
    let results = second_phase_results(&world).await?;
    assert!(
        results.contains("UnsupportedResourceOperation"),
        "{results}"
    );
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unavailable_extension_delays_only_the_runs_that_need_it() -> Result<()> {
    let zones = Zones::default();
    // An extension that reports the API as unavailable must not make the host wait for the API.
    zones
        .faults
        .lock()
        .unwrap()
        .push(Fault::new(FaultKind::ApiServerUnavailable, "away"));
    let world = zones.world().await?;
    let mut request = upsert("dns");
    request["onError"] = "fail".into();
    world.apply(&sender_configurator(&request, rule())).await?;
    world.apply(&object()).await?;
    let results = second_phase_results(&world).await?;
    assert!(results.contains("serial"), "{results}");
    assert_eq!(zones.requests().len(), 2);
    let parked = world.metric("configurator_sink_parked{sink=\"kubernetes\"}");
    assert!(!parked.ends_with(" 1"), "{parked}");
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_graph_sends_extension_requests_in_dependency_order() -> Result<()> {
    let zones = Zones::default();
    let world = zones.world().await?;
    let depending_on = |name: &str, dependencies: &[&str]| {
        let mut request = upsert("dns");
        request["name"] = json!(name);
        request["dependsOn"] = json!(dependencies);
        request["extension"]["target"] = json!(format!("example.org/{name}"));
        request
    };
    let requests = [
        depending_on("c", &["b"]),
        depending_on("a", &[]),
        depending_on("b", &["a"]),
    ];
    let mut configurator = sender_configurator(&Value::Null, rule());
    configurator["spec"]["parameters"]["root"] = json!({"graph": true, "requests": requests});
    world.apply(&configurator).await?;
    world.apply(&object()).await?;
    world
        .until("the next phase has the responses", || async {
            Ok(second_phase_results(&world).await?.contains("serial"))
        })
        .await?;
    let expected = ["a", "b", "c"].map(|name| format!(r#"upsert example.org/{name} {{"a":1}}"#));
    assert_eq!(zones.requests(), expected);
    world.stop().await
}

/// A scenario defines which extensions exist and how they respond.
#[test]
fn a_scenario_scripts_the_responses_of_extensions() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("extended.yaml");
    let mut request = upsert("dns");
    request["onError"] = "fail".into();
    let scenario = json!({
        "recovery": true,
        "configurator": sender_configurator(&request, rule()),
        "objects": [object()],
        "extensions": [
            {"extension": "dns", "verb": "upsert", "target": "example.org/*", "objects": [{"serial": 7}], "times": 1},
        ],
        "faults": [{"request": "upsert", "kind": "ExtensionUnavailable", "times": 2}],
    });
    std::fs::write(&file, scenario.to_string())?;
    let mut scenario = Scenario::read(&file)?;
    scenario.modules.push(guests::folder()?);
    let simulator = Simulator::with_options(GuestOptions {
        parallel_calls: 1,
        module_cache: Some(guests::cache()?.join("modules")),
        ..GuestOptions::default()
    })?;
    expect![[r#"
        end:
          config:
            basic/www: "[{\"body\":null,\"error\":null,\"name\":\"upsert\",\"objects\":[\"{\\\"serial\\\":7}\"],\"status\":null}]"
          events:
          - "AttemptFailed: the host retries after ExtensionUnavailable: injected by the scenario"
          objects: []
          secrets: []
        runs:
        - calls:
          - attempt: 1
            phase: root
            requests:
            - body:
                a: 1
              extension: dns upsert example.org/www
              name: upsert
              onError: Fail
          - attempt: 1
            phase: root
            requests:
            - body:
                a: 1
              extension: dns upsert example.org/www
              name: upsert
              onError: Fail
          - attempt: 1
            phase: root
            requests:
            - body:
                a: 1
              extension: dns upsert example.org/www
              name: upsert
              onError: Fail
          - attempt: 1
            phase: second
            requests:
            - config:
                put basic www: "[{\"body\":null,\"error\":null,\"name\":\"upsert\",\"objects\":[\"{\\\"serial\\\":7}\"],\"status\":null}]"
              name: seen
          ends:
          - "parked for the extension sink: ExtensionUnavailable: injected by the scenario"
          - "parked for the extension sink: ExtensionUnavailable: injected by the scenario"
          - succeeded
          objects:
          - Added default/www
    "#]].assert_eq(&simulator.play(&scenario)?.golden()?);
    Ok(())
}
