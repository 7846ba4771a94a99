//! Says why one container is not ready.

use std::time::Duration;

use serde_json::Value;

use crate::field::{self, text};
use crate::graph::pods::items;
use crate::time::Timestamp;

/// The time for which a container must run until its last crash is no cause.
const RECOVERY: Duration = Duration::from_secs(60);
/// The reasons of a waiting container whose message comes from the kubelet's view of the Pod's spec.
const EXPLAINED: [&str; 1] = ["CreateContainerConfigError"];
/// The reasons of a container that starts normally.
const STARTING: [&str; 3] = ["", "ContainerCreating", "PodInitializing"];
/// The reasons of a container that has ended before its program ran.
const NOT_STARTED: [&str; 2] = ["StartError", "ContainerCannotRun"];
/// The exit codes of a program that obeys SIGTERM, or dies of SIGKILL or SIGTERM.
const STOPPED: [i64; 3] = [0, 137, 143];

/// Returns the status and the spec of each container, in the order in which they start.
pub(super) fn containers(pod: &Value) -> impl Iterator<Item = Container<'_>> {
    let lists = [
        (
            "/status/initContainerStatuses",
            "/spec/initContainers",
            true,
        ),
        ("/status/containerStatuses", "/spec/containers", false),
    ];
    lists
        .into_iter()
        .flat_map(move |(statuses, specs, is_init)| {
            items(pod, statuses).iter().map(move |status| {
                let mut specs = items(pod, specs).iter();
                let spec = specs
                    .find(|spec| spec.get("name") == status.get("name"))
                    .unwrap_or(&Value::Null);
                Container {
                    status,
                    spec,
                    must_finish: is_init && text(spec, "/restartPolicy") != "Always",
                }
            })
        })
}

/// One container of a Pod.
#[derive(Clone, Copy)]
pub(super) struct Container<'a> {
    status: &'a Value,
    spec: &'a Value,
    /// True for an init container that is no sidecar.
    must_finish: bool,
}

impl<'a> Container<'a> {
    fn name(self) -> &'a str {
        text(self.status, "/name")
    }

    fn is(self, flag: &str) -> bool {
        self.status.get(flag) == Some(&Value::Bool(true))
    }

    pub(super) fn is_waiting(self) -> bool {
        field::at(self.status, "/state/waiting").is_some()
    }

    /// Gives the states between which a failing container alternates one description.
    pub(super) fn failure(self, now: Timestamp) -> Option<(&'a str, String)> {
        let (status, name) = (self.status, self.name());
        let waiting = text(status, "/state/waiting/reason");
        let message = text(status, "/state/waiting/message");
        let started = text(status, "/state/running/startedAt").parse::<Timestamp>();
        let has_recovered = started.is_ok_and(|started| started.after(RECOVERY) <= now);
        let has_restarted = status.get("restartCount").and_then(Value::as_i64) > Some(0);
        let last_exit = || self.exit("/lastState/terminated", "CrashLoopBackOff");
        match waiting {
            "ErrImagePull" | "ImagePullBackOff" => Some((
                "ImagePullBackOff",
                format!("cannot pull the image {}", text(status, "/image")),
            )),
            "CrashLoopBackOff" => {
                last_exit().or_else(|| Some((waiting, format!("restarts the container {name}"))))
            }
            // The kubelet quotes a path with the values of its variables.
            _ if EXPLAINED.contains(&waiting)
                && message.to_ascii_lowercase().contains("subpath") =>
            {
                Some((
                    waiting,
                    format!(
                        "cannot start the container {name}: a subPath of its volumes is invalid"
                    ),
                ))
            }
            _ if EXPLAINED.contains(&waiting) => Some((
                waiting,
                format!("cannot start the container {name}: {message}"),
            )),
            "RunContainerError" => Some(self.start_error(message)),
            _ if !STARTING.contains(&waiting) => {
                Some((waiting, format!("cannot start the container {name}")))
            }
            _ if field::at(status, "/state/terminated").is_some() => {
                let reason = if has_restarted {
                    "CrashLoopBackOff"
                } else {
                    "Error"
                };
                self.exit("/state/terminated", reason)
                    .filter(|_| self.has_failed("/state/terminated"))
            }
            _ => last_exit().filter(|_| {
                has_restarted
                    && !has_recovered
                    && !self.is("ready")
                    && self.has_failed("/lastState/terminated")
            }),
        }
    }

    fn has_failed(self, state: &str) -> bool {
        field::at(self.status, state).and_then(|ended| ended.get("exitCode")?.as_i64()) != Some(0)
    }

    fn exit(self, state: &str, reason: &'a str) -> Option<(&'a str, String)> {
        let ended = field::at(self.status, state)?;
        let (name, code) = (self.name(), ended.get("exitCode")?.as_i64()?);
        let killed = match text(ended, "/reason") {
            other if NOT_STARTED.contains(&other) => {
                return Some(self.start_error(text(ended, "/message")));
            }
            "OOMKilled" => " (OOMKilled)",
            _ if STOPPED.contains(&code) => self.stopper(),
            _ => "",
        };
        Some((
            reason,
            format!("has the container {name}, which exits with code {code}{killed}"),
        ))
    }

    /// Names a check whose failure makes the kubelet stop the container. The status shows only the end.
    fn stopper(self) -> &'static str {
        let has = |pointer: &str| field::at(self.spec, pointer).is_some();
        match (
            has("/livenessProbe") || has("/startupProbe"),
            has("/lifecycle/postStart"),
        ) {
            (true, true) => ", perhaps because a probe or its postStart hook fails",
            (true, false) => ", perhaps because its liveness or startup probe fails",
            (false, true) => ", perhaps because its postStart hook fails",
            (false, false) => "",
        }
    }

    /// Describes the error of a runtime. Names the program as the spec has it, without the values of its variables.
    fn start_error(self, message: &str) -> (&'a str, String) {
        let program = match items(self.spec, "/command").first().and_then(Value::as_str) {
            Some(command) => format!("the program {command}"),
            None => "its entry point".to_owned(),
        };
        let about_program = message.split_once("exec: ").map_or("", |(_, rest)| rest);
        let problem =
            if about_program.contains("not found") || about_program.contains("no such file") {
                format!(": its image lacks {program}")
            } else if about_program.contains("permission denied") {
                format!(": it may not run {program}")
            } else {
                String::new()
            };
        (
            "StartError",
            format!("cannot start the container {}{problem}", self.name()),
        )
    }

    /// Describes a container that runs, and holds up its Pod.
    pub(super) fn wait(self) -> Option<(&'a str, String)> {
        field::at(self.status, "/state/running")?;
        let name = self.name();
        if self.must_finish {
            return Some((
                "PodInitializing",
                format!("waits for its init container {name} to finish"),
            ));
        }
        let has = |probe: &str| self.spec.get(probe).is_some();
        let probe = match (self.is("started"), self.is("ready")) {
            (false, _) if has("startupProbe") => "startup",
            (_, false) if has("readinessProbe") => "readiness",
            _ => return None,
        };
        Some((
            "Unhealthy",
            format!("has the container {name}, which has not passed its {probe} probe"),
        ))
    }
}
