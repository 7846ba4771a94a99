//! The cluster of a unit test.

use std::cell::RefCell;
use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::script::Script;
use super::{Cluster, FakeExec, read_name};
use crate::bindings::configurator::handler::requests::{KubernetesResourceRequest, KubernetesVerb};
use crate::discovery::Kind;
use crate::kubernetes::Resource;
use crate::{HandlerError, Input, Json, Operation, Request, RequestResult, RequestSink, Trigger};

/// Plain objects that answer the reads of a unit test. A write changes nothing, and appears in [`Cluster::sent`].
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct FakeCluster {
    input: Option<Input>,
    trigger: Option<Trigger>,
    objects: Vec<Json>,
    /// The members, keys and secrets, by the labels of their reads.
    documents: BTreeMap<String, Json>,
    responses: BTreeMap<String, (u16, Json)>,
    headers: BTreeMap<String, Vec<(String, String)>>,
    script: Script,
    is_write_only: bool,
}

impl FakeCluster {
    /// Creates an empty cluster.
    pub fn new() -> FakeCluster {
        FakeCluster::default()
    }

    /// Sets [`Cluster::input`].
    pub fn input(mut self, input: Input) -> FakeCluster {
        self.input = Some(input);
        self
    }

    /// Sets [`Cluster::trigger`].
    pub fn trigger(mut self, trigger: Trigger) -> FakeCluster {
        self.trigger = Some(trigger);
        self
    }

    /// Adds a Kubernetes object, which needs `kind` and `metadata`.
    pub fn object(mut self, object: impl Into<Json>) -> FakeCluster {
        self.objects.push(object.into());
        self
    }

    /// Adds a member of the desired set.
    pub fn member(mut self, entry: &str, object: impl Into<Json>) -> FakeCluster {
        self.documents
            .insert(format!("member {entry}"), object.into());
        self
    }

    /// Adds a key of the config store.
    pub fn config(mut self, key: &str, value: &str) -> FakeCluster {
        self.documents.insert(
            format!("config {key}"),
            json!({"key": key, "value": value}).into(),
        );
        self
    }

    /// Adds a secret of the secret store.
    pub fn secret(mut self, name: &str, value: impl Into<Value>) -> FakeCluster {
        let value: Value = value.into();
        self.documents.insert(
            format!("secret {name}"),
            json!({"name": name, "version": 1, "value": value}).into(),
        );
        self
    }

    /// Adds the response to a request such as `GET https://example.org/users/ada`.
    pub fn response(mut self, request: &str, status: u16, body: impl Into<Json>) -> FakeCluster {
        self.responses
            .insert(request.to_owned(), (status, body.into()));
        self
    }

    /// Adds a header to the [response](FakeCluster::response) to a request.
    pub fn response_header(mut self, request: &str, name: &str, value: &str) -> FakeCluster {
        let headers = self.headers.entry(request.to_owned()).or_default();
        headers.push((name.to_ascii_lowercase(), value.to_owned()));
        self
    }

    /// Adds an answer to commands. The first match applies, and a command without a match fails fatally.
    pub fn exec(mut self, answer: FakeExec) -> FakeCluster {
        self.script.execs.push(answer);
        self
    }

    /// Adds the log of `NAMESPACE/POD`. Append `/CONTAINER` and ` previous` for a read with these options.
    pub fn log(mut self, source: &str, text: &str) -> FakeCluster {
        self.script.logs.insert(source.to_owned(), text.to_owned());
        self
    }

    /// Adds the status for the reviews of a kind whose spec has the fields of `spec`. The first match applies, and a review without a match
    /// fails fatally.
    pub fn review(mut self, kind: Resource, spec: Value, status: Value) -> FakeCluster {
        self.script.reviews.push((kind, spec, status));
        self
    }

    /// Adds a served kind.
    pub fn kind(mut self, kind: Kind) -> FakeCluster {
        self.script.kinds.push(kind);
        self
    }

    /// Sets the version of the server, such as `v1.34.1`.
    pub fn server_version(mut self, version: &str) -> FakeCluster {
        self.script.version = Some(version.to_owned());
        self
    }

