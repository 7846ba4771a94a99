//! `/metrics`, `/livez` and `/readyz`.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::Router;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use configurator_host::metrics::Metrics;
use configurator_host::report::HostReport;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Serves the endpoints at this address until `stop` is canceled. `startup_error` holds the reason why the host has not started.
/// Returns the bound address, including the actual port.
///
/// # Errors
/// Fails if the port is in use.
pub async fn serve(
    address: SocketAddr,
    metrics: Arc<Metrics>,
    (report, startup_error): (watch::Receiver<HostReport>, watch::Receiver<Option<String>>),
    stalled_loops: impl Fn() -> Vec<String> + Clone + Send + Sync + 'static,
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
    let ready = move || {
        let report = report.borrow().clone();
        let startup_error = startup_error.borrow().clone();
        async move {
            let waiting: Vec<&str> = report
                .reconcilers
                .iter()
                .filter(|(_, reconciler)| !reconciler.is_bootstrapped)
                .map(|(name, _)| name.as_str())
                .collect();
            if report.is_ready() {
                (StatusCode::OK, "ok\n".to_owned()).into_response()
            } else {
                let text = format!(
                    "not ready: waiting for {}\n",
                    match startup_error.or(report.watch_error) {
                        Some(error) => format!("the cluster: {error}"),
                        None if waiting.is_empty() => "the first listing".into(),
                        None => waiting.join(", "),
                    }
                );
                (StatusCode::SERVICE_UNAVAILABLE, text).into_response()
            }
        }
    };
    let text = move || {
        let text = metrics.encode();
        async move {
            (
                [(
                    header::CONTENT_TYPE,
                    "application/openmetrics-text; version=1.0.0; charset=utf-8",
                )],
                text,
            )
        }
    };
    let router = Router::new()
        .route("/metrics", get(text))
        .route(
            "/livez",
            get(move || std::future::ready(liveness(&stalled_loops()))),
        )
        .route("/readyz", get(ready));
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

fn liveness(stalled_loops: &[String]) -> (StatusCode, String) {
    match stalled_loops {
        [] => (StatusCode::OK, "ok\n".to_owned()),
        names => (
            StatusCode::SERVICE_UNAVAILABLE,
            format!("no progress in {}; restart the host\n", names.join(", ")),
        ),
    }
}
