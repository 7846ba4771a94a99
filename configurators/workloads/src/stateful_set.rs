//! Creates, updates and deletes the Pods of a StatefulSet in order.

mod claims;

use std::collections::BTreeMap;
use std::ops::Range;

use configurator_sdk::kubernetes::{POD, STATEFUL_SET};
use configurator_sdk::{HandlerError, Input, Output};
use serde::{Deserialize, Serialize};

use self::claims::RetentionPolicy;
use crate::api::{Object, Pod, Selector, Strategy, Template, count, is_default};
use crate::history::{CONTROLLER_REVISION, History, REVISION_LABEL};
use crate::reconcile::{BURST, Reconcile, items, list, read};
use crate::volume::CLAIM;

type StatefulSet = Object<Spec, Status>;
/// The Pods by ordinal.
type Replicas<'a> = BTreeMap<i64, &'a Pod>;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    replicas: i64,
    ordinals: Ordinals,
    selector: Selector,
    template: Template,
    service_name: String,
    pod_management_policy: String,
    update_strategy: Strategy,
    min_ready_seconds: i64,
    revision_history_limit: usize,
    volume_claim_templates: Vec<Template>,
    persistent_volume_claim_retention_policy: RetentionPolicy,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Ordinals {
    start: i64,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    observed_generation: i64,
    replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    ready_replicas: i64,
    available_replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    current_replicas: i64,
    #[serde(skip_serializing_if = "is_default")]
    updated_replicas: i64,
    current_revision: String,
    update_revision: String,
    collision_count: i64,
}

impl Spec {
    fn ordinals(&self) -> Range<i64> {
        self.ordinals.start..self.ordinals.start + self.replicas
    }

    /// Returns whether `rollingUpdate.partition` keeps a Pod at the current revision.
    fn holds_back(&self, ordinal: i64) -> bool {
        ordinal < self.ordinals.start + self.update_strategy.rolling_update.partition
    }

    fn is_ordered(&self) -> bool {
        self.pod_management_policy != "Parallel"
    }
}

pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let set: StatefulSet = input.object()?;
    let StatefulSet { metadata, spec, .. } = &set;
    let reads = [
        list(POD, &metadata.namespace, &spec.selector),
        list(CONTROLLER_REVISION, &metadata.namespace, &spec.selector),
        list(
            CLAIM,
            &metadata.namespace,
            &spec.selector.match_labels.clone().into(),
        ),
    ];
    if let Some(reads) = read(input, reads) {
        return Ok(reads);
    }
    let mut reconcile = Reconcile::new(input, STATEFUL_SET, metadata)?;
    let history = History::record(input, &mut reconcile, &spec.template)?;
    let ordinal_of = |pod: &Pod| ordinal(&pod.metadata.name, &metadata.name);
    let mut pods: Vec<Pod> = items(input, POD)?;
    pods.retain(|pod| ordinal_of(pod).is_some() && reconcile.claim(POD, &pod.metadata));
    let status = status_of(&mut reconcile, &set, &history, &pods);
    if !metadata.is_deleting() {
        let replicas = pods
            .iter()
            .filter_map(|pod| Some((ordinal_of(pod)?, pod)))
            .collect();
        let claims = items(input, CLAIM)?;
        claims::set_owners(&mut reconcile, spec, &claims, &replicas);
        for (_, pod) in replicas.range(spec.ordinals()) {
            claims::create_missing(&mut reconcile, spec, &pod.metadata.name, &claims);
        }
        if scale_up(&mut reconcile, &set, &history, &replicas)
            && scale_down(&mut reconcile, spec, &replicas)
        {
            update(&mut reconcile, spec, &history, &replicas);
        }
        history.truncate(
            &mut reconcile,
            spec.revision_history_limit,
            &pods,
            Some(&status.current_revision),
        );
    }
    reconcile.set_status(&set.status, &status);
    Ok(reconcile.finish())
}

/// Returns the number in a name of the form `<prefix>-<number>`.
fn ordinal(name: &str, prefix: &str) -> Option<i64> {
    let number = name.strip_prefix(prefix)?.strip_prefix('-')?;
    number.parse::<u32>().ok().map(i64::from)
}

