//! Finds the Rust toolchain that builds modules, and installs it if it is missing.

use std::process::Command;

use anyhow::{Result, ensure};

use crate::shared::rust_toolchain::{TARGET, Toolchain, missing_debian_files};
use crate::{cargo, debian};

/// Finds a toolchain, and installs what is missing where that is possible.
///
/// Prefers an installed toolchain: the default one if it has the target, or else Debian's. If neither is complete, adds the target with
/// rustup. If that fails, installs the Debian packages.
pub fn find_or_install() -> Result<Toolchain> {
    if let Ok(found) = Toolchain::find(&cargo::workspace()) {
        return Ok(found);
    }
    eprintln!("guests: the target {TARGET} is not installed: trying `rustup target add {TARGET}`");
    let added = Command::new("rustup")
        .args(["target", "add", TARGET])
        .status()
        .is_ok_and(|status| status.success());
    if added && let Ok(found) = Toolchain::find(&cargo::workspace()) {
        return Ok(found);
    }
    let packages = Toolchain::DEBIAN_PACKAGES.join(" ");
    let instructions = format!(
        "To build modules, run one of these, then run this task again:\n  \
         rustup target add {TARGET}\n  \
         sudo apt-get update && sudo apt-get install --yes {packages}"
    );
    debian::install(&Toolchain::DEBIAN_PACKAGES, &instructions)?;
    let missing = missing_debian_files();
    ensure!(
        missing.is_empty(),
        "the packages {packages} are installed, but {missing:?} is still missing.\n{instructions}"
    );
    Ok(Toolchain::find(&cargo::workspace())?)
}
