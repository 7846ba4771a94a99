//! Cleans up after deleted objects, Configurators and namespaces.

pub mod finalizer;
pub mod holders;
pub(crate) mod partitions;
pub(crate) mod sweep;
