//! The format of the responses that only a real cluster could give.

use configurator_resource::duration;
use k8s_openapi::ByteString;
use k8s_openapi::schemars::{self, JsonSchema};
use kube::core::Duration;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::{Scenario, any};

/// A scripted result of a command in a container. In each pattern, `*` matches any number of characters.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[non_exhaustive]
pub struct ScriptedExec {
    /// A pattern for the Pod, as `namespace/name`.
    #[serde(default = "any")]
    pub pod: String,
    /// A pattern for the container that the request names.
    #[serde(default = "any")]
    pub container: String,
    /// One pattern for each of the first elements of the command.
    pub command: Vec<String>,
    /// A pattern for the whole standard input.
    #[serde(default = "any")]
    pub stdin: String,
    /// The exit code.
    #[serde(default)]
    pub exit_code: i32,
    /// The standard output.
    #[serde(default)]
    pub stdout: String,
    /// The standard output in base64, instead of `stdout`.
    #[schemars(with = "Option<String>")]
    pub stdout_base64: Option<ByteString>,
    /// The standard error.
    #[serde(default)]
    pub stderr: String,
    /// The time that the command takes. If it exceeds the request's timeout, the outcome is unknown.
    #[serde(default, deserialize_with = "duration::optional")]
    pub delay: Option<Duration>,
    /// True if the response never arrives, so that the outcome is unknown.
    #[serde(default)]
    pub lost: bool,
    /// The number of times that the simulator returns the response. Unlimited if absent.
    pub times: Option<u32>,
}

/// A scripted log of a container. In each pattern, `*` matches any number of characters.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[non_exhaustive]
pub struct ScriptedLog {
    /// A pattern for the Pod, as `namespace/name`.
    #[serde(default = "any")]
    pub pod: String,
    /// A pattern for the container that the request names.
    #[serde(default = "any")]
    pub container: String,
    /// True for the log of the container's previous instance.
    #[serde(default)]
    pub previous: bool,
    /// The whole log.
    pub log: String,
    /// The number of times that the simulator returns the response. Unlimited if absent.
    pub times: Option<u32>,
}

/// A scripted result of a review.
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[non_exhaustive]
pub struct ScriptedReview {
    /// The kind, such as `SubjectAccessReview`.
    pub kind: String,
    /// The fields that the review's `spec` must have.
    #[serde(default)]
    pub spec: Map<String, Value>,
    /// The `status` of the response.
    pub status: Map<String, Value>,
    /// The number of times that the simulator returns the response. Unlimited if absent.
    pub times: Option<u32>,
}

/// Returns the major and the minor number of a version such as `v1.31.2`.
pub(crate) fn version_numbers(version: &str) -> Option<(u32, u32)> {
    let (major, rest) = version.strip_prefix('v')?.split_once('.')?;
    Some((major.parse().ok()?, rest.split_once('.')?.0.parse().ok()?))
}

/// Refuses responses that are ambiguous, or that no request could match.
pub(super) fn check(scenario: &Scenario) -> Result<(), String> {
    let check_pod =
        |field: &str, index: usize, pod: &str| match pod.contains('/') || pod.starts_with('*') {
            true => Ok(()),
            false => Err(format!(
                "{field}[{index}].pod: {pod:?} has no namespace; write NAMESPACE/NAME"
            )),
        };
    for (index, exec) in scenario.exec.iter().enumerate() {
        check_pod("exec", index, &exec.pod)?;
        if exec.command.is_empty() {
            return Err(format!(
                "exec[{index}].command is empty; name a program, or write [\"*\"]"
            ));
        }
        if exec.stdout_base64.is_some() && !exec.stdout.is_empty() {
            return Err(format!(
                "exec[{index}]: set only one of `stdout` and `stdoutBase64`"
            ));
        }
    }
    for (index, log) in scenario.logs.iter().enumerate() {
        check_pod("logs", index, &log.pod)?;
    }
    match &scenario.server_version {
        Some(version) if version_numbers(version).is_none() => Err(format!(
            "serverVersion: {version:?} is invalid; write it like v1.31.2"
        )),
        _ => Ok(()),
    }
}
