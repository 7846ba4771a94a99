//! Straight-line handlers.

mod fake;
mod fake_exec;
mod read_name;
mod script;

use std::cell::RefCell;
use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

pub use self::fake::FakeCluster;
pub use self::fake_exec::{FakeExec, SentCommand};
use crate::bindings::configurator::handler::cached_reads;
use crate::configstore::Basic;
use crate::discovery::{self, Kind, ServerVersion};
use crate::extension::Extension;
use crate::http::Http;
use crate::kubernetes::{Create, Get, Kubernetes, List, Location, Resource};
use crate::pods::{Exec, ExecOutput, Log, Logs};
use crate::reviews::Review;
use crate::secretstore::Secret;
use crate::{
    Content, DesiredEntry, DesiredSet, HandlerError, HttpResponse, Input, Operation, Output,
    Request, RequestResult, ResultEntry, Trigger, json,
};

/// Creates the [`Handler`](crate::Handler) for a function of an object and a [`Cluster`]. The handler has the function's name, unless you
/// pass a name first.
#[macro_export]
macro_rules! reconciler {
    ($function:ident) => {
        $crate::reconciler!(stringify!($function), $function)
    };
    ($name:expr, $function:path) => {
        $crate::Handler::new($name, |input| $crate::Cluster::run(input, $function))
    };
}

/// The access of a straight-line handler to Kubernetes, the stores and HTTP endpoints.
///
/// ```
/// use configurator_sdk::kubernetes::CONFIG_MAP;
/// use configurator_sdk::{Cluster, FakeCluster, HandlerError, Output, reconciler};
/// use serde_json::{Value, json};
///
/// fn reconcile(_app: Value, cluster: &Cluster) -> Result<Output, HandlerError> {
///     let settings: Option<Value> = cluster.get(CONFIG_MAP, ("shop", "settings"))?;
///     Ok(Output::new().status(json!({"configured": settings.is_some()})))
/// }
///
/// configurator_sdk::module! { handlers: [reconciler!(reconcile)] }
///
/// # fn main() -> Result<(), HandlerError> {
/// let output = reconcile(json!({}), &FakeCluster::new().build())?;
/// assert_eq!(output.statuses[0].status, r#"{"configured":false}"#);
/// # Ok(())
/// # }
/// ```
///
/// # Errors
/// A method without an answer returns an error that *suspends* the call. Pass it on with `?`, and never unwrap it. The host then executes
/// the request and calls the function again from its start. If you ignore the error, the SDK discards the function's result. A method
/// also fails, fatally, if a document does not match its type.
#[derive(Debug)]
pub struct Cluster {
    input: Input,
    answers: BTreeMap<String, ResultEntry>,
    /// The function is a pointer, so that modules do not contain its code.
    fake: Option<(RefCell<FakeCluster>, FakeAnswer)>,
    state: RefCell<State>,
}

type FakeAnswer = fn(&mut FakeCluster, &Request) -> Result<RequestResult, HandlerError>;

#[derive(Debug, Default)]
struct State {
    /// The number of reads so far, by name.
    reads: BTreeMap<String, usize>,
    sent: Vec<Request>,
    suspension: Option<Output>,
}

#[allow(clippy::missing_errors_doc, reason = "the type documents the errors")]
impl Cluster {
    /// Calls a straight-line function with the object of the input. [`reconciler!`](crate::reconciler) does this for you.
    pub fn run<T: DeserializeOwned>(
        input: &Input,
        function: impl FnOnce(T, &Cluster) -> Result<Output, HandlerError>,
    ) -> Result<Output, HandlerError> {
        let mut input = input.clone();
        let cluster = Cluster {
            answers: take_answers(&mut input),
            input,
            fake: None,
            state: RefCell::default(),
        };
        let result = function(cluster.input.object()?, &cluster);
        cluster.state.into_inner().suspension.map_or(result, Ok)
    }

    /// Returns the input of the call, with the parameters and the time.
    pub fn input(&self) -> &Input {
        &self.input
    }

    /// Returns the reason for the run.
    pub fn trigger(&self) -> Trigger {
        self.input.trigger()
    }

    /// Returns the latest time of `watch.schedule` that the object has lived through, whatever has started the run.
    pub fn last_tick(&self) -> Option<String> {
        self.input.last_tick()
    }

    /// Returns an object, or `None` if it does not exist.
    pub fn get<T: DeserializeOwned>(
        &self,
        kind: Resource,
        location: impl Into<Location>,
    ) -> Result<Option<T>, HandlerError> {
        self.find(kind.get(location).into())
    }

