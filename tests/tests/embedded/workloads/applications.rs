//! Real applications start, roll out, roll back and survive a drain, in virtual and in real time.

use anyhow::Result;
use configurator_tests::applications::{KUBE_PROMETHEUS, ONLINE_BOUTIQUE, Time, exercise};

#[tokio::test(start_paused = true)]
async fn online_boutique_runs_in_virtual_time() -> Result<()> {
    exercise(&ONLINE_BOUTIQUE, Time::Virtual).await.map(drop)
}

#[tokio::test(start_paused = true)]
async fn kube_prometheus_runs_in_virtual_time() -> Result<()> {
    exercise(&KUBE_PROMETHEUS, Time::Virtual).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn online_boutique_runs_in_real_time() -> Result<()> {
    exercise(&ONLINE_BOUTIQUE, Time::Real).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn kube_prometheus_runs_in_real_time() -> Result<()> {
    exercise(&KUBE_PROMETHEUS, Time::Real).await.map(drop)
}
