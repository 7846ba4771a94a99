//! The manifests of a new operator.

use anyhow::{Context as _, Result};
use configurator_yaml::to_string;
use serde_json::{Value, json};

use super::{Operator, SAMPLE_NAME, SAMPLE_NAMESPACE, SCENARIO, VERSION, rules, stand_ins};

/// The CRD of the example chart. It defines `spec.valuesFrom`, the status and the printer columns for all charts.
const EXAMPLE_CRD: &str = include_str!("../../../../configurators/chart/crd.yaml");
/// The highest value of `sets.undo.maxBytes`.
pub(super) const UNDO_BYTES: u64 = 8 << 20;
/// The `limits.memory` of most charts. It leaves room for other calls in the 256 MiB that a host from the Helm chart has by default.
pub(super) const USUAL_MEMORY_MIB: u64 = 176;

impl Operator<'_> {
    /// Returns the path and the text of each file.
    pub(super) fn files(&self) -> Result<[(&'static str, String); 6]> {
        let sample = json!({
            "apiVersion": format!("{}/{VERSION}", self.group),
            "kind": self.kind,
            "metadata": {"name": SAMPLE_NAME, "namespace": SAMPLE_NAMESPACE},
            "spec": self.values,
        });
        let stand_ins: Result<Vec<_>, _> = stand_ins::objects(&self.report)
            .iter()
            .map(to_string)
            .collect();
        Ok([
            ("README.md", self.readme()),
            ("configurator.yaml", self.configurator()),
            ("crd.yaml", to_string(&self.definition()?)?),
            (
                "sample.yaml",
                format!(
                    "# The spec has the values of the chart.\n{}",
                    to_string(&sample)?
                ),
            ),
            (
                "stand-ins.yaml",
                format!(
                    "# The objects that the chart expects, for `simulate` and `dev`. Never apply them to a cluster.\n{}",
                    stand_ins?.join("---\n")
                ),
            ),
            (SCENARIO, self.scenario()?),
        ])
    }

    pub(super) fn memory_mib(&self) -> u64 {
        ((self.report.memory_peak >> 20) / 2 * 3)
            .next_multiple_of(16)
            .max(USUAL_MEMORY_MIB)
    }

    /// Leaves room for a slower processor and for larger values, and two minutes for RSA keys.
    fn deadline_seconds(&self) -> u64 {
        let renders = (self.report.cpu_time * 5)
            .as_secs()
            .max(1)
            .next_multiple_of(30);
        renders + if self.report.keys { 120 } else { 0 }
    }

    fn definition(&self) -> Result<Value> {
        let mut definition: Value = configurator_yaml::from_str(EXAMPLE_CRD)?;
        let names = json!({
            "metadata": {"name": format!("{}.{}", self.plural, self.group)},
            "spec": {"group": self.group, "names": {"kind": self.kind, "plural": self.plural}},
        });
        json_patch::merge(&mut definition, &names);
        let spec = definition
            .pointer_mut("/spec/versions/0/schema/openAPIV3Schema/properties/spec")
            .context("the example CRD has no spec")?;
        let common = std::mem::replace(spec, self.report.schema.clone());
        json_patch::merge(spec, &json!({"properties": {"valuesFrom": null}}));
        json_patch::merge(spec, &common);
        Ok(definition)
    }

    fn configurator(&self) -> String {
        let Self {
            group,
            kind,
            report,
            ..
        } = self;
        format!(
            r#"apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {{name: {name}}}
spec:
  watch: {{apiVersion: {group}/{VERSION}, kind: {kind}}}
  module: {{file: {file}}}
  parameters:
    # Defaults for all releases. A spec overrides them.
    values: {{}}
    # CAUTION: whoever writes a spec can use the rules below in these namespaces, besides the release's own.
    namespaces: {namespaces}
    # Hooks that do not run.
    skipHooks: {skip_hooks}
  chain: {{phases: [{{name: release}}]}}
  deletion: {{by: Finalizer, phases: [{{name: uninstall}}]}}
  sets: {{maxEntries: {entries}, undo: {{maxBytes: {UNDO_BYTES}}}}}
  cache: {{reads: true, dependencies: true}}
  statusConditions: true
  # Each RSA key takes many seconds, and the Secrets of a Helm release are large.
  limits: {{deadline: {deadline}s, memory: {memory}Mi, inputSize: {size}Mi, outputSize: {size}Mi}}
  capabilities:
    # The record of each release
    secretstore:
      - {{names: ["charts/{group}/{kind}/*"], verbs: [get, update, delete]}}
    kubernetes:
      # .Capabilities
      - {{apiGroups: [apidiscovery.k8s.io], resources: [kinds], namespaces: ["*"], verbs: [list]}}
      # spec.valuesFrom, and the adoption of Helm's releases. CAUTION: whoever writes a spec can read the Secrets of its namespace.
      - {{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [get]}}
      - {{apiGroups: [""], resources: [secrets], namespaces: ["*"], verbs: [get, list]}}
      {rules}
"#,
            name = scalar(self.name),
            file = self.chart.file(),
            namespaces = list(&report.namespaces),
            skip_hooks = list(&report.skip_hooks),
            entries = report.objects.saturating_mul(4).clamp(1000, 20_000),
            memory = self.memory_mib(),
            deadline = self.deadline_seconds(),
            size = (4 * (report.size >> 20)).max(32),
            rules = rules::lines(report).join("\n      "),
        )
    }

    fn scenario(&self) -> Result<String> {
        let Self { group, kind, .. } = self;
        Ok(format!(
            r#"description: The sample becomes ready, and a restart of the host changes nothing
workloads: true
manifests: [../crd.yaml, ../stand-ins.yaml, ../sample.yaml]
steps:
{steps}- restart: {{}}
expect:
  objects:
    - apiVersion: {group}/{VERSION}
      kind: {kind}
      metadata: {{name: {SAMPLE_NAME}, namespace: {SAMPLE_NAMESPACE}}}
      status:
        revision: 1
        conditions: [{{type: Ready, status: "True"}}, {{type: Reconciling}}, {{type: Stalled}}]
"#,
            steps = to_string(&stand_ins::steps(&self.report))?,
        ))
    }
}

/// Returns a text as a YAML scalar on one line.
pub(super) fn scalar(text: &str) -> String {
    let is_plain = text
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || ".-".contains(c));
    match is_plain && configurator_yaml::from_str::<Value>(text).is_ok_and(|value| value == text) {
        true => text.to_owned(),
        false => Value::from(text).to_string(),
    }
}

pub(super) fn list<'a>(items: impl IntoIterator<Item = &'a String>) -> String {
    format!(
        "[{}]",
        Vec::from_iter(items.into_iter().map(|item| scalar(item))).join(", ")
    )
}
