//! Hides the Secrets in which hosts store their data.
//!
//! RBAC cannot keep a Configurator from these Secrets, because it may act with the host's own account. The filter therefore sits below
//! every client of the host: those for requests, watches, sets and parameters.

use http::{Method, Request, Response, StatusCode, Uri};
use http_body_util::BodyExt as _;
use kube::Client;
use kube::client::Body;
use percent_encoding::percent_decode_str;
use serde::Deserialize;
use serde_json::json;
use tower::BoxError;
use tower::util::BoxCloneSyncService;

use crate::{Cluster, RequestSender};

/// The `type` of the reserved Secrets.
pub const TYPE: &str = "configurator.dev/store";
/// The prefix of their names.
pub const NAME_PREFIX: &str = "configurator-store-";

/// Returns access to the same API without the reserved Secrets of any namespace. Lists, watches and deletions of collections omit them. A
/// request that names one fails with 403.
#[must_use]
pub fn hide(cluster: Cluster) -> Cluster {
    let Cluster { client, requests } = cluster;
    let namespace = client.default_namespace().to_owned();
    let typed = tower::service_fn(move |request: Request<Body>| {
        let client = client.clone();
        async move {
            match restrict(request).await? {
                Some(request) => client.send(request).await.map_err(BoxError::from),
                None => Ok(forbidden()),
            }
        }
    });
    let raw = tower::service_fn(move |request: Request<Body>| {
        let sender = requests.clone();
        async move {
            match restrict(request).await? {
                Some(request) => sender.send(request).await.map_err(BoxError::from),
                None => Ok(forbidden().map(Body::boxed_unsync)),
            }
        }
    });
    Cluster {
        client: Client::new(typed, namespace),
        requests: RequestSender(BoxCloneSyncService::new(raw)),
    }
}

/// Returns the request to send instead, or `None` if it names a reserved Secret.
async fn restrict(mut request: Request<Body>) -> Result<Option<Request<Body>>, BoxError> {
    let target = target_of(request.uri().path());
    match target {
        Target::Other => Ok(Some(request)),
        Target::ReservedSecret => Ok(None),
        Target::Secrets if request.method() == Method::POST => {
            let (parts, body) = request.into_parts();
            let body = body.collect_bytes().await?;
            Ok(has_free_name(&body).then(|| Request::from_parts(parts, Body::from(body))))
        }
        Target::Secrets => {
            *request.uri_mut() = without_reserved_type(request.uri()).parse()?;
            Ok(Some(request))
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Target {
    /// The Secrets of one namespace, or of all.
    Secrets,
    ReservedSecret,
    Other,
}

fn target_of(path: &str) -> Target {
    let path = percent_decode_str(path).decode_utf8_lossy();
    let segments = Vec::from_iter(path.split('/').filter(|segment| !segment.is_empty()));
    let (["api", _, "watch", rest @ ..] | ["api", _, rest @ ..]) = segments.as_slice() else {
        return Target::Other;
    };
    match rest {
        ["secrets"] | ["namespaces", _, "secrets"] => Target::Secrets,
        ["namespaces", _, "secrets", name, ..] if name.starts_with(NAME_PREFIX) => {
            Target::ReservedSecret
        }
        _ => Target::Other,
    }
}

/// Returns whether a new Secret certainly gets a name that is not reserved.
fn has_free_name(body: &[u8]) -> bool {
    #[derive(Deserialize)]
    struct Object {
        metadata: Names,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Names {
        name: Option<String>,
        generate_name: Option<String>,
    }
    serde_json::from_slice::<Object>(body).is_ok_and(|Object { metadata }| {
        let mut names = metadata.name.iter().chain(&metadata.generate_name);
        !names.any(|name| name.starts_with(NAME_PREFIX))
    })
}

fn without_reserved_type(uri: &Uri) -> String {
    // The added term comes first, so that no escape character of the caller can affect it.
    let mut selector = format!("type!={TYPE}");
    let mut query = form_urlencoded::Serializer::new(String::new());
    for (name, value) in form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes()) {
        if name != "fieldSelector" {
            query.append_pair(&name, &value);
        } else if !value.is_empty() {
            selector = format!("{selector},{value}");
        }
    }
    format!(
        "{}?{}",
        uri.path(),
        query.append_pair("fieldSelector", &selector).finish()
    )
}

fn forbidden() -> Response<Body> {
    let status = json!({
        "apiVersion": "v1", "kind": "Status", "status": "Failure", "reason": "Forbidden", "code": 403,
        "message": format!("Secrets whose names start with {NAME_PREFIX} are reserved for the host; use another name"),
    });
    let mut response = Response::new(Body::from(status.to_string().into_bytes()));
    *response.status_mut() = StatusCode::FORBIDDEN;
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_path_to_secrets_is_recognized() {
        for (path, target) in [
            ("/api/v1/secrets", Target::Secrets),
            ("/api/v1/watch/secrets", Target::Secrets),
            ("/api/v1/namespaces/a/secret%73/", Target::Secrets),
            (
                "/api/v1/namespaces/a/secrets/configurator%2Dstore-x",
                Target::ReservedSecret,
            ),
            (
                "/api/v1/watch/namespaces/a/secrets/configurator-store-x",
                Target::ReservedSecret,
            ),
            ("/api/v1/namespaces/a/secrets/x", Target::Other),
            ("/api/v1/namespaces/secrets", Target::Other),
            ("/apis/example.org/v1/secrets", Target::Other),
        ] {
            assert_eq!(target_of(path), target, "{path}");
        }
    }

    #[test]
    fn a_generated_or_ambiguous_name_is_checked() {
        assert!(has_free_name(br#"{"metadata": {"name": "a"}}"#));
        assert!(!has_free_name(
            br#"{"metadata": {"generateName": "configurator-store-"}}"#
        ));
        assert!(!has_free_name(
            br#"{"metadata": {"name": "configurator-store-x"}, "metadata": {}}"#
        ));
    }
}
