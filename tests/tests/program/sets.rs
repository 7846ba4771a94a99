//! `configurator sets`: desired sets, and what they wait for.

use anyhow::Result;
use configurator_tests::program::{WAIT_TIMEOUT, until};
use expect_test::expect;
use regex::Regex;

use crate::kubectl::Cluster;
use crate::sandbox::Sandbox;

const SHOP: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: shops}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {has: set}}}
  module: {file: scripted.wasm}
  chain: {phases: [{name: root}]}
  sets: {}
  parameters: {root: {desiredAt: /data/set}}
  capabilities:
    kubernetes:
    - {apiGroups: ["", apps], resources: [configmaps, deployments], namespaces: ["*"], verbs: [get, apply, delete, watch]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: books, namespace: default, labels: {has: set}}
data:
  set: |
    {"entries": [
      {"name": "page", "dependsOn": ["web"], "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-page"}}},
      {"name": "web", "dependsOn": ["settings"], "object": {
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "books-web"},
        "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": {
          "metadata": {"labels": {"app": "web"}},
          "spec": {"containers": [{"name": "web", "image": "web:1"}]}}}}},
      {"name": "settings", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-settings"}}}
    ]}
"#;

const OTHER: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: other}}";

/// Starts a host with a set whose Deployment is not ready.
fn start_shop() -> Result<Cluster> {
    let sandbox = Sandbox::new()?;
    sandbox.write("shop.yaml", SHOP)?;
    Cluster::start_in(sandbox, "-f shop.yaml")
}

