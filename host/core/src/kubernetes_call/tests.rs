//! Tests that turn Kubernetes requests into calls.

mod bodies;
mod inquiries;
mod paths;

use expect_test::{Expect, expect};

use super::*;
use crate::fixtures::{document, kubernetes};

fn prepare(request: &KubernetesRequest) -> Result<KubernetesCall, String> {
    KubernetesCall::prepare(request, "cfgr/c", "effect")
}

/// Formats the call as the host sends it, or the reason why the host refuses it.
fn describe(request: &KubernetesRequest) -> String {
    match prepare(request) {
        Ok(call) => {
            let body = call.body().map(|body| format!(" {body}"));
            format!(
                "{} {}{}",
                call.method().name(),
                call.url(),
                body.unwrap_or_default()
            )
        }
        Err(reason) => format!("refused: {reason}"),
    }
}

/// Checks one line per case, with the case's description and its call.
#[track_caller]
fn check_table<Label: AsRef<str>>(
    cases: impl IntoIterator<Item = (Label, KubernetesRequest)>,
    expected: Expect,
) {
    let lines = cases.into_iter().map(|(description, request)| {
        format!("{}: {}\n", description.as_ref(), describe(&request))
    });
    expected.assert_eq(&lines.collect::<String>());
}

/// Returns a request for the ConfigMap `x` in the namespace `ns`.
fn request_with(
    verb: KubernetesVerb,
    change: impl FnOnce(&mut KubernetesRequest),
) -> KubernetesRequest {
    let mut request = kubernetes(verb, "x");
    change(&mut request);
    request
}

/// Returns the same request as `request_with`, with this body.
fn body(verb: KubernetesVerb, text: &str) -> KubernetesRequest {
    request_with(verb, |request| request.body = Some(document(text)))
}

fn patch(patch_type: PatchType, text: &str) -> KubernetesRequest {
    KubernetesRequest {
        patch_type,
        ..body(KubernetesVerb::Patch, text)
    }
}

