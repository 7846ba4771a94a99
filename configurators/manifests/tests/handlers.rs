//! Calls the handlers natively.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_sdk::{DesiredEntry, Input, Output, RequestResult, RequestSink};
use expect_test::{Expect, expect};
use flate2::Compression;
use flate2::write::GzEncoder;
use manifests::HANDLERS;
use manifests::root::MANIFESTS;
use serde_json::{Map, Value, json};

fn application(spec: Value) -> Value {
    json!({
        "apiVersion": "manifests.configurator.dev/v1alpha1",
        "kind": "Application",
        "metadata": {"namespace": "apps", "name": "shop"},
        "spec": spec,
    })
}

/// Calls `apply` with these ConfigMaps.
fn apply(mut spec: Value, config_maps: &[Value]) -> Result<Output, String> {
    spec["revision"] = json!("1");
    if spec.get("configMaps").is_none() {
        spec["configMaps"] = json!(config_maps.len());
    }
    let found = RequestResult::answered(
        MANIFESTS,
        RequestSink::Kubernetes,
        config_maps.iter().cloned(),
    );
    let input = Input::builder().object(application(spec)).result(found);
    HANDLERS.call("apply", &input.build()).map_err(|error| {
        format!(
            "{}{}",
            if error.fatal { "" } else { "retry: " },
            error.message
        )
    })
}

fn config_map_with(yaml: &str) -> Value {
    json!({"metadata": {"namespace": "apps", "name": "one"}, "data": {"all.yaml": yaml}})
}

/// Returns the names of the entries with their dependencies.
fn order(output: &Output) -> String {
    let mut lines = String::new();
    for entry in &output.desired.as_ref().unwrap().entries {
        let DesiredEntry {
            name, depends_on, ..
        } = entry;
        match depends_on.is_empty() {
            true => writeln!(lines, "{name}"),
            false => writeln!(lines, "{name} <- {}", depends_on.join(", ")),
        }
        .unwrap();
    }
    lines
}

fn check_order(yaml: &str, spec: Value, expected: Expect) {
    expected.assert_eq(&order(&apply(spec, &[config_map_with(yaml)]).unwrap()));
}

fn check_error(spec: Value, config_maps: &[Value], expected: Expect) {
    expected.assert_eq(&apply(spec, config_maps).unwrap_err());
}

