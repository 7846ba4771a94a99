//! A new module that the host rolls out as a canary.

use std::collections::BTreeSet;

use anyhow::Result;
use configurator_core::canary::Fraction;
use configurator_core::request::ObjectRef;
use configurator_host::observer::Notice;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_tests::guests::{digest, scripted, variant};
use configurator_tests::run_recorder::{RecordedRun, RunRecorder};
use configurator_tests::world::World;
use kube::api::ListParams;
use serde_json::{Value, json};

use crate::fixture::{Guest, handler};
use crate::reload::swap::{condition, config_map, configurator, event, status, world};
use configurator_tests::fake_module_source::FakeModuleSource;

/// The number of objects. It is large enough that a canary of 50 % handles some of them, but not all.
const OBJECTS: usize = 24;

pub fn with_canary(canary: Value) -> Value {
    let mut object = configurator();
    object["spec"]["module"]["rollout"] = json!({"canary": canary});
    object
}

/// Returns a module that has the handlers but always fails.
pub fn broken() -> Vec<u8> {
    Guest::new()
        .describe(json!({"handlers": [handler("root")]}))
        .body("unreachable")
        .build()
}

/// Starts a host on one module and waits until all objects have run.
async fn start_settled(
    module_source: &FakeModuleSource,
    recorder: &RunRecorder,
    canary: Value,
) -> Result<World> {
    let world = world(module_source, recorder).await?;
    world.apply(&with_canary(canary)).await?;
    for number in 0..OBJECTS {
        world.apply(&config_map(&format!("a{number}"), "1")).await?;
    }
    world
        .until("a run of each object", async || {
            Ok(recorder.runs().len() == OBJECTS)
        })
        .await?;
    world.settled(&["scripted"]).await?;
    Ok(world)
}

/// Returns the names of the objects that a canary of this percentage handles.
async fn canary_objects(world: &World, percent: u8) -> Result<BTreeSet<String>> {
    let api = world.objects("v1", "ConfigMap", "shop").await?;
    let all = api.list(&ListParams::default()).await?;
    let canary = Fraction::new(percent);
    let selected = all
        .iter()
        .filter(|object| canary.contains(object.metadata.uid.as_deref().unwrap_or_default()));
    Ok(selected
        .map(|object| {
            format!(
                "shop/{}",
                object.metadata.name.as_deref().unwrap_or_default()
            )
        })
        .collect())
}

/// Returns the objects that have run on this module.
fn objects_run_by(recorder: &RunRecorder, module: &[u8]) -> BTreeSet<String> {
    let module = digest(module);
    let runs = recorder.runs().into_iter();
    let runs = runs.filter(|run| run.module() == module);
    runs.map(|run| run.object).collect()
}

/// Returns a desired set of ConfigMaps with these names, as JSON text.
fn set_of(names: &[&str]) -> String {
    let entry = |name: &&str| {
        let object = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});
        json!({"name": name, "object": object})
    };
    let entries: Vec<Value> = names.iter().map(entry).collect();
    json!({"entries": entries}).to_string()
}

