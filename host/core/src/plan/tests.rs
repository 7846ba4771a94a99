use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use expect_test::{Expect, expect};
use proptest::prelude::*;

use super::*;
use crate::capability::{ConfigstoreRule, KubernetesRule};
use crate::ceiling::Ceiling;
use crate::fixtures::{apply, at, configurator_key, get, key, post, put, result_for, secret};
use crate::request::{BatchErrorStrategy, ConfigVerb, KubernetesVerb, SecretVerb};

mod laws;

fn modified(mut request: Request, change: impl FnOnce(&mut Request)) -> Request {
    change(&mut request);
    request
}

fn requests(resource_requests: impl Into<Vec<Request>>) -> Requests {
    Requests {
        resource_requests: resource_requests.into(),
        ..Requests::default()
    }
}

/// Returns a plan in which everything is allowed and nothing was sent before.
fn unrestricted_plan(requests: Requests) -> Plan {
    let everything = Capabilities::everything();
    planned(requests, &EarlierSuccesses::new(), &everything, &everything)
}

fn planned(
    requests: Requests,
    successes: &EarlierSuccesses,
    capabilities: &Capabilities,
    ceiling: &Capabilities,
) -> Plan {
    let ceiling = &Ceiling::of_host(Arc::new(ceiling.clone()));
    let configurator = configurator_key();
    let rules = PlanRules {
        configurator: &configurator,
        capabilities,
        ceiling,
        namespace: "ns",
        entry: EntryId {
            run: "run",
            phase: "root",
            number: 1,
        },
    };
    Plan::of(requests, successes, rules).expect("the requests can be sent")
}

/// Returns the result of a request that failed at its sink with a fault of this kind.
fn failed_with(request: &Request, kind: FaultKind) -> RequestResult {
    failed(request, Fault::new(kind, "it failed"), at(0))
}

/// Renders the action of each step, one per line.
fn actions(plan: &Plan) -> String {
    let line = |step: &PlannedStep| {
        let action = match &step.action {
            PlannedAction::Send(_) => "send".to_owned(),
            PlannedAction::Keep(result) => format!("keep {:?}", result.query_objects),
            PlannedAction::Await(awaited) => format!("await {:?}", awaited.result.query_objects),
            PlannedAction::Refuse(fault) => format!("refuse, {fault}"),
        };
        format!("{}: {action}\n", step.request.name)
    };
    plan.steps.iter().map(line).collect()
}

/// Renders each result on one line, as `ok` or as its fault.
fn faults(results: &[RequestResult]) -> String {
    let line = |result: &RequestResult| {
        let fault = result
            .error
            .as_ref()
            .map_or_else(|| "ok".to_owned(), ToString::to_string);
        format!("{}: {fault}\n", result.request_name)
    };
    results.iter().map(line).collect()
}

fn failure_text(failure: &Failure) -> String {
    format!(
        "{} {} -> {:?}",
        failure.request_name, failure.fault.kind, failure.reaction
    )
}

/// Renders a conclusion with one fact per line.
fn describe(conclusion: &Conclusion) -> String {
    let describe_result = |result: &RequestResult| match &result.error {
        None => result.request_name.clone(),
        Some(fault) => format!("{} ({})", result.request_name, fault.kind),
    };
    let mut text = String::new();
    for (name, entry) in &conclusion.entries {
        text += &match entry {
            ResultEntry::One(result) => format!("{name} = {}\n", describe_result(result)),
            ResultEntry::Group(results) => {
                format!(
                    "{name} = [{}]\n",
                    results
                        .iter()
                        .map(describe_result)
                        .collect::<Vec<_>>()
                        .join(", ")
                )
            }
        };
    }
    if let Some(failure) = &conclusion.failure {
        text += &format!("fails: {}\n", failure_text(failure));
    }
    for (object, failure) in &conclusion.charged {
        text += &format!("leaves: {object}, {}\n", failure_text(failure));
    }
    if conclusion.is_incomplete {
        text += "incomplete\n";
    }
    text
}

/// Asserts the conclusion for these requests and their faults, in a phase that is not the last. `None` means success.
#[track_caller]
fn check(is_batch: bool, settled: &[(Request, Option<FaultKind>)], expected: Expect) {
    expected.assert_eq(&describe(&concluded(settled, false, is_batch)));
}

fn concluded(
    settled: &[(Request, Option<FaultKind>)],
    is_last: bool,
    is_batch: bool,
) -> Conclusion {
    let plan = unrestricted_plan(requests(
        settled
            .iter()
            .map(|(request, _)| request.clone())
            .collect::<Vec<_>>(),
    ));
    let results = settled.iter().map(|(request, fault)| match fault {
        None => result_for(request),
        Some(kind) => failed_with(request, *kind),
    });
    conclude(&plan, results.collect(), is_last, is_batch)
}

