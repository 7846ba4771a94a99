//! Asks the server about written objects whose state a view does not know, such as after an eviction or a change of finalizers.
//!
//! A watch that does not select such an object stays silent. One request for the object saves each such watch a new listing.

use std::sync::Arc;

use configurator_cluster::objects;
use configurator_core::request::ObjectRef;
use configurator_sinks::kubernetes::DEFAULT_TIMEOUT;
use kube::api::{ApiResource, ListParams};

use super::Cache;
use crate::watching::informers::{self, CachedObject};
use crate::watching::watched::LazyObject;

/// The maximum number of requests in one sweep. For more objects, a new listing is cheaper.
const MAX_REQUESTS: usize = 128;

impl Cache {
    pub(super) async fn resolve_doubts(self: Arc<Self>) {
        for _ in 0..MAX_REQUESTS {
            let Some((resource, key)) = self.take_doubt() else {
                return;
            };
            // An account that watches an object may lack the verb `get`.
            let api = informers::api::<LazyObject>(&self.parts.client, &resource, &key.namespace);
            let by_name = ListParams::default().fields(&objects::name_selector(&key.name));
            let Ok(Ok(list)) = tokio::time::timeout(DEFAULT_TIMEOUT, api.list(&by_name)).await
            else {
                return;
            };
            let Some(Ok(version)) = list
                .metadata
                .resource_version
                .as_deref()
                .map(str::parse::<u64>)
            else {
                return;
            };
            let object = list
                .items
                .into_iter()
                .next()
                .map(|object| Arc::new(CachedObject::new(object, &resource)));
            for view in self.state().watches.views() {
                if view.scope.resource == resource {
                    view.resolve(&key, object.as_ref(), version);
                }
            }
        }
    }

    /// Chooses an object to ask about, and tells all views of its resource.
    fn take_doubt(self: &Arc<Self>) -> Option<(Arc<ApiResource>, ObjectRef)> {
        let (mut state, now) = (self.state(), self.parts.clock.now());
        let (resource, key) = state
            .watches
            .views()
            .find_map(|view| Some((view.scope.resource.clone(), view.doubt(now)?)))?;
        for view in state.watches.views() {
            if view.scope.resource == resource {
                view.begin_resolving(&key);
            }
        }
        Some((resource, key))
    }
}
