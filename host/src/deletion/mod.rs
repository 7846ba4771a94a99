//! Cleans up after deleted objects and Configurators.

pub(crate) mod cleanup;
pub mod finalizer;
pub mod holders;
pub(crate) mod leftovers;
pub(crate) mod sweep;
