//! cosign and oras, which the tests use as independent clients of a registry.

use anyhow::{Context as _, Result};

use crate::conda::Package;

const PACKAGES: [Package; 2] = [
    Package {
        name: "cosign",
        version: "3.0.4",
        program: "cosign",
    },
    Package {
        name: "oras",
        version: "1.2.3",
        program: "oras",
    },
];

/// Installs the tools, and adds them to a value for `PATH`. If a download fails, the tests use the system's tool.
///
/// # Errors
/// Fails if an installed tool has no folder.
pub fn install(mut path: String) -> Result<String> {
    for package in PACKAGES {
        match package.download() {
            Ok(program) => {
                let folder = program.parent().context("the tool has no folder")?;
                path = format!("{}:{path}", folder.display());
            }
            Err(error) => eprintln!(
                "xtask: using the system's {}, because the download failed: {error:#}",
                package.program
            ),
        }
    }
    Ok(path)
}
