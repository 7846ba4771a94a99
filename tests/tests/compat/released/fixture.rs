//! Working copies of the frozen files.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use configurator_cluster as cluster;
use configurator_tests::guests;
use configurator_tests::program::Program;
use flate2::read::GzDecoder;
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use tempfile::TempDir;

/// The commit of the release whose programs must keep working.
pub const LATEST: &str = "5d944171";

/// Declares one test for each release, from a function that takes the commit.
macro_rules! for_each_release {
    ($name:ident) => {
        for_each_release!($name, |commit| super::$name(commit));
    };
    (async $name:ident) => {
        for_each_release!($name, |commit| tokio::runtime::Runtime::new()?
            .block_on(super::$name(commit)));
    };
    ($name:ident, |$commit:ident| $call:expr) => {
        mod $name {
            fn check($commit: &'static str) -> anyhow::Result<()> {
                $call
            }

            #[test]
            fn of_68d71fbf() -> anyhow::Result<()> {
                check("68d71fbf")
            }

            #[test]
            fn of_3c31281c() -> anyhow::Result<()> {
                check("3c31281c")
            }

            #[test]
            fn of_b3062aa4() -> anyhow::Result<()> {
                check("b3062aa4")
            }

            #[test]
            fn of_1fbe0fd4() -> anyhow::Result<()> {
                check("1fbe0fd4")
            }

            #[test]
            fn of_5d944171() -> anyhow::Result<()> {
                check("5d944171")
            }
        }
    };
}
pub(super) use for_each_release;

/// Declares one test for each release since 0.3.0, from an async function that takes the commit.
macro_rules! for_each_recent_release {
    ($name:ident) => {
        mod $name {
            #[tokio::test(flavor = "multi_thread")]
            async fn of_b3062aa4() -> anyhow::Result<()> {
                super::$name("b3062aa4").await
            }

            #[tokio::test(flavor = "multi_thread")]
            async fn of_1fbe0fd4() -> anyhow::Result<()> {
                super::$name("1fbe0fd4").await
            }

            #[tokio::test(flavor = "multi_thread")]
            async fn of_5d944171() -> anyhow::Result<()> {
                super::$name("5d944171").await
            }
        }
    };
}
pub(super) use for_each_recent_release;

/// Returns the folder with the frozen files of a commit.
pub fn frozen(commit: &str) -> PathBuf {
    guests::workspace().join("tests/compat").join(commit)
}

/// Unpacks a frozen archive of a commit into a folder.
pub fn unpack_archive(commit: &str, archive: &str, folder: &Path) -> Result<()> {
    let file = fs::File::open(frozen(commit).join(format!("{archive}.tar.gz")))?;
    Ok(tar::Archive::new(GzDecoder::new(file)).unpack(folder)?)
}

/// A temporary folder with the manifests, the settings and the contents of some archives of a commit.
pub struct Fixture(TempDir, &'static str);

impl Fixture {
    pub fn latest(archives: &[&str]) -> Result<Self> {
        Self::of(LATEST, archives)
    }

    /// Returns the data of 0.0.1, with its module rebuilt for the released contract.
    pub fn first() -> Result<Self> {
        let fixture = Self::of("18dd30a", &["embedded"])?;
        let module = fixture.path("modules/scripted.wasm");
        // The recordings have a link to this file.
        fs::remove_file(&module)?;
        fs::copy(
            Self::of("68d71fbf", &["embedded"])?.path("modules/scripted.wasm"),
            module,
        )?;
        Ok(fixture)
    }

    pub fn of(commit: &'static str, archives: &[&str]) -> Result<Self> {
        let fixture = Self(tempfile::tempdir()?, commit);
        for name in ["manifests", "settings"] {
            std::os::unix::fs::symlink(frozen(commit).join(name), fixture.path(name))?;
        }
        for archive in archives {
            fixture.add(archive)?;
        }
        Ok(fixture)
    }

    pub fn add(&self, archive: &str) -> Result<()> {
        unpack_archive(self.1, archive, self.0.path())
    }

    /// Connects to the API of the running [`host`](Self::host).
    pub async fn client(&self) -> Result<Client> {
        let kubeconfig = Kubeconfig::read_from(self.path("data/kubeconfig"))?;
        let config =
            Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
        Ok(cluster::connect(&config)?.client)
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
    [
        "18dd30a", "68d71fbf", "3c31281c", "b3062aa4", "1fbe0fd4", LATEST,
    ]
    .into_iter()
    .try_for_each(check_unchanged)
}

fn check_unchanged(commit: &str) -> Result<()> {
    let list = fs::read_to_string(frozen(commit).with_extension("sha256"))?;
    let lines = list.lines().map(|line| line.split_once("  ").unwrap());
    let listed =
        BTreeMap::from_iter(lines.map(|(sum, file)| (PathBuf::from(file), sum.to_owned())));
    let found = checksums(&frozen(commit))?;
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
