//! Tests how a Cluster's phase follows from the phases of its components.

use cluster::phase::Phase::{
    self, Abnormal, Creating, Failed, Running, Starting, Stopped, Stopping, Updating,
};
use cluster::phase::{of_cluster, of_sharding};
use expect_test::expect;

const PHASES: [Option<Phase>; 8] = [
    None,
    Some(Creating),
    Some(Running),
    Some(Updating),
    Some(Starting),
    Some(Stopping),
    Some(Stopped),
    Some(Failed),
];

#[test]
fn the_cluster_phase_is_derived_from_each_pair_of_component_phases() {
    let cell = |phase: Option<Phase>| {
        format!(
            "{:9}",
            phase.map_or("-".to_owned(), |phase| format!("{phase:?}"))
        )
    };
    let row = |first| {
        let cells = PHASES.map(|second| cell(of_cluster(&[first, second])));
        format!("{}| {}\n", cell(first), cells.concat().trim_end())
    };
    // The columns list the phases in the same order as the rows.
    expect![[r#"
        -        | Creating Creating -        -        Updating Stopping -        Abnormal
        Creating | Creating Creating Updating Updating Updating Stopping -        Abnormal
        Running  | -        Updating Running  Updating Updating Stopping Running  Abnormal
        Updating | -        Updating Updating Updating Updating Stopping -        Abnormal
        Starting | Updating Updating Updating Updating Updating Updating Updating Updating
        Stopping | Stopping Stopping Stopping Stopping Updating Stopping Stopping Stopping
        Stopped  | -        -        Running  -        Updating Stopping Stopped  Abnormal
        Failed   | Abnormal Abnormal Abnormal Abnormal Updating Stopping Abnormal Failed
    "#]]
    .assert_eq(&PHASES.map(row).concat());
}

#[test]
fn the_order_of_components_does_not_matter() {
    for a in PHASES {
        for b in PHASES {
            for c in PHASES {
                assert_eq!(of_cluster(&[a, b, c]), of_cluster(&[b, a, c]));
                assert_eq!(of_cluster(&[a, b, c]), of_cluster(&[b, c, a]));
            }
        }
    }
}

#[test]
fn one_failed_shard_fails_its_sharding() {
    let phases = [Some(Running), Some(Failed)];
    assert_eq!(of_cluster(&phases), Some(Abnormal));
    assert_eq!(of_sharding(&phases), Some(Failed));
}
