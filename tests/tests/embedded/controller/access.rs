//! A host whose own requests are refused or lost. The tests run in virtual time.

use std::time::Duration;

use anyhow::Result;
use configurator_host::call_mode::CallMode;
use configurator_tasks::clock::VirtualClock;
use configurator_tests::world::{StoreLocation, World};
use http::{Request, Response};
use kube::Client;
use kube::client::Body;
use serde_json::json;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::controller::fixture::{object, put, scripted};

const LONG: Duration = Duration::from_secs(900);

/// The delay and the status of a failing request.
type Failure = (Duration, u16);

/// Starts a host whose requests fail if their URI matches, for as long as the returned channel holds a failure.
async fn start(
    matches: fn(&str) -> bool,
    failure: Failure,
) -> Result<(World, watch::Sender<Option<Failure>>)> {
    let mut servers = StoreLocation::default().open().await?;
    let api = servers.cluster.client.clone();
    let (switch, failures) = watch::channel(Some(failure));
    let front = tower::service_fn(move |request: Request<Body>| {
        let (api, failure) = (api.clone(), *failures.borrow());
        let failure = failure.filter(|_| matches(&request.uri().to_string()));
        async move {
            let Some((delay, status)) = failure else {
                return api.send(request).await;
            };
            sleep(delay).await;
            Ok(Response::builder()
                .status(status)
                .body(Body::empty())
                .unwrap())
        }
    });
    servers.cluster = Client::new(front, "default").into();
    let clock = VirtualClock::starting_at(Default::default());
    let world = World::start_on(servers, |builder| {
        builder.clock(clock).call_mode(CallMode::Inline)
    })
    .await?;
    Ok((world, switch))
}

#[tokio::test(start_paused = true)]
async fn a_host_is_alive_while_requests_time_out_but_not_while_a_loop_hangs() -> Result<()> {
    let (world, switch) = start(
        |uri| uri.contains("/writer/status"),
        (Duration::from_secs(90), 500),
    )
    .await?;
    world.apply(&scripted("writer", json!({}))).await?;
    sleep(LONG).await;
    assert!(world.stalled_loops().is_empty());
    switch.send_replace(Some((LONG * 10, 500)));
    sleep(LONG).await;
    assert_eq!(world.stalled_loops(), ["the reconciler of writer"]);
    world.kill().await
}

#[tokio::test(start_paused = true)]
async fn the_policies_stay_in_force_after_a_401() -> Result<()> {
    a_tenant_runs_after_a_refused_watch(401).await
}

#[tokio::test(start_paused = true)]
async fn the_policies_are_listed_again_after_a_403() -> Result<()> {
    a_tenant_runs_after_a_refused_watch(403).await
}

async fn a_tenant_runs_after_a_refused_watch(status: u16) -> Result<()> {
    let is_watch = |uri: &str| uri.contains("/configuratorpolicies?") && uri.contains("watch=true");
    let (world, switch) = start(is_watch, (Duration::ZERO, status)).await?;
    sleep(LONG).await;
    switch.send_replace(None);
    let mut tenant = scripted("tenant", json!({"requests": [put("put", "done")]}));
    tenant["kind"] = json!("Configurator");
    tenant["metadata"]["namespace"] = json!("default");
    tenant["spec"]["serviceAccountName"] = json!("default");
    tenant["spec"]["capabilities"]["kubernetes"] = json!([]);
    world.apply(&tenant).await?;
    world.apply(&object("web")).await?;
    let has_run = || async {
        Ok(world
            .keys()
            .await?
            .iter()
            .any(|(key, _)| key.ends_with("/done")))
    };
    world.until("the tenant has run", has_run).await?;
    world.stop().await
}
