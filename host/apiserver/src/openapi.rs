//! `/openapi/v2` and `/openapi/v3`: the schemas that kubectl uses to explain, patch and print objects.

use bytes::Bytes;
use configurator_schema::openapi;
use http::{HeaderMap, Response, StatusCode};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::body::ApiBody;
use crate::call::respond;
use crate::media;
use crate::output::encode;
use crate::registry::Registry;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::wire;

const JSON: &str = "application/json";

pub(crate) fn handle(server: &Inner, path: &str, headers: &HeaderMap) -> Result<Response<ApiBody>> {
    let registry = server.registry();
    let (media, bytes) = match path {
        "/openapi/v2" if media::accepts_openapi_protobuf(headers) => {
            (media::OPENAPI_PROTOBUF, v2_in_protobuf(&registry)?)
        }
        "/openapi/v2" => (JSON, v2(&registry)?),
        "/openapi/v3" => {
            let build = || encode(&index(&registry)?);
            (JSON, registry.openapi.get_or_build("v3", build)?)
        }
        _ => {
            let version = path
                .strip_prefix("/openapi/v3/")
                .ok_or_else(Status::no_such_path)?;
            (JSON, v3_for_version(&registry, version)?)
        }
    };
    Ok(respond(StatusCode::OK, media, bytes))
}

fn v2(registry: &Registry) -> Result<Bytes> {
    let build = || encode(&document(registry, None, openapi::v2));
    registry.openapi.get_or_build("v2", build)
}

fn v2_in_protobuf(registry: &Registry) -> Result<Bytes> {
    registry.openapi.get_or_build("v2 in protobuf", || {
        Ok(match document(registry, None, openapi::v2) {
            Value::Object(document) => wire::encode_openapi(&document).into(),
            _ => Bytes::new(),
        })
    })
}

/// Builds the index of the available documents. The hash in a link changes with the document, so that clients can cache it.
fn index(registry: &Registry) -> Result<Value> {
    let mut paths = serde_json::Map::new();
    for (group, versions) in registry.groups() {
        for version in versions {
            let name = if group.is_empty() {
                format!("api/{version}")
            } else {
                format!("apis/{group}/{version}")
            };
            let digest = Sha256::digest(v3_for_version(registry, &name)?);
            let hash: String = digest.iter().map(|byte| format!("{byte:02X}")).collect();
            paths.insert(
                name.clone(),
                json!({"serverRelativeURL": format!("/openapi/v3/{name}?hash={hash}")}),
            );
        }
    }
    Ok(json!({"paths": paths}))
}

fn v3_for_version(registry: &Registry, name: &str) -> Result<Bytes> {
    let (group, version) = match name.strip_prefix("apis/") {
        Some(rest) => rest.split_once('/').ok_or_else(Status::no_such_path)?,
        None => (
            "",
            name.strip_prefix("api/").ok_or_else(Status::no_such_path)?,
        ),
    };
    if !registry.has_version(group, version) {
        return Err(Status::no_such_path());
    }
    registry.openapi.get_or_build(name, || {
        encode(&document(registry, Some((group, version)), openapi::v3))
    })
}

/// Builds the document for one group and version, or for all of them.
fn document(
    registry: &Registry,
    only: Option<(&str, &str)>,
    build: impl FnOnce(&[openapi::Resource<'_>]) -> Value,
) -> Value {
    let selected: Vec<_> = registry
        .all()
        .filter(|resource| {
            only.is_none_or(|(group, version)| {
                resource.group == group && resource.version == version
            })
        })
        .collect();
    let subresources: Vec<Vec<&'static str>> = selected
        .iter()
        .map(|resource| resource.subresources())
        .collect();
    let resources: Vec<openapi::Resource<'_>> = selected
        .iter()
        .zip(&subresources)
        .map(|(resource, subresources)| openapi::Resource {
            group: &resource.group,
            version: &resource.version,
            kind: &resource.kind,
            plural: &resource.plural,
            namespaced: resource.namespaced,
            subresources,
            crd_schema: resource
                .custom
                .as_ref()
                .map(|custom| custom.openapi.as_ref()),
        })
        .collect();
    build(&resources)
}
