use expect_test::{Expect, expect};

use super::*;
use crate::telemetry::report::reason::Reason;

/// Returns the state that [kstatus](https://github.com/kubernetes-sigs/cli-utils/blob/master/pkg/kstatus/README.md) derives from the
/// conditions, as `kubectl wait`, Flux and Argo CD show it.
fn kstatus(conditions: &[Condition]) -> &'static str {
    let has_status = |name: &str, status: &str| {
        conditions
            .iter()
            .any(|condition| condition.type_ == name && condition.status == status)
    };
    if has_status(conditions::RECONCILING, "True") {
        "InProgress"
    } else if has_status(conditions::STALLED, "True") {
        "Failed"
    } else if has_status(conditions::READY, "True") {
        "Current"
    } else {
        "InProgress"
    }
}

/// Returns the health that Argo CD derives from the conditions, following its health check for Flux resources.
fn argo_cd(conditions: &[Condition], is_suspended: bool) -> &'static str {
    if is_suspended {
        return "Suspended";
    }
    let condition_status = |name: &str| {
        let found = conditions.iter().find(|condition| condition.type_ == name);
        found.map_or("", |condition| condition.status.as_str())
    };
    match (
        condition_status(conditions::READY),
        condition_status(conditions::RECONCILING),
    ) {
        ("Unknown", "True") => "Progressing",
        ("True", _) => "Healthy",
        _ => "Degraded",
    }
}

#[track_caller]
fn check(state: ObservedState, expected: Expect) {
    let is_suspended = state.is_suspended;
    let status = status_of(&state, &[], &[], Timestamp::default());
    let selected = status.conditions.iter().filter(|condition| {
        let name = condition.type_.as_str();
        [
            conditions::READY,
            conditions::RECONCILING,
            conditions::STALLED,
        ]
        .contains(&name)
    });
    let lines: Vec<String> = selected
        .map(|condition| {
            let Condition {
                type_,
                status,
                reason,
                message,
                ..
            } = condition;
            format!("{type_} {status} {reason}: {message}")
        })
        .collect();
    let actual = format!(
        "{}, {}\n{}\n",
        kstatus(&status.conditions),
        argo_cd(&status.conditions, is_suspended),
        lines.join("\n")
    );
    expected.assert_eq(&actual);
}

fn running() -> ObservedState {
    let mut state = ObservedState {
        generation: 1,
        running: Some((1, "sha256:1".into())),
        ..ObservedState::default()
    };
    state.report.is_listed = true;
    state
}

fn refusal(may_change: bool) -> Refusal {
    Refusal {
        reason: "ModuleNotFound",
        message: "there is no a.wasm".into(),
        may_change,
        is_denial: false,
        is_doubt: false,
        missing: None,
    }
}

