//! Tests of the requests that capability rules allow and deny.

use expect_test::{Expect, expect};

use super::*;
use crate::authorization::{Caller, authorize};
use crate::ceiling::Ceiling;
use crate::document::Document;
use crate::request::{
    ConfigBasic, ConfigRequest, ConfigResource, ConfigType, KubernetesRequest, Operation,
    SecretRequest,
};

fn rules() -> Capabilities {
    Capabilities {
        endpoints: Vec::new(),
        kubernetes: vec![
            KubernetesRule {
                api_groups: vec![String::new()],
                resources: vec!["nodes".into(), "namespaces".into()],
                verbs: vec![KubernetesVerb::Get],
                ..KubernetesRule::of_any_object()
            },
            KubernetesRule {
                api_groups: vec!["apps".into()],
                resources: vec!["deployments".into()],
                subresources: vec!["scale".into()],
                namespaces: vec!["team-*".into()],
                names: vec!["web".into()],
                verbs: vec![KubernetesVerb::Patch],
                watch: false,
            },
        ],
        configstore: vec![ConfigstoreRule {
            prefixes: vec!["resources/pod/".into()],
            verbs: vec![ConfigVerb::Get, ConfigVerb::Update],
            ..ConfigstoreRule::default()
        }],
        secretstore: vec![SecretstoreRule {
            names: vec!["pod-*".into()],
            verbs: vec![SecretVerb::Create],
            ..SecretstoreRule::default()
        }],
        http: vec![HttpRule {
            hosts: vec!["hooks.example.com".into()],
            methods: vec!["POST".into()],
        }],
        exec: Vec::new(),
        extension: vec![ExtensionRule {
            extensions: vec!["dns".into()],
            targets: vec!["example.org/*".into()],
            verbs: vec!["upsert".into()],
        }],
    }
}

#[track_caller]
fn check(operation: &Operation, expected: Expect) {
    let caller = Caller {
        namespace: "default",
        ..Caller::default()
    };
    let everything = Capabilities::everything();
    let unlimited = Ceiling::unlimited();
    let allowed = |rules: &Capabilities| authorize(operation, caller, rules, &unlimited);
    let got = match allowed(&rules()) {
        Ok(_) => "allowed".to_owned(),
        Err(denied) => denied.into_fault().to_string(),
    };
    expected.assert_eq(&got);
    assert!(allowed(&everything).is_ok());
    assert!(allowed(&Capabilities::default()).is_err());
}

fn kubernetes(verb: KubernetesVerb, group: &str, plural: &str) -> KubernetesRequest {
    KubernetesRequest::new(verb, group, "v1", plural)
}

#[test]
fn a_watch_needs_a_rule_for_each_namespace_and_for_every_name() {
    let rule = |namespaces: &[&str], names: &[&str]| {
        let texts = |list: &[&str]| list.iter().map(|text| (*text).to_owned()).collect();
        Capabilities {
            kubernetes: vec![KubernetesRule {
                api_groups: vec![String::new()],
                resources: vec!["pods".into()],
                namespaces: texts(namespaces),
                names: texts(names),
                watch: true,
                ..KubernetesRule::default()
            }],
            ..Capabilities::default()
        }
    };
    let check = |rules: Capabilities, namespaces: &[&str], expected: Expect| {
        let namespaces: Vec<String> = namespaces.iter().map(|&name| name.into()).collect();
        let got = rules.check_watch("", "pods", &namespaces);
        expected.assert_eq(&got.map_or_else(|fault| fault.message, |()| "allowed".into()));
    };
    check(rule(&["*"], &["*"]), &[], expect!["allowed"]);
    check(rule(&["team-*"], &["*"]), &["team-a"], expect!["allowed"]);
    check(rule(&["*"], &["*"]), &["team-a"], expect!["allowed"]);
    check(
        rule(&[], &["*"]),
        &["team-a"],
        expect![[
            r#"no rule that allows kubernetes: {apiGroups: [""], resources: [pods], namespaces: [team-a], verbs: [watch]}"#
        ]],
    );
    check(
        rule(&["*"], &[]),
        &["team-a"],
        expect![[
            r#"no rule that allows kubernetes: {apiGroups: [""], resources: [pods], namespaces: [team-a], verbs: [watch]}"#
        ]],
    );
    check(
        rule(&["team-*"], &["*"]),
        &["team-a", "shop"],
        expect![[
            r#"no rule that allows kubernetes: {apiGroups: [""], resources: [pods], namespaces: [shop], verbs: [watch]}"#
        ]],
    );
    check(
        rule(&["team-*"], &["*"]),
        &[],
        expect![[
            r#"no rule that allows kubernetes: {apiGroups: [""], resources: [pods], namespaces: ["*"], verbs: [watch]}"#
        ]],
    );
    check(
        rule(&["*"], &["web"]),
        &["shop"],
        expect![[
            r#"no rule that allows kubernetes: {apiGroups: [""], resources: [pods], namespaces: [shop], verbs: [watch]}"#
        ]],
    );
}

