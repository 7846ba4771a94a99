//! `configurator validate`.

mod test;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_host::controller::reconciler::{check_memory, check_module};
use configurator_host::declaration::{self, FlowSet};
use configurator_host::module_source::{ModuleDirectory, ModulePolicies, ModuleSource as _};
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

/// Checks settings and Configurators as `run`, the API and the host would, and prints the errors.
///
/// # Errors
/// When a file cannot be read.
pub fn validate(args: &ValidateArgs) -> anyhow::Result<ExitCode> {
    let mut wrong = 0;
    let mut guest_memory = None;
    if let Some(file) = &args.config {
        let no_flags = serde_json::Map::new();
        let settings = Settings::read(Some(file), &no_flags);
        let checked = settings.and_then(|settings| {
            servers::check(&settings)?;
            Ok(settings)
        });
        let mistakes = match checked {
            Ok(settings) => {
                guest_memory = settings.guest_memory;
                Vec::new()
            }
            Err(error) => vec![format!("{error:#}")],
        };
        wrong += usize::from(!mistakes.is_empty());
        show(&file.display().to_string(), "", &mistakes);
    }
    if !args.files.is_empty() {
        wrong += validate_manifests(&args.files, &args.modules, guest_memory)?;
    }
    Ok(match wrong {
        0 => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    })
}

/// Prints the name of the checked item and its errors.
fn show(named: &str, note: &str, mistakes: &[String]) {
    if mistakes.is_empty() {
        anstream::println!("{GOOD}✓{GOOD:#} {named}{FAINT}{note}{FAINT:#}");
        return;
    }
    anstream::println!("{BAD}✗{BAD:#} {named}");
    for mistake in mistakes {
        anstream::println!("  {mistake}");
    }
}

/// Checks the Configurators and the tests in these files, and returns how many are invalid. Enforces the host's `guest_memory` setting if it
/// is known.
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
    let mut wrong = 0;
    for manifest in manifests
        .iter()
        .filter(|manifest| manifest.is_configurator())
    {
        checked += 1;
        let mut folders = modules.to_vec();
        folders.extend(manifest.file.parent().map(PathBuf::from));
        let mistakes = runtime.block_on(mistakes(manifest, &schema, &flows, &guest, folders));
        let named = format!("{} {}", manifest.file.display(), manifest.name());
        wrong += usize::from(!mistakes.is_empty());
        let note = match manifest.object.pointer("/spec/module/file") {
            Some(_) => "",
            None => " without its module, which is not a local file",
        };
        show(&named, note, &mistakes);
    }
    let mut tests = test::Checker::new(modules);
    for manifest in &manifests {
        if let Some(kind) = TestKind::of(&manifest.object) {
            let mistakes = tests.mistakes(kind, manifest)?;
            checked += 1;
            wrong += usize::from(!mistakes.is_empty());
            show(
                &format!("{} {}", manifest.file.display(), manifest.name()),
                "",
                &mistakes,
            );
        }
    }
    anyhow::ensure!(
        checked > 0,
        "there is no Configurator and no test in these files"
    );
    Ok(wrong)
}

async fn mistakes(
    manifest: &Manifest,
    schema: &Schema,
    flows: &FlowSet,
    guest: &GuestRuntime,
    folders: Vec<PathBuf>,
) -> Vec<String> {
    let mut object = manifest.object.clone();
    let mut mistakes = schema_mistakes(schema, &mut object);
    if !mistakes.is_empty() {
        return mistakes;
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
            let place = declared.spec.place();
            let _spinner = progress::spinner(format!("compiling {place}"));
            anyhow::Ok(guest.load(fetched.bytes, &place).await?)
        };
        mistakes.extend(match loading.await {
            Ok(module) => check_module(declared, &configurator, &module)
                .err()
                .map(|refusal| refusal.message),
            Err(error) => Some(format!("{}: {error}", declared.path())),
        });
    }
    mistakes
}

/// Checks the manifest of a Configurator as an API server would.
///
/// # Errors
/// Fails with a message that lists every unknown or invalid field.
pub fn check_schema(manifest: &Manifest) -> anyhow::Result<()> {
    let mistakes = schema_mistakes(&manifests::schema()?, &mut manifest.object.clone());
    anyhow::ensure!(
        mistakes.is_empty(),
        "{}: {}",
        manifest.file.display(),
        mistakes.join("; ")
    );
    Ok(())
}

/// Fills in the defaults, and returns the unknown and invalid fields.
fn schema_mistakes(schema: &Schema, object: &mut serde_json::Value) -> Vec<String> {
    let mut mistakes: Vec<String> = schema
        .prune(object)
        .into_iter()
        .map(|path| format!("{path}: unknown field"))
        .collect();
    schema.default(object);
    mistakes.extend(
        schema
            .validate(object, None)
            .iter()
            .map(ToString::to_string),
    );
    mistakes
}
