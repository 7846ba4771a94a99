//! Keeps each Configurator running.
//!
//! A [`supervisor`] watches the Configurators and starts a [`reconciler`] for each. The reconciler loads the module, keeps one
//! [worker](crate::worker) running, and writes the status through its [`status_reporter`].

pub(crate) mod kinds;
mod overrides;
pub mod reconciler;
pub mod status;
mod status_fields;
pub mod status_reporter;
pub mod supervisor;
