//! The folders and settings that all artifacts share.

use std::env::consts::{ARCH, OS};
use std::path::{Path, PathBuf, absolute};

use anyhow::{Result, ensure};
use xshell::{Cmd, Shell, cmd};

use super::VERSION;
use crate::oci::TIMESTAMP;
use crate::{cache, cargo};

/// A release in progress.
pub struct Staging {
    /// Runs tools in the workspace.
    pub shell: Shell,
    /// The folder for intermediate files.
    pub scratch: PathBuf,
    /// The folder for the artifacts.
    pub output: PathBuf,
    /// True if the artifacts come from the builds of the tests.
    pub is_rehearsal: bool,
}

impl Staging {
    /// Clears the scratch folder and creates the output folder. Fails if the output folder has content.
    pub fn new(output: Option<&Path>, is_rehearsal: bool) -> Result<Self> {
        let name = if is_rehearsal { "rehearsal" } else { "dist" };
        Self::named(name, output, is_rehearsal)
    }

    /// Like [`new`](Self::new), in this subfolder of the target folder.
    pub fn named(name: &str, output: Option<&Path>, is_rehearsal: bool) -> Result<Self> {
        let shell = Shell::new()?;
        shell.change_dir(cargo::workspace());
        // Cargo keeps the builds of the profile `dist` in the same folder, so only these two subfolders are cleared.
        let folder = shell.current_dir().join(cache::target()?).join(name);
        let (scratch, artifacts) = (folder.join("staging"), folder.join("artifacts"));
        shell.remove_path(&scratch)?;
        shell.remove_path(&artifacts)?;
        shell.create_dir(&scratch)?;
        let output = shell.create_dir(absolute(output.unwrap_or(&artifacts))?)?;
        ensure!(
            shell.read_dir(&output)?.is_empty(),
            "{} already contains files; pass an empty or new folder to --output",
            output.display()
        );
        Ok(Self {
            shell,
            scratch,
            output,
            is_rehearsal,
        })
    }

    /// Returns the path of a platform-specific artifact.
    pub fn artifact(&self, extension: &str) -> PathBuf {
        self.output
            .join(format!("configurator-{VERSION}-{OS}-{ARCH}.{extension}"))
    }

    /// Returns the `XDG_CACHE_HOME` of packaged programs. The archive and the image share its machine code.
    pub fn cache(&self) -> PathBuf {
        self.scratch.join("cache")
    }

    /// Returns a command that writes a reproducible archive. Append the members, relative to `folder`.
    pub fn tar(&self, archive: &Path, folder: &Path) -> Cmd<'_> {
        let level = if self.is_rehearsal { "fast" } else { "best" };
        let is_compressed = archive.extension() == Some("gz".as_ref());
        cmd!(self.shell, "tar --create --file {archive} --format=gnu")
            .args(["--sort=name", &format!("--mtime=@{TIMESTAMP}")])
            .args(["--owner=0", "--group=0", "--numeric-owner"])
            .arg("--mode=u=rwX,go=rX,a-s")
            .args(is_compressed.then(|| format!("--use-compress-program=gzip -n --{level}")))
            .arg("--directory")
            .arg(folder)
            .quiet()
    }

    /// Writes and verifies `SHA256SUMS` for all artifacts.
    pub fn write_checksums(&self) -> Result<()> {
        let shell = &self.shell;
        let _folder = shell.push_dir(&self.output);
        let files = shell.read_dir(".")?;
        let names = files.iter().filter_map(|file| file.file_name());
        shell.write_file(
            "SHA256SUMS",
            cmd!(shell, "sha256sum {names...}").read()? + "\n",
        )?;
        Ok(cmd!(shell, "sha256sum --check --strict --quiet SHA256SUMS").run()?)
    }
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn archives_ignore_file_times_and_the_umask() {
        let [first, second] = [("@1", "600"), ("@2", "664")].map(|(time, mode)| {
            let folder = tempfile::tempdir().unwrap();
            let staging = Staging {
                shell: Shell::new().unwrap(),
                scratch: folder.path().into(),
                output: folder.path().into(),
                is_rehearsal: false,
            };
            let (shell, file) = (&staging.shell, folder.path().join("file"));
            cmd!(shell, "touch --date={time} {file}").run().unwrap();
            cmd!(shell, "chmod {mode} {file}").run().unwrap();
            let archive = staging.artifact("tar.gz");
            staging
                .tar(&archive, folder.path())
                .arg("file")
                .run()
                .unwrap();
            shell.read_binary_file(archive).unwrap()
        });
        assert_eq!(first, second);
    }
}
