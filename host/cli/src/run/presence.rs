//! The Lease that tells `configurator store` that a host without shards uses the cluster store. It does not lock out other hosts.

use std::time::Duration;

use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::api::{DeleteParams, Patch, PatchParams};
use kube::{Api, Client};
use serde_json::json;
use tokio::task::JoinHandle;
use tokio::time::timeout;

const NAME: &str = "configurator-unsharded";
const DURATION_SECONDS: u64 = 15;
const INTERVAL: Duration = Duration::from_secs(DURATION_SECONDS / 3);

/// A Lease that a task renews.
pub(super) struct Presence {
    api: Api<Lease>,
    renewing: JoinHandle<()>,
}

impl Presence {
    pub(super) fn start(client: &Client, namespace: &str) -> Self {
        let api = Api::<Lease>::namespaced(client.clone(), namespace);
        Self {
            renewing: tokio::spawn(renew(api.clone())),
            api,
        }
    }

    pub(super) async fn end(self) {
        self.renewing.abort();
        // If the deletion fails, the Lease expires.
        let _ = timeout(
            Duration::from_secs(1),
            self.api.delete(NAME, &DeleteParams::default()),
        )
        .await;
    }
}

async fn renew(api: Api<Lease>) {
    let (params, holder) = (
        PatchParams::apply("configurator").force(),
        crate::servers::default_host_name(),
    );
    let mut has_warned = false;
    loop {
        let lease = Patch::Apply(json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": NAME, "labels": {"configurator.dev/ring": ""}},
            "spec": {"holderIdentity": holder, "leaseDurationSeconds": DURATION_SECONDS, "renewTime": MicroTime(jiff::Timestamp::now())},
        }));
        if let Ok(Err(error)) = timeout(INTERVAL, api.patch(NAME, &params, &lease)).await
            && !std::mem::replace(&mut has_warned, true)
        {
            let error = configurator_host::objects::describe_error(&error);
            tracing::warn!(
                error,
                "cannot renew the Lease {NAME}, so `configurator store` may not notice this host"
            );
        }
        tokio::time::sleep(INTERVAL).await;
    }
}
