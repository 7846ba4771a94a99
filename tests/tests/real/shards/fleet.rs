//! Several hosts on one API and one config store, in virtual time.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result};
use bytes::Bytes;
use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_core::ring::assign;
use configurator_core::time::Timestamp;
use configurator_host::call_mode::CallMode;
use configurator_host::host::DefaultPolicy;
use configurator_host::scope::HostScope;
use configurator_host::shards::Sharding;
use configurator_modules::ModuleDirectory;
use configurator_resource::{ClusterConfigurator, ConfiguratorStatus};
use configurator_sinks::configstore::ConfigStore;
use configurator_store::Store;
use configurator_tasks::clock::VirtualClock;
use configurator_tests::configurator::scripted;
use configurator_tests::world::{Servers, StoreLocation, World, until};
use k8s_openapi::api::coordination::v1::Lease;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};
use tokio::sync::watch;

use crate::shards::journal::Journal;
use crate::shards::partition::ApiConnection;

/// Several hosts and the servers that they share.
pub struct Fleet {
    pub journal: Journal,
    servers: Servers,
    /// The identities of the hosts that have ended. Their Leases may linger, or return with a backup.
    departed: BTreeSet<String>,
    /// The API's stored objects.
    store: Store,
    server: watch::Sender<ApiServer>,
    /// The number of shards of the hosts that join next.
    pub shards: u16,
    hosts: BTreeMap<String, Member>,
    /// The module folder. If `None`, the hosts use the modules that `cargo xtask guests` builds.
    modules: Option<PathBuf>,
    /// The current value of `data.number`, by object.
    objects: BTreeMap<String, u64>,
}

struct Member {
    world: World,
    is_connected: watch::Sender<bool>,
    group: String,
}

fn configurator() -> Value {
    let put = |name: &str| {
        let key = format!("{name}-{{name}}");
        json!({"name": name, "put": {"key": key, "value": "{run}"}})
    };
    let root = json!({"serial": true, "requests": [put("first"), put("second"), put("third")]});
    let remove = json!({"name": "remove", "remove": "first-{name}"});
    let mut shared = scripted(
        "shared",
        json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}}),
        root,
        json!({"configstore": [{"prefixes": [""], "verbs": ["get", "create", "update", "delete"]}]}),
    );
    let spec = &mut shared["spec"];
    spec["deletion"] = json!({"by": "Ledger", "phases": [{"name": "gone", "handler": "root"}]});
    spec["parameters"]["gone"] = json!({"requests": [remove]});
    spec["concurrency"] = json!(64);
    shared
}

async fn serve(store: &Store) -> Result<ApiServer> {
    let options = ApiServerOptions::new(jiff::Timestamp::now);
    Ok(ApiServer::open(store.clone(), options).await?)
}

impl Fleet {
    /// Opens the servers, without any host.
    pub async fn open(shards: u16) -> Result<Self> {
        let store = Store::memory();
        let (server, servers) = watch::channel(serve(&store).await?);
        let (connection, _) = ApiConnection::new(servers);
        let servers = Servers {
            cluster: Client::new(connection, "default").into(),
            server: None,
            ..StoreLocation::default().open().await?
        };
        Ok(Self {
            journal: Journal::default(),
            servers,
            store,
            server,
            shards,
            hosts: BTreeMap::new(),
            departed: BTreeSet::new(),
            modules: None,
            objects: BTreeMap::new(),
        })
    }

    /// Wraps the config store with `wrap`.
    pub fn with_config_store(
        mut self,
        wrap: impl FnOnce(Arc<dyn ConfigStore>) -> Arc<dyn ConfigStore>,
    ) -> Self {
        self.servers.config = wrap(self.servers.config);
        self
    }

    /// Returns an API client.
    pub fn client(&self) -> Client {
        self.servers.cluster.client.clone()
    }

    /// Uses the modules in this folder.
    pub fn with_modules(self, folder: &Path) -> Self {
        Self {
            modules: Some(folder.to_owned()),
            ..self
        }
    }

    /// Applies the Configurator with changes.
    pub async fn configure(&self, change: impl FnOnce(&mut Value)) -> Result<()> {
        let any_host = self
            .hosts
            .values()
            .next()
            .context("the fleet has no hosts")?;
        let mut shared = configurator();
        change(&mut shared);
        any_host.world.apply(&shared).await
    }

