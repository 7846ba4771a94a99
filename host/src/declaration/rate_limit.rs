//! Validates the `rateLimit` of an endpoint.

use std::ops::RangeInclusive;
use std::time::Duration;

use configurator_core::endpoint::RateLimit;
use configurator_resource::EndpointRateLimitSpec;

use super::{DeclarationError, invalid_field};

const PERIODS: RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_hours(24);

pub(super) fn check(spec: &EndpointRateLimitSpec) -> Result<RateLimit, DeclarationError> {
    let period = spec.per.map_or(Duration::from_secs(1), Duration::from);
    if spec.per.is_some_and(|per| per.is_negative()) || !PERIODS.contains(&period) {
        return Err(invalid_field("rateLimit.per", "must be from 1ms to 24h"));
    }
    match (spec.requests, spec.burst.unwrap_or(1)) {
        (0, _) => Err(invalid_field("rateLimit.requests", "must be at least 1")),
        (_, 0) => Err(invalid_field("rateLimit.burst", "must be at least 1")),
        (requests, burst) => Ok(RateLimit {
            interval: period / requests,
            burst,
        }),
    }
}
