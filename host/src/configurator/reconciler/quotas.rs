//! Checks a Configurator against the quotas of its namespace.

use configurator_cluster::impersonation::acting_as;
use configurator_cluster::objects;
use configurator_core::configurator::Configurator;
use configurator_resource as resource;
use kube::api::{ApiResource, ListParams};

use crate::configurator::status::Refusal;
use crate::host_context::HostContext;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::policies::NamespacePolicy;

/// The page size for counting objects.
const PAGE_SIZE: u32 = 500;

/// Checks the namespace's Configurator quota.
pub(super) async fn check_configurators(
    host: &HostContext,
    policy: &NamespacePolicy,
    resource: &resource::Configurator,
) -> Result<(), Refusal> {
    let Some(quota) = policy.quotas.configurators else {
        return Ok(());
    };
    host.tenancy.quota_usage.wait_until_listed().await;
    match policy.exceeds_configurators(&host.tenancy.quota_usage, resource) {
        false => Ok(()),
        true => Err(Refusal::denied(
            Reason::QuotaExceeded,
            format!(
                "the quota of Configurators in the namespace is {quota}, and older Configurators have used it up: delete one of them, or ask an administrator of the cluster for a higher quota"
            ),
        )),
    }
}

/// Checks the namespace's object quota. Counts the objects that the Configurator selects, and stops at most one page beyond the remaining
/// quota.
pub(super) async fn check_objects(
    host: &HostContext,
    policy: &NamespacePolicy,
    resource: &resource::Configurator,
    configurator: &Configurator,
    kind: &ApiResource,
) -> Result<(), Refusal> {
    if !configurator.has_runs() {
        return Ok(());
    }
    let Some(remaining) = policy.remaining_objects(&host.tenancy.quota_usage, resource) else {
        return Ok(());
    };
    let key = resource.key();
    let client = acting_as(&host.client, configurator.service_account.as_ref());
    let api = objects::api_for(client, kind, &key.namespace);
    let watch = &configurator.watch;
    let mut params = ListParams::default()
        .limit(PAGE_SIZE)
        .labels(&watch.label_selector)
        .fields(&watch.field_selector);
    let mut objects = 0_u64;
    let usage = &host.tenancy.quota_usage;
    loop {
        let page = api.list_metadata(&params).await.map_err(|error| {
            Refusal::temporary(
                Reason::WatchFailed,
                format!(
                    "the objects cannot be listed; the host retries: {}",
                    objects::describe_error(&error)
                ),
            )
        })?;
        objects = objects.saturating_add(page.items.len() as u64);
        if objects > remaining {
            // Record the count, so that newer Configurators do not take the remaining quota.
            usage.set_objects(&key, &resource.metadata, objects);
            let quota = policy.quotas.objects.unwrap_or_default();
            return Err(Refusal::denied(
                Reason::QuotaExceeded,
                format!(
                    "the quota of watched objects in the namespace is {quota}. Older Configurators leave room for {remaining}, and \
                     spec.watch selects more objects than that; select fewer objects, or ask a cluster administrator for a higher quota"
                ),
            ));
        }
        match objects::next_page(params, &page.metadata) {
            Some(next) => params = next,
            None => {
                usage.set_objects(&key, &resource.metadata, objects);
                return Ok(());
            }
        }
    }
}
