//! `configurator plan` and `configurator undo`.
//!
//! A set describes the objects, keys and secrets that should exist for a watched object. That object is the set's owner.

mod targets;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, Result, bail};
use clap::{Args, ValueEnum};
use configurator_core::request::ObjectRef;
use configurator_host::internal::preview::{DEFAULT_LIMIT, DEFAULT_TIMEOUT_SECONDS};
use configurator_host::preview::{Preview, PreviewRequest, Subject};
use serde::Serialize;

use crate::configurators::key_of;
use crate::escape::Escaped;
use crate::plan_text::PlanText;
use crate::serialized::Serialized;
use crate::settings::Settings;
use crate::style::BAD;
use crate::{admin, manifests};

/// The exit code of a plan with changes.
const CHANGES: u8 = 2;
const NO_SOCKET: &str =
    "planning requires a running host, and its settings have neither admin_socket nor data_dir";

/// Show the changes that a running host would make.
#[derive(Args)]
pub struct PlanArgs {
    /// Configurator: NAMESPACE/NAME, or NAME of a ClusterConfigurator. Default: all in the files.
    configurator: Option<String>,
    /// Watched objects: NAMESPACE/NAME or NAME. Default: the objects in the files, or else all watched objects.
    owners: Vec<String>,
    /// Plan as if you had applied these manifests: Configurators, watched objects, or both. Repeatable.
    #[arg(short = 'f', long = "filename", value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Plan with this module instead of spec.module.
    #[arg(long, value_name = "FILE")]
    module: Option<PathBuf>,
    /// Send the handlers' reads to outside servers and containers even with -f, --module or --as. Use it only for files that you trust.
    #[arg(long)]
    send_reads: bool,
    /// Plan as if you had deleted the named objects.
    #[arg(long, requires = "owners")]
    delete: bool,
    /// Maximum number of objects to plan if you name no objects.
    #[arg(long, value_name = "NUMBER", default_value_t = DEFAULT_LIMIT)]
    limit: usize,
    #[command(flatten)]
    common: CommonArgs,
}

/// Restore an earlier revision of a set.
#[derive(Args)]
pub struct UndoArgs {
    /// Configurator: NAMESPACE/NAME, or NAME of a ClusterConfigurator.
    configurator: String,
    /// Owner of the set: NAMESPACE/NAME or NAME.
    owner: String,
    /// Revision to restore. Default: the newest earlier revision that was ready.
    #[arg(long, value_name = "REVISION")]
    to: Option<u64>,
    /// End the undo, so that the handlers control the set again.
    #[arg(long, conflicts_with = "to")]
    release: bool,
    /// Execute the plan. Without this flag, the command only shows the plan.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    common: CommonArgs,
}

/// Join the standard streams to the admin socket. `plan` and `undo` run this in the Pod of a host.
#[derive(Args)]
pub struct RelayArgs {
    /// Settings file of the host.
    #[arg(long, value_name = "FILE", env = "CONFIGURATOR_CONFIG")]
    config: Option<PathBuf>,
}

#[derive(Args)]
struct CommonArgs {
    #[command(flatten)]
    host: HostArgs,
    /// Settings file of a local host. Without a local host, the command asks one in a Pod, which needs kubectl and the permission pods/exec.
    #[arg(long, value_name = "FILE", env = "CONFIGURATOR_CONFIG")]
    config: Option<PathBuf>,
    #[command(flatten)]
    pods: admin::pod::Pods,
    /// Send Kubernetes requests as this user. The host needs permission to impersonate the user.
    #[arg(long = "as", value_name = "USER")]
    user: Option<String>,
    /// Group of the impersonated user. Repeatable.
    #[arg(long = "as-group", value_name = "GROUP", requires = "user")]
    groups: Vec<String>,
    /// Time limit for computing the plan.
    #[arg(long, value_name = "SECONDS", default_value_t = DEFAULT_TIMEOUT_SECONDS)]
    timeout: u64,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = Format::Text)]
    output: Format,
}

