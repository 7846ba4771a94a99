#![cfg(feature = "apiserver")]

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_store::Store;
use http::Request;
use kube::Client;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, PostParams};
use kube::client::Body;
use serde_json::json;
use tower::ServiceBuilder;

use super::*;

/// The longest wait for an event.
const TIMEOUT: Duration = Duration::from_secs(60);

type Events = BoxStream<'static, ObjectEvent>;

/// An API that counts the watches opened on it.
struct Fixture {
    client: Client,
    opened: Arc<AtomicUsize>,
    watches: ObjectWatches,
    tasks: Tasks,
}

impl Fixture {
    async fn new() -> Self {
        let options = ApiServerOptions::new(jiff::Timestamp::now);
        let server = ApiServer::open(Store::memory(), options).await.unwrap();
        let opened = Arc::<AtomicUsize>::default();
        let counter = Arc::clone(&opened);
        let service = ServiceBuilder::new()
            .map_request(move |request: Request<Body>| {
                if request
                    .uri()
                    .query()
                    .is_some_and(|query| query.contains("watch="))
                {
                    counter.fetch_add(1, Ordering::Relaxed);
                }
                request
            })
            .service(server);
        Self {
            client: Client::new(service, "default"),
            opened,
            watches: ObjectWatches::default(),
            tasks: Tasks::default(),
        }
    }

    fn own_watch(&self, account: Option<&str>) -> OwnWatch {
        let subject = Subject {
            account: account.map(|name| ServiceAccount {
                namespace: "default".to_owned(),
                name: name.to_owned(),
            }),
            api_version: "v1".to_owned(),
            plural: "configmaps".to_owned(),
            namespace: "default".to_owned(),
            label_selector: String::new(),
            field_selector: String::new(),
        };
        OwnWatch {
            subject: Arc::new(subject),
            api: Api::namespaced_with(self.client.clone(), "default", &config_maps()),
            seed: 1,
        }
    }

    fn watch(&self, account: Option<&str>) -> Events {
        self.watches.watch(self.own_watch(account), &self.tasks)
    }

    fn objects(&self) -> Api<DynamicObject> {
        Api::namespaced_with(self.client.clone(), "default", &config_maps())
    }

    async fn create(&self, name: &str) {
        self.create_sized(name, 0).await;
    }

    async fn create_sized(&self, name: &str, bytes: usize) {
        let object = json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name},
            "data": {"text": "x".repeat(bytes)},
        });
        let object = serde_json::from_value(object).unwrap();
        let created = self.objects().create(&PostParams::default(), &object).await;
        created.unwrap();
    }

    async fn delete(&self, name: &str) {
        let deleted = self.objects().delete(name, &DeleteParams::default()).await;
        deleted.unwrap();
    }
}

fn config_maps() -> ApiResource {
    ApiResource {
        group: String::new(),
        version: "v1".to_owned(),
        api_version: "v1".to_owned(),
        kind: "ConfigMap".to_owned(),
        plural: "configmaps".to_owned(),
    }
}

/// Returns the next event, as text.
async fn next(events: &mut Events) -> String {
    let event = tokio::time::timeout(TIMEOUT, events.next()).await;
    let name = |object: LazyObject| object.key().name;
    match event
        .expect("an event arrives before the timeout")
        .expect("an event")
    {
        Ok(Event::Init) => "init".to_owned(),
        Ok(Event::InitApply(object)) => format!("listed {}", name(object)),
        Ok(Event::InitDone) => "done".to_owned(),
        Ok(Event::Apply(object)) => format!("applied {}", name(object)),
        Ok(Event::Delete(object)) => format!("deleted {}", name(object)),
        Err(error) => format!("failed {error}"),
    }
}

/// Returns the events of the next listing.
async fn listing(events: &mut Events) -> Vec<String> {
    let mut listing = vec![next(events).await];
    while listing.last().is_some_and(|last| last != "done") {
        listing.push(next(events).await);
    }
    listing
}

