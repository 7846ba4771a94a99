//! Working copies of the frozen files.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::program::Program;
use flate2::read::GzDecoder;
use tempfile::TempDir;

/// Returns the folder of the frozen files.
fn frozen() -> PathBuf {
    guests::workspace().join("tests/compat/68d71fbf")
}

/// Unpacks a frozen archive into a folder.
pub fn unpack_into(archive: &str, folder: &Path) -> Result<()> {
    let file = fs::File::open(frozen().join(format!("{archive}.tar.gz")))?;
    Ok(tar::Archive::new(GzDecoder::new(file)).unpack(folder)?)
}

/// A temporary folder with the manifests, the settings and the contents of some archives.
pub struct Fixture(TempDir);

impl Fixture {
    pub fn unpack(archives: &[&str]) -> Result<Self> {
        let fixture = Self(tempfile::tempdir()?);
        for name in ["manifests", "settings"] {
            std::os::unix::fs::symlink(frozen().join(name), fixture.path(name))?;
        }
        for archive in archives {
            unpack_into(archive, fixture.0.path())?;
        }
        Ok(fixture)
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub fn read(&self, name: &str) -> Result<String> {
        Ok(fs::read_to_string(self.path(name))?)
    }

    /// Returns a command of today's program. It runs in this folder, and uses the API of [`host`](Self::host).
    pub fn program(&self, subcommand: &str) -> Program {
        Program::new(subcommand)
            .folder(self.0.path())
            .env("KUBECONFIG", self.path("data/kubeconfig"))
    }

    /// Returns today's host, with the settings under which the release wrote its data.
    pub fn host(&self) -> Program {
        self.program("run").args("--config settings/local.toml")
    }
}

/// Returns the SHA-256 of each file below a folder, by relative path.
pub fn checksums(root: &Path) -> Result<BTreeMap<PathBuf, String>> {
    let mut sums = BTreeMap::new();
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            if path.is_dir() {
                folders.push(path);
            } else {
                let sum = guests::digest(&fs::read(&path)?).replace("sha256:", "");
                sums.insert(path.strip_prefix(root)?.to_owned(), sum);
            }
        }
    }
    Ok(sums)
}

#[test]
fn the_frozen_files_are_unchanged() -> Result<()> {
    let list = fs::read_to_string(frozen().with_extension("sha256"))?;
    let lines = list.lines().map(|line| line.split_once("  ").unwrap());
    let listed =
        BTreeMap::from_iter(lines.map(|(sum, file)| (PathBuf::from(file), sum.to_owned())));
    let found = checksums(&frozen())?;
    for file in listed.keys().chain(found.keys()) {
        assert_eq!(
            found.get(file),
            listed.get(file),
            "{} is frozen; restore it, and see tests/compat/README.md",
            file.display()
        );
    }
    Ok(())
}
