//! Runs the program in a folder with files.

use std::path::Path;

use configurator_host::internal::testplane::API_VERSION;
use configurator_tests::guests;
use configurator_tests::program::{Program, mask_durations};
use configurator_tests::world::read;
use expect_test::Expect;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::testplane::scene::parse;

/// The ClusterConfigurator under test. For each Widget, it writes to both stores, reads a ConfigMap, and applies a ConfigMap as a copy.
pub const SUBJECT: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: subject}
spec:
  watch: {$Widget}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  parameters:
    root:
      serial: true
      requests:
        - {name: put, put: {key: "{name}", value: "1"}}
        - {name: secret, secret: "{name}"}
        - {name: read, getConfigMap: source}
        - {name: copy, apply: {$Map, metadata: {name: "{name}", namespace: "{namespace}"}, data: {copied: "yes"}}}
  capabilities:
    kubernetes: [{apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [get, create, apply]}]
    configstore: [{prefixes: [""], verbs: [update]}]
    secretstore: [{names: ["*"], verbs: [create]}]
"#;

pub struct Folder(TempDir);

impl Folder {
    pub fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// Returns a folder whose `subject.yaml` has the kind Widget, a Configurator, and the namespace `shop` with the ConfigMap `source`.
    pub fn with_subject(configurator: &Value) -> Self {
        let folder = Self::new();
        let shop = "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}";
        let objects = [
            crate::testplane::scene::WIDGET,
            shop,
            "{$Map, metadata: {name: source, namespace: shop}}",
        ]
        .map(parse);
        folder.write_objects(
            "subject.yaml",
            objects.into_iter().chain([configurator.clone()]),
        );
        folder
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }

    pub fn write(&self, file: &str, text: &str) {
        let file = self.path().join(file);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, text).unwrap();
    }

    pub fn write_objects(&self, file: &str, objects: impl IntoIterator<Item = Value>) {
        self.write(
            file,
            &json!({"kind": "List", "items": Vec::from_iter(objects)}).to_string(),
        );
    }

    /// Writes `suite.yaml`, with one test of this kind for each entry of `specs`, a YAML map from test name to spec.
    pub fn with_tests(self, kind: &str, specs: &str) -> Self {
        let test = |(name, spec): (&String, &Value)| {
            let metadata = json!({"name": name, "namespace": "shop", "labels": {"size": name.len().to_string()}});
            json!({"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec})
        };
        self.write_objects(
            "suite.yaml",
            parse(specs).as_object().unwrap().iter().map(test),
        );
        self
    }

    pub fn read(&self, file: &str) -> String {
        read(&self.path().join(file)).unwrap()
    }

    pub fn json(&self, file: &str) -> Value {
        serde_json::from_str(&self.read(file)).unwrap()
    }

    /// Returns a command of the program, with the modules of the workspace.
    pub fn program(&self, line: &str) -> Program {
        let (command, arguments) = line.split_once(' ').unwrap();
        let program = Program::new(command).args(arguments).folder(self.path());
        program.env("CONFIGURATOR_MODULES", guests::folder().unwrap())
    }

    /// Returns `configurator test`, with one test at a time and a fixed seed.
    pub fn test(&self, arguments: &str) -> Program {
        self.program(&format!("test {arguments} --parallel 1 --seed 1"))
    }
}

/// Returns the output and the exit status of a program, without times and without the paths of the cache.
pub fn masked_output(program: Program) -> String {
    let output = program.output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let modules = format!("--modules {}", guests::folder().unwrap().display());
    let printed = printed.replace(&modules, "--modules MODULES");
    let cache = guests::cache().unwrap().display().to_string();
    format!(
        "{}{}\n",
        mask_durations(&printed).replace(&cache, "CACHE"),
        output.status
    )
}

#[track_caller]
pub fn check(program: Program, expected: Expect) {
    expected.assert_eq(&masked_output(program));
}
