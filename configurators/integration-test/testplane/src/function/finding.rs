//! The outcome of one evaluation of a function.

use serde_json::Value;

use crate::selector::Selector;

/// The state of an expectation. Later variants are worse.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum State {
    Passed,
    /// The function found no data to evaluate.
    NoData,
    /// An error prevented the evaluation.
    Unknown,
    /// The expectation has not passed, but may pass later.
    Unmet,
    /// The expectation will never pass.
    Impossible,
}

#[derive(Debug)]
pub(crate) struct Finding {
    pub(crate) state: State,
    pub(crate) message: String,
    pub(crate) actual: String,
    /// One line for each field that differs.
    pub(crate) diff: Vec<String>,
}

impl Finding {
    pub(crate) fn new(state: State, message: impl Into<String>) -> Self {
        Self {
            state,
            message: message.into(),
            actual: String::new(),
            diff: Vec::new(),
        }
    }

    pub(crate) fn of(passed: bool, message: impl Into<String>) -> Self {
        Self::new(if passed { State::Passed } else { State::Unmet }, message)
    }

    pub(crate) fn with_actual(self, actual: impl ToString) -> Self {
        let actual = actual.to_string();
        Self { actual, ..self }
    }

    /// Names the object in the message. Withholds everything that comes from a Secret.
    pub(crate) fn for_object(self, object: &Value) -> Self {
        let Selector { kind, name, .. } = Selector::of(object);
        if kind == "Secret" {
            let message = format!("Secret {name}: the details are withheld");
            return Self::new(self.state, message);
        }
        let message = format!("{kind} {name}: {}", self.message);
        Self { message, ..self }
    }

    /// Inverts the finding for an expectation that must never pass.
    pub(crate) fn forbid(&mut self) {
        match self.state {
            State::Passed => {
                self.state = State::Impossible;
                self.message = format!("passed, but must never pass: {}", self.message);
            }
            State::Unmet | State::Impossible => self.state = State::Passed,
            State::NoData | State::Unknown => {}
        }
    }
}
