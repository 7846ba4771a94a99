//! Helm charts as operators, from `new --from-chart` to the deletion of a release.

mod audit;
mod infrastructure;
mod lifecycle;
mod moving;
mod oracle;
mod public;
mod scene;

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::world::read;
use serde_json::{Value, json};

use self::lifecycle::{secrets, started_jobs};
use self::scene::{OWNERS, Scene, condition, helm};
use super::cluster::{Cluster, file};

const EXAMPLE: &str = "configurators/chart/example";
/// The example's hooks for an installation, an upgrade and a deletion.
const HOOKS: &str = "prepare migrate announce prepare migrate export";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_example_passes_its_lifecycle_and_reports_bad_values() -> Result<()> {
    let mut scene = Scene::new(file(EXAMPLE), |_, _| Ok(())).await?;
    lifecycle::run_until_adopted(&mut scene, &json!({"greeting": "Hello"})).await?;
    let of_helm = "prepare migrate announce";
    assert_eq!(started_jobs(&mut scene)?, format!("{HOOKS} {of_helm}"));

    let limits = json!({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "films"}});
    let mistakes = [
        (
            "music",
            json!({"greeting": "{{ .Values.no.such }}"}),
            "templates/configmap.yaml:6",
        ),
        ("films", json!({"extraObjects": [limits]}), "limitranges"),
    ];
    for (name, values, part) in &mistakes {
        scene.apply(name, values);
        let is_reported = |owner: &Value| {
            condition(owner, "Ready")["message"]
                .to_string()
                .contains(part)
        };
        scene
            .until(&format!("{OWNERS}/{name}"), is_reported)
            .await?;
    }
    assert_eq!(secrets(&scene.objects().await?).len(), 1);

    for (name, ..) in &mistakes {
        scene.apply(name, &json!({"replicas": 2}));
    }
    for (name, ..) in &mistakes {
        let is_ready = |owner: &Value| condition(owner, "Ready")["status"] == "True";
        let owner = scene.until(&format!("{OWNERS}/{name}"), is_ready).await?;
        let notes = owner["status"]["notes"].to_string();
        assert!(
            notes.contains(&format!("http://{name}.shop.svc")),
            "{notes}"
        );
    }
    let all = Vec::from_iter(secrets(&scene.objects().await?).into_values());
    for key in ["password", "session-key"] {
        assert_ne!(all[1]["data"][key], all[2]["data"][key]);
    }

    scene.kubectl("create configmap theme --from-literal=color=green");
    for (name, ..) in &mistakes {
        let path = format!("/api/v1/namespaces/shop/configmaps/{name}");
        scene
            .until(&path, |map| map["data"]["color"] == "green")
            .await?;
    }
    scene.stop("TERM")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_runs_the_example_and_a_new_version_of_it() -> Result<()> {
    let mut scene = Scene::new(file(EXAMPLE), hand_to_tenant).await?;
    lifecycle::run(&mut scene, &json!({"greeting": "Hello"})).await?;

    scene.apply("music", &json!({"tls": true}));
    scene.deployed("music", 1).await?;
    let before = scene.kubectl("get secret music -o jsonpath={.data}");
    let patch = json!({"spec": {"module": publish(&scene.cluster, "2.0.0")?}});
    scene.kubectl(&format!("patch configurator apps --type=merge -p {patch}"));
    assert_eq!(scene.deployed("music", 2).await?["version"], "2.0.0");
    assert_eq!(
        scene.kubectl("get secret music -o jsonpath={.data}"),
        before
    );
    scene.stop("TERM")
}

