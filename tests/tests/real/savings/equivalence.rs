//! A host with the cache and disturbed watches ends in the same state as a host that reads and writes everything.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_cluster::objects::{if_exists, items, text};
use configurator_core::backoff::mix;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::stage::Stage;
use super::workloads::{CONFIG_MAP, DEPLOYMENT, SITE, Workload};

/// The number of watched objects, and of sources.
const OBJECTS: u64 = 3;
/// Virtual time that outlasts the backoffs of watches and retries.
const SETTLE: Duration = Duration::from_secs(150);

/// One step of a history. There are few names and values, so that objects often return to an earlier state.
#[derive(Debug, Clone, Copy)]
enum Step {
    SetSource(u64, u64),
    DeleteSource(u64),
    Refer(u64, u64),
    EditOutput(u64),
    DeleteOutput(u64),
    EditStatus(u64),
    Lag(u8),
    Cut,
    Expire,
    Refuse(bool),
    Restart,
    Pass(u64),
}

fn history(seed: u64, workload: Workload) -> Vec<Step> {
    let mut state = seed;
    let mut draw = |bound: u64| {
        state = mix(state);
        state % bound
    };
    let mut steps = Vec::from_iter(
        (0..OBJECTS).flat_map(|number| [Step::SetSource(number, 0), Step::Refer(number, number)]),
    );
    steps.push(Step::Pass(1000));
    for _ in 0..8 + draw(24) {
        let number = draw(OBJECTS);
        steps.push(match draw(16) {
            0..=2 => Step::SetSource(number, draw(2)),
            // Without its template, an output keeps whichever text the host saw last.
            3 if workload != Workload::Template => Step::DeleteSource(number),
            3..=5 => Step::Refer(number, draw(OBJECTS)),
            6 => Step::EditOutput(number),
            7 => Step::DeleteOutput(number),
            8 => Step::EditStatus(number),
            9..=11 => Step::Lag(u8::try_from(draw(256)).unwrap()),
            12 => Step::Cut,
            13 => Step::Expire,
            14 => Step::Refuse(draw(2) == 0),
            _ => Step::Restart,
        });
        if draw(3) > 0 {
            steps.push(Step::Pass(if draw(2) == 0 { 10 } else { 2000 }));
        }
    }
    steps
}

/// Performs a step other than a restart.
async fn perform(stage: &Stage, workload: Workload, step: Step) -> Result<()> {
    let (faults, delete, patch) = (
        &stage.tap.faults,
        DeleteParams::default(),
        PatchParams::default(),
    );
    let source = |number: u64| format!("source-{number}");
    let output = |number: u64| format!("web-{number}-output");
    match step {
        Step::SetSource(number, value) => {
            stage
                .apply(workload.source(&source(number), &value.to_string()))
                .await?
        }
        Step::Refer(number, to) => {
            stage
                .apply(workload.watched(&format!("web-{number}"), &source(to)))
                .await?
        }
        Step::DeleteSource(number) => {
            let api = stage.api(workload.source_kind()).await?;
            if_exists(api.delete(&source(number), &delete).await)?;
        }
        Step::DeleteOutput(number) => {
            let api = stage.api(CONFIG_MAP).await?;
            if_exists(api.delete(&output(number), &delete).await)?;
        }
        Step::EditOutput(number) => {
            // A removal causes no conflict with an apply that lacks `force`.
            let edit = Patch::Merge(json!({"data": {"text": null}}));
            let api = stage.api(CONFIG_MAP).await?;
            if_exists(api.patch(&output(number), &patch, &edit).await)?;
        }
        Step::EditStatus(number) => {
            let edit = Patch::Merge(json!({"status": {"text": "edited"}}));
            let api = stage.api(SITE).await?;
            if_exists(
                api.patch_status(&format!("web-{number}"), &patch, &edit)
                    .await,
            )?;
        }
        Step::Lag(watches) => faults.send_modify(|faults| faults.lagging = watches),
        Step::Cut => faults.send_modify(|faults| faults.cuts += 1),
        Step::Expire => faults.send_modify(|faults| faults.expiries += 1),
        Step::Refuse(refuses) => faults.send_modify(|faults| faults.refuses = refuses),
        Step::Pass(milliseconds) => sleep(Duration::from_millis(milliseconds)).await,
        Step::Restart => {}
    }
    Ok(())
}

