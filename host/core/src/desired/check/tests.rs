use expect_test::{Expect, expect};
use serde_json::json;

use super::*;
use crate::desired::{ConfigContent, SecretContent};
use crate::document::Document;
use crate::graph::deletion::TerminationPolicy;
use crate::graph::entry::Orders;
use crate::request::{
    ConfigBasic, ConfigOperation, ConfigVerb, Operation, Readiness, Request, SecretRequest,
    SecretVerb,
};

const OWNER: Owner<'_> = Owner {
    group: "apps.example.org",
    kind: "Shop",
    namespace: "team-a",
    name: "web",
};

fn is_namespaced(group: &str, kind: &str) -> Option<bool> {
    match (group, kind) {
        ("", "ConfigMap" | "Pod" | "Secret") | ("apps", "Deployment") => Some(true),
        ("", "Namespace") | ("apiextensions.k8s.io", "CustomResourceDefinition") => Some(false),
        _ => None,
    }
}

fn object(name: &str, object: Value) -> DesiredEntry {
    DesiredEntry::new(name, Content::Kubernetes(Document::of(&object).unwrap()))
}

fn config_map(name: &str) -> DesiredEntry {
    object(
        name,
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}),
    )
}

fn after(names: &[&str], entry: DesiredEntry) -> DesiredEntry {
    DesiredEntry {
        depends_on: names.iter().map(|name| (*name).to_owned()).collect(),
        ..entry
    }
}

fn set(entries: impl Into<Vec<DesiredEntry>>) -> DesiredSet {
    DesiredSet {
        entries: entries.into(),
        ..DesiredSet::default()
    }
}

fn check_for_owner(owner: Owner<'_>, set: DesiredSet, expected: Expect) {
    let rules = SetRules {
        owner,
        partition: owner.namespace,
        taken_names: &["request"],
        is_namespaced: &is_namespaced,
    };
    let text = match set.check(rules) {
        Err(fault) => fault.to_string(),
        Ok(checked) => {
            let members = checked.graph.entries().iter();
            let members: Vec<String> = members.map(|entry| entry.key.to_string()).collect();
            members.join(", ")
        }
    };
    expected.assert_eq(&text);
}

#[track_caller]
fn check(set: DesiredSet, expected: Expect) {
    check_for_owner(OWNER, set, expected);
}

#[test]
fn members_of_every_store_are_identified() {
    let config = Content::Config(ConfigContent {
        write: ConfigOperation::Basic(ConfigBasic {
            verb: ConfigVerb::Update,
            key: "a/b".into(),
            value: Some("1".into()),
        }),
        partition: None,
    });
    let secret = |partition: Option<&str>| {
        Content::Secret(SecretContent {
            name: "db".into(),
            value: None,
            partition: partition.map(str::to_owned),
        })
    };
    check(
        set([
            config_map("a"),
            DesiredEntry::new("config", config),
            DesiredEntry::new("own", secret(None)),
            DesiredEntry::new("other", secret(Some("team-b"))),
        ]),
        expect![
            "ConfigMap team-a/a, config-store key team-a/basic/a%2Fb, secret-store secret team-a/db, secret-store secret team-b/db"
        ],
    );
}

#[test]
fn a_namespace_is_filled_in_for_namespaced_kinds() {
    let in_namespace = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "shop"}});
    check(
        set([object("a", in_namespace)]),
        expect!["ConfigMap shop/a"],
    );
    let namespace = |metadata: Value| {
        object(
            "n",
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}),
        )
    };
    check(
        set([namespace(json!({"name": "shop"}))]),
        expect!["Namespace shop"],
    );
    check(
        set([namespace(json!({"name": "shop", "namespace": "team-a"}))]),
        expect!["Namespace shop"],
    );
    let cluster = Owner {
        namespace: "",
        ..OWNER
    };
    check_for_owner(
        cluster,
        set([config_map("a")]),
        expect![[
            r#"ResourceGeneric: entry "a": ConfigMap is namespaced, and the owner has no namespace: set `metadata.namespace`"#
        ]],
    );
}

#[test]
fn a_kind_may_be_defined_by_the_set() {
    let definition = |scope: &str| {
        object(
            "definition",
            json!({
                "apiVersion": "apiextensions.k8s.io/v1",
                "kind": "CustomResourceDefinition",
                "metadata": {"name": "disks.example.org"},
                "spec": {"group": "example.org", "names": {"kind": "Disk"}, "scope": scope},
            }),
        )
    };
    let disk = || {
        object(
            "disk",
            json!({"apiVersion": "example.org/v1", "kind": "Disk", "metadata": {"name": "d"}}),
        )
    };
    check(
        set([disk(), definition("Namespaced")]),
        expect![
            "Disk.example.org team-a/d, CustomResourceDefinition.apiextensions.k8s.io disks.example.org"
        ],
    );
    check(
        set([disk(), definition("Cluster")]),
        expect![
            "Disk.example.org d, CustomResourceDefinition.apiextensions.k8s.io disks.example.org"
        ],
    );
    check(
        set([disk()]),
        expect![[
            r#"ResourceNotFound: entry "disk": neither the server nor the set has the kind Disk.example.org"#
        ]],
    );
}