#[tokio::test]
async fn a_canary_deletes_no_members_of_sets_before_it_is_promoted() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (module_source, recorder) = (FakeModuleSource::with(one), RunRecorder::new());
    let world = world(&module_source, &recorder).await?;
    let declared = |duration: &str| {
        let canary = json!({"percent": 99, "duration": duration, "minRuns": 1});
        let mut object = with_canary(canary);
        let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["shop"], "verbs": ["get", "apply", "delete", "watch"]});
        object["spec"]["watch"]["labelSelector"] = json!({"matchLabels": {"owner": "yes"}});
        object["spec"]["sets"] = json!({});
        object["spec"]["chain"] = json!({"phases": [{"name": "root"}]});
        object["spec"]["parameters"] = json!({"root": {"desiredAt": "/data/set"}});
        object["spec"]["capabilities"] = json!({"kubernetes": [rule]});
        object
    };
    let owner = |name: &str, names: &[&str]| {
        let mut owner = config_map(name, "1");
        owner["metadata"]["labels"] = json!({"owner": "yes"});
        owner["data"] = json!({"set": set_of(names)});
        owner
    };
    let members = async || {
        let api = world.objects("v1", "ConfigMap", "shop").await?;
        let selector = ListParams::default().labels("applyset.kubernetes.io/part-of");
        let all = api.list(&selector).await?.into_iter();
        anyhow::Ok(
            all.filter_map(|object| object.metadata.name)
                .collect::<Vec<_>>(),
        )
    };
    world.apply(&declared("1h")).await?;
    // Find an object that the canary handles. At 99 %, this is nearly always the first one.
    let mut name = "web".to_owned();
    loop {
        let bare = config_map(&name, "1");
        world.apply(&bare).await?;
        if canary_objects(&world, 99)
            .await?
            .contains(&format!("shop/{name}"))
        {
            break;
        }
        name.push('-');
        name.push('1');
    }
    world.apply(&owner(&name, &["a", "b"])).await?;
    world
        .until("both members", async || Ok(members().await? == ["a", "b"]))
        .await?;
    module_source.put(Ok(two.clone()));
    world
        .until("a run of the canary", async || {
            Ok(!objects_run_by(&recorder, &two).is_empty())
        })
        .await?;
    world.apply(&owner(&name, &["a", "c"])).await?;
    world
        .until("the new member", async || {
            Ok(members().await?.contains(&"c".to_owned()))
        })
        .await?;
    world.settled(&["scripted"]).await?;
    assert_eq!(members().await?, ["a", "b", "c"]);

    world.apply(&declared("0s")).await?;
    world
        .until("the removed member is deleted", async || {
            Ok(members().await? == ["a", "c"])
        })
        .await?;
    world.stop().await
}

#[tokio::test]
async fn a_canary_handles_its_objects_and_then_all() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (module_source, recorder) = (FakeModuleSource::with(one.clone()), RunRecorder::new());
    let canary = json!({"percent": 50, "duration": "1h", "minRuns": 1});
    let world = start_settled(&module_source, &recorder, canary).await?;
    let handled = canary_objects(&world, 50).await?;
    assert!(!handled.is_empty() && handled.len() < OBJECTS);

    module_source.put(Ok(two.clone()));
    world
        .until("runs of the canary", async || {
            Ok(objects_run_by(&recorder, &two) == handled)
        })
        .await?;
    world
        .until("the status is updated", async || {
            let status = status(&world).await?;
            let runs = status["canary"]["runs"].as_u64();
            Ok(status["moduleDigest"] == digest(&one)
                && status["canary"]["digest"] == digest(&two)
                && status["canary"]["percent"] == 50
                && status["canary"]["awaits"]
                    .as_str()
                    .unwrap_or_default()
                    .starts_with("until ")
                && runs == u64::try_from(handled.len()).ok())
        })
        .await?;
    // Objects that change meanwhile keep their modules.
    for number in 0..OBJECTS {
        world.apply(&config_map(&format!("a{number}"), "2")).await?;
    }
    world
        .until("another run of each object", async || {
            Ok(recorder.runs().len() == 2 * OBJECTS + handled.len())
        })
        .await?;
    assert_eq!(objects_run_by(&recorder, &two), handled);

    // A shorter duration promotes the canary.
    let done = json!({"percent": 50, "duration": "0s", "minRuns": 1});
    world.apply(&with_canary(done)).await?;
    world
        .until("all objects ran on the new module", async || {
            Ok(objects_run_by(&recorder, &two).len() == OBJECTS)
        })
        .await?;
    world
        .until("the status is updated", async || {
            let status = status(&world).await?;
            Ok(status["moduleDigest"] == digest(&two)
                && status["previousModuleDigest"] == digest(&one)
                && status["canary"].is_null())
        })
        .await?;
    world.stop().await
}

