//! Renders the Go templates of a Stage, with the functions of KWOK. The only Sprig functions are `default`, `dict` and `list`.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use gotmpl::Template;
use jiff::Timestamp;
use serde_json::{Value, json};

use crate::Result;
use crate::expression::text_of;

/// The functions whose results depend on the cluster or the time.
const CLUSTER_FUNCTIONS: [&str; 11] = [
    "Now",
    "StartTime",
    "Version",
    "NodeName",
    "NodePort",
    "NodeIP",
    "NodeIPWith",
    "NodeIPsWith",
    "PodIP",
    "PodIPWith",
    "PodIPsWith",
];
const FUNCTIONS: [&str; 6] = ["Quote", "YAML", "NodeConditions", "default", "dict", "list"];
const NODE_CONDITIONS: [[&str; 4]; 5] = [
    [
        "Ready",
        "True",
        "KubeletReady",
        "kubelet is posting ready status",
    ],
    [
        "MemoryPressure",
        "False",
        "KubeletHasSufficientMemory",
        "kubelet has sufficient memory available",
    ],
    [
        "DiskPressure",
        "False",
        "KubeletHasNoDiskPressure",
        "kubelet has no disk pressure",
    ],
    [
        "PIDPressure",
        "False",
        "KubeletHasSufficientPID",
        "kubelet has sufficient PID available",
    ],
    [
        "NetworkUnavailable",
        "False",
        "RouteCreated",
        "RouteController created a route",
    ],
];

/// A dispatcher that calls a template function by its name.
pub type Functions = Arc<dyn Fn(&str, &[Value]) -> Value + Send + Sync>;

pub struct Renderer<'a> {
    pub object: &'a Value,
    /// The implementation of [`CLUSTER_FUNCTIONS`].
    pub cluster_functions: Functions,
}

impl Renderer<'_> {
    /// Renders a template, and parses the result as YAML.
    pub fn render(&self, source: &str) -> Result<Value> {
        let mut template = Template::new("stage");
        for name in CLUSTER_FUNCTIONS.into_iter().chain(FUNCTIONS) {
            let functions = if CLUSTER_FUNCTIONS.contains(&name) {
                self.cluster_functions.clone()
            } else {
                Arc::new(call)
            };
            template = template.func(name, move |arguments| {
                gotmpl::to_value(&functions(
                    name,
                    &Vec::from_iter(arguments.iter().map(to_json)),
                ))
            });
        }
        let text = template
            .parse(source)?
            .execute_to_string(&gotmpl::to_value(self.object)?)?;
        let (value, _) = configurator_yaml::read_one(text.as_bytes())?;
        Ok(value)
    }
}

/// Returns the implementation of [`CLUSTER_FUNCTIONS`] for the simulated cluster. It derives IP addresses from a hash of the arguments.
pub fn cluster_functions(now: Timestamp) -> Functions {
    Arc::new(move |name, arguments| {
        let mut hasher = DefaultHasher::new();
        arguments.hash(&mut hasher);
        let [high, middle, low, ..] = hasher.finish().to_le_bytes();
        let network = if name.starts_with("Pod") { 192 } else { 0 };
        let address = format!("10.{}.{middle}.{low}", network | (high % 64));
        match name {
            "Now" | "StartTime" => json!(format!("{now:.0}")),
            "Version" => json!("simulated"),
            "NodeName" => json!(""),
            "NodePort" => json!(0),
            "NodeIPsWith" | "PodIPsWith" => json!([address]),
            _ => json!(address),
        }
    })
}

fn call(name: &str, arguments: &[Value]) -> Value {
    match (name, arguments) {
        ("Quote", [value]) => json!(json!(text_of(value)).to_string()),
        ("YAML", [value, indent @ ..]) => {
            let text = configurator_yaml::to_string(value).unwrap_or_default();
            let levels = indent
                .first()
                .and_then(Value::as_u64)
                .and_then(|levels| u8::try_from(levels).ok());
            match levels.unwrap_or(0) {
                0 => json!(text),
                levels => json!(
                    format!("\n{text}").replace('\n', &format!("\n{}", "  ".repeat(levels.into())))
                ),
            }
        }
        ("NodeConditions", _) => {
            json!(NODE_CONDITIONS.map(|[kind, status, reason, message]| json!({"type": kind, "status": status, "reason": reason, "message": message})))
        }
        ("default", [_, given]) if gotmpl::to_value(given).is_ok_and(|given| given.is_truthy()) => {
            given.clone()
        }
        ("default", [fallback, ..]) => fallback.clone(),
        ("dict", pairs) => pairs
            .as_chunks()
            .0
            .iter()
            .map(|[key, value]| (text_of(key), value.clone()))
            .collect(),
        ("list", items) => json!(items),
        _ => Value::Null,
    }
}

fn to_json(value: &gotmpl::Value) -> Value {
    match value {
        gotmpl::Value::Bool(value) => json!(value),
        gotmpl::Value::Int(value) => json!(value),
        gotmpl::Value::Uint(value) => json!(value),
        gotmpl::Value::Float(value) => json!(value),
        gotmpl::Value::String(value) => json!(**value),
        gotmpl::Value::List(items) => items.iter().map(to_json).collect(),
        gotmpl::Value::Map(fields) => fields
            .iter()
            .map(|(key, value)| (&**key, to_json(value)))
            .collect(),
        _ => Value::Null,
    }
}
