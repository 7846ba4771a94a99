//! The custom objects of the workload `set`, and the members that a correct operator gives them.

use std::collections::HashSet;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_cluster::objects::{self, items};
use configurator_tests::controlplane::ConnectionInfo;
use configurator_tests::world;
use futures::stream::BoxStream;
use futures::{StreamExt as _, TryStreamExt as _};
use kube::ResourceExt as _;
use kube::api::{Api, DynamicObject, ListParams, Patch};
use kube::runtime::watcher::{self, Event, watcher};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, sleep_until};

use crate::peers::objects::{concurrently, is_workload, own_client};
use crate::peers::workload::Workload;

/// The time within which the garbage collector discovers a new kind.
const DISCOVERY_TIME: Duration = Duration::from_secs(35);

pub struct Apps {
    pub count: usize,
    apps: Api<DynamicObject>,
    /// The ConfigMaps, Services and ServiceAccounts.
    members: [Api<DynamicObject>; 3],
    defined_at: Instant,
}

impl Apps {
    /// Creates the kind, the template, and the namespace of the host's store.
    pub async fn define(info: &ConnectionInfo, count: usize) -> Result<Self> {
        let client = own_client(info).await?;
        let text = json!({"type": "string"});
        let condition = json!({"type": "object", "properties": {
            "type": text, "status": text, "reason": text, "message": text, "lastTransitionTime": text,
        }});
        let schema = json!({"type": "object", "properties": {
            "spec": {"type": "object", "properties": {"template": text, "value": text}},
            "status": {"type": "object", "properties": {
                "observedGeneration": {"type": "integer"}, "conditions": {"type": "array", "items": condition},
            }},
        }});
        let version = json!({"name": "v1", "served": true, "storage": true, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": schema}});
        for object in [
            json!({
                "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "apps.bench.example"},
                "spec": {"group": "bench.example", "scope": "Namespaced", "names": {"kind": "App", "plural": "apps"}, "versions": [version]},
            }),
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "configurator"}}),
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "default", "name": "template"}, "data": {"text": rendered("{value}")}}),
        ] {
            world::apply(&client, &object).await?;
        }
        let api = |kind| objects::api(&client, "v1", kind, "default");
        Ok(Self {
            count,
            apps: Api::default_namespaced_with(client.clone(), &Workload::Set.result_resource()),
            members: [
                api("ConfigMap").await?,
                api("Service").await?,
                api("ServiceAccount").await?,
            ],
            defined_at: Instant::now(),
        })
    }

    fn names(&self) -> impl Iterator<Item = String> {
        (0..self.count).map(|number| format!("app-{number}"))
    }

    pub async fn create(&self) -> Result<()> {
        concurrently(self.names().map(|name| async move {
            let spec = json!({"template": "template", "value": format!("{name}-1")});
            let app = json!({"apiVersion": "bench.example/v1", "kind": "App", "metadata": {"name": name}, "spec": spec});
            self.apps.create(&Default::default(), &serde_json::from_value(app)?).await?;
            Ok(())
        }))
        .await
    }

    /// Gives all Apps the value for this generation.
    pub async fn change(&self, generation: i64) -> Result<()> {
        concurrently(self.names().map(|name| async move {
            let patch = Patch::Merge(json!({"spec": {"value": format!("{name}-{generation}")}}));
            self.apps.patch(&name, &Default::default(), &patch).await?;
            Ok(())
        }))
        .await
    }

    pub async fn until_collector_knows_them(&self) {
        sleep_until(self.defined_at + DISCOVERY_TIME).await;
    }

    /// Deletes all Apps, and waits until they and their members are gone.
    pub async fn delete(&self) -> Result<()> {
        concurrently(self.names().map(|name| async move {
            self.apps.delete(&name, &Default::default()).await?;
            Ok(())
        }))
        .await?;
        // The names of the workload come first in a list.
        let first = ListParams::default().limit(1);
        for api in [&self.apps].into_iter().chain(&self.members) {
            while (api.list_metadata(&first).await?.iter())
                .any(|object| is_workload(&object.name_any()))
            {
                sleep(Duration::from_millis(250)).await;
            }
        }
        Ok(())
    }

    /// Fails unless each App has its three members, as they must be at this generation.
    pub async fn check_members(&self, generation: i64) -> Result<()> {
        for api in &self.members {
            let all = api.list(&Default::default()).await?;
            let correct = all.iter().filter(|member| {
                let (name, data) = (member.name_any(), &member.data);
                is_workload(&name)
                    && match api.resource_url().rsplit('/').next() {
                        Some("configmaps") => {
                            data["data"]["text"] == rendered(&format!("{name}-{generation}"))
                        }
                        Some("services") => data["spec"]["clusterIP"] == "None",
                        _ => true,
                    }
            });
            ensure!(
                correct.count() == self.count,
                "members are wrong or missing in {}",
                api.resource_url()
            );
        }
        Ok(())
    }

    /// Starts to follow the statuses. Returns after the first listing, so that the listing does not compete with a peer.
    pub async fn watch(&self) -> Result<Statuses> {
        let mut events = watcher(self.apps.clone(), watcher::Config::default()).boxed();
        while !matches!(events.try_next().await?, Some(Event::InitDone)) {}
        Ok(Statuses {
            count: self.count,
            events,
        })
    }
}

fn rendered(value: &str) -> String {
    let settings = String::from_iter((0..10).map(|line| format!("setting-{line} = enabled\n")));
    format!("name = {value}\n{settings}")
}

pub struct Statuses {
    count: usize,
    events: BoxStream<'static, watcher::Result<Event<DynamicObject>>>,
}

impl Statuses {
    /// Waits until all Apps have been ready at this generation.
    pub async fn until_ready(&mut self, generation: i64) -> Result<()> {
        let is_ready =
            |condition: &Value| condition["type"] == "Ready" && condition["status"] == "True";
        let mut ready = HashSet::new();
        while ready.len() < self.count {
            match self.events.next().await.context("the watch has ended")? {
                Ok(Event::Apply(app) | Event::InitApply(app))
                    if app.data["status"]["observedGeneration"] == generation
                        && items(&app.data, "/status/conditions").iter().any(is_ready) =>
                {
                    ready.insert(app.name_any());
                }
                Ok(_) => {}
                Err(error) => {
                    eprintln!("the watch of the results failed, which delays them: {error}")
                }
            }
        }
        Ok(())
    }
}
