//! Runs the steps of a case on one server.

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use kube::Client;
use regex::Regex;
use serde_json::{Value, json};

use crate::api_conformance::server::{RawRequest, RawResponse, TIMED_OUT, TIMEOUT, Watch, execute};
use crate::api_conformance::suite::{Step, Topic};

/// One request with its response.
#[derive(Debug, Clone)]
pub struct Entry {
    pub label: String,
    pub response: RawResponse,
}

/// Runs the steps of one case on one server.
pub struct Player<'a> {
    client: Client,
    variables: &'a BTreeMap<String, Value>,
    /// The case's unique name, used for its namespace and for cluster-scoped objects.
    id: String,
    responses: BTreeMap<String, Value>,
    pub entries: Vec<Entry>,
}

impl<'a> Player<'a> {
    pub fn new(client: Client, topic: &'a Topic, id: String) -> Self {
        Self {
            client,
            variables: &topic.variables,
            id,
            responses: BTreeMap::new(),
            entries: Vec::new(),
        }
    }

    /// Creates the namespace of the case.
    pub async fn create_namespace(&mut self) {
        let request = RawRequest {
            verb: "POST",
            path: "/api/v1/namespaces".to_owned(),
            media: "application/json".to_owned(),
            accept: "application/json".to_owned(),
            agent: "conformance".to_owned(),
            body: json!({"metadata": {"name": self.id}}).to_string().into(),
        };
        let response = execute(&self.client, &request).await;
        assert_eq!(response.code, 201, "{}", response.body);
    }

    pub fn run_steps<'s>(&'s mut self, steps: &'s [Step]) -> BoxFuture<'s, ()> {
        async move {
            for step in steps {
                self.run_step(step).await;
            }
        }
        .boxed()
    }

    async fn run_step(&mut self, step: &Step) {
        let request = self.request(step);
        let label = format!("{} {}", request.verb, request.path);
        if step.watch.is_some() {
            let mut watch = Watch::open(&self.client, &request).await;
            let mut events = watch.events(Some(step.first)).await;
            self.run_steps(&step.during).await;
            let rest = step.take.map(|take| take.saturating_sub(step.first));
            events.extend(watch.events(rest).await);
            self.entries.push(Entry {
                label: format!("WATCH {}", request.path),
                response: RawResponse {
                    code: watch.code,
                    warnings: std::mem::take(&mut watch.warnings),
                    body: Value::Array(events),
                },
            });
            return;
        }
        let mut response = match &step.until {
            None => execute(&self.client, &request).await,
            Some(until) => self.await_state(&request, &self.value(until)).await,
        };
        if let Some(name) = &step.name {
            self.responses.insert(name.clone(), response.body.clone());
        }
        if let Some(pointers) = &step.show {
            let selected = pointers
                .iter()
                .map(|pointer| (pointer.clone(), response.body.pointer(pointer).cloned()));
            response.body = selected
                .map(|(pointer, value)| (pointer, value.unwrap_or_default()))
                .collect::<serde_json::Map<_, _>>()
                .into();
        }
        self.entries.push(Entry { label, response });
    }

    async fn await_state(&self, request: &RawRequest, until: &Value) -> RawResponse {
        let started_at = tokio::time::Instant::now();
        let mut pause = Duration::from_millis(10);
        loop {
            let mut response = execute(&self.client, request).await;
            let is_reached = match until {
                Value::String(gone) => gone == "gone" && response.code == 404,
                expected => response.code == 200 && contains(&response.body, expected),
            };
            if is_reached {
                return response;
            }
            if started_at.elapsed() > TIMEOUT {
                response
                    .warnings
                    .push(format!("{TIMED_OUT} waiting for: {until}"));
                return response;
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(Duration::from_millis(200));
        }
    }

    fn request(&self, step: &Step) -> RawRequest {
        let (verb, media, path) = step.request();
        let body = match (&step.raw, &step.body) {
            (Some(raw), _) => self.text(raw).into_bytes(),
            (None, Some(body)) => {
                let mut body = self.value(body);
                if let Some(with) = &step.with {
                    json_patch::merge(&mut body, &self.value(with));
                }
                body.to_string().into_bytes()
            }
            (None, None) => Vec::new(),
        };
        RawRequest {
            verb,
            path: self.text(path),
            media: step.media.clone().unwrap_or_else(|| media.to_owned()),
            accept: step
                .accept
                .clone()
                .unwrap_or_else(|| "application/json".to_owned()),
            agent: step
                .agent
                .clone()
                .unwrap_or_else(|| "conformance/1 (tests)".to_owned()),
            body,
        }
    }

    fn lookup(&self, placeholder: &str) -> Option<Value> {
        let mut path = placeholder.split('.');
        let first = path.next()?;
        let mut value = match first {
            "ns" | "id" => Value::from(self.id.as_str()),
            name => match self.variables.get(name) {
                Some(value) => self.value(value),
                None => self.responses.get(name)?.clone(),
            },
        };
        for part in path {
            let next = match &value {
                Value::Array(items) => items.get(part.parse::<usize>().ok()?),
                other => other.get(part),
            };
            value = next.cloned().unwrap_or_default();
        }
        Some(value)
    }

    fn value(&self, value: &Value) -> Value {
        match value {
            Value::String(text) => {
                let resolved = text
                    .strip_prefix('{')
                    .and_then(|text| text.strip_suffix('}'))
                    .filter(|text| !text.contains(['{', '}']))
                    .and_then(|name| self.lookup(name));
                resolved.unwrap_or_else(|| self.text(text).into())
            }
            Value::Array(items) => items.iter().map(|item| self.value(item)).collect(),
            Value::Object(fields) => fields
                .iter()
                .map(|(key, value)| (self.text(key), self.value(value)))
                .collect::<serde_json::Map<_, _>>()
                .into(),
            other => other.clone(),
        }
    }

    fn text(&self, text: &str) -> String {
        static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"\{([a-zA-Z][a-zA-Z0-9]*(?:\.[A-Za-z0-9_-]+)*)\}").unwrap()
        });
        PLACEHOLDER
            .replace_all(text, |found: &regex::Captures<'_>| {
                match self.lookup(&found[1]) {
                    Some(Value::String(text)) => text,
                    Some(other) => other.to_string(),
                    None => found[0].to_owned(),
                }
            })
            .into_owned()
    }
}

/// Returns whether a document contains the expected object fields and list items. Null matches a missing field.
fn contains(document: &Value, expected: &Value) -> bool {
    match (document, expected) {
        (Value::Object(document), Value::Object(expected)) => expected
            .iter()
            .all(|(key, expected)| contains(document.get(key).unwrap_or(&Value::Null), expected)),
        (Value::Array(items), Value::Array(expected)) if expected.is_empty() => items.is_empty(),
        (Value::Array(items), Value::Array(expected)) => expected
            .iter()
            .all(|expected| items.iter().any(|item| contains(item, expected))),
        (document, expected) => document == expected,
    }
}
