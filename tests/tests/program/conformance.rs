//! Kubernetes' own conformance tests, run against `configurator run --workloads`.

use std::sync::Mutex;

use anyhow::{Result, ensure};
use configurator_tests::guests;
use configurator_tests::world::read;

use crate::kubectl::Cluster;
use crate::sandbox::Sandbox;

/// The number of concurrent clusters. Most tests spend their time waiting between polls.
const CLUSTERS: usize = 8;

#[test]
fn the_conformance_tests_of_kubernetes_pass() -> Result<()> {
    let list = read(&guests::workspace().join("tests/workloads/conformance.txt"))?;
    let names = list.lines().filter(|line| line.starts_with('['));
    ensure!(names.clone().count() >= 60, "tests are missing");
    // One host compiles the module, and the others find it in the cache.
    start()?;
    let names = Mutex::new(names);
    let failures: String = std::thread::scope(|scope| {
        let work = || {
            let names = std::iter::from_fn(|| names.lock().unwrap().next());
            String::from_iter(
                names.filter_map(|name| Some(format!("{name}: {:#}\n", check(name).err()?))),
            )
        };
        let workers = [work; CLUSTERS].map(|work| scope.spawn(work));
        workers.map(|worker| worker.join().unwrap()).concat()
    });
    ensure!(failures.is_empty(), failures);
    Ok(())
}

/// Starts a cluster, and waits for its Nodes.
fn start() -> Result<Cluster> {
    let cluster = Cluster::start_in(Sandbox::new()?, "--workloads")?;
    cluster.kubectl("wait --for=condition=Ready nodes --all --timeout=180s")?;
    Ok(cluster)
}

/// Runs one test on a cluster of its own, because some tests change Nodes or count cluster-scoped objects.
fn check(name: &str) -> Result<()> {
    let cluster = start()?;
    let program = guests::cache()?.join("controlplane/conformance");
    let output = cluster
        .tool(
            &program,
            "-ginkgo.no-color -ginkgo.fail-on-empty -ginkgo.timeout 4m -ginkgo.focus",
        )
        .arg(regex::escape(name))
        .output()?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat())
    );
    Ok(())
}
