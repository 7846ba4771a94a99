//! Opens and runs what a user of commit 68d71fbf has.

mod data;
mod embedding;
mod files;
pub mod fixture;
mod interface;
mod projects;
mod sdks;
mod servers;
mod upgrade;