#[test]
fn a_get_with_only_a_kind_queries_discovery() {
    let lookup = |verb, group: &str, kind: &str| KubernetesRequest {
        kind: kind.to_owned(),
        ..KubernetesRequest::new(verb, group, "v1", "")
    };
    check_table(
        [
            ("core", lookup(KubernetesVerb::Get, "", "Pod")),
            ("apps", lookup(KubernetesVerb::Get, "apps", "Deployment")),
            (
                "a path as group",
                lookup(KubernetesVerb::Get, "../x", "Pod"),
            ),
            ("no kind", lookup(KubernetesVerb::Get, "", "")),
            ("list", lookup(KubernetesVerb::List, "", "Pod")),
        ],
        expect![[r#"
            core: GET /api/v1
            apps: GET /apis/apps/v1
            a path as group: refused: `group` cannot be part of a path: "../x"
            no kind: refused: `get` needs `plural`
            list: refused: `list` needs `plural`
        "#]],
    );
}

#[test]
fn each_verb_needs_the_fields_that_it_uses() {
    let mut cases = Vec::new();
    for verb in KubernetesVerb::ALL {
        let mut add = |description: &str, change: fn(&mut KubernetesRequest)| {
            cases.push((
                format!("{} {description}", verb.name()),
                request_with(verb, change),
            ));
        };
        add("complete", |_| {});
        add("without version", |request| request.version.clear());
        add("without plural", |request| request.plural.clear());
        add("without name", |request| request.name.clear());
        add("without body", |request| request.body = None);
        add("of a cluster-scoped object", |request| {
            request.namespace.clear();
        });
        add("with a precondition", |request| {
            request.precondition = Some(Precondition {
                uid: Some("u".into()),
                resource_version: Some("7".into()),
            });
        });
    }
    check_table(
        cases,
        expect![[r#"
        get complete: GET /api/v1/namespaces/ns/configmaps/x
        get without version: refused: `get` needs `version`
        get without plural: refused: `get` needs `plural`
        get without name: refused: `get` needs `name`
        get without body: GET /api/v1/namespaces/ns/configmaps/x
        get of a cluster-scoped object: GET /api/v1/configmaps/x
        get with a precondition: refused: `get` takes no `precondition`
        list complete: GET /api/v1/namespaces/ns/configmaps?limit=500
        list without version: refused: `list` needs `version`
        list without plural: refused: `list` needs `plural`
        list without name: GET /api/v1/namespaces/ns/configmaps?limit=500
        list without body: GET /api/v1/namespaces/ns/configmaps?limit=500
        list of a cluster-scoped object: GET /api/v1/configmaps?limit=500
        list with a precondition: refused: `list` takes no `precondition`
        patch complete: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {}
        patch without version: refused: `patch` needs `version`
        patch without plural: refused: `patch` needs `plural`
        patch without name: refused: `patch` needs `name`
        patch without body: refused: `patch` needs `resource-body`
        patch of a cluster-scoped object: PATCH /api/v1/configmaps/x?fieldManager=cfgr%2Fc {}
        patch with a precondition: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"metadata":{"resourceVersion":"7","uid":"u"}}
        delete complete: DELETE /api/v1/namespaces/ns/configmaps/x {"apiVersion":"v1","kind":"DeleteOptions","propagationPolicy":"Background"}
        delete without version: refused: `delete` needs `version`
        delete without plural: refused: `delete` needs `plural`
        delete without name: refused: `delete` needs `name`
        delete without body: DELETE /api/v1/namespaces/ns/configmaps/x {"apiVersion":"v1","kind":"DeleteOptions","propagationPolicy":"Background"}
        delete of a cluster-scoped object: DELETE /api/v1/configmaps/x {"apiVersion":"v1","kind":"DeleteOptions","propagationPolicy":"Background"}
        delete with a precondition: DELETE /api/v1/namespaces/ns/configmaps/x {"apiVersion":"v1","kind":"DeleteOptions","preconditions":{"resourceVersion":"7","uid":"u"},"propagationPolicy":"Background"}
        create complete: POST /api/v1/namespaces/ns/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        create without version: refused: `create` needs `version`
        create without plural: refused: `create` needs `plural`
        create without name: refused: `create` needs `name`
        create without body: refused: `create` needs `resource-body`
        create of a cluster-scoped object: POST /api/v1/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x"}}
        create with a precondition: refused: `create` takes no `precondition`
        replace complete: PUT /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        replace without version: refused: `replace` needs `version`
        replace without plural: refused: `replace` needs `plural`
        replace without name: refused: `replace` needs `name`
        replace without body: refused: `replace` needs `resource-body`
        replace of a cluster-scoped object: PUT /api/v1/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x"}}
        replace with a precondition: PUT /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns","resourceVersion":"7","uid":"u"}}
        apply complete: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        apply without version: refused: `apply` needs `version`
        apply without plural: refused: `apply` needs `plural`
        apply without name: refused: `apply` needs `name`
        apply without body: refused: `apply` needs `resource-body`
        apply of a cluster-scoped object: PATCH /api/v1/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x"}}
        apply with a precondition: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns","resourceVersion":"7","uid":"u"}}
    "#]],
    );
}

#[test]
fn error_messages_stay_short_for_very_long_inputs() {
    let long = "x".repeat(100_000);
    let long_name = format!(r#"{{"metadata": {{"name": "{long}"}}}}"#);
    let long_pointer = format!(r#"[{{"op": "remove", "path": "{long}"}}]"#);
    for request in [
        request_with(KubernetesVerb::Get, |it| it.name = format!("{long}/")),
        request_with(KubernetesVerb::Get, |it| it.plural = long.clone()),
        request_with(KubernetesVerb::Get, |it| {
            it.subresource = Some(long.clone())
        }),
        body(KubernetesVerb::Apply, &long_name),
        patch(PatchType::Merge, &long_name),
        patch(PatchType::Json, &long_pointer),
    ] {
        let reason = prepare(&request).expect_err("the request is invalid");
        assert!(reason.len() < 1000, "{} bytes: {reason:.200}", reason.len());
    }
}

#[test]
fn read_options_must_fit_their_request() {
    let with = |verb, paths: &[&str], metadata_only| KubernetesRequest {
        follow: Some(paths.iter().map(|path| (*path).to_owned()).collect()),
        metadata_only,
        ..kubernetes(verb, "x")
    };
    let get = KubernetesVerb::Get;
    check_table(
        [
            ("valid", with(get, &[".metadata.labels"], true)),
            ("write", with(KubernetesVerb::Delete, &[], false)),
            ("syntax", with(get, &["data"], false)),
            ("outside", with(get, &[".data"], true)),
            ("many", with(get, &[".data"; 65], false)),
        ],
        expect![[r#"
            valid: GET /api/v1/namespaces/ns/configmaps/x
            write: refused: `delete` takes neither `follow` nor `metadata-only`; they are options of `get` and `list`
            syntax: refused: `follow`: "data" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 0)
            outside: refused: `follow`: ".data" is outside `.metadata`, but the read is `metadata-only`
            many: refused: `follow` takes at most 64 paths of at most 512 bytes; follow a common parent
        "#]],
    );
}
