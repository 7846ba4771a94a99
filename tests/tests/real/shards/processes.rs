//! Runs several processes of the program on a real API and a real etcd, and stops and kills them with signals.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use configurator_core::ring::shard_of;
use configurator_tests::configurator::scripted;
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use configurator_tests::program::{Program, Running};
use configurator_tests::world::WAIT_TIMEOUT;
use configurator_tests::{guests, polling};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

const SHARDS: u16 = 4;
const OBJECTS: usize = 24;

struct Processes {
    info: ConnectionInfo,
    client: Client,
    hosts: BTreeMap<&'static str, Running>,
    folder: tempfile::TempDir,
    _plane: ControlPlane,
}

fn configurator() -> Value {
    let copy = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": "copy-of-{name}", "namespace": "{namespace}"},
        "data": {"run": "{run}"},
    });
    let put = json!({"name": "put", "put": {"key": "{name}", "value": "{run}"}});
    scripted(
        "shared",
        json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}}),
        json!({"requests": [put, {"name": "copy", "apply": copy}]}),
        json!({
            "kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["apply"]}],
            "configstore": [{"prefixes": [""], "verbs": ["create", "update"]}],
        }),
    )
}

impl Processes {
    async fn open() -> Result<Self> {
        let plane = ControlPlane::start(&ControlPlaneOptions {
            controllers: false,
            ..ControlPlaneOptions::default()
        })
        .await?;
        let info = plane.info().clone();
        Ok(Self {
            client: info.client().await?,
            info,
            hosts: BTreeMap::new(),
            folder: tempfile::tempdir()?,
            _plane: plane,
        })
    }

    /// Writes a kubeconfig that identifies the host in the audit log.
    fn kubeconfig(&self, host: &str) -> Result<PathBuf> {
        let text = std::fs::read_to_string(&self.info.kubernetes.kubeconfig)?;
        let mut config: Value = configurator_yaml::from_str(&text)?;
        let user = config
            .pointer_mut("/users/0/user")
            .context("the kubeconfig has no user")?
            .as_object_mut()
            .context("the kubeconfig has no user")?;
        user.insert("as".into(), host.into());
        user.insert("as-groups".into(), json!(["system:masters"]));
        let path = self.folder.path().join(host);
        std::fs::write(&path, config.to_string())?;
        Ok(path)
    }

    fn start(&mut self, host: &'static str) -> Result<()> {
        let store = &self.info.store;
        let running = Program::new("run")
            .args("--shards 4 --log-format json")
            .arg("--kubeconfig")
            .arg(self.kubeconfig(host)?)
            .arg("--etcd-endpoint")
            .arg(&store.endpoints[0])
            .arg("--modules")
            .arg(guests::folder()?)
            .env("CONFIGURATOR_ETCD__CA", &self.info.ca)
            .env("CONFIGURATOR_ETCD__CERT", &store.cert)
            .env("CONFIGURATOR_ETCD__KEY", &store.key)
            .envs(self.info.vault_variables())
            .env("CONFIGURATOR_SHARDING__HOST", host)
            .env("CONFIGURATOR_SHARDING__NAMESPACE", "default")
            .env("CONFIGURATOR_SHARDING__LEASE_SECONDS", "3")
            .start()?;
        self.hosts.insert(host, running);
        Ok(())
    }

    async fn apply<K>(&self, api: Api<K>, object: &Value) -> Result<()>
    where
        K: serde::de::DeserializeOwned + Clone + std::fmt::Debug,
    {
        let name = object["metadata"]["name"]
            .as_str()
            .context("the object has no name")?;
        let params = PatchParams::apply("test").force();
        api.patch(name, &params, &Patch::Apply(object)).await?;
        Ok(())
    }

    async fn change_all(&self, number: usize) -> Result<()> {
        for index in 0..OBJECTS {
            let object = json!({
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": {"name": format!("object-{index}"), "labels": {"handled": "yes"}},
                "data": {"number": number.to_string()},
            });
            let api: Api<ConfigMap> = Api::default_namespaced(self.client.clone());
            self.apply(api, &object).await?;
        }
        Ok(())
    }

    /// Returns the ID of the run that wrote each copy.
    async fn copies(&self) -> Result<BTreeMap<String, String>> {
        let api: Api<ConfigMap> = Api::default_namespaced(self.client.clone());
        let copies = api.list(&ListParams::default()).await?.into_iter();
        let run_of = |copy: ConfigMap| {
            let run = copy.data.as_ref()?.get("run")?.clone();
            Some((copy.name_any(), run))
        };
        Ok(copies.filter_map(run_of).collect())
    }

    /// Returns the configured name of the host that holds each shard.
    async fn owners(&self) -> Result<Vec<String>> {
        let api: Api<Lease> = Api::default_namespaced(self.client.clone());
        let mut owners = Vec::new();
        for shard in 0..SHARDS {
            let lease = api.get_opt(&format!("configurator-shard-{shard}")).await?;
            let holder = lease.and_then(|lease| lease.spec?.holder_identity);
            owners.push(owner(&holder.unwrap_or_default()));
        }
        Ok(owners)
    }

    async fn until(
        &self,
        description: &str,
        condition: impl AsyncFnMut() -> Result<bool>,
    ) -> Result<()> {
        let waited = polling::until(description, WAIT_TIMEOUT, condition).await;
        waited.with_context(|| {
            let logs = self.hosts.iter();
            let logs =
                logs.map(|(name, host)| format!("{name}: {}{}", host.stdout(), host.stderr()));
            Vec::from_iter(logs).join("\n")
        })
    }

