//! `configurator validate`.

mod api;
pub(crate) mod rules;
mod settings;
pub(crate) mod test;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use configurator_cluster::objects::text;
use configurator_core::count::counted;
use configurator_guest::load::LoadError;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::internal::configurator::reconciler::{
    check_memory, check_module, check_webhook_handlers,
};
use configurator_host::internal::declaration::{self, FlowSet};
use configurator_host::internal::testplane::TestKind;
use configurator_modules::{ModuleDirectory, ModulePolicies, ModuleSource as _};
use configurator_resource::EndpointSpec;
use serde_json::Value;

use self::api::ScratchApi;
pub use self::rules::check;
use self::rules::{Rules, schema_errors};
use crate::escape::Escaped;
use crate::manifests::{self, Manifest};
use crate::serialized::Serialized;
use crate::settings::ByteSize;
use crate::source_code::Text;
use crate::style::{BAD, FAINT, GOOD};
use crate::{builtin_modules, guest, progress};

/// The API groups whose objects the command checks.
const GROUPS: [&str; 2] = ["configurator.dev", "infra.testplane.io"];

/// Check Configurators, tests and settings without running anything.
#[derive(Args)]
pub struct ValidateArgs {
    /// Files or folders with manifests, or `-` for the standard input.
    #[arg(required_unless_present_any = ["config", "filename"])]
    files: Vec<PathBuf>,
    /// The same as FILES, spelled as in kubectl.
    #[arg(short, long, value_name = "FILE")]
    filename: Vec<PathBuf>,
    /// Folders with modules. Default: the folder of each manifest.
    #[arg(
        long,
        value_name = "DIR",
        env = "CONFIGURATOR_MODULES",
        value_delimiter = ':'
    )]
    modules: Vec<PathBuf>,
    /// Settings file for `run`, in TOML. Environment variables apply as they do for `run`.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Print the Configurators in the long form, as the host reads them. Loads no module.
    #[arg(long, conflicts_with = "config")]
    expand: bool,
}

/// Checks settings, Configurators and tests, and prints the errors. The checks are the same as those of `run`, the API and the host.
///
/// # Errors
/// Fails if a file cannot be read.
pub fn validate(args: &ValidateArgs) -> anyhow::Result<ExitCode> {
    let files = [&args.files[..], &args.filename].concat();
    if args.expand {
        return print_expansions(&files);
    }
    let mut invalid = 0;
    let mut guest_memory = None;
    if let Some(file) = &args.config {
        let errors = match settings::check(file) {
            Ok(settings) => {
                guest_memory = settings.guest_memory;
                Vec::new()
            }
            Err(error) => vec![format!("{error:#}")],
        };
        invalid += usize::from(!errors.is_empty());
        print_result(&file.display().to_string(), "", &errors);
    }
    if !files.is_empty() {
        invalid += validate_manifests(&files, &args.modules, guest_memory)?;
    }
    Ok(match invalid {
        0 => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    })
}

