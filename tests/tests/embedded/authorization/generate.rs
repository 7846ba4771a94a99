//! Generates requests and rules, with both ordinary and unusual values.

use configurator_core::capability::{Capabilities, KubernetesRule};
use configurator_core::document::Document;
use configurator_core::request::{
    KubernetesRequest, KubernetesVerb, PatchType, Precondition, PropagationPolicy,
};
use serde_json::{Map, Value, json};

use super::rng::Rng;

const GROUPS: [&str; 4] = ["", "apps", "example.dev", "rbac.authorization.k8s.io"];
const PLURALS: [&str; 4] = ["configmaps", "secrets", "namespaces", "pods"];
const NAMESPACES: [&str; 3] = ["", "shop", "kube-system"];
const NAMES: [&str; 4] = ["hello", "admin", "app-x", "system:node"];
const SUBRESOURCES: [&str; 3] = ["status", "scale", "finalize"];
/// Strings that are invalid as path segments, and strings that only look invalid.
const UNUSUAL_SEGMENTS: [&str; 24] = [
    "",
    ".",
    "..",
    "a/b",
    "a%2fb",
    "%2e%2e",
    "..%2f",
    "ä",
    "日本",
    "a b",
    "a?b",
    "a#b",
    "a;b",
    "watch",
    "proxy",
    "secrets",
    "namespaces",
    "*",
    "a\nb",
    "\u{0}",
    "A",
    "-",
    "//",
    "\u{ff0e}\u{ff0e}",
];

/// A request and a description of its body.
pub struct Case {
    pub request: KubernetesRequest,
    pub body: GeneratedBody,
    /// True if the server has the object.
    pub exists: bool,
}

/// A generated body, and the object identity that it declares.
#[derive(Debug, Clone, Default)]
pub struct GeneratedBody {
    /// The body as JSON, before the generator adds any ambiguity. `null` if the request has no body.
    pub value: Value,
    pub api_version: Option<String>,
    pub kind: Option<String>,
    pub name: Option<String>,
    pub namespace: Option<String>,
    pub generate_name: Option<String>,
    /// True if two servers may parse the body differently, or its form does not match the verb.
    pub is_ambiguous: bool,
    /// True if an operation of a JSON Patch may change the object's identity.
    pub touches_identity: bool,
}

fn segment(rng: &mut Rng, ordinary: &[&str]) -> String {
    match rng.one_in(24) {
        true => rng.pick(&UNUSUAL_SEGMENTS).to_owned(),
        false => rng.pick(ordinary).to_owned(),
    }
}

/// Generates rules, often including one that roughly matches the request.
pub fn rules(rng: &mut Rng, request: &KubernetesRequest) -> Capabilities {
    if rng.one_in(3) {
        return Capabilities::everything();
    }
    let number = 1 + rng.below(3);
    let kubernetes = (0..number).map(|_| rule(rng, request)).collect();
    Capabilities {
        kubernetes,
        ..Capabilities::default()
    }
}

fn rule(rng: &mut Rng, request: &KubernetesRequest) -> KubernetesRule {
    let mut list = |requested: &str, others: &[&str], is_often_wildcard: bool| {
        let patterns = ["*", "app-*", "*-system", "h*o"];
        match rng.below(16) {
            0..2 if is_often_wildcard => vec!["*".to_owned()],
            1 => Vec::new(),
            2 => vec![rng.pick(&patterns).to_owned()],
            3 => rng.pick_several(2, others),
            4 => vec![String::new()],
            _ => vec![requested.to_owned(), rng.pick(others).to_owned()],
        }
    };
    let api_groups = list(&request.group, &GROUPS, false);
    let resources = list(&request.plural, &PLURALS, false);
    let namespaces = list(&request.namespace, &NAMESPACES, true);
    let names = list(&request.name, &NAMES, true);
    let subresources = match &request.subresource {
        None if rng.one_in(8) => vec!["*".to_owned()],
        None => Vec::new(),
        Some(_) if rng.one_in(8) => Vec::new(),
        Some(requested) => vec![requested.clone(), rng.pick(&SUBRESOURCES).to_owned()],
    };
    let mut verbs = vec![request.verb];
    if rng.one_in(2) {
        verbs.push(KubernetesVerb::Get);
    }
    if rng.one_in(12) {
        verbs.remove(0);
    }
    KubernetesRule {
        api_groups,
        resources,
        subresources,
        namespaces,
        names,
        verbs,
        watch: rng.one_in(2),
    }
}

