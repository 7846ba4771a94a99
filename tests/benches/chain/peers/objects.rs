//! The objects of a workload, and the results that a correct controller derives from them.
//!
//! Every workload has shared ConfigMaps, and one ConfigMap for each application. The Reloader also has a Deployment for each
//! application, which mounts its own and the shared one.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::Result;
use configurator_tests::controlplane::ConnectionInfo;
use configurator_tests::world;
use futures::{StreamExt as _, TryStreamExt as _, future, stream};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, DynamicObject, ListParams, Patch, PatchParams};
use kube::config::Kubeconfig;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use super::requests::OWN_AGENT;
use super::workload::Workload;

/// The annotation in which the Reloader keeps its digest.
pub const ANNOTATION: &str = "example.com/config-digest";
const SHARED: &str = "app-shared";
/// The number of requests in flight while the benchmark prepares objects.
const SETUP_CONCURRENCY: usize = 32;
/// The number of changes whose latency the benchmark measures.
const CHANGES: usize = 300;
const CHANGE_INTERVAL: Duration = Duration::from_millis(20);

/// Returns whether the object with this name belongs to a workload.
pub fn is_workload(name: &str) -> bool {
    name.starts_with("app-")
}

/// Returns a client whose requests do not count.
pub async fn own_client(info: &ConnectionInfo) -> Result<Client> {
    let kubeconfig = Kubeconfig::read_from(&info.kubernetes.kubeconfig)?;
    let mut config = kube::Config::from_custom_kubeconfig(kubeconfig, &Default::default()).await?;
    config
        .headers
        .push((http::header::USER_AGENT, OWN_AGENT.parse()?));
    Ok(Client::try_from(config)?)
}

pub struct Objects {
    workload: Workload,
    client: Client,
    namespaces: Vec<String>,
    count: usize,
    /// The number of calls of [`outdate`](Self::outdate).
    revision: usize,
    /// The number of calls of [`change_some`](Self::change_some).
    changes: usize,
}

impl Objects {
    /// Creates the applications. [`outdate`](Self::outdate) adds the shared ConfigMaps.
    pub async fn create(info: &ConnectionInfo, workload: Workload, count: usize) -> Result<Self> {
        let client = own_client(info).await?;
        let objects = Self {
            workload,
            client,
            namespaces: workload.namespaces(),
            count,
            revision: 0,
            changes: 0,
        };
        for name in &objects.namespaces {
            let namespace =
                json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
            world::apply(&objects.client, &namespace).await?;
        }
        concurrently((0..count).map(|number| objects.create_application(number))).await?;
        Ok(objects)
    }

    /// Returns the ConfigMaps in the namespace of an application.
    fn config_maps(&self, number: usize) -> Api<ConfigMap> {
        let namespace = &self.namespaces[number % self.namespaces.len()];
        Api::namespaced(self.client.clone(), namespace)
    }

    async fn create_application(&self, number: usize) -> Result<()> {
        let name = format!("app-{number}");
        let input = json!({
            "metadata": {"name": name, "labels": {"role": "input"}},
            "data": {"template": SHARED, "value": self.value(number)},
        });
        self.config_maps(number)
            .create(&Default::default(), &serde_json::from_value(input)?)
            .await?;
        if self.workload == Workload::Reloader {
            let deployment = serde_json::from_value(deployment(&name))?;
            Api::<Deployment>::namespaced(self.client.clone(), &self.namespaces[0])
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
        let changes = if number < CHANGES { self.changes } else { 0 };
        format!("value-{number}-{changes}")
    }

    /// Writes the shared ConfigMaps of a namespace. Each has an equal part of the text, and names the next.
    async fn write_templates(&self, api: &Api<ConfigMap>) -> Result<()> {
        let (text, parts) = (self.text(), self.workload.templates());
        let name = |part| match part {
            0 => SHARED.to_owned(),
            _ => format!("{SHARED}-{part}"),
        };
        for part in 0..parts {
            let range = text.len() * part / parts..text.len() * (part + 1) / parts;
            let mut template = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name(part)}, "data": {"text": text[range]}});
            if part + 1 < parts {
                template["data"]["template"] = name(part + 1).into();
            }
            api.patch(
                &name(part),
                &PatchParams::apply(OWN_AGENT),
                &Patch::Apply(template),
            )
            .await?;
        }
        Ok(())
    }

    /// Returns the name and the correct result for each application.
    pub fn expected(&self) -> Vec<(String, String)> {
        let text = self.text();
        Vec::from_iter((0..self.count).map(|number| {
            let value = self.value(number);
            match self.workload {
                Workload::Reloader => {
                    let lines = format!("template={SHARED}\nvalue={value}\ntext={text}\n");
                    (format!("app-{number}"), sha256(&lines))
                }
                _ => (
                    format!("app-{number}-output"),
                    text.replace("{value}", &value),
                ),
            }
        }))
    }

    /// Undoes the work of the previous peer, so that each application needs one write.
    pub async fn outdate(&mut self) -> Result<()> {
        self.revision += 1;
        for namespace in &self.namespaces {
            let api = &Api::namespaced(self.client.clone(), namespace);
            self.write_templates(api).await?;
            let outputs = api
                .list_metadata(&ListParams::default().labels("role=output"))
                .await?;
            concurrently(outputs.items.iter().map(|output| async move {
                api.delete(&output.name_any(), &Default::default()).await?;
                anyhow::Ok(())
            }))
            .await?;
        }
        Ok(())
    }

    /// Changes the first applications at a fixed rate, however slow the controller is. Returns the time at which each change was sent.
    pub async fn change_some(&mut self) -> Result<Vec<Instant>> {
        self.changes += 1;
        let this = &*self;
        future::try_join_all((0..CHANGES.min(this.count)).map(|number| async move {
            sleep(CHANGE_INTERVAL * number as u32).await;
            let sent_at = Instant::now();
            this.write_value(number).await?;
            anyhow::Ok(sent_at)
        }))
        .await
    }

    async fn write_value(&self, number: usize) -> Result<()> {
        let patch = Patch::Merge(json!({"data": {"value": self.value(number)}}));
        self.config_maps(number)
            .patch(&format!("app-{number}"), &Default::default(), &patch)
            .await?;
        Ok(())
    }

    /// Starts to record results. Returns after the first listing, so that the listing does not compete with a peer.
    pub async fn watch_results(&self) -> Result<Results> {
        let config = watcher::Config::default().labels("role=output");
        let api =
            Api::<DynamicObject>::all_with(self.client.clone(), &self.workload.result_resource());
        let mut events = watcher(api, config).default_backoff().boxed();
        let seen = Arc::new(Mutex::new(HashMap::new()));
        let (workload, recorded) = (self.workload, seen.clone());
        let record = move |event: watcher::Event<DynamicObject>| {
            if let watcher::Event::Apply(object) | watcher::Event::InitApply(object) = event {
                let result = result_in(workload, &object).clone();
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

/// Returns the result that a controller wrote. An output counts only if its input controls it.
fn result_in(workload: Workload, object: &DynamicObject) -> &Value {
    if workload == Workload::Reloader {
        return &object.data["spec"]["template"]["metadata"]["annotations"][ANNOTATION];
    }
    let is_owned = object.owner_references().iter().any(|owner| {
        owner.controller == Some(true) && format!("{}-output", owner.name) == object.name_any()
    });
    if is_owned {
        &object.data["data"]["text"]
    } else {
        &Value::Null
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

pub async fn concurrently(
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
