#![doc = include_str!("../README.md")]

pub use configurator_cluster::{self as cluster, objects};
pub use configurator_modules as modules;
#[cfg(any(feature = "http", feature = "oci"))]
pub use configurator_network as network;
pub use configurator_resource as resource;
pub use configurator_sinks as sinks;
pub use configurator_tasks::{self as tasks, clock};

pub mod compat;
pub mod configurator;
pub mod declaration;
pub mod deletion;
pub mod host;
pub mod machine;
pub mod preview;
pub mod recording;
pub mod reseal;
#[doc(hidden)]
pub mod restore;
pub mod rollout;
pub mod run;
pub mod shards;
#[doc(hidden)]
pub mod store_restore;
pub mod tenancy;
pub mod testplane;
pub mod webhooks;
pub mod worker;

mod cache;
mod effects;
mod first_readiness;
mod host_context;
mod parameters;
mod planner;
mod records;
mod sets;
mod telemetry;
mod watching;

// Each of these modules has one public path, here. Code in this crate imports it from its folder.
pub use self::effects::{call_mode, declarative, executor, parking, suspect_requests};
pub use self::records::{ledger, seal};
pub use self::telemetry::{events, metrics, observer, redaction, report};

#[doc(hidden)]
pub use self::cache::unchanged;
#[doc(hidden)]
pub use self::run::object_status::released::end_conditions;
#[doc(hidden)]
pub use self::telemetry::cause::of_step as cause_of_step;
#[doc(hidden)]
pub use self::watching::informers::list_and_watch;

/// Finds and loads manifest files.
pub mod manifest_files {
    pub use crate::declaration::manifest_files::*;
    #[doc(hidden)]
    pub use crate::declaration::source_files::inline_source_files;
}

/// The RBAC permissions that a host and its Configurators need.
pub mod permissions {
    pub use crate::declaration::permissions::*;
}

/// The Configurators that a host runs.
pub mod scope {
    pub use crate::declaration::scope::*;
}

/// Simulated workloads for the embedded API.
pub mod workloads {
    pub use crate::testplane::workloads::*;
}

#[deprecated(
    note = "import from `configurator`, `deletion`, `machine`, `run`, `tenancy` or the root"
)]
pub mod controller;

/// The earlier path of [`modules`].
#[deprecated(note = "use `modules`")]
pub mod module_source {
    pub use configurator_modules::*;
}
