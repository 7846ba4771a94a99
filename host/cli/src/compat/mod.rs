//! Accepts what users wrote or stored for commit 18dd30a.

pub(crate) mod files;
pub(crate) mod folder;
pub(crate) mod migrate;
pub(crate) mod settings;
