//! How `configurator simulate` explains a failure, and files with several Configurators.

use anyhow::Result;
use configurator_tests::{guests, webhooks};
use expect_test::expect;
use serde_json::{Value, json};

use crate::kubectl::Cluster;
use crate::sandbox::{Sandbox, mask_durations};

const SCENARIO: &str = "
configurator: operator.yaml
objects:
  - {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
  - {apiVersion: v1, kind: ServiceAccount, metadata: {name: web, namespace: shop}}
";

/// The start of a Configurator, up to the middle of its `spec`.
const HEAD: &str = "
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: demo}
spec:
  watch: {apiVersion: v1, kind: ServiceAccount}
  module: {file: scripted.wasm}
";

fn sandbox(operator: &str, scenario: &str) -> Result<Sandbox> {
    let sandbox = Sandbox::new()?;
    sandbox.write("operator.yaml", operator)?;
    sandbox.write("test.yaml", &format!("{SCENARIO}{scenario}"))?;
    Ok(sandbox)
}

fn simulate(sandbox: &Sandbox, flags: &str) -> Result<String> {
    let output = sandbox
        .program("simulate", "test.yaml --modules modules")
        .args(flags)
        .output()?;
    Ok(mask_durations(&String::from_utf8(
        [output.stdout, output.stderr].concat(),
    )?))
}

/// Appends the printed rules to the Configurator, and checks that the scenario then passes without a warning.
fn paste(sandbox: &Sandbox, printed: &str) -> Result<()> {
    let rules = Vec::from_iter(printed.lines().filter(|line| line.starts_with("    "))).join("\n");
    sandbox.write(
        "operator.yaml",
        &format!(
            "{}  capabilities:\n{rules}\n",
            sandbox.read("operator.yaml")?
        ),
    )?;
    assert_eq!(
        simulate(sandbox, "--update")?,
        "✓ test accepted TIME\n1 passed, 0 failed\n"
    );
    Ok(())
}

#[test]
fn a_crash_of_a_webhook_stops_an_update_unless_a_step_expects_it() -> Result<()> {
    let mut operator = webhooks::manifest("configurator.yaml")?;
    let steps = |step: &str| {
        format!(
            "manifests: [{}]\nsteps: [{step}]",
            webhooks::file("crd.yaml").display()
        )
    };
    let apply = |mode: &str| {
        format!(
            "apply: {}",
            webhooks::widget("v2", "shop", "a", json!({"mode": mode}))
        )
    };
    let denied = format!("denied: {{message: unreachable, {}}}", apply("trap"));
    for (policy, step, is_stopped) in [
        ("Ignore", apply("trap"), true),
        ("Ignore", apply("leak"), false),
        ("Fail", denied, false),
    ] {
        operator["spec"]["webhooks"]["validate"]["failurePolicy"] = policy.into();
        let sandbox = sandbox(&operator.to_string(), &steps(&step))?;
        let printed = simulate(&sandbox, "--update")?;
        assert_eq!(
            sandbox.path("test.golden.yaml").exists(),
            !is_stopped,
            "{printed}"
        );
        if is_stopped {
            for (flags, result) in [
                ("--update --accept-exceptions", "1 passed"),
                ("", "1 passed"),
                ("--update", "1 failed"),
            ] {
                let printed = simulate(&sandbox, flags)?;
                assert!(
                    printed.contains(result) && printed.contains("in a webhook, "),
                    "{printed}"
                );
            }
        }
    }
    Ok(())
}

#[test]
fn a_refusal_shows_no_diff_and_keeps_the_golden_file() -> Result<()> {
    let sandbox = sandbox(&format!("{HEAD}  chain: {{phases: [{{name: typo}}]}}"), "")?;
    sandbox.write("test.golden.yaml", "effects: [kept]")?;
    for flags in ["", "--update"] {
        let printed = simulate(&sandbox, flags)?;
        assert!(
            printed.contains("HandlerMissing") && !printed.contains("differ"),
            "{printed}"
        );
    }
    assert_eq!(sandbox.read("test.golden.yaml")?, "effects: [kept]");
    Ok(())
}

