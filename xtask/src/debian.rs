//! Installs or unpacks the Debian packages that tasks need.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context as _, Result, ensure};
use xshell::{Shell, cmd};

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

/// Downloads packages and unpacks them into a folder. This needs no privileges, and starts no service.
///
/// # Errors
/// Fails if apt does not know a package, or cannot download it.
pub fn unpack(packages: &[&str], folder: &Path) -> Result<()> {
    let shell = Shell::new()?;
    let downloads = shell.create_temp_dir()?;
    shell.change_dir(downloads.path());
    if is_allowed() {
        cmd!(shell, "apt-get update").ignore_stdout().run()?;
    }
    cmd!(
        shell,
        "apt-get -qq -o APT::Sandbox::User=root download {packages...}"
    )
    .run()
    .context("cannot download the packages; run `apt-get update`, and then this task again")?;
    for package in shell.read_dir(".")? {
        cmd!(shell, "dpkg-deb --extract {package} {folder}")
            .quiet()
            .run()?;
    }
    Ok(())
}
