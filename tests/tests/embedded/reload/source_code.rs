//! `spec.module.source` on a tiny interpreter. The hosts keep no copies, and their `ModuleSource` knows only files.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_core::request::ObjectRef;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_guest::source::Interpreters;
use configurator_host::host::HostBuilder;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_host::shards::Sharding;
use configurator_modules::source_code::encode;
use configurator_resource::{self as resource, LanguageSpec};
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::world::{Servers, StoreLocation, World};
use kube::Client;
use kube::api::{DeleteParams, Patch, PatchParams};
use kube::client::Body;
use serde_json::{Value, json};

use crate::fixture::Guest;
use crate::fixture::interpreter::interpreter;
use crate::reload::swap::condition;

const BROKEN: &str = "source.py:2: invalid syntax";
const API: &str = "configurator.dev/v1alpha1";

#[derive(Clone, Copy)]
enum Form {
    Inline,
    ConfigMap,
}

/// A host with the cluster store, and the Configurator `default/text`.
struct Scene {
    world: World,
    servers: Servers,
    form: Form,
    /// The API refuses the requests whose `METHOD URI` has this part.
    denied: Arc<Mutex<Option<&'static str>>>,
}

fn digest(text: &str) -> String {
    encode(LanguageSpec::Python, text).digest().to_string()
}

fn key() -> ObjectRef {
    ObjectRef {
        namespace: "default".into(),
        name: "text".into(),
    }
}

fn config_map(text: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "default", "name": "code"}, "data": {"main": text}})
}

fn configurator(module: &Value) -> Value {
    json!({
        "apiVersion": API, "kind": "Configurator", "metadata": {"namespace": "default", "name": "text"},
        "spec": {
            // With this schedule, the host sweeps the records that lie beside the texts.
            "watch": {"apiVersion": "v1", "kind": "ServiceAccount", "schedule": {"cron": "0 0 1 1 *", "catchUp": true}},
            "module": module, "chain": {"phases": [{"name": "root"}]},
        },
    })
}

async fn host(servers: &Servers, change: impl FnOnce(HostBuilder) -> HostBuilder) -> Result<World> {
    let guest = GuestRuntime::new(GuestOptions {
        interpreters: Interpreters::new(|_| Ok(interpreter())),
        ..GuestOptions::default()
    })?;
    let servers = servers.clone().with_cluster_store("default");
    World::start_on(servers, |builder| change(builder.guest(guest))).await
}

