//! The series of one Configurator. Updating a series that exists allocates nothing.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::request::ObjectRef;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric as _};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};

use super::definitions::{Kind, LONG_BUCKETS, Metric, SHORT_BUCKETS};

/// The maximum number of rows of one metric. Each generation of a Configurator can bring new names of phases and flows.
const MAX_ROWS: usize = 4096;

/// Rows in the order of their metrics and labels.
#[derive(Debug, Clone, Default)]
pub(super) struct Table(Vec<Row>);

#[derive(Debug, Clone)]
struct Row {
    metric: Metric,
    labels: Arc<[String]>,
    value: Value,
}

#[derive(Debug, Clone)]
enum Value {
    Number(i64),
    Histogram(Histogram),
}

impl Table {
    pub(super) fn add(&mut self, metric: Metric, labels: &[&str], amount: i64) {
        if let Some(Value::Number(number)) = self.get_or_insert(metric, labels) {
            *number = number.saturating_add(amount);
        }
    }

    pub(super) fn set(&mut self, metric: Metric, labels: &[&str], value: impl TryInto<i64>) {
        if let Some(Value::Number(number)) = self.get_or_insert(metric, labels) {
            *number = value.try_into().unwrap_or(i64::MAX);
        }
    }

    pub(super) fn observe(&mut self, metric: Metric, labels: &[&str], time: Duration) {
        if let Some(Value::Histogram(histogram)) = self.get_or_insert(metric, labels) {
            histogram.observe(time.as_secs_f64());
        }
    }

    pub(super) fn get(&self, metric: Metric, labels: &[&str]) -> Option<i64> {
        match self.0.get(self.search(metric, labels).ok()?)?.value {
            Value::Number(number) => Some(number),
            Value::Histogram(_) => None,
        }
    }

    pub(super) fn remove(&mut self, metrics: &[Metric]) {
        self.0.retain(|row| !metrics.contains(&row.metric));
    }

    fn search(&self, metric: Metric, labels: &[&str]) -> Result<usize, usize> {
        self.0.binary_search_by(|row| {
            let by_labels = || {
                row.labels
                    .iter()
                    .map(String::as_str)
                    .cmp(labels.iter().copied())
            };
            row.metric.cmp(&metric).then_with(by_labels)
        })
    }

    fn get_or_insert(&mut self, metric: Metric, labels: &[&str]) -> Option<&mut Value> {
        let index = match self.search(metric, labels) {
            Ok(index) => index,
            Err(_) if self.0.iter().filter(|row| row.metric == metric).count() >= MAX_ROWS => {
                return None;
            }
            Err(index) => {
                self.0.insert(index, Row::new(metric, labels));
                index
            }
        };
        self.0.get_mut(index).map(|row| &mut row.value)
    }
}

impl Row {
    fn new(metric: Metric, labels: &[&str]) -> Self {
        let definition = metric.definition();
        debug_assert_eq!(labels.len(), definition.labels.len(), "{metric:?}");
        let value = match definition.kind {
            Kind::Counter | Kind::Gauge => Value::Number(0),
            Kind::CpuHistogram => {
                Value::Histogram(Histogram::new(exponential_buckets(10e-6, 2.5, 14)))
            }
            Kind::ShortHistogram => Value::Histogram(Histogram::new(SHORT_BUCKETS)),
            Kind::LongHistogram => Value::Histogram(Histogram::new(LONG_BUCKETS)),
        };
        let labels = labels.iter().copied().map(str::to_owned).collect();
        Self {
            metric,
            labels,
            value,
        }
    }
}

/// Encodes the tables of several Configurators, with one family for each metric.
pub(super) fn encode(
    tables: &[(ObjectRef, Table)],
    encoder: &mut DescriptorEncoder,
) -> fmt::Result {
    let mut rows = Vec::from_iter(
        tables
            .iter()
            .flat_map(|(key, table)| table.0.iter().map(move |row| (key, row))),
    );
    rows.sort_by_key(|(_, row)| row.metric);
    for rows in rows.chunk_by(|(_, row), (_, next)| row.metric == next.metric) {
        let Some((_, first)) = rows.first() else {
            continue;
        };
        let definition = first.metric.definition();
        let metric_type = match definition.kind {
            Kind::Counter => MetricType::Counter,
            Kind::Gauge => MetricType::Gauge,
            Kind::CpuHistogram | Kind::ShortHistogram | Kind::LongHistogram => {
                MetricType::Histogram
            }
        };
        let mut family =
            encoder.encode_descriptor(definition.name, definition.help, None, metric_type)?;
        for (key, row) in rows {
            let mut labels = vec![
                ("configurator_namespace", key.namespace.as_str()),
                ("configurator", key.name.as_str()),
            ];
            labels.extend(
                definition
                    .labels
                    .iter()
                    .copied()
                    .zip(row.labels.iter().map(String::as_str)),
            );
            let mut series = family.encode_family(&labels)?;
            match (&row.value, definition.kind) {
                (Value::Number(total), Kind::Counter) => {
                    ConstCounter::new(total.unsigned_abs()).encode(series)?
                }
                (Value::Number(number), _) => series.encode_gauge(number)?,
                (Value::Histogram(histogram), _) => histogram.encode(series)?,
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_metric_keeps_its_rows_and_leaves_room_for_others() {
        let mut table = Table::default();
        for phase in (0..=MAX_ROWS).chain([7]) {
            table.add(Metric::Phases, &[&phase.to_string()], 1);
        }
        table.add(Metric::Runs, &["failed"], 1);
        assert_eq!(table.get(Metric::Phases, &["7"]), Some(2));
        assert_eq!(table.get(Metric::Phases, &[&MAX_ROWS.to_string()]), None);
        assert_eq!(table.get(Metric::Runs, &["failed"]), Some(1));
    }
}