/// Does the administrator's part, and moves the Configurator into the namespace.
fn hand_to_tenant(cluster: &Cluster, configurator: &mut Value) -> Result<()> {
    configurator["kind"] = json!("Configurator");
    configurator["metadata"] = json!({"name": "apps", "namespace": "shop"});
    let spec = &mut configurator["spec"];
    spec["serviceAccountName"] = json!("apps");
    spec["module"] = publish(cluster, "1.0.0")?;
    let rules = spec["capabilities"]["kubernetes"].as_array_mut().unwrap();
    rules.retain(|rule| rule["apiGroups"][0] != "apiextensions.k8s.io");
    for rule in rules {
        rule.as_object_mut().unwrap().remove("namespaces");
    }
    let mut allowed = spec["capabilities"].clone();
    let watch =
        json!({"apiGroups": ["charts.example.org"], "resources": ["apps"], "verbs": ["watch"]});
    allowed["kubernetes"].as_array_mut().unwrap().push(watch);
    let policy = json!({
        "apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy",
        "metadata": {"name": "tenants"}, "spec": {"capabilities": allowed},
    });
    cluster.kubectl("create -f -", &policy.to_string());
    cluster.kubectl(
        "create -f -",
        &read(&file(EXAMPLE).join("crds/entries.yaml"))?,
    );
    cluster.kubectl("create serviceaccount apps -n shop", "");
    Ok(())
}

/// Puts a version of the example into a ConfigMap, and returns `spec.module` for it.
fn publish(cluster: &Cluster, version: &str) -> Result<Value> {
    helm(
        cluster,
        "package",
        &format!("--version {version}"),
        &file(EXAMPLE),
    )?;
    let archive = cluster.info.dir.join(format!("guestbook-{version}.tgz"));
    let create = format!(
        "create configmap chart --dry-run=client -o json --from-file=tgz={}",
        archive.display()
    );
    cluster.kubectl(
        "apply -n shop --server-side -f -",
        &cluster.kubectl(&create, ""),
    );
    let digest = guests::digest(&std::fs::read(archive)?);
    Ok(json!({"configMap": {"name": "chart", "key": "tgz"}, "digest": digest}))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_hook_runs_once_although_the_host_is_killed_during_it() -> Result<()> {
    let mut scene = Scene::new(file(EXAMPLE), |_, _| Ok(())).await?;
    scene.infrastructure.hold_jobs(true);
    scene.apply("books", &json!({}));
    kill_during(&mut scene, &["prepare", "migrate", "announce"]).await?;
    scene.deployed("books", 1).await?;
    let before = scene.kubectl("get secret books -o jsonpath={.data}");

    scene.apply("books", &json!({"greeting": "Hello"}));
    kill_during(&mut scene, &["prepare", "migrate"]).await?;
    scene.deployed("books", 2).await?;
    assert_eq!(
        scene.kubectl("get secret books -o jsonpath={.data}"),
        before
    );
    assert_eq!(
        scene.kubectl("get jobs -o name"),
        "job.batch/books-migrate\n"
    );

    scene.kubectl("delete app books --wait=false");
    kill_during(&mut scene, &["export"]).await?;
    scene.infrastructure.hold_jobs(false);
    let left = lifecycle::delete(&mut scene).await?;
    let kinds = Vec::from_iter(left.values().map(|object| &object["kind"]));
    assert_eq!(
        kinds,
        [
            "PersistentVolumeClaim",
            "Secret",
            "CustomResourceDefinition"
        ]
    );
    assert_eq!(started_jobs(&mut scene)?, HOOKS);
    scene.stop("TERM")
}

/// Kills the host when each Job is pending, and lets the Job complete before the next host starts.
async fn kill_during(scene: &mut Scene, hooks: &[&str]) -> Result<()> {
    for hook in hooks {
        let path = format!("/apis/batch/v1/namespaces/shop/jobs/books-{hook}");
        let is_complete = |job: &Value| job["status"]["completionTime"].is_string();
        scene
            .until(&path, |job| !job.is_null() && !is_complete(job))
            .await?;
        scene.stop("KILL")?;
        scene.infrastructure.hold_jobs(false);
        scene.until(&path, is_complete).await?;
        scene.infrastructure.hold_jobs(true);
        scene.start()?;
    }
    Ok(())
}
