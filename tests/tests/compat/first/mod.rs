//! Opens and runs what a user of release 0.0.1 has.

mod cluster;
mod conversion;
mod files;
mod folder;
mod interface;
mod modules;
mod projects;
mod work;
