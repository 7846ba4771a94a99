//! Declarative requests, which the host sends without waiting for the result.
//!
//! A *target* is the resource that a request changes. The newest request for a target supersedes an older one that has not succeeded yet. A
//! newer request never interrupts an attempt in flight, because the two could arrive in the wrong order.

mod reports;
pub(crate) mod status;
mod targets;

use std::sync::Arc;

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::backoff::{RetryPolicy, mix};
use configurator_core::effect::{self, Repetition};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers;
use configurator_core::plan::Failure;
use configurator_core::request::{ObjectRef, Operation, SinkName};
use configurator_core::result::SinkResponse;
use configurator_core::retry::{self, Attempts, Decision};
use configurator_core::service_account::ServiceAccount;
use configurator_sinks::exchange::Exchange;
use configurator_sinks::response_budget::ResponseBudget;
use configurator_sinks::{Scope, Sinks};
use configurator_tasks::clock::SharedClock;
use configurator_tasks::{TaskKind, Tasks};
use parking_lot::{Mutex, MutexGuard};

use self::reports::{Delay, Dropped};
use self::targets::{Target, Targets};
use crate::effects::endpoints::pacing::{Admission, Pacer, Sender};
use crate::shards::RequiredShards;
use crate::telemetry::events::{HostEvent, Publisher, RunPublisher, Subject};
use crate::telemetry::metrics::Metrics;
use crate::telemetry::redaction::Redactor;

/// The maximum number of targets with a request in progress.
pub const MAX_TARGETS: usize = 10_000;
/// The maximum number of targets with a request in progress for the Configurators of one namespace.
pub const MAX_TARGETS_PER_NAMESPACE: usize = 1_000;

/// A request that the host sends without waiting for the result.
#[derive(Clone)]
pub struct DeclarativeJob {
    /// The operation to execute.
    pub operation: AuthorizedOperation,
    /// The context of the request, including its Configurator.
    pub scope: Scope,
    /// The request's name.
    pub request_name: String,
    /// The object on whose behalf the host sends the request.
    pub owner: Option<Subject>,
    /// The retry policy.
    pub retry: RetryPolicy,
    /// Redacts the secrets of the run that created the request.
    pub redactor: Arc<Redactor>,
    /// The shards that the host must hold to send the request, if sharding is enabled.
    pub(crate) required_shards: Option<RequiredShards>,
    /// True if the request cleans up after its object. It then gets an attempt even if the object is gone.
    pub(crate) is_cleanup: bool,
    /// The fault of a first attempt that the run has made itself.
    pub(crate) first_fault: Option<Fault>,
}

impl DeclarativeJob {
    fn owner_key(&self) -> Option<(ObjectRef, String)> {
        let owner = self.owner.as_ref()?;
        Some((self.scope.configurator.clone(), owner.uid.clone()))
    }
}

/// Sends declarative requests.
#[derive(Clone)]
pub struct DeclarativeRequests {
    inner: Arc<Inner>,
}

struct Inner {
    responses: ResponseBudget,
    sinks: Sinks,
    clock: SharedClock,
    tasks: Tasks,
    publisher: RunPublisher,
    metrics: Arc<Metrics>,
    targets: Mutex<Targets>,
    pacer: Pacer,
}

impl DeclarativeRequests {
    /// Creates a sender with no requests in progress.
    #[must_use]
    pub fn new(
        sinks: Sinks,
        clock: SharedClock,
        tasks: Tasks,
        publisher: Publisher,
        metrics: Arc<Metrics>,
        responses: ResponseBudget,
    ) -> Self {
        let targets = Mutex::default();
        Self {
            inner: Arc::new(Inner {
                responses,
                sinks,
                clock,
                tasks,
                publisher: publisher.for_runs().clone(),
                metrics,
                targets,
                pacer: Pacer::default(),
            }),
        }
    }

    /// Sends the request as soon as any attempt in flight for its target has ended.
    ///
    /// # Errors
    /// Fails if [`MAX_TARGETS`] targets already have a request in progress, or the namespace has reached [`MAX_TARGETS_PER_NAMESPACE`].
    pub fn submit(&self, job: DeclarativeJob) -> Result<(), Fault> {
        let name = target_of(&job);
        let mut targets = self.targets();
        if let Some(target) = targets.get_mut(&name) {
            target.supersede(job);
            return Ok(());
        }
        let target = Target {
            namespace: job.scope.configurator.namespace.clone(),
            owner: job.owner_key(),
            is_cleanup: job.is_cleanup,
            ..Target::default()
        };
        targets.insert(name.clone(), target).map_err(|limit| {
            self.inner.metrics.declarative_refused();
            Fault::new(
                FaultKind::ResourceMutation,
                format!("{limit} declarative requests are pending, so the host refused this one"),
            )
        })?;
        drop(targets);
        let this = self.clone();
        self.inner.tasks.spawn(
            TaskKind::Declarative,
            async move { this.drive(name, job).await },
        );
        Ok(())
    }

