//! Accessors for the input of a handler.

use std::slice;

use serde::Deserialize;

use crate::{
    HandlerError, Input, InputBuilder, RequestResult, ResourceObject, ResultEntry, WatchEvent,
    WatchedObject, json,
};

/// The source of results and arguments, as error messages name it.
const PREVIOUS: &str = "the previous phase";

impl Input {
    /// Returns a builder that creates an input for a test.
    pub fn builder() -> InputBuilder {
        InputBuilder::new()
    }

    /// Parses the object as `T`. `T` can be your own struct with the fields you need, which may borrow from the input. It can also be a type
    /// of `k8s-openapi` or a [`serde_json::Value`].
    ///
    /// ```
    /// use configurator_sdk::Input;
    /// use serde::Deserialize;
    ///
    /// #[derive(Deserialize)]
    /// struct Pod<'a> {
    ///     #[serde(borrow)]
    ///     metadata: Metadata<'a>,
    /// }
    ///
    /// #[derive(Deserialize)]
    /// struct Metadata<'a> {
    ///     name: &'a str,
    /// }
    ///
    /// let input = Input::builder().object(r#"{"metadata": {"name": "web-1"}}"#).build();
    /// let pod: Pod = input.object()?;
    /// assert_eq!(pod.metadata.name, "web-1");
    /// # Ok::<(), configurator_sdk::HandlerError>(())
    /// ```
    ///
    /// # Errors
    /// Fails fatally if the object is not a `T`. The message names the field.
    pub fn object<'a, T: Deserialize<'a>>(&'a self) -> Result<T, HandlerError> {
        json::read(self.object_json(), "the object")
    }

    /// Returns the object's JSON as the watch delivered it. For a batch, returns the first object.
    pub fn object_json(&self) -> &str {
        self.objects()
            .first()
            .map_or("null", |watched| &watched.object)
    }

    /// Returns the event that caused the run. For a batch, returns the event of the first object.
    pub fn event(&self) -> WatchEvent {
        self.objects()
            .first()
            .map_or(WatchEvent::Modified, |watched| watched.event)
    }

    /// Returns all objects of the run: the single object, or the objects of the batch. The slice is never empty.
    pub fn objects(&self) -> &[WatchedObject] {
        match &self.resource_object {
            ResourceObject::One(object) => slice::from_ref(object),
            ResourceObject::Batch(objects) => objects,
        }
    }

    /// Returns the result of the request with this name.
    ///
    /// # Errors
    /// Fails fatally if the result is missing, or the name refers to a group. If the result is missing, the message lists the available
    /// results. A request that failed with `dropError` has no result, so use [`Input::result_opt`] for such requests.
    pub fn result(&self, request_name: &str) -> Result<&RequestResult, HandlerError> {
        match self.entry(request_name)? {
            ResultEntry::One(result) => Ok(result),
            ResultEntry::Group(_) => Err(HandlerError::fatal(format!(
                "`{request_name}` is a group of results, not the result of one request: read it as a group"
            ))),
        }
    }

    /// Returns the result of the request with this name. Returns `None` if the result is missing, or the name refers to a group.
    pub fn result_opt(&self, request_name: &str) -> Option<&RequestResult> {
        match self.find(request_name)? {
            ResultEntry::One(result) => Some(result),
            ResultEntry::Group(_) => None,
        }
    }

    /// Returns the results of all requests with this `groupBy`, in the order of the requests.
    ///
    /// # Errors
    /// Fails fatally if the group is missing, or the name refers to a single request. If the group is missing, the message lists the
    /// available results.
    pub fn group(&self, group_by: &str) -> Result<&[RequestResult], HandlerError> {
        match self.entry(group_by)? {
            ResultEntry::Group(results) => Ok(results),
            ResultEntry::One(_) => Err(HandlerError::fatal(format!(
                "`{group_by}` is the result of one request, not a group: read it as a result"
            ))),
        }
    }

    /// Returns the results of all requests with this `groupBy`, or an empty slice if no request had it.
    pub fn group_opt(&self, group_by: &str) -> &[RequestResult] {
        match self.find(group_by) {
            Some(ResultEntry::Group(results)) => results,
            Some(ResultEntry::One(_)) | None => &[],
        }
    }

    /// Parses the argument that the previous phase passed under this key.
    ///
    /// # Errors
    /// Fails fatally if the argument is missing or is not a `T`.
    pub fn arg<'a, T: Deserialize<'a>>(&'a self, key: &str) -> Result<T, HandlerError> {
        let Some(text) = self.arg_json(key) else {
            return Err(HandlerError::fatal(missing_message(
                PREVIOUS,
                "argument",
                key,
                self.pass_through_args.iter().map(|(key, _)| key),
            )));
        };
        json::read(text, &format!("the argument `{key}`"))
    }

