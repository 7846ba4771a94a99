//! Decides whether the host may take the fields of a status from their managers.

use std::collections::BTreeSet;

use configurator_cluster::objects;
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_resource as resource;
use kube::Client;
use kube::api::ListParams;
use kube::core::Status;

/// Returns whether a refusal is a conflict that the host may win. Two existing Configurators would take a field from each other forever.
pub(super) async fn may_force(refusal: &Status, client: &Client) -> bool {
    let Some(rivals) = rivals(refusal) else {
        return false;
    };
    for rival in &rivals {
        // The host's role lacks the verb `get`.
        let api = objects::api_for(client.clone(), &resource::kind_of(rival), &rival.namespace);
        let named = ListParams::default().fields(&objects::name_selector(&rival.name));
        if !Box::pin(api.list(&named))
            .await
            .is_ok_and(|found| found.items.is_empty())
        {
            return false;
        }
    }
    true
}

/// Returns the Configurators whose statuses have the contested fields. Returns `None` for another refusal, or if one cannot be identified.
fn rivals(refusal: &Status) -> Option<BTreeSet<ObjectRef>> {
    let causes = refusal.details.iter().flat_map(|details| &details.causes);
    let mut conflicts = causes
        .filter(|cause| cause.reason == "FieldManagerConflict")
        .peekable();
    conflicts.peek()?;
    // A cause names the other manager only in its message, in quotes.
    conflicts
        .filter_map(|cause| cause.message.split('"').nth(1))
        .filter(|manager| field_manager::is_configurator_manager(manager))
        .map(configurator_of)
        .collect()
}

/// Reverses [`field_manager::of_status`], unless it has shortened the name.
fn configurator_of(manager: &str) -> Option<ObjectRef> {
    let (namespace, name) = match *Vec::from_iter(manager.split('/')) {
        [_, name, _] => ("", name),
        [_, namespace, name, _] => (namespace, name),
        _ => return None,
    };
    let key = ObjectRef {
        namespace: namespace.to_owned(),
        name: name.to_owned(),
    };
    (!name.contains('~') && field_manager::of_status(&key) == manager).then_some(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_manager_of_statuses_names_its_configurator() {
        let shortened = field_manager::of_status(&ObjectRef::cluster_scoped(&"a".repeat(200)));
        for (manager, expected) in [
            ("ccfgr/web/status", Some("web")),
            ("cfgr/shop/web/status", Some("shop/web")),
            ("cfgr/shop/status", None),
            ("ccfgr/web/state", None),
            (&shortened, None),
        ] {
            let found = configurator_of(manager).map(|key| key.to_string());
            assert_eq!(found.as_deref(), expected, "{manager}");
        }
    }
}
