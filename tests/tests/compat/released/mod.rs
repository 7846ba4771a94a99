//! Opens the data of the releases since 0.1.0, and runs the programs of the latest one.

mod cluster_store;
pub mod data;
mod embedding;
mod files;
pub mod fixture;
mod interface;
mod interpreted;
mod operators;
mod projects;
mod sdks;
pub mod servers;
mod sharded;
mod upgrade;
