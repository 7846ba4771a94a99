//! The examples that embed a host in a custom program.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};
use configurator_tests::configurator::scripted;
use configurator_tests::program::{Running, target_path};
use configurator_tests::{guests, tutorial};
use expect_test::{Expect, expect};
use serde_json::json;

/// Runs an example with a file of resources, and compares what it prints.
fn check(name: &str, resources: &Path, expected: Expect) -> Result<()> {
    let example = target_path(&format!("examples/{name}"));
    if !example.is_file() {
        let built = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
            .current_dir(guests::workspace())
            .args(["build", "--workspace", "--example", name])
            .status()?;
        ensure!(built.success(), "the example does not build");
    }
    let mut command = Command::new(example);
    command.arg(guests::folder()?).arg(resources);
    let mut running = Running::start(command)?;
    let status = running.wait_for_exit()?;
    assert!(status.success(), "{}", running.stderr());
    expected.assert_eq(running.stdout().trim_end());
    assert_eq!(running.stderr(), "");
    Ok(())
}

#[test]
fn the_embedding_example_completes() -> Result<()> {
    let resources = guests::workspace().join("examples/rust-hello/configurator.yaml");
    check(
        "embed",
        &resources,
        expect!["the host has configured every object"],
    )
}

#[test]
fn the_custom_sink_executes_the_granted_requests_of_a_handler() -> Result<()> {
    let upsert = json!({"extension": "dns", "verb": "upsert", "target": "example.org/{name}", "body": {"a": ["192.0.2.1"]}});
    let configurator = scripted(
        "dns",
        json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"dns": "yes"}}}),
        json!({"requests": [{"name": "address", "extension": upsert}]}),
        json!({"extension": [{"extensions": ["dns"], "targets": ["example.org/*"], "verbs": ["upsert"]}]}),
    );
    let object = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "www", "namespace": "default", "labels": {"dns": "yes"}},
    });
    let folder = tempfile::tempdir()?;
    let resources = folder.path().join("resources.yaml");
    fs::write(&resources, format!("{configurator}\n---\n{object}\n"))?;
    let expected = expect![[r#"example.org/www {"a":["192.0.2.1"]}"#]];
    check("custom-sink", &resources, expected)
}

#[test]
fn the_page_shows_the_sink_of_the_example() -> Result<()> {
    let text = fs::read_to_string(guests::workspace().join("examples/custom-sink.rs"))?;
    let page = tutorial::page("docs/how-to/embed-the-host.md")?;
    let shown = tutorial::blocks(&tutorial::section(&page, "Write the sink")?, "rust");
    assert!(shown.contains("impl Sink"), "the page shows no sink");
    assert!(text.contains(&shown), "copy the example into the page");
    Ok(())
}
