//! Converts what users wrote or stored for commit 18dd30a. A host converts no resource that it finds in the API.

#[cfg(feature = "test-support")]
mod documents;
mod keepers;
#[cfg(feature = "test-support")]
pub mod migration;
pub(crate) mod recordings;
mod rules;

#[cfg(feature = "test-support")]
pub use self::documents::{UpgradeError, is_old_configurator, upgrade_all, upgrade_manifests};
pub use self::rules::upgrade_capabilities;
