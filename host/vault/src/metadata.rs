//! The metadata of a secret's version, which tells an expired version from a deleted one.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The custom metadata that raises the version of an imported secret, because Vault counts from 1.
const VERSION_OFFSET: &str = "configurator.dev/version-offset";

/// The metadata of one version. The default, with version 0, stands for a name of which Vault has no record.
#[derive(Default, Deserialize)]
pub(crate) struct Metadata {
    pub(crate) version: u64,
    #[serde(default)]
    pub(crate) destroyed: bool,
    #[serde(default)]
    created_time: String,
    #[serde(default)]
    deletion_time: String,
    custom_metadata: Option<BTreeMap<String, String>>,
}

impl Metadata {
    /// Returns the version that handlers see.
    pub(crate) fn secret_version(&self) -> u64 {
        let custom = self.custom_metadata.as_ref();
        let offset = custom.and_then(|custom| custom.get(VERSION_OFFSET)?.parse().ok());
        self.version.saturating_add(offset.unwrap_or(0))
    }

    /// Returns the custom metadata with which handlers see this version.
    pub(crate) fn raised_to(self, version: u64) -> BTreeMap<String, String> {
        let mut custom = self.custom_metadata.unwrap_or_default();
        custom.insert(
            VERSION_OFFSET.to_owned(),
            version.saturating_sub(self.version).to_string(),
        );
        custom
    }

    /// Returns whether `delete_version_after` has hidden this version or will hide it.
    ///
    /// Vault has no flag for this. It adds whole seconds to the creation time, so both times have the same nanoseconds. A deliberate
    /// deletion stores the current time instead.
    pub(crate) fn expires(&self) -> bool {
        let created = self.created_time.split_once('.');
        let times = created.zip(self.deletion_time.split_once('.'));
        !self.destroyed
            && times
                .is_some_and(|(created, deleted)| created.0 != deleted.0 && created.1 == deleted.1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expiry_differs_from_deliberate_deletion() {
        for (deletion_time, destroyed, expires) in [
            ("2026-01-01T08:00:20.123456789Z", false, true),
            ("2026-01-01T08:00:20.123456789Z", true, false),
            ("2026-01-01T08:00:20.987654321Z", false, false),
            ("", false, false),
        ] {
            let metadata = Metadata {
                version: 1,
                destroyed,
                created_time: "2026-01-01T08:00:00.123456789Z".into(),
                deletion_time: deletion_time.into(),
                custom_metadata: None,
            };
            assert_eq!(metadata.expires(), expires, "{deletion_time} {destroyed}");
        }
    }
}
