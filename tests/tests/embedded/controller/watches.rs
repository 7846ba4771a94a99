//! Failing and lagging watches of a Configurator with two namespaces. The tests run in virtual time.

use std::convert::Infallible;
use std::time::Duration;

use anyhow::Result;
use bytes::Bytes;
use configurator_apiserver::ApiServer;
use configurator_host::call_mode::CallMode;
use configurator_host::shards::Sharding;
use configurator_resource::ClusterConfigurator;
use configurator_tasks::clock::VirtualClock;
use configurator_tests::world::{Servers, StoreLocation, World, apply};
use futures::{StreamExt as _, stream};
use http::{Request, Response};
use http_body::Frame;
use http_body_util::{BodyStream, Either, Full, StreamBody};
use kube::client::Body;
use kube::{Api, Client};
use serde_json::{Value, json};
use tokio::sync::watch;
use tower::Service as _;

use crate::controller::fixture::{has_key, object, put, scripted, until_reason};

/// A time that exceeds every backoff of a watch, and the time after which a watch counts as recovered.
const LONG: Duration = Duration::from_secs(100);

/// An embedded API whose watches of ConfigMaps fail on request.
#[derive(Clone)]
struct FaultyApi {
    servers: Servers,
    /// True while the API refuses new lists and watches in the namespace `two`.
    refuses: watch::Sender<bool>,
    /// True while new watches omit all objects, like a cache that lags behind.
    lags: watch::Sender<bool>,
    /// True while new lists and watches of Namespaces omit the namespace `two`.
    omits_namespace: watch::Sender<bool>,
    /// An API with outdated objects. It serves the new watches that accept data of any age.
    stale_replica: watch::Sender<Option<ApiServer>>,
    /// True while the stale replica serves all new watches, like a cache that ignores the requested version.
    ignores_version: watch::Sender<bool>,
    /// True while the API refuses lists that are not part of a watch.
    refuses_lists: watch::Sender<bool>,
    /// The API never answers a request, other than a watch, whose URI contains this text.
    stalls: watch::Sender<Option<&'static str>>,
    /// The number of such requests.
    stalled: watch::Sender<usize>,
    /// Ends the open watches with an error event that has this status code.
    interrupts: watch::Sender<u16>,
}

impl FaultyApi {
    async fn open() -> Result<Self> {
        let mut servers = StoreLocation::default().open().await?;
        let server = servers.server.clone().unwrap();
        let api = Self {
            servers: servers.clone(),
            refuses: Default::default(),
            lags: Default::default(),
            stale_replica: Default::default(),
            omits_namespace: Default::default(),
            ignores_version: Default::default(),
            refuses_lists: Default::default(),
            stalls: Default::default(),
            stalled: Default::default(),
            interrupts: Default::default(),
        };
        let faults = api.clone();
        let front = tower::service_fn(move |mut request: Request<Body>| {
            let (mut server, mut codes) = (server.clone(), faults.interrupts.subscribe());
            let uri = request.uri().to_string();
            let is_selection = uri.contains("labelSelector=handled");
            let is_watch = is_selection && uri.contains("watch=true");
            let is_refused = is_selection
                && (*faults.refuses.borrow() && uri.contains("/two/")
                    || *faults.refuses_lists.borrow() && !is_watch);
            if is_watch && *faults.lags.borrow() {
                *request.uri_mut() = uri.replace("=handled", "=absent").parse().unwrap();
            }
            if is_watch
                && (uri.contains("resourceVersion=0") || *faults.ignores_version.borrow())
                && let Some(replica) = &*faults.stale_replica.borrow()
            {
                server = replica.clone();
            }
            if uri.contains("/namespaces?") && *faults.omits_namespace.borrow() {
                *request.uri_mut() = format!("{uri}&fieldSelector=metadata.name!%3Dtwo")
                    .parse()
                    .unwrap();
            }
            let is_stalled = !is_watch
                && faults
                    .stalls
                    .borrow()
                    .is_some_and(|text| uri.contains(text));
            faults
                .stalled
                .send_modify(|count| *count += usize::from(is_stalled));
            async move {
                if is_stalled {
                    std::future::pending::<()>().await;
                }
                if is_refused {
                    let body = Either::Left(Full::new(Bytes::from("refused")));
                    return Ok::<_, Infallible>(
                        Response::builder().status(403).body(body).unwrap(),
                    );
                }
                let response = server.call(request).await?;
                if !is_watch {
                    return Ok(response.map(|body| Either::Right(Either::Left(body))));
                }
                let code = codes.clone();
                let error = stream::once(async move {
                    let status = json!({"status": "Failure", "message": "interrupted", "code": *code.borrow()});
                    let event = json!({"type": "ERROR", "object": status});
                    Ok(Frame::data(Bytes::from(format!("{event}\n"))))
                });
                Ok(response.map(|body| {
                    let events =
                        BodyStream::new(body).take_until(async move { codes.changed().await });
                    Either::Right(Either::Right(StreamBody::new(events.chain(error).boxed())))
                }))
            }
        });
        servers.cluster = Client::new(front, "default").into();
        Ok(Self { servers, ..api })
    }

