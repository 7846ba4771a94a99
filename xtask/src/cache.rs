//! The cache folder, in which tasks keep reproducible build results.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, bail};

use crate::stamp::Stamp;

/// Returns `$XDG_CACHE_HOME/configurator`, or `~/.cache/configurator`. The folder may not exist yet.
pub fn dir() -> Result<PathBuf> {
    if let Some(cache) = env::var_os("XDG_CACHE_HOME")
        .map(PathBuf::from)
        .filter(|path| path.is_absolute())
    {
        return Ok(cache.join("configurator"));
    }
    match env::home_dir().filter(|home| !home.as_os_str().is_empty()) {
        Some(home) => Ok(home.join(".cache/configurator")),
        None => bail!(
            "cannot find a home directory for the build cache: set XDG_CACHE_HOME to an absolute path"
        ),
    }
}

/// Returns cargo's target folder: `CARGO_TARGET_DIR` if it is set, otherwise a folder below [`dir`].
pub fn target() -> Result<PathBuf> {
    match env::var_os("CARGO_TARGET_DIR") {
        Some(target) => Ok(PathBuf::from(target)),
        None => Ok(dir()?.join("target")),
    }
}

/// Waits until no other task uses this folder of the cache, and keeps the others out until you drop the file.
pub fn lock(name: &str) -> Result<fs::File> {
    let path = dir()?.join(format!("{name}.lock"));
    let open = || {
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        let file = fs::File::create(&path)?;
        file.lock().map(|()| file)
    };
    open().with_context(|| format!("cannot lock {}", path.display()))
}

/// Installs into a folder of the cache, unless `files` and the output of the version command `program` are unchanged.
///
/// # Errors
/// Fails if a file is unreadable, the program does not start, or `install` fails. After `install` fails, the next call installs again.
pub fn install(
    name: &str,
    files: &[PathBuf],
    program: &[&str],
    install: impl FnOnce(&Path) -> Result<()>,
) -> Result<PathBuf> {
    let version = match program {
        [program, arguments @ ..] => Command::new(program).args(arguments).output()?.stdout,
        [] => Vec::new(),
    };
    let folder = dir()?.join(name);
    let _lock = lock(name)?;
    let stamp = Stamp::new(
        folder.join(".digest"),
        &String::from_utf8_lossy(&version),
        files,
    )?;
    stamp.build(&folder, || {
        eprintln!("xtask: installing {name}");
        // A Python virtual environment contains its own path, so the task cannot install it elsewhere and then move it.
        if folder.exists() {
            fs::remove_dir_all(&folder)
                .with_context(|| format!("cannot clear {}", folder.display()))?;
        }
        fs::create_dir_all(&folder)
            .with_context(|| format!("cannot create {}", folder.display()))?;
        install(&folder)
    })?;
    Ok(folder)
}
