//! The documented steps of an uninstall, with Configurators in the short form and with separate roles.

use configurator_tests::controlplane::ControlPlaneOptions;

use super::endpoint::Endpoint;
use super::scene::{Scene, THINGS};
use crate::deploy::cluster::Cluster;

const MEMBERS: &str = "/api/v1/configmaps?labelSelector=part=short";

/// Installs the hosts, and waits for one owner of the short form.
async fn install(cluster: &Cluster) -> Scene<'_> {
    let files = ["workload.yaml", "uninstall.yaml"];
    let mut scene = Scene::with_workloads(cluster, Endpoint::start().await, &files);
    scene.install("").await;
    scene.create("a", &["short"], 1);
    scene.shell("kubectl wait --for=condition=Ready thing/a-short-0 --timeout=60s");
    scene
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_released_owner_keeps_its_members_and_is_no_longer_ready() {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut scene = install(&cluster).await;
    scene.stop("TERM");
    scene.follow("If the hosts are already gone");
    assert_eq!(scene.fields(MEMBERS, "/metadata/name").await, ["a-short-0"]);
    assert_eq!(scene.fields(THINGS, "/status/note").await, ["kept"]);
    assert_eq!(scene.fields(THINGS, "/status/conditions/0").await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_of_the_short_form_stay_and_no_role_remains() {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut scene = install(&cluster).await;
    scene.shell("configurator rbac --separate -f workload.yaml | kubectl apply --server-side -f -");
    scene.shell("cp workload.yaml operator.yaml");

    scene.follow("Delete the Configurators");
    assert_eq!(scene.fields(MEMBERS, "/metadata/name").await, ["a-short-0"]);
    scene.stop("TERM");
    scene.follow("Remove the hosts");

    let has_roles = || {
        let roles = scene.shell("kubectl get clusterroles,clusterrolebindings,roles,rolebindings --all-namespaces --output name");
        roles.contains("/configurator")
    };
    assert!(has_roles());
    scene.follow("Delete the roles");
    assert!(!has_roles());
}
