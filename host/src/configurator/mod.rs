//! Keeps each Configurator running.
//!
//! A [`supervisor`] watches the Configurators and starts a [`reconciler`] for each. The reconciler loads the module, keeps one
//! [worker](crate::worker) running, and writes the status through its [`status_reporter`].
//!
//! The supervisor handles events synchronously. A request is a future, whose result is another event. A reconciler waits only where the
//! order matters: when it stops a worker, or adds, checks or removes finalizers.

pub(crate) mod kinds;
mod overrides;
pub mod reconciler;
pub mod status;
mod status_fields;
pub mod status_reporter;
pub mod supervisor;
