//! Logs, reviews and discovery.

use super::*;
use crate::authorization::{Caller, authorize};
use crate::capability::{Capabilities, KubernetesRule};
use crate::ceiling::Ceiling;
use crate::output::check_operation;
use crate::plan::readiness_read_of;
use crate::request::{Operation, Readiness, Request};

fn log(options: &str) -> KubernetesRequest {
    KubernetesRequest {
        plural: "pods".into(),
        subresource: Some("log".into()),
        ..body(KubernetesVerb::Get, options)
    }
}

fn review(plural: &str, namespace: &str, body: &str) -> KubernetesRequest {
    KubernetesRequest {
        namespace: namespace.into(),
        body: Some(document(body)),
        ..KubernetesRequest::new(KubernetesVerb::Create, "authorization.k8s.io", "v1", plural)
    }
}

fn kinds() -> KubernetesRequest {
    KubernetesRequest::new(KubernetesVerb::List, "", "", "")
}

#[test]
fn the_options_of_a_log_become_its_query() {
    let cases = [
        "{}",
        r#"{"container":"db","tailLines":0,"sinceSeconds":5,"previous":true,"limitBytes":9}"#,
        r#"{"container":"db&follow=true"}"#,
        r#"{"follow":true}"#,
        r#"{"tailLines":-1}"#,
        r#"{"sinceSeconds":0}"#,
        r#"{"limitBytes":0}"#,
        r#"{"limitBytes":4194305}"#,
        r#"["db"]"#,
    ];
    check_table(
        cases.map(|options| (options, log(options))),
        expect![[r#"
        {}: GET /api/v1/namespaces/ns/pods/x/log?limitBytes=262145
        {"container":"db","tailLines":0,"sinceSeconds":5,"previous":true,"limitBytes":9}: GET /api/v1/namespaces/ns/pods/x/log?container=db&tailLines=0&sinceSeconds=5&previous=true&limitBytes=10
        {"container":"db&follow=true"}: refused: `container` must be a DNS label, but is "db&follow=true"
        {"follow":true}: refused: invalid options of a log: unknown field `follow`, expected one of `container`, `tailLines`, `previous`, `sinceSeconds`, `limitBytes` at line 1 column 9
        {"tailLines":-1}: refused: invalid options of a log: invalid value: integer `-1`, expected u32 at line 1 column 15
        {"sinceSeconds":0}: refused: invalid options of a log: invalid value: integer `0`, expected a nonzero u32 at line 1 column 17
        {"limitBytes":0}: refused: `limitBytes` must be between 1 and 4194304
        {"limitBytes":4194305}: refused: `limitBytes` must be between 1 and 4194304
        ["db"]: refused: the options of a log must be a JSON object
    "#]],
    );
}

#[test]
fn a_log_is_cut_between_characters() {
    let call = prepare(&log(r#"{"limitBytes":4}"#)).unwrap();
    for (bytes, text, truncated) in [
        (&b""[..], "", false),
        (b"{}", "{}", false),
        (b"abcd", "abcd", false),
        (b"abcde", "abcd", true),
        ("a😀".as_bytes(), "a", true),
        ("😀a".as_bytes(), "😀", true),
        (b"abc\xf0\x9f", "abc", true),
        (b"\0\xff", "\0\u{fffd}", false),
        (&[0x80; 5], "\u{fffd}\u{fffd}\u{fffd}\u{fffd}", true),
    ] {
        let response = call.log().unwrap().respond(bytes).unwrap();
        assert_eq!(
            response.query_objects[0].to_value(),
            json!({"log": text, "truncated": truncated})
        );
    }
}

#[test]
fn only_reviews_and_discovery_need_no_name() {
    let filtered = KubernetesRequest {
        label_selector: Some("a=b".into()),
        ..kinds()
    };
    check_table(
        [
            ("cluster", review("subjectaccessreviews", "", "{}")),
            ("local", review("localsubjectaccessreviews", "ns", "{}")),
            (
                "no namespace",
                review("localsubjectaccessreviews", "", "{}"),
            ),
            ("a namespace", review("selfsubjectrulesreviews", "ns", "{}")),
            (
                "two namespaces",
                review(
                    "localsubjectaccessreviews",
                    "ns",
                    r#"{"metadata":{"namespace":"other"}}"#,
                ),
            ),
            (
                "a name in the body",
                review("codereviews", "", r#"{"metadata":{"name":"x"}}"#),
            ),
            ("another kind", review("things", "", "{}")),
            ("kinds", kinds()),
            ("filtered kinds", filtered),
        ],
        expect![[r#"
            cluster: POST /apis/authorization.k8s.io/v1/subjectaccessreviews?fieldValidation=Strict {"apiVersion":"authorization.k8s.io/v1","metadata":{}}
            local: POST /apis/authorization.k8s.io/v1/namespaces/ns/localsubjectaccessreviews?fieldValidation=Strict {"apiVersion":"authorization.k8s.io/v1","metadata":{"namespace":"ns"}}
            no namespace: refused: localsubjectaccessreviews need `namespace`
            a namespace: refused: selfsubjectrulesreviews are cluster-scoped: leave `namespace` empty, or use a LocalSubjectAccessReview
            two namespaces: refused: the body has "other" as `namespace`, but the request has "ns"
            a name in the body: refused: the body has "x" as `name`, but the request has ""
            another kind: refused: `create` needs `name`
            kinds: GET /apis
            filtered kinds: refused: discovery takes no selector, no paths in `follow` and no `metadata-only`; filter its result in the handler
        "#]],
    );
    assert!(review("codereviews", "", r#"{"metadata":{"generateName":"x-"}}"#).is_mutating());
}

#[test]
fn an_inquiry_changes_nothing_and_has_no_object_to_await() {
    for sent in [log("{}"), review("subjectaccessreviews", "", "{}"), kinds()] {
        let mut request = Request::new("ask", Operation::Kubernetes(sent));
        assert!(!request.operation.is_mutating());
        assert_eq!(readiness_read_of(&request, "x", true), None);
        assert_eq!(check_operation(&request, "ns"), Ok(()));
        request.ready_when = Some(Readiness::Healthy);
        assert!(check_operation(&request, "ns").is_err());
    }
}

#[test]
fn all_kinds_need_their_own_rule_in_capabilities_and_policies() {
    let rules = |group: &str, namespace: &str| Capabilities {
        kubernetes: vec![KubernetesRule {
            api_groups: vec![group.into()],
            resources: vec!["kinds".into()],
            namespaces: vec![namespace.into()],
            verbs: vec![KubernetesVerb::List],
            ..KubernetesRule::of_any_object()
        }],
        ..Capabilities::default()
    };
    let version = KubernetesRequest {
        verb: KubernetesVerb::Get,
        name: "version".into(),
        ..kinds()
    };
    let caller = Caller {
        partition: "team",
        ..Caller::default()
    };
    for (request, rules, is_allowed) in [
        (kinds(), rules("apidiscovery.k8s.io", "team"), true),
        (kinds(), rules("apidiscovery.k8s.io", "other"), false),
        (kinds(), rules("apps", "team"), false),
        (version.clone(), rules("apps", "team"), true),
        (version, Capabilities::default(), false),
    ] {
        let operation = Operation::Kubernetes(request);
        let under =
            |rules: &Capabilities| authorize(&operation, caller, rules, &Ceiling::unlimited());
        assert_eq!(under(&rules).is_ok(), is_allowed, "{operation}");
        let (authorized, lowered) = (
            under(&Capabilities::everything()).unwrap(),
            Ceiling::of_host(rules.into()),
        );
        assert_eq!(
            authorized.check(&lowered).is_ok(),
            is_allowed,
            "{operation}"
        );
    }
}
