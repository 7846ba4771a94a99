//! Reads what the cluster sends to the webhooks of a Configurator.

use std::collections::BTreeSet;

use configurator_cluster::objects::{self, items, text};
use configurator_core::request::ObjectRef;
use kube::Client;
use serde_json::Value;

use super::Webhooks;
use super::configuration::{scale_webhook_name, webhook_name};
use super::handlers::Hook;
use super::registrar::kind_of;

impl Webhooks {
    /// Returns the group and the plural of each resource that has an admission webhook of this Configurator, or whose webhook the
    /// host would restore.
    pub(crate) async fn registered_resources(
        &self,
        client: &Client,
        key: &ObjectRef,
    ) -> kube::Result<BTreeSet<(String, String)>> {
        let mut resources = BTreeSet::new();
        let Some(registrar) = &self.registrar else {
            return Ok(resources);
        };
        let names = [webhook_name(key), scale_webhook_name(key)];
        for hook in [Hook::Default, Hook::Validate] {
            let api = objects::api_for(client.clone(), &kind_of(hook), "");
            let configuration: Value = objects::get_json(&api, &registrar.options.name)
                .await?
                .unwrap_or_default();
            let registration = registrar.registration.borrow();
            let own = items(&configuration, "/webhooks")
                .iter()
                .chain(registration.kept.values())
                .filter(|webhook| names.iter().any(|name| name == text(webhook, "/name")));
            let rules = own.flat_map(|webhook| items(webhook, "/rules"));
            resources.extend(rules.map(|rule| {
                (
                    text(rule, "/apiGroups/0").to_owned(),
                    text(rule, "/resources/0").split('/').take(1).collect(),
                )
            }));
        }
        Ok(resources)
    }
}
