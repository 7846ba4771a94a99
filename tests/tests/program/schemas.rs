//! `configurator schema`, and the schemas of a new module.

mod validator;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use configurator_tests::guests::workspace;
use configurator_tests::program::Program;
use expect_test::expect;
use serde_json::{Value, json};

/// The API versions of the resources that have a schema.
const API_VERSIONS: [&str; 3] = [
    "apiextensions.k8s.io/v1",
    "configurator.dev/v1alpha1",
    "infra.testplane.io/v1alpha1",
];

/// Returns all schemas by name, as `--dir` writes them.
fn schemas() -> Result<BTreeMap<String, Value>> {
    let folder = tempfile::tempdir()?;
    let write = Program::new("schema").arg("--dir").arg(folder.path());
    write.succeeds()?;
    let mut schemas = BTreeMap::new();
    for name in Program::new("schema").args("-o name").succeeds()?.lines() {
        let text = fs::read_to_string(folder.path().join(format!("{name}.json")))?;
        schemas.insert(name.to_owned(), serde_json::from_str(&text)?);
    }
    Ok(schemas)
}

/// Returns the YAML files below a folder, without hidden folders, build outputs, Helm templates, golden files and old formats.
fn yaml_files(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let is_skipped = name.starts_with('.')
            || name.contains(".golden.")
            || matches!(name.as_str(), "target" | "node_modules" | "18dd30a")
            || path.ends_with("configurator/templates");
        match path.extension().and_then(|extension| extension.to_str()) {
            _ if is_skipped => {}
            _ if path.is_dir() => files.extend(yaml_files(&path)?),
            Some("yaml" | "yml") => files.push(path.clone()),
            _ => {}
        }
    }
    Ok(files)
}

/// Returns the documents of a file that have a schema, each with the name of the schema.
fn documents(file: &Path) -> Result<Vec<(String, Value)>> {
    let text = fs::read_to_string(file)?;
    let is_scenario = file.parent().unwrap().ends_with("scenarios");
    let mut markers = API_VERSIONS.into_iter().chain(["flowName:"]);
    if !is_scenario && !markers.any(|marker| text.contains(marker)) {
        return Ok(Vec::new());
    }
    let all: Vec<Value> = configurator_yaml::from_multiple(&text)?;
    let named = all.into_iter().filter_map(|document| {
        let name = match document["apiVersion"].as_str() {
            _ if is_scenario => "Scenario",
            Some(version) if API_VERSIONS.contains(&version) => document["kind"].as_str()?,
            None if document["flowName"].is_string() => "BareFlow",
            _ => return None,
        };
        let name = name.to_owned();
        Some((name, document))
    });
    Ok(named.collect())
}

/// Parses a settings file that has one table header or one setting per line.
fn settings(toml: &str) -> Result<Value> {
    let (mut settings, mut table) = (json!({}), None);
    for line in toml.lines() {
        if line.starts_with('[') {
            table = Some(line.trim_matches(['[', ']']));
        } else if !line.is_empty() && !line.starts_with('#') {
            let (name, value) = line.split_once(" = ").context("expected NAME = VALUE")?;
            // With colons, a TOML value is also a YAML value.
            let value: Value = configurator_yaml::from_str(&value.replace(" = ", ": "))?;
            match table {
                Some(table) => settings[table][name] = value,
                None => settings[name] = value,
            }
        }
    }
    Ok(settings)
}

