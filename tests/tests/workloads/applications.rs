//! Real applications come up, roll out, roll back and survive a drain, in virtual time.

use anyhow::Result;
use configurator_tests::applications::{KUBE_PROMETHEUS, ONLINE_BOUTIQUE, exercise};

#[tokio::test(start_paused = true)]
async fn online_boutique() -> Result<()> {
    exercise(&ONLINE_BOUTIQUE).await.map(drop)
}

#[tokio::test(start_paused = true)]
async fn kube_prometheus() -> Result<()> {
    exercise(&KUBE_PROMETHEUS).await.map(drop)
}
