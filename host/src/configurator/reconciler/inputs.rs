//! Detects the changes that do not raise a Configurator's generation: those of flows, parameters, source code and annotations.

use std::sync::Arc;

use configurator_core::time::Timestamp;
use configurator_resource as resource;
use configurator_tasks::if_some;
use futures::future::BoxFuture;
use kube::ResourceExt as _;
use tokio::sync::watch;

use super::diagnosis::Diagnosis;
use super::events::ReconcilerEvent;
use super::{RESEND_ANNOTATION, RETRY_ANNOTATION, Reconciler};
use crate::declaration::{self, FlowSet};
use crate::host_context::HostContext;
use crate::parameters::ParameterSources;
use crate::rollout::canary::{ROLLBACK_ANNOTATION, ROLLBACK_REVISION_ANNOTATION};
use crate::watching::mailbox::take_output;
use crate::webhooks::registration::Registration;

pub(super) struct Inputs {
    flows: watch::Receiver<Option<Arc<FlowSet>>>,
    /// The change count of the flows at the last check.
    flow_changes: u64,
    parameters: Option<ParameterSources>,
    /// A future that ends when the source code in a ConfigMap changes.
    pub(super) edited: Option<BoxFuture<'static, ()>>,
    /// `None` unless the Configurator serves webhooks to a cluster.
    pub(super) registration: Option<watch::Receiver<Registration>>,
    /// The time at which the failure of a webhook handler leaves the status.
    pub(super) webhook_failure_end: Option<Timestamp>,
    pub(super) diagnosis: Diagnosis,
    last_retry_request: Option<String>,
    last_resend_request: Option<String>,
    /// The digest and the revision of the last requested rollback.
    requested_rollback: Option<(String, Option<String>)>,
}

impl Inputs {
    pub(super) fn new(host: &HostContext) -> Self {
        Self {
            flows: host.flows.subscribe(),
            flow_changes: 0,
            parameters: None,
            edited: None,
            registration: None,
            webhook_failure_end: None,
            diagnosis: Diagnosis::new(host),
            last_retry_request: None,
            last_resend_request: None,
            requested_rollback: None,
        }
    }

    pub(super) fn follow_parameters(&mut self, parameters: Option<ParameterSources>) {
        self.parameters = parameters;
    }

    pub(super) async fn next(&mut self) -> ReconcilerEvent {
        tokio::select! {
            biased;
            Ok(()) = self.flows.changed() => ReconcilerEvent::Flows,
            () = if_some(self.parameters.as_mut().map(ParameterSources::changed)) => ReconcilerEvent::Parameters,
            () = take_output(&mut self.edited) => ReconcilerEvent::SourceCode,
            Ok(()) = if_some(self.registration.as_mut().map(|changes| Box::pin(changes.changed()))) => ReconcilerEvent::Registration,
            () = self.diagnosis.changed() => ReconcilerEvent::Diagnosis,
        }
    }
}

impl Reconciler {
    pub(super) fn mark_inputs_seen(&mut self, resource: &resource::Configurator) {
        self.inputs.flows.mark_unchanged();
        self.take_flow_change(resource);
        self.inputs.last_retry_request = resource.annotations().get(RETRY_ANNOTATION).cloned();
        self.inputs.last_resend_request = resource.annotations().get(RESEND_ANNOTATION).cloned();
        self.take_rollback_request(resource);
    }

    /// Returns the Flow and ClusterFlow resources.
    pub(super) fn shared_flows(&self) -> Arc<FlowSet> {
        self.inputs.flows.borrow().clone().unwrap_or_default()
    }

    /// Returns whether the flows available to the Configurator have changed since the last call.
    pub(super) fn take_flow_change(&mut self, resource: &resource::Configurator) -> bool {
        let changes = self.shared_flows().changes(&resource.key().namespace);
        std::mem::replace(&mut self.inputs.flow_changes, changes) != changes
    }

    /// Returns whether a change of flows requires a reload. That is the case if the current flows yield a different machine than the
    /// running one, or if a pending load or a refusal may be based on outdated flows.
    pub(super) fn needs_reload_for_flows(&self, resource: &resource::Configurator) -> bool {
        if resource.spec.machine.is_none() || resource.metadata.deletion_timestamp.is_some() {
            return false;
        }
        if !self.loads.is_idle() || self.observed.refusal.is_some() {
            return true;
        }
        let current = declaration::check(resource, &self.shared_flows());
        let running = self
            .worker
            .as_ref()
            .map(|worker| &worker.configurator.machine);
        match (current, running) {
            (Ok(current), Some(running)) => current.machine != *running,
            _ => true,
        }
    }

    /// Retries permanently failed objects if the retry annotation has a new value.
    pub(super) fn retry(&mut self, resource: &resource::Configurator) {
        self.resend(resource);
        let requested = resource.annotations().get(RETRY_ANNOTATION).cloned();
        if requested == self.inputs.last_retry_request || requested.is_none() {
            return;
        }
        self.inputs.last_retry_request = requested;
        if let Some(worker) = &self.worker {
            worker.retry_on_request(self.host.clock.now());
        }
        self.repeat_rehearsal();
    }

    /// Passes a new value of the annotation for a resend to the worker.
    fn resend(&mut self, resource: &resource::Configurator) {
        let requested = resource.annotations().get(RESEND_ANNOTATION);
        let Some(text) =
            requested.filter(|text| Some(*text) != self.inputs.last_resend_request.as_ref())
        else {
            return;
        };
        self.inputs.last_resend_request = Some(text.clone());
        match (serde_json::from_str(text), &self.worker) {
            (Ok(resend), Some(worker)) => worker.resend(resend),
            (Ok(_), None) => {}
            (Err(error), _) => {
                tracing::warn!(configurator = %resource.key(), %error, "the annotation {RESEND_ANNOTATION} is invalid; set it with `configurator retry --resend`");
            }
        }
    }

    /// Returns whether a user has just requested a rollback, which applies to all objects at once. The requested module may already be
    /// pinned and running as the canary.
    pub(super) fn take_rollback_request(&mut self, resource: &resource::Configurator) -> bool {
        let annotation = |name| resource.annotations().get(name).cloned();
        let requested = annotation(ROLLBACK_ANNOTATION)
            .map(|digest| (digest, annotation(ROLLBACK_REVISION_ANNOTATION)));
        let is_new = requested.is_some() && requested != self.inputs.requested_rollback;
        self.inputs.requested_rollback = requested;
        is_new && resource.metadata.deletion_timestamp.is_none()
    }
}
