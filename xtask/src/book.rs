//! `cargo xtask book`.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use crate::{cache, cargo, languages};

/// The version of mdBook. It is only a build tool, so its license (MPL-2.0) does not apply to the project.
const MDBOOK: &str = "0.5.2";

/// Builds the documentation site, which works offline. The test `tidy` checks its links.
#[derive(clap::Args, Default)]
pub struct Book {
    /// Folder for the site. Its previous content is deleted. Default: `book` in the build folder.
    #[arg(short, long, value_name = "DIR")]
    output: Option<PathBuf>,
}

impl Book {
    /// Installs mdBook if needed, builds the site, and prints the path of its first page.
    pub fn run(self) -> Result<()> {
        let output = match self.output {
            Some(folder) => std::path::absolute(folder)?,
            None => cache::target()?.join("book"),
        };
        let mut build = Command::new(mdbook()?);
        build.arg("build").arg(cargo::workspace().join("docs"));
        languages::run(build.arg("--dest-dir").arg(&output))?;
        println!("{}", output.join("index.html").display());
        Ok(())
    }
}

/// Returns the path of mdBook. Downloads it from conda-forge if micromamba is installed, and compiles it otherwise.
fn mdbook() -> Result<PathBuf> {
    let folder = cache::install(&format!("mdbook-{MDBOOK}"), &[], &[], |folder| {
        let prefix = folder.join("prefix");
        download(&prefix).or_else(|_| compile(&prefix))
    })?;
    Ok(folder.join("prefix/bin/mdbook"))
}

fn download(prefix: &Path) -> Result<()> {
    let mut create = Command::new("micromamba");
    create
        .args(["create", "--yes", "--quiet", "--override-channels"])
        .args([
            "--channel=conda-forge",
            &format!("mdbook=={MDBOOK}"),
            "--prefix",
        ])
        .arg(prefix);
    languages::run(&mut create)
}

fn compile(prefix: &Path) -> Result<()> {
    // Without optimizations, mdBook compiles in a fraction of the time and still builds the site in seconds.
    let mut install = cargo::command();
    install
        .args([
            "install",
            "mdbook",
            "--version",
            MDBOOK,
            "--locked",
            "--debug",
        ])
        .args(["--no-default-features", "--features", "search", "--root"])
        .arg(prefix)
        .env_remove("CARGO_TARGET_DIR")
        .env("CARGO_PROFILE_DEV_DEBUG", "false");
    languages::run(&mut install)
}
