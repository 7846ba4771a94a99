//! Access reviews and token reviews: questions that the API server answers without storing an object. See [`Resource::review`].

use serde::Deserialize;
use serde_json::Value;

use crate::kubernetes::{Create, Kubernetes, Resource};
use crate::{HandlerError, Json, RequestResult};

/// The answer to a review.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[must_use = "a refusal is an answer, so check `allowed` or `authenticated`"]
pub struct Review {
    /// True if an access review permits the action.
    pub allowed: bool,
    /// True if a token review accepts the token.
    pub authenticated: bool,
    /// The whole status, with fields such as `reason` and `user`.
    pub status: Value,
}

impl Resource {
    /// Creates a review of this kind, such as [`TOKEN_REVIEW`](crate::kubernetes::TOKEN_REVIEW). The namespace is empty, except for a
    /// `LocalSubjectAccessReview`. The spec of a `SelfSubjectReview` is null.
    pub fn review(
        &self,
        namespace: impl Into<String>,
        spec: impl Into<Json>,
    ) -> Kubernetes<Create> {
        let body = match spec.into().as_str() {
            "null" => "{}".to_owned(),
            spec => format!(r#"{{"spec":{spec}}}"#),
        };
        self.create((namespace, ""), body)
    }
}

impl RequestResult {
    /// Reads the result of [`Resource::review`].
    ///
    /// # Errors
    /// Fails like [`RequestResult::object`].
    pub fn review(&self) -> Result<Review, HandlerError> {
        #[derive(Deserialize)]
        struct Document {
            status: Value,
        }
        let Document { status } = self.object()?;
        let is = |name| status.get(name) == Some(&Value::Bool(true));
        Ok(Review {
            allowed: is("allowed"),
            authenticated: is("authenticated"),
            status,
        })
    }
}
