//! Lists the Pods of a workload. The host reads as the Configurator's account.

use configurator_cluster::objects;
use configurator_core::graph::member::MemberKey;
use configurator_core::graph::pods;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::Client;
use kube::api::{ApiResource, ListParams};
use kube::core::{GroupVersionKind, Selector};
use serde_json::Value;

const PAGE_SIZE: u32 = 100;

/// Returns whether a member is a Pod, or selects its Pods with a `LabelSelector`.
pub(super) fn shows_pods(key: &MemberKey) -> bool {
    pods::is_workload(key) && !matches!(key.group_kind().1, "CronJob" | "ReplicationController")
}

/// Returns a workload, or `None` if it is gone.
pub(super) async fn get_workload(client: &Client, key: &MemberKey) -> kube::Result<Option<Value>> {
    let (group, kind) = key.group_kind();
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1", kind));
    objects::get_json(
        &objects::api_for(client.clone(), &resource, key.namespace()),
        key.name(),
    )
    .await
}

/// Passes each Pod that the workload controls and that `fields` selects to `visit`, until that returns false.
pub(super) async fn visit_pods(
    client: &Client,
    workload: &Value,
    fields: &str,
    mut visit: impl FnMut(Value) -> bool,
) -> kube::Result<()> {
    let selector = workload
        .pointer("/spec/selector")
        .cloned()
        .unwrap_or_default();
    let selector = serde_json::from_value::<LabelSelector>(selector).ok();
    let Some(selector) = selector.and_then(|selector| Selector::try_from(selector).ok()) else {
        return Ok(());
    };
    let namespace = objects::text(workload, "/metadata/namespace");
    let params = ListParams::default().labels_from(&selector).fields(fields);
    visit_all(client, namespace, params, |pod| {
        !pods::is_pod_of(workload, &pod) || visit(pod)
    })
    .await
}

/// Passes each Pod that `params` selects to `visit`, until that returns false.
pub(super) async fn visit_all(
    client: &Client,
    namespace: &str,
    params: ListParams,
    mut visit: impl FnMut(Value) -> bool,
) -> kube::Result<()> {
    let api = objects::api_for(client.clone(), &ApiResource::erase::<Pod>(&()), namespace);
    let mut next = Some(params.limit(PAGE_SIZE));
    while let Some(params) = next {
        let page = api.list(&params).await?;
        next = objects::next_page(params, &page.metadata);
        let mut all = (page.into_iter()).filter_map(|pod| serde_json::to_value(pod).ok());
        if !all.all(&mut visit) {
            break;
        }
    }
    Ok(())
}
