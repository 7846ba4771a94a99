//! `configurator new --template plain`.

use std::process::ExitCode;

use configurator_build::scaffold::CustomKind;
use configurator_build::{Language, Scaffold};

use crate::escape::shell_word;
use crate::schema;
use crate::style::{FAINT, GOOD, NAME};
use crate::table::table;

/// Creates an operator in one source file, and prints the next steps.
///
/// # Errors
/// Fails if the language needs a build, or the destination is in use or not writable.
pub(crate) fn new(scaffold: &Scaffold, kind: Option<&CustomKind>) -> anyhow::Result<ExitCode> {
    anyhow::ensure!(
        matches!(scaffold.language, Language::Python | Language::JavaScript)
            && !scaffold.typescript,
        "the template plain is for python and javascript, which run without a build; use the template set"
    );
    let (files, folder) = (scaffold.create_plain(kind)?, &scaffold.folder);
    schema::add_to_module(folder)?;
    for file in files.iter().filter(|file| !file.starts_with(".sdk")) {
        outln!("{FAINT}+{FAINT:#} {}", folder.join(file).display());
    }
    for (subfolder, content) in [(".sdk", "the SDK"), (schema::FOLDER, "schemas")] {
        let path = folder.join(subfolder);
        outln!(
            "{FAINT}+{FAINT:#} {} {FAINT}({content} for editors){FAINT:#}",
            path.display()
        );
    }
    let (name, language) = (&scaffold.name, scaffold.language);
    out!("\n{GOOD}✓{GOOD:#} {NAME}{name}{NAME:#}, an operator in {language}. Next steps:\n\n");
    outln!("  cd {}", shell_word(folder));
    let dev = match kind {
        Some(_) => "configurator dev -f crd.yaml -f example",
        None => "configurator dev -f example",
    };
    let steps = [
        [
            "configurator simulate .",
            "# runs its scenarios, without a cluster",
        ],
        [dev, "# runs it, and tests each change"],
        [
            "configurator pack --all -f . | kubectl apply --server-side -f -",
            "# deploys it",
        ],
    ];
    for step in table(&steps.map(|row| row.map(str::to_owned))).lines() {
        outln!("  {step}");
    }
    Ok(ExitCode::SUCCESS)
}
