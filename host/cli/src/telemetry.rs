//! Logs and traces.

mod environment;
mod repeats;

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use opentelemetry::trace::TracerProvider as _;
use opentelemetry_otlp::WithExportConfig as _;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{SdkTracerProvider, SpanData, SpanExporter, Tracer};
use tracing::Level;
use tracing_subscriber::field::{RecordFields, VisitOutput as _};
use tracing_subscriber::filter::{FilterExt as _, Targets};
use tracing_subscriber::fmt::FormatFields;
use tracing_subscriber::fmt::format::{DefaultVisitor, Writer, debug_fn};
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{EnvFilter, Layer as _};

use self::environment::Endpoint;
use self::repeats::Repeats;
pub(crate) use self::repeats::omitted_lines;
use crate::escape::Escaped;
use crate::load_spinner;
use crate::output::Stream;
use crate::settings::{LogFormat, Settings};
use crate::stack_trace::{StackTrace, TakeStack};

/// The target prefix of the exported spans, which cover runs, their calls and their requests.
const TRACED: &str = "configurator";

/// A handle to the active logging and tracing.
pub struct Telemetry {
    tracers: Option<SdkTracerProvider>,
}

impl Telemetry {
    /// Flushes pending traces and shuts down the exporter. Do not call this method on an async runtime thread.
    pub fn end(self) {
        if let Some(tracers) = self.tracers
            && let Err(error) = tracers.shutdown()
        {
            errln!("cannot send the last traces: {error}");
        }
    }
}

/// Fails for the same settings as [`start`], but starts nothing.
pub fn check(settings: &Settings) -> anyhow::Result<()> {
    log_filter(settings)?;
    Endpoint::find(settings.otlp_endpoint.as_deref(), environment::variable)?;
    Ok(())
}

fn log_filter(settings: &Settings) -> anyhow::Result<EnvFilter> {
    let filter = settings.log_filter();
    let parsed = EnvFilter::try_new(filter).with_context(|| {
        format!("{filter:?} is not a valid log filter; try info,configurator=debug")
    })?;
    // The WebSocket library logs its frames, which hold the input and the output of commands.
    Ok(parsed.add_directive("tungstenite=off".parse()?))
}

/// Starts logging and tracing according to the settings. Do not call this function on an async runtime thread.
///
/// # Errors
/// Fails if the log filter or the collector address is invalid.
pub fn start(settings: &Settings) -> anyhow::Result<Telemetry> {
    let filter = log_filter(settings)?;
    let lines = match settings.log_format {
        LogFormat::Json => tracing_subscriber::fmt::layer()
            .with_writer(|| Stream::Stdout)
            .json()
            .flatten_event(true)
            // Each log line already includes the fields of its run.
            .with_current_span(false)
            .with_span_list(false)
            // No line shows the fields of spans, so formatting them would be wasted.
            .fmt_fields(debug_fn(|_, _, _| Ok(())))
            .boxed(),
        LogFormat::Text => tracing_subscriber::fmt::layer()
            .with_writer(|| load_spinner::Stderr)
            .with_ansi(Stream::Stderr.has_colors())
            .fmt_fields(OneLine)
            .compact()
            .boxed(),
    };
    let endpoint = Endpoint::find(settings.otlp_endpoint.as_deref(), environment::variable)?;
    let tracers = endpoint.as_ref().map(exporter).transpose()?;
    let traces = tracers.as_ref().map(|tracers| {
        let tracer: Tracer = tracers.tracer("configurator");
        tracing_opentelemetry::layer()
            .with_tracer(tracer)
            .with_filter(Targets::new().with_target(TRACED, Level::INFO))
    });
    tracing_subscriber::registry()
        .with(lines.with_filter(filter.and(Repeats::default())))
        .with(traces)
        .init();
    Ok(Telemetry { tracers })
}

/// A formatter that keeps messages and fields on one line, so that text from handlers and servers cannot forge log lines. A
/// [`StackTrace`] follows on further lines.
struct OneLine;

impl<'a> FormatFields<'a> for OneLine {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'a>, fields: R) -> fmt::Result {
        let (mut text, mut stack) = (String::new(), String::new());
        let mut others = DefaultVisitor::new(Writer::new(&mut text), true);
        fields.record(&mut TakeStack {
            stack: &mut stack,
            others: &mut others,
        });
        others.finish()?;
        write!(writer, "{}{}", Escaped(text), StackTrace(&stack))
    }
}

/// Creates an exporter that sends spans in batches from its own thread, using OTLP over HTTP. The exporter drops spans that it cannot send.
fn exporter(endpoint: &Endpoint) -> anyhow::Result<SdkTracerProvider> {
    configurator_network::ensure_crypto_provider();
    let exporter = opentelemetry_otlp::SpanExporter::builder()
        .with_http()
        .with_endpoint(&endpoint.url)
        .build()
        .context("cannot start the export of traces")?;
    let exporter = Collector {
        exporter,
        endpoint: endpoint.shown.clone(),
        is_unavailable: AtomicBool::new(false),
    };
    let resource = Resource::builder()
        .with_service_name(environment::service_name())
        .build();
    Ok(SdkTracerProvider::builder()
        .with_batch_exporter(exporter)
        .with_resource(resource)
        .build())
}

/// A span exporter that logs once when the collector becomes unavailable and once when it recovers.
#[derive(Debug)]
struct Collector {
    exporter: opentelemetry_otlp::SpanExporter,
    endpoint: String,
    is_unavailable: AtomicBool,
}

impl SpanExporter for Collector {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let sent = self.exporter.export(batch).await;
        let was_unavailable = self.is_unavailable.swap(sent.is_err(), Ordering::Relaxed);
        match &sent {
            Err(error) if !was_unavailable => {
                tracing::warn!(%error, "traces cannot be sent to {}; they are dropped", self.endpoint);
            }
            Ok(()) if was_unavailable => {
                tracing::warn!("sending traces to {} again", self.endpoint)
            }
            _ => {}
        }
        sent
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.exporter.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.exporter.set_resource(resource);
    }
}
