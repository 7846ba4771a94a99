//! Renders public charts with `chart.wasm` and with `helm template`, and compares every field.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;
use std::{env, fs};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use configurator_core::handler::CallLimits;
use configurator_guest::module::Module;
use configurator_guest::options::GuestOptions;
use configurator_guest::runtime::GuestRuntime;
use configurator_guest::source::Interpreters;
use configurator_modules::chart;
use configurator_tests::guests;
use configurator_tiers::CHARTS;
use serde_json::{Value, json};

use crate::case::Case;

const RELEASE: &str = "web";
const NAMESPACE: &str = "shop";
const KUBERNETES: &str = "v1.34.2-eks-1";
/// The most runs of Helm that may show a field to be random. The order of a small map often repeats.
const REPEATS: usize = 40;

/// The scalars and the empty collections of all objects, by their paths.
type Fields = BTreeMap<String, Value>;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Agreement {
    Equal,
    EqualExceptRandomFields,
    RefusedByBoth,
}

#[test]
fn render_as_in_helm() -> Result<()> {
    let interpreter = guests::folder()?.join(configurator_guest::chart::INTERPRETER_FILE);
    let runtime = GuestRuntime::new(GuestOptions {
        interpreters: Interpreters::default()
            .with_charts(move || fs::read(&interpreter).map_err(|error| error.to_string())),
        ..crate::options()
    })?;
    let parameters =
        json!({"kubeVersion": KUBERNETES, "apiVersions": api_versions()?, "includeCRDs": true});
    let (mut counts, mut differences) = (BTreeMap::<_, usize>::new(), Vec::new());
    for folder in charts()? {
        let module = runtime.load_blocking(chart::read(&folder)?, "chart");
        let files = entries(&folder.join("ci")).into_iter().filter(|file| {
            file.extension()
                .is_some_and(|extension| extension == "yaml" || extension == "yml")
        });
        for values in [None].into_iter().chain(files.map(Some)) {
            let ours = || match &module {
                Ok(module) => template(&runtime, module, values.as_deref(), &parameters),
                Err(error) => bail!("{error}"),
            };
            let name = values.as_ref().unwrap_or(&folder).display();
            match compare(ours, || helm(&folder, values.as_deref())) {
                Ok(agreement) => *counts.entry(agreement).or_default() += 1,
                Err(error) => differences.push(format!("{name}: {error:#}")),
            }
        }
    }
    println!("{counts:?}, and {} different", differences.len());
    ensure!(differences.is_empty(), "{}", differences.join("\n"));
    ensure!(
        counts.contains_key(&Agreement::Equal),
        "there is no valid chart beside {CHARTS}; see tests/tiers/README.md"
    );
    Ok(())
}

/// Runs Helm before and after the module, so that a time that differs also differs between the runs of Helm.
fn compare(
    ours: impl Fn() -> Result<Vec<Value>>,
    helm: impl Fn() -> Result<String>,
) -> Result<Agreement> {
    let (expected, actual) = match (helm(), ours()) {
        (Ok(expected), Ok(actual)) => (fields(objects(&expected)?), fields(actual)),
        (Err(theirs), Err(ours)) => {
            println!("both refuse:\n  {theirs}\n  {ours}");
            return Ok(Agreement::RefusedByBoth);
        }
        (Err(error), _) => bail!("only Helm refuses: {error}"),
        (_, Err(error)) => bail!("only the module refuses: {error}"),
    };
    let mut different: BTreeSet<_> = expected.keys().chain(actual.keys()).collect();
    different.retain(|path| expected.get(*path) != actual.get(*path));
    if different.is_empty() {
        return Ok(Agreement::Equal);
    }
    for _ in 0..REPEATS {
        let again = fields(objects(&helm()?)?);
        different.retain(|path| {
            let is_lost = !actual.contains_key(*path) && again.contains_key(*path);
            is_lost || expected.get(*path) == again.get(*path)
        });
        if different.is_empty() {
            return Ok(Agreement::EqualExceptRandomFields);
        }
    }
    let examples = different
        .iter()
        .take(3)
        .map(|path| (path, expected.get(*path), actual.get(*path)));
    bail!("Helm and the module differ: {:?}", Vec::from_iter(examples))
}