#[test]
fn the_config_maps_of_a_revision_are_requested() {
    let object = application(json!({"revision": "4d719f1d", "configMaps": 2}));
    let input = Input::builder().object(object).build();
    let output = HANDLERS.call("root", &input).unwrap();
    expect![[r#"
        manifests: kubernetes list configmaps apps/, labels manifests.configurator.dev/application=shop,manifests.configurator.dev/revision=4d719f1d
    "#]]
    .assert_eq(&output.to_string());
}

#[test]
fn the_objects_of_all_files_form_one_set() {
    let compress = |text: &str| {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(text.as_bytes()).unwrap();
        STANDARD.encode(encoder.finish().unwrap())
    };
    let second_config_map = json!({
        "metadata": {"namespace": "apps", "name": "two"},
        "data": {"b.json": r#"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "b"}}"#},
        "binaryData": {"a.yaml.gz": compress("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: shop}\n")},
    });
    let list = "---\n---\napiVersion: v1\nkind: ConfigMapList\nitems:\n- metadata: {name: c}\n- {apiVersion: v1, kind: ConfigMap, metadata: {name: d}}\n";
    let output = apply(json!({}), &[second_config_map, config_map_with(list)]).unwrap();
    expect![[r#"
        desired ConfigMap c: kubernetes {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"c"}}
        desired ConfigMap d: kubernetes {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"d"}}
        desired ConfigMap shop/a: kubernetes {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"shop"}}
        desired ConfigMap b: kubernetes {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"b"}}
        desired set: termination-policy at .spec.terminationPolicy
    "#]]
    .assert_eq(&output.to_string());
}

#[test]
fn values_have_the_meaning_of_kubectl() {
    let yaml = "{apiVersion: shop.example/v1, kind: Key, metadata: {name: a}, mode: 1, mode: 0400}";
    let output = apply(json!({}), &[config_map_with(yaml)]).unwrap();
    assert!(output.to_string().contains(r#""mode":256"#), "{output}");
}

#[test]
fn an_object_that_is_not_a_list_keeps_its_items() {
    let yaml = r"
{apiVersion: shop.example/v1, kind: Cart, items: [apple], metadata: {name: a}}
---
{apiVersion: shop.example/v1, kind: WishList, items: {pear: 1}, metadata: {name: b}}
";
    let output = apply(json!({}), &[config_map_with(yaml)])
        .unwrap()
        .to_string();
    assert!(output.contains(r#""items":["apple"]"#), "{output}");
    assert!(output.contains(r#""items":{"pear":1}"#), "{output}");
}

#[test]
fn a_workload_depends_on_the_objects_that_its_pods_use() {
    check_order(
        r"
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {spec: {
  serviceAccountName: web, imagePullSecrets: [{name: pull}],
  volumes: [{configMap: {name: settings}}, {secret: {secretName: password}}, {projected: {sources: [{secret: {name: token}}]}}, {persistentVolumeClaim: {claimName: data}}],
  initContainers: [{envFrom: [{configMapRef: {name: environment}}]}],
  containers: [{env: [{valueFrom: {secretKeyRef: {name: key}}}, {valueFrom: {configMapKeyRef: {name: elsewhere}}}]}]}}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: web}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: environment}}
---
{apiVersion: v1, kind: Secret, metadata: {name: pull}}
---
{apiVersion: v1, kind: Secret, metadata: {name: password}}
---
{apiVersion: v1, kind: Secret, metadata: {name: token}}
---
{apiVersion: v1, kind: Secret, metadata: {name: key, namespace: apps}}
---
{apiVersion: v1, kind: Secret, metadata: {name: settings, namespace: other}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}
",
        json!({}),
        expect![[r#"
            Deployment.apps web <- ServiceAccount web, ConfigMap settings, ConfigMap environment, Secret pull, Secret password, Secret token, Secret apps/key
            ServiceAccount web
            ConfigMap settings
            ConfigMap environment
            Secret pull
            Secret password
            Secret token
            Secret apps/key
            Secret other/settings
            PersistentVolumeClaim data
        "#]],
    );
}

#[test]
fn services_that_the_api_server_calls_come_first() {
    check_order(
        r"
{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1.m}, spec: {service: {namespace: apps, name: m}}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: w}, webhooks: [{clientConfig: {service: {namespace: apps, name: m}}}]}
---
{apiVersion: v1, kind: Service, metadata: {name: m}, spec: {selector: {app: m}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: m}, spec: {template: {metadata: {labels: {app: m, tier: x}}, spec: {}}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: other}, spec: {template: {metadata: {labels: {tier: x}}, spec: {}}}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: b}, roleRef: {kind: ClusterRole, name: r}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: r}}
",
        json!({}),
        expect![[r#"
            APIService.apiregistration.k8s.io v1.m <- Service m, StatefulSet.apps m
            ValidatingWebhookConfiguration.admissionregistration.k8s.io w <- Service m, StatefulSet.apps m
            Service m
            StatefulSet.apps m
            StatefulSet.apps other
            RoleBinding.rbac.authorization.k8s.io b <- ClusterRole.rbac.authorization.k8s.io r
            ClusterRole.rbac.authorization.k8s.io r
        "#]],
    );
}

#[test]
fn long_names_give_distinct_entry_names_that_fit() {
    let entry_name = |name: &str| {
        let object = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});
        let output = apply(json!({}), &[config_map_with(&object.to_string())]).unwrap();
        output.desired.unwrap().entries.remove(0).name
    };
    let fitting = "a".repeat(246);
    assert_eq!(entry_name(&fitting), format!("ConfigMap {fitting}"));
    let long = entry_name(&"a".repeat(253));
    assert_eq!(long.len(), 256);
    assert_ne!(long, entry_name(&"a".repeat(252)));
    // The names of some kinds, such as roles, may have multi-byte characters.
    assert_eq!(entry_name(&"é".repeat(200)).len(), 255);
}

#[test]
fn an_application_with_a_long_name_reports_the_label_that_it_selects() {
    let mut object = application(json!({"revision": "1", "configMaps": 1}));
    object["metadata"]["name"] = json!("a".repeat(253));
    let found = RequestResult::answered(
        MANIFESTS,
        RequestSink::Kubernetes,
        std::iter::empty::<Value>(),
    );
    let input = Input::builder().object(object).result(found).build();
    let label = format!("/application={}-8e8f6581e0ff9e30", "a".repeat(46));
    let output = HANDLERS.call("root", &input).unwrap().to_string();
    assert!(output.contains(&label), "{output}");
    let message = HANDLERS.call("apply", &input).unwrap_err().message;
    assert!(message.ends_with(&label), "{message}");
}

const OPERATOR: &str = r"
{apiVersion: v1, kind: Namespace, metadata: {name: space, namespace: space}}
---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: definition}, spec: {group: s.example, names: {kind: Bucket}}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: role, namespace: space}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: binding}, roleRef: {kind: ClusterRole, name: role}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: operator}, spec: {template: {metadata: {labels: {app: operator}}, spec: {}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: service}, spec: {selector: {app: operator}}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: webhook}, webhooks: [{clientConfig: {service: {namespace: apps, name: service}}}]}
---
{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {volumes: [{persistentVolumeClaim: {claimName: claim}}]}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: claim}}
---
{apiVersion: s.example/v1, kind: Bucket, metadata: {name: bucket}}
";

