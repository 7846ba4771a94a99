//! Groups of hosts with scopes that overlap, or that change.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use configurator_host::scope::HostScope;
use configurator_resource::{ClusterConfigurator, Configurator};
use k8s_openapi::api::core::v1::Namespace;
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use kube::core::{Expression, Selector};
use serde_json::{Value, json};

use crate::shards::fleet::Fleet;

/// The groups and their hosts.
const GROUPS: [(&str, [&str; 2]); 2] = [("gold", ["a", "b"]), ("silver", ["c", "d"])];
/// The number of times that the test kills or disconnects the active group.
const ROUNDS: usize = 6;

fn tier_scope(tier: &str) -> HostScope {
    HostScope::default().selector(Expression::Equal("tier".into(), tier.into()).into())
}

async fn start_groups(scope: impl Fn(&str) -> HostScope) -> Result<Fleet> {
    let mut fleet = Fleet::open(2).await?;
    for (group, hosts) in GROUPS {
        for host in hosts {
            fleet.join_group(group, host, scope(group)).await?;
        }
    }
    fleet.until_balanced().await?;
    Ok(fleet)
}

/// Returns the index of the group that has handled objects since `before`. Panics if both groups have handled objects.
fn active_group(fleet: &Fleet, before: &[usize; 2]) -> usize {
    let now = processed_versions(fleet);
    let done = [now[0] - before[0], now[1] - before[1]];
    assert!(
        done[0] == 0 || done[1] == 0,
        "both groups handled objects: {done:?}"
    );
    usize::from(done[0] == 0)
}

/// Returns the number of object versions that each group has processed.
fn processed_versions(fleet: &Fleet) -> [usize; 2] {
    let loads = fleet.journal.loads();
    GROUPS.map(|(_, hosts)| {
        let host_loads = hosts.iter().map(|host| loads.get(*host).copied());
        host_loads.map(Option::unwrap_or_default).sum()
    })
}

fn labels(tier: &str) -> Patch<Value> {
    Patch::Merge(json!({"metadata": {"labels": {"tier": tier}}}))
}

