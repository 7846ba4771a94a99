//! Applies objects and waits until they are ready, across several calls of a handler. The wait keeps no state in memory. When an awaited
//! object changes, the handler applies all objects again. That changes nothing, but returns their current state.

use configurator_sdk::kubernetes::Resource;
use configurator_sdk::{HandlerError, Input, Output, Request, Wake};
use serde_json::Value;

use crate::field::{list, text};

/// An object that must exist.
pub struct DesiredObject {
    /// The API resource of the object.
    pub resource: Resource,
    /// The complete manifest, including name and namespace.
    pub object: Value,
}

/// A function that returns whether an object is ready, or an error if the object can never become ready.
pub type IsReady = fn(&Value) -> Result<bool, HandlerError>;

/// The outcome of applying objects and checking their readiness.
pub enum EnsureOutcome {
    /// Some objects are not ready. The handler returns this output to continue.
    Pending(Box<Output>),
    /// All objects exist and are ready. The output reports that to users.
    Ready(Box<Output>),
}

impl DesiredObject {
    fn text(&self, pointer: &str) -> &str {
        let found = self.object.pointer(pointer);
        found.and_then(Value::as_str).unwrap_or_default()
    }

    fn key(&self) -> (&str, &str) {
        (
            self.text("/metadata/namespace"),
            self.text("/metadata/name"),
        )
    }

    /// Returns the request that applies the object.
    pub fn request(&self) -> Request {
        let apply = self.resource.apply(self.key(), self.object.clone()).force();
        Request::new(self.request_name(), apply)
    }

    /// Returns the name of the request that applies the object.
    pub fn request_name(&self) -> String {
        [self.resource.plural, "/", self.key().1].concat()
    }
}

/// Applies these objects, and waits until they are ready.
///
/// # Errors
/// Fails if the API refuses an object, or an object will never be ready.
pub fn ensure(
    input: &Input,
    desired: &[DesiredObject],
    is_ready: IsReady,
) -> Result<EnsureOutcome, HandlerError> {
    let mut awaited = Vec::new();
    for item in desired {
        let Some(result) = input.answer(&item.request_name()) else {
            let apply_all = Output::new().with_requests(desired.iter().map(DesiredObject::request));
            return Ok(EnsureOutcome::Pending(apply_all.again().into()));
        };
        let object: Value = result.object()?;
        if !is_ready(&object)? {
            awaited.push(item.resource.key(item.key()));
        }
    }
    let (total, ready) = (desired.len(), desired.len() - awaited.len());
    let percent = u8::try_from(ready * 100 / total.max(1)).unwrap_or(100);
    let output = Output::new().progress(percent, format!("{ready} of {total} are ready"));
    if ready == total {
        return Ok(EnsureOutcome::Ready(
            output.progress(100, format!("{total} are ready")).into(),
        ));
    }
    let wake = Wake {
        after: None,
        signals: Vec::new(),
        objects: awaited,
    };
    Ok(EnsureOutcome::Pending(output.wait(wake).into()))
}

/// Applies these objects as a step, which completes when they are ready.
///
/// # Errors
/// Fails like [`ensure`].
pub fn step(
    input: &Input,
    desired: &[DesiredObject],
    is_ready: IsReady,
) -> Result<Output, HandlerError> {
    match ensure(input, desired, is_ready)? {
        EnsureOutcome::Pending(output) | EnsureOutcome::Ready(output) => Ok(*output),
    }
}

/// Returns whether a Pod is ready.
///
/// # Errors
/// Fails with the code `POD_FAILED` if the Pod has failed. The remediation handler then deletes the Pod, and the step creates it again.
/// Fails with `IMAGE_PULL_FAILED` if the kubelet cannot pull the image.
pub fn pod_is_ready(pod: &Value) -> Result<bool, HandlerError> {
    let name = text(pod, "/metadata/name");
    if text(pod, "/status/phase") == "Failed" {
        let message = format!("the Pod {name} has failed");
        return Err(HandlerError::retry(message).code("POD_FAILED"));
    }
    let mut containers = list(pod, "/status/containerStatuses").iter();
    if containers.any(|one| {
        let reason = text(one, "/state/waiting/reason");
        matches!(reason, "ImagePullBackOff" | "InvalidImageName")
    }) {
        let image = text(pod, "/spec/containers/0/image");
        let message = format!(
            "the kubelet cannot pull the image {image} of the Pod {name}; push it, or correct spec.version"
        );
        return Err(HandlerError::retry(message).code("IMAGE_PULL_FAILED"));
    }
    let mut conditions = list(pod, "/status/conditions").iter();
    Ok(conditions.any(|one| text(one, "/type") == "Ready" && text(one, "/status") == "True"))
}
