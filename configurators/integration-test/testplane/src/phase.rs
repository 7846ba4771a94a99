//! Runs one phase of a test as the only step of a pipeline.

use std::task::Poll;
use std::time::Duration;

use configurator_sdk::{Cause, HandlerError, Input, Json, Output, Wake};
use jiff::Timestamp;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use crate::client::{Client, ClientState, digest};
use crate::conclusion::Conclusion;
use crate::context::{Context, Shared};
use crate::field_path::text;
use crate::steps;
use crate::test::Test;
use crate::variables::has_reference;

/// The signal that pauses a test and its clock.
const PAUSE: &str = "pause";
/// The signal that resumes a paused test.
const RESUME: &str = "resume";
/// The argument in which a phase passes its [`Execution`] to the next.
const EXECUTION: &str = "execution";

/// The state of one phase of a test.
pub trait Phase: Default + Serialize + DeserializeOwned {
    /// The spec of the test.
    type Spec: DeserializeOwned;

    /// A field of the spec whose changes take effect while the test runs. The test ignores changes to all other fields.
    const LIVE_FIELD: Option<&str> = None;

    /// Advances the phase as far as currently possible. Returns the next phase when this one has finished.
    fn advance(&mut self, spec: &Self::Spec, context: &mut Context<'_>) -> Poll<&'static str>;
}

/// The data that the host stores for the handler between calls.
#[derive(Serialize, Deserialize)]
struct Notes<P> {
    phase: P,
    execution: Execution,
    client: ClientState,
    is_paused: bool,
    /// The generation whose spec the phase has last compared with its own.
    generation: Option<i64>,
    /// The digest of the status that the handler last returned.
    status: u64,
    /// The status fields that earlier calls of this entry (one invocation of the handler by a machine) have set. The last call of the entry
    /// returns them.
    unwritten: Map<String, Value>,
}

/// The state that outlives a phase.
#[derive(Serialize, Deserialize)]
struct Execution {
    /// The spec at the start of the test, without its [detached](steps) lists.
    spec: Box<RawValue>,
    shared: Shared,
}

impl Execution {
    fn start(test: &Test<'_>, now: i64) -> Self {
        let mut shared = Shared::default();
        shared.clock.skip_to(now);
        for name in ["name", "namespace"] {
            shared
                .variables
                .set("test", name, test.metadata[name].clone());
        }
        for (name, value) in test.bindings() {
            shared.variables.set("bindings", &name, value);
        }
        let spec = test.spec().to_owned();
        Self { spec, shared }
    }
}

/// Handles one call for a phase.
///
/// # Errors
/// Fails fatally if the input or the notes (the data that the host stores between calls) are malformed.
pub fn enter<P: Phase>(input: &Input) -> Result<Output, HandlerError> {
    let test = Test::read(input.object_json())?;
    let now = input.context.now.parse().map(Timestamp::as_millisecond);
    let now = now.map_err(|error| HandlerError::fatal(format!("invalid time: {error}")))?;
    let mut notes = input.notes()?.unwrap_or_else(|| Notes {
        phase: P::default(),
        execution: (input.arg(EXECUTION)).unwrap_or_else(|_| Execution::start(&test, now)),
        client: ClientState::default(),
        is_paused: false,
        generation: None,
        status: 0,
        unwritten: Map::new(),
    });
    let Execution {
        mut spec,
        mut shared,
    } = notes.execution;
    match notes.is_paused {
        true => shared.clock.skip_to(now),
        false => shared.clock.advance_to(now),
    }
    let namespace = text(&test.metadata, "/namespace").to_owned();
    let mut context = Context {
        test: &test,
        shared,
        client: Client::new(input, namespace, notes.client),
        status: std::mem::take(&mut notes.unwritten),
        events: Vec::new(),
    };
    let generation = test.metadata["generation"].as_i64();
    let is_new_generation = std::mem::replace(&mut notes.generation, generation) != generation;
    if is_new_generation && spec.get() != test.spec().get() {
        spec = follow_spec::<P>(&spec, &mut context)?;
    }
    if let Cause::Signal(signal) = &input.context.cause {
        notes.is_paused = signal.name == PAUSE;
        context.shared.faults.renew_now();
        let reason = if notes.is_paused { "Paused" } else { "Running" };
        context.set_condition("Progressing", !notes.is_paused, reason, "");
    }
    context
        .variables()
        .set_unused(!steps::has_detached(input) && !has_reference(spec.get()));
    let next = match read::<P::Spec>(&spec) {
        _ if notes.is_paused => Poll::Pending,
        Ok(spec) => notes.phase.advance(&spec, &mut context),
        Err(error) => Poll::Ready(context.report_end(&Conclusion::invalid(error.to_string()))),
    };
    let is_last_call = next.is_ready() || !context.client.needs_another_read_round();
    let mut output = match next {
        Poll::Ready(phase) => steps::detach(&mut spec, input, Output::new().next_phase(phase))?,
        Poll::Pending => wait(&mut context, notes.is_paused),
    };
    if !is_last_call {
        notes.unwritten = std::mem::take(&mut context.status);
    } else if let Some(status) = changed_status(&mut context, &mut notes.status)? {
        output = output.status(status);
    }
    for (kind, reason, message) in context.events {
        output = output.event(kind, reason, message);
    }
    let shared = context.shared;
    (notes.execution, notes.client) = (Execution { spec, shared }, context.client.state);
    match next {
        // Empty notes keep the status of a finished test small.
        Poll::Ready(_) => output.data(Value::Null).pass(EXECUTION, &notes.execution),
        Poll::Pending => Ok(output.data(Json::of(&notes)?)),
    }
}

/// Completes the status and returns it. Returns `None` if it is empty or unchanged. `written` holds the digest of the last write.
fn changed_status(
    context: &mut Context<'_>,
    written: &mut u64,
) -> Result<Option<Json>, HandlerError> {
    // A test has no conditions before it starts.
    if !context.shared.conditions.is_empty() {
        context.set_status(
            "conditions",
            serde_json::to_value(&context.shared.conditions)?,
        );
        context.set_status(
            "createdObjects",
            serde_json::to_value(&context.shared.created)?,
        );
    }
    let status = Json::of(&context.status)?;
    let before = std::mem::replace(written, digest(&status.as_str()));
    Ok((before != *written && !context.status.is_empty()).then_some(status))
}

/// Reads a spec. Errors omit the line and column, which would not match the author's file.
fn read<T: DeserializeOwned>(spec: &RawValue) -> serde_json::Result<T> {
    serde_json::from_str(spec.get()).or_else(|_| T::deserialize(Value::deserialize(spec)?))
}

/// Returns the spec with the current value of [`Phase::LIVE_FIELD`], and reports any other change.
fn follow_spec<P: Phase>(
    spec: &RawValue,
    context: &mut Context<'_>,
) -> serde_json::Result<Box<RawValue>> {
    let (mut spec, live) = (
        Value::deserialize(spec)?,
        Value::deserialize(context.test.spec())?,
    );
    if let Some(field) = P::LIVE_FIELD
        && let Some(value) = spec.get_mut(field)
    {
        value.clone_from(&live[field]);
    }
    if steps::attach(spec.clone(), context.client.input)? != live {
        let message = "the test continues with the spec that it had at its start";
        context.set_condition("SpecChangedIgnored", true, "SpecChanged", message);
    }
    serde_json::value::to_raw_value(&spec)
}

/// Returns the output of a phase that has not finished.
fn wait(context: &mut Context<'_>, is_paused: bool) -> Output {
    if !is_paused {
        context.renew_faults();
    }
    (context.shared.clock).expect_requests(context.client.http_timeouts());
    let requests = context.client.take_output();
    let wait = context.shared.clock.plan_wait(requests.is_none());
    let signals = Wake::new().signal(PAUSE).signal(RESUME);
    requests.unwrap_or_else(|| {
        Output::new().wait(match is_paused {
            true => signals,
            false => signals.after(Duration::from_millis(wait.unsigned_abs())),
        })
    })
}
