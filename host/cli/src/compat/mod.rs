//! Accepts what users wrote or stored for release 0.0.1.

pub(crate) mod files;
pub(crate) mod settings;
