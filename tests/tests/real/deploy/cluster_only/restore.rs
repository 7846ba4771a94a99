//! A backup of a cluster whose hosts run, restored into a second control plane.

use std::collections::BTreeSet;

use configurator_cluster::objects::text;
use configurator_sinks::secretstore::KubernetesSecretStore;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use serde_json::{Value, json};

use super::endpoint::Endpoint;
use super::scene::{NAMESPACE, SETS, Scene};
use crate::backup::{self, Backup};
use crate::deploy::cluster::Cluster;

const WORKLOADS: &[&str] = &["workload.yaml", "restore.yaml"];
const RESTORE: &str = "configurator restore --kubeconfig $KUBECONFIG";
const DEPLOYMENTS: &str = "/apis/apps/v1/namespaces/team/deployments";
const IMAGE: &str = "/spec/template/spec/containers/0/image";
/// The number of shops, and of visitors.
const COUNT: usize = 2;
/// The `once` requests before the backup: two for each finished flow, and one for each waiting flow.
const ONCE: usize = 6;

#[derive(Clone, Copy, PartialEq)]
enum Variant {
    Ordered,
    Shuffled {
        seed: u64,
    },
    /// The program of 0.2.0 makes the objects, and today's runs during the backup.
    Upgraded,
    /// That program also runs during the backup, so the command must precede the hosts.
    Released,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_in_the_order_of_velero_loses_nothing() {
    play(Variant::Ordered).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shuffled_restore_under_running_hosts_loses_nothing() {
    for seed in configurator_tiers::seeds(1, 1) {
        play(Variant::Shuffled { seed }).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_of_a_release_are_restorable_after_the_upgrade() {
    play(Variant::Upgraded).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn objects_of_a_release_are_restorable_from_its_own_backup() {
    play(Variant::Released).await;
}

async fn play(variant: Variant) {
    let endpoint = Endpoint::start().await;
    let (mut backup, secrets) = back_up(&endpoint, variant).await;
    if variant == Variant::Released {
        // That release left no trace on the objects of a plain chain, so they get new idempotency keys.
        endpoint.forget("/register/");
    }
    let requests = endpoint.count("/");
    let registrations = endpoint.count("/register/");

    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut scene = Scene::with_workloads(&cluster, endpoint.clone(), WORKLOADS);
    if let Variant::Shuffled { seed } = variant {
        backup.shuffle(seed);
        // The chart has Roles in the tenant's Namespace, so it exists before the restore.
        cluster.namespace("team").await;
        scene.install_chart("");
        scene.start().await;
        scene.until_holders(2).await;
    }
    for item in &backup.0 {
        if item.restore(&cluster.client).await.unwrap() {
            eprintln!("restored {item}");
        }
    }
    let restored = members(&scene).await;
    // In two variants, the tenant's Namespace does not name its earlier uid.
    let command = match variant {
        Variant::Ordered | Variant::Upgraded => RESTORE.to_owned(),
        Variant::Shuffled { .. } | Variant::Released => format!("{RESTORE} --match-namespaces"),
    };
    if variant == Variant::Released {
        eprintln!("{}", scene.shell(&command));
        scene.start().await;
    } else {
        if scene.hosts.is_empty() {
            scene.start().await;
        }
        check_holds(&scene).await;
        check_dry_run(&scene, &command).await;
        assert_eq!(endpoint.count("/"), requests);
        eprintln!("{}", scene.shell(&command));
    }
    scene
        .until_requests("/register/", registrations + COUNT)
        .await;
    until_sets(&scene, "Ready", 1).await;
    until_sets(&scene, "Progressing", COUNT).await;
    assert_eq!(members(&scene).await, restored);
    scene
        .until_fields(
            "/apis/apps/v1/namespaces/team/replicasets",
            IMAGE,
            "web:1",
            1,
        )
        .await;

    finish_flows(&scene).await;
    release(&scene).await;
    // The command is safe to repeat, and new hosts need nothing that the old ones knew.
    scene.shell(RESTORE);
    scene.stop("TERM");
    scene.start().await;
    scene.begin_rollout("3", COUNT).await;
    finish_rollout(&scene, "3").await;
    scene.shell("kubectl exec $POD -- configurator undo shops default/a-shop-1 --to 1 --yes");
    scene
        .until_fields(
            "/api/v1/configmaps?fieldSelector=metadata.name=a-shop-1-second",
            "/data/version",
            "1",
            1,
        )
        .await;
    assert_eq!(
        scene.shell("kubectl get jobs --namespace team --output name"),
        ""
    );
    assert!(passwords(&scene).await == secrets, "a password has changed");
    assert_eq!(endpoint.count("/cleanup/"), 0);

    scene.shell("kubectl delete things --all --all-namespaces --timeout 90s");
    scene.until_requests("/cleanup/", COUNT + 1).await;
    scene.until_fields(SETS, "/metadata/name", "", 0).await;
    assert_eq!(members(&scene).await, Vec::<Value>::new());
    scene.stop("TERM");
    endpoint.check();
}

/// Runs the first cluster. Returns its backup and its passwords.
async fn back_up(endpoint: &Endpoint, variant: Variant) -> (Backup, BTreeSet<(String, String)>) {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut scene = Scene::with_workloads(&cluster, endpoint.clone(), WORKLOADS);
    let current = scene.node.program.clone();
    if let Variant::Upgraded | Variant::Released = variant {
        scene.node.program = guests::cache()
            .unwrap()
            .join("released-3c31281c/configurator");
    }
    cluster.namespace("team").await;
    scene.install("").await;
    populate(&scene).await;
    if variant == Variant::Upgraded {
        let before = members(&scene).await;
        scene.stop("TERM");
        scene.node.program = current;
        scene.start().await;
        let is_marked = async || {
            let things = scene.fields(super::THINGS, "/metadata").await;
            things.iter().all(|thing| {
                thing["annotations"]
                    .to_string()
                    .contains("identity.configurator.dev/")
            })
        };
        cluster.until("every Thing is restorable", is_marked).await;
        assert_eq!(members(&scene).await, before);
    }
    scene.begin_rollout("2", COUNT).await;
    until_sets(&scene, "Progressing", COUNT).await;
    let backup = Backup::take(&cluster.client).await.unwrap();
    scene.stop("KILL");
    let secrets = passwords(&scene).await;
    assert_eq!(secrets.len(), 2 * COUNT + 1);
    (backup, secrets)
}

async fn populate(scene: &Scene<'_>) {
    scene.create("a", &["shop", "visitor"], COUNT);
    scene.create("done", &["order", "refund"], 1);
    scene.create("waiting", &["order", "refund"], 1);
    let blog = json!({"apiVersion": "example.org/v1", "kind": "Thing", "metadata": {"name": "blog", "namespace": "team"}});
    scene.cluster.kubectl("create -f -", &blog.to_string());
    scene
        .until_fields("/api/v1/namespaces/team/pods", "/metadata/name", "blog", 1)
        .await;
    scene.shell(r#"kubectl patch -n team $(kubectl get pods -n team -o name) --subresource status -p '{"status": {"phase": "Succeeded"}}'"#);
    finish_rollout(scene, "1").await;
    for group in ["done", "waiting"] {
        scene
            .until_orders(group, "/status/step", "Approve", 1)
            .await;
    }
    until_accepted(scene, "approve refunds default/done-refund-0").await;
    until_accepted(scene, "approve orders default/done-order-0").await;
    scene.until_orders("done", "/status/phase", "Done", 1).await;
    scene.until_requests("/once/", ONCE).await;
    scene.until_requests("/register/", COUNT).await;
}

/// Checks that each Configurator reports its hold in a condition and in an Event.
async fn check_holds(scene: &Scene<'_>) {
    for name in [
        "clusterconfigurator/shops",
        "clusterconfigurator/orders",
        "clusterconfigurator/refunds",
        "configurator/visitors",
        "configurator/blogs --namespace team",
    ] {
        let is_held = async || {
            let reasons = scene.cluster.kubectl(
                &format!("get {name} --output jsonpath={{.status.conditions[*].reason}}"),
                "",
            );
            reasons.contains("Restored") || reasons.contains("PartitionHeld")
        };
        scene
            .cluster
            .until(&format!("the hold of {name}"), is_held)
            .await;
    }
    for name in ["shop", "order", "refund", "visitor", "blog"] {
        let has_event = async || {
            let events = scene
                .fields("/api/v1/events?fieldSelector=type=Warning", "")
                .await;
            events.iter().any(|event| {
                text(event, "/involvedObject/name").contains(name)
                    && text(event, "/message").contains("configurator restore")
            })
        };
        scene
            .cluster
            .until(&format!("an Event for a {name}"), has_event)
            .await;
    }
}

/// Checks that a dry run names each object, under an account that can only read.
async fn check_dry_run(scene: &Scene<'_>, command: &str) {
    scene.shell(
        "kubectl create serviceaccount reader
        kubectl create clusterrole reader --verb get,list --resource '*.*'
        kubectl create clusterrolebinding reader --clusterrole reader --serviceaccount default:reader",
    );
    let kubeconfig = scene
        .cluster
        .kubeconfig("default", &scene.cluster.token("default", "reader"));
    std::fs::write(scene.path("reader"), kubeconfig).unwrap();
    let printed = scene.shell(&format!("KUBECONFIG=reader; {command} --dry-run"));
    for name in scene.fields(super::THINGS, "/metadata/name").await {
        assert!(
            printed.contains(name.as_str().unwrap()),
            "{name}: {printed}"
        );
    }
}

/// The refunds continue. The progress of the orders was in their statuses, so a person decides.
async fn finish_flows(scene: &Scene<'_>) {
    until_accepted(scene, "approve refunds default/waiting-refund-0").await;
    scene.until_requests("/once/pay/waiting", 1).await;
    assert_eq!(scene.endpoint.count("/once/"), ONCE + 1);
    scene.shell("kubectl wait --for condition=Degraded clusterconfigurator/orders");

    scene.shell(&format!(
        "{RESTORE} --phase 'orders:default/done-*=Done' --phase 'orders:default/waiting-*=Ordering'"
    ));
    scene.until_orders("done", "/status/phase", "Done", 1).await;
    until_accepted(
        scene,
        "flow skip orders default/waiting-order-0 Ordering/Reserve --reason reserved",
    )
    .await;
    until_accepted(scene, "flow resume orders default/waiting-order-0").await;
    until_accepted(scene, "approve orders default/waiting-order-0").await;
    scene
        .until_orders("waiting", "/status/phase", "Done", 1)
        .await;
    assert_eq!(scene.endpoint.count("/once/"), ONCE + 2);
    scene.shell("kubectl wait --for condition=Degraded=False clusterconfigurators,configurators --all --all-namespaces");
}

/// Finishes the rollout that the backup interrupted, and gives the tenant's Deployment a new image.
async fn release(scene: &Scene<'_>) {
    finish_rollout(scene, "2").await;
    scene.shell(r#"kubectl patch configurator blogs -n team --type merge -p '{"spec": {"parameters": {"parameter": "2"}}}'"#);
    scene.until_fields(DEPLOYMENTS, IMAGE, "web:2", 1).await;
}

async fn finish_rollout(scene: &Scene<'_>, version: &str) {
    scene.finish_rollout(version, COUNT).await;
    until_sets(scene, "Ready", COUNT + 1).await;
}

async fn until_sets(scene: &Scene<'_>, state: &str, count: usize) {
    let has_state = async || {
        scene
            .fields(SETS, "/status/state")
            .await
            .iter()
            .filter(|found| *found == state)
            .count()
            == count
    };
    scene
        .cluster
        .until(&format!("{count} sets are {state}"), has_state)
        .await;
}

/// Repeats a command for a flow, which the host refuses until the flow has reached the step.
async fn until_accepted(scene: &Scene<'_>, command: &str) {
    let is_accepted = async || {
        let printed = scene.shell(&format!("configurator {command} 2>&1 || echo REFUSED"));
        eprintln!("{command}: {printed}");
        !printed.contains("REFUSED")
    };
    scene.cluster.until(command, is_accepted).await;
}

/// Returns the members of all sets, without what the controllers of Kubernetes write.
async fn members(scene: &Scene<'_>) -> Vec<Value> {
    let mut members = scene
        .fields("/api/v1/configmaps?labelSelector=part", "")
        .await;
    for path in [DEPLOYMENTS, "/apis/batch/v1/jobs"] {
        for workload in scene.fields(path, "").await {
            members.push(json!([
                workload["metadata"]["uid"],
                workload["metadata"]["labels"],
                workload["spec"]
            ]));
        }
    }
    members
}

async fn passwords(scene: &Scene<'_>) -> BTreeSet<(String, String)> {
    let store = KubernetesSecretStore::new(scene.cluster.client.clone(), NAMESPACE);
    backup::passwords(&store).await.unwrap()
}
