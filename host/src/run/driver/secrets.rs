//! Teaches the redactor of a run, and redacts the parts of an output that a machine stores.

use configurator_core::document::Document;
use configurator_core::handler::{CallFault, HandlerError, HandlerOutput, Outcome};
use configurator_core::machine::phase::Machine;
use configurator_guest::owner::owner_of;

use super::Driver;
use crate::telemetry::events::{HostEvent, Subject};
use crate::telemetry::redaction::{Reach, Redact, Redactor, Source};

impl Driver {
    /// Does work on `size` bytes with the redactor, in the background if it is large.
    pub(super) async fn with_redactor<T: Send + 'static>(
        &self,
        size: usize,
        work: impl FnOnce(&Redactor) -> T + Clone + Send + 'static,
    ) -> T {
        let size = if self.redactor.is_empty() { 0 } else { size };
        let owner = owner_of(&self.run.configurator().limits);
        self.redactor
            .run((&self.context.background, owner), size, work)
            .await
    }

    pub(super) async fn learn(&mut self, sources: Vec<Source>) {
        if sources.is_empty() {
            return;
        }
        let jobs = (
            &self.context.background,
            owner_of(&self.run.configurator().limits),
        );
        let (redactor, note) = Box::pin(self.redactor.with(jobs, sources)).await;
        self.redactor = redactor;
        self.run.add_known_secrets(note.as_slice());
        if let Some(recording) = &mut self.recording {
            recording.learn(&note);
        }
    }

    /// Redacts the result of a call, and warns if a machine has to store a secret.
    pub(super) async fn redact_result(
        &self,
        mut result: Result<HandlerOutput, CallFault>,
    ) -> Result<HandlerOutput, CallFault> {
        let configurator = self.run.configurator();
        let machine = configurator
            .machine
            .as_ref()
            .filter(|_| self.run.is_leaf())
            .map(|mode| mode.machine.clone());
        let object = self
            .run
            .members()
            .first()
            .map_or_else(Document::null, |member| member.object.clone());
        let size = match &result {
            Ok(output) => size_of_texts(output),
            Err(fault) => fault.to_string().len(),
        };
        let redacting = self.with_redactor(size + object.size(), move |redactor| {
            match &mut result {
                Ok(output) => redact_output(output, machine.as_deref(), redactor),
                Err(fault) => fault.redact(redactor),
            }
            let is_stored = machine.is_some()
                && result
                    .as_ref()
                    .is_ok_and(|output| keeps_secret(output, &object, redactor));
            (result, is_stored)
        });
        let (result, is_stored) = redacting.await;
        if let (true, Some(member)) = (is_stored, self.run.members().first()) {
            let message = "a handler put the value of a Secret or a token into the machine's state, where the host keeps it for later handlers; pass the name of the Secret instead";
            let subject = Subject::watched(configurator, &member.key, &member.uid);
            self.emit(self.redactor.pass(HostEvent::warning(
                subject,
                "SecretStored",
                message.to_owned(),
            )));
        }
        result
    }
}

/// Returns the documents that later handlers of a machine receive.
fn carried(output: &HandlerOutput) -> impl Iterator<Item = &Document> {
    let args = output.pass_through_args.iter().map(|(_, arg)| arg);
    output.data.iter().chain(&output.output).chain(args)
}

fn size_of_texts(output: &HandlerOutput) -> usize {
    let documents = carried(output).chain(&output.details).map(Document::size);
    let names = output
        .pass_through_args
        .iter()
        .map(|(name, _)| name)
        .chain(&output.next);
    let texts = names.chain(output.progress.iter().map(|progress| &progress.message));
    documents.chain(texts.map(String::len)).sum::<usize>() + format!("{:?}", output.outcome).len()
}

/// Returns whether a redacted output has a secret that the object does not show.
fn keeps_secret(output: &HandlerOutput, object: &Document, redactor: &Redactor) -> bool {
    let text =
        String::from_iter(carried(output).map(Document::as_str)) + &format!("{:?}", output.outcome);
    redactor.text(Reach::Statuses, &text, object.as_str()) != text
}

fn redact_output(output: &mut HandlerOutput, machine: Option<&Machine>, redactor: &Redactor) {
    let HandlerOutput {
        outcome,
        pass_through_args,
        next,
        data,
        progress,
        output,
        details,
        // These have exits of their own.
        statuses: _,
        events: _,
        // Servers receive these as they are.
        requests: _,
        reads: _,
        desired: _,
        remove_from_plan: _,
    } = output;
    if let Outcome::Failed(error) = outcome {
        error.redact(redactor);
    }
    let Some(machine) = machine else { return };
    let clean = |reach, document: &mut Document| {
        let value = document.to_value();
        let clean = redactor.value(reach, value.clone(), "");
        if clean != value {
            *document = Document::of(&clean).unwrap_or_else(|_| Document::null());
        }
    };
    for (name, arg) in pass_through_args {
        *name = redactor.text(Reach::Data, name, "");
        clean(Reach::Data, arg);
    }
    data.iter_mut()
        .chain(output)
        .for_each(|document| clean(Reach::Data, document));
    if let Some(details) = details {
        clean(Reach::Statuses, details);
    }
    if let Some(progress) = progress {
        progress.message.redact(redactor);
    }
    if let Some(unknown) = next.as_mut().filter(|next| machine.phase(next).is_none()) {
        unknown.redact(redactor);
    }
}

impl Redact for HandlerError {
    fn redact(&mut self, redactor: &Redactor) {
        let Self {
            message,
            code,
            fatal: _,
            retry_after: _,
        } = self;
        message.redact(redactor);
        if let Some(code) = code {
            redactor.message(Reach::Statuses, code, "");
        }
    }
}

impl Redact for CallFault {
    fn redact(&mut self, redactor: &Redactor) {
        match self {
            Self::Handler(error) => error.redact(redactor),
            Self::Trap { message }
            | Self::Deadline { message, .. }
            | Self::Memory { message, .. }
            | Self::Stack { message }
            | Self::InvalidOutput { message }
            | Self::Host { message } => message.redact(redactor),
            Self::InputTooLarge { .. }
            | Self::OutputTooLarge { .. }
            | Self::StatusTooLarge { .. }
            | Self::UnknownHandler { .. } => {}
        }
    }
}