fn template(
    runtime: &GuestRuntime,
    module: &Arc<Module>,
    values: Option<&Path>,
    parameters: &Value,
) -> Result<Vec<Value>> {
    let text = values
        .map(fs::read_to_string)
        .transpose()?
        .unwrap_or_default();
    // Helm ends the last line of a values file.
    let text = format!("{}\n", text.strip_suffix('\n').unwrap_or(&text));
    let (spec, _) = configurator_yaml::read_one::<Value>(text.as_bytes())?;
    let object = json!({"metadata": {"name": RELEASE, "namespace": NAMESPACE}, "spec": spec});
    let case: Case = serde_json::from_value(json!({
        "name": "", "handler": "template", "object": object.to_string(), "parameters": parameters.to_string(),
    }))?;
    let mut input = case.input();
    input.context.now = jiff::Timestamp::now().to_string().parse()?;
    let limits = CallLimits {
        deadline: Duration::from_mins(5),
        memory: 256 << 20,
        output_size: 32 << 20,
        ..CallLimits::default()
    };
    let report = runtime.call_blocking(module, &case.handler, &input, &limits, Arc::new(drop));
    let output = report.result.map_err(|fault| anyhow!("{fault:?}"))?;
    let (_, objects) = output.pass_through_args.first().context("no objects")?;
    Ok(serde_json::from_str(objects.as_str())?)
}

fn helm(chart: &Path, values: Option<&Path>) -> Result<String> {
    let mut command = Command::new(guests::cache()?.join("bin/helm"));
    command
        .args(["template", RELEASE])
        .arg(chart)
        .env("TZ", "UTC");
    command.args([
        "--include-crds",
        "--namespace",
        NAMESPACE,
        "--kube-version",
        KUBERNETES,
    ]);
    if let Some(values) = values {
        command.arg("--values").arg(values);
    }
    let output = command.output()?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(String::from_utf8(output.stdout)?)
}

/// Returns the API versions that Helm assumes without a cluster.
fn api_versions() -> Result<Value> {
    let folder = tempfile::tempdir()?;
    let chart = folder.path();
    fs::create_dir(chart.join("templates"))?;
    fs::write(
        chart.join("Chart.yaml"),
        "{apiVersion: v2, name: probe, version: 1.0.0}",
    )?;
    fs::write(
        chart.join("templates/a.yaml"),
        "versions: {{ toJson .Capabilities.APIVersions }}",
    )?;
    Ok(objects(&helm(chart, None)?)?[0]["versions"].take())
}

fn objects(manifest: &str) -> Result<Vec<Value>> {
    let mut objects = Vec::new();
    // All documents together can exceed the limits of the parser.
    for document in manifest
        .strip_suffix('\n')
        .unwrap_or(manifest)
        .split("\n---\n")
    {
        let (parsed, _) = configurator_yaml::read::<Value>(format!("{document}\n").as_bytes())?;
        for document in parsed {
            objects.extend(configurator_yaml::list::objects(document.value));
        }
    }
    Ok(objects)
}

/// Numbers the objects of each kind, because a name can end in random letters. Of two with one identity, the last counts.
fn fields(objects: Vec<Value>) -> Fields {
    let mut kinds = BTreeMap::<_, BTreeMap<_, _>>::new();
    for mut object in objects {
        let metadata = &mut object["metadata"];
        // Helm fills in the namespace only when it sends an object.
        if metadata["namespace"].as_str().is_none_or(str::is_empty) {
            metadata["namespace"] = NAMESPACE.into();
        }
        let identity = [
            "/name",
            "/generateName",
            "/namespace",
            "/annotations/helm.sh~1hook",
        ]
        .map(|path| metadata.pointer(path).map(Value::to_string));
        kinds
            .entry(object["kind"].to_string())
            .or_default()
            .insert(identity, object);
    }
    let mut fields = Fields::new();
    for (kind, objects) in kinds {
        flatten(kind, objects.into_values().collect(), &mut fields);
    }
    fields
}

fn flatten(path: String, value: Value, fields: &mut Fields) {
    match value {
        Value::Object(members) if !members.is_empty() => {
            for (name, member) in members {
                flatten(format!("{path}.{name}"), member, fields);
            }
        }
        Value::Array(items) if !items.is_empty() => {
            for (index, item) in items.into_iter().enumerate() {
                flatten(format!("{path}[{index}]"), item, fields);
            }
        }
        leaf => drop(fields.insert(path, leaf)),
    }
}

fn charts() -> Result<Vec<PathBuf>> {
    let rendered =
        env::var(CHARTS).with_context(|| format!("set {CHARTS}; see tests/tiers/README.md"))?;
    let repositories = entries(&Path::new(&rendered).join(".."));
    let folders = repositories
        .iter()
        .flat_map(|repository| entries(repository));
    Ok(folders
        .filter(|folder| folder.join("Chart.yaml").is_file())
        .collect())
}

fn entries(folder: &Path) -> BTreeSet<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten();
    entries.map(|entry| entry.unwrap().path()).collect()
}

/// Runs the Go test that refreshes, upgrades and adopts each chart natively.
#[test]
fn keep_their_generated_values() -> Result<()> {
    let status = Command::new("go")
        .args(["test", "-count=1", "-tags=corpus", "-run=PublicCharts"])
        .args(["-skip=Upgrades", "-timeout=0"])
        .current_dir(guests::workspace().join("configurators/chart/internal/generated"))
        .status()?;
    ensure!(status.success(), "go test failed: {status}");
    Ok(())
}
