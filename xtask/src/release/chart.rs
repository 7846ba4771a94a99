//! The packaged Helm chart.

use anyhow::{Result, ensure};
use xshell::cmd;

use super::{Staging, VERSION};
use crate::helm;
use crate::oci::TIMESTAMP;

const SOURCES: &str = "deploy/helm/configurator";

/// Packages the chart with the project's license, and checks that the package deploys this version.
pub fn build(staging: &Staging) -> Result<()> {
    let Staging { shell, output, .. } = staging;
    let helm = helm::install()?;
    let copy = staging.scratch.join("chart");
    cmd!(shell, "cp -R {SOURCES} {copy}").run()?;
    shell.copy_file("LICENSE", &copy)?;
    cmd!(shell, "{helm} package {copy} --destination {output}")
        .env("SOURCE_DATE_EPOCH", TIMESTAMP)
        .run()?;
    let chart = output.join(format!("configurator-{VERSION}.tgz"));
    let mismatch = format!(
        "the chart's version differs from the program's; set version and appVersion to {VERSION} in {SOURCES}/Chart.yaml"
    );
    ensure!(chart.is_file(), mismatch);
    cmd!(shell, "tar --list --file {chart} configurator/LICENSE").run()?;
    cmd!(shell, "{helm} lint --strict --quiet {chart}").run()?;
    let manifests = cmd!(shell, "{helm} template {chart}").read()?;
    ensure!(manifests.contains(&format!(":{VERSION}")), mismatch);
    Ok(())
}
