//! Keeps a [ledger](crate::records::ledger) right when its Configurator watches another kind, or is installed again.
//!
//! ```text
//! effects/{uid of the configurator}/ledger/kind                {"kind", "generation"}
//! retained/{namespace}/_claimed/{name of the configurator}/{uid}
//! ```

use std::collections::HashSet;

use configurator_cluster::objects;
use configurator_core::configurator::Configurator;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::records::Family;
use configurator_core::request::ObjectRef;
use configurator_resource::{key_of, segment_of};
use configurator_sinks::configstore::Condition;
use kube::api::ApiResource;
use kube::{Client, ResourceExt as _};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::holders;
use crate::records::ledger::Ledger;

const RETAINED: &str = Family::Retained.prefix();

/// The kind of the objects in a ledger, and the first generation of the Configurator that has watched it.
#[derive(Serialize, Deserialize)]
struct KindRecord {
    kind: String,
    generation: i64,
}

fn infix_of(configurator: &ObjectRef) -> String {
    format!("/_claimed/{}/", segment_of(configurator))
}

impl Ledger {
    /// Drops the records of another kind, whose objects must get no cleanup. A new Configurator first claims what its predecessor has.
    pub(crate) async fn prepare(
        &self,
        configurator: &Configurator,
        watched: (&Client, &ApiResource),
    ) -> Result<(), Fault> {
        let key = format!(
            "{}{}/ledger/kind",
            Family::Effects.prefix(),
            configurator.uid
        );
        let own = KindRecord {
            kind: holders::kind_name(&watched.1.api_version, &watched.1.kind),
            generation: configurator.generation,
        };
        let mut writes = vec![Write::Put(key.clone(), json!(own).to_string())];
        let unchanged = match self.store.get(&key).await? {
            None => {
                self.claim_again(configurator, watched).await?;
                Condition::is_absent(&key)
            }
            Some(text) => {
                let stored = serde_json::from_str::<KindRecord>(&text);
                if !stored.is_ok_and(|it| it.kind != own.kind && it.generation < own.generation) {
                    return Ok(());
                }
                writes.push(Write::DeletePrefix(self.prefix.clone()));
                Condition::equals(&key, text)
            }
        };
        self.store
            .write_if(writes, &[unchanged], &[])
            .await
            .map(drop)
    }

    /// Leaves a mark for each recorded object, because the ledger ends with its Configurator.
    pub(crate) async fn hand_down(&self, configurator: &ObjectRef) -> Result<(), Fault> {
        for (key, uid, _) in self.scan().await? {
            let mark = format!("{RETAINED}{}{}{uid}", key.namespace, infix_of(configurator));
            self.store
                .write(vec![Write::Put(mark, String::new())], &[])
                .await?;
        }
        Ok(())
    }

    /// Records the marked objects that still exist. One that was deleted meanwhile gets no cleanup.
    async fn claim_again(
        &self,
        configurator: &Configurator,
        (client, kind): (&Client, &ApiResource),
    ) -> Result<(), Fault> {
        let infix = infix_of(&configurator.key);
        let mut marks = self.store.scan(RETAINED).await?;
        marks.retain(|(key, _)| key.contains(&infix));
        let uids =
            HashSet::<&str>::from_iter(marks.iter().filter_map(|(key, _)| key.rsplit('/').next()));
        let namespaces = match &configurator.watch.namespaces[..] {
            _ if marks.is_empty() => return Ok(()),
            [] => std::slice::from_ref(&configurator.key.namespace),
            named => named,
        };
        for namespace in namespaces {
            let api = objects::api_for(client.clone(), kind, namespace);
            let is_marked =
                |uid: &Option<String>| uid.as_deref().is_some_and(|uid| uids.contains(uid));
            for object in crate::watching::metadata::list(&api, "the watched objects", |it| {
                is_marked(&it.uid)
            })
            .await?
            {
                let claimed = [(key_of(&object), object.uid().unwrap_or_default())];
                self.record(&claimed, &[]).await?;
            }
        }
        for (mark, _) in &marks {
            self.store
                .write(vec![Write::Delete(mark.clone())], &[])
                .await?;
        }
        Ok(())
    }
}
