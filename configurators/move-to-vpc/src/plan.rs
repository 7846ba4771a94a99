//! The plan of the move. The step that clones the interfaces creates the plan, and later steps follow it.

use configurator_sdk::{HandlerError, Input};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// The step whose output is the plan.
const PLANNING_STEP: &str = "InFlight/cloneENIs";

/// The plan for all instances to move.
#[derive(Debug, Default, Clone, Serialize, Deserialize)]
pub struct Plan {
    /// One move per instance.
    pub moves: Vec<Move>,
}

/// The move of an instance.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Move {
    /// The instance.
    pub instance: String,
    /// The target subnet.
    pub subnet: String,
    /// The private address that the instance keeps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ip: Option<String>,
    /// The replacements for the instance's secondary interfaces.
    pub interfaces: Vec<Replacement>,
}

/// The replacement of an interface.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Replacement {
    /// The ID of the old interface.
    pub old: String,
    /// The subnet of the new interface.
    pub subnet: String,
    /// The private address that the new interface takes over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ip: Option<String>,
    /// The ID of the new interface, once the interface exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new: Option<String>,
    /// The public address that is bound to the interface.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_address: Option<String>,
}

impl Plan {
    /// Returns the current plan.
    ///
    /// # Errors
    /// Fails fatally if no step has created a plan.
    pub fn of(input: &Input) -> Result<Plan, HandlerError> {
        input.output_of(PLANNING_STEP)
    }

    /// Returns all interface replacements.
    pub fn replacements(&self) -> impl Iterator<Item = &Replacement> {
        self.moves.iter().flat_map(|moved| &moved.interfaces)
    }

    /// Returns a status in which every instance has this state.
    pub fn status_with_state(&self, state: &str) -> Value {
        let states = self.moves.iter();
        let states = states.map(|one| (one.instance.clone(), json!({ "state": state })));
        json!({"instances": states.collect::<Map<String, Value>>()})
    }

    /// Returns all public addresses, each with the new interface to bind it to.
    pub fn public_addresses(&self) -> impl Iterator<Item = (&str, &str)> {
        self.replacements()
            .filter_map(|one| Some((one.public_address.as_deref()?, one.new.as_deref()?)))
    }
}
