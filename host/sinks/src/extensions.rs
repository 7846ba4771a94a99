//! Sinks that the embedder of a host adds.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{Operation, SinkName};
use configurator_core::result::SinkResponse;

use super::{Scope, Sink, misrouted};

/// The timeout for one attempt, if the request sets none.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// The extensions of a host, by name. This sink refuses a request for an unknown name, and lists the known names.
#[derive(Clone, Default)]
pub struct Extensions {
    sinks: BTreeMap<String, Arc<dyn Sink>>,
}

impl Extensions {
    /// Adds an extension, replacing any with the same name.
    pub fn add(&mut self, name: impl Into<String>, sink: Arc<dyn Sink>) {
        self.sinks.insert(name.into(), sink);
    }

    fn get(&self, name: &str) -> Result<&Arc<dyn Sink>, Fault> {
        self.sinks.get(name).ok_or_else(|| {
            let names: Vec<&str> = self.sinks.keys().map(String::as_str).collect();
            let known = match names.as_slice() {
                [] => "it has none".to_owned(),
                names => format!("it has {}", names.join(", ")),
            };
            Fault::new(
                FaultKind::UnsupportedResourceOperation,
                format!("this host has no extension {name:?}: {known}"),
            )
        })
    }
}

#[async_trait]
impl Sink for Extensions {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Extension(request) = operation.operation() else {
            return Err(misrouted(operation, SinkName::Extension));
        };
        let extension = &request.extension;
        let timeout = scope.timeout.unwrap_or(DEFAULT_TIMEOUT);
        let executing = self.get(extension)?.execute(operation, scope);
        match tokio::time::timeout(timeout, executing).await {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(fault)) => Err(attribute_to_extension(fault)),
            Err(_) => Err(Fault::new(
                FaultKind::ExtensionUnavailable,
                format!("the extension {extension:?}: no response within {timeout:?}"),
            )),
        }
    }

    /// Always succeeds. The host does not probe extensions, because each request tests whether its extension is available.
    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

/// Attributes an extension's "unavailable" fault to the extension itself. Otherwise the host would hold back requests to the unrelated
/// server that the fault names.
fn attribute_to_extension(fault: Fault) -> Fault {
    let kind = match fault.kind.sink() {
        Some(_) => FaultKind::ExtensionUnavailable,
        None => fault.kind,
    };
    Fault { kind, ..fault }
}
