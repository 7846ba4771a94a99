//! The starting points of a new module.

use std::str::FromStr;

/// The kind of Configurator that a new module starts as.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Template {
    /// One handler that requests one object.
    Chain,
    /// A phase machine with a step that waits for an approval.
    Machine,
    /// Two phases that handle many objects per call, and group their reads.
    Batch,
    /// A desired set (the objects that should exist for an owner) with a dependency.
    Graph,
    /// A typed custom resource with a generated CRD, conditions and a finalizer. Not available in C and plain JavaScript.
    Operator,
    /// A straight-line handler that reads one object and returns a desired set. Not available in C.
    Set,
}

impl Template {
    /// The templates that every language has.
    pub const ALL: [Self; 4] = [Self::Chain, Self::Machine, Self::Batch, Self::Graph];

    /// Returns the name as users write it.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Chain => "chain",
            Self::Machine => "machine",
            Self::Batch => "batch",
            Self::Graph => "graph",
            Self::Operator => "operator",
            Self::Set => "set",
        }
    }

    /// Returns the kind that the template defines, or `None` if it watches a built-in kind.
    pub(crate) fn kind(self) -> Option<&'static str> {
        match self {
            Self::Chain | Self::Batch | Self::Set => None,
            Self::Machine => Some("Release"),
            Self::Graph | Self::Operator => Some("App"),
        }
    }
}

/// The error for an unknown template.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown template {0:?}: use one of set, operator, graph, chain, batch, machine")]
pub struct UnknownTemplate(String);

impl FromStr for Template {
    type Err = UnknownTemplate;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL
            .into_iter()
            .chain([Self::Operator, Self::Set])
            .find(|template| template.name() == text);
        found.ok_or_else(|| UnknownTemplate(text.to_owned()))
    }
}
