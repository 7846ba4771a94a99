//! The OCI image. skopeo verifies it.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::cmd;

use super::{Staging, VERSION, licenses, modules, smoke_test};
use crate::oci::{self, TIMESTAMP};

/// The public certificate authorities. The bundle in `/etc/ssl` would also contain the private ones of the build machine.
const AUTHORITIES: &str = "/usr/share/ca-certificates/mozilla";
/// The files that the C library reads to resolve users and host names.
const SYSTEM_FILES: [(&str, &str); 3] = [
    (
        "etc/passwd",
        "nonroot:x:65532:65532::/home/nonroot:/sbin/nologin\n",
    ),
    ("etc/group", "nonroot:x:65532:\n"),
    ("etc/nsswitch.conf", "hosts: files dns\n"),
];
/// A Go template that prints an image's configuration as Dockerfile instructions.
const INSTRUCTIONS: &str = r#"USER {{.Config.User}}
ENTRYPOINT {{printf "%q" .Config.Entrypoint}}
CMD {{printf "%q" .Config.Cmd}}"#;

/// Builds and verifies the image archive.
pub fn build(staging: &Staging, program: &Path, modules: &[PathBuf]) -> Result<()> {
    verify(staging, &assemble(staging, program, modules)?)?;
    let image = format!("--image={}:{VERSION}", layout(staging).display());
    let bundle = staging.scratch.join("bundle");
    cmd!(staging.shell, "umoci unpack --rootless {image} {bundle}").run()?;
    smoke_test::run(staging, &bundle.join("rootfs/usr/local/bin/configurator"))
}

/// Builds the image archive, and returns its path.
pub fn assemble(staging: &Staging, program: &Path, modules: &[PathBuf]) -> Result<PathBuf> {
    let (layer, layout) = (layer(staging, program, modules)?, layout(staging));
    let config = [
        "--config.user=65532:65532",
        "--config.workingdir=/home/nonroot",
        "--config.env=PATH=/usr/local/bin",
        "--config.entrypoint=/usr/local/bin/configurator",
        "--config.cmd=run",
        "--config.exposedports=9090/tcp",
        &format!("--config.label=org.opencontainers.image.version={VERSION}"),
    ];
    oci::create(&staging.shell, &layout, VERSION, &layer, &config)?;
    let archive = staging.artifact("oci.tar");
    staging.tar(&archive, &layout).args(oci::MEMBERS).run()?;
    Ok(archive)
}

fn layout(staging: &Staging) -> PathBuf {
    staging.scratch.join("image")
}

/// Archives the file system of the image, and returns the archive's path.
fn layer(staging: &Staging, program: &Path, modules: &[PathBuf]) -> Result<PathBuf> {
    let shell = &staging.shell;
    let root = staging.scratch.join("rootfs");
    shell.copy_file(program, shell.create_dir(root.join("usr/local/bin"))?)?;
    modules::install(staging, modules, &root.join("usr/local"))?;
    licenses::install(staging, &root.join("usr/share/doc/configurator"))?;
    shell.write_file(
        root.join("etc/ssl/certs/ca-certificates.crt"),
        certificates(staging)?,
    )?;
    for (file, content) in SYSTEM_FILES {
        shell.write_file(root.join(file), content)?;
    }
    shell.create_dir(root.join("home"))?;
    // Only the debug program of a rehearsal has any.
    oci::copy_libraries(shell, program, &root)?;
    let folders = shell.read_dir(&root)?;
    let layer = staging.scratch.join("layer.tar");
    staging
        .tar(&layer, &root)
        .args(folders.iter().filter_map(|folder| folder.file_name()))
        .run()?;
    for (folder, owner, mode) in [("home/nonroot", "65532", "00700"), ("tmp", "0", "01777")] {
        shell.create_dir(root.join(folder))?;
        cmd!(
            shell,
            "tar --append --file {layer} --mtime=@{TIMESTAMP} --numeric-owner
                --owner={owner} --group={owner} --mode={mode} --directory {root} {folder}"
        )
        .quiet()
        .run()?;
    }
    Ok(layer)
}

/// Returns the certificates of the public authorities as one PEM bundle.
fn certificates(staging: &Staging) -> Result<String> {
    let shell = &staging.shell;
    ensure!(
        shell.path_exists(AUTHORITIES),
        "the image needs {AUTHORITIES}; build it on Debian or Ubuntu, with the package ca-certificates"
    );
    let files = shell.read_dir(AUTHORITIES)?.into_iter();
    files
        .map(|file| Ok(shell.read_file(file)? + "\n"))
        .collect()
}

/// Checks the digests of the image, and that it starts like the image of `deploy/Dockerfile`.
fn verify(staging: &Staging, archive: &Path) -> Result<()> {
    let shell = &staging.shell;
    let copy = staging.scratch.join("verified-image");
    cmd!(
        shell,
        "skopeo copy --quiet oci-archive:{archive} dir:{copy}"
    )
    .run()?;
    let inspect = cmd!(
        shell,
        "skopeo inspect --config --format {INSTRUCTIONS} dir:{copy}"
    );
    let dockerfile = shell.read_file("deploy/Dockerfile")?;
    for instruction in inspect.read()?.lines() {
        ensure!(
            dockerfile.lines().any(|line| line == instruction),
            "the image has `{instruction}`, but deploy/Dockerfile differs; change both together"
        );
    }
    Ok(())
}
