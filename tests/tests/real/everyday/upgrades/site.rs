//! Hosts in virtual time, and an operator whose revisions return the set in one key of each owner, such as `v1` or `v2`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use configurator_cluster::objects::{api_for, if_exists, items, text};
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_host::shards::Sharding;
use configurator_modules::{FetchedModule, ModulePolicies, ModuleSource, SourceError};
use configurator_resource::{self as resource, Configurator, ModuleSpec};
use configurator_sinks::{Scope, Sink};
use configurator_tests::configurator::scripted;
use configurator_tests::guests::{self, digest, variant};
use configurator_tests::world::{World, apply};
use http::Request;
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject, ListParams, Patch, PatchParams};
use kube::client::Body;
use kube::core::GroupVersionKind;
use serde_json::{Value, json};

use crate::everyday::promises::roles::Access;
use crate::everyday::stage::{Stage, object};
use crate::everyday::{CONFIGURATOR, DEPLOYMENT, member, pass};
use crate::sets::scene::CONFIG_MAP;

pub const CLAIM: (&str, &str) = ("v1", "PersistentVolumeClaim");
pub const SECRET: (&str, &str) = ("v1", "Secret");

pub const JOB: (&str, &str) = ("batch/v1", "Job");
pub const EVERYDAY: &str = "everyday.wasm";

/// An outside server that counts its requests.
#[derive(Clone, Default)]
pub struct Server(pub Arc<AtomicUsize>);

