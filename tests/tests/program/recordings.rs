//! `configurator recordings fetch`, and the progress of long commands.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use anyhow::Result;
use configurator_tests::shell;
use expect_test::expect;

use crate::pod_logs::write_kubeconfig;
use crate::sandbox::Sandbox;

/// Stands in for `kubectl exec --kubeconfig FILE POD … -- COMMAND`. The name of the Pod selects its behavior.
const KUBECTL: &str = r#"#!/bin/sh
pod=$4
while [ "$1" != -- ]; do shift; done
shift
case $pod in
  good) CONFIGURATOR_RECORD=runs exec "$@" ;;
  off) exec "$@" ;;
  endless) exec tar --create large ;;
esac
"#;

fn sandbox_with_recordings() -> Result<Sandbox> {
    let sandbox = Sandbox::new()?;
    sandbox
        .host("-f pod-config.yaml -f shop.yaml --until-settled --record runs")
        .succeeds()?;
    Ok(sandbox)
}

#[test]
fn fetch_copies_the_selected_runs_although_other_pods_fail() -> Result<()> {
    let sandbox = sandbox_with_recordings()?;
    write_kubeconfig(&sandbox)?;
    sandbox.write("kubectl", KUBECTL)?;
    fs::set_permissions(sandbox.path("kubectl"), Permissions::from_mode(0o700))?;
    let script = "
        truncate --size 1G large
        PATH=$PWD:$PATH configurator recordings fetch --kubeconfig kubeconfig --host-namespace off-endless-good \
            --filter shop/web-1 --max-size 2Mi || echo exit code $?
        configurator replay recordings
        find recordings -perm /077 -or -path '*endless/*'
    ";
    expect![[r#"
        error: the host does not record runs; set the chart value recordings.volume, or the setting `record` in its file or environment
        ✗ off: `kubectl exec` returned no archive; see its message above
        ✗ endless: the recordings exceed --max-size; raise it, or use --filter
        ✓ recordings/good: 1 recording
        exit code 1
        ✓ 1 run with 2 calls, 0 different
    "#]].assert_eq(&shell::run(sandbox.folder(), script)?);
    Ok(())
}

#[test]
fn only_a_terminal_shows_progress() -> Result<()> {
    let sandbox = sandbox_with_recordings()?;
    let piped = shell::run(sandbox.folder(), "configurator replay runs")?;
    assert_eq!(piped.lines().count(), 1, "{piped}");
    let terminal =
        "TERM=xterm script -qec 'stty cols 100 rows 24; configurator replay runs' /dev/null";
    let output = shell::run(sandbox.folder(), terminal)?;
    for part in ["replaying", "compiling runs/", piped.trim()] {
        assert!(output.contains(part), "{output}");
    }
    Ok(())
}