/// `spec.module.digest` already pins the canary when the rollback names it.
#[tokio::test]
async fn a_rollback_to_a_pinned_canary_makes_it_the_module_of_all_objects() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (module_source, recorder) = (FakeModuleSource::with(one.clone()), RunRecorder::new());
    let canary = json!({"percent": 50, "duration": "1h", "minRuns": 1});
    let world = start_settled(&module_source, &recorder, canary.clone()).await?;
    module_source.put(Ok(two.clone()));
    let mut pinned = with_canary(canary);
    pinned["spec"]["module"]["digest"] = digest(&two).into();
    world.apply(&pinned).await?;
    recorder
        .next(0, |notice| matches!(notice, Notice::CanaryStarted { .. }))
        .await;
    world.settled(&["scripted"]).await?;
    assert_eq!(status(&world).await?["moduleDigest"], digest(&one));

    // Change only the annotation, as `configurator rollback --to` does.
    pinned["metadata"]["annotations"] = json!({"configurator.dev/rollback": digest(&two)});
    world.apply(&pinned).await?;
    world
        .until("the canary is promoted", async || {
            let status = status(&world).await?;
            let is_promoted = status["moduleDigest"] == digest(&two) && status["canary"].is_null();
            Ok(is_promoted && objects_run_by(&recorder, &two).len() == OBJECTS)
        })
        .await?;
    assert_eq!(status(&world).await?["previousModuleDigest"], digest(&one));
    world.stop().await
}

#[tokio::test]
async fn a_faulty_canary_is_rolled_back() -> Result<()> {
    let (good, bad) = (variant(&scripted(), 1), broken());
    let (module_source, recorder) = (FakeModuleSource::with(good.clone()), RunRecorder::new());
    let canary = json!({"percent": 50, "duration": "1h", "minRuns": 1, "maxFaults": 0});
    let world = start_settled(&module_source, &recorder, canary).await?;
    let handled = canary_objects(&world, 50).await?;

    module_source.put(Ok(bad.clone()));
    recorder
        .next(0, |notice| matches!(notice, Notice::RolledBack { .. }))
        .await;
    // The canary's objects run again on the previous module. No other object ran on the canary.
    world
        .until("runs of the previous module", async || {
            let is_on_good_module = |object: &String| {
                let runs = recorder.runs_of(object);
                let last = runs.last().map(|run| run.module().to_owned());
                last == Some(digest(&good))
            };
            Ok(objects_run_by(&recorder, &bad).is_subset(&handled)
                && handled.iter().all(is_on_good_module))
        })
        .await?;
    world
        .until("the status is updated", async || {
            let status = status(&world).await?;
            let loaded = condition(&status, "ModuleLoaded");
            Ok(status["moduleDigest"] == digest(&good)
                && status["rolledBack"]["digest"] == digest(&bad)
                && status["canary"].is_null()
                && loaded["reason"] == "RolledBack"
                && condition(&status, "Degraded")["status"] == "True")
        })
        .await?;
    let message = event(&world, "ModuleRolledBack").await?;
    assert!(message.contains("runs failed"), "{message}");
    for name in [
        "configurator_module_swaps_total",
        "configurator_module_info",
    ] {
        assert_eq!(world.metric_sum(name, "rolled_back"), 1, "{name}");
    }

    // A plan uses the stable module, although the source still has the rolled-back one.
    let request = PreviewRequest::new(ObjectRef::cluster_scoped("scripted"), Subject::All);
    assert_eq!(world.previewer.plan(request).await?.module, digest(&good));

    // The rolled-back module does not become a canary again when the spec changes. A new module still starts a canary.
    let canaries = |notices: &[Notice]| {
        let is_bad_canary = |notice: &&Notice| matches!(notice, Notice::CanaryStarted { digest: canary, .. } if *canary == digest(&bad));
        notices.iter().filter(is_bad_canary).count()
    };
    let mut changed = with_canary(json!({"percent": 50, "duration": "0s", "minRuns": 1}));
    changed["spec"]["concurrency"] = 3.into();
    world.apply(&changed).await?;
    world
        .until("the new generation is observed", async || {
            Ok(status(&world).await?["observedGeneration"] == 2)
        })
        .await?;
    assert_eq!(canaries(&recorder.notices()), 1);
    let next = variant(&scripted(), 3);
    module_source.put(Ok(next.clone()));
    world
        .until("the next module is promoted", async || {
            Ok(status(&world).await?["moduleDigest"] == digest(&next))
        })
        .await?;
    world
        .until("the rollback is cleared from the status", async || {
            Ok(status(&world).await?["rolledBack"].is_null())
        })
        .await?;
    world.stop().await
}