#[test]
fn one_run_lists_all_missing_rules_for_each_kind_of_configurator() -> Result<()> {
    let cluster = HEAD.replace(
        "ServiceAccount}",
        "ServiceAccount, related: [{apiVersion: v1, kind: Pod}]}",
    ) + r#"  chain: {phases: [{name: root}, {name: next, handler: root}]}
  deletion: {by: Finalizer, phases: [{name: clean, handler: root}]}
  sets: {}
  parameters:
    root: {requests: [{name: password, secret: "db-{uid}"}]}
    next:
      requests: [{name: copy, put: {key: "apps.{namespace}.{name}", value: "{results}"}}]
      desired:
        entries:
          - {name: map, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: "{name}"}}}
          - {name: secret, object: {apiVersion: v1, kind: Secret, metadata: {name: "{name}"}}}
    clean:
      requests:
        - {name: remove, remove: "apps.{namespace}.{name}"}
        - {name: tell, http: {method: DELETE, url: "https://api.example/{name}"}}
"#;
    let namespaced = cluster
        .replace("ClusterConfigurator", "Configurator")
        .replace("name: demo", "name: demo, namespace: shop");
    // Without the rules, the first step finds no object, and the scenario breaks off.
    let steps = "http: [{url: '*'}]
steps:
  - delete: {apiVersion: v1, kind: ConfigMap, namespace: shop, name: web}
  - delete: {apiVersion: v1, kind: ServiceAccount, namespace: shop, name: web}
