//! `configurator new --from-chart`.

mod files;
mod inspection;
mod rules;
mod source;
mod stand_ins;
mod steps;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use configurator_build::scaffold::CustomKind;
use configurator_schema::names::{NameRule, name_error};
use serde_json::{Map, Value};

use self::inspection::Report;
use self::source::Chart;
use crate::scenario_modules::ScenarioModules;
use crate::simulate::ScenarioRunner;
use crate::style::{FAINT, GOOD, NAME};
use crate::{guest, input, registry, schema};

/// The version of the new kind.
const VERSION: &str = "v1alpha1";
const SAMPLE_NAME: &str = "example";
const SAMPLE_NAMESPACE: &str = "default";
const SCENARIO: &str = "scenarios/a-release-becomes-ready.yaml";

/// The flags of `new` for a chart.
#[derive(Args)]
#[command(next_help_heading = "From a chart")]
#[command(group(clap::ArgGroup::new("chart_options").args(["values", "ca", "plain_http", "username"]).multiple(true).conflicts_with("name")))]
pub struct ChartArgs {
    /// Create an operator for this Helm chart: a folder, an archive, or a reference that starts with `oci://`. Omit the language.
    #[arg(
        long,
        value_name = "CHART",
        requires = "kind",
        conflicts_with = "template"
    )]
    pub from_chart: Option<PathBuf>,
    /// Values for the sample. The capabilities cover them and the chart's defaults. Repeatable: later files win.
    #[arg(long, value_name = "FILE")]
    values: Vec<PathBuf>,
    #[command(flatten)]
    access: registry::Access,
}

/// Everything that decides the content of the new files.
struct Operator<'a> {
    name: &'a str,
    group: &'a str,
    kind: &'a str,
    plural: &'a str,
    chart: Chart,
    values: Map<String, Value>,
    report: Report,
}

/// Creates an operator for the chart at `source`, and prints the next steps.
///
/// # Errors
/// Fails, and leaves no files, if the folder is in use or the chart does not render.
pub fn new(
    source: &Path,
    args: &ChartArgs,
    kind: &CustomKind,
    name: &str,
    folder: &Path,
) -> Result<ExitCode> {
    if let Some(error) = name_error(NameRule::Label, name) {
        bail!("{name:?} is not a valid name: {error}");
    }
    let chart = Chart::read(source, &args.access)?;
    let folder = destination(source, folder)?;
    let values = read_values(&args.values)?;
    let folders = std::env::var_os("CONFIGURATOR_MODULES").unwrap_or_default();
    let folders = Vec::from_iter(std::env::split_paths(&folders).filter(|folder| folder.is_dir()));
    let runner = ScenarioRunner::new(ScenarioModules::new(&folders)?, None)?;
    let module = guest::load(runner.guest(), &chart.bytes, source)?;
    let report = inspection::inspect(runner.guest(), &module, &values)?;
    let [group, kind, plural] = kind.names();
    ensure!(
        !report
            .needs
            .iter()
            .any(|need| (need.group == group && need.kind == kind)
                || need.name == format!("{plural}.{group}")),
        "the chart itself uses the kind {kind} of {group}; choose another --group or --kind"
    );
    let operator = Operator {
        name,
        group,
        kind,
        plural,
        chart,
        values,
        report,
    };
    let existed = folder.exists();
    operator.write(&folder).inspect_err(|_| {
        // A partial project would block the next attempt.
        let _ = fs::remove_dir_all(&folder);
        if existed {
            let _ = fs::create_dir(&folder);
        }
    })?;
    if !runner.record(&folder.join(SCENARIO)) {
        input::warn(
            "the sample does not become ready in the scenario; complete sample.yaml or stand-ins.yaml, and run `configurator simulate . --update`",
        );
    }
    operator.warnings().iter().for_each(input::warn);
    let Report {
        name: chart,
        version,
        ..
    } = &operator.report;
    out!(
        "\n{GOOD}✓{GOOD:#} {NAME}{name}{NAME:#}, an operator for the chart {chart} {version}. Next steps:\n\n"
    );
    outln!("  cd {}", crate::escape::shell_word(&folder));
    steps::OFFLINE.lines().for_each(|line| outln!("  {line}"));
    out!("\nIn a cluster that has a host in the namespace configurator:\n\n");
    operator
        .cluster_steps()
        .lines()
        .for_each(|line| outln!("  {line}"));
    Ok(ExitCode::SUCCESS)
}

