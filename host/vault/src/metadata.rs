//! The metadata of a secret's version, which tells an expired version from a deleted one.

use serde::Deserialize;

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
}

impl Metadata {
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
            };
            assert_eq!(metadata.expires(), expires, "{deletion_time} {destroyed}");
        }
    }
}
