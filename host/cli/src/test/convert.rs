//! `configurator test convert`.

mod assertion;
mod chainsaw;
mod jmespath;
mod kuttl;
mod operation;
mod scope;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use clap::Args;
use configurator_host::objects::text;
use serde_json::Value;

use self::chainsaw::Settings;
use super::Exit;
use super::options::Options;
use super::report::{self, Verdict};
use super::runner::Runner;
use super::suite::Suite;
use crate::explain;
use crate::terminal::FAINT;

/// The maximum folder depth to search. The limit also breaks symlink cycles.
const MAX_DEPTH: usize = 16;
/// The maximum length of a test name. It leaves room for two longer derived names: the namespace, and the generated name on a cluster.
const MAX_NAME: usize = 48;

/// Convert tests.
#[derive(Args)]
pub struct ConvertArgs {
    /// Folders with chainsaw-test.yaml files or kuttl steps, at any depth.
    #[arg(required = true, value_name = "DIR")]
    sources: Vec<PathBuf>,
    /// Output folder for the IntegrationTests. The command replaces existing files with the same names.
    #[arg(short, long, value_name = "DIR")]
    output: PathBuf,
    /// Chainsaw configuration file, used for its namespace template and timeouts.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// File with the contents of the $values binding.
    #[arg(long, value_name = "FILE")]
    values: Option<PathBuf>,
    /// Also run the converted tests.
    #[arg(long)]
    run: bool,
    /// With --run: files or folders with objects that the tests expect in the cluster. Repeatable.
    #[arg(long, value_name = "PATH", requires = "run")]
    setup: Vec<PathBuf>,
    #[command(flatten, next_help_heading = "Options of --run")]
    options: Options,
}

/// A test in chainsaw format, or the reason why it cannot be read.
struct Source {
    folder: PathBuf,
    name: String,
    test: anyhow::Result<Value>,
}

/// Converts the tests and returns the exit code. A test that the converter rejects does not count as a failure.
pub async fn convert(args: &ConvertArgs) -> Result<u8, Exit> {
    let (found, files) = write_all(args).map_err(Exit::usage)?;
    let counts = format!(
        "{found} found, {} converted, {} refused",
        files.len(),
        found - files.len()
    );
    if !args.run || files.is_empty() {
        anstream::println!("{counts}");
        return Ok(if files.is_empty() {
            Verdict::Inconclusive
        } else {
            Verdict::Passed
        }
        .exit_code());
    }
    let options = &args.options;
    let suite = Suite::read(&[&*args.setup, &*files].concat(), options).map_err(Exit::usage)?;
    let runner = Runner::start(options, &suite, options.allow_faults).await?;
    let outcomes = runner.run_all(&suite.cases, options).await;
    anstream::print!("{counts}, ");
    let is_canceled = runner.cancel.is_cancelled();
    Ok(report::finish(&outcomes, options, is_canceled)?)
}

/// Writes the converted tests. Returns the number of tests found and the files written.
fn write_all(args: &ConvertArgs) -> anyhow::Result<(usize, Vec<PathBuf>)> {
    let first = |file: &Option<PathBuf>| match file {
        Some(file) => anyhow::Ok(documents(file)?.into_iter().next().unwrap_or_default()),
        None => Ok(Value::Null),
    };
    let settings = Settings {
        config: first(&args.config)?,
        values: first(&args.values)?,
    };
    let mut sources = Vec::new();
    for root in &args.sources {
        find(root, root, &mut sources)?;
    }
    ensure!(
        !sources.is_empty(),
        "these folders have no chainsaw-test.yaml and no kuttl steps"
    );
    std::fs::create_dir_all(&args.output)
        .with_context(|| format!("cannot create {}", args.output.display()))?;
    let (found, mut files, mut names) = (sources.len(), Vec::new(), BTreeSet::new());
    for Source { folder, name, test } in sources {
        let mut numbered =
            std::iter::once(name.clone()).chain((2..).map(|number| format!("{name}-{number}")));
        let name = numbered
            .find(|name| names.insert(name.clone()))
            .unwrap_or_default();
        match test.and_then(|test| chainsaw::convert(&test, &name, &folder, &settings)) {
            Ok(objects) => {
                let file = args.output.join(format!("{name}.yaml"));
                let yaml = objects
                    .iter()
                    .map(serde_saphyr::to_string)
                    .collect::<Result<Vec<_>, _>>()?;
                std::fs::write(&file, yaml.join("---\n"))
                    .with_context(|| format!("cannot write {}", file.display()))?;
                files.push(file);
            }
            Err(error) => {
                anstream::println!("{FAINT}-{FAINT:#} {name} is refused: {}", explain(&error))
            }
        }
    }
    Ok((found, files))
}

/// Adds the tests in a folder and its subfolders, sorted by path.
fn find(root: &Path, folder: &Path, sources: &mut Vec<Source>) -> anyhow::Result<()> {
    let entries = std::fs::read_dir(folder)
        .with_context(|| format!("cannot read the folder {}", folder.display()))?;
    let paths = BTreeSet::from_iter(entries.flatten().map(|entry| entry.path()));
    let chainsaw = ["chainsaw-test.yaml", "chainsaw-test.yml"].map(|name| folder.join(name));
    let tests = match chainsaw
        .iter()
        .find(|file| paths.contains(*file))
        .map(|file| documents(file))
    {
        Some(Ok(tests)) => Vec::from_iter(
            tests
                .into_iter()
                .filter(|test| text(test, "/kind") == "Test")
                .map(Ok),
        ),
        Some(Err(error)) => vec![Err(error)],
        None => Vec::from_iter(kuttl::read(&paths)),
    };
    let relative = folder.strip_prefix(root)?;
    let name = name_of(if folder == root {
        root.file_name().map_or(root, Path::new)
    } else {
        relative
    });
    sources.extend(tests.into_iter().map(|test| Source {
        folder: folder.to_owned(),
        name: name.clone(),
        test,
    }));
    let mut folders = paths
        .iter()
        .filter(|path| path.is_dir() && relative.components().count() < MAX_DEPTH);
    folders.try_for_each(|folder| find(root, folder, sources))
}

/// Turns a path into a DNS label.
fn name_of(path: &Path) -> String {
    let path = path.to_string_lossy().to_lowercase();
    let words = path
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty());
    let name: String = Vec::from_iter(words)
        .join("-")
        .chars()
        .take(MAX_NAME)
        .collect();
    Some(name.trim_end_matches('-'))
        .filter(|name| !name.is_empty())
        .unwrap_or("test")
        .to_owned()
}

/// Reads the documents of a YAML file. A `List` becomes its items.
fn documents(file: &Path) -> anyhow::Result<Vec<Value>> {
    let read = || {
        anyhow::Ok(serde_saphyr::from_multiple::<Value>(
            &std::fs::read_to_string(file)?,
        )?)
    };
    let documents = read().with_context(|| format!("cannot read {}", file.display()))?;
    let flattened = documents
        .into_iter()
        .flat_map(|document| match document.get("items") {
            Some(Value::Array(items)) if text(&document, "/kind") == "List" => items.clone(),
            _ => vec![document],
        });
    Ok(flattened.filter(|document| !document.is_null()).collect())
}