#[async_trait]
impl Sink for Server {
    async fn execute(&self, _: &AuthorizedOperation, _: &Scope) -> Result<SinkResponse, Fault> {
        self.0.fetch_add(1, Ordering::Relaxed);
        let response = HttpResponse {
            status: 200,
            headers: Vec::new(),
            body: Vec::new(),
        };
        Ok(SinkResponse {
            http_response: Some(response),
            ..SinkResponse::default()
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

/// The file `N.wasm` is a variant of the scripted module. A digest selects an earlier one, as a copy does.
struct Variants;

#[async_trait]
impl ModuleSource for Variants {
    async fn fetch(
        &self,
        spec: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        if spec.file.as_deref() == Some(EVERYDAY) {
            return Ok(std::fs::read(guests::folder().unwrap().join(EVERYDAY))
                .unwrap()
                .into());
        }
        let pinned = (1..=4).find(|number| spec.digest == Some(digest_of(*number)));
        let declared = spec
            .file
            .as_deref()
            .and_then(|file| file.strip_suffix(".wasm")?.parse().ok());
        let number = pinned
            .or(declared)
            .ok_or_else(|| SourceError::Refused("no such module".into()))?;
        Ok(variant(&guests::scripted(), number).into())
    }
}

pub fn digest_of(module: u8) -> String {
    digest(&variant(&guests::scripted(), module))
}

pub struct Site {
    stage: Stage,
    hosts: Vec<World>,
    started: usize,
    is_sharded: bool,
    pub server: Server,
    /// The writes of the hosts in the namespace of the owners, as `verb resource name`.
    writes: Arc<Mutex<Vec<String>>>,
}

/// Returns the spec of a revision: a module, and parameters that select the key `v{key}`.
pub fn revision(module: u8, key: u8, rollout: &Value) -> Value {
    json!({"module": {"file": format!("{module}.wasm"), "rollout": rollout}, "parameters": {"root": {"desiredAt": format!("/data/v{key}")}}})
}

pub fn page(color: &str) -> Value {
    member(CONFIG_MAP, "{name}-page", json!({"data": {"color": color}}))
}

/// Returns a Deployment, which becomes ready unless its image is `broken`.
pub fn web(image: &str) -> Value {
    let labels = json!({"app": "web"});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": image}]}});
    member(
        DEPLOYMENT,
        "{name}-web",
        json!({"spec": {"selector": {"matchLabels": labels}, "template": template}}),
    )
}

pub fn claim() -> Value {
    let spec =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let mut claim = member(CLAIM, "{name}-data", json!({"spec": spec}));
    claim["readyWhen"] = json!("exists");
    claim
}

impl Site {
    /// Starts the hosts with the first revision. Several hosts share four shards.
    pub async fn start(seed: u64, hosts: usize, rollout: &Value) -> Result<Self> {
        Self::start_with(seed, hosts, &revision(1, 1, rollout)).await
    }

    pub async fn start_with(seed: u64, hosts: usize, spec: &Value) -> Result<Self> {
        let mut stage = Stage::open(None, &format!("upgrade-{seed}")).await?;
        stage.use_cluster_store();
        apply(
            &stage.client,
            &object(("v1", "Namespace"), "shop", json!({})),
        )
        .await?;
        let mut site = Self {
            stage,
            hosts: Vec::new(),
            started: 0,
            is_sharded: hosts > 1,
            server: Server::default(),
            writes: Arc::default(),
        };
        site.declare(spec).await?;
        for _ in 0..hosts {
            site.start_host().await?;
        }
        Ok(site)
    }

    pub async fn start_host(&mut self) -> Result<()> {
        self.started += 1;
        let sharding = Sharding {
            shards: 4,
            ..Sharding::new("default", &format!("host-{}", self.started))
        };
        let (client, writes) = (self.client(), self.writes.clone());
        let service = tower::service_fn(move |request: Request<Body>| {
            let (client, (parts, body)) = (client.clone(), request.into_parts());
            let access = Access::of(&parts).unwrap_or_default();
            let is_dry = parts
                .uri
                .query()
                .is_some_and(|query| query.contains("dryRun"));
            if !parts.method.is_safe()
                && !is_dry
                && access.namespace == "shop"
                && access.resource != "events"
            {
                writes.lock().unwrap().push(format!(
                    "{} {} {}",
                    access.verb, access.resource, access.name
                ));
            }
            async move { client.send(Request::from_parts(parts, body)).await }
        });
        self.stage.servers.cluster = Client::new(service, "default").into();
        let host = self.stage.start_host(|builder| {
            let builder = builder.modules(Variants).http_sink(self.server.clone());
            match self.is_sharded {
                true => builder.sharding(sharding),
                false => builder,
            }
        });
        self.hosts.push(host.await?);
        Ok(())
    }

    /// Kills all hosts, applies a spec if there is one, and starts as many new hosts.
    pub async fn restart(&mut self, spec: Option<&Value>) -> Result<()> {
        let count = self.hosts.len();
        for host in self.hosts.drain(..) {
            host.kill().await?;
        }
        if let Some(spec) = spec {
            self.declare(spec).await?;
        }
        for _ in 0..count {
            self.start_host().await?;
        }
        self.pass(if self.is_sharded { 40 } else { 5 }).await
    }

    /// Replaces the oldest host, as a Deployment does.
    pub async fn replace_host(&mut self) -> Result<()> {
        self.start_host().await?;
        self.pass(3).await?;
        self.hosts.remove(0).stop().await
    }

    pub const fn has_several_hosts(&self) -> bool {
        self.is_sharded
    }

    pub fn client(&self) -> Client {
        self.stage.client.clone()
    }

    pub fn host(&self) -> &World {
        &self.hosts[0]
    }

    /// Applies the Configurator with this merge patch of its spec.
    pub async fn declare(&self, spec: &Value) -> Result<()> {
        let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "namespaces": ["shop"], "labelSelector": {"matchLabels": {"owner": "yes"}}});
        let rule = json!({"apiGroups": ["", "apps", "batch"], "resources": ["*"], "namespaces": ["shop"], "verbs": ["get", "apply", "delete", "watch"]});
        let mut declared = scripted("shop", watch, json!({}), json!({"kubernetes": [rule]}));
        declared["spec"]["sets"] = json!({});
        json_patch::merge(&mut declared["spec"], spec);
        apply(&self.stage.client, &declared).await
    }

    /// Creates or changes an owner with the entries of each revision. Null is an input on which that revision fails.
    pub async fn owner(&self, name: &str, sets: &[Value]) -> Result<()> {
        let set = |entries: &Value| {
            json!({"entries": entries})
                .to_string()
                .replace("{name}", name)
        };
        let data = BTreeMap::from_iter(
            sets.iter()
                .zip(1..)
                .map(|(entries, key)| (format!("v{key}"), set(entries))),
        );
        let metadata = json!({"namespace": "shop", "labels": {"owner": "yes"}});
        apply(
            &self.stage.client,
            &object(
                CONFIG_MAP,
                name,
                json!({"metadata": metadata, "data": data}),
            ),
        )
        .await
    }

    /// Sets a label of an owner.
    pub async fn label(&self, name: &str, key: &str, value: &str) -> Result<()> {
        let patch = Patch::Merge(json!({"metadata": {"labels": {key: value}}}));
        self.api(CONFIG_MAP)
            .patch(name, &PatchParams::default(), &patch)
            .await?;
        Ok(())
    }

    /// Removes the pin of a rollback, if there is one.
    pub async fn unpin(&self) -> Result<()> {
        let patch = Patch::Merge(json!({"spec": {"module": {"digest": null}}}));
        self.api(CONFIGURATOR)
            .patch("shop", &PatchParams::default(), &patch)
            .await?;
        Ok(())
    }

    pub async fn owners(&self, count: usize, sets: &[Value]) -> Result<()> {
        for number in 0..count {
            self.owner(&format!("a{number}"), sets).await?;
        }
        self.pass(if self.is_sharded { 40 } else { 5 }).await
    }

    pub fn api(&self, (api_version, kind): (&str, &str)) -> Api<DynamicObject> {
        let (group, version) = api_version.rsplit_once('/').unwrap_or(("", api_version));
        let namespace = if kind == CONFIGURATOR.1 { "" } else { "shop" };
        api_for(
            self.client(),
            &ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind)),
            namespace,
        )
    }

