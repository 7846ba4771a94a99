//! `configurator recordings export`.

use std::io::{self, BufWriter, IsTerminal as _};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_host::internal::recording::Index;
use serde_json::json;

use super::archive;
use super::filter::FilterArgs;
use crate::output::Stream;
use crate::settings::Settings;

/// Export recordings.
#[derive(Args)]
pub struct ExportArgs {
    /// Settings file of the host.
    #[arg(long, value_name = "FILE", env = "CONFIGURATOR_CONFIG")]
    config: Option<PathBuf>,
    #[command(flatten)]
    filter: FilterArgs,
}

/// Writes the recordings of the host with these settings to standard output.
///
/// # Errors
/// Fails if the settings name no folder of recordings, or if the folder cannot be read.
pub fn export(args: &ExportArgs) -> Result<ExitCode> {
    ensure!(
        !io::stdout().is_terminal(),
        "cannot write an archive to a terminal; redirect the output to a file"
    );
    let settings = Settings::read(args.config.as_deref(), &json!({}))?;
    let folder = settings.recordings_folder().context(
        "the host does not record runs; set the chart value recordings.volume, or the setting `record` in its file or environment",
    )?;
    let mut entries = Index::read(&folder)?.entries;
    entries.retain(|entry| args.filter.matches(entry));
    archive::pack(&folder, &entries, BufWriter::new(Stream::Stdout))?;
    Ok(ExitCode::SUCCESS)
}
