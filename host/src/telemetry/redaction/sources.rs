//! Finds the secrets in what a handler receives and returns.

use std::slice;
use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_cluster::objects::text;
use configurator_core::desired::Content;
use configurator_core::document::Document;
use configurator_core::endpoint::secret_fields::SecretFields;
use configurator_core::handler::{HandlerInput, HandlerOutput, ResourceObject};
use configurator_core::request::{ExecRequest, Operation, Request, SinkName};
use configurator_core::result::{HttpResponse, RequestResult, ResultEntry};
use configurator_core::run::Run;
use memchr::memmem::Finder;
use serde_json::{Value, json};

use super::answers::{credentials_in_response, may_issue_credentials};
use super::differences::differences;
use super::echoes::repeated_lines;
use super::encodings::latin1;
use super::matcher::CUT;
use super::presumption::{ends_like_a_credential, is_credential, is_word, reach_of};
use super::{MAX_MESSAGE, Reach, Redactor, commands, fetched, for_each_text, trimmed};

/// The number of notes that a machine keeps. A machine may get a new token in each entry.
const MAX_NOTES: usize = 256;

/// A place that may hold secrets.
#[derive(Clone)]
pub(crate) enum Source {
    /// One of [`Run::secrets`](configurator_core::run::Run::secrets): a response of the secret store, or a note of an earlier redactor.
    Known(Document),
    /// A value that the host sends to the secret store.
    Stored(Document),
    /// A value that a handler returns for the secret store.
    Returned(Document),
    /// An object that may be a Secret or a TokenRequest.
    Object(Document),
    /// A Secret, or a patch to one.
    Secret(Document),
    /// The value of a header with a credential.
    Header(String),
    /// An HTTP body that may hand out a credential, as an OAuth login does.
    Login(Vec<u8>),
    /// An HTTP body with secrets at known places.
    Fetched(SecretFields, Vec<u8>),
    /// The answer to an HTTP write, which may show a credential under any name.
    Answer(HttpResponse),
    /// The body of a TokenReview.
    Review(Document),
    /// Commands, and the documents that their handler has received.
    Commands(Vec<ExecRequest>, Vec<Document>),
    /// The result of a command, or a log.
    Output(Document),
    /// The standard input of a command, and its result.
    Echo(Vec<u8>, Document),
    /// The message of a command that failed.
    Failure(String),
    /// The texts of a call, and those that do not depend on its secure random numbers or are public anyway.
    Drawn { live: String, public: String },
}

impl Source {
    pub(crate) fn of_input(input: &HandlerInput) -> Vec<Self> {
        // The members of a set are results of no request.
        watched_objects(input)
            .chain(results_in(&input.request_results).flat_map(|result| &result.query_objects))
            .filter_map(Self::of_object)
            .collect()
    }

