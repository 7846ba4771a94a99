//! A host under the printed roles, with two tenants, a console and Prometheus.

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use configurator_resource::definitions;
use configurator_tests::console::{ConsoleClient, lacks};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::program::{Program, Running, WAIT_TIMEOUT, until};
use configurator_tests::webhooks::{self, NAMESPACE, free_address};
use configurator_tests::world::{self, apply};
use configurator_tests::{guests, incidents};
use serde_json::{Value, json};

use super::{ACCOUNT, Damage, HOST};
use crate::deploy::cluster::{Cluster, rbac};
use crate::incidents::monitoring::{Prometheus, render};

pub const TENANTS: [&str; 2] = ["valid", "broken"];
const PASSWORD: &str = "correct-horse-battery";
const STATE_KEY: &str = "secret configurator-store-state-key -n configurator";

pub struct Installation {
    hosts: Vec<Running>,
    /// The addresses of the webhooks and of the metrics.
    addresses: [SocketAddr; 2],
    prometheus: Prometheus,
    console: ConsoleClient,
    _console: Running,
    /// The objects that mend a damage.
    intact: Vec<Value>,
    state_key: String,
    cluster: Cluster,
}

impl Installation {
    pub async fn start() -> Result<Self> {
        let cluster = Cluster::private(&ControlPlaneOptions::API).await;
        let folder = cluster.info.dir.clone();
        let mut objects = Vec::from_iter(definitions());
        objects.extend([
            webhooks::manifest("crd.yaml")?,
            object("Namespace", "", NAMESPACE),
            object("ServiceAccount", NAMESPACE, HOST),
        ]);
        for tenant in TENANTS {
            objects.extend([
                object("Namespace", "", tenant),
                object("ServiceAccount", tenant, "default"),
            ]);
            for name in ["parameters", "login"] {
                let mut secret = object("Secret", tenant, name);
                secret["stringData"] = json!({"token": PASSWORD});
                objects.push(secret);
            }
        }
        let intact = intact_objects(&folder)?;
        for object in objects.iter().chain(&intact) {
            apply(&cluster.client, object).await?;
        }
        cluster.kubectl("create role issued -n configurator --verb watch --resource secrets --resource-name issued", "");
        cluster.kubectl("create rolebinding issued -n configurator --role issued --serviceaccount configurator:configurator", "");
        copy_modules(&folder)?;
        log_in(&cluster)?;
        let addresses = [free_address()?, free_address()?];
        let host = start_host(&folder, addresses)?;
        let alerts = render("prometheus-rule", "prometheusRule.enabled=true")?;
        let prometheus = Prometheus::start(&host, &folder, &alerts["spec"])?;
        let console = Program::new("console")
            .arg("--kubeconfig")
            .arg(&cluster.info.kubernetes.kubeconfig)
            .start()?;
        let mut started = Self {
            hosts: vec![host],
            addresses,
            prometheus,
            console: ConsoleClient::of(&console)?,
            _console: console,
            intact,
            state_key: String::new(),
            cluster,
        };
        started.until_working().with_context(|| started.log())?;
        for tenant in TENANTS {
            started
                .create(tenant, "first")
                .map_err(anyhow::Error::msg)?;
        }
        started
            .until_handled("first")
            .with_context(|| started.log())?;
        started.state_key = started.kubectl(&format!("get {STATE_KEY} -o jsonpath={{.data}}"));
        Ok(started)
    }

    fn kubectl(&self, arguments: &str) -> String {
        self.cluster.kubectl(arguments, "")
    }

    pub fn log(&self) -> String {
        self.hosts
            .iter()
            .map(|host| host.stdout() + &host.stderr())
            .collect()
    }

    /// Makes the spec of the second tenant invalid.
    pub async fn break_spec(&self) -> Result<()> {
        let mut broken = configurator(TENANTS[1])?;
        broken["spec"]["chain"]["phases"][0]["pipeline"][0]["module"] = json!("typo");
        apply(&self.cluster.client, &broken).await?;
        self.until_status(TENANTS[1], "RunningPrevious")
    }

