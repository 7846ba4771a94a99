//! Handlers for `spec.webhooks`, which default, validate or convert an object. They can read, but send no other requests.
//!
//! ```
//! use configurator_sdk::webhook::{self, Request};
//! use configurator_sdk::{Handler, HandlerError};
//! use serde_json::{Value, json};
//!
//! fn validate(app: &Value, _: &mut Request<Value>) -> Result<(), HandlerError> {
//!     match app["spec"]["replicas"].as_u64() {
//!         Some(11..) => Err(webhook::deny("spec.replicas must be at most 10")),
//!         _ => Ok(()),
//!     }
//! }
//!
//! const VALIDATE: Handler = Handler::new("validate", |input| webhook::validate(input, validate));
//! assert!(validate(&json!({"spec": {"replicas": 11}}), &mut Request::default()).is_err());
//! ```

use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{Cluster, HandlerError, Input, Output};

const ARGUMENT: &str = "configurator.dev/webhook";
const DENIED: &str = "configurator.dev/denied";

/// The write that a handler reviews. The default is a creation.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Request<T> {
    /// `CREATE`, `UPDATE` or `DELETE`.
    pub operation: String,
    /// The stored object. `None` for a creation.
    pub old_object: Option<T>,
    /// The client.
    pub user_info: UserInfo,
    /// True if the API server will not store the write.
    pub dry_run: bool,
    /// The warnings for the client.
    #[serde(skip)]
    pub warnings: Vec<String>,
    /// The subresource that the client writes, such as `scale`. Empty for the object itself.
    #[serde(default)]
    pub sub_resource: String,
    /// The fields that the handler has denied.
    #[serde(skip)]
    pub causes: Vec<Cause>,
}

/// An invalid field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Cause {
    /// The path of the field, such as `spec.ports[0].name`.
    pub field: String,
    /// The problem.
    pub message: String,
}

/// The identity of a client.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct UserInfo {
    /// The name of the user.
    pub username: String,
    /// The groups of the user.
    pub groups: Vec<String>,
}

impl<T> Default for Request<T> {
    fn default() -> Self {
        Self {
            operation: "CREATE".to_owned(),
            old_object: None,
            user_info: UserInfo::default(),
            dry_run: false,
            warnings: Vec::new(),
            sub_resource: String::new(),
            causes: Vec::new(),
        }
    }
}

impl<T> Request<T> {
    /// Adds a warning for the client.
    pub fn warn(&mut self, message: impl Into<String>) {
        self.warnings.push(message.into());
    }

    /// Denies the write because of a field. The handler continues, so it can report several.
    pub fn deny_field(&mut self, field: impl Into<String>, message: impl Into<String>) {
        self.causes.push(Cause {
            field: field.into(),
            message: message.into(),
        });
    }

    fn respond(
        self,
        result: Result<Option<Value>, HandlerError>,
        base: Option<Value>,
    ) -> Result<Output, HandlerError> {
        let mut verdict = match result {
            Ok(object) => json!({"warnings": self.warnings, "base": base, "object": object}),
            Err(error) if error.code.as_deref() == Some(DENIED) => {
                json!({"warnings": self.warnings, "denied": error.message})
            }
            Err(error) if self.causes.is_empty() => return Err(error),
            Err(error) => json!({"warnings": self.warnings, "error": error.message}),
        };
        if let Some(fields) = verdict.as_object_mut().filter(|_| !self.causes.is_empty()) {
            fields.insert("causes".to_owned(), json!(self.causes));
        }
        Ok(Output::new().output(verdict))
    }
}

/// Returns the error that denies a write. Any other error is a failure, to which `failurePolicy` applies.
pub fn deny(message: impl Into<String>) -> HandlerError {
    HandlerError::fatal(message).code(DENIED)
}

/// Lets a function allow or [`deny`] a write. For a deletion, the function receives the stored object.
///
/// # Errors
/// Fails if the object is not a `T`, or if the function fails.
pub fn validate<T: DeserializeOwned>(
    input: &Input,
    run: impl FnOnce(&T, &mut Request<T>) -> Result<(), HandlerError>,
) -> Result<Output, HandlerError> {
    let (object, mut request): (T, Request<T>) = (input.object()?, input.arg(ARGUMENT)?);
    let result = run(&object, &mut request);
    request.respond(result.map(|()| None), None)
}

/// Lets a function change an object. Only its changes apply, so fields that `T` lacks stay.
///
/// # Errors
/// Fails if the object is not a `T`, or if the function fails.
pub fn default<T: Serialize + DeserializeOwned>(
    input: &Input,
    run: impl FnOnce(&mut T, &mut Request<T>) -> Result<(), HandlerError>,
) -> Result<Output, HandlerError> {
    let (mut object, mut request): (T, Request<T>) = (input.object()?, input.arg(ARGUMENT)?);
    let base = serde_json::to_value(&object)?;
    let result = run(&mut object, &mut request);
    let changed = result.and_then(|()| Ok(Some(serde_json::to_value(&object)?)));
    request.respond(changed, Some(base))
}

