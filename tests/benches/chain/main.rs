//! `cargo xtask bench`: measures the cost of a run through both phases of pod-config, on durable embedded stores and on real servers, and
//! the cost of many idle objects.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    missing_docs,
    reason = "a benchmark"
)]

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use configurator_apiserver::ApiServerOptions;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::{
    CallLimits, HandlerInput, ResourceObject, WatchEvent, WatchedObject,
};
use configurator_core::result::SinkResponse;
use configurator_guest::log::no_log;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_sinks::{Scope, Sink, Sinks};
use configurator_tests::guests;
use configurator_tests::world::{StoreLocation, World};
use futures::StreamExt as _;
use kube::api::{Api, DynamicObject, PostParams};
use serde_json::{Value, json};

mod authoring;
mod baseline;
mod cluster;
mod console;
mod fairness;
mod flow;
mod graph;
mod measure;
mod modules;
mod objects;
mod peers;
mod real;
mod rehearsal;
mod replay;
mod sets;
mod shares;
mod swap;
mod testplane;
mod waits;
mod workloads;

use measure::{allocated, count_allocations, cpu_time, resident_bytes, stop_counting};

#[global_allocator]
static ALLOCATOR: measure::CountingAllocator = measure::CountingAllocator;

const PODS: usize = 10_000;
/// The number of idle Configurators that exist before the benchmark measures the memory of additional ones.
const WARMUP_CONFIGURATORS: usize = 50;
/// The number of idle Configurators to measure. It is large enough that the store cache, whose size varies by a megabyte, does not affect
/// the result.
const IDLE_CONFIGURATORS: usize = 800;
/// The time that Configurators need to become idle.
const SETTLE_TIME: Duration = Duration::from_secs(5);
/// The number of memory samples, taken one second apart.
const MEMORY_SAMPLES: usize = 5;
const CALLS: usize = 20_000;