// Authorization.

#[test]
fn a_request_needs_a_rule_in_both_the_capabilities_and_the_ceiling() {
    let configmaps = Capabilities {
        kubernetes: vec![KubernetesRule {
            api_groups: vec![String::new()],
            resources: vec!["configmaps".into()],
            verbs: vec![KubernetesVerb::Get, KubernetesVerb::Apply],
            ..KubernetesRule::of_any_object()
        }],
        ..Capabilities::default()
    };
    let ceiling = Capabilities {
        kubernetes: vec![KubernetesRule {
            verbs: vec![KubernetesVerb::Get],
            ..configmaps.kubernetes[0].clone()
        }],
        configstore: vec![ConfigstoreRule {
            prefixes: vec!["basic/".into()],
            verbs: vec![ConfigVerb::Update],
            ..ConfigstoreRule::default()
        }],
        ..Capabilities::default()
    };
    let requested = requests([get("get"), apply("apply"), put("put", "1"), post("post")]);
    let plan = planned(requested, &EarlierSuccesses::new(), &configmaps, &ceiling);
    expect![[r#"
        get: send
        apply: refuse, ResourcePermission: the policy of this host has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [ns], names: [apply], verbs: [apply]}
        put: refuse, ResourcePermission: spec.capabilities has no rule that allows configstore: {prefixes: [basic/put], verbs: [update]}
        post: refuse, ResourcePermission: spec.capabilities has no rule that allows http: {hosts: [hooks.example.com], methods: [POST]}
    "#]].assert_eq(&actions(&plan));
}

#[test]
fn a_forbidden_request_stops_all_others_unless_it_is_caught() {
    let without_secrets = Capabilities {
        secretstore: Vec::new(),
        ..Capabilities::everything()
    };
    let check = |on_error, expected: Expect| {
        let refused = modified(secret(SecretVerb::Get, "secret"), |it| {
            it.on_error = on_error
        });
        let kept = put("kept", "1");
        let known = (kept.operation.clone(), result_for(&kept));
        let known = EarlierSuccesses::from([("kept".to_owned(), known)]);
        let requested = requests([get("a"), kept, refused, put("b", "1")]);
        let plan = planned(
            requested,
            &known,
            &without_secrets,
            &Capabilities::everything(),
        );
        let results = plan.refused(at(7));
        let text = results
            .as_deref()
            .map_or_else(|| "goes on\n".to_owned(), faults);
        expected.assert_eq(&text);
        let results = results.unwrap_or_default();
        let unsent = results.iter().filter(|result| result.error.is_some());
        assert!(
            unsent
                .into_iter()
                .all(|result| result.finished == Some(at(7)))
        );
    };
    check(
        None,
        expect![[r#"
        a: NotSent: not sent, because the request "secret" failed
        kept: ok
        secret: ResourcePermission: spec.capabilities has no rule that allows secretstore: {names: [secret], verbs: [get]}
        b: NotSent: not sent, because the request "secret" failed
    "#]],
    );
    check(
        Some(OnError::CatchError),
        expect![[r#"
        goes on
    "#]],
    );
    check(
        Some(OnError::DropError),
        expect![[r#"
        goes on
    "#]],
    );
}

// Reuse of earlier results.

#[test]
fn a_success_is_kept_when_name_and_operation_are_unchanged() {
    let before = [
        put("same", "1"),
        put("other-value", "1"),
        put("renamed", "1"),
        post("http"),
        get("read"),
    ];
    let earlier = unrestricted_plan(requests(before.clone()));
    let results: Vec<RequestResult> = before.iter().map(result_for).collect();
    let mut kept = EarlierSuccesses::new();
    record_successes(&earlier, &results, &mut kept);
    let now = [
        put("same", "1"),
        put("other-value", "2"),
        modified(put("renamed", "1"), |request| {
            request.name = "new-name".into()
        }),
        modified(put("new", "1"), |request| request.name = "renamed".into()),
        post("http"),
        get("read"),
    ];
    let everything = Capabilities::everything();
    let plan = planned(requests(now), &kept, &everything, &everything);
    expect![[r#"
        same: keep [{"of":"same"}]
        other-value: send
        new-name: send
        renamed: send
        http: keep [{"of":"http"}]
        read: send
    "#]]
    .assert_eq(&actions(&plan));
}

#[test]
fn only_the_newest_success_is_kept() {
    let first = [put("a", "1"), put("b", "1"), get("c")];
    let mut kept = EarlierSuccesses::new();
    let results = [
        result_for(&first[0]),
        failed_with(&first[1], FaultKind::ResourceMutation),
        result_for(&first[2]),
    ];
    record_successes(&unrestricted_plan(requests(first)), &results, &mut kept);
    assert_eq!(kept.keys().collect::<Vec<_>>(), ["a"]);

    let changed = put("a", "2");
    record_successes(
        &unrestricted_plan(requests([changed.clone()])),
        &[result_for(&changed)],
        &mut kept,
    );
    let everything = Capabilities::everything();
    for (request, is_kept) in [(put("a", "1"), false), (changed, true)] {
        let plan = planned(requests([request]), &kept, &everything, &everything);
        assert_eq!(
            matches!(plan.steps[0].action, PlannedAction::Keep(_)),
            is_kept
        );
    }
}

#[test]
fn an_earlier_success_is_refused_if_it_is_now_forbidden() {
    let request = put("a", "1");
    let kept = EarlierSuccesses::from([(
        "a".to_owned(),
        (request.operation.clone(), result_for(&request)),
    )]);
    let nothing = Capabilities::default();
    let plan = planned(
        requests([request]),
        &kept,
        &Capabilities::everything(),
        &nothing,
    );
    assert!(matches!(plan.steps[0].action, PlannedAction::Refuse(_)));
}

// Execution order.

#[test]
fn bootstrap_dependencies_are_sent_first() {
    let first = |name: &str| modified(get(name), |request| request.bootstrap_dep = true);
    let check = |requested: Vec<Request>, waves: &[&[usize]]| {
        assert_eq!(unrestricted_plan(requests(requested)).waves(), waves);
    };
    check(vec![], &[]);
    check(vec![get("a"), get("b")], &[&[0, 1]]);
    check(vec![first("a"), first("b")], &[&[0, 1]]);
    check(
        vec![get("a"), first("b"), get("c"), first("d")],
        &[&[1, 3], &[0, 2]],
    );
}

#[test]
fn only_the_serial_strategy_gives_a_serial_plan() {
    for strategy in [ExecuteStrategy::Serial, ExecuteStrategy::Parallel] {
        let plan = unrestricted_plan(Requests {
            execute_strategy: strategy,
            ..requests([get("a")])
        });
        assert_eq!(plan.is_serial, strategy == ExecuteStrategy::Serial);
    }
}

// Interpretation of results.

#[test]
fn the_effect_of_a_failure_depends_on_group_error_handling_and_phase() {
    let mut table = String::new();
    for group in [None, Some("group")] {
        for on_error in [
            None,
            Some(OnError::Fail),
            Some(OnError::CatchError),
            Some(OnError::DropError),
        ] {
            for batch in [
                BatchErrorStrategy::CatchError,
                BatchErrorStrategy::DropError,
            ] {
                for is_last in [false, true] {
                    let request = modified(put("r", "1"), |request| {
                        request.group_by = group.map(Into::into);
                        request.on_error = on_error;
                    });
                    let requested = Requests {
                        batch_error_strategy: batch,
                        ..requests([request.clone()])
                    };
                    let results = vec![failed_with(&request, FaultKind::ResourceMutation)];
                    let conclusion =
                        conclude(&unrestricted_plan(requested), results, is_last, false);
                    let meaning = describe(&conclusion).trim_end().replace('\n', "; ");
                    let on_error = on_error.map_or("-".into(), |it| format!("{it:?}"));
                    let phase = if is_last { "last" } else { "not last" };
                    table += &format!(
                        "{}, {on_error}, {batch:?}, {phase}: {}\n",
                        group.unwrap_or("-"),
                        if meaning.is_empty() {
                            "nothing"
                        } else {
                            &meaning
                        }
                    );
                }
            }
        }
    }
    expect![[r#"
        -, -, CatchError, not last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, -, CatchError, last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, -, DropError, not last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, -, DropError, last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, Fail, CatchError, not last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, Fail, CatchError, last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, Fail, DropError, not last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, Fail, DropError, last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, CatchError, CatchError, not last: r = r (ResourceMutation)
        -, CatchError, CatchError, last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, CatchError, DropError, not last: r = r (ResourceMutation)
        -, CatchError, DropError, last: r = r (ResourceMutation); fails: r ResourceMutation -> Resend
        -, DropError, CatchError, not last: nothing
        -, DropError, CatchError, last: nothing
        -, DropError, DropError, not last: nothing
        -, DropError, DropError, last: nothing
        group, -, CatchError, not last: group = [r (ResourceMutation)]
        group, -, CatchError, last: group = [r (ResourceMutation)]; fails: r ResourceMutation -> Resend
        group, -, DropError, not last: group = []
        group, -, DropError, last: group = []
        group, Fail, CatchError, not last: group = [r (ResourceMutation)]; fails: r ResourceMutation -> Resend
        group, Fail, CatchError, last: group = [r (ResourceMutation)]; fails: r ResourceMutation -> Resend
        group, Fail, DropError, not last: group = [r (ResourceMutation)]; fails: r ResourceMutation -> Resend
        group, Fail, DropError, last: group = [r (ResourceMutation)]; fails: r ResourceMutation -> Resend
        group, CatchError, CatchError, not last: group = [r (ResourceMutation)]
        group, CatchError, CatchError, last: group = [r (ResourceMutation)]; fails: r ResourceMutation -> Resend
        group, CatchError, DropError, not last: group = [r (ResourceMutation)]
        group, CatchError, DropError, last: group = [r (ResourceMutation)]; fails: r ResourceMutation -> Resend
        group, DropError, CatchError, not last: group = []
        group, DropError, CatchError, last: group = []
        group, DropError, DropError, not last: group = []
        group, DropError, DropError, last: group = []
    "#]].assert_eq(&table);
}

#[test]
fn the_longest_retry_after_applies_regardless_of_severity() {
    let settled = ["a", "b", "c"].map(|name| put(name, "1"));
    let waits = [Some(1), Some(3), None];
    let kinds = [
        FaultKind::ApiServerUnavailable,
        FaultKind::ResourceMutation,
        FaultKind::ConfigstoreUnavailable,
    ];
    let results = settled.iter().zip(kinds).zip(waits);
    let results = results.map(|((request, kind), wait)| {
        let mut result = failed_with(request, kind);
        let fault = result.error.as_mut().unwrap();
        fault.retry_after = wait.map(Duration::from_secs);
        result
    });
    let results: Vec<RequestResult> = results.collect();
    let plan = unrestricted_plan(requests(settled.to_vec()));
    let failure = conclude(&plan, results, false, false).failure.unwrap();
    assert_eq!(failure.fault.kind, FaultKind::ApiServerUnavailable);
    assert_eq!(failure.fault.retry_after, Some(Duration::from_secs(3)));
}

#[test]
fn the_first_of_the_most_severe_failures_counts() {
    use FaultKind::{
        ApiServerUnavailable, ConfigstoreUnavailable, ResourceConflict, ResourceMutation,
        ResourceNotFound, ResourcePermission,
    };
    let mut table = String::new();
    for kinds in [
        vec![ResourceNotFound, ResourceMutation],
        vec![ResourceMutation, ResourceConflict, ResourceMutation],
        vec![ResourceConflict, ApiServerUnavailable],
        vec![ApiServerUnavailable, ConfigstoreUnavailable],
        vec![ApiServerUnavailable, ResourcePermission, ResourceConflict],
    ] {
        let settled = kinds
            .iter()
            .enumerate()
            .map(|(n, kind)| (put(&n.to_string(), "1"), Some(*kind)));
        let conclusion = concluded(&settled.collect::<Vec<_>>(), false, false);
        table += &format!(
            "{kinds:?}: {}\n",
            failure_text(&conclusion.failure.unwrap())
        );
    }
    expect![[r#"
        [ResourceNotFound, ResourceMutation]: 0 ResourceNotFound -> Resend
        [ResourceMutation, ResourceConflict, ResourceMutation]: 1 ResourceConflict -> Restart
        [ResourceConflict, ApiServerUnavailable]: 1 ApiServerUnavailable -> Park
        [ApiServerUnavailable, ConfigstoreUnavailable]: 0 ApiServerUnavailable -> Park
        [ApiServerUnavailable, ResourcePermission, ResourceConflict]: 1 ResourcePermission -> Fail
    "#]]
    .assert_eq(&table);
}

#[test]
fn a_group_takes_the_position_of_its_first_member() {
    let grouped =
        |name: &str, group: &str| modified(get(name), |it| it.group_by = Some(group.into()));
    let dropped = |name: &str, group: &str| {
        modified(grouped(name, group), |it| {
            it.on_error = Some(OnError::DropError)
        })
    };
    check(
        false,
        &[
            (grouped("g1", "g"), Some(FaultKind::ResourceNotFound)),
            (get("a"), None),
            (dropped("h1", "h"), Some(FaultKind::ResourceNotFound)),
            (grouped("g2", "g"), None),
            (
                modified(get("b"), |it| it.on_error = Some(OnError::DropError)),
                Some(FaultKind::ResourceNotFound),
            ),
            (dropped("g3", "g"), Some(FaultKind::ResourceGeneric)),
            (get("c"), None),
        ],
        expect![[r#"
            g = [g1 (ResourceNotFound), g2]
            a = a
            h = []
            c = c
        "#]],
    );
}

#[test]
fn in_a_batch_a_failure_is_charged_to_its_object() {
    let request_for =
        |name: &str, object: &str| modified(get(name), |it| it.of = Some(key(object)));
    let settled = [
        (request_for("a1", "a"), Some(FaultKind::ResourceNotFound)),
        (request_for("b1", "b"), None),
        (request_for("a2", "a"), Some(FaultKind::ResourceConflict)),
        (request_for("a3", "a"), None),
        (get("shared"), None),
        (
            modified(request_for("b2", "b"), |it| {
                it.on_error = Some(OnError::CatchError)
            }),
            Some(FaultKind::ResourceGeneric),
        ),
    ];
    check(
        true,
        &settled,
        expect![[r#"
        b1 = b1
        shared = shared
        b2 = b2 (ResourceGeneric)
        leaves: ns/a, a2 ResourceConflict -> Restart
    "#]],
    );
    check(
        false,
        &settled,
        expect![[r#"
        a1 = a1 (ResourceNotFound)
        b1 = b1
        a2 = a2 (ResourceConflict)
        a3 = a3
        shared = shared
        b2 = b2 (ResourceGeneric)
        fails: a2 ResourceConflict -> Restart
    "#]],
    );
}

#[test]
fn in_a_batch_an_outage_is_charged_like_other_failures() {
    let request_for =
        |name: &str, object: &str| modified(get(name), |it| it.of = Some(key(object)));
    check(
        true,
        &[
            (
                request_for("a1", "a"),
                Some(FaultKind::ApiServerUnavailable),
            ),
            (request_for("b1", "b"), Some(FaultKind::ResourcePermission)),
            (request_for("c1", "c"), None),
        ],
        expect![[r#"
            c1 = c1
            leaves: ns/a, a1 ApiServerUnavailable -> Park
            leaves: ns/b, b1 ResourcePermission -> Fail
        "#]],
    );
}

#[test]
fn an_unsent_request_is_not_a_failure_of_its_own() {
    let request_for =
        |name: &str, object: &str| modified(get(name), |it| it.of = Some(key(object)));
    let not_sent = Some(FaultKind::NotSent);
    check(
        false,
        &[
            (get("a"), Some(FaultKind::ResourceNotFound)),
            (get("b"), not_sent),
        ],
        expect![[r#"
            a = a (ResourceNotFound)
            b = b (NotSent)
            fails: a ResourceNotFound -> Resend
            incomplete
        "#]],
    );
    check(
        true,
        &[
            (request_for("a1", "a"), Some(FaultKind::ResourceNotFound)),
            (request_for("b1", "b"), not_sent),
        ],
        expect![[r#"
            b1 = b1 (NotSent)
            leaves: ns/a, a1 ResourceNotFound -> Resend
            incomplete
        "#]],
    );
    check(
        true,
        &[
            (request_for("a1", "a"), Some(FaultKind::ResourceNotFound)),
            (get("shared"), not_sent),
        ],
        expect![[r#"
            shared = shared (NotSent)
            leaves: ns/a, a1 ResourceNotFound -> Resend
            incomplete
        "#]],
    );
}

#[test]
fn a_batch_is_complete_when_only_the_culprits_requests_were_not_sent() {
    let request_for =
        |name: &str, object: &str| modified(get(name), |it| it.of = Some(key(object)));
    check(
        true,
        &[
            (request_for("b1", "b"), None),
            (request_for("a1", "a"), Some(FaultKind::ResourceNotFound)),
            (request_for("a2", "a"), Some(FaultKind::NotSent)),
        ],
        expect![[r#"
            b1 = b1
            leaves: ns/a, a1 ResourceNotFound -> Resend
        "#]],
    );
}

#[test]
fn store_outages_cannot_be_caught_but_endpoint_failures_can() {
    for (kind, is_caught) in [
        (FaultKind::ApiServerUnavailable, false),
        (FaultKind::ConfigstoreUnavailable, false),
        (FaultKind::SecretstoreUnavailable, false),
        (FaultKind::HttpUnavailable, true),
        (FaultKind::ExtensionUnavailable, true),
        (FaultKind::ResourceNotFound, true),
    ] {
        assert_eq!(
            kind.is_outage(),
            !is_caught && kind != FaultKind::ResourceNotFound,
            "{kind}"
        );
    }
}
