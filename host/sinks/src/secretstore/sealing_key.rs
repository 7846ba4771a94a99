//! The key that seals an embedded secret store.
//!
//! To *seal* a value is to encrypt and authenticate it.

use std::fs;
use std::io::Write as _;
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chacha20poly1305::Key;

use crate::random::{RandomError, random};

/// The key that seals an embedded secret store.
#[derive(Clone)]
pub struct SealingKey(pub(super) Key);

impl std::fmt::Debug for SealingKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SealingKey(…)")
    }
}

/// An error in loading or creating the sealing key.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The text is not 32 bytes in Base64.
    #[error(
        "the key of the secret store from {origin} is not 32 bytes in Base64; generate one with `head -c 32 /dev/urandom | base64`"
    )]
    Malformed {
        /// The origin of the text.
        origin: String,
    },
    /// Other users have access to the file.
    #[error("{path} is readable by other users; restrict it with `chmod 600 {path}`", path = path.display())]
    InsecurePermissions {
        /// The file.
        path: PathBuf,
    },
    /// Reading or writing the file failed.
    #[error("the key file {path} cannot be read or written: {source}", path = path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// The operating system provided no random bytes.
    #[error(transparent)]
    Random(#[from] RandomError),
}

impl SealingKey {
    /// Reads a key from its Base64 text. `origin` names where the text came from.
    ///
    /// # Errors
    /// Fails if the text is not 32 bytes in Base64.
    pub fn from_text(text: &str, origin: &str) -> Result<Self, KeyError> {
        STANDARD
            .decode(configurator_files::without_mark(text).trim())
            .ok()
            .and_then(|bytes| <[u8; 32]>::try_from(bytes).ok())
            .map(|bytes| Self(bytes.into()))
            .ok_or_else(|| KeyError::Malformed {
                origin: origin.to_owned(),
            })
    }

    /// Reads the key from a file that only its owner may read. If the file is missing, creates it with a new key.
    ///
    /// # Errors
    /// Fails if the file is readable by others, is malformed, or cannot be read or created.
    pub fn from_file(path: &Path) -> Result<Self, KeyError> {
        Self::from_file_with(path, fs::File::sync_all)
    }

    /// Works like [`from_file`](Self::from_file). `sync` flushes a file or folder to disk.
    fn from_file_with(
        path: &Path,
        sync: impl Fn(&fs::File) -> std::io::Result<()>,
    ) -> Result<Self, KeyError> {
        let io = |source| KeyError::Io {
            path: path.to_owned(),
            source,
        };
        if !path.try_exists().map_err(io)? {
            create_key_file(path, random::<32>()?, sync).map_err(io)?;
        }
        if fs::metadata(path).map_err(io)?.mode() & 0o077 != 0 {
            return Err(KeyError::InsecurePermissions {
                path: path.to_owned(),
            });
        }
        let text = configurator_files::read_text(path).map_err(io)?;
        Self::from_text(&text, &path.display().to_string())
    }

    /// Creates a random key that the host never persists, for an in-memory store.
    ///
    /// # Errors
    /// Fails if the operating system provides no random bytes.
    pub fn random() -> Result<Self, KeyError> {
        Ok(Self(random::<32>()?.into()))
    }
}

/// Creates the key file atomically, and never overwrites a key that another process has just created. Once this returns, the file survives
/// a power loss. Losing the file would lose all data sealed with the key.
fn create_key_file(
    path: &Path,
    key: [u8; 32],
    sync: impl Fn(&fs::File) -> std::io::Result<()>,
) -> std::io::Result<()> {
    let path = &std::path::absolute(path)?;
    let folder = path.parent().ok_or(std::io::ErrorKind::IsADirectory)?;
    let new_folders: Vec<&Path> = folder
        .ancestors()
        .take_while(|folder| !folder.exists())
        .collect();
    fs::create_dir_all(folder)?;
    let temporary = path.with_extension(format!("{}.new", std::process::id()));
    let mut file = fs::OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&temporary)?;
    file.write_all(STANDARD.encode(key).as_bytes())?;
    sync(&file)?;
    let linked = fs::hard_link(&temporary, path);
    fs::remove_file(&temporary)?;
    if let Err(error) = linked
        && error.kind() != std::io::ErrorKind::AlreadyExists
    {
        return Err(error);
    }
    // A folder stores the names of its entries, so also sync the file's folder and the parent of each new folder.
    sync(&fs::File::open(folder)?)?;
    for folder in new_folders.iter().filter_map(|folder| folder.parent()) {
        sync(&fs::File::open(folder)?)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::io;

    use super::*;

    /// Returns the path of an open file, relative to `folder`.
    fn path_of(file: &fs::File, folder: &Path) -> String {
        let inode = file.metadata().unwrap().ino();
        let mut pending = vec![folder.to_owned()];
        let path = loop {
            let path = pending.pop().unwrap();
            if path.metadata().unwrap().ino() == inode {
                break path;
            }
            let entries = fs::read_dir(path).into_iter().flatten();
            pending.extend(entries.map(|entry| entry.unwrap().path()));
        };
        let path = path.strip_prefix(folder).unwrap().display().to_string();
        path.replace(&std::process::id().to_string(), "PID")
    }

    #[test]
    fn a_new_key_and_every_new_folder_are_synced() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path().canonicalize().unwrap();
        let synced = RefCell::new(Vec::new());
        let sync = |file: &fs::File| {
            synced.borrow_mut().push(path_of(file, &root));
            file.sync_all()
        };
        let path = root.join("a/b/secret.key");
        let created = SealingKey::from_file_with(&path, sync).unwrap();
        assert_eq!(
            synced.take(),
            ["a/b/secret.PID.new", "a/b", "a", ""],
            "the file, its folder, and the parent of each new folder must be synced"
        );
        let read = SealingKey::from_file_with(&path, sync).unwrap();
        assert_eq!(read.0, created.0);
        assert!(synced.take().is_empty());
    }

    #[test]
    fn a_key_that_cannot_be_synced_is_not_used() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("secret.key");
        let sync = |file: &fs::File| match file.metadata()?.is_dir() {
            true => Err(io::Error::other("the disk is gone")),
            false => file.sync_all(),
        };
        let error = SealingKey::from_file_with(&path, sync).unwrap_err();
        assert!(error.to_string().contains("the disk is gone"), "{error}");
    }
}
