//! The hosts and the objects of one seed, and what its user has asked for.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use anyhow::{Result, ensure};
use configurator_core::ring::assign;
use configurator_core::time::Timestamp;
use configurator_host::preview::Previewer;
use configurator_host::scope::HostScope;
use configurator_host::shards::Sharding;
use configurator_tests::world::World;
use k8s_openapi::api::coordination::v1::Lease;
use kube::Client;
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams,
};
use kube::core::Expression;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::admission::Webhook;
use super::combination::{Combination, SITE, TICK, definition};
use super::dice::Dice;
use super::journal::{Journal, Witness};
use super::reach::{self, Reach, Recordings};
use super::replay::EverydayModule;
use super::roles::Roles;
use super::wire::Wire;
use super::workloads::Workloads;
use crate::deploy::cluster::Cluster;
use crate::everyday::pass;
use crate::everyday::stage::{Stage, object};
use crate::everyday::traces::Traces;
use crate::savings::tap::Tap;
use crate::sets::scene::CONFIG_MAP;

/// The number of ConfigMaps with generated names that each Site keeps.
pub const POOL: usize = 3;
/// The field manager of the second writer.
pub const RIVAL: &str = "rival";

pub struct Scene {
    pub stage: Stage,
    pub combination: Combination,
    pub dice: Dice,
    pub journal: Journal,
    pub wire: Arc<Wire>,
    pub tap: Tap,
    /// The tasks that end the lags of watches.
    pub lags: JoinSet<()>,
    /// The name and the revision of each Site.
    pub revisions: Vec<(&'static str, u32)>,
    /// The value in the ConfigMap `settings`, which every Site copies.
    pub level: u32,
    pub workloads: Workloads,
    /// A field of the first Site's `spec.reach`, and a wrong value for it.
    pub mistake: Option<(&'static str, &'static str)>,
    pub recordings: Recordings,
    pub sites: Api<DynamicObject>,
    pub maps: Api<DynamicObject>,
    client: Client,
    hosts: Vec<(Witness, World)>,
    started_hosts: usize,
}

/// A place to which the handler writes a Site's data. Each has its own path through the host.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub enum Place {
    Copy,
    Member,
    Status,
}

impl Place {
    pub fn all(combination: &Combination) -> Vec<Self> {
        let mut places = vec![Self::Copy];
        places.extend(combination.set.then_some(Self::Member));
        places.extend(combination.status.then_some(Self::Status));
        places
    }
}

impl Scene {
    pub async fn open(cluster: Option<&Cluster>, seed: u64, reach: Option<Reach>) -> Result<Self> {
        let (dice, journal, tap) = (Dice::new(seed), Journal::start(), Tap::default());
        let combination = Combination::draw(&dice, cluster.is_none(), reach);
        let name = format!("seed-{seed}");
        let stage = Stage::open(cluster, &name).await?;
        let manifests = [definition(), combination.configurator(&name)];
        let (printed, server) = stage
            .install(cluster, manifests, ("default", &name))
            .await?;
        let host = format!("system:serviceaccount:default:{name}");
        let wire = Arc::new(Wire {
            server: server.into(),
            roles: cluster.is_none().then_some(Roles { printed, host }),
            combination,
            dice: Dice::new(!seed),
            journal: journal.clone(),
            losses: 0.into(),
            refuses: false.into(),
            repeats: Default::default(),
        });
        Ok(Self {
            sites: stage.api(SITE).await?,
            maps: stage.api(CONFIG_MAP).await?,
            client: tap.in_front_of(wire.clone().client()),
            revisions: ["a", "b", "c", "d"].map(|name| (name, 0))[..combination.sites].into(),
            level: 0,
            workloads: Workloads::draw(&dice),
            mistake: None,
            recordings: Recordings::new()?,
            lags: JoinSet::new(),
            hosts: Vec::new(),
            started_hosts: 0,
            stage,
            combination,
            dice,
            journal,
            wire,
            tap,
        })
    }

    pub async fn start(&mut self) -> Result<()> {
        self.configure_cluster();
        let token = json!({"data": {"token": "bm90LWEtcmVhbC10b2tlbg=="}});
        self.stage
            .apply(object(("v1", "Secret"), "billing", token))
            .await?;
        self.change_settings().await?;
        self.edit_all().await?;
        self.start_hosts().await
    }

