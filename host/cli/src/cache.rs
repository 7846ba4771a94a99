//! `configurator cache` inspects and prunes the cache of compiled modules.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context as _;
use clap::{Args, Subcommand};
use configurator_core::count::counted;
use configurator_guest::cache::{CacheFolder, CachedModule};
use configurator_guest::options::GuestOptions;
use jiff::{SignedDuration, Timestamp};
use serde_json::json;

use crate::listing::{Listing, OutputArgs, Row};
use crate::settings::Settings;
use crate::style::{BAD, FAINT, GOOD};
use crate::user_cache::default_module_cache;

/// The note shown for cache entries that this build of the host does not use.
const INCOMPATIBLE_NOTE: &str = "not usable by this host";

/// Manage the cache of compiled modules.
#[derive(Args)]
pub struct CacheArgs {
    #[command(subcommand)]
    command: Command,
    #[command(flatten)]
    folder: CacheFolderArgs,
}

/// The folder of the cache.
#[derive(Args)]
pub struct CacheFolderArgs {
    /// Cache folder. Default: the folder that a host run by the current user would use.
    #[arg(
        long,
        value_name = "DIR",
        env = "CONFIGURATOR_MODULE_CACHE",
        global = true
    )]
    module_cache: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// List the cached modules: digest, size and time of last use.
    List(OutputArgs),
    /// Read every file, and fail if one that this host would use is damaged or untrusted.
    Verify,
    /// Remove files that this host would not use: files from other builds, damaged files, and files left by a crash.
    Prune {
        /// Also remove modules unused for this long, such as 720h or "30 minutes".
        #[arg(long, value_name = "DURATION")]
        unused_for: Option<SignedDuration>,
        /// Also remove the least recently used modules until the cache has at most this many bytes.
        #[arg(long, value_name = "BYTES")]
        max_size: Option<u64>,
        /// Remove everything.
        #[arg(long)]
        all: bool,
    },
}

impl CacheFolderArgs {
    /// Opens the folder, and creates it if needed.
    ///
    /// # Errors
    /// Fails if the host's settings are invalid, or the folder is unusable or writable by other users.
    pub fn open(&self) -> anyhow::Result<CacheFolder> {
        let folder = match (&self.module_cache, std::env::var_os("CONFIGURATOR_CONFIG")) {
            (None, Some(file)) if !file.is_empty() => {
                Settings::read(Some(file.as_ref()), &json!({}))?.module_cache
            }
            (folder, _) => folder.clone(),
        };
        let folder = folder.or_else(default_module_cache);
        let folder = folder.context("no cache folder found; pass --module-cache")?;
        Ok(CacheFolder::open(&GuestOptions {
            parallel_calls: 1,
            module_cache: Some(folder),
            ..GuestOptions::default()
        })?)
    }
}

/// Runs the `cache` subcommand.
///
/// # Errors
/// Fails if the folder is unusable or the command cannot remove a file.
pub fn cache(args: &CacheArgs) -> anyhow::Result<ExitCode> {
    let cache = args.folder.open()?;
    let modules = cache.list().context("cannot read the cache")?;
    match &args.command {
        Command::List(output) => {
            let listing = Listing {
                header: ["MODULE", "BYTES", "LAST USED", "NOTE", "FILE"],
                wide_columns: 1,
                rows: modules.iter().rev().map(row).collect(),
            };
            listing.print(*output)?;
            if output.is_table() {
                let size: u64 = modules.iter().map(|module| module.size).sum();
                outln!(
                    "{FAINT}{}, {size} bytes{FAINT:#}",
                    counted(modules.len(), "file")
                );
            }
            Ok(ExitCode::SUCCESS)
        }
        Command::Verify => {
            let mut code = ExitCode::SUCCESS;
            for module in &modules {
                if module.module.is_some() && !module.is_compatible {
                    outln!("{FAINT}- {}: {INCOMPATIBLE_NOTE}{FAINT:#}", name_of(module));
                    continue;
                }
                match cache.verify(module) {
                    None => outln!("{GOOD}✓{GOOD:#} {}", name_of(module)),
                    Some(reason) => {
                        code = ExitCode::FAILURE;
                        outln!("{BAD}✗{BAD:#} {}: {reason}", name_of(module));
                    }
                }
            }
            Ok(code)
        }
        Command::Prune {
            unused_for,
            max_size,
            all,
        } => {
            let oldest = unused_for.map(|span| Timestamp::now().as_second() - span.as_secs());
            let should_remove = |module: &CachedModule| {
                *all || !module.is_compatible
                    || oldest.is_some_and(|oldest| module.last_used < oldest)
                    || cache.verify(module).is_some()
            };
            let (mut evicted, mut kept): (Vec<_>, Vec<_>) =
                modules.into_iter().partition(should_remove);
            let mut size: u64 = kept.iter().map(|module| module.size).sum();
            while max_size.is_some_and(|max| size > max) && !kept.is_empty() {
                let module = kept.remove(0);
                size -= module.size;
                evicted.push(module);
            }
            for module in &evicted {
                let removed = cache.remove(module);
                removed.with_context(|| format!("cannot remove {}", module.file))?;
                outln!(
                    "{} {:>10} {} removed",
                    name_of(module),
                    module.size,
                    last_used(module)
                );
            }
            outln!(
                "{FAINT}remaining: {}, {size} bytes{FAINT:#}",
                counted(kept.len(), "file")
            );
            Ok(ExitCode::SUCCESS)
        }
    }
}

fn name_of(module: &CachedModule) -> String {
    let digest = module.module.as_ref().map(ToString::to_string);
    digest.unwrap_or_else(|| module.file.clone())
}

fn last_used(module: &CachedModule) -> String {
    Timestamp::from_second(module.last_used)
        .unwrap_or_default()
        .to_string()
}

fn row(module: &CachedModule) -> Row<5> {
    let (name, used) = (name_of(module), last_used(module));
    let note = if module.is_compatible {
        ""
    } else {
        INCOMPATIBLE_NOTE
    };
    Row {
        item: json!({"module": name, "bytes": module.size, "lastUsed": used, "compatible": module.is_compatible, "file": module.file}),
        cells: [
            name.clone(),
            module.size.to_string(),
            used,
            note.to_owned(),
            module.file.clone(),
        ],
        name,
    }
}
