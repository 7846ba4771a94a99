//! Validates a handler's output, and converts it to the core's types.

mod desired;
mod requests;

use std::time::Duration;

use configurator_core::document::Document;
use configurator_core::handler as core;
use configurator_core::handler::CallFault;
use configurator_core::request as req;
use configurator_core::rounds::{READ_PREFIX, is_suspension};

use super::bindings::configurator::handler::types as wit_types;
use super::bindings::exports::configurator::handler::handler as wit;

/// The number of bytes that each list element adds to the output size, in addition to its strings.
const ELEMENT_SIZE: u64 = 16;

pub(super) fn handler_output(
    output: Result<wit::HandlerOutput, wit::HandlerError>,
    limits: &core::CallLimits,
) -> Result<core::HandlerOutput, CallFault> {
    let mut reader = Reader {
        size: 0,
        limit: limits.output_size,
        status_limit: limits.status_size,
    };
    match output {
        Ok(output) => reader.handler_output(output),
        Err(error) => Err(CallFault::Handler(reader.handler_error(error)?)),
    }
}

/// Returns the output of a handler that suspends for the argument of `try-read`.
pub(super) fn suspension(
    reads: Vec<wit::ResourceRequest>,
    limits: &core::CallLimits,
) -> Result<core::HandlerOutput, CallFault> {
    let mut reader = Reader {
        size: 0,
        limit: limits.output_size,
        status_limit: 0,
    };
    let output = core::HandlerOutput {
        reads: reader.list(reads, Reader::request)?,
        outcome: core::Outcome::Again(None),
        ..core::HandlerOutput::default()
    };
    match is_suspension(&output) {
        true => Ok(output),
        false => Err(invalid(format!(
            "try-read needs at least one read, and every name must start with `{READ_PREFIX}`"
        ))),
    }
}

pub(super) fn module_description(
    description: wit::ModuleDescription,
    limit: u64,
) -> Result<core::ModuleDescription, CallFault> {
    let mut reader = Reader {
        size: 0,
        limit,
        status_limit: 0,
    };
    let handlers = reader.list(description.handlers, Reader::handler_description)?;
    Ok(core::ModuleDescription { handlers })
}

/// A converter that counts the bytes it reads, and fails at the limit.
struct Reader {
    size: u64,
    limit: u64,
    /// The size limit for one status.
    status_limit: u64,
}

type ReadResult<T> = Result<T, CallFault>;

impl Reader {
    fn handler_output(&mut self, output: wit::HandlerOutput) -> ReadResult<core::HandlerOutput> {
        Ok(core::HandlerOutput {
            requests: self.requests(output.requests)?,
            pass_through_args: self.list(output.pass_through_args, |reader, (name, value)| {
                reader.count(value.len() as u64)?;
                let value = Document::parse_opaque(value)
                    .map_err(|error| invalid(format!("pass-through-args {name:?} is {error}")))?;
                Ok((reader.text(name)?, value))
            })?,
            outcome: self.outcome(output.outcome)?,
            next: self.optional_text(output.next)?,
            statuses: self.list(output.statuses, |reader, update| {
                let (size, limit) = (update.status.len() as u64, reader.status_limit);
                if size > limit {
                    return Err(CallFault::StatusTooLarge { size, limit });
                }
                Ok(core::StatusUpdate {
                    of: reader.optional(update.of, Self::object_ref)?,
                    status: reader.json(update.status, || "statuses: status".into())?,
                })
            })?,
            data: self.optional_json(output.data, || "data".into())?,
            events: self.list(output.events, Self::event)?,
            progress: self.optional(output.progress, Self::progress)?,
            output: self.optional_json(output.output, || "output".into())?,
            details: self.optional_json(output.details, || "details".into())?,
            desired: self.optional(output.desired, Self::desired_set)?,
            remove_from_plan: self.list(output.remove_from_plan, Self::text)?,
            reads: self.list(output.reads, Self::request)?,
        })
    }

    fn outcome(&mut self, outcome: wit::Outcome) -> ReadResult<core::Outcome> {
        Ok(match outcome {
            wit::Outcome::Done => core::Outcome::Done,
            wit::Outcome::Again(after) => core::Outcome::Again(after.map(Duration::from_millis)),
            wit::Outcome::Wait(wake) => core::Outcome::Wait(core::Wake {
                after: wake.after.map(Duration::from_millis),
                signals: self.list(wake.signals, Self::text)?,
                objects: self.list(wake.objects, Self::object_key)?,
            }),
            wit::Outcome::Failed(error) => core::Outcome::Failed(self.handler_error(error)?),
            wit::Outcome::Stop => core::Outcome::Stop,
        })
    }

