//! Measures how two namespaces share module execution time when both are saturated.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use configurator_core::handler::{CallFault, HandlerOutput};
use configurator_core::run::{Call, Run};
use configurator_host::observer::RunObserver;
use configurator_tests::configurator;
use configurator_tests::world::{StoreLocation, World};
use serde_json::json;

/// The name, weight and number of Configurators of each namespace. The number of Configurators must not affect a namespace's share.
const NAMESPACES: [(&str, u32, usize); 2] = [("light", 1, 3), ("heavy", 3, 1)];
/// The number of objects per Configurator, all processed continuously. It is large enough that calls are always queued, even though the
/// host stores objects between calls.
const OBJECTS: usize = 64;
/// The number of steps per call. They take about 5 ms. Module time then dominates host time, and no call counts as long.
const STEPS: u64 = 10_000_000;
const WARM_UP: Duration = Duration::from_secs(5);
const MEASUREMENT_TIME: Duration = Duration::from_secs(20);

/// Counts calls by namespace.
#[derive(Clone, Default)]
struct Calls(Arc<Mutex<BTreeMap<String, u64>>>);

impl RunObserver for Calls {
    fn after_call(&self, run: &Run, _: &Call, _: &Result<HandlerOutput, CallFault>) {
        let namespace = run.configurator().key.namespace.clone();
        *self.0.lock().unwrap().entry(namespace).or_default() += 1;
    }
}

/// Prints each namespace's share of the time, and adds the largest deviation from the weights to the figures.
pub async fn measure(figures: &mut Vec<(String, f64)>) -> Result<()> {
    let calls = Calls::default();
    let observer = calls.clone();
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder.observer(observer)
    })
    .await?;
    for (name, weight, configurators) in NAMESPACES {
        let labels = json!({"part": name});
        world
            .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}))
            .await?;
        let rule = json!({"apiGroups": [""], "resources": ["configmaps"], "verbs": ["watch"]});
        world
            .apply(&json!({
                "apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy",
                "metadata": {"name": name},
                "spec": {
                    "namespaceSelector": {"matchLabels": labels},
                    "capabilities": {"kubernetes": [rule]},
                    "weight": weight,
                },
            }))
            .await?;
        for number in 0..OBJECTS {
            let metadata = json!({"name": format!("busy-{number}"), "namespace": name});
            world
                .apply(&json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}))
                .await?;
        }
        for number in 0..configurators {
            let watch = json!({"apiVersion": "v1", "kind": "ConfigMap"});
            let script = json!({"compute": STEPS, "again": true});
            let configurator_name = format!("busy-{number}");
            let mut busy = configurator::scripted(&configurator_name, watch, json!({}), json!({}));
            configurator::make_machine(&mut busy, script);
            busy["spec"]["concurrency"] = OBJECTS.into();
            busy["kind"] = "Configurator".into();
            busy["metadata"]["namespace"] = name.into();
            world.apply(&busy).await?;
        }
    }
    let count = || calls.0.lock().unwrap().clone();
    tokio::time::sleep(WARM_UP).await;
    let before = count();
    tokio::time::sleep(MEASUREMENT_TIME).await;
    let after = count();
    world.kill().await?;
    let calls_of = |name: &str| {
        let count_in =
            |counts: &BTreeMap<String, u64>| counts.get(name).copied().unwrap_or_default();
        count_in(&after).saturating_sub(count_in(&before)) as f64
    };
    let total: f64 = NAMESPACES.iter().map(|(name, ..)| calls_of(name)).sum();
    let weights: u32 = NAMESPACES.iter().map(|(_, weight, _)| weight).sum();
    println!(
        "| namespace | weight | Configurators | calls | share | deviation |\n|---|---|---|---|---|---|"
    );
    let mut worst: f64 = 0.0;
    for (name, weight, configurators) in NAMESPACES {
        let share = calls_of(name) / total;
        let expected_share = f64::from(weight) / f64::from(weights);
        let deviation = (share / expected_share - 1.0).abs();
        worst = worst.max(deviation);
        println!(
            "| {name} | {weight} | {configurators} | {} | {:.1} % | {:.1} % |",
            calls_of(name),
            share * 100.0,
            deviation * 100.0
        );
    }
    figures.push((
        "largest deviation of namespaces from their weights, in percent".to_owned(),
        worst * 100.0,
    ));
    Ok(())
}