    /// Cancels a Configurator's pending requests for an object that was deleted or no longer matches.
    pub fn cancel(&self, configurator: &ObjectRef, uid: &str) {
        let unsent = self.targets().cancel(configurator, uid);
        for job in unsent {
            self.report_drop(&job, Dropped::ObjectGone, None);
        }
    }

    /// Cancels the requests from before an object's cleanup, and waits for their attempts in flight, so that none undoes the cleanup.
    pub(crate) async fn end_stale(&self, configurator: &ObjectRef, uid: &str) {
        let stale: Vec<_> = self
            .targets()
            .of_object(configurator, uid)
            .filter(|target| !target.is_cleanup)
            .map(|target| (target.cancel(), target.ended.clone()))
            .collect();
        for job in stale.iter().filter_map(|(unsent, _)| unsent.as_ref()) {
            self.report_drop(job, Dropped::ObjectGone, None);
        }
        for (_, ended) in stale {
            ended.cancelled().await;
        }
    }

    /// Returns the pacer, which the requests of runs share with declarative ones.
    pub(crate) fn pacer(&self) -> &Pacer {
        &self.inner.pacer
    }

    fn targets(&self) -> MutexGuard<'_, Targets> {
        self.inner.targets.lock()
    }

    async fn drive(&self, name: String, mut job: DeclarativeJob) {
        let Some(changed) = self
            .targets()
            .get_mut(&name)
            .map(|target| target.changed.clone())
        else {
            return;
        };
        let mut attempts = Attempts::default();
        let mut delay = Delay::default();
        loop {
            let Some(response) = self.attempt(&name, &mut job).await else {
                let mut targets = self.targets();
                let Some(next) = targets.get_mut(&name).and_then(Target::take_next) else {
                    let reason = match targets.get_mut(&name) {
                        Some(target) if target.is_canceled => Dropped::ObjectGone,
                        _ => Dropped::Handover,
                    };
                    targets.remove(&name);
                    drop(targets);
                    return self.report_drop(&job, reason, None);
                };
                job = next;
                attempts = Attempts::default();
                continue;
            };
            if response.is_ok() {
                delay = Delay::default();
            }
            if let Some(next) = self.take_next(&name) {
                job = next;
                attempts = Attempts::default();
                continue;
            }
            let wait = match &response {
                Ok(()) => None,
                Err(fault) => {
                    let jitter = name
                        .bytes()
                        .fold(u64::from(attempts.failures) + 1, |seed, byte| {
                            mix(seed ^ u64::from(byte))
                        });
                    let failure = Failure::of_request(&job.request_name, fault.clone());
                    let verdict = retry::decide(failure, attempts, &job.retry, jitter);
                    attempts = verdict.attempts;
                    match verdict.decision {
                        Decision::Resend { after } | Decision::Restart { after } => Some(after),
                        Decision::Park { after } => {
                            self.report_delay(&job, fault, after, &mut delay);
                            Some(after)
                        }
                        Decision::Fail => {
                            self.report_failure(&job, fault, attempts.failures);
                            None
                        }
                    }
                }
            };
            if let Some(wait) = wait {
                tokio::select! {
                    biased;
                    () = self.inner.tasks.drain_token().cancelled() => {}
                    () = changed.notified() => {}
                    () = self.inner.clock.sleep(wait) => {}
                }
            }
            let is_stopping = wait.is_some() && self.inner.tasks.drain_token().is_cancelled();
            let mut targets = self.targets();
            let Some(target) = targets.get_mut(&name) else {
                return;
            };
            match target.take_next() {
                Some(next) => {
                    job = next;
                    attempts = Attempts::default();
                }
                None if wait.is_none() || target.is_canceled || is_stopping => {
                    let reason = match target.is_canceled {
                        true => Dropped::ObjectGone,
                        false => Dropped::Shutdown,
                    };
                    targets.remove(&name);
                    drop(targets);
                    if wait.is_some() {
                        self.report_drop(&job, reason, response.as_ref().err());
                    }
                    return;
                }
                None => {}
            }
        }
    }

    /// Returns the outcome of the next attempt, or `None` if the object is gone or another host now handles it.
    async fn attempt(&self, name: &str, job: &mut DeclarativeJob) -> Option<Result<(), Fault>> {
        if let Some(fault) = job.first_fault.take() {
            return Some(Err(fault));
        }
        let started_at = self.inner.clock.now();
        let response = self.send_in_turn(name, job).await?;
        let now = self.inner.clock.now();
        self.inner.metrics.request_sent(
            job.operation.sink(),
            response.as_ref().err(),
            now.since(started_at),
        );
        Some(response.and_then(|response| status::check(job.operation.operation(), &response, now)))
    }

    /// Makes one attempt when the endpoint, if any, admits it. Returns `None` also if the request is canceled meanwhile.
    async fn send_in_turn(
        &self,
        name: &str,
        job: &DeclarativeJob,
    ) -> Option<Result<SinkResponse, Fault>> {
        let is_canceled = || {
            self.targets()
                .get_mut(name)
                .is_none_or(|target| target.is_canceled)
        };
        let was_canceled = is_canceled();
        let admission = Admission::default();
        if let Err(fault) = self
            .pacer()
            .admit(&job.operation, Sender::Repeating(&admission))
            .await
        {
            return Some(Err(fault));
        }
        if job.operation.endpoint().is_some() && !was_canceled && is_canceled() {
            return None;
        }
        let result = self.send(job).await?;
        if let Ok(response) = &result {
            self.pacer()
                .record(&job.operation, response, &*self.inner.clock, &job.retry);
        }
        Some(result)
    }

    /// Makes one attempt. Returns `None` if this host no longer handles the object.
    async fn send(&self, job: &DeclarativeJob) -> Option<Result<SinkResponse, Fault>> {
        let sink = self.inner.sinks.get(job.operation.sink());
        let responses = self.inner.responses.run();
        let reservation = match responses.start_response().await {
            Ok(reservation) => reservation,
            Err(fault) => return Some(Err(fault)),
        };
        let mut scope = job.scope.clone();
        scope.reservation = reservation;
        let endpoint = job.operation.endpoint().map(|call| &*call.endpoint);
        let repetition = Repetition::of(job.operation.operation(), endpoint);
        let is_write =
            job.operation.sink() == SinkName::Http && repetition != Some(Repetition::Free);
        scope.exchange = Exchange::observed();
        let response = match &job.required_shards {
            None => Some(sink.execute(&job.operation, &scope).await),
            Some(required_shards) => {
                let permit = required_shards.acquire()?;
                let sending = async {
                    permit.admit(&mut scope).await;
                    if is_write {
                        scope.timeout = job.scope.timeout;
                    }
                    sink.execute(&job.operation, &scope).await
                };
                tokio::select! {
                    biased;
                    () = permit.lost() => None,
                    response = sending => Some(response),
                    () = permit.overdue(), if is_write => None,
                }
            }
        };
        let has_left = scope.exchange.facts().has_left;
        let is_lost = match &response {
            Some(result) => {
                let result = result.as_ref().map(|answer| answer.http_response.as_ref());
                effect::is_lost(result, has_left)
            }
            None => has_left.unwrap_or(true),
        };
        if is_write
            && repetition != Some(Repetition::Keyed)
            && is_lost
            && let Some(owner) = job.owner.clone()
        {
            let message = format!(
                "the request {:?} ({}) has no definite response, and may have taken effect",
                job.request_name, job.operation
            );
            let event = HostEvent::warning(owner, "OutcomeUnknown", message);
            (self.inner.publisher).emit(job.redactor.pass(event).map(HostEvent::distinct));
        }
        let is_final = is_lost && repetition == Some(Repetition::Never);
        response.map(|result| result.map_err(|fault| without_resend(fault, is_final)))
    }

    fn take_next(&self, name: &str) -> Option<DeclarativeJob> {
        self.targets().get_mut(name)?.take_next()
    }
}

