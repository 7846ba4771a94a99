//! Poisoned objects, which load their host as much as possible, alongside healthy objects.

#![allow(
    clippy::indexing_slicing,
    reason = "this module creates the objects that it indexes"
)]

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{ConfigOperation, Operation};
use configurator_core::result::SinkResponse;
use configurator_host::host::HostBuilder;
use configurator_sinks::{Scope, Sink, Sinks};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::configurator;
use crate::world::{StoreLocation, World};

/// The namespaces that receive the objects in round-robin order.
const NAMESPACES: [&str; 3] = ["one", "two", "three"];
/// The number of ConfigMaps, about 1 MB each, in a large response.
const LARGE_CONFIG_MAPS: usize = 60;
/// The number of requests that the handler returns for `Poison::ManyRequests`.
const REQUESTS: usize = 1000;
/// The Configurators of the healthy objects.
pub const CONFIGURATORS: [&str; 2] = ["same", "other"];
/// The interval at which the test creates healthy objects for each Configurator.
const HEALTHY_INTERVAL: Duration = Duration::from_millis(20);
/// The time between two changes of each poisoned object. Each change calls its handler again.
const CHANGE_INTERVAL: Duration = Duration::from_millis(500);
/// The number of Commands per poisoned object.
const COMMANDS: usize = 20;

/// A way in which an object loads its host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Poison {
    /// The object's handler traps.
    Trap,
    /// The object's handler computes until its deadline.
    Loop,
    /// The object's handler allocates up to the memory limit.
    Allocation,
    /// The object's handler logs endlessly.
    LogFlood,
    /// The object's handler returns a thousand requests.
    ManyRequests,
    /// The object's request gets a 60 MB response.
    LargeResponse,
    /// The sink always throttles the object's request for one second.
    Throttled,
    /// The object's request gets no response.
    TimedOut,
    /// The object's handler returns a status of a megabyte.
    LargeStatus,
    /// Two Configurators keep changing the object in response to each other.
    HotLoop,
    /// The object causes every batch that contains it to fail.
    FailingMember,
    /// Commands target objects that no Configurator selects.
    CommandFlood,
}

impl Poison {
    /// All kinds.
    pub const ALL: [Self; 12] = [
        Self::Trap,
        Self::Loop,
        Self::Allocation,
        Self::LogFlood,
        Self::ManyRequests,
        Self::LargeResponse,
        Self::Throttled,
        Self::TimedOut,
        Self::LargeStatus,
        Self::HotLoop,
        Self::FailingMember,
        Self::CommandFlood,
    ];

    /// Returns the handler script for this kind of poison.
    fn script(self) -> Value {
        let apply_config_map = |name: &str| {
            let body = json!({
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": {"name": format!("{name}-{{name}}"), "namespace": "{namespace}"},
            });
            json!({"requests": [{"name": "apply", "apply": body, "timeoutMs": 200}]})
        };
        match self {
            Self::Trap | Self::FailingMember => json!({"misbehave": "panic"}),
            Self::Loop => json!({"misbehave": "loop"}),
            Self::Allocation => json!({"misbehave": "allocate"}),
            Self::LogFlood => json!({"misbehave": "floodLog"}),
            Self::ManyRequests => {
                let put = json!({"key": "many-{name}-{number}", "value": "{run}"});
                json!({"requests": [{"repeat": REQUESTS, "name": "put-{number}", "put": put}]})
            }
            Self::LargeResponse => {
                json!({"requests": [{"name": "list", "listConfigMaps": "large"}]})
            }
            Self::Throttled => apply_config_map("throttled"),
            Self::TimedOut => apply_config_map("silent"),
            Self::LargeStatus => json!({"misbehave": "largeStatus"}),
            Self::HotLoop => annotate_script("same"),
            Self::CommandFlood => json!({}),
        }
    }

    fn is_batch(self) -> bool {
        self == Self::FailingMember
    }
}

/// Returns a script that writes the annotation `name` with a different value in each run.
fn annotate_script(name: &str) -> Value {
    let mut body = pod("{name}", "{namespace}", None);
    body["metadata"]["annotations"] = json!({name: "{run}"});
    json!({"requests": [{"name": "answer", "apply": body}]})
}

fn pod(name: &str, namespace: &str, handled_by: Option<&str>) -> Value {
    let mut pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"containers": [{"name": "main", "image": "main"}]},
    });
    if let Some(handled_by) = handled_by {
        pod["metadata"]["labels"] = json!({"handled-by": handled_by});
    }
    pod
}