#[test]
fn the_newest_generation_is_ready_reconciling_or_stalled() {
    check(
        ObservedState::default(),
        expect![[r#"
            InProgress, Progressing
            Ready Unknown Loading: the module is being loaded
            Reconciling True Loading: the module is being loaded
            Stalled False AsExpected: 
        "#]],
    );
    check(
        running(),
        expect![[r#"
            Current, Healthy
            Ready True Running: runs start when objects change
            Reconciling False AsExpected: 
            Stalled False AsExpected: 
        "#]],
    );
    let mut state = running();
    state.report.is_listed = false;
    check(
        state,
        expect![[r#"
            InProgress, Progressing
            Ready Unknown Listing: the watched objects are being listed
            Reconciling True Listing: the watched objects are being listed
            Stalled False AsExpected: 
        "#]],
    );
    let with_newer = |may_change| ObservedState {
        generation: 2,
        refusal: Some(refusal(may_change)),
        ..running()
    };
    check(
        with_newer(true),
        expect![[r#"
            InProgress, Degraded
            Ready False RunningPrevious: generation 1 continues to run, because the newest one cannot: ModuleNotFound
            Reconciling True ModuleNotFound: there is no a.wasm
            Stalled False AsExpected: 
        "#]],
    );
    check(
        with_newer(false),
        expect![[r#"
            Failed, Degraded
            Ready False RunningPrevious: generation 1 continues to run, because the newest one cannot: ModuleNotFound
            Reconciling False Stalled: 
            Stalled True ModuleNotFound: there is no a.wasm
        "#]],
    );
    let not_running = ObservedState {
        refusal: Some(refusal(false)),
        running: None,
        ..running()
    };
    check(
        not_running,
        expect![[r#"
            Failed, Degraded
            Ready False ModuleNotFound: there is no a.wasm
            Reconciling False Stalled: 
            Stalled True ModuleNotFound: there is no a.wasm
        "#]],
    );
}

#[test]
fn a_spec_that_became_invalid_in_the_same_generation_is_not_ready() {
    let state = ObservedState {
        refusal: Some(Refusal::new(Reason::Invalid, "spec.module is empty".into())),
        ..running()
    };
    check(
        state,
        expect![[r#"
            Failed, Degraded
            Ready False RunningPrevious: an earlier spec continues to run, because the stored one cannot: Invalid
            Reconciling False Stalled: 
            Stalled True Invalid: spec.module is empty
        "#]],
    );
}

#[test]
fn a_denied_configurator_is_stalled() {
    let denied = Refusal {
        is_denial: true,
        ..refusal(true)
    };
    let state = ObservedState {
        refusal: Some(denied),
        running: None,
        ..running()
    };
    check(
        state,
        expect![[r#"
        Failed, Degraded
        Ready False ModuleNotFound: there is no a.wasm
        Reconciling False Stalled: 
        Stalled True ModuleNotFound: there is no a.wasm
    "#]],
    );
}

#[test]
fn a_suspended_configurator_is_not_ready() {
    let state = ObservedState {
        is_suspended: true,
        ..running()
    };
    check(
        state,
        expect![[r#"
            InProgress, Suspended
            Ready False Suspended: spec.suspend is true: no new runs start
            Reconciling False AsExpected: 
            Stalled False AsExpected: 
        "#]],
    );
}

#[test]
fn the_running_generation_stays_ready_when_its_new_module_is_refused() {
    let state = ObservedState {
        refusal: Some(refusal(false)),
        ..running()
    };
    check(
        state,
        expect![[r#"
            Current, Healthy
            Ready True Running: runs start when objects change
            Reconciling False AsExpected: 
            Stalled False AsExpected: 
        "#]],
    );
}

#[test]
fn object_lists_are_limited_in_length_and_size() {
    let failure = |number: usize, message: &str| FailureStatus {
        namespace: String::new(),
        name: format!("object-{number}"),
        uid: String::new(),
        request: String::new(),
        kind: "HandlerError".into(),
        cause: None,
        message: message.into(),
        attempts: 1,
        time: format!("2026-01-01T00:00:{:02}Z", number % 60),
    };
    let names = |failures: Vec<FailureStatus>| {
        let first = failures.first().map(|failure| failure.name.clone());
        let last = failures.last().map(|failure| failure.name.clone());
        (failures.len(), first.unwrap(), last.unwrap())
    };
    let mut state = running();
    state.report.failures = (0..30).map(|number| failure(number, "")).collect();
    let mut other = host_status(&running(), "other", 1, 2);
    other.failures = (30..60).map(|number| failure(number, "")).collect();
    let status = status_of(&state, &[other], &[], Timestamp::default());
    assert_eq!(
        names(status.failures),
        (50, "object-10".into(), "object-59".into())
    );

    let long = "é".repeat(1024);
    state.report.failures = (0..50).map(|number| failure(number, &long)).collect();
    let status = status_of(&state, &[], &[], Timestamp::default());
    assert!(serde_json::to_vec(&status.failures).unwrap().len() < MAX_LIST_SIZE + 100);
    assert_eq!(
        names(status.failures),
        (30, "object-20".into(), "object-49".into())
    );
    let one_of_many_hosts = host_status(&state, "one", 1, 64);
    assert_eq!(
        names(one_of_many_hosts.failures),
        (1, "object-49".into(), "object-49".into())
    );
}

#[test]
fn a_condition_keeps_its_transition_time_while_its_status_is_unchanged() {
    let second = |seconds: i64| Timestamp::from_millis(seconds * 1000);
    let mut state = running();
    let published = PublishedStatus::new(&status_of(&state, &[], &[], second(1)));
    state.is_suspended = true;
    let status = status_of(&state, &[], published.transitions(), second(2));
    let since = |name: &str| {
        let mut conditions = status.conditions.iter();
        let found = conditions.find(|condition| condition.type_ == name);
        found.unwrap().last_transition_time.0.as_second()
    };
    assert_eq!(since(conditions::READY), 2);
    assert_eq!(since(conditions::MODULE_LOADED), 1);
    assert!(!published.matches(&status));
    assert!(PublishedStatus::new(&status).matches(&status));
}

#[test]
fn no_trouble_hides_another_on_any_host() {
    use configurator_core::request::SinkName;

    let refused = || ObservedState {
        generation: 2,
        refusal: Some(refusal(true)),
        ..running()
    };
    let mut state = ObservedState {
        running_source_error: Some(String::new()),
        unguarded_conversion: Some(("PlaceholderMissing", String::new())),
        key_risk: Some(("StateKeyLost", String::new())),
        unregistered: Some(("RegistrationFailed", String::new())),
        ..refused()
    };
    (state.report.watch_error, state.report.watch_status) = (Some(String::new()), Some(403));
    state.report.parked = [SinkName::Http, SinkName::Secretstore]
        .map(|sink| (sink, String::new()))
        .into();
    state.report.counts.failed = 1;
    let reasons = |state: &ObservedState, others: &[HostStatus]| {
        let conditions = status_of(state, others, &[], Timestamp::default()).conditions;
        let further = conditions.into_iter().skip(conditions::ALL.len());
        Vec::from_iter(further.map(|condition| condition.reason)).join(" ")
    };
    let all = "WatchForbidden SecretstoreUnavailable HttpUnavailable SourceUnavailable RegistrationFailed PlaceholderMissing StateKeyLost ObjectsFailed";
    let other = [host_status(&state, "other", 1, 2)];
    assert_eq!(reasons(&refused(), &[]), "");
    assert_eq!(reasons(&state, &[]), all);
    assert_eq!(reasons(&refused(), &other), all);
    state.refusal = None;
    assert_eq!(reasons(&state, &other), format!("{all} ModuleNotFound"));
}

#[test]
fn a_failing_webhook_shows_from_a_host_without_shards() {
    let mut state = ObservedState {
        running: Some((0, String::new())),
        ..ObservedState::default()
    };
    state.report.is_listed = true;
    let failing = ObservedState {
        failing_webhooks: Some("why".into()),
        ..state.clone()
    };
    let others = [host_status(&failing, "b", 0, 2)];
    let conditions = status_of(&state, &others, &[], Timestamp::default()).conditions;
    assert_eq!(kstatus(&conditions), "Current");
    let shown = conditions
        .iter()
        .filter(|found| found.message.ends_with("why"));
    assert_eq!(
        Vec::from_iter(shown.map(|found| (&*found.type_, &*found.reason))),
        [
            ("Degraded", "HostDegraded"),
            ("WebhooksReady", "WebhookFailing")
        ]
    );
}

#[test]
fn the_refusal_of_another_host_is_not_a_listing() {
    let state = ObservedState {
        running: Some((0, String::new())),
        report: WorkerReport {
            is_listed: true,
            ..WorkerReport::default()
        },
        ..ObservedState::default()
    };
    for (reason, expected) in [
        ("ModuleNotFound", "False ModuleNotFound on host b: why"),
        ("RolledBack", "Unknown Listing"),
    ] {
        let others = [HostStatus {
            name: "b".into(),
            degraded: Some(DegradedStatus {
                reason: reason.into(),
                message: "why".into(),
            }),
            ..HostStatus::default()
        }];
        let (status, reason, message) = ready_condition(ready(&state, &others));
        let actual = format!("{status} {reason} {message}");
        assert!(actual.starts_with(expected), "{actual}");
    }
}