fn main() -> Result<()> {
    // `cargo bench` adds flags of its own.
    let arguments: Vec<String> = std::env::args()
        .skip(1)
        .filter(|argument| !argument.starts_with('-'))
        .collect();
    // Parts that are slow or need real servers run only if the command line names them.
    let is_named = |part: &str| arguments.iter().any(|name| name == part);
    let is_selected = |part: &str| arguments.iter().all(|name| name == "keep") || is_named(part);
    let mut figures = Vec::new();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()?;
    if is_named("bare-peer") {
        return runtime.block_on(peers::bare::run());
    }
    if is_named("peers") {
        return runtime.block_on(peers::measure(&arguments));
    }
    if is_named("authoring") {
        return authoring::measure(&arguments);
    }
    if is_named("modules") {
        let others = arguments
            .iter()
            .filter_map(|word| word.strip_prefix("module="));
        modules::measure(others)?;
        return runtime.block_on(swap::measure());
    }
    println!("| measurement | figure |\n|---|---|");
    // This part runs first, because memory left over from other parts would count as resident.
    if is_selected("chain") {
        let chain = runtime.block_on(chain(false))?;
        row(
            "Pods through both phases, durable",
            &format!(
                "{:.0} runs/s, {:.0} CPU-µs per run in total",
                chain.rate, chain.cpu_us
            ),
        );
        row(
            "resident memory with all Pods",
            &format!("{:.0} MiB", chain.resident_mib),
        );
        row(
            "each further idle Configurator",
            &format!(
                "{:.1} KiB of heap; {:.0} KiB resident, including memory that the allocator retains",
                chain.idle_heap_kib, chain.idle_kib
            ),
        );
        figures.push(("runs per second".to_owned(), chain.rate));
        figures.push((
            format!("resident MiB at {PODS} objects"),
            chain.resident_mib,
        ));
        figures.push((
            "KiB resident per further idle Configurator".to_owned(),
            chain.idle_kib,
        ));
        figures.push((
            "KiB of heap per further idle Configurator".to_owned(),
            chain.idle_heap_kib,
        ));
    }
    if is_selected("call") {
        measure_calls(&mut figures)?;
    }
    if is_selected("host") {
        let host = runtime.block_on(chain(true))?;
        row(
            "the same in memory, with sinks that respond immediately",
            &format!(
                "{:.0} runs/s, {:.0} CPU-µs per run, of which {:.0} in the handlers",
                host.rate, host.cpu_us, host.guest_us
            ),
        );
        figures.push(("guest cpu us per run".to_owned(), host.guest_us));
        figures.push((
            "host cpu us per run".to_owned(),
            host.cpu_us - host.guest_us,
        ));
    }
    if is_named("real") {
        runtime.block_on(real::measure(&mut figures))?;
    }
    if is_named("flow") {
        let temporal = arguments
            .iter()
            .find_map(|word| word.strip_prefix("temporal="));
        let temporal = temporal.map(std::path::Path::new);
        runtime.block_on(flow::measure(temporal, &mut figures))?;
    }
    if is_named("waits") {
        runtime.block_on(waits::measure(&mut figures))?;
    }
    if is_named("fairness") {
        let kinds: Vec<String> = arguments
            .iter()
            .filter_map(|word| word.strip_prefix("kind=").map(str::to_owned))
            .collect();
        runtime.block_on(fairness::measure(&kinds, &mut figures))?;
        if kinds.is_empty() || kinds.iter().any(|kind| kind == "Shares") {
            runtime.block_on(shares::measure(&mut figures))?;
        }
    }
    if is_named("graph-plan") {
        graph::measure(&mut figures);
    }
    if is_named("graph-embedded") {
        runtime.block_on(sets::embedded(&mut figures))?;
    }
    if is_named("graph-real") {
        runtime.block_on(sets::real::cpu(&mut figures))?;
    }
    if is_named("graph-operator") {
        runtime.block_on(sets::real::operator(&mut figures))?;
    }
    if is_named("graph-memory") {
        runtime.block_on(sets::real::memory(&mut figures))?;
    }
    if is_named("rehearsal") {
        runtime.block_on(rehearsal::measure(&mut figures))?;
    }
    if is_named("cluster") {
        runtime.block_on(cluster::measure(&mut figures))?;
    }
    if is_named("workloads") {
        runtime.block_on(workloads::measure(&mut figures))?;
    }
    if is_named("applications") {
        workloads::in_virtual_time(&mut figures)?;
    }
    if let Some(chainsaw) = arguments
        .iter()
        .find_map(|word| word.strip_prefix("chainsaw="))
    {
        runtime.block_on(testplane::measure(chainsaw, &mut figures))?;
    }
    if is_named("console") {
        runtime.block_on(console::measure(&mut figures))?;
    }
    if is_named("objects") {
        runtime.block_on(objects::measure(&mut figures))?;
    }
    println!();
    for (name, figure) in &figures {
        println!("{name}: {figure:.2}");
    }
    match is_named("keep") {
        true => baseline::update(&figures),
        false => baseline::compare(&figures),
    }
}

fn measure_calls(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let pod = std::fs::read_to_string(
        guests::workspace().join("configurators/pod-config/testdata/pod.json"),
    )?;
    let root = median_call_us(&pod, "pod_config.wasm", "root")?;
    row(
        "fresh instance and call, root on a Pod of 4 KiB",
        &format!("{root:.1} µs at the median"),
    );
    let nothing = median_call_us(&pod, "nothing.wasm", "root")?;
    row(
        "fresh instance and call, a handler that does nothing",
        &format!("{nothing:.1} µs at the median"),
    );
    figures.push(("fresh instance and call, median us".to_owned(), root));
    figures.push((
        "fresh instance and call of a handler that does nothing, median us".to_owned(),
        nothing,
    ));
    Ok(())
}

fn row(description: &str, figure: &str) {
    println!("| {description} | {figure} |");
}

/// Returns the median time to create an instance and call it on this thread, in microseconds.
fn median_call_us(pod: &str, module: &str, handler: &str) -> Result<f64> {
    let guest = GuestRuntime::new(GuestOptions {
        parallel_calls: 1,
        ..GuestOptions::default()
    })?;
    let module = guest.load_blocking(&std::fs::read(guests::folder()?.join(module))?, module)?;
    let input = HandlerInput::first("root", ResourceObject::One(watched(pod)?));
    let limits = CallLimits::default();
    let mut durations = Vec::with_capacity(CALLS);
    for _ in 0..CALLS {
        let started_at = Instant::now();
        let report = guest.call_blocking(&module, handler, &input, &limits, no_log());
        durations.push(started_at.elapsed());
        report.result.map_err(|fault| anyhow::anyhow!("{fault}"))?;
    }
    durations.sort_unstable();
    Ok(durations[durations.len() / 2].as_secs_f64() * 1e6)
}