    /// Returns the JSON that the previous phase passed under this key.
    pub fn arg_json(&self, key: &str) -> Option<&str> {
        self.pass_through_args
            .iter()
            .find(|(known, _)| known == key)
            .map(|(_, value)| value.as_str())
    }

    /// Returns the result of a request from the previous [entry](crate#two-modes) of a machine, or of a read that a pipeline step
    /// requested. Returns `None` in the first entry, if the host did not send the request, or if the host no longer has the result. In
    /// these cases, send the request again.
    pub fn answer(&self, request_name: &str) -> Option<&RequestResult> {
        match find(&self.last.as_ref()?.request_results, request_name)? {
            ResultEntry::One(result) => Some(result),
            ResultEntry::Group(_) => None,
        }
    }

    /// Returns the results of the previous entry's requests with this `groupBy`. The slice is empty in the cases in which
    /// [`answer`](Self::answer) returns `None`.
    pub fn answers(&self, group_by: &str) -> &[RequestResult] {
        let results = self.last.as_ref().map(|last| &last.request_results);
        match results.and_then(|results| find(results, group_by)) {
            Some(ResultEntry::Group(results)) => results,
            Some(ResultEntry::One(_)) | None => &[],
        }
    }

    /// Parses the notes that this handler stored with [`Output::data`](crate::Output::data). Returns `None` if it stored none. Notes are
    /// available in a machine, and after the reads of a pipeline step.
    ///
    /// # Errors
    /// Fails fatally if the notes are not a `T`.
    pub fn notes<'a, T: Deserialize<'a>>(&'a self) -> Result<Option<T>, HandlerError> {
        let data = self.last.as_ref().and_then(|last| last.data.as_deref());
        data.map(|data| json::read(data, "the notes")).transpose()
    }

    /// Parses the value that the step at this path stored with [`Output::output`](crate::Output::output). Only a machine keeps these
    /// values. The path is relative to the flow. Outside a flow, it starts with the phase.
    ///
    /// # Errors
    /// Fails fatally if the step has no output, or the output is not a `T`. If the output is missing, the message lists the steps that have
    /// one.
    pub fn output_of<'a, T: Deserialize<'a>>(&'a self, path: &str) -> Result<T, HandlerError> {
        let known = self.outputs.iter().map(|(path, _)| path);
        match self.outputs.iter().find(|(step, _)| step == path) {
            Some((_, output)) => json::read(output, &format!("the output of `{path}`")),
            None => Err(HandlerError::fatal(missing_message(
                "earlier steps",
                "output",
                path,
                known,
            ))),
        }
    }

    /// Parses the Configurator's `spec.parameters`, overlaid with the parameters of the node. Missing parameters count as an empty object.
    ///
    /// # Errors
    /// Fails fatally if the parameters are not a `T`.
    pub fn parameters<'a, T: Deserialize<'a>>(&'a self) -> Result<T, HandlerError> {
        json::read(&self.context.parameters, "the parameters")
    }

    fn entry(&self, key: &str) -> Result<&ResultEntry, HandlerError> {
        self.find(key).ok_or_else(|| {
            HandlerError::fatal(missing_message(
                PREVIOUS,
                "result",
                key,
                self.request_results.iter().map(|(key, _)| key),
            ))
        })
    }

    fn find(&self, key: &str) -> Option<&ResultEntry> {
        find(&self.request_results, key)
    }
}

fn find<'a>(results: &'a [(String, ResultEntry)], key: &str) -> Option<&'a ResultEntry> {
    let found = results.iter().find(|(known, _)| known == key);
    found.map(|(_, entry)| entry)
}

impl WatchedObject {
    /// Parses the object as `T`, like [`Input::object`].
    ///
    /// # Errors
    /// Fails fatally if the object is not a `T`.
    pub fn parse<'a, T: Deserialize<'a>>(&'a self) -> Result<T, HandlerError> {
        json::read(&self.object, "the object")
    }
}

