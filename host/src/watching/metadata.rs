//! Lists objects without their content.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::fault::Fault;
use kube::api::{Api, DynamicObject, ListParams, ObjectMeta};
use kube::core::PartialObjectMeta;

/// Lists the metadata of the objects that `is_wanted` accepts.
pub(crate) async fn list(
    api: &Api<DynamicObject>,
    description: &str,
    is_wanted: impl Fn(&ObjectMeta) -> bool,
) -> Result<Vec<PartialObjectMeta<DynamicObject>>, Fault> {
    let mut found = Vec::new();
    let mut next = Some(ListParams::default().limit(500));
    while let Some(params) = next {
        let page = api
            .list_metadata(&params)
            .await
            .map_err(|error| fault_of(description, false, &error))?;
        next = objects::next_page(params, &page.metadata);
        for mut object in page
            .items
            .into_iter()
            .filter(|object| is_wanted(&object.metadata))
        {
            (object.metadata.managed_fields, object.metadata.annotations) = (None, None);
            found.push(object);
        }
    }
    Ok(found)
}
