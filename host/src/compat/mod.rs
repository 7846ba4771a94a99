//! Converts what users wrote or stored for release 0.0.1. A host converts no resource that it finds in the API.

mod documents;
mod keepers;
pub mod migration;
pub(crate) mod recordings;
mod rules;

pub use self::documents::{UpgradeError, is_old_configurator, upgrade_all, upgrade_manifests};
pub use self::rules::upgrade_capabilities;
