//! Pipelines with steps from several modules.

use anyhow::Result;
use configurator_tests::guests;
use expect_test::{Expect, expect};

use crate::kubectl::Cluster;
use crate::sandbox::Sandbox;

const MIXED: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: Configurator
metadata: {name: mixed, namespace: default}
spec:
  watch: {apiVersion: v1, kind: Secret}
  module: {file: nothing.wasm}
  modules: {extra: {file: extra.wasm}}
  chain: {phases: [{name: root, pipeline: [{name: root}, {name: second, module: extra, handler: root}]}]}
  parameters: {root: {requests: [{name: made, apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: made, namespace: default}}}]}}
  capabilities: {kubernetes: [{apiGroups: [""], resources: [configmaps], verbs: [apply]}]}
"#;
const OWNER: &str = "{apiVersion: v1, kind: Secret, metadata: {name: web, namespace: default}}";

fn install_extra(sandbox: &Sandbox, extra: &str) -> Result<()> {
    std::fs::copy(guests::folder()?.join(extra), sandbox.path("extra.new"))?;
    Ok(std::fs::rename(
        sandbox.path("extra.new"),
        sandbox.path("extra.wasm"),
    )?)
}

fn sandbox(extra: &str) -> Result<Sandbox> {
    let sandbox = Sandbox::new()?;
    sandbox.write("mixed.yaml", MIXED)?;
    sandbox.write("owner.yaml", OWNER)?;
    std::fs::copy(
        guests::folder()?.join("nothing.wasm"),
        sandbox.path("nothing.wasm"),
    )?;
    install_extra(&sandbox, extra)?;
    Ok(sandbox)
}

#[test]
fn an_additional_module_is_reloaded() -> Result<()> {
    let cluster = Cluster::start_in(sandbox("nothing.wasm")?, "-f mixed.yaml -f owner.yaml")?;
    cluster.kubectl("wait configurator/mixed --for=condition=Ready --timeout=60s")?;
    install_extra(&cluster.sandbox, "scripted.wasm")?;
    cluster
        .kubectl("wait configmap/made --for=create --timeout=60s")
        .map(drop)
}

#[test]
fn each_call_is_replayed_and_explored_in_its_own_module() -> Result<()> {
    let sandbox = sandbox("scripted.wasm")?;
    sandbox
        .host("-f mixed.yaml -f owner.yaml --record runs --until-settled")
        .succeeds()?;
    expect![[r#"
        ✓ 1 run with 2 calls, 0 different
    "#]]
    .assert_eq(&sandbox.program("replay", "runs").succeeds()?);
    sandbox.write(
        "scenario.yaml",
        "{configurator: mixed.yaml, manifests: [owner.yaml]}",
    )?;
    sandbox.write("scenario.golden.yaml", "runs: []")?;
    sandbox
        .program("simulate", "scenario.yaml --update")
        .succeeds()?;
    assert!(
        sandbox
            .read("scenario.golden.yaml")?
            .contains("module: extra")
    );
    sandbox
        .program("simulate", "scenario.yaml --explore --calls 60")
        .succeeds()
        .map(drop)
}

#[test]
fn additional_modules_are_checked_like_the_main_one() -> Result<()> {
    let sandbox = sandbox("nothing.wasm")?;
    let check = |from: &str, to: &str, expected: Expect| {
        sandbox.write("mixed.yaml", &MIXED.replace(from, to))?;
        let output = sandbox.program("validate", "mixed.yaml").output()?;
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        expected.assert_eq(
            String::from_utf8(output.stdout)?
                .lines()
                .nth(1)
                .unwrap_or_default()
                .trim(),
        );
        anyhow::Ok(())
    };
    check(
        "module: extra",
        "module: other",
        expect![[r#"spec.modules: has no module "other", but a step of phase "root" uses it"#]],
    )?;
    check(
        "handler: root",
        "handler: other",
        expect![[
            r#"phase "root" names the handler "other", which the module lacks; it has: root"#
        ]],
    )?;
    check(
        "chain: {phases: [{name: root, pipeline: [{name: root}, {name: second, module: extra, handler: root}]}]}",
        "machine: {moduleUpgrade: Pinned, state: {in: ConfigStore}, phases: [{name: root, handler: root, onDone: Done}, {name: Done, terminal: true}]}",
        expect![
            "spec.modules: is not valid with `moduleUpgrade: Pinned`, which can pin only spec.module"
        ],
    )?;
    check(
        "extra.wasm",
        "extra.wasm, rollout: {canary: {}}",
        expect!["spec.modules.extra.rollout: only spec.module can have a canary or a rehearsal"],
    )?;
    check(
        "file: extra.wasm",
        "oci: {reference: '127.0.0.1:0/b', pullSecret: {namespace: other, name: c}}",
        expect![[
            r#"spec.modules.extra.oci.pullSecret.namespace: a Configurator reaches only its namespace, default, not "other": leave it out, or use a ClusterConfigurator"#
        ]],
    )
}
