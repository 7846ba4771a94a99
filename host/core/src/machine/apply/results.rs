//! Handles the result of an entry, which is one invocation of a leaf's handler by a [machine](crate::machine).

use std::time::Duration;

use super::Engine;
use super::leaves::NodePosition;
use crate::count::counted;
use crate::handler::{Cause, Outcome, Signal, Wake};
use crate::machine::action::MachineNotice;
use crate::machine::event::{EntryResult, LeafFailure, LeafOutput};
use crate::machine::phase::Remedy;
use crate::machine::state::{LeafStatus, NodeError, NodeState, RemedyState, State};
use crate::machine::tree::{Node, NodeKind, NodeRetry};
use crate::time::Timestamp;

/// A leaf whose entry is in progress.
pub(super) struct RunningLeaf {
    pub(super) path: String,
    retry: NodeRetry,
    is_once: bool,
}

impl<'m> Engine<'m> {
    /// Returns the leaf whose entry has this token.
    pub(super) fn running(&self, token: u64) -> Option<RunningLeaf> {
        fn find(
            node: &Node,
            state: &NodeState,
            position: &NodePosition,
            token: u64,
        ) -> Option<RunningLeaf> {
            let inherited = position.with_node(node, state);
            if let NodeKind::Leaf { once, .. } = node.kind {
                let matches = matches!(state.leaf.status, LeafStatus::Running { token: running_token, .. } if running_token == token);
                return matches.then_some(RunningLeaf {
                    path: inherited.path,
                    retry: inherited.retry,
                    is_once: once,
                });
            }
            node.children().iter().find_map(|child| {
                let state = state.children.get(&child.name)?;
                find(child, state, &inherited.child(child), token)
            })
        }
        let tree = self.tree(&self.state.phase)?;
        let root = self.state.root()?;
        find(tree, root, &NodePosition::root(tree, root.visit), token)
    }

    pub(super) fn on_ended(&mut self, token: u64, end: EntryResult) {
        let Some(running) = self.running(token) else {
            return;
        };
        self.is_dirty = true;
        let mut next = None;
        match end {
            EntryResult::Failed(failure) => self.apply_failure(&running, failure),
            EntryResult::Output(output) => next = self.apply_output(&running, *output),
        }
        if self.state.next.is_none() {
            self.state.next = next;
        }
        self.settle();
    }

    /// Applies a handler's output to its leaf. Returns the next phase if the handler names one.
    fn apply_output(&mut self, running: &RunningLeaf, output: LeafOutput) -> Option<String> {
        let fatal = |message: String| LeafFailure {
            error: NodeError::new(message),
            is_fatal: true,
            is_unknown: false,
            retry_after: None,
        };
        let LeafOutput {
            outcome,
            next,
            data,
            progress,
            output,
            details,
            args,
        } = output;
        if let Some(next) = &next
            && self.machine.phase(next).is_none()
        {
            let message = format!("`next` names {next:?}, which is not a declared phase");
            self.apply_failure(running, fatal(message));
            return None;
        }
        let now = self.now;
        let leaf = State::node_mut(&mut self.state.nodes, &running.path)?;
        leaf.leaf.forget_sent();
        let continues = matches!(outcome, Outcome::Again(_) | Outcome::Wait(_));
        let is_remedy = leaf.leaf.remedy.is_some();
        if let Some(remedy) = &mut leaf.leaf.remedy {
            remedy.data = data.or(remedy.data.take());
            remedy.again = remedy.again.saturating_add(u32::from(continues));
        } else {
            // Fields that the handler omits keep their values.
            let state = &mut leaf.leaf;
            state.data = data.or(state.data.take());
            state.progress = progress.or(state.progress.take());
            state.output = output.or(state.output.take());
            state.details = details.or(state.details.take());
            state.args = args;
        }
        if !is_remedy && continues {
            leaf.clear_failure();
            leaf.leaf.entry = leaf.leaf.entry.saturating_add(1);
        }
        match outcome {
            Outcome::Failed(error) => {
                let failure = LeafFailure {
                    error: NodeError::from(&error),
                    is_fatal: error.fatal,
                    is_unknown: false,
                    retry_after: error.retry_after,
                };
                self.apply_failure(running, failure);
            }
            Outcome::Stop => {
                let message = "the outcome `stop` is not valid outside a pipeline";
                self.apply_failure(running, fatal(message.to_owned()));
                return None;
            }
            Outcome::Done if is_remedy => {
                leaf.leaf.remedy = None;
                leaf.leaf.failures = 0;
                leaf.leaf.status = LeafStatus::Ready(Cause::Retry);
            }
            Outcome::Done => {
                leaf.clear_failure();
                leaf.done = true;
                leaf.end_time = Some(now);
                leaf.leaf.status = LeafStatus::Idle;
                leaf.leaf.seen.clear();
                let start = leaf.start_time;
                self.step_ended(&running.path, start, None);
            }
            Outcome::Again(after) => {
                let at = now.after(after.unwrap_or_default());
                let cause = Cause::Again;
                leaf.leaf.status = match at <= now {
                    true => LeafStatus::Ready(cause),
                    false => LeafStatus::Due { at, cause },
                };
            }
            Outcome::Wait(wake) => {
                let seen = &mut leaf.leaf.seen;
                seen.retain(|seen| wake.objects.contains(&seen.object));
                let is_awaited = |signal: &Signal| wake.signals.contains(&signal.name);
                let early = self.state.signals.iter().position(is_awaited);
                leaf.leaf.status = match early {
                    Some(at) => {
                        leaf.leaf.signal = Some(self.state.signals.remove(at));
                        LeafStatus::Ready(Cause::Again)
                    }
                    None => waiting_status(wake, now),
                };
            }
        }
        next
    }

