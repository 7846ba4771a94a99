//! Accessors for the result of a request.

use serde::Deserialize;

use crate::{
    ErrorKind, HandlerError, HttpResponse, Json, RequestError, RequestResult, RequestSink, json,
    withheld,
};

impl RequestResult {
    /// Parses the first document of the response as `T`.
    ///
    /// # Errors
    /// Returns the request's error if it failed. That error is fatal unless a retry may help. Fails fatally if the response has no document,
    /// or the document is not a `T`. If the object may be absent, use [`RequestResult::found`].
    ///
    /// Also fails fatally if the host has withheld the content, because no rule grants `get`. A struct with only the identity and the
    /// version is always readable.
    pub fn object<'a, T: Deserialize<'a>>(&'a self) -> Result<T, HandlerError> {
        json::read(
            self.first(withheld::fields_of::<T>())?,
            &format!("the result `{}`", self.request_name),
        )
    }

    /// Returns the first document of the response.
    ///
    /// # Errors
    /// Fails like [`RequestResult::object`].
    pub fn object_json(&self) -> Result<&str, HandlerError> {
        self.first(None)
    }

    /// Returns the first document for a reader of these fields.
    fn first(&self, fields: Option<&[&str]>) -> Result<&str, HandlerError> {
        self.succeeded()?;
        let text = self.query_objects.first().ok_or_else(|| {
            HandlerError::fatal(format!("the result `{}` has no object", self.request_name))
        })?;
        withheld::check(self, text, fields)?;
        Ok(text)
    }

    /// Parses every document of the response as `T`. A list has one document per item.
    ///
    /// # Errors
    /// Fails like [`RequestResult::object`], except that a response without documents yields an empty list.
    pub fn objects<'a, T: Deserialize<'a>>(&'a self) -> Result<Vec<T>, HandlerError> {
        self.succeeded()?;
        // A transaction may mix values with deletions, which have none.
        if let [only] = self.query_objects.as_slice() {
            withheld::check(self, only, withheld::fields_of::<T>())?;
        }
        let description = format!("the result `{}`", self.request_name);
        self.query_objects
            .iter()
            .map(|text| json::read(text, &description))
            .collect()
    }

    /// Returns the first document of a `get`, or `None` if the object does not exist.
    ///
    /// Use it for requests with `onError: catchError` whose target may be absent.
    ///
    /// # Errors
    /// Fails if the request failed for a reason other than "not found". The error is fatal unless a retry may help.
    pub fn found(&self) -> Result<Option<&str>, HandlerError> {
        match &self.error {
            Some(error) if error.kind == ErrorKind::ResourceNotFound => Ok(None),
            Some(error) => Err(failure(&self.request_name, error)),
            None => Ok(self.query_objects.first().map(String::as_str)),
        }
    }

    /// Returns the HTTP response, regardless of its status.
    ///
    /// # Errors
    /// Fails like [`RequestResult::object`] if there is none. A refused write whose error you catch has one. Fails fatally if the request
    /// was not an HTTP request.
    pub fn response(&self) -> Result<&HttpResponse, HandlerError> {
        if self.http_response.is_none() {
            self.succeeded()?;
        }
        self.http_response.as_ref().ok_or_else(|| {
            HandlerError::fatal(format!(
                "the result `{}` is not the result of an HTTP request",
                self.request_name
            ))
        })
    }

    /// Checks that the request succeeded.
    ///
    /// # Errors
    /// Returns the request's error, with the name of the request. The error is fatal unless a retry may help.
    pub fn succeeded(&self) -> Result<(), HandlerError> {
        match &self.error {
            Some(error) => Err(failure(&self.request_name, error)),
            None => Ok(()),
        }
    }

    /// Creates the result of a successful request, as the host would. Use it in tests.
    pub fn answered<J: Into<Json>>(
        request_name: impl Into<String>,
        sink: RequestSink,
        objects: impl IntoIterator<Item = J>,
    ) -> RequestResult {
        RequestResult {
            request_name: request_name.into(),
            request_sink: sink,
            is_declarative: false,
            query_objects: objects
                .into_iter()
                .map(|object| object.into().into_string())
                .collect(),
            created_timestamp: "2026-01-01T00:00:00.000Z".to_owned(),
            finished_timestamp: Some("2026-01-01T00:00:00.000Z".to_owned()),
            error: None,
            http_response: None,
        }
    }

