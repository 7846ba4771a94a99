//! Pipelines: handlers that edit one plan, one after another, before the host executes it. `wit/protocol.md` §22 has the rules.

pub(crate) mod draft;

use std::time::Duration;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use crate::document::Document;

/// The maximum number of steps in a pipeline.
pub const MAX_STEPS: usize = 64;

/// The maximum number of times that one step may return `reads`.
pub(crate) const MAX_READ_ROUNDS: u32 = 16;

/// The shortest delay of a requeue (another run of an unchanged object) in a chain of phases. It keeps a pipeline from running in a hot
/// loop.
pub(crate) const MIN_REQUEUE: Duration = Duration::from_secs(1);

/// The handler of a phase or a [leaf](crate::machine), or the pipeline that takes its place.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum HandlerRef {
    /// The name of one handler of the module.
    Named(String),
    /// A list of 1 to [`MAX_STEPS`] steps with distinct names, in call order.
    Pipeline(Vec<PipelineStep>),
}

/// One handler of a pipeline.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PipelineStep {
    /// The name of the step. It is the last segment of `context.node`.
    pub name: String,
    /// The name of the handler in the module.
    pub handler: String,
    /// The key of the handler's module in `spec.modules`, or `None` for the main module.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub module: Option<String>,
    /// The parameters of the step, which override those of the phase or the leaf.
    #[serde(deserialize_with = "buffered_document")]
    pub parameters: Option<Document>,
}

/// Names a handler in one of the modules of a Configurator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HandlerName<'a> {
    /// The key of the handler's module in `spec.modules`, or `None` for the main module.
    pub module: Option<&'a str>,
    /// The name that the module exports.
    pub name: &'a str,
}

impl<'a> HandlerName<'a> {
    /// Names a handler of the main module.
    #[must_use]
    pub const fn main(name: &'a str) -> Self {
        Self { module: None, name }
    }
}

impl HandlerRef {
    /// Returns the names of the handlers that the modules must have, in the order of their calls.
    pub fn names(&self) -> impl Iterator<Item = HandlerName<'_>> {
        let named = match self {
            Self::Named(name) => Some(HandlerName::main(name)),
            Self::Pipeline(_) => None,
        };
        let steps = self.steps().iter().map(|step| HandlerName {
            module: step.module.as_deref(),
            name: &step.handler,
        });
        named.into_iter().chain(steps)
    }

    /// Returns the steps of the pipeline. A single handler has no steps.
    #[must_use]
    pub fn steps(&self) -> &[PipelineStep] {
        match self {
            Self::Named(_) => &[],
            Self::Pipeline(steps) => steps,
        }
    }
}

impl From<&str> for HandlerRef {
    fn from(name: &str) -> Self {
        Self::Named(name.to_owned())
    }
}

/// Reads a document through a [`Value`]. An untagged enum buffers its input, so the raw text is unavailable.
fn buffered_document<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Document>, D::Error> {
    let value = Option::<Value>::deserialize(deserializer)?;
    value
        .as_ref()
        .map(Document::of)
        .transpose()
        .map_err(D::Error::custom)
}
