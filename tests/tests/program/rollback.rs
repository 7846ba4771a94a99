//! `configurator rollback` returns to the previous module, which the source no longer has.

use std::fs;

use anyhow::Result;
use configurator_tests::guests::{self, digest, variant};
use configurator_tests::program::{WAIT_TIMEOUT, until};
use expect_test::expect;

use crate::kubectl::Cluster;
use crate::sandbox::Sandbox;

/// The kubectl arguments that print the digest of the running module.
const GET_DIGEST: &str = "get ccfgr pod-config -o jsonpath={.status.moduleDigest}";

#[test]
fn rollback_restores_the_previous_module_and_keeps_it() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let module = fs::read(guests::folder()?.join("pod_config.wasm"))?;
    let [one, two, three] = [1, 2, 3].map(|number| variant(&module, number));
    fs::remove_file(sandbox.path("modules"))?;
    fs::create_dir(sandbox.path("modules"))?;
    let file = sandbox.path("modules/pod_config.wasm");
    fs::write(&file, &one)?;
    let cluster = Cluster::start_in(sandbox, "-f shop.yaml -f pod-config.yaml")?;
    let until_running = |module: &[u8]| {
        let expected = digest(module);
        until("the module runs", WAIT_TIMEOUT, || {
            Ok::<_, anyhow::Error>((cluster.kubectl(GET_DIGEST)? == expected).then_some(()))
        })
    };
    let rollback = |arguments: &str| {
        cluster
            .sandbox
            .program("rollback", "--kubeconfig kubeconfig")
            .args(arguments)
    };
    let mask_digests = |text: String| {
        let named = text.replace(&digest(&one), "ONE");
        named.replace(&digest(&two), "TWO")
    };
    until_running(&one)?;
    expect![[r#"
        error: pod-config has no previous module; pass --to with a digest from `configurator inspect`
    "#]]
    .assert_eq(&rollback("pod-config").fails()?);

    fs::write(&file, &two)?;
    until_running(&two)?;
    expect![[r#"
        pod-config is pinned to ONE
        to follow the source again, remove spec.module.digest
    "#]]
    .assert_eq(&mask_digests(rollback("pod-config").succeeds()?));
    until_running(&one)?;
    // The host ignores the next module from the source.
    fs::write(&file, &three)?;
    cluster.kubectl("annotate pod web-1 -n shop --overwrite config.configurator.dev/level=low")?;
    let level = "get configmap web-1-config -n shop -o jsonpath={.data.level}";
    until("the change is processed", WAIT_TIMEOUT, || {
        Ok::<_, anyhow::Error>((cluster.kubectl(level)? == "low").then_some(()))
    })?;
    until_running(&one)?;
    expect![[r#"
        error: pod-config is already pinned to ONE
    "#]]
    .assert_eq(&mask_digests(
        rollback("pod-config")
            .arg(format!("--to={}", digest(&one)))
            .fails()?,
    ));
    expect![[r#"
        error: "none" not found in the namespace "default" or among the ClusterConfigurators; `configurator get -A` lists the Configurators
    "#]]
    .assert_eq(&rollback("none").fails()?);

    // Roll back to a specific digest, and then return to the source's module.
    rollback("pod-config")
        .arg(format!("--to={}", digest(&two)))
        .succeeds()?;
    until_running(&two)?;
    // A pin without the rollback annotation does not switch all objects at once, so `rollback` accepts the same digest again.
    cluster.kubectl("annotate ccfgr pod-config configurator.dev/rollback-")?;
    rollback("pod-config")
        .arg(format!("--to={}", digest(&two)))
        .succeeds()?;
    until_running(&two)?;
    cluster.kubectl(
        r#"patch ccfgr pod-config --type=json -p [{"op":"remove","path":"/spec/module/digest"}]"#,
    )?;
    until_running(&three)
}
