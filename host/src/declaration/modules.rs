//! Checks `spec.module` and `spec.modules`.

use configurator_core::configurator::Configurator;
use configurator_resource::{ConfiguratorSpec, DeclaredModule, LanguageSpec, SourceSpec, StepSpec};
use kube::core::Selector;

use super::{DeclarationError, invalid_field};

const MAX_MODULES: usize = 16;

/// Checks the sources of all modules.
pub(super) fn check_sources(spec: &ConfiguratorSpec) -> Result<(), DeclarationError> {
    if spec.modules.len() > MAX_MODULES {
        return Err(invalid_field(
            "spec.modules",
            &format!("must have at most {MAX_MODULES} entries"),
        ));
    }
    spec.all_modules().try_for_each(check_source)
}

/// Checks that every step names a declared module.
pub(super) fn check_uses(
    spec: &ConfiguratorSpec,
    configurator: &Configurator,
) -> Result<(), DeclarationError> {
    if !spec.modules.is_empty()
        && configurator
            .machine
            .as_ref()
            .is_some_and(|mode| mode.pins_modules)
    {
        return Err(invalid_field(
            "spec.modules",
            "is not valid with `moduleUpgrade: Pinned`, which can pin only spec.module",
        ));
    }
    for (location, handler) in configurator.handlers() {
        if let Some(key) = handler
            .module
            .filter(|key| !spec.modules.contains_key(*key))
        {
            return Err(invalid_field(
                "spec.modules",
                &format!("has no module {key:?}, but a step of {location} uses it"),
            ));
        }
    }
    Ok(())
}

/// Checks that a module has exactly one source.
fn check_source(module: DeclaredModule<'_>) -> Result<(), DeclarationError> {
    let (path, spec) = (module.path(), module.spec);
    let file = spec.file.as_ref().map(|file| ("file", file.is_empty()));
    let oci = spec
        .oci
        .as_ref()
        .map(|oci| ("oci", oci.reference.is_empty()));
    let map = spec.config_map.as_ref();
    let map = map.map(|map| ("configMap", map.namespace.is_empty() || map.name.is_empty()));
    let code = spec.source.as_ref().map(|_| ("source", false));
    let mut sources = [file, oci, map, code].into_iter().flatten();
    match (sources.next(), sources.next()) {
        (Some((_, false)), None) => {}
        (Some((name, true)), None) => {
            return Err(invalid_field(
                &format!("{path}.{name}"),
                "must not be empty",
            ));
        }
        _ => {
            return Err(invalid_field(
                &path,
                "a module needs one source: file, configMap, oci or source",
            ));
        }
    }
    if spec
        .file
        .as_deref()
        .and_then(LanguageSpec::of_file)
        .is_some()
    {
        return Err(invalid_field(
            &format!("{path}.file"),
            "a host cannot read a source file beside the manifest; apply the output of `configurator pack -f FILE`",
        ));
    }
    if map.is_some() && spec.digest.is_none() {
        return Err(invalid_field(
            &format!("{path}.digest"),
            "a module in a ConfigMap needs a digest",
        ));
    }
    if module.key.is_some() && !spec.rollout.is_at_once() {
        return Err(invalid_field(
            &format!("{path}.rollout"),
            "only spec.module can have a canary or a rehearsal",
        ));
    }
    check_steps(
        &format!("{path}.rollout.canary.steps"),
        &spec.rollout.steps(),
    )?;
    spec.source
        .iter()
        .try_for_each(|source| check_source_code(&path, source))
}

fn check_steps(path: &str, steps: &[StepSpec]) -> Result<(), DeclarationError> {
    for (index, step) in steps.iter().enumerate() {
        let problem = match (step.percent, step.selector.clone().map(Selector::try_from)) {
            _ if let Some(problem) = &step.problem => problem.clone(),
            (Some(1..=100), None) => continue,
            (Some(_), None) => "a percentage must be between 1 and 100".to_owned(),
            (None, Some(Ok(selector))) if !selector.selects_all() => continue,
            (None, Some(Ok(_))) => "the selector needs matchLabels or matchExpressions".to_owned(),
            (None, Some(Err(error))) => format!("the selector is invalid: {error}"),
            _ => "set exactly one of percent and selector".to_owned(),
        };
        return Err(invalid_field(&format!("{path}[{index}]"), &problem));
    }
    let percentages = steps.iter().filter_map(|step| step.percent);
    match percentages.is_sorted_by(|step, next| step < next) {
        true => Ok(()),
        false => Err(invalid_field(
            path,
            "each percentage must be larger than the one before, such as [10, 50], and no step can follow 100",
        )),
    }
}

fn check_source_code(path: &str, source: &SourceSpec) -> Result<(), DeclarationError> {
    let (field, problem) = match (&source.inline, &source.config_map) {
        (Some(_), Some(_)) | (None, None) => ("", "set exactly one of inline and configMap"),
        (None, Some(map)) if map.namespace.is_empty() => (
            ".configMap.namespace",
            "is required in a ClusterConfigurator",
        ),
        _ => return Ok(()),
    };
    Err(invalid_field(&format!("{path}.source{field}"), problem))
}
