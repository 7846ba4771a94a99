//! The type that the exits of a run require.

use std::ops::Deref;

use configurator_core::plan::Failure;
use configurator_core::run::{DepartedMember, Finish, Pause, RunEnd};
use serde_json::Value;

use super::{Reach, Redactor};

/// A value that has passed a [`Redactor`]. Only this file creates one.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Redacted<T = String>(T);

/// A value with text that may hold a secret. An implementation names every field, so that a new one does not compile without a decision.
pub(crate) trait Redact {
    fn redact(&mut self, redactor: &Redactor);
}

impl Redactor {
    /// Redacts a value for an exit.
    pub(crate) fn pass<T: Redact>(&self, mut value: T) -> Redacted<T> {
        if !self.is_empty() {
            value.redact(self);
        }
        Redacted(value)
    }

    /// Redacts a status, except for the text that its readers can see anyway.
    pub(crate) fn pass_status(
        &self,
        status: Value,
        visible: impl FnOnce() -> String,
    ) -> Redacted<Value> {
        Redacted(match self.is_empty() {
            true => status,
            false => self.value(Reach::Statuses, status, &visible()),
        })
    }
}

impl<T> Redacted<T> {
    /// Accepts a value outside a run, where no redactor exists. It must consist of the host's own text, and of text that a run has
    /// redacted. `xtask/tests/tidy/redaction.rs` lists the callers.
    pub(crate) const fn outside_run(value: T) -> Self {
        Self(value)
    }

    /// Derives another value. A function pointer captures nothing, so it cannot add a secret.
    pub(crate) fn map<U>(self, derive: fn(T) -> U) -> Redacted<U> {
        Redacted(derive(self.0))
    }

    pub(crate) fn into_inner(self) -> T {
        self.0
    }
}

impl<T> Deref for Redacted<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl Redact for String {
    fn redact(&mut self, redactor: &Redactor) {
        redactor.message(Reach::Messages, self, "");
    }
}

impl<T: Redact> Redact for Vec<T> {
    fn redact(&mut self, redactor: &Redactor) {
        self.iter_mut().for_each(|item| item.redact(redactor));
    }
}

impl Redact for Failure {
    fn redact(&mut self, redactor: &Redactor) {
        // The host probes the server, and a capability has allowed its name.
        let Self {
            request_name,
            fault,
            server: _,
            reaction: _,
            is_caused_by_module: _,
        } = self;
        request_name.redact(redactor);
        fault.message.redact(redactor);
    }
}

impl Redact for DepartedMember {
    fn redact(&mut self, redactor: &Redactor) {
        let Self { failure, member: _ } = self;
        failure.redact(redactor);
    }
}

impl Redact for RunEnd {
    fn redact(&mut self, redactor: &Redactor) {
        match self {
            Self::Paused(Pause::Resend { failure, .. } | Pause::Park { failure, .. })
            | Self::Finished(
                Finish::Restart { failure, .. }
                | Finish::Failed { failure, .. }
                | Finish::Split { failure },
            ) => failure.redact(redactor),
            Self::Paused(Pause::Unready { reason, after: _ }) => reason.redact(redactor),
            Self::Paused(Pause::Members { after: _ })
            | Self::Finished(Finish::Succeeded | Finish::Idle { after: _ }) => {}
        }
    }
}
