//! The host swaps in usable modules, and refuses the others.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use configurator_host::observer::Notice;
use configurator_modules::{FetchedModule, ModulePolicies, ModuleSource, SourceError};
use configurator_resource::ModuleSpec;
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::run_recorder::RunRecorder;
use configurator_tests::world::{StoreLocation, World};
use kube::api::{Api, DynamicObject};
use serde_json::{Value, json};
use tokio::sync::watch;

use crate::fixture::{Guest, handler};

/// Returns a Configurator with two phases that each write a key.
pub fn configurator() -> Value {
    let put = |key: &str| {
        let request = json!({"name": key, "put": {"key": format!("{key}/{{name}}"), "value": "1"}});
        json!({"requests": [request]})
    };
    json!({
        "apiVersion": "configurator.dev/v1alpha1",
        "kind": "ClusterConfigurator",
        "metadata": {"name": "scripted"},
        "spec": {
            "watch": {"apiVersion": "v1", "kind": "ConfigMap", "namespaces": ["shop"]},
            "module": {"file": "scripted.wasm"},
            "chain": {"phases": [{"name": "root"}, {"name": "write", "handler": "root"}]},
            "parameters": {"root": put("first"), "write": put("second")},
            "capabilities": {"configstore": [{"prefixes": ["basic/"], "verbs": ["get", "create", "update"]}]},
        },
    })
}

pub fn config_map(name: &str, value: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"namespace": "shop", "name": name},
        "data": {"value": value},
    })
}

pub async fn world(fake_source: &FakeModuleSource, recorder: &RunRecorder) -> Result<World> {
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder
            .modules(fake_source.clone())
            .observer(recorder.clone())
    })
    .await?;
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}))
        .await?;
    Ok(world)
}

pub async fn status(world: &World) -> Result<Value> {
    let api: Api<DynamicObject> = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    Ok(api.get("scripted").await?.data["status"].clone())
}

pub fn condition<'s>(status: &'s Value, name: &str) -> &'s Value {
    let conditions = status["conditions"].as_array().into_iter().flatten();
    let mut named = conditions.filter(|condition| condition["type"] == name);
    named.next().unwrap_or(&Value::Null)
}

/// Waits for the first Event with this reason and returns its message.
pub async fn event(world: &World, reason: &str) -> Result<String> {
    let events = world
        .objects("events.k8s.io/v1", "Event", "default")
        .await?;
    let find_message = async || {
        let all = events.list(&kube::api::ListParams::default()).await?;
        let mut matching = all.iter().filter(|event| event.data["reason"] == reason);
        let note = matching
            .next()
            .and_then(|event| event.data["note"].as_str());
        anyhow::Ok(note.map(str::to_owned))
    };
    world
        .until(reason, async || Ok(find_message().await?.is_some()))
        .await?;
    Ok(find_message().await?.unwrap_or_default())
}

#[tokio::test]
async fn every_object_has_one_run_on_the_new_module() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (fake_source, recorder) = (FakeModuleSource::with(one.clone()), RunRecorder::new());
    let world = world(&fake_source, &recorder).await?;
    world.apply(&configurator()).await?;
    for name in ["a", "b", "c"] {
        world.apply(&config_map(name, "1")).await?;
    }
    world
        .until("three runs", async || Ok(recorder.runs().len() == 3))
        .await?;
    world.settled(&["scripted"]).await?;

    fake_source.put(Ok(two.clone()));
    world
        .until("three more runs", async || Ok(recorder.runs().len() == 6))
        .await?;
    for name in ["a", "b", "c"] {
        let runs = recorder.runs_of(&format!("shop/{name}"));
        let modules: Vec<&str> = runs.iter().map(|run| run.module()).collect();
        assert_eq!(modules, [digest(&one), digest(&two)]);
    }
    world
        .until("the status is updated", async || {
            Ok(status(&world).await?["moduleDigest"] == digest(&two))
        })
        .await?;
    let event_message = event(&world, "ModuleSwapped").await?;
    assert!(event_message.contains(&digest(&one)) && event_message.contains(&digest(&two)));
    // Identical bytes do not count as a change, so they trigger no runs.
    fake_source.put(Ok(two));
    world.apply(&config_map("d", "1")).await?;
    world
        .until("one more run", async || Ok(recorder.runs().len() == 7))
        .await?;
    world.settled(&["scripted"]).await?;
    assert_eq!(recorder.runs().len(), 7);
    world.stop().await
}

