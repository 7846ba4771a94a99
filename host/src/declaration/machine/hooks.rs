//! Converts the hooks of a flow to leaves between its steps. The steps keep their paths.

use std::time::Duration;

use configurator_core::document::Document;
use configurator_core::machine::tree::{Hook, Node, NodeRetry};
use configurator_resource::machine::HooksSpec;
use serde_json::json;

use crate::declaration::{DeclarationError, invalid_field};

/// The start of the node name of every hook.
const PREFIX: &str = "hook:";
/// The retries of a failure hook. They are limited because the hook keeps the object from `onError`.
const FAILURE_RETRY: NodeRetry = NodeRetry {
    threshold: Some(3),
    delay: Some(Duration::from_secs(10)),
};
const FAILURE_TIMEOUT: Duration = Duration::from_mins(5);

/// Returns the steps together with the hooks, in the order in which they run.
pub(super) fn with_hooks(
    path: &str,
    flow: &str,
    hooks: &HooksSpec,
    steps: Vec<Node>,
) -> Result<Vec<Node>, DeclarationError> {
    let leaf = |field: &str, handler: Option<&str>, step: Option<&str>| match handler {
        None => Ok(None),
        Some("") => Err(invalid_field(
            &format!("{path}.{field}"),
            "must not be empty",
        )),
        Some(handler) => Ok(Some(Node {
            name: match step {
                Some(step) => format!("{PREFIX}{field}:{step}"),
                None => format!("{PREFIX}{field}"),
            },
            parameters: Document::of(&json!({"hook": {"type": field, "flow": flow, "step": step}}))
                .ok(),
            hook: Some(Hook::Inline),
            ..Node::leaf(handler)
        })),
    };
    let mut nodes = Vec::from_iter(leaf("onStart", hooks.on_start.as_deref(), None)?);
    for step in steps {
        let name = step.name.as_str();
        if name.starts_with(PREFIX) {
            let message = format!(
                "names that start with {PREFIX:?} are reserved for hooks; rename the step {name:?}"
            );
            return Err(invalid_field(path, &message));
        }
        let before = leaf("beforeStep", hooks.before_step.as_deref(), Some(name))?;
        let after = leaf("afterStep", hooks.after_step.as_deref(), Some(name))?;
        nodes.extend(before.into_iter().chain([step]).chain(after));
    }
    nodes.extend(leaf("onEnd", hooks.on_end.as_deref(), None)?);
    let on_failure = leaf("onFailure", hooks.on_failure.as_deref(), None)?;
    nodes.extend(on_failure.map(|node| Node {
        // The machine supplies the parameter, with the error.
        parameters: None,
        retry: FAILURE_RETRY,
        timeout: Some(FAILURE_TIMEOUT),
        hook: Some(Hook::Failure),
        ..node
    }));
    Ok(nodes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(step: &str, handler: &str) -> Result<Vec<Node>, DeclarationError> {
        let hooks = HooksSpec {
            after_step: Some(handler.into()),
            ..HooksSpec::default()
        };
        with_hooks("hooks", "install", &hooks, vec![Node::leaf(step)])
    }

    #[test]
    fn a_hook_receives_its_type_flow_and_step() {
        let hook = after("a", "audit").unwrap().remove(1);
        assert_eq!(
            hook.parameters.unwrap().to_value(),
            json!({"hook": {"type": "afterStep", "flow": "install", "step": "a"}})
        );
    }

    #[test]
    fn empty_handlers_and_reserved_names_are_refused() {
        assert_eq!(after("a", "").unwrap_err().path, "hooks.afterStep");
        assert!(
            after("hook:onEnd", "audit")
                .unwrap_err()
                .message
                .contains("rename the step")
        );
    }
}
