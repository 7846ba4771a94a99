//! Tests `examples/demo`, the program that `cargo xtask demo` runs.

use std::path::Path;
use std::process::Command;

use configurator_tests::console::ConsoleClient;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::program::{Program, Running, target_path};
use configurator_tests::world::WAIT_TIMEOUT;
use configurator_tests::{guests, tutorial};

/// The line that the demo prints after it deletes its set of objects.
const SET_DELETED: &str = "✓ the page, the database and the Application are gone";

/// Runs the demo, expecting success, and returns its output.
fn demo(location: &Path, flags: &[&str]) -> String {
    let mut command = Command::new(target_path("examples/demo"));
    command
        .arg(guests::workspace())
        .arg(guests::folder().unwrap())
        .arg(location)
        .args(flags)
        .env("NO_COLOR", "1");
    let mut demo = Running::start(command).unwrap();
    let status = demo.wait_for_exit_within(WAIT_TIMEOUT * 3).unwrap();
    assert!(status.success(), "{}{}", demo.stdout(), demo.stderr());
    demo.stdout()
}

#[tokio::test]
async fn the_short_demo_shows_one_handler_and_its_set() {
    let folder = tempfile::tempdir().unwrap();
    let output = demo(folder.path(), &[]);
    let page = tutorial::page("docs/introduction.md").unwrap();
    tutorial::check_output(&page, &output).unwrap();
    for part in [
        "Ok(desired([",
        "✓ the Services store and blog exist",
        "✓ website runs the module sha256:",
        "✓ blog is gone, with its page and its Service",
    ] {
        assert!(output.contains(part), "{output}");
    }
    for part in ["pod-config", "NotFound", "✗", SET_DELETED] {
        assert!(!output.contains(part), "{output}");
    }

    let console = Program::new("console")
        .arg("--data-dir")
        .arg(folder.path())
        .start()
        .unwrap();
    let client = ConsoleClient::of(&console).unwrap();
    client
        .until("configurators/-/website", &["shop/store"])
        .await
        .unwrap();
}

#[test]
fn the_demo_runs_to_completion() {
    let folder = tempfile::tempdir().unwrap();
    let output = demo(folder.path(), &["--all"]);
    assert!(!output.contains("ResourceNotFound"), "{output}");
    assert!(
        output.contains("✓ nothing of web-7d4b9-2 is left"),
        "{output}"
    );
    assert!(
        output.contains("secret pod-shop.orders-0 (sealed)"),
        "{output}"
    );
    assert!(output.contains(SET_DELETED), "{output}");
    for part in [
        "appconf/shop/orders-0/log-level",
        "✓ the config store has all four Deployments",
        "✓ the page has its title again",
        "/spec/replicas: 2 → 3",
        "✓ the Cluster is gone, and the Backup `yearly` remains",
    ] {
        assert!(output.contains(part), "{output}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_demo_runs_to_completion_on_real_servers() {
    let options = ControlPlaneOptions {
        audit: false,
        ..ControlPlaneOptions::default()
    };
    let plane = ControlPlane::start(&options).await.unwrap();
    let description = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(description.path(), plane.description()).unwrap();
    let output = tokio::task::spawn_blocking(move || demo(description.path(), &["--all"]))
        .await
        .unwrap();
    assert!(
        output.contains("secret pod-shop.orders-0 (sealed)"),
        "{output}"
    );
    assert!(output.contains("ConfigMap orders-0-config"), "{output}");
    assert!(!output.contains("kube-root-ca.crt"), "{output}");
    assert!(output.contains(SET_DELETED), "{output}");
}
