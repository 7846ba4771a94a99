//! The effect of a module swap on runs in progress. Measures the time from an object's change to the end of its run, with and without swaps.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use configurator_core::request::ObjectRef;
use configurator_core::run::Run;
use configurator_host::observer::{Notice, RunEnd, RunObserver};
use configurator_tests::fake_module_source::FakeModuleSource;
use configurator_tests::guests::{self, digest, variant};
use configurator_tests::world::{StoreLocation, WAIT_TIMEOUT, World};
use serde_json::{Value, json};
use tokio::sync::{oneshot, watch};

use crate::measure::median;

const LANGUAGES: [&str; 2] = ["rust", "javascript"];
/// The number of objects. Each changes continuously, and waits for its run before it changes again.
const OBJECTS: usize = 4;
const SWAPS: u8 = 20;
/// The duration of the baseline measurement, which has no swaps.
const BASELINE_TIME: Duration = Duration::from_secs(5);

/// An observer that reports finished runs and the module that the host swapped in.
#[derive(Clone)]
struct Watcher {
    /// The tasks that wait for a run to end, keyed by the object's `mark` annotation.
    awaited: Arc<Mutex<HashMap<String, oneshot::Sender<()>>>>,
    swapped: watch::Sender<String>,
}

impl RunObserver for Watcher {
    fn on_run_end(&self, run: &Run, end: &RunEnd) {
        if let RunEnd::Finished(_) = end {
            let mut awaited = self.awaited.lock().unwrap();
            for member in run.members() {
                let object = member.object.to_value();
                let mark = object.pointer("/metadata/annotations/mark");
                let mark = mark.and_then(Value::as_str).unwrap_or_default();
                if let Some(waiting) = awaited.remove(mark) {
                    let _ = waiting.send(());
                }
            }
        }
    }

    fn on_notice(&self, _: &ObjectRef, notice: &Notice) {
        if let Notice::Swapped { digest, .. } | Notice::Started { digest } = notice {
            self.swapped.send_replace(digest.clone());
        }
    }
}

fn deployment(name: &str, mark: &str) -> Value {
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"namespace": "default", "name": name, "annotations": {"mark": mark}},
        "spec": {
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "c", "image": "i"}]}},
        },
    })
}

/// Changes an object until `stop` is set. Returns the milliseconds from each change to the end of its run.
async fn change(
    world: &World,
    watcher: &Watcher,
    name: String,
    stop: &AtomicBool,
) -> Result<Vec<f64>> {
    let mut latencies = Vec::new();
    while !stop.load(Ordering::Relaxed) {
        let mark = format!("{name}-{}", latencies.len());
        let (ended, end) = oneshot::channel();
        watcher.awaited.lock().unwrap().insert(mark.clone(), ended);
        world.apply(&deployment(&name, &mark)).await?;
        let started_at = Instant::now();
        tokio::time::timeout(WAIT_TIMEOUT, end)
            .await
            .with_context(|| format!("timed out waiting for the run of {mark}"))??;
        latencies.push(started_at.elapsed().as_secs_f64() * 1e3);
    }
    Ok(latencies)
}

/// Changes objects until `activity` completes.
async fn change_objects_during(
    world: &World,
    watcher: &Watcher,
    name: &str,
    activity: impl Future<Output = Result<()>>,
) -> Result<Vec<f64>> {
    let stop = AtomicBool::new(false);
    let changing =
        (0..OBJECTS).map(|number| change(world, watcher, format!("{name}-{number}"), &stop));
    let activity = async {
        let done = activity.await;
        stop.store(true, Ordering::Relaxed);
        done
    };
    let (latencies, done) = tokio::join!(futures::future::try_join_all(changing), activity);
    done?;
    Ok(latencies?.concat())
}

/// Prints a table, and a line for each figure.
pub async fn measure() -> Result<()> {
    println!(
        "\n| change of an object to the end of its run, ms | median | longest | longest during {SWAPS} swaps |"
    );
    println!("|---|---|---|---|");
    let mut figures = Vec::new();
    for language in LANGUAGES {
        let folder = guests::folder()?;
        let folder = match language {
            "rust" => folder,
            other => folder.join(other),
        };
        let module = std::fs::read(folder.join("workload_config.wasm"))?;
        let module_source = FakeModuleSource::with(module.clone());
        let watcher = Watcher {
            awaited: Arc::default(),
            swapped: watch::Sender::new(String::new()),
        };
        let world = World::start_at(&StoreLocation::default(), |builder| {
            builder
                .modules(module_source.clone())
                .observer(watcher.clone())
        })
        .await?;
        world
            .configure("workload-config", |object| {
                object["spec"]["chain"]["batch"] = json!({"maxSize": 1, "maxDelay": "1ms"});
            })
            .await?;
        wait_for_module(&watcher, &digest(&module)).await?;
        let baseline = async {
            tokio::time::sleep(BASELINE_TIME).await;
            Ok(())
        };
        let baseline = change_objects_during(&world, &watcher, "calm", baseline).await?;
        let swapping = async {
            // Add a timestamp so that no cache has the code. The host then compiles each module while the runs continue.
            let timestamp = std::time::UNIX_EPOCH.elapsed()?.as_secs();
            let module = [&*module, b"\x00\x0a\x01t", &timestamp.to_le_bytes()].concat();
            for number in 0..SWAPS {
                let next = variant(&module, number);
                module_source.put(Ok(next.clone()));
                wait_for_module(&watcher, &digest(&next)).await?;
            }
            Ok(())
        };
        let swapping = change_objects_during(&world, &watcher, "swapping", swapping).await?;
        world.stop().await?;
        let longest = |latencies: &[f64]| latencies.iter().copied().fold(0.0, f64::max);
        let (baseline_longest, longest) = (longest(&baseline), longest(&swapping));
        let baseline_median = median(baseline);
        println!("| {language} | {baseline_median:.1} | {baseline_longest:.1} | {longest:.1} |");
        figures.push(format!(
            "swap of a running module, longest stall of a run, ms, {language}: {:.1}",
            longest - baseline_median
        ));
    }
    println!("\n{}", figures.join("\n"));
    Ok(())
}

async fn wait_for_module(watcher: &Watcher, expected: &str) -> Result<()> {
    let mut swapped = watcher.swapped.subscribe();
    let waiting = swapped.wait_for(|digest| digest == expected);
    tokio::time::timeout(WAIT_TIMEOUT, waiting)
        .await
        .context("the module is not swapped in")??;
    Ok(())
}
