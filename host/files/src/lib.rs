//! Reads a file within a limit, and writes it completely or not at all.

mod reading;

use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{FileExt as _, MetadataExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};

pub use self::reading::{
    MAX_TEXT, decode, open, read, read_from, read_text, read_utf8, to_utf8, variable, without_mark,
};

/// The longest chain of symbolic links that Linux follows.
const MAX_LINKS: usize = 40;
const PRIVATE: u32 = 0o600;

/// Writes a file as [`fs::write`] does, but keeps the old content if the disk is full.
///
/// A complete new file replaces the old one, so a reader never sees a part. Permissions and symbolic links stay. The function writes in
/// place only where it cannot replace: to a device, a pipe, a mounted file, or a file in a read-only folder.
///
/// # Errors
/// Fails if the file cannot be written.
pub fn write(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
    write_file(path.as_ref(), content.as_ref(), false)
}

/// Writes a file as [`write()`] does, and lets only its owner read it.
///
/// # Errors
/// Fails if the file cannot be written.
pub fn write_private(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
    write_file(path.as_ref(), content.as_ref(), true)
}

fn write_file(path: &Path, content: &[u8], is_private: bool) -> io::Result<()> {
    use ErrorKind::{NotFound, PermissionDenied, ReadOnlyFilesystem, ResourceBusy};
    let old = match fs::metadata(path) {
        Err(error) if error.kind() == NotFound => None,
        old => Some(old?),
    };
    let is_regular = old.as_ref().is_none_or(fs::Metadata::is_file);
    let Some(path) = link_target(path).filter(|_| is_regular) else {
        return File::options().append(true).open(path)?.write_all(content);
    };
    // A secret must not inherit the readers of an old file.
    let old = old.filter(|_| !is_private);
    let mode = if is_private || old.is_some() {
        PRIVATE
    } else {
        0o666
    };
    replace(&path, content, mode, old.as_ref()).or_else(|error| match error.kind() {
        PermissionDenied | ReadOnlyFilesystem | ResourceBusy if old.is_some() => {
            overwrite(&path, content)
        }
        _ => Err(error),
    })
}

/// Follows symbolic links to a path that need not exist. Returns `None` for the name of an open descriptor, such as `/dev/stdout`.
fn link_target(path: &Path) -> Option<PathBuf> {
    let mut path = path.to_owned();
    for _ in 0..MAX_LINKS {
        if path.starts_with("/dev/fd")
            || (path.starts_with("/proc") && path.parent()?.ends_with("fd"))
        {
            return None;
        }
        let Ok(target) = path.read_link() else { break };
        path = path.parent()?.join(target);
    }
    Some(path)
}

fn replace(path: &Path, content: &[u8], mode: u32, old: Option<&fs::Metadata>) -> io::Result<()> {
    use std::os::unix::fs::OpenOptionsExt as _;
    let folder = path.parent().ok_or(ErrorKind::NotFound)?;
    // The other constructors add the temporary name to their errors.
    let create = |path: &Path| {
        File::options()
            .write(true)
            .create_new(true)
            .mode(mode)
            .open(path)
    };
    let temporary = tempfile::Builder::new().make_in(folder, create)?;
    let mut file = temporary.as_file();
    file.write_all(content)?;
    if let Some(old) = old {
        // Only root may give a file away, and some file systems have no permissions.
        let _ = fchown(file, None, Some(old.gid()));
        let _ = file.set_permissions(Permissions::from_mode(old.mode() & 0o777));
        let _ = fchown(file, Some(old.uid()), None);
    }
    // Some file systems report a full disk only now.
    file.sync_all()?;
    temporary.persist(path)?;
    Ok(())
}

/// Writes the part that needs new space first, so that a full disk fails before any old byte changes.
fn overwrite(path: &Path, content: &[u8]) -> io::Result<()> {
    let file = File::options().write(true).open(path)?;
    let size = file.metadata()?.len();
    let (start, end) = content.split_at(content.len().min(size as usize));
    file.write_all_at(end, size)
        .inspect_err(|_| drop(file.set_len(size)))?;
    file.write_all_at(start, 0)?;
    file.set_len(content.len() as u64)?;
    file.sync_all()
}

#[cfg(test)]
mod tests {
    use std::os::fd::AsRawFd as _;

    use super::*;

    #[test]
    fn a_replaced_file_keeps_its_links_and_permissions() {
        let folder = tempfile::tempdir().unwrap();
        let [file, link] = ["file", "link"].map(|name| folder.path().join(name));
        let mode = || file.metadata().unwrap().mode() & 0o777;
        std::os::unix::fs::symlink("file", &link).unwrap();
        write(&link, "old").unwrap();
        fs::set_permissions(&file, Permissions::from_mode(0o664)).unwrap();
        let reader = File::open(&file).unwrap();
        write(&link, "new").unwrap();
        assert_eq!(io::read_to_string(reader).unwrap(), "old");
        assert_eq!(fs::read(&file).unwrap(), b"new");
        assert_eq!(mode(), 0o664);
        write_private(&link, "secret").unwrap();
        assert_eq!(mode(), PRIVATE);
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2);
    }

    #[test]
    fn an_open_descriptor_keeps_its_earlier_output() {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(b"log ").unwrap();
        write(format!("/dev/fd/{}", file.as_raw_fd()), "report").unwrap();
        assert_eq!(fs::read(file.path()).unwrap(), b"log report");
    }

    #[test]
    fn a_file_grows_and_shrinks_in_place() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for content in ["short", "much longer", "end"] {
            overwrite(file.path(), content.as_bytes()).unwrap();
            assert_eq!(fs::read_to_string(file.path()).unwrap(), content);
        }
    }
}
