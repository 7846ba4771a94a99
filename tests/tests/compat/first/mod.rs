//! Migrates the data and the files of release 0.0.1.

mod cluster;
mod conversion;
mod files;
mod folder;
mod work;