fn print_expansions(files: &[PathBuf]) -> anyhow::Result<ExitCode> {
    let mut manifests = manifests::read(files)?;
    check(&manifests)?;
    manifests.retain(Manifest::is_configurator);
    anyhow::ensure!(!manifests.is_empty(), "these files contain no Configurator");
    for Manifest { mut object, .. } in manifests {
        configurator_resource::short_form::expand(&mut object).map_err(anyhow::Error::msg)?;
        let endpoints = object
            .pointer_mut("/spec/endpoints")
            .and_then(Value::as_array_mut);
        for endpoint in endpoints
            .into_iter()
            .flatten()
            .filter_map(Value::as_object_mut)
        {
            let spec: EndpointSpec = serde_json::from_value(endpoint.clone().into())?;
            for expanded in spec
                .expanded_logins()
                .filter(|it| !it.url_fields.is_empty())
            {
                let field = expanded.field;
                let login = (expanded.login)
                    .map_err(|(name, problem)| anyhow::anyhow!("{field}.{name}: {problem}"))?;
                endpoint.remove(field);
                endpoint.insert("login".to_owned(), serde_json::to_value(login)?);
            }
        }
        let document = [Serialized::verbatim("---\n"), Serialized::yaml(&object)?];
        crate::output::data(&Serialized::join(document, ""));
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints the name of the checked item and its errors.
fn print_result(name: &str, note: &str, errors: &[String]) {
    let name = Escaped(name);
    if errors.is_empty() {
        outln!("{GOOD}✓{GOOD:#} {name}{FAINT}{note}{FAINT:#}");
        return;
    }
    outln!("{BAD}✗{BAD:#} {name}");
    for line in errors.iter().flat_map(|error| error.lines()) {
        outln!("  {}", Escaped(line));
    }
}

/// Checks the host's resources and the tests in these files, and returns how many are invalid. Enforces the host's
/// `guest_memory` setting if it is known.
fn validate_manifests(
    files: &[PathBuf],
    modules: &[PathBuf],
    guest_memory: Option<ByteSize>,
) -> anyhow::Result<usize> {
    let manifests = manifests::read_with_definitions(files)?;
    let rules = Rules::new(&manifests)?;
    let guest = GuestRuntime::new(GuestOptions {
        memory: guest_memory.map_or(u64::MAX, |memory| memory.0),
        interpreters: builtin_modules::interpreters(modules),
        ..guest::options()
    })?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let (own, others): (Vec<_>, Vec<_>) = manifests.iter().partition(|manifest| {
        let group = text(&manifest.object, "/apiVersion").split('/').next();
        group.is_some_and(|group| GROUPS.contains(&group))
    });
    anyhow::ensure!(
        !own.is_empty(),
        "these files contain no Configurator, Flow, Command, ConfiguratorPolicy or test"
    );
    let mut api = runtime.block_on(ScratchApi::open())?;
    let mut tests = test::Checker::new(modules);
    let mut invalid = 0;
    for manifest in own {
        let test = TestKind::of(&manifest.object);
        let mut errors = match test {
            Some(kind) => tests.errors(kind, manifest)?,
            None => rules.errors(manifest),
        };
        if errors.is_empty() {
            let definition = test.map(TestKind::definition).transpose()?;
            let definition = definition.as_ref().or(rules.definition(manifest.kind()));
            let applied = runtime.block_on(api.check(definition, manifest.object.clone()));
            errors.extend(applied.err().map(|error| error.to_string()));
        }
        let mut note = "";
        if errors.is_empty() && manifest.is_configurator() {
            let mut folders = modules.to_vec();
            folders.extend(manifest.file.parent().map(PathBuf::from));
            builtin_modules::add_released(&mut folders);
            errors = runtime.block_on(load_errors(
                manifest,
                &manifests,
                &rules.flows,
                &guest,
                folders,
            ));
            note = unchecked_note(manifest, &manifests).unwrap_or_default();
        }
        invalid += usize::from(!errors.is_empty());
        let name = format!("{} {}", manifest.file.display(), manifest.name());
        print_result(&name, note, &errors);
    }
    runtime.block_on(crate::idle_rules::warn(&api.client, &manifests));
    crate::webhooks::warn_about_scale(&manifests);
    crate::conversions::warn_about_missing_placeholders(&manifests);
    warn_about_ledgers(&manifests);
    crate::source_code::warn_about_sources(&manifests);
    if !others.is_empty() {
        let kinds = BTreeSet::from_iter(others.iter().map(|manifest| manifest.kind()));
        let kinds = Escaped(Vec::from_iter(kinds).join(", "));
        let count = counted(others.len(), "other object");
        outln!("{FAINT}{count} not checked: {kinds}{FAINT:#}");
    }
    Ok(invalid)
}

/// Warns about the fields that a cleanup may lack, and about a timeout without an effect.
fn warn_about_ledgers(manifests: &[Manifest]) {
    for manifest in manifests.iter().filter(|one| one.is_configurator()) {
        let Ok(declared) = manifest.configurator() else {
            continue;
        };
        let (file, name) = (manifest.file.display(), manifest.name());
        for (field, warning) in declared.spec.ledger_warnings() {
            crate::input::warn(format_args!("{file} {name}: {field}: {warning}"));
        }
        let spec = &declared.spec;
        if spec.sets.is_some() && manifest.object.pointer("/spec/deletion/timeout").is_some() {
            crate::input::warn(format_args!(
                "{file} {name}: spec.deletion.timeout: has no effect with `sets`, which the short form turns on; if the handler returns no set, remove `sets` from the output of `validate --expand`, and use that"
            ));
        }
        if !spec.watch.is_shared_kind()
            && spec.deletion.by == configurator_resource::DeletionBySpec::Ledger
            && spec.sets.is_none()
            && !spec.deletion.phases.is_empty()
            && spec.ledger_warnings().next().is_none()
        {
            crate::input::warn(format_args!(
                "{file} {name}: spec.deletion.by: with `Ledger`, the cleanup of an object that is deleted while no host runs gets only its name and uid; if it reads other fields, set `by: Finalizer`"
            ));
        }
    }
}

/// Returns the note for a Configurator with a module that only a host can fetch.
fn unchecked_note(manifest: &Manifest, all: &[Manifest]) -> Option<&'static str> {
    let spec = manifest.configurator().ok()?.spec;
    if spec.module.file.is_none() && spec.module.source.is_none() {
        return Some(" without its module, which is not a local file");
    }
    let mut sources = spec
        .all_modules()
        .filter_map(|module| module.spec.source.as_ref());
    sources
        .any(|source| matches!(Text::find(source, manifest, all), Ok(None)))
        .then_some(" without its source code, whose ConfigMap is not in these files")
}

/// Returns the errors that a host with these flows and module folders finds when it loads a Configurator.
async fn load_errors(
    manifest: &Manifest,
    all: &[Manifest],
    flows: &FlowSet,
    guest: &GuestRuntime,
    folders: Vec<PathBuf>,
) -> Vec<String> {
    let resource = match manifest.configurator() {
        Ok(resource) => resource,
        Err(error) => return vec![error.to_string()],
    };
    let configurator = match declaration::check(&resource, flows) {
        Ok(configurator) => configurator,
        Err(error) => return vec![error.to_string()],
    };
    if let Err(refused) = check_memory(&configurator, guest.memory().limit()) {
        return vec![refused.message];
    }
    let directory = ModuleDirectory::of(folders).poll_interval(Duration::ZERO);
    let mut errors = Vec::new();
    for declared in resource.spec.all_modules() {
        let loading = async {
            let text = match &declared.spec.source {
                Some(source) => Text::find(source, manifest, all)?,
                None => None,
            };
            let policies = ModulePolicies::default();
            let bytes = match (&text, &declared.spec.file) {
                (Some(text), _) => text.module(),
                (None, Some(_)) => directory.fetch(declared.spec, &policies).await?.bytes,
                // Only a host can fetch from a registry or a cluster.
                (None, None) => return Ok(None),
            };
            let location = declared.spec.display_name();
            let _spinner = progress::spinner(format!("compiling {location}"));
            let loaded = guest.load(bytes, &location).await;
            if let (Err(LoadError::Source { message, .. }), Some(text)) = (&loaded, &text)
                && let Some(place) = text.locate(message)
            {
                anyhow::bail!("{place}: {message}");
            }
            anyhow::Ok(Some(loaded?))
        };
        errors.extend(match loading.await {
            Ok(None) => None,
            Ok(Some(module)) => check_module(declared, &configurator, &module)
                .and_then(|()| match declared.key {
                    None => check_webhook_handlers(&resource, &module),
                    Some(_) => Ok(()),
                })
                .err()
                .map(|refusal| refusal.message),
            Err(error) => Some(format!("{}: {error}", declared.path())),
        });
    }
    errors
}

/// Checks the manifest of a Configurator as an API server would.
///
/// # Errors
/// Fails with a message that lists every unknown or invalid field.
pub fn check_schema(manifest: &Manifest) -> anyhow::Result<()> {
    let errors = schema_errors(&manifests::schema()?, &mut manifest.object.clone());
    anyhow::ensure!(
        errors.is_empty(),
        "{}: {}",
        manifest.file.display(),
        errors.join("; ")
    );
    Ok(())
}
