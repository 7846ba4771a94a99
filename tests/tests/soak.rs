//! Simulates a month of a host on embedded servers with a test clock. The test creates and deletes objects, swaps modules, and expires
//! watches. Memory, files and key counts must stop growing.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]
#![allow(
    unsafe_code,
    reason = "`GlobalAlloc` is an unsafe trait; this allocator forwards every call"
)]

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use bytes::Bytes;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_core::run::{Finish, Run};
use configurator_core::time::Timestamp;
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_sinks::configstore::{ConfigStore as _, EmbeddedConfigStore};
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey};
use configurator_sinks::{Scope, Sink};
use configurator_store::testing::Disk;
use configurator_store::{Store, StoreOptions};
use configurator_tasks::clock::Clock;
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::world::{Servers, World, new_guest};
use configurator_tests::{configurator, guests};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use http::{Request, Response};
use http_body::Frame;
use http_body_util::{BodyExt as _, BodyStream, StreamBody};
use kube::Client;
use kube::api::{Api, DeleteParams, DynamicObject};
use kube::client::Body;
use serde_json::json;
use tokio::sync::watch;
use tower::ServiceExt as _;

const DAYS: usize = 30;
/// The number of days after which every bounded size has reached its limit.
const FIRST_DAYS: usize = 15;
const OBJECTS: usize = 1_000;
/// The number of objects that the test deletes each day. It creates the same number, with new names.
const REPLACED: usize = 100;
/// A time span that exceeds the resync interval.
const HALF_A_DAY: Duration = Duration::from_hours(12);
/// The number of memory samples per day, and their interval. On a slow machine, work between runs can span a few samples.
const MEMORY_SAMPLES: usize = 12;
const SAMPLE_INTERVAL: Duration = Duration::from_secs(5);
/// The number of concurrent requests from the test.
const CONCURRENCY: usize = 50;
/// The limits for memory and file size, as a percentage of their values in the first days. Tables grow in steps, and a file needs room for
/// concurrent writes.
const MEMORY_PERCENT: i64 = 105;
const FILES_PERCENT: i64 = 120;

/// An allocator that counts the live bytes.
struct CountingAllocator;

static ALLOCATED: AtomicI64 = AtomicI64::new(0);

// SAFETY: this allocator forwards every call unchanged.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        ALLOCATED.fetch_add(layout.size() as i64, Ordering::Relaxed);
        // SAFETY: the inner allocator has the same contract, which the caller upholds.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        ALLOCATED.fetch_sub(layout.size() as i64, Ordering::Relaxed);
        // SAFETY: as above.
        unsafe { System.dealloc(pointer, layout) }
    }
}

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator;

/// A fast clock that the test can also advance.
#[derive(Clone)]
struct ManualClock(watch::Sender<Timestamp>);

impl ManualClock {
    /// Advances the clock at a hundred times real speed.
    fn run(&self) {
        let clock = self.clone();
        tokio::spawn(async move {
            let mut steps = tokio::time::interval(Duration::from_millis(2));
            loop {
                steps.tick().await;
                clock.advance(Duration::from_millis(200));
            }
        });
    }

    fn advance(&self, span: Duration) {
        self.0.send_modify(|now| *now = now.after(span));
    }
}

#[async_trait]
impl Clock for ManualClock {
    fn now(&self) -> Timestamp {
        *self.0.borrow()
    }

    async fn sleep(&self, span: Duration) {
        let until = self.now().after(span);
        // The wait cannot fail, because `self` holds the sender.
        let _ = self.0.subscribe().wait_for(|now| *now >= until).await;
    }
}

/// Counts successful runs by module digest.
#[derive(Clone, Default)]
struct Runs(Arc<Mutex<BTreeMap<String, usize>>>);

impl Runs {
    fn by_module(&self) -> MutexGuard<'_, BTreeMap<String, usize>> {
        self.0.lock().unwrap()
    }

    fn count(&self) -> usize {
        self.by_module().values().sum()
    }
}

