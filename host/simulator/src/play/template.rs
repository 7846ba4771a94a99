//! A prepared API that each run of a scenario starts from.

use std::sync::Arc;

use configurator_apiserver::{ApiServer, ApiServerOptions};
use configurator_cluster::objects;
use configurator_resource::definitions;
use configurator_store::Store;
use configurator_tasks::clock::VirtualClock;
use kube::Client;
use kube::api::PatchParams;
use tokio::sync::OnceCell;

use super::BoxError;
use super::inputs::MANAGER;
use crate::api::{Random, options_with};
use crate::scenario::Scenario;

/// An API with the host's CustomResourceDefinitions. Applying them is slow, and an [exploration](crate::explore) runs one scenario many
/// times.
pub(crate) struct Template<'a> {
    pub(crate) scenario: &'a Scenario,
    /// The API, and the generator of its uids. The first fork creates them.
    prepared: OnceCell<(ApiServer, Arc<Random>)>,
}

impl<'a> Template<'a> {
    pub(crate) fn new(scenario: &'a Scenario) -> Self {
        Self {
            scenario,
            prepared: OnceCell::new(),
        }
    }

    /// Returns an independent copy of the API. Each copy generates the same sequence of uids, which continues the template's sequence.
    pub(super) async fn fork(&self, clock: VirtualClock) -> Result<ApiServer, BoxError> {
        let (api, random) = self
            .prepared
            .get_or_try_init(|| self.prepare(clock))
            .await?;
        Ok(api.fork(self.options(clock, random.fork())).await?)
    }

    async fn prepare(&self, clock: VirtualClock) -> Result<(ApiServer, Arc<Random>), BoxError> {
        let random = Random::new(self.scenario.seed);
        let api = ApiServer::open(Store::memory(), self.options(clock, random.clone())).await?;
        let client = Client::new(api.clone(), "default");
        for definition in definitions() {
            objects::apply(&client, &definition, &PatchParams::apply(MANAGER)).await?;
        }
        Ok((api, random))
    }

    fn options(&self, clock: VirtualClock, random: Arc<Random>) -> ApiServerOptions {
        let mut options = options_with(clock, random);
        options.namespace_defaults = self.scenario.workloads;
        options
    }
}
