//! Tests of the reuse of earlier results.

use super::*;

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
