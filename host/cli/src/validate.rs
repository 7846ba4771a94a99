//! `configurator validate`.

mod policy;
mod test;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::controller::reconciler::{check_memory, check_module};
use configurator_host::declaration::{self, FlowSet};
use configurator_host::modules::{ModuleDirectory, ModulePolicies, ModuleSource as _};
use configurator_host::resource;
use configurator_host::testplane::TestKind;
use configurator_schema::Schema;

use crate::manifests::{self, Manifest};
use crate::servers;
use crate::settings::{ByteSize, Settings};
use crate::terminal::{BAD, FAINT, GOOD};
use crate::{guest, progress};

/// Check Configurators, tests and settings without running anything.
#[derive(Args)]
pub struct ValidateArgs {
    /// Files or folders with manifests.
    #[arg(required_unless_present = "config")]
    files: Vec<PathBuf>,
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
}

/// Checks settings, Configurators and tests, and prints the errors. The checks are the same as those of `run`, the API and the host.
///
/// # Errors
/// Fails if a file cannot be read.
pub fn validate(args: &ValidateArgs) -> anyhow::Result<ExitCode> {
    let mut invalid = 0;
    let mut guest_memory = None;
    if let Some(file) = &args.config {
        let no_flags = serde_json::Map::new();
        let settings = Settings::read(Some(file), &no_flags);
        let checked = settings.and_then(|settings| {
            servers::check(&settings)?;
            Ok(settings)
        });
        let errors = match checked {
            Ok(settings) => {
                guest_memory = settings.guest_memory;
                Vec::new()
            }
            Err(error) => vec![format!("{error:#}")],
        };
        invalid += usize::from(!errors.is_empty());
        print_result(&file.display().to_string(), "", &errors);
    }
    if !args.files.is_empty() {
        invalid += validate_manifests(&args.files, &args.modules, guest_memory)?;
    }
    Ok(match invalid {
        0 => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    })
}

/// Prints the name of the checked item and its errors.
fn print_result(name: &str, note: &str, errors: &[String]) {
    if errors.is_empty() {
        anstream::println!("{GOOD}✓{GOOD:#} {name}{FAINT}{note}{FAINT:#}");
        return;
    }
    anstream::println!("{BAD}✗{BAD:#} {name}");
    for error in errors {
        anstream::println!("  {error}");
    }
}

/// Checks the Configurators, ConfiguratorPolicies and tests in these files, and returns how many are invalid. Enforces the host's
/// `guest_memory` setting if it is known.
fn validate_manifests(
    files: &[PathBuf],
    modules: &[PathBuf],
    guest_memory: Option<ByteSize>,
) -> anyhow::Result<usize> {
    let manifests = manifests::read(files)?;
    let flows = manifests::flows(&manifests)?;
    let guest = GuestRuntime::new(GuestOptions {
        memory: guest_memory.map_or(u64::MAX, |memory| memory.0),
        ..guest::options()
    })?;
    let schema = manifests::schema()?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let mut checked = 0;
    let mut invalid = 0;
    for manifest in manifests
        .iter()
        .filter(|manifest| manifest.is_configurator())
    {
        checked += 1;
        let mut folders = modules.to_vec();
        folders.extend(manifest.file.parent().map(PathBuf::from));
        let errors = runtime.block_on(errors(manifest, &schema, &flows, &guest, folders));
        let name = format!("{} {}", manifest.file.display(), manifest.name());
        invalid += usize::from(!errors.is_empty());
        let note = match manifest.object.pointer("/spec/module/file") {
            Some(_) => "",
            None => " without its module, which is not a local file",
        };
        print_result(&name, note, &errors);
    }
    let mut tests = test::Checker::new(modules);
    for manifest in &manifests {
        let errors = match TestKind::of(&manifest.object) {
            Some(kind) => tests.errors(kind, manifest)?,
            None if policy::is_policy(&manifest.object) => policy::errors(manifest.object.clone())?,
            None => continue,
        };
        checked += 1;
        invalid += usize::from(!errors.is_empty());
        let name = format!("{} {}", manifest.file.display(), manifest.name());
        print_result(&name, "", &errors);
    }
    anyhow::ensure!(
        checked > 0,
        "these files contain no Configurator, ConfiguratorPolicy or test"
    );
    Ok(invalid)
}

async fn errors(
    manifest: &Manifest,
    schema: &Schema,
    flows: &FlowSet,
    guest: &GuestRuntime,
    folders: Vec<PathBuf>,
) -> Vec<String> {
    let mut object = manifest.object.clone();
    let mut errors = schema_errors(schema, &mut object);
    if !errors.is_empty() {
        return errors;
    }
    let resource = match resource::read(object) {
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
    let directory = ModuleDirectory::of(folders);
    // Only a host can fetch from a registry or a cluster.
    for declared in resource
        .spec
        .all_modules()
        .filter(|module| module.spec.file.is_some())
    {
        let loading = async {
            let fetched = directory
                .fetch(declared.spec, &ModulePolicies::default())
                .await?;
            let location = declared.spec.display_name();
            let _spinner = progress::spinner(format!("compiling {location}"));
            anyhow::Ok(guest.load(fetched.bytes, &location).await?)
        };
        errors.extend(match loading.await {
            Ok(module) => check_module(declared, &configurator, &module)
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

/// Removes unknown fields, fills in the defaults, and returns the unknown and invalid fields.
fn schema_errors(schema: &Schema, object: &mut serde_json::Value) -> Vec<String> {
    let mut errors: Vec<String> = schema
        .prune(object)
        .into_iter()
        .map(|path| format!("{path}: unknown field"))
        .collect();
    schema.default(object);
    errors.extend(
        schema
            .validate(object, None)
            .iter()
            .map(ToString::to_string),
    );
    errors
}
