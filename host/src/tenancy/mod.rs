//! Keeps each Configurator within its policies, quotas and permissions.

pub(crate) mod namespace_changes;
pub(crate) mod namespaces;
pub(crate) mod partitions;
pub mod permissions;
pub(crate) mod policies;
pub(crate) mod quota_usage;
pub(crate) mod rbac_changes;
pub(crate) mod requesters;
pub(crate) mod run_rates;