#[tokio::test]
async fn later_watchers_share_one_watch() {
    let fixture = Fixture::new().await;
    fixture.create("a").await;
    let mut watchers: Vec<Events> = (0..5).map(|_| fixture.watch(None)).collect();
    for events in &mut watchers {
        assert_eq!(listing(events).await, ["init", "listed a", "done"]);
    }
    fixture.create("b").await;
    fixture.delete("a").await;
    for events in &mut watchers {
        assert_eq!(next(events).await, "applied b");
        assert_eq!(next(events).await, "deleted a");
    }
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 2);

    // A late subscriber gets the current objects, each once.
    let mut late = fixture.watch(None);
    assert_eq!(listing(&mut late).await, ["init", "listed b", "done"]);
    fixture.create("c").await;
    assert_eq!(next(&mut late).await, "applied c");
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 2);

    // The shared watch outlives the first watcher and ends with the last watcher.
    drop(watchers.remove(0));
    fixture.create("d").await;
    assert_eq!(next(&mut late).await, "applied d");
    drop((watchers, late));
    assert!(fixture.watches.0.lock().unwrap().is_empty());
}

#[tokio::test]
async fn accounts_do_not_share_a_watch() {
    let fixture = Fixture::new().await;
    let mut watchers = [
        fixture.watch(None),
        fixture.watch(Some("a")),
        fixture.watch(Some("b")),
    ];
    for events in &mut watchers {
        assert_eq!(listing(events).await, ["init", "done"]);
    }
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 3);
}

#[tokio::test]
async fn a_slow_subscriber_falls_back_to_its_own_watch() {
    const CHANGES: usize = 300;
    let fixture = Fixture::new().await;
    let (mut first, mut slow, mut quick) = (
        fixture.watch(None),
        fixture.watch(None),
        fixture.watch(None),
    );
    for events in [&mut first, &mut slow, &mut quick] {
        listing(events).await;
    }
    for number in 0..CHANGES {
        fixture.create(&format!("n{number}")).await;
        assert_eq!(next(&mut quick).await, format!("applied n{number}"));
    }
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 2);
    let mut received = 0;
    while next(&mut slow).await != "init" {
        received += 1;
    }
    assert!(received < CHANGES, "{received}");
    let rest = listing(&mut slow).await;
    assert_eq!(rest.len(), CHANGES + 1);
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 3);
    fixture.create("last").await;
    assert_eq!(next(&mut slow).await, "applied last");
    assert_eq!(next(&mut quick).await, "applied last");
}

#[tokio::test]
async fn subscribers_list_again_after_a_desync() {
    let fixture = Fixture::new().await;
    fixture.create("a").await;
    let shared = SharedWatch::start(&fixture.own_watch(None), &fixture.tasks);
    let mut events: Events =
        Subscription::new(Arc::clone(&shared), fixture.own_watch(None)).boxed();
    assert_eq!(listing(&mut events).await, ["init", "listed a", "done"]);
    shared.publish(Ok(Event::Init));
    fixture.create("b").await;
    shared.publish(Err("no connection".to_owned()));
    assert_eq!(next(&mut events).await, "failed no connection");
    for name in ["a", "b"] {
        let object = fixture.own_watch(None).api.get(name).await.unwrap();
        shared.publish(Ok(Event::InitApply(object)));
    }
    shared.publish(Ok(Event::InitDone));
    assert_eq!(
        listing(&mut events).await,
        ["init", "listed a", "listed b", "done"]
    );
}

#[tokio::test]
async fn each_subscriber_lists_a_large_state_itself() {
    let fixture = Fixture::new().await;
    for name in ["a", "b", "c"] {
        fixture.create_sized(name, 100 << 10).await;
    }
    let mut watchers: Vec<Events> = (0..3).map(|_| fixture.watch(None)).collect();
    for events in &mut watchers {
        let listed = listing(events).await;
        assert_eq!(listed, ["init", "listed a", "listed b", "listed c", "done"]);
    }
    fixture.delete("a").await;
    let mut late = fixture.watch(None);
    let listed = listing(&mut late).await;
    assert_eq!(listed, ["init", "listed b", "listed c", "done"]);
    fixture.create("d").await;
    for events in &mut watchers {
        assert_eq!(next(events).await, "deleted a");
        assert_eq!(next(events).await, "applied d");
    }
    assert_eq!(next(&mut late).await, "applied d");
    assert_eq!(fixture.opened.load(Ordering::Relaxed), 2);
}
