//! Packs the folder of a Helm chart into a module. The host and the commands share this code, so that they agree on the digest.

mod ignore;
mod listing;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use configurator_guest::bytes::ModuleBytes;

pub(crate) use self::listing::Listing;
use crate::{MAX_MODULE_SIZE, SourceError};

/// Returns whether a path is the folder of a chart.
#[must_use]
pub fn is_folder(path: &Path) -> bool {
    path.join("Chart.yaml").is_file()
}

/// Reads a module file or packs a chart's folder, for a command. The user has chosen the path, so links may lead anywhere.
///
/// # Errors
/// Fails if the module is unreadable or too large, or if the folder changes meanwhile.
pub fn read(path: &Path) -> Result<ModuleBytes, SourceError> {
    if path.is_dir() {
        let packed = pack(&Listing::of(path, &[PathBuf::from("/")])?)?;
        return packed.ok_or_else(|| still_changing(path));
    }
    let bytes = configurator_files::read(path, MAX_MODULE_SIZE);
    bytes.map(Into::into).map_err(|source| SourceError::Io {
        path: path.to_owned(),
        source,
    })
}

/// Returns whether all links of a chart's folder lead into these folders.
#[must_use]
pub fn stays_within(path: &Path, roots: &[PathBuf]) -> bool {
    Listing::of(path, roots).is_ok()
}

/// Returns the archive of the listed files, or `None` if the folder has changed since the listing.
pub(crate) fn pack(listing: &Listing) -> Result<Option<ModuleBytes>, SourceError> {
    let archive = archive(listing);
    listing.is_current().then_some(archive).transpose()
}

/// Writes a tar that depends only on the names and contents of the files. Users pin its digest, so this format never changes.
fn archive(listing: &Listing) -> Result<ModuleBytes, SourceError> {
    let mut archive = tar::Builder::new(Vec::new());
    for (name, file) in listing.files() {
        let failed = |error| listing.error(name, error);
        let content = file.read().map_err(failed)?;
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_mode(0o644);
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(0);
        header.set_size(content.len() as u64);
        let appended = archive.append_data(&mut header, format!("chart/{name}"), &*content);
        appended.map_err(failed)?;
    }
    let bytes = archive.into_inner();
    Ok(bytes.map_err(|error| listing.error("", error))?.into())
}

pub(crate) fn still_changing(folder: &Path) -> SourceError {
    SourceError::Unavailable(format!(
        "the chart {} is still changing; wait until it is complete, or list the files that keep changing in .helmignore",
        folder.display()
    ))
}
