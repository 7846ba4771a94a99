//! A model of the requests that the sink should send, written for readability.

use configurator_core::capability::{Capabilities, KubernetesRule};
use configurator_core::request::{KubernetesRequest, KubernetesVerb, PatchType, PropagationPolicy};
use serde_json::{Map, Value, json};

use super::generate::{Case, GeneratedBody};

/// The field manager of the requests.
pub const FIELD_MANAGER: &str = "ccfgr/demo";
/// The subresources that the server has for every resource.
pub const SERVED_SUBRESOURCES: [&str; 2] = ["status", "scale"];

/// The request that should reach the server.
#[derive(Debug)]
pub struct ExpectedRequest {
    /// The HTTP method of the main request.
    pub method: &'static str,
    /// The decoded path.
    pub path: String,
    /// The decoded query.
    pub query: Vec<(String, String)>,
    /// The body. The test checks a generated name separately.
    pub body: Value,
    /// True if the handler may see the content of the object.
    pub may_read: bool,
    /// True if the sink reads the object before the main request.
    pub reads_first: bool,
    /// True if the sink sends the main request. The result of the preceding read can prevent that.
    pub is_sent: bool,
    /// True if the name is generated from a prefix.
    pub is_generated: bool,
}

/// Returns the expected request for a case that all `rules` must allow. Returns `None` if the sink should send nothing.
pub fn expected(case: &Case, rules: &[Capabilities]) -> Option<ExpectedRequest> {
    let request = &case.request;
    let is_generated = request.name.is_empty()
        && request.verb == KubernetesVerb::Create
        && request.subresource.is_none()
        && case
            .body
            .generate_name
            .as_deref()
            .is_some_and(|prefix| !prefix.is_empty());
    if !is_well_formed(request, is_generated)
        || !body_matches_request(request, &case.body, is_generated)
    {
        return None;
    }
    let allows = |verb: KubernetesVerb| {
        rules.iter().all(|rules| {
            rules
                .kubernetes
                .iter()
                .any(|rule| permits(rule, request, verb, is_generated))
        })
    };
    if !allows(request.verb) {
        return None;
    }
    let is_read = matches!(request.verb, KubernetesVerb::Get | KubernetesVerb::List);
    let may_get = allows(KubernetesVerb::Get);
    let precondition = request.precondition.as_ref();
    let is_pinned = request.verb == KubernetesVerb::Apply
        && request.subresource.is_none()
        && precondition.is_some_and(|it| it.resource_version.is_some() && it.uid.is_none());
    if is_pinned && !may_get {
        return None;
    }
    let is_prechecked = request.verb == KubernetesVerb::Create
        && request.subresource.is_none()
        && request.precheck_exist
        && may_get;
    Some(ExpectedRequest {
        method: method(request.verb),
        path: path(request),
        query: query(request),
        body: body(case, is_pinned),
        may_read: is_read || may_get,
        reads_first: is_pinned || is_prechecked,
        is_sent: match (is_pinned, is_prechecked) {
            (true, _) => case.exists,
            (_, true) => !case.exists,
            (false, false) => true,
        },
        is_generated,
    })
}

fn is_plain(text: &str) -> bool {
    text != "."
        && text != ".."
        && !text.is_empty()
        && text
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it))
}

fn is_well_formed(request: &KubernetesRequest, is_generated: bool) -> bool {
    let namespace = request.namespace.as_str();
    let is_label = namespace
        .chars()
        .all(|it| "abcdefghijklmnopqrstuvwxyz0123456789-".contains(it))
        && !namespace.starts_with('-')
        && !namespace.ends_with('-');
    let name = request.name.as_str();
    let is_name =
        name != "." && name != ".." && !name.chars().any(|it| "/%".contains(it) || it.is_control());
    let is_special = ["watch", "proxy"].contains(&request.plural.as_str());
    let is_namespace_in_namespace =
        request.group.is_empty() && request.plural == "namespaces" && !namespace.is_empty();
    let subresource = request.subresource.as_deref();
    let is_resource_of_namespace = request.plural == "namespaces"
        && namespace.is_empty()
        && subresource.is_some_and(|it| it != "status" && it != "finalize");
    let has_subresource = subresource.is_none_or(|it| {
        is_plain(it) && SERVED_SUBRESOURCES.contains(&it) && request.verb != KubernetesVerb::List
    });
    let is_named = match request.verb {
        KubernetesVerb::List => name.is_empty(),
        _ => !name.is_empty() || is_generated,
    };
    let may_have_precondition = !matches!(
        request.verb,
        KubernetesVerb::Get | KubernetesVerb::List | KubernetesVerb::Create
    );
    (request.group.is_empty() || is_plain(&request.group))
        && is_plain(&request.version)
        && is_plain(&request.plural)
        && is_label
        && is_name
        && is_named
        && !is_special
        && !is_namespace_in_namespace
        && !is_resource_of_namespace
        && has_subresource
        && (request.precondition.is_none() || may_have_precondition)
}

