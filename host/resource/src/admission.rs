//! The admission policy that makes the API server check who creates a Command.

use serde_json::{Value, json};

/// Returns the spec of the ValidatingAdmissionPolicy for Commands. The policy requires that `spec.requestedBy` is the user who creates the
/// Command. That user also needs permission to create the subresource named after the verb, such as `commands/approve`.
#[must_use]
pub fn commands_policy() -> Value {
    json!({
        "failurePolicy": "Fail",
        "matchConstraints": {"resourceRules": [{
            "apiGroups": ["configurator.dev"],
            "apiVersions": ["*"],
            "operations": ["CREATE"],
            "resources": ["commands"],
        }]},
        "validations": [
            {
                "expression": "object.spec.requestedBy == request.userInfo.username",
                "messageExpression": "'spec.requestedBy must be the user who creates the Command: ' + request.userInfo.username",
                "reason": "Forbidden",
            },
            {
                "expression": "authorizer.group('configurator.dev').resource('commands').subresource(object.spec.verb.lowerAscii()).namespace(request.namespace).check('create').allowed()",
                "messageExpression": "'the verb ' + object.spec.verb + ' needs permission to create commands.configurator.dev/' + object.spec.verb.lowerAscii()",
                "reason": "Forbidden",
            },
        ],
    })
}

/// Returns the spec of the binding for the policy with this name.
#[must_use]
pub fn commands_binding(policy: &str) -> Value {
    json!({"policyName": policy, "validationActions": ["Deny"]})
}
