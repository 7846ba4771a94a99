//! Objects in the form that the client asked for.

use std::collections::BTreeMap;

use bytes::Bytes;
use configurator_background::pause::pause_if_due;
use jiff::Timestamp;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::chunks::Chunks;
use crate::conversion;
use crate::media::Form;
use crate::object::{self, SelectableFields};
use crate::resource::Resource;
use crate::status::Result;
use crate::webhooks::SharedWebhooks;

/// The output format that a request asks for.
#[derive(Debug, Clone)]
pub(crate) struct Output {
    pub(crate) form: Form,
    /// The part of its object that each table row includes.
    pub(crate) include: Include,
    pub(crate) now: Timestamp,
    pub(crate) webhooks: SharedWebhooks,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Include {
    Nothing,
    Metadata,
    Object,
}

impl Output {
    /// Returns whether the server sends objects in their stored form, which most watchers receive.
    pub(crate) fn is_native(&self, resource: &Resource) -> bool {
        self.form == Form::Object
            && !conversion::is_converted(resource)
            && resource.api_version() == resource.stored_api_version
    }

    /// Encodes one object.
    pub(crate) fn object(&self, resource: &Resource, stored: &Bytes) -> Result<Bytes> {
        match self.form {
            Form::Object => served(&self.webhooks, resource, stored),
            Form::Metadata => encode_metadata(stored),
            Form::Table => encode(&self.table(resource, std::slice::from_ref(stored), true)?),
        }
    }

    /// Builds a table of objects, with or without column definitions.
    pub(crate) fn table(
        &self,
        resource: &Resource,
        stored: &[Bytes],
        columns: bool,
    ) -> Result<Value> {
        let table = resource.table();
        let mut rows = Vec::with_capacity(stored.len());
        let mut revision = String::new();
        for bytes in stored {
            let value: Value = object::parse_stored(&served(&self.webhooks, resource, bytes)?)?;
            let mut row = json!({"cells": table.cells(&value, self.now)});
            if stored.len() == 1 {
                revision = object::meta(&value, "resourceVersion").to_owned();
            }
            let included = match self.include {
                Include::Nothing => Some(Value::Null),
                Include::Metadata => Some(object::parse_stored(&encode_metadata(bytes)?)?),
                Include::Object => Some(value),
            };
            object::set_field(&mut row, "object", included);
            rows.push(row);
        }
        let definitions = if columns {
            table.columns()
        } else {
            Value::Null
        };
        Ok(json!({
            "kind": "Table", "apiVersion": "meta.k8s.io/v1", "metadata": {"resourceVersion": revision},
            "columnDefinitions": definitions, "rows": rows,
        }))
    }

