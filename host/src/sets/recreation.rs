//! Checks the replacement of a member before the host deletes the member to recreate it.

use configurator_core::fault::{Fault, FaultKind};
use kube::api::PostParams;
use kube::core::Request;
use serde_json::Value;

use super::requests::Target;
use super::updates::Update;
use crate::cluster::faults::fault_of;
use crate::objects::{WrittenObject, items};

impl Update<'_> {
    /// Asks the server, with a dry run, whether it would create the entry's object. `refusal` is its response to the update.
    pub(super) async fn check_replacement(self, refusal: &Fault) -> Result<(), Fault> {
        let Self {
            actions,
            member,
            entry,
            ..
        } = self;
        let (key, kind) = member;
        let creation = actions.apply(member, entry, Target::Absent, false)?;
        let body = creation.kubernetes().and_then(|call| call.body());
        let mut object: Value = serde_json::from_str(body.unwrap_or_default()).unwrap_or_default();
        if let Some(version) = object.pointer_mut("/metadata/resourceVersion") {
            version.take();
        }
        if key.group_kind() == ("", "Service")
            && let Some(live) = actions.read(member).await?
        {
            omit_allocations(&mut object, &live);
        }
        let params = PostParams {
            dry_run: true,
            field_manager: None,
        };
        let request = Request::new(kind.api(actions.client, key.namespace()).resource_url())
            .create(&params, object.to_string().into());
        let Err(error) = WrittenObject::send(actions.client, request).await else {
            return Ok(());
        };
        if let kube::Error::Api(status) = &error {
            let is_unchecked = status.message.contains("cannot create resource")
                || status.message.contains("does not support dry run");
            let has_one_cause = !refusal.message.contains(" is invalid: [");
            // A server validates and admits an object before it notices that the name is taken.
            if status.reason == "AlreadyExists"
                || exceeds_only_counts(&status.message)
                || is_unchecked && has_one_cause
            {
                return Ok(());
            }
        }
        let fault = fault_of(
            &format!("{key} is not recreated, because the server refuses its replacement"),
            true,
            &error,
        );
        Err(match fault.kind.is_outage() {
            true => fault,
            false => Fault::new(FaultKind::ResourceGeneric, fault.message),
        })
    }
}

/// Returns whether a quota refuses an object only for its number, which the deletion frees.
fn exceeds_only_counts(message: &str) -> bool {
    let requested = message
        .split_once("exceeded quota: ")
        .and_then(|(_, rest)| rest.split_once("requested: ")?.1.split_once(", used: "));
    let is_count = |item: &str| {
        item.starts_with("count/")
            || matches!(item, "pods=1" | "services=1" | "configmaps=1" | "secrets=1")
    };
    requested.is_some_and(|(requested, _)| requested.split(',').all(is_count))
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
