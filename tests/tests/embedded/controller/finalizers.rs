//! The removal of a Configurator's finalizer from its objects.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, Result, ensure};
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_core::document::Document;
use configurator_core::request::ObjectRef;
use configurator_host::internal::deletion::finalizer::Finalizer;
use configurator_resource::ClusterConfigurator;
use configurator_store::Store;
use configurator_tests::world::{StoreLocation, World};
use expect_test::expect;
use http::header::CONTENT_TYPE;
use http::{Method, Request};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams,
};
use kube::client::Body;
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::sync::Semaphore;
use tower::ServiceExt as _;

use crate::controller::fixture::{config_maps, object, put, scripted};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_configurator_releases_its_objects() -> Result<()> {
    let (world, _) = start_with_finalizer(|_, _| async { Ok(()) }).await?;
    let maps = config_maps(&world).await?;
    let finalizers = maps.get("web").await?.finalizers().to_vec();
    expect![[r#"
        [
            "configurator.dev/holds",
        ]
    "#]]
    .assert_debug_eq(&finalizers);
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    api.delete("holds", &DeleteParams::default()).await?;
    world
        .until("the Configurator is gone", || async {
            Ok(api.get_opt("holds").await?.is_none())
        })
        .await?;
    assert_eq!(maps.get("web").await?.finalizers(), [""; 0]);
    maps.delete("web", &DeleteParams::default()).await?;
    assert!(
        maps.get_opt("web").await?.is_none(),
        "no finalizer delays the deletion"
    );
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_run_that_a_deletion_overtakes_has_no_effect() -> Result<()> {
    for others in [json!([]), json!(["example.com/other"])] {
        let is_due = Arc::new(AtomicBool::new(true));
        let should_delete = is_due.clone();
        let (world, _) = start_with_finalizer(move |request, client| {
            let deletes = request.method() == Method::PATCH
                && request.uri().path().ends_with("/configmaps/web")
                && request.headers()[CONTENT_TYPE] != "application/apply-patch+yaml"
                && should_delete.swap(false, Ordering::Relaxed);
            let patch = Patch::Merge(json!({"metadata": {"finalizers": others}}));
            async move {
                if deletes {
                    let maps: Api<ConfigMap> = Api::default_namespaced(client);
                    maps.patch("web", &PatchParams::default(), &patch).await?;
                    maps.delete("web", &DeleteParams::default()).await?;
                }
                Ok(())
            }
        })
        .await?;
        assert!(!is_due.load(Ordering::Relaxed), "no run has started");
        let keys = world.keys().await?;
        assert!(
            !keys.iter().any(|(key, _)| key.contains("made")),
            "{keys:?}"
        );
        world.stop().await?;
    }
    Ok(())
}

/// Starts a host whose Configurator places a finalizer on the object `web`. `intercept` sees each request first, and can make it fail.
async fn start_with_finalizer<F>(
    intercept: impl Fn(&Request<Body>, Client) -> F + Send + 'static,
) -> Result<(World, Value)>
where
    F: Future<Output = Result<()>> + Send + 'static,
{
    let mut servers = StoreLocation::default().open().await?;
    let client = servers.cluster.client.clone();
    let service = tower::service_fn(move |request: Request<Body>| {
        let (intercepted, client) = (intercept(&request, client.clone()), client.clone());
        async move {
            intercepted.await?;
            Ok::<_, tower::BoxError>(client.send(request).await?)
        }
    });
    servers.cluster = Client::new(service, "default").into();
    let world = World::start_on(servers, |builder| builder).await?;
    let mut configurator = scripted("holds", json!({"requests": [put("made", "made-{name}")]}));
    configurator["spec"]["deletion"] =
        json!({"by": "Finalizer", "phases": [{"name": "clean", "handler": "root"}]});
    world.apply(&object("web")).await?;
    world.apply(&configurator).await?;
    world.settled(&["holds"]).await?;
    Ok((world, configurator))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_discovery_delays_the_deletion_of_a_configurator() -> Result<()> {
    let fails = Arc::new(AtomicBool::new(false));
    let should_fail = fails.clone();
    let (world, _) = start_with_finalizer(move |request, _| {
        let fails = request.uri().path() == "/api/v1" && should_fail.swap(false, Ordering::Relaxed);
        async move {
            ensure!(!fails, "discovery is unavailable");
            Ok(())
        }
    })
    .await?;
    let maps = config_maps(&world).await?;
    fails.store(true, Ordering::Relaxed);
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    api.delete("holds", &DeleteParams::default()).await?;
    let is_gone = || async { Ok(api.get_opt("holds").await?.is_none()) };
    world.until("the Configurator is gone", is_gone).await?;
    assert!(!fails.load(Ordering::Relaxed), "no discovery has failed");
    assert_eq!(maps.get("web").await?.finalizers(), [""; 0]);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_keeps_a_finalizer_that_is_added_while_it_removes_its_own() -> Result<()> {
    let (world, mut configurator) = start_with_finalizer(|request, client| {
        let is_removal = request.method() == Method::PATCH
            && request
                .uri()
                .path()
                .ends_with("/clusterconfigurators/holds")
            && request.headers()[CONTENT_TYPE] != "application/apply-patch+yaml";
        async move {
            if is_removal {
                let finalizers = ["configurator.dev/release", "example.com/late"];
                let patch = Patch::Merge(json!({"metadata": {"finalizers": finalizers}}));
                let api: Api<ClusterConfigurator> = Api::all(client);
                api.patch("holds", &PatchParams::default(), &patch).await?;
            }
            Ok(())
        }
    })
    .await?;
    configurator["spec"]["deletion"] = json!({"by": "Ledger"});
    world.apply(&configurator).await?;
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    let is_kept = || async { Ok(api.get("holds").await?.finalizers() == ["example.com/late"]) };
    world
        .until("only the late finalizer remains", is_kept)
        .await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_from_finalizer_to_ledger_releases_the_objects() -> Result<()> {
    let world = World::start().await?;
    let mut configurator = scripted("holds", json!({"requests": [put("made", "made-{name}")]}));
    let phases = json!([{"name": "clean", "handler": "root"}]);
    configurator["spec"]["deletion"] = json!({"by": "Finalizer", "phases": phases});
    world.apply(&object("web")).await?;
    world.apply(&configurator).await?;
    world.settled(&["holds"]).await?;
    let maps = config_maps(&world).await?;
    assert_eq!(maps.get("web").await?.finalizers().len(), 1);
    configurator["spec"]["deletion"] = json!({"by": "Ledger", "phases": phases});
    world.apply(&configurator).await?;
    world
        .until("the object is released", || async {
            Ok(maps.get("web").await?.finalizers().is_empty())
        })
        .await?;
    // The Configurator keeps its own finalizer as long as it has cleanups.
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    configurator["spec"]["deletion"] = json!({"by": "Ledger"});
    world.apply(&configurator).await?;
    world
        .until("the Configurator is released", || async {
            Ok(api.get("holds").await?.finalizers().is_empty())
        })
        .await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_of_a_namespace_that_is_not_watched_any_more_are_cleaned_up_at_their_deletion()
-> Result<()> {
    let world = World::start().await?;
    let mut configurator = scripted(
        "narrow",
        json!({"requests": [put("made", "made-{namespace}")]}),
    );
    configurator["spec"]["watch"]["namespaces"] = json!(["default", "other"]);
    configurator["spec"]["deletion"] =
        json!({"by": "Ledger", "phases": [{"name": "clean", "handler": "root"}]});
    configurator["spec"]["parameters"]["clean"] =
        json!({"requests": [{"name": "gone", "remove": "made-{namespace}"}]});
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "other"}}))
        .await?;
    let mut elsewhere = object("web");
    elsewhere["metadata"]["namespace"] = json!("other");
    world.apply(&object("web")).await?;
    world.apply(&elsewhere).await?;
    world.apply(&configurator).await?;
    world.settled(&["narrow"]).await?;
    assert_eq!(world.keys().await?.len(), 2);
    configurator["spec"]["watch"]["namespaces"] = json!(["default"]);
    world.apply(&configurator).await?;
    world.settled(&["narrow"]).await?;
    assert_eq!(world.keys().await?.len(), 2);
    let others = world.objects("v1", "ConfigMap", "other").await?;
    others.delete("web", &Default::default()).await?;
    world
        .until("the key of the other namespace is deleted", || async {
            let keys: Vec<String> = world
                .keys()
                .await?
                .into_iter()
                .map(|(key, _)| key)
                .collect();
            Ok(keys == ["basic/made-default"])
        })
        .await?;
    world.stop().await
}

#[tokio::test]
async fn a_finalizer_placed_during_its_release_is_kept() -> Result<()> {
    let options = ApiServerOptions::new(jiff::Timestamp::now);
    let server = ApiServer::open(Store::memory(), options).await?;
    let service_server = server.clone();
    // Each PATCH signals `reached` and waits for `proceed`. This pauses a release between its read and its write.
    let (reached, proceed) = (Arc::new(Semaphore::new(0)), Arc::new(Semaphore::new(0)));
    let (arrive, pass) = (reached.clone(), proceed.clone());
    let service = tower::service_fn(move |request: Request<Body>| {
        let (server, arrive, pass) = (service_server.clone(), arrive.clone(), pass.clone());
        async move {
            if request.method() == Method::PATCH {
                arrive.add_permits(1);
                pass.acquire().await?.forget();
            }
            server.oneshot(request).await.map_err(tower::BoxError::from)
        }
    });
    let config_map = GroupVersionKind::gvk("", "v1", "ConfigMap");
    let resource = ApiResource::from_gvk(&config_map);
    let client = Client::new(service, "default");
    let api: Api<DynamicObject> = Api::default_namespaced_with(client.clone(), &resource);
    let finalizer = Finalizer::new(client, resource, &ObjectRef::cluster_scoped("one"));
    let object = serde_json::from_value(object("x"))?;
    let uid = api.create(&PostParams::default(), &object).await?.uid();
    let uid = uid.context("a uid")?;
    let key = ObjectRef {
        namespace: "default".into(),
        name: "x".into(),
    };
    let unseen = Document::empty_object();
    proceed.add_permits(1);
    finalizer.place(&key, &uid, &unseen).await?;
    reached.acquire().await?.forget();
    finalizer.mark_for_release(&uid);
    // Meanwhile, the watch reports an older version.
    let placed = api.get("x").await?;
    let version = placed
        .resource_version()
        .and_then(|version| version.parse().ok());
    assert!(version.is_some());
    finalizer.record_placed(&uid, version);
    let again = async {
        reached.acquire().await?.forget();
        finalizer.place(&key, &uid, &unseen).await?;
        proceed.add_permits(2);
        Ok(())
    };
    tokio::try_join!(
        async { Ok::<_, anyhow::Error>(finalizer.release(&key, &uid).await?) },
        again
    )?;
    assert_eq!(api.get("x").await?.finalizers(), ["configurator.dev/one"]);
    proceed.add_permits(1);
    finalizer.mark_for_release(&uid);
    finalizer.release(&key, &uid).await?;
    assert!(api.get("x").await?.finalizers().is_empty());
    // The watch may report the older version even after the release.
    finalizer.record_placed(&uid, version);
    proceed.add_permits(1);
    finalizer.place(&key, &uid, &unseen).await?;
    assert_eq!(api.get("x").await?.finalizers(), ["configurator.dev/one"]);
    Ok(())
}
