//! Metrics that handlers report.

use anyhow::Result;
use configurator_tests::configurator;
use configurator_tests::world::World;
use kube::api::DeleteParams;
use serde_json::{Value, json};

const PREFIX: &str = "configurator_handler_";

fn sample(verb: &str, name: &str, body: Value) -> Value {
    json!({"name": "metric", "extension": {"extension": "configurator.dev/metrics", "verb": verb, "target": name, "body": body}})
}

/// Runs the Configurator `shop`, which has no capabilities, for two objects.
async fn run(requests: &[Value], change: impl FnOnce(&mut Value)) -> Result<World> {
    let world = World::start().await?;
    for name in ["a", "b"] {
        let metadata = json!({"name": name, "namespace": "default", "labels": {"handled": "yes"}});
        world
            .apply(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}))
            .await?;
    }
    let metadata = json!({"name": "login", "namespace": "default"});
    world.apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"parameter": "hunter2hunter2"}})).await?;
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}});
    let mut shop = configurator::scripted("shop", watch, json!({"requests": requests}), json!({}));
    change(&mut shop["spec"]);
    world.apply(&shop).await?;
    world.settled(&["shop"]).await?;
    Ok(world)
}

/// Returns the series without the prefix and the labels of the host.
fn series(world: &World) -> Vec<String> {
    let text = world.metric(PREFIX).replace(PREFIX, "");
    let text = text.replace(r#"configurator_namespace="",configurator="shop""#, "…");
    text.lines().map(str::to_owned).collect()
}

#[tokio::test]
async fn series_accumulate_and_vanish_with_their_configurator() -> Result<()> {
    let requests = [
        sample(
            "add",
            "orders",
            json!({"value": 2, "labels": {"note": "a\"b", "empty": ""}}),
        ),
        sample(
            "set",
            "stock",
            json!({"value": 7, "labels": {"item": "{name}"}}),
        ),
        sample("remove", "stock", json!({"labels": {"item": "b"}})),
        sample("observe", "wait", json!({"value": 3, "buckets": [1, 5]})),
    ];
    let world = run(&requests, |_| {}).await?;
    assert_eq!(
        series(&world),
        [
            r#"counter_orders_total{…,note="a\"b"} 4.0"#,
            r#"gauge_stock{…,item="a"} 7.0"#,
            "histogram_wait_sum{…} 6.0",
            "histogram_wait_count{…} 2",
            r#"histogram_wait_bucket{le="1.0",…} 0"#,
            r#"histogram_wait_bucket{le="5.0",…} 2"#,
            r#"histogram_wait_bucket{le="+Inf",…} 2"#,
        ]
    );
    let configurators = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    configurators
        .delete("shop", &DeleteParams::default())
        .await?;
    world
        .until("the series are gone", || async {
            Ok(series(&world).is_empty())
        })
        .await?;
    world.stop().await
}

#[tokio::test]
async fn an_invalid_or_surplus_sample_is_dropped_alone() -> Result<()> {
    let requests = [
        sample(
            "add",
            "orders_total",
            json!({"value": 1, "labels": {"code": 200}}),
        ),
        sample(
            "set",
            "orders",
            json!({"value": 7, "labels": {"code": 200}}),
        ),
        sample("add", "old_total", json!({"value": 1})),
        sample("remove", "old_total", json!({})),
        sample("set", "with.dot", json!({"value": 1})),
        sample("set", "surplus", json!({"value": 1})),
    ];
    let world = run(&requests, |spec| spec["limits"]["requests"] = json!(5)).await?;
    assert_eq!(
        series(&world),
        [
            r#"counter_orders_total{…,code="200"} 2.0"#,
            r#"gauge_orders{…,code="200"} 7.0"#,
            "samples_dropped_total{…} 4.0"
        ]
    );
    world.stop().await
}

#[tokio::test]
async fn the_limit_drops_only_new_series() -> Result<()> {
    let mut flood = sample(
        "set",
        "flood",
        json!({"value": 1, "labels": {"id": "{number}"}}),
    );
    flood["repeat"] = json!(2002);
    let requests = [sample("add", "runs", json!({"value": 1})), flood];
    let world = run(&requests, |spec| {
        spec["limits"] = json!({"requests": 3000, "deadline": "20s"})
    })
    .await?;
    let (flood, others): (Vec<_>, Vec<_>) = series(&world)
        .into_iter()
        .partition(|line| line.contains("flood"));
    assert_eq!(
        others,
        ["counter_runs_total{…} 2.0", "samples_dropped_total{…} 6.0"]
    );
    assert_eq!(flood.len(), 1999);
    world.stop().await
}

#[tokio::test]
async fn no_part_of_a_secret_reaches_a_scrape() -> Result<()> {
    let padding = "x".repeat(250);
    let labels = json!({"long": padding.clone() + "{parameter}", "short": "{parameter}"});
    let requests = [
        sample("set", "login", json!({"value": 1, "labels": labels})),
        sample("set", "login_{parameter}", json!({"value": 1})),
    ];
    let world = run(&requests, |spec| {
        spec["parametersFrom"] = json!([{"secret": {"namespace": "default", "name": "login"}}]);
    })
    .await?;
    let login = format!(r#"gauge_login{{…,long="{padding}[redac",short="[redacted]"}} 1.0"#);
    assert_eq!(
        series(&world),
        [login.as_str(), "samples_dropped_total{…} 2.0"]
    );
    world.stop().await
}

#[tokio::test]
async fn every_step_of_a_pipeline_counts_unless_the_plan_fails() -> Result<()> {
    let count = sample(
        "add",
        "steps",
        json!({"value": 1, "labels": {"item": "{name}"}}),
    );
    let denied = json!({"requests": [count, {"name": "denied", "getConfigMap": "other"}]});
    let world = run(&[count], |spec| {
        spec["parameters"]["root"]["ifNamed"] = json!({"b": denied});
        spec["chain"]["phases"] = json!([{"name": "root", "pipeline": [{"name": "one", "handler": "root"}, {"name": "two", "handler": "root"}]}]);
    }).await?;
    assert_eq!(series(&world), [r#"counter_steps_total{…,item="a"} 2.0"#]);
    world.stop().await
}
