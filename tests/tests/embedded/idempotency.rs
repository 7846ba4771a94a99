//! Each HTTP request of a handler takes effect once at an endpoint that honors `Idempotency-Key`. A request with a new cause, such as a
//! changed object, takes effect again.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::Result;
use async_trait::async_trait;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_sinks::configstore::Fence;
use configurator_tests::configurator;
use configurator_tests::endpoint::Endpoint;
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::guests;
use configurator_tests::intercepted::{InterceptedStore, Interceptor};
use configurator_tests::world::{Servers, StoreLocation, World, scan_runs};
use kube::api::DeleteParams;
use serde_json::{Value, json};
use tokio::sync::watch;

/// Returns a Configurator for labeled ConfigMaps whose handler sends `body` to the endpoint.
fn sender_configurator(endpoint: &Endpoint, body: &str) -> Value {
    let send = json!({
        "name": "send",
        "http": {"method": "POST", "url": "endpoint://api", "body": body},
    });
    let mut sender = configurator::scripted(
        "sender",
        json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}}),
        json!({"requests": [send]}),
        json!({"http": [{"hosts": [endpoint.authority()], "methods": ["POST"]}]}),
    );
    let url = format!("http://{}/", endpoint.authority());
    sender["spec"]["endpoints"] =
        json!([{"name": "api", "url": url, "idempotencyKeys": "Honored"}]);
    sender
}

fn object(name: &str, value: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": "default", "labels": {"handled": "yes"}},
        "data": {"value": value},
    })
}

async fn start(endpoint: &Endpoint, servers: Servers) -> Result<World> {
    let options = endpoint.options()?;
    World::start_on(servers, |builder| builder.http(options)).await
}