fn watch(handled_by: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Pod", "labelSelector": {"matchLabels": {"handled-by": handled_by}}})
}

fn capabilities() -> Value {
    json!({
        "kubernetes": [
            {"apiGroups": [""], "resources": ["configmaps", "pods"], "namespaces": ["*"], "verbs": ["get", "list", "apply"]},
        ],
        "configstore": [{"prefixes": [""], "verbs": ["get", "create", "update"]}],
    })
}

/// Returns a script that writes a key for each object.
fn healthy_script() -> Value {
    let put = json!({"key": "done-{object}", "value": "{run}"});
    json!({"requests": [{"forEach": true, "name": "done-{object}", "put": put}]})
}

/// Creates the Configurators `same` and `other`, and any other objects that the poison needs. The handler of `same` misbehaves for objects
/// whose names start with `poison`.
///
/// # Errors
/// Fails if the API refuses an object.
async fn declare(world: &World, poison: Poison) -> Result<()> {
    for namespace in NAMESPACES.into_iter().chain(["large"]) {
        let object =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}});
        world.apply(&object).await?;
    }
    let mut script = healthy_script();
    script["ifNamed"] = json!({"poison": poison.script()});
    let mut same = configurator::scripted("same", watch("same"), script.clone(), capabilities());
    same["spec"]["concurrency"] = 32.into();
    if poison.is_batch() {
        same["spec"]["chain"]["batch"] = json!({"maxSize": 20, "maxDelay": "10ms"});
    }
    if poison == Poison::CommandFlood {
        configurator::make_machine(&mut same, script);
    }
    world.apply(&same).await?;
    let other = configurator::scripted("other", watch("other"), healthy_script(), capabilities());
    world.apply(&other).await?;
    match poison {
        Poison::HotLoop => {
            let pong = configurator::scripted(
                "pong",
                watch("same"),
                json!({"ifNamed": {"poison": annotate_script("pong")}}),
                capabilities(),
            );
            world.apply(&pong).await
        }
        Poison::LargeResponse => {
            for number in 0..LARGE_CONFIG_MAPS {
                let body = json!({
                    "apiVersion": "v1", "kind": "ConfigMap",
                    "metadata": {"name": format!("large-{number}"), "namespace": "large"},
                    "data": {"text": "x".repeat(1_000_000)},
                });
                world.apply(&body).await?;
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Starts a host with its stores at `location`. Creates `poisoned` poisoned objects, and `healthy` healthy objects for each of the
/// [`CONFIGURATORS`]. Returns the milliseconds that each healthy object waited until the host handled it, in creation order.
///
/// Creates the poisoned objects `head_start` before the first healthy one, because the host treats an object's first two runs
/// like any others.
///
/// # Errors
/// Fails if the host or its API fails.
pub async fn latencies(
    location: &StoreLocation,
    poison: Poison,
    poisoned: usize,
    healthy: usize,
    head_start: Duration,
    build: impl FnOnce(HostBuilder) -> HostBuilder,
) -> Result<[Vec<f64>; 2]> {
    let watcher = Watcher::default();
    let watching = watcher.clone();
    let world = World::start_at(location, |builder| {
        build(builder).decorate_sinks(move |sinks| watching.wrap(sinks))
    })
    .await?;
    declare(&world, poison).await?;
    world.settled(&CONFIGURATORS).await?;
    let poisoning = async {
        for change in 0.. {
            for number in 0..poisoned {
                poisoned_object(&world, poison, number, change).await?;
            }
            tokio::time::sleep(CHANGE_INTERVAL).await;
        }
        Ok::<(), anyhow::Error>(())
    };
    let working = async {
        tokio::time::sleep(head_start).await;
        let mut created = Vec::new();
        for number in 0..healthy {
            for configurator in CONFIGURATORS {
                let name = format!("{configurator}-{number}");
                healthy_object(&world, configurator, &name, number).await?;
                created.push((configurator, name, Instant::now()));
            }
            tokio::time::sleep(HEALTHY_INTERVAL).await;
        }
        let are_done = || async { Ok(watcher.done().len() >= created.len()) };
        world
            .until("the healthy objects to be handled", are_done)
            .await?;
        Ok::<_, anyhow::Error>(created)
    };
    let created = tokio::select! {
        created = working => created?,
        poisoned = poisoning => return Err(poisoned.err().context("the poisoning task ended early")?),
    };
    let done = watcher.done();
    world.kill().await?;
    Ok(CONFIGURATORS.map(|configurator| {
        let matching = created.iter().filter(|(owner, ..)| *owner == configurator);
        let elapsed =
            matching.map(|(_, name, created)| done[name].saturating_duration_since(*created));
        elapsed.map(|elapsed| elapsed.as_secs_f64() * 1e3).collect()
    }))
}

/// Returns a percentile of these latencies, which must not be empty.
#[must_use]
pub fn percentile(latencies: &[f64], percent: usize) -> f64 {
    let mut sorted = latencies.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted[(sorted.len() - 1) * percent / 100]
}

/// Creates or changes a poisoned object of the Configurator `same`. For [`Poison::CommandFlood`], also creates its Commands.
///
/// # Errors
/// Fails if the API refuses the object.
async fn poisoned_object(
    world: &World,
    poison: Poison,
    number: usize,
    change: usize,
) -> Result<()> {
    let namespace = NAMESPACES[number % NAMESPACES.len()];
    let name = format!("poison-{number}");
    if poison == Poison::CommandFlood {
        world.apply(&pod(&name, namespace, None)).await?;
        let pods = world.objects("v1", "Pod", namespace).await?;
        let uid = pods.get_metadata(&name).await?.metadata.uid;
        for command in COMMANDS * change..COMMANDS * (change + 1) {
            let command = json!({
                "apiVersion": "configurator.dev/v1alpha1", "kind": "Command",
                "metadata": {"name": format!("{name}-{command}"), "namespace": namespace},
                "spec": {"configurator": {"kind": "ClusterConfigurator", "name": "same"}, "target": {"kind": "Pod", "name": name, "uid": uid}, "verb": "Resume", "requestedBy": "ann"},
            });
            world.apply(&command).await?;
        }
        return Ok(());
    }
    let mut pod = pod(&name, namespace, Some("same"));
    pod["metadata"]["annotations"] = json!({"change": change.to_string()});
    world.apply(&pod).await
}

/// Creates a healthy object of the Configurator `same` or `other`. The object's run writes a key.
///
/// # Errors
/// Fails if the API refuses the object.
async fn healthy_object(
    world: &World,
    configurator: &str,
    name: &str,
    number: usize,
) -> Result<()> {
    let namespace = NAMESPACES[number % NAMESPACES.len()];
    world.apply(&pod(name, namespace, Some(configurator))).await
}

/// Records when the host handles healthy objects, and disrupts the requests of poisoned objects according to their names.
#[derive(Clone, Default)]
struct Watcher {
    /// The time at which the host wrote each object's key, by object name.
    done: Arc<Mutex<BTreeMap<String, Instant>>>,
}

impl Watcher {
    /// Returns the time at which the host handled each healthy object, by name.
    #[must_use]
    fn done(&self) -> BTreeMap<String, Instant> {
        self.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Instant>> {
        self.done.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Wraps the sinks with this watcher.
    #[must_use]
    fn wrap(&self, sinks: Sinks) -> Sinks {
        let watched = |inner| -> Arc<dyn Sink> {
            Arc::new(WatchedSink {
                watcher: self.clone(),
                inner,
            })
        };
        Sinks {
            kubernetes: watched(sinks.kubernetes),
            configstore: watched(sinks.configstore),
            ..sinks
        }
    }
}

struct WatchedSink {
    watcher: Watcher,
    inner: Arc<dyn Sink>,
}

#[async_trait]
impl Sink for WatchedSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let refused = |message: &str| Fault::new(FaultKind::ApiServerUnavailable, message);
        match operation.operation() {
            Operation::Kubernetes(request) if request.name.starts_with("throttled-") => {
                let fault = refused("too many requests").with_status(429);
                return Err(fault.with_retry_after(Some(Duration::from_secs(1))));
            }
            Operation::Kubernetes(request) if request.name.starts_with("silent-") => {
                tokio::time::sleep(scope.timeout.unwrap_or_default()).await;
                return Err(refused("no response"));
            }
            _ => {}
        }
        let response = self.inner.execute(operation, scope).await;
        if let Operation::Config(request) = operation.operation() {
            let now = Instant::now();
            let names = request
                .operations
                .iter()
                .filter_map(|operation| match operation {
                    ConfigOperation::Basic(basic) => basic.key.strip_prefix("done-"),
                    _ => None,
                });
            let mut done = self.watcher.lock();
            done.extend(names.map(|name| (name.to_owned(), now)));
        }
        response
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}
