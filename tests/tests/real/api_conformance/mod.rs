//! A conformance suite for the Kubernetes API. It compares the responses of the embedded server with those of a real server, which is the
//! reference.

mod charts;
mod mask;
mod mistakes;
mod page;
mod play;
mod server;
mod suite;

use std::collections::BTreeSet;
use std::fmt::Write as _;

use anyhow::Result;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_store::Store;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions, ServerAction};
use configurator_tests::guests::workspace;
use expect_test::expect_file;
use futures::{StreamExt as _, stream};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use similar::TextDiff;

use crate::api_conformance::mask::Mask;
use crate::api_conformance::play::Player;
use crate::api_conformance::suite::{Case, Topic};

/// The number of cases that run concurrently.
const CONCURRENCY: usize = 12;

/// The two servers to compare.
struct Servers {
    real: Client,
    embedded: Client,
}

impl Servers {
    async fn start() -> Result<(ControlPlane, Self)> {
        let plane = ControlPlane::start(&ControlPlaneOptions::CLUSTER).await?;
        let server =
            ApiServer::open(Store::memory(), ApiServerOptions::new(jiff::Timestamp::now)).await?;
        // A host's client withholds a part of some errors.
        let kubeconfig = Kubeconfig::read_from(&plane.info().kubernetes.kubeconfig)?;
        let mut config =
            Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
        config.proxy_url = None;
        let servers = Self {
            real: Client::try_from(config)?,
            embedded: Client::new(server, "default"),
        };
        Ok((plane, servers))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_embedded_api_responds_like_a_real_one() -> Result<()> {
    // An optional substring of a file name or case name that selects the cases to run.
    let filter = std::env::var("CONFORMANCE").unwrap_or_default();
    compare(&filter).await
}

/// These cases compare no messages, so they hold for the packaged version of Kubernetes too.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_servers_accept_the_same_manifests() -> Result<()> {
    compare("acceptance").await
}

async fn compare(filter: &str) -> Result<()> {
    let topics = suite::read();
    let (plane, servers) = Servers::start().await?;

    // Without the controllers, an object contains only the fields that its clients write. The embedded API promises that behavior.
    let mut failures = run_topics(&servers, &topics, filter, true).await;
    plane
        .command(ServerAction::Pause, "kube-controller-manager")
        .await?;
    failures.extend(run_topics(&servers, &topics, filter, false).await);

    failures.sort();
    assert!(
        failures.is_empty(),
        "{}\n{} cases fail (- real, + embedded); CONFORMANCE=<part of a name> runs only some",
        failures.join("\n"),
        failures.len()
    );
    Ok(())
}

#[test]
fn case_names_are_unique_and_the_page_is_current() {
    let topics = suite::read();
    let mut names = BTreeSet::new();
    for case in topics.iter().flat_map(|topic| &topic.cases) {
        assert!(names.insert(&case.name), "{:?} is listed twice", case.name);
    }
    assert!(names.len() >= 300, "only {} cases", names.len());
    expect_file![workspace().join("docs/appendix/conformance.md")].assert_eq(&page::page(&topics));
}

/// Runs the topics whose `controllers` flag matches, and returns the failures.
async fn run_topics(
    servers: &Servers,
    topics: &[Topic],
    filter: &str,
    controllers: bool,
) -> Vec<String> {
    let mut cases = Vec::new();
    let mut failures = Vec::new();
    for topic in topics
        .iter()
        .filter(|topic| topic.controllers == controllers)
    {
        let chosen: Vec<_> = topic
            .cases
            .iter()
            .enumerate()
            .filter(|(_, case)| topic.file.contains(filter) || case.name.contains(filter))
            .collect();
        if chosen.is_empty() {
            continue;
        }
        failures.extend(set_up(servers, topic).await);
        cases.extend(chosen.into_iter().map(|(index, case)| (topic, index, case)));
    }
    let played = stream::iter(cases)
        .map(|(topic, index, case)| compare_case(servers, topic, index, case))
        .buffer_unordered(CONCURRENCY);
    let played: Vec<Option<String>> = played.collect().await;
    failures.extend(played.into_iter().flatten());
    failures
}

async fn set_up(servers: &Servers, topic: &Topic) -> Option<String> {
    for client in [&servers.real, &servers.embedded] {
        let mut player = Player::new(client.clone(), topic, topic.file.clone());
        player.run_steps(&topic.setup).await;
        let refused = player
            .entries
            .into_iter()
            .find(|entry| entry.response.code >= 400);
        if let Some(entry) = refused {
            return Some(format!(
                "=== {}: the setup fails: {} {:?}",
                topic.file, entry.label, entry.response
            ));
        }
    }
    None
}

async fn compare_case(
    servers: &Servers,
    topic: &Topic,
    index: usize,
    case: &Case,
) -> Option<String> {
    let id = format!("{}-{}", topic.file, index + 1);
    let started_at = std::time::Instant::now();
    let (real, embedded) = futures::join!(
        transcript(&servers.real, topic, case, &id),
        transcript(&servers.embedded, topic, case, &id)
    );
    if started_at.elapsed().as_secs() > 10 {
        eprintln!(
            "{id} took {} s: {}",
            started_at.elapsed().as_secs(),
            case.name
        );
    }
    if std::env::var_os("CONFORMANCE_SHOW").is_some() {
        eprintln!("=== {id}: {}\n{real}", case.name);
    }
    // If both servers time out, their transcripts are equal, but the case proves nothing.
    if real.contains(server::TIMED_OUT) {
        return Some(format!("=== {id}: {}\n{real}", case.name));
    }
    match (real == embedded, &case.left_out) {
        (true, None) | (false, Some(_)) => None,
        (true, Some(_)) => Some(format!(
            "=== {id}: {}\nthe responses now agree; remove left_out\n",
            case.name
        )),
        (false, None) => {
            let mut text = format!("=== {id}: {}\n", case.name);
            let diff = TextDiff::from_lines(real.as_str(), embedded.as_str());
            write!(text, "{}", diff.unified_diff().context_radius(3)).unwrap();
            Some(text)
        }
    }
}

async fn transcript(client: &Client, topic: &Topic, case: &Case, id: &str) -> String {
    let mut player = Player::new(client.clone(), topic, id.to_owned());
    let text = format!("{:?} {:?}", case.steps, topic.variables);
    if text.contains("{ns}") {
        player.create_namespace().await;
    }
    player.run_steps(&case.steps).await;
    Mask::new().transcript(&player.entries)
}
