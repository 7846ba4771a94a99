//! Responses in protobuf.

use bytes::Bytes;
use configurator_background::work::LARGE_DOCUMENT_BYTES;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, Response};

use crate::body::ApiBody;
use crate::media::PROTOBUF;
use crate::state::Inner;
use crate::status::{Result, Status};
use crate::wire;

/// The media type of a watch in protobuf.
pub(crate) const PROTOBUF_WATCH: &str = "application/vnd.kubernetes.protobuf;stream=watch";

/// Converts a JSON response to protobuf. Leaves watch streams and kinds without a protobuf message unchanged.
///
/// # Errors
/// Fails if the background job that encodes a large response fails.
pub(crate) async fn in_protobuf(
    server: &Inner,
    response: Response<ApiBody>,
) -> Result<Response<ApiBody>> {
    let is_json = response
        .headers()
        .get(CONTENT_TYPE)
        .is_some_and(|media| media == "application/json");
    if !is_json {
        return Ok(response);
    }
    let (mut head, body) = response.into_parts();
    let json = match body.into_bytes() {
        Ok(json) => json,
        Err(stream) => return Ok(Response::from_parts(head, stream)),
    };
    let text = json.clone();
    let encoded = match json.len() < LARGE_DOCUMENT_BYTES {
        true => wire::encode(&text),
        false => {
            let encoding = server.background.run(0, move || wire::encode(&text));
            encoding.await.map_err(Status::internal)?
        }
    };
    let Some(encoded) = encoded.map_err(Status::internal)? else {
        return Ok(Response::from_parts(head, ApiBody::full(json)));
    };
    head.headers
        .insert(CONTENT_TYPE, HeaderValue::from_static(PROTOBUF));
    Ok(Response::from_parts(
        head,
        ApiBody::full(Bytes::from(encoded)),
    ))
}

/// Converts a watch line to a protobuf frame. Returns `None` if its kind has no protobuf message. Clients cannot watch such a kind in
/// protobuf.
pub(crate) fn frame(line: &Bytes) -> Option<Bytes> {
    wire::encode_event(line).ok().flatten().map(Bytes::from)
}
