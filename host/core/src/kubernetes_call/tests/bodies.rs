//! Tests of the body of a call: its identity, patches, preconditions and generated names.

use super::*;

#[test]
fn a_body_names_the_object_of_its_request() {
    let mut cases = Vec::new();
    for verb in [
        KubernetesVerb::Create,
        KubernetesVerb::Replace,
        KubernetesVerb::Apply,
    ] {
        for text in [
            r#"{"metadata": {"name": "x", "namespace": "ns"}, "kind": "ConfigMap", "apiVersion": "v1"}"#,
            r#"{"metadata": {"name": "admin"}}"#,
            r#"{"metadata": {"name": "x", "namespace": "kube-system"}}"#,
            r#"{"metadata": {"namespace": ""}}"#,
            r#"{"metadata": {"name": 7}}"#,
            r#"{"metadata": {"generateName": "x"}}"#,
            r#"{"metadata": {"generateName": "y"}}"#,
            r#"{"kind": "Secret"}"#,
            r#"{"apiVersion": "v2"}"#,
            r#"{"apiVersion": null, "kind": null, "metadata": null}"#,
            r#"{"metadata": "x"}"#,
            r#"{"metadata": {"name": "x"}, "metadata": {"name": "admin"}}"#,
            r#"{"metadata": {"name": "x", "name": "admin"}}"#,
            r#"{"metadata": {"name": "x", "n\u0061me": "admin"}}"#,
            r#"{"metadata": {"name": "x"}, "Metadata": {"name": "admin"}}"#,
            r#"{"metadata": {"name": "x", "Name": "admin"}}"#,
            r#"{"\u212aind": "Secret"}"#,
            r#"{"<<": {"kind": "Secret"}}"#,
            "[]",
            "null",
        ] {
            cases.push((format!("{} {text}", verb.name()), body(verb, text)));
        }
    }
    check_table(
        cases,
        expect![[r#"
        create {"metadata": {"name": "x", "namespace": "ns"}, "kind": "ConfigMap", "apiVersion": "v1"}: POST /api/v1/namespaces/ns/configmaps?fieldManager=cfgr%2Fc {"metadata": {"name": "x", "namespace": "ns"}, "kind": "ConfigMap", "apiVersion": "v1"}
        create {"metadata": {"name": "admin"}}: refused: the body has "admin" as `name`, but the request has "x"
        create {"metadata": {"name": "x", "namespace": "kube-system"}}: refused: the body has "kube-system" as `namespace`, but the request has "ns"
        create {"metadata": {"namespace": ""}}: POST /api/v1/namespaces/ns/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        create {"metadata": {"name": 7}}: refused: the body has "7" as `name`, but the request has "x"
        create {"metadata": {"generateName": "x"}}: POST /api/v1/namespaces/ns/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"x","name":"x","namespace":"ns"}}
        create {"metadata": {"generateName": "y"}}: refused: the body has "y" as `generateName`, but the request has "x"
        create {"kind": "Secret"}: refused: the body has "Secret" as `kind`, but the request has "ConfigMap"
        create {"apiVersion": "v2"}: refused: the body has "v2" as `apiVersion`, but the request has "v1"
        create {"apiVersion": null, "kind": null, "metadata": null}: POST /api/v1/namespaces/ns/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        create {"metadata": "x"}: refused: the `metadata` of the body must be a JSON object
        create {"metadata": {"name": "x"}, "metadata": {"name": "admin"}}: refused: the body has the field `metadata` twice
        create {"metadata": {"name": "x", "name": "admin"}}: refused: the `metadata` of the body has the field `name` twice
        create {"metadata": {"name": "x", "n\u0061me": "admin"}}: refused: the `metadata` of the body has the field `name` twice
        create {"metadata": {"name": "x"}, "Metadata": {"name": "admin"}}: refused: the body has a field "Metadata", which some servers read as `metadata`
        create {"metadata": {"name": "x", "Name": "admin"}}: refused: the `metadata` of the body has a field "Name", which some servers read as `name`
        create {"\u212aind": "Secret"}: refused: the body has a field "Kind", which some servers read as `kind`
        create {"<<": {"kind": "Secret"}}: refused: the body has a field "<<", which YAML reads as a merge
        create []: refused: the body must be a JSON object
        create null: refused: the body must be a JSON object
        replace {"metadata": {"name": "x", "namespace": "ns"}, "kind": "ConfigMap", "apiVersion": "v1"}: PUT /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"metadata": {"name": "x", "namespace": "ns"}, "kind": "ConfigMap", "apiVersion": "v1"}
        replace {"metadata": {"name": "admin"}}: refused: the body has "admin" as `name`, but the request has "x"
        replace {"metadata": {"name": "x", "namespace": "kube-system"}}: refused: the body has "kube-system" as `namespace`, but the request has "ns"
        replace {"metadata": {"namespace": ""}}: PUT /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        replace {"metadata": {"name": 7}}: refused: the body has "7" as `name`, but the request has "x"
        replace {"metadata": {"generateName": "x"}}: PUT /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"x","name":"x","namespace":"ns"}}
        replace {"metadata": {"generateName": "y"}}: refused: the body has "y" as `generateName`, but the request has "x"
        replace {"kind": "Secret"}: refused: the body has "Secret" as `kind`, but the request has "ConfigMap"
        replace {"apiVersion": "v2"}: refused: the body has "v2" as `apiVersion`, but the request has "v1"
        replace {"apiVersion": null, "kind": null, "metadata": null}: PUT /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        replace {"metadata": "x"}: refused: the `metadata` of the body must be a JSON object
        replace {"metadata": {"name": "x"}, "metadata": {"name": "admin"}}: refused: the body has the field `metadata` twice
        replace {"metadata": {"name": "x", "name": "admin"}}: refused: the `metadata` of the body has the field `name` twice
        replace {"metadata": {"name": "x", "n\u0061me": "admin"}}: refused: the `metadata` of the body has the field `name` twice
        replace {"metadata": {"name": "x"}, "Metadata": {"name": "admin"}}: refused: the body has a field "Metadata", which some servers read as `metadata`
        replace {"metadata": {"name": "x", "Name": "admin"}}: refused: the `metadata` of the body has a field "Name", which some servers read as `name`
        replace {"\u212aind": "Secret"}: refused: the body has a field "Kind", which some servers read as `kind`
        replace {"<<": {"kind": "Secret"}}: refused: the body has a field "<<", which YAML reads as a merge
        replace []: refused: the body must be a JSON object
        replace null: refused: the body must be a JSON object
        apply {"metadata": {"name": "x", "namespace": "ns"}, "kind": "ConfigMap", "apiVersion": "v1"}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"metadata": {"name": "x", "namespace": "ns"}, "kind": "ConfigMap", "apiVersion": "v1"}
        apply {"metadata": {"name": "admin"}}: refused: the body has "admin" as `name`, but the request has "x"
        apply {"metadata": {"name": "x", "namespace": "kube-system"}}: refused: the body has "kube-system" as `namespace`, but the request has "ns"
        apply {"metadata": {"namespace": ""}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        apply {"metadata": {"name": 7}}: refused: the body has "7" as `name`, but the request has "x"
        apply {"metadata": {"generateName": "x"}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"x","name":"x","namespace":"ns"}}
        apply {"metadata": {"generateName": "y"}}: refused: the body has "y" as `generateName`, but the request has "x"
        apply {"kind": "Secret"}: refused: the body has "Secret" as `kind`, but the request has "ConfigMap"
        apply {"apiVersion": "v2"}: refused: the body has "v2" as `apiVersion`, but the request has "v1"
        apply {"apiVersion": null, "kind": null, "metadata": null}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":"ns"}}
        apply {"metadata": "x"}: refused: the `metadata` of the body must be a JSON object
        apply {"metadata": {"name": "x"}, "metadata": {"name": "admin"}}: refused: the body has the field `metadata` twice
        apply {"metadata": {"name": "x", "name": "admin"}}: refused: the `metadata` of the body has the field `name` twice
        apply {"metadata": {"name": "x", "n\u0061me": "admin"}}: refused: the `metadata` of the body has the field `name` twice
        apply {"metadata": {"name": "x"}, "Metadata": {"name": "admin"}}: refused: the body has a field "Metadata", which some servers read as `metadata`
        apply {"metadata": {"name": "x", "Name": "admin"}}: refused: the `metadata` of the body has a field "Name", which some servers read as `name`
        apply {"\u212aind": "Secret"}: refused: the body has a field "Kind", which some servers read as `kind`
        apply {"<<": {"kind": "Secret"}}: refused: the body has a field "<<", which YAML reads as a merge
        apply []: refused: the body must be a JSON object
        apply null: refused: the body must be a JSON object
    "#]],
    );
}