    /// Creates the result of an HTTP request whose response has a JSON body, as the host would. Use it in tests.
    pub fn responded(
        request_name: impl Into<String>,
        status: u16,
        body: impl Into<Json>,
    ) -> RequestResult {
        let nothing = std::iter::empty::<Json>();
        RequestResult {
            http_response: Some(HttpResponse {
                status,
                headers: Vec::new(),
                body: body.into().into_string().into_bytes(),
            }),
            ..RequestResult::answered(request_name, RequestSink::Http, nothing)
        }
    }

    /// Creates the result of a request with a caught failure, as the host would. Use it in tests.
    pub fn failed(
        request_name: impl Into<String>,
        sink: RequestSink,
        kind: ErrorKind,
        message: impl Into<String>,
    ) -> RequestResult {
        let error = RequestError {
            kind,
            message: message.into(),
            retryable: retryable(kind),
            status: None,
        };
        RequestResult {
            error: Some(error),
            ..RequestResult::answered(request_name, sink, std::iter::empty::<Json>())
        }
    }
}

fn failure(request_name: &str, error: &RequestError) -> HandlerError {
    let message = format!("the request `{request_name}` failed: {}", error.message);
    if error.retryable {
        HandlerError::retry(message)
    } else {
        HandlerError::fatal(message)
    }
}

/// Returns whether the contract defines this kind of error as retryable.
fn retryable(kind: ErrorKind) -> bool {
    match kind {
        ErrorKind::ResourceNotFound
        | ErrorKind::ResourceConflict
        | ErrorKind::ResourceMutation
        | ErrorKind::ApiServerUnavailable
        | ErrorKind::ConfigstoreUnavailable
        | ErrorKind::SecretstoreUnavailable
        | ErrorKind::HttpUnavailable
        | ErrorKind::ExtensionUnavailable => true,
        ErrorKind::RetryExceedLimit
        | ErrorKind::ResourceGeneric
        | ErrorKind::ResourcePermission
        | ErrorKind::UnsupportedResourceOperation
        | ErrorKind::OutcomeUnknown
        | ErrorKind::NotSent => false,
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use serde_json::{Value, json};

    use super::*;

    fn failed(kind: ErrorKind) -> RequestResult {
        RequestResult::failed("node", RequestSink::Kubernetes, kind, "it said no")
    }

    #[test]
    fn found_does_not_treat_absence_as_a_failure() {
        assert_eq!(failed(ErrorKind::ResourceNotFound).found().unwrap(), None);
        let nothing: [Json; 0] = [];
        assert_eq!(
            RequestResult::answered("e", RequestSink::Configstore, nothing)
                .found()
                .unwrap(),
            None
        );
        let result = RequestResult::answered("e", RequestSink::Configstore, [json!(1)]);
        assert_eq!(result.found().unwrap(), Some("1"));
    }

    #[test]
    fn a_failure_is_fatal_unless_a_retry_may_help() {
        let error = failed(ErrorKind::ResourcePermission).found().unwrap_err();
        assert!(error.fatal);
        expect!["the request `node` failed: it said no"].assert_eq(&error.message);
        assert!(
            !failed(ErrorKind::ApiServerUnavailable)
                .object::<Value>()
                .unwrap_err()
                .fatal
        );
        assert!(
            !failed(ErrorKind::ResourceNotFound)
                .succeeded()
                .unwrap_err()
                .fatal
        );
    }

    #[test]
    fn an_empty_response_parses_as_a_list_but_not_as_an_object() {
        let nothing: [Json; 0] = [];
        let result = RequestResult::answered("pods", RequestSink::Kubernetes, nothing);
        assert!(result.objects::<Value>().unwrap().is_empty());
        expect!["the result `pods` has no object"]
            .assert_eq(&result.object::<Value>().unwrap_err().message);
    }
}
