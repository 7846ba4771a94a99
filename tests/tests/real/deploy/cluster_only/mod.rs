//! Hosts that have only the cluster, with the arguments, settings and roles that the chart renders.

mod endpoint;
mod laptop;
mod requests;
mod restore;
mod scene;
mod uninstall;

use configurator_tests::controlplane::ControlPlaneOptions;

use self::scene::{Scene, THINGS};
use crate::deploy::cluster::Cluster;

/// The number of objects for each Configurator. Their uids spread them over the hosts.
const COUNT: usize = 6;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_state_survives_kills_a_pause_and_the_uninstall() {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut scene = Scene::new(&cluster).await;
    cluster.helm(&Scene::helm_arguments(), "");
    scene.start().await;
    scene.until_holders(2).await;
    scene.stop("TERM");

    scene.install("").await;
    scene.until_holders(2).await;
    scene.create("a", &["shop", "order", "visitor"], COUNT);
    scene.finish_rollout("1", COUNT).await;
    scene
        .until_orders("a", "/status/step", "Approve", COUNT)
        .await;
    scene.until_requests("/register/a-visitor-0", 1).await;
    let key = scene.state_key().await;

    // Both hosts die in a rollout and in flows, with a `once` request and the request of a chain in flight.
    scene.begin_rollout("2", COUNT).await;
    scene.create("held", &["order", "visitor"], 1);
    scene.until_requests("/once/reserve/held", 1).await;
    scene.until_requests("/register/held", 1).await;
    scene.stop("KILL");
    let sent = scene.endpoint.count("/register/held");
    scene.until_members("second", "1", COUNT).await;
    scene.shell("kubectl delete things a-visitor-0 a-shop-0 --wait=false");
    let sets = COUNT - 1;
    scene.start().await;
    scene.finish_rollout("2", sets).await;
    scene.until_requests("/cleanup/a-visitor-0", 1).await;
    scene.until_logged("an earlier request").await;
    assert_eq!(scene.endpoint.count("/register/held"), sent);
    scene.shell("configurator retry default/visitors");
    scene.until_requests("/register/held", sent + 1).await;
    scene
        .until_orders("held", "/status/phase", "Interrupted", 1)
        .await;

    // A host wakes up after the other has finished its flows and its rollouts.
    scene.until_holders(2).await;
    scene.begin_rollout("3", sets).await;
    scene.hosts[0].signal("STOP").unwrap();
    scene.until_holders(1).await;
    for index in 0..COUNT {
        scene.shell(&format!(
            "configurator approve orders default/a-order-{index}"
        ));
    }
    scene
        .until_orders("a", "/status/phase", "Done", COUNT)
        .await;
    scene.finish_rollout("3", sets).await;
    scene.hosts[0].signal("CONT").unwrap();
    scene.until_holders(2).await;
    scene.begin_rollout("4", sets).await;
    scene.finish_rollout("4", sets).await;
    scene
        .until_orders("a", "/status/phase", "Done", COUNT)
        .await;

    // The killed hosts stored this revision.
    scene.shell("kubectl exec $POD -- configurator undo shops default/a-shop-1 --to 1 --yes");
    scene
        .until_fields(
            "/api/v1/configmaps?fieldSelector=metadata.name=a-shop-1-second",
            "/data/version",
            "1",
            1,
        )
        .await;

    assert_ne!(scene.finalizers(), "");
    scene.follow("Delete the Configurators");
    scene.stop("TERM");
    scene.follow("Remove the hosts");
    assert_eq!(scene.finalizers(), "");
    assert_eq!(scene.state_key().await, key);
    scene.until_members("second", "", sets).await;
    assert_eq!(scene.endpoint.count("/once/"), 2 * COUNT + 1);
    assert_eq!(
        scene.endpoint.count("/cleanup/"),
        scene.endpoint.count("/cleanup/a-visitor-0")
    );
    scene.endpoint.check();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repeated_kills_amid_writes_lose_no_state() {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    let mut scene = Scene::new(&cluster).await;
    scene.install("").await;
    for round in 1..=5 {
        let group = format!("round{round}");
        scene.create(&group, &["visitor", "shop", "order"], COUNT);
        scene
            .until_requests(&format!("/once/reserve/{group}"), round)
            .await;
        scene.stop("KILL");
        scene.start().await;
        scene.finish_rollout("1", round * COUNT).await;
        let is_at_rest = async || {
            let statuses = scene
                .fields(&format!("{THINGS}?labelSelector=role=order"), "/status")
                .await;
            statuses
                .iter()
                .filter(|status| status["step"] == "Approve" || status["phase"] == "Interrupted")
                .count()
                == round * COUNT
        };
        cluster
            .until("every flow waits for a person", is_at_rest)
            .await;
    }
    scene.endpoint.check();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reinstall_continues_and_the_last_uninstall_needs_no_host() {
    let cluster = Cluster::private(&ControlPlaneOptions::CLUSTER).await;
    let mut scene = Scene::new(&cluster).await;
    scene.install("").await;
    scene.create("a", &["shop", "order"], 1);
    scene.finish_rollout("1", 1).await;
    scene.until_orders("a", "/status/step", "Approve", 1).await;
    scene.stop("TERM");
    scene.follow("Remove the hosts");

    scene.install("").await;
    scene.begin_rollout("2", 1).await;
    scene.finish_rollout("2", 1).await;
    scene.shell("configurator approve orders default/a-order-0");
    scene.until_orders("a", "/status/phase", "Done", 1).await;
    scene.endpoint.check();
    scene.stop("TERM");
    scene.follow("Remove the hosts");

    assert_ne!(scene.finalizers(), "");
    scene.follow("If the hosts are already gone");
    assert_eq!(scene.finalizers(), "");
    scene.follow("Delete the state");
    assert_eq!(
        scene.shell("kubectl get secrets,leases --namespace configurator --output name"),
        ""
    );
    assert!(
        !scene
            .shell("kubectl get crds --output name")
            .contains("configurator.dev")
    );
    scene.until_members("second", "2", 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_volume_keeps_the_config_store_of_handlers() {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    let mut scene = Scene::new(&cluster).await;
    scene.install("").await;
    scene.create("a", &["shop"], 1);
    scene.finish_rollout("1", 1).await;
    scene.shell("kubectl wait --for condition=Durable=False clusterconfigurator/notes");
    scene.stop("TERM");

    scene
        .install("replicas: 1\npersistence: {enabled: true}")
        .await;
    scene.create("a", &["note"], 1);
    scene
        .until_fields(THINGS, "/status/note", "written", 1)
        .await;
    scene.begin_rollout("2", 1).await;
    scene.stop("KILL");
    scene.start().await;
    scene.finish_rollout("2", 1).await;
    let status = scene.shell("kubectl get clusterconfigurator notes --output yaml");
    assert!(!status.contains("ConfigStoreInMemory"), "{status}");
    scene.stop("TERM");
    scene.follow("Remove the hosts");
    scene.shell("grep --quiet a-note-0 claims/configurator/host/config.redb");
    let claims = scene
        .fields("/api/v1/persistentvolumeclaims", "/metadata")
        .await;
    assert!(claims[0]["deletionTimestamp"].is_null());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn adding_etcd_for_handlers_keeps_the_state() {
    let cluster = Cluster::private(&ControlPlaneOptions {
        stores: 1,
        ..ControlPlaneOptions::API
    })
    .await;
    let mut scene = Scene::new(&cluster).await;
    scene.install("").await;
    scene.create("a", &["shop", "visitor"], COUNT);
    scene.finish_rollout("1", COUNT).await;
    scene.until_requests("/register/a-visitor-0", 1).await;
    scene.stop("TERM");

    let (ca, etcd) = (&cluster.info.ca, &cluster.info.store);
    let files = format!(
        "ca.crt={ca:?},tls.crt={:?},tls.key={:?}",
        etcd.cert, etcd.key
    );
    scene.shell(&format!("kubectl create secret generic etcd --namespace configurator --from-file {files}; kubectl delete thing a-visitor-0"));
    let values = format!(
        "clusterStore: {{enabled: true}}\netcd: {{endpoints: {:?}, tlsSecret: etcd}}",
        etcd.endpoints
    );
    let refusal = cluster.helm_fails(&Scene::helm_arguments(), &values);
    assert!(refusal.contains("moves the fences"), "{refusal}");
    scene.install("replicas: 0").await;
    scene.install(&values).await;
    scene.create("a", &["note"], 1);
    scene
        .until_fields(THINGS, "/status/note", "written", 1)
        .await;
    scene.until_requests("/cleanup/a-visitor-0", 1).await;
    scene.begin_rollout("2", COUNT).await;
    scene.finish_rollout("2", COUNT).await;
    scene.endpoint.check();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upgrade_changes_the_stores_only_while_the_hosts_are_stopped() {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await;
    let install = Scene::helm_arguments();
    let servers = "{etcd: {endpoints: ['https://127.0.0.1:1']}, settings: {vault: {addresses: ['https://127.0.0.1:1']}}}";
    // Stores in memory have nothing to move.
    cluster.helm(&install, "{replicas: 1, shards: 0}");
    // Earlier charts left the strategy to the server's defaults.
    let manifests = cluster.helm("get manifest configurator --namespace configurator", "");
    let mut objects: Vec<serde_json::Value> = configurator_yaml::from_multiple(&manifests).unwrap();
    objects.retain(|object| object["kind"] == "Deployment");
    let spec = objects[0]["spec"].as_object_mut().unwrap();
    spec.remove("strategy").unwrap();
    let apply = "apply --server-side --field-manager helm -f -";
    cluster.kubectl(apply, &objects[0].to_string());
    for strategy in ["RollingUpdate", "Recreate"] {
        cluster.helm(&install, "{replicas: 1, persistence: {enabled: true}}");
        let command = "get deployment configurator --namespace configurator --output jsonpath={.spec.strategy.type}";
        assert_eq!(cluster.kubectl(command, ""), strategy);
    }
    cluster.helm(&install, "");
    for (old, new) in [("", servers), (servers, "")] {
        let refusal = cluster.helm_fails(&install, new);
        assert!(refusal.contains("configurator store export"), "{refusal}");
        cluster.helm(&format!("{install} --set replicas=0"), old);
        cluster.helm(&install, new);
    }
}
