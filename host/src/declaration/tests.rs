//! Tests the validation of Configurators.

use configurator_resource as resource;
use expect_test::{Expect, expect};
use serde_json::{Value, json};

use super::{FlowSet, check as declare};

/// Applies `change` to a valid Configurator and checks the validation result. The resource schema would not reject every such change.
#[track_caller]
fn check(change: impl FnOnce(&mut Value), expected: Expect) {
    let mut object = json!({
        "apiVersion": "configurator.dev/v1alpha1",
        "kind": "ClusterConfigurator",
        "metadata": {"name": "pods"},
        "spec": {
            "watch": {"apiVersion": "v1", "kind": "Pod"},
            "module": {"file": "pods.wasm"},
            "chain": {"phases": [{"name": "root"}]},
        },
    });
    change(&mut object);
    let resource = resource::read(object).unwrap();
    let actual = match declare(&resource, &FlowSet::default()) {
        Ok(configurator) => {
            let watch = &configurator.watch;
            format!(
                "{} watches {} in {:?}",
                configurator.key, watch.kind, watch.namespaces
            )
        }
        Err(error) => error.to_string(),
    };
    expected.assert_eq(&actual);
}

#[test]
fn errors_name_the_path_of_the_invalid_field() {
    check(|_| {}, expect!["pods watches Pod in []"]);
    check(
        |object| object["metadata"]["name"] = "a".repeat(64).into(),
        expect![
            "metadata.name: must have at most 63 characters, because it is part of a finalizer"
        ],
    );
    check(
        |object| object["spec"]["module"] = json!({}),
        expect!["spec.module: a module needs one source: file, configMap, oci or source"],
    );
    check(
        |object| object["spec"]["chain"]["phases"] = json!([]),
        expect!["spec.chain.phases: a chain needs at least one phase, the root phase"],
    );
    check(
        |object| object["spec"]["chain"]["phases"] = json!([{"name": "root"}, {"name": "root"}]),
        expect![[
            r#"spec.chain.phases[1].name: two phases are named "root"; names must be unique"#
        ]],
    );
    for change in [
        |spec: &mut Value| spec["chain"] = Value::Null,
        |spec: &mut Value| {
            spec["machine"] = json!({"phases": [{"name": "root", "terminal": true}]})
        },
    ] {
        check(
            |object| change(&mut object["spec"]),
            expect!["spec: must have either a chain or a machine, or only webhooks"],
        );
    }
    for version in ["", "/v1", "apps/", "a/b/v1"] {
        check(
            |object| object["spec"]["watch"]["apiVersion"] = version.into(),
            expect!["spec.watch.apiVersion: must be `VERSION` or `GROUP/VERSION`"],
        );
    }
    check(
        |object| {
            let expression = json!({"key": "tier", "operator": "Over", "values": ["web"]});
            object["spec"]["watch"]["labelSelector"] = json!({"matchExpressions": [expression]});
        },
        expect![[
            r#"spec.watch.labelSelector: "Over" is not an operator: use In, NotIn, Exists or DoesNotExist"#
        ]],
    );
    check(
        |object| object["spec"]["deletion"] = json!({"by": "Finalizer"}),
        expect![
            "spec.deletion.by: the host never places a finalizer on Pods, Nodes or Namespaces: use Ledger"
        ],
    );
    check(
        |object| object["spec"]["concurrency"] = json!(0),
        expect!["spec.concurrency: must be at least 1"],
    );
    check(
        |object| object["spec"]["watch"]["fields"] = json!([".metadata.labels", "metadata["]),
        expect![[
            r#"spec.watch.fields: "metadata[" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 0)"#
        ]],
    );
    check(
        |object| object["spec"]["limits"] = json!({"memory": "lots"}),
        expect![[r#"spec.limits.memory: "lots" is not a number of bytes such as 64Mi"#]],
    );
}

#[test]
fn a_configurator_stays_in_its_namespace() {
    let team = |change: fn(&mut Value)| {
        move |object: &mut Value| {
            object["kind"] = "Configurator".into();
            object["metadata"]["namespace"] = "team-a".into();
            change(&mut object["spec"]);
        }
    };
    check(
        team(|spec| {
            spec["watch"]["namespaces"] = json!(["team-a"]);
            let rule = json!({"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]});
            spec["capabilities"]["kubernetes"] = json!([rule]);
        }),
        expect![[r#"team-a/pods watches Pod in ["team-a"]"#]],
    );
    check(
        team(|spec| spec["watch"]["namespaces"] = json!(["*"])),
        expect![[
            r#"spec.watch.namespaces: a Configurator reaches only its namespace, team-a, not "*": leave it out, or use a ClusterConfigurator"#
        ]],
    );
    check(
        team(|spec| spec["watch"]["excludeNamespaces"] = json!(["team-b"])),
        expect![
            "spec.watch.excludeNamespaces: a Configurator watches only its namespace, team-a: leave it out, or use a ClusterConfigurator"
        ],
    );
    check(
        team(|spec| {
            let rule = json!({"apiGroups": [""], "resources": ["pods"], "namespaces": ["team-b"], "verbs": ["get"]});
            spec["capabilities"]["kubernetes"] = json!([rule]);
        }),
        expect![[
            r#"spec.capabilities.kubernetes[0].namespaces: a Configurator reaches only its namespace, team-a, not "team-b": leave it out, or use a ClusterConfigurator"#
        ]],
    );
    check(
        team(|spec| {
            let rule = json!({"prefixes": ["resources/"], "verbs": ["get"]});
            spec["capabilities"]["configstore"] = json!([rule]);
        }),
        expect![[r#"team-a/pods watches Pod in ["team-a"]"#]],
    );
    check(
        team(|spec| {
            let rule =
                json!({"namespaces": ["team-a"], "prefixes": ["resources/"], "verbs": ["get"]});
            spec["capabilities"]["configstore"] = json!([rule]);
        }),
        expect![[r#"team-a/pods watches Pod in ["team-a"]"#]],
    );
    check(
        team(|spec| {
            let rule = json!({"namespaces": ["team-b"], "names": ["*"], "verbs": ["get"]});
            spec["capabilities"]["secretstore"] = json!([rule]);
        }),
        expect![[
            r#"spec.capabilities.secretstore[0].namespaces: a Configurator reaches only its namespace, team-a, not "team-b": leave it out, or use a ClusterConfigurator"#
        ]],
    );
    check(
        team(|spec| {
            let map = json!({"namespace": "team-b", "name": "module"});
            spec["module"] = json!({"configMap": map, "digest": "sha256:0"});
        }),
        expect![[
            r#"spec.module.configMap.namespace: a Configurator reaches only its namespace, team-a, not "team-b": leave it out, or use a ClusterConfigurator"#
        ]],
    );
    check(
        team(|spec| {
            let secret = json!({"namespace": "team-b", "name": "registry"});
            spec["module"] = json!({"oci": {"reference": "a/b", "pullSecret": secret}});
        }),
        expect![[
            r#"spec.module.oci.pullSecret.namespace: a Configurator reaches only its namespace, team-a, not "team-b": leave it out, or use a ClusterConfigurator"#
        ]],
    );
    check(
        team(|spec| {
            spec["module"] = json!({"configMap": {"name": "module"}, "digest": "sha256:0"});
        }),
        expect![[r#"team-a/pods watches Pod in ["team-a"]"#]],
    );
    check(
        team(|spec| spec["serviceAccountName"] = json!("kube:admin")),
        expect![[
            r#"spec.serviceAccountName: "kube:admin" is not a valid ServiceAccount name: use up to 253 lower-case letters, digits, - and ."#
        ]],
    );
    check(
        |object| object["spec"]["serviceAccountName"] = json!("robot"),
        expect![
            "spec.serviceAccountName: a ClusterConfigurator acts as the host: leave it out, or use a Configurator"
        ],
    );
}

#[test]
fn a_stored_configurator_may_omit_its_own_namespace() {
    let stored = "
metadata: {name: a, namespace: team}
spec:
  watch: {apiVersion: v1, kind: ConfigMap}
  module: {configMap: {name: a, key: a}, digest: 'sha256:0000000000000000000000000000000000000000000000000000000000000000'}
  chain: {phases: [{name: root}]}";
    let resource = configurator_yaml::from_str(stored).unwrap();
    let checked = declare(&resource, &FlowSet::default()).unwrap();
    assert_eq!(checked.key.namespace, "team");
}