#[test]
fn kubectl_does_not_prune_a_set() -> Result<()> {
    let cluster = start_shop()?;
    let name = until("the set exists", WAIT_TIMEOUT, || {
        let names = cluster.kubectl("get objectsets -o name")?;
        let name = names.trim().strip_prefix("objectset.configurator.dev/");
        Ok::<_, anyhow::Error>(name.map(str::to_owned))
    })?;
    cluster.sandbox.write("other.yaml", OTHER)?;
    let parent = format!("objectsets.configurator.dev/{name}");
    let refusal = cluster.kubectl_fails(&format!(
        "apply --namespace default --prune --applyset={parent} -f other.yaml"
    ))?;
    let refusal = refusal.replace(&name, "NAME");
    expect![[r#"
        error: ApplySet parent object "objectsets.configurator.dev/NAME" already exists and is managed by tooling "configurator" instead of "kubectl"
    "#]].assert_eq(&refusal);
    Ok(())
}

#[test]
fn a_user_can_see_why_sets_are_waiting() -> Result<()> {
    let cluster = start_shop()?;
    let sets = |arguments: &str| {
        let program = cluster.sandbox.program("sets", "--kubeconfig kubeconfig");
        program.args(arguments)
    };
    let digest = Regex::new("[0-9a-f]{16}").unwrap();
    let listed = until("the Deployment is not ready", WAIT_TIMEOUT, || {
        // Listing fails until the CRDs exist.
        let listed = sets("list --unready").succeeds().unwrap_or_default();
        Ok::<_, anyhow::Error>(listed.contains("Deployment").then_some(listed))
    })?;
    expect![[r#"
        SET                             OWNER                    OBJECTS  READY  STATE        WAITING FOR
        default/books-DIGEST            ConfigMap default/books  3        1      Progressing  Deployment.apps default/books-web: 0 of 2 replicas are created
    "#]].assert_eq(&digest.replace(&listed, "DIGEST          "));
    expect![[r#"
        ConfigMap default/books  Progressing, 3 objects, 1 ready
        ✓ ConfigMap default/books-settings  settings
        ▶ Deployment.apps default/books-web  web  0 of 2 replicas are created
        · ConfigMap default/books-page  page  waits for web: 0 of 2 replicas are created
    "#]]
    .assert_eq(&sets("tree books").succeeds()?);
    expect![[r#"
        ConfigMap default/books  Progressing, 3 objects, 1 ready
        ▶ Deployment.apps default/books-web  web  0 of 2 replicas are created
          · ConfigMap default/books-page  page
    "#]]
    .assert_eq(&sets("why books").succeeds()?);
    expect![[r#"
        ConfigMap default/books  Progressing, 3 objects, 1 ready
        · ConfigMap default/books-page  page
          ▶ Deployment.apps default/books-web  web  0 of 2 replicas are created
    "#]]
    .assert_eq(&sets("why default/books page").succeeds()?);
    expect![[r#"
        error: no Shop "nothing" in the namespace "default" has a set; `configurator sets list -A` lists the owners
    "#]].assert_eq(&sets("tree nothing --kind Shop").fails()?);
    Ok(())
}

#[test]
fn kubectl_shows_why_a_set_is_waiting() -> Result<()> {
    let cluster = start_shop()?;
    let table = until("the Deployment is not ready", WAIT_TIMEOUT, || {
        let table = cluster.kubectl("get oset")?;
        Ok::<_, anyhow::Error>(table.contains("0 of 2 replicas").then_some(table))
    })?;
    let table = Regex::new("[0-9a-f]{16}")?.replace(&table, "DIGEST");
    let table = Regex::new("(?m)[0-9][0-9ms]+$")?.replace(&table, "AGE");
    expect![[r#"
        NAME | OWNER | OBJECTS | READY | STATE | WAITING FOR | AGE
        books-DIGEST | ConfigMap default/books | 3 | 1 | Progressing | Deployment.apps default/books-web: 0 of 2 replicas are created | AGE
    "#]].assert_eq(&Regex::new(" {2,}")?.replace_all(&table, " | "));
    let described = cluster.kubectl("describe oset")?;
    let described = Regex::new(" +")?.replace_all(&described, " ");
    for part in [
        "Waiting For: Deployment.apps default/books-web: 0 of 2 replicas are created",
        "Reason: waits for web: 0 of 2 replicas are created",
        "State: Blocked",
    ] {
        assert!(described.contains(part), "{part:?} is not in {described}");
    }
    Ok(())
}

const CHART: &str = "{apiVersion: v2, name: books, version: 1.0.0}";

/// The object of the Helm release. The test applies [`SETTINGS`] with kubectl.
const PAGE: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: books-page, labels: {app: books, app.kubernetes.io/managed-by: Helm}}, data: {text: old, gone: x}}";
const SETTINGS: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: books-settings, labels: {app: books}}, data: {text: old, gone: x}}";

const OWNER: &str = r#"
apiVersion: v1
kind: ConfigMap
metadata: {name: books, namespace: default, labels: {has: set}}
data:
  set: |
    {"entries": [
      {"name": "page", "onExisting": "adopt", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-page"}, "data": {"text": "new"}}},
      {"name": "settings", "onExisting": "adopt", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "books-settings"}, "data": {"text": "new"}}}
    ]}
"#;

#[test]
fn a_set_adopts_objects_applied_by_kubectl_and_helm() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let configurator = SHOP.split("---").next().unwrap_or_default();
    sandbox.write("shop.yaml", configurator)?;
    let cluster = Cluster::start_in(sandbox, "-f shop.yaml")?;
    let sandbox = &cluster.sandbox;
    sandbox.write("settings.yaml", SETTINGS)?;
    cluster.kubectl("apply -f settings.yaml")?;
    std::fs::create_dir_all(sandbox.folder().join("chart/templates"))?;
    sandbox.write("chart/Chart.yaml", CHART)?;
    sandbox.write("chart/templates/page.yaml", PAGE)?;
    cluster.helm("install books chart --namespace default")?;
    sandbox.write("owner.yaml", OWNER)?;
    cluster.kubectl("apply -f owner.yaml")?;
    let sets = || sandbox.program("sets", "--kubeconfig kubeconfig");
    let is_ready = until("the set is ready", WAIT_TIMEOUT, || {
        let listed = sets().args("list").succeeds().unwrap_or_default();
        Ok::<_, anyhow::Error>(listed.contains("Ready").then_some(()))
    });
    if let Err(error) = is_ready {
        return Err(error.context(sets().args("tree books").succeeds()?));
    }
    let summary = |name: &str| {
        let annotations = cluster.kubectl(&format!(
            "get configmap {name} -o jsonpath={{.metadata.annotations}}"
        ))?;
        for leftover in ["last-applied", "meta.helm.sh"] {
            anyhow::ensure!(!annotations.contains(leftover), "{annotations}");
        }
        let columns = "{.data}|{.metadata.labels.app}|{.metadata.managedFields[*].manager}";
        cluster.kubectl(&format!("get configmap {name} -o jsonpath={columns}"))
    };
    expect![[r#"{"text":"new"}||ccfgr/shops/set"#]].assert_eq(&summary("books-page")?);
    expect![[r#"{"text":"new"}||ccfgr/shops/set"#]].assert_eq(&summary("books-settings")?);
    // Without its release records, Helm no longer manages the objects.
    cluster.kubectl("delete secret -l owner=helm,name=books")?;
    expect![[""]].assert_eq(&cluster.helm("list --namespace default --short")?);
    Ok(())
}
