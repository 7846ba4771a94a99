//! A host whose Configurator runs a script for each ServiceAccount. The test sees its requests for ConfigMaps and Secrets, and can disturb
//! their watches.

use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use anyhow::{Result, anyhow};
use bytes::Bytes;
use configurator_cluster::objects::{self, items, text};
use configurator_core::plan::Plan;
use configurator_core::result::RequestResult;
use configurator_core::run::Run;
use configurator_host::call_mode::CallMode;
use configurator_host::host::HostBuilder;
use configurator_host::observer::{RunEnd, RunObserver};
use configurator_tasks::clock::VirtualClock;
use configurator_tests::world::{StoreLocation, World, apply};
use futures::stream::{self, BoxStream, StreamExt as _};
use http::{Request, Response};
use http_body::Frame;
use http_body_util::{BodyExt as _, StreamBody};
use kube::Client;
use kube::client::Body;
use serde_json::{Value, json};
use tokio::sync::watch;

/// The condition of the API.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Api {
    #[default]
    Healthy,
    /// Open watches deliver nothing.
    Lagging,
    /// Watches break, and new ones fail with this status.
    Refusing(u16),
    /// Writes wait.
    HoldingWrites,
    /// The server reports another version.
    Upgraded,
}

#[derive(Clone, Default)]
pub struct Lines(Arc<Mutex<Vec<String>>>);

impl Lines {
    fn push(&self, line: String) {
        self.0.lock().unwrap().push(line);
    }

    pub fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.0.lock().unwrap())
    }
}

#[derive(Clone, Default)]
pub struct Log {
    /// Such as `GET default/configmaps/a`.
    pub requests: Lines,
    /// The path and the query of each watch.
    pub watches: Lines,
    /// The requests for all API groups.
    pub discoveries: Lines,
    /// The object and the cause of each run.
    pub runs: Lines,
    /// The result of each read, such as `a=1 b=2` or `ResourceNotFound`.
    pub reads: Lines,
    /// The path of each watch. Its response keeps it alive.
    open: Arc<Mutex<Vec<Weak<String>>>>,
}

impl Log {
    /// Returns the paths of the open watches, from the oldest to the newest.
    pub fn open_watches(&self) -> Vec<String> {
        let open = self.open.lock().unwrap();
        Vec::from_iter(
            open.iter()
                .filter_map(|path| Some(path.upgrade()?.to_string())),
        )
    }
}

impl RunObserver for Log {
    fn after_requests(&self, _: &Run, _: &str, plan: &Plan, results: &[RequestResult]) {
        for (_, result) in plan
            .steps
            .iter()
            .zip(results)
            .filter(|(step, _)| !step.request.operation.is_mutating())
        {
            let objects = result.query_objects.iter().map(|object| {
                let object = object.to_value();
                format!(
                    "{}={}",
                    text(&object, "/metadata/name"),
                    text(&object, "/data/v")
                )
            });
            self.reads.push(
                Vec::from_iter(
                    objects.chain(result.error.iter().map(|fault| fault.kind.to_string())),
                )
                .join(" "),
            );
        }
    }

    fn on_run_end(&self, run: &Run, _: &RunEnd) {
        self.runs
            .push(format!("{}: {}", run.members()[0].key.name, run.cause()));
    }
}

pub struct Stage {
    pub world: World,
    pub log: Log,
    pub client: Client,
    api: watch::Sender<Api>,
}

impl Stage {
    pub async fn start(spec: Value) -> Result<Self> {
        Self::start_with(spec, |builder| builder).await
    }

    pub async fn start_with(spec: Value, change: fn(HostBuilder) -> HostBuilder) -> Result<Self> {
        let mut servers = StoreLocation::default().open().await?;
        let (client, log, api) = (
            servers.cluster.client.clone(),
            Log::default(),
            watch::Sender::new(Api::Healthy),
        );
        let shared = (client.clone(), log.clone(), api.subscribe());
        servers.cluster = Client::new(
            tower::service_fn(move |request| send(shared.clone(), request)),
            "default",
        )
        .into();
        let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
        let world = World::start_on(servers, |builder| {
            change(
                builder
                    .clock(clock)
                    .call_mode(CallMode::Inline)
                    .observer(log.clone()),
            )
        })
        .await?;
        let stage = Self {
            world,
            log,
            client,
            api,
        };
        stage.declare("reader", spec).await?;
        Ok(stage)
    }

    /// Applies a ClusterConfigurator. `patch` changes its spec.
    pub async fn declare(&self, name: &str, patch: Value) -> Result<()> {
        let mut spec = json!({
            "watch": {"apiVersion": "v1", "kind": "ServiceAccount"},
            "module": {"file": "scripted.wasm"},
            "chain": {"phases": [{"name": "root"}, {"name": "then", "handler": "root"}]},
            "capabilities": {"kubernetes": [{
                "apiGroups": [""],
                "resources": ["configmaps", "secrets"],
                "namespaces": ["*"],
                "verbs": ["get", "list", "watch", "apply", "patch", "delete"],
            }]},
        });
        json_patch::merge(&mut spec, &patch);
        let object = json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": name}, "spec": spec});
        apply(&self.client, &object).await?;
        self.world.settled(&[name]).await?;
        pass(2).await;
        assert_eq!(self.condition(name, "Ready").await?, "True Running");
        Ok(())
    }

    pub async fn set(&self, api: Api) {
        self.api.send_replace(api);
        pass(1).await;
    }

