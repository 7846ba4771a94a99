//! Call limits and retry settings.

use kube::core::Duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Limits for each handler call.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct LimitsSpec {
    /// The maximum CPU time of a call. A call may take ten times as long in wall-clock time.
    #[serde(default = "default_deadline")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub deadline: Duration,
    /// The maximum linear memory of an instance, such as `64Mi`.
    #[serde(default = "default_memory")]
    #[serde(deserialize_with = "crate::size::required")]
    #[schemars(schema_with = "crate::size::required_schema")]
    pub memory: String,
    /// The maximum size of the input of a call.
    #[serde(default = "default_input_size")]
    #[serde(deserialize_with = "crate::size::required")]
    #[schemars(schema_with = "crate::size::required_schema")]
    pub input_size: String,
    /// The maximum size of the output of a call.
    #[serde(default = "default_output_size")]
    #[serde(deserialize_with = "crate::size::required")]
    #[schemars(schema_with = "crate::size::required_schema")]
    pub output_size: String,
    /// The number of calls that an instance serves before the host replaces it. Applies only with `instancePolicy: Reuse`.
    #[serde(default = "default_instance_calls")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub instance_calls: u32,
    /// The maximum number of requests in the output of a call.
    #[serde(default = "default_requests")]
    #[schemars(range(min = 1, max = 100_000))]
    pub requests: u32,
    /// The maximum number of times that a straight-line handler may wait for answers in one attempt. Defaults to 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub rounds: Option<u32>,
}

/// Settings for retrying failed runs.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct RetrySpec {
    /// The maximum number of attempts for a run, including the first.
    #[serde(default = "default_attempts")]
    #[schemars(range(min = 1, max = 1000))]
    pub max_attempts: u32,
    /// The delay after the first failure. It doubles after each further failure.
    #[serde(default = "default_initial_delay")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub initial_delay: Duration,
    /// The maximum delay between two attempts.
    #[serde(default = "default_max_delay")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub max_delay: Duration,
    /// The longest wait for the early resync of an object that has failed on a request or used up its attempts. `0s` disables early resyncs.
    /// Defaults to `5m`, or to `0s` if `watch.resyncPeriod` is `0s`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub max_resync_delay: Option<Duration>,
}

fn default_deadline() -> Duration {
    std::time::Duration::from_secs(1).into()
}

fn default_memory() -> String {
    "64Mi".into()
}

fn default_input_size() -> String {
    "4Mi".into()
}

fn default_instance_calls() -> u32 {
    100
}

fn default_output_size() -> String {
    "1Mi".into()
}

fn default_requests() -> u32 {
    1000
}

fn default_attempts() -> u32 {
    10
}

fn default_initial_delay() -> Duration {
    std::time::Duration::from_secs(1).into()
}

fn default_max_delay() -> Duration {
    std::time::Duration::from_secs(60).into()
}

impl Default for LimitsSpec {
    fn default() -> Self {
        Self {
            deadline: default_deadline(),
            memory: default_memory(),
            input_size: default_input_size(),
            output_size: default_output_size(),
            instance_calls: default_instance_calls(),
            requests: default_requests(),
            rounds: None,
        }
    }
}

impl Default for RetrySpec {
    fn default() -> Self {
        Self {
            max_attempts: default_attempts(),
            initial_delay: default_initial_delay(),
            max_delay: default_max_delay(),
            max_resync_delay: None,
        }
    }
}
