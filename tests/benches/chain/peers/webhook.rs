//! The latency of a defaulting webhook. The benchmark sends the reviews itself, because an API server's own latency would hide it.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use configurator_cluster::objects::text;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::program::Running;
use configurator_tests::webhooks::{self, NAMESPACE, file, free_address, review};
use configurator_tests::world::{WAIT_TIMEOUT, apply};
use configurator_tests::{guests, polling};
use serde_json::json;

use super::{Options, host};

/// Sends reviews to each peer in each round, from 1 and from 16 connections. Prints the medians of the rounds.
pub async fn measure(options: &Options) -> Result<()> {
    let reviews = options.sizes.iter().copied().max().unwrap_or(1);
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let (info, secret) = (plane.info(), webhooks::issued_secret()?);
    let cluster = info.client().await?;
    apply(
        &cluster,
        &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}),
    )
    .await?;
    apply(&cluster, &secret).await?;
    let folder = tempfile::TempDir::new()?;
    for name in ["tls.crt", "tls.key"] {
        std::fs::write(
            folder.path().join(name),
            text(&secret, &format!("/stringData/{name}")),
        )?;
    }
    let client = webhooks::client(text(&secret, "/stringData/ca.crt").as_bytes())?;
    let mut servers = Vec::new();
    for peer in &options.peers {
        let address = free_address()?;
        let running = match peer.as_str() {
            "configurator" => {
                let host = host::program(info, options, &guests::folder()?);
                let host = webhooks::serving(host, address, address)
                    .env("CONFIGURATOR_WEBHOOKS__CERTIFICATE_SECRET", "issued");
                host.arg("-f")
                    .arg(file("crd.yaml"))
                    .arg("-f")
                    .arg(file("configurator.yaml"))
                    .start()?
            }
            "controller-runtime" => {
                let mut command = Command::new(guests::cache()?.join("controlplane/peer"));
                command
                    .stdin(Stdio::null())
                    .env("WORKLOAD", "webhook")
                    .env("PORT", address.port().to_string())
                    .env("CERTIFICATES", folder.path());
                Running::start(command)?
            }
            _ => continue,
        };
        let url = async || match peer.as_str() {
            "configurator" => webhooks::url(&cluster, address).await.unwrap_or_default(),
            _ => format!("https://{address}/default/widgets"),
        };
        let started = polling::until(peer, WAIT_TIMEOUT, async || {
            Ok(review(&client, &url().await).await.is_ok())
        })
        .await;
        started.with_context(|| running.stderr())?;
        let url = url().await;
        // Opens the connections, and warms the server up.
        latencies(&client, &url, 16, 320).await?;
        servers.push((peer, url, running));
    }
    for connections in [1, 16] {
        let mut samples = vec![Vec::new(); servers.len()];
        for _ in 0..options.rounds {
            for ((_, url, _), samples) in servers.iter().zip(&mut samples) {
                samples.push(latencies(&client, url, connections, reviews).await?);
            }
        }
        for ((peer, ..), samples) in servers.iter().zip(&samples) {
            for percent in [50, 99] {
                let median = percentile(
                    samples
                        .iter()
                        .map(|round| percentile(round.clone(), percent))
                        .collect(),
                    50,
                );
                println!(
                    "webhook.{peer}.connections_{connections}.p{percent}_us: {}",
                    median.as_micros()
                );
            }
        }
    }
    Ok(())
}

async fn latencies(
    client: &reqwest::Client,
    url: &str,
    connections: usize,
    reviews: usize,
) -> Result<Vec<Duration>> {
    let senders = (0..connections).map(|_| async move {
        let mut latencies = Vec::new();
        for _ in 0..reviews.div_ceil(connections) {
            let started_at = Instant::now();
            review(client, url).await?;
            latencies.push(started_at.elapsed());
        }
        anyhow::Ok(latencies)
    });
    Ok(futures::future::try_join_all(senders).await?.concat())
}

fn percentile(mut values: Vec<Duration>, percent: usize) -> Duration {
    values.sort_unstable();
    values[(values.len() * percent).div_ceil(100) - 1]
}
