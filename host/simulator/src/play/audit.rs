//! Finds the rules that the Configurators of a played scenario lack.

use std::collections::BTreeSet;

use configurator_host::observer::Notice;
use configurator_modules::{ModulePolicies, ModuleSource as _, source_code};
use configurator_resource::{self as resource, ModuleSpec};
use kube::Api;
use serde_json::Value;

use super::World;
use crate::rules::uses::{Gap, Kinds, gaps_at_start};

impl World<'_> {
    pub(super) async fn gaps(&self) -> BTreeSet<Gap> {
        let mut kinds = Kinds::new(&self.client);
        let uses = std::mem::take(&mut *self.recorder.uses.lock());
        let mut gaps = uses.gaps(self.scenario, &mut kinds).await;
        let notices = self.recorder.seen().notices.into_iter();
        let refused = notices.filter(|(_, notice)| {
            matches!(notice, Notice::Refused { .. } | Notice::Waiting { .. })
        });
        for key in BTreeSet::from_iter(refused.map(|(key, _)| key)) {
            let Ok(Some(configurator)) = resource::get(&self.client, &key).await else {
                continue;
            };
            let mut declared = Vec::new();
            for module in configurator.spec.all_modules() {
                declared.extend(
                    self.declared_capabilities(module.spec)
                        .await
                        .unwrap_or_default(),
                );
            }
            gaps.extend(gaps_at_start(&configurator, declared, &mut kinds).await);
        }
        gaps
    }

    /// Returns the capabilities that the handlers of a module declare, or `None` if it does not load.
    async fn declared_capabilities(&self, spec: &ModuleSpec) -> Option<Vec<Value>> {
        let bytes = match &spec.source {
            Some(source) => {
                let text = match &source.config_map {
                    Some(location) => {
                        let map = Api::namespaced(self.client.clone(), &location.namespace)
                            .get(&location.name)
                            .await;
                        source_code::text_in(map.ok().as_ref(), location).ok()?
                    }
                    None => source.inline.clone()?,
                };
                source_code::encode_declared(source, &text)
            }
            None => {
                self.modules
                    .fetch(spec, &ModulePolicies::default())
                    .await
                    .ok()?
                    .bytes
            }
        };
        let module = self.guest.load_blocking(bytes, &spec.display_name()).ok()?;
        let handlers = module.description().handlers.iter();
        Some(
            handlers
                .filter_map(|handler| Some(handler.capabilities.as_ref()?.to_value()))
                .collect(),
        )
    }
}
