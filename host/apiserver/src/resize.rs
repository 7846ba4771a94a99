//! Lets a claim grow only if its StorageClass allows that.

use configurator_schema::quantity::Quantity;
use serde_json::Value;

use crate::object;
use crate::resource::Resource;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::target::Target;

pub(crate) fn admit(server: &Inner, resource: &Resource, old: &Value, new: &Value) -> Result<()> {
    let size = |claim: &Value| {
        Quantity::from_json(claim.pointer("/spec/resources/requests/storage")?).ok()
    };
    if !resource.is("", "persistentvolumeclaims") || size(new) <= size(old) {
        return Ok(());
    }
    let class = match server
        .registry()
        .by_kind("storage.k8s.io/v1", "StorageClass")
    {
        Some(classes) => server.live(&Target {
            resource: classes.clone(),
            namespace: String::new(),
            name: object::text(old, "/spec/storageClassName").to_owned(),
        })?,
        None => None,
    };
    if class
        .is_some_and(|class| class.value.get("allowVolumeExpansion") == Some(&Value::Bool(true)))
    {
        return Ok(());
    }
    let cause = "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize";
    Err(Status::forbidden(resource, object::name(old), cause))
}
