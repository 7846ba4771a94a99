//! The part of Kubernetes that the embedded API lacks: Jobs end and expire, and Deployments become ready. It also sees what the hosts send.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use anyhow::Result;
use configurator_cluster::objects::{api_for, if_exists, text};
use configurator_core::time::Timestamp;
use http::{Request, Response};
use kube::Client;
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams,
};
use kube::client::Body;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::everyday::promises::always::Repeats;
use crate::everyday::promises::journal::Journal;
use crate::everyday::promises::oracles::Promise;
use crate::everyday::promises::roles::Access;
use crate::everyday::promises::wire::failure;
use crate::everyday::{DEPLOYMENT, promises::workloads::JOB};

/// The seconds that a nightly Job and a last backup run.
const NIGHT: u64 = 200;
const LAST: u64 = 20;

/// A namespace and a name.
type Key = (String, String);

pub struct Kubernetes {
    journal: Journal,
    repeats: Repeats,
    state: Mutex<State>,
}

pub struct State {
    /// The client of an administrator. A restore replaces it.
    pub client: Client,
    pub is_down: bool,
    /// The namespaces whose App the user has deleted.
    pub deleted: BTreeSet<String>,
    /// The number of times that a host has created each resource, namespace and name.
    pub creations: BTreeMap<(String, Key), usize>,
    /// The end of each Job that runs.
    running: BTreeMap<Key, Instant>,
    /// The Jobs and the Deployments that a host has written.
    written: BTreeSet<(bool, Key)>,
}

