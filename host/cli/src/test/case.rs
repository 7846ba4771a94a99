//! Creates one test, and waits for it to finish.

use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use configurator_cluster::objects::{self, ObjectError, items, text};
use configurator_host::internal::testplane::{API_VERSION, TestKind};
use futures::StreamExt as _;
use futures::stream::BoxStream;
use indicatif::ProgressBar;
use kube::api::{Api, DeleteParams, DynamicObject, Patch, PatchParams, PostParams};
use kube::core::Request;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::manifests::Manifest;

/// The time to wait for a host to start a new test.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// The time to wait for a canceled test to tear down, and for a deleted test to disappear.
const END_TIMEOUT: Duration = Duration::from_secs(600);

/// A test read from a file.
#[derive(Clone)]
pub struct Case {
    pub kind: TestKind,
    pub manifest: Manifest,
    /// The test's Namespace, if its file defines it and no other test needs it.
    pub own_namespace: Option<Manifest>,
}

/// The timeout, the cancellation token and the progress bar of a test.
#[derive(Clone)]
pub struct Control {
    pub timeout: Duration,
    pub cancel: CancellationToken,
    pub progress: ProgressBar,
}

impl Case {
    /// Returns the namespace that the manifest names, or an empty string.
    pub fn namespace(&self) -> &str {
        text(&self.manifest.object, "/metadata/namespace")
    }

    pub fn injects_faults(&self) -> bool {
        items(&self.manifest.object, "/spec/steps")
            .iter()
            .any(|step| step.get("fault").is_some())
    }

    /// Returns whether the test uses the function `CEL` in an expectation or in a binding.
    pub fn uses_cel(&self) -> bool {
        self.manifest.object.to_string().contains(r#""CEL""#)
    }

    /// Runs the test under its own name, and returns its last status.
    pub async fn run(&self, client: &Client, control: &Control) -> anyhow::Result<Value> {
        let (api, name) = self.create(client, self.manifest.object.clone()).await?;
        self.wait_for_end(&api, &name, control).await
    }

    /// Runs the test under a generated name and returns its last status. Deletes the test and its objects afterward, unless `keep` is set.
    pub async fn run_on_cluster(
        &self,
        client: &Client,
        keep: bool,
        control: &Control,
    ) -> anyhow::Result<Value> {
        let mut object = self.manifest.object.clone();
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            metadata.remove("name");
            metadata.insert(
                "generateName".to_owned(),
                json!(format!("{}-", self.manifest.name())),
            );
        }
        let (api, name) = self.create(client, object).await?;
        let status = self.wait_for_end(&api, &name, control).await;
        if !keep && api.get_opt(&name).await?.is_some() {
            api.delete(&name, &DeleteParams::foreground()).await?;
            let mut watch = TestWatch::new(&api, &name);
            let gone = timeout(END_TIMEOUT, watch.until(|test| test.is_none())).await;
            gone.with_context(|| {
                format!(
                    "timed out waiting for the objects of the deleted test {name} to be removed"
                )
            })?;
        }
        status
    }

    /// Creates the test, and returns its name. Unknown fields are an error.
    async fn create(
        &self,
        client: &Client,
        object: Value,
    ) -> anyhow::Result<(Api<DynamicObject>, String)> {
        let api = objects::api(client, API_VERSION, self.kind.kind, self.namespace()).await;
        let api =
            api.context("cannot find the kind; docs/how-to/testing.md shows how to install it")?;
        let mut request = Request::new(api.resource_url())
            .create(&PostParams::default(), serde_json::to_vec(&object)?)?;
        *request.uri_mut() = format!("{}?fieldValidation=Strict", api.resource_url()).parse()?;
        let created: DynamicObject = client.request(request).await.map_err(ObjectError::from)?;
        Ok((api, created.name_any()))
    }