impl Scene {
    /// Starts a host that runs the text `one`.
    async fn start(form: Form, change: impl FnOnce(HostBuilder) -> HostBuilder) -> Result<Self> {
        let mut servers = StoreLocation::default().open().await?;
        let denied = Arc::<Mutex<Option<&str>>>::default();
        let (client, part) = (servers.cluster.client.clone(), denied.clone());
        let service = tower::service_fn(move |request: http::Request<Body>| {
            let (client, part) = (client.clone(), *part.lock().unwrap());
            async move {
                let line = format!("{} {}", request.method(), request.uri());
                if part.is_none_or(|part| !line.contains(part)) {
                    return client.send(request).await;
                }
                let status = json!({"status": "Failure", "code": 403, "reason": "Forbidden", "message": "forbidden"});
                let body = Body::from(status.to_string().into_bytes());
                Ok(http::Response::builder().status(403).body(body).unwrap())
            }
        });
        servers.cluster = Client::new(service, "default").into();
        let world = host(&servers, change).await?;
        for name in ["a", "b", "c", "d"] {
            let metadata = json!({"namespace": "default", "name": name});
            world
                .apply(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}))
                .await?;
        }
        let scene = Self {
            world,
            servers,
            form,
            denied,
        };
        scene.swap("one").await?;
        Ok(scene)
    }

    /// Replaces the host. Removes the conditions, so that the next ones come from the new host.
    async fn restart(mut self) -> Result<Self> {
        let api = self.world.objects(API, "Configurator", "default").await?;
        self.world.stop().await?;
        let patch = Patch::Merge(json!({"status": {"conditions": null}}));
        api.patch_status("text", &PatchParams::default(), &patch)
            .await?;
        self.world = host(&self.servers, |builder| builder).await?;
        Ok(self)
    }

    async fn edit(&self, text: &str) -> Result<()> {
        let source = match self.form {
            Form::Inline => json!({"language": "python", "inline": text}),
            Form::ConfigMap => {
                self.world.apply(&config_map(text)).await?;
                json!({"language": "python", "configMap": {"name": "code", "key": "main"}})
            }
        };
        self.world
            .apply(&configurator(&json!({"source": source})))
            .await
    }

    async fn swap(&self, text: &str) -> Result<()> {
        self.edit(text).await?;
        self.until(text, "Running", "Loaded").await
    }

    async fn patch(&self, spec: Value) -> Result<()> {
        let api = self.world.objects(API, "Configurator", "default").await?;
        api.patch(
            "text",
            &PatchParams::default(),
            &Patch::Merge(json!({"spec": spec})),
        )
        .await?;
        Ok(())
    }

    async fn use_canaries(&self) -> Result<()> {
        let canary = json!({"percent": 99, "duration": "1h", "minRuns": 1, "maxFaults": 0});
        self.patch(json!({"module": {"rollout": {"canary": canary}}}))
            .await
    }

    async fn set_policy(&self, modules: Value) -> Result<()> {
        let rule = json!({"apiGroups": [""], "resources": ["*"], "verbs": ["get", "watch", "apply", "delete"]});
        let spec = json!({"modules": modules, "capabilities": {"kubernetes": [rule]}});
        self.world.apply(&json!({"apiVersion": API, "kind": "ConfiguratorPolicy", "metadata": {"name": "all"}, "spec": spec})).await
    }

    async fn count_texts(&self) -> Result<usize> {
        let records = self.world.config.scan("effects/").await?;
        Ok(records
            .iter()
            .filter(|(key, _)| key.contains("/sources/"))
            .count())
    }

    async fn until_status(&self, holds: impl Fn(&Value) -> bool) -> Result<()> {
        let status = async || {
            let found = resource::get(&self.world.client, &key()).await?.unwrap();
            let is_current = |status: &resource::ConfiguratorStatus| {
                status.observed_generation == found.metadata.generation
            };
            anyhow::Ok(json!(found.status.filter(is_current)))
        };
        let waited = self
            .world
            .until("the status", async || Ok(holds(&status().await?)))
            .await;
        let last = status().await?;
        waited.map_err(|error| error.context(last))
    }

    /// Waits for a stable text, a reason of `Ready`, and a part of `ModuleLoaded`.
    async fn until(&self, text: &str, ready: &str, loaded: &str) -> Result<()> {
        self.until_status(|status| {
            status["moduleDigest"] == digest(text)
                && condition(status, "Ready")["reason"] == ready
                && condition(status, "ModuleLoaded")
                    .to_string()
                    .contains(loaded)
        })
        .await
    }
}

