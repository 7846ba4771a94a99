//! Runs the chain in a host, and times its runs.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::run::{Call, Finish, Run};
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_tests::controlplane::ConnectionInfo;
use configurator_tests::world::World;
use serde_json::json;
use tokio::sync::Notify;

use super::{CONCURRENCY, PODS, TIMEOUT, Timing};
use crate::measure::cpu_time;

/// Records when the first run started and when the last one ended.
#[derive(Default)]
pub struct Stopwatch {
    started_at: Mutex<Option<(Instant, Duration)>>,
    ended: AtomicUsize,
    timing: Mutex<Option<Timing>>,
    done: Notify,
}

impl Stopwatch {
    pub fn start(&self) {
        let mut started_at = self.started_at.lock().unwrap();
        started_at.get_or_insert_with(|| (Instant::now(), cpu_time()));
    }

    pub fn end(&self) {
        if self.ended.fetch_add(1, Ordering::Relaxed) + 1 == PODS {
            let (wall, cpu) = self.started_at.lock().unwrap().unwrap();
            *self.timing.lock().unwrap() = Some(Timing {
                wall: wall.elapsed(),
                cpu: cpu_time() - cpu,
            });
            self.done.notify_one();
        }
    }

    pub async fn timing(&self) -> Result<Timing> {
        tokio::time::timeout(TIMEOUT, self.done.notified())
            .await
            .with_context(|| format!("only {:?} runs ended", self.ended))?;
        self.timing
            .lock()
            .unwrap()
            .take()
            .context("no timing was recorded")
    }
}

/// The stopwatch of the current round.
#[derive(Clone, Default)]
struct StopwatchObserver(Arc<Mutex<Arc<Stopwatch>>>);

impl StopwatchObserver {
    fn stopwatch(&self) -> Arc<Stopwatch> {
        self.0.lock().unwrap().clone()
    }
}

impl RunObserver for StopwatchObserver {
    fn after_call(&self, _: &Run, _: &Call, _: &Result<HandlerOutput, CallFault>) {
        self.stopwatch().start();
    }

    fn on_run_end(&self, _: &Run, end: &RunEnd) {
        match end {
            RunEnd::Finished(Finish::Succeeded) => self.stopwatch().end(),
            other => eprintln!("bench: a run did not succeed: {other:?}"),
        }
    }
}

pub struct Host {
    pub world: World,
    current: StopwatchObserver,
}

impl Host {
    pub async fn start(info: &ConnectionInfo) -> Result<Self> {
        let current = StopwatchObserver::default();
        let observer = current.clone();
        let servers = info.servers().await?;
        let world = World::start_on(servers, |builder| builder.observer(observer)).await?;
        Ok(Self { world, current })
    }

    /// Runs the host on the Pods of a namespace.
    pub async fn process_namespace(&self, namespace: &str) -> Result<Timing> {
        let stopwatch = Arc::new(Stopwatch::default());
        *self.current.0.lock().unwrap() = stopwatch.clone();
        self.world
            .configure("pod-config", |object| {
                object["metadata"]["name"] = json!(namespace);
                object["spec"]["concurrency"] = json!(CONCURRENCY);
                object["spec"]["watch"]["namespaces"] = json!([namespace]);
            })
            .await?;
        let timing = stopwatch.timing().await?;
        self.world.settled(&[namespace]).await?;
        Ok(timing)
    }
}
