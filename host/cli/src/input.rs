//! The files that commands read. The path `-` stands for the standard input.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use configurator_host::internal::manifest_files;
use configurator_yaml::list;
use serde_json::Value;

use crate::escape::Escaped;
use crate::style::WAITING;

/// Returns the path itself for a file. For a folder, returns its YAML and JSON files, sorted by name.
///
/// # Errors
/// Fails if the folder is unreadable.
pub fn files_at(path: &Path) -> anyhow::Result<Vec<PathBuf>> {
    if is_stdin(path) {
        return Ok(vec![path.to_owned()]);
    }
    manifest_files::at(path).with_context(|| format!("cannot read the folder {}", path.display()))
}

/// Returns the documents of a file, with lists expanded, and prints its warnings.
///
/// # Errors
/// Fails if the file is unreadable or malformed.
pub fn documents(file: &Path) -> anyhow::Result<Vec<Value>> {
    let documents = documents_with_lines(file)?.into_iter();
    Ok(documents.map(|(_, document)| document).collect())
}

/// Returns the result of [`documents`] with the line on which each document starts.
///
/// # Errors
/// Fails if the file is unreadable or malformed.
pub fn documents_with_lines(file: &Path) -> anyhow::Result<Vec<(usize, Value)>> {
    let (documents, warnings) = configurator_yaml::read::<Value>(&load(file)?)
        .with_context(|| name(file).display().to_string())?;
    for warning in warnings.iter() {
        warn(format_args!("{}: {warning}", name(file).display()));
    }
    let objects = documents
        .into_iter()
        .flat_map(|document| std::iter::repeat(document.line).zip(list::objects(document.value)));
    Ok(objects.collect())
}

/// Returns the name of a file for messages. The folder of the standard input is the working directory.
pub fn name(file: &Path) -> &Path {
    if is_stdin(file) {
        Path::new("STDIN")
    } else {
        file
    }
}

/// Prints a warning about the input.
pub fn warn(message: impl Display) {
    errln!("{WAITING}warning:{WAITING:#} {}", Escaped(message));
}

fn is_stdin(path: &Path) -> bool {
    path.as_os_str() == "-"
}

fn load(file: &Path) -> anyhow::Result<Vec<u8>> {
    let bytes = match is_stdin(file) {
        true => manifest_files::load_from(std::io::stdin()),
        false => manifest_files::load(file),
    };
    bytes.with_context(|| format!("cannot read {}", name(file).display()))
}
