//! Asks a chart's handler `inspect` what the chart needs. `configurators/chart/internal/inspect` describes the fields.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use configurator_core::document::Document;
use configurator_core::handler::{
    CallFault, CallLimits, HandlerInput, ResourceObject, WatchEvent, WatchedObject,
};
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use kube::discovery::{Discovery, Scope};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::rules::Need;
use super::stand_ins::Prerequisites;
use super::{SAMPLE_NAME, SAMPLE_NAMESPACE};
use crate::settings::Settings;
use crate::{embedded, progress};

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Report {
    pub name: String,
    pub version: String,
    pub schema: Value,
    pub needs: Vec<Need>,
    pub mentions: Vec<Need>,
    pub namespaces: Vec<String>,
    pub skip_hooks: Vec<String>,
    pub objects: u64,
    pub size: u64,
    pub prerequisites: Prerequisites,
    pub warnings: Vec<String>,
    /// The bytes of memory that all renders of the inspection needed together.
    #[serde(skip)]
    pub memory_peak: u64,
    /// The CPU time of those renders.
    #[serde(skip)]
    pub cpu_time: Duration,
    /// True if a template may generate a private key.
    pub keys: bool,
}

pub(super) fn inspect(
    runtime: &GuestRuntime,
    module: &Arc<Module>,
    values: &Map<String, Value>,
) -> Result<Report> {
    let _spinner = progress::spinner("rendering the chart".into());
    let tasks = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let (version, kinds) = tasks.block_on(discover())?;
    let request = json!({"name": SAMPLE_NAME, "namespace": SAMPLE_NAMESPACE, "values": values, "kubeVersion": version, "kinds": kinds});
    let object = WatchedObject {
        object: Document::of(&request)?,
        event: WatchEvent::Added,
    };
    let input = HandlerInput::first("inspect", ResourceObject::One(object));
    let limits = CallLimits {
        deadline: Duration::from_mins(3),
        memory: 1 << 30,
        output_size: 16 << 20,
        ..CallLimits::default()
    };
    let call = runtime.with_random_key([0; 32]).call_blocking(
        module,
        "inspect",
        &input,
        &limits,
        no_log(),
    );
    let output = call.result.map_err(|fault| match fault {
        CallFault::Handler(error) => anyhow!("the chart does not render: {error}\nIf it needs other values, pass them with --values FILE. This command uses no cluster, so `lookup` finds only the chart's own objects."),
        fault => anyhow!("the chart does not render: {fault}"),
    })?;
    let (_, report) = output
        .pass_through_args
        .first()
        .context("the handler inspect returned no report")?;
    Ok(Report {
        memory_peak: call.cost.memory_peak,
        cpu_time: call.cost.cpu_time,
        ..report.read()?
    })
}

/// Returns the version and the kinds of a plain cluster.
async fn discover() -> Result<(String, Vec<Value>)> {
    let settings = Settings::default();
    let client =
        embedded::client(&embedded::open_api(&settings, embedded::background(&settings)).await?);
    let version = client.apiserver_version().await?.git_version;
    let mut kinds = Vec::new();
    for group in Discovery::new(client).run().await?.groups_alphabetical() {
        for (kind, capabilities) in group
            .versions()
            .flat_map(|version| group.versioned_resources(version))
        {
            let namespaced = capabilities.scope == Scope::Namespaced;
            kinds.push(json!({"group": kind.group, "version": kind.version, "kind": kind.kind, "plural": kind.plural, "namespaced": namespaced}));
        }
    }
    Ok((version, kinds))
}
