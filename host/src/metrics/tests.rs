//! The table of `docs/reference/metrics.md` is generated from the registry.

use configurator_guest::options::GuestOptions;

use super::*;

/// The line of the page that precedes the generated rows.
const TABLE_RULE: &str = "|---|---|---|---|\n";

/// Returns metrics with a sample in every family, because the encoder omits empty families.
fn sampled_metrics() -> Metrics {
    let options = GuestOptions {
        parallel_calls: 1,
        ..GuestOptions::default()
    };
    let guest = GuestRuntime::new(options).unwrap();
    let metrics = Metrics::new(guest, ResponseBudget::new(128 << 20), Background::inline())
        .with_cache_memory(crate::informers::Budget::new(0), 0);
    let key = ObjectRef::default();
    metrics.run(&key, "succeeded");
    metrics.call(&key, "ok", Duration::ZERO, 0);
    metrics.request(SinkName::Http, None);
    metrics.counts(&key, Counts::default());
    metrics.parked(SinkName::Http, false);
    for notice in [
        MachineNotice::PhaseEntered {
            from: String::new(),
            to: String::new(),
        },
        MachineNotice::FlowStarted {
            flow: String::new(),
        },
        MachineNotice::OutcomeUnknown {
            path: String::new(),
        },
    ] {
        metrics.count_notice(&key, &notice);
    }
    metrics.cache_of(&key);
    let sets = metrics.sets_of(&key);
    let counts = SetCounts {
        state: String::new(),
        members: MemberCounts::default(),
    };
    sets.count(None, Some(&counts));
    drop(sets.idle());
    sets.prune_refused();
    sets.repaired();
    sets.contention_started();
    metrics
}

/// Renders the row of one metric from its help line, its type line and its first sample.
fn row(encoded: &str) -> String {
    let lines = Vec::from_iter(encoded.lines());
    let (name, help) = lines[0].split_once(' ').unwrap();
    let (_, kind) = lines[1].rsplit_once(' ').unwrap();
    let suffix = if kind == "counter" { "_total" } else { "" };
    let labels = lines[2]
        .split(['{', ','])
        .filter_map(|part| part.split_once('='));
    let labels = Vec::from_iter(labels.map(|(label, _)| format!("`{label}`"))).join(", ");
    format!("| `{name}{suffix}` | {kind} | {labels} | {help} |\n")
}

#[test]
fn the_reference_page_lists_every_metric() {
    let metrics = sampled_metrics();
    let encoded = metrics.encode();
    // Only the debug output of a registry names its empty families.
    let registry = format!("{:?}", metrics.registry);
    assert!(registry.contains(" name: \"runs\""), "{registry}");
    for rest in registry.split(" name: \"").skip(1) {
        let (name, _) = rest.split_once('"').unwrap();
        let is_encoded = encoded.contains(&format!("# HELP configurator_{name} "));
        assert!(is_encoded, "add a sample of {name} to sampled_metrics");
    }
    let page = expect_test::expect_file!["../../../docs/reference/metrics.md"];
    let current = page.data();
    let (introduction, _) = current.split_once(TABLE_RULE).unwrap();
    let rows = String::from_iter(encoded.split("# HELP ").skip(1).map(row));
    page.assert_eq(&format!("{introduction}{TABLE_RULE}{rows}"));
}
