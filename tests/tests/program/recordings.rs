//! `configurator recordings fetch`, and the progress of long commands.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use anyhow::Result;
use configurator_tests::shell;
use expect_test::expect;

use crate::place::Place;
use crate::pod_logs::write_kubeconfig;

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

fn recorded() -> Result<Place> {
    let place = Place::new()?;
    place
        .host("-f pod-config.yaml -f shop.yaml --until-settled --record runs")
        .succeeds()?;
    Ok(place)
}

#[test]
fn fetch_copies_the_selected_runs_although_other_pods_fail() -> Result<()> {
    let place = recorded()?;
    write_kubeconfig(&place)?;
    place.write("kubectl", KUBECTL)?;
    fs::set_permissions(place.path("kubectl"), Permissions::from_mode(0o700))?;
    let script = "
        truncate --size 1G large
        PATH=$PWD:$PATH configurator recordings fetch --kubeconfig kubeconfig --host-namespace off-endless-good \
            --filter shop/web-1 --max-size 2Mi || echo exit code $?
        configurator replay recordings
        find recordings -perm /077 -or -path '*endless/*'
    ";
    expect![[""]].assert_eq(&shell::run(place.folder(), script)?);
    Ok(())
}

#[test]
fn only_a_terminal_shows_progress() -> Result<()> {
    let place = recorded()?;
    let piped = shell::run(place.folder(), "configurator replay runs")?;
    assert_eq!(piped.lines().count(), 1, "{piped}");
    let terminal =
        "TERM=xterm script -qec 'stty cols 100 rows 24; configurator replay runs' /dev/null";
    let shown = shell::run(place.folder(), terminal)?;
    for part in ["replaying", "compiling runs/", piped.trim()] {
        assert!(shown.contains(part), "{shown}");
    }
    Ok(())
}
