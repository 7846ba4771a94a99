//! `/metrics`, `/livez` and `/readyz`.

mod api_server;
mod process;

use std::future::ready;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::routing::get;
use configurator_host::host::Host;
use configurator_host::metrics::Metrics;
use configurator_host::report::HostReport;
use configurator_host::webhooks::Webhooks;
use configurator_tasks::clock::{Clock as _, SystemClock};
use futures::FutureExt as _;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use self::api_server::ApiCheck;

const METRICS_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The state behind the endpoints. They respond before the host exists, because the choice of its stores can wait for the cluster.
#[derive(Default)]
pub struct Probes {
    host: OnceLock<ProbedHost>,
    api_server: ApiCheck,
    startup_error: watch::Sender<Option<String>>,
}

struct ProbedHost {
    webhooks: Option<Webhooks>,
    metrics: Arc<Metrics>,
    report: watch::Receiver<HostReport>,
    first_readiness: Box<dyn Fn() -> Option<String> + Send + Sync>,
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
    let readiness =
        |State(probes): State<Arc<Probes>>| ready(probes.readiness(ProbedHost::pending_runs));
    let router: Router = Router::new()
        .route("/metrics", get(metrics))
        .route("/livez", get(liveness))
        .route("/readyz", get(readiness))
        .route(
            "/readyz/webhooks",
            get(|State(probes): State<Arc<Probes>>| {
                ready(probes.readiness(ProbedHost::pending_webhooks))
            }),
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
            first_readiness: Box::new(host.first_readiness_check()),
            stalled_loops: Box::new(host.liveness_check()),
        });
    }

    /// Reports on the API server until `stop` is canceled.
    pub(crate) fn check_api_server(
        self: &Arc<Self>,
        client: kube::Client,
        stop: CancellationToken,
    ) {
        let probes = self.clone();
        tokio::spawn(async move {
            stop.run_until_cancelled(probes.api_server.run(client))
                .await
        });
    }

    /// Sets the reason why the host has not started, and returns the previous reason.
    pub fn set_startup_error(&self, error: Option<String>) -> Option<String> {
        self.startup_error.send_replace(error)
    }

    fn metrics(&self) -> String {
        let name = "configurator_start_blocked";
        let is_blocked = self
            .host
            .get()
            .is_none_or(|host| !host.report.borrow().is_listed);
        let (is_blocked, api_server) = (u8::from(is_blocked), self.api_server.encode());
        let host = self
            .host
            .get()
            .map_or_else(|| "# EOF\n".to_owned(), |host| host.metrics.encode());
        format!(
            "# HELP {name} 1 until the host has listed the Configurators.\n# TYPE {name} gauge\n{name} {is_blocked}\n{api_server}{host}"
        )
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

    /// Responds to a readiness probe. `pending` returns what that probe waits for, besides the checks that both share.
    fn readiness(&self, pending: fn(&ProbedHost) -> Option<String>) -> (StatusCode, String) {
        let host = self.host.get();
        let awaited = match host {
            Some(host) if host.report.borrow().is_listed => {
                pending(host).or_else(&host.first_readiness)
            }
            _ => Some("the first listing".to_owned()),
        };
        let Some(awaited) = awaited else {
            return (StatusCode::OK, "ok\n".to_owned());
        };
        let startup_error = self.startup_error.borrow().clone();
        let error = startup_error.or_else(|| host?.report.borrow().watch_error.clone());
        let awaited = error.map_or(awaited, |error| format!("the cluster: {error}"));
        (
            StatusCode::SERVICE_UNAVAILABLE,
            format!("not ready: waiting for {awaited}\n"),
        )
    }
}

impl ProbedHost {
    fn pending_runs(&self) -> Option<String> {
        let report = self.report.borrow();
        let waiting = report
            .reconcilers
            .iter()
            .filter(|(_, reconciler)| !reconciler.is_bootstrapped);
        let names = Vec::from_iter(waiting.map(|(name, _)| name.as_str()));
        (!names.is_empty()).then(|| names.join(", "))
    }

    fn pending_webhooks(&self) -> Option<String> {
        let Some(webhooks) = &self.webhooks else {
            return Some("webhooks, which are off".to_owned());
        };
        let is_pending = webhooks.ready().now_or_never().is_none();
        is_pending.then(|| "the certificate or the modules of the webhooks".to_owned())
    }
}
