//! Hosts that have nothing but the API, in virtual time.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::result::SinkResponse;
use configurator_host::call_mode::CallMode;
use configurator_host::shards::Sharding;
use configurator_resource::ClusterConfigurator;
use configurator_sinks::secretstore::SecretStore;
use configurator_sinks::{Scope, Sink};
use configurator_tasks::clock::VirtualClock;
use configurator_tests::configurator::scripted;
use configurator_tests::guests::workspace;
use configurator_tests::machine::{Machine, definition, step, steps};
use configurator_tests::world::{Servers, StoreLocation, World, apply, read};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{DeleteParams, ListParams};
use kube::{Api, ResourceExt as _};
use serde_json::{Value, json};
use tokio::sync::watch;

use super::wire::Wire;

/// An API with the Configurator `things`. Its hosts share no memory.
pub struct Site {
    pub servers: Servers,
    pub wire: Wire,
    clock: VirtualClock,
    endpoint: Endpoint,
    pub things: Machine,
    pub has_shards: bool,
    allows_keys: bool,
}

/// Records the idempotency key of each HTTP request.
#[derive(Clone, Default)]
struct Endpoint(watch::Sender<Vec<String>>);

#[async_trait]
impl Sink for Endpoint {
    async fn execute(&self, _: &AuthorizedOperation, scope: &Scope) -> Result<SinkResponse, Fault> {
        self.0
            .send_modify(|keys| keys.push(scope.idempotency_key.clone()));
        Ok(SinkResponse::default())
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

impl Site {
    /// Declares a chain that applies a ConfigMap, and merges `spec` into it.
    pub async fn open(spec: &Value) -> Result<Self> {
        let servers = StoreLocation::default().open().await?;
        let client = servers.cluster.client.clone();
        let mut things = scripted(
            "things",
            json!({"apiVersion": "example.org/v1", "kind": "Thing"}),
            applying(),
            json!({"kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["default"], "verbs": ["get", "apply", "delete", "watch"]}]}),
        );
        json_patch::merge(&mut things["spec"], spec);
        apply(&client, &definition("Thing")).await?;
        apply(&client, &things).await?;
        Ok(Self {
            things: Machine::of(&client, "things", "example.org/v1", "Thing", "default").await?,
            wire: Wire::new(client, "kube-system"),
            clock: VirtualClock::starting_at(jiff::Timestamp::now().to_string().parse()?),
            endpoint: Endpoint::default(),
            has_shards: true,
            allows_keys: true,
            servers,
        })
    }

    /// Starts a host, and waits until it has taken over.
    pub async fn start(&self) -> Result<World> {
        self.start_with(Arc::new(self.wire.secrets())).await
    }

    pub async fn start_with(&self, secrets: Arc<dyn SecretStore>) -> Result<World> {
        let world = self.take_over(secrets).await?;
        settle(&world).await?;
        Ok(world)
    }

    /// Starts a host whose objects may fail.
    pub async fn start_unsettled(&self) -> Result<World> {
        self.take_over(Arc::new(self.wire.secrets())).await
    }

    async fn take_over(&self, secrets: Arc<dyn SecretStore>) -> Result<World> {
        let servers = Servers {
            config: Arc::new(self.wire.records()),
            secrets,
            ..self.servers.clone()
        };
        let sharding = Sharding {
            shards: 1,
            ..Sharding::new("kube-system", "host")
        };
        let world = World::start_on(servers, |builder| {
            let builder = match self.has_shards {
                true => builder.sharding(sharding),
                false => builder,
            };
            builder
                .volatile_config_store(true)
                .keys_in_memory(self.allows_keys)
                .http_sink(self.endpoint.clone())
                .clock(self.clock)
                .call_mode(CallMode::Inline)
        })
        .await?;
        world
            .until("the host holds the shard", async || {
                Ok(!self.has_shards || world.metric_sum("configurator_shards ", "") == 1)
            })
            .await?;
        Ok(world)
    }

    pub async fn apply(&self, name: &str, version: u32) -> Result<()> {
        let thing = json!({"apiVersion": "example.org/v1", "kind": "Thing", "metadata": {"name": name, "namespace": "default"}, "spec": {"version": version}});
        apply(&self.wire.direct, &thing).await
    }

    pub async fn delete(&self, name: &str) -> Result<()> {
        self.things
            .api
            .delete(name, &DeleteParams::default())
            .await?;
        Ok(())
    }

    /// Returns the names of the ConfigMaps that the handlers have applied.
    async fn outputs(&self) -> Result<Vec<String>> {
        let api: Api<ConfigMap> = Api::default_namespaced(self.wire.direct.clone());
        Ok(api
            .list(&ListParams::default().labels("output"))
            .await?
            .iter()
            .map(|map| map.name_any())
            .collect())
    }

    fn keys(&self) -> Vec<String> {
        self.endpoint.0.borrow().clone()
    }
}

/// Lets the host finish its work, and checks that nothing has failed. Virtual time advances only while the host is idle.
pub async fn settle(world: &World) -> Result<()> {
    tokio::time::sleep(Duration::from_secs(4)).await;
    for (name, status) in [("Ready", "True"), ("Degraded", "False")] {
        let found = condition(world, name).await?;
        assert_eq!(found["status"], status, "{found}: {:?}", world.report());
    }
    Ok(())
}

async fn condition(world: &World, name: &str) -> Result<Value> {
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    let conditions = api
        .get("things")
        .await?
        .status
        .unwrap_or_default()
        .conditions;
    Ok(json!(
        conditions.iter().find(|condition| condition.type_ == name)
    ))
}

fn output() -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "{name}", "namespace": "default", "labels": {"output": "yes"}}})
}

