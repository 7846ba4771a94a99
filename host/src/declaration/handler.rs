//! Checks the handler or pipeline of a phase or node, and its parameters.
//!
//! A *pipeline* is a sequence of handlers (its *steps*) that edit one plan. A *node* is an element of a phase's tree.

use std::collections::BTreeMap;

use configurator_core::document::Document;
use configurator_core::pipeline::{HandlerRef, MAX_STEPS, PipelineStep};
use configurator_resource::PipelineStepSpec;
use serde_json::Value;

use super::{DeclarationError, invalid_field};

/// Returns the handler or the pipeline, whichever is set. `path` is the path of the pipeline's field.
pub(super) fn handler_ref(
    path: &str,
    handler: Option<&str>,
    pipeline: Option<&[PipelineStepSpec]>,
) -> Result<Option<HandlerRef>, DeclarationError> {
    match (handler, pipeline) {
        (handler, None) => Ok(handler.map(HandlerRef::from)),
        (None, Some(specs)) => Ok(Some(HandlerRef::Pipeline(steps(path, specs)?))),
        (Some(_), Some(_)) => Err(invalid_field(path, "set a handler or a pipeline, not both")),
    }
}

fn steps(path: &str, specs: &[PipelineStepSpec]) -> Result<Vec<PipelineStep>, DeclarationError> {
    if !(1..=MAX_STEPS).contains(&specs.len()) {
        return Err(invalid_field(
            path,
            &format!("must have 1 to {MAX_STEPS} steps"),
        ));
    }
    let mut steps: Vec<PipelineStep> = Vec::with_capacity(specs.len());
    for (index, spec) in specs.iter().enumerate() {
        let (path, name) = (format!("{path}[{index}]"), &spec.name);
        if name.is_empty() || name.contains('/') {
            return Err(invalid_field(
                &format!("{path}.name"),
                "must not be empty or contain /",
            ));
        }
        if steps.iter().any(|other| other.name == *name) {
            let message =
                format!("two steps are named {name:?}; rename one, and set its `handler`");
            return Err(invalid_field(&format!("{path}.name"), &message));
        }
        steps.push(PipelineStep {
            name: name.clone(),
            handler: spec.handler.as_ref().unwrap_or(name).clone(),
            module: spec.module.clone(),
            parameters: parameters(&path, &spec.parameters)?,
        });
    }
    Ok(steps)
}

/// Validates the parameters of a phase, a node or a step. Returns `None` if they are empty.
pub(super) fn parameters(
    path: &str,
    spec: &BTreeMap<String, Value>,
) -> Result<Option<Document>, DeclarationError> {
    let parameters = Value::Object(spec.clone().into_iter().collect());
    (!spec.is_empty())
        .then(|| Document::of(&parameters))
        .transpose()
        .map_err(|error| invalid_field(&format!("{path}.parameters"), &error.to_string()))
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check(handler: Option<&str>, yaml: &str, expected: Expect) {
        let specs: Vec<PipelineStepSpec> = configurator_yaml::from_str(yaml).unwrap();
        expected.assert_eq(&match handler_ref("pipeline", handler, Some(&specs)) {
            Ok(checked) => checked
                .unwrap()
                .names()
                .map(|handler| handler.name)
                .collect::<Vec<_>>()
                .join(" "),
            Err(error) => error.to_string(),
        });
    }

    #[test]
    fn the_handler_of_a_step_defaults_to_its_name() {
        check(None, "[{name: a}, {name: b, handler: a}]", expect!["a a"]);
    }

    #[test]
    fn invalid_pipelines_are_refused() {
        check(None, "[]", expect!["pipeline: must have 1 to 64 steps"]);
        check(
            None,
            "[{name: a}, {name: a}]",
            expect![[
                r#"pipeline[1].name: two steps are named "a"; rename one, and set its `handler`"#
            ]],
        );
        check(
            None,
            "[{name: a/b}]",
            expect!["pipeline[0].name: must not be empty or contain /"],
        );
        check(
            Some("a"),
            "[{name: a}]",
            expect!["pipeline: set a handler or a pipeline, not both"],
        );
    }
}
