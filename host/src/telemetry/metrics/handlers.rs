//! The metrics that handlers report.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Weak};

use configurator_core::metric::{Sample, Update, counter_name};
use configurator_core::request::ObjectRef;
use parking_lot::Mutex;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::histogram::Histogram;

use crate::telemetry::redaction::{Reach, Redact, Redacted, Redactor};

/// The maximum number of series of one Configurator, as Prometheus counts them.
const MAX_SERIES: usize = 2000;
/// The maximum length of a label's value, in bytes. The name of any object fits.
const MAX_VALUE: usize = 256;

type Labels = Vec<(String, String)>;
/// The name and the labels of a series, and whether it is a counter. The counter `a_total` is named `a`, as a gauge may be.
type Key = (String, Arc<Labels>, bool);

/// The series of one Configurator. Dropping this value removes them from scrapes.
pub(crate) struct HandlerMetrics {
    configurator: ObjectRef,
    table: Arc<Mutex<Table>>,
}

impl HandlerMetrics {
    /// Applies a sample.
    pub(crate) fn record(&self, sample: Redacted<Sample>) {
        let sample = sample.into_inner();
        let mut labels = own_labels(&self.configurator);
        // Prometheus treats an empty label as absent.
        for (name, value) in sample
            .labels
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
        {
            let (start, _) = value.split_at(value.floor_char_boundary(MAX_VALUE));
            labels.push((name, start.replace(char::is_control, " ")));
        }
        let mut table = self.table.lock();
        let reason = match sample.violation.as_deref() {
            Some(rule) => rule,
            None if table.record(&sample.name, Arc::new(labels), sample.update) => return,
            None => {
                "the Configurator has too many series; use fewer label values, or remove old series"
            }
        };
        if table.reasons.insert(reason.to_owned()) {
            tracing::warn!(target: "configurator_host::metrics::handlers", configurator = %self.configurator, metric = ?sample.name, "the host drops samples of metrics: {reason}");
        }
        table.dropped += 1;
    }
}

impl Redact for Sample {
    fn redact(&mut self, redactor: &Redactor) {
        let has_secret = |name: &String| redactor.text(Reach::Names, name, "") != *name;
        if has_secret(&self.name) || self.labels.keys().any(has_secret) {
            self.labels.clear();
            self.violation =
                Some("the name of a metric or a label contains a secret; rename it".to_owned());
        }
        // The log names a dropped sample.
        if self.violation.is_some() {
            self.name.redact(redactor);
        }
        for value in self.labels.values_mut() {
            redactor.message(Reach::Statuses, value, "");
        }
    }
}

fn own_labels(configurator: &ObjectRef) -> Labels {
    vec![
        (
            "configurator_namespace".into(),
            configurator.namespace.clone(),
        ),
        ("configurator".into(), configurator.name.clone()),
    ]
}

#[derive(Debug, Default)]
struct Table {
    series: BTreeMap<Key, Value>,
    /// The sum of the sizes of the values.
    size: usize,
    dropped: u64,
    /// The reasons that the host has logged. They quote no sample, so they are few.
    reasons: BTreeSet<String>,
}

impl Table {
    /// Applies an update to the series that a handler means by this name, and returns whether it fits the limit.
    fn record(&mut self, name: &str, labels: Arc<Labels>, update: Update) -> bool {
        let key = (name.to_owned(), labels, matches!(update, Update::Add(_)));
        match update == Update::Remove && !self.series.contains_key(&key) {
            true => self.apply((counter_name(name).to_owned(), key.1, true), update),
            false => self.apply(key, update),
        }
    }

