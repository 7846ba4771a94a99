//! Says what the status of its response means for an HTTP write.

use super::throttling::pause_of;
use crate::fault::{Fault, FaultKind};
use crate::request::Operation;
use crate::result::HttpResponse;
use crate::time::Timestamp;

/// What has become of a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The server has executed it, or had nothing left to delete.
    Succeeded,
    /// A gateway has no answer from the server behind it, or servers send the status both before and after the effect.
    Unknown,
    /// The server has refused it, or points elsewhere. The host follows no redirect.
    Refused,
}

impl Verdict {
    /// Returns the verdict for a write with this method.
    #[must_use]
    pub fn of(method: &str, status: u16) -> Self {
        match (method, status) {
            (_, 200..300) | ("POST", 303) | ("DELETE", 404 | 410) => Self::Succeeded,
            // A 302 leads to the result of a form, or to a login. A 408 may cut off a request that goes on. Cloudflare has its own numbers.
            (_, 302 | 408 | 502 | 504 | 520 | 524) => Self::Unknown,
            _ => Self::Refused,
        }
    }
}

/// Returns the fault of an HTTP request that the server has not executed. A run waits for a server that is busy or silent, and counts any
/// other refusal as an attempt. The message omits the body, which may repeat a secret.
#[must_use]
pub fn fault_of(operation: &Operation, response: &HttpResponse, now: Timestamp) -> Option<Fault> {
    let Operation::Http(request) = operation else {
        return None;
    };
    let (status, pause) = (response.status, pause_of(response, now));
    let kind = match Verdict::of(&request.method, status) {
        Verdict::Succeeded => return None,
        Verdict::Refused if pause.is_none() => FaultKind::ResourceMutation,
        Verdict::Refused | Verdict::Unknown => FaultKind::HttpUnavailable,
    };
    let message = format!("{operation}: the server responded with {status}");
    let fault = Fault::new(kind, message).with_status(status);
    Some(fault.with_retry_after(pause))
}

#[cfg(test)]
mod tests {
    use super::Verdict::{Refused, Succeeded, Unknown};
    use super::*;

    #[test]
    fn only_an_executed_write_has_succeeded() {
        for (method, statuses, verdict) in [
            ("POST", &[200, 202, 204, 303][..], Succeeded),
            ("DELETE", &[204, 404, 410], Succeeded),
            ("PUT", &[302, 408, 502, 504, 520, 524], Unknown),
            ("POST", &[301, 307, 401, 404, 409, 500, 503], Refused),
            ("PUT", &[303, 304, 404, 410], Refused),
        ] {
            for status in statuses {
                assert_eq!(Verdict::of(method, *status), verdict, "{method} {status}");
            }
        }
    }
}