pub fn case(rng: &mut Rng) -> Case {
    let verb = KubernetesVerb::ALL[rng.below(KubernetesVerb::ALL.len())];
    let plural = segment(rng, &PLURALS);
    let mut request = KubernetesRequest {
        kind: if rng.one_in(3) { "" } else { "Thing" }.to_owned(),
        namespace: match plural == "namespaces" && !rng.one_in(4) {
            true => String::new(),
            false => segment(rng, &NAMESPACES),
        },
        name: segment(rng, &NAMES),
        subresource: rng.one_in(4).then(|| segment(rng, &SUBRESOURCES)),
        precheck_exist: rng.one_in(2),
        force: rng.one_in(2),
        propagation_policy: match rng.below(3) {
            0 => PropagationPolicy::Background,
            1 => PropagationPolicy::Foreground,
            _ => PropagationPolicy::Orphan,
        },
        patch_type: match rng.below(3) {
            0 => PatchType::Merge,
            1 => PatchType::Json,
            _ => PatchType::Strategic,
        },
        label_selector: rng.one_in(3).then(|| "a in (b, c)&x=y".to_owned()),
        field_selector: rng.one_in(3).then(|| "metadata.name=x".to_owned()),
        ..KubernetesRequest::new(
            verb,
            &segment(rng, &GROUPS),
            &segment(rng, &["v1"]),
            &plural,
        )
    };
    if verb == KubernetesVerb::List && !rng.one_in(8) {
        request.name.clear();
        request.subresource = None;
    }
    if verb.is_mutating() && verb != KubernetesVerb::Create && rng.one_in(4) {
        request.precondition = Some(Precondition {
            uid: rng.one_in(2).then(|| "u-1".to_owned()),
            resource_version: rng.one_in(2).then(|| "7".to_owned()),
        });
    }
    let body = match verb {
        KubernetesVerb::Get | KubernetesVerb::List | KubernetesVerb::Delete => {
            GeneratedBody::default()
        }
        KubernetesVerb::Patch if request.patch_type == PatchType::Json => {
            json_patch(rng, &mut request)
        }
        KubernetesVerb::Patch
        | KubernetesVerb::Create
        | KubernetesVerb::Replace
        | KubernetesVerb::Apply => object(rng, &mut request),
    };
    Case {
        request,
        body,
        exists: rng.one_in(2),
    }
}

