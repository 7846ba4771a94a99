#![cfg(feature = "apiserver")]

mod sharing;
mod stores;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_store::Store;
use http::{Request, Response};
use http_body_util::{BodyStream, StreamBody};
use kube::Client;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, PostParams};
use kube::client::Body;
use kube::runtime::watcher::Event;
use serde_json::json;
use tokio::sync::{OwnedRwLockWriteGuard, RwLock};
use tokio_util::sync::CancellationToken;

use super::*;

/// The longest wait for an event.
const TIMEOUT: Duration = Duration::from_secs(60);

type Events = super::Events<LazyObject>;

/// An API that counts the watches opened on it.
struct Fixture {
    client: Client,
    opened: Arc<AtomicUsize>,
    gateway: Arc<Mutex<Gateway>>,
    watches: Informers,
    tasks: Tasks,
}

/// The faults of watch requests.
#[derive(Default)]
struct Gateway {
    fault: Option<Fault>,
    /// Ends the open watches.
    cut: CancellationToken,
    /// A writer holds up the watches that have this lock.
    lag: Arc<RwLock<()>>,
    /// Each open watch has a clone.
    open: Arc<()>,
    /// The number of listings, streamed or not.
    listings: usize,
}

#[derive(Clone, Copy)]
enum Fault {
    Status(u16),
    /// A watch cannot resume.
    Expired,
    /// The same, as the status of the response.
    Gone,
    Silent,
}

async fn serve_watch(
    server: &Client,
    mut request: Request<Body>,
    fault: Option<Fault>,
) -> kube::Result<Response<Body>> {
    let uri = request.uri().to_string();
    let status = |code: u16| json!({"kind": "Status", "status": "Failure", "message": "injected", "code": code});
    let (code, body) = match fault {
        Some(Fault::Status(code)) => (code, status(code)),
        Some(Fault::Expired) if !uri.contains("sendInitialEvents") => {
            (200, json!({"type": "ERROR", "object": status(410)}))
        }
        Some(Fault::Gone) if !uri.contains("sendInitialEvents") => (410, status(410)),
        Some(Fault::Silent) => return std::future::pending().await,
        Some(Fault::Expired | Fault::Gone) | None => {
            // The gateway ignores the timeout of a watch.
            *request.uri_mut() = uri
                .replace("timeoutSeconds=", "timeoutSeconds=1")
                .parse()
                .unwrap();
            return server.send(request).await;
        }
    };
    let body = Body::from(format!("{body}\n").into_bytes());
    Ok(Response::builder().status(code).body(body).unwrap())
}

impl Fixture {
    async fn new() -> Self {
        let options = ApiServerOptions::new(jiff::Timestamp::now);
        let server = ApiServer::open(Store::memory(), options).await.unwrap();
        let opened = Arc::<AtomicUsize>::default();
        let counter = Arc::clone(&opened);
        let server = Client::new(server, "default");
        let gateway = Arc::<Mutex<Gateway>>::default();
        let faults = Arc::clone(&gateway);
        let service = tower::service_fn(move |request: Request<Body>| {
            let is_watch = request.uri().to_string().contains("watch=");
            counter.fetch_add(usize::from(is_watch), Ordering::Relaxed);
            let mut faults = faults.lock();
            let query = request.uri().query().unwrap_or_default();
            faults.listings +=
                usize::from(query.contains("sendInitialEvents") || query.contains("limit=500"));
            let (lag, open) = (faults.lag.clone(), is_watch.then(|| faults.open.clone()));
            let (server, fault, cut) = (server.clone(), faults.fault, faults.cut.clone());
            async move {
                let response = match is_watch {
                    true => serve_watch(&server, request, fault).await?,
                    false => server.send(request).await?,
                };
                let (head, body) = response.into_parts();
                let frames = BodyStream::new(body).then(move |frame| {
                    let (lag, _open) = (lag.clone(), &open);
                    async move {
                        drop(lag.read().await);
                        frame
                    }
                });
                let body = StreamBody::new(frames.take_until(cut.cancelled_owned()));
                Ok::<_, kube::Error>(Response::from_parts(head, body))
            }
        });
        Self {
            client: Client::new(service, "default"),
            opened,
            gateway,
            watches: Informers::default(),
            tasks: Tasks::default(),
        }
    }

