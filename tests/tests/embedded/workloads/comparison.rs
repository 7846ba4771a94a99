//! Runs each case on both clusters. Both must reach the states in `tests/workloads/states.json` and follow the declared orders.
//!
//! `UPDATE_EXPECT=1` writes the states of the simulation. They are right only if the real cluster then reaches them too. The simulation
//! must also keep the precedences in `tests/workloads/precedences.json`. A precedence is a pair of changes in a fixed order.
//! `RECORD_PRECEDENCES=1` runs each case 20 times on the real cluster, and writes the precedences that all runs show.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_tests::guests::workspace;
use configurator_tests::workloads;
use configurator_tests::world::{World, read, until};
use expect_test::expect_file;
use futures::{StreamExt as _, stream};
use serde_json::json;

use crate::workloads::case::Step;
use crate::workloads::mirror::{self, Mirror, Namespace};
use crate::workloads::precedence::{self, Precedences};

/// The timeout for one step. The slowest steps wait for the next minute, or for a sync of the real volume controller.
const STEP_TIMEOUT: Duration = Duration::from_secs(100);
/// The time for which the real disruption controller may count the replacement of an evicted Pod as evicted.
const EVICTION_TIMEOUT: Duration = Duration::from_secs(120);
/// The number of cases that run concurrently on the real cluster.
const CONCURRENCY: usize = 16;
/// The number of runs of each case when the test records precedences.
const ROUNDS: usize = 20;
const STATES: &str = "tests/workloads/states.json";
const PRECEDENCES: &str = "tests/workloads/precedences.json";

/// The summaries after each step, by case.
type States = BTreeMap<String, Vec<Vec<String>>>;

fn cases() -> Result<BTreeMap<String, Vec<Step>>> {
    let cases: BTreeMap<_, _> =
        configurator_yaml::from_str(&read(&workspace().join("tests/workloads/cases.yaml"))?)?;
    ensure!(cases.len() >= 60, "cases are missing");
    Ok(cases)
}

async fn create_namespace(world: &World, name: &str) -> Result<()> {
    world
        .apply(&json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}))
        .await
}

fn inspect<T: Default>(mirror: &Mirror, namespace: &str, read: impl Fn(&Namespace) -> T) -> T {
    mirror.borrow().get(namespace).map(read).unwrap_or_default()
}

fn keeps_order(step: &Step, changes: &[String]) -> bool {
    let mut changes = changes.iter();
    step.order
        .iter()
        .all(|expected| changes.any(|change| change == expected))
}

async fn simulate(steps: &[Step], precedences: &[Precedences]) -> Result<Vec<Vec<String>>> {
    let world = workloads::simulated().await?;
    let mirror = mirror::start(&world.client).await?;
    create_namespace(&world, "case").await?;
    let mut states = Vec::new();
    ensure!(
        steps.len() == precedences.len(),
        "the precedences are out of date"
    );
    for (step, precedences) in steps.iter().zip(precedences) {
        let before = inspect(&mirror, "case", |found| found.changes.len());
        step.perform(&world.client, "case")
            .await
            .context(step.action.clone())?;
        tokio::time::sleep(STEP_TIMEOUT).await;
        let changes = inspect(&mirror, "case", |found| found.changes[before..].to_vec());
        ensure!(keeps_order(step, &changes), "{}: {changes:?}", step.action);
        let violated = precedence::violated(precedences, &precedence::of(&changes));
        ensure!(
            violated.is_empty(),
            "{}: {violated:?} do not hold in {changes:?}",
            step.action
        );
        states.push(inspect(&mirror, "case", Namespace::summary));
    }
    let configurators = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    for configurator in configurators.list(&Default::default()).await? {
        let failures = &configurator.data["status"]["failures"];
        ensure!(failures[0].is_null(), "{failures}");
    }
    Ok(states)
}

