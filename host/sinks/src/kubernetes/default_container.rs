//! Chooses the container that a Pod's annotation names, as kubectl does. The API server itself never chooses among several.

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ObjectRef;

use super::KubernetesSink;
use crate::Scope;

const POINTER: &str = "/metadata/annotations/kubectl.kubernetes.io~1default-container";

/// Returns whether the server has refused a request because its Pod has several containers.
pub(super) fn is_needed(refusal: &Fault) -> bool {
    refusal
        .message
        .contains("a container name must be specified")
}

impl KubernetesSink {
    /// Returns the default container, or else the `refusal` of the request that named none.
    pub(super) async fn default_container(
        &self,
        pod: &ObjectRef,
        mut refusal: Fault,
        scope: &Scope,
    ) -> Result<String, Fault> {
        let read = self.pod_request(pod, "", scope)?;
        match self
            .read_field(&format!("the Pod {pod}"), read, POINTER, scope)
            .await
        {
            // The name becomes part of a URL.
            Ok(name) => name
                .filter(|name| configurator_core::partition::is_namespace(name))
                .ok_or(refusal),
            Err(fault) if fault.kind == FaultKind::ResourcePermission => {
                refusal.message +=
                    "; to use the Pod's default container, the role needs `get` on `pods`";
                Err(refusal)
            }
            Err(fault) => Err(fault),
        }
    }
}