    /// Adds a stale replica whose only object has this name, and is in the namespace `two`.
    async fn add_stale_replica(&self, name: &str) -> Result<()> {
        let replica = StoreLocation::default().open().await?;
        apply(&replica.cluster.client, &namespace("two")).await?;
        create(&replica.cluster.client, "two", name).await?;
        self.stale_replica.send_replace(replica.server);
        Ok(())
    }

    async fn start_host(&self, sharding: Option<Sharding>) -> Result<World> {
        World::start_on(self.servers.clone(), |builder| {
            let builder = builder
                .clock(VirtualClock::starting_at(Default::default()))
                .call_mode(CallMode::Inline);
            match sharding {
                Some(sharding) => builder.sharding(sharding),
                None => builder,
            }
        })
        .await
    }

    /// Starts a host, and waits until it has handled one object in each namespace.
    async fn start_settled_host(&self) -> Result<World> {
        let world = self.start_host(None).await?;
        for name in ["one", "two"] {
            world.apply(&namespace(name)).await?;
            create(&world.client, name, "web").await?;
        }
        world.apply(&configurator(&["one", "two"])).await?;
        world.settled(&["both"]).await?;
        Ok(world)
    }
}

/// Returns a Configurator that writes the key `NAMESPACE` for each object, and the key `NAMESPACE-deleted` for each deletion.
fn configurator(namespaces: &[&str]) -> Value {
    let mut both = scripted("both", json!({"requests": [put("put", "{namespace}")]}));
    both["spec"]["watch"]["namespaces"] = json!(namespaces);
    both["spec"]["deletion"] = json!({"phases": [{"name": "clean", "handler": "root"}]});
    both["spec"]["parameters"]["clean"] = json!({"requests": [put("put", "{namespace}-deleted")]});
    both
}

fn namespace(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {"team": "a"}}})
}

async fn assert_no_deletion(world: &World) -> Result<()> {
    tokio::time::sleep(LONG).await;
    let keys = Vec::from_iter(world.keys().await?.into_iter().map(|(key, _)| key));
    assert_eq!(keys, ["basic/one", "basic/two"]);
    Ok(())
}

async fn create(client: &Client, namespace: &str, name: &str) -> Result<()> {
    let mut config_map = object(name);
    config_map["metadata"]["namespace"] = namespace.into();
    apply(client, &config_map).await
}

async fn reports_failed_watch(world: &World) -> Result<bool> {
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    let status = api.get("both").await?.status.unwrap_or_default();
    let mut conditions = status.conditions.iter();
    Ok(conditions.any(|condition| condition.reason == "WatchFailed"))
}