#[tokio::test]
async fn an_edit_swaps_the_module_unless_it_is_broken() -> Result<()> {
    for form in [Form::Inline, Form::ConfigMap] {
        let scene = Scene::start(form, |builder| builder).await?;
        scene.swap("two").await?;
        scene.edit(BROKEN).await?;
        scene.until("two", "RunningPrevious", BROKEN).await?;
        let scene = scene.restart().await?;
        scene.until("two", "RunningPrevious", BROKEN).await?;
        scene.swap("three").await?;
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_pinned_text_runs_on_a_new_host_and_is_never_ready_instead_of_another() -> Result<()> {
    for form in [Form::Inline, Form::ConfigMap] {
        let scene = Scene::start(form, |builder| builder).await?;
        scene.swap("two").await?;
        let scene = scene.restart().await?;
        scene
            .patch(json!({"module": {"digest": digest("unknown")}}))
            .await?;
        scene
            .until_status(|status| condition(status, "ModuleLoaded")["reason"] == "DigestMismatch")
            .await?;
        scene
            .patch(json!({"module": {"digest": digest("one")}}))
            .await?;
        scene.until("one", "RunningPrevious", "Pinned").await?;
        scene.swap("one").await?;
        scene.edit("three").await?;
        scene
            .until("one", "RunningPrevious", &digest("three"))
            .await?;
        scene.patch(json!({"module": {"digest": null}})).await?;
        scene.until("three", "Running", "Loaded").await?;

        let stored = async || scene.count_texts().await;
        assert_eq!(stored().await?, 3);
        let api = scene.world.objects(API, "Configurator", "default").await?;
        api.delete("text", &DeleteParams::default()).await?;
        scene
            .world
            .until("the texts are removed", async || Ok(stored().await? == 0))
            .await?;
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_failed_canary_stays_rolled_back_on_a_new_host() -> Result<()> {
    for form in [Form::Inline, Form::ConfigMap] {
        let scene = Scene::start(form, |builder| builder).await?;
        scene.use_canaries().await?;
        scene.until("one", "Running", "Loaded").await?;
        scene.edit("!traps").await?;
        scene.until("one", "RunningPrevious", "RolledBack").await?;
        let scene = scene.restart().await?;
        scene.until("one", "RunningPrevious", "RolledBack").await?;
        scene.world.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_host_that_joins_during_a_canary_gets_both_texts() -> Result<()> {
    let sharded = |name| {
        move |builder: HostBuilder| {
            builder.sharding(Sharding {
                shards: 2,
                lease: std::time::Duration::from_secs(4),
                ..Sharding::new("default", name)
            })
        }
    };
    let scene = Scene::start(Form::Inline, sharded("first")).await?;
    scene.use_canaries().await?;
    scene.edit("two").await?;
    let second = host(&scene.servers, sharded("second")).await?;
    let has_both = |host: &Value| {
        host["moduleDigest"] == digest("one") && host["canary"]["digest"] == digest("two")
    };
    scene
        .until_status(|status| has_both(&status["hosts"][0]) && has_both(&status["hosts"][1]))
        .await?;
    second.stop().await?;
    scene.world.stop().await
}

#[tokio::test]
async fn the_host_follows_the_config_map_of_an_additional_module() -> Result<()> {
    let scene = Scene::start(Form::Inline, |builder| builder).await?;
    let source = json!({"language": "python", "configMap": {"name": "code", "key": "main"}});
    scene
        .patch(json!({"modules": {"extra": {"source": source}}}))
        .await?;
    scene
        .until("one", "RunningPrevious", "default/code does not exist")
        .await?;
    scene.world.apply(&config_map("two")).await?;
    scene.until("one", "Running", "Loaded").await?;
    scene.world.apply(&config_map(BROKEN)).await?;
    scene.until("one", "RunningPrevious", BROKEN).await?;
    let scene = scene.restart().await?;
    scene.until("one", "RunningPrevious", BROKEN).await?;
    scene.world.stop().await
}

#[tokio::test]
async fn a_stored_text_passes_the_policies_of_today() -> Result<()> {
    let scene = Scene::start(Form::Inline, |builder| builder).await?;
    scene
        .world
        .apply(&configurator(&json!({"file": "missing.wasm"})))
        .await?;
    scene
        .until("one", "RunningPrevious", "ModuleNotFound")
        .await?;
    scene.set_policy(json!({"source": false})).await?;
    let scene = scene.restart().await?;
    scene
        .until("one", "PolicyDenied", "modules.source is false")
        .await?;
    scene.set_policy(json!({"source": true})).await?;
    scene
        .until("one", "RunningPrevious", "ModuleNotFound")
        .await?;
    scene.world.stop().await
}

#[tokio::test]
async fn an_edit_takes_effect_without_a_watch_but_not_without_the_store() -> Result<()> {
    let scene = Scene::start(Form::ConfigMap, |builder| builder).await?;
    *scene.denied.lock().unwrap() = Some("metadata.name%3Dcode");
    scene.swap("two").await?;
    scene.swap("three").await?;
    *scene.denied.lock().unwrap() = Some("/secrets/");
    scene.edit("four").await?;
    scene
        .until("three", "RunningPrevious", "SourceNotStored")
        .await?;
    scene.swap("two").await?;
    scene.world.stop().await
}

#[tokio::test]
async fn a_changed_policy_stops_source_code_wherever_it_came_from() -> Result<()> {
    let files = FakeModuleSource::with(encode(LanguageSpec::Python, "file").to_vec());
    let scene = Scene::start(Form::Inline, |builder| builder.modules(files.clone())).await?;
    let confined =
        |source: Option<bool>| scene.set_policy(json!({"registries": [], "source": source}));
    confined(None).await?;
    scene
        .until("one", "PolicyDenied", "modules.registries")
        .await?;
    confined(Some(true)).await?;
    scene
        .world
        .apply(&configurator(&json!({"file": "text.wasm"})))
        .await?;
    scene.until("file", "Running", "Loaded").await?;

    // The newest module is allowed, but the stable one beside it is not.
    scene.use_canaries().await?;
    scene.until("file", "Running", "Loaded").await?;
    files.put(Ok(Guest::new().build()));
    scene
        .until_status(|status| status["canary"].is_object())
        .await?;
    confined(Some(false)).await?;
    scene
        .until("file", "PolicyDenied", "modules.source is false")
        .await?;
    scene.world.stop().await
}

#[tokio::test]
async fn a_plan_assumes_an_edited_config_map_and_stores_nothing() -> Result<()> {
    let scene = Scene::start(Form::ConfigMap, |builder| builder).await?;
    let request = PreviewRequest::new(key(), Subject::Applied(vec![config_map("two")]));
    let plan = scene.world.previewer.plan(request).await?;
    assert_eq!((plan.module, plan.owners.len()), (digest("two"), 4));
    assert_eq!(scene.count_texts().await?, 1);
    scene.world.stop().await
}

/// Starts a host that runs the text `one`, and has a set with the ConfigMap `member` from a built module.
async fn scene_with_set() -> Result<Scene> {
    let scene = Scene::start(Form::ConfigMap, |builder| builder).await?;
    let member = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "member"}});
    let set = json!({"entries": [{"name": "member", "object": member}]}).to_string();
    let metadata = json!({"namespace": "default", "name": "a", "annotations": {"set": set}});
    scene
        .world
        .apply(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}))
        .await?;
    scene
        .world
        .apply(&configurator(&json!({"file": "scripted.wasm"})))
        .await?;
    let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "watch", "apply", "delete"]});
    let spec = json!({
        "sets": {}, "deletion": {"sets": "Delete"}, "capabilities": {"kubernetes": [rule]},
        "parameters": {"root": {"desiredAt": "/metadata/annotations/set"}},
    });
    scene.patch(spec).await?;
    let maps = scene.world.objects("v1", "ConfigMap", "default").await?;
    let exists = async || Ok(maps.get_opt("member").await?.is_some());
    scene.world.until("the member exists", exists).await?;
    scene.swap("one").await?;
    Ok(scene)
}

