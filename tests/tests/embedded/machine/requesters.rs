//! A real API server can verify who creates Commands. The host detects whether that check is enabled.

use anyhow::{Context as _, Result};
use configurator_resource::command::{Command, CommandPhase, RequesterStatus};
use configurator_tests::controlplane::ControlPlane;
use configurator_tests::guests::workspace;
use configurator_tests::machine::definition;
use configurator_tests::world::{World, apply, until};
use expect_test::{Expect, expect};
use k8s_openapi::api::authorization::v1::SubjectAccessReview;
use kube::api::{Api, PostParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config, ResourceExt as _};
use serde_json::{Value, json};

use super::things::*;

/// Returns the Commands of `default`, accessed by impersonating this user.
async fn commands_of(plane: &ControlPlane, user: &str) -> Result<Api<Command>> {
    let kubeconfig = Kubeconfig::read_from(&plane.info().kubernetes.kubeconfig)?;
    let mut config =
        Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
    config.auth_info.impersonate = Some(user.to_owned());
    Ok(Api::default_namespaced(Client::try_from(config)?))
}

/// Lets a user create these resources in `default`.
async fn grant(client: &Client, user: &str, resources: &[&str]) -> Result<()> {
    let rules = json!([{"apiGroups": ["configurator.dev"], "resources": resources, "verbs": ["create", "get"]}]);
    for object in [
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
            "metadata": {"name": user, "namespace": "default"}, "rules": rules,
        }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": {"name": user, "namespace": "default"},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": user},
            "subjects": [{"kind": "User", "name": user, "apiGroup": "rbac.authorization.k8s.io"}],
        }),
    ] {
        apply(client, &object).await?;
    }
    // The permissions take a moment to become effective.
    let reviews: Api<SubjectAccessReview> = Api::all(client.clone());
    until("the permissions take effect", || async {
        let mut allowed = true;
        for resource in resources {
            let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
            let review: SubjectAccessReview = serde_json::from_value(json!({"spec": {
                "user": user,
                "resourceAttributes": {
                    "namespace": "default", "verb": "create", "group": "configurator.dev",
                    "resource": resource, "subresource": subresource,
                },
            }}))?;
            let review = reviews.create(&PostParams::default(), &review).await?;
            allowed &= review.status.is_some_and(|status| status.allowed);
        }
        Ok(allowed)
    })
    .await
}

fn command(verb: &str, requested_by: &str) -> Result<Command> {
    let signal = (verb == "Signal").then(|| json!({"name": "later"}));
    Ok(serde_json::from_value(json!({
        "apiVersion": "configurator.dev/v1alpha1", "kind": "Command",
        "metadata": {"generateName": "order-"},
        "spec": {
            "configurator": {"kind": "ClusterConfigurator", "name": "things"},
            "target": {"kind": "Thing", "name": "one"},
            "verb": verb, "requestedBy": requested_by, "signal": signal,
        },
    }))?)
}

async fn check_denied(commands: &Api<Command>, command: Command, expected: Expect) {
    let denied = commands.create(&PostParams::default(), &command).await;
    let message = match denied {
        Err(kube::Error::Api(status)) => status.message,
        other => format!("{other:?}"),
    };
    // The Command's name differs each time.
    let message = message.split_once("ValidatingAdmissionPolicy ");
    expected.assert_eq(message.map_or("", |(_, message)| message));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_real_server_checks_the_creator_of_a_command() -> Result<()> {
    let plane =
        ControlPlane::start(&configurator_tests::controlplane::ControlPlaneOptions::CLUSTER)
            .await?;
    let world = World::start_on(plane.info().servers().await?, |builder| builder).await?;
    let things = Things { world };
    let client = &things.world.client;
    things.world.apply(&definition("Thing")).await?;
    things
        .world
        .apply(&machine(json!({"phases": [
            {"name": "Work", "serial": [steps("pause", json!([{"wait": {"signals": ["approved"]}}, {}]))], "onDone": "Done"},
            {"name": "Done", "terminal": true},
        ]})))
        .await?;
    things.world.apply(&thing("one", json!({}))).await?;
    grant(
        client,
        "ann",
        &["commands", "commands/signal", "commands/approve"],
    )
    .await?;
    grant(client, "bob", &["commands"]).await?;
    let (ann, bob) = (
        commands_of(&plane, "ann").await?,
        commands_of(&plane, "bob").await?,
    );

    // Without the policy, any user who may create Commands can claim to be any other user.
    let created = bob
        .create(&PostParams::default(), &command("Signal", "ann")?)
        .await?;
    let requester = until_processed(&bob, &created.name_any()).await?;
    assert_eq!(requester, Some(RequesterStatus::Unverified));

    let manifests =
        std::fs::read_to_string(workspace().join("deploy/kustomize/base/commands.yaml"))?;
    let manifests: Vec<Value> = configurator_yaml::from_multiple(&manifests)?;
    for manifest in &manifests {
        apply(client, manifest).await?;
    }
    // The policy takes a while to reach the server and the host.
    until("a verified requester", || async {
        let created = ann
            .create(&PostParams::default(), &command("Signal", "ann")?)
            .await?;
        let requester = until_processed(&ann, &created.name_any()).await?;
        Ok(requester == Some(RequesterStatus::Verified))
    })
    .await?;
    check_denied(
        &bob,
        command("Signal", "ann")?,
        expect!["'configurator-commands' with binding 'configurator-commands' denied request: spec.requestedBy must be the user who creates the Command: bob"],
    )
    .await;
    check_denied(
        &bob,
        command("Approve", "bob")?,
        expect!["'configurator-commands' with binding 'configurator-commands' denied request: the verb Approve needs permission to create commands.configurator.dev/approve"],
    )
    .await;
    let approval = ann
        .create(&PostParams::default(), &command("Approve", "ann")?)
        .await?;
    until_processed(&ann, &approval.name_any()).await?;
    things.until_phase("Done").await?;
    things.world.stop().await
}

/// Waits until the host has processed a Command, and returns whether it considers the requester verified.
async fn until_processed(commands: &Api<Command>, name: &str) -> Result<Option<RequesterStatus>> {
    let is_processed = || async {
        let status = commands.get(name).await?.status.unwrap_or_default();
        Ok(status
            .phase
            .is_some_and(|phase| phase != CommandPhase::Pending))
    };
    until("the Command is processed", is_processed).await?;
    let status = commands.get(name).await?.status;
    Ok(status.context("no status")?.requester)
}
