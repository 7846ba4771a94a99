//! The rate limit of an endpoint.

use kube::core::Duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The rate at which each host may send requests. Further requests wait.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
pub struct EndpointRateLimitSpec {
    /// The number of requests in each period. The host spaces them evenly.
    #[schemars(range(min = 1))]
    pub requests: u32,
    /// The period, from `1ms` to `24h`. Defaults to `1s`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::duration::optional")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub per: Option<Duration>,
    /// The number of requests that may start together after a quiet time. Defaults to 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub burst: Option<u32>,
}