/// Plays a history without resyncs, lets the watches recover, and returns the content of all objects. `cache` patches `spec.cache`.
async fn play(workload: Workload, cache: Value, steps: &[Step]) -> Result<BTreeMap<String, Value>> {
    let patch = json!({"cache": cache, "watch": {"resyncPeriod": "0s"}});
    let stage = Stage::new(None, "shop", workload, &patch).await?;
    let mut host = stage.start(None).await?;
    host.world.settled(&["shop"]).await?;
    for &step in steps.iter().chain(&[Step::Lag(0), Step::Refuse(false)]) {
        if let Step::Restart = step {
            host.world.kill().await?;
            host = stage.start(None).await?;
        }
        perform(&stage, workload, step).await?;
    }
    sleep(SETTLE).await;
    host.world.stop().await?;
    let mut state = BTreeMap::new();
    for kind in [CONFIG_MAP, DEPLOYMENT, SITE] {
        for object in stage.api(kind).await?.list(&ListParams::default()).await? {
            let object = json!(object);
            state.insert(
                format!("{} {}", kind.1, text(&object, "/metadata/name")),
                content(&object),
            );
        }
    }
    Ok(state)
}

/// Returns an object without the versions, times and uids that depend on the order of events.
fn content(object: &Value) -> Value {
    let status = &object["status"];
    let results: Value = serde_json::from_str(text(status, "/results")).unwrap_or_default();
    let listed = Vec::from_iter(items(&results, "/0/objects").iter().map(|listed| {
        let listed: Value = serde_json::from_str(listed.as_str().unwrap()).unwrap();
        json!([listed["metadata"]["name"], listed["metadata"]["labels"]])
    }));
    let conditions = Vec::from_iter(
        items(status, "/conditions")
            .iter()
            .map(|condition| json!([condition["type"], condition["status"]])),
    );
    json!([
        object["data"],
        object["spec"],
        status["text"],
        status["observedGeneration"],
        conditions,
        listed
    ])
}

/// Returns the objects that end differently than without the cache.
async fn differences(workload: Workload, cache: Value, steps: &[Step]) -> Result<Vec<String>> {
    let cached = play(workload, cache, steps).await?;
    // Without the cache, the host does not notice what others change, so it needs a last run of every object.
    let expected = play(
        workload,
        Value::Null,
        &[steps, &[Step::Restart][..]].concat(),
    )
    .await?;
    let names = expected
        .keys()
        .chain(cached.keys().filter(|name| !expected.contains_key(*name)));
    let different = names.filter(|name| cached.get(*name) != expected.get(*name));
    Ok(different
        .map(|name| {
            format!(
                "{name} is {} instead of {}",
                json!(cached.get(name)),
                json!(expected.get(name))
            )
        })
        .collect())
}

#[tokio::test(start_paused = true)]
async fn cached_and_uncached_runs_end_equal_under_disturbed_watches() -> Result<()> {
    let mut failures = Vec::new();
    for seed in configurator_tiers::seeds(1, 100) {
        for workload in Workload::ALL {
            let steps = history(mix(seed) ^ workload as u64, workload);
            let case = format!("seed {seed}, {workload:?}, {steps:?}");
            let found = differences(workload, json!({}), &steps)
                .await
                .with_context(|| case.clone())?;
            failures.extend((!found.is_empty()).then(|| format!("{case}\n{}", found.join("\n"))));
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n\n"));
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_comparison_finds_a_missed_run() -> Result<()> {
    let steps = [
        Step::SetSource(0, 0),
        Step::Refer(0, 0),
        Step::Pass(2000),
        Step::SetSource(0, 1),
    ];
    for workload in [Workload::Template, Workload::Reloader, Workload::Requests] {
        let found = differences(workload, json!({"dependencies": false}), &steps).await?;
        ensure!(found.len() == 1, "{workload:?}: {found:?}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_late_event_repeats_a_skipped_write() -> Result<()> {
    let workload = Workload::Template;
    let patch = json!({"cache": {"dependencies": false}, "watch": {"resyncPeriod": "60s"}});
    let stage = Stage::new(None, "shop", workload, &patch).await?;
    let host = stage.start(None).await?;
    for step in [
        Step::SetSource(0, 0),
        Step::Refer(0, 0),
        Step::Pass(5000),
        Step::Lag(u8::MAX),
        Step::EditOutput(0),
    ] {
        perform(&stage, workload, step).await?;
    }
    let runs = host.runs.runs().len();
    sleep(Duration::from_secs(30)).await;
    stage
        .until_runs(&host, &["web-0".to_owned()], runs + 1)
        .await?;
    let output = stage.get(CONFIG_MAP, "web-0-output").await?;
    ensure!(
        output["data"]["text"].is_null(),
        "the resync did not skip its write"
    );
    for step in [Step::Lag(0), Step::Pass(2000)] {
        perform(&stage, workload, step).await?;
    }
    assert_eq!(
        stage.get(CONFIG_MAP, "web-0-output").await?["data"]["text"],
        "0"
    );
    host.world.stop().await
}
