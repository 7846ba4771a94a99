//! The parts of a status that depend on the RBAC and the field managers of a real server.

use anyhow::Result;
use configurator_core::request::ObjectRef;
use configurator_host::internal::configurator::status::write_host;
use configurator_resource::HostStatus;
use configurator_tests::configurator;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use kube::ResourceExt as _;
use kube::api::{Patch, PatchParams};
use serde_json::json;

use super::scopes::{set_scope, with_teams};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_status_lists_every_missing_permission_and_no_departed_host() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let world = with_teams(plane.info().servers().await?).await?;
    let rule = json!({"apiGroups": [""], "resources": ["pods", "services", "secrets"], "verbs": ["get", "list", "create", "delete"]});
    let watch = json!({"apiVersion": "v1", "kind": "ConfigMap"});
    let mut declared = configurator::scripted("a", watch, json!({}), json!({"kubernetes": [rule]}));
    set_scope(&mut declared, Some("team-a"));
    world.apply(&declared).await?;
    let api = world
        .objects("configurator.dev/v1alpha1", "Configurator", "team-a")
        .await?;

    let key = ObjectRef {
        namespace: "team-a".into(),
        name: "a".into(),
    };
    let entry = HostStatus {
        name: "one".into(),
        ..HostStatus::default()
    };
    // In the second round, another manager owns the list.
    for status in [json!({}), json!({"hosts": []})] {
        api.patch_status(
            "a",
            &PatchParams::default(),
            &Patch::Merge(json!({"status": status})),
        )
        .await?;
        write_host(&world.client, &key, "one", Some(&entry)).await?;
        write_host(&world.client, &key, "one", None).await?;
        let found = api.get("a").await?;
        assert_eq!(found.data.pointer("/status/hosts/0"), None);
        let managers = json!(found.managed_fields()).to_string();
        assert!(!managers.contains("/one"), "{managers}");
    }

    // The first account may watch, so the Configurator runs. The second may not.
    for (account, verb, resource) in [
        ("default", "delete", "services"),
        ("other", "watch", "configmaps"),
    ] {
        declared["spec"]["serviceAccountName"] = account.into();
        world.apply(&declared).await?;
        let expected = json!({"serviceAccount": format!("team-a/{account}"), "verb": verb, "resource": resource, "namespace": "team-a"});
        world
            .until(&format!("the status lists {expected}"), || async {
                let missing = api.get("a").await?.data["status"]["missingPermissions"].take();
                Ok(missing
                    .as_array()
                    .is_some_and(|all| all.len() >= 12 && all.contains(&expected)))
            })
            .await?;
    }
    world.stop().await
}
