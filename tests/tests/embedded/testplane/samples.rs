//! The IntegrationTests and LoadTests of the configurators of this repository.

use std::time::Duration;

use anyhow::Result;
use configurator_tests::cloud::{self, Cloud, CloudOptions};
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::world::manifest;
use serde_json::json;

use crate::testplane::cluster::Cluster;
use crate::testplane::program::Folder;

/// The files and folders of each configurator. Each configurator has two tests.
const SAMPLES: [&str; 4] = [
    "workload-config workload-config/tests",
    "shared-storage-cluster shared-storage-cluster/tests",
    "cluster cluster/example/definitions.yaml component cluster/tests",
    // `pod-config` must be last, because it handles all Pods from then on.
    "pod-config pod-config/tests",
];

/// The time that an operation of the cloud takes.
const LATENCY: Duration = Duration::from_millis(20);

const MUTATIONS: usize = 200;
const MUTATION_SEED: u64 = 1;

/// Starts a cloud with 99 instances. The tests move the instances 10 to 12, and 99.
async fn cloud(latency: Duration) -> Result<Cloud> {
    let options = CloudOptions {
        quota: 200,
        latency,
        ..CloudOptions::default()
    };
    Cloud::start(99, options).await
}

/// Writes the Configurator `move-to-vpc` for this cloud, and the access key. Returns the files that its tests need.
fn write_mover(folder: &Folder, cloud: &Cloud) -> Result<String> {
    let mut mover = manifest("move-to-vpc", "configurator.yaml")?;
    mover["spec"]["parameters"]["endpoint"] = json!(cloud.url);
    mover["spec"]["parameters"]["pollMilliseconds"] = json!(100);
    mover["spec"]["capabilities"]["http"][0]["hosts"] = json!([cloud.host]);
    folder.write_objects("mover.yaml", [mover]);
    folder.write("key", cloud::SECRET_KEY);
    Ok(format!(
        "{}/mover.yaml move-to-vpc/crd.yaml",
        folder.path().display()
    ))
}

/// Returns the option that puts the access key into an embedded secret store.
fn key_option(folder: &Folder) -> String {
    format!("--secret cloud-key={}/key", folder.path().display())
}

async fn check(cloud: &Cloud, select_backend: impl Fn(Program, &Folder) -> Program) -> Result<()> {
    let (folder, root) = (Folder::new(), guests::workspace().join("configurators"));
    let mover = write_mover(&folder, cloud)? + " move-to-vpc/tests";
    // The garbage collector of a cluster takes 30 s to discover a new kind.
    let kinds = ["shared-storage-cluster/crd.yaml", "cluster/crd.yaml"].join(" ");
    for files in [&*format!("{mover} {kinds}")].into_iter().chain(SAMPLES) {
        let program = select_backend(
            folder
                .program(&format!(
                    "test {files} --parallel 2 --internal-host {}",
                    cloud.host
                ))
                .folder(&root),
            &folder,
        );
        let printed = tokio::task::block_in_place(|| program.succeeds())?;
        assert!(printed.contains("\n2 passed\n"), "{printed}");
    }
    assert_eq!(
        cloud
            .effects()
            .iter()
            .filter(|effect| effect.starts_with("migrate"))
            .count(),
        4
    );
    Ok(())
}

async fn check_embedded(backend: &str) -> Result<()> {
    check(&cloud(LATENCY).await?, |program, folder| {
        program.args(&format!("--on {backend} {}", key_option(folder)))
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn samples_pass_in_virtual_time() -> Result<()> {
    check_embedded("virtual").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn samples_pass_on_the_embedded_api() -> Result<()> {
    check_embedded("embedded").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn samples_pass_on_a_cluster() -> Result<()> {
    let cloud = cloud(LATENCY).await?;
    let cluster = Cluster::start(&[&cloud.host]).await?;
    check(&cloud, |program, _| cluster.target(program)).await
}

#[test]
fn the_tests_detect_95_percent_of_mutations() -> Result<()> {
    let (folder, root) = (Folder::new(), guests::workspace().join("configurators"));
    let runtime = tokio::runtime::Runtime::new()?;
    let cloud = runtime.block_on(cloud(Duration::ZERO))?;
    let mut exact = manifest("move-to-vpc", "tests/virtual/exact.yaml")?;
    exact["spec"]["bindings"]["cloud"] = json!(cloud.url);
    folder.write_objects("exact.yaml", [exact]);
    let mover = format!(
        "{} {}/exact.yaml --parallel 1 --internal-host {} {}",
        write_mover(&folder, &cloud)?,
        folder.path().display(),
        cloud.host,
        key_option(&folder)
    );
    let suites = SAMPLES.iter().map(|files| format!("{files}/virtual"));
    let suites = Vec::from_iter(suites.chain([mover]));
    // Returns the numbers of detected mutations and of distinct requests.
    let mutate = |files: &str, count: usize| -> Result<(usize, usize)> {
        let options = format!("--mutate {count} --min-score 0 --seed {MUTATION_SEED}");
        let program = folder.program(&format!("test {files} {options}"));
        let printed = program.folder(&root).succeeds()?;
        print!("{printed}");
        let summary = printed.lines().last().unwrap_or_default();
        let numbers = Vec::from_iter(summary.split(' ').filter_map(|word| word.parse().ok()));
        Ok((numbers[0], numbers[2]))
    };
    // Each configurator runs alone, because `pod-config` would handle the Pods of the others.
    let requests = suites.iter().map(|files| Ok(mutate(files, 1)?.1));
    let requests: Vec<usize> = requests.collect::<Result<_>>()?;
    let (mut detected, mut total) = (0, 0);
    for (files, request_count) in suites.iter().zip(&requests) {
        let count = (MUTATIONS * request_count).div_ceil(requests.iter().sum());
        detected += mutate(files, count)?.0;
        total += count;
    }
    println!("{detected} of {total} mutations were detected");
    assert!(detected * 100 >= total * 95);
    Ok(())
}
