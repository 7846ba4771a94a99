//! The user's cache folder, which may be read-only.

use std::path::PathBuf;
use std::sync::Once;

use rustix::fs::{Access, access};

use crate::settings::user_folder;
use crate::style::WAITING;

/// Returns a folder of the cache, if the program can create it or write to it. Otherwise, warns once.
pub fn writable(name: &str) -> Option<PathBuf> {
    static WARNING: Once = Once::new();
    let folder = user_folder("XDG_CACHE_HOME", ".cache")?.join(name);
    let created = configurator_host::internal::recording::create_folder(&folder);
    let Err(error) = created.and_then(|()| Ok(access(&folder, Access::WRITE_OK)?)) else {
        return Some(folder);
    };
    WARNING.call_once(|| {
        errln!(
            "{WAITING}warning:{WAITING:#} cannot write to the cache {}: {error}; set XDG_CACHE_HOME to a writable folder",
            folder.display()
        );
    });
    None
}

/// Returns the cache of compiled modules, unless the program cannot create it. A read-only cache still provides its modules.
pub fn modules() -> Option<PathBuf> {
    let readable = default_module_cache().filter(|folder| folder.read_dir().is_ok());
    readable.or_else(|| writable("modules"))
}

/// Returns the user's cache of compiled modules, or `None` if the user has no home folder.
#[must_use]
pub fn default_module_cache() -> Option<PathBuf> {
    Some(user_folder("XDG_CACHE_HOME", ".cache")?.join("modules"))
}
