//! The WebAssembly runtime for commands that load modules without a host.

use std::path::Path;
use std::sync::Arc;

use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;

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

/// Announces the compilation of a module that is large enough to take seconds.
pub fn announce_compilation(name: &str, size: usize) {
    const MEGABYTE: usize = 1_000_000;
    if size > MEGABYTE {
        crate::build_steps::announce(format_args!(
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
