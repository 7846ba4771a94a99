//! The page of a member of a set. The console reads the member with the user's client, and does not keep it.

use configurator_cluster::objects;
use configurator_core::field_manager;
use configurator_core::graph::labels::hook_of;
use configurator_core::graph::member::MemberKey;
use configurator_core::partition::strip_partition;
use configurator_core::request::ObjectRef;
use configurator_host::internal::redaction::REDACTED;
use configurator_host::preview::{PreviewRequest, Subject};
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
use crate::foreign_fields::{ForeignField, foreign_fields};
use crate::queries::sets::members;
use crate::reader::Reader;
use crate::widgets::events::events;
use crate::widgets::table::paged;
use crate::widgets::{age, card, shortened};

/// The length of a value in the table, in characters. The manifest has all of it.
const MAX_VALUE: usize = 200;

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
    let is_secret = key
        .as_ref()
        .is_some_and(|key| key.group_kind() == ("", "Secret"));
    let was_written = set
        .spec
        .members
        .iter()
        .any(|member| member.uid.is_some() && Some(member.key()) == key);
    let (observed, rest) = match object {
        Ok(Some(mut object)) => {
            let entries = object.metadata.managed_fields.take().unwrap_or_default();
            let namespace = object.metadata.namespace.as_deref().unwrap_or_default();
            let events = events(
                reader,
                namespace,
                object.metadata.uid.as_deref().unwrap_or_default(),
            )
            .await;
            let manifest = manifest(&object, is_secret);
            let yaml = configurator_yaml::to_string(&manifest).map_err(Error::unavailable)?;
            let fields = foreign_fields(&manifest, &entries, &field_manager::of_sets(configurator));
            (
                edits(reader, &fields),
                html! { (card("Manifest", "", html! { pre.document tabindex="0" { (yaml) } })) (events) },
            )
        }
        Ok(None) if was_written => (
            html! { p.error { "The member was deleted after the host wrote it." } },
            html! {},
        ),
        Ok(None) => (
            html! { p.empty { "The host has not created the member yet." } },
            html! {},
        ),
        Err(error) => (
            html! { p.empty { "The console cannot read the member: " (error) } },
            html! {},
        ),
    };
    let planned = match reader.query.get(crate::live::UPDATE) {
        "" => html! { div data-key="plan" { (planned(reader, configurator, owner, name).await) } },
        _ => html! { div data-key="plan" data-unchanged {} },
    };
    let tone = reader.reported(set::tone(&status.state));
    Ok(Page {
        title: name.to_owned(),
        subtitle: match hook_of(&status.entry) {
            Some((event, _)) => format!("A {event} hook of {}", set.spec.owner),
            None => format!("Entry {} in the set of {}", status.entry, set.spec.owner),
        },
        badge: tone.badge(&status.state),
        body: html! {
            @if !status.reason.is_empty() { div class={ "banner " (tone) } { (tone.icon()) p { (status.reason) } } }
            (card("Difference", "", html! { (observed) h3 { "What the host would change" small { " when this page was loaded" } } (planned) }))
            (rest)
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
    let ObjectRef { namespace, name } = ObjectRef::parse(object);
    Some(MemberKey::Kubernetes {
        group: group.to_owned(),
        kind: kind.to_owned(),
        namespace,
        name,
    })
}

async fn read(client: &Client, key: &MemberKey) -> Result<Option<DynamicObject>, Error> {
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
        .get_opt(key.name())
        .await?)
}

fn manifest(object: &DynamicObject, is_secret: bool) -> Value {
    let mut manifest = serde_json::json!(object);
    // Tools such as kubectl copy the values of a Secret into its annotations.
    for pointer in ["/data", "/stringData", "/metadata/annotations"] {
        if is_secret && let Some(Value::Object(fields)) = manifest.pointer_mut(pointer) {
            fields
                .values_mut()
                .for_each(|value| *value = REDACTED.into());
        }
    }
    manifest
}

fn edits(reader: &Reader, fields: &[ForeignField<'_>]) -> Markup {
    if fields.is_empty() {
        return html! { p.empty { "No other client has changed or added a field." } };
    }
    paged(
        reader,
        "fields",
        &["Field", "Value", "Written by", "Age"],
        fields,
        |field| {
            html! {
                td.value { (field.path) }
                td.value { ins { (shortened(&field.value.to_string(), MAX_VALUE)) } }
                td data-label="Written by" { (field.manager) }
                td { (age(field.time, reader.now)) }
            }
        },
    )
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
async fn planned(
    reader: &Reader,
    configurator: &ObjectRef,
    owner: &ObjectRef,
    name: &str,
) -> Markup {
    let Some(planner) = reader.app.options.reachable_planner() else {
        return html! { p.empty { "For the desired values and for removed fields, run " code { "configurator plan" } ", or start the console while the host runs." } };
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
