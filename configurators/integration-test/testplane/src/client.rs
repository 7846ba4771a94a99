//! Turns the reads and writes of a test into requests, and finds their responses in the next call.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher as _};
use std::time::Duration;

use configurator_sdk::http::Http;
use configurator_sdk::operation::{ExtensionRequest, KubernetesResourceRequest, KubernetesVerb};
use configurator_sdk::{ErrorKind, Input, Operation, Output, Request};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::clock::{Millis, seconds};
use crate::conclusion::{Conclusion, Stall, Verdict};
use crate::kind::Kind;
use crate::response::{Problem, Response};
use crate::selector::Selector;
use crate::store_entry;

/// The maximum number of read rounds (calls that return reads) that the host allows in one entry (one invocation of the handler by a
/// machine).
const MAX_ROUNDS: u32 = 16;
/// The timeout of an HTTP request, in seconds.
const HTTP_TIMEOUT: u32 = 10;

/// The state of a [`Client`] between two calls.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct ClientState {
    /// The discovered kinds, by `apiVersion` and kind.
    kinds: BTreeMap<String, Kind>,
    /// The names of the requests of the last entry. The value is true for a request to an extension.
    awaited: BTreeMap<String, bool>,
    answers: BTreeMap<String, Response>,
    /// The earlier observations that functions compare with, by `scope/name`.
    pub(crate) baselines: BTreeMap<String, Value>,
    /// The number of read rounds in the current entry.
    rounds: u32,
}

/// Reads objects, and sends writes and HTTP requests. Reads always go to the server.
pub(crate) struct Client<'a> {
    pub(crate) input: &'a Input,
    pub(crate) namespace: String,
    pub(crate) state: ClientState,
    /// All reads of this call, including those that have a result. The next read round replaces all results.
    reads: BTreeMap<String, Request>,
    has_missing_read: bool,
    requests: Vec<Request>,
    /// True if the host may send the requests of this call in parallel.
    pub(crate) is_parallel: bool,
}

impl<'a> Client<'a> {
    pub(crate) fn new(input: &'a Input, namespace: String, mut state: ClientState) -> Self {
        // After a restart of the host the results are gone, so the client sends the requests again.
        for (name, is_extension) in std::mem::take(&mut state.awaited) {
            if let Some(result) = input.answer(&name) {
                state
                    .answers
                    .insert(name, Response::of(result, is_extension));
            }
        }
        Self {
            input,
            namespace,
            state,
            reads: BTreeMap::new(),
            has_missing_read: false,
            requests: Vec::new(),
            is_parallel: false,
        }
    }

    /// Looks up the plural and the scope of a kind.
    pub(crate) fn kind(&mut self, selector: &Selector) -> Result<Kind, Stall> {
        if let Some(kind) = Kind::built_in(selector) {
            return Ok(kind);
        }
        let name = format!("{} {}", selector.api_version, selector.kind);
        if let Some(kind) = self.state.kinds.get(&name) {
            return Ok(kind.clone());
        }
        let found = self.read(
            &name,
            Operation::Kubernetes(request(selector, KubernetesVerb::Get)),
        )?;
        let Some(kind) = found.first().and_then(|kind| Kind::deserialize(kind).ok()) else {
            let message = format!("the API does not serve the kind {name}");
            let conclusion = Conclusion::new(Verdict::Error, "UnknownKind", message);
            return Err(Stall::Unmet(conclusion));
        };
        self.state.kinds.insert(name, kind.clone());
        Ok(kind)
    }

    /// Returns a request for the objects of a selector.
    pub(crate) fn request(
        &mut self,
        selector: &Selector,
        verb: KubernetesVerb,
    ) -> Result<KubernetesResourceRequest, Stall> {
        let Kind { plural, namespaced } = self.kind(selector)?;
        let namespace = match (namespaced, &*selector.namespace) {
            (false, _) => "",
            (true, "") => &self.namespace,
            (true, namespace) => namespace,
        };
        Ok(KubernetesResourceRequest {
            plural,
            namespace: namespace.to_owned(),
            name: selector.name.clone(),
            label_selector: selector.label_query(),
            ..request(selector, verb)
        })
    }

