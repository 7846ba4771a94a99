//! Tests the Helm chart in `deploy/helm`.

mod values;

use std::path::Path;

use configurator_tests::controlplane::ControlPlaneOptions;
use expect_test::expect;
use serde_json::{Value, json};

use crate::deploy::cluster::{Cluster, file, rbac};
use crate::deploy::kustomize::check_settings;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_chart_is_installed_and_upgraded_by_helm() {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let chart = file("deploy/helm/configurator");
    let chart = chart.display();
    let pod_config = file("configurators/pod-config");
    let flags = "--output values --name shop-configurator --namespace shop";
    let permissions = rbac(&[&pod_config], flags);
    let more = "
etcd: {endpoints: ['https://etcd-0:2379', 'https://etcd-1:2379'], tlsSecret: etcd-client}
settings:
  grace_seconds: 20
  log: info,configurator=debug
  etcd: {timeout_seconds: 4}
  vault: {addresses: ['https://vault:8200'], auth: {method: kubernetes, role: configurator}}
serviceMonitor: {enabled: true}
podAnnotations: {team: shop}
";
    let values = format!("{permissions}{more}");
    cluster.helm(&format!("lint --strict --values - {chart}"), &values);
    let render = format!("template shop {chart} --namespace shop --values -");
    let manifests = cluster.helm(&render, &values);
    let objects: Vec<Value> = configurator_yaml::from_multiple(&manifests).unwrap();
    let mut settings = None;
    for object in &objects {
        if object["kind"] == "ConfigMap" {
            settings = object["data"]["config.toml"].as_str();
        }
    }
    expect![[r#"
        admin_socket = "/cache/admin.sock"
        compile_memory = "640Mi"
        grace_seconds = 20
        guest_memory = "256Mi"
        in_cluster = true
        log = "info,configurator=debug"
        log_format = "json"
        metrics_listen = "0.0.0.0:9090"
        module_cache = "/cache/modules"
        module_copies = "/cache/copies"
        modules = ["/modules"]
        parallel_compilations = 2
        read_cache_memory = "128Mi"
        response_memory = "128Mi"

        [etcd]
          ca = "/etcd/ca.crt"
          cert = "/etcd/tls.crt"
          endpoints = ["https://etcd-0:2379", "https://etcd-1:2379"]
          key = "/etcd/tls.key"
          prefix = "configurator/"
          timeout_seconds = 4

        [sharding]
          name = "shop-configurator"
          shards = 16

        [vault]
          addresses = ["https://vault:8200"]
          [vault.auth]
            method = "kubernetes"
            role = "configurator"
    "#]]
    .assert_eq(settings.unwrap());
    let folder = tempfile::tempdir().unwrap();
    let settings_file = folder.path().join("config.toml");
    std::fs::write(&settings_file, settings.unwrap()).unwrap();
    check_settings(&settings_file);

    cluster.namespace("shop").await;
    expect![[r#"
        networkpolicy.networking.k8s.io/shop-configurator serverside-applied
        poddisruptionbudget.policy/shop-configurator serverside-applied
        serviceaccount/shop-configurator serverside-applied
        configmap/shop-configurator serverside-applied
        clusterrole.rbac.authorization.k8s.io/shop-configurator serverside-applied
        clusterrole.rbac.authorization.k8s.io/shop-configurator-finalizers serverside-applied
        clusterrolebinding.rbac.authorization.k8s.io/shop-configurator serverside-applied
        clusterrolebinding.rbac.authorization.k8s.io/shop-configurator-finalizers serverside-applied
        role.rbac.authorization.k8s.io/shop-configurator serverside-applied
        rolebinding.rbac.authorization.k8s.io/shop-configurator serverside-applied
        service/shop-configurator serverside-applied
        deployment.apps/shop-configurator serverside-applied
        servicemonitor.monitoring.coreos.com/shop-configurator serverside-applied
        validatingadmissionpolicy.admissionregistration.k8s.io/shop-configurator-commands serverside-applied
        validatingadmissionpolicybinding.admissionregistration.k8s.io/shop-configurator-commands serverside-applied
    "#]]
    .assert_eq(&cluster.apply_strictly(&manifests));
    cluster.kubectl("delete -f -", &manifests);

    let install = format!("upgrade --install shop {chart} --namespace shop --values -");
    let versions = || {
        let command = "get networkpolicies,configmaps,services,roles,rolebindings,servicemonitors --namespace shop";
        let options = "--selector app.kubernetes.io/instance=shop --output custom-columns=:kind,:metadata.resourceVersion";
        cluster.kubectl(&format!("{command} {options} --no-headers"), "")
    };
    cluster.helm(&install, &values);
    let before = versions();
    assert_eq!(before.lines().count(), 6, "{before}");
    cluster.helm(&install, &values);
    assert_eq!(versions(), before);
    cluster.helm("uninstall shop --namespace shop --wait", "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_chart_refuses_wildcards_and_misspelled_values() {
    let cluster = Cluster::shared().await;
    let chart = file("deploy/helm/configurator");
    let refused = |values: &str| refusal(&cluster, &chart, values);
    expect!["- at '': additional properties 'replica' not allowed"]
        .assert_eq(&refused("replica: 3"));
    expect!["- at '/rbac/cluster/0/resources/0': '*' does not match pattern '^[^*]*$'"].assert_eq(
        &refused("rbac: {cluster: [{apiGroups: [''], resources: ['*'], verbs: [get]}]}"),
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_chart_refuses_replicas_without_shared_stores() {
    let cluster = Cluster::shared().await;
    let render = format!(
        "template shop {} --values -",
        file("deploy/helm/configurator").display()
    );
    let refused = |values: &str| {
        let stderr = cluster.helm_fails(&render, values);
        let reason = stderr.rsplit_once("): ").map(|(_, reason)| reason);
        reason
            .and_then(|reason| reason.lines().next())
            .map(str::to_owned)
            .unwrap_or(stderr)
    };
    expect![
        "sharding needs a shared config store; set etcd.endpoints, or clusterStore.enabled: true without settings.data_dir, or replicas: 1 and shards: 0"
    ]
    .assert_eq(&refused("clusterStore: {enabled: false}"));
    let etcd = "etcd: {endpoints: ['https://etcd:2379']}";
    expect!["sharding needs a shared secret store, so that all replicas use the same secrets and seal key; set settings.vault, or clusterStore.enabled: true, or replicas: 1 and shards: 0"]
        .assert_eq(&refused(etcd));
    expect!["sharding needs a shared secret store, so that all replicas use the same secrets and seal key; set settings.vault, or clusterStore.enabled: true, or replicas: 1 and shards: 0"]
        .assert_eq(&refused(&format!("replicas: 1\n{etcd}")));
    expect!["without shards, every replica would process every object; set shards, or replicas: 1"]
        .assert_eq(&refused("shards: 0"));
    expect!["replicas cannot share the volume of persistence; set replicas: 1, or use etcd.endpoints instead"].assert_eq(&refused("persistence: {enabled: true}"));
    assert!(
        !cluster
            .helm(&render, "{replicas: 1, shards: 0}")
            .contains("cluster_store")
    );
    assert!(
        cluster
            .helm(&render, &format!("clusterStore: {{enabled: true}}\n{etcd}"))
            .contains("cluster_store")
    );
}

#[tokio::test]
async fn the_chart_grants_the_printed_permissions_of_the_cluster_store() {
    let rules = |objects: Vec<Value>| {
        let mut rules = Vec::new();
        for object in &objects {
            let granted = object["rules"].as_array().into_iter().flatten();
            rules.extend(
                granted.map(|rule| (object["metadata"]["namespace"].clone(), rule.clone())),
            );
        }
        rules
    };
    let printed = rules(
        configurator_yaml::from_multiple(&rbac(&[], "--cluster-store --namespace shop")).unwrap(),
    );
    let mut rendered = rules(render("shop", "clusterStore: {enabled: true}").await);
    rendered.retain(|(_, rule)| {
        rule["resources"] != json!(["clusterconfigurators/status", "configurators/status"])
    });
    assert!(
        printed.len() == rendered.len() && printed.iter().all(|rule| rendered.contains(rule)),
        "{printed:?}\n{rendered:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_chart_mounts_a_policy_and_a_volume_for_recordings() {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    let chart = file("deploy/helm/configurator");
    let install = format!(
        "upgrade --install team {} --namespace team --create-namespace --values -",
        chart.display()
    );
    let values = |registry: &str| {
        format!(
            "{{replicas: 1, shards: 0, recordings: {{volume: {{emptyDir: {{}}}}}}, policy: {{modules: {{registries: ['{registry}']}}}}}}"
        )
    };
    let get = |kind: &str| -> Value {
        let text = cluster.kubectl(
            &format!("get {kind} team-configurator --namespace team --output json"),
            "",
        );
        serde_json::from_str(&text).unwrap()
    };
    let notes = cluster.helm(&install, &values("example.org/a/*"));
    assert!(
        notes.contains(
            "--name team-configurator --service-account team-configurator --namespace team"
        ),
        "{notes}"
    );
    assert_eq!(notes.matches("WARNING").count(), 2, "{notes}");

    let files = &get("configmap")["data"];
    let settings = files["config.toml"].as_str().unwrap();
    for line in [
        "policy = \"/config/policy.yaml\"",
        "record = \"/recordings/runs\"",
    ] {
        assert!(settings.contains(line), "{settings}");
    }
    assert_eq!(
        files["policy.yaml"],
        "modules:\n  registries:\n  - example.org/a/*\n"
    );
    let pod = get("deployment")["spec"]["template"].take();
    assert_eq!(pod["spec"]["volumes"][1]["configMap"]["optional"], true);
    assert_eq!(
        pod["spec"]["containers"][0]["volumeMounts"][3]["mountPath"],
        "/recordings"
    );

    // A new policy restarts the host.
    cluster.helm(&install, &values("example.org/b/*"));
    assert_ne!(get("deployment")["spec"]["template"], pod);
    cluster.helm("uninstall team --namespace team --wait", "");
}

#[tokio::test]
async fn empty_lists_open_no_traffic() {
    let values = "networkPolicy: {egressPorts: [], metricsFrom: []}";
    let objects = render("shop", values).await;
    let policy = &find(&objects, "NetworkPolicy")["spec"];
    assert_eq!(policy["ingress"], Value::Null);
    let namespace = |rule: &Value| {
        rule["to"][0]["namespaceSelector"]["matchLabels"]["kubernetes.io/metadata.name"].clone()
    };
    let peers = Vec::from_iter(policy["egress"].as_array().unwrap().iter().map(namespace));
    assert_eq!(peers, ["kube-system", "openshift-dns"]);
}

#[tokio::test]
async fn names_stay_text_and_integers_stay_integers() {
    let values = r#"
settings: {state_retention_seconds: 2592000, log: "a\u2028b", etcd: {timeout_seconds: 1000000}}
etcd: {tlsSecret: "2026"}
modules: {configMap: "2026"}
serviceAccount: {name: "2026", annotations: {year: 2026}}
serviceMonitor: {enabled: true, labels: {year: 2026}}
podAnnotations: {year: 2026}
nodeSelector: {year: 2026}
rbac:
  cluster: &rules [{apiGroups: [""], resources: [pods], verbs: [get]}]
  namespaces: {"2026": *rules}
  serviceAccounts: {"2026": {"2026": *rules}}
"#;
    let objects = render("2026", values).await;
    let text = json!(objects).to_string();
    assert!(!text.contains(":2026"), "{text}");
    assert_eq!(
        find(&objects, "Service")["metadata"]["name"],
        "metrics-2026-configurator"
    );
    let settings = find(&objects, "ConfigMap")["data"]["config.toml"]
        .as_str()
        .unwrap();
    for value in ["= 2592000\n", "= 1000000\n", r#"= "a\u2028b""#] {
        assert!(settings.contains(value), "{settings}");
    }
}

#[tokio::test]
async fn the_cluster_may_assign_the_user_and_the_groups() {
    let unset = "podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}";
    for (values, id) in [("", json!(65532)), (unset, Value::Null)] {
        let objects = render("shop", values).await;
        let context = &find(&objects, "Deployment")["spec"]["template"]["spec"]["securityContext"];
        assert_eq!(context["runAsNonRoot"], true);
        for field in ["runAsUser", "runAsGroup", "fsGroup"] {
            assert_eq!(context[field], id);
        }
    }
}

#[tokio::test]
async fn webhooks_add_a_service_an_ingress_rule_and_named_permissions() {
    assert!(
        !json!(render("shop", "{}").await)
            .to_string()
            .contains("ebhook")
    );
    let objects = render("shop", "webhooks: {enabled: true}").await;
    assert!(objects.iter().any(|object| object["kind"] == "Service"
        && object["metadata"]["name"] == "shop-configurator-webhooks"));
    assert_eq!(
        find(&objects, "ValidatingWebhookConfiguration")["metadata"]["name"],
        "shop-configurator"
    );
    assert_eq!(
        find(&objects, "NetworkPolicy")["spec"]["ingress"][0],
        json!({"ports": [{"port": "webhooks"}]})
    );
    let rules = |objects: &[Value]| {
        let rules = objects
            .iter()
            .filter_map(|object| object["rules"].as_array())
            .flatten();
        Vec::from_iter(
            rules
                .filter(|rule| rule.to_string().contains("webhook"))
                .cloned(),
        )
    };
    let printed: Vec<Value> = configurator_yaml::from_multiple(&rbac(
        &[],
        "--webhooks --name shop-configurator --namespace shop",
    ))
    .unwrap();
    assert_eq!(
        (rules(&objects), 2),
        (rules(&printed), rules(&printed).len())
    );

    let objects = render(
        "shop",
        "webhooks: {enabled: true, issuerRef: {name: ca}, from: []}",
    )
    .await;
    let secret = &find(&objects, "Certificate")["spec"]["secretName"];
    assert_eq!(rules(&objects)[1]["resourceNames"], json!([secret]));
    let settings = find(&objects, "ConfigMap")["data"]["config.toml"]
        .as_str()
        .unwrap();
    assert!(
        settings.contains(&format!("certificate_secret = {secret}")),
        "{settings}"
    );
    assert!(
        !find(&objects, "NetworkPolicy")
            .to_string()
            .contains("webhooks")
    );
}

/// Renders a release with one replica, in the namespace of the same name.
async fn render(name: &str, values: &str) -> Vec<Value> {
    let chart = file("deploy/helm/configurator");
    let command = format!(
        "template {name} {} --namespace {name} --set replicas=1,shards=0 --values -",
        chart.display()
    );
    configurator_yaml::from_multiple(&Cluster::shared().await.helm(&command, values)).unwrap()
}

fn find<'a>(objects: &'a [Value], kind: &str) -> &'a Value {
    objects
        .iter()
        .find(|object| object["kind"] == kind)
        .unwrap()
}

#[track_caller]
fn refusal(cluster: &Cluster, chart: &Path, values: &str) -> String {
    let stderr = cluster.helm_fails(
        &format!("template shop {} --values -", chart.display()),
        values,
    );
    stderr
        .lines()
        .filter(|line| line.starts_with("- "))
        .collect::<Vec<_>>()
        .join("\n")
}