    fn own_watch(&self) -> Watch<LazyObject> {
        subject(None).watch(&self.client, &self.watches.revocations)
    }

    fn watch(&self, account: Option<&str>) -> Events {
        self.watches
            .subscribe(subject(account), &self.client, &self.tasks, 1)
    }

    /// Ends the open watches, and applies a fault to later ones.
    fn cut(&self, fault: Option<Fault>) {
        let mut gateway = self.gateway.lock();
        gateway.fault = fault;
        std::mem::take(&mut gateway.cut).cancel();
    }

    /// Holds up the events of the open watches, but not of later ones.
    async fn hold_open_watches(&self) -> OwnedRwLockWriteGuard<()> {
        let lag = std::mem::take(&mut self.gateway.lock().lag);
        lag.write_owned().await
    }

    async fn get(&self, name: &str) -> LazyObject {
        api::<LazyObject>(&self.client, &config_maps(), "default")
            .get(name)
            .await
            .unwrap()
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

fn subject(account: Option<&str>) -> Subject {
    let account = account.map(|name| ServiceAccount {
        namespace: "default".to_owned(),
        name: name.to_owned(),
    });
    Subject::new(account, config_maps(), "default")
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

    // The shared watch adds no listing to those of the subscribers.
    assert_eq!(fixture.gateway.lock().listings, 5);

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
    assert!(fixture.watches.users.lock().is_empty());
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
    let shared = SharedWatch::start(fixture.own_watch().events(1), &fixture.tasks);
    let mut events: Events = Arc::clone(&shared).subscribe(fixture.own_watch(), 1);
    assert_eq!(listing(&mut events).await, ["init", "listed a", "done"]);
    shared.publish(Ok(Event::Init));
    fixture.create("b").await;
    shared.publish(Err(WatchError {
        status: None,
        message: "no connection".to_owned(),
    }));
    assert_eq!(next(&mut events).await, "failed no connection");
    for name in ["a", "b"] {
        let object = fixture.get(name).await;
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

#[tokio::test(start_paused = true)]
async fn a_new_subscriber_waits_for_the_sync_and_sees_no_predecessor() {
    let fixture = Fixture::new().await;
    fixture.create("a").await;
    let predecessor = fixture.get("a").await;
    fixture.delete("a").await;
    fixture.create("a").await;
    let lagging = SharedWatch::start(futures::stream::pending().boxed(), &fixture.tasks);
    let subscribe = || Arc::clone(&lagging).subscribe(fixture.own_watch(), 1);
    let mut early = subscribe();
    lagging.publish(Ok(Event::Init));
    lagging.publish(Ok(Event::InitApply(predecessor.clone())));
    assert!(tokio::time::timeout(TIMEOUT, early.next()).await.is_err());
    lagging.publish(Ok(Event::InitDone));
    let mut subscribers = [early, subscribe()];
    for events in &mut subscribers {
        assert_eq!(next(events).await, "init");
        let Some(Ok(Event::InitApply(listed))) = events.next().await else {
            panic!("the listing is empty")
        };
        assert_ne!(listed.uid(), predecessor.uid());
        assert_eq!(next(events).await, "done");
    }
    fixture.create("b").await;
    lagging.publish(Ok(Event::Apply(predecessor.clone())));
    lagging.publish(Ok(Event::Delete(predecessor)));
    lagging.publish(Ok(Event::Apply(fixture.get("b").await)));
    for events in &mut subscribers {
        assert_eq!(next(events).await, "applied b");
    }
}

#[tokio::test(start_paused = true)]
async fn a_watch_lists_again_after_a_denial_but_not_after_an_outage() {
    let restarts = RESTARTS.get();
    for (code, expected) in [(403, "init"), (503, "applied a")] {
        let fixture = Fixture::new().await;
        let mut events = relisting_after_denial(fixture.client.clone(), |client| {
            subject(None)
                .watch(&client, &super::Revocations::default())
                .events(1)
        });
        listing(&mut events).await;
        fixture.cut(Some(Fault::Status(code)));
        assert!(next(&mut events).await.starts_with("failed"));
        fixture.create("a").await;
        fixture.cut(None);
        assert_eq!(next(&mut events).await, expected);
    }
    assert!(RESTARTS.get() > restarts);
}
