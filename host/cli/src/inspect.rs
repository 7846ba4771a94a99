//! `configurator inspect`.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use configurator_build::metadata::{self, Metadata};
use configurator_core::configurator::SecureRandom;
use configurator_core::handler::{Accepts, View};

use crate::guest;
use crate::style::{FAINT, NAME};

/// Prints the metadata and the handlers of a module.
///
/// # Errors
/// Fails if the file is unreadable or is not a valid module.
pub fn inspect(file: &Path) -> anyhow::Result<ExitCode> {
    let bytes = configurator_files::read(file, configurator_host::modules::MAX_MODULE_SIZE)
        .with_context(|| format!("cannot read {}", file.display()))?;
    let module = guest::load(&guest::runtime()?, &bytes, file)?;
    let Metadata {
        name,
        version,
        revision,
        built_with,
    } = metadata::read(&bytes);
    let fields = [
        ("name   ", name),
        ("version", version),
        ("source ", revision),
    ];
    for (title, field) in fields {
        if let Some(field) = field {
            outln!("{FAINT}{title}{FAINT:#} {field}");
        }
    }
    if !built_with.is_empty() {
        outln!("{FAINT}made by{FAINT:#} {}", built_with.join(", "));
    }
    outln!("{FAINT}digest {FAINT:#} {}", module.digest());
    outln!("{FAINT}size   {FAINT:#} {} bytes", bytes.len());
    outln!(
        "{FAINT}world  {FAINT:#} configurator:handler@{}",
        module.world_version()
    );
    let imports = module.imports();
    outln!(
        "{FAINT}imports{FAINT:#} {}",
        if imports.is_empty() {
            "nothing".to_owned()
        } else {
            imports.join(", ")
        }
    );
    let numbers = match module.secure_random() {
        SecureRandom::Fresh => "Fresh: new secure numbers in each run of a chain",
        SecureRandom::Stable => "Stable: the same secure numbers while an object is unchanged",
    };
    outln!("{FAINT}random {FAINT:#} {numbers}, unless spec.secureRandom overrides it");
    outln!("{FAINT}handlers{FAINT:#}");
    for handler in &module.description().handlers {
        let accepts = match handler.accepts {
            Accepts::One => "one object",
            Accepts::Batch => "batches",
            Accepts::Either => "one object or batches",
        };
        let view = match handler.view {
            View::None => "",
            View::CheckList => ", shown as a check list",
            View::ObjectDetail => ", shown as object details",
        };
        outln!(
            "  {NAME}{}{NAME:#} {FAINT}({accepts}{view}){FAINT:#} {}",
            handler.name,
            joined(&handler.description)
        );
        if let Some(schema) = &handler.parameters_schema {
            outln!("    {FAINT}parameters{FAINT:#} {}", joined(schema));
        }
        if let Some(capabilities) = &handler.capabilities {
            outln!(
                "    {FAINT}asks for at most{FAINT:#} {}",
                joined(capabilities)
            );
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Joins the lines of a description or of indented JSON.
fn joined(text: impl ToString) -> String {
    Vec::from_iter(text.to_string().lines().map(str::trim)).join(" ")
}
