//! `configurator completion` and `configurator man`.

use std::fs;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, Result};
use clap::Command;
use clap_complete::Shell;

use crate::serialized::Serialized;

/// Prints the completion script for a shell.
pub fn completion(mut command: Command, shell: Shell) -> ExitCode {
    let (name, mut script) = (command.get_name().to_owned(), Vec::new());
    clap_complete::generate(shell, &mut command, name, &mut script);
    crate::output::data(&Serialized::verbatim(String::from_utf8_lossy(&script)));
    ExitCode::SUCCESS
}

/// Writes one manual page per command to a folder, which it creates if needed.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn man(command: Command, folder: &Path) -> Result<ExitCode> {
    let mut command = command.disable_help_subcommand(true);
    command.build();
    fs::create_dir_all(folder)
        .and_then(|()| write_pages(&command, folder))
        .with_context(|| format!("cannot write the manual pages to {}", folder.display()))?;
    Ok(ExitCode::SUCCESS)
}

fn write_pages(command: &Command, folder: &Path) -> std::io::Result<()> {
    let (page, mut text) = (clap_mangen::Man::new(command.clone()), Vec::new());
    page.render(&mut text)?;
    configurator_files::write(folder.join(page.get_filename()), text)?;
    let mut listed = command
        .get_subcommands()
        .filter(|command| !command.is_hide_set());
    listed.try_for_each(|command| write_pages(command, folder))
}
