//! Checks `spec.module` and `spec.modules`.

use configurator_core::configurator::Configurator;

use super::{DeclarationError, invalid_field};
use crate::resource::{ConfiguratorSpec, DeclaredModule};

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
    let mut sources = [file, oci, map].into_iter().flatten();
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
                "a module needs one source: file, configMap or oci",
            ));
        }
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
            "only spec.module can have a canary",
        ));
    }
    Ok(())
}
