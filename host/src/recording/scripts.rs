//! Converts the results of commands, logs, reviews and discovery to the scripted responses of a scenario.

use configurator_cluster::objects::text;
use configurator_core::document::Document;
use configurator_core::request::{ExecRequest, Inquiry, KubernetesRequest};
use serde_json::{Value, json};

/// The fields of a scenario. Responses match by their order, because arguments and tokens may differ in each run.
#[derive(Default)]
pub(super) struct Scripts {
    pub(super) exec: Vec<Value>,
    pub(super) logs: Vec<Value>,
    pub(super) reviews: Vec<Value>,
    pub(super) version: Value,
}

impl Scripts {
    pub(super) fn add_exec(&mut self, sent: &ExecRequest, result: Value) {
        let target = [
            ("pod", json!(sent.pod.to_string())),
            ("container", json!(sent.container)),
            ("command", json!([sent.program()])),
        ];
        self.exec.push(response(result, target));
    }

    pub(super) fn add_inquiry(&mut self, sent: &KubernetesRequest, result: Value) {
        match sent.inquiry() {
            Some(Inquiry::Log) => {
                let options = sent
                    .body
                    .as_ref()
                    .map(Document::to_value)
                    .unwrap_or_default();
                let option = |name| (name, json!(options.get(name)));
                let pod = ("pod", json!(format!("{}/{}", sent.namespace, sent.name)));
                self.logs.push(response(
                    result,
                    [pod, option("container"), option("previous")],
                ));
            }
            Some(Inquiry::Review) => {
                let status = result.get("status").cloned().unwrap_or_else(|| json!({}));
                self.reviews
                    .push(json!({"kind": text(&result, "/kind"), "status": status, "times": 1}));
            }
            Some(Inquiry::Version) => self.version = json!(result.get("gitVersion")),
            // The scenario's API has its own kinds.
            Some(Inquiry::Kinds) | None => {}
        }
    }
}

/// Returns the response that gives the output of a container once to this target.
fn response(mut result: Value, target: [(&str, Value); 3]) -> Value {
    if let Value::Object(fields) = &mut result {
        if fields.remove("truncated") == Some(true.into()) {
            let streams = fields
                .iter_mut()
                .filter(|(name, _)| *name != "stdoutBase64");
            // The limit of the request cuts this off again.
            if let Some((_, Value::String(longest))) =
                streams.max_by_key(|(_, stream)| stream.as_str().map(str::len))
            {
                longest.push_str("……");
            }
        }
        let set = target
            .into_iter()
            .chain([("times", 1.into())])
            .filter(|(_, value)| !value.is_null());
        fields.extend(set.map(|(name, value)| (name.to_owned(), value)));
    }
    result
}
