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

    pub(crate) async fn ending_namespace(&self, _: &str) -> kube::Result<Option<String>> {
        match *self {}
    }

    pub(crate) async fn remember(&self, _: &AuthorizedOperation, _: &Scope, _: &str) {
        match *self {}
    }

    pub(crate) fn forget(&self, _: &ObjectRef, _: Option<&ObjectRef>) {
        match *self {}
    }
}
