//! Watches objects and drives their runs.
//!
//! A [`supervisor`] watches the Configurators and starts a reconciler ([`reconciler`]) for each. The reconciler loads the module, keeps one
//! [`worker`] running, and writes the status through its status reporter ([`status_reporter`]). The worker watches the objects and takes
//! the next object from the queue of `configurator-core`. The [`driver`] takes each run through its phases. In a machine, a run is a turn
//! of one object's machine. `machine_run` executes the machine's actions and uses the driver for each handler entry.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done. An *entry* is one
//! invocation of a handler by a machine, including all attempts.

mod awaited;
pub mod canary;
mod cleanup;
pub(crate) mod commands;
pub mod driver;
pub mod finalizer;
mod handler_status;
pub mod holders;
pub(crate) mod host_context;
mod inbox;
mod kinds;
mod leftovers;
mod machine_run;
mod mailbox;
pub(crate) mod namespace_changes;
pub(crate) mod namespaces;
mod notices;
mod object_status;
pub(crate) mod object_watches;
mod own_fields;
pub(crate) mod parameters;
pub mod parking;
pub(crate) mod partitions;
pub mod pending;
pub mod permissions;
mod pinned_modules;
pub(crate) mod policies;
mod progress;
pub(crate) mod quota_usage;
pub(crate) mod rbac_changes;
pub mod reconciler;
mod related;
pub mod report;
pub(crate) mod requesters;
pub mod rollout;
mod round_robin;
pub(crate) mod run_rates;
mod slots;
pub(crate) mod state_records;
mod state_schema;
pub(crate) mod state_store;
pub mod status;
pub mod status_reporter;
pub mod supervisor;
mod sweep;
pub mod worker;

pub(crate) use self::machine_run::missing_handler;
pub use self::state_store::{config_map_name, read_unverified};
