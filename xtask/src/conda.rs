//! Prebuilt programs from conda-forge. A download takes seconds, and a build from source takes minutes.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use crate::{cache, languages};

/// A package of conda-forge that contains one program.
pub struct Package {
    /// The name of the package.
    pub name: &'static str,
    /// The exact version.
    pub version: &'static str,
    /// The file name of the program.
    pub program: &'static str,
}

impl Package {
    /// Installs the package in the cache folder if needed, and returns the path of its program.
    ///
    /// If micromamba is missing or fails, calls `compile` with a prefix. `compile` must put the program in the prefix's `bin` folder.
    ///
    /// # Errors
    /// Fails if both the download and `compile` fail.
    pub fn install(&self, compile: impl FnOnce(&Path) -> Result<()>) -> Result<PathBuf> {
        self.install_with(|prefix| {
            self.create_prefix(prefix).or_else(|error| {
                eprintln!(
                    "xtask: building {} from source, because the download failed: {error:#}",
                    self.program
                );
                compile(prefix)
            })
        })
    }

    /// Installs the package as [`install`](Self::install) does, but never builds it from source.
    ///
    /// # Errors
    /// Fails if micromamba is missing or fails.
    pub fn download(&self) -> Result<PathBuf> {
        self.install_with(|prefix| self.create_prefix(prefix))
    }

    fn install_with(&self, create_prefix: impl FnOnce(&Path) -> Result<()>) -> Result<PathBuf> {
        let name = format!("{}-{}", self.name, self.version);
        let folder = cache::install(&name, &[], &[], |folder| {
            create_prefix(&folder.join("prefix"))
        })?;
        Ok(folder.join("prefix/bin").join(self.program))
    }

    fn create_prefix(&self, prefix: &Path) -> Result<()> {
        let mut create = Command::new("micromamba");
        create
            .args(["create", "--yes", "--quiet", "--override-channels"])
            .args(["--channel=conda-forge", "--prefix"])
            .arg(prefix)
            .arg(format!("{}=={}", self.name, self.version));
        languages::run(&mut create)
    }
}
