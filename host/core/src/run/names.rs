//! Gives the objects that a run creates with `generateName` the right names.

use super::Run;
use super::identity::run_id;
use crate::content::ContentDigest;
use crate::digest::digest_of;
use crate::handler::WatchEvent;
use crate::machine::action::Role;
use crate::plan::{EarlierSuccesses, EntryId, InvalidRequest, Plan};
use crate::request::{KubernetesVerb, Request, Requests, SinkName};
use crate::result::RequestResult;

impl Run {
    /// Plans the requests of a handler.
    pub(super) fn plan_of(
        &self,
        requests: Requests,
        successes: &EarlierSuccesses,
    ) -> Result<Plan, InvalidRequest> {
        Plan::with_names(
            requests,
            successes,
            self.plan_rules(),
            &self.taken_names,
            &|request| self.effect_of(request),
        )
    }

    /// Returns the text from which a request's name derives. It covers only the objects that the request is for, because a retry or a
    /// restart forms other batches.
    fn effect_of(&self, request: &Request) -> String {
        let owners = self
            .members
            .iter()
            .filter(|member| request.of.as_ref().is_none_or(|of| *of == member.key));
        let (mut owners, mut tick) = (Vec::from_iter(owners.cloned()), None);
        for owner in &mut owners {
            if let Some(origin) = self.origins.get(&owner.uid) {
                owner.content = match origin.period {
                    // An edit that starts no run must not give a tick a second name.
                    Some(_) if !self.configurator.watch.starts_run(WatchEvent::Modified) => {
                        ContentDigest::default()
                    }
                    _ => origin.first_content.unwrap_or(owner.content),
                };
                tick = tick.max(origin.period);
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
        // The entry of a node outlasts ticks, and must find its objects again.
        match tick.filter(|_| self.role() != Some(Role::Node)) {
            Some(tick) => digest_of([effect.as_bytes(), &tick.as_millis().to_be_bytes()]),
            None => effect,
        }
    }

    /// Remembers the names that reads have returned, if the run may create objects.
    pub(super) fn learn_names(&mut self, plan: &Plan, results: &[RequestResult]) {
        if !self
            .configurator
            .capabilities
            .kubernetes
            .iter()
            .any(|rule| rule.verbs.contains(&KubernetesVerb::Create))
        {
            return;
        }
        for (step, result) in plan.steps.iter().zip(results) {
            if result.sink == SinkName::Kubernetes && !step.request.operation.is_mutating() {
                result
                    .query_objects
                    .iter()
                    .for_each(|object| self.taken_names.learn(object));
            }
        }
    }
}
