//! Passes values of the target to the Pods of the workload, as annotations.

use std::collections::BTreeMap;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};
use testplane::{Conclusion, Extractor, Verdict};

/// The extracted values, by name.
pub type Values = BTreeMap<String, String>;

#[derive(Deserialize)]
pub struct Injection {
    name: String,
    #[serde(deserialize_with = "extractor")]
    extract: Extractor,
}

fn extractor<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Extractor, D::Error> {
    #[derive(Deserialize)]
    struct Call {
        function: String,
        #[serde(default)]
        params: BTreeMap<String, Value>,
    }
    let Call { function, params } = Call::deserialize(deserializer)?;
    Extractor::deserialize(json!({function: params})).map_err(D::Error::custom)
}

/// Extracts each value from the first object of the target that has it.
pub fn extract(injections: &[Injection], target: &[Value]) -> Result<Values, Conclusion> {
    let extract = |Injection { name, extract }: &Injection| {
        let mut objects = target.iter();
        match objects.find_map(|object| Some((&object["kind"], extract.find(object)?))) {
            Some((kind, _)) if kind == "Secret" => Err(Conclusion::invalid(format!(
                "{name} cannot come from a Secret, because annotations and the status would show it"
            ))),
            Some((_, Value::String(text))) => Ok((name.clone(), text.clone())),
            Some((_, value)) => Ok((name.clone(), value.to_string())),
            None => {
                let message = format!("{name}: the target has no {extract}");
                Err(Conclusion::new(
                    Verdict::Failed,
                    "ExtractionFailed",
                    message,
                ))
            }
        }
    };
    injections.iter().map(extract).collect()
}

/// Adds the values to the annotations of a Pod or of a Pod template. Other objects stay as they are.
pub fn inject(values: &Values, mut object: Value) -> Value {
    let pointer = match object.get("kind").and_then(Value::as_str) {
        Some("Pod") => "",
        Some("CronJob") => "/spec/jobTemplate/spec/template",
        _ => "/spec/template",
    };
    let annotations = ["metadata", "annotations"].into_iter().fold(
        object.pointer_mut(pointer).filter(|_| !values.is_empty()),
        |parent, name| Some(parent?.as_object_mut()?.entry(name).or_insert(json!({}))),
    );
    if let Some(Value::Object(annotations)) = annotations {
        for (name, value) in values {
            let name = name.to_lowercase().replace('_', "-");
            annotations.insert(format!("testplane.io/inject-{name}"), json!(value));
        }
    }
    object
}
