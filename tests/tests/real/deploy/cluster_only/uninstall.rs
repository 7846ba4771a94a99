//! The documented steps of an uninstall, with Configurators in the short form and with separate roles.

use configurator_tests::controlplane::ControlPlaneOptions;

use super::endpoint::Endpoint;
use super::scene::Scene;
use crate::deploy::cluster::Cluster;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_of_the_short_form_stay_and_no_role_remains() {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let files = ["workload.yaml", "uninstall.yaml"];
    let mut scene = Scene::with_workloads(&cluster, Endpoint::start().await, &files);
    scene.install("").await;
    scene.shell("cp workload.yaml operator.yaml; configurator rbac --separate -f operator.yaml | kubectl apply --server-side -f -");
    scene.create("a", &["short"], 1);
    let members = "/api/v1/configmaps?labelSelector=part=short";
    scene
        .until_fields(members, "/metadata/name", "a-short-0", 1)
        .await;

    scene.follow("Delete the Configurators");
    assert_eq!(scene.fields(members, "/metadata/name").await, ["a-short-0"]);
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
