//! Names a read after its target, so that the order of reads may differ between calls. All SDKs derive the same names.

use crate::{Operation, Request};

/// The longest label, in bytes, that leaves room for the rest of a name.
const MAX_LABEL: usize = 200;

/// Returns the name of a read. URLs and selectors may be confidential, so it has only their hash (FNV-1a).
pub(super) fn of(request: &Request) -> String {
    let (mut label, mut hidden) = target(&request.operation);
    hidden.push_str(text(request.partition.as_ref()));
    if label.len() > MAX_LABEL {
        hidden.push_str(&std::mem::replace(&mut label, "long".to_owned()));
    }
    if hidden.is_empty() {
        return format!("read#{label}");
    }
    let hash = hidden.bytes().fold(0x811c_9dc5_u32, |hash, byte| {
        (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
    });
    format!("read#{label} {hash:08x}")
}

/// Returns the readable part and the hidden part of a target.
pub(super) fn target(operation: &Operation) -> (String, String) {
    match operation {
        Operation::Kubernetes(read) if read.plural.is_empty() && read.kind.is_empty() => {
            let label = if read.name.is_empty() {
                "kinds"
            } else {
                &read.name
            };
            (label.to_owned(), String::new())
        }
        Operation::Kubernetes(read) => {
            let dot = if read.group.is_empty() { "" } else { "." };
            let hidden = [
                &read.subresource,
                &read.label_selector,
                &read.field_selector,
                // Even the hash of a token must stay out of a name.
                if read.plural == "tokenreviews" {
                    &None
                } else {
                    &read.resource_body
                },
            ]
            .map(|part| text(part.as_ref()));
            (
                format!(
                    "{}{dot}{} {}/{}",
                    read.plural, read.group, read.namespace, read.name
                ),
                hidden.concat(),
            )
        }
        Operation::ConfigBasic(read) => (format!("config {}", read.key), String::new()),
        Operation::ConfigTwoLayers(read) => (
            format!("config {}/{}", read.second_path, read.third_path),
            String::new(),
        ),
        Operation::ConfigResource(read) => (
            format!(
                "config {}/{}",
                text(read.namespace.as_ref()),
                read.resource_name
            ),
            text(read.workload_kind.as_ref()).to_owned(),
        ),
        Operation::ConfigAppConf(_) | Operation::ConfigTransaction(_) => {
            ("config".to_owned(), String::new())
        }
        Operation::Secret(read) => (format!("secret {}", read.secret_name), String::new()),
        Operation::Http(read) => ("http".to_owned(), read.url.clone()),
        Operation::Extension(read) => (format!("member {}", read.target), String::new()),
    }
}

fn text(optional: Option<&String>) -> &str {
    optional.map_or("", String::as_str)
}
