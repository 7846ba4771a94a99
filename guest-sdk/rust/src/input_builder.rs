//! Inputs for tests.

use serde::Serialize;

use crate::{
    Cause, Context, HandlerState, Input, Json, Output, RequestResult, ResourceObject, ResultEntry,
    Trigger, WatchEvent, WatchedObject,
};

/// Builds an [`Input`] as the host would, so that `cargo test` can call a handler.
///
/// The default input is the object `{}` in the root phase, in the first [entry](crate#two-modes) and first attempt, at the start of 2026.
///
/// ```
/// use configurator_sdk::{Input, RequestResult, RequestSink};
/// use serde_json::json;
///
/// let input = Input::builder()
///     .object(json!({"kind": "Pod"}))
///     .result(RequestResult::answered("node", RequestSink::Kubernetes, [json!({"kind": "Node"})]))
///     .arg("layers", &["node"])
///     .build();
/// assert!(input.result("node").is_ok());
/// ```
#[derive(Clone, Debug)]
pub struct InputBuilder {
    input: Input,
}

impl InputBuilder {
    pub(crate) fn new() -> InputBuilder {
        InputBuilder {
            input: Input {
                resource_object: ResourceObject::One(WatchedObject {
                    object: "{}".to_owned(),
                    event: WatchEvent::Modified,
                }),
                request_results: Vec::new(),
                pass_through_args: Vec::new(),
                last: None,
                outputs: Vec::new(),
                plan: None,
                context: Context {
                    configurator: "test".to_owned(),
                    phase: "root".to_owned(),
                    node: "root".to_owned(),
                    entry: 1,
                    attempt: 1,
                    cause: Cause::Entered,
                    now: "2026-01-01T00:00:00.000Z".to_owned(),
                    seed: 0,
                    parameters: "{}".to_owned(),
                    run_id: "run".to_owned(),
                },
            },
        }
    }

    /// Sets the object of the run.
    #[must_use]
    pub fn object(mut self, object: impl Into<Json>) -> InputBuilder {
        self.input.resource_object = ResourceObject::One(watched_object(object));
        self
    }

    /// Sets a batch of objects instead of one object.
    #[must_use]
    pub fn batch<J: Into<Json>>(mut self, objects: impl IntoIterator<Item = J>) -> InputBuilder {
        self.input.resource_object =
            ResourceObject::Batch(objects.into_iter().map(watched_object).collect());
        self
    }

    /// Sets the watch event of the object, or of each object in the batch. Default: modified. Call it after `object` or `batch`.
    #[must_use]
    pub fn event(mut self, event: WatchEvent) -> InputBuilder {
        match &mut self.input.resource_object {
            ResourceObject::One(object) => object.event = event,
            ResourceObject::Batch(objects) => {
                objects.iter_mut().for_each(|object| object.event = event)
            }
        }
        self
    }

    /// Sets the trigger of the object, or of each object in the batch. Call it after `batch`.
    #[must_use]
    pub fn trigger(self, trigger: Trigger) -> InputBuilder {
        let triggers = vec![trigger; self.input.objects().len()];
        self.triggers(&triggers)
    }

    /// Sets one trigger for each object of the batch.
    #[must_use]
    pub fn triggers(mut self, triggers: &[Trigger]) -> InputBuilder {
        self.input.set_triggers(triggers);
        self
    }

    /// Adds a result of the previous phase, under the name of its request.
    #[must_use]
    pub fn result(mut self, result: RequestResult) -> InputBuilder {
        self.input
            .request_results
            .push((result.request_name.clone(), ResultEntry::One(result)));
        self
    }

    /// Adds results of the previous phase that share a `groupBy`.
    #[must_use]
    pub fn group(
        mut self,
        group_by: impl Into<String>,
        results: impl IntoIterator<Item = RequestResult>,
    ) -> InputBuilder {
        self.input.request_results.push((
            group_by.into(),
            ResultEntry::Group(results.into_iter().collect()),
        ));
        self
    }

    /// Adds an argument from the previous phase. A value that JSON cannot represent becomes `null`.
    #[must_use]
    pub fn arg<T: Serialize + ?Sized>(mut self, key: impl Into<String>, value: &T) -> InputBuilder {
        let text = serde_json::to_string(value).unwrap_or_else(|_| "null".to_owned());
        self.input.pass_through_args.push((key.into(), text));
        self
    }

    /// Adds all arguments that the output of the previous phase passed on.
    #[must_use]
    pub fn args_of(mut self, previous: &Output) -> InputBuilder {
        self.input
            .pass_through_args
            .extend(previous.pass_through_args.iter().cloned());
        self
    }

    /// Sets the Configurator's `spec.parameters`.
    #[must_use]
    pub fn parameters(mut self, parameters: impl Into<Json>) -> InputBuilder {
        self.input.context.parameters = parameters.into().into_string();
        self
    }

    /// Sets the state from the previous entry of this handler.
    #[must_use]
    pub fn last(mut self, state: HandlerState) -> InputBuilder {
        self.input.last = Some(state);
        self
    }

    /// Sets up the entry that follows the output `previous`, with the [notes](Input::notes) of that output and these results for its
    /// requests.
    #[must_use]
    pub fn after(
        mut self,
        previous: &Output,
        results: impl IntoIterator<Item = RequestResult>,
    ) -> InputBuilder {
        let results = results.into_iter();
        let named = results.map(|result| (result.request_name.clone(), ResultEntry::One(result)));
        self.input.context.entry += 1;
        self.input.context.cause = Cause::Again;
        self.input.last = Some(HandlerState {
            data: previous.data.clone(),
            request_results: named.collect(),
            ..HandlerState::default()
        });
        self
    }

    /// Adds the output of the step at this path. A value that JSON cannot represent becomes `null`.
    #[must_use]
    pub fn step_output<T: Serialize + ?Sized>(
        mut self,
        path: impl Into<String>,
        output: &T,
    ) -> InputBuilder {
        let text = serde_json::to_string(output).unwrap_or_else(|_| "null".to_owned());
        self.input.outputs.push((path.into(), text));
        self
    }

    /// Changes any other field of the call's context.
    ///
    /// ```
    /// # use configurator_sdk::Input;
    /// let input = Input::builder().context(|context| context.attempt = 2).build();
    /// assert_eq!(input.context.attempt, 2);
    /// ```
    #[must_use]
    pub fn context(mut self, change: impl FnOnce(&mut Context)) -> InputBuilder {
        change(&mut self.input.context);
        self
    }

    /// Returns the input.
    pub fn build(self) -> Input {
        self.input
    }
}

/// The state of a handler that has started, and has no notes or results yet.
impl Default for HandlerState {
    fn default() -> HandlerState {
        HandlerState {
            start_time: None,
            end_time: None,
            done: false,
            failed: false,
            fatal: false,
            error: None,
            data: None,
            request_results: Vec::new(),
        }
    }
}

fn watched_object(object: impl Into<Json>) -> WatchedObject {
    WatchedObject {
        object: object.into().into_string(),
        event: WatchEvent::Modified,
    }
}