/// Makes the fault of a write final if that write may have taken effect, and must not be repeated.
pub(super) fn without_resend(mut fault: Fault, is_final: bool) -> Fault {
    if is_final {
        fault.kind = FaultKind::OutcomeUnknown;
    }
    fault
}

/// Returns a key for the resource that a request changes. The key includes the partition, ServiceAccount or Configurator, depending
/// on the sink, so one team's request never supersedes another team's.
fn target_of(job: &DeclarativeJob) -> String {
    let operation = job.operation.operation();
    let prefix = job.scope.partition.prefix();
    let partition = format!("{prefix} {}", operation.partition().unwrap_or_default());
    match operation {
        Operation::Kubernetes(request) => format!(
            "kubernetes {} {}/{} {}/{} {}",
            job.scope
                .service_account
                .as_ref()
                .map(ServiceAccount::user)
                .unwrap_or_default(),
            request.group,
            request.plural,
            request.namespace,
            request.name,
            request.subresource.as_deref().unwrap_or_default()
        ),
        Operation::Config(request) => {
            let keys: Vec<String> = request
                .operations
                .iter()
                .filter_map(|operation| layers::key_of(operation, job.operation.namespace()).ok())
                .collect();
            format!("configstore {partition} {}", keys.join(" "))
        }
        Operation::Secret(request) => format!("secretstore {partition} {}", request.name),
        Operation::Http(request) => {
            let owner = job
                .owner
                .as_ref()
                .map(|owner| owner.uid.as_str())
                .unwrap_or_default();
            format!(
                "http {} {} {} {owner} {}",
                job.scope.configurator, request.method, request.url, job.request_name
            )
        }
        // The core refuses a declarative exec.
        Operation::Exec(request) => format!("{} {request}", job.scope.configurator),
        Operation::Extension(request) => format!(
            "extension {} {} {}",
            job.scope.configurator, request.extension, request.target
        ),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use configurator_core::authorization::{Caller, authorize};
    use configurator_core::capability::Capabilities;
    use configurator_core::ceiling::Ceiling;
    use configurator_core::partition::Partition;
    use configurator_core::request::{
        ConfigBasic, ConfigOperation, ConfigRequest, ConfigVerb, HttpRequest, KubernetesRequest,
        KubernetesVerb, SecretRequest, SecretVerb,
    };
    use futures::FutureExt as _;

    use super::*;

    fn job(operation: &Operation, namespace: Option<&str>) -> DeclarativeJob {
        let (everything, unlimited) = (Capabilities::everything(), Ceiling::unlimited());
        let operation = authorize(operation, Caller::default(), &everything, &unlimited);
        let partition = namespace.map(|name| Partition::of_namespace(name, "uid"));
        let account = namespace.map(|namespace| ServiceAccount {
            namespace: namespace.to_owned(),
            name: "default".to_owned(),
        });
        DeclarativeJob {
            operation: operation.unwrap(),
            scope: Scope {
                configurator: ObjectRef {
                    namespace: namespace.unwrap_or_default().into(),
                    name: "name".into(),
                },
                partition: partition.unwrap_or_default(),
                service_account: account,
                ..Scope::default()
            },
            request_name: "request".to_owned(),
            owner: None,
            retry: RetryPolicy::default(),
            redactor: Arc::default(),
            required_shards: None,
            is_cleanup: false,
            first_fault: None,
        }
    }

    #[test]
    fn a_superseding_request_does_not_end_its_own_backoff() {
        let operation = Operation::Kubernetes(KubernetesRequest {
            namespace: "shop".into(),
            name: "name".into(),
            ..KubernetesRequest::new(KubernetesVerb::Delete, "", "v1", "configmaps")
        });
        let mut target = Target::default();
        target.supersede(job(&operation, None));
        assert!(target.take_next().is_some());
        assert_eq!(target.changed.notified().now_or_never(), None);
    }

    /// The targets must differ, because one team's request would otherwise supersede another team's.
    #[test]
    fn requests_of_different_teams_have_different_targets() {
        let put = ConfigOperation::Basic(ConfigBasic {
            verb: ConfigVerb::Update,
            key: "key".into(),
            value: Some("1".into()),
        });
        let operations = [
            Operation::Http(HttpRequest {
                method: "POST".into(),
                url: "https://example.com/".into(),
                headers: Vec::new(),
                body: None,
            }),
            Operation::Config(ConfigRequest {
                is_transaction: false,
                operations: vec![put],
                partition: None,
            }),
            Operation::Secret(SecretRequest {
                name: "name".into(),
                verb: SecretVerb::Create,
                value: None,
                version: None,
                partition: None,
            }),
            Operation::Kubernetes(KubernetesRequest {
                namespace: "shop".into(),
                name: "name".into(),
                ..KubernetesRequest::new(KubernetesVerb::Delete, "", "v1", "configmaps")
            }),
        ];
        for operation in &operations {
            let target = |namespace| target_of(&job(operation, namespace));
            let targets = BTreeSet::from([None, Some("team-a"), Some("team-b")].map(target));
            assert_eq!(targets.len(), 3, "{targets:?}");
            assert_eq!(target(Some("team-a")), target(Some("team-a")));
        }
    }
}
