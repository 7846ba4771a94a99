//! The initial resources and objects of a server.

use std::ops::ControlFlow;
use std::sync::Arc;

use configurator_schema::builtin_defaults;
use configurator_store::Store;
use serde_json::{Value, json};

use crate::error::OpenServerError;
use crate::registry::Registry;
use crate::state::Inner;
use crate::status::Result;
use crate::target::Target;
use crate::write::WriteAction;
use crate::{admission, crd, keys, object};

const NAMESPACES: [&str; 4] = ["default", "kube-node-lease", "kube-public", "kube-system"];

/// Builds the registry from the built-in resources and the stored CRDs.
pub(crate) fn registry(store: &Store) -> Result<Registry, OpenServerError> {
    let mut registry = Registry::builtin();
    let mut error = None;
    store.read(|state| {
        state.scan(
            keys::resource_prefix(crd::STORAGE).as_bytes(),
            None,
            &mut |key, value| match object::parse_stored(value) {
                Ok(definition) => {
                    registry = registry.with_definition(&definition);
                    ControlFlow::Continue(())
                }
                Err(status) => {
                    error = Some(format!(
                        "{}: {}",
                        String::from_utf8_lossy(key),
                        status.message
                    ));
                    ControlFlow::Break(())
                }
            },
        )
    })??;
    match error {
        Some(error) => Err(OpenServerError::Damaged(error)),
        None => Ok(registry),
    }
}

/// Creates the default namespaces that are missing, and adds the name label and the phase to stored ones that lack them.
pub(crate) async fn create_namespaces(server: &Arc<Inner>) -> Result<()> {
    let Some(resource) = server.registry().resource("", "v1", "namespaces") else {
        return Ok(());
    };
    for name in NAMESPACES {
        let target = Target {
            resource: Arc::clone(&resource),
            namespace: String::new(),
            name: name.to_owned(),
        };
        server
            .commit(&target, false, |live| {
                let mut namespace = match live {
                    Some(live) => live.value.clone(),
                    None => system_object(
                        server,
                        &target,
                        json!({"apiVersion": "v1", "kind": "Namespace"}),
                    )?,
                };
                builtin_defaults("", "v1", "Namespace", &mut namespace);
                Ok(match live {
                    Some(live) if live.value == namespace => WriteAction::Keep,
                    _ => WriteAction::Put(namespace),
                })
            })
            .await?;
    }
    Ok(())
}

/// Prepares an object that the server itself creates. `target` provides its name and namespace.
pub(crate) fn system_object(server: &Inner, target: &Target, mut object: Value) -> Result<Value> {
    let namespace = (!target.namespace.is_empty()).then_some(&target.namespace);
    let metadata = json!({
        "name": target.name, "namespace": namespace, "uid": admission::new_uid(server),
        "creationTimestamp": object::timestamp(server.now()),
    });
    object::set_field(&mut object, "metadata", Some(metadata));
    admission::prepare_create(server, &target.resource, &mut object)?;
    Ok(object)
}
