//! Runs the watches of the stores in the cluster. The stores work without them, at the cost of more reads.

use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects;
use configurator_core::request::ObjectRef;
use configurator_sinks::StoreWatch;
use configurator_sinks::kubernetes::metadata;
use futures::StreamExt as _;
use futures::future::join_all;
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::core::PartialObjectMeta;
use parking_lot::Mutex;

use crate::host_context::HostContext;
use crate::telemetry::events::{HostEvent, Subject};
use crate::watching::informers::{Watch, reporting_acceptance, try_map};

/// The interval at which the host checks whether it has gained the permission to watch.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);

pub(crate) async fn run(host: Arc<HostContext>) {
    let watches = [
        host.stores.config_store.cluster_watch(),
        host.stores.secret_store.cluster_watch(),
    ];
    let reported = Mutex::default();
    let running = watches.into_iter().flatten();
    join_all(Vec::from_iter(
        running.map(|watch| keep_watching(&host, watch, &reported)),
    ))
    .await;
}

/// Watches whenever the roles allow it. `reported` has the namespaces whose missing rule the host has named.
async fn keep_watching(host: &HostContext, watch: &StoreWatch, reported: &Mutex<Vec<String>>) {
    let (client, namespace, _) = watch.subject();
    let access = ResourceAttributes {
        verb: Some("watch".to_owned()),
        resource: Some("secrets".to_owned()),
        namespace: Some(namespace.to_owned()),
        ..ResourceAttributes::default()
    };
    loop {
        // Ask first, because a denied watch would list all Secrets for nothing.
        if objects::is_allowed(client, access.clone())
            .await
            .unwrap_or(true)
        {
            watch_until_denied(watch, host.seed).await;
        }
        if !reported.lock().iter().any(|known| known == namespace) {
            reported.lock().push(namespace.to_owned());
            report_denial(host, namespace);
        }
        host.clock.sleep(RETRY_INTERVAL).await;
    }
}

async fn watch_until_denied(watch: &StoreWatch, seed: u64) {
    let feed = Arc::new(watch.feed().await);
    let (client, namespace, selector) = watch.subject();
    let (namespace, accepted) = (namespace.to_owned(), feed.clone());
    let open = move |client| {
        let api: Api<PartialObjectMeta<Secret>> = Api::namespaced(client, &namespace);
        Watch::new(api).labels(&selector).events(seed)
    };
    let mut events = reporting_acceptance(metadata::client(client.clone()), open, move || {
        accepted.open()
    });
    while let Some(event) = events.next().await {
        match event.and_then(|event| try_map(event, |secret| Ok(secret.metadata))) {
            Ok(event) => feed.apply(event),
            Err(error) => {
                feed.close();
                tracing::debug!(%error, "the watch of the cluster store failed; the host polls until it resumes");
                if error.is_denial() {
                    return;
                }
            }
        }
    }
}

fn report_denial(host: &HostContext, namespace: &str) {
    let message = format!(
        "the host may not watch secrets in the namespace {namespace}, so it polls the cluster store; grant the output of `configurator rbac --cluster-store --separate --namespace {namespace}`"
    );
    tracing::warn!("{message}");
    let subject = Subject {
        api_version: "v1".to_owned(),
        kind: "Namespace".to_owned(),
        key: ObjectRef::cluster_scoped(namespace),
        uid: String::new(),
    };
    host.outputs
        .publisher
        .publish(HostEvent::warning(subject, "StoreNotWatched", message));
}
