//! The page of a member of a set. The console reads the member with the user's client, and does not keep it.

use configurator_core::graph::member::MemberKey;
use configurator_core::partition::strip_partition;
use configurator_core::request::ObjectRef;
use configurator_host::objects;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_host::redaction::REDACTED;
use kube::Client;
use kube::api::DynamicObject;
use maud::{Markup, html};
use serde_json::Value;
use tokio::time::timeout;

use super::layout::Page;
use super::object::set_of;
use super::{plan, set};
use crate::Error;
use crate::cluster::REQUEST_TIMEOUT;
use crate::queries::sets::members;
use crate::reader::Reader;
use crate::widgets::card;
use crate::widgets::events::events;

pub(super) async fn page(
    reader: &Reader,
    configurator: &ObjectRef,
    owner: &ObjectRef,
    name: &str,
) -> Result<Page, Error> {
    let missing = || {
        Error::not_found(format!(
            "The set of {owner} has no member {name}, or this console cannot see it."
        ))
    };
    let set = set_of(reader, configurator, owner, None)
        .await
        .ok_or_else(missing)?;
    let member = members(&set)
        .into_iter()
        .find(|member| member.status.object == name);
    let status = member.ok_or_else(missing)?.status;
    let key = parse_key(name);
    let object = match &key {
        Some(key) => timeout(REQUEST_TIMEOUT, read(&reader.app.options.client, key))
            .await
            .map_err(Error::unavailable)
            .flatten(),
        None => Err(Error::not_found("only the host can read its stores")),
    };
    let (manifest, events) = match object {
        Ok(object) => {
            let namespace = object.metadata.namespace.as_deref().unwrap_or_default();
            let events = events(
                reader,
                namespace,
                object.metadata.uid.as_deref().unwrap_or_default(),
            )
            .await;
            let is_secret = key.is_some_and(|key| key.group_kind() == ("", "Secret"));
            (
                html! { pre.document tabindex="0" { (manifest(object, is_secret)?) } },
                events,
            )
        }
        Err(error) => (
            html! { p.empty { "The console cannot read the member: " (error) } },
            html! {},
        ),
    };
    let difference = difference(reader, configurator, owner, name).await;
    let tone = reader.reported(set::tone(&status.state));
    Ok(Page {
        title: name.to_owned(),
        subtitle: format!("Entry {} in the set of {}", status.entry, set.spec.owner),
        badge: tone.badge(&status.state),
        body: html! {
            @if !status.reason.is_empty() { div class={ "banner " (tone) } { (tone.icon()) p { (status.reason) } } }
            (card("Difference", "The changes that the host would make now.", difference))
            (card("Manifest", "", manifest))
            (events)
        },
        ..Page::default()
    })
}

/// Parses `Kind.group namespace/name`. The inventory lacks the key of an entry that the host has not written or adopted.
fn parse_key(name: &str) -> Option<MemberKey> {
    let (kind, object) = name
        .split_once(' ')
        .filter(|(kind, _)| !kind.ends_with("-store"))?;
    let (kind, group) = kind.split_once('.').unwrap_or((kind, ""));
    let ObjectRef { namespace, name } = super::layout::object_key(object);
    Some(MemberKey::Kubernetes {
        group: group.to_owned(),
        kind: kind.to_owned(),
        namespace,
        name,
    })
}

async fn read(client: &Client, key: &MemberKey) -> Result<DynamicObject, Error> {
    let (group, kind) = key.group_kind();
    // The author of a status must not choose another path for the user's request.
    let is_segment =
        |text: &&str| !text.contains(['/', '%', '?', '#']) && !matches!(*text, "." | "..");
    if key.name().is_empty() || ![group, key.namespace(), key.name()].iter().all(is_segment) {
        return Err(Error::not_found("its name is invalid in a URL"));
    }
    let found = objects::preferred_kind(client, group, kind).await?;
    let (resource, _) =
        found.ok_or_else(|| Error::not_found("the cluster does not serve its kind"))?;
    Ok(objects::api_for(client.clone(), &resource, key.namespace())
        .get(key.name())
        .await?)
}

fn manifest(mut object: DynamicObject, is_secret: bool) -> Result<String, Error> {
    object.metadata.managed_fields = None;
    let mut manifest = serde_json::json!(object);
    // Tools such as kubectl copy the values of a Secret into its annotations.
    for pointer in ["/data", "/stringData", "/metadata/annotations"] {
        if is_secret && let Some(Value::Object(fields)) = manifest.pointer_mut(pointer) {
            fields
                .values_mut()
                .for_each(|value| *value = REDACTED.into());
        }
    }
    configurator_yaml::to_string(&manifest).map_err(Error::unavailable)
}

/// A plan names a member of a store with the prefix of its partition, and a status names it with its namespace.
fn is_same_member(planned: &str, member: &str) -> bool {
    planned == member
        || ["config-store key ", "secret-store secret "]
            .iter()
            .any(|store| {
                let key = member
                    .strip_prefix(store)
                    .and_then(|name| name.split_once('/'));
                let pair = planned.strip_prefix(store).zip(key);
                pair.is_some_and(|(stored, (_, key))| {
                    stored != key && strip_partition(stored) == key
                })
            })
}

/// Returns the member's part of the plan for its owner. Only a host can compute the desired state.
async fn difference(
    reader: &Reader,
    configurator: &ObjectRef,
    owner: &ObjectRef,
    name: &str,
) -> Markup {
    let Some(planner) = reader.app.options.reachable_planner() else {
        return html! { p.empty { "The difference needs a running host. Start the console with its --data-dir or --admin-socket, or run " code { "configurator plan" } " in its Pod." } };
    };
    let request = PreviewRequest::new(configurator.clone(), Subject::Stored(vec![owner.clone()]));
    let mut planned = match planner.preview(request).await {
        Ok(mut preview) => preview.owners.pop().unwrap_or_default(),
        Err(reason) => return html! { p.error { (reason) } },
    };
    planned
        .changes
        .retain(|change| is_same_member(&change.object, name));
    html! {
        @if planned.changes.is_empty() && planned.errors.is_empty() { p.empty { "The plan has no change for this member." } }
        (plan::findings(&planned))
    }
}