fn watched(object: &str) -> Result<WatchedObject> {
    Ok(WatchedObject {
        object: Document::parse(object)?,
        event: WatchEvent::Added,
    })
}

struct ChainFigures {
    rate: f64,
    cpu_us: f64,
    guest_us: f64,
    resident_mib: f64,
    idle_kib: f64,
    idle_heap_kib: f64,
}

/// Runs all Pods through both phases. If `stubbed` is true, the sinks respond immediately, so the figures cover only the host.
async fn chain(stubbed: bool) -> Result<ChainFigures> {
    let folder = tempfile::tempdir()?;
    let location = StoreLocation {
        folder: (!stubbed).then(|| folder.path().to_owned()),
    };
    let world = World::start_at(&location, move |builder| {
        if stubbed {
            builder.decorate_sinks(|_| Stub::sinks())
        } else {
            builder
        }
    })
    .await?;
    create_objects(&world).await?;
    let (wall, cpu) = (Instant::now(), cpu_time());
    world
        .configure("pod-config", |object| {
            object["spec"]["concurrency"] = json!(32)
        })
        .await?;
    world
        .settled_within(&["pod-config"], Duration::from_secs(600))
        .await?;
    let (wall, cpu) = (wall.elapsed(), cpu_time() - cpu);
    let guest_us = guest_time(&world)? * 1e6 / PODS as f64;
    let resident = resident_bytes()?;
    // The first Configurators have one-time costs. The API keeps a fixed number of bytes of watch history regardless of the number of
    // Configurators, so fill that history first.
    count_allocations();
    add_idle_configurators(&world, 0..WARMUP_CONFIGURATORS).await?;
    fill_history(&world).await?;
    let before = min_memory().await?;
    add_idle_configurators(
        &world,
        WARMUP_CONFIGURATORS..WARMUP_CONFIGURATORS + IDLE_CONFIGURATORS,
    )
    .await?;
    let after = min_memory().await?;
    stop_counting();
    let per_configurator =
        |before: i64, after: i64| (after - before) as f64 / 1024.0 / IDLE_CONFIGURATORS as f64;
    let idle_kib = per_configurator(before.resident, after.resident);
    let idle_heap_kib = per_configurator(before.heap, after.heap);
    world.stop().await?;
    Ok(ChainFigures {
        rate: PODS as f64 / wall.as_secs_f64(),
        cpu_us: cpu.as_secs_f64() * 1e6 / PODS as f64,
        guest_us,
        resident_mib: resident as f64 / (1 << 20) as f64,
        idle_kib,
        idle_heap_kib,
    })
}

/// Adds Configurators that select no object, and waits until they are idle.
async fn add_idle_configurators(world: &World, numbers: std::ops::Range<usize>) -> Result<()> {
    let names: Vec<String> = numbers.map(|number| format!("idle-{number}")).collect();
    for name in &names {
        world
            .configure("pod-config", |object| make_idle(object, name))
            .await?;
    }
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    world
        .settled_within(&names, Duration::from_secs(60))
        .await?;
    // During this time the host reviews their permissions and writes their statuses.
    tokio::time::sleep(SETTLE_TIME).await;
    Ok(())
}

/// The memory usage of this process, in bytes.
struct Memory {
    heap: i64,
    resident: i64,
}

/// Returns the minimum of several memory samples, because the host does background work even when idle.
async fn min_memory() -> Result<Memory> {
    let mut minimum = Memory {
        heap: i64::MAX,
        resident: i64::MAX,
    };
    for _ in 0..MEMORY_SAMPLES {
        tokio::time::sleep(Duration::from_secs(1)).await;
        minimum.heap = minimum.heap.min(allocated());
        minimum.resident = minimum.resident.min(i64::try_from(resident_bytes()?)?);
    }
    Ok(minimum)
}

