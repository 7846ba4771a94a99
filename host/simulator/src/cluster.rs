//! Answers commands, logs, reviews and the server's version as scripted in a scenario.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::glob;
use configurator_core::kubernetes_call::LogOptions;
use configurator_core::request::{ExecRequest, Inquiry, KubernetesRequest, Operation, api_version};
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink, Sinks};
use parking_lot::Mutex;
use serde_json::{Map, Value, json};

use crate::matching::has_fields;
use crate::responses::ScriptedResponses;
use crate::scenario::{Scenario, ScriptedExec, ScriptedLog, ScriptedReview, version_numbers};

/// The number of distinct requests without a response that a scenario reports.
const MAX_UNANSWERED: usize = 100;

/// The remaining responses of a scenario.
pub(super) struct ClusterScript {
    exec: ScriptedResponses<ScriptedExec>,
    logs: ScriptedResponses<ScriptedLog>,
    reviews: ScriptedResponses<ScriptedReview>,
    version: Option<String>,
    unanswered: Mutex<BTreeSet<String>>,
}

impl ClusterScript {
    pub(super) fn new(scenario: &Scenario) -> Arc<Self> {
        Arc::new(Self {
            exec: ScriptedResponses::new(&scenario.exec, |response| response.times),
            logs: ScriptedResponses::new(&scenario.logs, |response| response.times),
            reviews: ScriptedResponses::new(&scenario.reviews, |response| response.times),
            version: scenario.server_version.clone(),
            unanswered: Mutex::default(),
        })
    }

    /// Puts the script in front of the Kubernetes sink.
    pub(super) fn decorate(self: Arc<Self>, mut sinks: Sinks) -> Sinks {
        sinks.kubernetes = Arc::new(ScriptedCluster {
            inner: sinks.kubernetes,
            script: self,
        });
        sinks
    }

    /// Returns a message for each request that had no response. A handler may have caught its fault.
    pub(super) fn unanswered(&self) -> Vec<String> {
        self.unanswered.lock().iter().cloned().collect()
    }

    pub(super) fn unused(&self) -> Vec<String> {
        [
            self.exec.unused("exec"),
            self.logs.unused("logs"),
            self.reviews.unused("reviews"),
        ]
        .concat()
    }

    fn refuse(&self, request: &str, field: &str) -> Fault {
        let message =
            format!("the scenario has no response for {request}; add one under `{field}`");
        let mut unanswered = self.unanswered.lock();
        if unanswered.len() < MAX_UNANSWERED {
            unanswered.insert(message.clone());
        }
        Fault::new(FaultKind::ResourceGeneric, message)
    }

    async fn exec(&self, request: &ExecRequest, scope: &Scope) -> Result<SinkResponse, Fault> {
        let stdin = String::from_utf8_lossy(request.stdin.as_deref().unwrap_or_default());
        let response = self.exec.next(|response| {
            let mut words = response.command.iter().zip(&request.command);
            glob::matches(&response.pod, &request.pod.to_string())
                && glob::matches(
                    &response.container,
                    request.container.as_deref().unwrap_or_default(),
                )
                && response.command.len() <= request.command.len()
                && words.all(|(pattern, word)| glob::matches(pattern, word))
                && glob::matches(&response.stdin, &stdin)
        });
        let response = response.ok_or_else(|| {
            self.refuse(
                &format!("{request} (request {:?})", scope.request_name),
                "exec",
            )
        })?;
        let unknown = |cause: &str| {
            Fault::new(
                FaultKind::OutcomeUnknown,
                format!("{request}: {cause}; the command may have run"),
            )
        };
        if let Some(delay) = response.delay.map(Duration::from) {
            let timeout = scope.timeout.unwrap_or(ExecRequest::DEFAULT_TIMEOUT);
            tokio::time::sleep(delay.min(timeout)).await;
            if delay > timeout {
                return Err(unknown(&format!("no result within {timeout:?}")));
            }
        }
        if response.lost {
            return Err(unknown("the response was lost"));
        }
        let stdout = response
            .stdout_base64
            .as_ref()
            .map_or(response.stdout.as_bytes(), |bytes| &bytes.0);
        request.respond(response.exit_code, stdout, response.stderr.as_bytes())
    }

    fn log(
        &self,
        request: &KubernetesRequest,
        options: &LogOptions,
    ) -> Result<SinkResponse, Fault> {
        let pod = format!("{}/{}", request.namespace, request.name);
        let response = self.logs.next(|response| {
            glob::matches(&response.pod, &pod)
                && glob::matches(
                    &response.container,
                    options.container.as_deref().unwrap_or_default(),
                )
                && response.previous == options.previous
        });
        let noun = if options.previous {
            "previous log"
        } else {
            "log"
        };
        let response =
            response.ok_or_else(|| self.refuse(&format!("the {noun} of {pod}"), "logs"))?;
        let lines = response.log.split_inclusive('\n');
        let skipped = options.tail_lines.map_or(0, |tail| {
            lines.clone().count().saturating_sub(tail as usize)
        });
        options.respond(String::from_iter(lines.skip(skipped)).as_bytes())
    }

    fn review(&self, request: &KubernetesRequest, scope: &Scope) -> Result<SinkResponse, Fault> {
        let review = request
            .body
            .as_ref()
            .map(Document::to_value)
            .unwrap_or_default();
        let response = self.reviews.next(|response| {
            request
                .plural
                .strip_suffix('s')
                .is_some_and(|kind| kind.eq_ignore_ascii_case(&response.kind))
                && (response.spec.is_empty()
                    || has_fields(&review, &json!({"spec": response.spec})))
        });
        let response = response.ok_or_else(|| {
            self.refuse(
                &format!(
                    "create {} (request {:?})",
                    request.plural, scope.request_name
                ),
                "reviews",
            )
        })?;
        respond_with(
            request.body.as_ref(),
            [
                (
                    "apiVersion",
                    api_version(&request.group, &request.version).into(),
                ),
                ("kind", response.kind.into()),
                ("status", response.status.into()),
            ],
        )
    }
}

/// Returns a response with a document in which these fields are replaced.
fn respond_with<const N: usize>(
    document: Option<&Document>,
    fields: [(&str, Value); N],
) -> Result<SinkResponse, Fault> {
    let mut all: Map<String, Value> = document
        .and_then(|document| document.read().ok())
        .unwrap_or_default();
    all.extend(fields.map(|(name, value)| (name.to_owned(), value)));
    let document = Document::of(&all)
        .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
    Ok(SinkResponse {
        query_objects: vec![document],
        ..SinkResponse::default()
    })
}

struct ScriptedCluster {
    inner: Arc<dyn Sink>,
    script: Arc<ClusterScript>,
}

#[async_trait]
impl Sink for ScriptedCluster {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        if let Operation::Exec(request) = operation.operation() {
            return self.script.exec(request, scope).await;
        }
        let Some(call) = operation.kubernetes() else {
            return self.inner.execute(operation, scope).await;
        };
        let request = call.request();
        match (request.inquiry(), call.log(), &self.script.version) {
            (_, Some(options), _) => self.script.log(request, options),
            (Some(Inquiry::Review), ..) => self.script.review(request, scope),
            (Some(Inquiry::Version), _, Some(version)) => {
                let embedded = self.inner.execute(operation, scope).await?;
                let (major, minor) = version_numbers(version).unwrap_or_default();
                let fields = [
                    ("major", major.to_string().into()),
                    ("minor", minor.to_string().into()),
                    ("gitVersion", json!(version)),
                ];
                respond_with(embedded.query_objects.first(), fields)
            }
            _ => self.inner.execute(operation, scope).await,
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}
