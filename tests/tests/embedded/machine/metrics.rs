//! The metrics of machines and of the queue, and the end of a Configurator's series.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_tests::gate::GateMode;
use configurator_tests::world::StoreLocation;
use serde_json::{Value, json};

use super::things::*;

fn flow_of(step: &Value) -> Value {
    machine(json!({
        "flows": {"work": {"serial": [step]}},
        "phases": [
            {"name": "Work", "flow": "work", "onDone": "Done", "onError": "Interrupted"},
            {"name": "Interrupted", "stable": true},
            {"name": "Done", "terminal": true},
        ],
    }))
}

impl Things {
    /// Waits until the sum of the series that contain `part` is as expected.
    pub(super) async fn until_metric(
        &self,
        name: &str,
        part: &str,
        is_expected: fn(u64) -> bool,
    ) -> Result<()> {
        let name = format!("configurator_{name}");
        let is_met = || async { Ok(is_expected(self.world.metric_sum(&name, part))) };
        self.world
            .until(part, is_met)
            .await
            .with_context(|| format!("{name}: {}", self.world.metric(&name)))
    }
}

#[tokio::test]
async fn gauges_follow_an_object_and_vanish_with_the_configurator() -> Result<()> {
    let wait = json!({"wait": {"signals": ["approved"]}});
    let configurator = flow_of(&step("confirm", wait));
    let things = Things::with_configurator(&configurator).await?;
    things
        .until_metric("waiting_oldest", "approval", |age| age > 0)
        .await?;
    things
        .until_metric("machines", "Work", |sum| sum == 1)
        .await?;
    things
        .until_metric("condition", r#"type="Ready",status="True""#, |sum| sum == 1)
        .await?;
    things
        .until_metric("module_info", r#"role="stable",digest="sha256:"#, |sum| {
            sum == 1
        })
        .await?;

    things.command("Cancel", json!({})).await?;
    things.command("Approve", json!({})).await?;
    things
        .until_metric("waiting_oldest", "resume", |age| age > 0)
        .await?;
    for (name, part, expected) in [
        ("waiting_oldest", "approval", 0),
        ("machines", "Work", 0),
        ("machines", "Interrupted", 1),
        ("commands", r#"verb="Cancel",outcome="done""#, 1),
        ("commands", r#"verb="Approve",outcome="refused""#, 1),
        ("flow_duration_seconds_count", "work", 1),
        ("flow_duration_seconds_bucket", r#"le="0.1""#, 0),
    ] {
        assert_eq!(
            things
                .world
                .metric_sum(&format!("configurator_{name}"), part),
            expected,
            "{name} {part}"
        );
    }

    things.delete().await?;
    things.until_metric("machines", "", |sum| sum == 0).await?;
    things.delete_configurator().await?;
    let is_gone = || async { Ok(!things.world.metric("configurator_").contains("\"things\"")) };
    things.world.until("the series are gone", is_gone).await?;

    things.world.apply(&configurator).await?;
    things
        .until_metric("module_info", "stable", |sum| sum == 1)
        .await?;
    assert_eq!(things.world.metric("configurator_commands"), "");
    things.world.stop().await
}

#[tokio::test]
async fn a_slow_request_shows_in_its_run_and_in_the_wait_of_the_next() -> Result<()> {
    let (world, gate) = start_gated(&StoreLocation::default()).await?;
    let things = Things { world };
    let mut configurator = flow_of(&put("write", "1"));
    configurator["spec"]["concurrency"] = json!(1);
    for object in [thing("one", json!({})), configurator] {
        things.world.apply(&object).await?;
    }
    gate.arrivals(1).await;
    things.world.apply(&thing("two", json!({}))).await?;
    things
        .until_metric("objects", "queued", |sum| sum == 1)
        .await?;
    // This is the time that the histograms must show.
    tokio::time::sleep(Duration::from_millis(600)).await;
    gate.set(GateMode::Open);
    things
        .until_metric("machines", "Done", |sum| sum == 2)
        .await?;
    for name in [
        "request_duration",
        "run_duration",
        "step_duration",
        "queue_wait",
    ] {
        let line = things
            .world
            .metric(&format!("configurator_{name}_seconds_sum"));
        let seconds: f64 = line.rsplit(' ').next().context(name)?.parse()?;
        assert!((0.5..300.0).contains(&seconds), "{line}");
    }
    things.world.stop().await
}
