//! Builds the input of a handler.

use std::sync::Arc;

use serde_json::{Map, Value};

use super::identity::handler_seed;
use super::leaf::LeafRun;
use super::{Call, Chain, Finish, Run, SetProgress, Step};
use crate::configurator::Phase;
use crate::document::Document;
use crate::handler::{Cause, Context, HandlerInput, ResourceObject, WatchedObject};

impl Run {
    /// Starts the current phase from its beginning.
    pub(super) fn enter(&mut self) -> Step {
        self.samples.clear();
        self.outside.wait.until = None;
        if self.position >= self.phases().len()
            && let Some(step) = self.fail_grouped()
        {
            return step;
        }
        let is_pipeline = self.position < self.phases().len() && !self.steps().is_empty();
        self.pipeline = is_pipeline.then(Box::default);
        self.call()
    }

    /// Returns the next call. After the last phase, returns the step that ends the run.
    pub(super) fn call(&self) -> Step {
        if self.members.is_empty() {
            return Step::Finish(Finish::Succeeded);
        }
        let Some(phase) = self.phases().get(self.position) else {
            let are_members_deleted = matches!(self.set, SetProgress::MembersDeleted);
            let has_set = self.chain == Chain::Deletion && self.configurator.sets.is_some();
            return match has_set && !are_members_deleted {
                true => Step::DeleteMembers,
                false => Step::Finish(Finish::Succeeded),
            };
        };
        let mut objects = self.members.iter().map(|member| WatchedObject {
            object: member.object.clone(),
            event: member.event,
        });
        let resource_object = if self.is_batch() {
            ResourceObject::Batch(objects.collect())
        } else {
            match objects.next() {
                Some(object) => ResourceObject::One(object),
                None => return Step::Finish(Finish::Succeeded),
            }
        };
        let context = match &self.leaf {
            Some(leaf) => self.leaf_context(leaf),
            None => self.context(phase),
        };
        let entry = self.leaf.as_ref().map(|leaf| &leaf.entry);
        let mut input = HandlerInput {
            resource_object,
            request_results: self.results.clone(),
            pass_through_args: self.args.clone(),
            last: entry.and_then(|entry| entry.last.clone()),
            outputs: entry.map(|entry| entry.outputs.clone()).unwrap_or_default(),
            plan: None,
            context,
        };
        self.adapt_to_step(&mut input);
        self.add_answers(&mut input);
        let step = self.pipeline_step().map(|step| step.handler.as_str());
        let handler = step
            .or(phase.handler.names().next().map(|handler| handler.name))
            .unwrap_or_default();
        Step::Call(Box::new(Call {
            handler: handler.to_owned(),
            input: Arc::new(input),
        }))
    }

    /// Returns the value of `spec.parameters` that belongs to the run's module.
    #[must_use]
    pub fn parameters(&self) -> &Document {
        self.module()
            .parameters()
            .unwrap_or(&self.configurator.parameters)
    }

    fn context(&self, phase: &Phase) -> Context {
        Context {
            configurator: self.configurator.key.name.clone(),
            phase: phase.name.clone(),
            node: phase.name.clone(),
            entry: 1,
            attempt: self.attempts.failures.saturating_add(1),
            cause: if self.attempts.failures == 0 {
                Cause::Entered
            } else {
                Cause::Retry
            },
            now: self.entered_at,
            seed: handler_seed(&self.id, &phase.name, 1),
            parameters: self.parameters().clone(),
            run_id: self.id.clone(),
        }
    }

    fn leaf_context(&self, leaf: &LeafRun) -> Context {
        let entry = &leaf.entry;
        Context {
            configurator: self.configurator.key.name.clone(),
            phase: leaf.phase.clone(),
            node: entry.path.clone(),
            entry: entry.entry,
            attempt: entry.attempt,
            cause: entry.cause.clone(),
            now: self.entered_at,
            seed: handler_seed(&self.id, &entry.path, entry.entry),
            parameters: overlaid(self.parameters(), &entry.parameters),
            run_id: self.id.clone(),
        }
    }
}

/// Merges parameters. The last value of a name wins.
pub(super) fn overlaid(parameters: &Document, overrides: &[Document]) -> Document {
    if overrides.is_empty() {
        return parameters.clone();
    }
    let fields = |document: &Document| match document.to_value() {
        Value::Object(fields) => fields,
        _ => Map::new(),
    };
    let mut all = fields(parameters);
    for document in overrides {
        all.extend(fields(document));
    }
    Document::of(&all).unwrap_or_else(|_| parameters.clone())
}
