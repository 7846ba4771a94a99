//! Calls the steps natively, in the order of `configurator.yaml`, with the definitions of the example.

#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

use std::collections::{BTreeMap, BTreeSet};

use configurator_sdk::{ErrorKind, Input, Operation, Outcome, Request, RequestResult, RequestSink};
use expect_test::{Expect, expect};
use serde_json::{Value, json};

const SHARDED: &str = "clusterDef: store, topology: sharded";

fn yaml(text: &str) -> Value {
    configurator_yaml::from_str(text).unwrap()
}

fn cluster(spec: &str) -> Value {
    yaml(&format!(
        "{{metadata: {{name: shop, namespace: a, uid: u}}, spec: {{{spec}}}}}"
    ))
}

/// Answers a read with all objects of its kind.
fn respond(read: &Request, objects: &[Value]) -> RequestResult {
    let not_found = || {
        RequestResult::failed(
            &read.request_name,
            RequestSink::Kubernetes,
            ErrorKind::ResourceNotFound,
            "",
        )
    };
    let Operation::Kubernetes(request) = &read.operation else {
        return not_found();
    };
    let found: Vec<&Value> = objects
        .iter()
        .filter(|object| object["kind"] == request.kind)
        .collect();
    match found.is_empty() && read.on_error.is_some() {
        true => not_found(),
        false => RequestResult::answered(&read.request_name, RequestSink::Kubernetes, found),
    }
}

fn groups(cluster: &Value, extra_objects: &[&str]) -> Result<Value, String> {
    run(cluster, extra_objects).map(|(groups, _)| groups)
}

/// Returns the argument `groups` after the last step and the names of all entries, or the error of the first step that fails.
fn run(cluster: &Value, extra_objects: &[&str]) -> Result<(Value, Vec<String>), String> {
    reconcile(&mut cluster.clone(), extra_objects)
}

/// Works like [`run`], and writes the status to the Cluster.
fn reconcile(cluster: &mut Value, extra_objects: &[&str]) -> Result<(Value, Vec<String>), String> {
    let mut objects: Vec<Value> =
        configurator_yaml::from_multiple(include_str!("../example/definitions.yaml")).unwrap();
    objects.extend(extra_objects.iter().map(|text| yaml(text)));
    let declared = yaml(include_str!("../configurator.yaml"));
    let mut args: BTreeMap<String, String> = BTreeMap::new();
    let mut entries = Vec::new();
    for step in declared["spec"]["chain"]["phases"][0]["pipeline"]
        .as_array()
        .unwrap()
    {
        let name = step["name"].as_str().unwrap();
        let builder = || {
            Input::builder()
                .object(&*cluster)
                .parameters(json!({"contexts": ["a", "b", "c"]}))
        };
        let call = |mut input: Input| {
            input.pass_through_args = args.clone().into_iter().collect();
            cluster::HANDLERS.call(name, &input).unwrap()
        };
        let mut output = call(builder().build());
        if !output.reads.is_empty() {
            let results = output.reads.iter().map(|read| respond(read, &objects));
            output = call(builder().after(&output, results).build());
        }
        if let Some(update) = output.statuses.last() {
            cluster["status"] = serde_json::from_str(&update.status).unwrap();
        }
        if let Outcome::Failed(error) = output.outcome {
            return Err(format!(
                "{name}: {}: {}",
                error.code.unwrap(),
                error.message
            ));
        }
        args.extend(output.pass_through_args);
        let planned = output.desired.into_iter().flat_map(|set| set.entries);
        entries.extend(planned.map(|entry| entry.name));
    }
    Ok((serde_json::from_str(&args["groups"]).unwrap(), entries))
}

/// Checks the spec of the first group, or the error.
#[track_caller]
fn check(spec: &str, extra_objects: &[&str], expected: Expect) {
    let groups = groups(&cluster(spec), extra_objects);
    expected.assert_eq(&groups.map_or_else(|error| error, |groups| groups[0]["spec"].to_string()));
}

