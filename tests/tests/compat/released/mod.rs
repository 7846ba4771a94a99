//! Opens and runs what a user of commit 68d71fbf or 3c31281c has.

mod cluster_store;
pub mod data;
pub mod embedding;
mod files;
pub mod fixture;
pub mod interface;
mod operators;
mod projects;
mod sdks;
pub mod servers;
mod upgrade;