    /// Waits until exactly these hosts hold the shards.
    async fn until_shared_by(&self, hosts: &[&str]) -> Result<()> {
        self.until(&format!("{hosts:?} hold the shards"), async || {
            let owners = self.owners().await?;
            let are_known = owners.iter().all(|owner| hosts.contains(&owner.as_str()));
            Ok(are_known
                && hosts
                    .iter()
                    .all(|host| owners.iter().any(|owner| owner == host)))
        })
        .await
    }

    /// Checks that a host wrote each copy only while it held the Lease for that object's shard. Counts the changes of holder.
    async fn check(&self) -> Result<usize> {
        let api: Api<ConfigMap> = Api::default_namespaced(self.client.clone());
        let objects = api
            .list(&ListParams::default().labels("handled=yes"))
            .await?;
        let shards: BTreeMap<String, u16> = objects
            .into_iter()
            .map(|object| {
                let shard = shard_of(&object.uid().unwrap_or_default(), SHARDS);
                (format!("copy-of-{}", object.name_any()), shard)
            })
            .collect();
        let mut owners: BTreeMap<u16, String> = BTreeMap::new();
        let mut holder_changes = 0;
        let mut events: Vec<Value> = std::fs::read_to_string(&self.info.kubernetes.audit)?
            .lines()
            .map(serde_json::from_str)
            .collect::<Result<_, _>>()?;
        events.retain(|event| {
            matches!(event["verb"].as_str(), Some("create" | "patch"))
                && event["stage"] == "ResponseComplete"
                && event["responseStatus"]["code"]
                    .as_u64()
                    .is_some_and(|code| code < 300)
        });
        // Sort by completion time.
        events.sort_by_key(|event| {
            let text = event["stageTimestamp"].as_str().unwrap_or_default();
            text.parse::<jiff::Timestamp>().unwrap_or_default()
        });
        for event in events {
            let name = ["/objectRef/name", "/requestObject/metadata/name"];
            let name = name.iter().find_map(|text| event.pointer(text)?.as_str());
            let name = name.unwrap_or_default();
            let host = event["impersonatedUser"]["username"]
                .as_str()
                .unwrap_or_default();
            match event["objectRef"]["resource"].as_str() {
                Some("leases") => {
                    let Some(shard) = name.strip_prefix("configurator-shard-") else {
                        continue;
                    };
                    let holder = &event["requestObject"]["spec"]["holderIdentity"];
                    let holder = owner(holder.as_str().unwrap_or_default());
                    let before = owners.insert(shard.parse()?, holder.clone());
                    holder_changes += usize::from(before.as_ref() != Some(&holder));
                }
                Some("configmaps") => {
                    let Some(shard) = shards.get(name) else {
                        continue;
                    };
                    let owner = owners.get(shard).map(String::as_str);
                    ensure!(
                        owner == Some(host),
                        "{host} wrote {name}, but {owner:?} holds its shard: {event}"
                    );
                }
                _ => {}
            }
        }
        Ok(holder_changes)
    }
}

/// Strips the random suffix from a holder identity.
fn owner(identity: &str) -> String {
    let name = identity.rsplit_once('-').map(|(name, _)| name);
    name.unwrap_or_default().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn processes_that_are_killed_or_stopped_are_replaced_within_seconds() -> Result<()> {
    let mut fleet = Processes::open().await?;
    fleet.start("a")?;
    let definition: Api<kube::api::DynamicObject> = Api::all_with(
        fleet.client.clone(),
        &kube::api::ApiResource {
            group: "configurator.dev".into(),
            version: "v1alpha1".into(),
            api_version: "configurator.dev/v1alpha1".into(),
            kind: "ClusterConfigurator".into(),
            plural: "clusterconfigurators".into(),
        },
    );
    fleet
        .until("the CRD exists", async || {
            let applied = fleet.apply(definition.clone(), &configurator()).await;
            Ok(applied.is_ok())
        })
        .await?;
    fleet.start("b")?;
    fleet.start("c")?;
    fleet.until_shared_by(&["a", "b", "c"]).await?;
    fleet.change_all(1).await?;
    let all_copied = async || anyhow::Ok(fleet.copies().await?.len() == OBJECTS);
    fleet.until("every object is copied", all_copied).await?;
    let first = fleet.copies().await?;

    // Kill one host without warning.
    drop(fleet.hosts.remove("a"));
    fleet.change_all(2).await?;
    fleet.until_shared_by(&["b", "c"]).await?;

    // Pause one host, and resume it later.
    fleet.hosts["b"].signal("STOP")?;
    fleet.change_all(3).await?;
    fleet.until_shared_by(&["c"]).await?;
    fleet.change_all(4).await?;
    fleet.hosts["b"].signal("CONT")?;
    fleet.start("a")?;
    fleet.until_shared_by(&["a", "b", "c"]).await?;

    // Terminate one host. It releases its shards instead of losing them.
    let mut leaving = fleet.hosts.remove("c").context("unknown host")?;
    leaving.signal("TERM")?;
    let status = leaving.wait_for_exit()?;
    ensure!(status.success(), "{status}: {}", leaving.stderr());
    ensure!(
        !leaving.stderr().contains("was lost"),
        "{}",
        leaving.stderr()
    );
    fleet.until_shared_by(&["a", "b"]).await?;

    // Restoring the initial content gives every object its initial run ID.
    fleet.change_all(1).await?;
    let is_restored = async || Ok(fleet.copies().await? == first);
    fleet
        .until("every copy has its initial run ID", is_restored)
        .await?;
    for (_, mut host) in std::mem::take(&mut fleet.hosts) {
        host.signal("TERM")?;
        host.wait_for_exit()?;
    }
    let holder_changes = fleet.check().await?;
    ensure!(holder_changes >= 12, "{holder_changes} changes of holder");
    Ok(())
}
