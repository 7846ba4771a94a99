//! Checks that a Configurator can act as its ServiceAccount, and that the ServiceAccount has the permissions needed at startup.

use configurator_cluster::impersonation::{self, ImpersonationError, acting_as};
use configurator_cluster::objects;
use configurator_core::configurator::Configurator;
use configurator_core::service_account::ServiceAccount;
use configurator_resource::ConfiguratorSpec;

use crate::configurator::status::Refusal;
use crate::declaration::permissions::{Permission, Permissions, WatchedResource};
use crate::host_context::HostContext;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::permissions::{NeededPermission, is_allowed};

/// Checks that the API server accepts the impersonation, and that the ServiceAccount may read the objects that the spec refers to.
pub(super) async fn check_account(
    host: &HostContext,
    configurator: &Configurator,
    spec: &ConfiguratorSpec,
) -> Result<(), Refusal> {
    let Some(account) = &configurator.service_account else {
        return Ok(());
    };
    let client = acting_as(&host.client, Some(account));
    impersonation::check(&client, account).await.map_err(
        |ImpersonationError { is_denial, reason }| {
            let message = format!("the host cannot act as the {account}; it retries: {reason}");
            Refusal {
                is_denial,
                ..Refusal::temporary(Reason::CannotImpersonate, message)
            }
        },
    )?;
    let mut permissions = Permissions::default();
    permissions.grant_modules(spec);
    permissions.grant_source_code(spec);
    permissions.grant_parameters(&spec.parameters_from);
    permissions.grant_endpoints(configurator);
    check_permissions(host, configurator, &permissions).await
}

/// Checks that the ServiceAccount may list and watch the watched objects.
pub(super) async fn check_watching(
    host: &HostContext,
    configurator: &Configurator,
    watched: &WatchedResource,
) -> Result<(), Refusal> {
    let mut permissions = Permissions::default();
    permissions.grant_reads(configurator, watched);
    check_permissions(host, configurator, &permissions).await
}

pub(super) async fn check_permissions(
    host: &HostContext,
    configurator: &Configurator,
    permissions: &Permissions,
) -> Result<(), Refusal> {
    check_permissions_of(
        host,
        configurator.service_account.as_ref(),
        permissions.to_list(),
    )
    .await
}

pub(super) async fn check_permissions_of(
    host: &HostContext,
    account: Option<&ServiceAccount>,
    permissions: Vec<Permission>,
) -> Result<(), Refusal> {
    let Some(account) = account else {
        return Ok(());
    };
    let client = acting_as(&host.client, Some(account));
    for permission in permissions {
        match is_allowed(&client, &permission).await {
            Ok(true) => {}
            Ok(false) => {
                let message = format!(
                    "the {account} may not {permission}: grant the permission with a Role and a RoleBinding; the host retries"
                );
                let needed = NeededPermission {
                    permission,
                    account: Some(account.clone()),
                };
                return Err(Refusal {
                    missing: Some(Box::new(needed.into())),
                    ..Refusal::denied(Reason::ServiceAccountForbidden, message)
                });
            }
            Err(error) => {
                let message = format!(
                    "cannot check whether the {account} may {permission}; the host retries: {}",
                    objects::describe_error(&error)
                );
                return Err(Refusal::temporary(Reason::CheckFailed, message));
            }
        }
    }
    Ok(())
}
