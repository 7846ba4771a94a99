//! Checks a Configurator before the host fetches anything on its behalf.

use std::sync::Arc;

use configurator_cluster::impersonation::acting_as;
use configurator_cluster::objects;
use configurator_core::configurator::Configurator;
use configurator_core::partition::Partition;
use configurator_resource as resource;
use configurator_sinks::partitions::namespace_uid;
use kube::Client;

use super::account::check_account;
use super::load::check_memory;
use super::policy::check_policy;
use super::quotas::check_configurators;
use super::remaining_sets::check_sets;
use crate::configurator::status::{Refusal, durability};
use crate::declaration::{self, FlowSet};
use crate::host_context::HostContext;
use crate::parameters::SourcedParameters;
use crate::records::partitions::{self, Access};
use crate::rollout::source_code::SourceTexts;
use crate::rollout::version::merged;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::policies::NamespacePolicy;

/// A Configurator whose policies and ServiceAccount allow fetching its module.
pub(super) struct CheckedConfigurator {
    pub(super) configurator: Configurator,
    pub(super) policy: Arc<NamespacePolicy>,
    /// The client that reads and watches as the ServiceAccount.
    pub(super) client: Client,
    /// The parameters from other objects, if there are any.
    pub(super) parameters: Option<SourcedParameters>,
    pub(super) texts: SourceTexts,
}

/// Checks the declaration, the namespace's policies, the Configurator quota, the ServiceAccount and any remaining desired sets. Then reads
/// the parameters and the source code.
pub(super) async fn check(
    host: &HostContext,
    flows: &FlowSet,
    resource: &resource::Configurator,
) -> Result<CheckedConfigurator, Refusal> {
    let key = resource.key();
    let mut configurator = declaration::check(resource, flows)
        .map_err(|error| Refusal::new(Reason::Invalid, error.to_string()))?;
    configurator.retry.max_retry_after = host.settings.max_retry_after;
    configurator.limits.status_size = host.settings.max_status_size;
    configurator.lacks_store = durability::lacks_store(host.volatile, &resource.spec);
    let policy = host.tenancy.policies.wait_for(&key.namespace).await;
    check_policy(&policy, &mut configurator, resource)?;
    check_configurators(host, &policy, resource).await?;
    check_account(host, &configurator, &resource.spec).await?;
    check_sets(host, resource).await?;
    if key.namespace.is_empty() {
        check_restored(host, resource, &configurator).await?;
    } else {
        let uid = namespace_uid(&host.client, &key.namespace).await;
        let uid = uid.map_err(|error| {
            Refusal::temporary(
                Reason::NamespaceUnknown,
                format!(
                    "the host cannot read the namespace {} and will retry: {}",
                    key.namespace,
                    objects::describe_error(&error)
                ),
            )
        })?;
        if uid != policy.uid {
            let message = format!(
                "the namespace {} has just been recreated; the host retries",
                key.namespace
            );
            return Err(Refusal::denied(Reason::NamespaceUnknown, message));
        }
        if !partitions::used_by(&configurator).is_empty() {
            check_partition(host, &key.namespace, &uid).await?;
        }
        configurator.partition = Partition::of_namespace(&key.namespace, &uid);
    }
    let sources = &resource.spec.parameters_from;
    let client = acting_as(&host.client, configurator.service_account.as_ref());
    let sourced = SourcedParameters::read(&client, &policy.ceiling, sources).await?;
    if !sources.is_empty() {
        configurator.secrets = sourced.secrets();
        configurator.parameters = merged(&sourced.values(), &resource.spec.parameters)?;
    }
    check_memory(&configurator, host.handlers.guest.memory().limit())?;
    Ok(CheckedConfigurator {
        texts: SourceTexts::read(&client, &resource.spec).await?,
        configurator,
        policy,
        client,
        parameters: (!sources.is_empty()).then_some(sourced),
    })
}

/// Checks that a ClusterConfigurator does not wait for the secrets of a backup.
async fn check_restored(
    host: &HostContext,
    resource: &resource::Configurator,
    configurator: &Configurator,
) -> Result<(), Refusal> {
    let gate = &host.stores.partitions;
    match gate.cluster_access(resource, configurator).await {
        Ok(Access::Open) => Ok(()),
        Ok(Access::Held) => Err(Refusal::denied(
            Reason::PartitionHeld,
            partitions::cluster::HELD_MESSAGE.to_owned(),
        )),
        Err(fault) => Err(Refusal::temporary(
            Reason::CheckFailed,
            format!(
                "cannot check whether the restore has ended; the host retries: {}",
                fault.message
            ),
        )),
    }
}

/// Checks that a namespace does not wait for the keys and secrets of a backup.
async fn check_partition(host: &HostContext, namespace: &str, uid: &str) -> Result<(), Refusal> {
    match host.stores.partitions.access(namespace, uid).await {
        Ok(Access::Open) => Ok(()),
        Ok(Access::Held) => Err(Refusal::denied(
            Reason::PartitionHeld,
            partitions::held_message(namespace),
        )),
        Err(fault) => Err(Refusal::temporary(
            Reason::NamespaceUnknown,
            format!(
                "the host cannot tell whether the namespace {namespace} was restored, and will retry: {}",
                fault.message
            ),
        )),
    }
}
