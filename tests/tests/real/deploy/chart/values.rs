//! The values that cluster policies demand, and the commands that users repeat.

use std::fs;

use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::program::Program;
use configurator_tests::tutorial;
use serde_json::{Value, json};

use super::{find, render};
use crate::deploy::cluster::{Cluster, file, rbac};

#[tokio::test]
async fn the_usual_values_reach_their_objects_and_change_no_selector() {
    let digest = format!("sha256:{}", "a".repeat(64));
    let values = "
nameOverride: hosts
commonLabels: {year: 2026, app.kubernetes.io/name: other}
commonAnnotations: {year: 2026}
podLabels: {tier: gold, app.kubernetes.io/instance: other}
priorityClassName: high
topologySpreadConstraints: [{topologyKey: zone}]
hostNetwork: true
webhooks: {enabled: true}
persistence: {enabled: true}
serviceMonitor: {enabled: true, labels: {year: 2026}}
prometheusRule: {enabled: true}
grafanaDashboard: {enabled: true}
rbac: {cluster: [{apiGroups: [''], resources: [pods], verbs: [get]}]}
";
    let objects = render("shop", &format!("{values}image: {{digest: '{digest}'}}")).await;
    for metadata in objects.iter().map(|object| &object["metadata"]) {
        assert!(metadata["name"].as_str().unwrap().starts_with("shop-hosts"));
        assert_eq!(metadata["labels"]["year"], "2026", "{metadata}");
        assert_eq!(metadata["annotations"]["year"], "2026", "{metadata}");
    }
    let deployment = &find(&objects, "Deployment")["spec"];
    let selector = json!({"matchLabels": {"app.kubernetes.io/name": "configurator", "app.kubernetes.io/instance": "shop"}});
    assert_eq!(deployment["selector"], selector);
    let labels = &deployment["template"]["metadata"]["labels"];
    assert!(labels["tier"] == "gold" && !labels.to_string().contains("other"));
    let pod = &deployment["template"]["spec"];
    assert_eq!(pod["priorityClassName"], "high");
    assert_eq!(pod["dnsPolicy"], "ClusterFirstWithHostNet");
    assert_eq!(
        pod["topologySpreadConstraints"][0]["labelSelector"],
        selector
    );
    let image = pod["containers"][0]["image"].as_str().unwrap();
    assert!(image.ends_with(&format!("@{digest}")), "{image}");
}

#[tokio::test]
async fn a_resolver_on_the_node_is_reachable() {
    let peers = json!([{"ipBlock": {"cidr": "127.0.0.53/32"}}]);
    for to in [Value::Null, peers] {
        let objects = render("shop", &json!({"networkPolicy": {"dnsTo": to}}).to_string()).await;
        let rule = &find(&objects, "NetworkPolicy")["spec"]["egress"][2];
        assert_eq!(rule["ports"][0], json!({"port": 53, "protocol": "UDP"}));
        assert_eq!(rule["to"], to);
    }
}

/// Returns a ClusterConfigurator that may apply the ConfigMap `page`.
fn configurator(name: &str, page: &str) -> String {
    let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["default"], "names": [page], "verbs": ["apply"]});
    let watch = json!({"apiVersion": "v1", "kind": "Namespace"});
    configurator_tests::configurator::scripted(
        name,
        watch,
        json!({}),
        json!({"kubernetes": [rule]}),
    )
    .to_string()
}

#[tokio::test]
async fn appended_values_keep_the_earlier_permissions() {
    let folder = tempfile::tempdir().unwrap();
    let pages = ["first-page", "second-page", "third-page"];
    for page in pages {
        fs::write(folder.path().join("a.yaml"), configurator(page, page)).unwrap();
        let append = Program::with_shell_setup("exec >> values.yaml", "rbac");
        append
            .args("-f a.yaml -o values")
            .folder(folder.path())
            .succeeds()
            .unwrap();
    }
    let values = fs::read_to_string(folder.path().join("values.yaml")).unwrap();
    let rendered = json!(render("shop", &values).await).to_string();
    assert!(pages.iter().all(|page| rendered.contains(page)), "{values}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn upgrades_keep_other_permissions_and_refuse_unsafe_changes() {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    let chart = file("deploy/helm/configurator");
    let upgrade = format!(
        "upgrade --install configurator {} --namespace configurator --create-namespace --reuse-values --values -",
        chart.display()
    );
    let manifest = tempfile::NamedTempFile::new().unwrap();
    for (name, page) in [("a", "old-page"), ("b", "b-page"), ("a", "new-page")] {
        fs::write(&manifest, configurator(name, page)).unwrap();
        cluster.helm(&upgrade, &rbac(&[manifest.path()], "--separate -o values"));
        cluster.kubectl(
            "apply --server-side -f -",
            &rbac(&[manifest.path()], "--separate"),
        );
    }
    let own = rbac(&[], "--cluster-store --separate");
    cluster.kubectl("apply --server-side -f -", &own);
    for roles in ["configurator", "configurator:for:a configurator:for:b"] {
        let rules = cluster.kubectl(&format!("get role {roles} -n default -o yaml"), "");
        let granted = ["old-page", "b-page", "new-page"].map(|page| rules.contains(page));
        assert_eq!(granted, [false, true, true], "{rules}");
    }

    let refusal = cluster.helm_fails(&upgrade, "fullnameOverride: hosts");
    assert!(refusal.contains("first stop the hosts"), "{refusal}");
    cluster.helm(&upgrade, "{replicas: 0, persistence: {enabled: true}}");
    let refusal = cluster.helm_fails(&upgrade, "fullnameOverride: hosts");
    assert!(refusal.contains("existingClaim: configurator"), "{refusal}");
    cluster.helm(
        &upgrade,
        "{fullnameOverride: hosts, persistence: {existingClaim: configurator}}",
    );

    let page = tutorial::page("deploy/README.md").unwrap();
    let apply = page
        .lines()
        .find_map(|line| line.strip_prefix("configurator crds | kubectl "));
    let current = Program::new("crds").succeeds().unwrap();
    let next = current.replace("description: The ", "description: A ");
    assert!(next != current);
    cluster.kubectl(apply.unwrap(), &next);
}
