//! Keeps commands out of the Pods that run as the host's ServiceAccount, where they could read its token.
//!
//! RBAC cannot do that, because a role for all namespaces has no exceptions.

use configurator_cluster::faults::classify;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::ExecRequest;
use http::{Request, header};
use serde_json::Value;

use crate::Scope;
use crate::kubernetes::{DEFAULT_TIMEOUT, KubernetesSink, document, generic};

const REVIEW: &str = r#"{"apiVersion":"authentication.k8s.io/v1","kind":"SelfSubjectReview"}"#;

impl KubernetesSink {
    /// Fails unless the Pod certainly has another identity than the host.
    pub(super) async fn refuse_own_pod(
        &self,
        request: &ExecRequest,
        scope: &Scope,
    ) -> Result<(), Fault> {
        let description = format!("{request}: cannot check that the Pod is not the host's own");
        let user = match self.user.get() {
            Some(user) => user,
            None => {
                let review = Request::post("/apis/authentication.k8s.io/v1/selfsubjectreviews")
                    .header(header::CONTENT_TYPE, "application/json")
                    .body(REVIEW.into())
                    .map_err(|error| generic(format!("{description}: {error}")))?;
                let user = self
                    .read_field(&description, review, "/status/userInfo/username", scope)
                    .await?;
                let user = user
                    .ok_or_else(|| generic(format!("{description}: the server names no user")))?;
                self.user.get_or_init(|| user)
            }
        };
        let Some(account) =
            user.strip_prefix(&format!("system:serviceaccount:{}:", request.pod.namespace))
        else {
            return Ok(());
        };
        let pod = self.pod_request(&request.pod, "", scope)?;
        let name = self.read_field(&description, pod, "/spec/serviceAccountName", scope);
        if name.await?.as_deref().unwrap_or("default") != account {
            return Ok(());
        }
        Err(Fault::new(
            FaultKind::ResourcePermission,
            format!(
                "{request}: no rule can allow this, because the Pod runs as the host's ServiceAccount; give the workload its own"
            ),
        ))
    }

    pub(in crate::kubernetes) async fn read_field(
        &self,
        description: &str,
        outgoing: Request<Vec<u8>>,
        pointer: &str,
        scope: &Scope,
    ) -> Result<Option<String>, Fault> {
        let exchange = self.exchange(description, outgoing.map(Into::into), &scope.reservation, 0);
        let (head, body) = tokio::time::timeout(DEFAULT_TIMEOUT, exchange)
            .await
            .map_err(|_| {
                Fault::new(
                    FaultKind::ApiServerUnavailable,
                    format!("{description}: no response"),
                )
            })??;
        if !head.status.is_success() {
            let status = self.read_status(body, scope.owner).await;
            return Err(classify(
                description,
                false,
                head.status,
                &head.headers,
                &status,
            ));
        }
        let object = document(body)?.to_value();
        Ok(object
            .pointer(pointer)
            .and_then(Value::as_str)
            .map(str::to_owned))
    }
}
