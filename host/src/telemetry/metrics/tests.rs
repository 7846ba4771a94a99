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
        .with_cache_memory(crate::watching::informers::Budget::new(0), 0)
        .with_configurators(std::sync::Arc::new(configurator_tasks::clock::SystemClock));
    metrics.request_sent(SinkName::Http, None, Duration::ZERO);
    metrics.parked(SinkName::Http, false);
    metrics.problem(HostProblem::LeasesForbidden, false);
    metrics.partitions("held", 0);
    let series = metrics.new_series();
    for metric in Metric::ALL {
        series.table().add(*metric, metric.definition().labels, 0);
    }
    metrics.export(ObjectRef::default(), series);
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
    assert!(registry.contains(" name: \"requests\""), "{registry}");
    for rest in registry.split(" name: \"").skip(1) {
        let (name, _) = rest.split_once('"').unwrap();
        let is_encoded = encoded.contains(&format!("# HELP configurator_{name} "));
        assert!(is_encoded, "add a sample of {name} to sampled_metrics");
    }
    let page = expect_test::expect_file!["../../../../docs/reference/metrics.md"];
    let current = page.data();
    let (introduction, _) = current.split_once(TABLE_RULE).unwrap();
    let rows = String::from_iter(encoded.split("# HELP ").skip(1).map(row));
    page.assert_eq(&format!("{introduction}{TABLE_RULE}{rows}"));
}

#[test]
fn a_refused_claim_is_reported_although_the_election_works() {
    let (metrics, key) = (sampled_metrics(), ObjectRef::cluster_scoped("late"));
    let reported = || {
        metrics.election_problem(None);
        let value = metrics
            .problems
            .get_or_create(&[("reason", "LeasesForbidden")])
            .get();
        (
            value,
            metrics
                .lapse_annotations()
                .into_values()
                .any(|names| names == "late"),
        )
    };
    metrics.duty_failed(Duty::Claim(key.clone(), HostProblem::LeasesForbidden), true);
    assert_eq!(reported(), (1, true));
    metrics.claim_settled(&key);
    assert_eq!(reported(), (0, false));
}