#[tokio::test(start_paused = true)]
async fn objects_of_an_unlisted_namespace_do_not_count_as_deleted() -> Result<()> {
    let api = FaultyApi::open().await?;
    api.start_settled_host().await?.stop().await?;
    api.refuses.send_replace(true);
    let world = api.start_host(None).await?;
    until_reason(&world, "both", "Ready", "WatchFailed").await?;
    // After 410 Gone, the host lists the namespace `one` a second time.
    api.interrupts.send_replace(410);
    assert_no_deletion(&world).await?;
    api.refuses.send_replace(false);
    until_reason(&world, "both", "Ready", "Running").await?;
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_watch_is_reported_as_failed_until_it_resumes_even_without_an_event() -> Result<()> {
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    api.refuses.send_replace(true);
    api.interrupts.send_replace(500);
    tokio::time::sleep(LONG).await;
    for number in 0..10 {
        create(&world.client, "one", &format!("web-{number}")).await?;
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert!(reports_failed_watch(&world).await?);
    }
    api.refuses.send_replace(false);
    tokio::time::sleep(LONG).await;
    assert!(!reports_failed_watch(&world).await?);
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn objects_of_a_repeated_namespace_do_not_count_as_deleted() -> Result<()> {
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    world.apply(&configurator(&["one", "two", "one"])).await?;
    assert_no_deletion(&world).await?;
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn objects_of_a_shard_that_moves_during_a_listing_do_not_count_as_deleted() -> Result<()> {
    let sharding = |name: &str| {
        let mut sharding = Sharding::new("default", name);
        sharding.shards = 2;
        Some(sharding)
    };
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    for number in 0..20 {
        create(&world.client, "two", &format!("web-{number}")).await?;
    }
    assert_no_deletion(&world).await?;
    world.stop().await?;

    api.refuses.send_replace(true);
    let first = api.start_host(sharding("first")).await?;
    assert_no_deletion(&first).await?;
    let second = api.start_host(sharding("second")).await?;
    assert_no_deletion(&first).await?;
    api.refuses.send_replace(false);
    assert_no_deletion(&first).await?;
    second.stop().await?;
    assert_no_deletion(&first).await?;
    first.stop().await
}

#[tokio::test(start_paused = true)]
async fn objects_that_a_lagging_watch_omits_do_not_count_as_deleted() -> Result<()> {
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    api.lags.send_replace(true);
    api.interrupts.send_replace(410);
    assert_no_deletion(&world).await?;
    world.stop().await?;
    let world = api.start_host(None).await?;
    assert_no_deletion(&world).await?;

    // The watches resume without a new listing, so the deletion is the first event of the object.
    api.lags.send_replace(false);
    api.interrupts.send_replace(500);
    assert_no_deletion(&world).await?;
    let config_maps = world.objects("v1", "ConfigMap", "two").await?;
    config_maps.delete("web", &Default::default()).await?;
    let has_run = || has_key(&world, "basic/two-deleted");
    world.until("the deletion has run", has_run).await?;
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_missed_deletion_runs_once_a_list_confirms_it() -> Result<()> {
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    let config_maps = world.objects("v1", "ConfigMap", "two").await?;
    world.stop().await?;
    config_maps.delete("web", &Default::default()).await?;
    api.refuses_lists.send_replace(true);
    let world = api.start_host(None).await?;
    assert_no_deletion(&world).await?;
    until_reason(&world, "both", "Ready", "WatchFailed").await?;
    api.refuses_lists.send_replace(false);
    let has_run = || has_key(&world, "basic/two-deleted");
    world.until("the deletion has run", has_run).await?;
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_predecessor_in_a_listing_does_not_replace_an_object() -> Result<()> {
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    api.add_stale_replica("web").await?;
    api.ignores_version.send_replace(true);
    api.interrupts.send_replace(410);
    assert_no_deletion(&world).await?;
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_listing_does_not_show_the_deleted_objects_of_a_stale_replica() -> Result<()> {
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    api.add_stale_replica("deleted").await?;
    api.interrupts.send_replace(410);
    assert_no_deletion(&world).await?;
    // If the host had seen the object, the next listing would start a deletion run.
    api.stale_replica.send_replace(None);
    api.interrupts.send_replace(410);
    assert_no_deletion(&world).await?;
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_object_that_was_recreated_during_an_outage_counts_as_deleted() -> Result<()> {
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    api.refuses.send_replace(true);
    api.interrupts.send_replace(410);
    assert_no_deletion(&world).await?;
    let config_maps = world.objects("v1", "ConfigMap", "two").await?;
    config_maps.delete("web", &Default::default()).await?;
    create(&world.client, "two", "web").await?;
    api.refuses.send_replace(false);
    tokio::time::sleep(LONG).await;
    assert!(has_key(&world, "basic/two-deleted").await?);
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn objects_do_not_count_as_deleted_while_the_watch_of_namespaces_lags() -> Result<()> {
    let api = FaultyApi::open().await?;
    let world = api.start_settled_host().await?;
    let mut by_team = configurator(&[]);
    by_team["spec"]["watch"]["namespaceSelector"] = json!({"matchLabels": {"team": "a"}});
    world.apply(&by_team).await?;
    world.settled(&["both"]).await?;
    world.stop().await?;
    api.omits_namespace.send_replace(true);
    let world = api.start_host(None).await?;
    until_reason(&world, "both", "Ready", "Running").await?;
    assert_no_deletion(&world).await?;

    let config_maps = world.objects("v1", "ConfigMap", "two").await?;
    config_maps.delete("web", &Default::default()).await?;
    let has_run = || has_key(&world, "basic/two-deleted");
    world.until("the deletion has run", has_run).await?;
    world.stop().await
}

/// Waits until the API stalls a request, and checks that the objects still resync before that request times out.
async fn assert_runs_continue(api: &FaultyApi, world: &World) -> Result<()> {
    world
        .until("a request has stalled", || async {
            Ok(*api.stalled.borrow() > 0)
        })
        .await?;
    let runs = || world.metric_sum("configurator_runs_total", "both");
    let before = runs();
    tokio::time::sleep(Duration::from_secs(20)).await;
    assert!(runs() > before + 4, "{before} runs, then {}", runs());
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn runs_continue_while_the_worker_waits_for_a_confirmation() -> Result<()> {
    for has_predecessor in [false, true] {
        let api = FaultyApi::open().await?;
        let world = api.start_settled_host().await?;
        let mut resyncing = configurator(&["one", "two"]);
        resyncing["spec"]["watch"]["resyncPeriod"] = json!("2s");
        world.apply(&resyncing).await?;
        tokio::time::sleep(Duration::from_secs(5)).await;
        if has_predecessor {
            api.add_stale_replica("web").await?;
            api.ignores_version.send_replace(true);
        }
        api.lags.send_replace(!has_predecessor);
        api.stalls.send_replace(Some("/two/configmaps?"));
        api.interrupts.send_replace(410);
        assert_runs_continue(&api, &world).await?;
        assert_no_deletion(&world).await?;
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_new_generation_starts_while_a_status_write_waits() -> Result<()> {
    let api = FaultyApi::open().await?;
    api.stalls.send_replace(Some("/both/status"));
    let world = api.start_settled_host().await?;
    world
        .until("a write has stalled", || async {
            Ok(*api.stalled.borrow() > 0)
        })
        .await?;
    let mut resyncing = configurator(&["one", "two"]);
    resyncing["spec"]["watch"]["resyncPeriod"] = json!("2s");
    world.apply(&resyncing).await?;
    assert_runs_continue(&api, &world).await?;
    world.kill().await
}
