//! `configurator recordings`: fetches and lists recordings, and turns them into tests.

mod archive;
mod export;
mod fetch;
mod filter;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use configurator_host::internal::recording::{Index, Recording};

use self::filter::FilterArgs;
use crate::listing::{Listing, OutputArgs, Row};
use crate::serialized::Serialized;
use crate::style::{FAINT, NAME};

/// Work with recordings.
#[derive(Args)]
pub struct RecordingsArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Copy the recordings from the Pods of all hosts. Needs kubectl and the permission pods/exec.
    Fetch(fetch::FetchArgs),
    /// Write the recordings of a local host to standard output, as a tar archive.
    Export(export::ExportArgs),
    /// List the recordings of a folder from its index, oldest first.
    List {
        /// Folder of recordings written by `run --record`.
        folder: PathBuf,
        #[command(flatten)]
        filter: FilterArgs,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Convert a recorded run into a scenario: a test that reproduces the run.
    ToScenario {
        /// Recording file, from the folder written by `run --record`.
        recording: PathBuf,
        /// File to write. Default: standard output.
        #[arg(short, long, value_name = "FILE")]
        output: Option<PathBuf>,
        /// Path of the Configurator, relative to the scenario.
        #[arg(long, value_name = "FILE", default_value = "../configurator.yaml")]
        configurator: String,
    },
}

/// Runs the subcommand.
///
/// # Errors
/// Fails if the recordings cannot be read, or the output cannot be written.
pub fn recordings(args: &RecordingsArgs) -> anyhow::Result<ExitCode> {
    match &args.command {
        Command::Fetch(args) => fetch::fetch(args),
        Command::Export(args) => export::export(args),
        Command::List {
            folder,
            filter,
            output,
        } => list(folder, filter, *output),
        Command::ToScenario {
            recording,
            output,
            configurator,
        } => to_scenario(recording, output.as_deref(), configurator),
    }
}

fn list(folder: &Path, filter: &FilterArgs, output: OutputArgs) -> anyhow::Result<ExitCode> {
    let Index { entries, dropped } = Index::read(folder)?;
    let mut rows = Vec::new();
    for entry in entries.iter().filter(|entry| filter.matches(entry)) {
        let file = folder.join(&entry.file).display().to_string();
        rows.push(Row {
            cells: [
                entry.time.to_string(),
                entry.configurator.to_string(),
                entry.objects.join(","),
                entry.outcome.clone(),
                file.clone(),
                entry.digests.join(","),
            ],
            name: file,
            item: serde_json::to_value(entry)?,
        });
    }
    let listing = Listing {
        header: [
            "TIME",
            "CONFIGURATOR",
            "OBJECTS",
            "OUTCOME",
            "FILE",
            "MODULES",
        ],
        wide_columns: 1,
        rows,
    };
    listing.print(output)?;
    if output.is_table() {
        let (shown, total) = (listing.rows.len(), entries.len());
        outln!("{shown} of {total} recordings; {dropped} were dropped");
    }
    Ok(ExitCode::SUCCESS)
}

fn to_scenario(
    recording: &Path,
    output: Option<&Path>,
    configurator: &str,
) -> anyhow::Result<ExitCode> {
    let scenario = Recording::read(recording)?.to_scenario(configurator);
    let text = Serialized::yaml(&scenario)?;
    let Some(output) = output else {
        crate::output::data(&text);
        return Ok(ExitCode::SUCCESS);
    };
    configurator_files::write(output, text)
        .with_context(|| format!("cannot write {}", output.display()))?;
    outln!("{NAME}{}{NAME:#}", output.display());
    outln!(
        "{FAINT}review it, then create its golden file with `configurator simulate {} --update`{FAINT:#}",
        output.display()
    );
    Ok(ExitCode::SUCCESS)
}
