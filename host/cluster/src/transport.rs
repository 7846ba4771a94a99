//! Sends a request with the current credentials, and repeats it once after a 401.

use std::sync::Arc;

use http::{Request, Response, StatusCode, header};
use kube::client::Body;
use tower::BoxError;

use crate::connections::ResponseBody;
use crate::objects::describe_error;
use crate::renewal::{Cause, Session, Sessions};
use crate::secret_errors;

pub(crate) async fn send(
    sessions: Sessions,
    request: Request<Body>,
) -> Result<Response<ResponseBody>, BoxError> {
    let session = sessions.current().await?;
    let (head, body) = request.into_parts();
    let copy = body
        .try_clone()
        .map(|body| Request::from_parts(head.clone(), body));
    let response = send_once(&sessions, &session, Request::from_parts(head, body)).await?;
    if response.status() != StatusCode::UNAUTHORIZED {
        return Ok(response);
    }
    // A server authenticates a request before it acts on it, so the first attempt had no effect.
    let renewed = sessions.renew(&session, Cause::Refused).await?;
    match copy {
        Some(copy) if !Arc::ptr_eq(&renewed, &session) => {
            send_once(&sessions, &renewed, copy).await
        }
        _ => Ok(response),
    }
}

async fn send_once(
    sessions: &Sessions,
    session: &Arc<Session>,
    mut request: Request<Body>,
) -> Result<Response<ResponseBody>, BoxError> {
    if let Some(value) = &session.authorization {
        request
            .headers_mut()
            .insert(header::AUTHORIZATION, value.clone());
    }
    let is_about_secrets = secret_errors::is_about_secrets(request.uri().path());
    let response = session.connections.send(request).await;
    if let Err(error) = &response {
        let cause = match session.route.identity.is_some() && may_refuse_certificate(error) {
            true => Cause::Refused,
            false => Cause::Unreachable,
        };
        drop(sessions.demand(session, cause));
    }
    secret_errors::clean(response?, is_about_secrets).await
}

/// Returns whether the error can mean that a gateway has refused the client's certificate. With TLS 1.3, the refusal follows the client's
/// part of the handshake, and can look like any broken connection.
fn may_refuse_certificate(error: &BoxError) -> bool {
    let error = error.downcast_ref::<hyper_util::client::legacy::Error>();
    error.is_some_and(|error| !error.is_connect() || describe_error(error).contains("fatal alert"))
}