    /// Returns the objects that a selector matches.
    pub(crate) fn objects(&mut self, selector: &Selector) -> Result<Vec<Value>, Stall> {
        if let Some(read) = store_entry::read(selector) {
            let entries = self.read(selector, read.map_err(Stall::invalid)?)?;
            return Ok(entries
                .iter()
                .map(|entry| store_entry::object(selector, entry))
                .collect());
        }
        let verb = match selector.name.is_empty() {
            true => KubernetesVerb::List,
            false => KubernetesVerb::Get,
        };
        let request = self.request(selector, verb)?;
        let mut objects = self.read(selector, Operation::Kubernetes(request))?;
        objects.retain(|object| selector.has_annotations_of(object));
        Ok(objects)
    }

    fn read(&mut self, key: &impl Hash, operation: Operation) -> Result<Vec<Value>, Stall> {
        let name = format!("read-{:016x}", digest(key));
        let result = self.input.answer(&name).filter(|_| self.state.rounds > 0);
        let request = Request::new(&name, operation);
        self.reads.insert(name, request.catch_error());
        let Some(result) = result else {
            self.has_missing_read = true;
            return Err(Stall::Pending);
        };
        let objects = result.query_objects.iter();
        match &result.error {
            None => Ok(objects
                .filter_map(|o| serde_json::from_str(o).ok())
                .collect()),
            Some(error) if error.kind == ErrorKind::ResourceNotFound => Ok(Vec::new()),
            Some(error) if error.kind == ErrorKind::ResourcePermission => {
                Err(Stall::Refused(error.message.clone()))
            }
            Some(error) => {
                let conclusion = Conclusion::new(Verdict::Error, "ReadFailed", &error.message);
                Err(Stall::Final(conclusion))
            }
        }
    }

    /// Returns the response to the request with this name, until [`forget`](Self::forget) drops it.
    pub(crate) fn response(&self, name: &str) -> Option<&Response> {
        self.state.answers.get(name)
    }

    /// Sends a write. A second write to the same object waits for the next call, because the host refuses two applies in one output.
    pub(crate) fn write(&mut self, name: &str, write: KubernetesResourceRequest) {
        let is_same_object = |other: &Request| {
            matches!(&other.operation, Operation::Kubernetes(other)
                if (&other.plural, &other.namespace, &other.name) == (&write.plural, &write.namespace, &write.name))
        };
        if !self.requests.iter().any(is_same_object) {
            let request = Request::new(name, Operation::Kubernetes(write));
            self.requests.push(request.catch_error());
        }
    }

    /// Returns the response of an HTTP endpoint, with any status.
    pub(crate) fn http(&mut self, name: &str, http: Http) -> Result<Response, Stall> {
        let Some(response) = self.response(name) else {
            let request =
                Request::new(name, http).timeout(Duration::from_secs(HTTP_TIMEOUT.into()));
            self.requests.push(request.catch_error());
            return Err(Stall::Pending);
        };
        let conclusion = || Conclusion::new(Verdict::Error, "HttpFailed", &response.text);
        match response.problem {
            None => Ok(response.clone()),
            Some(Problem::Forbidden) => Err(Stall::Refused(response.text.clone())),
            Some(Problem::Unavailable) => Err(Stall::Unmet(conclusion())),
            Some(Problem::Unsupported | Problem::Other) => Err(Stall::Final(conclusion())),
        }
    }

    /// Returns the sum of the timeouts of the HTTP requests of this call.
    pub(crate) fn http_timeouts(&self) -> Millis {
        let requests = self.requests.iter();
        let http = requests.filter(|request| matches!(request.operation, Operation::Http(_)));
        http.map(|_| seconds(HTTP_TIMEOUT)).sum()
    }

