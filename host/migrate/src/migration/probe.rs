//! Detects a running host of 0.0.1 by the status that it gives a new Configurator.

use std::time::Duration;

use configurator_core::fault::Fault;
use kube::Client;
use serde_json::json;

use super::api::{Collection, MANAGER, POLL_INTERVAL, failure};

/// The name of the temporary Configurator.
pub(super) const NAME: &str = "configurator-migration-probe";

pub(super) async fn check(client: &Client, wait: Duration) -> Result<(), Fault> {
    let configurators = Collection::own(client, "Configurator", "");
    let probe = json!({
        "apiVersion": "configurator.dev/v1alpha1", "kind": "Configurator", "metadata": {"name": NAME},
        "spec": {"suspend": true, "watch": {"version": "v1", "kind": "ConfigMap"}, "module": {"file": NAME}, "phases": [{"name": "none"}]},
    });
    // An interrupted check may have left one that has a status.
    configurators.delete(NAME).await?;
    configurators.apply(MANAGER, &probe).await?;
    let mut result = Ok(());
    for _ in 0..wait.as_millis().div_ceil(POLL_INTERVAL.as_millis()) {
        tokio::time::sleep(POLL_INTERVAL).await;
        if configurators
            .get(NAME)
            .await?
            .is_some_and(|probe| probe.get("status").is_some())
        {
            result = Err(failure(
                "a host is running, and writes the status of Configurators; stop all hosts"
                    .to_owned(),
            ));
            break;
        }
    }
    configurators.delete(NAME).await?;
    result
}