    /// Answers each write like a host without a rule that grants `get`: with only an identity.
    pub fn write_only(mut self) -> FakeCluster {
        self.is_write_only = true;
        self
    }

    /// Returns the cluster to pass to the function.
    pub fn build(mut self) -> Cluster {
        let mut input = self
            .input
            .take()
            .unwrap_or_else(|| Input::builder().build());
        if let Some(trigger) = self.trigger.take() {
            input.set_triggers(&[trigger]);
        }
        let answer: super::FakeAnswer = FakeCluster::answer;
        Cluster {
            input,
            answers: BTreeMap::new(),
            fake: Some((RefCell::new(self), answer)),
            state: RefCell::default(),
        }
    }

    fn answer(&mut self, request: &Request) -> Result<RequestResult, HandlerError> {
        if let Some(answer) = self.script.answer(request) {
            return answer;
        }
        let name = request.request_name.as_str();
        if self.is_write_only
            && name.starts_with("send#")
            && let Some((sink, identity)) = identity_of(&request.operation)
        {
            return Ok(RequestResult::answered(name, sink, [identity]));
        }
        let sink = match &request.operation {
            Operation::Http(http) => {
                let key = format!("{} {}", http.method, http.url);
                let missing =
                    || HandlerError::fatal(format!("the fake cluster has no response to `{key}`"));
                let (status, body) = self.responses.get(&key).ok_or_else(missing)?;
                let mut result = RequestResult::responded(name, *status, body.clone());
                if let Some(response) = &mut result.http_response {
                    response.headers = self.headers.get(&key).cloned().unwrap_or_default();
                }
                return self.script.judge((request, http), *status, result);
            }
            Operation::Kubernetes(request) => {
                return Ok(RequestResult::answered(
                    name,
                    RequestSink::Kubernetes,
                    self.select(request)?,
                ));
            }
            Operation::Extension(_) => RequestSink::Kubernetes,
            Operation::Secret(_) => RequestSink::Secretstore,
            _ => RequestSink::Configstore,
        };
        let (label, _) = read_name::target(&request.operation);
        Ok(RequestResult::answered(
            name,
            sink,
            self.documents.get(&label).cloned(),
        ))
    }

    fn select(&self, request: &KubernetesResourceRequest) -> Result<Vec<Json>, HandlerError> {
        if !matches!(request.verb, KubernetesVerb::Get | KubernetesVerb::List) {
            return Ok(Vec::from_iter(
                request.resource_body.clone().map(Json::from),
            ));
        }
        let is_list = request.verb == KubernetesVerb::List;
        let options: Value =
            serde_json::from_str(request.resource_body.as_deref().unwrap_or("{}"))?;
        let mut selected = Vec::new();
        for text in &self.objects {
            let object: Value = serde_json::from_str(text.as_str())?;
            let field = |path: &str| match path
                .split('.')
                .try_fold(&object, |value, name| value.get(name))
            {
                Some(Value::String(text)) => text.clone(),
                other => other.map(Value::to_string).unwrap_or_default(),
            };
            let label = |key: &str| {
                object
                    .pointer("/metadata/labels")?
                    .get(key)?
                    .as_str()
                    .map(str::to_owned)
            };
            if field("kind") == request.kind
                && (field("metadata.namespace") == request.namespace
                    || (is_list && request.namespace.is_empty()))
                && (is_list || field("metadata.name") == request.name)
                && selects(request.label_selector.as_deref(), label)
                && selects(request.field_selector.as_deref(), |path| Some(field(path)))
            {
                selected.push(match (options.get("metadataOnly"), object) {
                    (Some(_), Value::Object(mut fields)) => {
                        fields.retain(|name, _| {
                            matches!(name.as_str(), "apiVersion" | "kind" | "metadata")
                        });
                        Value::Object(fields).into()
                    }
                    _ => text.clone(),
                });
            }
        }
        Ok(selected)
    }
}

