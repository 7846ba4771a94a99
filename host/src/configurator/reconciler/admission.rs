//! Follows the rules under which a namespace lets a Configurator run: its policies, roles and quotas.

use std::sync::Arc;

use configurator_resource as resource;

use super::Reconciler;
use super::events::ReconcilerEvent;
use crate::host_context::HostContext;
use crate::tenancy::policies::{NamespacePolicy, PolicyChanges};
use crate::watching::informers::namespace_changes::NamespaceReceiver;

pub(super) struct Admission {
    /// The namespace policy at the last load.
    policy: Arc<NamespacePolicy>,
    /// True if, at the last check, older Configurators had used up the Configurator quota.
    is_over_quota: bool,
    rbac: NamespaceReceiver,
    /// `None` for a ClusterConfigurator.
    changes: Option<Changes>,
}

struct Changes {
    policies: PolicyChanges,
    usage: NamespaceReceiver,
}

impl Admission {
    pub(super) fn new(host: &HostContext, namespace: &str) -> Self {
        Self {
            changes: (!namespace.is_empty()).then(|| Changes {
                policies: host.tenancy.policies.changes(),
                usage: host.tenancy.quota_usage.subscribe(namespace),
            }),
            policy: host.tenancy.policies.of(namespace),
            is_over_quota: false,
            rbac: host.tenancy.rbac_changes.subscribe(namespace),
        }
    }

    pub(super) fn policy(&self) -> &Arc<NamespacePolicy> {
        &self.policy
    }

    /// Adopts the current policy and quota usage.
    pub(super) fn refresh(&mut self, host: &HostContext, resource: &resource::Configurator) {
        self.policy = host.tenancy.policies.of(&resource.key().namespace);
        self.is_over_quota = self
            .policy
            .exceeds_configurators(&host.tenancy.quota_usage, resource);
    }

    pub(super) async fn next(&mut self) -> ReconcilerEvent {
        let Some(changes) = &mut self.changes else {
            self.rbac.changed().await;
            return ReconcilerEvent::Rbac;
        };
        tokio::select! {
            biased;
            () = changes.policies.next() => ReconcilerEvent::Policies,
            () = self.rbac.changed() => ReconcilerEvent::Rbac,
            () = changes.usage.changed() => ReconcilerEvent::Usage,
        }
    }
}

impl Reconciler {
    /// Loads the Configurator again if the quotas now allow or forbid it.
    pub(super) fn on_usage(&mut self) {
        let resource = self.desired.borrow().clone();
        let is_over = self
            .admission
            .policy
            .exceeds_configurators(&self.host.tenancy.quota_usage, &resource);
        if is_over || self.exceeds_object_quota(&resource) {
            self.grants.check_by(self.host.clock.now());
        }
        let is_deleted = resource.metadata.deletion_timestamp.is_some();
        if !is_deleted
            && (is_over != self.admission.is_over_quota || self.has_too_many_objects(&resource))
        {
            self.loads.reset_backoff();
            self.load(&resource);
        }
    }

    /// Returns whether the Configurator is running with more objects than the remaining quota allows. Returns false during a load, which
    /// checks the quota itself.
    fn has_too_many_objects(&self, resource: &resource::Configurator) -> bool {
        self.loads.is_idle() && self.exceeds_object_quota(resource)
    }

    pub(super) fn exceeds_object_quota(&self, resource: &resource::Configurator) -> bool {
        let remaining = self
            .admission
            .policy
            .remaining_objects(&self.host.tenancy.quota_usage, resource);
        self.worker.is_some() && remaining.is_some_and(|remaining| self.objects() > remaining)
    }

    /// Returns the number of the Configurator's objects on all hosts.
    pub(super) fn objects(&self) -> u64 {
        let local = self.observed.report.counts.objects as u64;
        let others = self.status_reporter.other_hosts();
        let others = others.iter().map(|other| other.counts.objects);
        others.fold(local, u64::saturating_add)
    }
}
