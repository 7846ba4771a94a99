//! Tests of the key layout and of transaction plans.

use expect_test::{Expect, expect};
use proptest::prelude::*;

use super::*;

fn pod(verb: ConfigVerb, uid: Option<&str>, value: Option<&str>) -> ConfigOperation {
    ConfigOperation::Resource(ConfigResource {
        config_type: ConfigType::Pod,
        verb,
        name: "a".into(),
        uid: uid.map(Into::into),
        namespace: Some("shop".into()),
        workload_kind: None,
        value: value.map(Into::into),
    })
}

fn conf(verb: ConfigVerb, key: &str, value: Option<&str>) -> ConfigOperation {
    ConfigOperation::AppConf(ConfigAppConf {
        verb,
        pod_name: "a".into(),
        namespace: None,
        key: key.into(),
        value: value.map(Into::into),
    })
}

fn two_layers(verb: ConfigVerb, third: &str, value: Option<&str>) -> ConfigOperation {
    ConfigOperation::TwoLayers(ConfigTwoLayers {
        verb,
        second_path: "shop/web".into(),
        third_path: third.into(),
        value: value.map(Into::into),
    })
}

/// Runs the operations as one transaction on `store`, as a real store would.
fn run(store: &mut BTreeMap<String, String>, operations: &[ConfigOperation]) -> String {
    let visible = visible(store, &reads(operations, "shop").unwrap());
    match plan(operations, "shop", &visible) {
        Ok(plan) => {
            for write in &plan.writes {
                match write {
                    Write::Put(key, value) => {
                        store.insert(key.clone(), value.clone());
                    }
                    Write::Delete(key) => {
                        store.remove(key);
                    }
                    Write::DeletePrefix(prefix) => store.retain(|key, _| !key.starts_with(prefix)),
                }
            }
            let responses: Vec<_> = plan.responses.iter().map(Document::as_str).collect();
            format!("{} [{} writes]", responses.join(" "), plan.writes.len())
        }
        Err(fault) => fault.to_string(),
    }
}

