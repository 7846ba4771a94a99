//! Builder methods for the output of a handler.

use std::fmt;
use std::time::Duration;

use serde::Serialize;

use crate::bindings::configurator::handler::requests::Requests;
use crate::error::milliseconds;
use crate::{
    BatchErrorStrategy, DesiredSet, Event, EventType, ExecuteStrategy, HandlerError, Json,
    ObjectKey, ObjectRef, Outcome, Output, Progress, Request, StatusUpdate, Wake,
};

impl Output {
    /// Creates an output with no requests, no arguments, and the outcome `Done`.
    pub fn new() -> Output {
        Output {
            requests: Requests {
                execute_strategy: None,
                resource_requests: Vec::new(),
                batch_error_strategy: None,
            },
            pass_through_args: Vec::new(),
            outcome: Outcome::Done,
            next: None,
            statuses: Vec::new(),
            data: None,
            events: Vec::new(),
            progress: None,
            output: None,
            details: None,
            desired: None,
            remove_from_plan: Vec::new(),
            reads: Vec::new(),
        }
    }

    /// Adds a request. Its name must be unique within the output and must differ from every `groupBy`. Otherwise the host refuses the
    /// output.
    #[must_use]
    pub fn request(mut self, request: Request) -> Output {
        self.push(request);
        self
    }

    /// Adds requests.
    #[must_use]
    pub fn with_requests(mut self, requests: impl IntoIterator<Item = Request>) -> Output {
        self.requests.resource_requests.extend(requests);
        self
    }

    /// Adds a request in place, which is convenient in loops.
    pub fn push(&mut self, request: Request) {
        self.requests.resource_requests.push(request);
    }

    /// Sends the requests in order. The first uncaught failure stops the rest.
    #[must_use]
    pub fn serial(mut self) -> Output {
        self.requests.execute_strategy = Some(ExecuteStrategy::Serial);
        self
    }

    /// Sends the requests in parallel. This is the default.
    #[must_use]
    pub fn parallel(mut self) -> Output {
        self.requests.execute_strategy = Some(ExecuteStrategy::Parallel);
        self
    }

    /// Sends each request when its dependencies in [`Request::depends_on`] are ready.
    #[must_use]
    pub fn graph(mut self) -> Output {
        self.requests.execute_strategy = Some(ExecuteStrategy::Graph);
        self
    }

    /// Sets how the host handles failed requests that have a `groupBy` and no `onError`. By default, the host catches the failures.
    #[must_use]
    pub fn batch_error_strategy(mut self, strategy: BatchErrorStrategy) -> Output {
        self.requests.batch_error_strategy = Some(strategy);
        self
    }

    /// Passes `value` to the next phase, which reads it with [`Input::arg`](crate::Input::arg).
    ///
    /// # Errors
    /// Fails fatally if JSON cannot represent the value.
    pub fn pass<T: Serialize + ?Sized>(
        mut self,
        key: impl Into<String>,
        value: &T,
    ) -> Result<Output, HandlerError> {
        self.pass_through_args
            .push((key.into(), Json::of(value)?.into_string()));
        Ok(self)
    }

    /// Passes a JSON document to the next phase.
    #[must_use]
    pub fn pass_json(mut self, key: impl Into<String>, value: impl Into<Json>) -> Output {
        self.pass_through_args
            .push((key.into(), value.into().into_string()));
        self
    }

    /// Merges `status` into the object's status with server-side apply, at the end of the run. The update takes effect only after the
    /// requests of this phase have succeeded.
    #[must_use]
    pub fn status(mut self, status: impl Into<Json>) -> Output {
        self.statuses.push(StatusUpdate {
            of: None,
            status: status.into().into_string(),
        });
        self
    }

    /// Merges `status` into the status of one object of the batch. In a batch, each status must name its object.
    #[must_use]
    pub fn status_of(mut self, of: ObjectRef, status: impl Into<Json>) -> Output {
        self.statuses.push(StatusUpdate {
            of: Some(of),
            status: status.into().into_string(),
        });
        self
    }

    /// Adds a Kubernetes Event about the object. The host publishes it once the requests of this phase have succeeded. In a batch, each
    /// Event must name its object. See [`Output::event_of`].
    #[must_use]
    pub fn event(
        mut self,
        event_type: EventType,
        reason: impl Into<String>,
        message: impl Into<String>,
    ) -> Output {
        self.events.push(Event {
            of: None,
            event_type,
            reason: reason.into(),
            message: message.into(),
        });
        self
    }