#[test]
fn names_must_be_unique_and_not_empty() {
    check(
        set([config_map("a"), config_map("a")]),
        expect![[r#"ResourceGeneric: two entries or requests are named "a""#]],
    );
    check(
        set([config_map("request")]),
        expect![[r#"ResourceGeneric: two entries or requests are named "request""#]],
    );
    check(
        set([config_map("")]),
        expect![[r#"ResourceGeneric: the name "" of an entry must have 1 to 256 bytes"#]],
    );
    let other = DesiredEntry {
        name: "b".into(),
        ..config_map("a")
    };
    check(
        set([config_map("a"), other]),
        expect![[r#"ResourceGeneric: the entries "a" and "b" both describe ConfigMap team-a/a"#]],
    );
}

#[test]
fn dependencies_and_orders_are_checked() {
    check(
        set([after(&["b"], config_map("a"))]),
        expect![[r#"ResourceGeneric: "a" depends on "b", but no entry has that name"#]],
    );
    check(
        set([after(&["a"], config_map("a"))]),
        expect![[r#"ResourceGeneric: entries depend on one another in a cycle: "a" → "a""#]],
    );
    check(
        set([
            after(&["b"], config_map("a")),
            after(&["c"], config_map("b")),
            after(&["a"], config_map("c")),
        ]),
        expect![[
            r#"ResourceGeneric: entries depend on one another in a cycle: "a" → "b" → "c" → "a""#
        ]],
    );
    let ordered = DesiredSet {
        orders: Some(Orders {
            provision: vec![vec!["a".into()], vec!["x".into()]],
            ..Orders::default()
        }),
        ..set([config_map("a")])
    };
    check(
        ordered,
        expect![[
            r#"ResourceGeneric: the order `provision` names "x", but no entry has that name"#
        ]],
    );
}

#[test]
fn an_empty_set_requires_allow_empty() {
    check(
        set([]),
        expect![
            "ResourceGeneric: the set has no entries, which would delete all members; set `allow-empty` if you intend that"
        ],
    );
    let empty = DesiredSet {
        allow_empty: true,
        ..DesiredSet::default()
    };
    check(empty, expect![""]);
}

#[test]
fn objects_that_the_owner_depends_on_cannot_be_members() {
    let owner_object =
        json!({"apiVersion": "apps.example.org/v2", "kind": "Shop", "metadata": {"name": "web"}});
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "shops.apps.example.org"},
        "spec": {"group": "apps.example.org", "names": {"kind": "Shop"}, "scope": "Namespaced"},
    });
    check(
        set([
            object("own", owner_object),
            object("definition", definition),
        ]),
        expect![[r#"ResourceGeneric: entry "own": the set contains its own owner"#]],
    );
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "shops.apps.example.org"},
        "spec": {"group": "apps.example.org", "names": {"kind": "Shop"}, "scope": "Namespaced"},
    });
    check(
        set([object("definition", definition)]),
        expect![[
            r#"ResourceGeneric: entry "definition": the set contains the CustomResourceDefinition of its owner's kind"#
        ]],
    );
    let namespace =
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team-a"}});
    check(
        set([object("namespace", namespace)]),
        expect![[
            r#"ResourceGeneric: entry "namespace": the set contains the Namespace of its owner"#
        ]],
    );
    for kind in FORBIDDEN_OWNER_KINDS {
        let owner = Owner {
            group: "",
            kind,
            ..OWNER
        };
        let rules = SetRules {
            owner,
            partition: "",
            taken_names: &[],
            is_namespaced: &is_namespaced,
        };
        assert!(set([config_map("a")]).check(rules).is_err(), "{kind}");
    }
}

#[test]
fn the_definition_and_the_namespace_of_the_inventory_are_rejected() {
    let definition = json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "objectsets.configurator.dev"},
        "spec": {"group": "configurator.dev", "names": {"kind": "ObjectSet"}, "scope": "Namespaced"},
    });
    check(
        set([object("definition", definition)]),
        expect![[
            r#"ResourceGeneric: entry "definition": the set contains the CustomResourceDefinition of ObjectSets"#
        ]],
    );
    let default = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "default"}});
    let with_default = set([object("namespace", default)]);
    check(with_default.clone(), expect!["Namespace default"]);
    check_for_owner(
        Owner {
            namespace: "",
            ..OWNER
        },
        with_default,
        expect![[
            r#"ResourceGeneric: entry "namespace": the set contains the Namespace of its ObjectSet"#
        ]],
    );
}

#[test]
fn invalid_entries_are_rejected_before_any_write() {
    let list = json!({"apiVersion": "v1", "kind": "ConfigMapList", "items": []});
    check(
        set([config_map("a"), object("list", list)]),
        expect![[
            r#"ResourceGeneric: entry "list": ConfigMapList is a list of objects; create one entry per item"#
        ]],
    );
    check(
        set([object("text", json!("an object"))]),
        expect![[
            r#"ResourceGeneric: entry "text": the object needs `apiVersion`, a non-empty string"#
        ]],
    );
    let zero_timeout = DesiredEntry {
        timeout: Some(Duration::ZERO),
        ..config_map("a")
    };
    check(
        set([zero_timeout]),
        expect![[r#"ResourceGeneric: entry "a": the readiness timeout must be greater than zero"#]],
    );
    let invalid_path = DesiredEntry {
        ignored_paths: vec!["spec replicas".into()],
        ..config_map("a")
    };
    check(
        set([invalid_path]),
        expect![[
            r#"ResourceGeneric: entry "a": `ignored-paths`: "spec replicas" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 0)"#
        ]],
    );
    let invalid_partition = Content::Secret(SecretContent {
        name: "db".into(),
        value: None,
        partition: Some("Team/A".into()),
    });
    check(
        set([DesiredEntry::new("s", invalid_partition)]),
        expect![[
            r#"ResourceGeneric: entry "s": `partition` is not a valid namespace name: "Team/A""#
        ]],
    );
}

#[test]
fn termination_policies_and_pre_terminate_requests_are_validated() {
    let policy = |policy: Termination| DesiredSet {
        termination_policy: Some(policy),
        ..set([config_map("a")])
    };
    check(
        policy(Termination::Policy(TerminationPolicy::WipeOut)),
        expect!["ConfigMap team-a/a"],
    );
    check(
        policy(Termination::Path(".spec.policy".into())),
        expect!["ConfigMap team-a/a"],
    );
    check(
        policy(Termination::Path("policy".into())),
        expect![[
            r#"ResourceGeneric: `termination-policy`: "policy" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 0)"#
        ]],
    );
    let delete = |secret: &str| {
        Operation::Secret(SecretRequest {
            name: secret.into(),
            verb: SecretVerb::Delete,
            value: None,
            version: None,
            partition: None,
        })
    };
    let request = |name: &str, depends_on: &[&str]| Request {
        depends_on: depends_on.iter().map(|name| (*name).to_owned()).collect(),
        ..Request::new(name, delete("db"))
    };
    let with_pre_terminate = |requests: Vec<Request>| DesiredSet {
        pre_terminate: requests,
        ..set([config_map("a")])
    };
    check(
        with_pre_terminate(vec![request("x", &["y"]), request("y", &[])]),
        expect!["ConfigMap team-a/a"],
    );
    check(
        with_pre_terminate(vec![request("x", &["a"])]),
        expect![[
            r#"ResourceGeneric: `pre-terminate`: "x" depends on "a", but no entry has that name"#
        ]],
    );
    check(
        with_pre_terminate(vec![request("a", &[])]),
        expect![[r#"ResourceGeneric: two entries or requests are named "a""#]],
    );
    check(
        with_pre_terminate(vec![Request::new("x", delete(""))]),
        expect![[r#"ResourceGeneric: request "x": the output is invalid: `secret-name` is empty"#]],
    );
    let declarative = Request {
        is_declarative: true,
        ..request("x", &[])
    };
    check(
        with_pre_terminate(vec![declarative]),
        expect![[
            r#"ResourceGeneric: the request "x" of `pre-terminate` must not be declarative, and must not set `group-by`, `of`, `once` or `bootstrap-dep`"#
        ]],
    );
    let once = Request {
        once: true,
        ..request("x", &[])
    };
    check(
        with_pre_terminate(vec![once]),
        expect![[
            r#"ResourceGeneric: the request "x" of `pre-terminate` must not be declarative, and must not set `group-by`, `of`, `once` or `bootstrap-dep`"#
        ]],
    );
    let awaited = Request {
        ready_when: Some(Readiness::Exists),
        ..request("x", &[])
    };
    check(
        with_pre_terminate(vec![awaited]),
        expect![[
            r#"ResourceGeneric: the request "x" of `pre-terminate` has `ready-when`, but no object to check: it must read or write one Kubernetes object, and not delete it"#
        ]],
    );
}

#[test]
fn a_review_cannot_be_a_member() {
    let review = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "metadata": {"name": "x"}});
    check(
        set([object("who", review)]),
        expect![[
            r#"ResourceGeneric: entry "who": the server stores no review, so a set cannot contain one; send it as a request"#
        ]],
    );
}
