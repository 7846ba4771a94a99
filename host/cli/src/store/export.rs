//! `configurator store export`: writes the stores to an archive.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_tasks::clock::{Clock as _, SystemClock};

use super::archive::{Archive, Origin, read_passphrase};
use super::contents::Contents;
use super::installation::{IDENTITY_NAMESPACE, Installation, InstallationArgs, uses_whole_mount};
use super::listed;
use crate::input::warn;

/// The shortest passphrase of a new archive, in characters.
const MIN_PASSPHRASE: usize = 12;

#[derive(Args)]
pub struct ExportArgs {
    /// Archive to write.
    file: PathBuf,
    /// File with the passphrase that encrypts the archive.
    #[arg(long, value_name = "FILE")]
    passphrase_file: PathBuf,
    /// Replace an existing archive.
    #[arg(long)]
    overwrite: bool,
    #[command(flatten)]
    installation: InstallationArgs,
}

/// Writes the archive. Prints only to standard error, so that the archive can go to standard output.
pub async fn export(args: &ExportArgs) -> Result<()> {
    let file = args.file.display();
    let passphrase = read_passphrase(&args.passphrase_file)?;
    ensure!(
        passphrase.chars().count() >= MIN_PASSPHRASE,
        "the passphrase in {} has fewer than {MIN_PASSPHRASE} characters; generate one with `openssl rand -base64 32`",
        args.passphrase_file.display()
    );
    ensure!(
        passphrase.is_ascii(),
        "the passphrase in {} must be ASCII, because systems encode other characters in different ways",
        args.passphrase_file.display()
    );
    let exists = args
        .file
        .metadata()
        .is_ok_and(|found| found.is_file() && found.len() > 0);
    ensure!(
        args.overwrite || !exists,
        "{file} exists; choose another name, or pass --overwrite"
    );
    let settings = args.installation.settings()?;
    if let Some(folder) = &settings.data_dir
        && settings.etcd.endpoints.is_empty()
    {
        ensure!(
            folder.join("config.redb").exists(),
            "{} does not exist, or is not the data folder of a host",
            folder.display()
        );
    }
    if uses_whole_mount(&settings) {
        warn("vault.prefix is empty, so the archive gets every secret of the mount");
    }
    let source = Installation::open(&settings).await?;
    source.check_durable().unwrap_or_else(warn);
    let (contents, without_value) = Contents::read(&source, "reading").await?;
    // Hosts that run only plain chains store nothing but their fences.
    ensure!(
        contents != Contents::default() || !source.config.scan("fences/").await?.is_empty(),
        "the stores are empty; pass the settings that the hosts use"
    );
    if !without_value.is_empty() {
        warn(format_args!(
            "the archive omits deleted and expired secrets: {}",
            listed(&without_value)
        ));
    }
    let mut origin = Origin {
        time: SystemClock.now().to_string(),
        ..Origin::default()
    };
    for name in contents
        .namespaces()
        .into_iter()
        .chain([IDENTITY_NAMESPACE])
    {
        origin.namespaces.extend(
            source
                .namespace_uid(name)
                .await?
                .map(|uid| (name.to_owned(), uid)),
        );
    }
    ensure!(
        Contents::read(&source, "verifying").await?.0 == contents,
        "the stores changed during the export, so nothing was written; stop all hosts, and repeat the command"
    );
    let archive = Archive { origin, contents };
    let text = archive.encode(&passphrase)?;
    configurator_files::write_private(&args.file, &text)
        .with_context(|| format!("cannot write {file}"))?;
    let written = match args.file.is_file() {
        true => Archive::read(&args.file, &passphrase)?,
        false => Archive::decode(&text, &passphrase)?,
    };
    ensure!(
        written == archive,
        "{file} differs from the stores; repeat the command with another file"
    );
    errln!("exported and verified {file} ({})", archive.contents);
    Ok(())
}
