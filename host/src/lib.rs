#![doc = include_str!("../README.md")]

pub use configurator_cluster::{self as cluster, objects};
pub use configurator_modules as modules;
#[cfg(any(feature = "http", feature = "oci"))]
pub use configurator_network as network;
pub use configurator_resource as resource;
pub use configurator_sinks as sinks;
pub use configurator_tasks::{self as tasks, clock};

#[doc(hidden)]
pub use self::cause::of_step as cause_of_step;
#[doc(hidden)]
pub use self::informers::list_and_watch;

pub mod declaration;
pub mod host;
pub mod permissions;
pub mod scope;

mod cache;
pub mod call_mode;
mod call_report;
mod cause;
pub mod configurator;
pub mod declarative;
pub mod deletion;
mod dry_run;
mod endpoints;
pub mod executor;
mod first_readiness;
mod host_context;
mod idempotency;
mod identity;
mod informers;
mod key_monitor;
pub mod ledger;
pub mod machine;
mod mailbox;
mod parameters;
pub mod parking;
mod partitions;
pub mod preview;
mod random_keys;
mod readiness;
pub mod recording;
pub mod redaction;
pub mod report;
pub mod reseal;
pub mod restore;
pub mod rollout;
pub mod run;
pub mod seal;
mod sets;
pub mod shards;
mod source_code;
mod status_fields;
pub mod store_restore;
mod store_watches;
pub mod tenancy;
mod tick_records;
#[doc(hidden)]
pub mod unchanged;
pub mod webhooks;
pub mod worker;

pub mod compat;
pub mod events;
pub mod manifest_files;
pub mod metrics;
pub mod observer;
mod open_call;
mod own_writes;
pub mod suspect_requests;
pub mod testplane;
mod watched;
pub mod workloads;

#[deprecated(
    note = "import from `configurator`, `deletion`, `machine`, `run`, `tenancy` or the root"
)]
pub mod controller;

/// The earlier path of [`modules`].
#[deprecated(note = "use `modules`")]
pub mod module_source {
    pub use configurator_modules::*;
}
