//! Runs commands as a user types them, with the caches that all tests share.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use crate::guests;
use crate::program::target_path;

const PRELUDE: &str = include_str!("prelude.bash");

/// Runs a bash script in a folder, and returns its output. Fails at the first command that fails.
pub fn run(folder: &Path, script: &str) -> Result<String> {
    let program = target_path("configurator");
    let programs = program
        .parent()
        .context("the program has no folder")?
        .display();
    let path = std::env::var("PATH")?;
    let inherited = std::env::vars_os()
        .filter(|(name, _)| !name.to_string_lossy().starts_with("CONFIGURATOR_"));
    // A script of the full tier may compile kube from an empty cache, beside other tests.
    let limit = configurator_tiers::cases("10m", "25m");
    let output = Command::new("timeout")
        .args(["--kill-after=10s", limit, "bash", "-e", "-c"])
        .arg(format!("{PRELUDE}{script}"))
        .env_clear()
        .envs(inherited)
        .env("PATH", format!("{programs}:{path}"))
        .env("TOOLS", guests::cache()?.join("languages"))
        .env("CARGO_TARGET_DIR", cargo_target())
        .env("KUBECACHEDIR", folder.join(".kube"))
        .env("GOFLAGS", "")
        .env("NO_COLOR", "1")
        .current_dir(folder)
        .output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success(), "{}:\n{printed}", output.status);
    Ok(printed.into_owned())
}

/// Returns an empty folder. Its path is the same in every run, because build tools cache their data by path.
pub fn empty_folder(name: &str) -> Result<PathBuf> {
    let folder = guests::cache()?.join("walks").join(name);
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir_all(&folder)?;
    Ok(folder)
}

/// Returns the target folder of new Rust modules, which persists between runs.
pub fn cargo_target() -> PathBuf {
    guests::cache().unwrap_or_default().join("walks/target")
}

/// Locks [`cargo_target`] until you drop the file. The build of one module replaces the compiled SDK that another module may be using.
pub fn lock_cargo_target() -> Result<fs::File> {
    fs::create_dir_all(cargo_target())?;
    let file = fs::File::create(cargo_target().with_extension("lock"))?;
    file.lock()?;
    Ok(file)
}
