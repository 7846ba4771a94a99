//! Decides how a run continues after a failure.
//!
//! A *leaf* is a handler node in a machine's phase. An *entry* is one invocation of that handler, including all attempts.

use super::identity::jitter;
use super::{Chain, Finish, Pause, Run, Step};
use crate::fault::{Fault, FaultKind, Reaction};
use crate::handler::{CallFault, HandlerError};
use crate::machine::event::LeafFailure;
use crate::machine::state::NodeError;
use crate::parking::Server;
use crate::plan::Failure;
use crate::request::Operation;
use crate::retry::{self, Decision, RetryVerdict};

impl Run {
    /// Handles a failure of the host's own work before it executed the plan. The host has sent nothing, so the run restarts or waits for
    /// the sink.
    pub fn on_host_failure(&mut self, failure: Failure) -> Step {
        match failure.reaction {
            Reaction::Park => self.handle_failure(failure),
            Reaction::Resend | Reaction::Restart | Reaction::Fail => {
                Step::Finish(self.restart(failure))
            }
        }
    }

    /// Restarts a run because the host's own work failed. An example of such work is writing the handlers' output to the objects after the
    /// last phase.
    ///
    /// In a machine, fails the entry of the leaf instead, even if its requests succeeded. The leaf's phase then decides about a retry.
    pub fn restart(&mut self, mut failure: Failure) -> Finish {
        if self.leaf.is_some() {
            self.abort_pipeline(&mut failure);
        }
        if let Some(leaf) = &mut self.leaf {
            leaf.output = None;
            if failure.reaction == Reaction::Park {
                failure.reaction = Reaction::Restart;
            }
            let retry_after = failure.retry_after(&self.configurator.retry);
            return leaf.fail(failure, retry_after, self.attempts);
        }
        if self.members.len() > 1 && failure.reaction != Reaction::Park {
            return Finish::Split { failure };
        }
        let RetryVerdict {
            decision,
            failure,
            attempts,
        } = self.decide(failure);
        match decision {
            Decision::Resend { after } | Decision::Restart { after } | Decision::Park { after } => {
                Finish::Restart {
                    after,
                    failure,
                    attempts,
                }
            }
            Decision::Fail => Finish::Failed {
                failure,
                failures: attempts.failures,
            },
        }
    }

    /// Ends a run that the host cannot keep in memory during a pause. A chain restarts after the same delay. An entry of a machine fails,
    /// and its phase decides about a retry. A chain that would repeat a command fails as if its outcome were unknown.
    pub fn finish_without_pausing(&mut self, pause: Pause) -> Finish {
        let command = self.kept_write(|operation| matches!(operation, Operation::Exec(_)));
        if let (Some(name), None) = (command, &self.leaf) {
            let message = format!(
                "the command {name:?} has run, but the host has no memory to keep its result while the run waits; raise the host's response_memory, then run `configurator retry`, which runs it again"
            );
            return Finish::Failed {
                failure: host_failure(
                    Fault::new(FaultKind::OutcomeUnknown, message),
                    Reaction::Fail,
                ),
                failures: self.attempts.failures.saturating_add(1),
            };
        }
        let (after, failure, attempts) = match pause {
            Pause::Resend {
                after,
                failure,
                attempts,
            }
            | Pause::Park {
                after,
                failure,
                attempts,
            } => (after, failure, attempts),
            Pause::Members { .. } | Pause::Unready { .. } => {
                let message = "the run cannot wait for objects to become ready, because the host has no memory to keep the run's results; raise the host's response_memory";
                let fault = Fault::new(FaultKind::ResourceGeneric, message);
                return self.restart(host_failure(fault, Reaction::Restart));
            }
        };
        match &mut self.leaf {
            None => Finish::Restart {
                after,
                failure,
                attempts,
            },
            Some(leaf) => leaf.fail(failure, Some(after), attempts),
        }
    }

    /// Fails the run permanently because the host can never execute the output. The host has sent no part of it.
    pub fn refuse_output(&mut self, mut fault: Fault) -> Step {
        self.module.spelling().apply(&mut fault.message);
        self.handle_failure(handler_failure(fault, Reaction::Fail))
    }

