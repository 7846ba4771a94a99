//! The tests restore the control plane from a backup, so the content and versions of its Leases roll back.

use anyhow::Result;

use crate::shards::fleet::Fleet;

#[tokio::test(start_paused = true)]
async fn hosts_continue_when_the_control_plane_is_restored() -> Result<()> {
    let mut fleet = Fleet::open(4).await?;
    fleet.join("a").await?;
    fleet.until_balanced().await?;
    fleet.create_objects(10).await?;
    fleet.until_done().await?;
    // The first host holds all shards.
    let backup = fleet.backup()?;
    fleet.join("b").await?;
    fleet.until_balanced().await?;
    for _ in 0..5 {
        fleet.change_all().await?;
        fleet.until_done().await?;
    }
    fleet.restore(backup).await?;
    fleet.change_all().await?;
    fleet
        .until("a Lease rollback is detected", || fleet.rollbacks() > 0)
        .await?;
    fleet.until_done().await?;
    fleet.until_balanced().await?;
    fleet.change_all().await?;
    fleet.until_done().await?;
    fleet.stop().await
}

#[tokio::test(start_paused = true)]
async fn hosts_that_start_after_the_control_plane_was_restored_take_over() -> Result<()> {
    let mut fleet = Fleet::open(2).await?;
    fleet.join("a").await?;
    fleet.until_balanced().await?;
    let backup = fleet.backup()?;
    fleet.leave("a").await?;
    for name in ["b", "c", "d"] {
        fleet.join(name).await?;
        fleet.until_balanced().await?;
        fleet.create_objects(4).await?;
        fleet.until_done().await?;
        fleet.kill(name).await?;
    }
    fleet.restore(backup).await?;
    fleet.join("e").await?;
    fleet.until_balanced().await?;
    fleet.create_objects(4).await?;
    fleet.until_done().await?;
    assert!(fleet.rollbacks() > 0);
    fleet.stop().await
}