    /// Returns the source for the commands among these requests.
    fn of_commands<'a>(
        requests: impl Iterator<Item = &'a Request>,
        input: &HandlerInput,
    ) -> Option<Self> {
        let commands = Vec::from_iter(requests.filter_map(|request| match &request.operation {
            Operation::Exec(command) => Some(command.clone()),
            _ => None,
        }));
        let rounds = input
            .last
            .iter()
            .flat_map(|last| results_in(&last.request_results));
        let results = results_in(&input.request_results).chain(rounds);
        let public = results.filter(|result| result.sink != SinkName::Secretstore);
        let received = watched_objects(input)
            .chain(public.flat_map(|result| &result.query_objects))
            .chain([&input.context.parameters]);
        (!commands.is_empty()).then(|| Self::Commands(commands, received.cloned().collect()))
    }

    pub(crate) fn of_output(input: &HandlerInput, output: &HandlerOutput) -> Vec<Self> {
        let requests = output
            .requests
            .resource_requests
            .iter()
            .chain(&output.reads);
        let mut sources = Vec::from_iter(Self::of_commands(requests.clone(), input));
        for request in requests {
            match &request.operation {
                Operation::Kubernetes(request) if request.plural == "tokenreviews" => {
                    sources.extend(request.body.clone().map(Self::Review));
                }
                Operation::Http(request) => {
                    let credentials = request
                        .headers
                        .iter()
                        .filter(|(name, _)| is_credential(name));
                    sources.extend(credentials.map(|(_, value)| Self::Header(value.clone())));
                }
                operation => sources.extend(Self::of_write(operation)),
            }
        }
        let entries = output.desired.iter().flat_map(|set| &set.entries);
        sources.extend(entries.filter_map(|entry| Self::of_entry(&entry.content)));
        sources
    }

    /// Returns what a request writes to a Secret or the secret store.
    fn of_write(operation: &Operation) -> Option<Self> {
        match operation {
            Operation::Secret(secret) => secret.value.clone().map(Self::Returned),
            Operation::Kubernetes(it) if it.group.is_empty() && it.plural == "secrets" => {
                it.body.clone().map(Self::Secret)
            }
            _ => None,
        }
    }

    fn of_entry(content: &Content) -> Option<Self> {
        match content {
            Content::Secret(secret) => secret.value.clone().map(Self::Returned),
            Content::Kubernetes(object) => Self::of_object(object),
            Content::Config(_) => None,
        }
    }

    /// Returns the sources in executed requests and their results.
    pub(crate) fn of_exchange<'a>(
        requests: impl Iterator<Item = &'a Request>,
        results: &[RequestResult],
    ) -> Vec<Self> {
        let mut sources = Vec::from_iter(requests.filter_map(|request| match &request.operation {
            Operation::Secret(secret) => secret.value.clone().map(Self::Stored),
            Operation::Http(_) if may_issue_credentials(&request.operation) => {
                let result = (results.iter()).find(|it| it.request_name == request.name)?;
                result.http_response.clone().map(Self::Answer)
            }
            Operation::Exec(exec) => {
                let result = results
                    .iter()
                    .find(|result| result.request_name == request.name)?;
                Some(match &result.error {
                    Some(fault) => Self::Failure(fault.message.clone()),
                    None => Self::Echo(exec.stdin.clone()?, result.query_objects.first()?.clone()),
                })
            }
            _ => None,
        }));
        for result in results {
            sources.extend(
                result
                    .query_objects
                    .iter()
                    .filter_map(|object| match result.sink {
                        SinkName::Secretstore => Some(Self::Known(object.clone())),
                        SinkName::Kubernetes if is_container_output(object) => {
                            Some(Self::Output(object.clone()))
                        }
                        _ => Self::of_object(object),
                    }),
            );
            sources.extend(result.http_response.iter().filter_map(|response| {
                Some(Self::Fetched(
                    SecretFields::of(&response.headers)?,
                    response.body.clone(),
                ))
            }));
            if let Some(response) = &result.http_response
                && memchr::memchr3_iter(b'"', b'\\', b'=', &response.body)
                    .filter_map(|end| response.body.get(..end))
                    .any(ends_like_a_credential)
            {
                sources.push(Self::Login(response.body.clone()));
            }
        }
        sources
    }

    /// Rules out most objects without parsing them.
    fn of_object(object: &Document) -> Option<Self> {
        static MARKS: LazyLock<[Finder<'static>; 4]> = LazyLock::new(|| {
            ["\"Secret\"", "\"TokenRequest\"", "\"type\":", "\"data\":"].map(Finder::new)
        });
        let [secret, token_request, type_field, data_field] = &*MARKS;
        let has = |mark: &Finder<'_>| mark.find(object.as_str().as_bytes()).is_some();
        let may_hold_secrets =
            has(secret) || has(token_request) || has(type_field) && has(data_field);
        may_hold_secrets.then(|| Self::Object(object.clone()))
    }

    pub(crate) fn size(&self) -> usize {
        match self {
            Self::Known(document)
            | Self::Stored(document)
            | Self::Returned(document)
            | Self::Object(document)
            | Self::Review(document)
            | Self::Output(document)
            | Self::Secret(document) => document.size(),
            Self::Header(text) | Self::Failure(text) => text.len(),
            Self::Answer(response) => {
                let headers = response.headers.iter().map(|(_, value)| value.len());
                response.body.len() + headers.sum::<usize>()
            }
            Self::Commands(commands, received) => {
                let arguments = commands
                    .iter()
                    .flat_map(|exec| &exec.command)
                    .map(String::len);
                let inputs = commands.iter().flat_map(|exec| &exec.stdin).map(Vec::len);
                arguments
                    .chain(inputs)
                    .chain(received.iter().map(Document::size))
                    .sum()
            }
            Self::Echo(input, output) => input.len() + output.size(),
            Self::Login(body) | Self::Fetched(_, body) => body.len(),
            Self::Drawn { live, public } => live.len() + public.len(),
        }
    }
}

