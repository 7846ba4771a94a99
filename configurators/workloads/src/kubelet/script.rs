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
    BackOff,
    Exited { code: i64, at: Timestamp },
}

pub struct Script<'a> {
    behavior: Behavior,
    ready_after: SignedDuration,
    exit_after: SignedDuration,
    restarts: u16,
    restart_policy: &'a str,
}

impl<'a> Script<'a> {
    pub fn of(pod: &Metadata, spec: &'a PodSpec) -> Result<Self, HandlerError> {
        let is_of_job = pod.controller().is_some_and(|owner| owner.kind == "Job");
        let default = if is_of_job {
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
            restarts: annotation(pod, "restarts")?.unwrap_or_default(),
            restart_policy: &spec.restart_policy,
        })
    }

    pub fn is_manual(&self) -> bool {
        self.behavior == Behavior::Manual
    }

    /// Returns the current state and the number of restarts, and schedules a reconcile for their next change.
    pub fn state(&self, reconcile: &mut Reconcile, started: Timestamp) -> (State, i64) {
        let mut restarts = i64::from(self.restarts);
        let exit = after(started, self.exit_after.as_secs());
        let state = match self.behavior {
            Behavior::Hang => State::Creating,
            Behavior::Unready => State::Running { is_ready: false },
            Behavior::Succeed | Behavior::Fail if reconcile.has_reached(exit) => {
                let code = i64::from(self.behavior == Behavior::Fail);
                if matches!((self.restart_policy, code), ("Never", _) | ("OnFailure", 0)) {
                    State::Exited { code, at: exit }
                } else {
                    restarts += restarts_since(reconcile, exit.max(started));
                    State::BackOff
                }
            }
            _ => State::Running {
                is_ready: reconcile.has_reached(after(started, self.ready_after.as_secs())),
            },
        };
        (state, restarts)
    }
}

/// Counts the restarts of a container that has exited at once after each of them.
fn restarts_since(reconcile: &mut Reconcile, mut exit: Timestamp) -> i64 {
    let (mut restarts, mut backoff) = (0, FIRST_BACKOFF);
    while reconcile.has_reached(after(exit, backoff)) {
        exit = after(exit, backoff);
        backoff = (backoff * 2).min(MAX_BACKOFF);
        restarts += 1;
    }
    restarts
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
