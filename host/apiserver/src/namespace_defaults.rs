//! The objects that the controllers of a cluster create in each namespace: the ServiceAccount `default`, and the ConfigMap
//! `kube-root-ca.crt` with the certificate authority of the API.

use std::ops::ControlFlow;
use std::sync::Arc;

use serde_json::{Value, json};

use crate::bootstrap::system_object;
use crate::certificate::Identity;
use crate::cleanup::{self, ROOT_CA, SERVICE_ACCOUNT};
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::target_at;
use crate::write::WriteAction;
use crate::{keys, object};

/// The storage names of the kinds.
const NAMESPACES: &str = "/namespaces";
const SERVICE_ACCOUNTS: &str = "/serviceaccounts";
const CONFIG_MAPS: &str = "/configmaps";

/// Queues the `defaults` task for every namespace, because some namespaces may date from a time when `namespace_defaults` was off.
pub(crate) async fn enqueue_all(server: &Inner) -> Result<()> {
    let mut tasks = Vec::new();
    server.store.read(|state| {
        let prefix = keys::resource_prefix(NAMESPACES);
        state.scan(prefix.as_bytes(), None, &mut |key, _| {
            if let Some((_, name)) = keys::namespace_and_name(key) {
                tasks.push(cleanup::defaults_task(name));
            }
            ControlFlow::Continue(())
        })
    })??;
    cleanup::enqueue(server, tasks).await
}

/// Creates the missing defaults of a namespace, unless it is terminating.
pub(crate) async fn ensure_all(server: &Arc<Inner>, namespace: &str) -> Result<()> {
    let Some(target) = target_at(server, &keys::object(NAMESPACES, "", namespace)) else {
        return Ok(());
    };
    match server.live(&target)? {
        Some(live) if !object::is_terminating(&live.value) => {}
        _ => return Ok(()),
    }
    let identity = Identity::load_or_create(&server.store, &server.options).await;
    let identity = identity.map_err(Status::internal)?;
    let account = json!({"apiVersion": "v1", "kind": "ServiceAccount"});
    let key = keys::object(SERVICE_ACCOUNTS, namespace, SERVICE_ACCOUNT);
    ensure(server, &key, account).await?;
    let root_ca =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"ca.crt": identity.ca_pem}});
    ensure(
        server,
        &keys::object(CONFIG_MAPS, namespace, ROOT_CA),
        root_ca,
    )
    .await
}

/// Creates an object, or restores its data.
async fn ensure(server: &Arc<Inner>, key: &str, desired: Value) -> Result<()> {
    let Some(target) = target_at(server, key) else {
        return Ok(());
    };
    let data = desired.get("data");
    let written = server
        .commit(&target, false, |live| match live {
            Some(live) if live.value.get("data") == data => Ok(WriteAction::Keep),
            Some(live) => {
                let mut restored = live.value.clone();
                object::set_field(&mut restored, "data", data.cloned());
                Ok(WriteAction::Put(restored))
            }
            None => system_object(server, &target, desired.clone()).map(WriteAction::Put),
        })
        .await;
    match written {
        // The namespace is terminating or already deleted.
        Err(status) if status.reason == "Forbidden" || status.reason == "NotFound" => Ok(()),
        result => result.map(|_| ()),
    }
}