";
    let mut all = String::new();
    for operator in [cluster, namespaced] {
        let sandbox = sandbox(&operator, steps)?;
        let printed = simulate(&sandbox, "")?;
        paste(&sandbox, &printed)?;
        all += &printed;
    }
    expect![[r#"
        ✗ test TIME
          the ClusterConfigurator demo lacks rules; add them to its spec.capabilities:
            configstore:
              - {prefixes: [basic/apps.], verbs: [delete, update]}
            http:
              - {hosts: [api.example], methods: [DELETE]}
            kubernetes:
              - {apiGroups: [""], resources: [configmaps, secrets], namespaces: ["*"], verbs: [apply, delete, get, watch]}
              - {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [watch]}
            secretstore:
              - {names: ["db-*"], verbs: [create, get]}
        0 passed, 1 failed
        ✗ test TIME
          the Configurator shop/demo lacks rules; add them to its spec.capabilities:
            configstore:
              - {prefixes: [basic/apps.], verbs: [delete, update]}
            http:
              - {hosts: [api.example], methods: [DELETE]}
            kubernetes:
              - {apiGroups: [""], resources: [configmaps, secrets], verbs: [apply, delete, get, watch]}
              - {apiGroups: [""], resources: [pods], verbs: [watch]}
            secretstore:
              - {names: ["db-*"], verbs: [create, get]}
        0 passed, 1 failed
    "#]].assert_eq(&all);
    Ok(())
}

#[test]
fn a_tested_denial_is_not_a_missing_rule() -> Result<()> {
    let operator = HEAD.to_owned()
        + "  chain: {phases: [{name: root}]}
  parameters:
    root:
      requests: [{name: read, listConfigMaps: shop}]
      ifNamed: {bad: {requests: [{name: steal, readSecret: master}]}}
";
    let scenario = "  - {apiVersion: v1, kind: ServiceAccount, metadata: {name: bad, namespace: shop}}\nexpect: {failures: [shop/bad]}";
    let sandbox = sandbox(&operator, scenario)?;
    let printed = simulate(&sandbox, "--update")?;
    expect![[r#"
        ✗ test TIME
          the ClusterConfigurator demo lacks rules; add them to its spec.capabilities:
            kubernetes:
              - {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [list]}
        0 passed, 1 failed
    "#]]
    .assert_eq(&printed);
    assert!(!sandbox.path("test.golden.yaml").exists());
    paste(&sandbox, &printed)
}

#[test]
fn a_crash_comes_first_and_needs_a_flag_to_be_accepted() -> Result<()> {
    let operator = format!(
        "{HEAD}  chain: {{phases: [{{name: root}}]}}\n  parameters: {{root: {{misbehave: panic}}}}"
    );
    // The deletion hides the failure from `expect`.
    let sandbox = sandbox(
        &operator,
        "steps: [delete: {apiVersion: v1, kind: ServiceAccount, namespace: shop, name: web}]",
    )?;
    let printed = simulate(&sandbox, "")?;
    assert!(
        printed.lines().nth(2).unwrap().contains("misbehavior.rs:"),
        "{printed}"
    );
    assert!(!printed.contains("--update"), "{printed}");
    assert!(simulate(&sandbox, "--update")?.ends_with("1 failed\n"));
    assert!(!sandbox.path("test.golden.yaml").exists());
    for flags in ["--update --accept-exceptions", "", "--update"] {
        assert!(
            simulate(&sandbox, flags)?.ends_with("0 failed\n"),
            "{flags}"
        );
    }
    Ok(())
}

#[test]
fn a_rejected_member_fails_a_scenario_that_does_not_expect_it() -> Result<()> {
    let operator = HEAD.to_owned()
        + "  chain: {phases: [{name: root}]}
  sets: {}
  parameters: {root: {desired: {entries: [{name: map, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {team: a b}}}}]}}}
  capabilities: {kubernetes: [{apiGroups: [''], resources: [configmaps], namespaces: ['*'], verbs: [apply, delete, get, watch]}]}";
    let sandbox = sandbox(&operator, "")?;
    let check = |rejected: &str, flags, start, part| {
        sandbox.write(
            "test.yaml",
            &format!("{SCENARIO}expect: {{rejected: [{rejected}]}}"),
        )?;
        let printed = simulate(&sandbox, flags)?;
        assert!(
            printed.starts_with(start) && printed.contains(part),
            "{printed}"
        );
        anyhow::Ok(())
    };
    let (member, cause) = ("ConfigMap shop/a", "metadata.labels: Invalid value");
    let failed = "✗ test TIME\n  a member of shop/web is rejected: ";
    check("", "--update", failed, cause)?;
    assert!(!sandbox.path("test.golden.yaml").exists());
    check(member, "--update", "✓ test accepted", "TIME\n1 passed")?;
    assert!(sandbox.read("test.golden.yaml")?.contains(cause));
    check("", "", failed, member)?;

    // A file with `runs` excuses only the outcome that it has.
    sandbox.write("test.golden.yaml", "runs: []")?;
    check("", "--update", failed, "was not written")?;
    check(member, "--update", "✓ test accepted", "TIME\n1 passed")?;
    check("", "", "✓ test TIME\n  warning: ", cause)?;

    sandbox.write("operator.yaml", &operator.replace("a b", "ab"))?;
    let unmet = "✗ test TIME\n  ConfigMap shop/a is not a rejected member";
    check(member, "--update", unmet, "was written, but")
}

#[test]
fn a_long_diff_is_cut() -> Result<()> {
    let operator = HEAD.to_owned()
        + "  chain: {phases: [{name: root}]}
  parameters: {root: {requests: [{name: 'put{number}', repeat: 30, put: {key: '{number}', value: before}}]}}
  capabilities: {configstore: [{prefixes: [''], verbs: [update]}]}";
    let sandbox = sandbox(&operator, "")?;
    simulate(&sandbox, "--update")?;
    sandbox.write("operator.yaml", &operator.replace("before", "after"))?;
    let printed = simulate(&sandbox, "")?;
    let lines = Vec::from_iter(printed.lines());
    expect![[r#"
        ✗ test TIME
          the first difference: effects[0].after start.ServiceAccount shop/web[0].put basic 0 is "after", not "before"
          … and 89 more; `configurator simulate --full` shows all lines
        0 passed, 1 failed"#]].assert_eq(&[&lines[..2], &lines[42..]].concat().join("\n"));
    assert!(simulate(&sandbox, "--full")?.lines().count() > 120);
    Ok(())
}

#[test]
fn a_file_with_several_configurators_works_in_each_command() -> Result<()> {
    let first = HEAD.to_owned()
        + "  chain: {phases: [{name: root}]}
  parameters: {root: {requests: [{name: seen, put: {key: '{name}', value: demo}}]}}
  capabilities: {configstore: [{prefixes: [''], verbs: [get, update]}]}
";
    let second = first
        .replace("demo", "notes")
        .replace("v1, kind: ServiceAccount", "example.org/v1, kind: Note");
    let rest = "
---
{apiVersion: example.org/v1, kind: Note, metadata: {name: sample, namespace: default}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: notes.example.org}
spec:
  group: example.org
  scope: Namespaced
  names: {kind: Note, plural: notes}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
";
    let operator = format!("{first}---{second}{rest}");
    let sandbox = sandbox(&operator.replacen("scripted.wasm", "absent.wasm", 1), "")?;
    assert!(simulate(&sandbox, "")?.contains("demo: the Configurator does not run"));
    sandbox.write("operator.yaml", &operator)?;
    assert!(simulate(&sandbox, "--update --explore --calls 30")?.ends_with("0 failed\n"));
    expect![[r#"
        effects:
        - after start:
            Note default/sample:
            - put basic sample: notes
            ServiceAccount shop/web:
            - put basic web: demo
        end:
          config:
            basic/sample: notes
            basic/web: demo
    "#]]
    .assert_eq(&sandbox.read("test.golden.yaml")?);
    for (command, flags) in [
        ("validate", "--modules modules"),
        ("rbac", "--separate -f"),
        ("migrate", "-f"),
    ] {
        let printed = sandbox
            .program(command, flags)
            .arg("operator.yaml")
            .succeeds()?;
        assert!(
            printed.contains("demo") && printed.contains("notes"),
            "{printed}"
        );
    }

    let cluster = Cluster::start_in(sandbox, "-f operator.yaml")?;
    cluster.kubectl("wait clusterconfigurators --all --for=condition=Ready --timeout=60s")?;
    cluster
        .sandbox
        .write("new.yaml", &operator.replace("value: notes", "value: new"))?;
    let plan = |names: &str, code| -> Result<Value> {
        let output = cluster
            .sandbox
            .program("plan", "-f new.yaml --data-dir data -o json")
            .args(names)
            .output()?;
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        Ok(serde_json::from_slice(&output.stdout)?)
    };
    let all = plan("", 2)?;
    assert_eq!(
        [&all["demo"]["kind"], &all["notes"]["kind"]],
        ["ServiceAccount", "Note"]
    );
    assert_eq!(plan("demo", 0)?["kind"], "ServiceAccount");
    assert_eq!(plan("notes default/sample", 2)?["kind"], "Note");
    Ok(())
}

#[test]
fn source_of_the_guide_passes_and_an_exception_names_its_line() -> Result<()> {
    let read = |path: &str| std::fs::read_to_string(guests::workspace().join(path));
    let operator = read("examples/budgets/configurator.yaml")?;
    assert!(read("docs/how-to/operators.md")?.contains(&operator));
    let sandbox = sandbox(&operator, "")?;
    let scenario = "examples/budgets/scenarios/each-kind-gets-a-budget";
    sandbox.write(
        "test.yaml",
        &(read(&format!("{scenario}.yaml"))? + "configurator: operator.yaml"),
    )?;
    sandbox.write(
        "test.golden.yaml",
        &read(&format!("{scenario}.golden.yaml"))?,
    )?;
    assert!(simulate(&sandbox, "")?.ends_with("0 failed\n"));
    sandbox.write(
        "operator.yaml",
        &operator.replace("spec.selector", "spec.no.selector"),
    )?;
    let printed = simulate(&sandbox, "")?;
    let lines = Vec::from_iter(printed.lines());
    assert!(
        lines[1].contains("TypeError") && lines[2].contains("source.js:8"),
        "{printed}"
    );
    assert!(
        lines.len() < 10 && !printed.contains("--update"),
        "{printed}"
    );
    Ok(())
}

#[test]
fn a_failure_that_a_later_step_hides_is_shown_when_the_result_is_accepted() -> Result<()> {
    let entry =
        "{name: a, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, dat: {}}}";
    let operator = format!(
        "{HEAD}  manages: [{{apiVersion: v1, kind: ConfigMap}}]\n  chain: {{phases: [{{name: root}}]}}\n  parameters: {{root: {{desired: {{entries: [{entry}]}}}}}}"
    );
    let sandbox = sandbox(
        &operator,
        "steps: [delete: {apiVersion: v1, kind: ServiceAccount, namespace: shop, name: web}]",
    )?;
    let printed = simulate(&sandbox, "--update")?;
    assert!(printed.contains("an attempt has failed"), "{printed}");
    assert!(printed.contains(".dat"), "{printed}");
    assert_eq!(simulate(&sandbox, "")?, "✓ test TIME\n1 passed, 0 failed\n");
    Ok(())
}

#[test]
fn a_count_without_a_namespace_covers_all_namespaces() -> Result<()> {
    let operator =
        format!("{HEAD}  chain: {{phases: [{{name: root}}]}}\n  parameters: {{root: {{}}}}");
    let expect = "expect: {objects: [{apiVersion: v1, kind: ServiceAccount, count: 0}]}";
    let printed = simulate(&sandbox(&operator, expect)?, "--update")?;
    assert!(printed.contains("found 1 object, not 0"), "{printed}");
    Ok(())
}
