//! Opens and runs what a user of commit 18dd30a has.

mod cluster;
mod conversion;
mod files;
mod folder;
mod interface;
mod modules;
mod projects;
mod work;
