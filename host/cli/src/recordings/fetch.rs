//! `configurator recordings fetch`.
//!
//! The image has no `tar` for `kubectl cp`, so this command runs `recordings export` in each Pod. The API server authorizes and audits the
//! call as `pods/exec`, so the host needs no additional port.

use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_core::count::counted;
use configurator_host::internal::declaration::parse_bytes;

use super::archive;
use super::filter::FilterArgs;
use crate::connection::ConnectionArgs;
use crate::escape::Escaped;
use crate::host_pods::HostPodsArgs;
use crate::progress;
use crate::style::{BAD, GOOD};

/// Fetch recordings.
#[derive(Args)]
pub struct FetchArgs {
    /// Folder to copy to. Each Pod gets a subfolder.
    #[arg(default_value = "recordings", value_name = "DIR")]
    folder: PathBuf,
    #[command(flatten)]
    filter: FilterArgs,
    /// Maximum size to accept from each Pod.
    #[arg(long, value_name = "SIZE", default_value = "2Gi", value_parser = parse_bytes)]
    max_size: u64,
    #[command(flatten)]
    hosts: HostPodsArgs,
    #[command(flatten)]
    cluster: ConnectionArgs,
}

/// Copies the recordings of all hosts. If a Pod fails, continues with the others and exits with 1.
///
/// # Errors
/// Fails if the command cannot list the Pods, or if no Pod matches.
pub fn fetch(args: &FetchArgs) -> Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let pods = runtime.block_on(async { args.hosts.names(&args.cluster.client().await?).await })?;
    let mut code = ExitCode::SUCCESS;
    for pod in pods {
        let folder = args.folder.join(&pod);
        match args.copy(&pod, &folder) {
            Ok(count) => {
                outln!(
                    "{GOOD}✓{GOOD:#} {}: {}",
                    folder.display(),
                    counted(count, "recording")
                )
            }
            Err(error) => {
                errln!("{BAD}✗{BAD:#} {}", Escaped(format!("{pod}: {error:#}")));
                code = ExitCode::FAILURE;
            }
        }
    }
    Ok(code)
}

impl FetchArgs {
    /// Copies the recordings of one Pod, and returns their number.
    fn copy(&self, pod: &str, folder: &Path) -> Result<usize> {
        let (archive, output) = io::pipe()?;
        let mut kubectl = (self.hosts.exec(&self.cluster, pod, &[])?)
            .args(["recordings", "export"])
            .args(self.filter.to_args())
            .stdin(Stdio::null())
            .stdout(output)
            .spawn()
            .context("cannot run kubectl, which must be on the PATH")?;
        let progress = progress::transfer(format!("fetching from {pod}"));
        let mut archive = progress.wrap_read(archive).take(self.max_size);
        let unpacked = archive::unpack(&mut archive, folder);
        // Kill kubectl, so that a Pod cannot keep the command waiting. The archive itself shows whether it is complete.
        kubectl.kill()?;
        kubectl.wait()?;
        ensure!(
            archive.limit() > 0,
            "the recordings exceed --max-size; raise it, or use --filter"
        );
        ensure!(
            archive.limit() < self.max_size,
            "`kubectl exec` returned no archive; see its message above"
        );
        unpacked
    }
}
