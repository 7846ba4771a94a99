//! The images of workloads. No registry is reachable from the cluster, so they are made from packages.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use xshell::{Shell, cmd};

use crate::controlplane::POSTGRES_PACKAGE;
use crate::{cache, cargo, oci};

/// Builds the image that serves as the sandbox of Pods and as a workload, and returns its archive.
pub fn busybox(program: &Path) -> Result<PathBuf> {
    let config = [
        "--config.env=PATH=/bin",
        "--config.cmd=sleep",
        "--config.cmd=inf",
    ];
    build("busybox", &[program.into()], &config, |shell, root| {
        shell.copy_file(program, shell.create_dir(root.join("bin"))?)?;
        for applet in cmd!(shell, "{program} --list").read()?.lines() {
            if applet != "busybox" {
                std::os::unix::fs::symlink("busybox", root.join("bin").join(applet))?;
            }
        }
        Ok(())
    })
}

/// Builds an image that starts like the official one of PostgreSQL, and returns its archive.
pub fn postgres() -> Result<PathBuf> {
    let server = POSTGRES_PACKAGE.download()?;
    let programs = server.parent().context("PostgreSQL has no folder")?;
    let prefix = programs.parent().context("PostgreSQL has no prefix")?;
    let entrypoint = cargo::workspace().join("tests/servers/images/postgres.sh");
    let path = format!("--config.env=PATH={}:/bin", programs.display());
    let config = [
        &path,
        "--config.entrypoint=/bin/sh",
        "--config.cmd=/postgres.sh",
    ];
    build(
        "postgres",
        &[server.clone(), entrypoint.clone()],
        &config,
        |shell, root| {
            // The programs contain the path of their prefix.
            let copy = shell.create_dir(root.join(prefix.strip_prefix("/")?))?;
            cmd!(shell, "cp --archive {prefix}/. {copy}")
                .quiet()
                .run()?;
            cmd!(shell, "install -D /bin/sh {root}/bin/sh")
                .quiet()
                .run()?;
            for program in [
                Path::new("/bin/sh"),
                &server,
                &programs.join("psql"),
                &programs.join("initdb"),
            ] {
                oci::copy_libraries(shell, program, root)?;
            }
            shell.copy_file(&entrypoint, root)?;
            Ok(shell.write_file(
                root.join("etc/passwd"),
                "postgres:x:999:999::/var/lib/postgresql:/bin/sh\n",
            )?)
        },
    )
}

/// Builds an image unless `sources` are unchanged. `fill` writes its files.
fn build(
    name: &str,
    sources: &[PathBuf],
    config: &[&str],
    fill: impl FnOnce(&Shell, &Path) -> Result<()>,
) -> Result<PathBuf> {
    let folder = cache::install(
        &format!("image-{name}"),
        sources,
        &["echo", &config.join(" ")],
        |folder| {
            let shell = Shell::new()?;
            shell.change_dir(folder);
            let root = shell.create_dir("root")?;
            fill(&shell, &root)?;
            cmd!(shell, "chmod -R u=rwX,go=rX root").quiet().run()?;
            cmd!(shell, "install -d -m 1777 root/tmp").quiet().run()?;
            cmd!(shell, "tar --create --file layer.tar --owner=0 --group=0 --numeric-owner --directory root .").quiet().run()?;
            oci::create(
                &shell,
                Path::new("layout"),
                name,
                Path::new("layer.tar"),
                config,
            )?;
            let members = oci::MEMBERS;
            cmd!(
                shell,
                "tar --create --file image.tar --directory layout {members...}"
            )
            .quiet()
            .run()?;
            ["root", "layer.tar", "layout"]
                .into_iter()
                .try_for_each(|path| Ok(shell.remove_path(path)?))
        },
    )?;
    Ok(folder.join("image.tar"))
}
