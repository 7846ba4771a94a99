//! `configurator store import`: writes what the stores lack of an archive.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_core::layers::Write;
use configurator_core::partition::{Partition, strip_partition};
use configurator_sinks::configstore::is_host_key;
use configurator_sinks::secretstore::{STATE_KEY, is_host_secret};

use super::archive::{Archive, Origin, read_passphrase};
use super::contents::Contents;
use super::installation::{IDENTITY_NAMESPACE, Installation, InstallationArgs, uses_whole_mount};
use super::{for_each, listed};
use crate::input::warn;

#[derive(Args)]
pub struct ImportArgs {
    /// Archive to read.
    file: PathBuf,
    /// File with the passphrase of the archive.
    #[arg(long, value_name = "FILE")]
    passphrase_file: PathBuf,
    /// Check the archive, list the changes, and make none.
    #[arg(long)]
    dry_run: bool,
    /// Replace keys and secrets that have another value in the stores.
    #[arg(long)]
    overwrite: bool,
    /// Delete keys and secrets that the archive lacks.
    #[arg(long)]
    prune: bool,
    /// Omit the keys of handlers if the target has no durable config store.
    #[arg(long)]
    omit_config: bool,
    /// Import into a cluster whose objects have other uids. Omits the host's records, and matches namespaces by name.
    #[arg(long)]
    new_uids: bool,
    #[command(flatten)]
    installation: InstallationArgs,
}

#[derive(Clone, Copy, PartialEq)]
enum Name<'a> {
    Key(&'a str),
    Secret(&'a str),
}

/// The differences between an archive and the stores.
#[derive(Default)]
struct Differences<'a> {
    /// The stores lack these, or have the value with a lower version.
    missing: Vec<Name<'a>>,
    /// The stores have another value.
    changed: Vec<Name<'a>>,
    /// Only the stores have these.
    extra: Vec<Name<'a>>,
}

/// Makes every check before the first write.
pub async fn import(args: &ImportArgs) -> Result<()> {
    let settings = args.installation.settings()?;
    ensure!(
        !(args.prune && uses_whole_mount(&settings)),
        "vault.prefix is empty, so --prune could delete the secrets of other applications; list the extra entries with --dry-run, and delete them yourself"
    );
    let Archive {
        origin,
        mut contents,
    } = Archive::read(&args.file, &read_passphrase(&args.passphrase_file)?)?;
    outln!("archive of {} ({contents})", origin.time);
    let target = Installation::open(&settings).await?;
    target.check_durable()?;
    match args.new_uids {
        true => adapt_to_new_uids(&mut contents, &origin, &target).await?,
        false => check_cluster(&origin, &target).await?,
    }
    let homeless = Vec::from_iter(contents.keys.keys().filter(|key| !target.is_durable(key)));
    if !homeless.is_empty() {
        let problem = format!(
            "the target has no durable config store for {}",
            listed(&homeless)
        );
        ensure!(
            args.omit_config,
            "{problem}, so nothing was imported; pass --etcd-endpoint or --data-dir, or --omit-config to leave them out"
        );
        warn(format_args!("{problem}; they are omitted"));
        contents.keys.retain(|key, _| target.is_durable(key));
    }
    let (stored, _) = Contents::read(&target, "reading").await?;
    let Differences {
        missing,
        changed,
        mut extra,
    } = Differences::of(&contents, &stored);
    if args.dry_run {
        for (verb, names) in [
            ("add", &missing),
            ("overwrite", &changed),
            (if args.prune { "delete" } else { "keep" }, &extra),
        ] {
            names.iter().for_each(|name| outln!("would {verb} {name}"));
        }
    }
    ensure!(
        args.overwrite || changed.is_empty(),
        "the stores have other values for {}, so nothing was imported; export them first if you need them, and pass --overwrite",
        listed(&changed)
    );
    if args.dry_run {
        outln!(
            "the archive fits the stores: {} to add, {} to overwrite, {} to delete; nothing was written",
            missing.len(),
            changed.len(),
            if args.prune { extra.len() } else { 0 }
        );
        return Ok(());
    }
    if !args.prune && !extra.is_empty() {
        warn(format_args!(
            "the stores keep {}, which the archive lacks; --prune deletes them",
            listed(&extra)
        ));
        extra.clear();
    }
    target.prepare_writes().await?;
    // The state key goes first, so that a host that starts too early does not create another.
    let (first, rest): (Vec<Name<'_>>, Vec<Name<'_>>) = missing
        .iter()
        .chain(&changed)
        .chain(&extra)
        .copied()
        .partition(|name| *name == Name::Secret(STATE_KEY));
    for names in [first, rest] {
        let write = async |name: &Name<'_>| {
            name.copy(&contents, &target)
                .await
                .with_context(|| format!("cannot write {name}"))
        };
        let written = for_each("writing", &names, write).await;
        written
            .context("the import is incomplete; keep the hosts stopped, and repeat the command")?;
    }
    verify(&contents, &target, args.prune).await?;
    outln!(
        "imported and verified: {} added, {} overwritten, {} deleted",
        missing.len(),
        changed.len(),
        extra.len()
    );
    Ok(())
}