fn visible(store: &BTreeMap<String, String>, reads: &[Read]) -> BTreeMap<String, String> {
    store
        .iter()
        .filter(|(key, _)| {
            reads.iter().any(|read| match read {
                Read::Key(requested) => *key == requested,
                Read::First { prefix, limit } => store
                    .range(prefix.clone()..)
                    .take(*limit)
                    .any(|(first, _)| first == *key && key.starts_with(prefix)),
            })
        })
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

#[track_caller]
fn check(transactions: &[&[ConfigOperation]], expected: Expect) {
    let mut store = BTreeMap::new();
    let mut text = String::new();
    for operations in transactions {
        text += &format!("> {}\n", run(&mut store, operations));
    }
    for (key, value) in &store {
        text += &format!("{key} = {value}\n");
    }
    expected.assert_eq(&text);
}

use ConfigVerb::{Create, Delete, Get, Update};

#[test]
fn keys_are_encoded_by_segment() {
    let workload = ConfigOperation::Resource(ConfigResource {
        config_type: ConfigType::Workload,
        verb: Get,
        name: "a/b %".into(),
        uid: None,
        namespace: Some("日".into()),
        workload_kind: Some("Deployment".into()),
        value: None,
    });
    assert_eq!(
        key_of(&workload, "").unwrap(),
        "resources/workload/%E6%97%A5/Deployment/a%2Fb%20%25"
    );
    let nameless = ConfigOperation::Basic(ConfigBasic {
        verb: Get,
        key: String::new(),
        value: None,
    });
    assert_eq!(
        key_of(&nameless, "").unwrap_err().to_string(),
        "a config request for a basic key needs key"
    );
    let without_namespace = conf(Get, "k", None);
    assert_eq!(
        key_of(&without_namespace, "").unwrap_err().to_string(),
        "a config request for a pod app-conf needs namespace"
    );
    let long = ConfigOperation::Basic(ConfigBasic {
        verb: Get,
        key: "x".repeat(2000),
        value: None,
    });
    assert!(matches!(
        key_of(&long, ""),
        Err(KeyError::TooLong { size: 2006, .. })
    ));
}

#[test]
fn create_keeps_an_existing_value_and_update_replaces_it() {
    check(
        &[
            &[pod(Create, Some("u1"), Some("x"))],
            &[pod(Create, Some("u1"), Some("y"))],
            &[pod(Update, None, Some("z"))],
            &[pod(Update, Some("u1"), Some("z"))],
            &[pod(Get, Some("u1"), None)],
        ],
        expect![[r#"
            > {"key":"resources/pod/shop/a","uid":"u1","value":"x"} [1 writes]
            > {"key":"resources/pod/shop/a","uid":"u1","value":"x"} [0 writes]
            > {"key":"resources/pod/shop/a","uid":"u1","value":"z"} [1 writes]
            > {"key":"resources/pod/shop/a","uid":"u1","value":"z"} [0 writes]
            > {"key":"resources/pod/shop/a","uid":"u1","value":"z"} [0 writes]
            resources/pod/shop/a = {"uid":"u1","value":"z"}
        "#]],
    );
}

#[test]
fn a_new_uid_replaces_the_old_entry_and_its_app_conf() {
    check(
        &[
            &[
                pod(Update, Some("u1"), Some("x")),
                conf(Update, "k1", Some("1")),
                conf(Update, "k2", Some("2")),
            ],
            &[pod(Get, Some("u2"), None)],
            &[pod(Delete, Some("u2"), None)],
            &[
                conf(Update, "k1", Some("1b")),
                pod(Update, Some("u2"), Some("y")),
                conf(Update, "k3", Some("3")),
            ],
        ],
        expect![[r#"
            > {"key":"resources/pod/shop/a","uid":"u1","value":"x"} {"key":"appconf/shop/a/k1","value":"1"} {"key":"appconf/shop/a/k2","value":"2"} [3 writes]
            > ResourceNotFound: the config store has no resources/pod/shop/a
            > {"key":"resources/pod/shop/a"} [0 writes]
            > {"key":"appconf/shop/a/k1","value":"1b"} {"key":"resources/pod/shop/a","uid":"u2","value":"y"} {"key":"appconf/shop/a/k3","value":"3"} [3 writes]
            appconf/shop/a/k3 = 3
            resources/pod/shop/a = {"uid":"u2","value":"y"}
        "#]],
    );
}

#[test]
fn an_implicit_pod_entry_is_deleted_with_its_last_app_conf_key() {
    check(
        &[
            &[conf(Create, "k1", Some("1")), conf(Create, "k2", Some("2"))],
            &[pod(Get, None, None)],
            &[conf(Delete, "k1", None)],
            &[conf(Delete, "k2", None)],
            &[conf(Delete, "k2", None)],
        ],
        expect![[r#"
            > {"key":"appconf/shop/a/k1","value":"1"} {"key":"appconf/shop/a/k2","value":"2"} [3 writes]
            > ResourceNotFound: the config store has no resources/pod/shop/a
            > {"key":"appconf/shop/a/k1"} [1 writes]
            > {"key":"appconf/shop/a/k2"} [2 writes]
            > {"key":"appconf/shop/a/k2"} [0 writes]
        "#]],
    );
}

#[test]
fn deleting_a_pod_deletes_its_app_conf() {
    check(
        &[
            &[
                pod(Update, Some("u1"), Some("x")),
                conf(Update, "k", Some("1")),
            ],
            &[pod(Delete, Some("u1"), None)],
        ],
        expect![[r#"
            > {"key":"resources/pod/shop/a","uid":"u1","value":"x"} {"key":"appconf/shop/a/k","value":"1"} [2 writes]
            > {"key":"resources/pod/shop/a"} [2 writes]
        "#]],
    );
}

#[test]
fn the_index_is_created_with_the_first_leaf_and_deleted_with_the_last() {
    check(
        &[
            &[two_layers(Create, "a", Some("1"))],
            &[
                two_layers(Create, "b", Some("2")),
                two_layers(Delete, "a", None),
            ],
            &[
                two_layers(Delete, "b", None),
                two_layers(Create, "c", Some("3")),
            ],
            &[two_layers(Get, "c", None)],
            &[two_layers(Delete, "c", None)],
        ],
        expect![[r#"
            > {"key":"two/shop%2Fweb/a","value":"1"} [2 writes]
            > {"key":"two/shop%2Fweb/b","value":"2"} {"key":"two/shop%2Fweb/a"} [2 writes]
            > {"key":"two/shop%2Fweb/b"} {"key":"two/shop%2Fweb/c","value":"3"} [3 writes]
            > {"key":"two/shop%2Fweb/c","value":"3"} [0 writes]
            > {"key":"two/shop%2Fweb/c"} [2 writes]
        "#]],
    );
}

#[test]
fn a_write_without_a_value_writes_nothing() {
    check(
        &[&[conf(Create, "k", Some("1")), pod(Update, None, None)]],
        expect![[r#"
            > ResourceGeneric: writing resources/pod/shop/a needs a value
        "#]],
    );
}

fn any_operation() -> impl Strategy<Value = ConfigOperation> {
    let verb = prop::sample::select(vec![Get, Create, Update, Delete]);
    let uid = prop::option::of(prop::sample::select(vec!["u1", "u2"]));
    let name = prop::sample::select(vec!["k1", "k2"]);
    let value = prop::sample::select(vec!["x", "y"]);
    (0..3, verb, uid, name, value).prop_map(|(kind, verb, uid, name, value)| match kind {
        0 => pod(verb, uid, Some(value)),
        1 => conf(verb, name, Some(value)),
        _ => two_layers(verb, name, Some(value)),
    })
}

#[test]
fn keys_outside_the_layout_name_no_leaf() {
    for key in [
        "",
        "basic",
        "basic/a/b",
        "two/a",
        "resources/pod/a",
        "resources/node/a/b",
        "resources/secret/a",
        "appconf/a/b",
        "sets/a",
        "basic/%FF",
    ] {
        assert_eq!(operation_at(key, ConfigVerb::Get, None), None, "{key}");
    }
}

proptest! {
    #[test]
    fn layers_always_match_their_leaves(
        transactions in prop::collection::vec(prop::collection::vec(any_operation(), 1..6), 1..12)
    ) {
        let mut store = BTreeMap::new();
        for operations in &transactions {
            run(&mut store, operations);
            let has_prefix = |prefix: &str| store.keys().any(|key| key.starts_with(prefix));
            prop_assert_eq!(has_prefix("two/shop%2Fweb/"), store.contains_key("two/shop%2Fweb"));
            if has_prefix("appconf/shop/a/") {
                prop_assert!(store.contains_key("resources/pod/shop/a"));
            }
        }
    }

    #[test]
    fn operation_at_is_the_inverse_of_key_of(operation in any_operation()) {
        let key = key_of(&operation, "shop").unwrap();
        let found = operation_at(&key, ConfigVerb::Get, None).unwrap();
        prop_assert_eq!(key_of(&found, "").unwrap(), key);
    }

    #[test]
    fn a_mutating_operation_writes_nothing_the_second_time(
        operations in prop::collection::vec(any_operation(), 1..2)
    ) {
        prop_assume!(operations[0].is_mutating());
        let mut store = BTreeMap::new();
        run(&mut store, &operations);
        let before = store.clone();
        let again = run(&mut store, &operations);
        prop_assert_eq!(&store, &before);
        prop_assert!(again.ends_with("[0 writes]"), "{}", again);
    }
}
