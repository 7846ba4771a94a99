//! Opens and runs what a user of commit 68d71fbf has.

pub mod data;
pub mod embedding;
mod files;
pub mod fixture;
pub mod interface;
mod projects;
mod sdks;
pub mod servers;
mod upgrade;