    pub(super) fn on_call_fault(&mut self, fault: &CallFault) -> Step {
        let (reaction, retry_after) = match fault {
            CallFault::Handler(HandlerError { fatal: true, .. })
            | CallFault::InputTooLarge { .. }
            | CallFault::OutputTooLarge { .. }
            | CallFault::StatusTooLarge { .. }
            | CallFault::InvalidOutput { .. }
            | CallFault::UnknownHandler { .. } => (Reaction::Fail, None),
            CallFault::Handler(error) => (Reaction::Restart, error.retry_after),
            CallFault::Trap { .. }
            | CallFault::Deadline { .. }
            | CallFault::Memory { .. }
            | CallFault::Stack { .. }
            | CallFault::Host { .. } => (Reaction::Restart, None),
        };
        if let (Some(leaf), CallFault::Handler(error)) = (&mut self.leaf, fault) {
            leaf.failure = Some(LeafFailure {
                error: NodeError::from(error),
                is_fatal: error.fatal,
                is_unknown: false,
                retry_after: error.retry_after,
            });
        }
        let happened = match fault {
            CallFault::Handler(error) if !error.message.is_empty() => error.to_string(),
            fault => fault.to_string(),
        };
        // `handle_failure` adds the name of a pipeline's step.
        let is_obvious = self.pipeline.is_some()
            || self.chain() == Chain::Phases
                && self.leaf.is_none()
                && self.configurator().phases.len() == 1;
        let message = match is_obvious {
            true => happened,
            false => format!("{happened} (phase {:?})", self.phase()),
        };
        let is_caused_by_module = !matches!(fault, CallFault::Host { .. });
        let message = match fault {
            CallFault::Handler(_) | CallFault::Trap { .. } => self.with_ways_out(message),
            _ => message,
        };
        let fault = Fault::new(FaultKind::ResourceGeneric, message).with_retry_after(retry_after);
        self.handle_failure(Failure {
            is_caused_by_module,
            ..handler_failure(fault, reaction)
        })
    }

    /// Ends the pipeline in progress, if any, and names its current step in the failure.
    fn abort_pipeline(&mut self, failure: &mut Failure) {
        if let Some(step) = self.pipeline_step() {
            failure.fault.message = format!("step {:?}: {}", step.name, failure.fault.message);
        }
        self.pipeline = None;
    }

    pub(super) fn handle_failure(&mut self, mut failure: Failure) -> Step {
        if self.is_caused_by_skip(&failure) {
            return self.skip_cleanup(failure);
        }
        self.abort_pipeline(&mut failure);
        self.abort_rounds();
        self.prepare_retry(&mut failure);
        let is_parked = failure.reaction == Reaction::Park;
        if let Some(leaf) = &mut self.leaf
            && (leaf.is_sent || !is_parked)
        {
            let retry_after = failure.retry_after(&self.configurator.retry);
            return Step::Finish(leaf.fail(failure, retry_after, self.attempts));
        }
        if self.members.len() > 1 && !is_parked && !failure.is_unknown() {
            return Step::Finish(Finish::Split { failure });
        }
        let RetryVerdict {
            decision,
            failure,
            attempts,
        } = self.decide(failure);
        match decision {
            Decision::Resend { after } => Step::Pause(Pause::Resend {
                after,
                failure,
                attempts,
            }),
            Decision::Restart { after } => Step::Finish(Finish::Restart {
                after,
                failure,
                attempts,
            }),
            Decision::Park { after } => Step::Pause(Pause::Park {
                after,
                failure,
                attempts,
            }),
            Decision::Fail => Step::Finish(Finish::Failed {
                failure,
                failures: attempts.failures,
            }),
        }
    }

    fn decide(&mut self, failure: Failure) -> RetryVerdict {
        let jitter = jitter(&self.id, self.attempts);
        let verdict = retry::decide(failure, self.attempts, &self.configurator.retry, jitter);
        self.attempts = verdict.attempts;
        if let Decision::Resend { .. } = verdict.decision {
            // Only an attempt that counts repeats a failed command.
            self.successes
                .retain(|_, (_, result)| !result.error.as_ref().is_some_and(Fault::is_retryable));
        }
        verdict
    }
}

fn handler_failure(fault: Fault, reaction: Reaction) -> Failure {
    Failure {
        request_name: String::new(),
        server: fault.kind.sink().map(Server::main).map(Box::new),
        fault,
        reaction,
        is_caused_by_module: true,
    }
}

/// Creates a failure that the host caused, rather than a handler.
#[must_use]
pub fn host_failure(fault: Fault, reaction: Reaction) -> Failure {
    Failure {
        is_caused_by_module: false,
        ..handler_failure(fault, reaction)
    }
}
