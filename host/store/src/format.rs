//! The format version of stored data.
//!
//! A *marker* holds the version as a decimal number. It lies beside the data, outside every sealed record, so a program can read it before
//! it opens anything else. Data without a marker has version 2.

use std::io;
use std::path::{Path, PathBuf};

/// The format version that this program writes, and the newest that it reads.
pub const VERSION: u32 = 2;
/// The name of the marker: a file in a folder, or a key in a store.
pub const MARKER: &str = "format-version";

/// The reason why a program must leave stored data alone.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FormatError {
    /// A later release wrote the data.
    #[error(
        "{place} has format version {found}, but this program reads only versions up to {VERSION}. The data is unchanged; \
        use the release that wrote it, or restore a backup from before the upgrade"
    )]
    Newer {
        /// The location of the data.
        place: String,
        /// The version in the marker.
        found: u32,
    },
    /// The marker holds something other than a version.
    #[error(
        "the {MARKER} of {place} is not a version number. The data is unchanged; restore its {MARKER} from a backup"
    )]
    Malformed {
        /// The location of the data.
        place: String,
    },
    /// The marker exists, but reading it failed.
    #[error("cannot read {path}: {cause}. Check its owner and permissions", path = path.display())]
    Unreadable {
        /// The marker's file.
        path: PathBuf,
        /// The error from the operating system.
        cause: io::Error,
    },
}

/// Checks the text of a marker. `place` names the data in the error.
///
/// # Errors
/// Fails if the version is newer than [`VERSION`], or is not a number.
pub fn check(marker: &str, place: &str) -> Result<(), FormatError> {
    let place = place.to_owned();
    match configurator_files::without_mark(marker).trim().parse() {
        Ok(1..=VERSION) => Ok(()),
        Ok(0) | Err(_) => Err(FormatError::Malformed { place }),
        Ok(found) => Err(FormatError::Newer { place, found }),
    }
}

/// Checks the marker of a folder, if it has one. Writes nothing.
///
/// # Errors
/// Fails if the marker is unreadable, or [`check`] refuses it.
pub fn check_folder(folder: &Path) -> Result<(), FormatError> {
    let path = folder.join(MARKER);
    match configurator_files::read_text(&path) {
        Ok(marker) => check(&marker, &format!("the folder {}", folder.display())),
        // This includes an inaccessible folder, which the caller reports when it opens the data.
        Err(_) if !path.exists() => Ok(()),
        Err(cause) => Err(FormatError::Unreadable { path, cause }),
    }
}
