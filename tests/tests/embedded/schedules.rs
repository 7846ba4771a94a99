//! The ticks of a schedule across restarts, in virtual time.

use std::time::Duration;

use anyhow::Result;
use configurator_apiserver::ApiServerOptions;
use configurator_cluster::objects;
use configurator_host::call_mode::CallMode;
use configurator_host::shards::Sharding;
use configurator_tasks::clock::{Clock as _, VirtualClock};
use configurator_tests::world::{Servers, StoreLocation, World, apply};
use kube::Client;
use serde_json::{Value, json};

/// A Configurator that creates a ConfigMap with a generated name for each ServiceAccount, every ten minutes. It starts at 00:01.
struct Stage {
    servers: Servers,
    clock: VirtualClock,
}

impl Stage {
    async fn new(watch: Value) -> Result<Self> {
        let clock = VirtualClock::starting_at("2026-01-01T00:01:00Z".parse()?);
        let mut servers = StoreLocation::default().open().await?;
        let options = ApiServerOptions::new(move || {
            jiff::Timestamp::from_millisecond(clock.now().as_millis()).unwrap()
        });
        let server = servers.server.take().unwrap().fork(options).await?;
        (servers.cluster, servers.server) =
            (Client::new(server.clone(), "default").into(), Some(server));
        let stage = Self {
            servers: servers.with_cluster_store("kube-system"),
            clock,
        };
        stage.declare(watch).await?;
        stage.account("a", "yes").await?;
        Ok(stage)
    }

    async fn declare(&self, patch: Value) -> Result<()> {
        let mut watch = json!({
            "apiVersion": "v1", "kind": "ServiceAccount", "labelSelector": {"matchLabels": {"backup": "yes"}},
            "schedule": {"cron": "*/10 * * * *", "catchUp": true}, "events": [], "resyncPeriod": "0s",
        });
        json_patch::merge(&mut watch, &patch);
        let job = json!({"metadata": {"generateName": "job-"}, "data": {"for": "{name} {tick}"}});
        let create = json!({"verb": "create", "plural": "configmaps", "kind": "ConfigMap", "namespace": "default", "body": job});
        let spec = json!({
            "watch": watch, "module": {"file": "scripted.wasm"}, "chain": {"phases": [{"name": "root"}]},
            "parameters": {"root": {"requests": [{"name": "job", "kubernetes": create}]}},
            "capabilities": {"kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["create"]}]},
        });
        let object = json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": "backup"}, "spec": spec});
        apply(&self.servers.cluster.client, &object).await
    }

    async fn account(&self, name: &str, backup: &str) -> Result<()> {
        let metadata = json!({"namespace": "default", "name": name, "labels": {"backup": backup}});
        apply(
            &self.servers.cluster.client,
            &json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}),
        )
        .await
    }

    async fn start(&self) -> Result<World> {
        World::start_on(self.servers.clone(), |builder| {
            builder.clock(self.clock).call_mode(CallMode::Inline)
        })
        .await
    }

    /// Runs a host for some minutes, kills it, and returns its number of runs.
    async fn run_for(&self, minutes: u64) -> Result<u64> {
        let world = self.start().await?;
        pass(minutes).await;
        let runs = world.metric_sum("configurator_runs_total", "");
        world.kill().await.map(|()| runs)
    }

    /// Returns the account and the minute of the tick for each ConfigMap.
    async fn jobs(&self) -> Result<Vec<String>> {
        let api = objects::api(&self.servers.cluster.client, "v1", "ConfigMap", "default").await?;
        let jobs = api.list(&Default::default()).await?.into_iter();
        let mut jobs = Vec::from_iter(jobs.map(|job| {
            objects::text(&job.data, "/data/for")
                .replace("2026-01-01T00:", "")
                .replace(":00.000Z", "")
        }));
        jobs.sort();
        Ok(jobs)
    }
}

async fn pass(minutes: u64) {
    tokio::time::sleep(Duration::from_secs(60 * minutes)).await;
}

#[tokio::test(start_paused = true)]
async fn the_last_missed_tick_runs_once_for_the_objects_that_existed() -> Result<()> {
    let stage = Stage::new(json!({})).await?;
    stage.run_for(10).await?;
    stage.account("before", "yes").await?;
    pass(20).await;
    stage.account("after", "yes").await?;
    assert_eq!([stage.run_for(1).await?, stage.run_for(1).await?], [2, 0]);
    assert_eq!(stage.jobs().await?, ["a 10", "a 30", "before 30"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_old_tick_or_one_of_another_schedule_is_not_caught_up() -> Result<()> {
    for schedule in [
        json!({"catchUp": false}),
        json!({"startingDeadline": "1m"}),
        json!({"cron": "*/5 * * * *"}),
    ] {
        let stage = Stage::new(json!({})).await?;
        stage.run_for(1).await?;
        pass(10).await;
        stage.declare(json!({"schedule": schedule})).await?;
        assert_eq!(stage.run_for(1).await?, 0, "{schedule}");
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_tick_that_ran_without_the_option_is_not_caught_up() -> Result<()> {
    let stage = Stage::new(json!({})).await?;
    for (catch_up, minutes, runs) in [(true, 1, 0), (false, 10, 1), (true, 1, 0)] {
        stage
            .declare(json!({"schedule": {"catchUp": catch_up}}))
            .await?;
        assert_eq!(stage.run_for(minutes).await?, runs);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_newly_selected_object_has_missed_nothing_and_a_deleted_one_leaves_no_record()
-> Result<()> {
    let stage = Stage::new(json!({})).await?;
    stage.account("b", "no").await?;
    let world = stage.start().await?;
    pass(10).await;
    stage.account("b", "yes").await?;
    world
        .objects("v1", "ServiceAccount", "default")
        .await?
        .delete("a", &Default::default())
        .await?;
    pass(1).await;
    world.kill().await?;
    stage.run_for(1).await?;
    assert_eq!(stage.jobs().await?, ["a 10"]);
    let records = stage.servers.config.scan("effects/").await?;
    assert_eq!(
        records
            .iter()
            .filter(|(key, _)| key.ends_with("/tick"))
            .count(),
        1
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn each_tick_generates_one_name_and_restarts_and_resyncs_generate_none() -> Result<()> {
    let stage = Stage::new(
        json!({"events": ["Added"], "resyncPeriod": "1m", "schedule": {"catchUp": false}}),
    )
    .await?;
    for _ in 0..3 {
        assert!(stage.run_for(8).await? > 8);
    }
    assert_eq!(stage.jobs().await?, ["a ", "a 10", "a 20"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_tick_during_a_hand_over_is_caught_up_once() -> Result<()> {
    let stage = Stage::new(json!({})).await?;
    let join = async |name: &str| {
        let sharding = Sharding {
            shards: 1,
            lease: Duration::from_secs(120),
            ..Sharding::new("default", name)
        };
        World::start_on(stage.servers.clone(), |builder| {
            builder
                .sharding(sharding)
                .clock(stage.clock)
                .call_mode(CallMode::Inline)
        })
        .await
    };
    let mut hosts = [join("a").await?, join("b").await?];
    pass(8).await;
    hosts.sort_by_key(|host| host.metric("configurator_shards "));
    let [standby, holder] = hosts;
    holder.kill().await?;
    pass(2).await;
    assert!(stage.jobs().await?.is_empty());
    pass(3).await;
    assert_eq!(stage.jobs().await?, ["a 10"]);
    standby.stop().await
}
