//! Propagation policies and terminating namespaces.

use configurator_core::request::KubernetesVerb::{Create, Delete, Get, Patch};
use configurator_core::request::{KubernetesRequest, PropagationPolicy};
use configurator_tests::world::WAIT_TIMEOUT;
use expect_test::expect;
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind};
use kube::runtime::wait::{await_condition, conditions};
use serde_json::json;

use crate::cluster::{Cluster, text};
use crate::requests::{RequestSetters as _, config_map, namespace};

#[tokio::test]
async fn the_propagation_policy_decides_how_dependents_are_handled() {
    let cluster = Cluster::new().await;
    let api = |kind: &str| -> Api<DynamicObject> {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk("", "v1", kind));
        Api::default_namespaced_with(cluster.client.clone(), &resource)
    };
    let maps = api("ConfigMap");
    let mut table = String::new();
    for policy in [
        PropagationPolicy::Background,
        PropagationPolicy::Foreground,
        PropagationPolicy::Orphan,
    ] {
        let owner = cluster
            .send_ok(config_map(Create, "owner").body(json!({})))
            .await;
        let owner_uid = text(&owner, "/metadata/uid");
        // The dependent has a finalizer, so that the intermediate state is observable.
        let dependent = cluster
            .send_ok(config_map(Create, "dependent").body(json!({"metadata": {
                "finalizers": ["example.com/hold"],
                "ownerReferences": [{
                    "apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner_uid,
                    "blockOwnerDeletion": true,
                }],
            }})))
            .await;
        let dependent_uid = text(&dependent, "/metadata/uid");
        let delete = KubernetesRequest {
            propagation_policy: policy,
            ..config_map(Delete, "owner")
        };
        let response = cluster.send(delete).await.unwrap();
        assert!(response.changed);
        let returned = response.query_objects[0].to_value();
        let finalizers = returned.pointer("/metadata/finalizers").cloned();
        table += &format!(
            "{policy:?}: {} {}\n",
            text(&returned, "/kind"),
            finalizers.unwrap_or_default()
        );
        let is_orphaned = |object: Option<&DynamicObject>| {
            object.is_some_and(|object| object.metadata.owner_references.is_none())
        };
        let is_deleting = |object: Option<&DynamicObject>| {
            object.is_some_and(|object| object.metadata.deletion_timestamp.is_some())
        };
        let waiting = async {
            match policy {
                PropagationPolicy::Background | PropagationPolicy::Foreground => {
                    await_condition(maps.clone(), "dependent", is_deleting)
                        .await
                        .unwrap();
                }
                PropagationPolicy::Orphan => {
                    await_condition(maps.clone(), "dependent", is_orphaned)
                        .await
                        .unwrap();
                }
            }
            let owner = cluster.send(config_map(Get, "owner")).await;
            let release = json!({"metadata": {"finalizers": null}});
            cluster
                .send_ok(config_map(Patch, "dependent").body(release))
                .await;
            await_condition(maps.clone(), "owner", conditions::is_deleted(owner_uid))
                .await
                .unwrap();
            if policy == PropagationPolicy::Orphan {
                assert!(maps.get_opt("dependent").await.unwrap().is_some());
                cluster.send(config_map(Delete, "dependent")).await.unwrap();
            }
            await_condition(
                maps.clone(),
                "dependent",
                conditions::is_deleted(dependent_uid),
            )
            .await
            .unwrap();
            owner.is_ok()
        };
        let owner_remained = tokio::time::timeout(WAIT_TIMEOUT, waiting)
            .await
            .expect("timed out waiting for the deletion");
        if policy == PropagationPolicy::Foreground {
            assert!(owner_remained, "the owner waits for its dependents");
        }
        if policy == PropagationPolicy::Background {
            assert!(!owner_remained, "the owner is deleted immediately");
        }
    }
    expect![[r#"
        Background: Status null
        Foreground: ConfigMap ["foregroundDeletion"]
        Orphan: ConfigMap ["orphan"]
    "#]]
    .assert_eq(&table);
}

#[tokio::test]
async fn a_terminating_namespace_refuses_new_objects() {
    let cluster = Cluster::new().await;
    let shop = json!({"metadata": {"finalizers": ["example.com/hold"]}});
    cluster.send_ok(namespace(Create, "shop").body(shop)).await;
    cluster.send(namespace(Delete, "shop")).await.unwrap();
    let create = KubernetesRequest {
        namespace: "shop".into(),
        ..config_map(Create, "a")
    };
    cluster.check([create.body(json!({}))], expect![[r#"
        ResourceMutation: create configmaps shop/a: configmaps "a" is forbidden: unable to create new content in namespace shop because it is being terminated (Forbidden) [403]
    "#]]).await;
}
