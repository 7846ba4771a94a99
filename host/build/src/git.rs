//! Reads the revision, origin and version of a module's sources from git.

use std::path::Path;

use crate::output::stdout_of;

/// Returns the revision of the sources, if git tracks them. Appends `-dirty` if anything in the repository has uncommitted changes.
///
/// A folder inside a repository has no revision if git does not track its manifest.
pub(crate) fn revision(folder: &Path, manifest: &str) -> Option<String> {
    stdout_of("git", &["ls-files", "--error-unmatch", manifest], folder)?;
    let revision = stdout_of("git", &["rev-parse", "HEAD"], folder)?;
    // Check the whole repository, because a module may depend on files outside its folder.
    let changes = stdout_of("git", &["status", "--porcelain"], folder)?;
    Some(match changes.is_empty() {
        true => revision,
        false => format!("{revision}-dirty"),
    })
}

/// Returns the URL of the remote `origin`, without credentials.
pub(crate) fn source(folder: &Path) -> Option<String> {
    let url = stdout_of("git", &["remote", "get-url", "origin"], folder)?;
    let (scheme, rest) = url.split_once("://")?;
    let rest = rest.rsplit_once('@').map_or(rest, |(_, rest)| rest);
    matches!(scheme, "http" | "https" | "ssh" | "git").then(|| format!("{scheme}://{rest}"))
}

/// Returns the version of the current revision by Go's convention, because Go manifests have no version. Uses the revision's tag, or else a
/// version built from its commit time and hash.
pub(crate) fn version(folder: &Path) -> Option<String> {
    let newest_first = [
        "tag",
        "--points-at",
        "HEAD",
        "--sort=-version:refname",
        "v*",
    ];
    let tags = stdout_of("git", &newest_first, folder)?;
    if let Some(tag) = tags.lines().next() {
        return Some(tag.trim_start_matches('v').to_owned());
    }
    let pseudo_version = [
        "log",
        "-1",
        "--date=format-local:%Y%m%d%H%M%S",
        "--abbrev=12",
        "--format=0.0.0-%cd-%h",
    ];
    stdout_of(
        "env",
        &[["TZ=UTC", "git"].as_slice(), &pseudo_version].concat(),
        folder,
    )
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn git(folder: &Path, arguments: &[&str]) {
        let identity = ["-c", "user.name=a", "-c", "user.email=a@b.c"];
        stdout_of("git", &[&identity, arguments].concat(), folder).unwrap();
    }

    #[test]
    fn sources_have_the_revision_of_their_repository() {
        let root = tempfile::tempdir().unwrap();
        let folder = root.path().join("one");
        fs::create_dir(&folder).unwrap();
        fs::write(folder.join("go.mod"), "module one").unwrap();
        fs::write(root.path().join("beside"), "").unwrap();
        git(root.path(), &["init", "--quiet"]);
        assert_eq!(revision(&folder, "go.mod"), None);

        git(root.path(), &["add", "."]);
        git(root.path(), &["commit", "--quiet", "--message", "first"]);
        let clean = revision(&folder, "go.mod").unwrap();
        assert_eq!(clean.len(), 40);
        assert!(version(&folder).unwrap().starts_with("0.0.0-2"));
        for tag in ["v0.9.0", "v0.10.0", "other"] {
            git(root.path(), &["tag", tag]);
        }
        assert_eq!(version(&folder).as_deref(), Some("0.10.0"));

        // A module may depend on files next to its folder.
        fs::write(root.path().join("beside"), "changed").unwrap();
        let dirty = revision(&folder, "go.mod").unwrap();
        assert_eq!(dirty, format!("{clean}-dirty"));

        let untracked = root.path().join("two");
        fs::create_dir(&untracked).unwrap();
        fs::write(untracked.join("go.mod"), "module two").unwrap();
        assert_eq!(revision(&untracked, "go.mod"), None);
    }
}