    /// Adds a Kubernetes Event about one object of the batch.
    #[must_use]
    pub fn event_of(
        mut self,
        of: ObjectRef,
        event_type: EventType,
        reason: impl Into<String>,
        message: impl Into<String>,
    ) -> Output {
        self.events.push(Event {
            of: Some(of),
            event_type,
            reason: reason.into(),
            message: message.into(),
        });
        self
    }

    /// Stores the handler's own notes, which the handler receives in `last` at its next [entry](crate#two-modes). In a chain, only a
    /// pipeline step receives them, after its reads.
    #[must_use]
    pub fn data(mut self, data: impl Into<Json>) -> Output {
        self.data = Some(data.into().into_string());
        self
    }

    /// Stores a value for later steps of the same flow. In a chain, the host ignores this part of the output.
    #[must_use]
    pub fn output(mut self, output: impl Into<Json>) -> Output {
        self.output = Some(output.into().into_string());
        self
    }

    /// Sets the details that the view `ObjectDetail` displays. In a chain, the host ignores this part of the output.
    #[must_use]
    pub fn details(mut self, details: impl Into<Json>) -> Output {
        self.details = Some(details.into().into_string());
        self
    }

    /// Reports the handler's progress. Caps the percentage at 100. In a chain, the host ignores this part of the output.
    #[must_use]
    pub fn progress(mut self, percent: u8, message: impl Into<String>) -> Output {
        self.progress = Some(Progress {
            percent: percent.min(100),
            message: message.into(),
        });
        self
    }

    /// Asks the host to enter this handler again immediately, with the results of the requests. The host refuses this outcome in a chain
    /// phase without a pipeline, because the next phase receives the results.
    #[must_use]
    pub fn again(mut self) -> Output {
        self.outcome = Outcome::Again(None);
        self
    }

    /// Asks the host to enter this handler again after a delay, with the results of the requests. In a pipeline, the remaining steps still
    /// run, and the host then requeues the object. The same holds for the remaining phases of a chain.
    #[must_use]
    pub fn again_after(mut self, delay: Duration) -> Output {
        self.outcome = Outcome::Again(Some(milliseconds(delay)));
        self
    }

    /// Waits without occupying memory in the host. The host enters this handler again at the first event in `wake`. The host refuses this
    /// outcome in a chain.
    ///
    /// ```
    /// use configurator_sdk::{Output, Wake};
    /// use std::time::Duration;
    ///
    /// let output = Output::new().wait(Wake::new().after(Duration::from_secs(60)).signal("go"));
    /// # assert!(matches!(output.outcome, configurator_sdk::Outcome::Wait(wake) if wake.after == Some(60_000)));
    /// ```
    #[must_use]
    pub fn wait(mut self, wake: Wake) -> Output {
        self.outcome = Outcome::Wait(wake);
        self
    }

    /// Fails, but keeps statuses, events, data and progress. Drops requests and reads, because the contract allows none in a failed
    /// output. In a chain, the host treats the output as a handler error, but still publishes its statuses and events.
    #[must_use]
    pub fn failed(mut self, error: HandlerError) -> Output {
        self.requests.resource_requests.clear();
        self.reads.clear();
        self.outcome = Outcome::Failed(error);
        self
    }

    /// Stops a *pipeline*, a sequence of handlers that edit one plan of requests and entries. The host skips the remaining handlers,
    /// executes the plan, and prunes nothing.
    #[must_use]
    pub fn stop(mut self) -> Output {
        self.outcome = Outcome::Stop;
        self
    }

    /// Moves to this phase, regardless of the transitions. The host refuses such a move in a chain, whose phases run in order.
    #[must_use]
    pub fn next_phase(mut self, phase: impl Into<String>) -> Output {
        self.next = Some(phase.into());
        self
    }

    /// Sets the complete [`DesiredSet`] of the watched object. The host deletes members that the set omits. In a pipeline, the host adds
    /// the entries to the plan.
    #[must_use]
    pub fn desired(mut self, desired: DesiredSet) -> Output {
        self.desired = Some(desired);
        self
    }

    /// Removes the request or entry with this name from the plan of a pipeline.
    #[must_use]
    pub fn remove_from_plan(mut self, name: impl Into<String>) -> Output {
        self.remove_from_plan.push(name.into());
        self
    }