/// Returns the groups of the `terminate` order.
fn deletion_groups(yaml: &str, spec: Value) -> Vec<Vec<String>> {
    let output = apply(spec, &[config_map_with(yaml)]).unwrap();
    let orders = output.desired.unwrap().orders;
    orders.map(|orders| orders.terminate).unwrap_or_default()
}

fn check_deletion(spec: Value, expected: Expect) {
    let mut groups = Vec::new();
    for group in deletion_groups(OPERATOR, spec) {
        let names = group
            .iter()
            .filter_map(|name| name.rsplit([' ', '/']).next());
        groups.push(Vec::from_iter(names).join(" "));
    }
    expected.assert_eq(&groups.join(" | "));
}

#[test]
fn an_operator_is_deleted_after_its_objects_and_before_its_permissions() {
    check_deletion(
        json!({}),
        expect![
            "bucket | definition | webhook web | operator service | binding claim | role | space"
        ],
    );
}

#[test]
fn the_dependents_of_a_custom_object_are_deleted_before_it() {
    let rule = json!({"match": {"kind": "PersistentVolumeClaim"}, "dependsOn": [{"kind": "Bucket", "name": "bucket"}]});
    check_deletion(
        json!({"rules": [rule]}),
        expect![
            "web | claim | bucket | definition | webhook | operator service | binding | role | space"
        ],
    );
}

#[test]
fn a_cycle_gives_no_order_of_deletion() {
    let rule = json!({"match": {"kind": "ClusterRole"}, "dependsOn": [{"kind": "RoleBinding", "name": "binding"}]});
    assert!(deletion_groups(OPERATOR, json!({"rules": [rule]})).is_empty());
}

#[test]
fn large_groups_of_a_deletion_are_not_adjacent() {
    let mut yaml = String::new();
    for (version, kind) in [("v1", "Pod"), ("rbac.authorization.k8s.io/v1", "Role")] {
        for number in 0..400 {
            let object = json!({"apiVersion": version, "kind": kind, "metadata": {"name": format!("n{number}")}, "spec": {}});
            writeln!(yaml, "---\n{object}").unwrap();
        }
    }
    let groups = deletion_groups(&yaml, json!({}));
    assert_eq!(Vec::from_iter(groups.iter().map(Vec::len)), [400, 1, 399]);
}

