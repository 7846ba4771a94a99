//! Real manifests, managed as sets on the embedded API and on a real one.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context as _, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_cluster::objects;
use configurator_cluster::with_retries;
use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::run::{Call, Run, RunEnd};
use configurator_host::observer::RunObserver;
use configurator_resource::ClusterConfigurator;
use configurator_resource::object_set::{MemberSpec, ObjectSet, ObjectSetStatus};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::polling::Polling;
use configurator_tests::world::{SCENE, Servers, StoreLocation, World, manifest};
use flate2::Compression;
use flate2::write::GzEncoder;
use k8s_openapi::api::core::v1::{Event, Namespace, Pod};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::ResourceExt as _;
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams, PostParams,
};
use serde_json::{Value, json};

/// The longest wait for a set of a hundred objects.
const TIMEOUT: Duration = Duration::from_mins(5);

/// The lease duration of a host.
const LEASE: Duration = Duration::from_secs(15);

/// The Node on which the test schedules all Pods.
const NODE: &str = "node";

/// The maximum total size of the files in one ConfigMap, in bytes.
const MAX_CONFIG_MAP_BYTES: usize = 500_000;

/// Counts the lists of ConfigMaps. A run lists once, but the host may cancel it afterwards, if the Application changes.
#[derive(Default)]
struct Lists(Mutex<(u64, bool)>);

impl Lists {
    /// Returns the count, or `None` while a run is in progress.
    fn when_idle(&self) -> Option<u64> {
        let (count, is_running) = *self.0.lock().unwrap();
        (!is_running).then_some(count)
    }
}

impl RunObserver for Lists {
    fn after_call(&self, _: &Run, call: &Call, _: &Result<HandlerOutput, CallFault>) {
        let mut state = self.0.lock().unwrap();
        *state = (state.0 + u64::from(call.handler == "root"), true);
    }

    fn on_run_end(&self, _: &Run, _: &RunEnd) {
        self.0.lock().unwrap().1 = false;
    }
}

/// A host that manages one Application.
struct Scene {
    world: World,
    lists: Arc<Lists>,
    name: &'static str,
    /// The namespace of the workloads.
    namespace: &'static str,
    has_controllers: bool,
}

impl Scene {
    async fn embedded(name: &'static str, namespace: &'static str) -> Result<Self> {
        Self::start(StoreLocation::default().open().await?, name, namespace).await
    }