    /// Replaces the host with one that has no copies. The next conditions come from the new one.
    pub fn replace_pod(&mut self) -> Result<()> {
        let old = self.hosts.last_mut().context("no host")?;
        old.signal("TERM")?;
        old.wait_for_exit()?;
        for tenant in TENANTS {
            self.kubectl(&format!(r#"patch configurator widgets -n {tenant} --subresource status --type merge -p {{"status":{{"conditions":null}}}}"#));
        }
        self.hosts
            .push(start_host(&self.cluster.info.dir, self.addresses)?);
        Ok(())
    }

    /// Applies the intact objects that `change` alters.
    async fn alter(&self, change: impl Fn(&mut Value)) -> Result<()> {
        for intact in &self.intact {
            let mut object = intact.clone();
            change(&mut object);
            if object != *intact {
                apply(&self.cluster.client, &object).await?;
            }
        }
        Ok(())
    }

    async fn revoke(&self, name: &str, pointer: &str, word: &str) -> Result<()> {
        self.alter(|object| {
            if object["metadata"]["name"] == name
                && let Some(rules) = object.pointer_mut(pointer)
            {
                *rules = serde_json::from_str(
                    &rules
                        .to_string()
                        .replace(&format!("{word:?}"), r#""nothing""#),
                )
                .unwrap();
            }
        })
        .await
    }

    pub async fn damage(&self, damage: Damage) -> Result<()> {
        match damage {
            Damage::Rule(role, word) => self.revoke(role, "/rules", word).await?,
            Damage::PolicyRule(word) => self.revoke("all", "/spec/capabilities", word).await?,
            Damage::PolicyWebhooks => apply(&self.cluster.client, &policy(false)).await?,
            Damage::Role => {
                _ = self.kubectl(&format!(
                    "delete roles -A --field-selector metadata.name={ACCOUNT}"
                ))
            }
            Damage::Token => _ = self.kubectl("delete secret session -n configurator"),
            Damage::Module => fs::remove_file(self.cluster.info.dir.join("scripted.wasm"))?,
            Damage::StateKey => {
                let mut data: Value = serde_json::from_str(&self.state_key)?;
                data.as_object_mut()
                    .unwrap()
                    .values_mut()
                    .for_each(|value| *value = json!("AAAA"));
                self.kubectl(&format!(r#"patch {STATE_KEY} -p {{"data":{data}}}"#));
            }
            Damage::Certificate => {
                let other = rcgen::generate_simple_self_signed(["another.example".to_owned()])?;
                let mut secret = object("Secret", NAMESPACE, "issued");
                secret["stringData"] = json!({"ca.crt": other.cert.pem(), "tls.crt": other.cert.pem(), "tls.key": other.signing_key.serialize_pem()});
                apply(&self.cluster.client, &secret).await?;
            }
            Damage::Configuration => {
                self.revoke(HOST, "/rules", "mutatingwebhookconfigurations")
                    .await?;
                self.kubectl("delete mutatingwebhookconfiguration configurator");
            }
            Damage::Hosts => self.hosts.last().unwrap().signal("KILL")?,
        }
        Ok(())
    }

    /// Undoes a damage, and mends the broken spec.
    pub async fn mend(&mut self, damage: Damage) -> Result<()> {
        match damage {
            Damage::Token => log_in(&self.cluster)?,
            Damage::Module => copy_modules(&self.cluster.info.dir)?,
            Damage::StateKey => {
                _ = self.kubectl(&format!(
                    r#"patch {STATE_KEY} -p {{"data":{}}}"#,
                    self.state_key
                ))
            }
            Damage::Hosts => self
                .hosts
                .push(start_host(&self.cluster.info.dir, self.addresses)?),
            _ => {}
        }
        for object in &self.intact {
            apply(&self.cluster.client, object).await?;
        }
        self.until_working()
    }

    /// Creates a Widget. Returns the color that the webhook gave it.
    pub fn create(&self, tenant: &str, name: &str) -> Result<String, String> {
        self.create_with(tenant, name, "")
    }

    fn create_with(&self, tenant: &str, name: &str, flags: &str) -> Result<String, String> {
        let widget = webhooks::widget("v1", tenant, name, json!({"size": 1})).to_string();
        self.cluster.kubectl_as(
            &self.cluster.info.kubernetes.kubeconfig,
            &format!("create -f - -o jsonpath={{.spec.color}} {flags}"),
            &widget,
        )
    }

    /// Returns the namespace, the name and the version of each member.
    pub fn members(&self) -> BTreeSet<String> {
        let all = self.kubectl("get configmaps -A -o jsonpath={range.items[*]}{.metadata.namespace}/{.metadata.name}@{.metadata.resourceVersion},{end}");
        all.split(',')
            .filter(|member| member.starts_with(TENANTS[0]) || member.starts_with(TENANTS[1]))
            .map(str::to_owned)
            .collect()
    }

    pub fn until_handled(&self, name: &str) -> Result<()> {
        TENANTS.iter().try_for_each(|tenant| {
            until_contains(&format!("{tenant}/{name}@"), || {
                format!("{:?}", self.members())
            })
        })
    }

    /// Waits until all sets are ready, or until none is.
    pub fn until_sets_are_ready(&self, expected: bool) -> Result<()> {
        let read = || self.kubectl("get objectsets -A -o jsonpath={.items[*].status.state}");
        until("the state of the sets", WAIT_TIMEOUT, || {
            let is_reached = read()
                .trim()
                .split(' ')
                .all(|state| (state == "Ready") == expected);
            anyhow::Ok(is_reached.then_some(()))
        })
        .with_context(read)
    }

    fn until_working(&self) -> Result<()> {
        for tenant in TENANTS {
            self.until_status(tenant, "Ready=True:Running")?;
            self.until_status(tenant, "Permitted=True")?;
            until_contains("blue", || {
                format!(
                    "{:?}",
                    self.create_with(tenant, "probe", "--dry-run=server")
                )
            })?;
        }
        Ok(())
    }

    /// Waits for a condition, or for the name of a failed object.
    pub fn until_status(&self, tenant: &str, part: &str) -> Result<()> {
        let template = "{.status.failures[*].name}{range.status.conditions[*]},{.type}={.status}:{.reason}{end}";
        until_contains(part, || {
            self.kubectl(&format!(
                "get configurator widgets -n {tenant} -o jsonpath={template}"
            ))
        })
    }

    pub fn until_silent(&self, alert: &str) -> Result<()> {
        self.prometheus.until(&format!("absent(ALERTS{{{alert}}})"))
    }

    /// Waits until a command, the console and an alert name a cause.
    pub async fn until_named(&self, tenant: &str, words: &str, alert: &str) -> Result<()> {
        until_contains(words, || {
            let status = Program::new("status").args(&format!("{tenant}/widgets --kubeconfig"));
            let output = status
                .arg(&self.cluster.info.kubernetes.kubeconfig)
                .output()
                .unwrap();
            String::from_utf8_lossy(&output.stdout).into_owned()
        })?;
        lacks(
            &self.console.until("", &[words]).await?,
            &["Nothing needs your attention", PASSWORD],
        )?;
        self.prometheus.until(&format!(
            r#"ALERTS{{{alert}, configurator_namespace=~"{tenant}|"}}"#
        ))?;
        self.check_secrecy()
    }

    /// Returns the output of `doctor`.
    pub fn doctor(&self) -> String {
        let doctor = Program::new("doctor").arg("--kubeconfig");
        let output = doctor
            .arg(&self.cluster.info.kubernetes.kubeconfig)
            .output()
            .unwrap();
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    pub fn check_secrecy(&self) -> Result<()> {
        let exits = self.log()
            + &self
                .kubectl("get configurators,objectsets,widgets.v1.example.com,events -A -o json");
        ensure!(
            !exits.contains(PASSWORD),
            "the password has leaked: {exits}"
        );
        Ok(())
    }
}

fn until_contains(part: &str, read: impl Fn() -> String) -> Result<()> {
    until(part, WAIT_TIMEOUT, || {
        anyhow::Ok(read().contains(part).then_some(()))
    })
    .with_context(read)
}

fn object(kind: &str, namespace: &str, name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": kind, "metadata": {"namespace": namespace, "name": name}})
}

fn configurator(tenant: &str) -> Result<Value> {
    let mut configurator: Value =
        configurator_yaml::from_str(&world::read(&incidents::folder().join("tenant.yaml"))?)?;
    configurator["metadata"]["namespace"] = json!(tenant);
    Ok(configurator)
}

fn policy(webhooks: bool) -> Value {
    let resources = [
        "widgets",
        "pods",
        "secrets",
        "configmaps",
        "serviceaccounts",
    ];
    let rule = json!({"apiGroups": ["", "example.com"], "resources": resources, "verbs": ["get", "list", "watch", "patch", "apply", "delete"]});
    let spec = json!({"webhooks": webhooks, "capabilities": {"kubernetes": [rule]}});
    json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy", "metadata": {"name": "all"}, "spec": spec})
}

fn intact_objects(folder: &Path) -> Result<Vec<Value>> {
    let [valid, broken] = [configurator(TENANTS[0])?, configurator(TENANTS[1])?];
    let file = folder.join("tenants.yaml");
    fs::write(&file, format!("---\n{valid}\n---\n{broken}\n"))?;
    let mut objects: Vec<Value> = configurator_yaml::from_multiple(&rbac(
        &[&webhooks::file("crd.yaml"), &file],
        "--webhooks --cluster-store",
    ))?;
    for kind in [
        "MutatingWebhookConfiguration",
        "ValidatingWebhookConfiguration",
    ] {
        objects.push(json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": HOST}}));
    }
    objects.extend([webhooks::issued_secret()?, policy(true), valid, broken]);
    Ok(objects)
}

fn copy_modules(folder: &Path) -> Result<()> {
    for name in ["webhooks.wasm", "scripted.wasm"] {
        fs::copy(guests::folder()?.join(name), folder.join("copy"))?;
        fs::rename(folder.join("copy"), folder.join(name))?;
    }
    Ok(())
}

/// Gives the host a token that ends with the Secret `session`.
fn log_in(cluster: &Cluster) -> Result<()> {
    cluster.kubectl("create secret generic session -n configurator", "");
    let token = cluster.kubectl("create token configurator -n configurator --bound-object-kind Secret --bound-object-name session", "");
    let file = cluster.info.dir.join("host.token");
    fs::write(&file, token)?;
    let kubeconfig = cluster
        .kubeconfig(NAMESPACE, &file.to_string_lossy())
        .replace(r#""token":"#, r#""tokenFile":"#);
    Ok(fs::write(
        cluster.info.dir.join("host.kubeconfig"),
        kubeconfig,
    )?)
}

fn start_host(folder: &Path, [listen, metrics]: [SocketAddr; 2]) -> Result<Running> {
    let host = Program::new("run")
        .args(&format!(
            "--cluster-store --shards 2 --log info --metrics-listen {metrics}"
        ))
        .arg("--modules")
        .arg(folder)
        .arg("--kubeconfig")
        .arg(folder.join("host.kubeconfig"))
        .env(
            "CONFIGURATOR_MODULE_COPIES",
            tempfile::tempdir_in(folder)?.keep(),
        )
        .env("CONFIGURATOR_SHARDING__LEASE_SECONDS", "6")
        .env("CONFIGURATOR_WEBHOOKS__CERTIFICATE_SECRET", "issued");
    webhooks::serving(host, listen, listen).start()
}
