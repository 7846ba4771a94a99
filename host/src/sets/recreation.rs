//! Gathers the facts from which [`replacement`](configurator_core::desired::replacement) decides whether the host may delete a member.

use std::collections::BTreeMap;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::{WrittenObject, items};
use configurator_core::desired::ownership::omits_replicas;
use configurator_core::desired::replacement::{Purpose, Successor};
use configurator_core::document::Document;
use configurator_core::fault::Fault;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::api::PostParams;
use kube::core::{Selector, SelectorExt as _};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::actions::Entry;
use super::faults::invalid;
use super::refusals::{has_several_causes, rehearsal};
use super::requests::{Target, document};
use super::updates::Update;

const TEMPLATE_CIPHER: &[u8] = b"inherited template";

impl Entry {
    /// Returns the object that creates the member. A replacement keeps a count of replicas that the entry omits or ignores.
    pub(super) fn created(&self) -> Result<Document, Fault> {
        let (entry, object) = self.object()?;
        let Some(count) = self.receipt.replicas else {
            return Ok(object.clone());
        };
        let mut object = object.to_value();
        if let Some((inherited, template)) = self
            .inherited_template()
            .zip(object.pointer_mut("/spec/template"))
        {
            *template = inherited;
        }
        let (count, mut ignored) = (json!({"spec": {"replicas": count}}), json!({}));
        super::ignored_paths(entry).copy(&count, &mut ignored);
        if omits_replicas(&object) || ignored == count {
            json_patch::merge(&mut object, &count);
        }
        document(&object)
    }

    /// Returns the Pod template in the receipt, if the host chose it for this entry.
    fn inherited_template(&self) -> Option<Value> {
        serde_json::from_slice(
            &self
                .key
                .cipher(TEMPLATE_CIPHER)
                .open(&self.digest, self.receipt.template.as_ref()?)?,
        )
        .ok()
    }
}

impl Update<'_> {
    /// Fails if a replacement would destroy data, or if the server would not create it. `refusal` is the response to the update.
    /// Returns the encrypted Pod template that the replacement inherits, if any.
    pub(super) async fn check_replacement(
        &self,
        live: &Value,
        refusal: &Fault,
    ) -> Result<Option<String>, Fault> {
        let key = self.member.0;
        let mut object = self.marked(self.entry.object()?.1, Target::Absent)?;
        let successor = Successor {
            created: &object,
            applied: &self.desired(live),
            selects_pods: selects_pods(&object, live) == Some(true),
            set: &self.manager,
        };
        if let Some(loss) = Purpose::Replacement.loss(key, live, Some(&successor)) {
            return Err(invalid(format!(
                "{key} is not recreated, because {loss}: {}",
                refusal.message
            )));
        }
        let template = successor.inherited_template(key, live);
        if let Some((inherited, template)) =
            template.clone().zip(object.pointer_mut("/spec/template"))
        {
            *template = inherited;
        }
        let seal = |template: Value| {
            self.entry
                .key
                .cipher(TEMPLATE_CIPHER)
                .seal(&self.entry.digest, template.to_string().as_bytes())
        };
        if let Some(version) = object.pointer_mut("/metadata/resourceVersion") {
            version.take();
        }
        if key.group_kind() == ("", "Service") {
            omit_allocations(&mut object, live);
        }
        let params = PostParams {
            dry_run: true,
            field_manager: None,
        };
        let request = self.requests().create(&params, object.to_string().into());
        match WrittenObject::send(self.actions.client, request).await {
            Err(error)
                if !rehearsal(&error, &self.member.1.plural)
                    .allows_replacement(has_several_causes(refusal)) =>
            {
                let fault = fault_of(
                    &format!("{key} is not recreated, because the server refuses its replacement"),
                    true,
                    &error,
                );
                Err(if fault.kind.is_outage() {
                    fault
                } else {
                    invalid(fault.message)
                })
            }
            _ => template.map(seal).transpose().map_err(invalid),
        }
    }
}

/// Returns whether the selector of a workload matches the Pod template of its predecessor.
fn selects_pods(workload: &Value, predecessor: &Value) -> Option<bool> {
    let selector = LabelSelector::deserialize(workload.pointer("/spec/selector")?).ok()?;
    let labels =
        BTreeMap::deserialize(predecessor.pointer("/spec/template/metadata/labels")?).ok()?;
    Some(Selector::try_from(selector).ok()?.matches(&labels))
}

/// Omits the addresses and ports of a Service that its predecessor holds, because the deletion frees them.
fn omit_allocations(service: &mut Value, live: &Value) {
    for pointer in [
        "/spec/clusterIP",
        "/spec/clusterIPs",
        "/spec/healthCheckNodePort",
    ] {
        if let Some(value) = service.pointer_mut(pointer)
            && live.pointer(pointer) == Some(value)
            && *value != "None"
        {
            value.take();
        }
    }
    let ports = service
        .pointer_mut("/spec/ports")
        .and_then(Value::as_array_mut);
    for port in ports
        .into_iter()
        .flatten()
        .filter_map(|port| port.get_mut("nodePort"))
    {
        if items(live, "/spec/ports")
            .iter()
            .any(|held| held.get("nodePort") == Some(port))
        {
            port.take();
        }
    }
}
