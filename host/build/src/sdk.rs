//! Finds the version of the SDK that a module uses. The version is empty if the search finds nothing.

use std::path::{Path, PathBuf};

use serde::Deserialize;

/// The name of the SDK in languages that have named packages.
pub(crate) const NAME: &str = "configurator-sdk";

/// The relevant fields of a `Cargo.lock`.
#[derive(Deserialize)]
struct Lock {
    #[serde(default)]
    package: Vec<Package>,
}

/// The name and version of a package, from a lock file or a manifest.
#[derive(Deserialize)]
struct Package {
    name: String,
    version: String,
}

/// Returns the SDK version from the lock file of a crate, or of its enclosing workspace.
pub(crate) fn version_from_lock_file(folder: &Path) -> String {
    let mut locks = folder.ancestors().map(|folder| folder.join("Cargo.lock"));
    let lock = locks.find_map(|path| configurator_files::read_text(path).ok());
    let lock = lock.and_then(|text| toml::from_str::<Lock>(&text).ok());
    let locked = lock.into_iter().flat_map(|lock| lock.package);
    let mut matching = locked.filter(|package| package.name == NAME);
    matching
        .next()
        .map(|package| package.version)
        .unwrap_or_default()
}

/// Returns the version from the first of these manifests that exists and describes the SDK.
pub(crate) fn version_from_manifests(manifests: impl IntoIterator<Item = PathBuf>) -> String {
    let packages = manifests.into_iter().filter_map(|path| {
        let text = configurator_files::read_utf8(path).ok()?;
        serde_json::from_slice::<Package>(&text).ok()
    });
    let mut matching = packages.filter(|package| package.name == NAME);
    matching
        .next()
        .map(|package| package.version)
        .unwrap_or_default()
}

/// Returns the quoted version from the first of these files that has a line starting with `prefix`.
pub(crate) fn version_from_sources(
    files: impl IntoIterator<Item = PathBuf>,
    prefix: &str,
) -> String {
    let declared = files.into_iter().find_map(|path| {
        let text = configurator_files::read_text(path).ok()?;
        let line = text.lines().find_map(|line| line.strip_prefix(prefix))?;
        let mut parts = line.split('"');
        let version = parts.nth(1)?;
        parts.next()?;
        Some(version.to_owned())
    });
    declared.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sdk_version_is_read_from_sources_manifests_and_lock_files() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| {
            let path = folder.path().join(name);
            std::fs::write(&path, text).unwrap();
            path
        };
        let absent = folder.path().join("absent");

        let python = file("__init__.py", "import a\n__version__ = \"1.2.3\"\n");
        let found = version_from_sources([absent.clone(), python], "__version__ = ");
        assert_eq!(found, "1.2.3");
        let unterminated = file("half.h", "#define VERSION \"1.2\n#define OTHER\n");
        assert_eq!(version_from_sources([unterminated], "#define VERSION "), "");

        let other = file("other.json", r#"{"name": "other", "version": "9.9.9"}"#);
        let sdk = file(
            "own.json",
            r#"{"name": "configurator-sdk", "version": "2.0.0"}"#,
        );
        assert_eq!(version_from_manifests([absent, other, sdk]), "2.0.0");

        let locked = "[[package]]\nname = \"configurator-sdk\"\nversion = \"0.3.0\"\n";
        file("Cargo.lock", locked);
        assert_eq!(
            version_from_lock_file(&folder.path().join("crate")),
            "0.3.0"
        );
    }
}
