//! Merges the outputs of a [pipeline](crate::pipeline)'s steps into one output.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::desired::{DesiredSet, PipelinePlan};
use crate::document::Document;
use crate::handler::{HandlerOutput, Outcome, Wake};
use crate::output::check_distinct;
use crate::request::Requests;
use crate::text::quoted;

/// The merged output of the steps that the host has called so far.
#[derive(Debug, Clone, Default)]
pub(crate) struct Draft {
    output: HandlerOutput,
}

impl Draft {
    /// Returns the plan for the next call.
    pub(crate) fn plan(&self) -> PipelinePlan {
        PipelinePlan {
            requests: self.output.requests.clone(),
            desired: self.output.desired.clone(),
        }
    }

    /// Adds the steps' pass-through arguments to `args`, replacing any argument with the same name.
    pub(crate) fn pass_to(&self, args: &mut Vec<(String, Document)>) {
        upsert(args, self.output.pass_through_args.clone(), |arg| &arg.0);
    }

    /// Returns whether the steps have returned only reads so far.
    pub(crate) fn is_empty(&self) -> bool {
        self.output == HandlerOutput::default()
    }

    /// Returns the size of the merged output as JSON, in bytes.
    pub(crate) fn size(&self) -> u64 {
        serde_json::to_vec(&self.output).map_or(u64::MAX, |json| json.len() as u64)
    }

    /// Merges the output of a call, except for its reads.
    ///
    /// # Errors
    /// Fails if the output uses a name twice, or removes a name that is missing from the plan.
    pub(crate) fn merge(&mut self, edit: HandlerOutput) -> Result<(), String> {
        check_distinct("requests or entries", names(&edit))?;
        let args = edit.pass_through_args.iter();
        check_distinct("pass-through arguments", args.map(|(name, _)| name))?;
        self.remove(&edit)?;
        let HandlerOutput {
            requests,
            pass_through_args,
            outcome,
            next,
            statuses,
            data,
            events,
            progress,
            output,
            details,
            desired,
            remove_from_plan: _,
            reads: _,
        } = edit;
        let merged = &mut self.output;
        merge_requests(&mut merged.requests, requests);
        if let Some(set) = desired {
            merge_set(merged.desired.get_or_insert_default(), set);
        }
        upsert(&mut merged.pass_through_args, pass_through_args, |arg| {
            &arg.0
        });
        merged.outcome = merge_outcomes(std::mem::take(&mut merged.outcome), outcome);
        merged.statuses.extend(statuses);
        merged.events.extend(events);
        replace_if_given(&mut merged.next, next);
        replace_if_given(&mut merged.data, data);
        replace_if_given(&mut merged.progress, progress);
        replace_if_given(&mut merged.output, output);
        replace_if_given(&mut merged.details, details);
        Ok(())
    }

    /// Returns the output of the pipeline. Its outcome is `done`, `again` or `wait`.
    pub(crate) fn into_output(self) -> HandlerOutput {
        self.output
    }

    /// Removes the names in `remove-from-plan`. Also removes a request that an entry replaces, and an entry that a request replaces.
    fn remove(&mut self, edit: &HandlerOutput) -> Result<(), String> {
        let planned: BTreeSet<&String> = names(&self.output).collect();
        let removed = edit.remove_from_plan.iter();
        if let Some(name) = removed.clone().find(|name| !planned.contains(name)) {
            return Err(format!(
                "`remove-from-plan` names {}, but the plan has no such request or entry",
                quoted(name)
            ));
        }
        let dropped: BTreeSet<&String> = removed.clone().chain(entry_names(edit)).collect();
        let requests = &mut self.output.requests.resource_requests;
        requests.retain(|request| !dropped.contains(&request.name));
        if let Some(set) = &mut self.output.desired {
            let dropped: BTreeSet<&String> = removed.chain(request_names(edit)).collect();
            set.entries.retain(|entry| !dropped.contains(&entry.name));
        }
        Ok(())
    }
}

impl PipelinePlan {
    /// Returns the plan after the edits of one output. Invalid edits change nothing.
    #[must_use]
    pub fn edited_by(self, edit: HandlerOutput) -> Self {
        let output = HandlerOutput {
            requests: self.requests,
            desired: self.desired,
            ..HandlerOutput::default()
        };
        let mut draft = Draft { output };
        // `merge` checks the edits before it applies any.
        let _ = draft.merge(edit);
        draft.plan()
    }
}

fn merge_requests(merged: &mut Requests, edit: Requests) {
    replace_if_given(&mut merged.execute_strategy, edit.execute_strategy);
    replace_if_given(&mut merged.batch_error_strategy, edit.batch_error_strategy);
    upsert(
        &mut merged.resource_requests,
        edit.resource_requests,
        |request| &request.name,
    );
}

fn merge_set(merged: &mut DesiredSet, edit: DesiredSet) {
    upsert(&mut merged.entries, edit.entries, |entry| &entry.name);
    replace_if_given(&mut merged.allow_empty, edit.allow_empty);
    replace_if_given(&mut merged.termination_policy, edit.termination_policy);
    replace_if_given(&mut merged.pre_terminate, edit.pre_terminate);
    if let Some(orders) = edit.orders {
        let merged = merged.orders.get_or_insert_default();
        replace_if_given(&mut merged.provision, orders.provision);
        replace_if_given(&mut merged.update, orders.update);
        replace_if_given(&mut merged.terminate, orders.terminate);
    }
}

/// Keeps the shortest delay, and the signals and objects of the last `wait`.
fn merge_outcomes(earlier: Outcome, later: Outcome) -> Outcome {
    let delay = |outcome: &Outcome| match outcome {
        Outcome::Again(after) => Some(after.unwrap_or(Duration::ZERO)),
        Outcome::Wait(wake) => wake.after,
        Outcome::Done | Outcome::Stop | Outcome::Failed(_) => None,
    };
    let after = delay(&earlier).into_iter().chain(delay(&later)).min();
    match (earlier, later) {
        (_, Outcome::Wait(wake)) | (Outcome::Wait(wake), _) => {
            Outcome::Wait(Wake { after, ..wake })
        }
        _ if after.is_some() => Outcome::Again(after),
        _ => Outcome::Done,
    }
}

/// Replaces `field` with `value` unless `value` is the default.
fn replace_if_given<T: Default + PartialEq>(field: &mut T, value: T) {
    if value != T::default() {
        *field = value;
    }
}

/// Replaces items of the same name in place, and appends the others.
fn upsert<T>(items: &mut Vec<T>, edits: Vec<T>, name: impl Fn(&T) -> &String) {
    let index: BTreeMap<&String, usize> = items.iter().map(&name).zip(0..).collect();
    let positions: Vec<Option<usize>> = edits
        .iter()
        .map(|edit| index.get(name(edit)).copied())
        .collect();
    for (edit, position) in edits.into_iter().zip(positions) {
        match position.and_then(|position| items.get_mut(position)) {
            Some(item) => *item = edit,
            None => items.push(edit),
        }
    }
}

fn names(output: &HandlerOutput) -> impl Iterator<Item = &String> {
    request_names(output).chain(entry_names(output))
}

fn request_names(output: &HandlerOutput) -> impl Iterator<Item = &String> {
    output
        .requests
        .resource_requests
        .iter()
        .map(|request| &request.name)
}

fn entry_names(output: &HandlerOutput) -> impl Iterator<Item = &String> {
    let entries = output.desired.iter().flat_map(|set| &set.entries);
    entries.map(|entry| &entry.name)
}