#[test]
fn a_listed_verb_on_a_listed_resource_is_allowed() {
    let request = KubernetesRequest {
        name: "n1".into(),
        ..kubernetes(KubernetesVerb::Get, "", "nodes")
    };
    check(&Operation::Kubernetes(request), expect!["allowed"]);
}

#[test]
fn extensions_are_allowed_by_name_target_and_verb() {
    let request = |extension: &str, target: &str, verb: &str| {
        Operation::Extension(ExtensionRequest {
            extension: extension.into(),
            verb: verb.into(),
            target: target.into(),
            body: None,
        })
    };
    check(
        &request("dns", "example.org/www", "upsert"),
        expect!["allowed"],
    );
    check(
        &request("dns", "example.org/www", "delete"),
        expect![[
            r#"ResourcePermission: spec.capabilities has no rule that allows extension: {extensions: ["dns"], targets: ["example.org/www"], verbs: ["delete"]}"#
        ]],
    );
    check(
        &request("dns", "example.com/www", "upsert"),
        expect![[
            r#"ResourcePermission: spec.capabilities has no rule that allows extension: {extensions: ["dns"], targets: ["example.com/www"], verbs: ["upsert"]}"#
        ]],
    );
    check(
        &request("mail", "example.org/www", "upsert"),
        expect![[
            r#"ResourcePermission: spec.capabilities has no rule that allows extension: {extensions: ["mail"], targets: ["example.org/www"], verbs: ["upsert"]}"#
        ]],
    );
}

#[test]
fn wildcards_do_not_match_protected_groups_or_subresources() {
    let rule = |group: &str, plural: &str, subresources: &[&str]| KubernetesRule {
        api_groups: vec![group.into()],
        resources: vec![plural.into()],
        subresources: subresources.iter().map(|&name| name.into()).collect(),
        verbs: KubernetesVerb::ALL.to_vec(),
        ..KubernetesRule::of_any_object()
    };
    let unlimited = Ceiling::unlimited();
    let request = |group: &str, plural: &str, subresource: Option<&str>| {
        Operation::Kubernetes(KubernetesRequest {
            namespace: "team-a".into(),
            name: "x".into(),
            subresource: subresource.map(str::to_owned),
            ..kubernetes(KubernetesVerb::Get, group, plural)
        })
    };
    let allows = |rule: KubernetesRule, operation: &Operation| {
        let rules = Capabilities {
            kubernetes: vec![rule],
            ..Capabilities::default()
        };
        authorize(operation, Caller::default(), &rules, &unlimited).is_ok()
    };
    for group in protected::GROUPS {
        let operation = request(group, "things", None);
        for pattern in ["*", "*.k8s.io", "*.dev", &format!("{group}*")] {
            assert!(
                !allows(rule(pattern, "*", &[]), &operation),
                "{pattern} {group}"
            );
        }
        assert!(allows(rule(group, "*", &[]), &operation), "{group}");
    }
    for (plural, subresource) in protected::SUBRESOURCES {
        let operation = request("", plural, Some(subresource));
        for (resources, subresources) in [("*", "*"), (plural, "*"), ("*", subresource)] {
            let rule = rule("", resources, &[subresources]);
            assert!(!allows(rule, &operation), "{resources}/{subresources}");
        }
        assert!(allows(rule("", plural, &[subresource]), &operation));
    }
}

