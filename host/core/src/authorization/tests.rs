use expect_test::{Expect, expect};

use super::*;
use crate::capability::{ConfigstoreRule, KubernetesRule, SecretstoreRule};
use crate::document::Document;
use crate::fixtures::{document, kubernetes, put, secret};
use crate::request::KubernetesRequest;
use crate::result::SinkResponse;

fn rule(names: &[&str], verbs: &[KubernetesVerb]) -> Capabilities {
    Capabilities {
        kubernetes: vec![KubernetesRule {
            api_groups: vec![String::new()],
            resources: vec!["configmaps".into()],
            names: names.iter().map(|name| (*name).to_owned()).collect(),
            verbs: verbs.to_vec(),
            ..KubernetesRule::of_any_object()
        }],
        ..Capabilities::default()
    }
}

/// Returns the part of this response that is visible under these rules, or the reason why the rules deny the operation.
fn visible_response(operation: &Operation, rules: &Capabilities, response: &[&str]) -> String {
    let unlimited = Ceiling::unlimited();
    match authorize(operation, Caller::default(), rules, &unlimited) {
        Ok(authorized) => {
            let response = SinkResponse {
                query_objects: response.iter().map(|text| document(text)).collect(),
                ..SinkResponse::default()
            };
            let objects = authorized.redact(response).query_objects;
            objects
                .iter()
                .map(Document::to_string)
                .collect::<Vec<_>>()
                .join("; ")
        }
        Err(denied) => denied.into_fault().to_string(),
    }
}

#[track_caller]
fn check(operation: &Operation, rules: &Capabilities, response: &[&str], expected: Expect) {
    expected.assert_eq(&visible_response(operation, rules, response));
}

const OBJECT: &str = r#"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns","uid":"u","resourceVersion":"7","labels":{"a":"b"}},"data":{"password":"hunter2"}}"#;

#[test]
fn the_full_response_is_visible_if_a_rule_grants_get() {
    let created = Operation::Kubernetes(kubernetes(KubernetesVerb::Create, "x"));
    check(
        &created,
        &rule(&["*"], &[KubernetesVerb::Create]),
        &[OBJECT],
        expect![[
            r#"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns","uid":"u","resourceVersion":"7"}}"#
        ]],
    );
    let both = rule(&["*"], &[KubernetesVerb::Create, KubernetesVerb::Get]);
    check(
        &created,
        &both,
        &[OBJECT],
        expect![[
            r#"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns","uid":"u","resourceVersion":"7","labels":{"a":"b"}},"data":{"password":"hunter2"}}"#
        ]],
    );
}

#[test]
fn only_a_token_request_shows_its_response_without_get() {
    let response = r#"{"status":{"token":"t"}}"#;
    for (plural, expected) in [("serviceaccounts", response), ("configmaps", "{}")] {
        let mut rules = rule(&["*"], &[KubernetesVerb::Create]);
        rules.kubernetes[0].resources = vec![plural.into()];
        rules.kubernetes[0].subresources = vec!["token".into()];
        let request = Operation::Kubernetes(KubernetesRequest {
            plural: plural.into(),
            subresource: Some("token".into()),
            ..kubernetes(KubernetesVerb::Create, "x")
        });
        assert_eq!(visible_response(&request, &rules, &[response]), expected);
    }
}

