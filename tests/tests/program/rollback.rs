//! `configurator rollback` returns to the previous module, which the source no longer has.

use std::fs;

use anyhow::Result;
use configurator_tests::guests::{self, digest, variant};
use configurator_tests::program::{PATIENCE, until};
use expect_test::expect;

use crate::kubectl::Cluster;
use crate::place::Place;

/// The kubectl arguments that print the digest of the running module.
const RUNS: &str = "get ccfgr pod-config -o jsonpath={.status.moduleDigest}";

#[test]
fn rollback_restores_the_previous_module_and_keeps_it() -> Result<()> {
    let place = Place::new()?;
    let module = fs::read(guests::folder()?.join("pod_config.wasm"))?;
    let [one, two, three] = [1, 2, 3].map(|number| variant(&module, number));
    fs::remove_file(place.path("modules"))?;
    fs::create_dir(place.path("modules"))?;
    let file = place.path("modules/pod_config.wasm");
    fs::write(&file, &one)?;
    let c = Cluster::at(place, "-f shop.yaml -f pod-config.yaml")?;
    let runs = |module: &[u8]| {
        let wanted = digest(module);
        until("the module runs", PATIENCE, || {
            Ok::<_, anyhow::Error>((c.kubectl(RUNS)? == wanted).then_some(()))
        })
    };
    let rollback = |arguments: &str| {
        c.place
            .program("rollback", "--kubeconfig kubeconfig")
            .args(arguments)
    };
    let shown = |text: String| {
        let named = text.replace(&digest(&one), "ONE");
        named.replace(&digest(&two), "TWO")
    };
    runs(&one)?;
    expect![[r#"
        error: pod-config has no previous module; pass --to with a digest from `configurator inspect`
    "#]]
    .assert_eq(&rollback("pod-config").fails()?);

    fs::write(&file, &two)?;
    runs(&two)?;
    expect![[r#"
        pod-config is pinned to ONE
        to follow the source again, remove spec.module.digest
    "#]]
    .assert_eq(&shown(rollback("pod-config").succeeds()?));
    runs(&one)?;
    // The host ignores the next module from the source.
    fs::write(&file, &three)?;
    c.kubectl("annotate pod web-1 -n shop --overwrite config.configurator.dev/level=low")?;
    let level = "get configmap web-1-config -n shop -o jsonpath={.data.level}";
    until("the change is processed", PATIENCE, || {
        Ok::<_, anyhow::Error>((c.kubectl(level)? == "low").then_some(()))
    })?;
    runs(&one)?;
    expect![[r#"
        error: pod-config is already pinned to ONE
    "#]]
    .assert_eq(&shown(
        rollback("pod-config")
            .arg(format!("--to={}", digest(&one)))
            .fails()?,
    ));
    expect![[r#"
        error: "none" not found in the namespace "default" or among the ClusterConfigurators; `configurator get -A` lists the Configurators
    "#]]
    .assert_eq(&rollback("none").fails()?);

    // Roll back to a named module, and then return to the source's module.
    rollback("pod-config")
        .arg(format!("--to={}", digest(&two)))
        .succeeds()?;
    runs(&two)?;
    // Pinning a module by other means does not switch all objects to it at once.
    c.kubectl("annotate ccfgr pod-config configurator.dev/rollback-")?;
    rollback("pod-config")
        .arg(format!("--to={}", digest(&two)))
        .succeeds()?;
    runs(&two)?;
    c.kubectl(
        r#"patch ccfgr pod-config --type=json -p [{"op":"remove","path":"/spec/module/digest"}]"#,
    )?;
    runs(&three)
}
