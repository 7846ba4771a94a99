//! Rolls out the ReplicaSets of a Deployment.

mod rollout;
mod status;

use configurator_sdk::kubernetes::{DEPLOYMENT, REPLICA_SET};
use configurator_sdk::{HandlerError, Input, Output};
use serde::Deserialize;
use serde_json::json;

use self::rollout::Rollout;
use self::status::Status;
use crate::api::{self, Labels, Object, Selector, Strategy, Template};
use crate::reconcile::{Reconcile, items, list, read};
use crate::replica_set::ReplicaSet;

const HASH_LABEL: &str = "pod-template-hash";
const REVISION: &str = "deployment.kubernetes.io/revision";
/// The `replicas` of the Deployment when it last scaled a ReplicaSet.
const DESIRED_REPLICAS: &str = "deployment.kubernetes.io/desired-replicas";
/// The value of [`DESIRED_REPLICAS`] plus the surge.
const MAX_REPLICAS: &str = "deployment.kubernetes.io/max-replicas";

type Deployment = Object<Spec, Status>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    replicas: i64,
    selector: Selector,
    template: Template,
    strategy: Strategy,
    min_ready_seconds: i64,
    revision_history_limit: usize,
    progress_deadline_seconds: i64,
    paused: bool,
}

impl Spec {
    fn max_replicas(&self) -> i64 {
        self.replicas + self.strategy.rolling_update.max_surge.ceil(self.replicas)
    }

    fn min_available(&self) -> i64 {
        let unavailable = self
            .strategy
            .rolling_update
            .max_unavailable
            .floor(self.replicas);
        // Rounding can make both limits zero, which would block the rollout.
        let min_unavailable =
            i64::from(self.strategy.is_rolling() && self.max_replicas() == self.replicas);
        (self.replicas - unavailable.max(min_unavailable)).max(0)
    }

    fn has_template_of(&self, set: &ReplicaSet) -> bool {
        let unhashed = |template: &Template| template.clone().with_label(HASH_LABEL, "");
        unhashed(&self.template) == unhashed(&set.spec.template)
    }
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let deployment: Deployment = input.object()?;
    let Deployment { metadata, spec, .. } = &deployment;
    if let Some(reads) = read(
        input,
        [list(REPLICA_SET, &metadata.namespace, &spec.selector)],
    ) {
        return Ok(reads);
    }
    let mut reconcile = Reconcile::new(input, DEPLOYMENT, metadata)?;
    let mut existing: Vec<ReplicaSet> = items(input, REPLICA_SET)?;
    existing.retain(|set| reconcile.claim(REPLICA_SET, &set.metadata));
    existing.sort_by_key(|set| (set.metadata.creation_timestamp, revision_of(set)));
    let mut old = existing.clone();
    let new = old.extract_if(.., |set| spec.has_template_of(set)).next();
    let mut rollout = Rollout { spec, new, old };
    if !metadata.is_deleting() {
        rollout.advance(|| new_replica_set(&deployment, &existing));
        annotate_new(&deployment, &mut rollout);
        for set in rollout.sets() {
            let before = existing
                .iter()
                .find(|before| before.metadata.uid == set.metadata.uid);
            write(&mut reconcile, before, set);
        }
    }
    let status = status::compute(&mut reconcile, &deployment, &rollout);
    if spec.paused || status.is_complete(spec) {
        truncate_history(&mut reconcile, &mut rollout);
    }
    let mut annotations = metadata.annotations.clone();
    if let Some(new) = &rollout.new {
        annotations.insert(REVISION.to_owned(), revision_of(new).to_string());
    }
    if status != deployment.status || annotations != metadata.annotations {
        // Write the annotations through the status subresource, so that the generation does not increase.
        reconcile.patch_status(json!([
            {"op": "add", "path": "/metadata/annotations", "value": annotations},
            {"op": "add", "path": "/status", "value": status},
        ]));
    }
    Ok(reconcile.finish())
}

fn revision_of(set: &ReplicaSet) -> i64 {
    set.metadata.annotation(REVISION).parse().unwrap_or(0)
}

/// Returns the number in an annotation, or zero.
fn annotation_number(set: &ReplicaSet, annotation: &str) -> i64 {
    set.metadata
        .annotation(annotation)
        .parse::<i32>()
        .map_or(0, i64::from)
}

fn new_replica_set(
    Deployment { metadata, spec, .. }: &Deployment,
    existing: &[ReplicaSet],
) -> ReplicaSet {
    let mut hash = spec.template.hash();
    // The name is taken if a user has edited the template of a ReplicaSet.
    while existing
        .iter()
        .any(|set| set.metadata.name.ends_with(&hash))
    {
        hash = api::hash(&hash, hash.len());
    }
    let mut set = ReplicaSet::default();
    set.metadata.name = format!("{:.242}-{hash}", metadata.name);
    set.spec.template = spec.template.clone().with_label(HASH_LABEL, &hash);
    set.spec.selector = spec.selector.clone();
    set.spec
        .selector
        .match_labels
        .insert(HASH_LABEL.to_owned(), hash);
    set
}

/// Gives the new ReplicaSet the highest revision. Also copies the Deployment's annotations to it, such as the change cause.
fn annotate_new(deployment: &Deployment, rollout: &mut Rollout) {
    let Some(new) = &mut rollout.new else { return };
    let revisions = rollout
        .old
        .iter()
        .map(|set| revision_of(set).saturating_add(1));
    let revision = revisions.fold(revision_of(new).max(1), i64::max);
    let mut annotations: Labels = deployment.metadata.annotations.clone();
    annotations.retain(|key, _| {
        !key.starts_with("deployment.kubernetes.io/")
            && key != "kubectl.kubernetes.io/last-applied-configuration"
    });
    annotations.insert(REVISION.to_owned(), revision.to_string());
    new.metadata.annotations.extend(annotations);
    new.spec.min_ready_seconds = deployment.spec.min_ready_seconds;
}

/// Creates a ReplicaSet, or writes its changes.
fn write(reconcile: &mut Reconcile, before: Option<&ReplicaSet>, set: &ReplicaSet) {
    let mutable = |set: &ReplicaSet| {
        json!({
            "metadata": {"annotations": set.metadata.annotations},
            "spec": {"replicas": set.spec.replicas, "minReadySeconds": set.spec.min_ready_seconds},
        })
    };
    let ReplicaSet { metadata, spec, .. } = set;
    match before {
        Some(before) if mutable(before) == mutable(set) => {}
        Some(_) => reconcile.patch(REPLICA_SET, metadata, mutable(set)),
        None => {
            let body = json!({
                "metadata": {"labels": spec.template.metadata.labels, "annotations": metadata.annotations, "ownerReferences": [reconcile.reference()]},
                "spec": {"replicas": spec.replicas, "minReadySeconds": spec.min_ready_seconds, "selector": spec.selector, "template": spec.template},
            });
            reconcile.create(REPLICA_SET, &metadata.name, body);
        }
    }
}

fn truncate_history(reconcile: &mut Reconcile, rollout: &mut Rollout) {
    rollout
        .old
        .sort_by_key(|set| std::cmp::Reverse(revision_of(set)));
    let excess = rollout.old.iter().skip(rollout.spec.revision_history_limit);
    for set in excess.filter(|set| rollout::is_empty(set)) {
        reconcile.delete(REPLICA_SET, &set.metadata);
    }
}