    async fn start(servers: Servers, name: &'static str, namespace: &'static str) -> Result<Self> {
        let has_controllers = servers.server.is_none();
        let lists = Arc::new(Lists::default());
        let world = World::start_scene(servers, name, LEASE, |builder| {
            builder.observer(lists.clone())
        })
        .await?;
        if has_controllers {
            world
                .apply(&json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": NODE}}))
                .await?;
        }
        world.apply(&manifest("manifests", "crd.yaml")?).await?;
        world
            .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}))
            .await?;
        world
            .configure("manifests", |object| {
                object["metadata"] = json!({"name": name, "labels": {SCENE: name}});
                object["spec"]["watch"]["namespaces"] = json!([name]);
            })
            .await?;
        Ok(Self {
            world,
            lists,
            name,
            namespace,
            has_controllers,
        })
    }

    /// Stores these files as a revision, and applies the Application with that revision.
    async fn release(&self, revision: &str, files: &[PathBuf], mut spec: Value) -> Result<()> {
        let parts = pack_files(files)?;
        for (number, part) in parts.iter().enumerate() {
            self.world
                .apply(&json!({
                    "apiVersion": "v1", "kind": "ConfigMap",
                    "metadata": {
                        "namespace": self.name, "name": format!("manifests-{revision}-{number}"),
                        "labels": {
                            "manifests.configurator.dev/application": self.name,
                            "manifests.configurator.dev/revision": revision,
                        },
                    },
                    "binaryData": part,
                }))
                .await?;
        }
        spec["revision"] = json!(revision);
        spec["configMaps"] = json!(parts.len());
        self.world
            .apply(&json!({
                "apiVersion": "manifests.configurator.dev/v1alpha1", "kind": "Application",
                "metadata": {"namespace": self.name, "name": self.name}, "spec": spec,
            }))
            .await
    }

    async fn applications(&self) -> Result<Api<DynamicObject>> {
        let version = "manifests.configurator.dev/v1alpha1";
        self.world.objects(version, "Application", self.name).await
    }

    async fn set(&self) -> Result<Option<ObjectSet>> {
        // The CRDs that another scene's host applies take a moment to become available.
        let api: Api<ObjectSet> = Api::namespaced(with_retries(&self.world.client), self.name);
        Ok(api
            .list(&ListParams::default().labels("!configurator.dev/witness"))
            .await?
            .items
            .pop())
    }

    async fn status(&self) -> Result<ObjectSetStatus> {
        let set = self.set().await?;
        Ok(set.and_then(|set| set.status).unwrap_or_default())
    }

    /// Returns the workloads of a kind.
    async fn workloads(&self, kind: &str) -> Result<Vec<DynamicObject>> {
        let api = self.world.objects("apps/v1", kind, self.namespace).await?;
        Ok(api.list(&ListParams::default()).await?.items)
    }

    /// Puts Pods on a Node, as a scheduler does.
    async fn schedule(&self) -> Result<()> {
        let pods: Api<DynamicObject> = Api::all_with(self.world.client.clone(), &resource::<Pod>());
        let unscheduled = ListParams::default().fields("spec.nodeName=");
        for pod in pods.list(&unscheduled).await?.items {
            let (name, namespace) = (pod.name_any(), pod.namespace().unwrap_or_default());
            let binding = json!({
                "apiVersion": "v1", "kind": "Binding",
                "metadata": {"name": name, "namespace": namespace},
                "target": {"apiVersion": "v1", "kind": "Node", "name": NODE},
            });
            let api = self.world.objects("v1", "Pod", &namespace).await?;
            let params = PostParams::default();
            let bound = api
                .create_subresource::<Value, Value>("binding", &name, &params, &binding)
                .await;
            match bound {
                // Another scene has bound the Pod, or the Pod was deleted.
                Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => {}
                bound => drop(bound?),
            }
        }
        Ok(())
    }

    /// Acts as the scheduler and, on the embedded API, also as the workload controllers.
    async fn act_as_controllers(&self) -> Result<()> {
        if self.has_controllers {
            return self.schedule().await;
        }
        for kind in ["Deployment", "DaemonSet"] {
            for object in self.workloads(kind).await? {
                let generation = object.metadata.generation;
                if object.data["status"]["observedGeneration"].as_i64() == generation {
                    continue;
                }
                let replicas = object.data["spec"]["replicas"].as_i64().unwrap_or(1);
                let status = match kind {
                    "Deployment" => json!({
                        "observedGeneration": generation, "replicas": replicas, "updatedReplicas": replicas,
                        "readyReplicas": replicas, "availableReplicas": replicas,
                        "conditions": [{"type": "Available", "status": "True"}],
                    }),
                    _ => json!({
                        "observedGeneration": generation, "desiredNumberScheduled": 1, "currentNumberScheduled": 1,
                        "updatedNumberScheduled": 1, "numberAvailable": 1, "numberReady": 1, "numberMisscheduled": 0,
                    }),
                };
                let api = self.world.objects("apps/v1", kind, self.namespace).await?;
                let patch = Patch::Merge(json!({"status": status}));
                api.patch_status(&object.name_any(), &PatchParams::default(), &patch)
                    .await?;
            }
        }
        Ok(())
    }

    /// Acts as the controllers until `condition` returns true.
    async fn until<F>(&self, description: &str, mut condition: impl FnMut() -> F) -> Result<()>
    where
        F: Future<Output = Result<bool>>,
    {
        let waiting = async {
            let mut polling = Polling::start();
            while !condition().await? {
                self.act_as_controllers().await?;
                polling.pause().await;
            }
            anyhow::Ok(())
        };
        match tokio::time::timeout(TIMEOUT, waiting).await {
            Ok(waited) => waited,
            Err(_) => {
                let api: Api<ClusterConfigurator> = Api::all(self.world.client.clone());
                let failures = api
                    .get(self.name)
                    .await?
                    .status
                    .map(|status| status.failures);
                let status = self.status().await?;
                anyhow::bail!(
                    "timed out waiting for: {description}: the set is {status:#?}, failures: {failures:#?}"
                )
            }
        }
    }

    /// Returns when all objects are ready for this generation of the Application.
    async fn until_ready(&self, generation: i64) -> Result<ObjectSetStatus> {
        self.until("the set is ready", || async {
            let status = self.status().await?;
            Ok(status.state == "Ready" && status.owner_generation == generation)
        })
        .await?;
        self.status().await
    }

    /// Returns the number of member requests that the host has sent, or `None` while a run is in progress.
    fn requests(&self) -> Option<u64> {
        let lists = self.lists.when_idle()?;
        let requests = self.world.metric_sum("configurator_requests_total", "");
        (self.lists.when_idle() == Some(lists)).then(|| requests - lists)
    }

    /// Waits until no run is in progress, and returns the number of member requests that the host has sent.
    async fn requests_when_idle(&self) -> Result<u64> {
        let mut requests = None;
        self.until("no run is in progress", || {
            requests = self.requests();
            std::future::ready(Ok(requests.is_some()))
        })
        .await?;
        requests.context("a run is in progress")
    }

    /// Waits until the host has sent `number` member requests and no run is in progress.
    async fn until_requests(&self, number: u64) -> Result<()> {
        self.until(&format!("{number} requests for members"), || async {
            Ok(self.requests() == Some(number))
        })
        .await
    }

    /// Returns the `Api` for the kind and namespace of a member.
    async fn api_of(&self, member: &MemberSpec) -> Result<Api<DynamicObject>> {
        let client = with_retries(&self.world.client);
        let found = objects::preferred_kind(&client, &member.group, &member.kind).await?;
        let (resource, _) = found.with_context(|| member.kind.clone())?;
        Ok(objects::api_for(client, &resource, &member.namespace))
    }

    /// Adds another client's finalizer to members, or removes their finalizers.
    async fn hold(&self, members: &[MemberSpec], is_held: bool) -> Result<()> {
        let finalizers = is_held.then_some(["manifests.example/hold"]);
        let patch = Patch::Merge(json!({"metadata": {"finalizers": finalizers}}));
        for member in members {
            let api = self.api_of(member).await?;
            api.patch(&member.name, &PatchParams::default(), &patch)
                .await?;
        }
        Ok(())
    }

    /// Returns whether the deletion of the set waits only for these members.
    async fn waits_only_for(&self, members: &[MemberSpec]) -> Result<bool> {
        let keys = Vec::from_iter(members.iter().map(|member| member.key().to_string()));
        let status = self.status().await?;
        let mut listed = status.members.iter();
        Ok(status.state == "Deleting"
            && listed.all(|member| member.state == "Blocked" || keys.contains(&member.object)))
    }

    /// Asserts that the deletion of the CRDs and Namespaces of these custom resources has not started.
    async fn assert_dependencies_remain(&self, instances: &[MemberSpec]) -> Result<()> {
        let definitions: Api<CustomResourceDefinition> = Api::all(self.world.client.clone());
        let namespaces: Api<Namespace> = Api::all(self.world.client.clone());
        let definitions = definitions.list(&ListParams::default()).await?.items;
        for instance in instances {
            let definition = definitions
                .iter()
                .find(|definition| definition.spec.names.kind == instance.kind);
            let definition = definition.with_context(|| instance.kind.clone())?;
            let namespace = namespaces.get(&instance.namespace).await?;
            for metadata in [&definition.metadata, &namespace.metadata] {
                assert!(
                    metadata.deletion_timestamp.is_none(),
                    "{:?} is deleted before {}",
                    metadata.name,
                    instance.key()
                );
            }
        }
        Ok(())
    }

    /// Returns the resource versions of all members.
    async fn versions(&self) -> Result<BTreeMap<String, String>> {
        let set = self.set().await?.context("there is no set")?;
        let mut versions = BTreeMap::new();
        for member in set.spec.members {
            let object = self.api_of(&member).await?.get(&member.name).await?;
            let name = format!("{} {}/{}", member.kind, member.namespace, member.name);
            versions.insert(name, object.resource_version().unwrap_or_default());
        }
        Ok(versions)
    }

    /// Prompts the API server to finish deleting CRDs. If the server could not list their objects because the storage was still
    /// initializing, it retries only after minutes or when the CRD changes.
    async fn nudge_definitions(&self) -> Result<()> {
        let client = self.world.client.clone();
        let api: Api<CustomResourceDefinition> = Api::all(client);
        for definition in api.list(&ListParams::default()).await?.items {
            let conditions = definition
                .status
                .as_ref()
                .and_then(|status| status.conditions.as_ref());
            let is_stuck = conditions
                .into_iter()
                .flatten()
                .any(|condition| condition.reason.as_deref() == Some("InstanceDeletionFailed"));
            if is_stuck {
                let nudge = json!({"metadata": {"annotations": {"nudged": jiff::Timestamp::now().to_string()}}});
                let name = definition.name_any();
                let nudged = api
                    .patch(&name, &PatchParams::default(), &Patch::Merge(nudge))
                    .await;
                match nudged {
                    // The CRD is already deleted.
                    Err(kube::Error::Api(status)) if status.code == 404 => {}
                    nudged => drop(nudged?),
                }
            }
        }
        Ok(())
    }

    /// Deletes the Application, and returns when it is gone.
    async fn remove(&self, mut check: impl AsyncFnMut(&Self) -> Result<()>) -> Result<()> {
        let api = self.applications().await?;
        api.delete(self.name, &DeleteParams::default()).await?;
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        while api.get_opt(self.name).await?.is_some() {
            check(self).await?;
            if tokio::time::Instant::now() > deadline {
                let mut status = self.status().await?;
                status.members.retain(|member| member.state != "Blocked");
                anyhow::bail!("the Application is not gone: its set is {status:#?}");
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Ok(())
    }
}

fn resource<K: kube::Resource<DynamicType = ()>>() -> ApiResource {
    ApiResource::erase::<K>(&())
}

/// Compresses files, and distributes them over as many ConfigMaps as they need.
fn pack_files(files: &[PathBuf]) -> Result<Vec<BTreeMap<String, String>>> {
    let mut parts = vec![BTreeMap::new()];
    let mut size = 0;
    for file in files {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(&std::fs::read(file)?)?;
        let text = STANDARD.encode(encoder.finish()?);
        if size + text.len() > MAX_CONFIG_MAP_BYTES {
            parts.push(BTreeMap::new());
            size = 0;
        }
        size += text.len();
        let name = file
            .file_name()
            .context("the path has no file name")?
            .to_string_lossy();
        if let Some(part) = parts.last_mut() {
            part.insert(format!("{name}.gz"), text);
        }
    }
    Ok(parts)
}

/// The Deployments that each Deployment of the shop calls, according to the environment variables in the manifests.
const CALLS: [(&str, &[&str]); 5] = [
    (
        "frontend",
        &[
            "productcatalogservice",
            "currencyservice",
            "cartservice",
            "recommendationservice",
            "shippingservice",
            "checkoutservice",
            "adservice",
        ],
    ),
    ("loadgenerator", &["frontend"]),
    ("recommendationservice", &["productcatalogservice"]),
    (
        "checkoutservice",
        &[
            "productcatalogservice",
            "shippingservice",
            "paymentservice",
            "emailservice",
            "currencyservice",
            "cartservice",
        ],
    ),
    ("cartservice", &["redis-cart"]),
];

async fn check_shop_starts_in_order(scene: Scene) -> Result<()> {
    let file = configurator_tiers::data("online-boutique.yaml");
    let files = [file];
    let variables = json!(["*_ADDR"]);
    let spec = json!({"addresses": {"variables": variables}});
    scene.release("1", &files, spec).await?;
    let events: Api<Event> = Api::namespaced(scene.world.client.clone(), scene.name);
    scene
        .until("an Event names the Service that is missing", || async {
            let events = events.list(&ListParams::default()).await?;
            let names_service = |event: Event| {
                event
                    .message
                    .is_some_and(|message| message.contains("shoppingassistantservice"))
            };
            Ok(events.items.into_iter().any(names_service))
        })
        .await?;

    let spec =
        json!({"addresses": {"variables": variables, "external": ["shoppingassistantservice"]}});
    scene.release("1", &files, spec.clone()).await?;
    // A Deployment may lose its readiness again.
    let seen_ready = Mutex::new(BTreeSet::new());
    scene
        .until("all Deployments come up", || async {
            let deployments = scene.workloads("Deployment").await?;
            let mut seen_ready = seen_ready.lock().unwrap();
            let ready = deployments.iter().filter(|deployment| {
                let available = deployment.data["status"]["availableReplicas"].as_i64();
                available >= Some(1)
            });
            seen_ready.extend(ready.map(DynamicObject::name_any));
            let exists = |name: &str| {
                deployments
                    .iter()
                    .any(|existing| existing.name_any() == name)
            };
            for (name, called) in CALLS.iter().filter(|(name, _)| exists(name)) {
                let is_ready = |name: &&str| seen_ready.contains(*name);
                assert!(called.iter().all(is_ready), "{name}: {seen_ready:?}");
            }
            Ok(seen_ready.len() == 12)
        })
        .await?;
    let status = scene.until_ready(2).await?;
    assert_eq!((status.objects, status.ready), (35, 35));

    let before = scene.versions().await?;
    let sent = scene.requests_when_idle().await?;
    scene.release("2", &files, spec).await?;
    scene.until_ready(3).await?;
    assert_eq!(scene.versions().await?, before);
    scene.until_requests(sent).await?;

    scene
        .remove(async |scene| {
            let deployments = scene.workloads("Deployment").await?;
            let names: Vec<String> = deployments.iter().map(DynamicObject::name_any).collect();
            let has = |name: &str| names.iter().any(|existing| existing == name);
            for (name, called) in CALLS {
                for called in called {
                    assert!(
                        !has(name) || has(called),
                        "{called} was deleted before {name}"
                    );
                }
            }
            Ok(())
        })
        .await?;
    assert!(scene.workloads("Deployment").await?.is_empty());
    scene.world.stop().await
}

async fn check_monitoring_stack_lifecycle(scene: Scene) -> Result<()> {
    let folder = configurator_tiers::data("kube-prometheus/manifests");
    let mut files = Vec::new();
    for folder in [folder.join("setup"), folder] {
        for file in std::fs::read_dir(folder)? {
            files.extend(Some(file?.path()).filter(|path| path.is_file()));
        }
    }
    files.sort();
    // No server backs the APIService.
    let spec = json!({"rules": [{"match": {"kind": "APIService"}, "readyWhen": "Exists"}]});
    scene.release("1", &files, spec.clone()).await?;
    let status = scene.until_ready(1).await?;
    assert_eq!((status.objects, status.ready), (131, 131));

    let sent = scene.requests_when_idle().await?;
    scene.release("2", &files, spec).await?;
    scene.until_ready(2).await?;
    scene.until_requests(sent).await?;

    // Finalizers on the custom resources pause the deletion, so that its order is visible.
    let members = scene.set().await?.context("there is no set")?.spec.members;
    let (instances, others): (Vec<_>, Vec<_>) = members
        .into_iter()
        .partition(|member| member.group == "monitoring.coreos.com");
    scene.hold(&instances, true).await?;
    let mut is_held = true;
    scene
        .remove(async |scene| {
            if is_held && scene.waits_only_for(&instances).await? {
                scene.assert_dependencies_remain(&instances).await?;
                scene.hold(&instances, false).await?;
                is_held = false;
            }
            scene.nudge_definitions().await
        })
        .await?;
    assert!(!is_held, "the Application was deleted before its members");
    // These members are cluster-scoped, or in a namespace that remains.
    for member in others
        .iter()
        .filter(|member| member.namespace != scene.namespace)
    {
        let found = scene.api_of(member).await?.get_opt(&member.name).await?;
        assert!(found.is_none(), "{} remains", member.key());
    }
    let namespaces: Api<Namespace> = Api::all(scene.world.client.clone());
    assert!(namespaces.get_opt("monitoring").await?.is_none());
    scene.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_starts_in_dependency_order_on_the_embedded_api() -> Result<()> {
    check_shop_starts_in_order(Scene::embedded("shop", "shop").await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_starts_in_dependency_order_on_a_real_api() -> Result<()> {
    let servers = ControlPlane::shared().await?.servers().await?;
    check_shop_starts_in_order(Scene::start(servers, "boutique", "boutique").await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_monitoring_stack_is_created_and_deleted_on_the_embedded_api() -> Result<()> {
    check_monitoring_stack_lifecycle(Scene::embedded("stack", "monitoring").await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_monitoring_stack_is_created_and_deleted_on_a_real_api() -> Result<()> {
    // No server backs the stack's APIService, which breaks discovery and the deletion of namespaces in the whole cluster.
    let plane = ControlPlane::start(&ControlPlaneOptions {
        kwok: true,
        stores: 1,
        ..ControlPlaneOptions::CLUSTER
    })
    .await?;
    let servers = plane.info().servers().await?;
    check_monitoring_stack_lifecycle(Scene::start(servers, "stack", "monitoring").await?).await
}