fn applying() -> Value {
    json!({"requests": [{"name": "apply", "apply": output()}]})
}

fn posting() -> Value {
    json!({"requests": [{"name": "apply", "apply": output()}, {"name": "post", "http": {"method": "POST", "url": "https://example.org/"}}]})
}

fn with_deletion(by: &str) -> Value {
    json!({
        "deletion": {"by": by, "phases": [{"name": "gone", "handler": "root"}]},
        "parameters": {"gone": {"requests": [{"name": "delete", "deleteConfigMap": "{name}"}]}},
    })
}

fn with_http() -> Value {
    json!({"parameters": {"root": posting()}, "capabilities": {"http": [{"hosts": ["example.org"], "methods": ["POST"]}]}})
}

fn with_set(options: &Value) -> Value {
    json!({"sets": options, "parameters": {"root": {"requests": null, "desired": {"entries": [{"name": "output", "object": output()}]}}}})
}

fn with_secret() -> Value {
    let mut spec = with_set(&json!({}));
    spec["parameters"]["root"]["desired"]["entries"] =
        json!([{"name": "output", "object": output()}, {"name": "password", "secret": "{name}"}]);
    spec["capabilities"] =
        json!({"secretstore": [{"names": ["*"], "verbs": ["get", "create", "update", "delete"]}]});
    spec
}

pub fn with_secret_and_undo() -> Value {
    let mut spec = with_secret();
    spec["sets"] = json!({"undo": {"keep": 2}});
    spec
}

fn with_flow(location: &str, serial: &[Value]) -> Value {
    json!({"chain": null, "machine": {
        "state": {"in": location},
        "phases": [{"name": "Work", "flow": "work", "onDone": "Done"}, {"name": "Done", "terminal": true}],
        "flows": {"work": {"serial": serial}},
    }})
}

/// Returns the reads and writes of the store for new objects, a change, a hand-over and a deletion.
async fn requests_for(spec: &Value, names: &[&str]) -> Result<Vec<(usize, usize)>> {
    let site = Site::open(spec).await?;
    let world = site.start().await?;
    let mut counts = Vec::new();
    for version in 1..=2 {
        // Each measurement takes the same time, so that the periodic checks of the state key cancel out.
        for index in 0..2 {
            if let Some(name) = names.get(index) {
                site.apply(name, version).await?;
            }
            settle(&world).await?;
        }
        counts.push(site.wire.take_counts());
    }
    assert_eq!(site.outputs().await?, names);
    world.stop().await?;
    let world = site.start().await?;
    counts.push(site.wire.take_counts());
    for index in 0..2 {
        if let Some(name) = names.get(index) {
            site.delete(name).await?;
        }
        settle(&world).await?;
    }
    counts.push(site.wire.take_counts());
    world.stop().await?;
    Ok(counts)
}