    /// Works like [`get`](Cluster::get) for a read with options, such as `POD.get(("shop", "web")).follow(&[])`.
    pub fn get_with<T: DeserializeOwned>(
        &self,
        get: Kubernetes<Get>,
    ) -> Result<Option<T>, HandlerError> {
        self.find(get.into())
    }

    /// Returns the objects of a list, such as `POD.list("shop").labels("app=web")`.
    pub fn list<T: DeserializeOwned>(
        &self,
        list: Kubernetes<List>,
    ) -> Result<Vec<T>, HandlerError> {
        self.read(list)?.objects()
    }

    /// Returns the object of an entry of the desired set as the host last saw it, or `None`.
    pub fn member<T: DeserializeOwned>(&self, entry: &str) -> Result<Option<T>, HandlerError> {
        self.find(member(entry))
    }

    /// Returns the value of a basic key of the config store, or `None`.
    pub fn config(&self, key: impl Into<String>) -> Result<Option<String>, HandlerError> {
        self.value(Basic::new(key).get().into())
    }

    /// Returns the value of a secret of the secret store, or `None`.
    pub fn secret<T: DeserializeOwned>(
        &self,
        name: impl Into<String>,
    ) -> Result<Option<T>, HandlerError> {
        self.value(Secret::new(name).get().into())
    }

    /// Returns the response to a GET request, whatever its status. To set headers, use [`read`](Cluster::read).
    pub fn fetch(&self, url: impl Into<String>) -> Result<HttpResponse, HandlerError> {
        self.read(Http::get(url))?.response().cloned()
    }

    /// Returns the log of a container, or `None` if the Pod does not exist.
    pub fn logs(&self, logs: Logs) -> Result<Option<Log>, HandlerError> {
        self.find(logs.into())
    }

    /// Returns all served kinds, in each of their versions.
    pub fn kinds(&self) -> Result<Vec<Kind>, HandlerError> {
        self.read(discovery::kinds())?.kinds()
    }

    /// Returns the version of the API server.
    pub fn server_version(&self) -> Result<ServerVersion, HandlerError> {
        self.read(discovery::server_version())?.server_version()
    }

    /// Returns the result of any read.
    pub fn read(&self, operation: impl Into<Operation>) -> Result<RequestResult, HandlerError> {
        self.read_all([operation])?.pop().ok_or_else(suspended)
    }

    /// Returns the results of reads that the host executes together.
    pub fn read_all<O: Into<Operation>>(
        &self,
        operations: impl IntoIterator<Item = O>,
    ) -> Result<Vec<RequestResult>, HandlerError> {
        self.read_requests(
            operations
                .into_iter()
                .map(|operation| Request::new("", operation))
                .collect(),
        )
    }

    /// Works like [`read_all`](Cluster::read_all) for requests with options, such as a partition. Replaces their names.
    pub fn read_requests(
        &self,
        mut requests: Vec<Request>,
    ) -> Result<Vec<RequestResult>, HandlerError> {
        for request in &mut requests {
            let name = read_name::of(request);
            let mut state = self.state.borrow_mut();
            let count = state.reads.entry(name.clone()).or_default();
            *count += 1;
            request.request_name = if *count == 1 {
                name
            } else {
                format!("{name}#{count}")
            };
        }
        self.answer(requests, try_read, Output::read)
    }

    /// Executes a write now, and returns its result. The name must be unique within the function. A later run sends the write again, so
    /// check first whether it is needed.
    pub fn send(
        &self,
        name: &str,
        operation: impl Into<Operation>,
    ) -> Result<RequestResult, HandlerError> {
        self.send_request(Request::new(name, operation))
    }

    /// Works like [`send`](Cluster::send) for a request with options.
    pub fn send_request(&self, mut request: Request) -> Result<RequestResult, HandlerError> {
        let name = &request.request_name;
        if self
            .state
            .borrow()
            .sent
            .iter()
            .any(|sent| sent.request_name == *name)
        {
            return Err(HandlerError::fatal(format!(
                "two writes are named `{name}`; give each `send` its own name"
            )));
        }
        self.state.borrow_mut().sent.push(request.clone());
        request.request_name.insert_str(0, "send#");
        self.answer(vec![request], |_| None, Output::request)?
            .pop()
            .ok_or_else(suspended)
    }

