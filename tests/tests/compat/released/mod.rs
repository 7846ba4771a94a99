//! Opens and runs what a user of a release since 0.1.0 has.

mod cluster_store;
pub mod data;
pub mod embedding;
mod files;
pub mod fixture;
pub mod interface;
mod interpreted;
mod operators;
mod projects;
mod sdks;
pub mod servers;
mod upgrade;
