//! The location of the modules that `cargo xtask guests` builds.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use configurator_guest::digest::Digest;

/// Returns the folder with the modules.
///
/// # Errors
/// Fails if the modules have not been built.
pub fn folder() -> Result<PathBuf> {
    let folder = cache()?.join("guests");
    anyhow::ensure!(
        folder.join("pod_config.wasm").is_file(),
        "the modules are not built: run `cargo xtask guests`, or run the tests with `cargo xtask test`"
    );
    Ok(folder)
}

/// Returns the bytes of the module `scripted`, which sends the requests that its parameters specify.
///
/// # Panics
/// Panics if the modules have not been built.
#[must_use]
#[allow(clippy::unwrap_used, reason = "a panic fails the test")]
pub fn scripted() -> Vec<u8> {
    std::fs::read(folder().unwrap().join("scripted.wasm")).unwrap()
}

/// Returns an equivalent module with a different digest, by appending an unused section.
#[must_use]
pub fn variant(module: &[u8], number: u8) -> Vec<u8> {
    // A custom section of nine bytes, with a name of seven bytes.
    let section = [b"\x00\x09\x07variant", &[number][..]].concat();
    [module, &section].concat()
}

/// Returns the digest of a module in the host's format.
#[must_use]
pub fn digest(module: &[u8]) -> String {
    Digest::of(module).to_string()
}

/// Returns the folder in which `cargo xtask` commands store their build output.
///
/// # Errors
/// Fails if the home folder is unknown.
pub fn cache() -> Result<PathBuf> {
    let cache = env::var_os("XDG_CACHE_HOME")
        .map(PathBuf::from)
        .filter(|path| path.is_absolute())
        .or_else(|| Some(env::home_dir()?.join(".cache")))
        .context("there is no home folder")?;
    Ok(cache.join("configurator"))
}

/// Returns the workspace root of the checkout in which cargo was called. Several checkouts may share one build folder.
#[must_use]
pub fn workspace() -> PathBuf {
    let package =
        env::var_os("CARGO_MANIFEST_DIR").unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into());
    Path::new(&package)
        .ancestors()
        .find(|folder| folder.join("Cargo.lock").is_file())
        .map(Path::to_path_buf)
        .unwrap_or_default()
}
