//! Detects a running host of 18dd30a by the status that it gives a new Configurator.

use configurator_core::fault::Fault;
use kube::Client;
use serde_json::json;

use super::api::{Collection, MANAGER, POLL_INTERVAL, failure};

/// The name of the temporary Configurator.
pub(super) const NAME: &str = "configurator-migration-probe";
/// The number of reads of its status. They take at least three seconds.
const POLLS: usize = 30;

pub(super) async fn check(client: &Client) -> Result<(), Fault> {
    let configurators = Collection::own(client, "Configurator", "");
    let probe = json!({
        "apiVersion": "configurator.dev/v1alpha1", "kind": "Configurator", "metadata": {"name": NAME},
        "spec": {"suspend": true, "watch": {"version": "v1", "kind": "ConfigMap"}, "module": {"file": NAME}, "phases": [{"name": "none"}]},
    });
    // An interrupted check may have left one that has a status.
    configurators.delete(NAME).await?;
    configurators.apply(MANAGER, &probe).await?;
    let mut result = Ok(());
    for _ in 0..POLLS {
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
