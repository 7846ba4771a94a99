//! The objects of a workload, and the results that a correct controller derives from them.
//!
//! Both workloads have one shared ConfigMap, and one ConfigMap for each application. The Reloader also has a Deployment for each
//! application, which mounts both. `tests/modules/peers` defines the controllers.

use std::collections::HashMap;
use std::str::FromStr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use configurator_tests::controlplane::ConnectionInfo;
use configurator_tests::{guests, world};
use futures::{StreamExt as _, TryStreamExt as _, future, stream};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ApiResource, DynamicObject, ListParams, Patch};
use kube::config::Kubeconfig;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use super::CONCURRENCY;
use super::requests::OWN_AGENT;

/// The annotation in which the Reloader keeps its digest.
pub const ANNOTATION: &str = "example.com/config-digest";
const NAMESPACE: &str = "default";
const SHARED: &str = "app-shared";
/// The number of requests in flight while the benchmark prepares objects.
const SETUP_CONCURRENCY: usize = 32;
/// The number of changes whose latency the benchmark measures.
const CHANGES: usize = 300;
const CHANGE_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Clone, Copy, PartialEq)]
pub enum Workload {
    Template,
    Reloader,
}

impl Workload {
    pub fn name(self) -> &'static str {
        match self {
            Self::Template => "template",
            Self::Reloader => "reloader",
        }
    }

    pub fn configurator(self) -> Result<Value> {
        let file = guests::workspace().join(format!("tests/modules/peers/{}.yaml", self.name()));
        let mut configurator: Value = configurator_yaml::from_str(&world::read(&file)?)?;
        configurator["spec"]["concurrency"] = CONCURRENCY.into();
        Ok(configurator)
    }

    /// Returns the kind that the controller writes.
    pub fn result_resource(self) -> ApiResource {
        match self {
            Self::Template => ApiResource::erase::<ConfigMap>(&()),
            Self::Reloader => ApiResource::erase::<Deployment>(&()),
        }
    }

    fn result_in(self, object: &Value) -> &Value {
        match self {
            Self::Template => &object["data"]["text"],
            Self::Reloader => &object["spec"]["template"]["metadata"]["annotations"][ANNOTATION],
        }
    }
}

impl FromStr for Workload {
    type Err = anyhow::Error;

    fn from_str(name: &str) -> Result<Self> {
        match name {
            "template" => Ok(Self::Template),
            "reloader" => Ok(Self::Reloader),
            _ => bail!("unknown workload {name}: use template or reloader"),
        }
    }
}

/// Returns whether the object with this name belongs to a workload.
pub fn is_workload(name: &str) -> bool {
    name.starts_with("app-")
}

pub struct Objects {
    pub workload: Workload,
    config_maps: Api<ConfigMap>,
    results: Api<DynamicObject>,
    count: usize,
    /// The number of calls of [`outdate`](Self::outdate).
    revision: usize,
    /// The number of applications, counted from the first, whose value may differ from the initial one.
    changed: usize,
}

impl Objects {
    pub async fn create(info: &ConnectionInfo, workload: Workload, count: usize) -> Result<Self> {
        let kubeconfig = Kubeconfig::read_from(&info.kubernetes.kubeconfig)?;
        let mut config =
            kube::Config::from_custom_kubeconfig(kubeconfig, &Default::default()).await?;
        config
            .headers
            .push((http::header::USER_AGENT, OWN_AGENT.parse()?));
        let client = Client::try_from(config)?;
        let objects = Self {
            workload,
            config_maps: Api::namespaced(client.clone(), NAMESPACE),
            results: Api::namespaced_with(client, NAMESPACE, &workload.result_resource()),
            count,
            revision: 0,
            changed: 0,
        };
        let shared = json!({"metadata": {"name": SHARED}, "data": {"text": objects.text()}});
        objects
            .config_maps
            .create(&Default::default(), &serde_json::from_value(shared)?)
            .await?;
        concurrently((0..count).map(|number| objects.create_application(number))).await?;
        Ok(objects)
    }

    async fn create_application(&self, number: usize) -> Result<()> {
        let name = format!("app-{number}");
        let input = json!({
            "metadata": {"name": name, "labels": {"role": "input"}},
            "data": {"template": SHARED, "value": self.value(number)},
        });
        self.config_maps
            .create(&Default::default(), &serde_json::from_value(input)?)
            .await?;
        if self.workload == Workload::Reloader {
            let deployment = serde_json::from_value(deployment(&name))?;
            self.results
                .create(&Default::default(), &deployment)
                .await?;
        }
        Ok(())
    }

    pub fn count(&self) -> usize {
        self.count
    }

    fn text(&self) -> String {
        let settings = String::from_iter((0..10).map(|line| format!("setting-{line} = enabled\n")));
        format!("revision = {}\nname = {{value}}\n{settings}", self.revision)
    }

    fn value(&self, number: usize) -> String {
        match number < self.changed {
            true => format!("changed-{number}"),
            false => format!("initial-{number}"),
        }
    }

