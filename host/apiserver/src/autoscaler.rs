//! Converts HorizontalPodAutoscalers between `autoscaling/v2`, which the server stores, and `autoscaling/v1`, which has only CPU
//! utilization.

use serde_json::{Value, json};

use crate::object::{set_field, set_meta};

pub(crate) const GROUP: &str = "autoscaling";
/// The annotation that holds the fields that v1 lacks, so that an update through v1 keeps them.
const ANNOTATION: &str = "configurator.dev/autoscaling-v2";

/// The names of the spec or status fields that differ between v1 and v2.
struct Part {
    name: &'static str,
    /// The CPU utilization in v1.
    percentage: &'static str,
    metrics: &'static str,
    /// The field of a metric that has the utilization.
    value: &'static str,
    /// The other field that only v2 has.
    v2_only_field: &'static str,
}

const PARTS: [Part; 2] = [
    Part {
        name: "spec",
        percentage: "targetCPUUtilizationPercentage",
        metrics: "metrics",
        value: "target",
        v2_only_field: "behavior",
    },
    Part {
        name: "status",
        percentage: "currentCPUUtilizationPercentage",
        metrics: "currentMetrics",
        value: "current",
        v2_only_field: "conditions",
    },
];

impl Part {
    fn utilization<'a>(&self, metric: &'a mut Value) -> Option<&'a mut Value> {
        let cpu = metric
            .get_mut("resource")
            .filter(|resource| resource.get("name").is_some_and(|name| name == "cpu"))?;
        cpu.get_mut(self.value)?.get_mut("averageUtilization")
    }

    fn metric(&self, percentage: &Value) -> Value {
        let value = match self.name {
            "spec" => json!({"type": "Utilization", "averageUtilization": percentage}),
            _ => json!({"averageUtilization": percentage}),
        };
        json!({"type": "Resource", "resource": {"name": "cpu", self.value: value}})
    }
}

pub(crate) fn to_v1(mut object: Value) -> Value {
    let mut preserved = serde_json::Map::new();
    for part in PARTS {
        let Some(fields) = object.get_mut(part.name).and_then(Value::as_object_mut) else {
            continue;
        };
        preserved.extend(fields.remove_entry(part.v2_only_field));
        let Some(Value::Array(mut metrics)) = fields.remove(part.metrics) else {
            continue;
        };
        let percentage = metrics
            .iter_mut()
            .find_map(|metric| part.utilization(metric).cloned());
        if metrics
            != percentage
                .as_ref()
                .map(|percentage| part.metric(percentage))
                .as_slice()
        {
            preserved.insert(part.metrics.to_owned(), metrics.into());
        }
        fields.extend(percentage.map(|percentage| (part.percentage.to_owned(), percentage)));
    }
    if !preserved.is_empty() {
        let mut annotations = object
            .pointer("/metadata/annotations")
            .and_then(Value::as_object)
            .cloned()
            .unwrap_or_default();
        annotations.insert(
            ANNOTATION.to_owned(),
            Value::from(preserved).to_string().into(),
        );
        set_meta(&mut object, "annotations", annotations.into());
    }
    set_field(&mut object, "apiVersion", Some(json!("autoscaling/v1")));
    object
}

pub(crate) fn to_v2(mut object: Value) -> Value {
    let mut preserved = take_preserved(&mut object).unwrap_or_default();
    for part in PARTS {
        let Some(fields) = object.get_mut(part.name).and_then(Value::as_object_mut) else {
            continue;
        };
        fields.extend(preserved.remove_entry(part.v2_only_field));
        let mut metrics = preserved
            .get(part.metrics)
            .and_then(Value::as_array)
            .cloned()
            .unwrap_or_default();
        match (
            fields.remove(part.percentage),
            metrics
                .iter_mut()
                .find_map(|metric| part.utilization(metric)),
        ) {
            (Some(percentage), Some(utilization)) => *utilization = percentage,
            (Some(percentage), None) => metrics.push(part.metric(&percentage)),
            (None, _) => metrics.retain_mut(|metric| part.utilization(metric).is_none()),
        }
        if !metrics.is_empty() {
            fields.insert(part.metrics.to_owned(), metrics.into());
        }
    }
    set_field(&mut object, "apiVersion", Some(json!("autoscaling/v2")));
    object
}

fn take_preserved(object: &mut Value) -> Option<serde_json::Map<String, Value>> {
    let metadata = object.get_mut("metadata")?.as_object_mut()?;
    let annotations = metadata.get_mut("annotations")?.as_object_mut()?;
    let text = annotations.remove(ANNOTATION)?;
    if annotations.is_empty() {
        metadata.remove("annotations");
    }
    serde_json::from_str(text.as_str()?).ok()
}
