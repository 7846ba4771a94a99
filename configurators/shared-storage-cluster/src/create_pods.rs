//! The Pods of the database.

use configurator_sdk::{HandlerError, Input, Output};

use crate::ensure::{DesiredObject, pod_is_ready, step};
use crate::pod::Pods;

/// Creates the read-write Pod, and waits until it is ready.
///
/// # Errors
/// Fails like [`pod_is_ready`].
pub fn create_rw_pod(input: &Input) -> Result<Output, HandlerError> {
    create(input, Pods::rw)
}

/// Creates the read-only Pods, and waits until they are ready.
///
/// # Errors
/// Fails like [`pod_is_ready`].
pub fn create_ro_pods(input: &Input) -> Result<Output, HandlerError> {
    create(input, Pods::ro)
}

fn create(input: &Input, names: fn(&Pods) -> Vec<String>) -> Result<Output, HandlerError> {
    let pods = Pods::of(input)?;
    let desired = names(&pods).into_iter().map(|name| pods.pod(&name));
    let desired: Vec<DesiredObject> = desired.collect::<Result<_, _>>()?;
    step(input, &desired, pod_is_ready)
}
