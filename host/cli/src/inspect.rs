//! `configurator inspect`.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use configurator_build::metadata::{self, Metadata};
use configurator_core::configurator::SecureRandom;
use configurator_core::handler::{Accepts, View};
use configurator_guest::module::Module;
use configurator_guest::source::Source;

use crate::escape::Escaped;
use crate::style::{FAINT, NAME};
use crate::{guest, source_code};

/// Prints the metadata and the handlers of a module.
///
/// # Errors
/// Fails if the file is unreadable or is not a valid module.
pub fn inspect(file: &Path) -> anyhow::Result<ExitCode> {
    let modules = source_code::read_modules(file)
        .with_context(|| format!("cannot read {}", file.display()))?;
    let runtime = guest::runtime()?;
    for (name, bytes) in modules {
        if let Some(name) = name {
            outln!("{NAME}{}{NAME:#}", Escaped(name));
        }
        print(&*guest::load(&runtime, &bytes, file)?, &bytes);
    }
    Ok(ExitCode::SUCCESS)
}

fn print(module: &Module, bytes: &[u8]) {
    let language = Source::decode(bytes).map(|source| source.language.to_string());
    let Metadata {
        name,
        version,
        revision,
        built_with,
    } = metadata::read(bytes);
    let (name, version) = match module.chart().cloned() {
        Some(chart) => (Some(chart.name), Some(chart.version)),
        None => (name, version),
    };
    let fields = [
        ("name   ", name),
        ("version", version),
        ("source ", revision),
        ("text in", language),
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
}

/// Joins the lines of a description or of indented JSON.
fn joined(text: impl ToString) -> String {
    Vec::from_iter(text.to_string().lines().map(str::trim)).join(" ")
}
