use super::*;

fn expanded(kind: &str, fields: Value) -> (Value, Result<(), String>) {
    let mut spec =
        json!({"watch": {"apiVersion": "v1", "kind": kind}, "module": {"file": "a.wasm"}});
    let Value::Object(fields) = fields else {
        panic!("not an object")
    };
    spec.as_object_mut().unwrap().extend(fields);
    let mut manifest = json!({"spec": spec});
    let result = expand(&mut manifest);
    (manifest["spec"].take(), result)
}

#[test]
fn the_short_form_has_the_safe_defaults() {
    let (spec, result) = expanded(
        "Service",
        json!({
            "manages": [{"apiVersion": "networking.k8s.io/v1", "kind": "Ingress"}],
            "reads": [{"apiVersion": "v1", "kind": "Secret", "names": ["team"]}],
            "endpoints": [{"name": "dns"}],
            "module": {"python": "pass"},
        }),
    );
    assert_eq!(result, Ok(()));
    assert_eq!(
        spec,
        json!({
            "watch": {"apiVersion": "v1", "kind": "Service"},
            "chain": {"phases": [{"name": "reconcile"}]},
            "sets": {},
            "cache": {"reads": true, "dependencies": true},
            "deletion": {"by": "Finalizer", "sets": "Keep"},
            "endpoints": [{"name": "dns"}],
            "capabilities": {"kubernetes": [
                {"apiGroups": ["networking.k8s.io"], "resources": ["ingresses"], "namespaces": ["SameAsObject"], "verbs": ["apply", "delete", "get", "list", "watch"]},
                {"apiGroups": [""], "resources": ["secrets"], "namespaces": ["SameAsObject"], "names": ["team"], "verbs": ["get"]},
            ]},
            "module": {"source": {"language": "python", "inline": "pass"}},
        })
    );
}

#[test]
fn an_explicit_field_wins() {
    let rule = |namespaces: Value| json!({"apiGroups": [""], "resources": ["pods"], "verbs": ["patch"], "namespaces": namespaces});
    let (spec, _) = expanded(
        "Service",
        json!({
            "reads": [],
            "machine": {},
            "cache": {"reads": false},
            "deletion": {"sets": "Block"},
            "endpoints": [{"idempotencyKeys": "Honored"}],
            "capabilities": {"kubernetes": [rule(json!(["a"])), rule(Value::Null)]},
        }),
    );
    assert_eq!(spec.get("chain"), None);
    assert_eq!(spec["cache"], json!({"reads": false, "dependencies": true}));
    assert_eq!(
        spec["deletion"],
        json!({"by": "Finalizer", "sets": "Block"})
    );
    assert_eq!(spec["endpoints"][0]["idempotencyKeys"], "Honored");
    assert_eq!(
        spec["capabilities"]["kubernetes"],
        json!([rule(json!(["a"])), rule(json!(["SameAsObject"]))])
    );
}

#[test]
fn the_long_form_stays_as_it_is() {
    let (short, _) = expanded(
        "Service",
        json!({"manages": [{"apiVersion": "v1", "kind": "Secret"}]}),
    );
    let bare =
        json!({"watch": {}, "module": {}, "endpoints": [{}], "capabilities": {"kubernetes": [{}]}});
    for spec in [short, bare] {
        assert_eq!(expanded("", spec.clone()), (spec, Ok(())));
    }
}

#[test]
fn pods_get_neither_a_set_nor_a_finalizer() {
    let (spec, _) = expanded("Pod", json!({"reads": []}));
    assert_eq!((spec.get("sets"), spec.get("deletion")), (None, None));
}

#[test]
fn a_cluster_scoped_kind_needs_names_or_a_wildcard() {
    let namespaces = |watched: &str, kind: Value| {
        let (mut spec, result) = expanded(watched, json!({"reads": [kind]}));
        result.map(|()| spec["capabilities"]["kubernetes"][0]["namespaces"].take())
    };
    let node = json!({"apiVersion": "v1", "kind": "Node"});
    let error = namespaces("Service", node.clone()).unwrap_err();
    assert!(
        error.starts_with("spec.reads[0]: a Node has no namespace"),
        "{error}"
    );
    for (field, item) in [("names", "a"), ("names", "*"), ("namespaces", "*")] {
        let mut node = node.clone();
        node[field] = json!([item]);
        assert_eq!(namespaces("Service", node), Ok(json!(["*"])));
    }
    let secret = json!({"apiVersion": "v1", "kind": "Secret"});
    assert_eq!(
        namespaces("Namespace", secret.clone()),
        Ok(json!(["SameAsObject"]))
    );
    assert!(
        namespaces("Node", secret)
            .unwrap_err()
            .contains("list `namespaces`")
    );
}

#[test]
fn a_mistake_grants_nothing_and_keeps_the_defaults() {
    let (spec, result) = expanded("Service", json!({"manages": [{"kind": "Secret"}]}));
    assert_eq!(
        result,
        Err("spec.manages[0]: missing field `apiVersion`".to_owned())
    );
    assert_eq!(spec["capabilities"]["kubernetes"], json!([]));
    assert_eq!(spec["deletion"]["sets"], "Keep");
    let (_, result) = expanded(
        "Service",
        json!({"module": {"python": "a", "javascript": "b"}}),
    );
    assert!(result.unwrap_err().starts_with("spec.module.javascript: "));
}
