//! Installs the Debian packages that tasks need.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context as _, Result, ensure};

static IS_ALLOWED: AtomicBool = AtomicBool::new(false);

/// Lets tasks call apt.
pub fn allow() {
    IS_ALLOWED.store(true, Ordering::Relaxed);
}

/// Returns true if the user passed `--apt`.
pub fn is_allowed() -> bool {
    IS_ALLOWED.load(Ordering::Relaxed)
}

/// Installs packages, if the user passed `--apt`, this system has apt and the user is root.
///
/// # Errors
/// Fails if apt is missing or fails, or the user is not root. The error includes the manual instructions in `instructions`.
pub fn install(packages: &[&str], instructions: &str) -> Result<()> {
    let is_root = Command::new("id")
        .arg("-u")
        .output()
        .is_ok_and(|output| output.stdout.trim_ascii() == b"0");
    ensure!(
        is_allowed() && is_root && Path::new("/usr/bin/apt-get").exists(),
        "cannot install {}: this needs the flag `--apt`, apt and root privileges.\n{instructions}",
        packages.join(" ")
    );
    // apt fails if another instance is running.
    static APT: Mutex<()> = Mutex::new(());
    let _apt = APT.lock().unwrap_or_else(PoisonError::into_inner);
    eprintln!("xtask: installing {}", packages.join(" "));
    let install = [
        &["install", "--yes", "--no-install-recommends"][..],
        packages,
    ]
    .concat();
    for arguments in [&["update"][..], &install] {
        let status = Command::new("/usr/bin/apt-get")
            .args(arguments)
            .env("DEBIAN_FRONTEND", "noninteractive")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .status()
            .context("cannot run apt-get")?;
        ensure!(
            status.success(),
            "`apt-get {}` failed.\n{instructions}",
            arguments.join(" ")
        );
    }
    Ok(())
}