async fn verify(contents: &Contents, target: &Installation, is_pruned: bool) -> Result<()> {
    let (stored, _) = Contents::read(target, "verifying").await?;
    let Differences {
        missing,
        changed,
        extra,
    } = Differences::of(contents, &stored);
    let wrong = [missing, changed, if is_pruned { extra } else { Vec::new() }].concat();
    ensure!(
        wrong.is_empty(),
        "the stores differ from the archive in {}; stop all hosts, and repeat the command",
        listed(&wrong)
    );
    let raised = contents
        .secrets
        .iter()
        .filter(|&(name, secret)| stored.secrets.get(name) != Some(secret));
    let raised = Vec::from_iter(raised.map(|(name, _)| name));
    if !raised.is_empty() {
        outln!(
            "these secrets have a higher version than in the archive, because a store never reuses one: {}",
            listed(&raised)
        );
    }
    Ok(())
}

async fn check_cluster(origin: &Origin, target: &Installation) -> Result<()> {
    match (
        origin.namespaces.get(IDENTITY_NAMESPACE),
        target.namespace_uid(IDENTITY_NAMESPACE).await?,
    ) {
        (Some(exported), Some(found)) => ensure!(
            *exported == found,
            "the archive is from another cluster, and its data belongs to the uids of that cluster's objects; check --kubeconfig, or pass --new-uids"
        ),
        _ => warn(
            "the archive has no API objects; start the hosts with the cluster, or the file cluster.redb, that they used before",
        ),
    }
    for (name, uid) in origin.namespaces.iter().filter(|_| target.client.is_some()) {
        if target.namespace_uid(name).await?.as_ref() != Some(uid) {
            warn(format_args!(
                "the namespace {name} was deleted or recreated after the export, so hosts will remove its old partition; see --new-uids"
            ));
        }
    }
    Ok(())
}

/// Moves each partition to the namespace of the same name, and omits what describes objects by uid.
async fn adapt_to_new_uids(
    contents: &mut Contents,
    origin: &Origin,
    target: &Installation,
) -> Result<()> {
    contents.keys.retain(|key, _| !is_host_key(key));
    contents
        .secrets
        .retain(|name, _| name == STATE_KEY || !is_host_secret(name));
    let mut partitions = BTreeMap::new();
    for name in contents.namespaces() {
        let Some(old) = origin.namespaces.get(name) else {
            warn(format_args!(
                "the export saw no namespace {name}, so its partition keeps its old uid, and hosts will remove it"
            ));
            continue;
        };
        let new = target.namespace_uid(name).await?;
        let new = new.with_context(|| {
            format!("the archive has data of the namespace {name}; create that namespace first")
        })?;
        partitions.insert(
            Partition::of_namespace(name, old).prefix().to_owned(),
            Partition::of_namespace(name, &new),
        );
    }
    let moved = |name: &str| {
        let relative = strip_partition(name);
        let partition = name
            .strip_suffix(relative)
            .and_then(|prefix| partitions.get(prefix));
        partition.map_or_else(
            || name.to_owned(),
            |partition| format!("{}{relative}", partition.prefix()),
        )
    };
    let Contents { keys, secrets } = std::mem::take(contents);
    contents
        .keys
        .extend(keys.into_iter().map(|(key, value)| (moved(&key), value)));
    contents.secrets.extend(
        secrets
            .into_iter()
            .map(|(name, secret)| (moved(&name), secret)),
    );
    outln!("without the host's records and the revisions of sets ({contents})");
    Ok(())
}

impl<'a> Differences<'a> {
    fn of(archived: &'a Contents, stored: &'a Contents) -> Self {
        let mut found = Self::default();
        for (name, secret) in &archived.secrets {
            match stored.secrets.get(name) {
                Some(stored) if stored.value != secret.value => {
                    found.changed.push(Name::Secret(name))
                }
                Some(stored) if stored.version >= secret.version => {}
                _ => found.missing.push(Name::Secret(name)),
            }
        }
        for (key, value) in &archived.keys {
            match stored.keys.get(key) {
                Some(stored) if stored == value => {}
                Some(_) => found.changed.push(Name::Key(key)),
                None => found.missing.push(Name::Key(key)),
            }
        }
        // A deleted state key would stop every host.
        let secrets = stored
            .secrets
            .keys()
            .filter(|name| *name != STATE_KEY && !archived.secrets.contains_key(*name));
        found
            .extra
            .extend(secrets.map(String::as_str).map(Name::Secret));
        let keys = stored
            .keys
            .keys()
            .filter(|key| !archived.keys.contains_key(*key));
        found.extra.extend(keys.map(String::as_str).map(Name::Key));
        found
    }
}

impl Name<'_> {
    /// Makes the target equal to the contents for this name.
    async fn copy(self, contents: &Contents, target: &Installation) -> Result<()> {
        match self {
            Self::Key(key) => {
                let write = match contents.keys.get(key) {
                    Some(value) => Write::Put(key.to_owned(), value.clone()),
                    None => Write::Delete(key.to_owned()),
                };
                target.config.write(vec![write], &[]).await?;
            }
            Self::Secret(name) => match contents.secrets.get(name) {
                Some(secret) => target.secrets.restore(name, secret.clone()).await?,
                None => target.secrets.delete(name).await.map(drop)?,
            },
        }
        Ok(())
    }
}

impl fmt::Display for Name<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Key(key) => write!(f, "the key {key:?}"),
            Self::Secret(name) => write!(f, "the secret {name:?}"),
        }
    }
}
