//! Saves new OIDC tokens in the kubeconfig, as kubectl does. Many issuers accept a refresh token only once, so the old one would log the
//! user out.

use std::collections::HashMap;
use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::Path;

use serde_json::{Value, json};

use crate::error::AccessError;
use crate::objects::text;
use crate::source::ConfigSource;

/// Replaces the provider's settings in the file that defines the user, unless another program has changed them.
pub(super) fn save(
    source: &ConfigSource,
    old: &HashMap<String, String>,
    new: &HashMap<String, String>,
) -> Result<(), AccessError> {
    let (files, user) = source.user_entry();
    let edited = |file: &Path| {
        let mut kubeconfig: Value =
            configurator_yaml::from_slice(&configurator_files::read_utf8(file).ok()?).ok()?;
        let users = kubeconfig.get_mut("users")?.as_array_mut()?;
        let entry = users
            .iter_mut()
            .find(|entry| text(entry, "/name") == user)?;
        let settings = entry.pointer_mut("/user/auth-provider/config")?;
        if text(settings, "/refresh-token") != old.get("refresh-token")?.as_str() {
            return None;
        }
        *settings = json!(new);
        configurator_yaml::to_string(&kubeconfig).ok()
    };
    match files.iter().find(|file| edited(file.as_path()).is_some()) {
        Some(file) => replace(file, edited).map_err(|error| {
            AccessError::caused(format!("cannot write {}", file.display()), &error)
        }),
        None => Ok(()),
    }
}

/// Replaces a file atomically, and keeps its owner and mode. The temporary file is also the lock that kubectl observes.
fn replace(file: &Path, edited: impl Fn(&Path) -> Option<String>) -> io::Result<()> {
    let file = file.canonicalize()?;
    let metadata = file.metadata()?;
    if metadata.permissions().readonly() {
        return Err(io::ErrorKind::PermissionDenied.into());
    }
    let lock = file.with_added_extension("lock");
    let mut new = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&lock)?;
    let mut write = || {
        let text =
            edited(&file).ok_or_else(|| io::Error::other("another program has changed it"))?;
        new.write_all(text.as_bytes())?;
        fchown(&new, Some(metadata.uid()), Some(metadata.gid()))?;
        new.set_permissions(metadata.permissions())?;
        new.sync_all()?;
        fs::rename(&lock, &file)
    };
    write().inspect_err(|_| drop(fs::remove_file(&lock)))
}
