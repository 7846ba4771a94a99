//! The bindings of the contract of release 0.0.1, which also has the version 0.1.0. Only the type of `handle` tells the two apart.
//!
//! Component types are structural, so these bindings declare only the types that differ. They convert from and to the current bindings,
//! and an output passes the same checks in both contracts.

mod input;
mod output;

pub(crate) type Params = (String, input::HandlerInput);
pub(crate) type Return = (Result<output::HandlerOutput, super::wit::HandlerError>,);