    async fn wait_for_end(
        &self,
        api: &Api<DynamicObject>,
        name: &str,
        control: &Control,
    ) -> anyhow::Result<Value> {
        let mut watch = TestWatch::new(api, name);
        let has_started = |test: Option<&Value>| test.is_none_or(|test| !phase(test).is_empty());
        let started = timeout(START_TIMEOUT, watch.until(has_started)).await;
        ensure!(
            started.is_ok(),
            "no host started the test within {START_TIMEOUT:?}; check the Configurator that runs {}s in its namespace",
            self.kind.kind
        );
        let has_ended = |test: Option<&Value>| {
            control
                .progress
                .set_message(test.map(activity).unwrap_or_default());
            test.is_none_or(|test| matches!(phase(test), "Succeeded" | "Failed" | "Aborted"))
        };
        let ended = timeout(control.timeout, watch.until(has_ended));
        let ended = control.cancel.run_until_cancelled(ended).await;
        let last_activity = watch.test.as_ref().map(activity).unwrap_or_default();
        if !matches!(ended, Some(Ok(()))) {
            let mark = json!({"metadata": {"annotations": {"cancelled": "true"}}});
            api.patch(name, &PatchParams::default(), &Patch::Merge(mark))
                .await?;
            let ended = timeout(END_TIMEOUT, watch.until(has_ended)).await;
            ended.context("the test was canceled, but did not end in time")?;
        }
        let status = (watch.test).and_then(|mut test| test.get_mut("status").map(Value::take));
        let mut status = status.context("the test was deleted before it ended")?;
        if text(&status, "/verdict").is_empty() {
            let phases = status.get("state").and_then(Value::as_object);
            let mut errors = phases.into_iter().flatten().map(|(_, p)| text(p, "/error"));
            let error = errors.rfind(|error| !error.is_empty()).unwrap_or_default();
            bail!("the host ended the test without a verdict: {error}");
        }
        if matches!(ended, Some(Err(_)))
            && let Some(Value::String(message)) = status.get_mut("message")
            && let Some(teardown) = message.strip_prefix("aborted")
        {
            *message = format!(
                "aborted at the --timeout of {} s (in {}); raise it, or let the test end sooner{teardown}",
                control.timeout.as_secs(),
                last_activity
            );
        }
        Ok(status)
    }
}

fn phase(test: &Value) -> &str {
    text(test, "/status/phase")
}

/// Returns the step in progress and the reason it is waiting, or else the phase.
fn activity(test: &Value) -> String {
    let mut steps = ["/status/steps", "/status/catch", "/status/finally"]
        .into_iter()
        .flat_map(|pointer| items(test, pointer));
    let line = match steps.find(|step| text(step, "/state") == "Running") {
        Some(step) => match (text(step, "/name"), text(step, "/message")) {
            (name, "") => name.to_owned(),
            (name, message) => format!("{name}: {message}"),
        },
        None => phase(test).to_owned(),
    };
    line.replace(char::is_control, " ")
}

/// A watch on one test. It survives API outages.
struct TestWatch {
    events: BoxStream<'static, watcher::Result<watcher::Event<DynamicObject>>>,
    /// The latest state of the test, or `None` if it is deleted.
    test: Option<Value>,
    /// True once the watcher has completed its initial list.
    is_known: bool,
}

impl TestWatch {
    fn new(api: &Api<DynamicObject>, name: &str) -> Self {
        let config = watcher::Config::default().fields(&format!("metadata.name={name}"));
        Self {
            events: watcher(api.clone(), config).default_backoff().boxed(),
            test: None,
            is_known: false,
        }
    }

    /// Waits until a condition holds. This method is cancel safe.
    async fn until(&mut self, holds: impl Fn(Option<&Value>) -> bool) {
        while !(self.is_known && holds(self.test.as_ref()))
            && let Some(event) = self.events.next().await
        {
            match event {
                Ok(watcher::Event::Init) => (self.test, self.is_known) = (None, false),
                Ok(watcher::Event::InitDone) => self.is_known = true,
                Ok(watcher::Event::InitApply(object) | watcher::Event::Apply(object)) => {
                    self.test = Some(object.data);
                }
                Ok(watcher::Event::Delete(_)) => self.test = None,
                Err(_) => {}
            }
        }
    }
}
