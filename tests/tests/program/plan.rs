//! `configurator plan` and `configurator undo`, on the Cluster of `configurators/cluster`.

use std::os::unix::fs::PermissionsExt as _;

use anyhow::Result;
use configurator_tests::console::ConsoleClient;
use configurator_tests::guests;
use expect_test::{Expect, expect};
use serde_json::Value;

use crate::kubectl::Cluster;
use crate::sandbox::Sandbox;

fn check(sandbox: &Sandbox, command: &str, arguments: &str, expected: Expect) -> Result<()> {
    let output = sandbox
        .program(command, arguments)
        .args("--data-dir data")
        .output()?;
    expected.assert_eq(&format!(
        "{}{}",
        String::from_utf8([output.stdout, output.stderr].concat())?,
        output.status
    ));
    Ok(())
}

/// Checks that a plan has changes, and contains this text.
fn check_contains(sandbox: &Sandbox, arguments: &str, expected: &str) -> Result<()> {
    let output = sandbox
        .program("plan", arguments)
        .args("--data-dir data")
        .output()?;
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    let text = String::from_utf8(output.stdout)?;
    assert!(text.contains(expected), "{text}");
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn check_hold_is_shown(sandbox: &Sandbox) -> Result<()> {
    let console = sandbox.program("console", "--data-dir data").start()?;
    let client = ConsoleClient::of(&console)?;
    for (page, text) in [
        ("", "Held by an undo"),
        ("configurators/-/cluster", "Held by an undo"),
        (
            "configurators/-/cluster/objects/default/shop",
            ">Held by an undo</span></div>",
        ),
    ] {
        client.until(page, &[text]).await?;
    }
    let status = sandbox
        .program("status", "cluster --kubeconfig data/kubeconfig")
        .succeeds()?;
    assert!(
        status.contains("default/shop  the set stays at"),
        "{status}"
    );
    Ok(())
}

#[test]
fn a_change_of_a_cluster_is_planned_applied_and_undone() -> Result<()> {
    let sandbox = Sandbox::new()?;
    std::os::unix::fs::symlink(
        guests::workspace().join("configurators"),
        sandbox.path("samples"),
    )?;
    let cluster = Cluster::start_in(
        sandbox,
        "--workloads -f samples/cluster -f samples/component -f samples/cluster/example/definitions.yaml",
    )?;
    let sandbox = &cluster.sandbox;
    let until_ready = |revision: u32| {
        cluster.kubectl(&format!("wait cluster/shop --for=jsonpath={{.status.observedGeneration}}={revision} --timeout=60s"))?;
        cluster.kubectl("wait cluster/shop --for=condition=Ready --timeout=60s")?;
        cluster.kubectl("wait objectsets --all --for=condition=Ready --timeout=60s")
    };
    assert_eq!(
        sandbox
            .path("data/admin.sock")
            .metadata()?
            .permissions()
            .mode()
            & 0o777,
        0o600
    );
    let manifest = sandbox.read("samples/cluster/example/cluster.yaml")?;
    sandbox.write("shop.yaml", &manifest)?;
    cluster.kubectl("apply -f shop.yaml")?;
    until_ready(1)?;
    check(
        sandbox,
        "plan",
        "cluster -f shop.yaml",
        expect![[r#"
        Plan for 1 owner: no changes.
        exit status: 0"#]],
    )?;

    // The plan removes a field that the manifest drops, as kubectl does.
    let changed = manifest.replace("shards: 3", "shards: 4");
    sandbox.write("shop.yaml", changed.split("  backup:").next().unwrap())?;
    check(
        sandbox,
        "plan",
        "cluster -f shop.yaml",
        expect![[r#"
        Cluster default/shop
          create  Component.clusters.configurator.dev default/shop-data-3 (entry "Component shop-data-3")
          wait    Component.clusters.configurator.dev default/shop-data-3 (it must become ready)
          update  BackupPolicy.clusters.configurator.dev default/shop-data-store (entry "BackupPolicy shop-data-store")
                    /spec/targets: ["shop-data-0","shop-data-1","shop-data-2"] → ["shop-data-0","shop-data-1","shop-data-2","shop-data-3"]
          update  BackupSchedule.clusters.configurator.dev default/shop-data-store (entry "BackupSchedule shop-data-store")
                    /spec/schedules/0/cronExpression: "0 3 * * *" → "0 0 * * *"
                    /spec/schedules/0/enabled: true → false
          update  the status of default/shop (phase "reconcile"; approximate: the server has not checked it)
                    /status/conditions/0/message: "" → "waiting for the Component shop-data-3"
                    /status/conditions/0/observedGeneration: 1 → 2
                    /status/conditions/0/reason: "Running" → "ComponentNotReady"
                    /status/conditions/0/status: "True" → "False"
                    /status/conditions/1/observedGeneration: 1 → 2
          note: the handlers go on by the status of Component default/shop-data-3, which only the cluster can tell; the plan assumes a success
        Plan for 1 owner: 1 to create, 3 to update.
        exit status: 2"#]],
    )?;
    check_contains(
        sandbox,
        "cluster -f shop.yaml -o wide",
        r#"/spec/componentDef: (absent) → "store-7""#,
    )?;
    check_contains(
        sandbox,
        "cluster shop --delete",
        "delete  Component.clusters.configurator.dev default/shop-data-0 (the set ends with the policy Delete)",
    )?;
    cluster.kubectl("apply -f shop.yaml")?;
    until_ready(2)?;
    let json = sandbox
        .program("undo", "cluster shop --data-dir data -o json")
        .output()?;
    assert_eq!(json.status.code(), Some(2), "{json:?}");
    let json: Value = serde_json::from_slice(&json.stdout)?;
    assert_eq!(
        json["owners"][0]["changes"][0]["fields"][0]["path"], "/spec/targets",
        "{json}"
    );
    sandbox
        .program("undo", "cluster shop --data-dir data --yes")
        .succeeds()?;
    cluster.kubectl("wait component/shop-data-3 --for=delete --timeout=60s")?;
    cluster.kubectl("wait objectsets --all --for=condition=Ready --timeout=60s")?;
    check_hold_is_shown(sandbox)?;
    sandbox
        .program("undo", "cluster shop --data-dir data --release --yes")
        .succeeds()?;
    cluster.kubectl("wait component/shop-data-3 --for=create --timeout=60s")?;
    Ok(())
}

#[test]
fn every_error_has_the_exit_code_1() -> Result<()> {
    let sandbox = Sandbox::new()?;
    check(
        &sandbox,
        "plan",
        "web",
        expect![[r#"
        error: cannot reach a host at data/admin.sock; start it with `configurator run`: No such file or directory (os error 2)
        exit status: 1"#]],
    )?;
    assert_eq!(
        sandbox.program("plan", "--colour").output()?.status.code(),
        Some(1)
    );
    sandbox.write(
        "empty.yaml",
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: empty}}",
    )?;
    // The second host finds the socket that the killed host left behind.
    let cluster = Cluster::start_in(
        Cluster::start_in(sandbox, "-f empty.yaml")?.kill()?,
        "-f empty.yaml",
    )?;
    let sandbox = &cluster.sandbox;
    check(
        sandbox,
        "plan",
        "web",
        expect![[r#"
        error: the ClusterConfigurator web does not exist
        exit status: 1"#]],
    )?;
    let declaration = configurator_tests::configurator::configurator(
        "web",
        "nothing.wasm",
        serde_json::json!({"apiVersion": "v1", "kind": "Secret"}),
    )
    .to_string();
    sandbox.write("web.yaml", &declaration)?;
    sandbox.write("text.wasm", "text")?;
    check(
        sandbox,
        "plan",
        "-f web.yaml -f empty.yaml",
        expect![[r#"
        error: cannot plan a ConfigMap (v1): the Configurator watches the kind Secret (v1)
        exit status: 1"#]],
    )?;
    check(
        sandbox,
        "plan",
        "-f web.yaml --module text.wasm",
        expect![[r#"
            error: the given module is not a WebAssembly file: it does not begin with \0asm. A module is a component of the world configurator:handler/configurator@0.1.0
            exit status: 1"#]],
    )?;
    sandbox.write(
        "web.yaml",
        &declaration.replace("\"file\"", "\"colour\":1,\"file\""),
    )?;
    check(
        sandbox,
        "plan",
        "-f web.yaml",
        expect![[r#"
        error: web.yaml: spec.module.colour: unknown field
        exit status: 1"#]],
    )
}
