//! IntegrationTests in virtual time, compared with the same suite in chainsaw on a real control plane.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::guests;
use configurator_tests::program::target_path;
use serde_json::{Value, json};

use crate::measure::{children_cpu_time, descendants_cpu_time};
use crate::row;

const TESTS: usize = 1_000;
/// The number of runs in virtual time. Each takes only seconds, so a single one would measure the machine's noise.
const RUNS: usize = 7;
/// The number of tests that chainsaw runs with each value of `--parallel`. It then runs the full suite with the fastest value.
const SAMPLE: usize = 200;
/// The values of `--parallel` to compare. All are below [`SAMPLE`], because starting all tests at once is fast for a short suite and slow
/// for a long one.
const PARALLEL: [usize; 3] = [25, 50, 100];

/// The wall time and CPU time of a command, in seconds.
#[derive(Clone, Copy)]
struct Cost {
    wall: f64,
    cpu: f64,
}

pub async fn measure(chainsaw: &str, figures: &mut Vec<(String, f64)>) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let [single, sample, all] =
        [1, SAMPLE, TESTS].map(|count| folder.path().join(count.to_string()));
    for (suite, count) in [(&single, 1), (&sample, SAMPLE), (&all, TESTS)] {
        write_suite(suite, count)?;
    }
    let run_virtual = |suite: &Path| {
        let mut command = Command::new(target_path("configurator"));
        command
            .arg("test")
            .arg(suite.join("converted"))
            .arg("--no-workloads");
        run(command.arg("--modules").arg(guests::folder()?))
    };
    // The first run compiles the module.
    run_virtual(&single)?;
    let start = run_virtual(&single)?;
    let mut runs = (0..RUNS)
        .map(|_| run_virtual(&all))
        .collect::<Result<Vec<_>>>()?;
    runs.sort_by(|a, b| a.wall.total_cmp(&b.wall));
    let [fastest, virtual_time, slowest] =
        [0, RUNS / 2, RUNS - 1].map(|index| runs[index].wall - start.wall);
    row(
        &format!("{TESTS} tests of five steps in virtual time, median of {RUNS} runs"),
        &format!(
            "{virtual_time:.1} s ({fastest:.1} to {slowest:.1}), {:.1} s of CPU; start {:.2} s",
            runs[RUNS / 2].cpu - start.cpu,
            start.wall
        ),
    );
    figures.push((
        "virtual tests per second".into(),
        TESTS as f64 / virtual_time,
    ));

    let plane = ControlPlane::start(&ControlPlaneOptions {
        audit: false,
        ..ControlPlaneOptions::default()
    })
    .await?;
    let run_chainsaw = |suite: &Path, parallel: usize| {
        let mut command = Command::new(chainsaw);
        command.arg("test").arg(suite.join("chainsaw")).args([
            "--cleanup-timeout",
            "10m",
            "--parallel",
            &parallel.to_string(),
        ]);
        let servers = descendants_cpu_time()?;
        let cost = run(command.env("KUBECONFIG", &plane.info().kubernetes.kubeconfig))?;
        anyhow::Ok(Cost {
            cpu: cost.cpu + (descendants_cpu_time()? - servers).as_secs_f64(),
            ..cost
        })
    };
    let start = run_chainsaw(&single, 1)?;
    let mut timings = Vec::new();
    for parallel in PARALLEL {
        let wall = run_chainsaw(&sample, parallel)?.wall;
        row(
            &format!("{SAMPLE} tests in chainsaw, --parallel {parallel}"),
            &format!("{wall:.1} s"),
        );
        timings.push((wall, parallel));
    }
    let (_, best) = timings
        .into_iter()
        .min_by(|a, b| a.0.total_cmp(&b.0))
        .context("no sample was timed")?;
    let full = run_chainsaw(&all, best)?;
    let real = full.wall - start.wall;
    row(
        &format!("{TESTS} tests in chainsaw, --parallel {best}"),
        &format!(
            "{real:.1} s, {:.1} s of CPU with the servers; start {:.2} s",
            full.cpu - start.cpu,
            start.wall
        ),
    );
    figures.push(("speed-up over chainsaw".into(), real / virtual_time));
    Ok(())
}

/// Writes tests for chainsaw, and converts them.
fn write_suite(folder: &Path, count: usize) -> Result<()> {
    let map = |data: Value| json!({"resource": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": data}});
    for number in 0..count {
        let operations = [
            json!({"apply": map(json!({"number": number.to_string()}))}),
            json!({"assert": map(json!({"number": number.to_string()}))}),
            json!({"patch": map(json!({"level": "high"}))}),
            json!({"assert": map(json!({"number": number.to_string(), "level": "high"}))}),
            json!({"delete": {"ref": {"apiVersion": "v1", "kind": "ConfigMap", "name": "settings"}}}),
        ];
        let test = json!({
            "apiVersion": "chainsaw.kyverno.io/v1alpha1", "kind": "Test", "metadata": {"name": format!("t{number}")},
            // Chainsaw picks random namespaces by default, and two tests could get the same one.
            "spec": {"namespace": format!("test-t{number}"), "steps": operations.map(|operation| json!({"try": [operation]}))},
        });
        let test_folder = folder.join(format!("chainsaw/t{number}"));
        std::fs::create_dir_all(&test_folder)?;
        std::fs::write(
            test_folder.join("chainsaw-test.yaml"),
            configurator_yaml::to_string(&test)?,
        )?;
    }
    let mut convert = Command::new(target_path("configurator"));
    run(convert
        .args(["test", "convert", "chainsaw", "-o", "converted"])
        .arg("--modules")
        .arg(guests::folder()?)
        .current_dir(folder))
    .map(drop)
}

fn run(command: &mut Command) -> Result<Cost> {
    let (started_at, cpu) = (Instant::now(), children_cpu_time()?);
    let output = command.output()?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let last_lines = Vec::from_iter(printed.lines().rev().take(20));
    ensure!(
        output.status.success(),
        "{command:?} failed: {last_lines:#?} {}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(Cost {
        wall: started_at.elapsed().as_secs_f64(),
        cpu: (children_cpu_time()? - cpu).as_secs_f64(),
    })
}
