//! Tells a write that lost against another writer from one that the server refused with the same code.
//!
//! A webhook denies with any code and reason. A ResourceQuota passes on the 409 of its own update. A 404 may be about the path.

use crate::faults::StatusBody;

/// What another writer did to the object of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Race {
    /// The name is taken.
    Created,
    /// The object has another version or uid, or another manager owns one of the fields.
    Changed,
    /// The object does not exist.
    Deleted,
}

impl Race {
    /// Reads the error of a request for the resource `plural`. Returns `None` if it says nothing about the object.
    #[must_use]
    pub fn of(error: &kube::Error, plural: &str) -> Option<Self> {
        match error {
            kube::Error::Api(status) => {
                Self::of_response(status.code, &StatusBody::of(status), plural)
            }
            _ => None,
        }
    }

    /// Works like [`of`](Self::of) for a raw response.
    #[must_use]
    pub fn of_response(code: u16, body: &StatusBody, plural: &str) -> Option<Self> {
        const QUOTAS: &str = "resourcequotas";
        match (code, body.reason.as_str()) {
            _ if body.is_from_webhook() || body.resource() == QUOTAS && plural != QUOTAS => None,
            (409, "AlreadyExists") => Some(Self::Created),
            (409, "Conflict") => Some(Self::Changed),
            (404, _) if body.names_object() => Some(Self::Deleted),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_response_about_the_object_is_a_race() {
        let denial = r#"admission webhook "a.example" denied the request"#;
        let no_path = "the server could not find the requested resource";
        for (code, reason, about, message, plural, expected) in [
            (
                409,
                "AlreadyExists",
                "pods",
                "",
                "pods",
                Some(Race::Created),
            ),
            (409, "Conflict", "pods", "", "pods", Some(Race::Changed)),
            (409, "Conflict", "resourcequotas", "", "pods", None),
            (
                409,
                "Conflict",
                "resourcequotas",
                "",
                "resourcequotas",
                Some(Race::Changed),
            ),
            (409, "AlreadyExists", "", denial, "pods", None),
            (409, "", "", "", "pods", None),
            (404, "NotFound", "pods", "", "pods", Some(Race::Deleted)),
            (404, "NotFound", "", denial, "pods", None),
            (404, "NotFound", "", no_path, "pods", None),
        ] {
            let status = json!({"code": code, "reason": reason, "message": message, "details": {"kind": about}});
            let error = kube::Error::Api(serde_json::from_value(status).unwrap());
            assert_eq!(Race::of(&error, plural), expected, "{error:?}");
        }
    }
}
