//! One test named `t` on an embedded API in virtual time, with a log of its writes.

use std::fmt::Write as _;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use configurator_cluster::objects::{self, text};
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::Operation;
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_host::host::HostBuilder;
use configurator_host::internal::testplane::{API_VERSION, INTEGRATION_TEST, LOAD_TEST, TestKind};
use configurator_host::workloads;
use configurator_sinks::{Scope, Sink};
use configurator_tests::machine::Machine;
use configurator_tests::workloads::VirtualServers;
use configurator_tests::world::World;
use expect_test::Expect;
use kube::Client;
use kube::api::{ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

/// A kind that no controller handles, so that a test can write its status.
pub const WIDGET: &str = r#"
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
"#;

/// Abbreviations in the YAML of tests.
const SHORTHANDS: [(&str, &str); 5] = [
    ("$Map", "apiVersion: v1, kind: ConfigMap"),
    ("$Widget", "apiVersion: example.org/v1, kind: Widget"),
    ("$Pod", "apiVersion: v1, kind: Pod"),
    ("$Deployment", "apiVersion: apps/v1, kind: Deployment"),
    (
        "$Web",
        "selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: web}]}}",
    ),
];

pub fn parse(yaml: &str) -> Value {
    let expand = |yaml: String, (short, long): &(&str, &str)| yaml.replace(short, long);
    configurator_yaml::from_str(&SHORTHANDS.iter().fold(yaml.to_owned(), expand)).unwrap()
}

/// The logged requests of the host's sinks, and their scripted faults and responses.
#[derive(Default)]
pub struct Traffic {
    /// The writes of the test's controller, and the bodies of its HTTP requests.
    pub log: Vec<String>,
    /// The fault for all requests to Kubernetes, and the number of requests it has hit.
    pub fault: Option<(FaultKind, usize)>,
    /// The next HTTP responses. The last one repeats. Status 0 means no response.
    pub responses: Vec<(u16, String)>,
}

/// Changes the builder of each host of a scene. The function also receives an API client.
pub type Customize = Arc<dyn Fn(HostBuilder, Client) -> HostBuilder>;

struct Tap {
    inner: Arc<dyn Sink>,
    traffic: Arc<Mutex<Traffic>>,
}

#[async_trait]
impl Sink for Tap {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if scope.configurator.name.ends_with("-test") {
            let mut traffic = self.traffic.lock().unwrap();
            if let Operation::Http(request) = operation.operation() {
                let body = String::from_utf8_lossy(request.body.as_deref().unwrap_or_default());
                traffic.log.push(
                    format!("{} {} {body}", request.method, request.url)
                        .trim_end()
                        .to_owned(),
                );
                return traffic.next_response();
            }
            if let Some((kind, count)) = &mut traffic.fault {
                *count += 1;
                return Err(Fault::new(*kind, "refused by the test"));
            }
            if operation.is_mutating() {
                traffic
                    .log
                    .extend(operation.kubernetes().map(ToString::to_string));
            }
        }
        self.inner.execute(operation, scope).await
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

impl Traffic {
    fn next_response(&mut self) -> Result<SinkResponse, Fault> {
        let (status, body) = match self.responses.len() {
            1 => self.responses[0].clone(),
            _ => self.responses.remove(0),
        };
        if status == 0 {
            return Err(Fault::new(FaultKind::HttpUnavailable, "no answer in time"));
        }
        let (headers, body) = (Vec::new(), body.into_bytes());
        Ok(SinkResponse {
            http_response: Some(HttpResponse {
                status,
                headers,
                body,
            }),
            ..SinkResponse::default()
        })
    }
}

pub struct Scene {
    servers: VirtualServers,
    pub world: World,
    customize: Customize,
    kind: TestKind,
    pub tests: Machine,
    traffic: Arc<Mutex<Traffic>>,
    started_at: Instant,
}

impl Scene {
    pub async fn integration() -> Self {
        Self::for_kind(INTEGRATION_TEST).await
    }

    pub async fn load() -> Self {
        Self::for_kind(LOAD_TEST).await
    }

    async fn for_kind(kind: TestKind) -> Self {
        Self::customized(kind, Arc::new(|builder, _| builder)).await
    }

    pub async fn customized(kind: TestKind, customize: Customize) -> Self {
        let (servers, traffic) = (VirtualServers::open().await.unwrap(), Arc::default());
        let world = start_host(&servers, &traffic, &customize).await;
        world.apply_yaml(WIDGET).await.unwrap();
        let name = kind.install(&world.client).await.unwrap();
        world.settled(&[&name]).await.unwrap();
        let tests = Machine::of(&world.client, &name, API_VERSION, kind.kind, "default");
        Self {
            tests: tests.await.unwrap(),
            servers,
            world,
            customize,
            kind,
            traffic,
            started_at: Instant::now(),
        }
    }

    pub async fn with_workloads(self) -> Self {
        workloads::install(&self.world.client).await.unwrap();
        sleep(Duration::from_secs(2)).await;
        self
    }

    /// Replaces the ClusterConfigurator of IntegrationTests with the Configurator for the namespace `default`.
    pub async fn use_namespaced_controller(&self, change: impl FnOnce(&mut Value)) {
        let kind = parse("{apiVersion: configurator.dev/v1alpha1, kind: ClusterConfigurator}");
        let configurators = self.api(&kind).await;
        configurators
            .delete("integration-test", &Default::default())
            .await
            .unwrap();
        self.world
            .configure("integration-test", change)
            .await
            .unwrap();
        self.world
            .settled(&["default/integration-test"])
            .await
            .unwrap();
    }

    pub fn with_responses(self, responses: &[(u16, &str)]) -> Self {
        let responses = responses
            .iter()
            .map(|(status, body)| (*status, (*body).to_owned()));
        self.traffic().responses = responses.collect();
        self
    }

    pub fn traffic(&self) -> std::sync::MutexGuard<'_, Traffic> {
        self.traffic.lock().unwrap()
    }

    /// Kills the host, and starts another one after `downtime` seconds.
    pub async fn restart(mut self, downtime: u64) -> Self {
        self.world.kill().await.unwrap();
        sleep(Duration::from_secs(downtime)).await;
        self.world = start_host(&self.servers, &self.traffic, &self.customize).await;
        self
    }

    /// Creates or changes the test.
    pub async fn apply_test(&self, spec: &str) -> anyhow::Result<()> {
        let (metadata, kind) = (json!({"name": "t"}), self.kind.kind);
        let test = json!({"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": parse(spec)});
        self.world.apply(&test).await
    }

    pub async fn start(mut self, spec: &str) -> Self {
        self.apply_test(spec).await.unwrap();
        self.started_at = Instant::now();
        self
    }

    /// Waits until this many seconds after the start of the test.
    pub async fn sleep_until(&self, seconds: u64) {
        tokio::time::sleep_until(self.started_at + Duration::from_secs(seconds)).await;
    }

    pub async fn apply(&self, object: &str) {
        self.world.apply(&parse(object)).await.unwrap();
    }

    /// Sends a merge patch. The kind and metadata in the patch identify the object.
    pub async fn patch(&self, patch: &str) {
        let patch = parse(patch);
        let api = self.api(&patch).await;
        let (name, params) = (text(&patch, "/metadata/name"), PatchParams::default());
        api.patch(name, &params, &Patch::Merge(&patch))
            .await
            .unwrap();
    }

    /// Returns the objects of a kind, such as `{$Map}`.
    pub async fn list(&self, kind: &str) -> Vec<Value> {
        let list = self
            .api(&parse(kind))
            .await
            .list(&ListParams::default())
            .await;
        list.unwrap().iter().map(|object| json!(object)).collect()
    }

    async fn api(&self, object: &Value) -> kube::Api<kube::api::DynamicObject> {
        let [api_version, kind, namespace] =
            ["/apiVersion", "/kind", "/metadata/namespace"].map(|pointer| text(object, pointer));
        objects::api(&self.world.client, api_version, kind, namespace)
            .await
            .unwrap()
    }

    pub async fn status(&self) -> Value {
        self.tests.get("t").await.unwrap()["status"].take()
    }

    /// Waits until a field of the status has a value.
    pub async fn until(&self, pointer: &str, value: &str) {
        let started_at = Instant::now();
        while text(&self.status().await, pointer) != value {
            assert!(
                started_at.elapsed().as_secs() < 600,
                "{pointer} is not {value}: {:#}",
                self.status().await
            );
            sleep(Duration::from_millis(500)).await;
        }
    }

    /// Makes Kubernetes unavailable to the test for an hour, and checks that the test notices it.
    pub async fn outage(&self) {
        self.traffic().fault = Some((FaultKind::ApiServerUnavailable, 0));
        sleep(Duration::from_secs(3_600)).await;
        assert_ne!(
            self.traffic().fault.take().unwrap().1,
            0,
            "no request hit the outage"
        );
    }

    /// Returns the reasons of the Events that the handlers have published, in order.
    pub async fn events(&self) -> String {
        sleep(Duration::from_secs(5)).await;
        let mut events = self.list("{apiVersion: v1, kind: Event}").await;
        events.retain(|event| {
            let reason = text(event, "/reason");
            let prefixes = [self.kind.kind, "Step", "Target", "Workload", "Expectation"];
            prefixes.iter().any(|prefix| reason.starts_with(prefix))
        });
        events.sort_by_key(|event| {
            text(event, "/metadata/resourceVersion")
                .parse::<u64>()
                .unwrap()
        });
        Vec::from_iter(events.iter().map(|event| text(event, "/reason"))).join(" ")
    }

    /// Waits for a terminal phase, and returns the status.
    pub async fn end(&self) -> Value {
        loop {
            let status = self.status().await;
            if matches!(text(&status, "/phase"), "Succeeded" | "Failed" | "Aborted") {
                return status;
            }
            assert!(
                self.started_at.elapsed().as_secs() < 10_000,
                "the test did not finish: {status:#}"
            );
            sleep((self.started_at.elapsed() / 200).max(Duration::from_millis(50))).await;
        }
    }

    /// Waits until the test ends, and compares its outcome, steps and traffic with `expected`.
    pub async fn check(&self, expected: Expect) -> Value {
        let status = self.end().await;
        let field = |name: &str| status[name].as_str().unwrap_or_default();
        let second = |name: &str| field(name).parse().map_or(0, jiff::Timestamp::as_second);
        let elapsed = (second("completionTime") - second("startTime"))
            * i64::from(status["startTime"].is_string());
        let [phase, verdict, reason, message] =
            ["phase", "verdict", "reason", "message"].map(field);
        let mut actual = format!("{phase} {verdict} {reason} after {elapsed} s: {message}\n");
        for list in ["steps", "catch", "finally"] {
            let steps = status[list].as_array().into_iter().flatten();
            let steps = Vec::from_iter(
                steps.map(|step| format!("{}={}", text(step, "/name"), text(step, "/state"))),
            );
            if !steps.is_empty() {
                writeln!(actual, "{list}: {}", steps.join(" ")).unwrap();
            }
        }
        for lines in self.traffic().log.chunk_by(|a, b| a == b) {
            let times = (lines.len() > 1).then(|| format!(" ({} times)", lines.len()));
            writeln!(actual, "{}{}", lines[0], times.unwrap_or_default()).unwrap();
        }
        expected.assert_eq(&without_digests(&actual));
        status
    }
}

/// Hides the digests in the names of Commands. They depend on the random uid of the test.
fn without_digests(text: &str) -> String {
    let words = text.split_inclusive(['-', ':', '\n']).map(|word| {
        let (digest, end) = word.split_at_checked(16).unwrap_or_default();
        match end.len() == 1 && u64::from_str_radix(digest, 16).is_ok() {
            true => format!("DIGEST{end}"),
            false => word.to_owned(),
        }
    });
    words.collect()
}

async fn start_host(
    servers: &VirtualServers,
    traffic: &Arc<Mutex<Traffic>>,
    customize: &Customize,
) -> World {
    let traffic = traffic.clone();
    let tap = move |inner| Tap {
        inner,
        traffic: traffic.clone(),
    };
    let host = servers.start(|builder| {
        customize(
            builder.decorate_sinks(move |sinks| sinks.wrap(&tap)),
            servers.client(),
        )
    });
    host.await.unwrap()
}

/// Runs an IntegrationTest to completion, and checks its outcome.
pub async fn check(spec: &str, expected: Expect) -> Value {
    Scene::integration()
        .await
        .start(spec)
        .await
        .check(expected)
        .await
}

/// Returns the conditions of a status as one line.
pub fn conditions(status: &Value) -> String {
    let conditions = status["conditions"].as_array().unwrap().iter();
    Vec::from_iter(conditions.map(|condition| {
        format!(
            "{}={}",
            text(condition, "/type"),
            text(condition, "/status")
        )
    }))
    .join(" ")
}