fn body_matches_request(
    request: &KubernetesRequest,
    body: &GeneratedBody,
    is_generated: bool,
) -> bool {
    let api_version = match request.group.as_str() {
        "" => request.version.clone(),
        group => format!("{group}/{}", request.version),
    };
    let is_object = request.subresource.is_none();
    match request.verb {
        KubernetesVerb::Get | KubernetesVerb::List | KubernetesVerb::Delete => true,
        KubernetesVerb::Patch if request.patch_type == PatchType::Json => !body.touches_identity,
        KubernetesVerb::Patch => {
            let same = |declared: &Option<String>, requested: &str| {
                declared
                    .as_deref()
                    .is_none_or(|declared| declared == requested && !requested.is_empty())
            };
            !body.is_ambiguous
                && (!is_object || same(&body.api_version, &api_version))
                && (!is_object || same(&body.kind, &request.kind))
                && same(&body.name, &request.name)
                && same(&body.namespace, &request.namespace)
                && body.generate_name.is_none()
        }
        KubernetesVerb::Create | KubernetesVerb::Replace | KubernetesVerb::Apply => {
            let fits = |declared: &Option<String>, requested: &str| {
                declared
                    .as_deref()
                    .is_none_or(|declared| declared == requested || declared.is_empty())
            };
            !body.is_ambiguous
                && (!is_object || fits(&body.api_version, &api_version))
                && (!is_object || request.kind.is_empty() || fits(&body.kind, &request.kind))
                && (is_generated || fits(&body.name, &request.name))
                && fits(&body.namespace, &request.namespace)
                && (is_generated
                    || body
                        .generate_name
                        .as_deref()
                        .is_none_or(|prefix| request.name.starts_with(prefix)))
        }
    }
}

fn permits(
    rule: &KubernetesRule,
    request: &KubernetesRequest,
    verb: KubernetesVerb,
    is_generated: bool,
) -> bool {
    let has = |patterns: &[String], text: &str| patterns.iter().any(|it| matches(it, text));
    // Only `*` matches an empty name or namespace.
    let names = |patterns: &[String], text: &str| match text {
        "" => patterns
            .iter()
            .any(|it| it.contains('*') && it.replace('*', "").is_empty()),
        text => has(patterns, text),
    };
    let name = if is_generated {
        ""
    } else {
        request.name.as_str()
    };
    // A rule allows the RBAC group only if it names the group explicitly. The server has no protected subresource.
    let is_named = |name: &str| rule.api_groups.iter().any(|group| group == name);
    let is_rbac = request.group == "rbac.authorization.k8s.io";
    rule.verbs.contains(&verb)
        && (!is_rbac || is_named(&request.group))
        && has(&rule.api_groups, &request.group)
        && has(&rule.resources, &request.plural)
        && match &request.subresource {
            None => rule.subresources.is_empty(),
            Some(subresource) => has(&rule.subresources, subresource),
        }
        && names(&rule.namespaces, &request.namespace)
        && names(&rule.names, name)
}

/// Matches a pattern by trying every position at which a `*` may end.
pub fn matches(pattern: &str, text: &str) -> bool {
    match pattern.chars().next() {
        None => text.is_empty(),
        Some('*') => {
            let rest = &pattern[1..];
            text.char_indices()
                .map(|(index, _)| index)
                .chain([text.len()])
                .any(|index| matches(rest, &text[index..]))
        }
        Some(literal) => text
            .strip_prefix(literal)
            .is_some_and(|text| matches(&pattern[literal.len_utf8()..], text)),
    }
}

