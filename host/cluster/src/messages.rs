//! The text of a failed request.

use kube::core::Status;

/// Formats an error with its causes. For an API error, returns the server's message.
#[must_use]
pub fn describe_error(error: &(dyn std::error::Error + 'static)) -> String {
    let mut message = error.to_string();
    let mut next = Some(error);
    while let Some(cause) = next {
        if let Some(kube::Error::Api(status)) = cause.downcast_ref::<kube::Error>() {
            return status_message(status);
        }
        let text = cause.to_string();
        // Some errors repeat the message of their cause.
        if !message.contains(&text) {
            message.push_str(": ");
            message.push_str(&text);
        }
        next = cause.source();
    }
    message
}

pub(crate) fn status_message(status: &Status) -> String {
    match status.code {
        401 => format!(
            "{}: the server rejected the request as unauthenticated; check the credentials of this host",
            status.message
        ),
        _ => status.message.clone(),
    }
}