    /// Waits until `predicate` returns true for the Configurator's status.
    pub async fn until_status(
        &self,
        description: &str,
        predicate: impl Fn(&ConfiguratorStatus) -> bool,
    ) -> Result<()> {
        let api: Api<ClusterConfigurator> = Api::all(self.servers.cluster.client.clone());
        let any_host = self
            .hosts
            .values()
            .next()
            .context("the fleet has no hosts")?;
        let is_met = async || {
            let status = api.get("shared").await?.status.unwrap_or_default();
            Ok(predicate(&status))
        };
        any_host.world.until(description, is_met).await
    }

    /// Returns the Configurators that a host leaves to others because of its scope.
    pub fn out_of_scope(&self, host: &str) -> BTreeSet<String> {
        self.hosts[host].world.report().out_of_scope
    }

    /// Adds a host.
    pub async fn join(&mut self, name: &str) -> Result<()> {
        self.join_group("configurator", name, HostScope::default())
            .await
    }

    /// Adds a host to the named group, with the group's scope.
    pub async fn join_group(&mut self, group: &str, name: &str, scope: HostScope) -> Result<()> {
        let (connection, is_connected) = ApiConnection::new(self.server.subscribe());
        let servers = Servers {
            cluster: Client::new(connection, "default").into(),
            ..self.servers.clone()
        };
        let mut sharding = Sharding::new("default", name);
        sharding.shards = self.shards;
        sharding.name = group.to_owned();
        let journal = self.journal.clone();
        let host = name.to_owned();
        let modules = self.modules.clone();
        let world = World::start_on(servers, |builder| {
            let builder = match modules {
                Some(folder) => builder.modules(ModuleDirectory::new(folder)),
                None => builder,
            };
            builder
                .sharding(sharding)
                .scope(scope)
                .default_policy(DefaultPolicy::Allowed)
                .observer(journal.observer(name))
                .decorate_sinks(move |sinks| journal.wrap_sinks(&host, sinks))
                .clock(VirtualClock::starting_at(Timestamp::from_millis(0)))
                .call_mode(CallMode::Inline)
        })
        .await?;
        if self.hosts.is_empty() {
            world.apply(&configurator()).await?;
        }
        let member = Member {
            world,
            is_connected,
            group: group.to_owned(),
        };
        self.hosts.insert(name.to_owned(), member);
        Ok(())
    }

    /// Returns the claim of each Configurator: the group that holds it, and the registered hosts.
    pub async fn claims(&self) -> Result<String> {
        let leases: Api<Lease> = Api::default_namespaced(self.client());
        let params = ListParams::default().labels("configurator.dev/claimed-by");
        let mut lines = Vec::new();
        for lease in leases.list(&params).await? {
            let annotation = |name: &str| {
                let annotations = lease.annotations();
                annotations
                    .get(&format!("configurator.dev/{name}"))
                    .cloned()
            };
            let hosts = annotation("hosts").unwrap_or_default();
            let hosts: Vec<&str> = hosts
                .split(',')
                .map(|host| host.split('-').next().unwrap_or_default())
                .collect();
            let configurator_name = annotation("configurator").unwrap_or_default();
            let spec = lease.spec.clone().unwrap_or_default();
            let group = spec.holder_identity.unwrap_or_default();
            lines.push(format!(
                "{configurator_name}: {group}, hosts {}",
                hosts.join(" ")
            ));
        }
        Ok(lines.join("\n"))
    }

    /// Waits until the claims equal `expected`.
    pub async fn until_claims(&self, expected: &str) -> Result<()> {
        until(&format!("the claims are {expected:?}"), async || {
            Ok(self.claims().await? == expected)
        })
        .await
    }

    /// Returns everything that the API has stored.
    pub fn backup(&self) -> Result<Vec<(Bytes, Bytes)>> {
        Ok(self.store.range(b"", usize::MAX)?)
    }

    /// Replaces the API with one restored from a backup. The config store and the secret store are unchanged.
    pub async fn restore(&mut self, backup: Vec<(Bytes, Bytes)>) -> Result<()> {
        let store = Store::memory();
        let copying = store.write(move |transaction| {
            for (key, value) in backup {
                transaction.put(key, value);
            }
            Ok::<_, std::convert::Infallible>(())
        });
        copying
            .await
            .map_err(|error| anyhow::anyhow!("{error:?}"))?;
        self.server.send_replace(serve(&store).await?);
        self.store = store;
        Ok(())
    }

