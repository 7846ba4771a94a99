//! Clusters that run workloads.

use anyhow::{Context as _, Result};
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_host::clock::{Clock as _, VirtualClock};
use configurator_host::controller::call_mode::CallMode;
use configurator_host::workloads;
use configurator_store::Store;
use kube::Client;
use serde_json::Value;

use crate::controlplane::{ControlPlane, Plan};
use crate::guests;
use crate::world::{Place, Servers, World, read};

/// Starts an embedded API with workloads in virtual time. The clock of the runtime must be paused.
///
/// # Errors
/// When the host does not start.
pub async fn simulated() -> Result<World> {
    let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
    let options = ApiServerOptions::new(move || {
        jiff::Timestamp::from_millisecond(clock.now().as_millis()).unwrap_or_default()
    });
    let server = ApiServer::open(Store::memory(), options).await?;
    let servers = Servers {
        cluster: Client::new(server.clone(), "default").into(),
        server: Some(server),
        ..Place::default().open().await?
    };
    let world = World::start_on(servers, |builder| {
        builder.clock(clock).call_mode(CallMode::Inline)
    })
    .await?;
    let names = workloads::install(&world.client).await?;
    world
        .settled(&names.iter().map(String::as_str).collect::<Vec<_>>())
        .await?;
    Ok(world)
}

/// Starts a real control plane with KWOK and the default Nodes. It has no kube-scheduler, so a host runs the simulated scheduler, and nothing else.
///
/// # Errors
/// When a server does not start.
pub async fn real() -> Result<(ControlPlane, World)> {
    const SCHEDULER: &str = "scheduler.workloads.configurator.dev";
    let plane = ControlPlane::start(&Plan {
        kwok: true,
        audit: false,
        ..Plan::default()
    })
    .await?;
    let world = World::start_on(plane.about().servers().await?, |builder| builder).await?;
    let folder = guests::workspace().join("configurators/workloads");
    world
        .apply_yaml(&read(&folder.join("defaults/cluster.yaml"))?)
        .await?;
    let all: Vec<Value> = serde_saphyr::from_multiple(&read(&folder.join("configurator.yaml"))?)?;
    let scheduler = all.iter().find(|object| {
        object
            .pointer("/metadata/name")
            .is_some_and(|name| name == SCHEDULER)
    });
    world
        .apply(scheduler.context("the scheduler is missing")?)
        .await?;
    world.settled(&[SCHEDULER]).await?;
    Ok((plane, world))
}