/// Generates a body that usually matches its request, and is occasionally malformed.
fn object(rng: &mut Rng, request: &mut KubernetesRequest) -> GeneratedBody {
    let api_version = match request.group.as_str() {
        "" => request.version.clone(),
        group => format!("{group}/{}", request.version),
    };
    let mut generated = GeneratedBody::default();
    let mut declared = |requested: &str| match rng.below(48) {
        0..16 => None,
        16 => Some("other".to_owned()),
        17 => Some(String::new()),
        _ => Some(requested.to_owned()),
    };
    generated.api_version = declared(&api_version);
    generated.kind = declared(&request.kind);
    generated.name = declared(&request.name);
    generated.namespace = declared(&request.namespace);
    if request.verb == KubernetesVerb::Create && rng.one_in(8) {
        request.name.clear();
        generated.name = None;
        generated.generate_name = Some("job-".to_owned());
    } else if rng.one_in(24) {
        generated.generate_name = Some(rng.pick(&["app-", "x"]).to_owned());
    }
    let mut metadata = Map::new();
    for (field, value) in [
        ("name", &generated.name),
        ("namespace", &generated.namespace),
        ("generateName", &generated.generate_name),
    ] {
        if let Some(value) = value {
            metadata.insert(field.into(), value.as_str().into());
        }
    }
    if rng.one_in(3) {
        metadata.insert("labels".into(), json!({"a": "b"}));
    }
    let mut object = Map::new();
    for (field, value) in [
        ("apiVersion", &generated.api_version),
        ("kind", &generated.kind),
    ] {
        if let Some(value) = value {
            object.insert(field.into(), value.as_str().into());
        }
    }
    if !metadata.is_empty() || rng.one_in(2) {
        object.insert("metadata".into(), Value::Object(metadata));
    }
    object.insert("data".into(), json!({"k": "v"}));
    generated.value = Value::Object(object);
    let mut text = generated.value.to_string();
    let is_object_patch = request.verb == KubernetesVerb::Patch;
    if rng.one_in(12) {
        let tricks = [
            r#","metadata":{"name":"admin"},"metadata":{"name":"admin"}"#,
            r#","Metadata":{"name":"admin"}"#,
            r#","KIND":"Secret""#,
            r#","<<":{"metadata":{"name":"admin"}}"#,
            r#","\u212aind":"Secret""#,
        ];
        text.insert_str(text.len() - 1, rng.pick(&tricks));
        generated.is_ambiguous = true;
    } else if is_object_patch && request.patch_type == PatchType::Strategic && rng.one_in(8) {
        text.insert_str(text.len() - 1, r#","$patch":"replace""#);
        generated.is_ambiguous = true;
    } else if rng.one_in(24) {
        text = rng.pick(&["[]", "null", "7", r#""{}""#]).to_owned();
        generated.is_ambiguous = true;
    }
    request.body = Some(Document::parse(text).unwrap());
    generated
}

/// Generates a JSON Patch from paths that are known to be either harmless or harmful.
fn json_patch(rng: &mut Rng, request: &mut KubernetesRequest) -> GeneratedBody {
    const HARMLESS: [&str; 6] = [
        "/data/k",
        "/metadata/labels/a",
        "/metadata~1name",
        "/spec/kind",
        "/metadata/annotations/name",
        "/data/metadata",
    ];
    const IDENTITY: [&str; 12] = [
        "",
        "/metadata",
        "/kind",
        "/apiVersion",
        "/metadata/name",
        "/metadata/namespace",
        "/metadata/generateName",
        "/metadata/Name",
        "/Kind",
        "/\u{212a}ind",
        "/metadata/name/",
        "/m\u{65}tadata/name",
    ];
    /// Paths whose first segment some servers ignore.
    const RELATIVE_PATHS: [&str; 2] = ["metadata/name", "x/kind"];
    let mut generated = GeneratedBody::default();
    let mut operations = Vec::new();
    for _ in 0..=rng.below(2) {
        let targets_identity = rng.one_in(8);
        let (path, is_identity) = match targets_identity {
            true => (rng.pick(&IDENTITY), true),
            false => (rng.pick(&HARMLESS), false),
        };
        let (from, is_identity_from) = match rng.one_in(6) {
            true => (rng.pick(&IDENTITY), true),
            false => (rng.pick(&HARMLESS), false),
        };
        let operation = match rng.below(6) {
            0 => json!({"op": "test", "path": path, "value": 1}),
            1 => json!({"op": "remove", "path": path}),
            2 => json!({"op": "replace", "path": path, "value": "x"}),
            3 => json!({"op": "move", "path": path, "from": from}),
            4 => json!({"op": "copy", "path": path, "from": from}),
            _ => json!({"op": "add", "path": path, "value": "x"}),
        };
        generated.touches_identity |= match operation["op"].as_str().unwrap() {
            "test" => false,
            "move" => is_identity || is_identity_from,
            _ => is_identity,
        };
        operations.push(operation);
    }
    if rng.one_in(12) {
        generated.touches_identity = true;
        operations.push(json!({"op": "add", "path": rng.pick(&RELATIVE_PATHS), "value": "x"}));
    }
    generated.value = Value::Array(operations);
    request.body = Some(Document::of(&generated.value).unwrap());
    generated
}
