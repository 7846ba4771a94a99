//! Installs the Debian packages that tasks need.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context as _, Result, ensure};

/// Installs packages, if this system has apt and the user is root.
///
/// # Errors
/// Fails if apt is missing or fails, or the user is not root. The error includes the manual instructions in `instructions`.
pub fn install(packages: &[&str], instructions: &str) -> Result<()> {
    let is_root = Command::new("id")
        .arg("-u")
        .output()
        .is_ok_and(|output| output.stdout.trim_ascii() == b"0");
    ensure!(
        is_root && Path::new("/usr/bin/apt-get").exists(),
        "cannot install {}: this needs apt and root privileges.\n{instructions}",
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

/// Installs the packages unless this program runs successfully.
///
/// # Errors
/// Fails in the same cases as [`install`].
pub fn ensure_installed(
    program: &str,
    arguments: &[&str],
    packages: &[&str],
    reason: &str,
) -> Result<()> {
    let is_installed = || {
        Command::new(program)
            .args(arguments)
            .output()
            .is_ok_and(|output| output.status.success())
    };
    if is_installed() {
        return Ok(());
    }
    let instructions =
        format!("Install {program} ({reason}) and put it on the PATH, then run this again.");
    install(packages, &instructions)?;
    ensure!(
        is_installed(),
        "{program} does not run, even after its installation.\n{instructions}"
    );
    Ok(())
}

/// Installs protoc and its include files if they are missing. The build of the host needs them to generate the etcd client.
///
/// # Errors
/// Fails in the same cases as [`install`].
pub fn protoc() -> Result<()> {
    let includes = Path::new("/usr/include/google/protobuf/descriptor.proto");
    if std::env::var_os("PROTOC").is_some() {
        return Ok(());
    }
    let packages = ["protobuf-compiler", "libprotobuf-dev"];
    let reason = "it generates the etcd client";
    if Path::new("/usr/bin/protoc").exists() && !includes.exists() {
        return install(&packages, "Install the protobuf include files.");
    }
    ensure_installed("protoc", &["--version"], &packages, reason)
}