    /// Returns the name and the correct result for each application.
    pub fn expected(&self) -> Vec<(String, String)> {
        let text = self.text();
        Vec::from_iter((0..self.count).map(|number| {
            let value = self.value(number);
            match self.workload {
                Workload::Template => (
                    format!("app-{number}-output"),
                    text.replace("{value}", &value),
                ),
                Workload::Reloader => {
                    let lines = format!("template={SHARED}\nvalue={value}\ntext={text}\n");
                    (format!("app-{number}"), sha256(&lines))
                }
            }
        }))
    }

    /// Undoes the work of the previous peer, so that each application needs one write.
    pub async fn outdate(&mut self) -> Result<()> {
        self.revision += 1;
        let changed = std::mem::take(&mut self.changed);
        concurrently((0..changed).map(|number| self.write_value(number))).await?;
        self.write(SHARED, json!({"text": self.text()})).await?;
        let api = &self.config_maps;
        let outputs = api
            .list(&ListParams::default().labels("role=output"))
            .await?;
        concurrently(outputs.items.iter().map(|output| async move {
            api.delete(&output.name_any(), &Default::default()).await?;
            anyhow::Ok(())
        }))
        .await
    }

    /// Changes the first applications at a fixed rate, however slow the controller is. Returns the time at which each change was sent.
    pub async fn change_some(&mut self) -> Result<Vec<Instant>> {
        self.changed = CHANGES.min(self.count);
        let this = &*self;
        future::try_join_all((0..this.changed).map(|number| async move {
            sleep(CHANGE_INTERVAL * number as u32).await;
            let sent_at = Instant::now();
            this.write_value(number).await?;
            anyhow::Ok(sent_at)
        }))
        .await
    }

    async fn write_value(&self, number: usize) -> Result<()> {
        self.write(
            &format!("app-{number}"),
            json!({"value": self.value(number)}),
        )
        .await
    }

    async fn write(&self, name: &str, data: Value) -> Result<()> {
        let patch = Patch::Merge(json!({"data": data}));
        self.config_maps
            .patch(name, &Default::default(), &patch)
            .await?;
        Ok(())
    }

    /// Starts to record results. Returns after the first listing, so that the listing does not compete with a peer.
    pub async fn watch_results(&self) -> Result<Results> {
        let config = watcher::Config::default().labels("role=output");
        let mut events = watcher(self.results.clone(), config)
            .default_backoff()
            .boxed();
        let seen = Arc::new(Mutex::new(HashMap::new()));
        let (workload, recorded) = (self.workload, seen.clone());
        let record = move |event: watcher::Event<DynamicObject>| {
            if let watcher::Event::Apply(object) | watcher::Event::InitApply(object) = event {
                let result = workload.result_in(&object.data).clone();
                recorded
                    .lock()
                    .unwrap()
                    .insert(object.name_any(), (result, Instant::now()));
            }
        };
        while let Some(event) = events.try_next().await? {
            match event {
                watcher::Event::InitDone => break,
                event => record(event),
            }
        }
        let task = tokio::spawn(async move {
            while let Some(event) = events.next().await {
                match event {
                    Ok(event) => record(event),
                    Err(error) => {
                        eprintln!("the watch of the results failed, which delays them: {error}")
                    }
                }
            }
        });
        Ok(Results {
            seen,
            _task: AbortOnDropHandle::new(task),
        })
    }
}

/// The latest result in each object, with the time of its arrival.
pub struct Results {
    seen: Arc<Mutex<HashMap<String, (Value, Instant)>>>,
    _task: AbortOnDropHandle<()>,
}

impl Results {
    /// Waits until each named object has its result, and returns the times of arrival in the same order.
    pub async fn wait_for(&self, expected: Vec<(String, String)>) -> Vec<Instant> {
        let mut times = Vec::new();
        while let Some((name, result)) = expected.get(times.len()) {
            let seen = self.seen.lock().unwrap().get(name).cloned();
            match seen {
                Some((seen, at)) if seen == *result => times.push(at),
                _ => sleep(Duration::from_millis(50)).await,
            }
        }
        times
    }
}

async fn concurrently(
    requests: impl Iterator<Item = impl Future<Output = Result<()>>>,
) -> Result<()> {
    stream::iter(requests)
        .buffer_unordered(SETUP_CONCURRENCY)
        .try_collect()
        .await
}

pub fn sha256(text: &str) -> String {
    let digest = ring::digest::digest(&ring::digest::SHA256, text.as_bytes());
    String::from_iter(digest.as_ref().iter().map(|byte| format!("{byte:02x}")))
}

fn deployment(name: &str) -> Value {
    let mounts = json!([{"name": "own", "mountPath": "/etc/app"}, {"name": "shared", "mountPath": "/etc/shared"}]);
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": name, "labels": {"role": "output"}},
        "spec": {
            "selector": {"matchLabels": {"app": name}},
            "template": {
                "metadata": {"labels": {"app": name}, "annotations": {ANNOTATION: sha256("")}},
                "spec": {
                    "containers": [{"name": "app", "image": "example.com/app:1", "volumeMounts": mounts}],
                    "volumes": [{"name": "own", "configMap": {"name": name}}, {"name": "shared", "configMap": {"name": SHARED}}],
                },
            },
        },
    })
}