    /// Runs a command with [`send`](Cluster::send). The name must stand for the same command in every round. For a timeout, use
    /// [`send_request`](Cluster::send_request) and [`RequestResult::exec_output`].
    pub fn exec(&self, name: &str, exec: Exec) -> Result<ExecOutput, HandlerError> {
        self.send(name, exec)?.exec_output()
    }

    /// Asks for a [review](Resource::review) with [`send`](Cluster::send).
    pub fn review(&self, name: &str, review: Kubernetes<Create>) -> Result<Review, HandlerError> {
        self.send(name, review)?.review()
    }

    /// Returns the commands so far, for tests.
    pub fn commands(&self) -> Vec<SentCommand> {
        self.sent().iter().filter_map(SentCommand::of).collect()
    }

    /// Returns the requests of [`send`](Cluster::send) so far, for tests.
    pub fn sent(&self) -> Vec<Request> {
        self.state.borrow().sent.clone()
    }

    fn find<T: DeserializeOwned>(&self, operation: Operation) -> Result<Option<T>, HandlerError> {
        let result = self.read(operation)?;
        result.found()?.map(|_| result.object()).transpose()
    }

    fn value<T: DeserializeOwned>(&self, operation: Operation) -> Result<Option<T>, HandlerError> {
        let stored: Option<BTreeMap<String, Box<RawValue>>> = self.find(operation)?;
        let value = stored.as_ref().and_then(|stored| stored.get("value"));
        value
            .map(|value| json::read(value.get(), "the stored value"))
            .transpose()
    }

    fn answer(
        &self,
        mut requests: Vec<Request>,
        ask: fn(&[Request]) -> Option<Vec<RequestResult>>,
        add: fn(Output, Request) -> Output,
    ) -> Result<Vec<RequestResult>, HandlerError> {
        if let Some((fake, answer)) = &self.fake {
            return requests
                .iter()
                .map(|request| answer(&mut fake.borrow_mut(), request))
                .collect();
        }
        let mut state = self.state.borrow_mut();
        // After an ignored suspension, further requests rest on made-up values.
        if state.suspension.is_none() {
            let known = Vec::from_iter(requests.iter().map(|request| self.answer_to(request)));
            requests.retain(|request| self.answer_to(request).is_none());
            let asked = if requests.is_empty() {
                Some(Vec::new())
            } else {
                ask(&requests)
            };
            if let Some(mut asked) = asked.map(Vec::into_iter) {
                let answers = known
                    .into_iter()
                    .filter_map(|known| known.cloned().or_else(|| asked.next()));
                return Ok(answers.collect());
            }
            state.suspension = Some(requests.into_iter().fold(Output::new(), add).again());
        }
        Err(suspended())
    }

    fn answer_to(&self, request: &Request) -> Option<&RequestResult> {
        match self.answers.get(&request.request_name)? {
            ResultEntry::One(result) => Some(result),
            ResultEntry::Group(_) => None,
        }
    }
}

/// Returns an output whose desired set has these members, by the names of their entries.
pub fn desired<N: Into<String>, C: Into<Content>>(
    members: impl IntoIterator<Item = (N, C)>,
) -> Output {
    let entries = members
        .into_iter()
        .map(|(name, content)| DesiredEntry::new(name, content));
    Output::new().desired(DesiredSet::new().with_entries(entries))
}

/// Returns the read of a member, for [`Cluster::read_all`].
pub fn member(entry: &str) -> Operation {
    Extension::new("configurator.dev/member")
        .request("get", entry)
        .into()
}

/// Removes the answers from an input, so that the function sees the same `last` in every round.
fn take_answers(input: &mut Input) -> BTreeMap<String, ResultEntry> {
    let Some(last) = &mut input.last else {
        return BTreeMap::new();
    };
    let (answers, rest): (Vec<_>, Vec<_>) = std::mem::take(&mut last.request_results)
        .into_iter()
        .partition(|(name, _)| name.starts_with("read#") || name.starts_with("send#"));
    if !answers.is_empty() && rest.is_empty() && last.start_time.is_none() {
        input.last = None;
    } else {
        last.request_results = rest;
    }
    answers.into_iter().collect()
}

/// Returns the results of reads, if the host has them at hand. A native build has no host.
fn try_read(reads: &[Request]) -> Option<Vec<RequestResult>> {
    if cfg!(target_arch = "wasm32") {
        cached_reads::try_read(reads)
    } else {
        None
    }
}

fn suspended() -> HandlerError {
    HandlerError::retry(
        "the call is suspended until the host has answered; pass this error on with `?`",
    )
}
