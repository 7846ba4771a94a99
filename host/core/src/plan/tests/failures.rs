//! Tests of how failed requests determine the conclusion of a plan.

use super::*;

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
fn in_a_batch_a_failure_is_attributed_to_its_object() {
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
fn in_a_batch_an_outage_is_attributed_like_other_failures() {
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
fn a_batch_is_complete_when_only_failed_objects_have_unsent_requests() {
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
