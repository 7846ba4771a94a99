//! The description of a hot loop.

use std::fmt;

/// What the runs of a looping object do, and who else takes part.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Finding {
    pub(super) own: Option<Act>,
    pub(super) other: Option<ForeignChange>,
}

/// The write that the runs repeat. `target` is a resource with a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Act {
    /// The runs undo the change of another manager.
    Restores {
        target: String,
        change: ForeignChange,
    },
    /// The runs create an object that another client deletes.
    Recreates { target: String },
    /// The runs delete an object that another client creates.
    Deletes { target: String },
    /// The runs create and delete an object in turn.
    Toggles { target: String },
    /// The runs give a field one new value after another.
    Rewrites { target: String, field: String },
    /// The runs write one new object after another.
    Adds { target: String },
}

/// A field that someone else has changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ForeignChange {
    pub field: String,
    /// `None` if nobody owns the field, as after its removal.
    pub manager: Option<String>,
}

impl fmt::Display for ForeignChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.manager {
            Some(manager) => write!(f, "the field manager \"{manager}\" changes {}", self.field),
            None => write!(f, "another client changes {}", self.field),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.own, &self.other) {
            (Some(Act::Restores { target, change }), _) => {
                write!(f, "{change} of {target}, and each run changes it back")
            }
            (Some(Act::Recreates { target }), _) => write!(
                f,
                "another client deletes {target}, and each run creates it again"
            ),
            (Some(Act::Rewrites { target, field }), Some(other)) => {
                write!(f, "each run changes {field} of {target}, and then {other}")
            }
            (Some(Act::Rewrites { target, field }), None) => {
                write!(
                    f,
                    "each run changes {field} of {target}, and this Configurator's own write starts the next run"
                )
            }
            (Some(Act::Adds { target }), _) => {
                write!(f, "each run writes another object, such as {target}")
            }
            (None, Some(other)) => write!(f, "after each run, {other}"),
            (Some(Act::Deletes { target }), _) => write!(
                f,
                "another client creates {target}, and each run deletes it again"
            ),
            (Some(Act::Toggles { target }), _) => {
                write!(f, "the runs create and delete {target} in turn")
            }
            (None, None) => Ok(()),
        }
    }
}
