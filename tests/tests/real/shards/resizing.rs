//! A rolling update changes the number of shards.

use std::time::Duration;

use anyhow::Result;

use crate::shards::fleet::Fleet;

#[tokio::test(start_paused = true)]
async fn hosts_with_another_number_of_shards_wait_for_their_predecessors() -> Result<()> {
    for (before, after, crashes) in [(4, 2, false), (2, 5, false), (4, 1, true)] {
        let mut fleet = Fleet::open(before).await?;
        fleet.join("a").await?;
        fleet.join("b").await?;
        fleet.until_balanced().await?;
        fleet.shards = after;
        fleet.join("new").await?;
        tokio::time::sleep(Duration::from_secs(30)).await;
        fleet.create_objects(12).await?;
        fleet.until_done().await?;
        fleet.leave("a").await?;
        fleet.change_all().await?;
        fleet.until_done().await?;
        assert_eq!(fleet.journal.loads().get("new"), None);
        match crashes {
            true => fleet.kill("b").await?,
            false => fleet.leave("b").await?,
        }
        fleet.change_all().await?;
        fleet.until_done().await?;
        fleet.stop().await?;
    }
    Ok(())
}