/// Checks that the current module keeps running when the next one is unusable, and that the status explains why.
async fn check_refused(bad: Result<Vec<u8>, String>, reason: &str, expected: &str) -> Result<()> {
    let good = variant(&scripted(), 1);
    let (fake_source, recorder) = (FakeModuleSource::with(good.clone()), RunRecorder::new());
    let world = world(&fake_source, &recorder).await?;
    world.apply(&configurator()).await?;
    world.apply(&config_map("a", "1")).await?;
    world
        .until("a run", async || Ok(recorder.runs().len() == 1))
        .await?;
    fake_source.put(bad);
    world
        .until("the condition", async || {
            let status = status(&world).await?;
            let loaded = condition(&status, "ModuleLoaded");
            let is_ready = condition(&status, "Ready")["status"] == "True";
            Ok(is_ready && loaded["status"] == "False" && loaded["reason"] == reason)
        })
        .await?;
    let status = status(&world).await?;
    let message = condition(&status, "ModuleLoaded")["message"]
        .as_str()
        .unwrap();
    assert!(message.contains(expected), "{message}");
    assert_eq!(status["moduleDigest"], digest(&good));
    let event_message = event(&world, reason).await?;
    assert!(event_message.contains(expected), "{event_message}");

    world.apply(&config_map("b", "1")).await?;
    world
        .until("another run", async || Ok(recorder.runs().len() == 2))
        .await?;
    assert_eq!(recorder.runs()[1].module(), digest(&good));
    // The Configurator recovers as soon as a usable module is available.
    let fixed = variant(&scripted(), 2);
    fake_source.put(Ok(fixed.clone()));
    world
        .until("the fixed module is loaded", async || {
            let status = crate::reload::swap::status(&world).await?;
            Ok(status["moduleDigest"] == digest(&fixed)
                && condition(&status, "ModuleLoaded")["status"] == "True")
        })
        .await?;
    world.stop().await
}

#[tokio::test]
async fn a_truncated_module_keeps_the_last_good_one() -> Result<()> {
    let intact = scripted();
    check_refused(Ok(intact[..intact.len() / 2].to_vec()), "ModuleInvalid", "").await
}

#[tokio::test]
async fn an_invalid_module_keeps_the_last_good_one() -> Result<()> {
    check_refused(Ok(b"<html>busy</html>".to_vec()), "ModuleInvalid", "").await
}

#[tokio::test]
async fn a_component_of_another_wit_world_keeps_the_last_good_module() -> Result<()> {
    let other = b"\0asm\x0d\0\x01\0".to_vec();
    check_refused(Ok(other), "ModuleInvalid", "configurator:handler/handler").await
}

#[tokio::test]
async fn a_module_that_traps_in_describe_keeps_the_last_good_one() -> Result<()> {
    let traps = Guest::new().describe_body("unreachable").build();
    check_refused(Ok(traps), "ModuleInvalid", "unreachable").await
}

#[tokio::test]
async fn a_module_without_the_handlers_keeps_the_last_good_one() -> Result<()> {
    let other = Guest::new()
        .describe(json!({"handlers": [handler("other")]}))
        .build();
    check_refused(Ok(other), "HandlerMissing", "it has: other").await
}

#[tokio::test]
async fn a_module_whose_handler_takes_batches_keeps_the_last_good_one() -> Result<()> {
    let mut batch_handler = handler("root");
    batch_handler["accepts"] = "batch".into();
    let other = Guest::new()
        .describe(json!({"handlers": [batch_handler]}))
        .build();
    check_refused(Ok(other), "HandlerMismatch", "add spec.chain.batch").await
}

#[tokio::test]
async fn an_unavailable_source_keeps_the_last_good_module() -> Result<()> {
    check_refused(
        Err("no response".to_owned()),
        "ModuleNotFound",
        "no response",
    )
    .await
}

#[tokio::test]
async fn a_digest_mismatch_keeps_the_last_good_module() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (fake_source, recorder) = (FakeModuleSource::with(one.clone()), RunRecorder::new());
    let world = world(&fake_source, &recorder).await?;
    let mut pinned = configurator();
    pinned["spec"]["module"]["digest"] = digest(&one).into();
    world.apply(&pinned).await?;
    world.apply(&config_map("a", "1")).await?;
    world
        .until("a run", async || Ok(recorder.runs().len() == 1))
        .await?;
    fake_source.put(Ok(two.clone()));
    recorder
        .next(0, |notice| {
            matches!(notice, Notice::Waiting { message } if message.contains("spec.module.digest is"))
        })
        .await;
    assert_eq!(status(&world).await?["moduleDigest"], digest(&one));
    // Update the digest. Only the module differs, so the host swaps it without restarting the Configurator.
    pinned["spec"]["module"]["digest"] = digest(&two).into();
    world.apply(&pinned).await?;
    recorder
        .next(0, |notice| matches!(notice, Notice::Swapped { .. }))
        .await;
    world
        .until("another run", async || Ok(recorder.runs().len() == 2))
        .await?;
    assert_eq!(recorder.runs()[1].module(), digest(&two));
    let started = |notice: &&Notice| matches!(notice, Notice::Started { .. });
    assert_eq!(recorder.notices().iter().filter(started).count(), 1);
    world.stop().await
}