    /// Encodes a list. Large items that keep their stored form share memory with `items`.
    pub(crate) fn list(
        &self,
        resource: &Resource,
        items: &[Bytes],
        meta: &ListMeta,
    ) -> Result<Chunks> {
        if self.form == Form::Table {
            let mut table = self.table(resource, items, true)?;
            object::set_field(&mut table, "metadata", Some(meta.to_value(false)));
            return encode(&table).map(Chunks::from);
        }
        let (kind, api_version) = match self.form {
            Form::Metadata => (
                "PartialObjectMetadataList".to_owned(),
                "meta.k8s.io/v1".to_owned(),
            ),
            Form::Object | Form::Table => (resource.list_kind.clone(), resource.api_version()),
        };
        let mut chunks = Chunks::default();
        let head = json!({"kind": kind, "apiVersion": api_version, "metadata": meta.to_value(resource.custom.is_some() && self.form == Form::Object)})
            .to_string();
        chunks.push_slice(head.strip_suffix('}').unwrap_or(&head).as_bytes());
        chunks.push_slice(br#","items":["#);
        for (index, item) in items.iter().enumerate() {
            if index > 0 {
                chunks.push_slice(b",");
            }
            let item = self.object(resource, item)?;
            if self.form == Form::Object && resource.custom.is_none() {
                push_without_kind(&mut chunks, item)?;
            } else {
                chunks.push(&item);
            }
            pause_if_due();
        }
        chunks.push_slice(b"]}");
        Ok(chunks)
    }
}

/// The metadata of a list.
#[derive(Debug, Default)]
pub(crate) struct ListMeta {
    pub(crate) revision: u64,
    pub(crate) continue_token: Option<String>,
    pub(crate) remaining: Option<usize>,
}

impl ListMeta {
    /// Converts the metadata to JSON. The last page of a custom kind includes an empty `continue` field.
    fn to_value(&self, is_custom: bool) -> Value {
        let mut meta = json!({"resourceVersion": self.revision.to_string()});
        if is_custom {
            object::set_field(&mut meta, "continue", Some(json!("")));
        }
        if self.continue_token.is_none() {
            return meta;
        }
        object::set_field(
            &mut meta,
            "continue",
            self.continue_token.clone().map(Value::from),
        );
        object::set_field(
            &mut meta,
            "remainingItemCount",
            self.remaining.map(Value::from),
        );
        meta
    }
}

/// Converts a stored object to the version of the resource.
fn served(webhooks: &SharedWebhooks, resource: &Resource, stored: &Bytes) -> Result<Bytes> {
    if conversion::is_converted(resource) {
        let value = conversion::to_served(resource, object::parse_stored(stored)?);
        return encode(&value);
    }
    let served = object::with_api_version(stored, &resource.api_version());
    if resource.custom.is_some()
        && served.as_ptr() != stored.as_ptr()
        && let Some(converted) = webhooks.to_served(resource, &object::parse_stored(stored)?)?
    {
        return encode(&converted);
    }
    match &resource.custom {
        Some(custom) if custom.defaults_on_read => {
            let mut value = object::parse_stored(&served)?;
            custom.set_defaults(&mut value);
            encode(&value)
        }
        _ => Ok(served),
    }
}

/// Adds an item to a list of a built-in kind. Such items omit `apiVersion` and `kind`.
fn push_without_kind(chunks: &mut Chunks, item: Bytes) -> Result<()> {
    // The stored form starts with both fields, and both are short.
    let metadata = item
        .get(..item.len().min(1024))
        .and_then(|head| {
            head.windows(METADATA_MARKER.len())
                .position(|window| window == METADATA_MARKER)
        })
        // A converted object has sorted keys, so more than these two fields may precede its metadata.
        .filter(|&offset| {
            item.get(..offset)
                .is_some_and(|head| head.split(|&byte| byte == b',').count() == 2)
        })
        .map(|offset| item.slice(offset + 1..));
    if item.starts_with(br#"{"apiVersion":""#)
        && let Some(rest) = metadata
    {
        chunks.push_slice(b"{");
        chunks.push(&rest);
        return Ok(());
    }
    let mut value = object::parse_stored(&item)?;
    object::set_field(&mut value, "apiVersion", None);
    object::set_field(&mut value, "kind", None);
    chunks.push(&encode(&value)?);
    Ok(())
}

const METADATA_MARKER: &[u8] = br#","metadata":{"#;

/// Encodes the metadata of a stored object, without parsing its fields.
fn encode_metadata(stored: &[u8]) -> Result<Bytes> {
    let fields: BTreeMap<String, &RawValue> =
        serde_json::from_slice(stored).map_err(object::damaged)?;
    let metadata = fields
        .get("metadata")
        .map_or("{}", |metadata| metadata.get());
    Ok(format!(
        r#"{{"apiVersion":"meta.k8s.io/v1","kind":"PartialObjectMetadata","metadata":{metadata}}}"#
    )
    .into())
}

pub(crate) fn encode(value: &Value) -> Result<Bytes> {
    serde_json::to_vec(value)
        .map(Bytes::from)
        .map_err(crate::status::Status::internal)
}

/// Returns the labels and selectable fields of a stored object.
pub(crate) fn selectable_fields_of(stored: &[u8], resource: &Resource) -> Result<SelectableFields> {
    Ok(SelectableFields::of(
        &object::parse_stored(stored)?,
        resource,
    ))
}