const CALLS: &str = r"
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {template: {metadata: {labels: {app: web}}, spec: {containers: [
  {env: [{name: CART_ADDR, value: 'cart:80'}, {name: SELF_ADDR, value: web}, {name: WORLD_ADDR, value: api.example.com}, {name: OTHER, value: nothing}]}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, type: LoadBalancer}}
---
{apiVersion: v1, kind: Service, metadata: {name: cart}, spec: {selector: {app: cart}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: cart}, spec: {template: {metadata: {labels: {app: cart}}, spec: {containers: [
  {env: [{name: STORE_ADDR, value: 'redis:6379'}]}]}}}}
";

#[test]
fn a_workload_depends_on_the_services_that_its_variables_address() {
    check_order(
        CALLS,
        json!({"addresses": {"variables": ["*_ADDR"], "external": ["redis"]}}),
        expect![[r#"
            Deployment.apps web <- Service cart, Deployment.apps cart
            Service web
            Service cart
            Deployment.apps cart
        "#]],
    );
}

#[test]
fn an_address_of_an_undefined_service_is_an_error() {
    check_error(
        json!({"addresses": {"variables": ["*_ADDR"]}}),
        &[config_map_with(CALLS)],
        expect![[
            r#"Deployment.apps cart: STORE_ADDR has the address of the Service apps/redis, which the manifests lack; add it, or list "redis" in `addresses.external`"#
        ]],
    );
}

#[test]
fn rules_set_the_options_of_objects() {
    let yaml = "{apiVersion: v1, kind: Secret, metadata: {name: a}}\n---\n{apiVersion: apps/v1, kind: Deployment, metadata: {name: b}}\n---\n{apiVersion: v1, kind: Secret, metadata: {name: c}}\n";
    let rules = json!([
        {"match": {"kind": "Secret"}, "onDelete": "Retain", "onExisting": "Adopt"},
        {"match": {"kind": "Secret", "name": "c"}, "onDelete": "WithOwner", "onImmutable": "Recreate", "dependsOn": [{"kind": "Secret", "name": "a"}]},
        {"match": {"group": "apps", "kind": "Deployment"}, "readyWhen": "object.status.replicas == 1", "failedWhen": "false",
            "timeoutSeconds": 60, "onConflict": "Force", "ignoredPaths": [".spec.replicas"]},
    ]);
    let output = apply(json!({"rules": rules}), &[config_map_with(yaml)]).unwrap();
    expect![[r#"
        desired Secret a: kubernetes {"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}, on-existing adopt, on-delete retain
        desired Deployment.apps b: kubernetes {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"b"}}, ready-when object.status.replicas == 1, failed-when false, timeout 60000 ms, on-conflict force, ignores .spec.replicas
        desired Secret c: kubernetes {"apiVersion":"v1","kind":"Secret","metadata":{"name":"c"}}, depends-on Secret a, on-existing adopt, on-immutable recreate, on-delete with-owner
        desired set: termination-policy at .spec.terminationPolicy
    "#]].assert_eq(&output.to_string());
}

#[test]
fn errors_include_their_location() {
    let manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}";
    let check = |yaml: &str, expected| check_error(json!({}), &[config_map_with(yaml)], expected);
    check("", expect!["the manifests have no objects"]);
    check(
        "a: [",
        expect![
            "ConfigMap apps/one, all.yaml: line 1, column 4: invalid YAML: unclosed bracket '['"
        ],
    );
    check(
        "just a text",
        expect!["ConfigMap apps/one, all.yaml, document 1: the document is not an object"],
    );
    check(
        "kind: A",
        expect!["ConfigMap apps/one, all.yaml, document 1: the object has no apiVersion"],
    );
    check(
        "{apiVersion: v1, kind: ConfigMap}",
        expect!["ConfigMap apps/one, all.yaml, document 1: the object has no metadata.name"],
    );
    check(
        &format!("{manifest}\n---\n{manifest}"),
        expect![
            "ConfigMap a is defined twice: in ConfigMap apps/one, all.yaml, document 1 and in ConfigMap apps/one, all.yaml, document 2; remove one definition"
        ],
    );
    let rule = json!({"rules": [{"match": {"kind": "ConfigMap", "name": "b"}}]});
    check_error(
        rule,
        &[config_map_with(manifest)],
        expect!["rules[0].match matches none of the objects; correct or remove it"],
    );
    let rule = json!({"rules": [{"match": {"kind": "ConfigMap"}, "dependsOn": [{"kind": "Secret", "name": "b"}]}]});
    check_error(
        rule,
        &[config_map_with(manifest)],
        expect!["rules[0].dependsOn[0] matches none of the objects; correct or remove it"],
    );
    check_error(
        json!({"configMaps": 2}),
        &[config_map_with(manifest)],
        expect![[r#"retry: revision "1" has 1 of 2 ConfigMaps; create the others"#]],
    );
    check_error(
        json!({"configMaps": 1}),
        &[config_map_with(manifest), config_map_with(manifest)],
        expect![[
            r#"revision "1" has 2 ConfigMaps, but spec.configMaps is 1; correct spec.configMaps, or delete the extra ConfigMaps"#
        ]],
    );
    let broken = json!({"metadata": {"namespace": "apps", "name": "one"}, "binaryData": {"a.gz": STANDARD.encode([0x1f, 0x8b, 0])}});
    check_error(
        json!({}),
        &[broken],
        expect!["ConfigMap apps/one, a.gz: invalid gzip: unexpected end of file"],
    );
}

#[test]
fn parameters_provide_the_objects_for_any_owner() {
    let check = |manifests: Value, expected: Expect| {
        let input = Input::builder()
            .object(json!({"metadata": {"namespace": "apps", "name": "any"}}))
            .parameters(json!({"manifests": manifests}));
        let output = HANDLERS.call("parameters", &input.build()).unwrap();
        expected.assert_eq(&output.to_string());
    };
    check(
        json!([{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}}]),
        expect![[r#"
            desired Secret a: kubernetes {"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}
        "#]],
    );
    check(
        json!("{apiVersion: v1, kind: Secret, metadata: {name: a}}"),
        expect![[r#"
            desired Secret a: kubernetes {"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}
        "#]],
    );
}

#[test]
fn dependencies_are_derived_for_a_real_application() {
    let file = configurator_tiers::data("online-boutique.yaml");
    let config_map = config_map_with(&fs::read_to_string(file).unwrap());
    let variables = json!(["*_ADDR"]);
    check_error(
        json!({"addresses": {"variables": variables}}),
        std::slice::from_ref(&config_map),
        expect![[
            r#"Deployment.apps frontend: SHOPPING_ASSISTANT_SERVICE_ADDR has the address of the Service apps/shoppingassistantservice, which the manifests lack; add it, or list "shoppingassistantservice" in `addresses.external`"#
        ]],
    );
    let spec =
        json!({"addresses": {"variables": variables, "external": ["shoppingassistantservice"]}});
    let output = apply(spec, &[config_map]).unwrap();
    let is_deployment = |line: &&str| line.starts_with("Deployment");
    let order: String = order(&output)
        .lines()
        .filter(is_deployment)
        .map(|line| format!("{line}\n"))
        .collect();
    expect![[r#"
        Deployment.apps frontend <- ServiceAccount frontend, Deployment.apps adservice, Service adservice, Deployment.apps currencyservice, Service currencyservice, Deployment.apps cartservice, Service cartservice, Deployment.apps recommendationservice, Service recommendationservice, Deployment.apps checkoutservice, Service checkoutservice, Deployment.apps shippingservice, Service shippingservice, Deployment.apps productcatalogservice, Service productcatalogservice
        Deployment.apps adservice <- ServiceAccount adservice
        Deployment.apps currencyservice <- ServiceAccount currencyservice
        Deployment.apps cartservice <- ServiceAccount cartservice, Deployment.apps redis-cart, Service redis-cart
        Deployment.apps redis-cart
        Deployment.apps loadgenerator <- Deployment.apps frontend, Service frontend, ServiceAccount loadgenerator
        Deployment.apps recommendationservice <- ServiceAccount recommendationservice, Deployment.apps productcatalogservice, Service productcatalogservice
        Deployment.apps checkoutservice <- Deployment.apps currencyservice, Service currencyservice, Deployment.apps cartservice, Service cartservice, ServiceAccount checkoutservice, Deployment.apps emailservice, Service emailservice, Deployment.apps paymentservice, Service paymentservice, Deployment.apps shippingservice, Service shippingservice, Deployment.apps productcatalogservice, Service productcatalogservice
        Deployment.apps emailservice <- ServiceAccount emailservice
        Deployment.apps paymentservice <- ServiceAccount paymentservice
        Deployment.apps shippingservice <- ServiceAccount shippingservice
        Deployment.apps productcatalogservice <- ServiceAccount productcatalogservice
    "#]].assert_eq(&order);
}

#[test]
fn real_manifests_of_many_kinds_are_read() {
    let folder = configurator_tiers::data("kube-prometheus/manifests");
    let mut files = Map::new();
    for folder in [folder.join("setup"), folder] {
        for file in fs::read_dir(folder).unwrap() {
            let path = file.unwrap().path();
            if path.is_file() {
                let name = path.file_name().unwrap().to_string_lossy().into_owned();
                files.insert(name, json!(fs::read_to_string(path).unwrap()));
            }
        }
    }
    let config_map = json!({"metadata": {"namespace": "apps", "name": "all"}, "data": files});
    let output = apply(json!({}), &[config_map]).unwrap();
    let entries = &output.desired.as_ref().unwrap().entries;
    let edges: usize = entries.iter().map(|entry| entry.depends_on.len()).sum();
    expect!["131 objects, 56 dependencies"]
        .assert_eq(&format!("{} objects, {edges} dependencies", entries.len()));
}
