//! A set and three machines that are in progress, with one machine for each location of a state.

use anyhow::Result;
use configurator_cluster::objects;
use configurator_resource::ClusterConfigurator;
use configurator_resource::object_set::ObjectSet;
use configurator_tests::configurator;
use configurator_tests::machine::{Machine, definition, step, steps};
use configurator_tests::polling::until;
use configurator_tests::world::WAIT_TIMEOUT;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use kube::{Api, Client};
use serde_json::{Value, json};

/// The name of each machine's Configurator and object, and the location of its state.
pub const MACHINES: [(&str, &str); 3] = [
    ("status", "Status"),
    ("map", "ConfigMap"),
    ("store", "ConfigStore"),
];

pub struct Workload(pub Client);

pub fn config_map(name: &str, data: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "default"}, "data": data})
}

fn capabilities() -> Value {
    json!({
        "kubernetes": [{"apiGroups": ["", "batch"], "resources": ["configmaps", "jobs"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]}],
        "secretstore": [{"names": ["password"], "verbs": ["get", "create", "update", "delete"]}],
    })
}

/// Returns a machine for the Release with this label. A repeated step would change the time in its ConfigMap.
pub fn machine(name: &str, label: &str, location: &str) -> Value {
    let write = |name: &str| {
        let object = config_map(&format!("{{name}}-{name}"), json!({"at": "{now}"}));
        step(
            name,
            json!({"requests": [{"name": "write", "apply": object}]}),
        )
    };
    let wait = steps("approve", json!([{"wait": {"signals": ["go"]}}, {}]));
    let flow = [write("staged"), wait, write("published")];
    configurator::of(
        name,
        json!({
            "watch": {"apiVersion": "example.org/v1", "kind": "Release", "labelSelector": {"matchLabels": {"in": label}}},
            "module": {"file": "scripted.wasm"},
            "machine": {
                "state": {"in": location},
                "flows": {"release": {"serial": flow}},
                "phases": [{"name": "Work", "flow": "release", "onDone": "Done"}, {"name": "Done", "terminal": true}],
            },
            "capabilities": capabilities(),
        }),
    )
}

impl Workload {
    pub async fn apply(&self, object: &Value) -> Result<()> {
        objects::apply(&self.0, object, &PatchParams::apply("test").force()).await?;
        Ok(())
    }

    /// Returns a ConfigMap, or `null`.
    pub async fn get(&self, name: &str) -> Result<Value> {
        let api = objects::api(&self.0, "v1", "ConfigMap", "default").await?;
        Ok(serde_json::to_value(api.get_opt(name).await?)?)
    }

    pub async fn until_exists(&self, name: &str, exists: bool) -> Result<()> {
        let description = format!("{name} exists: {exists}");
        match until(&description, WAIT_TIMEOUT, async || {
            Ok(self.get(name).await?.is_null() != exists)
        })
        .await
        {
            Ok(()) => Ok(()),
            Err(error) => Err(error.context(self.statuses().await?)),
        }
    }

    async fn statuses(&self) -> Result<String> {
        let all = Api::<ClusterConfigurator>::all(self.0.clone())
            .list(&ListParams::default())
            .await?;
        Ok(json!([
            Vec::from_iter(all.into_iter().map(|found| found.status)),
            self.object_sets().await?
        ])
        .to_string())
    }

    pub async fn object_sets(&self) -> Result<Vec<ObjectSet>> {
        Ok(Api::<ObjectSet>::all(self.0.clone())
            .list(&ListParams::default())
            .await?
            .items)
    }

    /// Waits until the statuses of the Configurators and the ObjectSets have a text this often.
    pub async fn until_reported(&self, text: &str, count: usize) -> Result<()> {
        match until(text, WAIT_TIMEOUT, async || {
            Ok(self.statuses().await?.matches(text).count() >= count)
        })
        .await
        {
            Ok(()) => Ok(()),
            Err(error) => Err(error.context(self.statuses().await?)),
        }
    }