    /// Applies an update, unless it exceeds the limit. Another type or other buckets restart the series.
    fn apply(&mut self, key: Key, update: Update) -> bool {
        let old = self.series.get(&key);
        let new = match (update, old) {
            (Update::Add(value), Some(Value::Counter(total))) => {
                Some(Value::Counter(total + value))
            }
            (Update::Add(value), _) => Some(Value::Counter(value)),
            (Update::Set(value), _) => Some(Value::Gauge(value)),
            (Update::Observe(value, bounds), _) => {
                let histogram = match old {
                    Some(Value::Histogram(histogram, known)) if *known == bounds => {
                        histogram.clone()
                    }
                    _ => Histogram::new(bounds.iter().copied()),
                };
                histogram.observe(value);
                Some(Value::Histogram(histogram, bounds))
            }
            (Update::Remove, _) => None,
        };
        let size = self.size - old.map_or(0, Value::size) + new.as_ref().map_or(0, Value::size);
        if size > MAX_SERIES {
            return false;
        }
        self.size = size;
        match new {
            Some(value) => self.series.insert(key, value),
            None => self.series.remove(&key),
        };
        true
    }
}

#[derive(Debug, Clone)]
enum Value {
    Counter(f64),
    Gauge(f64),
    Histogram(Histogram, Vec<f64>),
}

impl Value {
    /// Returns the number of lines in a scrape. A histogram also has `+Inf`, a sum and a count.
    fn size(&self) -> usize {
        match self {
            Self::Counter(_) | Self::Gauge(_) => 1,
            Self::Histogram(_, bounds) => bounds.len() + 3,
        }
    }

    fn metric_type(&self) -> MetricType {
        match self {
            Self::Counter(_) => MetricType::Counter,
            Self::Gauge(_) => MetricType::Gauge,
            Self::Histogram(..) => MetricType::Histogram,
        }
    }
}

/// The collector of the series of all Configurators.
#[derive(Debug, Clone, Default)]
pub(super) struct HandlerCollector(Arc<Mutex<Tables>>);

type Tables = BTreeMap<ObjectRef, Weak<Mutex<Table>>>;

impl HandlerCollector {
    pub(super) fn find(&self, configurator: &ObjectRef) -> Option<HandlerMetrics> {
        Some(HandlerMetrics {
            table: self.0.lock().get(configurator)?.upgrade()?,
            configurator: configurator.clone(),
        })
    }

    pub(super) fn register(&self, configurator: &ObjectRef) -> HandlerMetrics {
        let table = Arc::new(Mutex::new(Table::default()));
        let mut tables = self.0.lock();
        tables.retain(|_, table| table.strong_count() > 0);
        tables.insert(configurator.clone(), Arc::downgrade(&table));
        HandlerMetrics {
            configurator: configurator.clone(),
            table,
        }
    }
}

impl Collector for HandlerCollector {
    fn encode(&self, mut encoder: DescriptorEncoder) -> Result<(), fmt::Error> {
        let mut families = BTreeMap::new();
        let mut add = |name: String, help: &'static str, labels: Arc<Labels>, value: Value| {
            let (_, _, series) = families
                .entry(name)
                .or_insert_with(|| (help, value.metric_type(), Vec::new()));
            series.push((labels, value));
        };
        let tables = self.0.lock().clone();
        for (configurator, table) in tables {
            let Some(table) = table.upgrade() else {
                continue;
            };
            let table = table.lock();
            for ((name, labels, _), value) in &table.series {
                // The type is part of the name, so that two tenants cannot disagree about the type of a family.
                let name = format!("handler_{}_{name}", value.metric_type().as_str());
                add(
                    name,
                    "A metric that handlers report.",
                    labels.clone(),
                    value.clone(),
                );
            }
            if table.dropped > 0 {
                add(
                    "handler_samples_dropped".into(),
                    "Samples that were invalid, exceeded a limit, or had a secret in a name.",
                    Arc::new(own_labels(&configurator)),
                    Value::Counter(table.dropped as f64),
                );
            }
        }
        for (name, (help, metric_type, series)) in families {
            let mut family = encoder.encode_descriptor(&name, help, None, metric_type)?;
            for (labels, value) in &series {
                let mut metric = family.encode_family::<Labels>(labels)?;
                match value {
                    Value::Counter(total) => ConstCounter::new(*total).encode(metric)?,
                    Value::Gauge(value) => metric.encode_gauge(value)?,
                    Value::Histogram(histogram, _) => histogram.encode(metric)?,
                }
            }
        }
        Ok(())
    }
}
