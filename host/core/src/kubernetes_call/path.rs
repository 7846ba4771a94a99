//! The path of a request. Each part of it is one segment, so that no part can address anything else.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::partition::is_namespace;
use crate::request::{Inquiry, KubernetesRequest, KubernetesVerb};
use crate::text::quoted;

/// The characters to percent-encode in a segment: all except letters, digits, `-`, `.`, `_` and `~`.
const SEGMENT: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');
/// The maximum length of a segment in bytes, which is the Kubernetes limit for names.
const MAX_SEGMENT: usize = 253;
/// The words that a server interprets as a verb when they appear in place of a resource.
const SPECIAL_VERBS: [&str; 2] = ["watch", "proxy"];
/// The subresources of a Namespace. Any other segment after its name is a resource in it.
const NAMESPACE_SUBRESOURCES: [&str; 2] = ["status", "finalize"];

/// Checks each part of the path, and that the parts together address what the request names.
///
/// # Errors
/// Fails if a part is missing or invalid. The message names the field.
pub(crate) fn check(request: &KubernetesRequest) -> Result<(), String> {
    let KubernetesRequest {
        group,
        version,
        plural,
        namespace,
        name,
        subresource,
        verb,
        ..
    } = request;
    let (verb, inquiry) = (*verb, request.inquiry());
    if matches!(inquiry, Some(Inquiry::Kinds | Inquiry::Version)) {
        return Ok(());
    }
    for (field, value) in [("version", version), ("plural", plural)] {
        if value.is_empty() && !(field == "plural" && request.is_discovery()) {
            return Err(format!("`{}` needs `{field}`", verb.name()));
        }
    }
    for (field, value) in [("group", group), ("version", version), ("plural", plural)] {
        if !value.is_empty() && !is_segment(value) {
            return Err(invalid_segment(field, value));
        }
    }
    if request.is_discovery() {
        return Ok(());
    }
    if !namespace.is_empty() && !is_namespace(namespace) {
        return Err(invalid_segment("namespace", namespace));
    }
    if !name.is_empty() && !is_name(name) {
        return Err(invalid_segment("name", name));
    }
    if SPECIAL_VERBS.contains(&plural.as_str()) {
        return Err(format!(
            "`plural` is {plural:?}, which servers read as a verb in a path"
        ));
    }
    let is_core_namespace = group.is_empty() && plural == "namespaces";
    if is_core_namespace && !namespace.is_empty() {
        return Err("a Namespace is cluster-scoped: leave `namespace` empty".to_owned());
    }
    if let Some(subresource) = subresource {
        check_subresource(request, subresource)?;
    }
    match (verb, name.is_empty()) {
        _ if inquiry == Some(Inquiry::Review) => check_review_scope(request),
        (KubernetesVerb::List, false) => {
            Err("`list` takes no `name`; use a field selector".to_owned())
        }
        (KubernetesVerb::List, true) | (_, false) => Ok(()),
        (
            KubernetesVerb::Get
            | KubernetesVerb::Patch
            | KubernetesVerb::Delete
            | KubernetesVerb::Create
            | KubernetesVerb::Replace
            | KubernetesVerb::Apply,
            true,
        ) => Err(format!("`{}` needs `name`", verb.name())),
    }
}

fn check_review_scope(request: &KubernetesRequest) -> Result<(), String> {
    let plural = &request.plural;
    let is_local = plural == "localsubjectaccessreviews";
    match (is_local, request.namespace.is_empty()) {
        _ if !Inquiry::REVIEW_GROUPS.contains(&&*request.group) => Ok(()),
        (true, true) => Err(format!("{plural} need `namespace`")),
        (false, false) => Err(format!(
            "{plural} are cluster-scoped: leave `namespace` empty, or use a LocalSubjectAccessReview"
        )),
        (true, false) | (false, true) => Ok(()),
    }
}

fn check_subresource(request: &KubernetesRequest, subresource: &str) -> Result<(), String> {
    if subresource.is_empty() {
        return Err("`subresource` is empty; leave it out for the object itself".to_owned());
    }
    if !is_segment(subresource) {
        return Err(invalid_segment("subresource", subresource));
    }
    if request.verb == KubernetesVerb::List {
        return Err("`list` takes no `subresource`".to_owned());
    }
    let is_collection = request.plural == "namespaces"
        && request.namespace.is_empty()
        && !NAMESPACE_SUBRESOURCES.contains(&subresource);
    if is_collection {
        return Err(format!(
            "a Namespace has no subresource {}: that path addresses a resource in the namespace",
            quoted(subresource)
        ));
    }
    Ok(())
}

fn invalid_segment(field: &str, value: &str) -> String {
    format!("`{field}` cannot be part of a path: {}", quoted(value))
}

/// Returns whether `text` contains only letters, digits, `-`, `_` and `.`, is not too long, and is neither `.` nor `..`.
fn is_segment(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    text.len() <= MAX_SEGMENT && text != "." && text != ".." && text.bytes().all(is_plain)
}

/// Returns whether `text` is a valid Kubernetes path segment name. Some kinds, such as the RBAC kinds, allow colons in names.
fn is_name(text: &str) -> bool {
    text.len() <= MAX_SEGMENT
        && text != "."
        && text != ".."
        && !text
            .chars()
            .any(|character| matches!(character, '/' | '%') || character.is_control())
}

/// Returns the path of the request's group and version.
pub(super) fn root(request: &KubernetesRequest) -> String {
    // This capacity fits most URLs, including the query.
    let mut path = String::with_capacity(256);
    match request.group.as_str() {
        "" => path.extend(["/api/", &request.version]),
        group => path.extend(["/apis/", group, "/", &request.version]),
    }
    path
}

/// Returns the collection path of the request's resource, within its namespace if it names one.
pub(super) fn collection(request: &KubernetesRequest) -> String {
    let mut path = root(request);
    if !request.namespace.is_empty() {
        path.extend(["/namespaces/", &request.namespace]);
    }
    path.extend(["/", &request.plural]);
    path
}

/// Returns the path of the object or of its subresource.
pub(super) fn object(request: &KubernetesRequest) -> String {
    let mut path = collection(request);
    path.push('/');
    path.extend(utf8_percent_encode(&request.name, SEGMENT));
    if let Some(subresource) = &request.subresource {
        path.extend(["/", subresource]);
    }
    path
}

pub(super) fn append_query(url: &mut String, query: &[(&str, &str)]) {
    for (name, value) in query {
        url.push(if url.contains('?') { '&' } else { '?' });
        url.push_str(name);
        url.push('=');
        url.extend(utf8_percent_encode(value, SEGMENT));
    }
}

/// Encodes the name of an object for a URL. The names of some kinds, such as Roles, may contain almost any character. kube encodes
/// names itself, so pass it the plain name.
#[must_use]
pub fn path_segment(name: &str) -> std::borrow::Cow<'_, str> {
    utf8_percent_encode(name, SEGMENT).into()
}
