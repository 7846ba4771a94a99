//! The stored states, the Commands and the events of phase machines and flows.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done. An *entry* is one
//! invocation of a handler by a machine, including all attempts.

pub(crate) mod awaited;
pub(crate) mod commands;
pub(crate) mod handler_status;
pub(crate) mod inbox;
pub(crate) mod notices;
pub mod pending;
pub(crate) mod state_records;
pub(crate) mod state_schema;
pub(crate) mod state_store;

pub use self::state_store::{config_map_name, read_unverified};