    /// Returns the objects of a kind by name.
    pub async fn all(&self, kind: (&str, &str)) -> Result<BTreeMap<String, Value>> {
        let listed = self.api(kind).list(&ListParams::default()).await?;
        Ok(listed
            .iter()
            .map(|found| (found.metadata.name.clone().unwrap(), json!(found)))
            .collect())
    }

    /// Returns the owners whose page has this color, or whose Deployment has this image.
    pub async fn with(&self, value: &str) -> Result<BTreeSet<String>> {
        let all = self
            .all(CONFIG_MAP)
            .await?
            .into_iter()
            .chain(self.all(DEPLOYMENT).await?);
        let found = all.filter(|(_, found)| {
            ["/data/color", "/spec/template/spec/containers/0/image"]
                .iter()
                .any(|path| text(found, path) == value)
        });
        Ok(found
            .map(|(name, _)| name.rsplit_once('-').unwrap().0.to_owned())
            .collect())
    }

    pub fn take_writes(&self) -> Vec<String> {
        std::mem::take(&mut self.writes.lock().unwrap())
    }

    pub async fn configurator(&self) -> Result<Configurator> {
        Ok(resource::read(json!(
            self.api(CONFIGURATOR).get("shop").await?
        ))?)
    }

    pub async fn status(&self) -> Result<Value> {
        Ok(self.api(CONFIGURATOR).get("shop").await?.data["status"].take())
    }

    /// Returns a condition as `status reason: message`, or an empty text.
    pub async fn condition(&self, name: &str) -> Result<String> {
        let status = self.status().await?;
        let found = items(&status, "/conditions")
            .iter()
            .find(|found| found["type"] == name);
        Ok(found.map_or(String::new(), |found| {
            format!(
                "{} {}: {}",
                text(found, "/status"),
                text(found, "/reason"),
                text(found, "/message")
            )
        }))
    }

    /// Sets the status of an object, unless the host has just deleted it.
    async fn set_status(&self, kind: (&str, &str), name: &str, status: Value) -> Result<()> {
        let (api, patch) = (self.api(kind), Patch::Merge(json!({"status": status})));
        if_exists(
            api.patch_status(name, &PatchParams::default(), &patch)
                .await,
        )?;
        Ok(())
    }

    /// Lets time pass, and does the work of the controllers of Deployments and Jobs.
    pub async fn pass(&self, seconds: u64) -> Result<()> {
        for _ in 0..seconds {
            pass(1).await;
            for (name, found) in self.all(JOB).await? {
                if found["status"]["completionTime"].is_null() {
                    let now = self.stage.now().to_string();
                    let status = json!({"succeeded": 1, "completionTime": now, "conditions": [{"type": "Complete", "status": "True"}]});
                    self.set_status(JOB, &name, status).await?;
                }
            }
            for (name, found) in self.all(DEPLOYMENT).await? {
                let generation = &found["metadata"]["generation"];
                if found["status"]["observedGeneration"] != *generation {
                    let wanted = found["spec"]["replicas"].as_u64().unwrap_or(1);
                    let image = text(&found, "/spec/template/spec/containers/0/image");
                    let ready = if image.starts_with("broken") {
                        0
                    } else {
                        wanted
                    };
                    let status = json!({"observedGeneration": generation, "replicas": wanted, "updatedReplicas": wanted, "readyReplicas": ready, "availableReplicas": ready,
                        "conditions": [{"type": "Available", "status": "True"}]});
                    self.set_status(DEPLOYMENT, &name, status).await?;
                }
            }
        }
        Ok(())
    }

    /// Waits until a field of the status has a value, and returns the status.
    pub async fn until(&self, pointer: &str, value: impl Into<Value>) -> Result<Value> {
        let (value, end) = (
            value.into(),
            tokio::time::Instant::now() + Duration::from_secs(400),
        );
        loop {
            self.pass(1).await?;
            let status = self.status().await?;
            if status.pointer(pointer).unwrap_or(&Value::Null) == &value {
                return Ok(status);
            }
            if tokio::time::Instant::now() > end {
                bail!("{pointer} is not {value}: {status:#}");
            }
        }
    }

    pub async fn stop(self) -> Result<()> {
        for host in self.hosts {
            host.stop().await?;
        }
        Ok(())
    }
}
