//! The WebAssembly runtime for commands that load modules without a host.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;

use crate::settings::user_folder;
use crate::{builtin_modules, progress, user_cache};

/// Returns the options of a runtime that executes one call at a time, and uses the user's cache of compiled modules.
pub fn options() -> GuestOptions {
    GuestOptions {
        parallel_calls: 1,
        // The result must not depend on the memory of the computer.
        memory: u64::MAX,
        module_cache: user_cache::modules(),
        interpreters: builtin_modules::interpreters(&[]),
        ..GuestOptions::default()
    }
}

/// Returns the user's cache of compiled modules, or `None` if the user has no home folder.
#[must_use]
pub fn default_module_cache() -> Option<PathBuf> {
    Some(user_folder("XDG_CACHE_HOME", ".cache")?.join("modules"))
}

/// Announces the compilation of a module that is large enough to take seconds.
pub fn announce_compilation(name: &str, size: usize) {
    const MEGABYTE: usize = 1_000_000;
    if size > MEGABYTE {
        crate::build::announce(format_args!(
            "compiling {name} ({} MB); later runs take it from the module cache",
            size.div_ceil(MEGABYTE)
        ));
    }
}

/// Creates a runtime with [`options`].
pub fn runtime() -> anyhow::Result<GuestRuntime> {
    Ok(GuestRuntime::new(options())?)
}

/// Loads the content of a module file, and shows a spinner while it compiles.
pub fn load(runtime: &GuestRuntime, bytes: &[u8], file: &Path) -> anyhow::Result<Arc<Module>> {
    let name = file.display().to_string();
    let _spinner = progress::spinner(format!("compiling {name}"));
    Ok(runtime.load_blocking(bytes, &name)?)
}