impl Kubernetes {
    pub fn new(client: Client, journal: Journal) -> Arc<Self> {
        Arc::new(Self {
            journal,
            repeats: Repeats::default(),
            state: Mutex::new(State {
                client,
                is_down: false,
                deleted: BTreeSet::new(),
                creations: BTreeMap::new(),
                running: BTreeMap::new(),
                written: BTreeSet::new(),
            }),
        })
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub fn api(&self, (api_version, kind): (&str, &str), namespace: &str) -> Api<DynamicObject> {
        let (group, version) = api_version.rsplit_once('/').unwrap_or(("", api_version));
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        api_for(self.state().client.clone(), &resource, namespace)
    }

    pub async fn list(&self, kind: (&str, &str)) -> Result<Vec<Value>> {
        let objects = self.api(kind, "").list(&ListParams::default()).await?;
        Ok(objects.iter().map(|object| json!(object)).collect())
    }

    pub fn client_of_hosts(self: &Arc<Self>) -> Client {
        let kubernetes = self.clone();
        let service = tower::service_fn(move |request| kubernetes.clone().send(request));
        Client::new(service, "default")
    }

    async fn send(self: Arc<Self>, request: Request<Body>) -> Result<Response<Body>> {
        tokio::time::sleep(Duration::from_millis(3)).await;
        let (parts, body) = request.into_parts();
        let access = Access::of(&parts).unwrap_or_default();
        if self.state().is_down {
            return failure(503, "ServiceUnavailable", "the API is down");
        }
        self.repeats
            .check(&access, body.try_clone(), &self.journal)
            .await;
        let is_write = !parts.method.is_safe()
            && !parts
                .uri
                .query()
                .is_some_and(|query| query.contains("dryRun"));
        let client = self.state().client.clone();
        let response = client.send(Request::from_parts(parts, body)).await?;
        if is_write && access.resource != "leases" && !access.resource.ends_with("reviews") {
            self.note_write(&access, response.status().as_u16());
        }
        // A host may die before it sees the response.
        tokio::time::sleep(Duration::from_millis(2)).await;
        Ok(response)
    }

    fn note_write(&self, access: &Access, code: u16) {
        let Access {
            verb,
            resource,
            namespace,
            name,
            subresource,
            ..
        } = access;
        self.journal.note(format!(
            "  {verb} {resource} {namespace}/{name} {subresource}: {code}"
        ));
        let (mut state, key) = (self.state(), (namespace.clone(), name.clone()));
        if code == 201 {
            *state
                .creations
                .entry((resource.clone(), key.clone()))
                .or_default() += 1;
        }
        match (&**resource, &**verb, code) {
            ("jobs", _, 201) => {
                let seconds = if name == "last" { LAST } else { NIGHT };
                state
                    .running
                    .insert(key, Instant::now() + Duration::from_secs(seconds));
            }
            ("jobs", "delete", 200) => {
                let is_cut_off = state.running.remove(&key).is_some()
                    && (name == "last" || !state.deleted.contains(namespace));
                self.journal
                    .check(Promise::NoJobIsCutOff, !is_cut_off, || format!("{key:?}"));
            }
            ("persistentvolumeclaims", "delete", 200) => {
                let is_early = state
                    .running
                    .contains_key(&(namespace.clone(), "last".into()));
                self.journal.check(Promise::NoJobIsCutOff, !is_early, || {
                    format!("{key:?} goes during its backup")
                });
            }
            ("jobs" | "deployments", _, 200 | 201) => {
                state.written.extend([(resource == "jobs", key)])
            }
            _ => {}
        }
    }

    /// Lets the controllers see the objects that a restore has brought. A Job starts again.
    pub async fn notice_restored(&self) -> Result<()> {
        let key_of = |object: &Value| {
            ["/metadata/namespace", "/metadata/name"]
                .map(|path| text(object, path).to_owned())
                .into()
        };
        let (jobs, deployments) = (self.list(JOB).await?, self.list(DEPLOYMENT).await?);
        let mut state = self.state();
        state.running = jobs
            .iter()
            .map(|job| (key_of(job), Instant::now() + Duration::from_secs(LAST)))
            .collect();
        state.written = deployments.iter().map(|web| (false, key_of(web))).collect();
        Ok(())
    }

    /// Does the controllers' work that is due.
    pub async fn work(&self, now: Timestamp) -> Result<()> {
        let (ended, written) = {
            let mut state = self.state();
            let ended = Vec::from_iter(
                state
                    .running
                    .extract_if(.., |_, end| *end <= Instant::now()),
            );
            (ended, std::mem::take(&mut state.written))
        };
        let ended = ended.into_iter().map(|(key, _)| (true, key, true));
        for (is_job, (namespace, name), has_ended) in ended.chain(
            written
                .into_iter()
                .map(|(is_job, key)| (is_job, key, false)),
        ) {
            let api = self.api(if is_job { JOB } else { DEPLOYMENT }, &namespace);
            let Some(object) = api.get_opt(&name).await?.map(|object| json!(object)) else {
                continue;
            };
            let is_broken = text(&object, "/spec/template/spec/containers/0/image") == "broken";
            let is = |kind| json!({"type": kind, "status": "True"});
            let ready = u8::from(!is_broken);
            let status = match (is_job, has_ended) {
                (true, false) => Value::Null,
                (true, true) if is_broken => {
                    json!({"failed": 1, "startTime": now, "conditions": [is("FailureTarget"), is("Failed")]})
                }
                (true, true) => {
                    json!({"succeeded": 1, "startTime": now, "completionTime": now, "conditions": [is("SuccessCriteriaMet"), is("Complete")]})
                }
                (false, _) => {
                    json!({"observedGeneration": object["metadata"]["generation"], "replicas": 1, "updatedReplicas": 1,
                    "readyReplicas": ready, "availableReplicas": ready, "conditions": [is("Available")]})
                }
            };
            if !status.is_null() {
                let patch = Patch::Merge(json!({"status": status}));
                if_exists(
                    api.patch_status(&name, &PatchParams::default(), &patch)
                        .await,
                )?;
            }
            let has_finished = has_ended || object["status"]["conditions"].is_array();
            if is_job && has_finished && object["spec"]["ttlSecondsAfterFinished"] == 0 {
                if_exists(api.delete(&name, &DeleteParams::background()).await)?;
            }
        }
        Ok(())
    }
}