    /// Returns the number of Lease rollbacks that the hosts have detected.
    pub fn rollbacks(&self) -> u64 {
        let rollbacks_of = |member: &Member| {
            let line = member.world.metric("configurator_lease_rollbacks_total ");
            let number = line.split(' ').next_back().unwrap_or_default();
            number.parse().unwrap_or(0)
        };
        self.hosts.values().map(rollbacks_of).sum()
    }

    /// Kills a host, as if its node had failed.
    pub async fn kill(&mut self, name: &str) -> Result<()> {
        self.remove(name).await?.kill().await
    }

    /// Stops a host gracefully.
    pub async fn leave(&mut self, name: &str) -> Result<()> {
        self.remove(name).await?.stop().await
    }

    async fn remove(&mut self, name: &str) -> Result<World> {
        let holders = self.holders().await?.into_values();
        self.departed
            .extend(holders.filter(|holder| holder.starts_with(&format!("{name}-"))));
        Ok(self.hosts.remove(name).context("unknown host")?.world)
    }

    /// Returns the holder of each Lease.
    async fn holders(&self) -> Result<BTreeMap<String, String>> {
        let leases: Api<Lease> = Api::default_namespaced(self.client());
        let leases = leases.list(&ListParams::default()).await?.into_iter();
        Ok(leases
            .filter_map(|lease| Some((lease.name_any(), lease.spec?.holder_identity?)))
            .collect())
    }

    /// Disconnects a host from the API.
    pub fn disconnect(&self, name: &str) {
        self.hosts[name].is_connected.send_replace(false);
    }

    /// Reconnects a host to the API.
    pub fn reconnect(&self, name: &str) {
        self.hosts[name].is_connected.send_replace(true);
    }

    /// Overwrites the holder of one of a host's Leases.
    pub async fn steal_lease(&self, name: &str) -> Result<()> {
        let leases: Api<Lease> = Api::default_namespaced(self.servers.cluster.client.clone());
        for lease in leases.list(&ListParams::default()).await? {
            let spec = lease.spec.clone().unwrap_or_default();
            let holder = spec.holder_identity.unwrap_or_default();
            if holder.starts_with(&format!("{name}-")) && lease.name_any().contains("-shard-") {
                let body = json!({"spec": {"holderIdentity": "another holder"}});
                let params = PatchParams::default();
                leases
                    .patch(&lease.name_any(), &params, &Patch::Merge(&body))
                    .await?;
                return Ok(());
            }
        }
        anyhow::bail!("the host {name} holds no shard")
    }

    fn shards_of(&self, name: &str) -> usize {
        let line = self.hosts[name].world.metric("configurator_shards ");
        let number = line.split(' ').next_back().unwrap_or_default();
        number.parse().unwrap_or_default()
    }

    /// Waits until `predicate` returns true.
    pub async fn until(&self, description: &str, predicate: impl Fn() -> bool) -> Result<()> {
        until(description, async || Ok(predicate())).await
    }

    /// Waits until each shard is with the host that it is assigned to. Even numbers are not enough: a hand-over may still be due.
    pub async fn until_balanced(&self) -> Result<()> {
        until("the shards are balanced", async || {
            let holders = self.holders().await?;
            Ok(self
                .hosts
                .keys()
                .all(|name| self.has_its_shards(name, &holders)))
        })
        .await
    }

    /// Returns whether a host has joined its group, and works in exactly its shards.
    fn has_its_shards(&self, name: &str, holders: &BTreeMap<String, String>) -> bool {
        let group = &self.hosts[name].group;
        let members: BTreeSet<&str> = holders
            .keys()
            .filter_map(|lease| lease.strip_prefix(&format!("{group}-host-")))
            .filter(|member| !self.departed.contains(*member))
            .collect();
        let is_own = |identity: &str| identity.starts_with(&format!("{name}-"));
        let assigned = assign(&members, self.shards).into_iter().enumerate();
        let own = Vec::from_iter(assigned.filter(|(_, member)| is_own(member)));
        members.iter().any(|member| is_own(member))
            && self.shards_of(name) == own.len()
            && own.iter().all(|(shard, member)| {
                holders
                    .get(&format!("{group}-shard-{shard}"))
                    .is_some_and(|holder| holder == member)
            })
    }