    fn configure_cluster(&mut self) {
        if let Some(policy) = self.combination.admission {
            let journal = self.journal.clone();
            self.stage
                .server
                .set_webhooks(Arc::new(Webhook { policy, journal }));
        }
        if self
            .combination
            .restore
            .is_some_and(|restore| restore.has_cluster_store)
        {
            self.stage.use_cluster_store();
        }
    }

    /// Kills the hosts, and continues on an empty API.
    pub async fn replace_cluster(&mut self) -> Result<()> {
        self.kill_hosts().await?;
        self.journal.note("the cluster is lost".into());
        self.stage.replace_api(0).await?;
        self.configure_cluster();
        let Stage {
            client, namespace, ..
        } = &self.stage;
        *self.wire.server.lock().unwrap() = client.clone();
        let sites = ApiResource::from_gvk(&GroupVersionKind::gvk("everyday.example", "v1", SITE.1));
        self.sites = Api::namespaced_with(client.clone(), namespace, &sites);
        self.maps = self.stage.api(CONFIG_MAP).await?;
        Ok(())
    }

    /// Starts the hosts that are missing.
    pub async fn start_hosts(&mut self) -> Result<()> {
        while self.hosts.len() < self.combination.hosts {
            self.started_hosts += 1;
            let (host, name) = (self.started_hosts, &self.stage.namespace);
            let witness = Witness {
                journal: self.journal.clone(),
                host,
                traces: Traces::default(),
            };
            let world = self.stage.start_host(|builder| {
                let builder = builder
                    .client(self.client.clone())
                    .modules(EverydayModule)
                    .incarnation(1)
                    .observer(witness.clone())
                    .http_sink(witness.clone());
                let builder = reach::equip(self, witness.clone(), builder);
                // The seeds share a real server, so there even a single host needs a scope.
                let shards = match self.combination.hosts {
                    1 if self.wire.roles.is_some() => return builder,
                    1 => 1,
                    _ => 2,
                };
                let team = Expression::Equal("team".into(), name.clone());
                let sharding = Sharding {
                    shards,
                    name: name.clone(),
                    ..Sharding::new("default", &format!("host-{host}"))
                };
                builder
                    .scope(HostScope::default().selector(team.into()))
                    .sharding(sharding)
            });
            let world = world.await?;
            self.hosts.push((witness, world));
        }
        Ok(())
    }

    /// Ends one of the hosts.
    pub async fn end_host(&mut self, is_killed: bool) -> Result<()> {
        let (Witness { host, .. }, world) = self.hosts.remove(self.dice.below(self.hosts.len()));
        match is_killed {
            true => world.kill().await?,
            false => world.stop().await?,
        }
        self.journal.note(format!("host {host} has ended"));
        self.journal
            .lock()
            .running
            .retain(|_, other| *other != host);
        Ok(())
    }

    pub async fn kill_hosts(&mut self) -> Result<()> {
        while !self.hosts.is_empty() {
            self.end_host(true).await?;
        }
        Ok(())
    }

    /// Gives a Site its next revision. With `stamp`, each run writes the time to that place.
    pub async fn edit(&mut self, index: usize, stamp: Option<Place>) -> Result<()> {
        self.revisions[index].1 += 1;
        let (name, revision) = self.revisions[index];
        let mut spec = json!({"revision": revision.to_string(), "pool": POOL, "stamp": stamp});
        if index == 0 && self.combination.set {
            spec["workloads"] = self.workloads.entries();
        }
        if let Some(reach) = self.combination.reach {
            spec["reach"] = reach.of_site(name);
        }
        if let (0, Some((field, value))) = (index, self.mistake) {
            spec["reach"][field] = json!(value);
        }
        self.stage
            .apply(object(SITE, name, json!({"spec": spec})))
            .await
    }

    pub async fn edit_all(&mut self) -> Result<()> {
        for index in 0..self.revisions.len() {
            self.edit(index, None).await?;
        }
        Ok(())
    }

    pub async fn change_settings(&mut self) -> Result<()> {
        self.level += 1;
        let fields = json!({"data": {"level": self.level.to_string()}});
        self.stage
            .apply(object(CONFIG_MAP, "settings", fields))
            .await
    }

