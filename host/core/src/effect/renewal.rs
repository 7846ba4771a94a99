//! Tells when a write is a new intention although its bytes are the same, such as a `reload` after a new text.
//!
//! A write whose request has changed *renews* the writes to its endpoint that follow it. The host stores that with each of them, because
//! the next attempt may skip the changed write.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Decision, LastWrite, Outcome, Repetition};
use crate::capability::host_of;
use crate::plan::Plan;

/// The reason why a write is new the next time that the handler asks for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Renewal {
    /// The request of this name has changed.
    After(String),
    /// A person has asked for it.
    Requested,
}

impl Renewal {
    /// Returns the decision for a renewed write. One whose outcome is unknown keeps its key.
    #[must_use]
    pub fn overrule(decision: Decision, last: &LastWrite) -> Decision {
        match last.outcome.is_open() {
            true => decision,
            false => Decision::Send(last.generation.wrapping_add(1)),
        }
    }

    /// Continues a sentence about the request, if only the renewal repeats its effect. `overruled` is the decision without the renewal.
    #[must_use]
    pub fn explanation(
        &self,
        method: &str,
        (overruled, repetition): (Decision, Repetition),
        last: &LastWrite,
    ) -> Option<String> {
        let may_have_effect = matches!(last.outcome, Outcome::Succeeded | Outcome::Failed(_));
        let was_guarded = match overruled {
            Decision::Send(_) => repetition != Repetition::Never,
            Decision::Keep | Decision::Hold | Decision::StandIn => true,
        };
        match self {
            Self::Requested => Some("is sent again, as `configurator retry` has asked".to_owned()),
            Self::After(name) => {
                (may_have_effect && was_guarded && !is_idempotent(method)).then(|| {
                    format!("is sent again, because the earlier request {name:?} has changed")
                })
            }
        }
    }
}

/// Returns whether a second write with this method has no further effect.
#[must_use]
pub fn is_idempotent(method: &str) -> bool {
    matches!(method, "PUT" | "DELETE")
}

/// Returns the name of the endpoint in a URL.
fn endpoint_name(url: &str) -> Option<&str> {
    let rest = url.strip_prefix("endpoint://")?;
    rest.split(['/', '?', '#', '@']).next()
}

/// Returns a text that is the same for the URLs of one endpoint. For any other URL, its host counts.
#[must_use]
pub fn endpoint_of(url: &str) -> String {
    match endpoint_name(url) {
        Some(name) => format!("endpoint://{name}"),
        None => host_of(url).unwrap_or_default(),
    }
}

/// Returns the indexes of a plan's steps, each after those that it waits for.
#[must_use]
pub fn sequence(plan: &Plan) -> Vec<usize> {
    match &plan.order {
        Some(order) => order.waves().concat(),
        None => plan.waves().concat(),
    }
}

/// Returns the indexes of the steps that start only when this one has ended.
#[must_use]
pub fn followers(plan: &Plan, index: usize) -> BTreeSet<usize> {
    let Some(order) = &plan.order else {
        let waves = match plan.is_serial {
            true => Vec::from_iter(sequence(plan).into_iter().map(|step| vec![step])),
            false => plan.waves(),
        };
        let later = waves.into_iter().skip_while(|wave| !wave.contains(&index));
        return later.skip(1).flatten().collect();
    };
    let (mut found, mut open) = (BTreeSet::new(), vec![index]);
    while let Some(step) = open.pop() {
        open.extend(
            order
                .dependents(step)
                .iter()
                .filter(|next| found.insert(**next)),
        );
    }
    found
}
