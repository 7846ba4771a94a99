//! The Lease that tells the commands and the console that a host without shards is alive. It does not lock out other hosts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::apply_patch;
use configurator_host::host::Host;
use configurator_host::internal::shards::leases::{GROUP_LABEL, UNSHARDED_LABEL};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::api::PatchParams;
use kube::{Api, Client};
use serde_json::json;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::cluster_store;
use crate::settings::Settings;

const DEFAULT_SECONDS: u64 = 15;

/// A Lease that a task renews.
pub(super) struct Presence {
    writer: Writer,
    renewing: JoinHandle<()>,
}

#[derive(Clone)]
struct Writer {
    annotations: Arc<dyn Fn() -> BTreeMap<String, String> + Send + Sync>,
    client: Client,
    namespace: String,
    seconds: u64,
    uses_cluster_store: bool,
}

impl Presence {
    pub(super) fn start(
        host: &Host,
        client: &Client,
        settings: &Settings,
        uses_cluster_store: bool,
    ) -> Self {
        // The account of a host is in the namespace of its context, unless that is only the default.
        let namespace = match (&settings.sharding.namespace, client.default_namespace()) {
            (None, own) if !uses_cluster_store && own != "default" => own.to_owned(),
            (Some(given), _) if !uses_cluster_store => given.clone(),
            _ => cluster_store::namespace(settings, client),
        };
        let writer = Writer {
            annotations: Arc::new(host.lease_annotations()),
            client: client.clone(),
            namespace,
            seconds: settings
                .sharding
                .lease_seconds
                .unwrap_or(DEFAULT_SECONDS)
                .max(2),
            uses_cluster_store,
        };
        Self {
            renewing: tokio::spawn(writer.clone().renew()),
            writer,
        }
    }

    /// Releases the Lease. It remains as evidence that the host has stopped.
    pub(super) async fn end(self) {
        self.renewing.abort();
        // If the write fails, the Lease expires.
        let _ = timeout(Duration::from_secs(1), self.writer.write(None)).await;
    }
}

impl Writer {
    async fn renew(self) {
        let holder = crate::servers::default_host_name();
        let interval = Duration::from_secs(self.seconds) / 3;
        let mut has_warned = false;
        loop {
            if let Ok(Err(error)) = timeout(interval, self.write(Some(&holder))).await
                && !std::mem::replace(&mut has_warned, true)
            {
                let error = configurator_cluster::objects::describe_error(&error);
                tracing::warn!(
                    error,
                    "cannot renew the Lease of this host, so commands and the console may not notice the host; it needs create and patch for leases in the namespace {}",
                    self.namespace
                );
            }
            tokio::time::sleep(interval).await;
        }
    }

    async fn write(&self, holder: Option<&str>) -> kube::Result<Lease> {
        let name = match self.uses_cluster_store {
            true => "configurator-unsharded",
            false => "configurator-standalone",
        };
        // `configurator store` refuses to work while a host holds a Lease with the group's label.
        let labels = match self.uses_cluster_store && holder.is_some() {
            true => json!({UNSHARDED_LABEL: "", GROUP_LABEL: ""}),
            false => json!({UNSHARDED_LABEL: ""}),
        };
        let annotations = (self.annotations)();
        let lease = apply_patch(json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": name, "labels": labels, "annotations": annotations},
            "spec": {"holderIdentity": holder.unwrap_or_default(), "leaseDurationSeconds": self.seconds, "renewTime": MicroTime(jiff::Timestamp::now())},
        }));
        let params = PatchParams::apply("configurator").force();
        let api = Api::<Lease>::namespaced(self.client.clone(), &self.namespace);
        match api.patch(name, &params, &lease).await {
            // Only a host with the cluster store creates its namespace, or needs a role there.
            Err(kube::Error::Api(status))
                if matches!(status.code, 403 | 404)
                    && self.namespace != self.client.default_namespace()
                    && !self.uses_cluster_store =>
            {
                Api::default_namespaced(self.client.clone())
                    .patch(name, &params, &lease)
                    .await
            }
            written => written,
        }
    }
}
