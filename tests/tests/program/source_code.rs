//! The commands with `spec.module.source`, on a tiny interpreter.

use std::fs;

use anyhow::Result;
use configurator_modules::source_code::encode;
use configurator_resource::LanguageSpec;
use configurator_tests::program::Program;
use expect_test::expect;

use crate::fixture::interpreter::interpreter;
use crate::kubectl::Cluster;
use crate::sandbox::Sandbox;

const OPERATOR: &str = "\
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: text}
spec:
  serviceAccountName: robot
  watch: {apiVersion: example.org/v1, kind: Thing}
  module: {source: {language: python, configMap: {name: code, key: main}}}
  modules:
    extra:
      source:
        language: python
        inline: |
          first

          last
  chain: {phases: [{name: root, pipeline: [{name: root}, {name: more, module: extra, handler: root}]}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: code}
data:
  main: |
    original
---
{apiVersion: example.org/v1, kind: Thing, metadata: {name: sample}}
---
";

/// Returns a folder with the interpreter, and with the operator in one file.
fn sandbox() -> Result<Sandbox> {
    let sandbox = Sandbox::new()?;
    fs::remove_file(sandbox.path("modules"))?;
    for folder in ["modules", "configurator/guests"] {
        fs::create_dir_all(sandbox.path(folder))?;
        fs::write(
            sandbox.path(folder).join("python_interpreter.wasm"),
            interpreter(),
        )?;
    }
    edit(&sandbox, "", "")?;
    Ok(sandbox)
}

fn edit(sandbox: &Sandbox, from: &str, to: &str) -> Result<()> {
    let definition = configurator_tests::machine::definition("Thing");
    sandbox.write(
        "operator.yaml",
        &format!("{}{definition}", OPERATOR.replace(from, to)),
    )
}

fn program(sandbox: &Sandbox, line: &str) -> Program {
    let (command, arguments) = line.split_once(' ').unwrap();
    sandbox
        .program(command, arguments)
        .env("XDG_CACHE_HOME", sandbox.folder())
}

fn digest(line: &str) -> String {
    encode(LanguageSpec::Python, &format!("{line}\n"))
        .digest()
        .to_string()
}

#[test]
fn one_file_runs_and_its_runs_replay() -> Result<()> {
    let sandbox = sandbox()?;
    let run = |line| program(&sandbox, line).succeeds();
    run("run -f operator.yaml --until-settled --record runs")?;
    assert_eq!(run("replay runs")?, "✓ 1 run with 2 calls, 0 different\n");
    sandbox.write("main.py", "\u{feff}original\n")?;
    for line in ["inspect operator.yaml", "inspect main.py"] {
        assert!(run(line)?.contains(&digest("original")), "{line}");
    }
    sandbox.write("scenario.yaml", "{configurator: operator.yaml}")?;
    sandbox.write("scenario.golden.yaml", "runs: []")?;
    run("simulate scenario.yaml --update")?;
    assert!(
        sandbox
            .read("scenario.golden.yaml")?
            .contains("module: extra")
    );
    Ok(())
}

#[test]
fn printed_manifests_keep_every_character() -> Result<()> {
    let sandbox = sandbox()?;
    let title = "שלום\u{200f}! \u{202e}a\u{2028}b\u{61c}";
    let parameters = format!(
        "  parameters: {}\n  modules:",
        serde_json::json!({"title": title})
    );
    edit(
        &sandbox,
        "  modules:",
        &parameters.replace('\u{2028}', "\\u2028"),
    )?;
    for line in ["pack -f operator.yaml", "validate --expand operator.yaml"] {
        let printed = program(&sandbox, line).succeeds()?;
        let objects: Vec<serde_json::Value> = configurator_yaml::from_multiple(&printed)?;
        let found = objects
            .iter()
            .find(|object| object["kind"] == "Configurator");
        assert_eq!(
            found.unwrap()["spec"]["parameters"]["title"],
            title,
            "{line}"
        );
    }
    Ok(())
}

#[test]
fn validate_names_the_line_or_the_field() -> Result<()> {
    let sandbox = sandbox()?;
    let mut text = String::new();
    for (from, to) in [
        ("first", "source.py:3: invalid syntax"),
        ("original", "source.py:1: invalid syntax"),
        ("key: main", "key: typo"),
        ("name: code,", "name: elsewhere,"),
        ("name: code,", "namespace: other, name: code,"),
        ("kind: Configurator", "kind: ClusterConfigurator"),
        ("configMap:", "inline: a, configMap:"),
        ("python,", "javascript,"),
    ] {
        edit(&sandbox, from, to)?;
        let output = program(&sandbox, "validate operator.yaml").output()?;
        let printed = String::from_utf8(output.stdout)?;
        text.extend(
            printed
                .split_inclusive('\n')
                .filter(|line| line.starts_with("  spec") || line.starts_with('✓')),
        );
    }
    expect![[r#"
          spec.modules.extra: operator.yaml:15: source.py:3: invalid syntax
          spec.module: operator.yaml:23: source.py:1: invalid syntax
          spec.module: the ConfigMap default/code has no key "typo"
        ✓ operator.yaml text without its source code, whose ConfigMap is not in these files
          spec.module.source.configMap.namespace: a Configurator reaches only its namespace, default, not "other": leave it out, or use a ClusterConfigurator
          spec.module.source.configMap.namespace: is required in a ClusterConfigurator
          spec.module.source: Invalid value: set exactly one of inline and configMap
          spec.module: default/code/main could not be loaded: the interpreter for JavaScript is unavailable: no module folder has javascript_interpreter.wasm; run `configurator build --builtin javascript`, which needs Node.js, or extract the whole archive of a release
    "#]].assert_eq(&text);
    Ok(())
}

#[test]
fn only_the_account_gets_to_read_the_config_map() -> Result<()> {
    let printed = program(&sandbox()?, "rbac -f operator.yaml").succeeds()?;
    let mut granted = Vec::new();
    for role in configurator_yaml::from_multiple::<serde_json::Value>(&printed)? {
        let rules = role["rules"].as_array().into_iter().flatten();
        let rules = rules.filter(|rule| rule["resourceNames"][0] == "code");
        granted.extend(rules.map(|rule| format!("{} {}", role["metadata"]["name"], rule["verbs"])));
    }
    expect![[r#""configurator-robot" ["get","list","watch"]"#]].assert_eq(&granted.join("\n"));
    Ok(())
}

#[test]
fn the_policy_of_the_host_covers_source_code_and_its_config_map() -> Result<()> {
    let sandbox = sandbox()?;
    let run = |policy| {
        sandbox.write("policy.yaml", policy)?;
        let output = program(
            &sandbox,
            "run -f operator.yaml --until-settled --policy policy.yaml",
        )
        .output()?;
        anyhow::Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
    };
    let printed = run("modules: {source: false}")?;
    assert!(
        printed.contains("did not run: the host's policy allows no source code"),
        "{printed}"
    );
    let printed = run("kubernetes: []")?;
    assert!(printed.contains("names: [code], verbs: [get]"), "{printed}");

    // The second run finds only the copy that the first one has kept.
    fs::write(
        sandbox.path("text.wasm"),
        &*encode(LanguageSpec::Python, "file\n"),
    )?;
    let pinned = format!(
        "module: {{file: text.wasm, digest: '{}'}} #",
        digest("file")
    );
    edit(&sandbox, "module: {source:", &pinned)?;
    let printed = run("modules: {registries: [], source: true}")?;
    assert!(printed.contains("default/sample"), "{printed}");
    fs::remove_file(sandbox.path("text.wasm"))?;
    let printed = run("modules: {registries: []}")?;
    assert!(
        printed.contains("did not run: the host's policy allows no source code"),
        "{printed}"
    );
    Ok(())
}

#[test]
fn an_edit_is_planned_and_a_broken_one_rolls_back_to_the_last_good_text() -> Result<()> {
    let cluster = Cluster::start_in(sandbox()?, "-f operator.yaml")?;
    let sandbox = &cluster.sandbox;
    let wait = |what: &str| cluster.kubectl(&format!("wait cfgr/text --timeout=60s --for={what}"));
    wait("condition=Ready")?;
    edit(sandbox, "original", "good")?;
    for names in ["", "default/text sample"] {
        let plan = program(sandbox, "plan --data-dir data -f operator.yaml -o json");
        let plan = plan.args(names).succeeds()?;
        assert!(plan.contains(&digest("good")), "{plan}");
    }
    cluster.kubectl("apply -f operator.yaml")?;
    wait(&format!(
        "jsonpath={{.status.moduleDigest}}={}",
        digest("good")
    ))?;
    edit(sandbox, "original", "syntax")?;
    cluster.kubectl("apply -f operator.yaml")?;
    wait("condition=Stalled")?;
    let printed = program(sandbox, "rollback --kubeconfig kubeconfig text").succeeds()?;
    assert!(printed.contains(&digest("good")), "{printed}");
    wait("condition=Stalled=False").map(drop)
}
