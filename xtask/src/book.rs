//! `cargo xtask book`.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;

use crate::conda::Package;
use crate::{cache, cargo, languages};

/// The mdBook package. mdBook is only a build tool, so its license (MPL-2.0) does not apply to the project.
const MDBOOK: Package = Package {
    name: "mdbook",
    version: "0.5.2",
    program: "mdbook",
};

/// Builds the documentation site, which works offline. The test `tidy` checks its links.
#[derive(clap::Args, Default)]
pub struct Book {
    /// Folder for the site. The build deletes its previous content. Default: `book` in cargo's target folder.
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
        let mut build = Command::new(MDBOOK.install(compile)?);
        build.arg("build").arg(cargo::workspace().join("docs"));
        languages::run(build.arg("--dest-dir").arg(&output))?;
        println!("{}", output.join("index.html").display());
        Ok(())
    }
}

fn compile(prefix: &Path) -> Result<()> {
    let options = ["--no-default-features", "--features=search"];
    cargo::install_tool(MDBOOK.name, MDBOOK.version, &options, prefix)
}
