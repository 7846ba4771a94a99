//! The client for the cloud API. An exchange spans several entries (invocations) of a handler, because the handler only returns requests
//! and receives the responses in its next entry.

use std::time::Duration;

use configurator_sdk::http::Http;
use configurator_sdk::secretstore::Secret;
use configurator_sdk::{HandlerError, HttpResponse, Input, Output, Request};
use serde::{Deserialize, Serialize};

use crate::resource::{MoveToVpc, Spec};

/// The name of the request for the access key. Every output with requests includes it, because an entry receives only the results that the
/// previous entry requested.
const KEY: &str = "key";
/// The default wait when the cloud is busy and sends no `Retry-After`.
const DEFAULT_BUSY_WAIT: Duration = Duration::from_secs(1);

/// A handler's client for the cloud API.
#[derive(Debug)]
pub struct Cloud<'a> {
    /// The input of the current call.
    pub input: &'a Input,
    /// The spec of the move.
    pub spec: Spec,
    /// The parameters from the Configurator.
    pub parameters: Parameters,
    /// The secret part of the access key, once the handler has read it.
    key: Option<String>,
}

/// `spec.parameters` of the Configurator.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Parameters {
    /// The base URL of the cloud API, without a trailing slash.
    pub endpoint: String,
    /// The interval between two polls of an operation.
    pub poll_milliseconds: u64,
    /// The number of network interfaces that `raiseQuota` requests.
    #[serde(default)]
    pub interface_quota: u32,
}

/// The outcome of a set of queries.
pub enum QueryOutcome<'a, const N: usize> {
    /// The responses, in the order of the queries.
    Ready([CloudResponse<'a>; N]),
    /// The responses are not available yet. The output requests them.
    Pending(Box<Output>),
}

/// A response from the cloud, other than "busy".
#[derive(Debug, Clone, Copy)]
pub struct CloudResponse<'a> {
    response: &'a HttpResponse,
}

/// The cloud's reason for refusing a request.
#[derive(Debug, Deserialize)]
struct Refusal {
    #[serde(default)]
    code: String,
    #[serde(default)]
    message: String,
}

impl<'a> Cloud<'a> {
    /// Creates the client for this call.
    ///
    /// # Errors
    /// Fails fatally if the object or the parameters lack a field, or the secret is not text. Also fails if the request for the key failed.
    /// A retry may fix that failure.
    pub fn of(input: &'a Input) -> Result<Cloud<'a>, HandlerError> {
        #[derive(Deserialize)]
        struct StoredSecret {
            value: String,
        }
        let key = input
            .answer(KEY)
            .map(|result| result.object::<StoredSecret>());
        Ok(Cloud {
            input,
            spec: MoveToVpc::of(input)?.spec,
            parameters: input.parameters()?,
            key: key.transpose()?.map(|stored| stored.value),
        })
    }

    /// Returns the interval between two polls of an operation.
    pub fn poll_interval(&self) -> Duration {
        Duration::from_millis(self.parameters.poll_milliseconds)
    }

    /// Returns an output that requests the key, unless the key is already available.
    pub fn fetch_key(&self) -> Option<Output> {
        let request_key = || Output::new().request(self.key_request()).again();
        self.key.is_none().then(request_key)
    }

    /// Returns an output that requests the key for the next entry.
    pub fn output(&self) -> Output {
        Output::new().request(self.key_request())
    }

    /// Returns an output that waits for a busy cloud. It has no requests to the cloud, because the host would send them before the wait.
    pub fn back_off(&self, delay: Duration) -> Output {
        self.output().again_after(delay)
    }

    /// Returns an authenticated GET request.
    pub fn get(&self, name: impl Into<String>, path: &str) -> Request {
        self.authenticated(name, Http::get(self.url(path)))
    }

    /// Returns an authenticated POST request with an idempotency key, so that the cloud executes it only once even if it arrives twice.
    /// The next entry reads a refusal.
    ///
    /// # Errors
    /// Fails fatally if serializing the body as JSON fails.
    pub fn post<T: Serialize>(
        &self,
        name: impl Into<String>,
        path: &str,
        body: &T,
        idempotency_key: String,
    ) -> Result<Request, HandlerError> {
        let post = Http::post(self.url(path))
            .header("content-type", "application/json")
            .header("idempotency-key", idempotency_key)
            .body(serde_json::to_vec(body)?);
        // The public address service ignores the key, and would bind an address twice.
        let post = match path.ends_with("/bind") {
            true => post,
            false => post.repeatable(),
        };
        Ok(self.authenticated(name, post).catch_error())
    }

    /// Sends queries. Returns their responses in a later entry, once all of them have arrived.
    ///
    /// # Errors
    /// Fails fatally if the cloud rejects the key.
    pub fn query<const N: usize>(
        &self,
        queries: &[String; N],
    ) -> Result<QueryOutcome<'a, N>, HandlerError> {
        if let Some(request_output) = self.fetch_key() {
            return Ok(QueryOutcome::Pending(request_output.into()));
        }
        let request_output = || {
            let queries = queries.iter().enumerate();
            let queries = queries.map(|(number, path)| self.get(query_name(number), path));
            self.output().with_requests(queries)
        };
        let mut responses = Vec::new();
        for number in 0..N {
            match self.cloud_response(&query_name(number))? {
                None => return Ok(QueryOutcome::Pending(request_output().again().into())),
                Some(Err(busy)) => {
                    return Ok(QueryOutcome::Pending(self.back_off(busy).into()));
                }
                Some(Ok(cloud_response)) => responses.push(cloud_response),
            }
        }
        let responses = responses.try_into();
        responses
            .map(QueryOutcome::Ready)
            .map_err(|_| HandlerError::fatal("a cloud query has no response; report this bug"))
    }