/// Returns the error message for a missing key. `kind` is the kind of value, such as `result`.
fn missing_message<'a>(
    producer: &str,
    kind: &str,
    key: &str,
    known: impl Iterator<Item = &'a String>,
) -> String {
    let known: Vec<&str> = known.map(String::as_str).collect();
    if known.is_empty() {
        format!("no {kind} `{key}`: {producer} left no {kind}s")
    } else {
        format!("no {kind} `{key}`: {producer} left {}", known.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::{Value, json};

    use super::*;
    use crate::RequestSink;

    fn input() -> Input {
        Input::builder()
            .object(json!({"metadata": {"name": "web-1"}}))
            .result(RequestResult::answered(
                "node",
                RequestSink::Kubernetes,
                [json!({"kind": "Node"})],
            ))
            .group(
                "pods",
                [RequestResult::answered(
                    "pod-1",
                    RequestSink::Kubernetes,
                    [json!({"n": 1})],
                )],
            )
            .arg("layers", &["node", "namespace"])
            .build()
    }

    fn check<T: std::fmt::Debug>(result: Result<T, HandlerError>, message: Expect) {
        let error = result.unwrap_err();
        assert!(error.fatal, "{error:?}");
        message.assert_eq(&error.message);
    }

    #[test]
    fn results_and_groups_are_found_by_name() {
        let input = input();
        assert_eq!(
            input.result("node").unwrap().object::<Value>().unwrap()["kind"],
            "Node"
        );
        assert_eq!(input.group("pods").unwrap().len(), 1);
        assert_eq!(
            input.arg::<Vec<&str>>("layers").unwrap(),
            ["node", "namespace"]
        );
        assert!(input.result_opt("pods").is_none());
        assert!(input.group_opt("node").is_empty());
    }

    #[test]
    fn the_error_for_a_missing_key_lists_the_available_ones() {
        let input = input();
        check(
            input.result("nod"),
            expect!["no result `nod`: the previous phase left node, pods"],
        );
        check(
            input.arg::<Value>("layer"),
            expect!["no argument `layer`: the previous phase left layers"],
        );
        check(
            Input::builder().build().result("node"),
            expect!["no result `node`: the previous phase left no results"],
        );
    }

    #[test]
    fn a_leaf_receives_its_results_and_notes() {
        let first = Input::builder().build();
        assert!(first.answer("pod").is_none() && first.answers("pods").is_empty());
        assert_eq!(first.notes::<Value>().unwrap(), None);
        let pod = RequestResult::answered("pod", RequestSink::Kubernetes, [json!({"n": 1})]);
        let input = Input::builder()
            .last(crate::HandlerState {
                data: Some(r#"{"tries":2}"#.to_owned()),
                request_results: vec![
                    ("pod".to_owned(), ResultEntry::One(pod.clone())),
                    ("pods".to_owned(), ResultEntry::Group(vec![pod])),
                ],
                ..crate::HandlerState::default()
            })
            .step_output("prepare", &json!({"size": 3}))
            .build();
        assert_eq!(
            input.answer("pod").unwrap().object::<Value>().unwrap()["n"],
            1
        );
        assert_eq!(input.answers("pods").len(), 1);
        assert_eq!(input.notes::<Value>().unwrap().unwrap()["tries"], 2);
        assert_eq!(input.output_of::<Value>("prepare").unwrap()["size"], 3);
        check(
            input.output_of::<Value>("prepar"),
            expect!["no output `prepar`: earlier steps left prepare"],
        );
    }

    #[test]
    fn reading_a_group_as_a_result_or_a_result_as_a_group_fails() {
        let input = input();
        check(
            input.result("pods"),
            expect![
                "`pods` is a group of results, not the result of one request: read it as a group"
            ],
        );
        check(
            input.group("node"),
            expect!["`node` is the result of one request, not a group: read it as a result"],
        );
    }

    #[test]
    fn a_wrong_shape_names_the_field() {
        #[derive(Debug, Deserialize)]
        struct NamedObject {
            #[allow(dead_code, reason = "only its absence matters")]
            name: String,
        }
        check(
            input().object::<NamedObject>(),
            expect![
                "cannot read the object as configurator_sdk::input::tests::a_wrong_shape_names_the_field::NamedObject: missing field `name` at line 1 column 29"
            ],
        );
    }

    #[test]
    fn a_batch_is_a_slice_of_objects() {
        let input = Input::builder()
            .batch([json!(1), json!(2)])
            .event(WatchEvent::Deleted)
            .build();
        assert_eq!(input.event(), WatchEvent::Deleted);
        let numbers: Vec<u8> = input
            .objects()
            .iter()
            .map(|object| object.parse().unwrap())
            .collect();
        assert_eq!(numbers, [1, 2]);
        assert_eq!(input.object_json(), "1");
    }
}