/// Returns the values that an output writes to Secrets or the secret store, each with the name of its request. An entry has none.
pub(crate) fn secret_values(output: &HandlerOutput) -> Vec<(Option<&str>, String)> {
    let requests = output.requests.resource_requests.iter();
    let requests = requests.map(|it| (Some(&*it.name), Source::of_write(&it.operation)));
    let entries = output.desired.iter().flat_map(|set| &set.entries);
    let entries = entries.map(|entry| (None, Source::of_entry(&entry.content)));
    let mut found = Vec::new();
    for (request, source) in requests.chain(entries) {
        match source {
            Some(Source::Returned(value)) => {
                for_each_text("", &value.to_value(), &mut |_, text| {
                    found.push((request, text.to_owned()));
                })
            }
            Some(Source::Secret(secret) | Source::Object(secret)) => {
                let secret = secret.to_value();
                if matches!(text(&secret, "/kind"), "" | "Secret") {
                    found.extend(values_of(&secret).map(|(_, value)| (request, value)));
                }
            }
            _ => {}
        }
    }
    found
}

fn watched_objects(input: &HandlerInput) -> impl Iterator<Item = &Document> {
    let watched = match &input.resource_object {
        ResourceObject::One(object) => slice::from_ref(object),
        ResourceObject::Batch(objects) => objects,
    };
    watched.iter().map(|watched| &watched.object)
}

pub(crate) fn results_in(
    entries: &[(String, ResultEntry)],
) -> impl Iterator<Item = &RequestResult> {
    entries.iter().flat_map(|(_, entry)| match entry {
        ResultEntry::One(result) => slice::from_ref(result),
        ResultEntry::Group(results) => results,
    })
}

