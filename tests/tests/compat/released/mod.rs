//! Opens and runs what a user of commit 68d71fbf has.

pub mod data;
mod embedding;
mod files;
pub mod fixture;
mod interface;
mod projects;
mod sdks;
pub mod servers;
mod upgrade;