#[derive(Args, Serialize)]
pub struct HostArgs {
    /// Data folder of the host.
    #[arg(long, value_name = "DIR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    data_dir: Option<PathBuf>,
    /// Admin socket of the host. Default: admin.sock in its data folder.
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    admin_socket: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Format {
    /// The changes, including the fields of updated objects.
    Text,
    /// Like text, but also includes the fields of new objects.
    Wide,
    /// The full plan, in machine-readable form.
    Json,
}

/// Prints the plan.
///
/// # Errors
/// Fails if a file is invalid or the host cannot compute the plan.
pub fn plan(args: PlanArgs) -> Result<ExitCode> {
    let named = args.configurator.as_deref().map(key_of).transpose()?;
    let owners: Vec<ObjectRef> = args
        .owners
        .iter()
        .map(|text| ObjectRef::parse(text))
        .collect();
    let targets = targets::targets(manifests::read(&args.files)?, named, !owners.is_empty())?;
    let module = args.module.map(|file| {
        crate::source_code::read_module(&file)
            .map(|bytes| bytes.to_vec())
            .with_context(|| format!("cannot read the module {}", file.display()))
    });
    let module = module.transpose()?;
    let mut requests = Vec::new();
    for target in targets {
        let subject = match (owners.is_empty(), target.objects.is_empty()) {
            (true, true) => Subject::All,
            (true, false) => Subject::Applied(target.objects),
            (false, true) if args.delete => Subject::Deleted(owners.clone()),
            (false, true) => Subject::Stored(owners.clone()),
            (false, false) => {
                bail!("specify watched objects either by name or in files, but not both")
            }
        };
        requests.push(PreviewRequest {
            declaration: target.declaration,
            module: module.clone(),
            sends_reads: args.send_reads,
            limit: args.limit,
            ..PreviewRequest::new(target.configurator, subject)
        });
    }
    match <[_; 1]>::try_from(requests) {
        Ok([request]) => args.common.show(request, false),
        Err(requests) => args.common.show_all(requests),
    }
}

/// Prints the plan of an undo. With `--yes`, the host also executes the plan.
///
/// # Errors
/// Fails if the revision does not exist or the host cannot compute the plan.
pub fn undo(args: UndoArgs) -> Result<ExitCode> {
    let owner = ObjectRef::parse(&args.owner);
    let subject = match args.release {
        true => Subject::Released(owner),
        false => Subject::Undone { owner, to: args.to },
    };
    let code = args.common.show(
        PreviewRequest::new(key_of(&args.configurator)?, subject),
        args.yes,
    )?;
    errln!(
        "{}",
        match (code == ExitCode::FAILURE, args.yes) {
            (true, _) => "Nothing was changed.",
            (false, false) => "Nothing was changed. Add --yes to execute this plan.",
            (false, true) =>
                "The host is executing this plan. Follow it with `kubectl get objectsets --watch`.",
        }
    );
    Ok(code)
}

/// Relays one request to the host with these settings.
///
/// # Errors
/// Fails if the host has no socket, or is unreachable.
pub fn relay(args: &RelayArgs) -> Result<ExitCode> {
    let settings = Settings::read(args.config.as_deref(), &serde_json::json!({}))?;
    admin::pod::relay(&admin::path_of(&settings).context(NO_SOCKET)?)?;
    Ok(ExitCode::SUCCESS)
}

impl CommonArgs {
    fn show(&self, request: PreviewRequest, executes: bool) -> Result<ExitCode> {
        let preview = self.request(request, executes)?;
        self.print(&preview)?;
        Ok(exit_code([&preview], executes))
    }

    /// Prints the plans of several Configurators. One that the host cannot plan does not hide the others.
    fn show_all(&self, requests: Vec<PreviewRequest>) -> Result<ExitCode> {
        let (mut previews, mut has_failed) = (BTreeMap::new(), false);
        for request in requests {
            let name = request.configurator.to_string();
            match self.request(request, false) {
                Ok(preview) => drop(previews.insert(name, preview)),
                Err(error) => {
                    has_failed = true;
                    errln!("{BAD}error:{BAD:#} {}: {error:#}", Escaped(name));
                }
            }
        }
        if self.output == Format::Json {
            crate::output::data(&Serialized::json(&previews)?);
        } else {
            for (name, preview) in &previews {
                outln!("# {}", Escaped(name));
                self.print(preview)?;
            }
        }
        Ok(if has_failed {
            ExitCode::FAILURE
        } else {
            exit_code(previews.values(), false)
        })
    }

    fn request(&self, request: PreviewRequest, executes: bool) -> Result<Preview> {
        let settings = Settings::read(self.config.as_deref(), &self.host)?;
        let host = match admin::path_of(&settings) {
            Some(path) => admin::Host::Local(path),
            // The file may be about another cluster than the kubeconfig.
            None if self.config.is_some() => bail!(NO_SOCKET),
            None => admin::Host::InPod(Box::new(self.pods.clone())),
        };
        let request = PreviewRequest {
            user: self.user.clone(),
            groups: self.groups.clone(),
            timeout_seconds: self.timeout,
            ..request
        };
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        runtime.block_on(host.preview(request, executes))
    }

    fn print(&self, preview: &Preview) -> Result<()> {
        match self.output {
            Format::Json => crate::output::data(&Serialized::json(preview)?),
            format => out!(
                "{}",
                PlanText {
                    preview,
                    is_wide: format == Format::Wide
                }
                .styled()
            ),
        }
        Ok(())
    }
}

fn exit_code<'a>(previews: impl IntoIterator<Item = &'a Preview>, executes: bool) -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    for preview in previews {
        if preview.has_errors() {
            return ExitCode::FAILURE;
        }
        // Owners beyond the limit may have changes.
        if !executes && (preview.writes().next().is_some() || preview.is_truncated) {
            code = CHANGES.into();
        }
    }
    code
}
