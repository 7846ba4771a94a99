//! The example operators in TypeScript and Python.

use anyhow::Result;
use configurator_tests::operator::Operator;
use serde_json::json;

use super::cluster::file;
use super::example::Example;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_reloader_starts_a_rollout_with_one_request() {
    let example = Example::new("reloader", "javascript");
    example.simulate();
    let mut installed = example.install("--no-statuses").await;
    let sample = example.read("sample.yaml");
    let generation = "get deployment web -o jsonpath={.metadata.generation}";
    installed.apply(&sample);
    installed.start(|program| program);
    installed.until(generation, "2");
    installed.kubectl("create secret generic login --from-literal=password=hunter22");
    installed.until(generation, "3");

    installed.requests();
    installed.kubectl("create configmap unrelated");
    installed.kubectl("label configmap settings team=a");
    installed.apply(&sample.replace("color: red", "color: blue"));
    installed.until(generation, "4");
    assert_eq!(installed.requests(), ["patch deployments apps"]);
    installed.stop();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_replicator_fills_a_new_namespace_with_one_request() {
    let example = Example::new("secret-replicator", "python");
    example.simulate();
    let mut installed = example.install("--no-statuses").await;
    let copies =
        "get secrets -A -l example.com/replicated-from -o jsonpath={..namespace}:{..password}";
    installed.apply(&example.read("sample.yaml"));
    installed.start(|program| program);
    installed.until(copies, "shop:Zmlyc3Q=");
    installed.apply(&example.read("sample.yaml").replace("Zmlyc3Q=", "bmV3"));
    installed.until(copies, "shop:bmV3");

    installed.requests();
    installed.kubectl("create namespace blog");
    installed.kubectl("label namespace blog team=web");
    installed.until(copies, "blog shop:bmV3 bmV3");
    let mut requests = installed.requests();
    requests.sort();
    // Whatever it runs, a host reads a new Namespace and `kube-system` to recognize a restore.
    assert_eq!(
        requests,
        ["get namespaces", "get namespaces", "patch secrets"]
    );

    installed.kubectl("label namespace shop team-");
    installed.until(copies, "blog:bmV3");
    installed.kubectl("delete secret registry -n shared --timeout=60s");
    assert_eq!(
        installed.kubectl("get secrets -A -l example.com/replicated-from -o name"),
        ""
    );
    installed.stop();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_vault_sync_follows_a_rotation_with_one_request() -> Result<()> {
    let example = Example::new("vault-sync", "python");
    example.simulate();
    let mut installed = example.install("").await;
    let vault = Operator::new(&installed.cluster.info)?;
    vault
        .write("sys/mounts/kv", json!({"type": "kv-v2"}))
        .await?;
    let path = "kv/data/teams/default/db";
    // A new engine refuses writes for a moment.
    installed
        .cluster
        .until("the first version", async || {
            vault
                .write(path, json!({"data": {"password": "first", "port": 1}}))
                .await
                .is_ok()
        })
        .await;
    let variables = installed.cluster.info.vault_variables();
    installed.start(|program| {
        program
            .envs(variables)
            .arg("--config")
            .arg(file("examples/vault-sync/settings.toml"))
    });
    installed.apply(&example.read("sample.yaml").replace("60", "1"));
    let data = "get secret db -o jsonpath={.data}";
    installed.until(data, r#"{"password":"Zmlyc3Q=","port":"MQ=="}"#);
    installed.kubectl("wait --for=condition=Ready vaultsecret/db");
    vault
        .write(path, json!({"data": {"password": "second"}}))
        .await?;
    installed.until(data, r#"{"password":"c2Vjb25k"}"#);

    installed.requests();
    vault
        .write(path, json!({"data": {"password": "new"}}))
        .await?;
    installed.until(data, r#"{"password":"bmV3"}"#);
    assert_eq!(installed.requests(), ["patch secrets"]);

    installed.kubectl("delete vaultsecret db");
    installed.until("get secret db --ignore-not-found -o name", "");
    installed.stop();
    Ok(())
}
