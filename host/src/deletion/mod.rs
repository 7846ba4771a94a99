//! Cleans up after deleted objects, Configurators and namespaces.

pub mod finalizer;
pub mod holders;
mod ledger_succession;
pub(crate) mod partitions;
mod retained;
pub(crate) mod sweep;