/// Checks the conditions in a status, with one line for each.
#[track_caller]
fn check_conditions(status: &Value, expected: Expect) {
    let lines = status["conditions"].as_array().unwrap().iter().map(|one| {
        let [name, status, reason] =
            ["type", "status", "reason"].map(|field| one[field].as_str().unwrap());
        format!("{name}={status} {reason} {}\n", one["message"])
    });
    expected.assert_eq(&lines.collect::<String>());
}

#[test]
fn a_new_component_gets_the_highest_version() {
    check(
        "clusterDef: store",
        &[],
        expect![[r#"{"componentDef":"store-7","replicas":1,"serviceVersion":"7.10.0"}"#]],
    );
}

#[test]
fn an_existing_component_changes_its_version_only_on_request() {
    let old = [
        "{kind: Component, metadata: {name: shop-data}, spec: {componentDef: store-7, serviceVersion: 7.2.0}}",
    ];
    check(
        "clusterDef: store",
        &old,
        expect![[r#"{"componentDef":"store-7","replicas":1,"serviceVersion":"7.2.0"}"#]],
    );
    check(
        "clusterDef: store, componentSpecs: [{name: data, serviceVersion: 7.10.0}]",
        &old,
        expect![[r#"{"componentDef":"store-7","replicas":1,"serviceVersion":"7.10.0"}"#]],
    );
}

#[test]
fn a_user_provided_secret_replaces_a_generated_account() {
    check(
        SHARDED,
        &[],
        expect![[
            r#"{"accountSecrets":{"admin":"shop-data-account-admin"},"componentDef":"store-7","replicas":1,"serviceVersion":"7.10.0"}"#
        ]],
    );
    check(
        &format!(
            "{SHARDED}, shardings: [{{name: data, template: {{accountSecrets: {{admin: mine}}}}}}]"
        ),
        &[],
        expect![[
            r#"{"accountSecrets":{"admin":"mine"},"componentDef":"store-7","replicas":1,"serviceVersion":"7.10.0"}"#
        ]],
    );
}

#[test]
fn errors_name_the_unknown_reference() {
    check(
        "clusterDef: other",
        &[],
        expect![
            "load-references: ReferenceMissing: the ClusterDefinition other does not exist; create it, or correct spec.clusterDef"
        ],
    );
    check(
        "clusterDef: store, topology: ring",
        &[],
        expect![[
            r#"load-references: Invalid: the ClusterDefinition store has no topology "ring"; add it there, or correct spec.topology"#
        ]],
    );
    check(
        "clusterDef: store, componentSpecs: [{name: cache}]",
        &[],
        expect![
            "normalization: Invalid: cache: the topology has no such part; remove it from the Cluster"
        ],
    );
    check(
        "clusterDef: store, componentSpecs: [{name: data, serviceVersion: 9.0.0}]",
        &[],
        expect![[
            r#"normalization: ReferenceMissing: no ComponentDefinition that matches "store-.*" has the version 9.0.0; add it to a ComponentVersion, or set another serviceVersion"#
        ]],
    );
    check(
        "clusterDef: store, services: [{name: web, componentSelector: cache}]",
        &[],
        expect![[
            r#"services: Invalid: the service web selects the unknown component "cache"; correct its componentSelector"#
        ]],
    );
    let ordered = "{kind: ClusterDefinition, metadata: {name: bad}, spec: {topologies: [{default: true, components: [{name: a, definition: proxy}], orders: {update: ['a,b']}}]}}";
    check(
        "clusterDef: bad",
        &[ordered],
        expect![[
            r#"components: Invalid: an order of the topology names the unknown component "b"; correct the ClusterDefinition"#
        ]],
    );
}

#[test]
fn a_pattern_must_select_one_definition() {
    check(
        "componentSpecs: [{name: a, componentDef: prox}]",
        &[],
        expect![[
            r#"normalization: ReferenceMissing: no ComponentDefinition matches "prox"; create one, or correct componentDef"#
        ]],
    );
    check(
        "componentSpecs: [{name: a, componentDef: '('}]",
        &[],
        expect![[
            r#"normalization: Invalid: the pattern "(" is invalid: found open group without closing ')'"#
        ]],
    );
    let twin =
        "{kind: ComponentDefinition, metadata: {name: store-x}, spec: {serviceVersion: 7.10.0}}";
    check(
        "clusterDef: store",
        &[twin],
        expect![[
            r#"normalization: Invalid: "store-.*" matches both store-7 and store-x; name one of them"#
        ]],
    );
}

#[test]
fn a_pattern_must_select_one_sharding_definition() {
    check(
        "shardings: [{name: a, shardingDef: other}]",
        &[],
        expect![[
            r#"normalization: ReferenceMissing: no ShardingDefinition matches "other"; create one, or correct shardingDef"#
        ]],
    );
    check(
        "shardings: [{name: a, shardingDef: 'store.*'}]",
        &["{kind: ShardingDefinition, metadata: {name: store-x}, spec: {componentDef: proxy}}"],
        expect![[
            r#"normalization: Invalid: "store.*" matches both store and store-x; name one of them"#
        ]],
    );
}

#[test]
fn invalid_names_and_counts_are_refused() {
    check(
        "",
        &[],
        expect![
            "normalization: Invalid: the Cluster is empty; set clusterDef, componentSpecs or shardings"
        ],
    );
    check(
        "componentSpecs: [{name: a, componentDef: proxy}], shardings: [{name: a, shardingDef: store}]",
        &[],
        expect![
            "normalization: Invalid: the name a is used twice; rename a component or a sharding"
        ],
    );
    check(
        "componentSpecs: [{name: a-1, componentDef: proxy}], shardings: [{name: a, shardingDef: store}]",
        &[],
        expect![
            "normalization: Invalid: the name shop-a-1 is used twice; rename a component or a sharding"
        ],
    );
    check(
        "shardings: [{name: a, shardingDef: store, shards: 9}]",
        &[],
        expect!["normalization: Invalid: a: shards is 9; its definition allows 2 to 8"],
    );
    check(
        "shardings: [{name: a, shardingDef: store, shards: 1}]",
        &[],
        expect!["normalization: Invalid: a: shards is 1; its definition allows 2 to 8"],
    );
    check(
        "clusterDef: store, componentSpecs: [{name: data, replicas: 6}]",
        &[],
        expect!["normalization: Invalid: data: replicas is 6; its definition allows 1 to 5"],
    );
}

#[test]
fn backup_settings_must_fit_one_default_template() {
    let second =
        "{kind: BackupPolicyTemplate, metadata: {name: second}, spec: {componentDefs: [store-7]}}";
    check(
        "clusterDef: store",
        &[second],
        expect![
            "backup-policy: Invalid: data: the BackupPolicyTemplates store, second match; set `default` on exactly one"
        ],
    );
    check(
        "clusterDef: store, backup: {method: tape}",
        &[],
        expect![[
            r#"backup-policy: ReferenceMissing: no BackupPolicyTemplate of this Cluster has the method "tape"; correct spec.backup.method"#
        ]],
    );
    check(
        "clusterDef: store, backup: {method: log}",
        &[],
        expect![[
            r#"backup-policy: Invalid: the template has no schedule for "log"; set spec.backup.cronExpression"#
        ]],
    );
}

#[test]
fn each_template_gives_a_policy_and_only_the_default_gives_a_schedule() {
    let second = "{kind: BackupPolicyTemplate, metadata: {name: second}, spec: {componentDefs: [store-7], default: true, schedules: [{method: full}]}}";
    let (_, mut entries) = run(&cluster("clusterDef: store"), &[second]).unwrap();
    entries.retain(|name| name.starts_with("Backup"));
    assert_eq!(
        entries,
        [
            "BackupPolicy shop-data-store",
            "BackupPolicy shop-data-second",
            "BackupSchedule shop-data-second"
        ]
    );
}

#[test]
fn placement_depends_only_on_the_uid_and_uses_all_contexts() {
    let placement = |uid: u32| {
        let annotation = "clusters.configurator.dev/placement";
        let mut cluster = cluster("clusterDef: store");
        cluster["metadata"]["uid"] = json!(uid.to_string());
        cluster["metadata"]["annotations"] = json!({annotation: ""});
        groups(&cluster, &[]).unwrap()[0]["components"][0]["annotations"][annotation].to_string()
    };
    assert!((0..20).all(|uid| placement(uid) == placement(uid)));
    assert_eq!((0..20).map(placement).collect::<BTreeSet<_>>().len(), 3);
}

#[test]
fn a_restore_needs_a_completed_backup_and_skips_existing_components() {
    let mut cluster = cluster(SHARDED);
    cluster["metadata"]["annotations"] =
        json!({"clusters.configurator.dev/restore-from-backup": r#"{"data": "night"}"#});
    expect![
        "restore: ReferenceMissing: the Backup night does not exist in the namespace of the Cluster; correct the annotation clusters.configurator.dev/restore-from-backup"
    ]
    .assert_eq(&groups(&cluster, &[]).unwrap_err());
    expect!["restore: ReferenceMissing: the Backup night is not completed; wait for it, or use another Backup"]
        .assert_eq(&groups(&cluster, &["{kind: Backup, status: {phase: Running}}"]).unwrap_err());
    let empty = "{kind: Backup, status: {phase: Completed}}";
    expect!["restore: ReferenceMissing: the Backup night has no targets; use another Backup"]
        .assert_eq(&groups(&cluster, &[empty]).unwrap_err());
    let extra_objects = [
        "{kind: Backup, status: {phase: Completed, targets: [a, b]}}",
        "{kind: Component, metadata: {name: shop-data-0}}",
    ];
    expect![[r#"[{"annotations":{},"name":"shop-data-0"},{"annotations":{"clusters.configurator.dev/restore-target":"night/b"},"name":"shop-data-1"}]"#]].assert_eq(&groups(&cluster, &extra_objects).unwrap()[0]["components"].to_string());
}

#[test]
fn a_post_ready_restore_is_requested_once_when_all_components_are_ready() {
    let key = |name: &str| format!("clusters.configurator.dev/{name}");
    let mut cluster =
        cluster("componentSpecs: [{name: a, componentDef: proxy}, {name: b, componentDef: proxy}]");
    cluster["metadata"]["annotations"] =
        json!({key("restore-from-backup"): r#"{"a": {"backup": "night", "postReady": true}}"#});
    let component = |name: &str, phase: &str, annotations: Value| {
        let spec = json!({"componentDef": "proxy", "serviceVersion": "1.0.0", "replicas": 1});
        json!({"kind": "Component", "metadata": {"name": name, "annotations": annotations}, "spec": spec, "status": {"phase": phase}}).to_string()
    };
    for (other_phase, annotation, expected) in [
        ("Creating", "other", None),
        ("Running", "other", Some("night/x")),
        ("Updating", "post-ready-restore", Some("night/x")),
        ("Running", "post-ready-restore-done", None),
    ] {
        let annotations = json!({key("restore-target"): "night/x", key(annotation): "night/x"});
        let restored = component("shop-a", "Running", annotations);
        let other = component("shop-b", other_phase, json!({}));
        let groups = groups(&cluster, &[restored.as_str(), other.as_str()]).unwrap();
        let planned = &groups[0]["components"][0]["annotations"];
        assert_eq!(
            planned[key("post-ready-restore")].as_str(),
            expected,
            "{other_phase}, {annotation}"
        );
    }
}

#[test]
fn a_post_ready_restore_is_not_requested_from_a_stopped_component() {
    let key = |name: &str| format!("clusters.configurator.dev/{name}");
    let mut cluster = cluster("componentSpecs: [{name: a, componentDef: proxy, stop: true}]");
    cluster["metadata"]["annotations"] =
        json!({key("restore-from-backup"): r#"{"a": {"backup": "night", "postReady": true}}"#});
    let stopped = json!({
        "kind": "Component",
        "metadata": {"name": "shop-a", "annotations": {key("restore-target"): "night/x"}},
        "spec": {"componentDef": "proxy", "serviceVersion": "1.0.0", "replicas": 1, "stop": true},
        "status": {"phase": "Stopped"},
    });
    let groups = groups(&cluster, &[&stopped.to_string()]).unwrap();
    let planned = &groups[0]["components"][0]["annotations"];
    assert_eq!(*planned, json!({key("restore-target"): "night/x"}));
}

#[test]
fn a_misspelled_restore_option_is_refused() {
    let mut cluster = cluster("componentSpecs: [{name: a, componentDef: proxy}]");
    let source = r#"{"a": {"backup": "night", "postready": true}}"#;
    cluster["metadata"]["annotations"] =
        json!({"clusters.configurator.dev/restore-from-backup": source});
    let refusal = format!("{:?}", groups(&cluster, &[]).unwrap_err());
    assert!(
        refusal.contains("must map components to Backups"),
        "{refusal}"
    );
}

#[test]
fn a_running_cluster_keeps_its_topology_and_counts_when_defaults_change() {
    let mut cluster = cluster("clusterDef: store");
    cluster["metadata"]["annotations"] = json!({"clusters.configurator.dev/topology": "sharded"});
    let groups = groups(
        &cluster,
        &["{kind: Component, metadata: {name: shop-data-3}, spec: {replicas: 3}}"],
    )
    .unwrap();
    assert_eq!(groups[0]["components"].as_array().unwrap().len(), 4);
    assert_eq!(groups[0]["spec"]["replicas"], 3);
}

#[test]
fn wipe_out_keeps_the_backups_of_a_suspended_or_abandoned_set() {
    for (annotation, reads) in [("suspend-set", 0), ("abandon-set", 0), ("other", 1)] {
        let mut cluster = cluster("terminationPolicy: WipeOut");
        cluster["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
        cluster["metadata"]["annotations"] =
            json!({format!("configurator.dev/{annotation}"): "true"});
        let output = cluster::HANDLERS.call("deletion", &Input::builder().object(cluster).build());
        assert_eq!(output.unwrap().reads.len(), reads);
    }
}

#[test]
fn provisioning_starts_when_every_step_accepts_the_cluster() {
    let mut cluster = cluster("componentSpecs: [{name: a, componentDef: late}]");
    reconcile(&mut cluster, &[]).unwrap_err();
    check_conditions(
        &cluster["status"],
        expect![[r#"
            Ready=False ReferenceMissing "no ComponentDefinition matches \"late\"; create one, or correct componentDef"
            ProvisioningStarted=False ReferenceMissing "no ComponentDefinition matches \"late\"; create one, or correct componentDef"
        "#]],
    );
    let late = "{kind: ComponentDefinition, metadata: {name: late}, spec: {serviceVersion: 1.0.0}}";
    reconcile(&mut cluster, &[late]).unwrap();
    check_conditions(
        &cluster["status"],
        expect![[r#"
            Ready=False ComponentNotReady "waiting for the Component shop-a"
            ProvisioningStarted=True Validated ""
        "#]],
    );
}

#[test]
fn an_unchanged_run_returns_the_same_status() {
    for (spec, is_accepted) in [("clusterDef: store", true), ("clusterDef: other", false)] {
        let mut cluster = cluster(spec);
        assert_eq!(reconcile(&mut cluster, &[]).is_ok(), is_accepted);
        let first = cluster["status"].clone();
        assert_eq!(reconcile(&mut cluster, &[]).is_ok(), is_accepted);
        assert_eq!(cluster["status"], first);
    }
}

#[test]
fn a_deletion_keeps_the_condition_provisioning_started() {
    let mut cluster = cluster("clusterDef: store, terminationPolicy: Delete");
    reconcile(&mut cluster, &[]).unwrap();
    cluster["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    let input = Input::builder().object(cluster).build();
    let output = cluster::HANDLERS.call("deletion", &input).unwrap();
    let status: Value = serde_json::from_str(&output.statuses[0].status).unwrap();
    check_conditions(
        &status,
        expect![[r#"
            Ready=False Deleting ""
            ProvisioningStarted=True Validated ""
        "#]],
    );
}

/// Returns a definition named `held` in its second generation.
fn held_definition(kind: &str, spec: &str, status: &str) -> String {
    format!(
        "{{kind: {kind}, metadata: {{name: held, generation: 2}}, spec: {{{spec}}}, status: {{{status}}}}}"
    )
}

#[test]
fn an_unavailable_definition_blocks_only_the_clusters_that_use_it() {
    let definitions = [
        ("ClusterDefinition", "topologies: []"),
        ("ComponentDefinition", "serviceVersion: 1.0.0"),
        (
            "ComponentVersion",
            "componentDefs: [proxy], releases: [{serviceVersion: 2.0.0}]",
        ),
        ("ShardingDefinition", "componentDef: store-7"),
    ]
    .map(|(kind, spec)| held_definition(kind, spec, "phase: Unavailable, message: withdrawn"));
    let extra_objects = definitions.each_ref().map(String::as_str);
    check(
        "clusterDef: held",
        &extra_objects,
        expect![
            "load-references: ReferenceUnavailable: the ClusterDefinition held is unavailable: withdrawn"
        ],
    );
    check(
        "componentSpecs: [{name: a, componentDef: held}]",
        &extra_objects,
        expect![
            "normalization: ReferenceUnavailable: the ComponentDefinition held is unavailable: withdrawn"
        ],
    );
    check(
        "componentSpecs: [{name: a, componentDef: proxy}]",
        &extra_objects,
        expect![
            "normalization: ReferenceUnavailable: the ComponentVersion held is unavailable: withdrawn"
        ],
    );
    check(
        "shardings: [{name: a, shardingDef: held}]",
        &extra_objects,
        expect![
            "normalization: ReferenceUnavailable: the ShardingDefinition held is unavailable: withdrawn"
        ],
    );
    for unaffected in [
        SHARDED,
        "componentSpecs: [{name: a, componentDef: proxy, serviceVersion: 1.0.0}]",
    ] {
        groups(&cluster(unaffected), &extra_objects).unwrap();
    }
}

#[test]
fn a_status_of_an_older_generation_blocks_the_cluster() {
    let check_status = |status: &str, expected: Expect| {
        let definition = held_definition("ComponentDefinition", "serviceVersion: 1.0.0", status);
        check(
            "componentSpecs: [{name: a, componentDef: held}]",
            &[definition.as_str()],
            expected,
        );
    };
    check_status(
        "phase: Available, observedGeneration: 1",
        expect![
            "normalization: ReferenceUnavailable: the ComponentDefinition held is unavailable: it has generation 2, but its status describes generation 1"
        ],
    );
    check_status(
        "phase: Unavailable, observedGeneration: 2",
        expect![
            "normalization: ReferenceUnavailable: the ComponentDefinition held is unavailable: its status.phase is Unavailable"
        ],
    );
    for status in [
        "phase: Available, observedGeneration: 2",
        "phase: Available",
    ] {
        check_status(
            status,
            expect![[r#"{"componentDef":"held","replicas":1,"serviceVersion":"1.0.0"}"#]],
        );
    }
}

#[test]
fn a_cluster_that_waits_after_an_undo_points_to_the_hold() {
    let mut cluster = cluster(SHARDED);
    for is_undone in [false, true] {
        reconcile(&mut cluster, &[]).unwrap();
        let message = cluster["status"]["conditions"][0]["message"].to_string();
        assert_eq!(message.contains("an undo holds it"), is_undone, "{message}");
        cluster["metadata"]["annotations"] = json!({"configurator.dev/undo": "2:1:token"});
    }
}