/// Returns the folder to create. A chart's own folder often has the operator's name, so that case gets a suffix.
fn destination(source: &Path, folder: &Path) -> Result<PathBuf> {
    let mut folder = PathBuf::from_iter(folder);
    if folder.file_name().is_some()
        && fs::canonicalize(source)
            .is_ok_and(|chart| fs::canonicalize(&folder).is_ok_and(|other| chart == other))
    {
        folder.as_mut_os_string().push("-operator");
    }
    let is_free = fs::symlink_metadata(&folder).is_err()
        || fs::read_dir(&folder).is_ok_and(|mut entries| entries.next().is_none());
    ensure!(
        is_free,
        "{} exists and is not an empty folder; choose another one with --folder",
        folder.display()
    );
    Ok(folder)
}

fn read_values(files: &[PathBuf]) -> Result<Map<String, Value>> {
    let mut values = Map::new();
    for file in files {
        let context = || format!("cannot read the values in {}", file.display());
        let bytes =
            configurator_files::read(file, configurator_files::MAX_TEXT).with_context(context)?;
        let (documents, warnings) =
            configurator_yaml::read::<Option<Map<String, Value>>>(&bytes).with_context(context)?;
        for warning in warnings.iter() {
            crate::input::warn(format_args!("{}: {warning}", file.display()));
        }
        for layer in documents.into_iter().filter_map(|document| document.value) {
            ensure!(
                !layer.contains_key("valuesFrom"),
                "{}: valuesFrom needs a cluster; pass examples of those values instead, and add valuesFrom to the sample later",
                file.display()
            );
            merge(&mut values, layer);
        }
    }
    Ok(values)
}

/// Merges as Helm merges files. A null stays, because it removes a default of the chart.
fn merge(values: &mut Map<String, Value>, layer: Map<String, Value>) {
    for (key, value) in layer {
        match (values.entry(key).or_insert(Value::Null), value) {
            (Value::Object(lower), Value::Object(upper)) => merge(lower, upper),
            (lower, upper) => *lower = upper,
        }
    }
}

impl Operator<'_> {
    fn write(&self, folder: &Path) -> Result<()> {
        let context = || format!("cannot write to {}", folder.display());
        let files = self.files()?;
        fs::create_dir_all(folder.join("scenarios")).with_context(context)?;
        for (file, text) in &files {
            configurator_files::write(folder.join(file), text).with_context(context)?;
        }
        self.chart.write(folder).with_context(context)?;
        schema::add_to_module(folder)?;
        for file in files
            .iter()
            .map(|(file, _)| *file)
            .chain([self.chart.file(), schema::FOLDER])
        {
            outln!("{FAINT}+{FAINT:#} {}", folder.join(file).display());
        }
        Ok(())
    }

    fn warnings(&self) -> Vec<String> {
        let report = &self.report;
        let mut warnings = report.warnings.clone();
        warnings.extend(rules::warnings(report, self.kind));
        if !report.skip_hooks.is_empty() {
            warnings.push(format!("hooks for {} never run, so parameters.skipHooks lists them; check that the chart works without them", report.skip_hooks.join(" and ")));
        }
        if report.size > files::UNDO_BYTES / 2 {
            warnings.push(format!("a release has about {} kB of objects, which may be too much for `configurator undo`", report.size / 1000));
        }
        if self.memory_mib() > files::USUAL_MEMORY_MIB {
            warnings.push(format!(
                "the chart is large, so the host's setting guest_memory must be well above {}Mi",
                self.memory_mib()
            ));
        }
        if !self.values.is_empty() {
            warnings.push("sample.yaml and the scenario's golden file contain your values; move secrets to spec.valuesFrom before you commit them".into());
        }
        warnings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_values_win_and_nulls_stay() {
        let folder = tempfile::tempdir().unwrap();
        let files = [
            ("a", "a: {b: 1, c: [1], d: 1}"),
            ("b", "# none"),
            ("c", "a: {c: [2], d: null}"),
        ]
        .map(|(name, text)| {
            let file = folder.path().join(name);
            fs::write(&file, text).unwrap();
            file
        });
        assert_eq!(
            Value::from(read_values(&files).unwrap()).to_string(),
            r#"{"a":{"b":1,"c":[2],"d":null}}"#
        );
    }

    #[test]
    fn the_folder_of_the_chart_is_never_the_destination() {
        let folder = tempfile::tempdir().unwrap();
        let chart = folder.path().join("redis");
        fs::create_dir(&chart).unwrap();
        assert_eq!(
            destination(&chart.join("."), &chart).unwrap(),
            folder.path().join("redis-operator")
        );
        destination(&chart, folder.path()).unwrap_err();
    }
}