#[test]
fn an_apply_with_a_version_precondition_needs_get() {
    let mut request = kubernetes(KubernetesVerb::Apply, "x");
    request.precondition = Some(crate::request::Precondition {
        uid: None,
        resource_version: Some("7".into()),
    });
    let apply = Operation::Kubernetes(request);
    check(
        &apply,
        &rule(&["*"], &[KubernetesVerb::Apply]),
        &[],
        expect![[
            r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [ns], names: [x], verbs: [get]}"#
        ]],
    );
    check(
        &apply,
        &rule(&["*"], &[KubernetesVerb::Apply, KubernetesVerb::Get]),
        &[],
        expect![[r#""#]],
    );
}

#[test]
fn a_rule_with_names_does_not_match_generated_names() {
    let create = Operation::Kubernetes(KubernetesRequest {
        name: String::new(),
        body: Some(document(r#"{"metadata":{"generateName":"job-"}}"#)),
        ..kubernetes(KubernetesVerb::Create, "")
    });
    let verbs = [KubernetesVerb::Create];
    check(
        &create,
        &rule(&["job-*"], &verbs),
        &[],
        expect![[
            r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [ns], verbs: [create]}"#
        ]],
    );
    check(
        &create,
        &rule(&[], &verbs),
        &[],
        expect![[
            r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [ns], verbs: [create]}"#
        ]],
    );
    check(&create, &rule(&["*"], &verbs), &[], expect![[r#""#]]);
}

#[test]
fn store_values_are_hidden_without_the_get_verb() {
    let rules = |secret_verbs: &[SecretVerb], config_verbs: &[ConfigVerb]| Capabilities {
        configstore: vec![ConfigstoreRule {
            prefixes: vec!["basic/".into()],
            verbs: config_verbs.to_vec(),
            ..ConfigstoreRule::default()
        }],
        secretstore: vec![SecretstoreRule {
            names: vec!["*".into()],
            verbs: secret_verbs.to_vec(),
            ..SecretstoreRule::default()
        }],
        ..Capabilities::default()
    };
    let create = secret(SecretVerb::Create, "s").operation;
    let response = [r#"{"name":"s","version":3,"value":"hunter2"}"#];
    check(
        &create,
        &rules(&[SecretVerb::Create], &[]),
        &response,
        expect![[r#"{"name":"s","version":3}"#]],
    );
    check(
        &create,
        &rules(&[SecretVerb::Create, SecretVerb::Get], &[]),
        &response,
        expect![[r#"{"name":"s","version":3,"value":"hunter2"}"#]],
    );
    let update = put("k", "new").operation;
    let response = [r#"{"key":"basic/k","uid":"u","value":"new"}"#];
    check(
        &update,
        &rules(&[], &[ConfigVerb::Update]),
        &response,
        expect![[r#"{"key":"basic/k","uid":"u"}"#]],
    );
    check(
        &update,
        &rules(&[], &[ConfigVerb::Update, ConfigVerb::Get]),
        &response,
        expect![[r#"{"key":"basic/k","uid":"u","value":"new"}"#]],
    );
}

#[test]
fn naming_the_default_partition_equals_omitting_it() {
    let rules = Capabilities {
        configstore: vec![ConfigstoreRule {
            prefixes: vec!["basic/".into()],
            verbs: vec![ConfigVerb::Update],
            namespaces: Vec::new(),
        }],
        ..Capabilities::default()
    };
    let authorized_partition = |own_partition: &str, named: Option<&str>| {
        let mut operation = put("key", "1").operation;
        if let Operation::Config(request) = &mut operation {
            request.partition = named.map(str::to_owned);
        }
        let caller = Caller {
            partition: own_partition,
            ..Caller::default()
        };
        match authorize(&operation, caller, &rules, &Ceiling::unlimited()) {
            Ok(authorized) => format!("{:?}", authorized.operation().partition()),
            Err(denied) => denied.into_fault().to_string(),
        }
    };
    expect![["None"]].assert_eq(&authorized_partition("team-a", None));
    expect![["None"]].assert_eq(&authorized_partition("team-a", Some("team-a")));
    expect![["ResourcePermission: spec.capabilities has no rule that allows configstore: {namespaces: [team-b], prefixes: [basic/key], verbs: [update]}; only a ClusterConfigurator can have a rule that reaches outside team-a"]].assert_eq(&authorized_partition("team-a", Some("team-b")));
    expect![["ResourcePermission: spec.capabilities has no rule that allows configstore: {namespaces: [], prefixes: [basic/key], verbs: [update]}"]].assert_eq(&authorized_partition("", Some("")));
}

#[test]
fn a_field_transfer_needs_only_the_verb_apply_when_it_is_checked_again() {
    let ceiling = |verb| Ceiling::of_host(std::sync::Arc::new(rule(&["*"], &[verb])));
    let target = kubernetes(KubernetesVerb::Apply, "x");
    let (rules, apply) = (
        rule(&["*"], &[KubernetesVerb::Apply]),
        ceiling(KubernetesVerb::Apply),
    );
    let transfer = authorize_field_transfer(&target, &json!([]), Caller::default(), &rules, &apply);
    let transfer = transfer.unwrap();
    assert_eq!(transfer.check(&apply), Ok(()));
    assert!(transfer.check(&ceiling(KubernetesVerb::Patch)).is_err());
}
