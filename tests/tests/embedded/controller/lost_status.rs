//! A write of a Configurator's status that takes effect, although the host gets an error.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use anyhow::Result;
use configurator_host::call_mode::CallMode;
use configurator_tasks::clock::VirtualClock;
use configurator_tests::world::{StoreLocation, World};
use http::{Request, Response};
use kube::Client;
use kube::client::Body;
use serde_json::json;

use crate::controller::fixture::{object, scripted};

#[tokio::test(start_paused = true)]
async fn the_host_returns_to_its_last_confirmed_status() -> Result<()> {
    let mut servers = StoreLocation::default().open().await?;
    let (server, loses) = (
        servers.cluster.client.clone(),
        Arc::new(AtomicBool::new(false)),
    );
    let switch = loses.clone();
    let service = tower::service_fn(move |request: Request<Body>| {
        let (server, is_lost) = (
            server.clone(),
            loses.load(Relaxed) && request.uri().path().ends_with("/status"),
        );
        async move {
            let response = server.send(request).await?;
            anyhow::Ok(if is_lost {
                Response::builder().status(504).body(Body::empty())?
            } else {
                response
            })
        }
    });
    servers.cluster = Client::new(service, "default").into();
    let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
    let world = World::start_on(servers, |builder| {
        builder.clock(clock).call_mode(CallMode::Inline)
    })
    .await?;
    world.apply(&scripted("idle", json!({}))).await?;
    let api = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    let counted = async || {
        tokio::time::sleep(Duration::from_secs(120)).await;
        anyhow::Ok(api.get("idle").await?.data["status"]["counts"]["objects"].take())
    };
    assert_eq!(counted().await?, 0);
    switch.store(true, Relaxed);
    world.apply(&object("a")).await?;
    assert_eq!(counted().await?, 1);
    world
        .objects("v1", "ConfigMap", "default")
        .await?
        .delete("a", &Default::default())
        .await?;
    assert_eq!(counted().await?, 0);
    world.kill().await
}