#[test]
fn the_simulation_reaches_the_expected_states() -> Result<()> {
    let recorded: BTreeMap<String, Vec<Precedences>> =
        serde_json::from_str(&read(&workspace().join(PRECEDENCES))?)?;
    let cases = cases()?;
    // A case outside the sample keeps its expected states.
    let mut states: States = serde_json::from_str(&read(&workspace().join(STATES))?)?;
    states.retain(|name, _| cases.contains_key(name));
    let mut failures = String::new();
    for (name, steps) in configurator_tiers::sample(&cases, 5) {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .start_paused(true)
            .build()?;
        // A new case has no precedences until the real cluster has reached its states.
        let unrecorded = vec![Precedences::new(); steps.len()];
        match runtime.block_on(simulate(steps, recorded.get(name).unwrap_or(&unrecorded))) {
            Ok(reached) => drop(states.insert(name.clone(), reached)),
            Err(error) => failures += &format!("{name}: {error:#}\n"),
        }
    }
    ensure!(failures.is_empty(), failures);
    expect_file!["../../../workloads/states.json"].assert_eq(&format!("{:#}\n", json!(states)));
    ensure!(
        recorded.keys().eq(cases.keys()) && states.keys().eq(cases.keys()),
        "record the precedences of the new cases"
    );
    Ok(())
}

async fn run_case(
    world: &World,
    mirror: &Mirror,
    namespace: &str,
    steps: &[Step],
    states: &[Vec<String>],
) -> Result<Vec<Precedences>> {
    create_namespace(world, namespace).await?;
    let accounts = world.objects("v1", "ServiceAccount", namespace).await?;
    until("the default ServiceAccount", || async {
        Ok(accounts.get_opt("default").await?.is_some())
    })
    .await?;
    ensure!(steps.len() == states.len(), "the states are out of date");
    let mut precedences = Vec::new();
    for (step, state) in steps.iter().zip(states) {
        let before = inspect(mirror, namespace, |found| found.changes.len());
        step.perform(&world.client, namespace)
            .await
            .context(step.action.clone())?;
        let current = || {
            inspect(mirror, namespace, |found| {
                (found.summary(), found.changes[before..].to_vec())
            })
        };
        let reached = async {
            let mut updates = mirror.clone();
            while !matches!(current(), (summary, changes) if summary == *state && keeps_order(step, &changes))
            {
                updates.changed().await?;
            }
            anyhow::Ok(())
        };
        tokio::time::timeout(STEP_TIMEOUT + EVICTION_TIMEOUT, reached)
            .await
            .with_context(|| {
                let (summary, changes) = current();
                format!(
                    "{}: expected {state:#?}, found {summary:#?} after {changes:?}",
                    step.action
                )
            })??;
        precedences.push(precedence::of(&current().1));
    }
    Ok(precedences)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_real_controllers_reach_the_expected_states() -> Result<()> {
    let states: States = serde_json::from_str(&read(&workspace().join(STATES))?)?;
    let is_recording = std::env::var_os("RECORD_PRECEDENCES").is_some();
    let (_plane, world) = workloads::real().await?;
    let (cases, mirror) = (cases()?, mirror::start(&world.client).await?);
    let all = (0..if is_recording { ROUNDS } else { 1 }).flat_map(|_| &cases);
    let plays = stream::iter(all.enumerate()).map(async |(number, (name, steps))| {
        (
            name,
            run_case(
                &world,
                &mirror,
                &format!("case-{number}"),
                steps,
                &states[name],
            )
            .await,
        )
    });
    let (mut runs, mut failures) = (BTreeMap::<_, Vec<_>>::new(), String::new());
    for (name, played) in plays
        .buffer_unordered(CONCURRENCY)
        .collect::<Vec<_>>()
        .await
    {
        match played {
            Ok(steps) => runs.entry(name).or_default().push(steps),
            Err(error) => failures += &format!("{name}: {error:#}\n"),
        }
    }
    if is_recording {
        record(&runs)?;
    }
    ensure!(failures.is_empty(), failures);
    world.kill().await
}

/// Writes the precedences that all runs show, with one line for each case.
fn record(runs: &BTreeMap<&String, Vec<Vec<Precedences>>>) -> Result<()> {
    let lines = runs.iter().map(|(name, runs)| {
        let steps = (0..runs[0].len()).map(|step| {
            precedence::common(&Vec::from_iter(runs.iter().map(|run| run[step].clone())))
        });
        format!("  {}: {}", json!(name), json!(Vec::from_iter(steps)))
    });
    Ok(std::fs::write(
        workspace().join(PRECEDENCES),
        format!("{{\n{}\n}}\n", Vec::from_iter(lines).join(",\n")),
    )?)
}
