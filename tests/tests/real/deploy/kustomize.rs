//! Tests the manifests in `deploy/kustomize`.

use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::program::Program;
use expect_test::expect;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};

use crate::deploy::cluster::{Cluster, check_generated, file, rbac};

#[test]
fn the_committed_manifests_match_the_generated_ones() {
    let definition = Program::new("crds").succeeds().unwrap();
    check_generated("deploy/kustomize/base/crd.yaml", &definition);
    check_generated(
        "deploy/helm/configurator/crds/configurator.yaml",
        &definition,
    );
    check_generated(
        "deploy/kustomize/cluster-store/rbac.yaml",
        &rbac(&[], "--cluster-store"),
    );
    // Run the command that the kustomization of pod-config documents.
    let program = Program::new("rbac")
        .args("--filename configurators/pod-config --no-statuses")
        .folder(&file(""));
    check_generated(
        "deploy/kustomize/pod-config/rbac.yaml",
        &program.succeeds().unwrap(),
    );
}

#[test]
fn the_base_settings_are_valid() {
    check_settings(&file("deploy/kustomize/base/config.toml"));
    check_settings(&file("deploy/kustomize/cluster-store/config.toml"));
}

/// Checks that the program accepts the settings and fails only because it is not running in a Pod.
#[track_caller]
pub fn check_settings(settings: &std::path::Path) {
    let stderr = Program::new("run")
        .arg("--config")
        .arg(settings)
        .fails()
        .unwrap();
    assert!(
        stderr.contains("not running in a Pod with a service account"),
        "{stderr}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_manifests_are_accepted_by_a_real_cluster() {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let folder = file("deploy/kustomize/pod-config");
    let manifests = cluster.kubectl(&format!("kustomize {}", folder.display()), "");
    expect![[r#"
        namespace/configurator serverside-applied
        customresourcedefinition.apiextensions.k8s.io/clusterconfigurators.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/clusterflows.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/commands.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/configuratorpolicies.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/configurators.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/flows.configurator.dev serverside-applied
        customresourcedefinition.apiextensions.k8s.io/objectsets.configurator.dev serverside-applied
        serviceaccount/configurator serverside-applied
        role.rbac.authorization.k8s.io/configurator serverside-applied
        clusterrole.rbac.authorization.k8s.io/configurator serverside-applied
        clusterrole.rbac.authorization.k8s.io/configurator-finalizers serverside-applied
        rolebinding.rbac.authorization.k8s.io/configurator serverside-applied
        clusterrolebinding.rbac.authorization.k8s.io/configurator serverside-applied
        clusterrolebinding.rbac.authorization.k8s.io/configurator-finalizers serverside-applied
        configmap/configurator-6bhc5k7927 serverside-applied
        service/configurator serverside-applied
        deployment.apps/configurator serverside-applied
        poddisruptionbudget.policy/configurator serverside-applied
        validatingadmissionpolicy.admissionregistration.k8s.io/configurator-commands serverside-applied
        validatingadmissionpolicybinding.admissionregistration.k8s.io/configurator-commands serverside-applied
        servicemonitor.monitoring.coreos.com/configurator serverside-applied
        networkpolicy.networking.k8s.io/configurator serverside-applied
    "#]].assert_eq(&cluster.apply_strictly(&manifests));
    // The namespace admits only Pods that meet the `restricted` Pod Security Standard, so their creation proves compliance.
    let pods: Api<Pod> = Api::namespaced(cluster.client.clone(), "configurator");
    cluster
        .until("two replicas", async || {
            let found = pods.list(&ListParams::default()).await.unwrap();
            found.items.len() == 2
        })
        .await;

    let folder = file("deploy/kustomize/cluster-store");
    let manifests = cluster.kubectl(&format!("kustomize {}", folder.display()), "");
    for dependency in ["[etcd]", "[vault]", "secretName:", "kind: ServiceMonitor"] {
        assert!(!manifests.contains(dependency), "{dependency}");
    }
    cluster.kubectl("apply --server-side --validate=strict -f -", &manifests);
}
