//! The requests of a set with a cache and conditions.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use configurator_resource::object_set::ObjectSet;
use configurator_sinks::configstore::ConfigStore as _;
use configurator_tests::world::{World, apply};
use expect_test::expect;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use serde_json::{Value, json};

use super::hosts::{Site, settle};
use crate::savings::tap::Tap;

const OWNERS: usize = 50;

pub struct Operator {
    pub site: Site,
    tap: Tap,
}

impl Operator {
    async fn open() -> Result<Self> {
        Self::with(&json!({})).await
    }

    pub async fn with(fields: &Value) -> Result<Self> {
        let mut spec = json!({
            "capabilities": null, "manages": [{"apiVersion": "v1", "kind": "ConfigMap"}], "statusConditions": true,
            "parameters": {"root": {"requests": null, "desiredAt": "/spec/set"}},
        });
        json_patch::merge(&mut spec, fields);
        let (mut site, tap) = (Site::open(&spec).await?, Tap::default());
        site.servers.cluster = tap.in_front_of(site.wire.direct.clone()).into();
        Ok(Self { site, tap })
    }

    /// Gives an owner one ConfigMap for each text.
    pub async fn apply(&self, owner: usize, texts: &[&str]) -> Result<()> {
        let entries = Vec::from_iter(texts.iter().enumerate().map(|(index, text)| {
            let name = format!("o{owner}-{index}");
            json!({"name": name, "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"text": text}}})
        }));
        let metadata = json!({"name": format!("o{owner}"), "namespace": "default"});
        let spec = json!({"set": json!({"entries": entries}).to_string()});
        let thing = json!({"apiVersion": "example.org/v1", "kind": "Thing", "metadata": metadata, "spec": spec});
        apply(&self.site.wire.direct, &thing).await
    }

    /// Changes all owners, and returns what that costs.
    async fn change(&self, world: &World, texts: &[&str]) -> Result<String> {
        self.take_costs();
        for owner in 0..OWNERS {
            self.apply(owner, texts).await?;
        }
        settle(world).await?;
        let costs = self.take_costs();
        for thing in self.site.things.api.list(&Default::default()).await? {
            let status = &thing.data["status"];
            assert_eq!(status["conditions"][0]["status"], "True", "{status}");
            assert_eq!(
                status["observedGeneration"],
                json!(thing.metadata.generation)
            );
            let set = self.set_of(&thing.name_any()).await?;
            assert_eq!(
                Some(set.status.unwrap().owner_generation),
                thing.metadata.generation
            );
        }
        Ok(costs)
    }

    /// Deletes all owners, and returns what that costs.
    async fn delete(&self, world: &World) -> Result<String> {
        self.take_costs();
        for owner in 0..OWNERS {
            self.site.delete(&format!("o{owner}")).await?;
        }
        settle(world).await?;
        let (costs, client) = (self.take_costs(), &self.site.wire.direct);
        let all = Default::default();
        let members: Api<ConfigMap> = Api::default_namespaced(client.clone());
        let sets: Api<ObjectSet> = Api::default_namespaced(client.clone());
        assert_eq!(members.list(&all).await?.items, []);
        assert!(sets.list(&all).await?.items.is_empty());
        assert!(self.site.things.api.list(&all).await?.items.is_empty());
        assert_eq!(self.site.wire.another().records().scan("sets/").await?, []);
        Ok(costs)
    }

    /// Returns the requests for each owner since the last call. The division drops those that the host sends once.
    fn take_costs(&self) -> String {
        let (reads, writes) = self.site.wire.take_counts();
        let mut counts = BTreeMap::from([
            ("read records".to_owned(), reads),
            ("write records".to_owned(), writes),
        ]);
        for request in self.tap.take() {
            let kind = request.split('/').next().unwrap();
            let part = if request.ends_with("/status") {
                "/status"
            } else {
                ""
            };
            *counts.entry(format!("{kind}{part}")).or_default() += 1;
        }
        counts.retain(|_, count| *count >= OWNERS);
        Vec::from_iter(
            counts
                .iter()
                .map(|(request, count)| format!("{} {request}", count / OWNERS)),
        )
        .join(", ")
    }

    pub async fn set_of(&self, owner: &str) -> Result<ObjectSet> {
        let api: Api<ObjectSet> = Api::default_namespaced(self.site.wire.direct.clone());
        let mut all = api.list(&Default::default()).await?.into_iter();
        Ok(all.find(|set| set.spec.owner.name == owner).unwrap())
    }

    pub async fn text_of(&self, member: &str) -> Result<Value> {
        let api: Api<ConfigMap> = Api::default_namespaced(self.site.wire.direct.clone());
        Ok(json!(api.get(member).await?.data)["text"].take())
    }
}

#[tokio::test(start_paused = true)]
async fn each_stage_of_a_set_costs_the_published_requests() -> Result<()> {
    let operator = Operator::open().await?;
    let world = operator.site.start().await?;
    let mut costs = format!(
        "new: {}\n",
        operator.change(&world, &["1", "1", "1"]).await?
    );
    let before = operator.set_of("o0").await?;
    assert!(json!(before).to_string().len() < 2600, "{}", json!(before));
    costs += &format!(
        "value: {}\n",
        operator.change(&world, &["2", "1", "1"]).await?
    );
    tokio::time::sleep(Duration::from_secs(70)).await;
    assert_eq!(
        world.metric_sum("configurator_idle_sets", ""),
        OWNERS as u64
    );
    costs += &format!(
        "value of an idle set: {}\n",
        operator.change(&world, &["3", "1", "1"]).await?
    );
    assert_eq!(operator.set_of("o0").await?.spec, before.spec);
    world.stop().await?;
    operator.take_costs();
    let world = operator.site.start().await?;
    let restart = operator.take_costs();
    assert_eq!(restart, "");
    costs += &format!(
        "first value after a restart: {}\n",
        operator.change(&world, &["4", "1", "1"]).await?
    );
    costs += &format!(
        "one more member: {}\n",
        operator.change(&world, &["4", "1", "1", "1"]).await?
    );
    assert_eq!(
        operator.set_of("o0").await?.spec.version,
        before.spec.version + 1
    );
    expect![[r#"
        new: 3 patch configmaps, 1 patch things, 1 patch things/status, 1 post objectsets, 1 put objectsets, 1 write records
        value: 1 patch configmaps, 1 patch things/status, 1 put objectsets
        value of an idle set: 1 patch configmaps, 1 patch things/status, 1 put objectsets
        first value after a restart: 1 patch configmaps, 1 patch things/status, 1 put objectsets, 3 read records, 1 write records
        one more member: 1 patch configmaps, 1 patch things/status, 2 put objectsets, 1 write records
    "#]].assert_eq(&costs);
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_deletion_and_a_report_about_a_member_cost_the_same_with_and_without_shards() -> Result<()>
{
    let mut all = Vec::new();
    for has_shards in [true, false] {
        let mut costs = String::new();
        let mut operator = Operator::open().await?;
        operator.site.has_shards = has_shards;
        let world = operator.site.start().await?;
        for (name, seconds) in [("deletion", 0), ("deletion of an idle set", 70)] {
            let new = operator.change(&world, &["1", "1", "1"]).await?;
            tokio::time::sleep(Duration::from_secs(seconds)).await;
            costs += &format!("new: {new}\n{name}: {}\n", operator.delete(&world).await?);
        }
        world.stop().await?;
        let mut operator = member_reporter().await?;
        operator.site.has_shards = has_shards;
        let world = operator.site.start().await?;
        for (name, text) in [("new", "1"), ("value", "2")] {
            let cost = operator.change(&world, &[text, "1", "1"]).await?;
            costs += &format!("{name}, with a report: {cost}\n");
        }
        world.stop().await?;
        all.push(costs);
    }
    assert_eq!(all[0], all[1]);
    expect![[r#"
        new: 3 patch configmaps, 1 patch things, 1 patch things/status, 1 post objectsets, 1 put objectsets, 1 write records
        deletion: 3 delete configmaps, 1 delete objectsets, 1 get things, 1 patch objectsets, 1 patch things, 1 put objectsets, 1 write records
        new: 3 patch configmaps, 1 patch things, 1 patch things/status, 1 post objectsets, 1 put objectsets, 1 write records
        deletion of an idle set: 3 delete configmaps, 1 delete objectsets, 1 get objectsets, 1 get things, 1 patch objectsets, 1 patch things, 1 put objectsets, 1 write records
        new, with a report: 1 get objectsets, 3 patch configmaps, 1 patch things, 2 patch things/status, 1 post objectsets, 1 put objectsets, 1 write records
        value, with a report: 1 patch configmaps, 1 patch things/status, 1 put objectsets
    "#]].assert_eq(&all[0]);
    Ok(())
}

/// Returns an operator whose handler reads its first member.
async fn member_reader() -> Result<Operator> {
    reader_with(&json!({"desiredAt": "/spec/set"})).await
}

/// Returns an operator whose handler copies its first member into the status.
async fn member_reporter() -> Result<Operator> {
    reader_with(&json!({"desiredAt": "/spec/set", "status": {"seen": "{last}"}})).await
}

async fn reader_with(output: &Value) -> Result<Operator> {
    let member =
        json!({"extension": "configurator.dev/member", "verb": "get", "target": "{name}-0"});
    let read = json!({"reads": [{"name": "member", "extension": member}]});
    let scripts = json!({"scripts": [read, output]});
    let phase = json!({"name": "root", "pipeline": [{"name": "root", "parameters": scripts}]});
    Operator::with(&json!({"chain": {"phases": [phase]}})).await
}

#[tokio::test(start_paused = true)]
async fn a_handler_that_reads_members_can_abandon_a_damaged_set() -> Result<()> {
    let operator = member_reader().await?;
    let world = operator.site.start().await?;
    operator.change(&world, &["1"]).await?;
    world.stop().await?;
    let sets: Api<ObjectSet> = Api::default_namespaced(operator.site.wire.direct.clone());
    let (name, params) = (
        operator.set_of("o0").await?.name_any(),
        PatchParams::default(),
    );
    let damage = json!({"spec": {"members": []}});
    sets.patch(&name, &params, &Patch::Merge(damage)).await?;
    let abandon = json!({"metadata": {"annotations": {"configurator.dev/abandon-set": "damaged"}}});
    let owners = &operator.site.things.api;
    owners.patch("o0", &params, &Patch::Merge(abandon)).await?;
    let world = operator.site.start_unsettled().await?;
    tokio::time::sleep(Duration::from_secs(30)).await;
    assert!(sets.get_opt(&name).await?.is_none());
    assert_eq!(operator.text_of("o0-0").await?, "1");
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn reading_a_member_costs_no_request() -> Result<()> {
    let operator = member_reader().await?;
    let world = operator.site.start().await?;
    operator.change(&world, &["1"]).await?;
    tokio::time::sleep(Duration::from_secs(70)).await;
    assert_eq!(
        operator.change(&world, &["2"]).await?,
        "1 patch configmaps, 1 patch things/status, 1 put objectsets"
    );
    world.stop().await?;
    operator.take_costs();
    let world = operator.site.start().await?;
    assert_eq!(operator.take_costs(), "");
    world.stop().await
}

/// The lists of a restart must not hide a reverted inventory, nor one that an earlier holder writes after them.
#[tokio::test(start_paused = true)]
async fn a_listed_inventory_is_checked_like_any_other() -> Result<()> {
    let operator = Operator::open().await?;
    let world = operator.site.start().await?;
    operator.change(&world, &["1"]).await?;
    let mut reverted = operator.set_of("o0").await?;
    operator.change(&world, &["1", "1"]).await?;
    world.stop().await?;
    let api: Api<ObjectSet> = Api::default_namespaced(operator.site.wire.direct.clone());
    reverted.metadata.resource_version = operator.set_of("o0").await?.resource_version();
    api.replace(&reverted.name_any(), &Default::default(), &reverted)
        .await?;

    let world = operator.site.start_unsettled().await?;
    tokio::time::sleep(Duration::from_secs(4)).await;
    let late = format!(
        "sets/things/{}",
        operator.set_of("o1").await?.spec.owner.uid
    );
    let records = operator.site.wire.another().records();
    records.write(super::wire::put(&late, "3"), &[]).await?;
    for owner in 0..3 {
        operator.apply(owner, &["2", "1"]).await?;
    }
    tokio::time::sleep(Duration::from_secs(30)).await;
    for owner in ["o0", "o1"] {
        let status = operator.site.things.api.get(owner).await?.data["status"].to_string();
        assert!(
            status.contains("but the config store has recorded"),
            "{status}"
        );
        assert_eq!(operator.text_of(&format!("{owner}-0")).await?, "1");
    }
    assert_eq!(operator.text_of("o2-0").await?, "2");
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn an_idle_set_with_a_reverted_inventory_prunes_nothing() -> Result<()> {
    let operator = Operator::open().await?;
    let world = operator.site.start().await?;
    operator.apply(0, &["1"]).await?;
    settle(&world).await?;
    let mut reverted = operator.set_of("o0").await?;
    operator.apply(0, &["1", "1"]).await?;
    tokio::time::sleep(Duration::from_secs(70)).await;
    let api: Api<ObjectSet> = Api::default_namespaced(operator.site.wire.direct.clone());
    reverted.metadata.resource_version = operator.set_of("o0").await?.resource_version();
    api.replace(&reverted.name_any(), &Default::default(), &reverted)
        .await?;
    operator.apply(0, &["1"]).await?;
    tokio::time::sleep(Duration::from_secs(30)).await;
    let status = operator.site.things.api.get("o0").await?.data["status"].to_string();
    assert!(
        status.contains("but the config store has recorded"),
        "{status}"
    );
    assert_eq!(operator.text_of("o0-1").await?, "1");
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_report_about_a_changed_member_does_not_wait_for_its_watch() -> Result<()> {
    let operator = member_reporter().await?;
    let world = operator.site.start().await?;
    operator.change(&world, &["old"]).await?;
    for bit in 0..8 {
        let text = format!("new-{bit}");
        let lag = |bits| operator.tap.faults.send_modify(|it| it.lagging = bits);
        lag(1 << bit);
        operator.apply(0, &[&text]).await?;
        tokio::time::sleep(Duration::from_secs(2)).await;
        let thing = operator.site.things.api.get("o0").await?;
        let status = &thing.data["status"];
        // The watch of the owners may be the one that lags.
        let has_run = operator.text_of("o0-0").await? == text;
        let is_confirmed = status["observedGeneration"] == json!(thing.metadata.generation);
        assert_eq!(is_confirmed, has_run, "{status}");
        assert_eq!(status.to_string().contains(&text), has_run, "{status}");
        lag(0);
        settle(&world).await?;
    }
    world.stop().await
}
