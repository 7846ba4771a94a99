//! Chooses the names of the objects that a run creates with `generateName`.

use std::collections::BTreeSet;

use serde_json::Value;

use super::identity::run_id;
use super::{Run, RunOrigin, RunTrigger};
use crate::content::ContentDigest;
use crate::digest::digest_of;
use crate::handler::WatchEvent;
use crate::identifiers::Identifiers;
use crate::kubernetes_call::generated_name;
use crate::machine::action::Role;
use crate::plan::{EarlierSuccesses, EntryId, InvalidRequest, Names, Naming, Plan};
use crate::request::{KubernetesRequest, KubernetesVerb, Operation, Request, Requests};
use crate::result::RequestResult;
use crate::time::Timestamp;

/// What the reads of a run have shown about generated names.
#[derive(Debug, Clone, Default)]
pub(super) struct Reads {
    all: Vec<Read>,
    /// The number of reads that belong to earlier phases.
    settled: usize,
}

#[derive(Debug, Clone)]
struct Read {
    request: KubernetesRequest,
    names: BTreeSet<String>,
}

impl Reads {
    /// Forgets the reads of a failed attempt. They may have followed its own `create`, which the next attempt must not repeat.
    pub(super) fn discard_attempt(&mut self) {
        self.all.truncate(self.settled);
    }

    pub(super) fn end_phase(&mut self) {
        self.settled = self.all.len();
    }

    fn has(&self, name: &str) -> bool {
        self.all.iter().any(|read| read.names.contains(name))
    }

    /// Returns whether a list by labels would have returned the object of a `create`.
    fn would_show(&self, create: &KubernetesRequest) -> bool {
        let body = create
            .body
            .as_ref()
            .map(|body| body.to_value())
            .unwrap_or_default();
        let label = |key: &str| {
            body.pointer("/metadata/labels")?
                .get(key.trim())
                .and_then(Value::as_str)
        };
        // A term with a set of values names no label, and so counts as false.
        let holds = |term: &str| match (
            term.split_once("!="),
            term.split_once('='),
            term.trim().strip_prefix('!'),
        ) {
            (Some((key, value)), ..) => label(key) != Some(value.trim()),
            (_, Some((key, value)), _) => label(key) == Some(value.trim_start_matches('=').trim()),
            (.., Some(key)) => label(key).is_none(),
            _ => label(term).is_some(),
        };
        self.all.iter().map(|read| &read.request).any(|list| {
            (list.verb, &list.group, &list.plural)
                == (KubernetesVerb::List, &create.group, &create.plural)
                && (list.namespace.is_empty() || list.namespace == create.namespace)
                && list.field_selector.as_deref().is_none_or(str::is_empty)
                && list
                    .label_selector
                    .as_deref()
                    .is_some_and(|labels| labels.split(',').all(holds))
        })
    }
}

impl Run {
    /// Plans the requests of a handler.
    pub(super) fn plan_of(
        &self,
        mut requests: Requests,
        successes: &EarlierSuccesses,
    ) -> Result<Plan, InvalidRequest> {
        for request in &mut requests.resource_requests {
            self.outside.links.resolve(request);
        }
        Plan::with_names(
            requests,
            successes,
            self.plan_rules(),
            self,
            &mut self.endpoint_resolver(),
        )
    }

    /// Remembers the results of reads, if the run may create objects.
    pub(super) fn learn_names(&mut self, plan: &Plan, results: &[RequestResult]) {
        let mut rules = self.configurator.capabilities.kubernetes.iter();
        if !rules.any(|rule| rule.verbs.contains(&KubernetesVerb::Create)) {
            return;
        }
        for (step, result) in plan.steps.iter().zip(results) {
            if let Operation::Kubernetes(request) = &step.request.operation
                && !request.verb.is_mutating()
                && result.error.is_none()
            {
                let names = BTreeSet::from_iter(
                    names_in(result).filter(|name| generated_name::may_be_generated(name)),
                );
                if !names.is_empty() || request.label_selector.is_some() {
                    self.reads.all.push(Read {
                        request: request.clone(),
                        names,
                    });
                }
            }
        }
    }

    /// Returns the effect of a request, and the origins of the objects that it is for. The effect covers no other object, because a retry
    /// or a restart forms other batches.
    fn effect_of(&self, request: &Request) -> (String, Vec<&RunOrigin>) {
        let owners = self
            .members
            .iter()
            .filter(|member| request.of.as_ref().is_none_or(|of| *of == member.key));
        let (mut owners, mut origins) = (Vec::from_iter(owners.cloned()), Vec::new());
        // The entry of a node outlasts ticks, and must find its objects again.
        for owner in owners
            .iter_mut()
            .filter(|_| self.role() != Some(Role::Node))
        {
            if let Some(origin) = self.origins.get(&owner.uid) {
                owner.content = match origin.period {
                    // An edit that starts no run must not give a tick a second name.
                    Some(_) if !self.configurator.watch.starts_run(WatchEvent::Modified) => {
                        ContentDigest::default()
                    }
                    _ => origin.first_content.unwrap_or(owner.content),
                };
                origins.push(origin);
            }
        }
        let run = match self.is_leaf() {
            true => self.id.clone(),
            false => run_id(&self.configurator.uid, self.chain, &owners),
        };
        let effect = EntryId {
            run: &run,
            ..self.entry_id()
        }
        .effect(&request.name);
        (
            salted(
                effect,
                origins.iter().filter_map(|origin| origin.period).max(),
            ),
            origins,
        )
    }
}

impl Names for Run {
    fn name(&self, request: &Request, earlier: Option<&RequestResult>) -> Naming {
        let create = match &request.operation {
            Operation::Kubernetes(create)
                if create.verb == KubernetesVerb::Create && create.name.is_empty() =>
            {
                create
            }
            _ => return Naming::default(),
        };
        let (mut effect, origins) = self.effect_of(request);
        // An object with a name of this tick comes from an earlier attempt, even if the handler lists it.
        if origins
            .iter()
            .any(|origin| matches!(origin.trigger, RunTrigger::Tick { .. }))
        {
            return Naming {
                effect,
                ..Naming::default()
            };
        }
        // If the name exists although the list lacks it, the list is outdated or the object has lost its labels. The conflict makes the run
        // list again. That list also shows the objects of earlier attempts, so the run can safely use other names.
        let must_be_new =
            self.role().is_none_or(|role| role == Role::Upkeep) && self.reads.would_show(create);
        if must_be_new {
            effect = salted(
                effect,
                origins
                    .iter()
                    .filter_map(|origin| origin.conflicted_at)
                    .max(),
            );
        }
        while matches!(generated_name::of(create, &effect), Ok(Some(name)) if self.reads.has(&name))
        {
            effect = digest_of([effect.as_bytes()]);
        }
        let is_further =
            earlier.is_some_and(|earlier| names_in(earlier).any(|name| self.reads.has(&name)));
        Naming {
            effect,
            must_be_new,
            is_further,
        }
    }
}

fn salted(effect: String, time: Option<Timestamp>) -> String {
    match time {
        Some(time) => digest_of([effect.as_bytes(), &time.as_millis().to_be_bytes()]),
        None => effect,
    }
}

fn names_in(result: &RequestResult) -> impl Iterator<Item = String> {
    result
        .query_objects
        .iter()
        .map(|object| Identifiers::of(object.as_str()).name)
}