    /// Adds a read-only request. Only a pipeline step may use this method. The host enters this handler again with the result, which
    /// [`Input::answer`](crate::Input::answer) returns.
    #[must_use]
    pub fn read(mut self, request: Request) -> Output {
        self.reads.push(request);
        self.again()
    }
}

impl Default for Output {
    fn default() -> Output {
        Output::new()
    }
}

/// Writes one line per request, then the set, then one line per argument. Use it in golden tests. The format is not stable.
impl fmt::Display for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for request in &self.requests.resource_requests {
            writeln!(f, "{request}")?;
        }
        for request in &self.reads {
            writeln!(f, "read {request}")?;
        }
        if let Some(desired) = &self.desired {
            desired.fmt(f)?;
        }
        for name in &self.remove_from_plan {
            writeln!(f, "remove-from-plan {name}")?;
        }
        for (key, value) in &self.pass_through_args {
            writeln!(f, "pass {key} = {value}")?;
        }
        Ok(())
    }
}

impl Wake {
    /// Creates a wake condition without any events.
    pub fn new() -> Wake {
        Wake {
            after: None,
            signals: Vec::new(),
            objects: Vec::new(),
        }
    }

    /// Wakes after this delay, or immediately if it is zero.
    #[must_use]
    pub fn after(mut self, delay: Duration) -> Wake {
        self.after = Some(milliseconds(delay));
        self
    }

    /// Wakes on a signal with this name.
    #[must_use]
    pub fn signal(mut self, name: impl Into<String>) -> Wake {
        self.signals.push(name.into());
        self
    }

    /// Wakes when this object changes.
    #[must_use]
    pub fn object(mut self, key: ObjectKey) -> Wake {
        self.objects.push(key);
        self
    }
}

impl Default for Wake {
    fn default() -> Wake {
        Wake::new()
    }
}

impl ObjectRef {
    /// Creates a reference to the object with this name. The namespace is empty for a cluster-scoped object.
    pub fn new(namespace: impl Into<String>, name: impl Into<String>) -> ObjectRef {
        ObjectRef {
            namespace: namespace.into(),
            name: name.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::configstore;

    #[test]
    fn a_failed_output_keeps_everything_but_its_requests() {
        let output = Output::new()
            .request(Request::new("a", configstore::Basic::new("k").get()))
            .progress(250, "half")
            .failed(HandlerError::retry("not yet"));
        assert!(output.requests.resource_requests.is_empty());
        assert_eq!(
            output.progress,
            Some(Progress {
                percent: 100,
                message: "half".to_owned()
            })
        );
    }

    #[test]
    fn an_event_of_a_batch_names_its_object() {
        let of = ObjectRef::new("shop", "web");
        let output = Output::new()
            .event(EventType::Normal, "Seen", "it was seen")
            .event_of(of.clone(), EventType::Warning, "Gone", "it is gone");
        let named: Vec<_> = output.events.into_iter().map(|event| event.of).collect();
        assert_eq!(named, [None, Some(of)]);
    }

    #[test]
    fn a_wake_combines_a_delay_signals_and_objects() {
        let key = crate::kubernetes::POD.key(("shop", "web"));
        let wake = Wake::new()
            .after(Duration::ZERO)
            .signal("go")
            .signal("stop")
            .object(key.clone());
        assert_eq!(
            wake,
            Wake {
                after: Some(0),
                signals: vec!["go".to_owned(), "stop".to_owned()],
                objects: vec![key],
            }
        );
        assert_eq!(Wake::default().after, None);
    }

    #[test]
    fn a_value_that_cannot_be_serialized_is_an_error() {
        let map = std::collections::BTreeMap::from([((1, 2), 3)]);
        let error = Output::new().pass("map", &map).unwrap_err();
        assert!(
            error.fatal && error.message.starts_with("cannot write "),
            "{error}"
        );
    }

    #[test]
    fn the_defaults_are_left_to_the_host() {
        let output = Output::new();
        assert_eq!(output.requests.execute_strategy, None);
        assert_eq!(output.requests.batch_error_strategy, None);
        assert_eq!(output.outcome, Outcome::Done);
        assert_eq!(
            Output::new().serial().requests.execute_strategy,
            Some(ExecuteStrategy::Serial)
        );
        assert_eq!(
            Output::new()
                .again_after(Duration::from_millis(1500))
                .outcome,
            Outcome::Again(Some(1500))
        );
    }
}
