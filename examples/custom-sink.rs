//! Embeds a host with a custom sink: `cargo run --example custom-sink -- MODULES RESOURCES.yaml`.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use configurator_host::apiserver::{ApiServer, ApiServerOptions, Store};
use configurator_host::host::Host;
use configurator_host::modules::ModuleDirectory;
use configurator_host::sinks::{
    AuthorizedOperation, Fault, FaultKind, Operation, Scope, Sink, SinkResponse,
};
use configurator_host::{objects, resource, yaml};
use kube::api::PatchParams;
use serde_json::Value;
use tokio::sync::Mutex;

/// An in-memory name server that stores the records of each name. A real sink would hold a client.
#[derive(Clone, Default)]
struct Dns(Arc<Mutex<BTreeMap<String, Value>>>);

#[async_trait]
impl Sink for Dns {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let unsupported = |message| Fault::new(FaultKind::UnsupportedResourceOperation, message);
        let Operation::Extension(request) = operation.operation() else {
            return Err(unsupported("dns accepts only extension requests"));
        };
        let ("upsert", Some(body)) = (request.verb.as_str(), &request.body) else {
            return Err(unsupported("dns accepts only `upsert` with a body"));
        };
        // The host has checked the verb and the target. Do not let the body select another name.
        let (name, records) = (request.target.clone(), body.to_value());
        let before = self.0.lock().await.insert(name, records.clone());
        Ok(SinkResponse {
            changed: before != Some(records),
            ..SinkResponse::default()
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut args = std::env::args().skip(1);
    let (Some(modules), Some(file)) = (args.next(), args.next()) else {
        anyhow::bail!("usage: custom-sink MODULES RESOURCES.yaml");
    };
    let options = ApiServerOptions::new(jiff::Timestamp::now);
    let client = kube::Client::new(ApiServer::open(Store::memory(), options).await?, "default");
    let resources: Vec<Value> = yaml::from_multiple(&std::fs::read_to_string(file)?)?;
    for object in resource::definitions().into_iter().chain(resources) {
        objects::apply(&client, &object, &PatchParams::apply("custom-sink")).await?;
    }

    let dns = Dns::default();
    let host = Host::builder()
        .client(client)
        .modules(ModuleDirectory::new(modules))
        .extension("dns", dns.clone())
        .build()?;
    let mut report = host.report();
    let ready = report.wait_for(|report| report.is_ready() && !report.reconcilers.is_empty());
    host.run(async { drop(ready.await) }).await;
    for (name, records) in dns.0.lock().await.iter() {
        println!("{name} {records}");
    }
    Ok(())
}
