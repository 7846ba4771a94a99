//! The grants that registered webhooks need while no generation runs.

use configurator_cluster::objects;
use configurator_resource as resource;

use crate::configurator::reconciler::account::check_permissions_of;
use crate::configurator::status::Refusal;
use crate::declaration::permissions::Permission;
use crate::host_context::HostContext;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::policies::NamespacePolicy;

/// Checks that the tenant may still watch the resources whose writes its webhooks hold up.
pub(super) async fn check(
    host: &HostContext,
    policy: &NamespacePolicy,
    newest: &resource::Configurator,
) -> Result<(), Refusal> {
    let key = newest.key();
    let Some(webhooks) = host.webhooks.as_ref().filter(|_| !key.namespace.is_empty()) else {
        return Ok(());
    };
    if let Some(reason) = policy.denied.as_ref().filter(|_| policy.is_unknown) {
        return Err(Refusal::temporary(Reason::CheckFailed, reason.clone()));
    }
    let registered = webhooks.registered_resources(&host.client, &key).await;
    let registered = registered.map_err(|error| {
        Refusal::temporary(Reason::CheckFailed, objects::describe_error(&error))
    })?;
    for (group, resource) in registered {
        let namespaces = std::slice::from_ref(&key.namespace);
        let allowed = policy
            .ceiling
            .check(|rules| rules.check_watch(&group, &resource, namespaces));
        allowed.map_err(|fault| {
            Refusal::denied(
                Reason::WatchNotAllowed,
                format!("spec.webhooks: {}", fault.message),
            )
        })?;
        let account = policy
            .account_of(newest)
            .map_err(|error| Refusal::denied(Reason::Invalid, error.to_string()))?;
        let permission = Permission {
            namespace: key.namespace.clone(),
            group,
            resource,
            subresource: String::new(),
            name: String::new(),
            verb: "watch",
        };
        check_permissions_of(host, account.as_ref(), vec![permission]).await?;
    }
    Ok(())
}