    /// Returns the response of a host extension. The response stays until [`forget`](Self::forget) drops it.
    pub(crate) fn call_extension<T: DeserializeOwned>(
        &mut self,
        name: &str,
        request: ExtensionRequest,
    ) -> Result<T, Stall> {
        let Some(Response { problem, text, .. }) = self.response(name) else {
            self.requests
                .push(Request::new(name, request).catch_error());
            return Err(Stall::Pending);
        };
        let error = |reason, message: &str| Conclusion::new(Verdict::Error, reason, message);
        let flag = format!("start the host with --allow-{}", request.extension);
        Err(match problem {
            None => match serde_json::from_str(text) {
                Ok(response) => return Ok(response),
                Err(parse_error) => Stall::Final(error("HostFailed", &parse_error.to_string())),
            },
            Some(Problem::Unavailable) => Stall::Unmet(error("HostFailed", text)),
            Some(Problem::Forbidden) => Stall::Final(error("Forbidden", text)),
            Some(Problem::Unsupported) => {
                Stall::Final(error("Unsupported", &format!("{text}; {flag}")))
            }
            Some(Problem::Other) => Stall::Final(error("Unsupported", text)),
        })
    }

    /// Drops the responses whose names start with `scope/`, so that the test can send their requests again.
    pub(crate) fn forget(&mut self, scope: &str) {
        remove_scope(&mut self.state.answers, scope);
    }

    /// Drops the baselines of a finished step.
    pub(crate) fn forget_baselines(&mut self, scope: &str) {
        remove_scope(&mut self.state.baselines, scope);
    }

    /// Returns whether this call ends with reads, so that another call follows in the same entry.
    pub(crate) const fn needs_another_read_round(&self) -> bool {
        self.has_missing_read && self.state.rounds < MAX_ROUNDS
    }

    /// Returns an output with the missing reads. If no read is missing, the output has the other requests. Returns `None` if the test needs
    /// nothing.
    pub(crate) fn take_output(&mut self) -> Option<Output> {
        if self.needs_another_read_round() {
            self.state.rounds += 1;
            let reads = std::mem::take(&mut self.reads).into_values();
            return Some(reads.fold(Output::new(), Output::read));
        }
        self.state.rounds = 0;
        let requests = std::mem::take(&mut self.requests);
        let awaited = requests.iter().map(|request| {
            let is_extension = matches!(request.operation, Operation::Extension(_));
            (request.request_name.clone(), is_extension)
        });
        self.state.awaited = awaited.collect();
        let output = (self.has_missing_read || !requests.is_empty())
            .then(|| Output::new().with_requests(requests).again())?;
        Some(if self.is_parallel {
            output.parallel()
        } else {
            output.serial()
        })
    }
}

/// Removes the entries whose names start with `scope/`.
fn remove_scope<T>(entries: &mut BTreeMap<String, T>, scope: &str) {
    let prefix = format!("{scope}/");
    let names = entries
        .range(prefix.clone()..)
        .map(|(name, _)| name.clone());
    for name in Vec::from_iter(names.take_while(|name| name.starts_with(&prefix))) {
        entries.remove(&name);
    }
}

/// Returns a request that has neither a plural nor a name. With the verb `get`, such a request looks up the kind.
fn request(selector: &Selector, verb: KubernetesVerb) -> KubernetesResourceRequest {
    let (group, version) = selector.group_version();
    KubernetesResourceRequest {
        group: group.to_owned(),
        version: version.to_owned(),
        plural: String::new(),
        kind: selector.kind.clone(),
        namespace: String::new(),
        name: String::new(),
        verb,
        subresource: None,
        field_selector: None,
        label_selector: None,
        resource_body: None,
        patch_type: None,
        precheck_exist: None,
        force: None,
        cached: None,
        propagation_policy: None,
        precondition: None,
    }
}

/// Hashes a value. The result is the same in every call of one module.
#[must_use]
pub fn digest(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