    fn handler_error(&mut self, error: wit::HandlerError) -> ReadResult<core::HandlerError> {
        Ok(core::HandlerError {
            message: self.text(error.message)?,
            fatal: error.fatal,
            retry_after: error.retry_after.map(Duration::from_millis),
            code: self.optional_text(error.code)?,
        })
    }

    fn event(&mut self, event: wit::Event) -> ReadResult<core::Event> {
        Ok(core::Event {
            of: self.optional(event.of, Self::object_ref)?,
            event_type: match event.event_type {
                wit::EventType::Normal => core::EventType::Normal,
                wit::EventType::Warning => core::EventType::Warning,
            },
            reason: self.text(event.reason)?,
            message: self.text(event.message)?,
        })
    }

    fn progress(&mut self, progress: wit::Progress) -> ReadResult<core::Progress> {
        if progress.percent > 100 {
            return Err(invalid(format!(
                "progress: percent is {}, and must be 0 to 100",
                progress.percent
            )));
        }
        Ok(core::Progress {
            percent: progress.percent,
            message: self.text(progress.message)?,
        })
    }

    fn handler_description(
        &mut self,
        handler: wit::HandlerDescription,
    ) -> ReadResult<core::HandlerDescription> {
        let name = self.text(handler.name)?;
        Ok(core::HandlerDescription {
            description: self.text(handler.description)?,
            view: match handler.view {
                wit::View::None => core::View::None,
                wit::View::CheckList => core::View::CheckList,
                wit::View::ObjectDetail => core::View::ObjectDetail,
            },
            accepts: match handler.accepts {
                wit::Accepts::One => core::Accepts::One,
                wit::Accepts::Batch => core::Accepts::Batch,
                wit::Accepts::Either => core::Accepts::Either,
            },
            parameters_schema: self.optional_json(handler.parameters_schema, || {
                format!("handler {name:?}: parameters-schema")
            })?,
            capabilities: self.optional_json(handler.capabilities, || {
                format!("handler {name:?}: capabilities")
            })?,
            name,
        })
    }

    fn object_ref(&mut self, object: wit_types::ObjectRef) -> ReadResult<req::ObjectRef> {
        Ok(req::ObjectRef {
            namespace: self.text(object.namespace)?,
            name: self.text(object.name)?,
        })
    }

    fn object_key(&mut self, key: wit_types::ObjectKey) -> ReadResult<req::ObjectKey> {
        Ok(req::ObjectKey {
            group: self.text(key.group)?,
            version: self.text(key.version)?,
            plural: self.text(key.plural)?,
            namespace: self.text(key.namespace)?,
            name: self.text(key.name)?,
        })
    }

    fn json(&mut self, text: String, location: impl FnOnce() -> String) -> ReadResult<Document> {
        self.count(text.len() as u64)?;
        Document::parse(text).map_err(|error| invalid(format!("{} is {error}", location())))
    }

    fn optional_json(
        &mut self,
        text: Option<String>,
        location: impl FnOnce() -> String,
    ) -> ReadResult<Option<Document>> {
        self.optional(text, |reader, text| reader.json(text, location))
    }

    fn text(&mut self, text: String) -> ReadResult<String> {
        self.count(text.len() as u64)?;
        Ok(text)
    }

    fn optional_text(&mut self, text: Option<String>) -> ReadResult<Option<String>> {
        self.optional(text, Self::text)
    }

    fn optional<T, U>(
        &mut self,
        value: Option<T>,
        read: impl FnOnce(&mut Self, T) -> ReadResult<U>,
    ) -> ReadResult<Option<U>> {
        value.map(|value| read(self, value)).transpose()
    }

    fn list<T, U>(
        &mut self,
        items: Vec<T>,
        mut read: impl FnMut(&mut Self, T) -> ReadResult<U>,
    ) -> ReadResult<Vec<U>> {
        self.count((items.len() as u64).saturating_mul(ELEMENT_SIZE))?;
        items.into_iter().map(|item| read(self, item)).collect()
    }

    fn count(&mut self, bytes: u64) -> ReadResult<()> {
        self.size = self.size.saturating_add(bytes);
        if self.size > self.limit {
            return Err(CallFault::OutputTooLarge {
                size: self.size,
                limit: self.limit,
            });
        }
        Ok(())
    }
}

fn invalid(message: String) -> CallFault {
    CallFault::InvalidOutput { message }
}
