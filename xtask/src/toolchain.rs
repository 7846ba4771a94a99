//! Finds the Rust toolchain that builds modules, and installs its target if that is missing.

use std::process::Command;

use anyhow::{Result, ensure};

use crate::cargo;
use crate::shared::rust_toolchain::{TARGET, Toolchain};

/// Finds a toolchain. If none has the target, adds it with rustup.
pub fn find_or_install() -> Result<Toolchain> {
    if let Ok(found) = Toolchain::find(&cargo::workspace()) {
        return Ok(found);
    }
    eprintln!("guests: the target {TARGET} is not installed: trying `rustup target add {TARGET}`");
    let added = Command::new("rustup")
        .args(["target", "add", TARGET])
        .status()
        .is_ok_and(|status| status.success());
    ensure!(
        added,
        "cannot build modules: run `rustup target add {TARGET}`, and then this task again"
    );
    Ok(Toolchain::find(&cargo::workspace())?)
}
