//! Tests that a run applies to an object only once. Each apply states the complete intent, so two would undo each other.

use super::*;

/// Returns an apply of `ns/x`, modified by `change`.
fn apply_x(name: &str, change: impl FnOnce(&mut KubernetesRequest)) -> Request {
    let mut request = kubernetes(KubernetesVerb::Apply, "x");
    change(&mut request);
    Request::new(name, Operation::Kubernetes(request))
}

#[test]
fn an_output_allows_one_apply_per_object() {
    let status = |request: &mut KubernetesRequest| request.subresource = Some("status".into());
    let in_apps = |request: &mut KubernetesRequest| request.group = "apps".into();
    let in_v2 = |request: &mut KubernetesRequest| request.version = "v2".into();
    let patch = Request::new(
        "b",
        Operation::Kubernetes(kubernetes(KubernetesVerb::Patch, "x")),
    );
    check_table(
        [
            (
                "twice",
                with_requests([apply_x("a", |_| {}), get("g"), apply_x("b", |_| {})]),
            ),
            (
                "twice, in a group",
                with_requests([apply_x("a", in_apps), apply_x("b", in_apps)]),
            ),
            (
                "twice, in two versions",
                with_requests([apply_x("a", in_v2), apply_x("b", |_| {})]),
            ),
            (
                "twice, cluster-scoped",
                with_requests(
                    ["a", "b"].map(|name| apply_x(name, |request| request.namespace.clear())),
                ),
            ),
            (
                "its status twice",
                with_requests([apply_x("a", status), apply_x("b", status)]),
            ),
            (
                "the object and its status",
                with_requests([apply_x("a", |_| {}), apply_x("b", status)]),
            ),
            (
                "the same name in two groups",
                with_requests([apply_x("a", |_| {}), apply_x("b", in_apps)]),
            ),
            (
                "an apply and a patch",
                with_requests([apply_x("a", |_| {}), patch]),
            ),
        ],
        expect![[r#"
            twice: ResourceGeneric: the output is invalid: the requests "a" and "b" both apply to configmaps ns/x
            twice, in a group: ResourceGeneric: the output is invalid: the requests "a" and "b" both apply to configmaps.apps ns/x
            twice, in two versions: ResourceGeneric: the output is invalid: the requests "a" and "b" both apply to configmaps ns/x
            twice, cluster-scoped: ResourceGeneric: the output is invalid: the requests "a" and "b" both apply to configmaps x
            its status twice: ResourceGeneric: the output is invalid: the requests "a" and "b" both apply to configmaps/status ns/x
            the object and its status: ok
            the same name in two groups: ok
            an apply and a patch: ok
        "#]],
    );
}

#[test]
fn a_run_allows_one_apply_per_object() {
    let status = |request: &mut KubernetesRequest| request.subresource = Some("status".into());
    let (object, _) = apply_target(&kubernetes(KubernetesVerb::Apply, "x"));
    let check_after = |applied: &[(&str, Option<&str>)], expected: Expect| {
        let applied = applied.iter().map(|(phase, subresource)| {
            (
                (object.clone(), subresource.map(Into::into)),
                (*phase).to_owned(),
            )
        });
        let rules = OutputRules {
            members: &[key("a")],
            is_batch: false,
            max_requests: 10,
            applied: &applied.collect(),
            is_leaf: false,
            is_once: false,
            sets: SetRule::Undeclared,
            partition: "ns",
        };
        let lines = [
            with_requests([apply_x("r", |_| {})]),
            with_requests([apply_x("r", status)]),
        ]
        .map(|output| {
            let result = check(&output, rules);
            result.map_or_else(|fault| format!("{fault}\n"), |()| "ok\n".into())
        });
        expected.assert_eq(&lines.concat());
    };
    check_after(
        &[],
        expect![[r#"
        ok
        ok
    "#]],
    );
    check_after(
        &[("root", None)],
        expect![[r#"
        ResourceGeneric: the output is invalid: the request "r" applies to configmaps ns/x, which phase "root" of this run has applied to
        ok
    "#]],
    );
    check_after(
        &[("root", Some("status"))],
        expect![[r#"
        ok
        ResourceGeneric: the output is invalid: the request "r" applies to configmaps/status ns/x, which phase "root" of this run has applied to
    "#]],
    );
    check_after(
        &[("root", None), ("write", Some("status"))],
        expect![[r#"
        ResourceGeneric: the output is invalid: the request "r" applies to configmaps ns/x, which phase "root" of this run has applied to
        ResourceGeneric: the output is invalid: the request "r" applies to configmaps/status ns/x, which phase "write" of this run has applied to
    "#]],
    );
}