    fn apply_failure(&mut self, running: &RunningLeaf, failure: LeafFailure) {
        let machine = self.machine;
        let now = self.now;
        let path = &running.path;
        let retry_at = now.after(self.retry_delay(running.retry, failure.retry_after));
        let Some(leaf) = State::node_mut(&mut self.state.nodes, path) else {
            return;
        };
        let is_sent = matches!(leaf.leaf.status, LeafStatus::Running { is_sent: true, .. });
        // The host never resends at-most-once requests, regardless of the error.
        let is_sent_once = running.is_once && is_sent;
        leaf.leaf.status = LeafStatus::Idle;
        leaf.failed = true;
        let LeafFailure {
            mut error,
            is_fatal,
            is_unknown,
            retry_after: _,
        } = failure;
        if is_unknown {
            leaf.fail_with_unknown_outcome(now);
            let path = path.clone();
            return self.notices.push(MachineNotice::OutcomeUnknown { path });
        }
        leaf.leaf.forget_sent();
        let remedied = leaf.leaf.remedy.take();
        if remedied.is_none() {
            leaf.leaf.failures = leaf.leaf.failures.saturating_add(1);
        } else {
            let first = leaf.error().unwrap_or_default();
            error.message = format!("{first}; the remedy failed: {}", error.message);
            error.code = remedied.as_ref().map(|remedy| remedy.code.clone());
        }
        let rule = error
            .code
            .as_ref()
            .and_then(|code| Some((code, machine.error_codes.get(code)?)));
        leaf.errors = vec![error.clone()];
        let failures = leaf.leaf.failures;
        if let Some((code, rule)) = rule {
            let used = leaf.leaf.remedies.get(code).copied().unwrap_or_default();
            match rule.remedy {
                Remedy::Handler { attempts, .. } if used < attempts && !is_sent_once => {
                    leaf.leaf.remedies.insert(code.clone(), used + 1);
                    leaf.leaf.remedy = Some(RemedyState {
                        code: code.clone(),
                        ..RemedyState::default()
                    });
                    let cause = Cause::Retry;
                    leaf.leaf.status = match remedied {
                        None => LeafStatus::Ready(cause),
                        // After a failed remedy, the usual retry delay applies.
                        Some(_) => LeafStatus::Due {
                            at: retry_at,
                            cause,
                        },
                    };
                    return self.step_failed(path, &error, failures);
                }
                Remedy::Handler { .. } | Remedy::Manual => {
                    let notice = MachineNotice::ActionNeeded {
                        path: path.clone(),
                        code: code.clone(),
                        guidance: rule.guidance.clone(),
                    };
                    self.notices.push(notice);
                    return self.fail_permanently(path, error);
                }
            }
        }
        let is_exhausted = running
            .retry
            .threshold
            .is_some_and(|threshold| failures >= threshold);
        if is_fatal || is_sent_once {
            return self.fail_permanently(path, error);
        }
        if is_exhausted {
            let attempts = counted(failures, "attempt");
            error.message = format!("still failing after {attempts}: {}", error.message);
            return self.fail_permanently(path, error);
        }
        if let Some(leaf) = State::node_mut(&mut self.state.nodes, path) {
            leaf.leaf.status = LeafStatus::Due {
                at: retry_at,
                cause: Cause::Retry,
            };
        }
        self.step_failed(path, &error, failures);
    }

    fn retry_delay(&self, retry: NodeRetry, requested: Option<Duration>) -> Duration {
        requested
            .or(retry.delay)
            .unwrap_or(self.machine.requeue_after)
    }

    fn fail_permanently(&mut self, path: &str, error: NodeError) {
        let now = self.now;
        let Some(leaf) = State::node_mut(&mut self.state.nodes, path) else {
            return;
        };
        let (start, message) = (leaf.start_time, error.message.clone());
        leaf.fail_permanently(error, now);
        self.step_ended(path, start, Some(message));
    }

    fn step_failed(&mut self, path: &str, error: &NodeError, failures: u32) {
        self.notices.push(MachineNotice::StepFailed {
            path: path.to_owned(),
            error: error.message.clone(),
            failures,
        });
    }

    pub(super) fn step_ended(
        &mut self,
        path: &str,
        start: Option<Timestamp>,
        error: Option<String>,
    ) {
        self.notices.push(MachineNotice::StepEnded {
            path: path.to_owned(),
            error,
            elapsed: start.map(|start| self.now.since(start)).unwrap_or_default(),
        });
    }
}

fn waiting_status(wake: Wake, now: Timestamp) -> LeafStatus {
    LeafStatus::Waiting {
        until: wake.after.map(|after| now.after(after)),
        signals: wake.signals,
        objects: wake.objects,
    }
}
