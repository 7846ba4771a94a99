//! `configurator kubeconfig`.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;

use crate::embedded::write_private;
use crate::serialized::Serialized;

/// Prints the kubeconfig of the current or most recent host on this data folder, or writes it to a file.
///
/// # Errors
/// Fails if no host has served the API from this folder.
pub fn write(data_dir: &Path, output: Option<&Path>) -> anyhow::Result<ExitCode> {
    let file = data_dir.join("kubeconfig");
    anyhow::ensure!(
        file.exists(),
        "no host has served the API from {folder} yet; start one with `configurator run --data-dir {folder} --listen 127.0.0.1:0`",
        folder = data_dir.display()
    );
    let text = configurator_files::read_text(&file)
        .with_context(|| format!("cannot read {}", file.display()))?;
    match output {
        Some(output) => write_private(output, &text)?,
        None => crate::output::data(&Serialized::verbatim(text)),
    }
    Ok(ExitCode::SUCCESS)
}
