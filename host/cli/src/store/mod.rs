//! `configurator store`: works on the stores of stopped hosts.

mod archive;
mod contents;
mod decisions;
mod export;
mod import;
pub(crate) mod installation;
mod reseal;

use std::fmt::Display;
use std::process::ExitCode;

use anyhow::Result;
use clap::Subcommand;
use futures::{StreamExt as _, TryStreamExt as _, stream};

pub(crate) use self::decisions::DecisionArgs;
use crate::escape::Escaped;
use crate::progress;

/// The number of requests in flight.
const CONCURRENCY: usize = 16;
/// The number of items between two lines of progress, where no terminal shows a bar.
const PROGRESS_STEP: usize = 1000;
/// The number of names that a message lists.
const MAX_LISTED: usize = 5;

#[derive(Subcommand)]
pub enum StoreCommand {
    /// Write the keys of handlers, the host's records, the secrets and the state key to an encrypted archive.
    Export(Box<export::ExportArgs>),
    /// Write an archive to the stores. Repeat the command after an interruption.
    Import(Box<import::ImportArgs>),
    /// Show the sets and machines that hosts refuse after the loss of the state key or the records, and seal them again.
    Reseal(Box<reseal::ResealArgs>),
}

/// Runs a command.
///
/// # Errors
/// Fails if a host is running, a server refuses a request, or the command would lose data.
pub fn store(command: &StoreCommand) -> Result<ExitCode> {
    let runtime = tokio::runtime::Runtime::new()?;
    match command {
        StoreCommand::Export(args) => runtime.block_on(Box::pin(export::export(args))),
        StoreCommand::Import(args) => runtime.block_on(Box::pin(import::import(args))),
        StoreCommand::Reseal(args) => runtime.block_on(Box::pin(reseal::reseal(args))),
    }?;
    Ok(ExitCode::SUCCESS)
}

/// Processes the items concurrently, shows the progress, and returns the results in order.
async fn for_each<T, R>(
    activity: &str,
    items: &[T],
    process: impl AsyncFn(&T) -> Result<R>,
) -> Result<Vec<R>> {
    let bar = progress::bar(activity.to_owned(), items.len());
    let mut pending = stream::iter(items)
        .map(|item| Box::pin(process(item)))
        .buffered(CONCURRENCY);
    let mut results = Vec::with_capacity(items.len());
    while let Some(result) = pending.try_next().await? {
        results.push(result);
        bar.inc(1);
        if bar.is_hidden() && results.len().is_multiple_of(PROGRESS_STEP) {
            errln!("{activity}: {}/{}", results.len(), items.len());
        }
    }
    Ok(results)
}

/// Returns the first names, and the number of the others.
fn listed(names: &[impl Display]) -> String {
    let first = Vec::from_iter(
        names
            .iter()
            .take(MAX_LISTED)
            .map(|name| Escaped(name).to_string()),
    )
    .join(", ");
    match names.len().saturating_sub(MAX_LISTED) {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}