    /// Applies an object, and lets the host react.
    pub async fn apply(&self, object: Value) -> Result<()> {
        apply(&self.client, &object).await?;
        pass(1).await;
        Ok(())
    }

    /// Creates a watched object, and returns the results of the reads since the last call.
    pub async fn run(&self, name: &str) -> Result<Vec<String>> {
        self.apply(object("ServiceAccount", "default", name))
            .await?;
        Ok(self.log.reads.take())
    }

    pub async fn put(&self, name: &str, value: &str) -> Result<()> {
        self.apply(config_map(name, value)).await
    }

    pub async fn delete(&self, kind: &str, name: &str) -> Result<()> {
        objects::api(&self.client, "v1", kind, "default")
            .await?
            .delete(name, &Default::default())
            .await?;
        pass(1).await;
        Ok(())
    }

    /// Returns the status and the reason of a condition.
    pub async fn condition(&self, configurator: &str, name: &str) -> Result<String> {
        let found = self.condition_of(configurator, name).await?;
        Ok(
            format!("{} {}", text(&found, "/status"), text(&found, "/reason"))
                .trim()
                .to_owned(),
        )
    }

    /// Returns a condition, or null.
    pub async fn condition_of(&self, configurator: &str, name: &str) -> Result<Value> {
        pass(5).await;
        let api = objects::api(
            &self.client,
            "configurator.dev/v1alpha1",
            "ClusterConfigurator",
            "",
        )
        .await?;
        let object = json!(api.get(configurator).await?);
        let found = items(&object, "/status/conditions")
            .iter()
            .find(|condition| condition["type"] == name);
        Ok(found.cloned().unwrap_or_default())
    }

    pub fn open_watches(&self) -> u64 {
        self.world.metric_sum("configurator_read_cache_watches", "")
    }
}

/// Advances the virtual time, which happens only while the host is idle.
pub async fn pass(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

pub fn object(kind: &str, namespace: &str, name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": kind, "metadata": {"namespace": namespace, "name": name}})
}

/// Returns a ConfigMap that has the value in its data and in the label `v`.
pub fn config_map(name: &str, value: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "default", "name": name, "labels": {"v": value}}, "data": {"v": value}})
}

/// Returns a scripted read of ConfigMaps. `patch` sets the fields of the request.
pub fn read(name: &str, patch: Value) -> Value {
    let mut request = json!({"verb": "get", "plural": "configmaps", "kind": "ConfigMap", "namespace": "{namespace}"});
    json_patch::merge(&mut request, &patch);
    json!({"name": name, "onError": "catch", "kubernetes": request})
}

pub fn get(name: &str) -> Value {
    read("get", json!({"name": name}))
}

pub fn list(labels: &str) -> Value {
    read("list", json!({"verb": "list", "labels": labels}))
}

/// Returns a spec with these options of `spec.cache`, whose first phase sends these requests in order.
pub fn spec(reads: bool, dependencies: bool, requests: &[Value]) -> Value {
    json!({"cache": {"reads": reads, "dependencies": dependencies}, "parameters": {"root": {"serial": true, "requests": requests}}})
}

type Frames = StreamBody<BoxStream<'static, Result<Frame<Bytes>>>>;

async fn send(
    (client, log, mut api): (Client, Log, watch::Receiver<Api>),
    request: Request<Body>,
) -> Result<Response<Frames>> {
    let path = request
        .uri()
        .path()
        .trim_start_matches("/api/v1/")
        .trim_start_matches("namespaces/")
        .to_owned();
    let query = request.uri().query().unwrap_or_default().to_owned();
    let is_tapped = path.contains("configmaps") || path.contains("secrets");
    let is_watch = is_tapped && query.contains("watch=true");
    let path = Arc::new(path);
    if is_watch {
        log.open.lock().unwrap().push(Arc::downgrade(&path));
        log.watches.push(format!("{path}?{query}"));
    } else if is_tapped {
        log.requests.push(format!("{} {path}", request.method()));
    } else if *path == "/apis" {
        log.discoveries.push(query);
    }
    if is_tapped && request.method() != "GET" {
        api.wait_for(|api| *api != Api::HoldingWrites).await?;
    }
    let state = *api.borrow();
    let response = match state {
        Api::Refusing(code) if is_watch => {
            let status = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Test", "message": "refused", "code": code});
            Response::builder()
                .status(code)
                .body(Body::from(status.to_string().into_bytes()))?
        }
        Api::Upgraded if *path == "/version" => {
            Response::new(Body::from(br#"{"gitVersion":"v2.0.0"}"#.to_vec()))
        }
        _ => client.send(request).await?,
    };
    let is_disturbed = is_watch && response.status().is_success();
    Ok(response.map(|body| {
        let frames = stream::unfold(Some((body, api)), move |open| async move {
            let (mut body, mut api) = open?;
            loop {
                let state = if is_disturbed {
                    *api.borrow_and_update()
                } else {
                    Api::Healthy
                };
                if let Api::Refusing(_) = state {
                    return Some((Err(anyhow!("the test has cut the watch")), None));
                }
                let frame = tokio::select! {
                    biased;
                    Ok(()) = api.changed() => continue,
                    frame = body.frame(), if state != Api::Lagging => frame?,
                    // The stage is gone. A watch that ended would resume at once, and time would never advance.
                    else => std::future::pending().await,
                };
                return Some((frame.map_err(anyhow::Error::from), Some((body, api))));
            }
        });
        let frames = frames.inspect(move |_| {
            let _open = &path;
        });
        StreamBody::new(frames.fuse().boxed())
    }))
}