/// Returns whether a document of the Kubernetes sink is the result of a command, or a log. The host itself writes both.
pub(crate) fn is_container_output(document: &Document) -> bool {
    [r#"{"exitCode":"#, r#"{"log":"#]
        .iter()
        .any(|start| document.as_str().starts_with(start))
}

/// The number of texts in one answer that count as credentials. A long list of ids must not fill the redactor.
const MAX_ANSWERED: usize = 256;

type Found = Vec<(Reach, String)>;

impl Redactor {
    /// Returns a redactor for all secrets that a run has learned.
    #[must_use]
    pub fn of_run(run: &Run) -> Self {
        let mut redactor = Self::default();
        redactor.learn_from(&Vec::from_iter(
            run.secrets().iter().cloned().map(Source::Known),
        ));
        redactor
    }

    /// Learns the secrets in these sources. Returns a note of the new ones, which a run keeps across pauses and entries.
    pub(crate) fn learn_from(&mut self, sources: &[Source]) -> Option<Document> {
        let mut found = Found::new();
        for source in sources {
            match source {
                Source::Known(note) if is_note(note) => {
                    for (reach, value) in note.read::<Found>().unwrap_or_default() {
                        self.add(reach, &value);
                    }
                }
                Source::Known(response) => self.learn([response]),
                Source::Stored(value) => self.learn_values([value]),
                Source::Returned(value) => {
                    for_each_text("", &value.to_value(), &mut |key, value| {
                        collect(key, value, &mut found)
                    })
                }
                Source::Object(object) => collect_object(&object.to_value(), &mut found),
                Source::Secret(secret) => collect_secret(&secret.to_value(), &mut found),
                // The scheme, such as `Bearer`, is public.
                Source::Header(value) => {
                    let credential = value
                        .split_once(' ')
                        .filter(|(scheme, _)| is_scheme(scheme));
                    collect(
                        "token",
                        credential.map_or(value, |(_, rest)| rest),
                        &mut found,
                    );
                }
                // An id looks the same, and a status may need that.
                Source::Answer(response) => found.extend(
                    (credentials_in_response(response)
                        .into_iter()
                        .take(MAX_ANSWERED))
                    .map(|text| (Reach::Messages, text)),
                ),
                Source::Review(review) => {
                    collect("", text(&review.to_value(), "/spec/token"), &mut found)
                }
                Source::Commands(all, received) => {
                    found.extend(commands::credentials(all, received));
                    collect_all(self.quoted_forms(), &mut found);
                }
                Source::Failure(message) => {
                    collect_all(self.secrets_in_output(message), &mut found);
                    collect_all(self.suspects_in_error(message), &mut found);
                }
                Source::Echo(input, output) => {
                    let (input, output) = (String::from_utf8_lossy(input), output.to_value());
                    // The standard output is data, which a status may need.
                    for (stream, reach) in [("/stdout", Reach::Messages), ("/stderr", Reach::Names)]
                    {
                        let lines = repeated_lines(&input, text(&output, stream));
                        found.extend(lines.into_iter().map(|line| (reach, line)));
                    }
                }
                Source::Output(output) => {
                    let output = output.to_value();
                    collect_all(self.suspects_in_error(text(&output, "/stderr")), &mut found);
                    let cut = (output.get("truncated") == Some(&true.into())).then_some(CUT);
                    for stream in ["/stdout", "/stderr", "/log"] {
                        let mut stream = text(&output, stream).to_owned();
                        stream.extend(cut);
                        collect_all(self.secrets_in_output(&stream), &mut found);
                    }
                }
                // A random value may also be an id, which a status needs.
                Source::Drawn { live, public } => {
                    let values = differences(live, public).into_iter();
                    found.extend(values.map(|value| (Reach::Messages, value.to_owned())));
                }
                Source::Fetched(fields, body) => {
                    let secrets = fetched::secrets_in(fields, body).into_iter();
                    found.extend(secrets.map(|secret| (Reach::Data, secret)));
                }
                Source::Login(body) => {
                    collect_response(trimmed(&String::from_utf8_lossy(body)), &mut found);
                }
            }
        }
        found.retain(|(reach, value)| self.add(*reach, value));
        Document::of(&found).ok().filter(|_| !found.is_empty())
    }

    /// Learns all values of a Kubernetes Secret, even the public ones.
    pub(crate) fn learn_secret(&mut self, secret: &Value) {
        for (_, value) in values_of(secret) {
            self.add(Reach::Names, &value);
        }
    }
}

/// Returns whether one of a run's secrets is a note. The responses of the store are objects.
fn is_note(known: &Document) -> bool {
    known.as_str().starts_with('[')
}

/// Returns the secrets in a note, except the words that only messages hide.
pub(crate) fn noted_secrets(known: &Document) -> impl Iterator<Item = String> {
    let found = known.read::<Found>().unwrap_or_default().into_iter();
    found.filter_map(|(reach, secret)| {
        (reach != Reach::Messages || !is_word(&secret)).then_some(secret)
    })
}

/// Drops the oldest notes above the limit.
pub(crate) fn limit_notes(known: &mut Vec<Document>) {
    let mut notes = known.iter().filter(|known| is_note(known)).count();
    known.retain(|known| {
        let is_dropped = notes > MAX_NOTES && is_note(known);
        notes -= usize::from(is_dropped);
        !is_dropped
    });
}

/// Collects the credentials in a response, which is JSON or a form.
fn collect_response(body: &str, found: &mut Found) {
    if let Ok(json) = serde_json::from_str(body) {
        return collect_fields("", &json, found);
    }
    let fields = body.split('&').filter_map(|field| field.split_once('='));
    let fields = fields.map(|(name, value)| (name.into(), value.into()));
    for (name, value) in form_urlencoded::parse(body.as_bytes()).chain(fields) {
        if !name.contains(char::is_whitespace) {
            collect_fields(&name, &value.into(), found);
        }
    }
}

/// Collects the credentials at or below a field. The name of a credential also covers its `value`, and the items of a list.
fn collect_fields(name: &str, value: &Value, found: &mut Found) {
    let is_named = ends_like_a_credential(name.as_bytes()) && is_credential(name);
    match value {
        Value::String(text) if is_named => collect(name, text, found),
        Value::Number(number) if is_named => collect(name, &number.to_string(), found),
        Value::String(text) if text.starts_with('{') => {
            collect_fields("", &serde_json::from_str(text).unwrap_or_default(), found)
        }
        Value::Array(items) => (items.iter()).for_each(|item| collect_fields(name, item, found)),
        Value::Object(fields) => {
            for (key, field) in fields {
                let is_content = is_named && matches!(&**key, "value" | "text" | "data");
                collect_fields(if is_content { name } else { key }, field, found);
            }
        }
        _ => {}
    }
}

fn collect_object(object: &Value, found: &mut Found) {
    match (text(object, "/apiVersion"), text(object, "/kind")) {
        ("v1", "Secret") => collect_secret(object, found),
        // The items of a list may omit their kind.
        (_, "") if object.get("type").is_some() => collect_secret(object, found),
        (_, "TokenRequest") => collect("", text(object, "/status/token"), found),
        _ => {}
    }
}

fn collect_secret(secret: &Value, found: &mut Found) {
    // A JSON patch is an array.
    for operation in secret.as_array().into_iter().flatten() {
        let (mut path, value) = (
            text(operation, "/path").split('/').skip(1),
            operation.get("value"),
        );
        match (path.next(), path.next()) {
            (Some(field), Some(key)) => collect_secret(&json!({field: {key: value}}), found),
            (Some(field), None) => collect_secret(&json!({field: value}), found),
            (None, _) => {}
        }
    }
    let names = [
        text(secret, "/metadata/name"),
        text(secret, "/metadata/namespace"),
    ];
    for (key, value) in values_of(secret).filter(|(_, value)| !names.contains(&value.as_str())) {
        collect(key, &value, found);
        // A value may be a file with credentials, such as `.dockerconfigjson`.
        for_each_text(
            "",
            &serde_json::from_str(trimmed(&value)).unwrap_or_default(),
            &mut |key, value| {
                if is_credential(key) {
                    collect(key, value, found);
                }
            },
        );
    }
}

/// Returns the keys and the values of a Secret. A binary value comes twice: in base64, and as much of its [`latin1`] as a message holds.
fn values_of(secret: &Value) -> impl Iterator<Item = (&str, String)> {
    let fields = |name: &str| {
        let fields = secret
            .get(name)
            .and_then(Value::as_object)
            .into_iter()
            .flatten();
        fields.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?.to_owned())))
    };
    let decode = |value: String| match STANDARD.decode(&value).map(String::from_utf8) {
        Ok(Ok(text)) => vec![text],
        Ok(Err(binary)) => vec![
            value,
            latin1(
                binary
                    .as_bytes()
                    .chunks(MAX_MESSAGE)
                    .next()
                    .unwrap_or_default(),
            ),
        ],
        Err(_) => vec![value],
    };
    fields("data")
        .flat_map(move |(key, value)| decode(value).into_iter().map(move |form| (key, form)))
        .chain(fields("stringData"))
}

fn collect(key: &str, value: &str, found: &mut Found) {
    found.extend(reach_of(key, value).map(|reach| (reach, value.to_owned())));
}

fn collect_all(credentials: impl IntoIterator<Item = String>, found: &mut Found) {
    for credential in credentials {
        collect("", &credential, found);
    }
}

fn is_scheme(text: &str) -> bool {
    text.len() <= 10 && text.bytes().all(|byte| byte.is_ascii_alphabetic())
}
