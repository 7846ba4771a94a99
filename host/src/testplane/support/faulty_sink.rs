//! Counts commands and the requests to the stores and to HTTP endpoints, and injects faults into them.

use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::SinkName;
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_sinks::{Scope, Sink, Sinks};

use super::counters::Counters;
use super::fault_table::{Effect, FaultTable, RETRY_AFTER, TIMEOUT};
use super::request::{EXEC, RequestInfo};

struct FaultySink {
    inner: Arc<dyn Sink>,
    faults: Option<FaultTable>,
    counters: Counters,
}

pub(super) fn wrap(sinks: Sinks, faults: Option<FaultTable>, counters: Counters) -> Sinks {
    sinks.wrap(move |inner| FaultySink {
        inner,
        faults: faults.clone(),
        counters: counters.clone(),
    })
}

impl FaultySink {
    async fn send(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
        info: &RequestInfo,
    ) -> Result<SinkResponse, Fault> {
        let send = self.inner.execute(operation, scope);
        let Some(faults) = &self.faults else {
            return send.await;
        };
        match faults.hit(info, |effect| {
            !matches!(effect, Effect::WatchCut | Effect::StaleRead)
        }) {
            None | Some(Effect::WatchCut | Effect::StaleRead) => send.await,
            Some(Effect::Conflict) => refuse(info.target, 409),
            Some(Effect::Throttle) => refuse(info.target, 429),
            Some(Effect::Error) => refuse(info.target, 500),
            Some(Effect::Timeout) => {
                tokio::time::sleep(TIMEOUT).await;
                Err(unavailable(info.target))
            }
            Some(Effect::LostAnswer) if info.resource == EXEC => {
                let message = format!("{operation}: a test has dropped the response");
                send.await
                    .and(Err(Fault::new(FaultKind::OutcomeUnknown, message)))
            }
            Some(Effect::LostAnswer) => send.await.and(Err(unavailable(info.target))),
            Some(Effect::RestartHost) => {
                let _ = send.await;
                faults.restart_host();
                std::future::pending().await
            }
        }
    }
}

#[async_trait]
impl Sink for FaultySink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Some(info) = RequestInfo::of_operation(operation, scope) else {
            return self.inner.execute(operation, scope).await;
        };
        let result = self.send(operation, scope, &info).await;
        let status = match &result {
            Ok(result) => result
                .http_response
                .as_ref()
                .map_or(200, |response| response.status),
            Err(fault) if fault.kind == FaultKind::ResourceNotFound => 404,
            Err(fault) if fault.kind == FaultKind::ResourceConflict => 409,
            Err(fault) => fault.status.unwrap_or_default(),
        };
        self.counters.count(info, status);
        result
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.inner.probe().await
    }
}

fn unavailable(target: SinkName) -> Fault {
    let kind = FaultKind::ALL
        .into_iter()
        .find(|kind| kind.sink() == Some(target));
    Fault::new(
        kind.unwrap_or(FaultKind::ResourceGeneric),
        "a test has injected this fault",
    )
}

/// Fails a request as the real server would. A handler sees a status code from an HTTP endpoint, and a fault from a store.
fn refuse(target: SinkName, status: u16) -> Result<SinkResponse, Fault> {
    let retry_after = (status == 429).then_some(RETRY_AFTER);
    if target == SinkName::Http {
        let headers = Vec::from_iter(
            retry_after.map(|wait| ("retry-after".to_owned(), wait.as_secs().to_string())),
        );
        let response = HttpResponse {
            status,
            headers,
            body: Vec::new(),
        };
        return Ok(SinkResponse {
            http_response: Some(response),
            ..SinkResponse::default()
        });
    }
    let mut fault = unavailable(target)
        .with_status(status)
        .with_retry_after(retry_after);
    if status == 409 {
        fault.kind = FaultKind::ResourceConflict;
    }
    Err(fault)
}