async fn delete(scene: &Scene, api_version: &str, kind: &str, name: &str) -> Result<()> {
    let api = scene.world.objects(api_version, kind, "default").await?;
    api.delete(name, &DeleteParams::default()).await?;
    Ok(())
}

async fn until_torn_down(Scene { world, .. }: Scene) -> Result<()> {
    let is_gone = async || Ok(resource::get(&world.client, &key()).await?.is_none());
    world.until("the Configurator is gone", is_gone).await?;
    let maps = world.objects("v1", "ConfigMap", "default").await?;
    assert_eq!(maps.get_opt("member").await?, None);
    world.stop().await
}

#[tokio::test]
async fn sets_are_deleted_after_the_config_map_of_the_text() -> Result<()> {
    let scene = scene_with_set().await?;
    delete(&scene, "v1", "ConfigMap", "code").await?;
    delete(&scene, API, "Configurator", "text").await?;
    until_torn_down(scene).await
}

#[tokio::test]
async fn a_policy_blocks_the_deletion_of_sets_and_a_broken_text_does_not() -> Result<()> {
    let scene = scene_with_set().await?;
    scene.edit(BROKEN).await?;
    scene.set_policy(json!({"source": false})).await?;
    let scene = scene.restart().await?;
    delete(&scene, API, "Configurator", "text").await?;
    let names_all = |status: &Value| {
        let ready = condition(status, "Ready").to_string();
        [
            "DeletionBlocked",
            "PolicyDenied",
            "modules.source is false",
            "configurator release default/text",
        ]
        .iter()
        .all(|part| ready.contains(part))
    };
    scene.until_status(names_all).await?;
    scene.set_policy(json!({"source": true})).await?;
    until_torn_down(scene).await
}
