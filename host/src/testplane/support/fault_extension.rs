//! The extension `faults`. Its verbs are `inject` and `clear`, and its target is a Configurator.

use async_trait::async_trait;
use configurator_cluster::faults::classify_error;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::SinkName;
use configurator_core::result::SinkResponse;
use configurator_sinks::{Scope, Sink};
use kube::Client;
use serde::Deserialize;
use serde_json::json;

use super::fault_table::{FaultRequest, FaultTable, Rule};
use super::faulty_api::CONTROL_PATH;
use super::request::{body_of, configurator_of, extension_request, to_response};
use super::{check_namespace, refusal};

pub(super) struct FaultExtension {
    /// The faults for commands, and for requests to the stores and to HTTP endpoints.
    pub(super) table: FaultTable,
    /// The API, which keeps its own faults.
    pub(super) api: Client,
}

#[derive(Deserialize)]
struct Body {
    id: String,
    rule: Rule,
}

impl FaultExtension {
    async fn forward(&self, fault_request: &FaultRequest) -> Result<u32, Fault> {
        let request = http::Request::put(CONTROL_PATH)
            .body(serde_json::to_vec(fault_request).map_err(refusal)?);
        self.api.request(request.map_err(refusal)?).await.map_err(|error| match error {
            kube::Error::Api(status) if status.code == 422 => refusal(&status.message),
            kube::Error::Api(status) if matches!(status.code, 403..=405) => {
                refusal("this Kubernetes API injects no faults; connect the host through `configurator proxy`")
            }
            error => classify_error("inject a fault", &error),
        })
    }
}

#[async_trait]
impl Sink for FaultExtension {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let request = extension_request(operation)?;
        let target = configurator_of(request);
        check_namespace(&target.namespace, scope)?;
        if target == scope.configurator {
            let message = "a test cannot inject faults into its own requests";
            return Err(Fault::new(FaultKind::ResourcePermission, message));
        }
        let Body { id, rule } = body_of(request)?;
        let fault_request = FaultRequest {
            configurator: target.to_string(),
            // The prefix keeps two test controllers from clearing each other's faults.
            id: format!("{}/{id}", scope.configurator),
            rule,
            clears: match request.verb.as_str() {
                "inject" => false,
                "clear" => true,
                verb => {
                    return Err(refusal(format!(
                        "unknown verb {verb:?}; use inject or clear"
                    )));
                }
            },
        };
        let hits = match fault_request.rule.target {
            SinkName::Kubernetes if !fault_request.rule.is_for_exec() => {
                self.forward(&fault_request).await?
            }
            _ => self.table.execute(fault_request).map_err(refusal)?,
        };
        to_response(&json!({"hits": hits}))
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
