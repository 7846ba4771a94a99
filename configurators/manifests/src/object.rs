//! An object of a manifest.

use configurator_sdk::HandlerError;
use serde_json::Value;

use crate::name::shorten;

/// The maximum length of an entry name that the host accepts, in bytes.
const MAX_ENTRY_NAME: usize = 256;

/// An object with its identifying fields.
#[derive(Debug, Clone)]
pub struct Object {
    /// The API group. It is empty for the core group.
    pub group: String,
    /// The kind.
    pub kind: String,
    /// The namespace in the object's metadata. Defaults to the owner's namespace.
    pub namespace: String,
    /// True if the object's metadata specifies the namespace.
    pub has_explicit_namespace: bool,
    /// The name.
    pub name: String,
    /// The object.
    pub content: Value,
    /// The object's location in the manifests. Messages include it.
    pub location: String,
}

impl Object {
    /// Reads the objects of a document: one object, the items of a list, or none if the document is empty. Items of a typed list, such as
    /// `RoleList`, may omit their kind.
    ///
    /// # Errors
    /// Fails fatally if the document is not an object, or has no `apiVersion`, kind or name.
    pub fn read(
        document: Value,
        namespace: &str,
        location: &str,
    ) -> Result<Vec<Object>, HandlerError> {
        let mut objects = Vec::new();
        if !document.is_null() {
            read_into(&mut objects, document, namespace, location.to_owned())?;
        }
        Ok(objects)
    }

    pub(crate) fn group_kind(&self) -> (&str, &str) {
        (&self.group, &self.kind)
    }

    /// Returns the name of the object's entry in the set, such as `Deployment.apps shop/web`. Shortens a name that is too long.
    pub fn entry_name(&self) -> String {
        let Object {
            group,
            kind,
            namespace,
            name,
            ..
        } = self;
        let dot = if group.is_empty() { "" } else { "." };
        let full = match self.has_explicit_namespace {
            true => format!("{kind}{dot}{group} {namespace}/{name}"),
            false => format!("{kind}{dot}{group} {name}"),
        };
        shorten(&full, MAX_ENTRY_NAME)
    }
}

fn text(value: &Value, pointer: &str) -> Option<String> {
    let found = value.pointer(pointer).and_then(Value::as_str);
    found.filter(|text| !text.is_empty()).map(str::to_owned)
}

fn read_into(
    objects: &mut Vec<Object>,
    mut document: Value,
    namespace: &str,
    location: String,
) -> Result<(), HandlerError> {
    let missing = |field_name: &str| {
        HandlerError::fatal(format!("{location}: the object has no {field_name}"))
    };
    if !document.is_object() {
        return Err(HandlerError::fatal(format!(
            "{location}: the document is not an object"
        )));
    }
    let api_version = text(&document, "/apiVersion").ok_or_else(|| missing("apiVersion"))?;
    let kind = text(&document, "/kind").ok_or_else(|| missing("kind"))?;
    if let Some(items) = configurator_yaml::list::take_items(&mut document) {
        for (index, item) in items.into_iter().enumerate() {
            let location = format!("{location}, item {}", index + 1);
            read_into(objects, item, namespace, location)?;
        }
        return Ok(());
    }
    let name = text(&document, "/metadata/name").ok_or_else(|| missing("metadata.name"))?;
    let explicit_namespace = text(&document, "/metadata/namespace");
    let (group, _) = api_version.split_once('/').unwrap_or_default();
    objects.push(Object {
        group: group.to_owned(),
        kind,
        has_explicit_namespace: explicit_namespace.is_some(),
        namespace: explicit_namespace.unwrap_or_else(|| namespace.to_owned()),
        name,
        content: document,
        location,
    });
    Ok(())
}
