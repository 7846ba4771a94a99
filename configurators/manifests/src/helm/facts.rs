//! Reads the facts that tell an installation from an upgrade.

use std::collections::{BTreeMap, BTreeSet};

use configurator_sdk::kubernetes::{
    CONFIG_MAP, CRON_JOB, DAEMON_SET, DEPLOYMENT, JOB, POD, Resource, SERVICE, STATEFUL_SET,
};
use configurator_sdk::{Cluster, ErrorKind, HandlerError, Request};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::hook::Event;
use super::is_task;
use crate::application::{Application, Metadata};
use crate::name::shorten;
use crate::object::Object;

/// The maximum length of the name of a ConfigMap.
const MAX_NAME: usize = 253;

/// The state of a release in the cluster.
#[derive(Debug, Default)]
pub(crate) struct Facts {
    /// The requested objects that exist, by index.
    pub(super) live: BTreeMap<usize, Value>,
    pub(super) record: Option<Record>,
    /// The host's message if no rule allows the record.
    pub(super) refusal: Option<String>,
}

/// The data of a ConfigMap that is a member of each release with tasks.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Record {
    pub(super) revision: String,
    pub(super) event: Event,
    /// The entries of the installation's `post-install` tasks, one per line. An upgrade can arrive before they have run.
    #[serde(default)]
    pub(super) post_install: String,
}

impl Record {
    pub(super) fn to_objects(&self, owner: &Metadata) -> Result<Vec<Object>, HandlerError> {
        let content = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": record_name(owner)}, "data": self});
        Object::read(content, &owner.namespace, "the record of Helm hooks")
    }
}

fn record_name(owner: &Metadata) -> String {
    // A name is invalid if it was cut after a dot.
    shorten(&format!("{}-helm-release", owner.name), MAX_NAME).replace(".-", "--")
}

impl Facts {
    /// Reads these objects, and the record of the Application, in one round.
    pub(crate) fn read(
        cluster: &Cluster,
        application: Option<&Application>,
        objects: &[Object],
        wanted: &BTreeSet<usize>,
    ) -> Result<Self, HandlerError> {
        let get = |kind: Resource, namespace: &str, name: &str| {
            kind.get((namespace, name)).live().follow(&[])
        };
        let reads = wanted.iter().filter_map(|index| {
            let object = objects.get(*index)?;
            let read = get(resource_of(object)?, &object.namespace, &object.name);
            let read = if is_task(object) {
                read
            } else {
                read.metadata_only()
            };
            Some((*index, Request::new("", read)))
        });
        let (indexes, mut reads): (Vec<_>, Vec<_>) = reads.unzip();
        if let Some(Application { metadata, .. }) = application {
            let read = get(CONFIG_MAP, &metadata.namespace, &record_name(metadata));
            reads.push(Request::new("", read).catch_error());
        }
        let results = cluster.read_requests(reads)?;
        let mut facts = Self::default();
        for (index, result) in indexes.iter().zip(&results) {
            if result.found()?.is_some() {
                facts.live.insert(*index, result.object()?);
            }
        }
        let Some((result, application)) = results.last().zip(application) else {
            return Ok(facts);
        };
        // A refusal by the server has a status. It may be temporary, so it must not change which hooks run.
        if let Some(error) = &result.error
            && error.kind == ErrorKind::ResourcePermission
            && error.status.is_none()
        {
            facts.refusal = Some(error.message.clone());
        } else if result.found()?.is_some() {
            let found: Value = result.object()?;
            let record = found
                .get("data")
                .and_then(|data| Record::deserialize(data).ok());
            facts.record = Some(record.ok_or_else(|| {
                HandlerError::retry(format!(
                    "the ConfigMap {} is not a valid record of Helm hooks; restore or delete it",
                    record_name(&application.metadata)
                ))
            })?);
        }
        Ok(facts)
    }
}

/// Returns the resource of an object, if the handler can read its kind.
pub(super) fn resource_of(object: &Object) -> Option<Resource> {
    [
        DEPLOYMENT,
        STATEFUL_SET,
        DAEMON_SET,
        CRON_JOB,
        JOB,
        POD,
        SERVICE,
        CONFIG_MAP,
    ]
    .into_iter()
    .find(|resource| (resource.group, resource.kind) == object.group_kind())
}
