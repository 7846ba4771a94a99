//! Answers the reads of admission handlers. The core's `webhook_reads` decides what they may ask for.

use std::sync::OnceLock;

use configurator_cluster::objects::describe_error;
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::handler::{HandlerInput, HandlerOutput};
use configurator_core::plan::{self, PlannedAction, PlannedStep};
use configurator_core::request::{ObjectRef, Operation};
use configurator_core::result::{RequestResult, SinkResponse};
use configurator_core::time::Timestamp;
use configurator_core::webhook_reads;
use configurator_guest::owner::owner_of;
use configurator_sinks::response_budget::{ResponseBudget, RunResponses};
use configurator_sinks::{Scope, Sinks};
use futures::StreamExt as _;
use k8s_openapi::api::authentication::v1::SelfSubjectReview;
use kube::api::PostParams;
use kube::{Api, Client};
use tokio::sync::{OnceCell, Semaphore, SemaphorePermit};

use super::handlers::{Hook, WebhookHandlers};
use crate::cache::ReadCache;
use crate::telemetry::redaction::Source;
use crate::tenancy::policies::Policies;

/// The access of one generation's webhooks to the servers.
pub(crate) struct Reads {
    pub(crate) sinks: Sinks,
    pub(crate) policies: Policies,
    pub(crate) responses: ResponseBudget,
    /// The cache of this generation's worker, which every replica has. The server answers before it starts and after it stops.
    pub(crate) cache: OnceLock<ReadCache>,
    /// Limits the reviews that hold responses, as `spec.concurrency` limits runs.
    pub(crate) slots: Semaphore,
    pub(crate) host_client: Client,
    /// Acts as the Configurator's account.
    pub(crate) client: Client,
    pub(crate) username: OnceCell<String>,
}

impl Reads {
    /// Returns the user that the Configurator acts as.
    pub(super) async fn username(&self) -> Result<&String, String> {
        let ask = || async {
            let api = Api::<SelfSubjectReview>::all(self.client.clone());
            let review = api
                .create(&PostParams::default(), &SelfSubjectReview::default())
                .await;
            let status = review.map_err(|error| describe_error(&error))?.status;
            let name = status.and_then(|status| status.user_info?.username);
            name.ok_or_else(|| "the response names no user".to_owned())
        };
        let found = self.username.get_or_try_init(ask).await;
        found.map_err(|error| format!("cannot recognize the host's own status writes, because a SelfSubjectReview failed: {error}"))
    }
}

/// The reads of one review.
pub(super) struct Rounds<'a> {
    handlers: &'a WebhookHandlers,
    object: ObjectRef,
    deadline: Timestamp,
    count: usize,
    slot: Option<SemaphorePermit<'a>>,
    responses: RunResponses,
    /// The size of all answers, in bytes.
    size: u64,
    secrets: Vec<Document>,
    sources: Vec<Source>,
}

impl<'a> Rounds<'a> {
    pub(super) fn new(handlers: &'a WebhookHandlers, hook: Hook, object: ObjectRef) -> Self {
        Self {
            handlers,
            object,
            // The client learns the cause only if the host responds before the API server gives up.
            deadline: handlers.clock.now().after(handlers.timeout(hook) * 9 / 10),
            count: 0,
            slot: None,
            responses: handlers.reads.responses.run(),
            size: 0,
            secrets: Vec::new(),
            sources: Vec::new(),
        }
    }

    /// Executes the reads of a suspended call, and adds their answers to its input.
    pub(super) async fn answer(
        &mut self,
        suspension: HandlerOutput,
        input: &mut HandlerInput,
    ) -> Result<(), String> {
        let clock = &self.handlers.clock;
        let remaining = self.deadline.since(clock.now());
        tokio::select! {
            biased;
            result = self.read(suspension, input), if !remaining.is_zero() => result,
            () = clock.sleep(remaining) => {
                Err("its reads did not end within timeoutSeconds; read less, set spec.cache.reads, or raise spec.concurrency".to_owned())
            }
        }
    }

    /// Returns the Secrets that the handler has read, and all answers that may hold secrets.
    pub(super) fn into_secrets(self) -> (Vec<Document>, Vec<Source>) {
        (self.secrets, self.sources)
    }

    async fn read(
        &mut self,
        suspension: HandlerOutput,
        input: &mut HandlerInput,
    ) -> Result<(), String> {
        let WebhookHandlers {
            configurator,
            reads,
            ..
        } = self.handlers;
        if self.slot.is_none() {
            self.slot = reads.slots.acquire().await.ok();
        }
        let policy = reads.policies.of(&configurator.key.namespace);
        if let Some(reason) = &policy.denied {
            return Err(format!("it may not read: {reason}"));
        }
        self.count += 1;
        let plan = webhook_reads::plan(
            configurator,
            &policy.ceiling,
            &self.object,
            self.count,
            suspension,
        )?;
        let mut sending = Vec::new();
        for step in &plan.steps {
            sending.push(execute(self.handlers, &self.responses, step));
        }
        let mut results = futures::stream::iter(sending).buffered(configurator.concurrency);
        while let Some((step, result)) = results.next().await {
            if matches!(&step.request.operation, Operation::Kubernetes(read) if read.group.is_empty() && read.plural == "secrets")
            {
                self.secrets.extend_from_slice(&result.query_objects);
            }
            self.sources.extend(Source::of_exchange(
                std::iter::once(&step.request),
                std::slice::from_ref(&result),
            ));
            let (name, answer) = webhook_reads::answer(step, result)?;
            self.size += answer.size();
            if self.size > configurator.limits.input_size {
                return Err("the answers to its reads exceed limits.inputSize; read less, or raise the limit".to_owned());
            }
            input
                .last
                .get_or_insert_default()
                .request_results
                .push((name, answer));
        }
        Ok(())
    }
}

async fn execute<'p>(
    handlers: &WebhookHandlers,
    responses: &RunResponses,
    step: &'p PlannedStep,
) -> (&'p PlannedStep, RequestResult) {
    let WebhookHandlers {
        configurator,
        reads,
        clock,
        metrics,
        ..
    } = handlers;
    let (request, created) = (&step.request, clock.now());
    let sink = request.operation.sink();
    let operation = match &step.action {
        PlannedAction::Send(operation) => operation,
        PlannedAction::Refuse(fault) => {
            metrics.request(sink, Some(fault.kind));
            return (step, plan::failed(request, fault.clone(), created));
        }
        PlannedAction::Keep(result) => return (step, result.clone()),
        PlannedAction::Await(awaited) => return (step, awaited.result.clone()),
    };
    let sending = async {
        let scope = Scope {
            configurator: configurator.key.clone(),
            partition: configurator.partition.clone(),
            service_account: configurator.service_account.clone(),
            owner: owner_of(&configurator.limits),
            request_name: request.name.clone(),
            timeout: request.timeout,
            cache: reads
                .cache
                .get()
                .and_then(|cache| cache.webhook_access(request)),
            reservation: responses.start_response().await?,
            ..Scope::default()
        };
        let response = operation.redact(reads.sinks.get(sink).execute(operation, &scope).await?);
        scope.reservation.keep(&response).await?;
        Ok::<SinkResponse, Fault>(response)
    };
    let response = sending.await;
    metrics.request_sent(sink, response.as_ref().err(), clock.now().since(created));
    let result = RequestResult {
        request_name: request.name.clone(),
        sink,
        is_declarative: false,
        error: response.as_ref().err().cloned(),
        query_objects: response.unwrap_or_default().query_objects,
        created,
        finished: Some(clock.now()),
        http_response: None,
    };
    (step, result)
}