#[test]
fn a_denial_names_the_missing_rule() {
    let request = KubernetesRequest {
        namespace: "shop".into(),
        name: "web".into(),
        ..kubernetes(KubernetesVerb::Delete, "", "pods")
    };
    check(
        &Operation::Kubernetes(request),
        expect![[
            r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [pods], namespaces: [shop], names: [web], verbs: [delete]}"#
        ]],
    );
}

#[test]
fn a_rule_for_a_subresource_does_not_allow_the_resource() {
    let request = KubernetesRequest {
        namespace: "team-a".into(),
        name: "web".into(),
        body: Some(Document::empty_object()),
        ..kubernetes(KubernetesVerb::Patch, "apps", "deployments")
    };
    let scale = KubernetesRequest {
        subresource: Some("scale".into()),
        ..request.clone()
    };
    check(&Operation::Kubernetes(scale), expect!["allowed"]);
    check(
        &Operation::Kubernetes(request),
        expect![[
            r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["apps"], resources: [deployments], namespaces: [team-a], names: [web], verbs: [patch]}"#
        ]],
    );
}

#[test]
fn every_operation_of_a_transaction_is_checked() {
    let update = ConfigOperation::Resource(ConfigResource {
        config_type: ConfigType::Pod,
        verb: ConfigVerb::Update,
        name: "a".into(),
        uid: None,
        namespace: Some("shop".into()),
        workload_kind: None,
        value: Some("x".into()),
    });
    let basic = ConfigOperation::Basic(ConfigBasic {
        verb: ConfigVerb::Update,
        key: "resources/pod/".into(),
        value: Some("x".into()),
    });
    let transaction = |operations| {
        Operation::Config(ConfigRequest {
            is_transaction: true,
            operations,
            partition: None,
        })
    };
    check(&transaction(vec![update.clone()]), expect!["allowed"]);
    check(
        &transaction(vec![update, basic]),
        expect![
            "ResourcePermission: spec.capabilities has no rule that allows configstore: {prefixes: [basic/resources%2Fpod%2F], verbs: [update]}"
        ],
    );
}

#[test]
fn secrets_and_hosts_are_checked_by_name() {
    let secret = |name: &str, verb| {
        Operation::Secret(SecretRequest {
            name: name.into(),
            verb,
            value: None,
            version: None,
            partition: None,
        })
    };
    check(&secret("pod-a", SecretVerb::Create), expect!["allowed"]);
    check(
        &secret("pod-a", SecretVerb::Get),
        expect![
            "ResourcePermission: spec.capabilities has no rule that allows secretstore: {names: [pod-a], verbs: [get]}"
        ],
    );
    let http = |url: &str| {
        Operation::Http(HttpRequest {
            method: "POST".into(),
            url: url.into(),
            headers: vec![],
            body: None,
        })
    };
    check(&http("https://Hooks.example.com:443/x"), expect!["allowed"]);
    check(
        &http("https://hooks.example.com:8443/x"),
        expect![
            "ResourcePermission: spec.capabilities has no rule that allows http: {hosts: [hooks.example.com:8443], methods: [POST]}"
        ],
    );
}

#[test]
fn a_url_cannot_smuggle_another_host() {
    for (url, host) in [
        ("https://hooks.example.com@evil.example/", None),
        (
            "https://evil.example\\@hooks.example.com/",
            Some("evil.example"),
        ),
        (
            "https://evil.example#hooks.example.com",
            Some("evil.example"),
        ),
        ("file:///etc/passwd", None),
        ("https:///x", None),
        ("https://:443/x", None),
        ("https://:8080/x", None),
        ("HTTP://A:80", Some("a")),
    ] {
        assert_eq!(host_of(url).as_deref(), host, "{url}");
    }
}