    /// Changes a field of the handler as a second writer.
    pub async fn overwrite(&self, site: &str, place: Place) -> Result<()> {
        if self.data(site, place).await?["color"] != "green" {
            return Ok(());
        }
        let (params, patch) = (PatchParams::apply(RIVAL), json!({"data": {"color": "red"}}));
        match place {
            Place::Status => {
                self.sites
                    .patch_status(site, &params, &Patch::Merge(json!({"status": patch})))
                    .await?
            }
            _ => {
                self.maps
                    .patch(&child(site, place), &params, &Patch::Merge(patch))
                    .await?
            }
        };
        Ok(())
    }

    /// Waits until the disturbances have ended. Edits the Sites if nothing else would make them read again.
    pub async fn calm(&mut self) -> Result<()> {
        while self.lags.join_next().await.is_some() {}
        self.wire.losses.store(0, Relaxed);
        if !self.combination.follows_reads() {
            pass(15).await;
            self.edit_all().await?;
        }
        self.journal.note("calm".into());
        Ok(())
    }

    /// Keeps all hosts down over the next tick, and returns that tick.
    pub async fn miss_tick(&mut self) -> Result<Timestamp> {
        self.kill_hosts().await?;
        let tick = self.await_tick().await;
        pass(1).await;
        self.start_hosts().await?;
        Ok(tick)
    }

    pub fn next_tick(&self) -> Timestamp {
        Timestamp::from_millis((self.stage.now().as_millis() / TICK + 1) * TICK)
    }

    pub async fn await_tick(&self) -> Timestamp {
        let tick = self.next_tick();
        tokio::time::sleep(tick.since(self.stage.now())).await;
        tick
    }

    pub async fn delete_while_down(&mut self) -> Result<()> {
        self.journal.note("the Sites are deleted".into());
        self.end_host(false).await?;
        for (name, _) in &self.revisions {
            self.sites.delete(name, &DeleteParams::background()).await?;
        }
        self.start_hosts().await
    }

    /// Returns a Site's data at this place, or null.
    pub async fn data(&self, site: &str, place: Place) -> Result<Value> {
        Ok(match place {
            Place::Status => json!(self.sites.get_opt(site).await?)["status"]["data"].take(),
            _ => json!(self.maps.get_opt(&child(site, place)).await?)["data"].take(),
        })
    }

    /// Returns a Site's ConfigMaps with the label `pool` or `job`.
    pub async fn generated(&self, site: &str, label: &str) -> Result<Vec<DynamicObject>> {
        let params = ListParams::default().labels(&format!("{label}={site}"));
        Ok(self.maps.list(&params).await?.items)
    }

    pub async fn list(&self, kind: (&str, &str)) -> Result<Vec<Value>> {
        let objects = self
            .stage
            .api(kind)
            .await?
            .list(&ListParams::default())
            .await?;
        Ok(objects.iter().map(|object| json!(object)).collect())
    }

    /// Sums the series that contain `part` over all hosts.
    pub fn metric(&self, name: &str, part: &str) -> u64 {
        self.hosts
            .iter()
            .map(|(_, world)| world.metric_sum(name, part))
            .sum()
    }

    /// Returns what each host remembers.
    pub fn traces(&self) -> impl Iterator<Item = &Traces> {
        self.hosts.iter().map(|(witness, _)| &witness.traces)
    }

    /// Fails while a hand-over is due or in progress.
    pub async fn has_no_hand_over(&self) -> Result<()> {
        if self.combination.hosts == 1 {
            return Ok(());
        }
        let identity = |(witness, _): &(Witness, World)| format!("host-{}-{:08x}", witness.host, 1);
        let identities = Vec::from_iter(self.hosts.iter().map(identity));
        let members = BTreeSet::from_iter(identities.iter().map(String::as_str));
        let leases = Api::<Lease>::namespaced(self.stage.client.clone(), "default");
        for (shard, member) in assign(&members, 2).into_iter().enumerate() {
            let name = format!("{}-shard-{shard}", self.stage.namespace);
            let holder = leases.get(&name).await?.spec.unwrap().holder_identity;
            ensure!(holder.as_deref() == Some(member), "{holder:?} holds {name}");
        }
        Ok(())
    }

    pub fn previewer(&self) -> &Previewer {
        &self.hosts[0].1.previewer
    }

    pub async fn configurator(&self) -> Result<Value> {
        self.stage
            .get(self.combination.kind(), &self.stage.namespace)
            .await
    }
}

fn child(site: &str, place: Place) -> String {
    format!("{site}-{place:?}").to_lowercase()
}
