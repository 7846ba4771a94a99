//! Provides the credentials of [named endpoints](configurator_core::endpoint), and removes them from responses.

mod cache;
mod echo;
mod escapes;
mod secrets;

use std::sync::Arc;

use async_trait::async_trait;
use configurator_background::work::Background;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::result::SinkResponse;
use kube::Client;

use self::cache::CredentialCache;
use crate::sinks::{Scope, Sink};

/// The innermost wrapper of the HTTP sink. No other part of the host sees a credential or an unfiltered response.
struct EndpointSink {
    sink: Arc<dyn Sink>,
    cache: CredentialCache,
    background: Background,
}

/// Wraps the HTTP sink, unless it needs no credentials.
pub(crate) fn with_credentials(
    sink: Arc<dyn Sink>,
    client: Client,
    background: Background,
) -> Arc<dyn Sink> {
    if !sink.needs_credentials() {
        return sink;
    }
    Arc::new(EndpointSink {
        sink,
        cache: CredentialCache::new(client),
        background,
    })
}

#[async_trait]
impl Sink for EndpointSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Some(call) = operation.endpoint() else {
            return self.sink.execute(operation, scope).await;
        };
        let describe = |message: &str| format!("the endpoint {}: {message}", call.endpoint.name);
        // A run waits for a Secret as it waits for a server, because no change of its object can help.
        let loaded = self
            .cache
            .get(&call.endpoint, scope)
            .await
            .map_err(|message| Fault::new(FaultKind::HttpUnavailable, describe(&message)))?;
        let scope = Scope {
            credentials: Some(loaded.credentials.clone()),
            ..scope.clone()
        };
        let mut response = self
            .sink
            .execute(operation, &scope)
            .await
            .map_err(|fault| {
                loaded.mark_refused();
                Fault {
                    message: describe(&loaded.echoes.redact_text(&fault.message)),
                    ..fault
                }
            })?;
        if let Some(http) = response.http_response.take() {
            if matches!(http.status, 401 | 403) {
                loaded.mark_refused();
            }
            let size = http.body.len()
                + http
                    .headers
                    .iter()
                    .map(|(_, value)| value.len())
                    .sum::<usize>();
            let redacted = self
                .background
                .run_for(size, scope.owner, move || {
                    loaded.echoes.redact_response(http)
                })
                .await;
            let generic = |message: &str| Fault::new(FaultKind::ResourceGeneric, describe(message));
            response.http_response = Some(
                redacted
                    .map_err(|error| generic(&error.to_string()))?
                    .map_err(generic)?,
            );
        }
        Ok(response)
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.sink.probe().await
    }
}