/// Returns the response to a write without its content.
fn identity_of(operation: &Operation) -> Option<(RequestSink, Value)> {
    let (label, _) = read_name::target(operation);
    let (_, key) = label.split_once(' ').unwrap_or_default();
    Some(match operation {
        Operation::Http(_) | Operation::Extension(_) => return None,
        Operation::Kubernetes(request) => {
            let version = format!("{}/{}", request.group, request.version);
            let metadata = json!({"name": request.name, "namespace": request.namespace, "uid": "uid", "resourceVersion": "1"});
            (
                RequestSink::Kubernetes,
                json!({"apiVersion": version.trim_start_matches('/'), "kind": request.kind, "metadata": metadata}),
            )
        }
        Operation::Secret(_) => (RequestSink::Secretstore, json!({"name": key, "version": 1})),
        _ => (RequestSink::Configstore, json!({"key": key})),
    })
}

/// Evaluates a label selector or a field selector.
fn selects(selector: Option<&str>, value_of: impl Fn(&str) -> Option<String>) -> bool {
    let mut is_in_set = false;
    let terms = selector.unwrap_or_default().split(|character: char| {
        is_in_set = character == '(' || (is_in_set && character != ')');
        character == ',' && !is_in_set
    });
    terms.filter(|term| !term.trim().is_empty()).all(|term| {
        let mut words = term
            .split([' ', '!', '=', '(', ')', ','])
            .filter(|word| !word.is_empty());
        let value = value_of(words.next().unwrap_or_default());
        if term.contains('(') {
            let is_wanted = words.next() == Some("in");
            return words.any(|word| Some(word) == value.as_deref()) == is_wanted;
        }
        let holds = value
            .is_some_and(|value| !term.contains('=') || value == words.next().unwrap_or_default());
        holds != term.contains('!')
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::Http;
    use crate::kubernetes::{POD, SECRET};

    #[test]
    fn a_read_of_metadata_omits_the_rest() -> Result<(), HandlerError> {
        let pod = json!({"kind": "Pod", "metadata": {}, "spec": {}});
        let cluster = FakeCluster::new().object(&pod).build();
        assert_eq!(cluster.list::<Value>(POD.list("").follow(&[]))?, [pod]);
        assert_eq!(
            cluster.list::<Value>(POD.list("").metadata_only())?,
            [json!({"kind": "Pod", "metadata": {}})]
        );
        Ok(())
    }

    #[test]
    fn plain_objects_answer_reads_and_writes_are_listed() -> Result<(), HandlerError> {
        let pod = json!({"kind": "Pod", "metadata": {"namespace": "shop", "name": "web", "labels": {"app": "web"}}});
        let fake = FakeCluster::new()
            .object(&pod)
            .member("web", &pod)
            .config("zone", "a")
            .secret("token", "t");
        let cluster = fake.response("POST https://example.org", 503, "{}").build();
        assert_eq!(
            cluster.get::<Value>(POD, ("shop", "web"))?.as_ref(),
            Some(&pod)
        );
        assert_eq!(cluster.get::<Value>(POD, ("other", "web"))?, None);
        assert_eq!(cluster.get::<Value>(SECRET, ("shop", "web"))?, None);
        assert_eq!(cluster.member::<Value>("web")?, Some(pod));
        assert_eq!(cluster.config("zone")?.as_deref(), Some("a"));
        assert_eq!(cluster.secret::<String>("token")?.as_deref(), Some("t"));
        for (labels, count) in [
            ("app=web,!x", 1),
            ("app in (db, web),app", 1),
            ("app!=web", 0),
            ("app notin (web)", 0),
            ("x", 0),
        ] {
            assert_eq!(
                cluster.list::<Value>(POD.list("").labels(labels))?.len(),
                count,
                "{labels}"
            );
        }
        assert!(
            cluster
                .list::<Value>(POD.list("").fields("metadata.name=db"))?
                .is_empty()
        );
        let query = Http::post("https://example.org").only_reads();
        let created = cluster.send("create", query.json("{}"))?;
        assert!(!created.response()?.error_for_status().unwrap_err().fatal);
        assert_eq!(
            cluster.sent()[0].to_string(),
            "create: http POST https://example.org"
        );
        assert!(cluster.fetch("https://example.org").unwrap_err().fatal);
        Ok(())
    }
}