#[tokio::test]
async fn a_canary_with_few_objects_is_promoted_after_one_run_of_each() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (module_source, recorder) = (FakeModuleSource::with(one), RunRecorder::new());
    let canary = json!({"percent": 50, "duration": "0s", "minRuns": 1000});
    let world = start_settled(&module_source, &recorder, canary).await?;
    module_source.put(Ok(two.clone()));
    world
        .until("the canary is promoted", async || {
            Ok(status(&world).await?["moduleDigest"] == digest(&two))
        })
        .await?;
    world.settled(&["scripted"]).await?;
    for number in 0..OBJECTS {
        let runs = recorder.runs_of(&format!("shop/a{number}"));
        let modules: Vec<&str> = runs.iter().skip(1).map(|run| run.module()).collect();
        assert_eq!(modules, [digest(&two)]);
    }
    world.stop().await
}

#[tokio::test]
async fn a_canary_without_objects_is_promoted() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (module_source, recorder) = (FakeModuleSource::with(one.clone()), RunRecorder::new());
    let world = world(&module_source, &recorder).await?;
    world.apply(&with_canary(json!({"duration": "0s"}))).await?;
    world
        .until("the module runs", async || {
            Ok(status(&world).await?["moduleDigest"] == digest(&one))
        })
        .await?;
    module_source.put(Ok(two.clone()));
    world
        .until("the canary is promoted", async || {
            Ok(status(&world).await?["moduleDigest"] == digest(&two))
        })
        .await?;
    let is_start = |notice: &&Notice| matches!(notice, Notice::CanaryStarted { .. });
    assert_eq!(recorder.notices().iter().filter(is_start).count(), 1);
    world.stop().await
}

#[tokio::test]
async fn objects_that_leave_the_canary_return_to_the_stable_module() -> Result<()> {
    let (one, two) = (variant(&scripted(), 1), variant(&scripted(), 2));
    let (module_source, recorder) = (FakeModuleSource::with(one.clone()), RunRecorder::new());
    let canary_of = |percent: u8| json!({"percent": percent, "duration": "1h", "minRuns": 1000});
    let world = start_settled(&module_source, &recorder, canary_of(80)).await?;
    let (larger, smaller) = (
        canary_objects(&world, 80).await?,
        canary_objects(&world, 20).await?,
    );
    module_source.put(Ok(two.clone()));
    world
        .until("runs of the canary", async || {
            Ok(objects_run_by(&recorder, &two) == larger)
        })
        .await?;
    world.apply(&with_canary(canary_of(20))).await?;
    world
        .until("each object ran on its expected module", async || {
            Ok(larger.iter().all(|object| {
                let module = if smaller.contains(object) { &two } else { &one };
                let runs = recorder.runs_of(object);
                runs.last().map(RecordedRun::module) == Some(&digest(module))
            }))
        })
        .await?;
    world.stop().await
}

#[tokio::test]
async fn a_batch_has_objects_of_one_module() -> Result<()> {
    // The module accepts one object or many, and returns no requests.
    let quiet = Guest::new().build();
    let (one, two) = (variant(&quiet, 1), variant(&quiet, 2));
    let (module_source, recorder) = (FakeModuleSource::with(one), RunRecorder::new());
    let world = world(&module_source, &recorder).await?;
    let mut object = with_canary(json!({"percent": 50, "duration": "1h"}));
    object["spec"]["chain"]["batch"] = json!({"maxSize": 100, "maxDelay": "50ms"});
    world.apply(&object).await?;
    for number in 0..OBJECTS {
        world.apply(&config_map(&format!("a{number}"), "1")).await?;
    }
    world.settled(&["scripted"]).await?;
    let handled = canary_objects(&world, 50).await?;
    module_source.put(Ok(two.clone()));
    world
        .until("runs of the canary", async || {
            Ok(objects_run_by(&recorder, &two).len() >= handled.len())
        })
        .await?;
    for number in 0..OBJECTS {
        world.apply(&config_map(&format!("a{number}"), "2")).await?;
    }
    world.settled(&["scripted"]).await?;
    assert_eq!(objects_run_by(&recorder, &two), handled);
    world.stop().await
}