/// Works like [`validate`] for a function that reads from a [`Cluster`].
///
/// ```
/// use configurator_sdk::kubernetes::CONFIG_MAP;
/// use configurator_sdk::webhook::{self, Request};
/// use configurator_sdk::{Cluster, FakeCluster, Handler, HandlerError};
/// use serde_json::{Value, json};
///
/// fn validate(_: &Value, request: &mut Request<Value>, cluster: &Cluster) -> Result<(), HandlerError> {
///     if cluster.get::<Value>(CONFIG_MAP, ("shop", "settings"))?.is_none() {
///         request.deny_field("spec.settings", "the ConfigMap does not exist");
///     }
///     Ok(())
/// }
///
/// const VALIDATE: Handler = Handler::new("validate", |input| webhook::validate_with(input, validate));
/// let mut request = Request::default();
/// validate(&json!({}), &mut request, &FakeCluster::new().build())?;
/// assert_eq!(request.causes[0].field, "spec.settings");
/// # Ok::<(), HandlerError>(())
/// ```
///
/// # Errors
/// Fails like [`validate`].
pub fn validate_with<T: DeserializeOwned>(
    input: &Input,
    run: impl FnOnce(&T, &mut Request<T>, &Cluster) -> Result<(), HandlerError>,
) -> Result<Output, HandlerError> {
    with_cluster(input, |cluster, causes| {
        validate(input, |object, request| {
            let result = run(object, request, cluster);
            causes.clone_from(&request.causes);
            result
        })
    })
}

/// Works like [`default`] for a function that reads from a [`Cluster`].
///
/// # Errors
/// Fails like [`default`].
pub fn default_with<T: Serialize + DeserializeOwned>(
    input: &Input,
    run: impl FnOnce(&mut T, &mut Request<T>, &Cluster) -> Result<(), HandlerError>,
) -> Result<Output, HandlerError> {
    with_cluster(input, |cluster, causes| {
        default(input, |object, request| {
            let result = run(object, request, cluster);
            causes.clone_from(&request.causes);
            result
        })
    })
}

/// Adds the causes to a suspension, because the host does not call again after a failed read.
fn with_cluster(
    input: &Input,
    review: impl FnOnce(&Cluster, &mut Vec<Cause>) -> Result<Output, HandlerError>,
) -> Result<Output, HandlerError> {
    let mut causes = Vec::new();
    let output = Cluster::run(input, |_: IgnoredAny, cluster| review(cluster, &mut causes))?;
    if output.output.is_some() || causes.is_empty() {
        return Ok(output);
    }
    Ok(output.output(json!({"causes": causes})))
}

/// Lets a function convert an object to the `apiVersion` in its second argument. The host then sets the object's `apiVersion`.
///
/// # Errors
/// Fails if the function fails.
pub fn convert(
    input: &Input,
    run: impl FnOnce(&mut Value, &str) -> Result<(), HandlerError>,
) -> Result<Output, HandlerError> {
    #[derive(Deserialize)]
    struct Conversion {
        #[serde(rename = "desiredAPIVersion")]
        api_version: String,
    }
    let (mut object, conversion): (Value, Conversion) = (input.object()?, input.arg(ARGUMENT)?);
    run(&mut object, &conversion.api_version)?;
    Ok(Output::new().output(json!({"object": object})))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kubernetes::CONFIG_MAP;

    #[test]
    fn a_denied_field_outlasts_an_error_and_a_suspension() {
        let request = json!({"operation": "CREATE", "userInfo": {}, "dryRun": false});
        let input = Input::builder()
            .object(json!({}))
            .arg(ARGUMENT, &request)
            .build();
        let failed = default(&input, |_: &mut Value, request| {
            request.deny_field("size", "no");
            Err(HandlerError::fatal("typo"))
        });
        let suspended = validate_with(&input, |_: &Value, request, cluster| {
            request.deny_field("size", "no");
            cluster.get::<Value>(CONFIG_MAP, ("a", "b")).map(drop)
        });
        let verdict = |output: Output| output.output.unwrap().parse::<Value>().unwrap();
        let causes = json!([{"field": "size", "message": "no"}]);
        assert_eq!(
            verdict(failed.unwrap()),
            json!({"causes": causes, "error": "typo", "warnings": []})
        );
        assert_eq!(verdict(suspended.unwrap()), json!({"causes": causes}));
    }
}
