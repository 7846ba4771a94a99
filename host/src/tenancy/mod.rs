//! Keeps each Configurator within its policies, quotas and permissions.

pub(crate) mod namespaces;
pub mod permissions;
pub(crate) mod policies;
pub(crate) mod quota_usage;
pub(crate) mod rbac_changes;
pub(crate) mod requesters;
pub(crate) mod run_rates;

use std::sync::Arc;

use tokio::sync::Semaphore;

use crate::watching::informers::namespace_changes::NamespaceChanges;

/// What a host knows about its tenants.
pub(crate) struct Tenancy {
    pub(crate) namespaces: namespaces::Namespaces,
    pub(crate) policies: policies::Policies,
    /// Changes of roles and their bindings.
    pub(crate) rbac_changes: NamespaceChanges,
    /// Limits concurrent permission reviews.
    pub(crate) reviews: Arc<Semaphore>,
    pub(crate) run_rates: run_rates::RunRates,
    pub(crate) quota_usage: quota_usage::QuotaUsage,
    pub(crate) requesters: Arc<requesters::Requesters>,
}