#[tokio::test]
async fn an_in_flight_run_ends_on_the_module_that_it_started_on() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (fake_source, recorder) = (FakeModuleSource::with(one.clone()), RunRecorder::new());
    let world = world(&fake_source, &recorder).await?;
    let mut waiting = configurator();
    // The second phase reads an object that does not exist yet, so its run waits and retries.
    waiting["spec"]["parameters"]["write"] =
        json!({"requests": [{"name": "late", "getConfigMap": "late"}]});
    waiting["spec"]["watch"]["labelSelector"] =
        json!({"matchExpressions": [{"key": "late", "operator": "NotIn", "values": ["yes"]}]});
    waiting["spec"]["retry"] =
        json!({"initialDelay": "200ms", "maxDelay": "200ms", "maxAttempts": 100});
    waiting["spec"]["capabilities"]["kubernetes"] = json!([{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["get"]}]);
    world.apply(&waiting).await?;
    world.apply(&config_map("a", "1")).await?;
    let notices = recorder.notices().len();
    world
        .until("the second phase was called", async || {
            Ok(recorder.has_called("shop/a", "write"))
        })
        .await?;
    fake_source.put(Ok(two.clone()));
    recorder
        .next(notices, |notice| matches!(notice, Notice::Swapped { .. }))
        .await;
    let calls = recorder.calls_in_flight("shop/a");
    world
        .until("the run is retried after the swap", async || {
            Ok(recorder.calls_in_flight("shop/a") > calls + 1)
        })
        .await?;
    let mut late = config_map("late", "1");
    late["metadata"]["labels"] = json!({"late": "yes"});
    world.apply(&late).await?;
    world
        .until("two runs", async || {
            Ok(recorder.runs_of("shop/a").len() == 2)
        })
        .await?;
    let runs = recorder.runs_of("shop/a");
    assert_eq!(runs[0].module(), digest(&one));
    assert_eq!(runs[1].module(), digest(&two));
    assert_eq!(
        runs[1].calls.len(),
        2,
        "the run must start at its first phase: {runs:?}"
    );
    world.stop().await
}

/// A source that blocks fetches while it is closed. Clones share state.
#[derive(Clone)]
struct BlockingSource {
    fake_source: FakeModuleSource,
    is_open: watch::Sender<bool>,
    fetches: watch::Sender<usize>,
}

#[async_trait]
impl ModuleSource for BlockingSource {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        self.fetches.send_modify(|fetches| *fetches += 1);
        let _ = self.is_open.subscribe().wait_for(|is_open| *is_open).await;
        self.fake_source.fetch(module, policies).await
    }

    async fn version(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        self.fake_source.version(module, policies).await
    }

    fn interval(&self, module: &ModuleSpec) -> Duration {
        self.fake_source.interval(module)
    }
}

#[tokio::test]
async fn a_manual_retry_does_not_cancel_the_loading_of_a_new_module() -> Result<()> {
    let modules: Vec<Vec<u8>> = (1..4).map(|number| variant(&scripted(), number)).collect();
    let recorder = RunRecorder::new();
    let blocking = BlockingSource {
        fake_source: FakeModuleSource::with(modules[0].clone()),
        is_open: watch::Sender::new(true),
        fetches: watch::Sender::new(0),
    };
    let source = blocking.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.modules(source).observer(recorder.clone())
    })
    .await?;
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}))
        .await?;
    world.apply(&configurator()).await?;
    world.apply(&config_map("a", "1")).await?;
    world
        .until("a run", async || Ok(recorder.runs().len() == 1))
        .await?;
    blocking.is_open.send_replace(false);
    let fetches = *blocking.fetches.borrow();
    blocking.fake_source.put(Ok(modules[1].clone()));
    blocking
        .fetches
        .subscribe()
        .wait_for(|now| *now > fetches)
        .await?;
    let mut again = configurator();
    again["metadata"]["annotations"] = json!({"configurator.dev/retry": "now"});
    world.apply(&again).await?;
    // Once the host has seen this later change, it has also seen the annotation.
    world.apply(&config_map("b", "1")).await?;
    world
        .until("another run", async || Ok(recorder.runs().len() == 2))
        .await?;
    blocking.is_open.send_replace(true);
    for module in &modules[1..] {
        blocking.fake_source.put(Ok(module.clone()));
        let expected = digest(module);
        let is_swap = |notice: &Notice| matches!(notice, Notice::Swapped { digest, .. } if *digest == expected);
        recorder.next(0, is_swap).await;
    }
    world.stop().await
}

#[tokio::test]
async fn a_module_that_requests_more_than_is_granted_keeps_the_last_good_one() -> Result<()> {
    let mut demanding_handler = handler("root");
    let requested = json!({"secretstore": [{"names": ["pod-*"], "verbs": ["get"]}]});
    demanding_handler["capabilities"] = requested.to_string().into();
    let other = Guest::new()
        .describe(json!({"handlers": [demanding_handler]}))
        .build();
    let rule = r#"the handler "root" of phase "root" asks for secretstore: {names: ["pod-*"], verbs: [get]}, which spec.capabilities does not allow"#;
    check_refused(Ok(other), "CapabilityMissing", rule).await
}
