//! Skips builds whose inputs have not changed.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use sha2::{Digest as _, Sha256};

/// The folders that tools create beside the sources, and the page in `wit/`.
const IGNORED: [&str; 5] = [
    ".venv",
    "__pycache__",
    "node_modules",
    "protocol.md",
    "target",
];

/// A file that records the digest of the inputs of the last successful build.
pub struct Stamp {
    file: PathBuf,
    digest: Vec<u8>,
}

impl Stamp {
    /// Hashes `settings`, and the names and contents of all files in `sources`. The location of the checkout does not affect the digest.
    ///
    /// # Errors
    /// Fails if a source is unreadable.
    pub fn new(file: PathBuf, settings: &str, sources: &[PathBuf]) -> Result<Self> {
        let mut digest = Sha256::new_with_prefix(settings);
        for source in sources {
            hash(source, &mut digest)?;
        }
        let digest = digest.finalize().to_vec();
        Ok(Self { file, digest })
    }

    /// Calls `build`, unless `output` exists and the last successful build had the same inputs.
    ///
    /// # Errors
    /// Fails if `build` fails. The next call then builds again.
    pub fn build(self, output: &Path, build: impl FnOnce() -> Result<()>) -> Result<()> {
        let Self { file, digest } = self;
        if output.exists() && fs::read(&file).is_ok_and(|old| old == digest) {
            return Ok(());
        }
        let _ = fs::remove_file(&file);
        build()?;
        fs::write(&file, digest).with_context(|| format!("cannot write {}", file.display()))
    }
}

fn hash(path: &Path, digest: &mut Sha256) -> Result<()> {
    let unreadable = || format!("cannot read {}", path.display());
    let name = path.file_name().unwrap_or_default();
    if IGNORED.iter().any(|ignored| name == *ignored) {
        return Ok(());
    }
    digest.update(name.as_encoded_bytes());
    if !path.is_dir() {
        digest.update(fs::read(path).with_context(unreadable)?);
        return Ok(());
    }
    let entries = fs::read_dir(path).with_context(unreadable)?;
    let mut paths = Vec::from_iter(entries.flatten().map(|entry| entry.path()));
    paths.sort();
    paths.iter().try_for_each(|path| hash(path, digest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_build_runs_only_if_an_input_changed_or_its_output_is_missing() -> Result<()> {
        let folder = tempfile::tempdir()?;
        let path = |name| folder.path().join(name);
        let builds = |settings| -> Result<bool> {
            let mut has_run = false;
            Stamp::new(path("stamp"), settings, &[path("src")])?.build(&path("output"), || {
                has_run = true;
                Ok(fs::write(path("output"), "")?)
            })?;
            Ok(has_run)
        };
        fs::create_dir(path("src"))?;
        fs::write(path("src/a.py"), "1")?;
        assert!(builds("")?);
        fs::create_dir(path("src/__pycache__"))?;
        fs::write(path("src/protocol.md"), "")?;
        assert!(!builds("")?);
        fs::write(path("src/a.py"), "2")?;
        assert!(builds("")?);
        fs::rename(path("src/a.py"), path("src/b.py"))?;
        assert!(builds("")?);
        fs::remove_file(path("output"))?;
        assert!(builds("")?);
        assert!(builds("-O2")?);
        Ok(())
    }
}