/// Creates missing Pods and replaces finished ones. Returns whether the reconcile may continue.
fn scale_up(
    reconcile: &mut Reconcile,
    set: &StatefulSet,
    history: &History,
    replicas: &Replicas,
) -> bool {
    let mut created = 0;
    for ordinal in set.spec.ordinals() {
        match replicas.get(&ordinal) {
            None => {
                create_pod(reconcile, set, history, ordinal);
                created += 1;
            }
            Some(pod) if pod.has_finished() => reconcile.delete(POD, &pod.metadata),
            Some(pod) if reconcile.is_available(pod, set.spec.min_ready_seconds) => continue,
            Some(_) => {}
        }
        if set.spec.is_ordered() || created == BURST {
            return false;
        }
    }
    true
}

/// Deletes excess Pods, highest ordinal first. Returns whether the reconcile may continue.
fn scale_down(reconcile: &mut Reconcile, spec: &Spec, replicas: &Replicas) -> bool {
    for (_, pod) in replicas
        .iter()
        .rev()
        .filter(|(ordinal, _)| !spec.ordinals().contains(ordinal))
    {
        reconcile.delete(POD, &pod.metadata);
        if spec.is_ordered() {
            return false;
        }
    }
    true
}

/// Deletes outdated Pods, highest ordinal first, within `maxUnavailable`.
fn update(reconcile: &mut Reconcile, spec: &Spec, history: &History, replicas: &Replicas) {
    if !spec.update_strategy.is_rolling() {
        return;
    }
    let mut budget = spec
        .update_strategy
        .rolling_update
        .max_unavailable
        .floor(spec.replicas)
        .max(1);
    for ordinal in spec
        .ordinals()
        .rev()
        .take_while(|ordinal| !spec.holds_back(*ordinal))
    {
        match replicas.get(&ordinal) {
            Some(pod) if pod.metadata.label(REVISION_LABEL) != history.name => {
                reconcile.delete(POD, &pod.metadata)
            }
            Some(pod) if reconcile.is_available(pod, spec.min_ready_seconds) => continue,
            _ => {}
        }
        budget -= 1;
        if budget == 0 {
            return;
        }
    }
}

fn create_pod(reconcile: &mut Reconcile, set: &StatefulSet, history: &History, ordinal: i64) {
    let StatefulSet {
        metadata,
        spec,
        status,
    } = set;
    let (revision, template) = match history.template_of(&status.current_revision) {
        Some(template) if spec.holds_back(ordinal) => (&status.current_revision, template),
        _ => (&history.name, &spec.template),
    };
    let name = format!("{}-{ordinal}", metadata.name);
    claims::create_missing(reconcile, spec, &name, &[]);
    let pod = claims::attach(spec, &name, template.clone())
        .with_label(REVISION_LABEL, revision)
        .with_label("statefulset.kubernetes.io/pod-name", &name)
        .with_label("apps.kubernetes.io/pod-index", ordinal)
        .with_field("hostname", &*name)
        .with_field(
            "subdomain",
            Some(&*spec.service_name).filter(|name| !name.is_empty()),
        );
    reconcile.create(POD, &name, pod.instantiate(Some(reconcile.reference())));
}

fn status_of(
    reconcile: &mut Reconcile,
    set: &StatefulSet,
    history: &History,
    pods: &[Pod],
) -> Status {
    let at_revision = |name: &str| {
        count(pods.iter().filter(|pod| {
            !pod.metadata.is_deleting() && pod.metadata.label(REVISION_LABEL) == name
        }))
    };
    let replicas = count(pods);
    let updated_replicas = at_revision(&history.name);
    let ready_replicas = count(pods.iter().filter(|pod| pod.is_ready()));
    let is_rolled_out = set.spec.update_strategy.is_rolling()
        && [replicas, updated_replicas, ready_replicas] == [set.spec.replicas; 3];
    let current_revision = match history.template_of(&set.status.current_revision) {
        Some(_) if !is_rolled_out => set.status.current_revision.clone(),
        _ => history.name.clone(),
    };
    Status {
        observed_generation: set.metadata.generation,
        replicas,
        ready_replicas,
        available_replicas: reconcile.count_available(pods, set.spec.min_ready_seconds),
        current_replicas: at_revision(&current_revision),
        updated_replicas,
        current_revision,
        update_revision: history.name.clone(),
        collision_count: 0,
    }
}