/// Kills or disconnects the hosts of one group in turn, while objects change.
#[tokio::test(start_paused = true)]
async fn two_groups_never_run_a_configurator_at_once() -> Result<()> {
    let mut fleet = start_groups(|_| HostScope::default()).await?;
    fleet.create_objects(20).await?;
    fleet.until_done().await?;
    let mut active = active_group(&fleet, &[0, 0]);
    for round in 0..ROUNDS {
        let before = processed_versions(&fleet);
        fleet.change_all().await?;
        fleet.until_done().await?;
        assert_eq!(active_group(&fleet, &before), active, "round {round}");
        let (group, hosts) = GROUPS[active];
        if round % 2 == 0 {
            for host in hosts {
                fleet.kill(host).await?;
            }
            fleet.change_all().await?;
            fleet.until_done().await?;
            for host in hosts {
                fleet.join_group(group, host, HostScope::default()).await?;
            }
        } else {
            for host in hosts {
                fleet.disconnect(host);
            }
            // Keep changing objects, so that runs are in progress when the leases expire.
            for _ in 0..6 {
                fleet.change_all().await?;
                tokio::time::sleep(Duration::from_secs(3)).await;
            }
            fleet.until_done().await?;
            fleet.change_all().await?;
            for host in hosts {
                fleet.reconnect(host);
            }
        }
        fleet.until_balanced().await?;
        fleet.until_done().await?;
        active = 1 - active;
    }
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn the_last_host_of_a_group_keeps_the_claim() -> Result<()> {
    let mut fleet = start_groups(|_| HostScope::default()).await?;
    fleet.create_objects(20).await?;
    fleet.until_done().await?;
    let active = active_group(&fleet, &[0, 0]);
    let (group, [first, second]) = GROUPS[active];
    fleet.leave(first).await?;
    let before = processed_versions(&fleet);
    fleet.change_all().await?;
    fleet.until_done().await?;
    assert_eq!(active_group(&fleet, &before), active);
    // The next host that joins removes a dead host from the claim.
    fleet.join_group(group, first, HostScope::default()).await?;
    fleet.until_balanced().await?;
    fleet
        .until_claims(&format!("shared: {group}, hosts {first} {second}"))
        .await?;
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_cluster_configurator_moves_with_its_labels() -> Result<()> {
    let mut fleet = start_groups(tier_scope).await?;
    fleet
        .configure(|shared| shared["metadata"]["labels"] = json!({"tier": "gold"}))
        .await?;
    fleet.create_objects(20).await?;
    fleet.until_done().await?;
    assert_eq!(active_group(&fleet, &[0, 0]), 0);
    fleet.until_claims("shared: gold, hosts a b").await?;
    let outside = |fleet: &Fleet| ["a", "c"].map(|host| fleet.out_of_scope(host).len());
    assert_eq!(outside(&fleet), [0, 1]);

    // Runs are in progress when the Configurator moves.
    fleet.change_all().await?;
    tokio::time::sleep(Duration::from_secs(3)).await;
    let configurators: Api<ClusterConfigurator> = Api::all(fleet.client());
    let params = PatchParams::default();
    configurators
        .patch("shared", &params, &labels("silver"))
        .await?;
    fleet.until_claims("shared: silver, hosts c d").await?;
    fleet.until_done().await?;
    let before = processed_versions(&fleet);
    fleet.change_all().await?;
    fleet.until_done().await?;
    assert_eq!(active_group(&fleet, &before), 1);
    assert_eq!(outside(&fleet), [1, 0]);
    fleet
        .until_status(
            "the status lists only the hosts of the new group",
            |status| {
                let hosts: BTreeSet<&str> =
                    status.hosts.iter().map(|host| &host.name[..1]).collect();
                hosts == BTreeSet::from(["c", "d"])
            },
        )
        .await?;

    // No group selects these labels, so no group runs the Configurator.
    configurators
        .patch("shared", &params, &labels("bronze"))
        .await?;
    fleet.until_claims("").await?;
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_configurator_moves_only_with_the_labels_of_its_namespace() -> Result<()> {
    let mut fleet = start_groups(tier_scope).await?;
    let namespaces: Api<Namespace> = Api::all(fleet.client());
    let params = PatchParams::default();
    let label_namespace = |tier: &str| {
        let patch = labels(tier);
        let namespaces = namespaces.clone();
        let params = params.clone();
        async move { namespaces.patch("default", &params, &patch).await }
    };
    label_namespace("gold").await?;
    fleet
        .configure(|shared| {
            shared["kind"] = json!("Configurator");
            shared["metadata"]["namespace"] = json!("default");
            // A team tries to pick other hosts.
            shared["metadata"]["labels"] = json!({"tier": "silver"});
        })
        .await?;
    fleet.create_objects(20).await?;
    fleet.until_done().await?;
    assert_eq!(active_group(&fleet, &[0, 0]), 0);
    fleet
        .until_claims("default/shared: gold, hosts a b")
        .await?;

    label_namespace("silver").await?;
    fleet
        .until_claims("default/shared: silver, hosts c d")
        .await?;
    let before = processed_versions(&fleet);
    fleet.change_all().await?;
    fleet.until_done().await?;
    assert_eq!(active_group(&fleet, &before), 1);

    let configurators: Api<Configurator> = Api::default_namespaced(fleet.client());
    configurators
        .delete("shared", &DeleteParams::default())
        .await?;
    fleet.until_claims("").await?;
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn the_claim_of_a_configurator_deleted_while_no_host_was_running_is_removed() -> Result<()> {
    let mut fleet = Fleet::open(2).await?;
    fleet.join("a").await?;
    fleet.until_claims("shared: configurator, hosts a").await?;
    fleet.kill("a").await?;
    let configurators: Api<ClusterConfigurator> = Api::all(fleet.client());
    let release = Patch::Merge(json!({"metadata": {"finalizers": null}}));
    configurators
        .patch("shared", &PatchParams::default(), &release)
        .await?;
    configurators
        .delete("shared", &DeleteParams::default())
        .await?;
    fleet
        .join_group(
            "configurator",
            "b",
            HostScope::default().selector(Selector::from(Expression::Exists("x".into()))),
        )
        .await?;
    fleet.until_claims("").await?;
    fleet.stop().await
}
