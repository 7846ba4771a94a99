//! The conversion of resources changes only what is old, and adds no permission.

use configurator_migrate::{upgrade_capabilities, upgrade_manifests};
use serde_json::{Value, json};

fn resource(kind: &str, name: &str, spec: &str) -> Value {
    let spec: Value = configurator_yaml::from_str(spec).unwrap();
    json!({"apiVersion": "configurator.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn old(fields: &str) -> Value {
    resource(
        "Configurator",
        "shop",
        &format!("{{watch: {{group: apps, version: v1, kind: Deployment}}, {fields}}}"),
    )
}

#[test]
fn rules_grant_what_they_granted() {
    let mut rules = json!({"kubernetes": [
        {"groups": ["*"], "resources": ["*"], "namespaces": [], "names": [], "verbs": ["apply"]},
        {"groups": [], "resources": ["pods"], "namespaces": ["shop"], "names": ["web"], "verbs": []},
        {"groups": [""], "resources": ["pods"], "namespaces": [""], "verbs": ["list"]},
    ]});
    assert!(upgrade_capabilities(&mut rules));
    let expected = json!({"kubernetes": [
        {"apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"], "verbs": ["apply"]},
        {"apiGroups": [], "resources": ["pods"], "namespaces": ["shop"], "names": ["web"], "verbs": []},
        {"apiGroups": [""], "resources": ["pods"], "namespaces": [""], "verbs": ["list"]},
    ]});
    assert_eq!(rules, expected);
    for mixed in [
        json!([{"groups": [""], "apiGroups": [""]}]),
        json!([{"groups": [""]}, {"apiGroups": [""]}]),
    ] {
        assert!(!upgrade_capabilities(&mut json!({"kubernetes": mixed})));
    }
}

#[test]
fn only_is_batch_turns_batches_on() {
    for (fields, batch) in [
        ("batch: {maxSize: 5}", Value::Null),
        ("isBatch: true", json!({})),
        ("isBatch: true, batch: {maxSize: 5}", json!({"maxSize": 5})),
    ] {
        let mut objects = [old(&format!(
            "phases: [{{name: root, once: false}}], {fields}"
        ))];
        upgrade_manifests(&mut objects).unwrap();
        let spec = &objects[0]["spec"];
        assert_eq!(spec["chain"]["batch"], batch);
        assert_eq!(spec["chain"]["phases"], json!([{"name": "root"}]));
        assert_eq!(
            spec["watch"],
            json!({"apiVersion": "apps/v1", "kind": "Deployment"})
        );
    }
}

#[test]
fn current_manifests_stay_unchanged_beside_an_old_one() {
    let mut namespaced = resource("Flow", "outer", "{}");
    namespaced["metadata"]["namespace"] = "team".into();
    let current = [
        resource(
            "Configurator",
            "a",
            "{watch: {apiVersion: v1}, chain: {}, capabilities: {kubernetes: [{groups: []}]}}",
        ),
        resource(
            "Configurator",
            "b",
            "{watch: {apiVersion: v1, version: v1}, phases: []}",
        ),
        resource(
            "Command",
            "c",
            "{configurator: {name: shop}, requestedBy: tester}",
        ),
        resource("Flow", "unused", "{}"),
        resource("Flow", "own", "{}"),
        namespaced,
    ];
    let mut objects = current.to_vec();
    objects.push(resource("Flow", "outer", "{steps: [{flow: Inner}]}"));
    objects.push(resource(
        "Flow",
        "inner",
        "{flowName: Inner, steps: [{flow: outer}]}",
    ));
    assert!(upgrade_manifests(&mut objects).unwrap().is_empty());

    objects.push(old("mode: Machine, phases: [{flow: own, parameters: {flow: unused}}], flows: {own: {serial: [{flow: outer}]}}"));
    assert_eq!(upgrade_manifests(&mut objects).unwrap(), [6, 7, 8]);
    assert_eq!(objects[..6], current);
    assert!(upgrade_manifests(&mut objects).unwrap().is_empty());
}

#[test]
fn a_resource_without_a_current_form_is_refused() {
    let mut namespaced = old("phases: []");
    namespaced["metadata"]["namespace"] = "team".into();
    let mut compared = old("phases: []");
    compared["spec"]["watch"]["labelSelector"] = "size>3".into();
    for (object, problem) in [
        (namespaced, "would act on the whole cluster"),
        (compared, "spec.watch.labelSelector: size"),
        (old("phases: [], mode: machine"), "Chain or Machine"),
        (
            resource("Command", "go", "{configurator: shop}"),
            "also pass the manifest",
        ),
    ] {
        let error = upgrade_manifests(&mut [object]).unwrap_err().to_string();
        assert!(error.contains(problem), "{error}");
    }
}