    pub async fn declare_set(&self, set: Value) -> Result<()> {
        let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"role": "shop"}}});
        let mut shops = configurator::scripted(
            "shops",
            watch,
            json!({"desiredAt": "/data/set"}),
            capabilities(),
        );
        shops["spec"]["sets"] = json!({"undo": {"keep": 5}});
        self.apply(&shops).await?;
        let mut owner = config_map("books", json!({"set": set.to_string()}));
        owner["metadata"]["labels"] = json!({"role": "shop"});
        self.apply(&owner).await
    }

    pub async fn delete_owner(&self) -> Result<()> {
        let api = objects::api(&self.0, "v1", "ConfigMap", "default").await?;
        api.delete("books", &DeleteParams::default()).await?;
        Ok(())
    }

    pub async fn patch(&self, name: &str, patch: Value) -> Result<()> {
        let api = objects::api(&self.0, "v1", "ConfigMap", "default").await?;
        api.patch(name, &PatchParams::default(), &Patch::Merge(patch))
            .await?;
        Ok(())
    }

    pub async fn releases(&self, configurator: &str) -> Result<Machine> {
        Machine::of(
            &self.0,
            configurator,
            "example.org/v1",
            "Release",
            "default",
        )
        .await
    }

    /// Starts the machines, and a set that writes each of four members after the one before has been opened.
    pub async fn begin(&self) -> Result<()> {
        let mut entries = vec![json!({"name": "password", "secret": "password"})];
        for number in 0..4 {
            let name = format!("wave-{number}");
            let before = entries[number]["name"].clone();
            let object = config_map(&name, json!({"a": "1"}));
            entries.push(json!({"name": name, "object": object, "dependsOn": [before], "readyWhen": "has(object.data.open)"}));
        }
        self.declare_set(json!({"entries": entries})).await?;
        self.apply(&definition("Release")).await?;
        for (name, location) in MACHINES {
            self.apply(&machine(name, name, location)).await?;
            let metadata = json!({"name": name, "namespace": "default", "labels": {"in": name}});
            self.apply(
                &json!({"apiVersion": "example.org/v1", "kind": "Release", "metadata": metadata}),
            )
            .await?;
        }
        for (name, _) in MACHINES {
            self.until_exists(&format!("{name}-staged"), true).await?;
            // The outcome of a Command shows that the host has stored a later state.
            self.signal(name, "hello").await?;
        }
        self.until_exists("wave-0", true).await
    }

    pub async fn signal(&self, machine: &str, signal: &str) -> Result<()> {
        let outcome = self
            .releases(machine)
            .await?
            .command(machine, "Signal", json!({"signal": {"name": signal}}))
            .await?;
        assert_eq!(outcome, "done", "{machine}");
        Ok(())
    }

    /// Lets the set write its next member, and checks that the host trusts each machine.
    pub async fn advance(&self, wave: usize) -> Result<()> {
        let next = format!("wave-{}", wave + 1);
        assert_eq!(self.get(&next).await?, Value::Null);
        self.patch(&format!("wave-{wave}"), json!({"data": {"open": "yes"}}))
            .await?;
        self.until_exists(&next, true).await?;
        for (name, _) in MACHINES {
            self.signal(name, "hello").await?;
        }
        Ok(())
    }

    /// Returns values that change if a step repeats or a member is recreated.
    pub async fn effects(&self) -> Result<Vec<Value>> {
        let mut effects = vec![self.get("wave-0").await?["metadata"]["uid"].clone()];
        for (name, _) in MACHINES {
            effects.push(self.get(&format!("{name}-staged")).await?);
        }
        Ok(effects)
    }

    /// Finishes the machines, and deletes the set.
    pub async fn finish(&self, effects: &[Value]) -> Result<()> {
        for (name, _) in MACHINES {
            self.signal(name, "go").await?;
            self.until_exists(&format!("{name}-published"), true)
                .await?;
        }
        assert_eq!(self.effects().await?, effects);
        self.delete_owner().await?;
        self.until_exists("books", false).await?;
        self.until_exists("wave-0", false).await
    }
}
