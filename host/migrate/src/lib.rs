//! Converts the stored data and the files of format 1, which release 0.0.1 wrote. Only the program uses this crate, and a host converts
//! nothing that it finds in the API.

mod documents;
mod migration;
mod rules;
mod scenarios;

pub use self::documents::{UpgradeError, upgrade_manifests};
pub use self::migration::{Findings, Migration, has_old_scope};
pub use self::rules::upgrade_capabilities;
pub use self::scenarios::upgrade_scenario;