    /// Waits until the other hosts have taken over the shards of a host.
    pub async fn until_taken_over(&self, name: &str) -> Result<()> {
        self.until("the shards are taken over", || {
            let others = self.hosts.keys().filter(|other| *other != name);
            let load: usize = others.map(|other| self.shards_of(other)).sum();
            self.shards_of(name) == 0 && load == usize::from(self.shards)
        })
        .await
    }

    fn config_maps(&self) -> Api<k8s_openapi::api::core::v1::ConfigMap> {
        Api::default_namespaced(self.servers.cluster.client.clone())
    }

    /// Creates `number` objects.
    pub async fn create_objects(&mut self, number: usize) -> Result<()> {
        for index in 0..number {
            self.objects.insert(format!("object-{index}"), 0);
        }
        self.change_all().await
    }

    /// Changes every object.
    pub async fn change_all(&mut self) -> Result<()> {
        let api = self.config_maps();
        for (name, number) in &mut self.objects {
            *number += 1;
            let object = json!({
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": {"name": name, "labels": {"handled": "yes"}},
                "data": {"number": number.to_string()},
            });
            let params = PatchParams::apply("test").force();
            api.patch(name, &params, &Patch::Apply(&object)).await?;
        }
        Ok(())
    }

    /// Removes an object.
    pub async fn delete(&mut self, name: &str) -> Result<()> {
        self.objects.remove(name);
        self.config_maps()
            .delete(name, &DeleteParams::default())
            .await?;
        Ok(())
    }

    /// Waits until the latest version of every object has had a successful run.
    pub async fn until_done(&self) -> Result<()> {
        let is_done =
            |(name, number): (&String, &u64)| self.journal.last_succeeded(name) == Some(*number);
        let waited = self
            .until("every object is done", || self.objects.iter().all(is_done))
            .await;
        self.journal.check();
        waited.with_context(|| {
            let missing = self.objects.iter().filter(|object| !is_done(*object));
            format!("{:?}", missing.collect::<Vec<_>>())
        })
    }

    /// Waits until the deletion phase has removed an object's key from the config store.
    pub async fn until_cleaned_up(&self, name: &str) -> Result<()> {
        let any_host = self
            .hosts
            .values()
            .next()
            .context("the fleet has no hosts")?;
        let key = format!("basic/first-{name}");
        any_host
            .world
            .until("the object's key is deleted", async || {
                let keys = any_host.world.keys().await?;
                Ok(keys.iter().all(|(found, _)| *found != key))
            })
            .await
    }

    /// Returns the Configurator's status once it covers every object and host.
    pub async fn status(&self) -> Result<String> {
        let api: Api<ClusterConfigurator> = Api::all(self.servers.cluster.client.clone());
        let any_host = self
            .hosts
            .values()
            .next()
            .context("the fleet has no hosts")?;
        let read = async || anyhow::Ok(api.get("shared").await?.status.unwrap_or_default());
        any_host
            .world
            .until("the status covers all objects and hosts", async || {
                let status = read().await?;
                let counts = status.counts.unwrap_or_default();
                let total: u64 = status.hosts.iter().map(|host| host.counts.objects).sum();
                Ok(status.hosts.len() == self.hosts.len()
                    && counts.objects == self.objects.len() as u64
                    && total == counts.objects)
            })
            .await?;
        let status = read().await?;
        let mut lines: Vec<String> = status
            .conditions
            .iter()
            .map(|condition| {
                format!(
                    "{} {} {}",
                    condition.type_, condition.status, condition.reason
                )
            })
            .collect();
        // The API lists the hosts in order of arrival.
        let mut hosts = status.hosts;
        hosts.sort_by(|left, right| left.name.cmp(&right.name));
        for host in hosts {
            let name = host.name.split('-').next().unwrap_or_default();
            lines.push(format!("{name}: shards {}", host.shards));
        }
        Ok(lines.join("\n") + "\n")
    }

    /// Stops every host.
    pub async fn stop(self) -> Result<()> {
        for member in self.hosts.into_values() {
            member.world.stop().await?;
        }
        Ok(())
    }
}
