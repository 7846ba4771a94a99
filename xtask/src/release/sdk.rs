//! The SDK packages.

use std::path::Path;

use anyhow::{Context as _, Result};

use super::{Staging, VERSION};
use crate::packages;

/// Copies the packages that [`packages::check`] verified, and archives the SDKs that ship as sources.
pub fn collect(staging: &Staging) -> Result<()> {
    let Staging { shell, output, .. } = staging;
    for file in
        packages::files().context("cannot find the SDK packages; run `cargo xtask release`")?
    {
        shell.copy_file(file, output)?;
    }
    for language in ["c", "go"] {
        let archive = output.join(format!("configurator-sdk-{language}-{VERSION}.tar.gz"));
        let rename = format!("--transform=s,^{language},configurator-sdk-{language}-{VERSION},");
        staging
            .tar(&archive, Path::new("guest-sdk"))
            .args([&rename, language])
            .run()?;
    }
    Ok(())
}
