//! The namespace of the cluster store, and the check that the cluster lets a host use it.

use anyhow::Context as _;
use configurator_cluster::objects::{self, ObjectError};
use configurator_cluster::race::Race;
use configurator_host::internal::permissions::{Permission, Permissions};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use k8s_openapi::api::core::v1::Namespace;
use kube::api::PostParams;
use kube::{Api, Client};

use crate::errors::is_forbidden;
use crate::settings::Settings;

/// The namespace of the store outside a Pod. The namespace of a kubeconfig is unsuitable: users switch it, and it may belong to a tenant.
const DEFAULT_NAMESPACE: &str = "configurator";

/// The cluster's definite answer to whether a host may use the cluster store.
pub enum Access {
    /// The host has all permissions.
    Granted,
    /// The host lacks a permission. The text names it, and says what to do.
    Denied(String),
}

/// Returns the namespace of the store.
pub fn namespace(settings: &Settings, client: &Client) -> String {
    let default = settings
        .kubeconfig
        .as_ref()
        .map_or(client.default_namespace(), |_| DEFAULT_NAMESPACE);
    let given = settings.cluster_store.namespace.as_deref();
    given
        .or(settings.sharding.namespace.as_deref())
        .unwrap_or(default)
        .to_owned()
}

/// Checks the permissions for the store, and creates its namespace if that is missing.
///
/// # Errors
/// Fails with an [`ObjectError`] if the cluster gives no definite answer.
pub async fn prepare(client: &Client, namespace: &str) -> anyhow::Result<Access> {
    let mut needed = Permissions::default();
    needed.grant_cluster_store(namespace);
    let mut denied = Vec::new();
    for permission in needed.to_list() {
        // Without `watch`, the host polls and names the missing rule.
        if permission.verb != "watch"
            && !is_allowed(client, &permission)
                .await
                .context("cannot check the permissions for the cluster store")?
        {
            denied.push(permission.verb);
        }
    }
    if !denied.is_empty() {
        return Ok(Access::Denied(format!(
            "the cluster store needs permission to {} Secrets in the namespace {namespace}; grant the output of `configurator rbac \
             --cluster-store --separate --namespace {namespace}`, or set cluster_store.namespace",
            denied.join(", ")
        )));
    }
    create_namespace(client, namespace)
        .await
        .with_context(|| format!("cannot create the namespace {namespace} for the cluster store"))
}

async fn is_allowed(client: &Client, permission: &Permission) -> Result<bool, ObjectError> {
    let request = ResourceAttributes {
        namespace: Some(permission.namespace.clone()),
        group: Some(permission.group.clone()),
        resource: Some(permission.resource.clone()),
        verb: Some(permission.verb.to_owned()),
        ..ResourceAttributes::default()
    };
    Ok(objects::is_allowed(client, request).await?)
}

async fn create_namespace(client: &Client, name: &str) -> Result<Access, ObjectError> {
    let api = Api::<Namespace>::all(client.clone());
    match api.get_opt(name).await {
        Ok(None) => {}
        Err(error) if !is_forbidden(&error) => return Err(error.into()),
        // The store needs no permission to read its namespace.
        Ok(Some(_)) | Err(_) => return Ok(Access::Granted),
    }
    let mut namespace = Namespace::default();
    namespace.metadata.name = Some(name.to_owned());
    match api.create(&PostParams::default(), &namespace).await {
        Ok(_) => Ok(Access::Granted),
        Err(error) if Race::of(&error, "namespaces") == Some(Race::Created) => Ok(Access::Granted),
        Err(error) if is_forbidden(&error) => Ok(Access::Denied(format!(
            "the cluster store needs the namespace {name}, which this host may not create; create it, or set cluster_store.namespace"
        ))),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use kube::client::Body;
    use serde_json::{Value, json};

    use super::*;
    use crate::manifests::is_transient;

    async fn prepare_with_response(code: u16, body: Value) -> anyhow::Result<Access> {
        let server = tower::service_fn(move |_: http::Request<Body>| {
            let response = http::Response::builder()
                .status(code)
                .body(Body::from(body.to_string().into_bytes()));
            std::future::ready(Ok::<_, Infallible>(response.unwrap()))
        });
        prepare(&Client::new(server, "default"), "hosts").await
    }

    #[tokio::test]
    async fn only_a_definite_answer_counts_as_a_denial() {
        let denied =
            prepare_with_response(201, json!({"spec": {}, "status": {"allowed": false}})).await;
        assert!(matches!(denied, Ok(Access::Denied(_))));
        let failures = [401, 403, 429, 500, 503].map(|code| {
            (
                code,
                json!({"kind": "Status", "status": "Failure", "code": code}),
            )
        });
        let undecided = json!({"spec": {}, "status": {"allowed": false, "evaluationError": "the webhook timed out"}});
        for (code, body) in failures.into_iter().chain([(201, undecided)]) {
            let result = prepare_with_response(code, body).await;
            assert!(result.is_err_and(|error| is_transient(&error)), "{code}");
        }
    }
}
