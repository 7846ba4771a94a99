//! A restored namespace gets its keys and secrets back, and a new one with its name does not.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_core::document::Document;
use configurator_core::layers::Write;
use configurator_core::request::ObjectRef;
use configurator_host::internal::restore::{self, Options, Report};
use configurator_host::internal::store_restore::{Decisions, OnConflict};
use configurator_resource::get;
use configurator_sinks::secretstore::{STATE_KEY, Secret};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::{Servers, StoreLocation, World, apply, until};
use k8s_openapi::api::core::v1::{self as core, Namespace};
use k8s_openapi::api::events::v1::Event;
use kube::api::{Api, DeleteParams, ListParams, ObjectMeta, PostParams};
use kube::client::Body;
use serde_json::json;

use super::create_team;
use super::partitions::{cross_partition_configurator, object, storing_configurator, uid_of};
use super::scopes::with_teams;

async fn cluster_store() -> Result<Servers> {
    let servers = StoreLocation::default().open().await?;
    // A host installs the definitions that the command lists.
    World::start_on(servers.clone(), |builder| builder)
        .await?
        .stop()
        .await?;
    Ok(servers.with_cluster_store("kube-system"))
}

fn restored(metadata: ObjectMeta) -> ObjectMeta {
    ObjectMeta {
        name: metadata.name,
        labels: metadata.labels,
        annotations: metadata.annotations,
        ..ObjectMeta::default()
    }
}

fn namespaces(servers: &Servers) -> Api<Namespace> {
    Api::all(servers.cluster.client.clone())
}

async fn restore_namespace(to: &Servers, backup: Namespace) -> Result<()> {
    let namespace = Namespace {
        metadata: restored(backup.metadata),
        ..Namespace::default()
    };
    namespaces(to)
        .create(&PostParams::default(), &namespace)
        .await?;
    Ok(())
}

/// Restores the selected Secrets of the store, and skips those that exist.
async fn restore_store(from: &Servers, to: &Servers, selector: &str) -> Result<()> {
    let [from, to] = [from, to].map(|servers| {
        Api::<core::Secret>::namespaced(servers.cluster.client.clone(), "kube-system")
    });
    for mut secret in from.list(&ListParams::default().labels(selector)).await? {
        secret.metadata = restored(secret.metadata);
        match to.create(&PostParams::default(), &secret).await {
            Err(kube::Error::Api(status)) if status.code == 409 => {}
            created => drop(created?),
        }
    }
    Ok(())
}

async fn run(
    servers: &Servers,
    is_dry_run: bool,
    decide: impl FnOnce(&mut Decisions),
) -> Result<Report> {
    let mut options = Options::default();
    options.is_dry_run = is_dry_run;
    decide(&mut options.stores);
    let (config, secrets) = (servers.config.clone(), servers.secrets.clone());
    Ok(restore::carry_over(&servers.cluster.client, config, secrets, &options).await?)
}

async fn plan(servers: &Servers, decide: impl FnOnce(&mut Decisions)) -> Result<Report> {
    run(servers, true, decide).await
}

async fn carry_over(servers: &Servers, decide: impl Fn(&mut Decisions)) -> Result<()> {
    assert_eq!(run(servers, false, &decide).await?.obstacles, [""; 0]);
    let again = plan(servers, &decide).await?;
    assert_eq!([again.stores, again.obstacles].concat(), [""; 0]);
    Ok(())
}

async fn until_warned(world: &World, reason: &str, state: &str) -> Result<()> {
    let events: Api<Event> = Api::namespaced(world.client.clone(), "default");
    until(reason, || async {
        let events = events.list(&ListParams::default()).await?;
        let is_published = events
            .iter()
            .any(|event| event.reason.as_deref() == Some(reason));
        Ok(is_published && world.metric_sum("configurator_partitions", state) == 1)
    })
    .await
}

async fn until_status(world: &World, namespace: &str, text: &str) -> Result<()> {
    let key = ObjectRef {
        namespace: namespace.into(),
        name: "writer".into(),
    };
    until(text, || async {
        let found = get(&world.client, &key).await?.context("no Configurator")?;
        Ok(json!(found.status).to_string().contains(text))
    })
    .await
}

