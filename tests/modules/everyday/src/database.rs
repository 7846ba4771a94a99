//! An operator of Databases, in the shapes that real ones have: claims of their own or from a template, a nested owner, a generated key, a
//! last backup, and a record outside the set.

use configurator_sdk::kubernetes::{CONFIG_MAP, JOB};
use configurator_sdk::{
    Cluster, DesiredEntry, DesiredSet, HandlerError, OnExisting, Output, Readiness, Request,
    TerminationPolicy,
};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
pub struct Database {
    kind: String,
    metadata: Metadata,
    #[serde(default)]
    spec: Spec,
}

#[derive(Deserialize)]
struct Metadata {
    namespace: String,
    name: String,
    uid: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    storage: Storage,
    /// The names of the members that hold the data.
    #[serde(alias = "disks")]
    volumes: Vec<String>,
    keep_data: bool,
    is_protected: bool,
    has_references: bool,
    backup: bool,
    replicas: u32,
    image: String,
    /// The name of the record outside the set. Empty for none.
    record: String,
}

#[derive(Default, Deserialize)]
enum Storage {
    #[default]
    Claim,
    Template,
    Nested,
}

pub fn database(database: Database, cluster: &Cluster) -> Result<Output, HandlerError> {
    let Database { metadata, spec, .. } = &database;
    let mut output = Output::new().desired(database.set()?);
    if !spec.record.is_empty() {
        let (place, user) = (("default", &spec.record), json!(metadata.name));
        match cluster.get::<Value>(CONFIG_MAP, place)? {
            Some(found) if found.pointer("/data/user") == Some(&user) => {}
            Some(_) => return Err(HandlerError::fatal("another Database has the record")),
            None => {
                let record = CONFIG_MAP.create(place, json!({"data": {"user": user}}));
                output = output.request(Request::new("record", record));
            }
        }
    }
    Ok(output)
}

pub fn drop_record(database: Database, _: &Cluster) -> Result<Output, HandlerError> {
    let deletion = CONFIG_MAP.delete(("default", database.spec.record));
    Ok(Output::new().request(Request::new("record", deletion)))
}

impl Database {
    fn set(&self) -> Result<DesiredSet, HandlerError> {
        let Self { metadata, spec, .. } = self;
        let mut set = DesiredSet::new().termination_policy(match &spec.storage {
            _ if spec.is_protected => TerminationPolicy::DoNotTerminate,
            Storage::Claim if spec.keep_data => TerminationPolicy::KeepVolumes,
            _ => TerminationPolicy::Delete,
        });
        // Sixteen hexadecimal digits are also Base64.
        let drawn = getrandom::u64().map_err(|error| HandlerError::fatal(error.to_string()))?;
        let key = json!({"key": format!("{drawn:016x}")});
        let key = self.object(("v1", "Secret"), &metadata.name, ("data", key));
        set.push(DesiredEntry::new("key", key).on_existing(OnExisting::CreateOnly));
        for name in &spec.volumes {
            let entry = DesiredEntry::new(name, self.holder(name));
            set.push((entry.on_existing(OnExisting::Adopt)).ready_when(Readiness::Exists));
        }
        if spec.backup {
            let job = json!({"spec": {"template": self.template("backup", "Never")}});
            let backup = Request::new("backup", JOB.apply((&metadata.namespace, "last"), job));
            set = set.pre_terminate(backup.ready_when(Readiness::Healthy));
        }
        Ok(set)
    }

    fn holder(&self, name: &str) -> Value {
        let spec = &self.spec;
        let size = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
        let (kind, fields) = match spec.storage {
            Storage::Claim => (("v1", "PersistentVolumeClaim"), size),
            Storage::Template => (
                ("apps/v1", "StatefulSet"),
                json!({
                    "replicas": spec.replicas,
                    "selector": {"matchLabels": {"app": self.metadata.name}},
                    "template": self.template(&spec.image, "Always"),
                    "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": size}],
                    "persistentVolumeClaimRetentionPolicy": {"whenDeleted": if spec.keep_data { "Retain" } else { "Delete" }},
                }),
            ),
            Storage::Nested => (
                ("everyday.example/v1", "Site"),
                json!({"volumes": ["inner"], "keepData": spec.keep_data, "isProtected": spec.is_protected, "hasReferences": spec.has_references}),
            ),
        };
        self.object(kind, name, ("spec", fields))
    }

    fn template(&self, image: &str, restart: &str) -> Value {
        let pod =
            json!({"restartPolicy": restart, "containers": [{"name": "main", "image": image}]});
        json!({"metadata": {"labels": {"app": self.metadata.name}}, "spec": pod})
    }

    fn object(&self, kind: (&str, &str), name: &str, (field, value): (&str, Value)) -> Value {
        let owner = json!({"apiVersion": "everyday.example/v1", "kind": self.kind, "name": self.metadata.name, "uid": self.metadata.uid});
        let metadata = match self.spec.has_references {
            true => json!({"name": name, "ownerReferences": [owner]}),
            false => json!({"name": name}),
        };
        json!({"apiVersion": kind.0, "kind": kind.1, "metadata": metadata, field: value})
    }
}
