//! Controller behavior for objects and runs that the scenarios in virtual time do not cover.

mod access;
mod endpoints;
mod failures;
mod finalizers;
mod fixture;
mod long_calls;
mod lost_status;
mod misbehavior;
mod open_calls;
mod paced_endpoints;
mod parameters;
mod pod_causes;
mod previews;
mod readiness;
mod response_memory;
mod secure_random;
mod selection;
mod shutdown;
mod status_managers;
mod straight_line;
mod throttling;
mod typed_status;
mod watches;
