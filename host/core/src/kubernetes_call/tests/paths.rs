//! Tests of the URL of a call.

use super::*;

#[test]
fn each_part_of_a_path_is_one_segment() {
    let get = |change: fn(&mut KubernetesRequest)| request_with(KubernetesVerb::Get, change);
    check_table(
        [
            ("a colon", get(|it| it.name = "system:node".into())),
            ("dots", get(|it| it.name = "a..b".into())),
            ("non-ASCII letters", get(|it| it.name = "ä".into())),
            ("a slash in the name", get(|it| it.name = "a/b".into())),
            ("a dot as the name", get(|it| it.name = ".".into())),
            ("dots as the name", get(|it| it.name = "..".into())),
            ("an escape in the name", get(|it| it.name = "a%2fb".into())),
            ("a newline in the name", get(|it| it.name = "a\nb".into())),
            ("a query", get(|it| it.namespace = "a?b".into())),
            ("dots as a namespace", get(|it| it.namespace = "..".into())),
            ("an uppercase letter", get(|it| it.namespace = "A".into())),
            ("a fragment", get(|it| it.plural = "a#b".into())),
            ("an escape", get(|it| it.version = "v1%2f".into())),
            ("a slash", get(|it| it.group = "apps/v1".into())),
            ("dots as the version", get(|it| it.version = "..".into())),
            (
                "a slash in the subresource",
                get(|it| it.subresource = Some("a/b".into())),
            ),
            (
                "dots as the subresource",
                get(|it| it.subresource = Some("..".into())),
            ),
            (
                "a subresource",
                get(|it| it.subresource = Some("status".into())),
            ),
            (
                "an empty subresource",
                get(|it| it.subresource = Some("".into())),
            ),
            ("a long name", get(|it| it.name = "n".repeat(254))),
        ],
        expect![[r#"
            a colon: GET /api/v1/namespaces/ns/configmaps/system%3Anode
            dots: GET /api/v1/namespaces/ns/configmaps/a..b
            non-ASCII letters: GET /api/v1/namespaces/ns/configmaps/%C3%A4
            a slash in the name: refused: `name` cannot be part of a path: "a/b"
            a dot as the name: refused: `name` cannot be part of a path: "."
            dots as the name: refused: `name` cannot be part of a path: ".."
            an escape in the name: refused: `name` cannot be part of a path: "a%2fb"
            a newline in the name: refused: `name` cannot be part of a path: "a\nb"
            a query: refused: `namespace` cannot be part of a path: "a?b"
            dots as a namespace: refused: `namespace` cannot be part of a path: ".."
            an uppercase letter: refused: `namespace` cannot be part of a path: "A"
            a fragment: refused: `plural` cannot be part of a path: "a#b"
            an escape: refused: `version` cannot be part of a path: "v1%2f"
            a slash: refused: `group` cannot be part of a path: "apps/v1"
            dots as the version: refused: `version` cannot be part of a path: ".."
            a slash in the subresource: refused: `subresource` cannot be part of a path: "a/b"
            dots as the subresource: refused: `subresource` cannot be part of a path: ".."
            a subresource: GET /api/v1/namespaces/ns/configmaps/x/status
            an empty subresource: refused: `subresource` is empty; leave it out for the object itself
            a long name: refused: `name` cannot be part of a path: "nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn"…
        "#]],
    );
}

#[test]
fn a_path_addresses_what_the_request_names() {
    let request_at =
        |verb, plural: &str, namespace: &str, name: &str, subresource: Option<&str>| {
            KubernetesRequest {
                plural: plural.into(),
                kind: String::new(),
                namespace: namespace.into(),
                name: name.into(),
                subresource: subresource.map(Into::into),
                ..request_with(verb, |_| {})
            }
        };
    let group = |group: &str, request: KubernetesRequest| KubernetesRequest {
        group: group.into(),
        ..request
    };
    use KubernetesVerb::{Create, Delete, Get, List};
    check_table(
        [
            (
                "Secrets of a namespace",
                request_at(Get, "namespaces", "", "shop", Some("secrets")),
            ),
            (
                "a Pod in a namespace",
                request_at(Create, "namespaces", "", "shop", Some("pods")),
            ),
            (
                "all Pods of a namespace",
                request_at(Delete, "namespaces", "", "shop", Some("pods")),
            ),
            (
                "Deployments of a namespace",
                group(
                    "apps",
                    request_at(Get, "namespaces", "", "shop", Some("deployments")),
                ),
            ),
            (
                "a Namespace's status",
                request_at(Get, "namespaces", "", "shop", Some("status")),
            ),
            (
                "a Namespace in a namespace",
                request_at(Get, "namespaces", "shop", "shop", None),
            ),
            ("a watch", request_at(Get, "watch", "", "secrets", None)),
            ("a proxy", request_at(Get, "proxy", "", "nodes", None)),
            (
                "a list with a subresource",
                request_at(List, "pods", "shop", "", Some("log")),
            ),
            (
                "a list with a name",
                request_at(List, "pods", "shop", "x", None),
            ),
        ],
        expect![[r#"
            Secrets of a namespace: refused: a Namespace has no subresource "secrets": that path addresses a resource in the namespace
            a Pod in a namespace: refused: a Namespace has no subresource "pods": that path addresses a resource in the namespace
            all Pods of a namespace: refused: a Namespace has no subresource "pods": that path addresses a resource in the namespace
            Deployments of a namespace: refused: a Namespace has no subresource "deployments": that path addresses a resource in the namespace
            a Namespace's status: GET /api/v1/namespaces/shop/status
            a Namespace in a namespace: refused: a Namespace is cluster-scoped: leave `namespace` empty
            a watch: refused: `plural` is "watch", which servers read as a verb in a path
            a proxy: refused: `plural` is "proxy", which servers read as a verb in a path
            a list with a subresource: refused: `list` takes no `subresource`
            a list with a name: refused: `list` takes no `name`; use a field selector
        "#]],
    );
}

#[test]
fn a_list_has_no_body_and_its_pages_extend_the_first_url() {
    let list = request_with(KubernetesVerb::List, |request| {
        request.label_selector = Some("a in (b, c)".into());
        request.field_selector = Some("metadata.name=x".into());
    });
    let call = prepare(&list).expect("the request is valid");
    expect!["/api/v1/namespaces/ns/configmaps?limit=500&labelSelector=a%20in%20%28b%2C%20c%29&fieldSelector=metadata.name%3Dx&continue=t%26x"]
        .assert_eq(&call.page_url("t&x"));
    assert_eq!(call.body(), None);
}
