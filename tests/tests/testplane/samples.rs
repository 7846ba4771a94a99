//! The IntegrationTests and LoadTests of the configurators of this repository.

use anyhow::Result;
use configurator_tests::cloud::{self, Cloud, Manners};
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::world::manifest;
use serde_json::json;

use crate::cluster::Cluster;
use crate::program::Folder;

/// The files of each configurator. Each has two tests.
const SAMPLES: [&str; 4] = [
    "workload-config workload-config/tests",
    "shared-storage-cluster shared-storage-cluster/tests",
    "cluster cluster/example/definitions.yaml component cluster/tests",
    // It handles all Pods from then on.
    "pod-config pod-config/tests",
];

const MUTATIONS: usize = 200;
const MUTATION_SEED: u64 = 1;

/// The tests move the instances 10 to 12, and 99.
async fn cloud() -> Result<Cloud> {
    Cloud::start(
        99,
        Manners {
            quota: 200,
            ..Manners::default()
        },
    )
    .await
}

async fn check(cloud: &Cloud, place: impl Fn(Program) -> Program) -> Result<()> {
    let (folder, root) = (Folder::new(), guests::workspace().join("configurators"));
    let mut mover = manifest("move-to-vpc", "configurator.yaml")?;
    mover["spec"]["parameters"]["endpoint"] = json!(cloud.url);
    mover["spec"]["parameters"]["pollMilliseconds"] = json!(100);
    mover["spec"]["capabilities"]["http"][0]["hosts"] = json!([cloud.host]);
    folder.write_objects("mover.yaml", [mover]);
    let mover = format!(
        "{}/mover.yaml move-to-vpc/crd.yaml move-to-vpc/tests",
        folder.path().display()
    );
    // The garbage collector of a cluster takes 30 s to learn of a new kind.
    let kinds = ["shared-storage-cluster/crd.yaml", "cluster/crd.yaml"].join(" ");
    for files in [&*format!("{mover} {kinds}")].into_iter().chain(SAMPLES) {
        let program = place(
            folder
                .program(&format!(
                    "test {files} --parallel 2 --inner-host {}",
                    cloud.host
                ))
                .folder(&root),
        );
        let printed = tokio::task::block_in_place(|| program.succeeds())?;
        assert!(printed.ends_with("\n2 passed\n"), "{printed}");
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

async fn check_embedded(place: &str) -> Result<()> {
    let folder = Folder::new();
    folder.write("key", cloud::SECRET_KEY);
    check(&cloud().await?, |program| {
        program.args(&format!(
            "--on {place} --secret cloud-key={}/key",
            folder.path().display()
        ))
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn in_virtual_time() -> Result<()> {
    check_embedded("virtual").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_the_embedded_api() -> Result<()> {
    check_embedded("embedded").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn on_a_cluster() -> Result<()> {
    let cloud = cloud().await?;
    let cluster = Cluster::start(&[&cloud.host]).await?;
    check(&cloud, |program| cluster.runs(program)).await
}

/// `move-to-vpc` is left out: each run changes the cloud, and nothing resets it.
#[test]
fn the_tests_notice_95_percent_of_mutations() -> Result<()> {
    let (folder, root) = (Folder::new(), guests::workspace().join("configurators"));
    // Returns the numbers of noticed mutations and of distinct requests.
    let mutate = |files: &str, count: usize| -> Result<(usize, usize)> {
        let options = format!("--mutate {count} --min-score 0 --seed {MUTATION_SEED}");
        let program = folder.program(&format!("test {files}/virtual {options}"));
        let printed = program.folder(&root).succeeds()?;
        print!("{printed}");
        let summary = printed.lines().last().unwrap_or_default();
        let numbers = Vec::from_iter(summary.split(' ').filter_map(|word| word.parse().ok()));
        Ok((numbers[0], numbers[2]))
    };
    // Each configurator runs alone, because `pod-config` would handle the Pods of the others.
    let requests = SAMPLES.iter().map(|files| Ok(mutate(files, 1)?.1));
    let requests: Vec<usize> = requests.collect::<Result<_>>()?;
    let (mut noticed, mut drawn) = (0, 0);
    for (files, share) in SAMPLES.iter().zip(&requests) {
        let count = (MUTATIONS * share).div_ceil(requests.iter().sum());
        noticed += mutate(files, count)?.0;
        drawn += count;
    }
    println!("{noticed} of {drawn} mutations were noticed");
    assert!(noticed * 100 >= drawn * 95);
    Ok(())
}
