//! Takes the place of `sink.rs` in a host without the feature `http`.

use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::request::ObjectRef;
use configurator_sinks::Scope;

/// A type without values.
pub(crate) enum EndpointSink {}

impl EndpointSink {
    pub(crate) async fn prepare(&self, _: &AuthorizedOperation, _: &Scope) -> Result<(), Fault> {
        match *self {}
    }

    pub(crate) async fn vanished_secret(
        &self,
        _: &AuthorizedOperation,
        _: &Scope,
        _: &str,
    ) -> Option<(ObjectRef, String)> {
        match *self {}
    }
}
