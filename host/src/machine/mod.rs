//! The stored states, the Commands and the events of phase machines and flows.
//!
//! A *turn* is one period in which the host executes a machine's actions, until the machine has to wait or is done. An *entry* is one
//! invocation of a handler by a machine, including all attempts.
//!
//! A machine stores its state before any action that depends on it. The write succeeds only if the stored version is still the one that the
//! machine read. The host refuses a state with an invalid seal, or one that is older than the recorded revision.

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
