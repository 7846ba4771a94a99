//! The annotations of a Pod that script its containers.

use std::str::FromStr;

use configurator_sdk::HandlerError;
use jiff::{SignedDuration, Timestamp};

use crate::api::{Metadata, PodSpec, after};
use crate::reconcile::Reconcile;

const PREFIX: &str = "workloads.configurator.dev/";
/// The seconds before the first restart of a container. The wait doubles with each restart.
const FIRST_BACKOFF: i64 = 10;
const MAX_BACKOFF: i64 = 300;
/// The exit code after SIGKILL.
const KILLED: i64 = 137;

#[derive(Clone, Copy, PartialEq)]
enum Behavior {
    Run,
    Succeed,
    Fail,
    Hang,
    Unready,
    Manual,
}

impl FromStr for Behavior {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Ok(match text {
            "run" => Self::Run,
            "succeed" => Self::Succeed,
            "fail" => Self::Fail,
            "hang" => Self::Hang,
            "unready" => Self::Unready,
            "manual" => Self::Manual,
            _ => return Err("use run, succeed, fail, hang, unready or manual"),
        })
    }
}

/// The state of all containers of a Pod.
#[derive(Clone, Copy, PartialEq)]
pub enum State {
    Creating,
    Running { is_ready: bool },
    BackOff { code: i64, at: Timestamp },
    Exited { code: i64, at: Timestamp },
}

/// The last reported status of a Pod. If the annotations change, the script continues from this status.
pub struct ReportedStatus {
    pub is_running: bool,
    pub restarts: i64,
    /// The time of the last exit, while the containers wait for a restart.
    pub exited_at: Option<Timestamp>,
}

pub struct Script<'a> {
    behavior: Behavior,
    ready_after: SignedDuration,
    exit_after: SignedDuration,
    drain: SignedDuration,
    restarts: u16,
    restart_policy: &'a str,
}

impl<'a> Script<'a> {
    pub fn parse(pod: &Metadata, spec: &'a PodSpec) -> Result<Self, HandlerError> {
        let is_owned_by_job = pod.controller().is_some_and(|owner| owner.kind == "Job");
        let default = if is_owned_by_job {
            Behavior::Succeed
        } else {
            Behavior::Run
        };
        let behavior = annotation(pod, "behavior")?.unwrap_or(default);
        // As on a cluster, a Pod is ready before it succeeds.
        let run_time = SignedDuration::from_secs((behavior == Behavior::Succeed).into());
        Ok(Self {
            behavior,
            ready_after: annotation(pod, "ready-after")?.unwrap_or_default(),
            exit_after: annotation(pod, "exit-after")?.unwrap_or(run_time),
            drain: annotation(pod, "drain")?.unwrap_or_default(),
            restarts: annotation(pod, "restarts")?.unwrap_or_default(),
            restart_policy: &spec.restart_policy,
        })
    }

    pub fn is_manual(&self) -> bool {
        self.behavior == Behavior::Manual
    }

    /// Returns the current state and the number of restarts, and schedules a reconcile for their next change.
    pub fn state(
        &self,
        reconcile: &mut Reconcile,
        started: Timestamp,
        reported: &ReportedStatus,
    ) -> (State, i64) {
        let mut restarts = reported.restarts.max(self.restarts.into());
        if let Some(code) = self.end_of_drain(reconcile) {
            let at = reconcile.now;
            return (State::Exited { code, at }, restarts);
        }
        let exit = after(started, self.exit_after.as_secs());
        let state = match self.behavior {
            Behavior::Hang if !reported.is_running => State::Creating,
            Behavior::Hang | Behavior::Unready => State::Running { is_ready: false },
            Behavior::Succeed | Behavior::Fail if reconcile.has_reached(exit) => {
                let code = i64::from(self.behavior == Behavior::Fail);
                if matches!((self.restart_policy, code), ("Never", _) | ("OnFailure", 0)) {
                    State::Exited {
                        code,
                        at: reconcile.now,
                    }
                } else {
                    // The containers exit at once after each restart.
                    let mut at = reported.exited_at.unwrap_or(reconcile.now);
                    while reconcile.has_reached(after(at, self.backoff(restarts))) {
                        at = after(at, self.backoff(restarts));
                        restarts += 1;
                    }
                    return (State::BackOff { code, at }, restarts);
                }
            }
            _ => State::Running {
                is_ready: reconcile.has_reached(after(started, self.ready_after.as_secs())),
            },
        };
        // Leaving the backoff takes one more restart.
        (state, restarts + i64::from(reported.exited_at.is_some()))
    }

    /// Returns the exit code of a terminating Pod that has drained, or that has used up its grace period.
    fn end_of_drain(&self, reconcile: &mut Reconcile) -> Option<i64> {
        let grace = reconcile.object.deletion_grace_period_seconds;
        let deadline = reconcile.object.deletion_timestamp.filter(|_| grace > 0)?;
        let unused = grace - self.drain.as_secs();
        let code = if unused < 0 { KILLED } else { 0 };
        reconcile
            .has_reached(after(deadline, -unused.max(0)))
            .then_some(code)
    }

    /// Returns the seconds until the next restart. Restarts that the `restarts` annotation presets do not lengthen the wait.
    fn backoff(&self, restarts: i64) -> i64 {
        let doublings = (restarts - i64::from(self.restarts)).clamp(0, 5);
        (FIRST_BACKOFF << doublings).min(MAX_BACKOFF)
    }
}

fn annotation<T: FromStr<Err: std::fmt::Display>>(
    pod: &Metadata,
    name: &str,
) -> Result<Option<T>, HandlerError> {
    let key = format!("{PREFIX}{name}");
    let parsed = pod.annotations.get(&key).map(|text| {
        text.parse().map_err(|error| {
            HandlerError::fatal(format!("invalid annotation {key}: {text:?}: {error}"))
        })
    });
    parsed.transpose()
}
