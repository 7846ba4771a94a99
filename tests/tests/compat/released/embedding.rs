//! The embedding examples of the release, which `tests/compat/Cargo.toml` builds against today's crates.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use configurator_tests::configurator::scripted;
use configurator_tests::guests;
use configurator_tests::program::{Running, target_path};
use serde_json::json;

use super::fixture::Fixture;

/// Runs an example with a file of resources, and returns what it prints.
fn run(name: &str, fixture: &Fixture, resources: &str) -> Result<String> {
    let example = target_path(&format!("examples/{name}"));
    // Cargo builds no examples if you select one test program.
    if !example.is_file() {
        let built = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
            .current_dir(guests::workspace())
            .args(["build", "--workspace", "--example", name])
            .status()?;
        ensure!(built.success(), "the example does not build");
    }
    let mut command = Command::new(example);
    command.args([fixture.path("modules"), fixture.path(resources)]);
    let mut running = Running::start(command)?;
    ensure!(running.wait_for_exit()?.success(), "{}", running.stderr());
    Ok(running.stdout())
}

#[test]
fn the_embedded_host_becomes_ready() -> Result<()> {
    let fixture = Fixture::latest(&["embedded"])?;
    let printed = run("released-embed", &fixture, "manifests/set.yaml")?;
    assert_eq!(printed, "the host has configured every object\n");
    Ok(())
}

#[test]
fn the_custom_sink_receives_its_request() -> Result<()> {
    let fixture = Fixture::latest(&["embedded"])?;
    let upsert = json!({"extension": "dns", "verb": "upsert", "target": "{name}", "body": [1]});
    let configurator = scripted(
        "dns",
        json!({"apiVersion": "v1", "kind": "ConfigMap"}),
        json!({"requests": [{"name": "address", "extension": upsert}]}),
        json!({"extension": [{"extensions": ["dns"], "targets": ["*"], "verbs": ["upsert"]}]}),
    );
    let objects = fixture.read("manifests/visitors.yaml")?;
    fs::write(
        fixture.path("dns.yaml"),
        format!("{configurator}\n---\n{objects}"),
    )?;
    assert_eq!(
        run("released-custom-sink", &fixture, "dns.yaml")?,
        "ann [1]\nbob [1]\n"
    );
    Ok(())
}
