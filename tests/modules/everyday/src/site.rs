//! The reads and writes for one Site.

use std::collections::BTreeMap;
use std::time::Duration;

use configurator_sdk::http::Http;
use configurator_sdk::kubernetes::{CONFIG_MAP, Resource};
use configurator_sdk::secretstore::Secret;
use configurator_sdk::{
    DesiredEntry, DesiredSet, HandlerError, Input, ObjectRef, OnConflict, OnImmutable, Operation,
    Output, Readiness, Request, RequestResult, Trigger,
};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::reach::Reach;

const SITE: Resource = Resource::new("everyday.example", "v1", "sites", "Site");

#[derive(Deserialize)]
pub struct Site {
    pub metadata: Metadata,
    #[serde(default)]
    pub spec: Spec,
    #[serde(default)]
    status: Value,
}

#[derive(Deserialize)]
pub struct Metadata {
    pub namespace: String,
    pub name: String,
}

#[derive(Default, Deserialize)]
pub struct Spec {
    pub revision: String,
    pub reach: Option<Reach>,
    pool: usize,
    /// The place to which each run writes the time. This mistake makes a loop.
    stamp: Option<Place>,
    /// Further members of the set. They bring a generated password along.
    #[serde(default)]
    workloads: BTreeMap<String, Workload>,
}

#[derive(Deserialize)]
struct Workload {
    object: Value,
    recreates: bool,
    ignored: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Deserialize)]
enum Place {
    Copy,
    Member,
    Status,
}

#[derive(Deserialize)]
struct Parameters {
    status: bool,
    set: bool,
    endpoint: bool,
    requeue: bool,
}

#[derive(Default, Deserialize)]
struct ConfigMap {
    data: Value,
}

impl Site {
    pub fn reads(&self) -> Vec<Request> {
        let Metadata { namespace, name } = &self.metadata;
        let mut reads = vec![
            self.request("settings", CONFIG_MAP.get((namespace, "settings"))),
            self.request("copy", CONFIG_MAP.get(self.child("copy")))
                .catch_error(),
            self.request(
                "pool",
                CONFIG_MAP.list(namespace).labels(format!("pool={name}")),
            ),
        ];
        match self.spec.stamp {
            Some(Place::Status) => reads.push(self.request("sites", SITE.list(namespace))),
            Some(Place::Member) => {
                reads.push(self.request("member", CONFIG_MAP.get(self.child("member"))))
            }
            Some(Place::Copy) | None => {}
        }
        reads
    }

    /// Adds the writes that follow from the results of [`reads`](Self::reads), and a report for the test.
    pub fn write(
        &self,
        input: &Input,
        trigger: Trigger,
        results: &[RequestResult],
        mut output: Output,
    ) -> Result<Output, HandlerError> {
        let [settings, copy, pool, ..] = results else {
            return Err(HandlerError::fatal("a read has no result"));
        };
        let Metadata { namespace, name } = &self.metadata;
        let parameters: Parameters = input.parameters()?;
        let settings: ConfigMap = settings.object()?;
        let copy: Option<ConfigMap> = copy.found()?.map(serde_json::from_str).transpose()?;
        let number = getrandom::u64().map_err(|error| HandlerError::fatal(error.to_string()))?;
        let number = json!(number.to_string());
        let tick = match trigger {
            Trigger::Tick { time } => Some(time),
            _ => None,
        };
        let data = |place| {
            let stamp = (self.spec.stamp == Some(place)).then(|| input.context.now.clone());
            json!({"revision": self.spec.revision, "level": settings.data.get("level"), "color": "green", "stamp": stamp.unwrap_or_default()})
        };
        let generate = |label: &str, data: Value| {
            let metadata =
                json!({"generateName": format!("{name}-{label}-"), "labels": {label: name}});
            CONFIG_MAP.create((namespace, ""), json!({"metadata": metadata, "data": data}))
        };

        let apply = CONFIG_MAP.apply(self.child("copy"), json!({"data": data(Place::Copy)}));
        output.push(self.request("apply", apply.force()));
        for index in 0..self
            .spec
            .pool
            .saturating_sub(pool.objects::<Value>()?.len())
        {
            output.push(self.request(&format!("fill-{index}"), generate("pool", json!({}))));
        }
        if let Some(tick) = &tick {
            output.push(self.request("job", generate("job", json!({"tick": tick}))));
        }
        if parameters.endpoint {
            let url = format!("endpoint://billing/{name}/{}", self.spec.revision);
            output.push(self.request("bill", Http::post(url)));
        }
        if parameters.set {
            let member = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": self.child("member").1}, "data": data(Place::Member)});
            let entry = DesiredEntry::new("member", member).on_conflict(OnConflict::Force);
            output = output.desired(
                DesiredSet::new()
                    .entry(entry)
                    .with_entries(self.workloads()),
            );
        }
        let id = self.status.get("id").unwrap_or(&number);
        if parameters.status {
            output = output.status_of(
                ObjectRef::new(namespace, name),
                json!({"id": id, "data": data(Place::Status)}),
            );
        }
        if parameters.requeue {
            output = output.again_after(Duration::from_secs(25));
        }
        let report = json!({"number": number, "tick": tick, "id": id, "read": copy.unwrap_or_default().data, "written": data(Place::Copy)});
        output.pass(name, &report)
    }

    fn workloads(&self) -> Vec<DesiredEntry> {
        let mut entries = Vec::new();
        for (name, workload) in &self.spec.workloads {
            let mut entry =
                DesiredEntry::new(name, workload.object.clone()).ready_when(Readiness::Exists);
            if workload.recreates {
                entry = entry.on_immutable(OnImmutable::Recreate);
            }
            entries.push(
                workload
                    .ignored
                    .iter()
                    .fold(entry, DesiredEntry::ignore_path),
            );
        }
        if !entries.is_empty() {
            entries.push(DesiredEntry::new(
                "password",
                Secret::new(self.child("password").1).content(),
            ));
        }
        entries
    }

    pub fn request(&self, purpose: &str, operation: impl Into<Operation>) -> Request {
        let Metadata { namespace, name } = &self.metadata;
        Request::new(format!("{name}/{purpose}"), operation).of(ObjectRef::new(namespace, name))
    }

    pub fn child(&self, suffix: &str) -> (&str, String) {
        (
            &self.metadata.namespace,
            format!("{}-{suffix}", self.metadata.name),
        )
    }
}
