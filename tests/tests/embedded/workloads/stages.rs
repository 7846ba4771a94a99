//! Runs the Stages of KWOK (Kubernetes WithOut Kubelet) for a custom resource in virtual time.

use std::time::Duration;

use anyhow::Result;
use configurator_cluster::objects::text;
use configurator_tests::workloads;
use configurator_tests::world::World;
use expect_test::{Expect, expect};
use kube::ResourceExt as _;
use serde_json::{Value, json};

const OBJECTS: &str = r"
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: indices.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Index, plural: indices}
  versions:
    - {name: v1, served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
---
{apiVersion: example.com/v1, kind: Index, metadata: {name: books}}
";

/// Creates a Stage for each spec, and checks the object at each of these times, in seconds. Then checks the failures of all controllers.
async fn check(specs: &str, seconds: &[u64], expected: Expect) -> Result<World> {
    let world = workloads::simulated().await?;
    world.apply_yaml(OBJECTS).await?;
    for (number, mut spec) in configurator_yaml::from_str::<Vec<Value>>(specs)?
        .into_iter()
        .enumerate()
    {
        spec["resourceRef"] = json!({"apiGroup": "example.com/v1", "kind": "Index"});
        world.apply(&json!({"apiVersion": "kwok.x-k8s.io/v1alpha1", "kind": "Stage", "metadata": {"name": format!("s{number}")}, "spec": spec})).await?;
    }
    world
        .until("the player runs", || async {
            Ok(has_stage_reconciler(&world) && world.report().is_ready())
        })
        .await?;
    let start = tokio::time::Instant::now();
    let indices = world.objects("example.com/v1", "Index", "default").await?;
    let mut lines = Vec::new();
    for second in seconds {
        tokio::time::sleep_until(start + Duration::from_secs(*second)).await;
        for index in indices.list(&Default::default()).await? {
            lines.push(format!(
                "{second}s: {} {} {:?}",
                index.name_any(),
                index.data["status"],
                index.finalizers()
            ));
        }
    }
    let configurators = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    for configurator in configurators.list(&Default::default()).await? {
        let failures = configurator.data["status"]["failures"]
            .as_array()
            .into_iter()
            .flatten();
        lines.extend(failures.map(|failure| text(failure, "/message").to_owned()));
    }
    expected.assert_eq(&lines.join("\n"));
    Ok(world)
}

fn has_stage_reconciler(world: &World) -> bool {
    world
        .report()
        .reconcilers
        .keys()
        .any(|name| name.starts_with("index-"))
}

#[tokio::test(start_paused = true)]
async fn stages_follow_each_other_after_their_delays() -> Result<()> {
    let specs = r#"
- selector: {matchExpressions: [{key: .status.phase, operator: DoesNotExist}]}
  next: {statusTemplate: "phase: Building", finalizers: {add: [{value: example.com/index}]}}
- selector: {matchExpressions: [{cel: {expression: "self.status.phase == 'Building'"}}]}
  delay: {durationMilliseconds: 60000, jitterDurationMilliseconds: 70000}
  steps:
    - apply: {template: "{apiVersion: v1, kind: ConfigMap, metadata: {name: {{ .metadata.name }}, namespace: default}}"}
    - patch: {root: status, subresource: status, type: json, template: "[{op: replace, path: /phase, value: Ready}]"}
- selector: {matchExpressions: [{jq: {key: .status.phase, operator: In, values: [Ready]}}]}
  delay: {durationFrom: {jq: {expression: '"1m"'}}}
  next: {finalizers: {empty: true}, delete: true}
"#;
    let world = check(
        specs,
        &[55, 75, 140],
        expect![[r#"
        55s: books {"phase":"Building"} ["example.com/index"]
        75s: books {"phase":"Ready"} ["example.com/index"]"#]],
    )
    .await?;
    world
        .objects("v1", "ConfigMap", "default")
        .await?
        .get("books")
        .await?;
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_stage_that_never_matches_changes_nothing() -> Result<()> {
    let specs = "[{selector: {matchLabels: {never: set}}, next: {delete: true}}]";
    check(specs, &[60], expect!["60s: books null []"])
        .await
        .map(drop)
}

#[tokio::test(start_paused = true)]
async fn a_malformed_stage_is_named() -> Result<()> {
    let specs = "[{selector: {matchExpressions: [{key: '.a[', operator: Exists}]}}]";
    check(
        specs,
        &[60],
        expect![[r#"
            60s: books null []
            step "play": Stage s0: invalid jq query ".a[""#]],
    )
    .await
    .map(drop)
}

#[tokio::test(start_paused = true)]
async fn a_looping_stage_is_throttled_and_ends_with_its_deletion() -> Result<()> {
    let specs = r#"[{selector: {}, next: {statusTemplate: 'ticks: x{{ or .status.ticks "" }}'}}]"#;
    let world = check(specs, &[], expect![[""]]).await?;
    tokio::time::sleep(Duration::from_secs(10)).await;
    let index = world
        .objects("example.com/v1", "Index", "default")
        .await?
        .get("books")
        .await?;
    let ticks = text(&index.data, "/status/ticks").len();
    assert!((3..60).contains(&ticks), "{ticks}");
    world
        .objects("kwok.x-k8s.io/v1alpha1", "Stage", "")
        .await?
        .delete("s0", &Default::default())
        .await?;
    world
        .until("the player is deleted", || async {
            Ok(!has_stage_reconciler(&world))
        })
        .await
}