const fn method(verb: KubernetesVerb) -> &'static str {
    match verb {
        KubernetesVerb::Get | KubernetesVerb::List => "GET",
        KubernetesVerb::Create => "POST",
        KubernetesVerb::Replace => "PUT",
        KubernetesVerb::Patch | KubernetesVerb::Apply => "PATCH",
        KubernetesVerb::Delete => "DELETE",
    }
}

fn path(request: &KubernetesRequest) -> String {
    let mut segments = match request.group.as_str() {
        "" => vec!["api", &request.version],
        group => vec!["apis", group, &request.version],
    };
    if !request.namespace.is_empty() {
        segments.extend(["namespaces", &request.namespace]);
    }
    segments.push(&request.plural);
    let is_collection = match request.verb {
        KubernetesVerb::List => true,
        KubernetesVerb::Create => request.subresource.is_none(),
        _ => false,
    };
    if !is_collection {
        segments.push(&request.name);
        segments.extend(request.subresource.as_deref());
    }
    format!("/{}", segments.join("/"))
}

fn query(request: &KubernetesRequest) -> Vec<(String, String)> {
    let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    let mut query = Vec::new();
    match request.verb {
        KubernetesVerb::Get | KubernetesVerb::Delete => {}
        KubernetesVerb::List => {
            query.push(pair("limit", "500"));
            query.extend(
                request
                    .label_selector
                    .as_deref()
                    .map(|it| pair("labelSelector", it)),
            );
            query.extend(
                request
                    .field_selector
                    .as_deref()
                    .map(|it| pair("fieldSelector", it)),
            );
        }
        _ => query.push(pair("fieldManager", FIELD_MANAGER)),
    }
    if request.verb == KubernetesVerb::Apply && request.force {
        query.push(pair("force", "true"));
    }
    query
}

fn body(case: &Case, is_pinned: bool) -> Value {
    let request = &case.request;
    let precondition = request.precondition.clone().unwrap_or_default();
    let mut preconditions = Map::new();
    let uid = precondition
        .uid
        .or_else(|| is_pinned.then(|| super::server::UID.to_owned()));
    preconditions.extend(uid.map(|it| ("uid".to_owned(), it.into())));
    preconditions.extend(
        precondition
            .resource_version
            .map(|it| ("resourceVersion".to_owned(), it.into())),
    );
    match request.verb {
        KubernetesVerb::Get | KubernetesVerb::List => Value::Null,
        KubernetesVerb::Delete => {
            let policy = match request.propagation_policy {
                PropagationPolicy::Background => "Background",
                PropagationPolicy::Foreground => "Foreground",
                PropagationPolicy::Orphan => "Orphan",
            };
            let mut options =
                json!({"apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": policy});
            if request.precondition.is_some() {
                options["preconditions"] = preconditions.into();
            }
            options
        }
        KubernetesVerb::Patch if request.patch_type == PatchType::Json => {
            let tests = ["uid", "resourceVersion"].into_iter().filter_map(|field| {
                let value = preconditions.get(field)?;
                Some(json!({"op": "test", "path": format!("/metadata/{field}"), "value": value}))
            });
            let operations = case.body.value.as_array().unwrap().iter().cloned();
            tests.chain(operations).collect()
        }
        KubernetesVerb::Patch => {
            let mut patch = case.body.value.clone();
            if request.precondition.is_some() {
                let metadata = patch
                    .as_object_mut()
                    .unwrap()
                    .entry("metadata")
                    .or_insert(json!({}));
                metadata.as_object_mut().unwrap().extend(preconditions);
            }
            patch
        }
        KubernetesVerb::Create | KubernetesVerb::Replace | KubernetesVerb::Apply => {
            let mut object = case.body.value.as_object().unwrap().clone();
            if request.subresource.is_none() {
                let api_version = match request.group.as_str() {
                    "" => request.version.clone(),
                    group => format!("{group}/{}", request.version),
                };
                object.insert("apiVersion".into(), api_version.into());
                if !request.kind.is_empty() {
                    object.insert("kind".into(), request.kind.as_str().into());
                }
            }
            let metadata = object.entry("metadata").or_insert(json!({}));
            let metadata = metadata.as_object_mut().unwrap();
            metadata.insert("name".into(), request.name.as_str().into());
            if !request.namespace.is_empty() {
                metadata.insert("namespace".into(), request.namespace.as_str().into());
            }
            metadata.extend(preconditions);
            Value::Object(object)
        }
    }
}