#[test]
fn each_listed_schema_is_printed_and_has_only_standard_keywords() -> Result<()> {
    expect![[r#"
        Configurator
        ClusterConfigurator
        Flow
        ClusterFlow
        BareFlow
        Command
        ConfiguratorPolicy
        IntegrationTest
        LoadTest
        CustomResourceDefinition
        Scenario
        Settings
        HostPolicy
        CModule
    "#]]
    .assert_eq(&Program::new("schema").args("-o name").succeeds()?);
    for (name, schema) in schemas()? {
        let printed = Program::new("schema").arg(name.to_lowercase()).succeeds()?;
        assert_eq!(serde_json::from_str::<Value>(&printed)?, schema, "{name}");
        validator::assert_supported(&schema, &schema);
    }
    Ok(())
}

#[test]
fn the_schemas_accept_the_files_of_the_repository() -> Result<()> {
    let schemas = schemas()?;
    let mut checked = BTreeSet::new();
    for file in yaml_files(&workspace())? {
        for (name, document) in documents(&file).with_context(|| file.display().to_string())? {
            let errors = validator::errors(&schemas[&name], &document);
            assert!(errors.is_empty(), "{}: {errors:#?}", file.display());
            checked.insert(name);
        }
    }
    for name in ["Configurator", "BareFlow", "LoadTest", "Scenario"] {
        assert!(checked.contains(name), "found no {name}");
    }
    for (name, file) in [
        ("Settings", "deploy/kustomize/base/config.toml"),
        ("CModule", "examples/c-hello/module.toml"),
    ] {
        let toml = fs::read_to_string(workspace().join(file))?;
        let errors = validator::errors(&schemas[name], &settings(&toml)?);
        assert!(errors.is_empty(), "{file}: {errors:#?}");
    }
    Ok(())
}

#[test]
fn the_schemas_reject_misspelled_fields_and_other_kinds() -> Result<()> {
    let schemas = schemas()?;
    let hello = fs::read_to_string(workspace().join("examples/rust-hello/configurator.yaml"))?;
    let misspelled = |from: &str, to: &str| hello.replace(from, to);
    let yaml = |text: &str| configurator_yaml::from_str::<Value>(text).unwrap();
    let policy = "{configstore: [{prefixes: [a], verbs: [get]}], modules: {registres: []}}";
    let cluster = "ClusterConfigurator";
    let mut report = Vec::new();
    for (name, document) in [
        (cluster, yaml(&misspelled("namespaces:", "namespacs:"))),
        (cluster, yaml(&misspelled("{name: rust", "{nme: rust"))),
        ("Configurator", yaml(&hello)),
        ("Scenario", yaml("expect: {evnts: [Created]}")),
        ("Scenario", yaml("steps: [{wait: 1s}, {wiat: 1s}]")),
        ("Settings", settings("[etcd]\nprefx = \"a\"")?),
        ("Settings", settings("[vault]\naddress = \"a\"")?),
        ("HostPolicy", yaml(policy)),
    ] {
        let errors = validator::errors(&schemas[name], &document);
        report.push(format!("{name} {}\n", errors.join("; ")));
    }
    expect![[r#"
        ClusterConfigurator /spec/capabilities/kubernetes/0/namespacs: unknown field
        ClusterConfigurator /metadata/nme: unknown field
        Configurator /kind: violates const "Configurator"
        Scenario /expect/evnts: unknown field
        Scenario /steps/1: violates oneOf
        Settings /etcd/prefx: unknown field
        Settings /vault: violates required ["auth"]
        HostPolicy /modules/registres: unknown field
    "#]]
    .assert_eq(&report.concat());
    Ok(())
}

#[test]
fn the_files_of_a_new_module_name_schemas_that_accept_them() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let new = Program::new("new").args("python greeter");
    new.folder(folder.path()).succeeds()?;
    let new = Program::new("new").args("python flow --template machine");
    new.folder(folder.path()).succeeds()?;
    for name in [
        "greeter/configurator.yaml",
        "greeter/scenarios/a-namespace-appears.yaml",
        "flow/crd.yaml",
    ] {
        let file = folder.path().join(name);
        let text = fs::read_to_string(&file)?;
        let comment = text.lines().next().unwrap();
        let path = comment.strip_prefix("# yaml-language-server: $schema=");
        let schema = fs::read_to_string(file.parent().unwrap().join(path.unwrap()))?;
        let schema: Value = serde_json::from_str(&schema)?;
        let document: Value = configurator_yaml::from_str(&text)?;
        let errors = validator::errors(&schema, &document);
        assert!(errors.is_empty(), "{name}: {errors:#?}");
    }
    Ok(())
}
