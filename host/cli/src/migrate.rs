//! `configurator migrate`: converts a cluster, a data folder or files of 0.0.1.

mod files;
pub(crate) mod folder;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_host::internal::recording::create_folder;
use configurator_migrate::Migration;

use crate::escape::Escaped;
use crate::input::warn;
use crate::manifests::Manifest;
use crate::settings::Settings;
use crate::store::installation::{Installation, InstallationArgs};
use crate::{embedded, progress, validate};

#[derive(Args)]
pub struct MigrateArgs {
    /// Print these manifests or scenarios in today's form, and change nothing. Repeatable.
    #[arg(short = 'f', long = "filename", value_name = "PATH", conflicts_with_all = ["backup", "dry_run", "accept_loss", "kubeconfig", "in_cluster", "data_dir"])]
    files: Vec<PathBuf>,
    /// Folder for the backup of a cluster. Each attempt adds a file.
    #[arg(long, value_name = "DIR")]
    backup: Option<PathBuf>,
    /// Time to wait for a running host to react to a temporary Configurator. 0 skips this check.
    #[arg(long, value_name = "SECONDS", default_value_t = 5)]
    probe_seconds: u64,
    #[command(flatten)]
    options: MigrationOptions,
    #[command(flatten)]
    installation: InstallationArgs,
}

#[derive(Args, Clone, Copy, Default)]
pub struct MigrationOptions {
    /// Print the changes without making them.
    #[arg(long)]
    pub dry_run: bool,
    /// Continue although data would be lost, or the stores lack the state of the hosts.
    #[arg(long)]
    pub accept_loss: bool,
}

/// Runs the command.
///
/// # Errors
/// Fails if a host is running, a server refuses a request, or the migration would lose data.
pub fn migrate(args: &MigrateArgs) -> Result<ExitCode> {
    if !args.files.is_empty() {
        files::print(&args.files)?;
        return Ok(ExitCode::SUCCESS);
    }
    let settings = args.installation.settings()?;
    let changes = if settings.is_cluster() {
        tokio::runtime::Runtime::new()?.block_on(Box::pin(migrate_cluster(args, settings)))?
    } else {
        let data = settings.data_dir.as_deref().context(
            "pass -f, or the settings of the hosts with --kubeconfig, --in-cluster or --data-dir",
        )?;
        ensure!(
            args.backup.is_none(),
            "a data folder keeps its own copy in {}; omit --backup",
            folder::BACKUP
        );
        ensure!(
            data.join(folder::API).exists(),
            "{} has no embedded API; check the path, or pass --kubeconfig",
            data.display()
        );
        let changes = folder::migrate(&settings, data, args.options, |warning| warn(warning))?;
        if !changes.is_empty() && !args.options.dry_run {
            outln!("the backup is {}", data.join(folder::BACKUP).display());
        }
        changes
    };
    for change in &changes {
        outln!("{}", Escaped(change));
    }
    match (changes.is_empty(), args.options.dry_run) {
        (true, _) => outln!("nothing to migrate"),
        (false, true) => outln!("dry run: nothing was changed"),
        (false, false) => outln!("migrated; start the new hosts"),
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the changes.
async fn migrate_cluster(args: &MigrateArgs, mut settings: Settings) -> Result<Vec<String>> {
    ensure!(
        args.options.dry_run || args.backup.is_some(),
        "pass --backup with a folder for the backup, or --dry-run"
    );
    ensure!(
        settings.cluster_store.enabled != Some(true),
        "release 0.0.1 had no cluster store; migrate with its stores, and then move them with `configurator store export` and `import`"
    );
    settings.cluster_store.enabled = Some(false);
    folder::check_stores_exist(&settings, args.options)?;
    let Installation {
        config,
        secrets,
        client,
        ..
    } = Installation::open(&settings).await?;
    let client = client.context("pass --kubeconfig or --in-cluster")?;
    let spinner = progress::spinner("reading the cluster".to_owned());
    let Some(migration) = Migration::read(&client, config, secrets, None).await? else {
        return Ok(Vec::new());
    };
    drop(spinner);
    review(&migration, args.options, |warning| warn(warning))?;
    if let Some(backup) = args.backup.as_deref().filter(|_| !args.options.dry_run) {
        let file = write_backup(backup, &migration)
            .with_context(|| format!("cannot write a backup to {}", backup.display()))?;
        outln!("the backup is {}", file.display());
        let _spinner = progress::spinner("migrating".to_owned());
        migration
            .check_stopped(Duration::from_secs(args.probe_seconds))
            .await
            .map_err(|fault| anyhow::Error::msg(fault.message))?;
        migration.apply().await.context(
            "the migration is incomplete; keep the hosts stopped, and repeat the command",
        )?;
    }
    Ok(migration.summary())
}

/// Reports the findings, and fails if the migration must not begin.
pub(super) fn review(
    migration: &Migration,
    options: MigrationOptions,
    report: fn(&str),
) -> Result<()> {
    for object in migration.converted() {
        let mut manifest = Manifest {
            file: PathBuf::new(),
            object: object.clone(),
        };
        manifest.file = manifest.name().into();
        if manifest.is_configurator() {
            validate::check_schema(&manifest)
                .context("a converted Configurator is invalid; correct or delete the old one")?;
        }
    }
    let findings = &migration.findings;
    let mismatches = findings
        .mismatches
        .iter()
        .map(|mismatch| format!("{mismatch}; pass the settings that the hosts used"));
    let losses = Vec::from_iter(mismatches.chain(findings.losses.iter().cloned()));
    ensure!(
        losses.is_empty() || options.accept_loss,
        "{}. To continue anyway, run `configurator migrate --accept-loss`",
        Escaped(losses.join(". Also, "))
    );
    for warning in losses.iter().chain(&findings.warnings) {
        report(warning);
    }
    Ok(())
}

/// Writes a new file, because only the first attempt sees all of the old data.
fn write_backup(folder: &Path, migration: &Migration) -> Result<PathBuf> {
    create_folder(folder)?;
    let mut files = (1..u32::MAX).map(|attempt| folder.join(format!("migration-{attempt}.json")));
    let file = files
        .find(|file| !file.exists())
        .context("the folder is full")?;
    embedded::write_private(&file, &migration.backup().to_string())?;
    File::open(folder)?.sync_all()?;
    Ok(file)
}