impl RunObserver for Runs {
    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        if matches!(end, RunEnd::Finished(Finish::Succeeded)) {
            let module = run.module().digest().to_owned();
            *self.by_module().entry(module).or_default() += 1;
        }
    }
}

/// Responds to every HTTP request immediately.
struct Endpoint;

#[async_trait]
impl Sink for Endpoint {
    async fn execute(&self, _: &AuthorizedOperation, _: &Scope) -> Result<SinkResponse, Fault> {
        let response = HttpResponse {
            status: 200,
            headers: Vec::new(),
            body: Vec::new(),
        };
        Ok(SinkResponse {
            query_objects: Vec::new(),
            http_response: Some(response),
            changed: true,
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

/// Returns a client whose watches all expire when `days` changes, which forces a new list.
fn client(server: ApiServer, days: watch::Receiver<usize>, lists: Arc<AtomicU64>) -> Client {
    let service = tower::service_fn(move |request: Request<Body>| {
        let (server, mut days, lists) = (server.clone(), days.clone(), lists.clone());
        async move {
            let query = request.uri().query().unwrap_or_default().to_owned();
            let is_watch = query.contains("watch=");
            if !is_watch && query.contains("limit=") || query.contains("sendInitialEvents=true") {
                lists.fetch_add(1, Ordering::Relaxed);
            }
            days.mark_unchanged();
            let response = server.oneshot(request).await?;
            let (parts, body) = response.into_parts();
            let body = body.map_err(tower::BoxError::from);
            if !is_watch {
                return Ok(Response::from_parts(parts, body.boxed_unsync()));
            }
            const EXPIRED: &str = r#"{"type":"ERROR","object":{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Failure","message":"expired","reason":"Expired","code":410}}"#;
            let changed = async move { drop(days.changed().await) };
            let expired =
                stream::once(async { Ok(Frame::data(Bytes::from(format!("{EXPIRED}\n")))) });
            let frames = BodyStream::new(body)
                .take_until(Box::pin(changed))
                .chain(expired);
            Ok::<_, tower::BoxError>(Response::from_parts(
                parts,
                StreamBody::new(frames).boxed_unsync(),
            ))
        }
    });
    Client::new(service, "default")
}

/// Appends a custom section with the day as its name. The result is the same program with another digest.
fn module_of_day(module: &[u8], day: usize) -> Vec<u8> {
    [module, &[0, 2, 1, b'A' + u8::try_from(day).unwrap()]].concat()
}

/// Puts all modules of the month into the cache on disk. An engine keeps about 50 MB of buffers after its first compilation, so a cache
/// miss during the month would look like a leak.
fn precompile(module: &[u8]) -> Result<()> {
    let engine = new_guest()?;
    let days = (0..DAYS).map(|day| module_of_day(module, day));
    for bytes in days.chain([module.to_vec()]) {
        engine.load_blocking(bytes, "scripted.wasm")?;
    }
    Ok(())
}

/// The sizes that could grow.
#[derive(Debug, Clone, Copy)]
struct Size {
    /// The key counts of the API's store, the config store and the secret store.
    keys: [usize; 3],
    /// The sizes of their files in bytes.
    files: [usize; 3],
    /// The allocated bytes, excluding the files.
    memory: i64,
}

struct Month {
    disks: [Disk; 3],
    stores: [Store; 3],
    config: EmbeddedConfigStore,
    clock: ManualClock,
    days: watch::Sender<usize>,
    lists: Arc<AtomicU64>,
    runs: Runs,
    module_source: FakeModuleSource,
    module: Vec<u8>,
    world: World,
    objects: Api<DynamicObject>,
}

impl Month {
    async fn start() -> Result<Self> {
        let disks = [Disk::default(), Disk::default(), Disk::default()];
        let open = |index: usize| disks[index].store_with(StoreOptions::default());
        let stores = [open(0)?, open(1)?, open(2)?];
        let clock = ManualClock(watch::Sender::new(Timestamp::from_millis(
            1_700_000_000_000,
        )));
        clock.run();
        let server_clock = clock.clone();
        let mut options = ApiServerOptions::new(move || {
            jiff::Timestamp::from_millisecond(server_clock.now().as_millis()).unwrap()
        });
        // The history is small enough to fill up in the first days, even for the Configurator, whose status changes about ten times a day.
        options.history_events = 10 * FIRST_DAYS;
        // Each swap publishes one Event.
        options.events = FIRST_DAYS / 2;
        let server = ApiServer::open(stores[0].clone(), options).await?;
        let key = SealingKey::random()?;
        let config = EmbeddedConfigStore::from_store(stores[1].clone());
        let days = watch::Sender::new(0);
        let lists = Arc::<AtomicU64>::default();
        let servers = Servers {
            cluster: client(server.clone(), days.subscribe(), lists.clone()).into(),
            server: Some(server),
            config: Arc::new(config.clone()),
            secrets: Arc::new(EmbeddedSecretStore::from_store(stores[2].clone(), &key).await?),
        };
        let runs = Runs::default();
        let module = guests::scripted();
        precompile(&module)?;
        let module_source = FakeModuleSource::with(module.clone());
        let (host_clock, observer, modules) = (clock.clone(), runs.clone(), module_source.clone());
        let world = World::start_on(servers, |builder| {
            builder
                .clock(host_clock)
                .observer(observer)
                .modules(modules)
                .http_sink(Endpoint)
        })
        .await?;
        let objects = world.objects("v1", "ConfigMap", "default").await?;
        Ok(Self {
            disks,
            stores,
            config,
            clock,
            days,
            lists,
            runs,
            module_source,
            module,
            world,
            objects,
        })
    }

    async fn declare(&self) -> Result<()> {
        let copy = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": "copy-of-{name}", "namespace": "default"},
            "data": {"run": "{now}"},
        });
        let phases = json!({"requests": [
            {"name": "put", "put": {"key": "of-{name}", "value": "{now}"}},
            {"name": "copy", "apply": copy},
            {"name": "post", "http": {"method": "POST", "url": "http://example.org/", "body": "{name}"}},
        ]});
        let deletion = json!({"requests": [
            {"name": "remove", "remove": "of-{name}"},
            {"name": "delete", "deleteConfigMap": "copy-of-{name}"},
        ]});
        let mut object = configurator::scripted(
            "month",
            json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}, "resyncPeriod": "10h"}),
            phases,
            json!({
                "kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["get", "apply", "delete"]}],
                "configstore": [{"prefixes": [""], "verbs": ["get", "create", "update", "delete"]}],
                "http": [{"hosts": ["example.org"], "methods": ["POST"]}],
            }),
        );
        object["spec"]["concurrency"] = 32.into();
        object["spec"]["deletion"] = json!({"phases": [{"name": "gone", "handler": "root"}]});
        object["spec"]["parameters"]["gone"] = deletion;
        self.world.apply(&object).await
    }

    async fn create(&self, name: &str) -> Result<()> {
        let object = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": name, "namespace": "default", "labels": {"handled": "yes"}},
            "data": {"padding": "x".repeat(1_000)},
        });
        self.world.apply(&object).await
    }

    async fn delete(&self, name: &str) -> Result<()> {
        self.objects.delete(name, &DeleteParams::default()).await?;
        Ok(())
    }

    /// Replaces the objects of an earlier day with new ones.
    async fn replace(&self, removed: &[String], added: &[String]) -> Result<()> {
        let created = stream::iter(added).map(|name| self.create(name));
        created
            .buffer_unordered(CONCURRENCY)
            .try_collect::<Vec<()>>()
            .await?;
        let deleted = stream::iter(removed).map(|name| self.delete(name));
        deleted
            .buffer_unordered(CONCURRENCY)
            .try_collect::<Vec<()>>()
            .await?;
        self.world
            .until("a key for each object", || async {
                Ok(self.config.scan("basic/").await?.len() == OBJECTS)
            })
            .await?;
        self.world.settled(&["month"]).await
    }

    /// Replaces the module and waits until every object has run on the new one. A resync alone could finish before the host loads the
    /// module.
    async fn swap(&self, day: usize) -> Result<()> {
        let known = self.runs.by_module().clone();
        self.module_source.put(Ok(module_of_day(&self.module, day)));
        self.clock.advance(HALF_A_DAY);
        self.world
            .until("a run of each object with the new module", || async {
                let runs = self.runs.by_module();
                let mut new_modules = runs
                    .iter()
                    .filter(|(module, _)| !known.contains_key(*module));
                Ok(new_modules.any(|(_, runs)| *runs >= OBJECTS))
            })
            .await?;
        self.world.settled(&["month"]).await
    }

    /// Advances the clock by half a day, so that every object runs.
    async fn resync(&self) -> Result<()> {
        let runs = self.runs.count() + OBJECTS;
        self.clock.advance(HALF_A_DAY);
        self.world
            .until("a run of each object", || async {
                Ok(self.runs.count() >= runs)
            })
            .await
            .with_context(|| format!("runs are missing: {}", runs - self.runs.count()))?;
        self.world.settled(&["month"]).await
    }

    /// Expires every watch and waits until the host has listed the objects again.
    async fn relist(&self, day: usize) -> Result<()> {
        let before = self.lists.load(Ordering::Relaxed);
        self.days.send_replace(day + 1);
        self.world
            .until("the objects are listed again", || async {
                // Expect one list for the Configurators, and one for their objects.
                Ok(self.lists.load(Ordering::Relaxed) >= before + 2)
            })
            .await?;
        self.resync().await
    }

    /// Measures the sizes once all work is done. Each object then has four keys: the key that the handler writes, its ledger record, the
    /// cause of its HTTP requests, and its last HTTP write. One more key holds the Configurator's last good revision. Memory is the minimum
    /// of several samples, because the host also works between runs.
    async fn size(&self) -> Result<Size> {
        let size = Cell::new(None);
        self.world
            .until("four keys for each object", || async {
                let found = self.measure()?;
                size.set(Some(found));
                Ok(found.keys[1] == 4 * OBJECTS + 1)
            })
            .await?;
        let mut size = size.get().context("no size")?;
        for _ in 1..MEMORY_SAMPLES {
            self.clock.sleep(SAMPLE_INTERVAL).await;
            size.memory = size.memory.min(self.measure()?.memory);
        }
        Ok(size)
    }

    fn measure(&self) -> Result<Size> {
        let mut keys = [0; 3];
        for (count, store) in keys.iter_mut().zip(&self.stores) {
            *count = store.range(b"", usize::MAX)?.len();
        }
        let files = self.disks.iter().map(|disk| disk.allocated() as i64);
        Ok(Size {
            keys,
            files: [0, 1, 2].map(|index| self.disks[index].file_length()),
            memory: ALLOCATED.load(Ordering::Relaxed) - files.sum::<i64>(),
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_month_of_churn_leaves_nothing_behind() -> Result<()> {
    let month = Month::start().await?;
    month.declare().await?;
    let mut names: Vec<String> = (0..OBJECTS)
        .map(|number| format!("first-{number}"))
        .collect();
    month.replace(&[], &names).await?;
    let mut sizes = Vec::new();
    for day in 0..DAYS {
        let removed: Vec<String> = names.drain(..REPLACED).collect();
        let added: Vec<String> = (0..REPLACED)
            .map(|number| format!("day-{day}-{number}"))
            .collect();
        month.replace(&removed, &added).await?;
        names.extend(added);
        month.swap(day).await?;
        month.relist(day).await?;
        let size = month.size().await?;
        println!("day {day}: {size:?}");
        sizes.push(size);
    }
    let (first, rest) = sizes.split_at(FIRST_DAYS);
    let max_of = |part: fn(&Size) -> i64| first.iter().map(part).max().unwrap();
    for size in rest {
        assert_eq!(size.keys, first[FIRST_DAYS - 1].keys);
        let files = |size: &Size| size.files.iter().sum::<usize>() as i64;
        let allowed = max_of(files) * FILES_PERCENT / 100;
        assert!(files(size) <= allowed, "{size:?}");
        let memory = max_of(|size| size.memory) * MEMORY_PERCENT / 100;
        assert!(size.memory <= memory, "{size:?}");
    }
    month.world.stop().await
}