/// Names a Configurator, and makes it select no object.
fn make_idle(configurator: &mut Value, name: &str) {
    configurator["metadata"]["name"] = json!(name);
    configurator["spec"]["watch"]["labelSelector"] = json!({"matchLabels": {"unused": "label"}});
}

/// Fills the API's watch history for Configurators.
async fn fill_history(world: &World) -> Result<()> {
    const BYTES: usize = 128 << 10;
    let bound = ApiServerOptions::new(jiff::Timestamp::now).history_bytes;
    for number in 0..=bound / BYTES {
        world
            .configure("pod-config", |object| {
                make_idle(object, "changing");
                object["metadata"]["annotations"] =
                    json!({"text": "x".repeat(BYTES), "number": number.to_string()});
            })
            .await?;
    }
    tokio::time::sleep(SETTLE_TIME).await;
    Ok(())
}

/// Creates ten Nodes, twenty Namespaces with one StatefulSet each, and their Pods.
async fn create_objects(world: &World) -> Result<()> {
    let pod: Value = serde_json::from_str(&std::fs::read_to_string(
        guests::workspace().join("configurators/pod-config/testdata/pod.json"),
    )?)?;
    for node in 0..10 {
        let annotations =
            json!({"config.configurator.dev/disk": "fast", "config.configurator.dev/zone": "a"});
        let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": format!("node-{node}"), "annotations": annotations}});
        world.apply(&node).await?;
    }
    for namespace in 0..20 {
        let name = format!("ns-{namespace}");
        let annotations = json!({"config.configurator.dev/region": "north"});
        world
            .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "annotations": annotations}}))
            .await?;
        world
            .apply(&json!({
                "apiVersion": "apps/v1", "kind": "StatefulSet",
                "metadata": {"name": "web", "namespace": name, "annotations": {"config.configurator.dev/cache": "1Gi"}},
                "spec": {
                    "serviceName": "web", "selector": {"matchLabels": {"app": "web"}},
                    "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}},
                },
            }))
            .await?;
    }
    let mut owners = Vec::new();
    for namespace in 0..20 {
        let api = world
            .objects("apps/v1", "StatefulSet", &format!("ns-{namespace}"))
            .await?;
        owners.push(api.get("web").await?.metadata.uid.context("a uid")?);
    }
    let creates = (0..PODS).map(|number| {
        let mut pod = pod.clone();
        let namespace = number % 20;
        pod["metadata"]["name"] = json!(format!("web-{number}"));
        pod["metadata"]["namespace"] = json!(format!("ns-{namespace}"));
        pod["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "web", "uid": owners[namespace], "controller": true,
        }]);
        pod["spec"]["nodeName"] = json!(format!("node-{}", number % 10));
        for volatile in ["uid", "resourceVersion", "creationTimestamp", "generation", "managedFields"] {
            pod["metadata"].as_object_mut().unwrap().remove(volatile);
        }
        async move {
            let api: Api<DynamicObject> = world.objects("v1", "Pod", &format!("ns-{namespace}")).await?;
            let pod: DynamicObject = serde_json::from_value(pod)?;
            api.create(&PostParams::default(), &pod).await?;
            Ok::<(), anyhow::Error>(())
        }
    });
    let mut creates = futures::stream::iter(creates).buffer_unordered(64);
    while let Some(created) = creates.next().await {
        created?;
    }
    Ok(())
}

/// A sink that responds immediately. Reads find nothing, and writes succeed.
struct Stub;

impl Stub {
    fn sinks() -> Sinks {
        let stub: Arc<dyn Sink> = Arc::new(Self);
        Sinks {
            kubernetes: stub.clone(),
            configstore: stub.clone(),
            secretstore: stub.clone(),
            http: stub.clone(),
            extension: stub,
        }
    }
}

#[async_trait]
impl Sink for Stub {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if operation.is_mutating() {
            Ok(SinkResponse::default())
        } else {
            Err(Fault::new(
                FaultKind::ResourceNotFound,
                "the stub has no objects",
            ))
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

/// Returns the CPU time of all calls so far, including instantiation, in seconds.
fn guest_time(world: &World) -> Result<f64> {
    let line = world.metric("configurator_call_cpu_seconds_sum");
    let (_, seconds) = line
        .rsplit_once(' ')
        .context("the call CPU metric is missing")?;
    Ok(seconds.parse()?)
}
