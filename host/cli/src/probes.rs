//! `/metrics`, `/livez` and `/readyz`.

mod process;

use std::future::ready;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::routing::get;
use configurator_host::clock::{Clock as _, SystemClock};
use configurator_host::host::Host;
use configurator_host::metrics::Metrics;
use configurator_host::report::HostReport;
use configurator_host::webhooks::Webhooks;
use futures::FutureExt as _;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

const METRICS_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The state behind the endpoints. They respond before the host exists, because the choice of its stores can wait for the cluster.
#[derive(Default)]
pub struct Probes {
    host: OnceLock<ProbedHost>,
    startup_error: watch::Sender<Option<String>>,
}

struct ProbedHost {
    webhooks: Option<Webhooks>,
    metrics: Arc<Metrics>,
    report: watch::Receiver<HostReport>,
    stalled_loops: Box<dyn Fn() -> Vec<String> + Send + Sync>,
}

/// Serves the endpoints at this address until `stop` is canceled. Returns the bound address, including the actual port.
///
/// # Errors
/// Fails if the port is in use.
pub async fn serve(
    address: SocketAddr,
    probes: Arc<Probes>,
    stop: CancellationToken,
) -> anyhow::Result<SocketAddr> {
    let listener = tokio::net::TcpListener::bind(address)
        .await
        .map_err(|error| {
            anyhow::anyhow!(
                "cannot serve metrics and health at {address}: {error}. Choose another address with --metrics-listen"
            )
        })?;
    let bound = listener.local_addr()?;
    let started_at = SystemClock.now();
    let metrics = move |State(probes): State<Arc<Probes>>| {
        let text = process::encode(started_at) + probes.metrics().as_str();
        ready(([(header::CONTENT_TYPE, METRICS_TYPE)], text))
    };
    let liveness = |State(probes): State<Arc<Probes>>| ready(probes.liveness());
    let readiness = |State(probes): State<Arc<Probes>>| ready(probes.readiness());
    let router: Router = Router::new()
        .route("/metrics", get(metrics))
        .route("/livez", get(liveness))
        .route("/readyz", get(readiness))
        .route(
            "/readyz/webhooks",
            get(|State(probes): State<Arc<Probes>>| ready(probes.webhook_readiness())),
        )
        .with_state(probes);
    tokio::spawn(async move {
        if let Err(error) = axum::serve(listener, router)
            .with_graceful_shutdown(stop.cancelled_owned())
            .await
        {
            tracing::warn!(%error, "metrics and health are no longer served");
        }
    });
    Ok(bound)
}

impl Probes {
    /// Reports on this host from now on.
    pub fn observe(&self, host: &Host) {
        self.host.get_or_init(|| ProbedHost {
            webhooks: host.webhooks(),
            metrics: host.metrics(),
            report: host.report(),
            stalled_loops: Box::new(host.liveness_check()),
        });
    }

    /// Sets the reason why the host has not started, and returns the previous reason.
    pub fn set_startup_error(&self, error: Option<String>) -> Option<String> {
        self.startup_error.send_replace(error)
    }

    fn metrics(&self) -> String {
        self.host
            .get()
            .map_or_else(|| "# EOF\n".to_owned(), |host| host.metrics.encode())
    }

    fn liveness(&self) -> (StatusCode, String) {
        let stalled_loops = self.host.get().map(|host| (host.stalled_loops)());
        match stalled_loops.as_deref() {
            None | Some([]) => (StatusCode::OK, "ok\n".to_owned()),
            Some(names) => (
                StatusCode::SERVICE_UNAVAILABLE,
                format!("no progress in {}; restart the host\n", names.join(", ")),
            ),
        }
    }

    fn webhook_readiness(&self) -> (StatusCode, &'static str) {
        let webhooks = self.host.get().and_then(|host| host.webhooks.as_ref());
        match webhooks.and_then(|webhooks| webhooks.ready().now_or_never()) {
            Some(()) => (StatusCode::OK, "ok\n"),
            None => (
                StatusCode::SERVICE_UNAVAILABLE,
                "not ready: webhooks are off, or wait for their certificate or modules\n",
            ),
        }
    }

    fn readiness(&self) -> (StatusCode, String) {
        let report = self
            .host
            .get()
            .map(|host| host.report.borrow().clone())
            .unwrap_or_default();
        if report.is_ready() {
            return (StatusCode::OK, "ok\n".to_owned());
        }
        let waiting: Vec<&str> = report
            .reconcilers
            .iter()
            .filter(|(_, reconciler)| !reconciler.is_bootstrapped)
            .map(|(name, _)| name.as_str())
            .collect();
        let startup_error = self.startup_error.borrow().clone();
        let awaited = match startup_error.or(report.watch_error) {
            Some(error) => format!("the cluster: {error}"),
            None if waiting.is_empty() => "the first listing".into(),
            None => waiting.join(", "),
        };
        (
            StatusCode::SERVICE_UNAVAILABLE,
            format!("not ready: waiting for {awaited}\n"),
        )
    }
}
