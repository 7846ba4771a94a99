//! `configurator test convert`.

mod assertion;
mod chainsaw;
mod configuration;
mod discovery;
mod fields;
mod files;
mod jmespath;
mod kuttl;
mod operation;
mod scope;
mod wait;

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use clap::Args;
use configurator_host::internal::testplane::INTEGRATION_TEST;

use self::configuration::Configurations;
use self::discovery::Source;
use super::Exit;
use super::options::Options;
use super::report::{self, Verdict};
use super::runner::Runner;
use super::suite::Suite;
use crate::errors::explain;
use crate::input::documents;
use crate::manifests::Manifest;
use crate::serialized::Serialized;
use crate::style::FAINT;
use crate::validate::test::Checker;

/// Convert tests.
#[derive(Args)]
pub struct ConvertArgs {
    /// Folders with chainsaw-test.yaml files or kuttl steps, at any depth.
    #[arg(required = true, value_name = "DIR")]
    sources: Vec<PathBuf>,
    /// Output folder for the IntegrationTests. The command replaces existing files with the same names.
    #[arg(short, long, value_name = "DIR")]
    output: PathBuf,
    /// Chainsaw Configuration or kuttl TestSuite. Default: the nearest .chainsaw.yaml or kuttl-test.yaml above each test.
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

/// Converts the tests and returns the exit code. A test that the converter rejects does not count as a failure.
pub async fn convert(args: &ConvertArgs) -> Result<u8, Exit> {
    let (found, files) = write_all(args).map_err(Exit::usage)?;
    let counts = format!(
        "{found} found, {} converted, {} refused",
        files.len(),
        found - files.len()
    );
    if !args.run || files.is_empty() {
        outln!("{counts}");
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
    out!("{counts}, ");
    let is_canceled = runner.cancel.is_cancelled();
    Ok(report::finish(&outcomes, options, is_canceled)?)
}

/// Writes the converted tests. Returns the number of tests found and the files written.
fn write_all(args: &ConvertArgs) -> anyhow::Result<(usize, Vec<PathBuf>)> {
    let values = args.values.as_deref().map(documents).transpose()?;
    let values = values.into_iter().flatten().next().unwrap_or_default();
    let mut configurations = Configurations::new(args.config.as_deref())?;
    let mut sources = Vec::new();
    for root in &args.sources {
        sources.extend(discovery::find(root)?);
    }
    ensure!(
        !sources.is_empty(),
        "these folders have no chainsaw-test.yaml and no kuttl steps"
    );
    std::fs::create_dir_all(&args.output)
        .with_context(|| format!("cannot create {}", args.output.display()))?;
    let (found, mut files, mut names) = (sources.len(), Vec::new(), BTreeSet::new());
    let mut checker = Checker::new(&args.options.modules);
    for Source {
        folder,
        name,
        format,
        test,
    } in sources
    {
        let mut numbered =
            std::iter::once(name.clone()).chain((2..).map(|number| format!("{name}-{number}")));
        let name = numbered
            .find(|name| names.insert(name.clone()))
            .unwrap_or_default();
        let refuse = |reason: &str| outln!("{FAINT}-{FAINT:#} {name} is refused: {reason}");
        let converted = test.and_then(|test| {
            let defaults = configurations.for_test(&folder, format)?;
            chainsaw::convert(&test, &name, &folder, format, &defaults, &values)
        });
        let (namespace, object) = match converted {
            Ok(objects) => objects,
            Err(error) => {
                refuse(&explain(&error));
                continue;
            }
        };
        let test = Manifest {
            file: args.output.join(format!("{name}.yaml")),
            object,
        };
        if let Some(error) = checker.errors(INTEGRATION_TEST, &test)?.first() {
            refuse(&format!("the IntegrationTest would be invalid: {error}"));
            continue;
        }
        let yaml = Serialized::yaml_stream(namespace.iter().chain([&test.object]))?;
        configurator_files::write(&test.file, yaml)
            .with_context(|| format!("cannot write {}", test.file.display()))?;
        files.push(test.file);
    }
    Ok((found, files))
}