async fn start_tenant(world: &World) -> Result<()> {
    create_team(world, "team-a", json!({"tenant": "yes"})).await?;
    world.apply(&object("team-a")).await?;
    world.apply(&storing_configurator(Some("team-a"))).await
}

async fn password(world: &World) -> Result<Option<Secret>> {
    let uid = uid_of(world, "team-a").await?;
    Ok(world
        .secrets
        .get(&format!("namespaces/team-a/{uid}/shared"))
        .await?)
}

async fn first_password(world: &World) -> Result<Option<Secret>> {
    start_tenant(world).await?;
    until("the password", || async {
        Ok(password(world).await?.is_some())
    })
    .await?;
    password(world).await
}

/// Deletes the namespace of the tenant, and returns its backup.
async fn delete_tenant(servers: &Servers) -> Result<Namespace> {
    let api = namespaces(servers);
    let backup = api.get("team-a").await?;
    api.delete("team-a", &DeleteParams::default()).await?;
    until("the deletion", || async {
        Ok(api.get_opt("team-a").await?.is_none())
    })
    .await?;
    Ok(backup)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_namespace_that_arrives_before_the_store_waits_for_its_secrets() -> Result<()> {
    let (old, new) = (cluster_store().await?, cluster_store().await?);
    let world = with_teams(old.clone()).await?;
    let expected = first_password(&world).await?;
    world.stop().await?;

    restore_namespace(&new, namespaces(&old).get("team-a").await?).await?;
    let world = with_teams(new.clone()).await?;
    start_tenant(&world).await?;
    let request = json!([{"name": "secret", "partition": "team-a", "secret": "shared"}]);
    world.apply(&cross_partition_configurator(request)).await?;
    until_status(&world, "team-a", "PartitionHeld").await?;
    until_status(&world, "", "may have been restored").await?;
    until_warned(&world, "PartitionHeld", "held").await?;
    assert!(plan(&new, |_| {}).await?.obstacles[0].contains("may not be restored yet"));

    // A neighbor uses both stores meanwhile.
    world.apply(&storing_configurator(Some("team-b"))).await?;
    world.apply(&object("team-b")).await?;
    let neighbors = format!(
        "namespaces/team-b/{}/shared",
        uid_of(&world, "team-b").await?
    );
    until("the neighbor's secret", || world.has_secret(&neighbors)).await?;
    assert_eq!(world.keys().await?.len(), 1);
    assert_eq!(
        world
            .metric("configurator_sink_parked")
            .matches("} 1")
            .count(),
        0
    );

    restore_store(&old, &new, "").await?;
    // The partition, and the tenant's last good revision
    assert_eq!(plan(&new, |_| {}).await?.stores.len(), 2);
    assert_eq!(password(&world).await?, None);
    carry_over(&new, |_| {}).await?;
    until("the tenant runs", || async {
        Ok(world.keys().await?.len() == 2)
    })
    .await?;
    assert_eq!(password(&world).await?, expected);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_namespace_can_be_restored() -> Result<()> {
    check_deletion_and_restore(StoreLocation::default().open().await?).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_namespace_can_be_restored_on_real_stores() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions {
        audit: false,
        ..ControlPlaneOptions::default()
    })
    .await?;
    let servers = plane.info().servers().await?;
    World::start_on(servers.clone(), |builder| builder)
        .await?
        .stop()
        .await?;
    put(&servers, "owner", "another").await?;
    let refusal = plan(&servers, |_| {}).await.err().context("no refusal")?;
    assert!(refusal.to_string().contains("--take-over-store"));
    carry_over(&servers, |decisions| decisions.takes_over_store = true).await?;
    check_deletion_and_restore(servers).await
}

async fn check_deletion_and_restore(servers: Servers) -> Result<()> {
    let world = with_teams(servers.clone()).await?;
    first_password(&world).await?;
    let name = format!(
        "namespaces/team-a/{}/shared",
        uid_of(&world, "team-a").await?
    );
    let (rotated, _) = servers
        .secrets
        .update(&name, 1, Document::of(&"rotated")?)
        .await?;
    let backup = delete_tenant(&servers).await?;
    until_warned(&world, "PartitionExpiring", "expiring").await?;
    restore_namespace(&servers, backup).await?;
    until_warned(&world, "PartitionHeld", "held").await?;
    carry_over(&servers, |_| {}).await?;
    assert_eq!(password(&world).await?, Some(rotated));
    assert_eq!(world.keys().await?.len(), 2);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copied_annotation_gives_a_tenant_nothing() -> Result<()> {
    let servers = cluster_store().await?;
    let world = with_teams(servers.clone()).await?;
    let earlier = first_password(&world).await?;
    let mut backup = delete_tenant(&servers).await?;
    let own = first_password(&world).await?;
    assert_ne!(own, earlier);
    world
        .apply(&json!(Namespace {
            metadata: restored(backup.metadata.clone()),
            ..Namespace::default()
        }))
        .await?;
    backup.metadata.name = Some("other".to_owned());
    restore_namespace(&servers, backup).await?;
    let planned = plan(&servers, |decisions| decisions.matches_namespaces = true).await?;
    assert_eq!((planned.stores.len(), planned.obstacles.len()), (0, 1));
    carry_over(&servers, |decisions| {
        decisions.new_namespaces = ["other".to_owned()].into()
    })
    .await?;
    assert_eq!(password(&world).await?, own);
    assert!(
        servers
            .secrets
            .folders("namespaces/other/")
            .await?
            .is_empty()
    );
    world.stop().await
}

async fn put(servers: &Servers, key: &str, value: &str) -> Result<()> {
    Ok(servers
        .config
        .write(vec![Write::Put(key.into(), value.into())], &[])
        .await?)
}

/// Returns stores with the partition `shop/old` of another cluster.
async fn with_foreign_partition() -> Result<Servers> {
    let servers = cluster_store().await?;
    put(&servers, "partitions/shop/old/home", "another").await?;
    servers
        .secrets
        .create("namespaces/shop/old/password", Document::of(&"old")?)
        .await?;
    Ok(servers)
}

/// Creates the namespace `shop` without a mark, and returns the prefix of its partition.
async fn create_shop(servers: &Servers) -> Result<String> {
    apply(
        &servers.cluster.client,
        &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}),
    )
    .await?;
    let uid = namespaces(servers).get("shop").await?.metadata.uid;
    Ok(format!("namespaces/shop/{}", uid.context("no uid")?))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_that_arrives_first_loses_no_partition() -> Result<()> {
    let servers = with_foreign_partition().await?;
    // The grace period of this partition began long ago, in the other cluster.
    put(&servers, "namespaces/gone/uid/basic/a", "1").await?;
    put(&servers, "orphans/gone/uid", "2001-01-01T00:00:00Z").await?;
    put(&servers, "partitions/gone/uid/warned-in", "another").await?;
    for (grace, keys) in [(Duration::from_hours(1), 1), (Duration::ZERO, 0)] {
        let world =
            World::start_on(servers.clone(), |builder| builder.partition_grace(grace)).await?;
        until_warned(&world, "PartitionUnclaimed", "unclaimed").await?;
        until_warned(&world, "PartitionExpiring", "expiring").await?;
        assert_eq!(world.keys().await?.len(), keys);
        assert!(world.has_secret("namespaces/shop/old/password").await?);
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_namespace_in_use_needs_decisions_and_gets_late_entries() -> Result<()> {
    for (choice, expected) in [(OnConflict::Keep, "new"), (OnConflict::Overwrite, "old")] {
        let servers = with_foreign_partition().await?;
        let partition = create_shop(&servers).await?;
        let name = format!("{partition}/password");
        servers.secrets.create(&name, Document::of(&"new")?).await?;
        assert!(plan(&servers, |_| {}).await?.obstacles[0].contains("--partition shop/old"));
        let matched = plan(&servers, |decisions| decisions.matches_namespaces = true).await?;
        assert!(matched.obstacles[0].contains("other values for the secret \"password\""));
        let decide = |decisions: &mut Decisions| {
            decisions.partitions.insert("shop".into(), "old".into());
            decisions.on_conflict = choice;
        };
        carry_over(&servers, decide).await?;
        put(&servers, "namespaces/shop/old/basic/late", "1").await?;
        carry_over(&servers, |decisions| decisions.on_conflict = choice).await?;
        assert!(
            servers
                .config
                .get(&format!("{partition}/basic/late"))
                .await?
                .is_some()
        );
        assert_eq!(
            servers.secrets.get(&name).await?.unwrap().value,
            Document::of(&expected)?
        );
    }
    Ok(())
}

#[tokio::test]
async fn an_interrupted_copy_is_completed_or_discarded() -> Result<()> {
    for (new_namespaces, secrets) in [(vec![], 2), (vec!["shop".to_owned()], 0)] {
        let servers = with_foreign_partition().await?;
        let partition = create_shop(&servers).await?;
        put(
            &servers,
            &(partition.replace("namespaces", "partitions") + "/source"),
            "old",
        )
        .await?;
        for prefix in ["namespaces/shop/old", &partition] {
            servers
                .secrets
                .create(&format!("{prefix}/first"), Document::of(&1)?)
                .await?;
        }
        carry_over(&servers, |decisions| {
            decisions.new_namespaces.extend(new_namespaces.clone())
        })
        .await?;
        carry_over(&servers, |_| {}).await?;
        let names = servers.secrets.list().await?;
        assert_eq!(
            names
                .iter()
                .filter(|name| name.starts_with(&partition))
                .count(),
            secrets
        );
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_runs_if_its_namespace_cannot_be_marked() -> Result<()> {
    for code in [403_u16, 500] {
        let mut servers = cluster_store().await?;
        let direct = servers.cluster.client.clone();
        let refusing = tower::service_fn(move |request: http::Request<Body>| {
            let direct = direct.clone();
            async move {
                if !request
                    .uri()
                    .to_string()
                    .contains("fieldManager=configurator-partitions")
                {
                    return direct.send(request).await;
                }
                let body = json!({"kind": "Status", "status": "Failure", "code": code}).to_string();
                Ok(http::Response::builder()
                    .status(code)
                    .body(Body::from(body.into_bytes()))
                    .unwrap())
            }
        });
        servers.cluster.client = kube::Client::new(refusing, "default");
        let world = with_teams(servers).await?;
        first_password(&world).await?;
        match code {
            403 => until_warned(&world, "NamespaceUnmarked", "unmarked").await?,
            _ => assert_eq!(world.metric_sum("configurator_partitions", "unmarked"), 0),
        }
        world.stop().await?;
    }
    Ok(())
}

/// Stores a state key, as a host or an import does.
async fn set_key(servers: &Servers, letter: &str) -> Result<Document> {
    let value = Document::of(&(letter.repeat(42) + "A"))?;
    servers
        .secrets
        .restore(
            STATE_KEY,
            Secret {
                version: 1,
                value: value.clone(),
            },
        )
        .await?;
    Ok(value)
}

#[tokio::test]
async fn the_state_key_survives_a_restore_that_skips_it() -> Result<()> {
    for keeps in [false, true] {
        let (old, new) = (cluster_store().await?, cluster_store().await?);
        let keys = [set_key(&old, "a").await?, set_key(&new, "b").await?];
        old.secrets.copy_state_key().await?;
        restore_store(&old, &new, "").await?;
        new.secrets.copy_state_key().await?;
        let expected = &keys[usize::from(keeps)];
        carry_over(&new, |decisions| decisions.keeps_state_key = keeps).await?;
        assert_eq!(&new.secrets.get(STATE_KEY).await?.unwrap().value, expected);
        // The copy also replaces a key that no host has any more.
        new.secrets.delete(STATE_KEY).await?;
        carry_over(&new, |_| {}).await?;
        assert_eq!(&new.secrets.get(STATE_KEY).await?.unwrap().value, expected);
        // A key that was replaced on purpose does not return.
        set_key(&old, "c").await?;
        assert_eq!(plan(&old, |_| {}).await?.stores, [""; 0]);
    }
    Ok(())
}

#[tokio::test]
async fn a_chunk_waits_for_its_head() -> Result<()> {
    let (old, new) = (cluster_store().await?, cluster_store().await?);
    let large = "x".repeat(800_000);
    put(&old, "trees/large", &large).await?;
    restore_store(&old, &new, "configurator.dev/store=chunk").await?;
    // The first write of a process collects chunks.
    put(&new, "trees/small", "1").await?;
    restore_store(&old, &new, "configurator.dev/store=record").await?;
    assert!(new.config.get("trees/large").await? == Some(large));
    Ok(())
}
