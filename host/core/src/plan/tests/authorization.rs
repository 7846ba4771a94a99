//! Tests of requests that the capabilities or the ceiling forbid. The ceiling is the limit that policies place on the capabilities.

use super::*;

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
            .map_or_else(|| "continues\n".to_owned(), faults);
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
        continues
    "#]],
    );
    check(
        Some(OnError::DropError),
        expect![[r#"
        continues
    "#]],
    );
}
