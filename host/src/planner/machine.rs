//! Previews the machine of an owner, from its stored state until it has to wait.
//!
//! An *owner* is a watched object whose run the preview simulates. A *leaf* is a handler in a phase's tree.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use configurator_core::handler::{Outcome, WatchEvent};
use configurator_core::machine::action::{Action, Entry, MachineNotice, Role};
use configurator_core::machine::apply::{apply, deadline};
use configurator_core::machine::event::{EntryResult, Event};
use configurator_core::machine::phase::{Machine, PhaseKind, When};
use configurator_core::machine::state::State;
use configurator_core::result::ResultEntry;
use configurator_core::run::{Run, RunStart};
use configurator_schema::cel::Condition;

use super::Approximation;
use super::owners::Owner;
use super::runner::{Runner, StopReason};
use crate::machine::state_store::{LoadedState, StateStore};
use crate::run::turn::missing_handler;
use crate::watching::watched::is_marked_cancelled;

/// The maximum number of events in one preview. A handler that polls would otherwise loop, because it never sees the effect of its writes.
const MAX_EVENTS: usize = 200;

type Results = Vec<(String, ResultEntry)>;

/// Where the machine of a preview has come to rest.
#[derive(PartialEq, Eq)]
pub(super) enum Rest {
    /// It has only run the upkeep of the phase that it was in.
    InPlace,
    Elsewhere,
}

struct MachinePreview<'a> {
    runner: &'a Runner<'a>,
    owner: &'a Owner,
    start: RunStart,
    machine: Arc<Machine>,
    state: State,
    /// The results of each leaf, by path.
    results: BTreeMap<String, Results>,
    /// The last leaves of the previous phase.
    previous: Vec<String>,
}

pub(super) async fn preview(
    runner: &Runner<'_>,
    owner: &Owner,
    mut start: RunStart,
) -> Result<Rest, StopReason> {
    let (resource, key) = (runner.loaded.resource.clone(), runner.key.clone());
    let Some(store) = StateStore::new(
        runner.client.clone(),
        resource,
        &start.configurator,
        runner.config.clone(),
        key,
    ) else {
        return Ok(Rest::Elsewhere);
    };
    let state = match store
        .load(&owner.key(), owner.uid(), &[])
        .await
        .map_err(StopReason::failed)?
    {
        LoadedState::Gone => State::default(),
        LoadedState::Untrusted(_, reason) => {
            return Err(StopReason::failed(format!(
                "the stored state is not trusted: {reason}"
            )));
        }
        LoadedState::State(mut handle, state) => {
            handle.object = owner.object.clone();
            for member in &mut start.members {
                member.object = store
                    .handler_view(&handle, &start.configurator)
                    .map_err(StopReason::failed)?;
            }
            *state
        }
    };
    let machine = store.machine();
    if machine.tree(&state.phase).is_some() {
        runner.journal.approximate_from_now(Approximation::Input);
    }
    MachinePreview {
        runner,
        owner,
        start,
        machine,
        state,
        results: BTreeMap::new(),
        previous: Vec::new(),
    }
    .run()
    .await
}

impl MachinePreview<'_> {
    async fn run(mut self) -> Result<Rest, StopReason> {
        let (now, visit) = (self.runner.now(), self.state.visit);
        let observed = Event::Observed {
            is_changed: self.owner.event == WatchEvent::Modified,
            is_canceled: is_marked_cancelled(self.owner.object.get("metadata")),
        };
        let mut events = VecDeque::from([Event::Recovered, observed]);
        for _ in 0..MAX_EVENTS {
            let tick = deadline(&self.machine, &self.state)
                .filter(|due| *due <= now)
                .map(|_| Event::Tick);
            let Some(event) = events.pop_front().or(tick) else {
                break;
            };
            let actions;
            (self.state, actions) = apply(&self.machine, self.state, event, now);
            for action in actions {
                events.extend(self.execute(action).await?);
            }
        }
        let Some(phase) = self.machine.phase(&self.state.phase) else {
            return Ok(Rest::Elsewhere);
        };
        if let PhaseKind::Active { .. } = phase.kind {
            self.runner.journal.end_early(format!(
                "the plan ends in the phase {}, whose later steps may make more changes",
                phase.name
            ));
        }
        if let Some(upkeep) = &phase.upkeep {
            self.call(
                Entry::of_phase(Role::Upkeep, 0, phase, self.state.visit, upkeep.clone()),
                Vec::new(),
            )
            .await?;
            if self.state.visit == visit && !matches!(phase.kind, PhaseKind::Active { .. }) {
                return Ok(Rest::InPlace);
            }
        }
        Ok(Rest::Elsewhere)
    }

    async fn execute(&mut self, action: Action) -> Result<Option<Event>, StopReason> {
        match action {
            Action::Enter(entry) => return self.enter(*entry).await.map(Some),
            Action::Check { token, index } => {
                // After an active phase, a check would see the old status and restart the same work.
                let passed = self.results.is_empty() && self.check(token, index).await?;
                return Ok(Some(Event::Checked { token, passed }));
            }
            Action::Notify(MachineNotice::PhaseEntered { from, .. }) => {
                if let Some(tree) = self.machine.tree(&from) {
                    self.previous = tree.last_leaves();
                }
            }
            Action::Abandon { .. } | Action::Persist | Action::Notify(_) => {}
        }
        Ok(None)
    }

    async fn enter(&mut self, mut entry: Entry) -> Result<Event, StopReason> {
        let (token, path) = (entry.token, entry.path.clone());
        if let Some((last, results)) = entry.last.as_mut().zip(self.results.get(&path)) {
            last.request_results.clone_from(results);
        }
        let tree = self.machine.tree_of(&self.state.phase, self.state.root());
        let before = tree
            .and_then(|tree| tree.predecessors(&path, Vec::new()))
            .filter(|paths| !paths.is_empty());
        let results = before
            .as_ref()
            .unwrap_or(&self.previous)
            .iter()
            .filter_map(|path| self.results.get(path))
            .flatten()
            .cloned()
            .collect();
        let (end, results) = self.call(entry, results).await?;
        self.results.insert(path, results);
        Ok(Event::Ended { token, end })
    }

    async fn check(&self, token: u64, index: usize) -> Result<bool, StopReason> {
        let Some(phase) = self.machine.phase(&self.state.phase) else {
            return Ok(false);
        };
        let PhaseKind::Stable(checks) = &phase.kind else {
            return Ok(false);
        };
        Ok(match checks.get(index).map(|check| &check.when) {
            None => false,
            Some(When::Expression(text)) => Condition::compile(text)
                .is_ok_and(|condition| condition.evaluate(&self.owner.object) == Ok(true)),
            Some(When::Handler(handler)) => {
                let entry = Entry::of_phase(
                    Role::Check,
                    token,
                    phase,
                    self.state.visit,
                    handler.as_str().into(),
                );
                matches!(self.call(entry, Vec::new()).await?, (EntryResult::Output(output), _) if output.outcome == Outcome::Done)
            }
        })
    }

    async fn call(
        &self,
        entry: Entry,
        results: Results,
    ) -> Result<(EntryResult, Results), StopReason> {
        if let Some(message) = missing_handler(&self.start, &entry.handler) {
            return Err(StopReason::failed(message));
        }
        let (mut run, step) = Run::enter_leaf(
            &self.runner.origins.of(self.owner.uid()),
            self.start.clone(),
            &self.state.phase,
            entry,
            results,
            self.runner.now(),
        );
        self.runner.drive(&mut run, step, self.owner).await?;
        run.take_entry_result()
            .ok_or_else(|| StopReason::failed("the handler has no outcome"))
    }
}