#[test]
fn the_body_of_a_subresource_has_a_type_of_its_own() {
    let scale = |text: &str| KubernetesRequest {
        subresource: Some("scale".into()),
        ..body(KubernetesVerb::Replace, text)
    };
    check_table(
        [
            ("its own type", scale(r#"{"kind": "Scale", "spec": {}}"#)),
            ("another name", scale(r#"{"metadata": {"name": "admin"}}"#)),
        ],
        expect![[r#"
            its own type: PUT /api/v1/namespaces/ns/configmaps/x/scale?fieldManager=cfgr%2Fc {"kind":"Scale","metadata":{"name":"x","namespace":"ns"},"spec":{}}
            another name: refused: the body has "admin" as `name`, but the request has "x"
        "#]],
    );
}

#[test]
fn a_cluster_scoped_body_has_no_namespace() {
    let node = |text: &str| KubernetesRequest {
        namespace: String::new(),
        ..body(KubernetesVerb::Create, text)
    };
    check_table(
        [
            ("none", node("{}")),
            ("an empty one", node(r#"{"metadata": {"namespace": ""}}"#)),
            ("one", node(r#"{"metadata": {"namespace": "ns"}}"#)),
        ],
        expect![[r#"
            none: POST /api/v1/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x"}}
            an empty one: POST /api/v1/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x","namespace":""}}
            one: refused: the body has "ns" as `namespace`, but the request has ""
        "#]],
    );
}

#[test]
fn a_patch_cannot_change_the_identity_of_the_object() {
    let mut cases = Vec::new();
    for (name, patch_type) in [
        ("merge", PatchType::Merge),
        ("strategic", PatchType::Strategic),
    ] {
        for text in [
            r#"{"data": {"n": 1.10, "big": 9007199254740993}}"#,
            r#"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x", "namespace": "ns"}}"#,
            r#"{"metadata": {"name": "admin"}}"#,
            r#"{"metadata": {"name": null}}"#,
            r#"{"metadata": {"namespace": "kube-system"}}"#,
            r#"{"metadata": {"generateName": "x"}}"#,
            r#"{"metadata": null}"#,
            r#"{"kind": "Secret"}"#,
            r#"{"apiVersion": null}"#,
            r#"{"$patch": "replace"}"#,
            r#"{"metadata": {"$patch": "delete"}}"#,
            r#"{"metadata": {"$retainKeys": ["labels"]}}"#,
            r#"{"metadata": {"$deleteFromPrimitiveList/finalizers": ["a"]}}"#,
            r#"{"metadata": {"labels": {}}, "metadata": {"name": "admin"}}"#,
            "[]",
        ] {
            cases.push((format!("{name} {text}"), patch(patch_type, text)));
        }
    }
    for text in [
        r#"[{"op": "add", "path": "/data/x", "value": 1.10}]"#,
        r#"[{"op": "test", "path": "/metadata/name", "value": "x"}]"#,
        r#"[{"op": "replace", "path": "/metadata/name", "value": "admin"}]"#,
        r#"[{"op": "replace", "path": "metadata/name", "value": "admin"}]"#,
        r#"[{"op": "replace", "path": "x/metadata/name", "value": "admin"}]"#,
        r#"[{"op": "replace", "path": "/metadata/Name", "value": "admin"}]"#,
        r#"[{"op": "replace", "path": "/metadata", "value": {"name": "admin"}}]"#,
        r#"[{"op": "replace", "path": "", "value": {}}]"#,
        r#"[{"op": "remove", "path": "/metadata/namespace"}]"#,
        r#"[{"op": "move", "from": "/metadata/name", "path": "/data/x"}]"#,
        r#"[{"op": "copy", "from": "/metadata/name", "path": "/data/x"}]"#,
        r#"[{"op": "copy", "from": "/data/x", "path": "/metadata/name"}]"#,
        r#"[{"op": "add", "path": "/kind", "value": "Secret"}]"#,
        r#"[{"op": "add", "path": "/data/x", "path": "/kind", "value": "Secret"}]"#,
        r#"[{"op": "Add", "path": "/kind", "value": "Secret"}]"#,
        r#"[{"op": "add", "path": "/metadata~1name", "value": "x"}]"#,
        r#"{"op": "add"}"#,
    ] {
        cases.push((format!("json {text}"), patch(PatchType::Json, text)));
    }
    check_table(
        cases,
        expect![[r#"
            merge {"data": {"n": 1.10, "big": 9007199254740993}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"data": {"n": 1.10, "big": 9007199254740993}}
            merge {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x", "namespace": "ns"}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x", "namespace": "ns"}}
            merge {"metadata": {"name": "admin"}}: refused: the body has "admin" as `name`, but the request has "x"
            merge {"metadata": {"name": null}}: refused: the body has "null" as `name`, but the request has "x"
            merge {"metadata": {"namespace": "kube-system"}}: refused: the body has "kube-system" as `namespace`, but the request has "ns"
            merge {"metadata": {"generateName": "x"}}: refused: the patch changes `generateName`
            merge {"metadata": null}: refused: the `metadata` of the patch must be a JSON object
            merge {"kind": "Secret"}: refused: the body has "Secret" as `kind`, but the request has "ConfigMap"
            merge {"apiVersion": null}: refused: the body has "null" as `apiVersion`, but the request has "v1"
            merge {"$patch": "replace"}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"$patch": "replace"}
            merge {"metadata": {"$patch": "delete"}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"metadata": {"$patch": "delete"}}
            merge {"metadata": {"$retainKeys": ["labels"]}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"metadata": {"$retainKeys": ["labels"]}}
            merge {"metadata": {"$deleteFromPrimitiveList/finalizers": ["a"]}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"metadata": {"$deleteFromPrimitiveList/finalizers": ["a"]}}
            merge {"metadata": {"labels": {}}, "metadata": {"name": "admin"}}: refused: the patch has the field `metadata` twice
            merge []: refused: the patch must be a JSON object
            strategic {"data": {"n": 1.10, "big": 9007199254740993}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"data": {"n": 1.10, "big": 9007199254740993}}
            strategic {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x", "namespace": "ns"}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x", "namespace": "ns"}}
            strategic {"metadata": {"name": "admin"}}: refused: the body has "admin" as `name`, but the request has "x"
            strategic {"metadata": {"name": null}}: refused: the body has "null" as `name`, but the request has "x"
            strategic {"metadata": {"namespace": "kube-system"}}: refused: the body has "kube-system" as `namespace`, but the request has "ns"
            strategic {"metadata": {"generateName": "x"}}: refused: the patch changes `generateName`
            strategic {"metadata": null}: refused: the `metadata` of the patch must be a JSON object
            strategic {"kind": "Secret"}: refused: the body has "Secret" as `kind`, but the request has "ConfigMap"
            strategic {"apiVersion": null}: refused: the body has "null" as `apiVersion`, but the request has "v1"
            strategic {"$patch": "replace"}: refused: the patch has `$patch` where it can change the identity of the object
            strategic {"metadata": {"$patch": "delete"}}: refused: the patch has `$patch` where it can change the identity of the object
            strategic {"metadata": {"$retainKeys": ["labels"]}}: refused: the patch has `$retainKeys` where it can change the identity of the object
            strategic {"metadata": {"$deleteFromPrimitiveList/finalizers": ["a"]}}: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"metadata": {"$deleteFromPrimitiveList/finalizers": ["a"]}}
            strategic {"metadata": {"labels": {}}, "metadata": {"name": "admin"}}: refused: the patch has the field `metadata` twice
            strategic []: refused: the patch must be a JSON object
            json [{"op": "add", "path": "/data/x", "value": 1.10}]: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc [{"op":"add","path":"/data/x","value":1.10}]
            json [{"op": "test", "path": "/metadata/name", "value": "x"}]: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc [{"op":"test","path":"/metadata/name","value":"x"}]
            json [{"op": "replace", "path": "/metadata/name", "value": "admin"}]: refused: the patch changes "/metadata/name", which would change the identity of the object
            json [{"op": "replace", "path": "metadata/name", "value": "admin"}]: refused: the patch has a path without a leading slash: "metadata/name"
            json [{"op": "replace", "path": "x/metadata/name", "value": "admin"}]: refused: the patch has a path without a leading slash: "x/metadata/name"
            json [{"op": "replace", "path": "/metadata/Name", "value": "admin"}]: refused: the patch changes "/metadata/Name", which would change the identity of the object
            json [{"op": "replace", "path": "/metadata", "value": {"name": "admin"}}]: refused: the patch changes "/metadata", which would change the identity of the object
            json [{"op": "replace", "path": "", "value": {}}]: refused: the patch changes "", which would change the identity of the object
            json [{"op": "remove", "path": "/metadata/namespace"}]: refused: the patch changes "/metadata/namespace", which would change the identity of the object
            json [{"op": "move", "from": "/metadata/name", "path": "/data/x"}]: refused: the patch changes "/metadata/name", which would change the identity of the object
            json [{"op": "copy", "from": "/metadata/name", "path": "/data/x"}]: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc [{"op":"copy","path":"/data/x","from":"/metadata/name"}]
            json [{"op": "copy", "from": "/data/x", "path": "/metadata/name"}]: refused: the patch changes "/metadata/name", which would change the identity of the object
            json [{"op": "add", "path": "/kind", "value": "Secret"}]: refused: the patch changes "/kind", which would change the identity of the object
            json [{"op": "add", "path": "/data/x", "path": "/kind", "value": "Secret"}]: refused: the body is not a JSON Patch (RFC 6902): line 1, column 40
            json [{"op": "Add", "path": "/kind", "value": "Secret"}]: refused: the body is not a JSON Patch (RFC 6902): line 1, column 13
            json [{"op": "add", "path": "/metadata~1name", "value": "x"}]: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc [{"op":"add","path":"/metadata~1name","value":"x"}]
            json {"op": "add"}: refused: the body is not a JSON Patch (RFC 6902): line 1, column 0
        "#]],
    );
}

#[test]
fn preconditions_are_encoded_for_each_body_format() {
    let with_precondition = |request: KubernetesRequest| KubernetesRequest {
        precondition: Some(Precondition {
            uid: Some("u".into()),
            resource_version: Some("7".into()),
        }),
        ..request
    };
    check_table(
        [
            (
                "apply",
                with_precondition(body(KubernetesVerb::Apply, r#"{"data": {"a": "b"}}"#)),
            ),
            (
                "json",
                with_precondition(patch(
                    PatchType::Json,
                    r#"[{"op": "remove", "path": "/data/x"}]"#,
                )),
            ),
            (
                "merge",
                with_precondition(patch(
                    PatchType::Merge,
                    r#"{"metadata": {"labels": {"a": "b"}}}"#,
                )),
            ),
        ],
        expect![[r#"
            apply: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"apiVersion":"v1","data":{"a":"b"},"kind":"ConfigMap","metadata":{"name":"x","namespace":"ns","resourceVersion":"7","uid":"u"}}
            json: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc [{"op":"test","path":"/metadata/uid","value":"u"},{"op":"test","path":"/metadata/resourceVersion","value":"7"},{"op":"remove","path":"/data/x"}]
            merge: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc {"metadata":{"labels":{"a":"b"},"resourceVersion":"7","uid":"u"}}
        "#]],
    );
}

#[test]
fn a_generated_name_is_the_same_for_each_attempt_of_one_effect() {
    let unnamed = |text: &str| KubernetesRequest {
        name: String::new(),
        ..body(KubernetesVerb::Create, text)
    };
    let request = unnamed(r#"{"metadata": {"generateName": "job-"}}"#);
    let name = |effect| {
        let call =
            KubernetesCall::prepare(&request, "cfgr/c", effect).expect("the request is valid");
        assert!(call.is_name_generated());
        call.request().name.clone()
    };
    assert_eq!(name("one"), name("one"));
    assert_ne!(name("one"), name("two"));
    check_table(
        [
            ("a prefix", request.clone()),
            (
                "a long prefix",
                unnamed(&format!(
                    r#"{{"metadata": {{"generateName": "{}"}}}}"#,
                    "n".repeat(100)
                )),
            ),
            (
                "a prefix and a name",
                unnamed(r#"{"metadata": {"generateName": "job-", "name": "admin"}}"#),
            ),
            ("a path", unnamed(r#"{"metadata": {"generateName": "a/"}}"#)),
            ("nothing", unnamed(r#"{"metadata": {"generateName": ""}}"#)),
        ],
        expect![[r#"
            a prefix: POST /api/v1/namespaces/ns/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"job-","name":"job-gznq864kzm","namespace":"ns"}}
            a long prefix: POST /api/v1/namespaces/ns/configmaps?fieldManager=cfgr%2Fc {"apiVersion":"v1","kind":"ConfigMap","metadata":{"generateName":"nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn","name":"nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnngznq864kzm","namespace":"ns"}}
            a prefix and a name: refused: the body has a `name`, but the request does not; set the name in both
            a path: refused: `name` cannot be part of a path: "a/gznq864kzm"
            nothing: refused: `create` needs `name`
        "#]],
    );
}

#[test]
fn a_json_patch_keeps_null_values() {
    let text = r#"[{"op": "add", "path": "/data", "value": null}]"#;
    check_table(
        [("add", patch(PatchType::Json, text))],
        expect![[r#"
            add: PATCH /api/v1/namespaces/ns/configmaps/x?fieldManager=cfgr%2Fc [{"op":"add","path":"/data","value":null}]
        "#]],
    );
}