async fn apply_and_settle(
    world: &World,
    object: &Value,
    effects: usize,
    endpoint: &Endpoint,
) -> Result<()> {
    world.apply(object).await?;
    world
        .until("the request takes effect", || async {
            Ok(endpoint.effects().len() >= effects)
        })
        .await?;
    world.settled(&["sender"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_takes_effect_again_when_the_content_is_reverted() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let world = start(&endpoint, StoreLocation::default().open().await?).await?;
    world
        .apply(&sender_configurator(
            &endpoint,
            "a body that is independent of the content",
        ))
        .await?;
    for (effects, value) in ["A", "B", "A"].into_iter().enumerate() {
        apply_and_settle(&world, &object("web", value), effects + 1, &endpoint).await?;
    }
    assert_eq!(endpoint.effects().len(), 3, "{:?}", endpoint.keys());
    assert_eq!(endpoint.keys().len(), 3);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_takes_effect_again_when_the_parameters_change() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let world = start(&endpoint, StoreLocation::default().open().await?).await?;
    world.apply(&object("web", "A")).await?;
    for (effects, other) in [1, 2, 1].into_iter().enumerate() {
        let mut sender = sender_configurator(&endpoint, "the same");
        sender["spec"]["parameters"]["other"] = other.into();
        apply_and_settle(&world, &sender, effects + 1, &endpoint).await?;
    }
    assert_eq!(endpoint.effects(), ["the same"; 3]);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_takes_effect_again_when_the_module_changes() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let options = endpoint.options()?;
    let module = guests::scripted();
    // A custom section gives the same program a different digest.
    let another = [&module[..], &[0, 2, 1, b'x']].concat();
    let module_source = FakeModuleSource::with(module);
    let modules = module_source.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.http(options).modules(modules)
    })
    .await?;
    world
        .apply(&sender_configurator(&endpoint, "the same"))
        .await?;
    apply_and_settle(&world, &object("web", "A"), 1, &endpoint).await?;
    module_source.put(Ok(another));
    endpoint.requests(2).await;
    world.settled(&["sender"]).await?;
    assert_eq!(endpoint.effects(), ["the same"; 2]);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_takes_effect_again_on_a_resync_but_not_after_a_restart() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let servers = StoreLocation::default().open().await?;
    let mut declared = sender_configurator(&endpoint, "the same");
    declared["spec"]["watch"]["resyncPeriod"] = "1s".into();
    let world = start(&endpoint, servers.clone()).await?;
    world.apply(&declared).await?;
    world.apply(&object("web", "A")).await?;
    endpoint.requests(3).await;
    assert_eq!(endpoint.effects().len(), endpoint.keys().len());
    declared["spec"]["watch"]["resyncPeriod"] = "10h".into();
    world.apply(&declared).await?;
    world.settled(&["sender"]).await?;
    world.stop().await?;
    let before = endpoint.effects();
    for _ in 0..2 {
        let requests = endpoint.keys().len();
        let world = start(&endpoint, servers.clone()).await?;
        endpoint.requests(requests + 1).await;
        world.settled(&["sender"]).await?;
        world.stop().await?;
    }
    assert_eq!(endpoint.effects(), before);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reverted_content_takes_effect_again_after_another_host_takes_over() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let servers = StoreLocation::default().open().await?;
    for (effects, value) in ["A", "B", "A"].into_iter().enumerate() {
        let world = start(&endpoint, servers.clone()).await?;
        world
            .apply(&sender_configurator(&endpoint, "the same"))
            .await?;
        apply_and_settle(&world, &object("web", value), effects + 1, &endpoint).await?;
        world.stop().await?;
    }
    assert_eq!(endpoint.effects(), ["the same"; 3]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_without_a_response_is_sent_again_byte_for_byte_after_a_crash() -> Result<()> {
    crash_without_a_response(false).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_that_an_earlier_release_has_stored_keeps_its_key() -> Result<()> {
    crash_without_a_response(true).await
}

async fn crash_without_a_response(is_earlier_release: bool) -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let servers = StoreLocation::default().open().await?;
    endpoint.drop_responses(true);
    let world = start(&endpoint, servers.clone()).await?;
    world
        .apply(&sender_configurator(
            &endpoint,
            "secret-at-{now}-{seed}-{calls}",
        ))
        .await?;
    world.apply(&object("web", "A")).await?;
    endpoint.requests(1).await;
    world.kill().await?;
    // A new instance of the module counts its calls from 0, and time has advanced.
    let stored = scan_runs(&*servers.config, "effects/").await?;
    assert_eq!(stored.len(), 3, "{stored:?}");
    assert!(!format!("{stored:?}").contains("secret-at-"), "{stored:?}");
    if is_earlier_release {
        let (last, _) = stored
            .iter()
            .find(|(key, _)| key.rsplit('.').next() == Some("last"))
            .unwrap();
        servers
            .config
            .write(vec![Write::Delete(last.clone())], &[])
            .await?;
    }
    endpoint.drop_responses(false);
    let world = start(&endpoint, servers.clone()).await?;
    endpoint.requests(2).await;
    world.settled(&["sender"]).await?;
    assert_eq!(endpoint.effects().len(), 1, "{:?}", endpoint.effects());
    // The request has its response, so only its cause and its digests remain.
    assert_eq!(scan_runs(&*servers.config, "effects/").await?.len(), 2);
    // The store keeps no record of a deleted object.
    let objects = world.objects("v1", "ConfigMap", "default").await?;
    objects.delete("web", &DeleteParams::default()).await?;
    world
        .until("the record to be gone", || async {
            Ok(scan_runs(&*servers.config, "effects/").await?.is_empty())
        })
        .await?;
    world.stop().await
}

/// Hangs at one write to a config store, like a process that is killed there.
struct CrashAtWrite {
    /// The number of writes left until the crash.
    remaining: AtomicUsize,
    /// True if the crash happens after the last write executes, and false if it happens before.
    is_after_write: bool,
    has_crashed: watch::Sender<bool>,
}

impl CrashAtWrite {
    async fn hang(&self) {
        self.has_crashed.send_replace(true);
        std::future::pending().await
    }
}

#[async_trait]
impl Interceptor for CrashAtWrite {
    async fn before(&self, _: &[Write], _: &[Fence]) {
        let take = |remaining: usize| remaining.checked_sub(1);
        match self
            .remaining
            .try_update(Ordering::SeqCst, Ordering::SeqCst, take)
        {
            Err(_) => std::future::pending().await,
            Ok(1) if !self.is_after_write => self.hang().await,
            Ok(_) => {}
        }
    }

    async fn after(&self) {
        if self.remaining.load(Ordering::SeqCst) == 0 {
            self.hang().await;
        }
    }
}

/// Kills the host before or after each write to the config store, and starts another host.
async fn kill_at_each_write(is_after_write: bool) -> Result<usize> {
    for writes in 1.. {
        let endpoint = Endpoint::start().await?;
        let servers = StoreLocation::default().open().await?;
        let has_crashed = watch::Sender::new(false);
        let crash = CrashAtWrite {
            remaining: AtomicUsize::new(writes),
            is_after_write,
            has_crashed: has_crashed.clone(),
        };
        let world = start(&endpoint, intercepted(&servers, crash)).await?;
        world
            .apply(&sender_configurator(&endpoint, "the same"))
            .await?;
        world.apply(&object("web", "A")).await?;
        let mut crashed = has_crashed.subscribe();
        let has_settled = tokio::select! {
            crashed = crashed.wait_for(|crashed| *crashed) => crashed.is_err(),
            settled = async { endpoint.requests(1).await; world.settled(&["sender"]).await } => settled.is_ok(),
        };
        world.kill().await?;
        let sent = endpoint.keys().len();
        let world = start(&endpoint, servers).await?;
        endpoint.requests(sent + 1).await;
        world.settled(&["sender"]).await?;
        assert_eq!(endpoint.effects(), ["the same"], "killed at write {writes}");
        world.stop().await?;
        if has_settled {
            return Ok(writes);
        }
    }
    unreachable!("a run has a finite number of writes");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_crash_at_any_write_repeats_no_effect() -> Result<()> {
    // One write stores the revision, one the cause and the request, one replaces the request with its answer, and one removes that.
    assert_eq!(kill_at_each_write(false).await?, 5);
    assert_eq!(kill_at_each_write(true).await?, 5);
    Ok(())
}

/// Returns stores whose ledger has an object that was deleted while no host ran. Its cleanup sends `gone`.
async fn with_due_cleanup(endpoint: &Endpoint) -> Result<Servers> {
    let servers = StoreLocation::default().open().await?;
    let mut declared = sender_configurator(endpoint, "added");
    declared["spec"]["deletion"] =
        json!({"by": "Ledger", "phases": [{"name": "gone", "handler": "root"}]});
    declared["spec"]["parameters"]["gone"] =
        sender_configurator(endpoint, "gone")["spec"]["parameters"]["root"].take();
    let world = start(endpoint, servers.clone()).await?;
    world.apply(&declared).await?;
    apply_and_settle(&world, &object("web", "A"), 1, endpoint).await?;
    let maps = world.objects("v1", "ConfigMap", "default").await?;
    world.stop().await?;
    maps.delete("web", &DeleteParams::default()).await?;
    Ok(servers)
}

fn intercepted(servers: &Servers, interceptor: impl Interceptor) -> Servers {
    Servers {
        config: Arc::new(InterceptedStore::new(servers.config.clone(), interceptor)),
        ..servers.clone()
    }
}

async fn finish_cleanup(endpoint: &Endpoint, servers: &Servers) -> Result<()> {
    let world = start(endpoint, servers.clone()).await?;
    for prefix in ["ledger/", "effects/"] {
        world
            .until("the records are gone", || async {
                Ok(scan_runs(&*servers.config, prefix).await?.is_empty())
            })
            .await?;
    }
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_crash_at_any_write_of_a_cleanup_repeats_no_effect() -> Result<()> {
    // Two writes store and remove the request. Two more remove the ledger's record and the cause.
    for writes in 1..=4 {
        let endpoint = Endpoint::start().await?;
        let servers = with_due_cleanup(&endpoint).await?;
        let (has_crashed, crashed) = watch::channel(false);
        let crash = CrashAtWrite {
            remaining: AtomicUsize::new(writes),
            is_after_write: true,
            has_crashed,
        };
        let world = start(&endpoint, intercepted(&servers, crash)).await?;
        world
            .until("the host crashes", || async { Ok(*crashed.borrow()) })
            .await?;
        world.kill().await?;

        finish_cleanup(&endpoint, &servers).await?;
        assert_eq!(
            endpoint.effects(),
            ["added", "gone"],
            "killed at write {writes}"
        );
    }
    Ok(())
}

/// Refuses to remove the records of a ledger.
struct StuckLedger {
    has_refused: watch::Sender<bool>,
}

#[async_trait]
impl Interceptor for StuckLedger {
    async fn before(&self, _: &[Write], _: &[Fence]) {}

    fn refusal(&self, writes: &[Write]) -> Option<Fault> {
        matches!(writes, [Write::Delete(key)] if key.starts_with("ledger/")).then(|| {
            self.has_refused.send_replace(true);
            Fault::new(FaultKind::ConfigstoreUnavailable, "the store is down")
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cleanup_whose_end_cannot_be_recorded_repeats_no_effect() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let servers = with_due_cleanup(&endpoint).await?;
    // The second host also finds the idempotency record of an object that no longer exists.
    for _ in 0..2 {
        let (has_refused, refused) = watch::channel(false);
        let stuck = intercepted(&servers, StuckLedger { has_refused });
        let world = start(&endpoint, stuck).await?;
        world
            .until("the removal fails", || async { Ok(*refused.borrow()) })
            .await?;
        world.stop().await?;
    }

    let sent = endpoint.keys().len();
    finish_cleanup(&endpoint, &servers).await?;
    assert!(endpoint.keys().len() > sent, "the cleanup must run again");
    assert_eq!(endpoint.effects(), ["added", "gone"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_batch_request_takes_effect_again_only_when_the_members_change() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let servers = StoreLocation::default().open().await?;
    let mut declared = sender_configurator(&endpoint, "the same");
    declared["spec"]["chain"]["batch"] = json!({"maxSize": 2, "maxDelay": "10h"});
    let world = start(&endpoint, servers.clone()).await?;
    world.apply(&declared).await?;
    world.apply(&object("a", "A")).await?;
    world.apply(&object("b", "A")).await?;
    endpoint.requests(1).await;
    world.settled(&["sender"]).await?;
    world.stop().await?;
    let world = start(&endpoint, servers.clone()).await?;
    endpoint.requests(2).await;
    world.settled(&["sender"]).await?;
    assert_eq!(
        endpoint.effects().len(),
        1,
        "the batch has the same members"
    );
    world.stop().await?;
    declared["spec"]["chain"]["batch"]["maxSize"] = 1.into();
    let world = start(&endpoint, servers).await?;
    world.apply(&declared).await?;
    endpoint.requests(4).await;
    world.settled(&["sender"]).await?;
    assert_eq!(
        endpoint.effects().len(),
        3,
        "an object that runs alone causes a new effect"
    );
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_request_does_not_take_effect_again_in_another_batch() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let servers = StoreLocation::default().open().await?;
    let mut declared = sender_configurator(&endpoint, "of {object}");
    let request = &mut declared["spec"]["parameters"]["root"]["requests"][0];
    request["forEach"] = true.into();
    request["name"] = "send-{object}".into();
    request["of"] = "{object}".into();
    declared["spec"]["chain"]["batch"] = json!({"maxSize": 2, "maxDelay": "10h"});
    endpoint.drop_responses(true);
    let world = start(&endpoint, servers.clone()).await?;
    world.apply(&declared).await?;
    world.apply(&object("a", "A")).await?;
    world.apply(&object("b", "A")).await?;
    endpoint.requests(2).await;
    world.kill().await?;
    endpoint.drop_responses(false);
    // Each object now runs alone. Content, parameters and module are unchanged.
    declared["spec"]["chain"]["batch"]["maxSize"] = 1.into();
    configurator_tests::world::apply(&servers.cluster.client, &declared).await?;
    let sent = endpoint.keys().len();
    let world = start(&endpoint, servers).await?;
    endpoint.requests(sent + 2).await;
    world.settled(&["sender"]).await?;
    let mut effects = endpoint.effects();
    effects.sort();
    assert_eq!(effects, ["of a", "of b"]);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fresh_numbers_survive_a_restart_until_their_run_succeeds() -> Result<()> {
    let endpoint = Endpoint::start().await?;
    let servers = StoreLocation::default().open().await?;
    let mut declared = sender_configurator(&endpoint, "");
    declared["spec"]["module"] = json!({"file": "conformance.wasm"});
    declared["spec"]["chain"] = json!({"phases": [{"name": "straight-password"}]});
    declared["spec"]["capabilities"]["configstore"] =
        json!([{"prefixes": ["basic/"], "verbs": ["get", "create", "update"]}]);
    endpoint.drop_responses(true);
    let world = start(&endpoint, servers.clone()).await?;
    world.apply(&declared).await?;
    world.apply(&object("web", "endpoint://api")).await?;
    endpoint.requests(1).await;
    world.kill().await?;
    endpoint.drop_responses(false);
    for count in [1, 2] {
        let world = start(&endpoint, servers.clone()).await?;
        world.settled(&["sender"]).await?;
        let (effects, keys) = (endpoint.effects(), world.keys().await?);
        assert_eq!(effects.len(), count);
        assert!(
            keys[0].1.contains(&effects[count - 1]),
            "{keys:?} {effects:?}"
        );
        world.stop().await?;
    }
    Ok(())
}