#[tokio::test(start_paused = true)]
async fn each_object_costs_the_published_requests() -> Result<()> {
    let three_steps = ["a", "b", "c"].map(|name| step(name, applying()));
    let mut table = String::new();
    for (name, spec) in [
        ("a chain", json!({})),
        ("deletion phases, by finalizer", with_deletion("Finalizer")),
        ("deletion phases, by ledger", with_deletion("Ledger")),
        ("one HTTP `POST`", with_http()),
        ("a set", with_set(&json!({}))),
        ("a set with undo", with_set(&json!({"undo": {"keep": 2}}))),
        ("a set with one generated secret", with_secret()),
        ("a set with both", with_secret_and_undo()),
        (
            "a flow of three steps, state in the status",
            with_flow("Status", &three_steps),
        ),
        (
            "a flow of three steps, state in the config store",
            with_flow("ConfigStore", &three_steps),
        ),
    ] {
        println!("{name}");
        let one = requests_for(&spec, &["a"]).await?;
        let two = requests_for(&spec, &["a", "b"]).await?;
        let cells = one
            .iter()
            .zip(&two)
            .map(|(one, two)| format!("{} / {}", two.1.abs_diff(one.1), two.0.abs_diff(one.0)));
        table += &format!("| {name} | {} |\n", Vec::from_iter(cells).join(" | "));
    }
    assert!(
        table.starts_with("| a chain | 0 / 0 | 0 / 0 | 0 / 0 | 0 / 0 |"),
        "{table}"
    );
    let page = read(&workspace().join("docs/reference/stores.md"))?;
    assert!(
        page.contains(&table),
        "the page must have these rows:\n{table}"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn an_object_deleted_without_any_host_is_cleaned_up() -> Result<()> {
    for spec in [
        with_deletion("Ledger"),
        with_set(&json!({"undo": {"keep": 2}})),
    ] {
        let site = Site::open(&spec).await?;
        site.apply("a", 1).await?;
        site.apply("b", 1).await?;
        site.start().await?.kill().await?;
        let records = site.wire.names("record").await?.len();
        site.delete("a").await?;
        assert_eq!(site.outputs().await?, ["a", "b"]);
        let world = site.start().await?;
        assert_eq!(site.outputs().await?, ["b"]);
        assert_eq!(site.wire.names("record").await?.len(), records - 1);
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_repeated_request_keeps_its_key_on_the_next_host() -> Result<()> {
    let site = Site::open(&with_http()).await?;
    site.apply("a", 1).await?;
    site.start().await?.kill().await?;
    let world = site.start().await?;
    site.apply("a", 2).await?;
    settle(&world).await?;
    let keys = site.keys();
    assert!(
        keys.len() == 3 && keys[0] == keys[1] && keys[1] != keys[2],
        "{keys:?}"
    );
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_flow_continues_on_the_next_host_without_repeating_a_step() -> Result<()> {
    let mut once = step("once", posting());
    once["once"] = json!(true);
    let serial = [
        once,
        steps("pause", json!([{"wait": {"afterMs": 20_000}}, {}])),
        step("last", posting()),
    ];
    for location in ["Status", "ConfigMap", "ConfigStore"] {
        let mut spec = with_flow(location, &serial);
        json_patch::merge(&mut spec, &with_http());
        let site = Site::open(&spec).await?;
        site.apply("a", 1).await?;
        site.start().await?.kill().await?;
        assert_eq!(site.keys().len(), 1, "{location}");
        let world = site.start().await?;
        let keys = site.keys();
        assert!(
            keys.len() == 2 && keys[0] != keys[1],
            "{location}: {keys:?}"
        );
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn only_a_configurator_with_keys_in_memory_is_reported_as_not_durable() -> Result<()> {
    let rules = json!({"capabilities": {"configstore": [{"prefixes": [""], "verbs": ["get"]}]}});
    for (spec, reason) in [
        (rules, json!("ConfigStoreInMemory")),
        (
            with_flow("ConfigStore", &[step("a", applying())]),
            Value::Null,
        ),
    ] {
        let site = Site::open(&spec).await?;
        let world = site.start().await?;
        assert_eq!(condition(&world, "Durable").await?["reason"], reason);
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_configurator_that_may_write_keys_to_memory_only_cleans_up() -> Result<()> {
    let mut site = Site::open(&json!({
        "capabilities": {"configstore": [{"prefixes": [""], "verbs": ["update"]}]},
        "deletion": {"by": "Finalizer", "phases": [{"name": "root"}]},
    }))
    .await?;
    site.apply("old", 1).await?;
    site.start().await?.stop().await?;
    site.apply("new", 1).await?;
    site.delete("old").await?;
    site.allows_keys = false;
    let world = site.start_unsettled().await?;
    tokio::time::sleep(Duration::from_mins(1)).await;
    assert_eq!(
        condition(&world, "Stalled").await?["reason"],
        "StoreInMemory"
    );
    assert_eq!(condition(&world, "Ready").await?["status"], "False");
    assert!(site.things.api.get_opt("old").await?.is_none());
    assert!(!site.outputs().await?.concat().contains("new"));
    world.stop().await
}
