//! Handles `pods/x/log`. No container runs here, so a log is empty. The refusals match those of kube-apiserver and the kubelet.

use bytes::Bytes;
use http::header::WARNING;
use http::{HeaderValue, Response, StatusCode};
use serde_json::Value;

use crate::body::ApiBody;
use crate::call::{Call, respond};
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::{object, read};

const EMPTY_LOG: &str = "299 - \"the log is empty, because the embedded API runs no containers\"";

pub(crate) fn get(server: &Inner, call: &Call, name: &str) -> Result<Response<ApiBody>> {
    let stored = read::get(server, &call.resource, &call.target(name).namespace, name)?;
    let pod = object::parse_stored(&stored)?;
    let container = container(&pod, &call.query.container)?;
    if matches!(object::text(&pod, "/status/phase"), "" | "Pending") {
        return Err(Status::bad_request(format!(
            "container {container:?} in pod {name:?} is waiting to start"
        )));
    }
    if call.query.previous {
        return Err(Status::bad_request(format!(
            "previous terminated container {container:?} in pod {name:?} not found"
        )));
    }
    let mut response = respond(StatusCode::OK, "text/plain", Bytes::new());
    let warning = HeaderValue::from_static(EMPTY_LOG);
    response.headers_mut().insert(WARNING, warning);
    Ok(response)
}

/// Returns the requested container, or else the only one.
fn container<'a>(pod: &'a Value, requested: &str) -> Result<&'a str> {
    let names = |list: &str| {
        let list = object::at(pod, &format!("/spec/{list}")).and_then(Value::as_array);
        Vec::from_iter(
            list.into_iter()
                .flatten()
                .map(|item| object::text(item, "/name")),
        )
    };
    let all = ["initContainers", "containers", "ephemeralContainers"]
        .map(names)
        .concat();
    let name = object::name(pod);
    match (requested, names("containers").as_slice()) {
        ("", [only]) => Ok(only),
        ("", _) => Err(Status::bad_request(format!(
            "a container name must be specified for pod {name}, choose one of: [{}]",
            all.join(" ")
        ))),
        _ => all
            .into_iter()
            .find(|found| *found == requested)
            .ok_or_else(|| {
                Status::bad_request(format!("container {requested} is not valid for pod {name}"))
            }),
    }
}