    /// Returns the response to the request with this name, if the previous entry sent it. If the cloud is busy, returns the time to wait
    /// instead.
    ///
    /// # Errors
    /// Fails fatally if the cloud rejects the key.
    pub fn cloud_response(
        &self,
        name: &str,
    ) -> Result<Option<Result<CloudResponse<'a>, Duration>>, HandlerError> {
        let Some(result) = self.input.answer(name) else {
            return Ok(None);
        };
        let response = result.response()?;
        let cloud_response = CloudResponse { response };
        Ok(Some(match response.status {
            401 | 403 => {
                let refusal = cloud_response.refusal();
                let message = format!(
                    "the cloud does not accept the access key: {}",
                    refusal.message
                );
                return Err(HandlerError::fatal(message).code("AuthFailure"));
            }
            429 | 500.. => {
                let seconds = response.header("retry-after");
                let seconds = seconds.and_then(|seconds| seconds.parse().ok());
                Err(seconds.map_or(DEFAULT_BUSY_WAIT, Duration::from_secs))
            }
            _ => Ok(cloud_response),
        }))
    }

    fn key_request(&self) -> Request {
        Request::new(KEY, Secret::new(self.spec.secret_key.as_str()).get())
    }

    fn url(&self, path: &str) -> String {
        [&self.parameters.endpoint, path].concat()
    }

    fn authenticated(&self, name: impl Into<String>, http: Http) -> Request {
        let key = self.key.as_deref().unwrap_or_default();
        let http = http
            .header("x-secret-id", self.spec.secret_id.as_str())
            .header("x-secret-key", key);
        Request::new(name, http)
    }
}

fn query_name(number: usize) -> String {
    format!("query/{number}")
}

impl<'a> CloudResponse<'a> {
    /// Parses the body of a successful response.
    ///
    /// # Errors
    /// Returns the cloud's refusal with its code. The refusal is fatal unless its status is 409. Also fails fatally if the body is not a
    /// `T`.
    pub fn read<T: Deserialize<'a>>(&self) -> Result<T, HandlerError> {
        match self.response.status {
            200..300 => self.response.json(),
            status => {
                let Refusal { code, message } = self.refusal();
                let error = match status {
                    409 => HandlerError::retry(message),
                    _ => HandlerError::fatal(message),
                };
                Err(error.code(code))
            }
        }
    }

    /// Parses the body of a successful response. Returns `None` if the resource does not exist.
    ///
    /// # Errors
    /// Fails like [`read`](Self::read).
    pub fn found<T: Deserialize<'a>>(&self) -> Result<Option<T>, HandlerError> {
        match self.response.status {
            404 => Ok(None),
            _ => self.read().map(Some),
        }
    }

    fn refusal(&self) -> Refusal {
        self.response.json().unwrap_or_else(|_| Refusal {
            code: String::new(),
            message: format!(
                "the cloud responded with the status {}",
                self.response.status
            ),
        })
    }
}
